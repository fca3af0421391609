"""Read the devices that the check of a pull request names.

The names are untrusted, so the check gets no object that another GitSource has applied.
"""

import re
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

import msgspec
import structlog

from gitops_ctl.api import patterns
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.config.explain.waves import fetch_paced_fleet
from gitops_ctl.devices.config.objects import CONFIG_PAGE_SIZE
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.consequences.cabling import DeviceSample, read_sample
from gitops_ctl.jobs.registry import KINDS
from gitops_ctl.kube.resources import DEVICE, DEVICE_CONFIGS, SYNC, Resource
from gitops_ctl.trust.attribution.declared import parse_owner
from gitops_ctl.workflows.changes.statuses import fetch_statuses

if TYPE_CHECKING:  # the check decodes `LiveState`, and the HTTP client is slow to import
    from gitops_ctl.kube.client import KubeClient

MAX_STATE_BYTES: Final = 64 * 2**20
_MAX_NAMESPACES: Final = 50
_MAX_SINGLE_READS: Final = 10
# `attempt` has the token that confirms a pending commit.
_PRIVATE_STATUS: Final = ("attempt", "ownership")

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class LiveState:
    """The objects of one GitSource that a preview needs. They stay encoded, which takes the manager less memory.

    Attributes:
        pace: the `sync`, `setting`, `size` and `policy_limit` of a `PacedFleet`, if there are waves to forecast.
        is_partial: something that the waves depend on could not be read.
        samples: by namespace and name, the neighbors of each CiscoDevice.
        statuses: by namespace and name, how far the controller got with each configuration.
        objects: those that the plan of another job reads.
    """

    configs: list[msgspec.Raw] = field(default_factory=list)
    devices: list[msgspec.Raw] = field(default_factory=list)
    syncs: list[msgspec.Raw] = field(default_factory=list)
    pace: tuple[NamespacedName, int | str, int, int] | None = None
    is_partial: bool = False
    objects: list[msgspec.Raw] = field(default_factory=list)
    samples: dict[str, dict[str, DeviceSample]] = field(default_factory=dict)
    statuses: dict[str, dict[str, SwitchStatus]] = field(default_factory=dict)


class LiveStateReader:
    """Reads the live state for one check."""

    def __init__(self, client: "KubeClient", source: NamespacedName) -> None:
        self._client = client
        self._source = source
        self._state = LiveState()
        self._size = 0
        self._config_metadata: list[JsonObject] = []
        self._syncs: set[NamespacedName] = set()

    async def read(self, wanted: Sequence[tuple[str, str, str]]) -> LiveState:
        await self._read_objects([(namespace, name) for namespace, name, device in wanted if not device])
        await self._read_samples({namespace for namespace, name, device in wanted if device or not name})
        wanted = [item for item in wanted if item[2]]

        by_namespace: dict[str, dict[str, str]] = {}
        for namespace, name, device in wanted:
            if all(re.fullmatch(patterns.NAME, text) for text in (namespace, name, device)):
                by_namespace.setdefault(namespace, {})[name] = device
        if len(by_namespace) > _MAX_NAMESPACES:
            raise Refused(f"the devices are in over {_MAX_NAMESPACES} namespaces", code=ErrorCode.CHECK_ENDED)

        state = self._state
        has_waves = len(wanted) > 1
        for namespace, devices in by_namespace.items():
            for resource in DEVICE_CONFIGS.values():
                state.configs += await self._list(resource, namespace, devices.keys())
            # The waves also depend on the cables of the devices that do not change.
            state.devices += await self._list(DEVICE, namespace, () if has_waves else set(devices.values()))

        for key in sorted(self._syncs):
            sync = await self._client.find(SYNC.path(*key))
            if sync and get_str(sync, "spec", "sourceRef", "name") == self._source.name:
                state.syncs.append(self._encode({**sync, "status": {}}))

        if has_waves and (fleet := await fetch_paced_fleet(self._client, self._config_metadata, warn=self._warn)):
            state.pace = (fleet.sync, fleet.setting, fleet.size, fleet.policy_limit)
        return state

    async def _read_objects(self, keys: Sequence[tuple[str, str]]) -> None:
        valid = [key for key in keys if all(re.fullmatch(patterns.NAME, text) for text in key)]
        for namespace in sorted({namespace for namespace, _ in valid})[:_MAX_NAMESPACES]:
            names = {name for own, name in valid if own == namespace}
            for kind in KINDS:
                if kind.plans_live:
                    self._state.objects += await self._list(kind.resource, namespace, names)

    async def _read_samples(self, namespaces: Collection[str]) -> None:
        def keep(device: JsonObject) -> tuple[str, DeviceSample] | None:
            return (
                (get_str(device, "metadata", "name"), read_sample(device)) if self._is_visible(device, DEVICE) else None
            )

        for namespace in sorted(name for name in namespaces if re.fullmatch(patterns.NAME, name))[:_MAX_NAMESPACES]:
            with suppress(NotFound):  # the kind is not installed
                page = await self._client.collect(DEVICE.path(namespace), keep=keep)
                self._state.samples[namespace] = dict(filter(None, page.items))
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
        with suppress(NotFound):  # the kind is not installed
            for selector in selectors:
                page = await self._client.collect(path, keep=keep, field_selector=selector, page_size=CONFIG_PAGE_SIZE)
                found += (item for item in page.items if item is not None)
        return found

    def _is_visible(self, obj: JsonObject, resource: Resource) -> bool:
        if owner := parse_owner(obj):
            return (owner.namespace, owner.source) == self._source
        return resource is DEVICE and get_str(obj, "metadata", "namespace") == self._source.namespace

    def _encode(self, obj: JsonObject) -> msgspec.Raw:
        status = {key: value for key, value in get_object(obj, "status").items() if key not in _PRIVATE_STATUS}
        data = msgspec.json.encode({**obj, "metadata": _get_metadata(obj), "status": status})
        self._size += len(data)
        if self._size > MAX_STATE_BYTES:
            raise Refused(f"their objects exceed {MAX_STATE_BYTES // 2**20} MiB", code=ErrorCode.CHECK_ENDED)
        return msgspec.Raw(data)

    def _warn(self, message: str) -> None:
        # The message may quote the fleet policy, which is not the tenant's.
        log.warning("waves not forecast for a pull request", source=str(self._source), error=message)
        self._state.is_partial = True


def _get_metadata(obj: JsonObject) -> JsonObject:
    return {key: value for key, value in get_object(obj, "metadata").items() if key != "managedFields"}
