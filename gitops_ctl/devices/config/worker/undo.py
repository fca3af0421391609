"""Keeps what is needed to undo a confirmed change, in case its commit breaks the network at another device.

The manager asks for an undo (`config.plan.undo`), and `change_steps.UndoSteps` plans it. It leads to what the device
had. An earlier spec would not do, because that would also remove what the commit only adopted. An undo is sent only
while the device is exactly as the change left it.
"""

import hmac
from pathlib import Path

import msgspec

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.worker.decision import is_settled
from gitops_ctl.devices.config.worker.model import WriteRecord
from gitops_ctl.devices.config.worker.sealed_files import read_sealed, write_sealed


class UndoRecord(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A confirmed change, and what the device and the status had before it."""

    write: WriteRecord
    before: bytes
    before_digest: str
    after_digest: str
    ownership: str
    applied_commit: str | None
    applied_hash: str | None
    reported_lists: tuple[str, ...] = ()

    def build_write(self) -> WriteRecord:
        """Return the write record for the undo: that of the change, with creations and removals swapped."""
        counts = self.write.counts
        counts = counts | {"create": counts["remove"], "remove": counts["create"]}
        return msgspec.structs.replace(self.write, trigger="Undo", counts=counts)

    def __repr__(self) -> str:
        return f"UndoRecord({self.write!r})"


class UndoFiles:
    """Stores for each configuration the record needed to undo its last change, on the worker's volume.

    It is encrypted, because it has the device's secrets.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    def write(self, name: str, record: UndoRecord, *, uid: str, key: bytes) -> None:
        """Store the record. If it is lost or cut short, the change cannot be undone, and status then says so."""
        with log_and_suppress(OSError, action="store the undo record", device=name):
            write_sealed(self._directory / name, msgspec.json.encode(record), key=_derive_key(key), owner=uid)

    def read(self, name: str, generation: int, *, uid: str, key: bytes) -> UndoRecord | None:
        """Return the record of this generation, or None if there is none that can be read."""
        with log_and_suppress(OSError, ValueError, action="read the undo record", device=name):
            data = read_sealed(self._directory / name, key=_derive_key(key), owner=uid)
            record = msgspec.json.decode(data, type=UndoRecord)
            return record if record.write.generation == generation else None
        return None

    def remove(self, name: str) -> None:
        with log_and_suppress(OSError, action="remove the undo record", device=name):
            (self._directory / name).unlink(missing_ok=True)


def _derive_key(mask_key: bytes) -> bytes:
    return hmac.digest(mask_key, b"undo record", "sha256")


def is_undo_due(status: IOSXEConfigStatus, generation: int) -> bool:
    """Return True if the manager's grant asks to undo this generation, the device has it, and no undo is reported."""
    grant = status.grant
    undo = status.undo
    is_asked = grant is not None and (grant.generation, grant.reason) == (generation, GrantReason.UNDO)
    return is_asked and is_settled(status, generation) and (undo is None or undo.generation != generation)
