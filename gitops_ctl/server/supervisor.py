"""The background process of `gitops-ctl up`: runs a control plane, or only the manager for a kind cluster.

It runs as a module with a JSON job as its only argument. It stops everything on SIGTERM or SIGINT, or when the job's
owner process exits. If the supervisor is killed, the kernel kills all its children.
"""

import asyncio
import os
import signal
import sys
from collections.abc import Coroutine
from contextlib import AbstractAsyncContextManager, nullcontext, suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, TerminalError
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.linux import pidfd_open
from gitops_ctl.core.system.process import watch_shutdown_signals
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.process_system import ProcessSystem
from gitops_ctl.server.processes import cancel_task, read_log_tail
from gitops_ctl.server.service.watchdog import SystemdNotifier
from gitops_ctl.server.state import SystemDirectory, SystemState

if TYPE_CHECKING:
    from gitops_ctl.server.cluster.kind_manager import KindManager


_POLL_S = 0.05


async def supervise(job: SupervisorJob, *, clock: Clock) -> None:
    """Run a local system while holding its directory's lock, until SIGTERM, SIGINT or the exit of the job's owner.

    All its processes are stopped before this returns.

    Raises:
        GitopsError: it failed to start, or another process is running it.
    """
    directory = SystemDirectory(job.directory)
    systemd = SystemdNotifier(os.environ, clock=clock, log=partial(_log, clock))
    reporting: asyncio.Task[None] | None = None
    with directory.lock():
        system, watch = _build_system(job, directory, clock)

        async def run() -> None:
            nonlocal reporting
            async with watch:
                await system.start()
                _log(clock, "ready at", system.url)
                # It outlasts this task, so that the watchdog does not cut short a worker's last write.
                reporting = asyncio.create_task(systemd.report_running(), name="systemd")
                await system.keep_running()

        running = asyncio.create_task(run(), name="system")
        stop_tasks = [
            asyncio.create_task(watch_shutdown_signals().wait(), name="signal"),
            asyncio.create_task(_wait_for_exit(job.owner), name="owner"),
        ]
        try:
            await asyncio.wait([running, *stop_tasks], return_when=asyncio.FIRST_COMPLETED)
            if running.done():
                running.result()
        finally:
            await cancel_task(running)
            await system.stop()
            await cancel_task(reporting)
            for task in stop_tasks:
                task.cancel()


def _build_system(
    job: SupervisorJob, directory: SystemDirectory, clock: Clock
) -> tuple[ProcessSystem | KindManager, AbstractAsyncContextManager[None]]:
    """Return the system of a job, and the context that announces its trouble."""
    if job.binaries is not None:
        system = ProcessSystem(job, job.binaries, clock=clock, log=partial(_log, clock))
        return system, system.watch()
    from gitops_ctl.server.cluster.kind_manager import KindManager  # noqa: PLC0415 - it loads aiohttp

    return KindManager(directory, clock=clock, log=partial(_log, clock)), nullcontext()


async def start_supervisor(job: SupervisorJob, *, clock: Clock) -> SystemState:
    """Start the supervisor in the background and wait until its system is ready.

    Raises:
        TerminalError: LOCAL_SYSTEM, it did not become ready. Nothing is left running.
    """
    directory = SystemDirectory(job.directory)
    directory.create()
    directory.logs.mkdir(exist_ok=True)
    log = directory.logs / "supervisor.log"
    earlier = log.stat().st_size if log.exists() else 0
    pid = spawn_detached("gitops_ctl.server.supervisor", job.to_json(), log=log)
    try:
        while is_running(pid):
            state = directory.state()
            if state is not None and state.supervisor == pid:
                return state
            await clock.sleep(_POLL_S)
    except BaseException:
        os.kill(pid, signal.SIGTERM)
        await asyncio.to_thread(os.waitpid, pid, 0)
        raise
    raise TerminalError(
        f"the local system did not start: {read_log_tail(log, lines=3, after=earlier)}",
        code=ErrorCode.LOCAL_SYSTEM,
        subject=str(log),
    )


async def stop_supervisor(directory: SystemDirectory, *, timeout_s: float = 60.0) -> bool:
    """Stop the supervisor, even one that is still starting, and wait for it. Return False if there is none.

    Raises:
        TerminalError: LOCAL_SYSTEM, it did not stop in time.
    """
    pid = directory.get_lock_holder()
    if not pid:
        return False
    await stop_process(pid, subject=str(directory.logs / "supervisor.log"), timeout_s=timeout_s)
    return True


async def stop_process(pid: int, *, subject: str, timeout_s: float = 60.0) -> None:
    """Send SIGTERM to a process, and wait for it to exit. `subject` names it in the error.

    Raises:
        TerminalError: LOCAL_SYSTEM, it did not stop in time.
    """
    with suppress(ProcessLookupError):
        os.kill(pid, signal.SIGTERM)
    try:
        async with asyncio.timeout(timeout_s):
            await _wait_for_exit(pid)
    except TimeoutError:
        raise TerminalError(
            f"process {pid} did not stop within {timeout_s:g} s", code=ErrorCode.LOCAL_SYSTEM, subject=subject
        ) from None


def is_running(pid: int) -> bool:
    """Return True while a child process runs. After its exit, return False and reap it, so do not call this again."""
    return os.waitpid(pid, os.WNOHANG) == (0, 0)


def spawn_detached(module: str, argument: str, *, log: Path) -> int:
    """Start `python -m module argument` in the background with its output appended to `log`, and return its PID.

    There is no process object, because it outlives the caller.
    """
    argv = build_python_argv(module, argument)
    files = (
        (os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
        (os.POSIX_SPAWN_OPEN, 1, str(log), os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600),
        (os.POSIX_SPAWN_DUP2, 1, 2),
    )
    return os.posix_spawn(argv[0], argv, os.environ, file_actions=files)


async def _wait_for_exit(pid: int) -> None:
    """Wait until process `pid` exits, or forever if `pid` is 0."""
    if pid == 0:
        await asyncio.Event().wait()
    try:
        descriptor = pidfd_open(pid)
    except ProcessLookupError:
        return
    ended = asyncio.Event()
    loop = asyncio.get_running_loop()
    loop.add_reader(descriptor, ended.set)
    try:
        await ended.wait()
    finally:
        loop.remove_reader(descriptor)
        os.close(descriptor)


def _log(clock: Clock, *words: str) -> None:
    with suppress(OSError):  # a full disk must not stop the system
        print(to_rfc3339(clock.wall()), *words, file=sys.stderr, flush=True)


def _run(main: Coroutine[Any, Any, None]) -> int:
    clock = SystemClock()
    try:
        asyncio.run(main)
    except GitopsError as error:
        _log(clock, f"error {error.code.label} {error.code.slug}: {error.message}", f"({error.subject})")
        return 1
    _log(clock, "stopped")
    return 0


if __name__ == "__main__":
    # Some Python builds lack setsid in posix_spawn. A group leader, which was started by hand, may not call it.
    if os.getpgrp() != os.getpid():
        os.setsid()
    sys.exit(_run(supervise(SupervisorJob.from_json(sys.argv[1]), clock=SystemClock())))
