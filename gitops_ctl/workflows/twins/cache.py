"""Keeps what was read from backups in the user's cache, by its content. Each entry is a file, and is written at once."""

import hashlib
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Final

from gitops_ctl.documents.check.cache import CheckCache, compute_program_key, get_cache_directory

_MAX_AGE_NS: Final = 30 * 24 * 3600 * 10**9


class CacheEntry:
    """The value for some content and for this version of the program.

    The file is named by a digest of the content. That of a short text with a secret would let someone guess the secret,
    so do not save a value for one.
    """

    def __init__(self, *content: object) -> None:
        digest = hashlib.sha256(repr((compute_program_key(), content)).encode()).hexdigest()
        self._directory = get_cache_directory() / "check" / "backups"
        self._file = CheckCache(Path(digest), directory=self._directory)

    def load[Value](self, kind: type[Value]) -> Value | None:
        return self._file.load_as(kind)

    def save(self, value: object) -> None:
        self._file.save(value)
        _remove_old_entries(self._directory)


@cache  # once in a run
def _remove_old_entries(directory: Path) -> None:
    """Remove what was written a month ago, also in part. An entry that is still needed is then written again."""
    now_ns = CheckCache(Path(), directory=directory).now_ns()
    for file in directory.glob("*/*"):
        with suppress(OSError):  # another run may have removed it
            if now_ns - file.stat().st_mtime_ns > _MAX_AGE_NS:
                file.unlink()
