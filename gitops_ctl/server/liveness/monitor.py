"""Probe the children of the supervisor, and kill one that hangs. It is then restarted as after any other exit."""

import asyncio
import signal
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.server.liveness.activity import ProcessActivity, read_activity
from gitops_ctl.server.liveness.probe import API_SERVER, ETCD, ProbeResult, send_probe
from gitops_ctl.server.liveness.silence import IDLE_LIMIT_S, PERIOD_S, Silence
from gitops_ctl.server.processes import ProcessStatus, signal_group
from gitops_ctl.server.state import SystemDirectory

_PROBE_TIMEOUT_S: Final = 300.0
"""A late answer counts too: a process that is always behind with its work is busy."""


@dataclass(slots=True)
class _WatchedProcess:
    """One run of a process. `answer` is what it has answered in the current period."""

    pid: int
    url: str
    activity: ProcessActivity | None
    silence: Silence
    answer: ProbeResult | None = None
    probe_error: str = ""
    was_killed: bool = False


class LivenessMonitor:
    """Probes the processes that `list_statuses` returns. `on_hang` gets the name and the cause of each that it kills."""

    def __init__(
        self,
        directory: SystemDirectory,
        list_statuses: Callable[[], Mapping[str, ProcessStatus]],
        *,
        clock: Clock,
        log: Callable[[str], None],
        on_hang: Callable[[str, str], None] = lambda _name, _cause: None,
    ) -> None:
        self._directory = directory
        self._list_statuses = list_statuses
        self._clock = clock
        self._log = log
        self._on_hang = on_hang
        self._watched: dict[str, _WatchedProcess] = {}
        self._probes: set[asyncio.Task[None]] = set()

    def is_silent(self, pid: int) -> bool:
        """Return True if a process has answered no probe for a minute, whatever it did in that time."""
        return any(item.pid == pid and item.silence.total_s >= IDLE_LIMIT_S for item in self._watched.values())

    async def run(self) -> None:
        """Probe each process once in a period, until cancelled."""
        try:
            while True:
                self._follow_processes()
                self._start_probes()
                started_s = self._clock.boot_s()
                await self._clock.sleep(PERIOD_S)
                self._end_period(self._clock.boot_s() - started_s)
        finally:
            await cancel_tasks(*self._probes)

    def _follow_processes(self) -> None:
        earlier = self._watched
        self._watched = {}
        for name, status in self._list_statuses().items():
            pid = status["pid"]
            if name in earlier and earlier[name].pid == pid:
                self._watched[name] = earlier[name]
            elif pid:
                url = status.get("probe", "")
                self._watched[name] = _WatchedProcess(pid, url, read_activity(pid), Silence(is_starting=True))

    def _start_probes(self) -> None:
        for name, process in self._watched.items():
            process.answer = None
            if process.url:
                task = asyncio.create_task(self._probe(name, process), name=f"probe {name}")
                self._probes.add(task)
                task.add_done_callback(self._probes.discard)

    async def _probe(self, name: str, process: _WatchedProcess) -> None:
        last_error = process.probe_error
        process.probe_error = ""
        try:
            result = await send_probe(self._directory, name, process.url, timeout_s=_PROBE_TIMEOUT_S)
        except Exception as error:  # noqa: BLE001 - a fault of the probe must never count as silence
            process.probe_error = f"{type(error).__name__}: {error}"
            if process.probe_error != last_error:
                self._log(f"cannot probe {name}, retrying: {process.probe_error}")
            return
        if result.is_answer:
            process.answer = result

    def _end_period(self, elapsed_s: float) -> None:
        statuses = self._list_statuses()
        running = {status["pid"] for status in statuses.values()}
        for name, process in self._watched.items():
            if process.pid not in running or process.was_killed:
                continue
            _update_silence(process, elapsed_s=elapsed_s, is_database_down=self._is_database_down(name, statuses))
            if cause := process.silence.describe_hang():
                signal_group(process.pid, signal.SIGKILL)
                process.was_killed = True
                self._log(f"{name} {cause}, and is replaced")
                self._on_hang(name, cause)

    def _is_database_down(self, name: str, statuses: Mapping[str, ProcessStatus]) -> bool:
        """Return True if the process `name` may be waiting for the database. The API server's probe includes etcd."""
        needed = ETCD if name == API_SERVER else API_SERVER
        if name == ETCD or needed not in statuses:
            return False
        return needed not in self._watched or self._watched[needed].answer is not ProbeResult.HEALTHY


def _update_silence(process: _WatchedProcess, *, elapsed_s: float, is_database_down: bool) -> None:
    earlier = process.activity
    now = process.activity = read_activity(process.pid)
    is_probed = bool(process.url) and not process.probe_error

    if process.answer is not None:
        process.silence = Silence()
    elif earlier and now and (is_probed or now.is_stopped):
        process.silence = process.silence.extend(earlier, now, elapsed_s=elapsed_s, is_database_down=is_database_down)
    else:
        process.silence = Silence(is_starting=process.silence.is_starting)
