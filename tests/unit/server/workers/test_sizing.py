"""How many network workers a machine gets."""

import os

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server import product
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.processes import ProcessSpec
from gitops_ctl.server.workers.sizing import count_cores


@pytest.mark.parametrize(
    ("cores", "given", "options"),
    [
        (1, {}, ["--network-workers=lab=1"]),
        (2, {}, ["--network-workers=lab=1"]),
        (4, {}, ["--network-workers=lab=2", "--devices-per-worker=200"]),
        (64, {}, ["--network-workers=lab=4", "--devices-per-worker=200"]),
        (2, {"network_workers": 3}, ["--network-workers=lab=3"]),
        (64, {"network_workers": 1, "history_sessions": 0}, ["--network-workers=lab=1", "--history-sessions=0"]),
    ],
)
def test_the_manager_is_told_the_number_that_the_cores_or_the_operator_allow(
    tmp_path, monkeypatch, cores, given, options
):
    specs = []
    monkeypatch.setattr(product, "count_cores", lambda: cores)
    monkeypatch.setattr(product, "build_manager_process", lambda *_, **__: ProcessSpec("manager", (), tmp_path))
    monkeypatch.setattr(product, "RestartingProcess", lambda spec, **_: specs.append(spec))

    job = SupervisorJob(tmp_path, None, ControlPlaneOptions(), manager=True, devices="lab", **given)
    product.LocalProduct(SupervisorJob.from_json(job.to_json()), url="", clock=SystemClock(), log=print)
    names = ("--network-workers", "--devices-per-worker", "--history-sessions")
    assert [word for word in specs[0].argv if word.startswith(names)] == options


@pytest.mark.parametrize(
    ("quotas", "cores"),
    [
        ({}, 8),
        ({"system.slice/gitops-ctl.service": "max 100000"}, 8),
        ({"system.slice/gitops-ctl.service": "250000 100000"}, 2),
        ({"system.slice/gitops-ctl.service": "max 100000", "": "50000 100000"}, 1),
    ],
)
def test_a_cpu_quota_limits_the_cores(tmp_path, monkeypatch, quotas, cores):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _pid: set(range(8)))
    (tmp_path / "proc/self").mkdir(parents=True)
    (tmp_path / "proc/self/cgroup").write_text("0::/system.slice/gitops-ctl.service\n")
    (tmp_path / "sys/fs/cgroup/system.slice/gitops-ctl.service").mkdir(parents=True)
    for group, quota in quotas.items():
        (tmp_path / "sys/fs/cgroup" / group / "cpu.max").write_text(f"{quota}\n")

    assert count_cores(tmp_path) == cores
