"""Tell that a failure comes from a full disk, and name that disk."""

import errno
import os
from collections.abc import Iterable
from pathlib import Path
from typing import Final

_NO_SPACE: Final = (errno.ENOSPC, errno.EDQUOT)
_MIN_FREE_BYTES: Final = 2**20
"""A failed write gives its space back, so a disk that was too small is seldom quite full afterwards."""


def is_out_of_space(error: BaseException) -> bool:
    """Return True if an error says that a disk or a quota is full."""
    if isinstance(error, OSError) and error.errno is not None:
        return error.errno in _NO_SPACE
    # libgit2 keeps only the system's words for the number.
    is_local = isinstance(error, OSError) or "pygit2" in type(error).__module__
    return is_local and any(os.strerror(number) in str(error) for number in _NO_SPACE)


def find_full_disk(paths: Iterable[Path]) -> str:
    """Return the mount point of the first full disk that has one of `paths` or the temporary files; or else ""."""
    temporary = Path(os.environ.get("TMPDIR") or "/tmp")  # noqa: S108 - `gettempdir` skips one that is full
    return next((find_mount_point(path) for path in (*paths, temporary) if _is_full(path)), "")


def find_mount_point(path: Path) -> str:
    """Return the directory at which the disk of a path is mounted. The path need not exist."""
    path = path.resolve()
    return str(next(item for item in (path, *path.parents) if item.is_mount() or item == item.parent))


def _is_full(path: Path) -> bool:
    try:
        status = os.statvfs(find_mount_point(path))
    except OSError:
        return False
    if status.f_flag & os.ST_RDONLY or not status.f_blocks:
        return False
    return status.f_bavail * status.f_frsize < _MIN_FREE_BYTES or (status.f_files > 0 and status.f_favail == 0)
