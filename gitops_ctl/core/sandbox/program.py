"""Run a Go program on untrusted files, confined and with limits on time, memory and output.

The program is started from a short-lived thread that has confined itself. That costs less than a millisecond, while a
Python launcher in between would take as long as a small run.
"""

import os
import re
import resource
import selectors
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from gitops_ctl.core.sandbox.child import MAX_STDERR_BYTES, ChildOutput
from gitops_ctl.core.sandbox.confinement import confine_thread
from gitops_ctl.core.sandbox.limits import ProgramLimits
from gitops_ctl.core.threads import ThreadPool

_CHUNK_BYTES: Final = 2**16
_SAMPLE_INTERVAL_S: Final = 0.01
_MIN_PROCESS_BYTES: Final = 4 * 2**20
_UNRECLAIMABLE_KIB: Final = re.compile(rb"\nRss(?:Anon|Shmem):\s*(\d+)")
_RESERVED_BYTES: Final = 7 * 2**28
"""Address space beyond the memory limit. Go's runtime and the program's code take 1.3 GiB of it at the start."""


class OutputTooLargeError(Exception):
    """The program wrote more than its limit, and was killed."""


class MemoryLimitError(Exception):
    """The program used more memory than its limit, and was killed."""


def run_program(  # noqa: PLR0913 - all but two are named
    program: Path,
    arguments: Sequence[str],
    *,
    directory: Path,
    environment: Mapping[str, str],
    limits: ProgramLimits,
    report_memory: Callable[[int], None] = lambda _used_bytes: None,
    has_children: bool = False,
) -> ChildOutput:
    """Run a program with limits, confined to reading `directory`, and return its exit code and output.

    The Python interpreter cannot start confined, so a Python program must confine itself.

    Limits can be set only once the process exists. Its empty stdin is closed after that, so a program that reads stdin
    first does no work without them. `report_memory` gets the size of its memory and output while it runs, and can end
    it by raising an exception. With `has_children`, its whole process group is measured, and ends with it.

    Raises:
        TimeoutError, OutputTooLargeError, MemoryLimitError: the program exceeded a limit, and was killed.
        OSError: it cannot be started.
    """

    def start() -> subprocess.Popen[bytes]:
        if program != Path(sys.executable):  # Python cannot start confined, so its module must call this itself
            confine_thread(program=program, directory=directory)
        pipe = subprocess.PIPE
        argv = (str(program), *arguments)
        return subprocess.Popen(
            argv, stdin=pipe, stdout=pipe, stderr=pipe, cwd=directory, env=environment, start_new_session=True
        )

    with ThreadPool(1, thread_name_prefix="confined") as thread:
        process = thread.submit(start).result()
    with process:
        try:
            _apply_limits(process.pid, limits)
            return _read_output(process, limits, report_memory, has_children=has_children)
        finally:
            if process.returncode is None or has_children:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
            # The first process of a container inherits the orphans, which stay as zombies until it waits for them.
            with suppress(ChildProcessError):
                while has_children:
                    os.waitpid(-process.pid, 0)


def run_unconfined(
    program: str, arguments: Sequence[str], *, directory: Path, environment: Mapping[str, str]
) -> ChildOutput:
    """Run a program that a user of the command line asked for, with that user's rights and without limits."""
    done = subprocess.run((program, *arguments), cwd=directory, env=environment, capture_output=True, check=False)
    return ChildOutput(done.returncode, done.stdout, done.stderr)


def _apply_limits(pid: int, limits: ProgramLimits) -> None:
    """Limit the memory and CPU time of a running process, and disable its core dumps. Linux only.

    The CPU limit also ends a program whose parent was killed.
    """
    if sys.platform != "linux":
        return
    # If several programs together reach the container's limit, the kernel must choose one of them and not the manager.
    with suppress(OSError):
        Path(f"/proc/{pid}/oom_score_adj").write_text("1000")
    values = {
        resource.RLIMIT_DATA: limits.memory_bytes,
        # Go maps its heap over a reservation, and Linux allows one such mapping of any size past RLIMIT_DATA.
        resource.RLIMIT_AS: limits.memory_bytes + _RESERVED_BYTES,
        resource.RLIMIT_CPU: 2 * int(limits.timeout_s) + 2,
        resource.RLIMIT_CORE: 0,
    }
    for kind, value in values.items():
        hard = resource.getrlimit(kind)[1]
        with suppress(ProcessLookupError):
            resource.prlimit(pid, kind, (value if hard == resource.RLIM_INFINITY else min(value, hard),) * 2)


def _measure_memory(pid: int) -> int:
    """Return the resident bytes that no file backs, which the kernel cannot reclaim; zero without `/proc`."""
    try:
        _, resident, shared, *_ = map(int, Path(f"/proc/{pid}/statm").read_bytes().split())
    except OSError:
        return 0
    return (resident - shared) * resource.getpagesize()


def _measure_group(group: int) -> int:
    """Return the unreclaimable bytes of a process group. Each process counts as 4 MiB or more, to cap their number."""
    total = 0
    for pid in (int(name) for name in os.listdir("/proc") if name.isdecimal()):
        with suppress(OSError):
            if os.getpgid(pid) == group:
                sizes = _UNRECLAIMABLE_KIB.findall(Path(f"/proc/{pid}/status").read_bytes())
                total += max(1024 * sum(map(int, sizes)), _MIN_PROCESS_BYTES)
    return total


def _read_output(
    process: subprocess.Popen[bytes], limits: ProgramLimits, report_memory: Callable[[int], None], *, has_children: bool
) -> ChildOutput:
    assert process.stdin is not None
    assert process.stdout is not None
    assert process.stderr is not None
    process.stdin.close()
    deadline = time.monotonic() + limits.timeout_s
    stdout = bytearray()
    stderr = bytearray()
    with selectors.PollSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ, stdout)
        selector.register(process.stderr, selectors.EVENT_READ, stderr)
        while selector.get_map() or (has_children and process.poll() is None):
            if (remaining_s := deadline - time.monotonic()) <= 0:
                raise TimeoutError
            for key, _ in selector.select(min(remaining_s, _SAMPLE_INTERVAL_S)):
                chunk = os.read(key.fd, _CHUNK_BYTES)
                key.data.extend(chunk)
                if not chunk:
                    selector.unregister(key.fileobj)
            # Warnings come first and the error last, except in a crash, which starts with its cause.
            del stderr[MAX_STDERR_BYTES // 2 : -MAX_STDERR_BYTES // 2]
            if len(stdout) > limits.output_bytes:
                raise OutputTooLargeError
            if (used_bytes := (_measure_group if has_children else _measure_memory)(process.pid)) > limits.memory_bytes:
                raise MemoryLimitError
            report_memory(used_bytes + len(stdout))
    return ChildOutput(process.wait(), bytes(stdout), bytes(stderr))
