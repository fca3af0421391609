"""Start and stop a group of child processes together.

Each process is started through `child.py`, so the kernel kills it when this process dies, even by SIGKILL. It leads its
own OS process group, so a normal stop also ends its descendants. Output goes to one log file per process, and the
previous log is kept with the suffix `.1`.

The kernel ties a child to the thread that started it. Start processes from the main thread, or from one that outlives
them.
"""

import asyncio
import os
import shutil
import signal
import sys
import traceback
from collections import Counter
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NotRequired, TypedDict

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.system.ports import LOOPBACK, pick_ports

_SHIM = Path(__file__).with_name("child.py")
_TAIL_BYTES = 4096
_RESTART_S = 1.0
_RESTART_CAP_S = 30.0
_TASK_RESTART_S = 5.0
LOG_LIMIT_BYTES = 10 * 1024**2

GO_GC_ENVIRONMENT: Mapping[str, str] = {"GOGC": "400", "GOMEMLIMIT": "1500MiB"}
"""Trades memory for about a sixth less CPU in Go programs, whose heaps are small, up to a soft limit."""
ONE_CORE_ENVIRONMENT: Mapping[str, str] = {"GOMAXPROCS": "1", "GITOPS_CTL_TIMER_SLACK_NS": "50000000"}
"""Limits a Go server to one core and lets it coalesce timers; see `get_timer_slack_environment`."""
PYTHON_MALLOC_ENVIRONMENT: Mapping[str, str] = {"MALLOC_ARENA_MAX": "1"}
"""glibc keeps freed memory for each thread. Python's threads take turns, so they can share it."""


@dataclass(frozen=True, slots=True)
class Probe:
    """The health endpoint of a process.

    With `port_option`, each start gets that option and a free port, which replaces `{port}` in both texts. With
    `has_metrics`, it gets a second port as `--metrics-address`, unless its command line names a fixed one.
    """

    url: str
    port_option: str = ""
    has_metrics: bool = False


HEALTH_PROBE = Probe("http://127.0.0.1:{port}/healthz", "--health-address=127.0.0.1:{port}", has_metrics=True)
"""The probe of the manager and of every worker."""


@dataclass(frozen=True, slots=True)
class ProcessSpec:
    """A process to run. `argv[0]` is an absolute path, and `environment` extends the current one."""

    name: str
    argv: tuple[str, ...]
    log: Path
    environment: Mapping[str, str] = field(default_factory=dict)
    grace_s: float = 5.0
    probe: Probe | None = None


@dataclass(frozen=True, slots=True)
class _ProcessStart:
    """The command line of one start of a process, and the URLs that follow from it."""

    argv: tuple[str, ...]
    probe_url: str = ""
    metrics_url: str = ""


@dataclass(frozen=True, slots=True)
class ProcessExit:
    """How a process exited. A negative `status` is a signal number, and `tail` is the end of its log."""

    name: str
    status: int
    log: Path
    tail: str

    @property
    def cause(self) -> str:
        """A phrase such as `exited with status 1` or `was killed by SIGKILL`."""
        if self.status < 0:
            return f"was killed by {signal.Signals(-self.status).name}"
        return f"exited with status {self.status}"


class ProcessStatus(TypedDict):
    """The state of a supervised process.

    Attributes:
        pid: 0 while it waits for a restart.
        probe, metrics: the URLs of its health endpoint and of its metrics, if it has them.
        last_exit: the cause of its last restart.
        is_silent: it has answered no probe for a minute.
    """

    pid: int
    restarts: int
    probe: NotRequired[str]
    metrics: NotRequired[str]
    last_exit: NotRequired[str]
    is_silent: NotRequired[bool]


def get_timer_slack_environment() -> Mapping[str, str]:
    """Return the environment that lets a Go server coalesce timers within 50 ms; empty unless GOMAXPROCS is 1.

    An idle API server spends most of its CPU waking up for hundreds of timers. Socket reads are not delayed. With more
    than one core, Go's threads wait for each other in short sleeps, which would be delayed.
    """
    return ONE_CORE_ENVIRONMENT if os.environ.get("GOMAXPROCS") == "1" else {}


def get_pinning_environment() -> Mapping[str, str]:
    """Return the environment that keeps a Python process with many threads on one core, unless the operator opts out.

    Its threads take turns at the interpreter lock anyway. Each turn that passes to another core has to wake that core.
    """
    return {} if os.environ.get("GITOPS_CTL_WORKER_CORES") == "all" else {"GITOPS_CTL_PIN_TO_CORE": "1"}


def build_child_argv(argv: tuple[str, ...]) -> tuple[str, ...]:
    """Wrap `argv` so that the program dies with this process."""
    return (sys.executable, "-I", "-S", str(_SHIM), str(os.getpid()), *argv)


def read_log_tail(path: Path, *, lines: int = 8, after: int = 0) -> str:
    """Return the last lines of a log after the byte offset `after`, or "" if it cannot be read."""
    with suppress(OSError), path.open("rb") as stream:
        stream.seek(max(after, stream.seek(0, os.SEEK_END) - _TAIL_BYTES))
        return "\n".join(stream.read().decode("utf-8", "replace").splitlines()[-lines:])
    return ""


def rotate_log(path: Path) -> None:
    """Move the content of a log that is over the limit to the suffix `.1`. Its writer keeps appending to `path`."""
    if path.stat().st_size > LOG_LIMIT_BYTES:
        with suppress(OSError):  # on a full disk, the space matters more than the old lines
            shutil.copy(path, path.with_name(f"{path.name}.1"))
        os.truncate(path, 0)


async def cancel_task(task: asyncio.Task[None] | None) -> None:
    """Cancel a task and wait for its end, without raising its exception. None does nothing."""
    if task is not None:
        task.cancel()
        await asyncio.wait([task])


async def keep_task(run: Callable[[], Awaitable[None]], *, clock: Clock) -> None:
    """Call `run` again five seconds after each return or exception, until cancelled. Exceptions are printed."""
    while True:
        try:
            await run()
        except Exception:  # noqa: BLE001 - no task is worth stopping the system for
            with suppress(OSError):  # a full disk may be the cause
                traceback.print_exc()
        await clock.sleep(_TASK_RESTART_S)


def signal_group(pid: int, number: signal.Signals) -> None:
    """Send a signal to the process group that `pid` leads, if it still exists."""
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(pid, number)


class ProcessGroup:
    """Starts processes, reports the first that exits or restarts each, and stops them all."""

    def __init__(self) -> None:
        self._running: list[tuple[ProcessSpec, asyncio.subprocess.Process, asyncio.Task[ProcessExit]]] = []
        self._restarts: Counter[str] = Counter()
        self._starts: dict[str, _ProcessStart] = {}
        self._last_exits: dict[str, str] = {}

    @property
    def pids(self) -> Mapping[str, int]:
        """Process ids by name, in start order."""
        return {spec.name: process.pid for spec, process, _ in self._running}

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        """The status of each process by name."""
        return {
            spec.name: ProcessStatus(
                pid=0 if task.done() else process.pid,
                restarts=self._restarts[spec.name],
                probe=self._starts[spec.name].probe_url,
                metrics=self._starts[spec.name].metrics_url,
                last_exit=self._last_exits.get(spec.name, ""),
            )
            for spec, process, task in self._running
        }

    async def spawn(self, spec: ProcessSpec) -> None:
        """Start one process in the group, with its output in a new log file. The previous log gets the suffix `.1`."""
        spec.log.parent.mkdir(parents=True, exist_ok=True)
        # Start a new log, so that old output is not blamed on this run and the file does not grow forever.
        with suppress(FileNotFoundError):
            spec.log.replace(spec.log.with_name(f"{spec.log.name}.1"))

        start = self._starts[spec.name] = _assign_ports(spec)
        with spec.log.open("ab") as log:
            process = await asyncio.create_subprocess_exec(
                *build_child_argv(start.argv),
                stdin=asyncio.subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env={**os.environ, **spec.environment},
                start_new_session=True,
            )
        self._running.append((spec, process, asyncio.create_task(_watch(spec, process), name=f"watch {spec.name}")))

    async def first_exit(self) -> ProcessExit:
        """Wait until any process exits. The others keep running until `stop`."""
        done, _ = await asyncio.wait([task for _, _, task in self._running], return_when=asyncio.FIRST_COMPLETED)
        return next(task.result() for _, _, task in self._running if task in done)

    async def keep_running(self, *, clock: Clock, on_restart: Callable[[ProcessExit], None]) -> None:
        """Restart each process that exits, with backoff, until cancelled.

        `on_restart` is called with the exit after each restart, and again later if it raises OSError.
        """
        async with asyncio.TaskGroup() as tasks:
            for index in range(len(self._running)):
                tasks.create_task(self._keep(index, clock, on_restart))

    async def _keep(self, index: int, clock: Clock, on_restart: Callable[[ProcessExit], None]) -> None:
        exits = 0
        while True:
            started_s = clock.boot_s()
            _, process, task = self._running[index]
            ended = await asyncio.shield(task)
            signal_group(process.pid, signal.SIGKILL)
            exits = 1 if clock.boot_s() - started_s > _RESTART_CAP_S else exits + 1
            await clock.sleep(compute_backoff_s(exits, first_s=_RESTART_S, cap_s=_RESTART_CAP_S))
            while not await self._try_restart(index, task, on_restart):
                await clock.sleep(_RESTART_S)
            self._restarts[ended.name] += 1
            self._last_exits[ended.name] = ended.cause

    async def _try_restart(
        self, index: int, ended: asyncio.Task[ProcessExit], on_restart: Callable[[ProcessExit], None]
    ) -> bool:
        """Start a process that has exited again, unless that is done already, and call `on_restart`.

        Return False after an OSError, so that the caller retries: both steps need the disk, which may be full for a
        while.
        """
        spec, _, task = self._running[index]
        try:
            if task is ended:
                await self.spawn(spec)
                self._running[index] = self._running.pop()  # keeps the order for `stop`
            on_restart(ended.result())
        except OSError:
            return False
        return True

    async def stop(self, *, graceful: bool = True) -> None:
        """Stop all processes in reverse start order: SIGTERM, then SIGKILL, after a grace period if `graceful`."""
        while self._running:
            spec, process, task = self._running[-1]
            signal_group(process.pid, signal.SIGTERM)
            await asyncio.wait([task], timeout=spec.grace_s if graceful else 0)
            signal_group(process.pid, signal.SIGKILL)
            await task
            self._running.pop()


def _assign_ports(spec: ProcessSpec) -> _ProcessStart:
    """Pick the ports for one start. Those of the last start may be taken by now."""
    probe = spec.probe
    if probe is None:
        return _ProcessStart(spec.argv)
    if not probe.port_option:
        return _ProcessStart(spec.argv, probe.url)

    port, metrics_port = pick_ports(2)
    argv = (*spec.argv, probe.port_option.format(port=port))
    url = probe.url.format(port=port)
    if not probe.has_metrics:
        return _ProcessStart(argv, url)

    given = [word.partition("=")[2] for word in spec.argv if word.startswith("--metrics-address=")]
    address = given[-1] if given else ""
    if address in ("", f"{LOOPBACK}:0"):
        address = f"{LOOPBACK}:{metrics_port}"
    return _ProcessStart((*argv, f"--metrics-address={address}"), url, f"http://{address}/metrics")


async def _watch(spec: ProcessSpec, process: asyncio.subprocess.Process) -> ProcessExit:
    status = await process.wait()
    return ProcessExit(spec.name, status, spec.log, read_log_tail(spec.log))


class RestartingProcess:
    """Keeps one process running, restarting it with backoff, until `stop`."""

    def __init__(
        self, spec: ProcessSpec, *, clock: Clock, on_change: Callable[[int, ProcessExit | None], None]
    ) -> None:
        """Prepare the process without starting it.

        `on_change` receives each new process id and the previous exit, and is retried after an OSError.
        """
        self._spec = spec
        self._clock = clock
        self._on_change = on_change
        self._processes = ProcessGroup()
        self._monitor_task: asyncio.Task[None] | None = None

    @property
    def statuses(self) -> Mapping[str, ProcessStatus]:
        return self._processes.statuses

    async def start(self) -> None:
        """Start the process, call `on_change`, and begin to restart it in the background whenever it exits."""
        await self._processes.spawn(self._spec)
        self._report(None)
        monitor = self._processes.keep_running(clock=self._clock, on_restart=self._report)
        self._monitor_task = asyncio.create_task(monitor, name=f"keep {self._spec.name}")

    async def stop(self, *, graceful: bool = True) -> None:
        """Stop the process if it was started. If `graceful`, it gets its grace period."""
        await cancel_task(self._monitor_task)
        await self._processes.stop(graceful=graceful)

    def _report(self, before: ProcessExit | None) -> None:
        self._on_change(self._processes.pids[self._spec.name], before)
