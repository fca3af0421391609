"""Read one IOSXEConfig and write its status."""

from typing import Final

import structlog

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.names import FIELD_MANAGER_DEVICE_WORKER
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_str
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.events import list_events
from gitops_ctl.devices.config.worker.model import Readiness
from gitops_ctl.devices.config.worker.status import set_readiness
from gitops_ctl.kube.resources import IOSXE_CONFIG
from gitops_ctl.kube.runtime.status import Precondition, patch_status

CHECK_TIME_REFRESH_S: Final = 3600.0
"""A check that changes nothing but `lastDeviceCheck` is written only when the stored time is this old."""

log = structlog.get_logger(__name__)


class ConfigStore:
    """One IOSXEConfig for the length of one reconcile.

    `spec`, `inline` and `generation` stay as they were first read. `status` and `request` follow the API server.
    """

    def __init__(self, deps: ConfigWorkerDependencies, obj: JsonObject) -> None:
        # The mapping engine validates the configuration, off the event loop.
        config = parse(IOSXEConfig, {**obj, "spec": {**get_object(obj, "spec"), "source": {"inline": {}}}})
        self.key = NamespacedName.from_object(obj)
        self.uid = config.metadata.uid
        self.generation = config.metadata.generation
        self.spec = config.spec
        self.inline = get_object(obj, "spec", "source", "inline")
        self.status = config.status
        self.request = self._first_request = get_reconcile_request(obj)
        self._handled_request = config.status.last_handled_reconcile_at
        self._metadata = get_object(obj, "metadata")
        self._deps = deps
        self._client = deps.worker.client
        self._path = IOSXE_CONFIG.path(self.key.namespace, self.key.name)

    @property
    def sibling_keys(self) -> frozenset[str]:
        """The top-level keys that Git gives to other objects of the device, according to the manager."""
        return frozenset(self.status.grant.sibling_keys or () if self.status.grant else ())

    @property
    def is_requested(self) -> bool:
        """True if the `requested-at` annotation had a value that has not been handled since."""
        handled = self.status.last_handled_reconcile_at
        return self._first_request not in ("", handled) and handled == self._handled_request

    async def refresh(self) -> bool:
        """Read the status again; return False if the object was deleted, replaced or given a new spec."""
        obj = await self._client.find(self._path)
        if obj is None or get_str(obj, "metadata", "uid") != self.uid:
            return False
        self._accept(obj)
        return get_int(obj, "metadata", "generation") == self.generation

    def apply_readiness(self, status: IOSXEConfigStatus, readiness: Readiness) -> IOSXEConfigStatus:
        """Return `status` with this phase and these conditions for the generation that was read."""
        return set_readiness(status, readiness, self.generation, self._client.clock.wall())

    async def report(self, status: IOSXEConfigStatus, readiness: Readiness, *, exclusive: bool = False) -> None:
        """Write the result of a reconcile, and mark the request that was first read as handled."""
        if self.is_requested:
            status = status.model_copy(update={"last_handled_reconcile_at": self._first_request})
        await self.update(self.apply_readiness(status, readiness), exclusive=exclusive)

    async def update(self, status: IOSXEConfigStatus, *, exclusive: bool = False) -> None:
        """Patch the fields that differ and emit the Events that follow from them.

        Args:
            exclusive: fail unless the object, and so its grant, is unchanged since it was last read. Otherwise a
                deleted object is not an error: a transaction that has begun runs to its end.

        Raises:
            GitopsError: the status was not written, or the reply was lost.
        """
        old = self.status
        patch = build_status_patch(old, status)
        if not patch:
            return
        read = Precondition(self.uid, get_str(self._metadata, "resourceVersion") if exclusive else None)
        try:
            obj = await patch_status(self._client, self._path, read, patch, manager=FIELD_MANAGER_DEVICE_WORKER)
        except NotFound:
            if exclusive:
                raise
            self.status = status
            return
        self._accept(obj)
        self._emit_events(old, status)

    def _accept(self, obj: JsonObject) -> None:
        self.status = parse(IOSXEConfigStatus, get_object(obj, "status"))
        self.request = get_reconcile_request(obj)
        self._metadata = get_object(obj, "metadata")

    def _emit_events(self, old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> None:
        gvk = IOSXE_CONFIG.gvk
        regarding: JsonObject = {"apiVersion": gvk.api_version, "kind": gvk.kind, "metadata": self._metadata}
        for event in list_events(old, new):
            log.info("configuration event", config=str(self.key), reason=event.reason, note=event.note)
            self._deps.events.emit(regarding, type=event.type, reason=event.reason, action="Configure", note=event.note)


def build_status_patch(old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> JsonObject:
    """Return the merge patch from `old` to `new`, without the manager's `grant`; empty if no write is needed."""
    before, after = old.to_dict(), new.to_dict()
    patch: dict[str, JsonValue] = {}
    for name in (before.keys() | after.keys()) - {"grant"}:
        value = after.get(name)
        if value != before.get(name):
            is_object = isinstance(value, dict)
            patch[name] = {**dict.fromkeys(get_object(before, name)), **get_object(after, name)} if is_object else value
    return {} if patch.keys() == {"lastDeviceCheck"} and _is_check_time_recent(old, new) else patch


def _is_check_time_recent(old: IOSXEConfigStatus, new: IOSXEConfigStatus) -> bool:
    if old.last_device_check is None or new.last_device_check is None:
        return False
    stored, grant = from_rfc3339(old.last_device_check), old.grant
    if grant is not None and grant.state == "Waiting" and grant.since and from_rfc3339(grant.since) >= stored:
        # The manager takes a check after its decision as the sign that the worker is back.
        return False
    return 0 <= (from_rfc3339(new.last_device_check) - stored).total_seconds() < CHECK_TIME_REFRESH_S
