"""Read what the cluster knows about a commit in preparation: its repository's GitSources and its devices' state."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.object_names import validate_name, validate_namespace
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_strings
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.devices.config.explain.waves import PacedFleet, fetch_paced_fleet
from gitops_ctl.devices.config.model import EmergencyWrite
from gitops_ctl.devices.config.objects import fetch_config
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.consequences.cabling import DeviceSample, read_sample
from gitops_ctl.kube.resources import DEVICE, SECRET, SYNC
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.review_branches import ReviewBranches
from gitops_ctl.workflows.changes.statuses import fetch_statuses
from gitops_ctl.workflows.checkout.sources import list_checkout_sources, reads_checkout

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_CONCURRENT_READS: Final = 8


@dataclass(frozen=True, slots=True)
class ClusterView:
    """The cluster's state for a commit in preparation: the repository's GitSources and the changed devices' objects.

    Attributes:
        configs, devices: the live configuration and its CiscoDevice, both by the key of the configuration.
        secret_keys: the stored keys of each Secret that was asked for, and that the user may read.
        fleet: the inputs for forecasting the waves of writes, if several devices were asked for.
        error: why nothing is known; empty if the cluster was read.
        syncs: those that own these objects and those on which they depend, as far as the user may read them.
        rendering: the Syncs of `sources` that render, as far as the user may list them.
        samples: by namespace and name, the neighbors of each CiscoDevice. Only namespaces whose cabling matters have any.
        statuses: for the same namespaces, how far the controller got with each configuration.
        emergency_writes: if the commit is an emergency revert, what it passes on each of `configs`.
    """

    sources: tuple[JsonObject, ...] = ()
    configs: dict[NamespacedName, JsonObject] = field(default_factory=dict)
    devices: dict[NamespacedName, JsonObject] = field(default_factory=dict)
    secret_keys: dict[NamespacedName, frozenset[str]] = field(default_factory=dict)
    fleet: PacedFleet | None = None
    error: str = ""
    syncs: dict[NamespacedName, JsonObject] = field(default_factory=dict)
    rendering: list[JsonObject] = field(default_factory=list)
    samples: dict[str, Mapping[str, DeviceSample]] = field(default_factory=dict)
    statuses: dict[str, Mapping[str, SwitchStatus]] = field(default_factory=dict)
    emergency_writes: Mapping[NamespacedName, EmergencyWrite] = field(default_factory=dict)


async def fetch_cluster_view(
    client: KubeClient,
    checkout: Checkout,
    wanted: Collection[tuple[NamespacedName, str]],
    secrets: Collection[NamespacedName],
    *,
    namespace: str,
    warn: Callable[[str], None],
) -> ClusterView:
    """Read the GitSources that follow a checkout's repository, the wanted devices and the keys of `secrets`.

    If there is no such GitSource, the result has only an `error`.

    Args:
        wanted: the key of each configuration, with the name of its CiscoDevice.
        namespace: where to look for the GitSources; empty for everywhere.
        warn: is told why the waves of writes cannot be forecast, or not exactly.
    """
    view = ClusterView(tuple(await list_checkout_sources(client, checkout, namespace=namespace)))
    if not view.sources:
        return ClusterView(error="the controller does not follow this repository")
    view = await _read_devices(client, view, [item for item in wanted if item[0].namespace], warn)
    await _read_syncs(client, view, warn)
    await _read_rendering(client, view, warn)
    for secret in secrets:
        if not secret.namespace:
            continue
        with suppress(Forbidden):  # an author need not have this right
            stored = await client.find(SECRET.path(validate_namespace(secret.namespace), validate_name(secret.name)))
            view.secret_keys[secret] = frozenset(get_object(stored or EMPTY, "data"))
    return view


async def add_networks(
    client: KubeClient, view: ClusterView, namespaces: Iterable[str], warn: Callable[[str], None]
) -> None:
    """Add the samples and statuses of all devices in some namespaces. Samples that the waves have are not read again."""
    listed = view.fleet.devices if view.fleet else {}
    now = client.clock.wall()
    for namespace in filter(None, namespaces):
        known = {key.name: state.sample.drop_stale(now) for key, state in listed.items() if key.namespace == namespace}
        try:
            view.samples[namespace] = known or await fetch_samples(client, validate_namespace(namespace))
        except Forbidden as error:
            warn(f"Not known: how the devices are cabled ({error.message}).")
        try:
            sources = map(NamespacedName.from_object, view.sources)
            view.statuses[namespace] = await fetch_statuses(client, namespace, sources)
        except Forbidden as error:
            warn(f"Not known: which devices lack earlier commits ({error.message}).")


async def fetch_samples(client: KubeClient, namespace: str) -> dict[str, DeviceSample]:
    """Return the sample of each CiscoDevice in a namespace, by its name."""

    def keep(device: JsonObject) -> tuple[str, DeviceSample]:
        return get_str(device, "metadata", "name"), read_sample(device).drop_stale(client.clock.wall())

    return dict((await client.collect(DEVICE.path(namespace), keep=keep)).items)


async def _read_syncs(client: KubeClient, view: ClusterView, warn: Callable[[str], None]) -> None:
    owners = map(get_owning_sync, (*view.devices.values(), *view.configs.values()))
    for sync in sorted(set(filter(None, owners))):
        try:
            view.syncs[sync] = await client.find(SYNC.path(*sync)) or EMPTY
        except Forbidden as error:
            warn(f"Not known: whether writes are paused, or a maintenance window is closed ({error.message}).")
    try:
        view.syncs.update(await fetch_dependencies(client, view.syncs))
    except Forbidden as error:
        warn(f"Not known: whether the Syncs in dependsOn are Ready ({error.message}).")


async def fetch_dependencies(
    client: KubeClient, syncs: Mapping[NamespacedName, JsonObject]
) -> dict[NamespacedName, JsonObject]:
    """Return the other Syncs on which these depend, also through others. One that does not exist has only metadata."""
    found: dict[NamespacedName, JsonObject] = {}
    pending = list(syncs.items())
    while pending:
        key, sync = pending.pop()
        for name in get_strings(get_object(sync, "spec"), "dependsOn"):
            other = NamespacedName(key.namespace, name)
            if other not in syncs and other not in found:
                found[other] = await client.find(SYNC.path(*other)) or {"metadata": other._asdict()}
                pending.append((other, found[other]))
    return found


async def _read_rendering(client: KubeClient, view: ClusterView, warn: Callable[[str], None]) -> None:
    for source in map(NamespacedName.from_object, view.sources):
        try:
            syncs = (await client.list_all(SYNC.path(source.namespace))).items
        except Forbidden as error:
            warn(f"Not known: whether a Sync renders the changed files ({error.message}).")
        else:
            own = (sync for sync in syncs if get_str(sync, "spec", "sourceRef", "name") == source.name)
            view.rendering.extend(sync for sync in own if get_object(sync, "spec", "render"))


async def _read_devices(
    client: KubeClient, view: ClusterView, wanted: Sequence[tuple[NamespacedName, str]], warn: Callable[[str], None]
) -> ClusterView:
    """Return the view with the wanted configurations and their CiscoDevices.

    For several devices it also gets the inputs for forecasting waves. A device listed for those is not read again.
    """
    devices = {key: NamespacedName(validate_namespace(key.namespace), validate_name(name)) for key, name in wanted}
    needed = set(devices.values())
    listed = dict[NamespacedName, JsonObject]()

    async def read_config(key: NamespacedName) -> None:
        if config := await fetch_config(client, NamespacedName(key.namespace, validate_name(key.name))):
            view.configs[key] = config

    def keep_device(device: JsonObject) -> None:
        if (name := NamespacedName.from_object(device)) in needed:
            listed[name] = device

    async def read_device(key: NamespacedName) -> None:
        if found := listed.get(devices[key]) or await client.find(DEVICE.path(*devices[key])):
            view.devices[key] = found

    await _read_each(read_config, devices)
    configs = [*view.configs.values()]
    fleet = await fetch_paced_fleet(client, configs, warn=warn, on_device=keep_device) if len(devices) > 1 else None
    await _read_each(read_device, devices)
    return replace(view, fleet=fleet)


async def _read_each(read: Callable[[NamespacedName], Awaitable[None]], keys: Iterable[NamespacedName]) -> None:
    pending = iter(keys)

    async def read_pending() -> None:
        for key in pending:
            await read(key)

    await asyncio.gather(*(read_pending() for _ in range(_CONCURRENT_READS)))


def get_followed_branch(source: JsonObject) -> str:
    """Return the branch that a GitSource follows; empty if it follows a tag."""
    return view_as(GitSource, source).spec.ref.branch or ""


def get_accepted_commit(source: JsonObject) -> str:
    """Return the last commit that a GitSource has accepted; empty if there is none yet."""
    accepted = view_as(GitSource, source).status.accepted
    return accepted.revision if accepted else ""


def find_branches(checkout: Checkout, sources: Sequence[JsonObject]) -> ReviewBranches:
    """Find the main branch and the remote, by the GitSources that read the repository, if any are known."""
    followed = [branch for source in sources if (branch := get_followed_branch(source))]
    is_local = bool(sources) and all(reads_checkout(source, checkout) for source in sources)
    return ReviewBranches.find(checkout, followed=followed, is_local=is_local)
