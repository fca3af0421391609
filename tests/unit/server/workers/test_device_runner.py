"""A device worker's process and token follow its Pod. See also tests/e2e/test_up_devices.py."""

import asyncio
import os
import sys
from dataclasses import replace

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.nodes.workers.plan import Plane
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

    def boot_s(self):
        return self.now_s

    async def write_token(self, _folder, pod, **_):
        if self.is_disk_full:
            raise OSError("no space left")
        self.calls.append(pod.uid)

    def build_process(self, spec, **_):
        self.spec = spec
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
        await runner.reconcile(pod)
    assert host.calls == ["uid-1", "start", "stop", "uid-2", "start", "stop"]
    last_values = dict(word.split("=", 1) for word in host.spec.argv if word.startswith("--"))
    assert last_values["--evidence-freshness"] == "60"
    assert last_values["--journal-dir"] == str(tmp_path / "devices/lab/worker-network/journal")


@pytest.mark.ci
@pytest.mark.parametrize("cores", ["", "all"])
async def test_the_network_worker_runs_on_one_core_unless_the_operator_opts_out(host, runner, cores, monkeypatch):
    monkeypatch.setenv("GITOPS_CTL_WORKER_CORES", cores)
    await runner.reconcile(POD)

    script = "import os; print(len(os.sched_getaffinity(0)), os.sched_getscheduler(0))"
    argv = build_child_argv((sys.executable, "-c", script))
    child = await asyncio.create_subprocess_exec(*argv, env=host.spec.environment, stdout=asyncio.subprocess.PIPE)
    printed, _ = await child.communicate()

    inherited = [len(os.sched_getaffinity(0)), os.sched_getscheduler(0)]
    assert list(map(int, printed.split())) == (inherited if cores else [1, os.SCHED_BATCH])


@pytest.mark.ci
async def test_a_git_child_of_the_network_worker_may_use_all_cores(host, runner):
    await runner.reconcile(POD)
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
    await runner.reconcile(POD)
    host.now_s, host.is_disk_full = TOKEN_LIFETIME_S * 0.6, True
    with pytest.raises(OSError, match="no space"):
        await runner.reconcile(POD)
    host.is_disk_full = False
    await runner.reconcile(POD)
    await runner.reconcile(POD)
    assert host.calls == ["uid-1", "start", "uid-1"]


@pytest.mark.parametrize("namespace", ["lab", "123", "no"])
def test_the_objects_of_the_chart_name_the_namespace_as_text(namespace):
    objects = load_topology_objects(namespace)
    roles = [item for item in objects if item["metadata"]["name"] == "gitops-ctl-device-workers"]
    assert [role["metadata"]["namespace"] for role in roles] == [namespace, namespace]
    assert "placeholder" not in str(objects)
