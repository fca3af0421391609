"""A device worker's process and token follow its Pod. See also tests/e2e/test_up_devices.py."""

import asyncio
import os
import sys
from dataclasses import replace

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.nodes.deployments.plan import Plane
from gitops_ctl.server.managed_topology import load_topology_objects
from gitops_ctl.server.processes import build_child_argv
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.workers import device_runner
from gitops_ctl.server.workers import runner as runner_module
from gitops_ctl.server.workers.device import TOKEN_LIFETIME_S, WorkerPod

POD = WorkerPod("network-1", "uid-1", "account", "sha256:1", "node-0", ("--evidence-freshness=60", "--journal-dir=/j"))


class Host(SystemClock):
    """A fake clock, token source and process that record their calls."""

    def __init__(self):
        self.now_s, self.calls, self.is_disk_full = 0.0, [], False
        self.specs = []

    def boot_s(self):
        return self.now_s

    async def write_token(self, _folder, pod, **_):
        if self.is_disk_full:
            raise OSError("no space left")
        self.calls.append(pod.uid)

    def build_process(self, spec, **_):
        self.spec = spec
        self.specs.append(spec)
        return self

    async def start(self):
        self.calls.append("start")

    async def stop(self, *, graceful):
        self.calls.append("stop")


@pytest.fixture
def host(monkeypatch):
    made = Host()
    monkeypatch.setattr(device_runner, "write_pod_kubeconfig", made.write_token)
    monkeypatch.setattr(runner_module, "RestartingProcess", made.build_process)
    return made


@pytest.fixture
def runner(host, tmp_path):
    return device_runner.DeviceWorkerRunner(
        SystemDirectory(tmp_path), "lab", url="", clock=host, log=print, plane=Plane.NETWORK
    )


async def test_the_process_starts_with_its_pod_is_replaced_with_it_and_ends_with_it(host, runner, tmp_path):
    for pod in (None, POD, POD, replace(POD, uid="uid-2"), None, None):
        await runner.reconcile([pod] if pod else [])
    assert host.calls == ["uid-1", "start", "stop", "uid-2", "start", "stop"]
    last_values = dict(word.split("=", 1) for word in host.spec.argv if word.startswith("--"))
    assert last_values["--evidence-freshness"] == "60"
    assert last_values["--journal-dir"] == str(tmp_path / "devices/lab/worker-network/journal")


def build_pods(total):
    shares = [f"{number + 1}/{total}" for number in range(total)]
    return [replace(POD, uid=share, options=(f"--share={share}",)) for share in shares]


def read_options(spec):
    return dict(word.split("=", 1) for word in spec.argv if word.startswith("--"))


async def test_all_former_workers_end_before_those_of_another_number_start(host, runner, tmp_path):
    await runner.reconcile(build_pods(3))
    spool = tmp_path / "devices/lab/worker-network-3/spool"
    spool.mkdir()
    host.calls.clear()

    await runner.reconcile(build_pods(2))
    assert host.calls == ["stop", "stop", "stop", "1/2", "start", "2/2", "start"]
    assert (spool.exists(), spool.parent.exists()) == (False, True)


async def test_each_worker_has_its_own_journal_log_and_core_and_all_share_the_volume_of_the_first(
    host, runner, tmp_path, monkeypatch
):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _pid: {2, 3, 6, 7})
    await runner.reconcile(build_pods(2))

    first, second = map(read_options, host.specs)
    assert [spec.log.name for spec in host.specs] == ["worker-network.log", "worker-network-2.log"]
    assert [spec.environment["GITOPS_CTL_CORE"] for spec in host.specs] == ["7", "6"]
    assert all(first[name] != second[name] for name in ("--journal-dir", "--spool-dir", "--kubeconfig"))
    assert first["--shared-dir"] == second["--shared-dir"] == str(tmp_path / "devices/lab/worker-network/journal")


async def test_a_worker_that_cannot_start_does_not_keep_the_next_from_it(host, runner, tmp_path):
    (tmp_path / "devices/lab").mkdir(parents=True)
    (tmp_path / "devices/lab/worker-network").touch()
    with pytest.raises(FileExistsError):
        await runner.reconcile(build_pods(2))
    assert [spec.name for spec in host.specs] == ["worker-network-2"]


@pytest.mark.ci
async def test_one_of_several_workers_runs_on_the_core_that_it_was_given(host, runner):
    await runner.reconcile(build_pods(2))
    argv = build_child_argv((sys.executable, "-c", "import os; print(*os.sched_getaffinity(0))"))
    for spec in host.specs:
        child = await asyncio.create_subprocess_exec(*argv, env=spec.environment, stdout=asyncio.subprocess.PIPE)
        printed, _ = await child.communicate()
        assert printed.decode().strip() == spec.environment["GITOPS_CTL_CORE"]


@pytest.mark.ci
@pytest.mark.parametrize("cores", ["", "all"])
async def test_the_network_worker_runs_on_one_core_unless_the_operator_opts_out(host, runner, cores, monkeypatch):
    monkeypatch.setenv("GITOPS_CTL_WORKER_CORES", cores)
    await runner.reconcile([POD])

    script = "import os; print(len(os.sched_getaffinity(0)), os.sched_getscheduler(0))"
    argv = build_child_argv((sys.executable, "-c", script))
    child = await asyncio.create_subprocess_exec(*argv, env=host.spec.environment, stdout=asyncio.subprocess.PIPE)
    printed, _ = await child.communicate()

    inherited = [len(os.sched_getaffinity(0)), os.sched_getscheduler(0)]
    assert list(map(int, printed.split())) == (inherited if cores else [1, os.SCHED_BATCH])


@pytest.mark.ci
async def test_a_git_child_of_the_network_worker_may_use_all_cores(host, runner):
    await runner.reconcile([POD])
    script = """
import asyncio, os
from gitops_ctl.core.sandbox.child import start_child
async def main():
    child = await start_child("json.tool", name="test")
    print(len(os.sched_getaffinity(child.process.pid)))
    await child.close()
asyncio.run(main())
"""
    argv = build_child_argv((sys.executable, "-c", script))
    worker = await asyncio.create_subprocess_exec(*argv, env=host.spec.environment, stdout=asyncio.subprocess.PIPE)
    printed, _ = await worker.communicate()

    assert (worker.returncode, int(printed)) == (0, len(os.sched_getaffinity(0)))


async def test_the_token_is_renewed_before_it_expires_without_a_restart_also_after_a_failure(host, runner):
    await runner.reconcile([POD])
    host.now_s, host.is_disk_full = TOKEN_LIFETIME_S * 0.6, True
    with pytest.raises(OSError, match="no space"):
        await runner.reconcile([POD])
    host.is_disk_full = False
    await runner.reconcile([POD])
    await runner.reconcile([POD])
    assert host.calls == ["uid-1", "start", "uid-1"]


@pytest.mark.parametrize("namespace", ["lab", "123", "no"])
def test_the_objects_of_the_chart_name_the_namespace_as_text(namespace):
    objects = load_topology_objects(namespace)
    roles = [item for item in objects if item["metadata"]["name"] == "gitops-ctl-device-workers"]
    assert [role["metadata"]["namespace"] for role in roles] == [namespace, namespace]
    assert "placeholder" not in str(objects)
