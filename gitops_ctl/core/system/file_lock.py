"""Mutual exclusion between processes, with flock on an existing file or directory."""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def lock_path(path: Path, *, blocking: bool = True) -> Iterator[bool]:
    """Lock `path` against other processes for the duration of the block, and yield whether the lock was acquired.

    It yields False if `blocking` is False and the lock is held elsewhere. On a file system without locks it yields
    True.

    Raises:
        OSError: the path cannot be opened.
    """
    descriptor = os.open(path, os.O_RDONLY)
    try:
        yield _try_lock(descriptor, fcntl.LOCK_EX if blocking else fcntl.LOCK_EX | fcntl.LOCK_NB)
    finally:
        os.close(descriptor)


def _try_lock(descriptor: int, mode: int) -> bool:
    try:
        fcntl.flock(descriptor, mode)
    except OSError as error:
        return not isinstance(error, BlockingIOError)
    return True
