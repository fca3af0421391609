"""The supervisor and `doctor` beside a real process that hangs. Only the clock is simulated."""

import asyncio
import os
import signal
import sys
from contextlib import asynccontextmanager

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server import health
from gitops_ctl.server.liveness import monitor, silence
from gitops_ctl.server.liveness.activity import read_activity
from gitops_ctl.server.liveness.probe import ProbeResult, send_probe
from gitops_ctl.server.processes import HEALTH_PROBE, ProcessGroup, ProcessSpec, cancel_task
from gitops_ctl.server.state import SystemDirectory, SystemState
from tests.support.clocks import SteppedClock
from tests.support.waiting import until

pytestmark = pytest.mark.slow

WORKER = r"""
import signal, socket, sys, time
def block(*_):
    print("hangs", flush=True)
    time.sleep(600)
def spin(*_):
    print("hangs", flush=True)
    while True: pass
signal.signal(signal.SIGUSR1, block)
signal.signal(signal.SIGUSR2, spin)
server = socket.create_server(("127.0.0.1", int(sys.argv[1].rpartition(":")[2])))
print("listens", flush=True)
while True:
    with server.accept()[0] as connection:
        connection.recv(4096)
        connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
"""
FREEZE = signal.SIGSTOP
BLOCK = signal.SIGUSR1
SPIN = signal.SIGUSR2


@pytest.fixture
async def group(tmp_path):
    group = ProcessGroup()
    await group.spawn(ProcessSpec("worker", (sys.executable, "-S", "-c", WORKER), tmp_path / "log", probe=HEALTH_PROBE))
    await until(lambda: "listens" in (tmp_path / "log").read_text())
    yield group
    await group.stop(graceful=False)


async def cause_hang(group, tmp_path, fault):
    pid = group.pids["worker"]
    os.kill(pid, fault)
    await until(lambda: read_activity(pid).is_stopped or "hangs" in (tmp_path / "log").read_text())
    await until(lambda: read_activity(pid).is_active is (fault == SPIN))


@asynccontextmanager
async def run_monitor(tmp_path, list_statuses):
    clock = SteppedClock()
    killed = []
    liveness = monitor.LivenessMonitor(
        SystemDirectory(tmp_path), list_statuses, clock=clock, log=print, on_hang=lambda name, _: killed.append(name)
    )
    task = asyncio.create_task(liveness.run())
    yield clock, killed
    assert not task.done()
    await cancel_task(task)


async def test_a_probe_tells_an_answer_from_silence_and_from_a_closed_port(group, tmp_path):
    target = (SystemDirectory(tmp_path), "worker", group.statuses["worker"]["probe"])
    assert await send_probe(*target, timeout_s=60) is ProbeResult.HEALTHY
    await cause_hang(group, tmp_path, BLOCK)
    assert await send_probe(*target, timeout_s=0.05) is ProbeResult.SILENT
    await group.stop()
    assert await send_probe(*target, timeout_s=60) is ProbeResult.NOT_LISTENING


@pytest.mark.parametrize(("fault", "limit_s"), [(FREEZE, 60), (BLOCK, 300)])
async def test_a_hung_process_is_killed_once_at_its_limit(group, tmp_path, fault, limit_s):
    await cause_hang(group, tmp_path, fault)
    async with run_monitor(tmp_path, lambda: group.statuses) as (clock, killed):
        await clock.advance(limit_s - 10)
        assert killed == []
        await clock.advance(40)
        assert killed == ["worker"]
    assert (await group.first_exit()).status == -signal.SIGKILL


async def test_a_spinning_process_is_killed_for_its_cpu_time_only(group, tmp_path, monkeypatch):
    await cause_hang(group, tmp_path, SPIN)
    pid = group.pids["worker"]
    async with run_monitor(tmp_path, lambda: group.statuses) as (clock, killed):
        await clock.advance(400)
        assert killed == []

        monkeypatch.setattr(silence, "BUSY_LIMIT_S", 0.05)
        used_s = read_activity(pid).cpu_s
        await until(lambda: read_activity(pid).cpu_s > used_s + 0.06)
        await clock.advance(10)
        assert killed == ["worker"]


async def test_a_process_that_waits_for_the_database_stays(group, tmp_path):
    await cause_hang(group, tmp_path, BLOCK)
    statuses = {**group.statuses, "kube-apiserver": {"pid": 0, "restarts": 0}}
    async with run_monitor(tmp_path, lambda: statuses) as (clock, killed):
        await clock.advance(400)
    assert killed == []


async def test_a_process_that_always_answers_late_stays(group, tmp_path, monkeypatch):
    async def answer_late(*_arguments, **_options):
        await clock.sleep(45)
        return ProbeResult.HEALTHY

    monkeypatch.setattr(monitor, "send_probe", answer_late)
    async with run_monitor(tmp_path, lambda: group.statuses) as (clock, killed):
        await clock.advance(900)
    assert killed == []


async def test_a_probe_that_lacks_its_certificate_kills_nothing(group, tmp_path):
    status = group.statuses["worker"]
    status["probe"] = status["probe"].replace("http:", "https:")
    async with run_monitor(tmp_path, lambda: {"etcd": status}) as (clock, killed):
        await clock.advance(400)
    assert killed == []


async def list_errors(tmp_path, status, *, is_heartbeat_old=False):
    directory = SystemDirectory(tmp_path)
    directory.write_state(SystemState("external", "", "", "", os.getpid(), {}, processes={"worker": status}))
    if is_heartbeat_old:
        os.utime(directory.state_file, (0, 0))
    problems = await health.find_problems(directory, clock=SystemClock())
    return [problem.is_error for problem in problems if problem.check == "processes"]


@pytest.mark.parametrize(
    ("fault", "is_silent", "is_error"),
    [(FREEZE, False, True), (BLOCK, False, True), (SPIN, False, False), (SPIN, True, True)],
)
async def test_doctor_is_not_green_beside_a_hung_process(group, tmp_path, monkeypatch, fault, is_silent, is_error):
    status = {**group.statuses["worker"], "is_silent": is_silent}
    assert await list_errors(tmp_path, status) == []

    monkeypatch.setattr(health, "_PROBE_TIMEOUT_S", 0.05)
    await cause_hang(group, tmp_path, fault)
    assert await list_errors(tmp_path, status) == [is_error]


async def test_doctor_finds_a_hung_supervisor(group, tmp_path):
    assert await list_errors(tmp_path, group.statuses["worker"], is_heartbeat_old=True) == [True]
