"""The probes of a real control plane, and what happens when its etcd freezes."""

import asyncio
import os
import signal

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.liveness import monitor, silence
from gitops_ctl.server.liveness.probe import ProbeResult, send_probe
from gitops_ctl.server.process_system import ProcessSystem
from gitops_ctl.server.processes import cancel_task
from gitops_ctl.server.programs.binaries import find_binaries
from gitops_ctl.server.replacements import read_replacements
from gitops_ctl.server.state import SystemDirectory
from tests.support.runner.cli import run_cli
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(400)]


@pytest.fixture
async def directory(tmp_path, monkeypatch):
    monkeypatch.setattr(monitor, "PERIOD_S", 1.0)
    monkeypatch.setattr(silence, "IDLE_LIMIT_S", 400.0)
    directory = SystemDirectory(tmp_path / "system")
    job = SupervisorJob(directory.path, await find_binaries(progress=stderr_progress()), ControlPlaneOptions())
    system = ProcessSystem(job, job.binaries, clock=SystemClock(), log=print)

    with directory.lock():
        await system.start()
        running = asyncio.create_task(system.keep_running())
        yield directory
        await cancel_task(running)
        await system.stop()


async def test_a_frozen_etcd_is_named_and_then_replaced_alone(directory, monkeypatch):
    async def probe(name):
        return await send_probe(directory, name, directory.state().processes[name]["probe"], timeout_s=60)

    async def are_healthy():
        names = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
        return {await probe(name) for name in names} == {ProbeResult.HEALTHY}

    async def has_noticed():
        return await probe("kube-apiserver") is ProbeResult.ANSWERED

    await until(are_healthy, timeout_s=60)
    os.kill(directory.state().pids["etcd"], signal.SIGSTOP)
    await until(has_noticed, timeout_s=60)

    doctor = await run_cli("doctor", "--directory", str(directory.path), "-o", "json")
    failed = [check["name"] for check in doctor.json["checks"] if check["outcome"] == "Problem"]
    assert (doctor.code, failed) == (1, ["processes", "store", "kubernetes"])

    monkeypatch.setattr(silence, "IDLE_LIMIT_S", 5.0)
    await until(lambda: read_replacements(directory), timeout_s=60)
    monkeypatch.setattr(silence, "IDLE_LIMIT_S", 400.0)
    await until(are_healthy, timeout_s=60)
    assert [(item.name, item.was_hung) for item in read_replacements(directory)] == [("etcd", True)]
