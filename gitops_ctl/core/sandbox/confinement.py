"""Kernel restrictions that need no privilege and no namespace: Landlock for files, and seccomp for sockets.

Both apply to the calling thread only, and to every process that it starts. They cannot be lifted.
"""

import ctypes
import errno
import os
import platform
import struct
import sys
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import Final, NamedTuple

_LIBC: Final = ctypes.CDLL(None, use_errno=True)

_SYS_LANDLOCK_CREATE_RULESET = 444
_SYS_LANDLOCK_ADD_RULE = 445
_SYS_LANDLOCK_RESTRICT_SELF = 446
_LANDLOCK_VERSION_FLAG: Final = 1
_LANDLOCK_PATH_BENEATH: Final = 1
_EXECUTE = 1
_WRITE_FILE = 2
_READ_FILE = 4
_READ_DIRECTORY = 8
_ALL_RIGHTS = 2**15 - 1
_SCOPED_VERSION = 6
_SCOPE_SOCKETS_AND_SIGNALS = 3
_RIGHTS_BY_VERSION: Final = {1: 13, 2: 14}
"""The number of file access rights that a Landlock version knows. Later versions have at least 15."""
_LOADERS: Final = (Path("/lib64/ld-linux-x86-64.so.2"), Path("/lib/ld-linux-aarch64.so.1"))
"""The dynamic loaders that may be executed. A position-independent Go program needs one, but no library."""
_SYSTEM: Final = (
    "/usr /bin /sbin /lib /lib64 /etc/ld.so.cache /etc/passwd /etc/group /dev/urandom /dev/random /dev/zero"
)
"""What ordinary programs need. It excludes `/proc`, which has the environment of other processes."""
_CAPABILITY_VERSION: Final = 0x20080522

_PR_GET_SECCOMP = 21
_PR_SET_SECCOMP = 22
_PR_SET_NO_NEW_PRIVS = 38
_SECCOMP_MODE_FILTER: Final = 2
_ARCHITECTURES: Final = {"x86_64": 0xC000003E, "aarch64": 0xC00000B7}
_LOAD = 0x20
_JUMP_IF_EQUAL = 0x15
_JUMP_IF_AT_LEAST = 0x35
_JUMP_IF_ANY_BIT = 0x45
_RETURN = 0x06
_ALLOW = 0x7FFF0000
_SKIP = 0x00050000
_DENY = _SKIP | errno.EPERM
_UNKNOWN = _SKIP | errno.ENOSYS
_FIRST_UNKNOWN_CALL: Final = 453
"""System calls from this number on, and x32 calls, fail as on an older kernel, so that none gets around a rule."""


class _Rule(NamedTuple):
    """A seccomp rule: the `result` that the kernel gives for some system calls, listed by number per architecture.

    If `bits` is set, the rule applies only to calls whose argument number `argument` has one of those bits.
    """

    result: int
    x86_64: tuple[int, ...]
    aarch64: tuple[int, ...]
    argument: int = 0
    bits: int = 0


_NO_SOCKETS: Final = _Rule(_DENY, (41, 425), (198, 425))  # socket, io_uring_setup
_ISOLATION: Final = (
    _NO_SOCKETS,
    # socketpair for datagrams, which can be sent to any local socket
    _Rule(_DENY, (53,), (199,), argument=1, bits=2),
    # System V IPC, message queues, key rings and memfd_create: shared with the caller, or memory that is not measured
    _Rule(_DENY, (29, 30, 31, 64, 65, 66, 68, 69, 70, 71, 220), tuple(range(186, 197))),
    _Rule(_DENY, (240, 241, 248, 249, 250, 319, 447), (180, 181, 217, 218, 219, 279, 447)),
    # prlimit and sched_set* for another process
    _Rule(_DENY, (302, 142, 144, 203, 314), (261, 118, 119, 122, 274), bits=2**32 - 1),
    # The rest succeed without effect, because ordinary programs call them and stop at an error.
    # setsid and setpgid, so that one process group has all descendants; setpriority and ioprio_set
    _Rule(_SKIP, (112, 109, 141, 251), (157, 154, 140, 30)),
    # chmod, chown, utime and extended attributes, which Landlock allows on any file of the user
    _Rule(_SKIP, (90, 91, 268, 452, 92, 93, 94, 260, 132, 235, 261, 280), (52, 53, 452, 54, 55, 88)),
    _Rule(_SKIP, (188, 189, 190, 197, 198, 199), (5, 6, 7, 14, 15, 16)),
)


@cache
def get_landlock_version() -> int:
    """Return the kernel's Landlock version, or 0 if this process cannot use Landlock."""
    if sys.platform != "linux":
        return 0
    return max(_syscall(_SYS_LANDLOCK_CREATE_RULESET, 0, 0, _LANDLOCK_VERSION_FLAG), 0)


def can_deny_sockets() -> bool:
    """Return True if seccomp filters are available on this kernel and architecture."""
    return sys.platform == "linux" and platform.machine() in _ARCHITECTURES and _prctl(_PR_GET_SECCOMP) >= 0


def confine_thread(*, program: Path, directory: Path) -> None:
    """Let this thread execute only `program` and its loader, read only `directory`, write nothing and open no socket.

    A restriction that the kernel does not support is left out.

    Raises:
        OSError: a restriction is supported but could not be applied.
    """
    if sys.platform == "linux":
        _check(_prctl(_PR_SET_NO_NEW_PRIVS, 1))
    if get_landlock_version():
        executable = dict.fromkeys((program, *filter(Path.exists, _LOADERS)), _EXECUTE | _READ_FILE)
        _restrict_files({**executable, directory: _READ_FILE | _READ_DIRECTORY})
    if can_deny_sockets():
        _filter_calls([_NO_SOCKETS])


def deny_sockets() -> None:
    """Irreversibly forbid this thread to open a socket or to gain privileges. Its access to files does not change."""
    _check(_prctl(_PR_SET_NO_NEW_PRIVS, 1))
    _filter_calls([_NO_SOCKETS])


def can_isolate() -> bool:
    """Return True if `isolate_process` works here. Before Linux 6.12, Landlock lets a process kill its caller."""
    return get_landlock_version() >= _SCOPED_VERSION and can_deny_sockets()


def isolate_process(*, directory: Path, readable: Iterable[Path]) -> None:
    """Let this single-threaded process write only `directory`, open no socket, and reach no other process.

    It can still read and execute the system's programs and libraries, and the `readable` paths.

    Raises:
        OSError: a restriction is unsupported or could not be applied. Unlike in `confine_thread`, none is optional.
    """
    _check(_prctl(_PR_SET_NO_NEW_PRIVS, 1))
    paths = filter(Path.exists, (*map(Path, _SYSTEM.split()), *readable))
    allowed = {path: _EXECUTE | _READ_FILE | (_READ_DIRECTORY if path.is_dir() else 0) for path in paths}
    allowed |= {Path(os.devnull): _READ_FILE | _WRITE_FILE, directory: _ALL_RIGHTS}
    _restrict_files(allowed, scopes=_SCOPE_SOCKETS_AND_SIGNALS)
    _check(_LIBC.capset(struct.pack("=Ii", _CAPABILITY_VERSION, 0), bytes(24)))  # root keeps no capability
    _filter_calls(_ISOLATION)


def _restrict_files(allowed: dict[Path, int], *, scopes: int = 0) -> None:
    handled = (ctypes.c_uint64 * 3)(2 ** _RIGHTS_BY_VERSION.get(get_landlock_version(), 15) - 1, 0, scopes)
    ruleset = _check(_syscall(_SYS_LANDLOCK_CREATE_RULESET, ctypes.addressof(handled), ctypes.sizeof(handled), 0))
    try:
        for path, rights in allowed.items():
            descriptor = os.open(path, os.O_PATH)
            try:
                rule = ctypes.create_string_buffer(struct.pack("=Qi", rights, descriptor))
                _check(_syscall(_SYS_LANDLOCK_ADD_RULE, ruleset, _LANDLOCK_PATH_BENEATH, ctypes.addressof(rule), 0))
            finally:
                os.close(descriptor)
        _check(_syscall(_SYS_LANDLOCK_RESTRICT_SELF, ruleset, 0))
    finally:
        os.close(ruleset)


def _filter_calls(rules: Iterable[_Rule]) -> None:
    # Each instruction is (operation, instructions to skip if true, if false, operand).
    instructions = [
        (_LOAD, 0, 0, 4),
        (_JUMP_IF_EQUAL, 1, 0, _ARCHITECTURES[platform.machine()]),
        (_RETURN, 0, 0, _DENY),
    ]
    instructions += [(_LOAD, 0, 0, 0), (_JUMP_IF_AT_LEAST, 0, 1, _FIRST_UNKNOWN_CALL), (_RETURN, 0, 0, _UNKNOWN)]
    for rule in rules:
        test = [(_LOAD, 0, 0, 16 + 8 * rule.argument), (_JUMP_IF_ANY_BIT, 1, 0, rule.bits), (_RETURN, 0, 0, _ALLOW)]
        body = [*(test if rule.bits else ()), (_RETURN, 0, 0, rule.result)]
        for number in getattr(rule, platform.machine()):
            instructions += [(_JUMP_IF_EQUAL, 0, len(body), number), *body]
    instructions.append((_RETURN, 0, 0, _ALLOW))
    code = ctypes.create_string_buffer(b"".join(struct.pack("=HBBI", *item) for item in instructions))
    header = ctypes.create_string_buffer(struct.pack("HP", len(instructions), ctypes.addressof(code)))
    _check(_prctl(_PR_SET_SECCOMP, _SECCOMP_MODE_FILTER, ctypes.addressof(header)))


def _syscall(*arguments: int) -> int:
    return int(_LIBC.syscall(*map(ctypes.c_long, arguments)))


def _prctl(option: int, first: int = 0, second: int = 0) -> int:
    return int(_LIBC.prctl(option, *map(ctypes.c_ulong, (first, second, 0, 0))))


def _check(result: int) -> int:
    if result < 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))
    return result
