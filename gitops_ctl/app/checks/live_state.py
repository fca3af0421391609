"""Read the devices and objects that the check of a pull request names.

The names are untrusted, so the check gets no object that another GitSource has applied. The exception is the forecast
for racks and queues, which needs all Nodes and queues. It is only for a source whose Sync may apply the change.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import product
from typing import TYPE_CHECKING, Final, NamedTuple, TypeAlias

import msgspec
import structlog

from gitops_ctl.api import patterns
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import get_ready_condition
from gitops_ctl.core.errors import Forbidden, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.explain.waves import fetch_paced_fleet
from gitops_ctl.devices.config.objects import CONFIG_PAGE_SIZE
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.consequences.cabling import DeviceSample, read_sample
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.jobs.registry import KINDS
from gitops_ctl.kube import resources
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, IOSXE_CONFIG, SYNC, TALOS_CLUSTER, Resource
from gitops_ctl.kube.reviews import is_allowed_as
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.workflows.changes.cluster_view import fetch_dependencies
from gitops_ctl.workflows.changes.statuses import fetch_statuses

if TYPE_CHECKING:  # the check decodes `LiveState`, and the HTTP client is slow to import
    from gitops_ctl.app.checks.access import DeniedReads
    from gitops_ctl.git.source.checks.model import PullReport
    from gitops_ctl.kube.client import KubeClient

MAX_STATE_BYTES: Final = 64 * 2**20
_MAX_NAMESPACES: Final = 50
_MAX_SINGLE_READS: Final = 10
_MAX_ASKED: Final = 50
# `attempt` has the token that confirms a pending commit. `images` is most of a Node.
_OMITTED_STATUS: Final = ("attempt", "ownership", "images")
_ORDER_FIELDS: Final = ("sourceRef", "dependsOn", "suspend", "windows")
_SCHEDULING_DOCUMENTS: Final = {
    resource.gvk.kind: resource
    for resource in (resources.TOPOLOGY_SOURCE, resources.CLUSTER_QUEUE, resources.CONFIG_MAP)
}
_Wanted: TypeAlias = Sequence[tuple[str, str, str]]

log = structlog.get_logger(__name__)


class _Unreadable(Refused):
    """A part of the state cannot be had. The message is for the pull request."""

    code = ErrorCode.CHECK_ENDED


class JobPlaces(NamedTuple):
    """The manager's fleet policy, and the namespace of its topology snapshots. A job that is turned off has none."""

    fleet_policy: NamespacedName | None = None
    snapshots: str = ""


@dataclass(slots=True)
class LiveState:
    """The objects of one GitSource that a preview needs. They stay encoded, which takes the manager less memory.

    Attributes:
        pace: the `sync`, `setting`, `size` and `policy_limit` of a `PacedFleet`, if there are waves to forecast.
        samples: by namespace and name, the neighbors of each CiscoDevice.
        statuses: by namespace and name, how far the controller got with each configuration.
        objects: those that the plan of another job reads.
        policy_name, fleet_policy: the manager's fleet policy, for the plan of a new rollout, and it if it exists.
        fleet: the devices of that rollout's namespace; None if some of them are another source's.
        inventory, rollouts: the CiscoDevices that are moved or retired, and the rollouts of their namespaces.
        secrets: by `namespace/name`, whether a Secret that a device starts to use exists, as far as that is known.
        scheduling: by plural, the objects that the forecast for racks and queues reads.
    """

    configs: list[msgspec.Raw] = field(default_factory=list)
    devices: list[msgspec.Raw] = field(default_factory=list)
    syncs: list[msgspec.Raw] = field(default_factory=list)
    pace: tuple[NamespacedName, int | str, int, int] | None = None
    objects: list[msgspec.Raw] = field(default_factory=list)
    policy_name: NamespacedName | None = None
    fleet_policy: list[msgspec.Raw] = field(default_factory=list)
    fleet: list[msgspec.Raw] | None = None
    inventory: list[msgspec.Raw] = field(default_factory=list)
    rollouts: list[msgspec.Raw] = field(default_factory=list)
    secrets: dict[str, bool] = field(default_factory=dict)
    scheduling: dict[str, list[msgspec.Raw]] = field(default_factory=dict)
    samples: dict[str, dict[str, DeviceSample]] = field(default_factory=dict)
    statuses: dict[str, dict[str, SwitchStatus]] = field(default_factory=dict)


class LiveStateReader:
    """Reads the live state for one check. It is complete only if `denied` has nothing to describe."""

    def __init__(self, client: KubeClient, source: NamespacedName, denied: DeniedReads) -> None:
        self._denied = denied
        self._client = client
        self._source = source
        self._state = LiveState()
        self._size = 0
        self._config_metadata: list[JsonObject] = []
        self._syncs: set[NamespacedName] = set()

    async def read(self, devices: _Wanted, objects: _Wanted, places: JobPlaces) -> LiveState:
        """Read the `wanted` and the `wanted_objects` of a report."""
        for (kind, namespace), names in _group_objects(objects).items():
            self._state.objects += await self._list(kind, namespace, () if "" in names else names)
        if places.fleet_policy:
            await self._read_inventory(_group_names(objects, DEVICE), places.fleet_policy)
            for namespace, names in _group_names(objects, resources.SECRET).items():
                await self._read_secret_names(namespace, names)
        if places.snapshots and await self._may_change_scheduling(objects, places.snapshots):
            await self._read_scheduling(places.snapshots)
        for namespace in _select_namespaces({namespace for namespace, _, _ in devices}):
            await self._read_cabling(namespace)

        await self._read_devices([item for item in devices if all(map(_is_name, item))], places.fleet_policy)
        return self._state

    async def _read_inventory(self, wanted: Mapping[str, set[str]], policy: NamespacedName) -> None:
        """Read the fleet policy and some devices. The empty name asks for all devices of a namespace."""
        if not wanted:
            return
        self._state.policy_name = policy
        with self._denied.record(resources.CONFIG_MAP, policy.namespace):
            if found := await self._client.find(resources.CONFIG_MAP.path(*policy)):
                self._state.fleet_policy = [self._encode(found)]

        if fleets := [namespace for namespace, names in wanted.items() if "" in names]:
            await self._read_fleet(fleets)
        for namespace, names in wanted.items():
            if named := names - {""}:
                self._state.inventory += await self._list(DEVICE, namespace, named)
                self._state.rollouts += await self._list(resources.ROLLOUT, namespace, ())

    async def _read_secret_names(self, namespace: str, names: Collection[str]) -> None:
        """Find out which Secrets exist. That is told only of the source's namespace, and of those with its devices."""

        def is_own(device: JsonObject) -> bool:
            return self._is_visible({**device, "apiVersion": DEVICE.gvk.api_version, "kind": DEVICE.gvk.kind}, DEVICE)

        with suppress(Forbidden, NotFound):  # the manager sees Secrets only in the namespaces that have workers
            devices = await self._client.collect(DEVICE.path(namespace), keep=is_own, metadata_only=True)
            if namespace == self._source.namespace or any(devices.items):
                path = resources.SECRET.path(namespace)
                stored = await self._client.collect(path, keep=NamespacedName.from_object, metadata_only=True)
                existing = {key.name for key in stored.items}
                self._state.secrets |= {f"{namespace}/{name}": name in existing for name in names}

    async def _read_fleet(self, namespaces: Sequence[str]) -> None:
        def keep(device: JsonObject) -> msgspec.Raw | None:
            return self._encode({**device, "status": {}}) if self._is_visible(device, DEVICE) else None

        devices: list[msgspec.Raw | None] = []
        with self._denied.record(DEVICE):
            for namespace in namespaces:
                devices += (await self._client.collect(DEVICE.path(namespace), keep=keep)).items
        visible = [device for device in devices if device is not None]
        if len(visible) == len(devices):
            self._state.fleet = visible

    async def _may_change_scheduling(self, wanted: _Wanted, namespace: str) -> bool:
        """Return True if a Sync of the source may apply one of the wanted sources, queues and snapshots."""
        names = [(_SCHEDULING_DOCUMENTS[kind], name) for kind, _, name in wanted if kind in _SCHEDULING_DOCUMENTS]
        if not names:
            return False
        syncs = (await self._client.list_all(SYNC.path(self._source.namespace))).items
        own = (view_as(Sync, sync).spec for sync in syncs)
        accounts = {spec.service_account_name for spec in own if spec.source_ref.name == self._source.name}

        names.sort(key=lambda item: item[0].namespaced)  # a ConfigMap may be no snapshot
        for account, (resource, name) in product(sorted(accounts), names[:_MAX_ASKED]):
            action = {"group": resource.gvk.group, "resource": resource.plural, "name": name, "verb": "patch"}
            action["namespace"] = namespace if resource.namespaced else ""
            user = service_account_username(self._source.namespace, account)
            with suppress(Forbidden):  # the manager may not act as that account, so the Sync applies nothing
                if await is_allowed_as(self._client, account=user, action=action):
                    return True
        return False

    async def _read_scheduling(self, namespace: str) -> None:
        collections = (
            (resources.NODE, ""),
            (resources.TOPOLOGY_SOURCE, ""),
            (resources.NODE_FEATURE, namespace),
            (resources.CONFIG_MAP, namespace),
            (resources.RESOURCE_FLAVOR, ""),
            (resources.CLUSTER_QUEUE, ""),
            (resources.LOCAL_QUEUE, ""),
            (resources.KUEUE_WORKLOAD, ""),
        )
        for resource, scope in collections:
            objects = self._state.scheduling[resource.plural] = []
            with self._denied.record(resource, scope):
                objects += (await self._client.collect(resource.path(scope), keep=self._encode)).items

    async def _read_devices(self, wanted: _Wanted, policy: NamespacedName | None) -> None:
        by_namespace: dict[str, dict[str, str]] = {}
        for namespace, name, device in wanted:
            by_namespace.setdefault(namespace, {})[name] = device

        state = self._state
        has_waves = len(wanted) > 1
        for namespace, devices in by_namespace.items():
            for resource in DEVICE_CONFIGS.values():
                state.configs += await self._list(resource, namespace, devices.keys())
            # The waves also depend on the cables of the devices that do not change.
            state.devices += await self._list(DEVICE, namespace, () if has_waves else set(devices.values()))

        await self._read_syncs()
        if has_waves:
            await self._read_pace(policy)

    async def _read_syncs(self) -> None:
        """Read the Syncs of the objects so far, and those that they wait for. Of another source's, only that is told."""
        found = {key: await self._client.find(SYNC.path(*key)) for key in sorted(self._syncs)}
        own = {key: sync for key, sync in found.items() if sync and self._is_own(sync)}
        for key, sync in (own | await fetch_dependencies(self._client, own)).items():
            ready = {name: value for name, value in get_ready_condition(sync).items() if name != "message"}
            spec = {name: value for name, value in get_object(sync, "spec").items() if name in _ORDER_FIELDS}
            shown = sync if self._is_own(sync) else {"metadata": key._asdict(), "spec": spec}
            self._state.syncs.append(self._encode({**shown, "status": {"conditions": [ready] if ready else []}}))

    def _is_own(self, sync: JsonObject) -> bool:
        return get_str(sync, "spec", "sourceRef", "name") == self._source.name

    async def _read_pace(self, policy: NamespacedName | None) -> None:
        problems: list[str] = []
        fleet = await fetch_paced_fleet(self._client, self._config_metadata, warn=problems.append, policy=policy)
        if fleet is not None:
            self._state.pace = (fleet.sync, fleet.setting, fleet.size, fleet.policy_limit)
        if not problems:
            return

        # The message may quote the fleet policy, which is not the tenant's.
        log.warning("waves not forecast for a pull request", source=str(self._source), error=problems[0])
        if policy is not None:  # so that a missing right gets its command
            with self._denied.record(resources.CONFIG_MAP, policy.namespace):
                await self._client.find(resources.CONFIG_MAP.path(*policy))
        if await self._denied.describe() is None:
            raise _Unreadable("the waves cannot be forecast, and the manager's log has the cause")

    async def _read_cabling(self, namespace: str) -> None:
        def keep(device: JsonObject) -> tuple[str, DeviceSample] | None:
            if not self._is_visible(device, DEVICE):
                return None
            return get_str(device, "metadata", "name"), read_sample(device).drop_stale(self._client.clock.wall())

        with self._denied.record(DEVICE):
            page = await self._client.collect(DEVICE.path(namespace), keep=keep)
            self._state.samples[namespace] = dict(filter(None, page.items))
        with self._denied.record(IOSXE_CONFIG):
            self._state.statuses[namespace] = await fetch_statuses(self._client, namespace, [self._source])

    async def _list(self, resource: Resource, namespace: str, names: Collection[str]) -> list[msgspec.Raw]:
        """Return the visible objects with these names, or all without names. The manager may list them, but not get."""

        def keep(obj: JsonObject) -> msgspec.Raw | None:
            if (names and get_str(obj, "metadata", "name") not in names) or not self._is_visible(obj, resource):
                return None
            if resource in DEVICE_CONFIGS.values():
                self._config_metadata.append({"metadata": _get_metadata(obj)})
            if parse_owner(obj) and (sync := get_owning_sync(obj)):
                self._syncs.add(sync)
            return self._encode(obj)

        selectors: list[str | None] = [None]
        if 0 < len(names) <= _MAX_SINGLE_READS:
            selectors = [f"metadata.name={name}" for name in names]

        path = resource.path(namespace)
        found: list[msgspec.Raw] = []
        with self._denied.record(resource):
            for selector in selectors:
                page = await self._client.collect(path, keep=keep, field_selector=selector, page_size=CONFIG_PAGE_SIZE)
                found += (item for item in page.items if item is not None)
        return found

    def _is_visible(self, obj: JsonObject, resource: Resource) -> bool:
        values_source = get_str(obj, "spec", "cni", "values", "sourceRef", "name")
        if resource is TALOS_CLUSTER and (get_str(obj, "metadata", "namespace"), values_source) == self._source:
            return True  # this repository deploys its Cilium, wherever it is declared
        if owner := parse_owner(obj):
            return (owner.namespace, owner.source) == self._source
        return resource is DEVICE and get_str(obj, "metadata", "namespace") == self._source.namespace

    def _encode(self, obj: JsonObject) -> msgspec.Raw:
        status = {key: value for key, value in get_object(obj, "status").items() if key not in _OMITTED_STATUS}
        data = msgspec.json.encode({**obj, "metadata": _get_metadata(obj), "status": status})
        self._size += len(data)
        if self._size > MAX_STATE_BYTES:
            raise _Unreadable(f"the live objects exceed {MAX_STATE_BYTES // 2**20} MiB; split the pull request")
        return msgspec.Raw(data)


def list_scheduling_files(report: PullReport) -> tuple[str, ...]:
    """Return the files of the sources, queues and snapshots for which a report asks for the Nodes."""
    wanted = {(kind, name) for kind, _, name in report.wanted_objects if kind in _SCHEDULING_DOCUMENTS}
    return tuple(file for (_, kind, _, name), file in report.applied if (kind, name) in wanted)


def _group_objects(wanted: _Wanted) -> dict[tuple[Resource, str], set[str]]:
    """Return the wanted names by resource and namespace, for the kinds whose plans read their live objects."""
    return {
        (kind.resource, namespace): names
        for kind in KINDS
        if kind.plans_live
        for namespace, names in _group_names(wanted, kind.resource).items()
    }


def _group_names(wanted: _Wanted, resource: Resource) -> dict[str, set[str]]:
    """Return the wanted names of one kind by namespace."""
    own = [(namespace, name) for kind, namespace, name in wanted if kind == resource.gvk.kind]
    namespaces = _select_namespaces({namespace for namespace, _ in own})
    groups: dict[str, set[str]] = {}
    for namespace, name in own:
        if namespace in namespaces and (not name or _is_name(name)):
            groups.setdefault(namespace, set()).add(name)
    return groups


def _select_namespaces(names: Collection[str]) -> list[str]:
    if len(names) > _MAX_NAMESPACES:
        raise _Unreadable(f"the objects are in over {_MAX_NAMESPACES} namespaces; split the pull request")
    return sorted(filter(_is_name, names))


def _is_name(text: str) -> bool:
    return re.fullmatch(patterns.NAME, text) is not None


def _get_metadata(obj: JsonObject) -> JsonObject:
    return {key: value for key, value in get_object(obj, "metadata").items() if key != "managedFields"}
