"""Check free disk space and memory before a long build starts."""

import os
import shutil
from collections.abc import Iterable
from pathlib import Path

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError

_GIB = 1024**3


def get_free_disk(path: Path) -> int:
    """Return the free bytes on the file system of `path`, which need not exist yet."""
    while not path.exists():
        path = path.parent
    return shutil.disk_usage(path).free


def get_free_memory(*, meminfo: Path = Path("/proc/meminfo"), group: Path = Path("/sys/fs/cgroup")) -> int:
    """Return the available memory in bytes, respecting a container's memory limit."""
    available = next(
        (int(line.split()[1]) * 1024 for line in meminfo.read_text().splitlines() if line.startswith("MemAvailable:")),
        os.sysconf("SC_AVPHYS_PAGES") * os.sysconf("SC_PAGE_SIZE"),
    )
    try:
        limit = (group / "memory.max").read_text().strip()
        used = int((group / "memory.current").read_text())
    except OSError, ValueError:
        return available
    return available if limit == "max" else min(available, int(limit) - used)


def require_disk(paths: Iterable[Path], *, needed: int) -> None:
    """Require `needed` free bytes at each path.

    Raises:
        BlockedError: DISK_SHORT.
    """
    for path in paths:
        free = get_free_disk(path)
        if free < needed:
            raise BlockedError(
                f"the build needs {needed / _GIB:.0f} GB of disk, but only {free / _GIB:.1f} GB are free",
                code=ErrorCode.DISK_SHORT,
                subject=str(path),
                hint="free disk space, or point XDG_CACHE_HOME, GOCACHE and GOMODCACHE to a larger disk",
            )


def require_memory(free: int, *, needed: int) -> None:
    """Require `needed` bytes of free memory.

    Raises:
        BlockedError: MEMORY_SHORT.
    """
    if free < needed:
        raise BlockedError(
            f"the build needs {needed / _GIB:.1f} GB of memory, but only {free / _GIB:.1f} GB are free",
            code=ErrorCode.MEMORY_SHORT,
            hint="close other programs, or point KUBEBUILDER_ASSETS to binaries built elsewhere",
        )
