"""Lets a configuration inherit the ownership and CLI state of its former object, after a rename or a deletion.

A new name is a new object, and only a worker may write the status. Without that state, the worker would forget the
values that Git has replaced, and would send each secret and CLI block again.

The Sync creates the new object and then deletes the former one, so the worker may find it gone. The deletion is in the
foreground, which makes the watch deliver the object once more. `Takeovers` keeps that last status for a while.
A worker that is down misses that event, so it also keeps a copy of each record on its volume.

An object that was deleted and created again gets that copy if the manager says that it resumes the former one. Only the
manager knows that the device was neither retired nor replaced meanwhile.
"""

from pathlib import Path
from typing import Any, Final

import msgspec
import structlog

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.devices.access.suppression import log_and_suppress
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
    "byHand",
    "secretValues",
    "lastAppliedCommit",
    "lastAppliedHash",
)
_KEPT_BYTES: Final = 4 * 2**20
_WATCH_LAG_S: Final = 2.0


class _RecordCopy(msgspec.Struct, frozen=True):
    """The record of the configuration with this UID, which is valid only for this chassis."""

    uid: str
    chassis: str
    record: dict[str, Any]


class Takeovers:
    """Keeps the ownership and CLI state of recently deleted configurations, for the objects of renamed devices."""

    def __init__(self, directory: Path) -> None:
        self._deleted: LruCache[str, JsonObject] = LruCache(_KEPT_BYTES)
        self._directory = directory
        self._copied: dict[str, tuple[str, int]] = {}

    def keep_copy(self, name: str, uid: str, status: IOSXEConfigStatus, *, chassis: str) -> None:
        """Copy the record of a configuration to the volume, if it has changed."""
        details = str((status.cli, status.by_hand, status.secret_values))
        applied = (status.last_applied_hash, status.last_applied_commit)
        version = (uid, hash((chassis, status.ownership, applied, status.unsaved, details)))
        copied = self._copied.get(name, ("", 0))

        # A new object must not replace the copy that it may still inherit.
        has_written = (
            status.ownership or status.last_applied_hash or any(item.state != "Pending" for item in status.cli)
        )
        if copied == version or not (has_written or copied[0] == uid):
            return

        copy = _RecordCopy(uid, chassis, dict(_select_record({"status": status.to_dict()})))
        with log_and_suppress(OSError, action="copy the ownership record", device=name):
            self._directory.mkdir(mode=0o700, exist_ok=True)
            # In place: after a failed write, an unreadable copy is safer than an outdated one.
            (self._directory / name).write_bytes(msgspec.json.encode(copy))
            self._copied[name] = version

    def remove_copy(self, name: str, uid: str) -> None:
        """Remove a copy that was taken over, because it is outdated from now on."""
        if self._read_copy(name, uid) is not None:
            with log_and_suppress(OSError, action="remove the ownership record", device=name):
                (self._directory / name).unlink()

    async def resume_status(
        self, client: KubeClient, key: NamespacedName, status: IOSXEConfigStatus, *, device: str
    ) -> IOSXEConfigStatus:
        """Return `status` with the copy of the deleted object of the same name, if there is one for this chassis.

        Raises:
            ConfigBlocked: `device` does not exist.
        """
        found: JsonObject = EMPTY
        if not status.last_applied_hash and (copy := self._read_copy(key.name)):
            declared = await _fetch_device(client, key._replace(name=device))
            found = copy.record if get_str(declared, "spec", "physicalIdentity") == copy.chassis else EMPTY

        # The plan so far lacks the removals of what is owned.
        return parse(IOSXEConfigStatus, {**status.to_dict(), **found, "plan": None, "inherited": True})

    def _read_copy(self, name: str, uid: str | None = None) -> _RecordCopy | None:
        with log_and_suppress(OSError, msgspec.DecodeError, action="read the ownership record", device=name):
            copy = msgspec.json.decode((self._directory / name).read_bytes(), type=_RecordCopy)
            return copy if uid in (None, copy.uid) else None
        return None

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

        found = self._deleted.get(uid)
        if found is None and (copy := self._read_copy(former.name, uid)):
            declared = await _fetch_device(client, former._replace(name=device))
            found = copy.record if get_str(declared, "spec", "physicalIdentity") == copy.chassis else EMPTY
        if found is None:
            log.warning("the record under the former name is lost", former=former.name)
            found = self._deleted.put(uid, EMPTY)
        return parse(IOSXEConfigStatus, {**status.to_dict(), **found})


async def _is_other_chassis(client: KubeClient, former: NamespacedName, device: str) -> bool:
    """Return True if the former device exists, and is another chassis than `device`."""
    before = await client.find(DEVICE.path(*former))
    after = await _fetch_device(client, former._replace(name=device))
    field = "physicalIdentity" if get_str(after, "spec", "physicalIdentity") else "address"
    return before is not None and get_str(before, "spec", field) != get_str(after, "spec", field)


async def _fetch_device(client: KubeClient, key: NamespacedName) -> JsonObject:
    if (device := await client.find(DEVICE.path(*key))) is None:
        message = f"the device {key.name} does not exist yet"
        raise ConfigBlocked(ConfigReason.DEVICE_NOT_FOUND, message, retry_s=CLUSTER_RETRY_S)
    return device


def _select_record(obj: JsonObject) -> JsonObject:
    status = get_object(obj, "status")
    return {name: status[name] for name in _RECORD_FIELDS if name in status}
