"""Linux system calls that `os` provides only if Python was built against a recent libc.

Portable builds, such as those from conda-forge, lack them even when the kernel supports them.
"""

import ctypes
import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from typing import IO, Final

_LIBC: Final = ctypes.CDLL(None, use_errno=True)
_MFD_CLOEXEC: Final = 1
_SYS_PIDFD_OPEN: Final = 434
"""The same number on every architecture that Kubernetes supports. libc has had a wrapper only since 2022."""


@contextmanager
def memory_file(data: bytes) -> Iterator[str]:
    """Yield the path of an in-memory file that contains `data` (memfd_create(2)).

    The file is never on disk and is not inherited by children. It is used for keys, which `ssl` reads only from files.
    Other systems have no such call, and get a private temporary file for the duration of the block.

    Raises:
        OSError: out of file descriptors or memory.
    """
    with _open_memfd() if sys.platform == "linux" else _open_temporary() as (file, path):
        file.write(data)
        file.flush()
        yield path


@contextmanager
def _open_memfd() -> Iterator[tuple[IO[bytes], str]]:
    with os.fdopen(_check_descriptor(_LIBC.memfd_create(b"gitops-ctl", _MFD_CLOEXEC)), "wb") as file:
        yield file, f"/proc/self/fd/{file.fileno()}"


@contextmanager
def _open_temporary() -> Iterator[tuple[IO[bytes], str]]:
    with tempfile.NamedTemporaryFile(prefix="gitops-ctl-") as file:
        yield file.file, file.name


def pidfd_open(pid: int) -> int:
    """Return a descriptor that becomes readable when the process exits (pidfd_open(2)).

    The caller must close it.

    Raises:
        ProcessLookupError: there is no such process.
        OSError: out of file descriptors.
    """
    return _check_descriptor(_LIBC.syscall(*map(ctypes.c_long, (_SYS_PIDFD_OPEN, pid, 0))))


def _check_descriptor(result: int) -> int:
    if result < 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))
    return result
