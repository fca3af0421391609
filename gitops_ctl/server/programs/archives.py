"""Download and unpack a pinned archive once per user, also if several processes ask for it at the same time."""

import asyncio
import errno
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.download import PinnedFile, download_file

_MEGABYTE: Final = 1_000_000
_POLL_S: Final = 0.2


async def install_archive(
    file: PinnedFile, directory: Path, *, name: str, unpack: Callable[[Path, Path], None], progress: ProgressDisplay
) -> Path:
    """Download `file` and unpack it into `directory`, unless that already exists. Return `directory`.

    `unpack(archive, staging)` fills a staging directory, which is then renamed to `directory`.

    Raises:
        Unavailable: the download failed.
        GitopsError: the checksum does not match, or the cache is not writable.
    """
    downloads = get_programs_cache() / "downloads"
    archive = downloads / file.url.rpartition("/")[2]
    staging = downloads / f"{name}.unpacked"

    def report(received: int) -> None:
        progress.update(f"downloading {name}, MB", done=received // _MEGABYTE, total=file.size // _MEGABYTE)

    def unpack_into_place() -> None:
        shutil.rmtree(staging, ignore_errors=True)
        try:
            unpack(archive, staging)
            staging.rename(directory)
        finally:
            shutil.rmtree(staging, ignore_errors=True)
        archive.unlink()

    try:
        while not directory.is_dir():  # noqa: ASYNC240 - one stat
            downloads.mkdir(parents=True, exist_ok=True)
            with lock_path(downloads, blocking=False) as is_locked:
                if is_locked:
                    if not directory.is_dir():  # noqa: ASYNC240 - the last holder of the lock may have made it
                        report(0)
                        await download_file(file, archive, report=report)
                        progress.update(f"unpacking {name}")
                        await asyncio.to_thread(unpack_into_place)
                    break
            progress.update(f"waiting for another process to download {name}")
            await SystemClock().sleep(_POLL_S)
    except OSError as error:
        raise BlockedError(
            f"cannot store {name}: {error.strerror}",
            code=ErrorCode.DISK_SHORT if error.errno == errno.ENOSPC else ErrorCode.LOCAL_SYSTEM,
            subject=str(get_programs_cache()),
            hint="point XDG_CACHE_HOME to a writable directory with 1 GB of free space",
        ) from error
    return directory
