"""Fork processes from one that has already imported gitops_ctl, since imports take longer than most commands."""

import asyncio
import multiprocessing
import multiprocessing.connection
import os
import signal
import sys
import threading
from collections.abc import Callable, Mapping
from functools import cache
from pathlib import Path

from gitops_ctl.server.processes import signal_group

FORKS = multiprocessing.get_context("forkserver")
FORKS.set_forkserver_preload(["tests.support.runner.forks_preload"])
# Each start also collects the exit codes of all other children, and a code can be read only once.
_EXIT_CODES = threading.Lock()


class ForkedCall:
    """A function that runs in a forked process. Several threads may each have one."""

    def __init__(self, target: Callable[..., object], *arguments: object) -> None:
        self._process = FORKS.Process(target=target, args=arguments)
        with _EXIT_CODES:
            self._process.start()
        self.sentinel = self._process.sentinel

    def wait(self, timeout_s: float | None = None) -> int:
        """Return the exit code."""
        if not multiprocessing.connection.wait([self.sentinel], timeout_s):
            raise TimeoutError(f"the process still runs after {timeout_s} s")
        with _EXIT_CODES:
            self._process.join()
        assert self._process.exitcode is not None
        return self._process.exitcode

    def kill(self) -> None:
        with _EXIT_CODES:
            if self._process.is_alive():
                self._process.kill()


@cache
def start_fork_server() -> None:
    """Wait for the server's imports. On a busy machine they would use up the deadline of the first wait in a test."""
    ForkedCall(os.getpid).wait()


async def run_forked(target: Callable[..., None], *arguments: object) -> int:
    """The exit code of such a process; it is killed when the caller gives up."""
    process = ForkedCall(target, *arguments)
    loop, ended = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(process.sentinel, ended.set)
    try:
        await ended.wait()
    finally:
        loop.remove_reader(process.sentinel)
        process.kill()
        code = process.wait()
    return code


class Forked:
    """A background process that leads a session, writes to `log` and exits with the test process."""

    def __init__(self, main: Callable[..., int], *arguments: object, log: Path) -> None:
        log.touch()
        self._process = FORKS.Process(target=_program, args=(main, arguments, dict(os.environ), log), daemon=True)
        with _EXIT_CODES:
            self._process.start()
        assert self._process.pid is not None
        self.pid = self._process.pid

    def poll(self) -> int | None:
        """Its exit code, negative for a signal; None while it runs."""
        return self._process.exitcode

    def kill(self) -> None:
        """At once, with what it has started."""
        if self.poll() is None:
            # It may not lead its group yet.
            self._process.kill()
            signal_group(self.pid, signal.SIGKILL)
            self._process.join()


def _program(main: Callable[..., int], arguments: tuple[object, ...], variables: Mapping[str, str], log: Path) -> None:
    os.setsid()
    threading.Thread(target=_end_with_the_test_run, daemon=True).start()
    os.environ.clear()
    os.environ.update(variables)
    stream = os.open(log, os.O_WRONLY | os.O_APPEND)
    for number in (1, 2):
        os.dup2(stream, number)
    sys.exit(main(*arguments))


def _end_with_the_test_run() -> None:
    """The kernel cannot see to it: the parent that it knows is the server of the copies, and that stays as long as any of them."""
    tests = multiprocessing.parent_process()
    assert tests is not None
    tests.join()
    os.killpg(0, signal.SIGKILL)
