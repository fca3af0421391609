"""Lets the configuration of a renamed device inherit the ownership and CLI state of its former object.

A new name is a new object, and only a worker may write the status. Without that state, the worker would forget the
values that Git has replaced, and would send each secret and CLI block again.

The Sync creates the new object and then deletes the former one, so the worker may find it gone. The deletion is in the
foreground, which makes the watch deliver the object once more. `Takeovers` keeps that last status for a while.
"""

from typing import Final

import structlog

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.devices.config.objects import fetch_config, view_config
from gitops_ctl.devices.config.reasons import ConfigReason
from gitops_ctl.devices.config.worker.model import CLUSTER_RETRY_S, ConfigBlocked
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEVICE

log = structlog.get_logger(__name__)

_RECORD_FIELDS: Final = (
    "ownership",
    "deviceRelease",
    "devicePlatform",
    "cli",
    "unsaved",
    "lastAppliedCommit",
    "lastAppliedHash",
)
_KEPT_BYTES: Final = 4 * 2**20
_WATCH_LAG_S: Final = 2.0


class Takeovers:
    """Keeps the ownership and CLI state of recently deleted configurations, for the objects of renamed devices."""

    def __init__(self) -> None:
        self._deleted: LruCache[str, JsonObject] = LruCache(_KEPT_BYTES)

    def note_event(self, obj: JsonObject) -> None:
        """If a watched configuration is being deleted, keep the ownership and CLI state from its status, by its UID."""
        if is_terminating(obj):
            record = _select_record(obj)
            self._deleted.put(view_config(obj).metadata.uid, record, weight=len(str(record)))

    async def fetch_status(
        self, client: KubeClient, former: NamespacedName, uid: str, status: IOSXEConfigStatus, *, device: str
    ) -> IOSXEConfigStatus:
        """Return `status` with the ownership and CLI state of the former object, or unchanged if those are lost.

        They are not taken from a device that still exists as another chassis. Anyone who may edit the file can name the
        former object, and the next write would restore its values on `device`.

        Raises:
            ConfigBlocked: the former object is still being written, or `device` does not exist yet.
        """
        obj = await fetch_config(client, former) or EMPTY
        config = view_config(obj)
        if config.metadata.uid == uid:
            if await _is_other_chassis(client, former._replace(name=config.spec.device_ref.name), device):
                log.warning("the record of another chassis is not taken over", former=former.name, device=device)
                return status
            if config.status.attempt:
                message = f"the write under the former name {former.name} has not ended"
                raise ConfigBlocked(
                    ConfigReason.LEASE_UNAVAILABLE, message, phase="LeaseBlocked", retry_s=CLUSTER_RETRY_S
                )
            self._deleted.put(uid, record := _select_record(obj), weight=len(str(record)))
        elif self._deleted.get(uid) is None:
            await client.clock.sleep(_WATCH_LAG_S)
        if (found := self._deleted.get(uid)) is None:
            log.warning("the record under the former name is lost", former=former.name)
            found = self._deleted.put(uid, EMPTY)
        return parse(IOSXEConfigStatus, {**status.to_dict(), **found})


async def _is_other_chassis(client: KubeClient, former: NamespacedName, device: str) -> bool:
    """Return True if the former device exists, and is another chassis than `device`."""
    before, after = [await client.find(DEVICE.path(former.namespace, name)) for name in (former.name, device)]
    if after is None:
        raise ConfigBlocked(
            ConfigReason.DEVICE_NOT_FOUND, f"the device {device} does not exist yet", retry_s=CLUSTER_RETRY_S
        )
    field = "physicalIdentity" if get_str(after, "spec", "physicalIdentity") else "address"
    return before is not None and get_str(before, "spec", field) != get_str(after, "spec", field)


def _select_record(obj: JsonObject) -> JsonObject:
    status = get_object(obj, "status")
    return {name: status[name] for name in _RECORD_FIELDS if name in status}
