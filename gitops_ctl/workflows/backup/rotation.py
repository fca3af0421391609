"""Keeps a series of backups in a directory, within a limit of space.

The name of each file has its time and the start of its digest. So a damaged one is found without the private key, and
no other file is ever deleted.
"""

import fcntl
import hashlib
import re
import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.system.private_file import write_private

MIB: Final = 2**20
_RESERVE_BYTES: Final = 1024 * MIB
_NAME: Final = re.compile(r"gitops-ctl-(\d{8}T\d{6}Z)-([0-9a-f]{12})(-incomplete)?\.age")


@dataclass(frozen=True, slots=True)
class StoredBackup:
    """A file of the series."""

    path: Path
    created: datetime
    size: int
    digest: str
    is_complete: bool

    def is_good(self) -> bool:
        """Read the file, and return True if it is a complete backup that has not changed since."""
        return self.is_complete and _compute_digest(self.path.read_bytes()) == self.digest


def list_series(directory: Path) -> list[StoredBackup]:
    """Return the files of the series in a directory, the oldest first."""
    return [
        StoredBackup(path, datetime.fromisoformat(name[1]), path.stat().st_size, name[2], is_complete=not name[3])
        for path in sorted(directory.glob("*.age"))
        if (name := _NAME.fullmatch(path.name))
    ]


def add_to_series(
    directory: Path, data: bytes, *, created: datetime, is_complete: bool, max_bytes: int
) -> tuple[Path, list[Path]]:
    """Make room for a backup, and write it. Return its path, and those of the old files that were deleted.

    Raises:
        Refused: BACKUP_INCOMPLETE, it does not fit beside the last good backup. No backup was deleted.
    """
    with (directory / ".lock").open("ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        for leftover in directory.glob(".gitops-ctl-*"):  # of a run that was killed
            if _NAME.match(leftover.name[1:]):
                leftover.unlink()

        stored = list_series(directory)
        last_good = next((item for item in reversed(stored) if item.is_good()), None)
        disk = shutil.disk_usage(directory)
        spare = disk.free - min(_RESERVE_BYTES, disk.total // 4)
        deleted = _plan_deletions(stored, last_good, size=len(data), max_bytes=max_bytes, spare_bytes=spare)
        for path in deleted:
            path.unlink()

        mark = "" if is_complete else "-incomplete"
        file = directory / f"gitops-ctl-{created:%Y%m%dT%H%M%SZ}-{_compute_digest(data)}{mark}.age"
        write_private(file, data, durable=True)
    return file, deleted


def _plan_deletions(
    stored: Sequence[StoredBackup], last_good: StoredBackup | None, *, size: int, max_bytes: int, spare_bytes: int
) -> list[Path]:
    """Return the files that make room for `size` bytes: incomplete ones first, and then the oldest."""
    candidates = sorted((item for item in stored if item != last_good), key=lambda item: item.is_complete)
    deletable = sum(item.size for item in candidates)
    over_limit = sum(item.size for item in stored) + size - max_bytes
    over_disk = size - spare_bytes

    if over_limit > deletable:
        needed_mib = (max_bytes + over_limit - deletable) // MIB + 1
        message = f"this backup and the last good one need {needed_mib} MiB, so no file was written"
        hint = "raise --max-mib, or --backup-max-mib of `server install`"
        raise Refused(message, code=ErrorCode.BACKUP_INCOMPLETE, hint=hint)
    # Old backups make room for the new one, but not for another program that fills the disk.
    if over_disk > min(deletable, size):
        hint = f"free {over_disk // MIB + 1} MiB, or choose a directory on another disk"
        raise Refused("the disk is nearly full, so no file was written", code=ErrorCode.BACKUP_INCOMPLETE, hint=hint)

    deleted = []
    missing = max(over_limit, over_disk)
    for item in candidates:
        if missing > 0:
            deleted.append(item.path)
            missing -= item.size
    return deleted


def _compute_digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:12]
