"""Read and update the cluster's state of the devices that a command changes: objects, login Secrets and pauses."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final

import msgspec

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import CLI_MANAGER
from gitops_ctl.api.object_names import validate_name
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import Pause, get_owning_sync, parse_pauses
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.devices.config.objects import fetch_config
from gitops_ctl.devices.model.jump_host import list_secret_names
from gitops_ctl.devices.onboarding.cluster_objects import is_own_secret
from gitops_ctl.devices.onboarding.model import get_login_secret
from gitops_ctl.documents.rules.windows import evaluate_windows
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE, SECRET, SYNC
from gitops_ctl.workflows.changes.device_files import DeclaredDevice

_REMOVAL_WAIT_S: Final = 30.0
_POLL_S: Final = 0.5


@dataclass(frozen=True, slots=True)
class LiveDevice:
    """The objects of one device in the cluster. Each is empty if the cluster does not have it.

    Attributes:
        configs: by name.
        sync: the Sync that applies the device.
        secrets: its logins and certificates by name, as far as the user may read them.
        secret_users: for each such Secret in the namespace, the devices that use it.
        waits: why a commit for the device would not be applied now.
    """

    key: NamespacedName
    device: JsonObject
    configs: Mapping[str, JsonObject]
    sync: JsonObject
    secrets: Mapping[str, JsonObject] = field(repr=False)
    secret_users: Mapping[str, frozenset[str]]
    waits: tuple[str, ...]

    @property
    def uid(self) -> str:
        return view_as(CiscoDevice, self.device).metadata.uid

    @property
    def upgrade_name(self) -> str:
        """The name of the software rollout that has locked the device, or ""."""
        return get_str(self.device, "status", "topologyLock", "campaignName")

    @property
    def upgrade_uid(self) -> str:
        """The UID of that rollout, or ""."""
        return get_str(self.device, "status", "topologyLock", "campaignUID")

    def describe_release(self) -> Iterator[str]:
        """Say what retiring or replacing the device means for the rollout that has locked it, if any."""
        if self.upgrade_name:
            yield (
                f"The upgrade {self.upgrade_name} holds {self.key.name}. If the old switch answers, its upgrade ends first. "
                "Otherwise this commit releases it and halts that upgrade; `gitops-ctl upgrade IMAGE` plans the rest."
            )
            yield "A switch that is only reloading would later return to its old release, with a second reload."

    def is_named_by_pause(self) -> bool:
        """Return True if a pause lists the device by name, as paused or as resumed."""
        return any(self.key.name in pause.names | pause.resumed for pause in parse_pauses(self.sync))

    def describe_open_change(self) -> str:
        """Say which change of the device is being written, has failed or is held; "" if there is none."""
        for config in (view_as(IOSXEConfig, obj) for obj in self.configs.values()):
            grant = config.status.grant
            outcome = config.status.outcome
            change = f"the change {grant.commit[:12]}" if grant and grant.commit else "the last change"
            if config.status.attempt:
                return f"{change} is being written to {self.key.name}, and its result is not known"
            if (
                outcome
                and outcome.generation == config.metadata.generation
                and outcome.result in ("Failed", "RolledBack")
            ):
                return f"{change} failed on {self.key.name} ({outcome.reason})"
            if grant and grant.state == "Halted":
                return f"{change} is halted for {self.key.name}, because it failed on another device"
            if grant and grant.restore == "Held":
                return f"{change} waits for a consent after a restore"
        return ""


async def fetch_live_devices(client: KubeClient, devices: Sequence[DeclaredDevice]) -> list[LiveDevice]:
    """Read each declared device's CiscoDevice, configurations, Sync and Secrets from the cluster."""
    users: dict[str, dict[str, frozenset[str]]] = {}
    found = []
    for device in devices:
        namespace = device.key.namespace
        if namespace not in users:
            users[namespace] = await _fetch_secret_users(client, namespace)
        obj = await client.find(DEVICE.path(*device.key)) or EMPTY
        keys = (NamespacedName(namespace, validate_name(item.id.name)) for item in device.configs)
        configs = {key.name: config for key in keys if (config := await fetch_config(client, key))}
        owner = next(filter(None, map(get_owning_sync, (obj, *configs.values()))), None)
        sync = (await client.find(SYNC.path(*owner)) if owner else None) or EMPTY
        secrets = {}
        for name in list_secret_names(get_object(device.inventory.obj if device.inventory else obj, "spec")):
            with suppress(Forbidden):  # the commands say what they could not do with it
                secrets[name] = await client.find(SECRET.path(namespace, validate_name(name))) or EMPTY
        waits = tuple(_list_waits(client, sync))
        found.append(LiveDevice(device.key, obj, configs, sync, secrets, users[namespace], waits))
    return found


async def _fetch_secret_users(client: KubeClient, namespace: str) -> dict[str, frozenset[str]]:
    def summarize(obj: JsonObject) -> tuple[str, tuple[str, ...]]:
        return get_str(obj, "metadata", "name"), list_secret_names(get_object(obj, "spec"))

    users: dict[str, set[str]] = {}
    for device, secrets in (await client.collect(DEVICE.path(namespace), keep=summarize)).items:
        for secret in secrets:
            users.setdefault(secret, set()).add(device)
    return {secret: frozenset(names) for secret, names in users.items()}


def _list_waits(client: KubeClient, sync: JsonObject) -> Iterator[str]:
    if closed := evaluate_windows(get_objects(sync, "spec", "windows"), now=client.clock.wall()).closed:
        yield f"The commit takes effect in the next maintenance window: {closed}."
    if sync and not view_as(Sync, sync).spec.prune.enabled:
        yield "The controller forgets a name only with `prune: {enabled: true}` in sync.yaml."


def list_unused_logins(leaving: Sequence[LiveDevice]) -> dict[str, list[LiveDevice]]:
    """Return the login Secrets that `onboard` stored and that only the `leaving` devices use, each with its devices."""
    names = {device.key.name for device in leaving}
    unused: dict[str, list[LiveDevice]] = {}
    for device in leaving:
        if not device.uid:
            continue
        for name, secret in device.secrets.items():
            if is_own_secret(secret) and device.secret_users.get(name, frozenset()) <= names:
                unused.setdefault(name, []).append(device)
    return unused


async def tie_logins(client: KubeClient, logins: Mapping[str, Sequence[LiveDevice]], *, is_tied: bool) -> None:
    """Make the CiscoDevices own their login Secret, so that it is deleted with them. `is_tied=False` clears its owners.

    The garbage collector does the deletion. So the Secret stays while the commit waits for a review, and an
    interruption loses nothing.
    """
    for name, devices in logins.items():
        kind = {"apiVersion": DEVICE.gvk.api_version, "kind": DEVICE.gvk.kind}
        owners = [{**kind, "name": device.key.name, "uid": device.uid} for device in devices] if is_tied else None
        path = SECRET.path(devices[0].key.namespace, name)
        await client.patch_merge(path, {"metadata": {"ownerReferences": owners}}, manager=CLI_MANAGER)


def copy_in_pauses(pauses: Iterable[Pause], *, old: NamespacedName, new: str) -> Iterator[Pause]:
    """Yield the pauses for a device's rename: each that lists `old` as paused or resumed also lists `new` there."""
    for pause in pauses:
        is_here = pause.namespace in ("", old.namespace)
        names, resumed = (
            group | {new} if is_here and old.name in group else group for group in (pause.names, pause.resumed)
        )
        yield msgspec.structs.replace(pause, names=names, resumed=resumed)


def drop_from_pauses(pauses: Iterable[Pause], *, device: NamespacedName) -> Iterator[Pause]:
    """Yield the pauses with the name of this device removed. A pause that named only this device is left out."""
    for pause in pauses:
        if pause.namespace not in ("", device.namespace):
            yield pause
        elif pause.names != {device.name}:
            yield msgspec.structs.replace(
                pause, names=pause.names - {device.name}, resumed=pause.resumed - {device.name}
            )


async def wait_for_removal(client: KubeClient, device: LiveDevice) -> bool:
    """Wait until a device's CiscoDevice is deleted from the cluster. Return False if it remains after 30 seconds."""
    deadline_s = client.clock.boot_s() + _REMOVAL_WAIT_S
    while await client.find(DEVICE.path(*device.key)) is not None:
        if client.clock.boot_s() > deadline_s:
            return False
        await client.clock.sleep(_POLL_S)
    return True


def get_login_name(device: JsonObject) -> str:
    """Return the name of the Secret with the login of a CiscoDevice; empty if it names none."""
    return get_login_secret(view_as(CiscoDevice, device).spec)
