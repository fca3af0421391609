"""The runner for one cluster over time: observations, requests, status writes, effects and shutdown."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from gitops_ctl.clusters.operations.worker.cluster import ClusterRunner
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSpec, error_to_problem
from gitops_ctl.clusters.operations.worker.observe.target_cluster import TargetSnapshot
from gitops_ctl.clusters.operations.worker.worker import ClusterWorker
from gitops_ctl.clusters.talos.machine_config import config_hash, set_kube_proxy_mode
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from tests.doubles.apiserver.direct import direct_client
from tests.support.clocks import SteppedClock
from tests.support.clusters.operations.simulation.real_worker import ScriptedTarget
from tests.support.clusters.operations.target_cluster_fakes import (
    CLUSTER,
    CLUSTER_PATH,
    GROUP,
    IMAGE,
    NAMESPACE,
    OPERATION_PATH,
    WorkerHarness,
)
from tests.support.clusters.talos.configs import KEY, SECRET, machine_config
from tests.support.clusters.talos.read_once import read_once

pytestmark = pytest.mark.ci

__all__ = ["read_once"]

LOOK = {"id": "replaced/1-preflight/north#1", "action": "observe", "mode": "replaced"}
PROBE = {"id": "replaced/7-probe/north#2", "action": "probe-service", "mode": "replaced"}
UNIT_KEY = NamespacedName(NAMESPACE, CLUSTER)


class Running:
    """An environment with a running runner and a clock that the test advances."""

    def __init__(self, harness: WorkerHarness, clock: SteppedClock) -> None:
        self.harness, self.clock = harness, clock
        self.settled: list[tuple[str, str]] = []
        ports = replace(harness.ports(), on_receipt=lambda action, result: self.settled.append((action, result)))
        self.unit = ClusterRunner(UNIT_KEY, deps=ports, caches=self)
        self.unit.target = harness.target

    def cluster(self, key: NamespacedName) -> Any:
        return self.harness.send(self.harness.own_api, "GET", CLUSTER_PATH)

    def machines(self, key: NamespacedName) -> Any:
        return self.harness.send(self.harness.own_api, "GET", f"{GROUP}/talosmachines")["items"]

    def operations(self, key: NamespacedName) -> Any:
        return self.harness.send(self.harness.own_api, "GET", f"{GROUP}/talosoperations")["items"]

    async def advance(self, seconds: float) -> None:
        """Advance in small steps, because observations need several event loop iterations."""
        self.unit.trigger()
        for _ in range(max(1, round(seconds))):
            await self.clock.advance(seconds / max(1, round(seconds)), settle=120)

    @property
    def observed(self) -> Any:
        return self.harness.stored().get("observed", {})

    def writes(self) -> int:
        """The worker's writes so far."""
        return sum(
            1 for entry in self.harness.own_api.audit if entry.verb == "patch" and entry.user_agent.endswith("(t)")
        )


@asynccontextmanager
async def running(directory: Path, *, start: bool = True) -> AsyncIterator[Running]:
    clock = SteppedClock()
    async with WorkerHarness(directory, clock=clock) as harness:
        harness.cilium("false")
        harness.kube_proxy()
        made = Running(harness, clock)
        task = asyncio.create_task(made.unit.run()) if start else None
        try:
            yield made
        finally:
            if task is not None:
                task.cancel()
                await asyncio.gather(task, return_exceptions=True)


@pytest.fixture
async def run(tmp_path: Path) -> AsyncIterator[Running]:
    async with running(tmp_path) as made:
        yield made


async def test_a_question_is_answered_with_every_machine_and_the_target(run: Running) -> None:
    run.harness.operation(LOOK)
    await run.advance(4)
    assert run.observed["request"] == LOOK["id"]
    assert [item["name"] for item in run.observed["machines"]] == ["cp-1", "cp-2", "cp-3", "worker-1", "worker-2"]
    assert run.observed["cilium"]["mode"] == "enabled"
    assert run.observed["kubernetesVersion"] == "v1.36.3"
    machine = run.observed["machines"][0]
    assert {gate["name"] for gate in machine["gates"]} == {
        "api",
        "services",
        "proxy",
        "manifest",
        "static-pods",
        "node",
    }
    assert {gate["name"] for gate in run.observed["machines"][4]["gates"]} == {"api", "services", "node"}


async def test_a_question_waits_for_an_observation_that_began_after_it(run: Running) -> None:
    run.harness.operation()
    await run.advance(12)
    before = {name: fake.calls for name, fake in run.harness.machines.items()}
    run.harness.status(OPERATION_PATH, {"requests": [LOOK]})
    await run.advance(1)
    assert all(fake.calls > before[name] for name, fake in run.harness.machines.items())
    await run.advance(11)
    assert run.observed["request"] == LOOK["id"]


async def test_a_machine_that_hangs_keeps_only_its_own_observation_and_the_answer_back(run: Running) -> None:
    run.harness.machines["cp-3"].hangs = True
    run.harness.operation(LOOK)
    await run.advance(5)
    assert {item["name"] for item in run.observed["machines"]} == {"cp-1", "cp-2", "worker-1", "worker-2"}
    assert "request" not in run.observed


async def test_a_bug_in_one_observation_is_not_the_last_observation(run: Running) -> None:
    machine = run.harness.machines["cp-1"]
    original = machine.services
    failures: list[int] = []

    async def broken() -> Any:
        failures.append(1)
        if len(failures) == 1:
            raise KeyError("a bug")
        return await original()

    machine.services = broken  # type: ignore[method-assign]
    run.harness.operation(LOOK)
    await run.advance(30)
    assert len(failures) > 1
    assert run.observed["request"] == LOOK["id"]
    assert len(run.observed["machines"]) == 5


@pytest.mark.slow
async def test_nothing_is_written_while_nothing_differs(run: Running) -> None:
    run.harness.operation(LOOK)
    await run.advance(25)
    written, looks = run.writes(), run.harness.machines["cp-1"].calls
    await run.advance(120)
    assert run.writes() == written
    assert run.harness.machines["cp-1"].calls > looks


async def test_an_operation_is_written_at_most_once_in_ten_seconds(run: Running) -> None:
    run.harness.operation(LOOK)
    await run.advance(5)
    moments = []
    for value in ("true", "false", "true", "false", "true", "false"):
        run.harness.cilium(value)
        run.unit._target_task.trigger()
        await run.advance(3)
        moments.append(run.observed["at"])
    assert len(set(moments)) <= 3


async def test_machine_and_cluster_have_their_own_statuses(run: Running) -> None:
    await run.advance(2)
    cluster = run.cluster(UNIT_KEY)
    assert cluster["status"]["cni"]["observedMode"] == "enabled"
    machine = run.harness.send(run.harness.own_api, "GET", f"{GROUP}/talosmachines/worker-1")["status"]["observed"]
    assert (machine["type"], machine["kubeProxy"], machine["version"]) == ("worker", "enabled", "v1.14.0")
    assert machine.get("pending", []) == []


@pytest.mark.slow
async def test_the_observed_mode_keeps_the_time_at_which_it_was_seen_first(run: Running) -> None:
    await run.advance(2)
    first = run.cluster(UNIT_KEY)["status"]["cni"]["observedAt"]
    await run.advance(700)
    assert run.cluster(UNIT_KEY)["status"]["cni"]["observedAt"] == first
    run.harness.cilium("true")
    run.unit._target_task.trigger()
    await run.advance(3)
    assert run.cluster(UNIT_KEY)["status"]["cni"]["observedMode"] == "replaced"
    assert run.cluster(UNIT_KEY)["status"]["cni"]["observedAt"] > first


async def test_pending_paths_come_from_a_supplied_base_only(tmp_path: Path) -> None:
    async with running(tmp_path, start=False) as run:
        base = machine_config("controlplane", form="document", enabled=False, image=IMAGE).replace(
            b"debug: false", b"debug: true"
        )
        (tmp_path / "machines" / "cp-1").mkdir(parents=True)
        (tmp_path / "machines" / "cp-1" / "machineconfig.yaml").write_bytes(base)
        body = {"spec": {"configSecretRef": {"name": "cp-1-base"}}}
        run.harness.send(run.harness.own_api, "PATCH", f"{GROUP}/talosmachines/cp-1", body)
        run.harness.operation(LOOK)
        task = asyncio.create_task(run.unit.run())
        await run.advance(5)
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
        seen = {item["name"]: item for item in run.observed["machines"]}
        assert {item["class"] for item in seen["cp-1"]["pending"]} == {"kube-proxy", "safe"}
        assert seen["cp-2"].get("pending", []) == []
        status = run.harness.send(run.harness.own_api, "GET", f"{GROUP}/talosmachines/cp-1")["status"]["observed"]
        assert {item["path"] for item in status["pending"]} == {"debug", "KubeProxyConfig.enabled"}


async def test_a_request_is_executed_once_and_its_machine_is_observed_again(run: Running) -> None:
    request = run.harness.apply_request("cp-2")
    run.harness.operation(LOOK, request)
    await run.advance(30)
    assert run.harness.receipt(request["id"])["result"] == "Done"
    assert run.harness.machines["cp-2"].applies == 1
    machine = run.harness.send(run.harness.own_api, "GET", f"{GROUP}/talosmachines/cp-2")["status"]["observed"]
    assert (machine["kubeProxy"], machine["hash"]) == ("disabled", request["hashWanted"])


async def test_a_worker_that_starts_observes_the_other_machines_before_it_applies(tmp_path: Path) -> None:
    async with running(tmp_path, start=False) as run:
        for name in ("cp-1", "cp-2", "cp-3"):
            machine = run.harness.machines[name]
            machine.active = machine.persistent = machine_config("controlplane", form="legacy", enabled=False)
        desired = set_kube_proxy_mode(
            run.harness.machines["worker-1"].active, mode="replaced", contract="v1.13", role="worker"
        )
        request = run.harness.apply_request("worker-1") | {"hashWanted": config_hash(desired)}
        run.harness.operation(request)
        assert await first_receipt(run, request) == "Done"


async def test_a_worker_that_starts_observes_the_target_before_it_applies(tmp_path: Path) -> None:
    async with running(tmp_path, start=False) as run:
        machine = run.harness.machines["cp-1"]
        machine.active = machine.persistent = machine_config("controlplane", form="document", enabled=False)
        request = run.harness.apply_request("cp-1", mode="enabled")
        run.harness.operation(request, target="enabled")
        assert await first_receipt(run, request) == "Done"


async def test_a_first_observation_that_fails_keeps_no_request_waiting(tmp_path: Path) -> None:
    async with running(tmp_path, start=False) as run:
        run.unit.target = ScriptedTarget(run.harness.on_target, run.clock)  # type: ignore[assignment]
        run.unit.target.failure = Unavailable("no answer")  # type: ignore[attr-defined]
        run.harness.machines["cp-3"].unreachable = True
        request = run.harness.apply_request("cp-1")
        run.harness.operation(request)
        assert await first_receipt(run, request) == "Done"


async def first_receipt(run: Running, request: dict[str, Any]) -> Any:
    """Start the runner. Return the request's result, or its message if it is not done."""
    task = asyncio.create_task(run.unit.run())
    await run.advance(4)
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)
    receipt = run.harness.receipt(request["id"])
    return "Done" if receipt["result"] == "Done" else receipt["message"]


async def test_a_claim_whose_request_is_gone_gets_a_receipt(run: Running) -> None:
    orphan = {"id": "replaced/5-switch-machines/cp-1#7", "worker": "worker-b", "at": "2026-01-01T00:00:00Z"}
    run.harness.operation(LOOK, claims=[orphan])
    await run.advance(3)
    assert run.harness.receipt(orphan["id"])["result"] == "Unknown"
    assert run.harness.machines["cp-1"].applies == 0


@pytest.mark.slow
async def test_the_service_is_shown_only_while_its_question_stands(run: Running) -> None:
    run.harness.operation(LOOK, PROBE)
    await run.advance(25)
    assert run.observed["service"]["request"] == PROBE["id"]
    assert run.observed["service"]["reason"] == "ProbeNotPossible"
    run.harness.status(OPERATION_PATH, {"requests": [LOOK]})
    await run.advance(25)
    assert "service" not in run.observed
    assert run.observed["request"] == LOOK["id"]


async def test_an_operation_that_is_over_is_still_observed(run: Running) -> None:
    run.harness.operation(LOOK)
    await run.advance(15)
    run.harness.status(OPERATION_PATH, {"phase": "Succeeded", "requests": []})
    run.harness.cilium("true")
    run.unit._target_task.trigger()
    await run.advance(15)
    assert run.observed["cilium"]["mode"] == "replaced"


@pytest.mark.slow
async def test_without_an_operation_machines_are_observed_every_ten_minutes(run: Running) -> None:
    await run.advance(5)
    calls = run.harness.machines["cp-1"].calls
    await run.advance(500)
    assert run.harness.machines["cp-1"].calls == calls
    await run.advance(120)
    assert run.harness.machines["cp-1"].calls > calls


async def test_an_unreachable_target_is_a_problem_and_nothing_is_concluded(run: Running) -> None:
    run.harness.target.failure = Unavailable("no answer")
    run.harness.operation(LOOK)
    run.harness.status(CLUSTER_PATH, {"cni": {"kubeProxy": "replaced", "observedMode": "replaced"}})

    async def failing(*, nodes: Any, helm: bool) -> Any:
        return TargetSnapshot(run.clock.boot_s(), problem=error_to_problem(run.harness.target.failure))

    run.harness.target.observe = failing
    await run.advance(5)
    assert [item["message"] for item in run.observed["problems"]] == ["no answer"]
    assert "cilium" not in run.observed
    assert "kubeProxy" not in run.observed
    assert run.cluster(UNIT_KEY)["status"]["cni"]["observedMode"] == "replaced"


async def test_a_machine_that_cannot_be_edited_has_a_problem(run: Running) -> None:
    run.harness.machines["worker-1"].active = machine_config("worker", form="document", image=IMAGE)
    run.harness.machines["worker-1"].persistent = run.harness.machines["worker-1"].active
    run.harness.operation(LOOK)
    await run.advance(5)
    seen = {item["name"]: item for item in run.observed["machines"]}["worker-1"]
    assert seen["problem"]["reason"] == "MachineConfigUnreadable"
    assert "hashWanted" not in seen


async def test_the_end_waits_for_an_effect_and_begins_no_other(tmp_path: Path) -> None:
    async with running(tmp_path, start=False) as run:
        task = asyncio.create_task(run.unit.run())
        gate = asyncio.Event()
        machine = run.harness.machines["cp-1"]
        original = machine.apply_configuration

        async def held(data: bytes, *, dry_run: bool, staged: bool) -> Any:
            if not dry_run:
                await gate.wait()
            return await original(data, dry_run=dry_run)

        machine.apply_configuration = held  # type: ignore[method-assign]
        first, second = run.harness.apply_request("cp-1"), run.harness.apply_request("cp-2", n=2)
        run.harness.operation(first)
        await run.advance(3)
        assert run.harness.claims() == [first["id"]]
        run.unit.stop()
        run.harness.status(OPERATION_PATH, {"requests": [first, second]})
        await run.advance(3)
        assert not task.done()
        gate.set()
        await run.advance(20)
        assert task.done()
        assert run.harness.receipt(first["id"])["result"] == "Done"
        assert run.harness.receipt(second["id"]) is None


async def test_no_text_of_a_configuration_is_in_any_status(run: Running) -> None:
    run.harness.machines["cp-2"].refuse = ("everything is wrong",)
    run.harness.operation(LOOK, run.harness.apply_request("cp-1"), run.harness.apply_request("cp-2", n=2))
    await run.advance(30)
    stored = str([run.operations(UNIT_KEY), run.machines(UNIT_KEY), run.cluster(UNIT_KEY)])
    assert SECRET not in stored
    assert KEY not in stored


async def test_machines_are_counted_by_the_newest_observation_at_them_and_requests_by_their_end(run: Running) -> None:
    assert run.unit.machine_states() == {"unseen": 5}
    run.harness.machines["worker-2"].unreachable = True
    request = run.harness.apply_request("cp-2")
    run.harness.operation(LOOK, request)
    await run.advance(30)
    assert run.unit.machine_states() == {"reachable": 4, "unreachable": 1}
    assert (run.settled, run.unit.running) == ([("apply-mode", "Done")], 0)


async def test_one_worker_serves_two_clusters_each_with_its_own_credential(tmp_path: Path) -> None:
    async with running(tmp_path, start=False) as made:
        harness, used = made.harness, set()
        (tmp_path / "clusters/south").mkdir()
        (tmp_path / "clusters/south/talosconfig").write_text("context: south\n")
        harness.send(harness.own_api, "DELETE", f"{GROUP}/talosmachines/cp-3")
        harness._make("talosclusters", "TalosCluster", "south", {"talosconfigSecretRef": {"name": "south"}})
        spec = {"clusterRef": {"name": "south"}, "address": "cp-3.example.net", "role": "controlplane"}
        harness._make("talosmachines", "TalosMachine", "cp-3", spec)

        def connect(machine: MachineSpec, talosconfig: bytes) -> Any:
            used.add((machine.name, talosconfig.split()[-1]))
            return harness.connect(machine, talosconfig)

        task = asyncio.create_task(ClusterWorker(replace(harness.ports(), connect=connect), namespace=NAMESPACE).run())
        await made.advance(5)
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
        assert used == {(name, b"south" if name == "cp-3" else b"north") for name in harness.machines}
        assert all("observed" in obj["status"] for obj in made.machines(UNIT_KEY))


@pytest.fixture
async def runner_and_credentials(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[tuple[Running, list[bytes]]]:
    """A runner with a real `TargetCluster` and no mounted kubeconfig, and the credentials it opened clients with."""
    opened: list[bytes] = []

    async def load(text: bytes) -> Any:
        opened.append(text)
        return SimpleNamespace(tls=None)

    async with running(tmp_path, start=False) as run:
        api = run.harness.target_api
        monkeypatch.setattr("gitops_ctl.clusters.operations.worker.observe.target_cluster.load_remote_cluster", load)
        monkeypatch.setattr(
            "gitops_ctl.clusters.operations.worker.observe.target_cluster.KubeClient",
            lambda _, **more: direct_client(api, **more),
        )
        run.harness.machines["cp-1"].admin_kubeconfig = b"admin"
        run.unit = ClusterRunner(UNIT_KEY, deps=run.harness.ports(), caches=run)
        task = asyncio.create_task(run.unit.run())
        yield run, opened
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def test_an_idle_worker_asks_for_the_credential_of_an_administrator_once_for_each_observation(
    runner_and_credentials: tuple[Running, list[bytes]],
) -> None:
    run, opened = runner_and_credentials
    await run.advance(6)
    assert run.cluster(UNIT_KEY)["status"]["cni"]["observedMode"] == "enabled"
    assert opened == [b"admin"]


async def test_the_target_is_watched_with_one_credential_while_an_operation_runs(
    runner_and_credentials: tuple[Running, list[bytes]],
) -> None:
    run, opened = runner_and_credentials
    run.harness.operation()
    await run.advance(4)
    run.harness.cilium("true")
    await run.advance(3)
    assert run.cluster(UNIT_KEY)["status"]["cni"]["observedMode"] == "replaced"
    assert opened == [b"admin"]
