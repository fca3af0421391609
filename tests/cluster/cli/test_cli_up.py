"""`gitops-ctl up` with the manager: it leads, is restarted, and stops with the system."""

import asyncio
import json
import os
import signal
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.controllers import ADMIN, PLATFORM, config_map, make_keys, policy_text
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.runner.cli import CommandResult, run_cli
from tests.support.runner.processes import is_running, processes_of
from tests.support.sync.harness import RIGHTS
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

LEASE = "/apis/coordination.k8s.io/v1/namespaces/gitops-ctl-system/leases/gitops-ctl-manager"


class Local:
    """Runs commands on a private state directory."""

    def __init__(self, directory: Path, assets: Path) -> None:
        self.directory = directory
        self._assets = assets

    async def run(self, name: str, *arguments: str) -> CommandResult:
        environment = {"KUBEBUILDER_ASSETS": str(self._assets)}
        return await run_cli(name, "--directory", str(self.directory), *arguments, environment=environment)

    async def up(self, *arguments: str) -> Any:
        done = await self.run("up", "-o", "json", *arguments)
        assert done.code == 0, done.err
        return done.json

    def manager(self) -> int:
        """Return the manager's process id from the state file."""
        return int(json.loads((self.directory / "system.json").read_text())["manager"])

    def nothing_runs(self) -> bool:
        return processes_of(str(self.directory)) == []

    async def read_held_lease(self) -> Any:
        """Return the spec of the Lease, or None while nobody holds it."""
        config = await load_cluster(self.directory / "admin.kubeconfig", allow_exec=False)
        async with KubeClient(config, component="tests", clock=SystemClock()) as client:
            lease: Any = await client.find(LEASE) or {}
        return lease["spec"] if lease.get("spec", {}).get("holderIdentity") else None


@pytest.fixture(scope="module")
def local_system(control_plane: ControlPlaneHandle, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Local]:
    """A shared system. Each test begins with `up`, which reuses it if it is still running."""
    assets = tmp_path_factory.mktemp("assets")
    binaries = control_plane.binaries
    for program in (binaries.etcd, binaries.kube_apiserver, binaries.kube_controller_manager):
        (assets / program.name).symlink_to(program)
    for program in (binaries.kube_scheduler, binaries.kubectl):
        (assets / program.name).symlink_to(program)
    system = Local(tmp_path_factory.mktemp("local") / "system", assets)
    yield system
    asyncio.run(system.run("down", "--purge"))
    assert system.nothing_runs()


async def test_up_installs_the_product_and_runs_its_manager_until_down(local_system: Local) -> None:
    state = await local_system.up()
    assert is_running(state["manager"])
    first = await until(local_system.read_held_lease, what="the manager leads")
    done = await run_cli("status", "-o", "json", kubeconfig=Path(state["kubeconfig"]))
    assert (done.code, done.json["items"], done.err) == (0, [], "")

    assert (await local_system.run("down")).err == "stopped\n"
    await until(local_system.nothing_runs)
    assert not is_running(state["manager"])

    again = await local_system.up()

    # Each run has the same identity, so only a Lease that was released changes hands.
    second = await until(local_system.read_held_lease, what="the next manager leads")
    assert second["leaseTransitions"] == first["leaseTransitions"] + 1, "the Lease was not released"
    assert is_running(again["manager"])


async def test_up_and_bootstrap_take_a_repository_of_this_machine_to_applied_objects(
    local_system: Local, tmp_path: Path
) -> None:
    keys = make_keys(tmp_path, (PLATFORM, ADMIN))
    repo = RepoBuilder(tmp_path / "repo")
    document = config_map("base").replace("name: base", "name: base\n  namespace: team")
    files = {POLICY_PATH: policy_text(keys, people=(PLATFORM, ADMIN)), "site/base.yaml": document}
    repo.commit(files, author=f"{ADMIN} <{ADMIN}@example.net>", signer=keys[ADMIN])
    state = await local_system.up()
    kubeconfig = Path(state["kubeconfig"])
    arguments = ["bootstrap", repo.url, "--allow-file-url", "-n", "team", "--path", "site", "--no-install"]
    done = await run_cli(*arguments, kubeconfig=kubeconfig, typed="y\n")
    assert done.code == 0, done.err
    config = await load_cluster(kubeconfig, allow_exec=False)
    async with KubeClient(config, component="tests", clock=SystemClock()) as client:
        account: JsonObject = {"kind": "ServiceAccount", "name": "gitops-ctl-sync", "namespace": "team"}
        rights: Any = {**RIGHTS, "metadata": {"name": "team"}, "subjects": [account]}
        await client.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", rights)

    async def is_ready() -> bool:
        return (await run_cli("status", "-n", "team", kubeconfig=kubeconfig)).code == 0

    await run_cli("reconcile", "gsync/main", "-n", "team", kubeconfig=kubeconfig)
    await until(is_ready, what="source and Sync are ready")
    same = await run_cli("diff", "-n", "team", kubeconfig=kubeconfig, cwd=repo.path)
    assert (same.code, same.out.splitlines()[-1]) == (0, "team/main: 1 same")


async def test_kill_9_of_the_supervisor_takes_the_manager_along_and_one_that_ends_is_started_again(
    local_system: Local,
) -> None:
    state = await local_system.up()
    os.kill(state["manager"], signal.SIGKILL)
    second = await until(
        lambda: local_system.manager() != state["manager"] and local_system.manager(), what="another manager"
    )
    assert is_running(second)
    assert is_running(state["processes"]["kube-apiserver"])
    log = (local_system.directory / "logs" / "supervisor.log").read_text()
    assert "the manager was killed by SIGKILL and was restarted" in log

    os.kill(state["supervisor"], signal.SIGKILL)
    await until(local_system.nothing_runs, timeout_s=10)
    # A process that is being killed has an empty command line.
    await until(lambda: not is_running(second), timeout_s=10, what="the manager is gone")
