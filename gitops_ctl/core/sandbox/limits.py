"""Resource limits for sandboxed processes, and the functions with which a child process applies them to itself."""

import ctypes
import os
import resource
import signal
import sys
from typing import Final, NamedTuple

MAX_OPEN_FILES: Final = 256

LIMIT_SIGNALS: Final = frozenset({signal.SIGKILL, signal.SIGXCPU, signal.SIGXFSZ, signal.SIGSEGV, signal.SIGABRT})
"""The signals that kill a process when it exceeds a limit or fails to allocate memory."""

_PR_SET_PDEATHSIG: Final = 1


class ProgramLimits(NamedTuple):
    """Limits for one run of a program. `memory_bytes` bounds writable memory, because Go reserves far more address space."""

    timeout_s: float = 30.0
    memory_bytes: int = 512 * 2**20
    output_bytes: int = 32 * 2**20
    disk_bytes: int = 128 * 2**20


def apply_limits(*, memory_bytes: int, cpu_s: int, file_bytes: int) -> None:
    """Irreversibly limit address space, CPU time, file size and open files, and disable core dumps."""
    limit_memory(memory_bytes)
    _lower_limit(resource.RLIMIT_CPU, cpu_s)
    _lower_limit(resource.RLIMIT_NOFILE, MAX_OPEN_FILES)
    _lower_limit(resource.RLIMIT_FSIZE, file_bytes)
    _lower_limit(resource.RLIMIT_CORE, 0)


def limit_memory(memory_bytes: int) -> None:
    """Irreversibly limit this process's address space, which includes loaded libraries.

    Does nothing outside Linux, because macOS refuses such a limit.
    """
    if sys.platform == "linux":
        _lower_limit(resource.RLIMIT_AS, memory_bytes)


def die_with_parent() -> None:
    """On Linux, have the kernel kill this process when its parent exits for any reason."""
    if not sys.platform.startswith("linux"):
        return
    parent = os.getppid()
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
    if os.getppid() != parent:
        os._exit(1)


def _lower_limit(kind: int, limit: int) -> None:
    hard = resource.getrlimit(kind)[1]
    value = limit if hard == resource.RLIM_INFINITY else min(limit, hard)
    resource.setrlimit(kind, (value, value))
