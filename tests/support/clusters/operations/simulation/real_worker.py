"""Run the real cluster worker in a simulated migration, with fake machines and an in-memory target cluster.

Every request to the target cluster and every apply on a machine is an I/O point too.
"""

import atexit
import shutil
import tempfile
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from contextvars import ContextVar
from datetime import datetime, timedelta
from functools import cache
from pathlib import Path
from typing import Any

from gitops_ctl.clusters.operations.worker.cluster import WorkerDependencies, WorkerIntervals
from gitops_ctl.clusters.operations.worker.credentials import MountedCredentials
from gitops_ctl.clusters.operations.worker.observe.machine import MachineConnection, MachineSpec, error_to_problem
from gitops_ctl.clusters.operations.worker.observe.probe import ProbeOptions
from gitops_ctl.clusters.operations.worker.observe.target_cluster import TargetSnapshot
from gitops_ctl.clusters.operations.worker.worker import ClusterWorker
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings
from gitops_ctl.clusters.talos.model import ApplyResult
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.apiserver.store import Change
from tests.support.clusters.operations.simulation.environment import (
    CLUSTER,
    NAMESPACE,
    PLANES,
    WORKERS,
    TalosClusterSimulation,
)
from tests.support.clusters.operations.target_cluster_fakes import (
    APPS,
    IMAGE,
    SYSTEM,
    FakeMachine,
    FakeTarget,
    WorkerHarness,
    rolled_out,
)
from tests.support.clusters.talos.configs import machine_config
from tests.support.simulation.faults import Side
from tests.support.simulation.loop import BEGIN
from tests.support.simulation.process import Process

DAEMONSETS = ("apps", "daemonsets")
_TARGET: ContextVar[KubeClient] = ContextVar("target")
"""The client of the worker in whose task a unit is made."""


def scripted_target(clock: Clock, **_: object) -> ScriptedTarget:
    """Stands for `Target` of the worker's units, for the time of a test."""
    return ScriptedTarget(_TARGET.get(), clock)


class ScriptedTarget(FakeTarget):
    """The target cluster as the worker observes it: a failure is part of the observation."""

    def __init__(self, client: KubeClient, clock: Clock) -> None:
        super().__init__(client)
        self._clock = clock

    async def observe(self, *, nodes: Sequence[str], helm: bool = False) -> TargetSnapshot:
        began_s = self._clock.boot_s()
        try:
            return await super().observe(nodes=nodes, helm=helm)
        except GitopsError as error:
            return TargetSnapshot(began_s, problem=error_to_problem(error))


class ScriptedMachine(FakeMachine):
    """A machine that outlives the worker. `proxy` is the setting in its active configuration."""

    @property
    def proxy(self) -> str:
        return "enabled" if parse_kube_proxy_settings(self.active).enabled is not False else "disabled"


class Scripted:
    """The simulated cluster for the real worker; the counterpart of `Live`."""

    def __init__(self, api: ApiServer, before: str) -> None:
        self._api = api
        self.now: datetime = BEGIN
        self._fakes = WorkerHarness(Path(tempfile.gettempdir()))
        self._fakes.target_api = ApiServer(seed=8, lag=0, now=lambda: self.now)
        self.broken: list[str] = []
        self.agents_run = before
        self.machines = {name: _machine(name, "controlplane", before) for name in PLANES}
        self.machines |= {name: _machine(name, "worker", before) for name in WORKERS}
        self._fakes.machines = dict(self.machines)
        for name in self.machines:
            ready = {"conditions": [{"type": "Ready", "status": "True"}]}
            node = {
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": {"name": name, "labels": {"kubernetes.io/os": "linux"}},
            }
            self._fakes.put(f"/api/v1/nodes/{name}", node, status=ready)
        self._fakes.cilium("true" if before == "replaced" else "false", checksum="old")
        if before == "enabled":
            self._fakes.kube_proxy()
            self._roll_out_proxy()
        self.target.store.listeners.append(self._changed)

    @property
    def target(self) -> ApiServer:
        return self._fakes.target_api

    @property
    def proxy(self) -> bool:
        return self._fakes.there(f"{APPS}/daemonsets/kube-proxy")

    @property
    def effects(self) -> list[str]:
        """Ids that were claimed."""
        result = [obj for _, obj in self._api.store.all(("ichor.maesh.dev", "talosoperations"))]
        return [claim["id"] for obj in result for claim in obj.get("status", {}).get("claims", ())]

    def change_cni(self, value: str) -> None:
        """The owner of the CNI rolls the value out."""
        self.agents_run = "replaced" if value == "true" else "enabled"
        self._fakes.cilium(value, checksum=f"for {value}")

    def start_agents(self) -> None:
        """Run the Pods of Cilium's agents, which have read the present configuration."""
        agents = self._fakes.send(self.target, "GET", f"{APPS}/daemonsets/cilium")
        started = {"running": {"startedAt": to_rfc3339(self.now + timedelta(seconds=5))}}
        container = {"name": "cilium-agent", "image": "a", "imageID": "a", "ready": True, "restartCount": 0}
        status = {
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{**container, "state": started}],
        }
        for number in range(agents["status"]["desiredNumberScheduled"]):
            metadata = {"name": f"cilium-{number}", "labels": {"k8s-app": "cilium"}}
            pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": agents["spec"]["template"]["spec"]}
            self._fakes.put(f"{SYSTEM}/pods/cilium-{number}", pod, status=status)

    def add_host_port(self, name: str, port: int, **spec: Any) -> None:
        """Run a Pod with a hostPort."""
        container = {"name": "app", "image": "a", "ports": [{"containerPort": port, "hostPort": port}]}
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name},
            "spec": {"containers": [container], **spec},
        }
        self._fakes.put(f"{SYSTEM}/pods/{name}", pod)

    def tick(self) -> None:
        """The node's side: pods of a DaemonSet that is there become ready."""
        if self.proxy:
            self._roll_out_proxy()

    @asynccontextmanager
    async def connect(self, spec: MachineSpec, talosconfig: bytes) -> AsyncIterator[MachineConnection]:
        async with self._fakes.connect(spec, talosconfig) as machine:
            yield machine

    def _roll_out_proxy(self) -> None:
        made = self._fakes.send(self.target, "GET", f"{APPS}/daemonsets/kube-proxy")
        desired = rolled_out(len(self.machines), generation=made["metadata"]["generation"])
        if made.get("status") != desired:
            self._fakes.send(self.target, "PATCH", f"{APPS}/daemonsets/kube-proxy/status", {"status": desired})

    def _changed(self, change: Change) -> None:
        """Check the central invariant at the time of the removal."""
        if change.collection != DAEMONSETS or change.last["metadata"]["name"] != "kube-proxy" or change.new is not None:
            return
        if self.agents_run != "replaced":
            self.broken.append("kube-proxy was removed while an agent runs the old mode")
        if any(self.machines[name].proxy != "disabled" for name in PLANES):
            self.broken.append("kube-proxy was removed while a control plane renders it")


class OrderedClock:
    """Virtual time that advances with every reading, so that events are strictly ordered as on a real machine."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._readings = 0

    def boot_s(self) -> float:
        self._readings += 1
        return self._clock.boot_s() + self._readings * 1e-9

    def wall(self) -> datetime:
        return self._clock.wall()

    async def sleep(self, seconds: float) -> None:
        await self._clock.sleep(seconds)


class RealWorker(Process[TalosClusterSimulation]):
    """A process that runs the real worker."""

    def __init__(self, harness: TalosClusterSimulation, *, name: str = "worker") -> None:
        super().__init__(harness, name="worker", clock=OrderedClock(harness.clock))
        self._scripted: Scripted = harness.live
        directory = _credentials()
        self._target: Any = direct_client(
            self._scripted.target, component="worker", clock=self.client.clock, point=self._on_target
        )
        for machine in self._scripted.machines.values():
            machine.busy = 0
            machine.apply_configuration = self._applied(machine)  # type: ignore[method-assign]
        ports = WorkerDependencies(
            own=self.client,
            worker=f"{name}-{harness.deaths}",
            credentials=MountedCredentials(directory),
            connect=self._scripted.connect,
            probe=ProbeOptions("off"),
            intervals=WorkerIntervals(),
        )
        self._room = ClusterWorker(ports, namespace=NAMESPACE)

    def start(self) -> None:
        self.run(self._work)

    async def _work(self) -> None:
        _TARGET.set(self._target)
        async with self._target:
            await self._room.run()

    def _on_target(self, call: ApiRequest, side: str) -> None:
        if call.verb not in ("get", "list", "watch") and "cilium" in call.path and "/jobs/" not in call.path:
            self._scripted.broken.append(f"the worker wrote to the CNI: {call.subject}")
        self.pass_by(f"target {call.subject}" if call.verb in ("get", "list") else call.subject, Side(side))

    def _applied(self, machine: ScriptedMachine) -> Any:
        apply = type(machine).apply_configuration

        async def applied(data: bytes, *, dry_run: bool, staged: bool = False) -> ApplyResult:
            name = f"machine {machine.name} {'dry run' if dry_run else 'apply'}"
            self.pass_by(name, Side.BEFORE)
            is_recorded_cleanup = staged and data == machine.active and self._is_prepared(machine)
            if not dry_run and not is_recorded_cleanup:
                self._require_one_claim(machine)
            response = await apply(machine, data, dry_run=dry_run, staged=staged)
            self.pass_by(name, Side.AFTER)
            return response

        return applied

    def _is_prepared(self, machine: ScriptedMachine) -> bool:
        status = self._harness.get("talosclusters")[CLUSTER]["status"]
        return any(entry["name"] == machine.name for entry in status.get("prepared", ()))

    def _require_one_claim(self, machine: ScriptedMachine) -> None:
        """An apply has a claim of its own, and no other machine is between claim and receipt."""
        harness = self._harness
        status = harness.operation.get("status", {})
        done = {item["id"] for item in status.get("receipts", ())}
        open_claims = [item["id"] for item in status.get("claims", ()) if item["id"] not in done]
        if len(open_claims) != 1 or f"/{machine.name}#" not in open_claims[0]:
            self._scripted.broken.append(f"an apply on {machine.name} with the claims {open_claims}")
        claimed = sum(f"/{machine.name}#" in effect for effect in self._scripted.effects)
        if machine.applies + 1 > claimed:
            self._scripted.broken.append(f"{machine.name} was applied more often than it was claimed")


@cache
def _credentials() -> Path:
    """Return the workers' mounted credentials: one read-only directory that lasts until the test process exits."""
    directory = Path(tempfile.mkdtemp(prefix="switch-worker-"))
    mounted = directory / "clusters" / CLUSTER
    mounted.mkdir(parents=True)
    (mounted / "talosconfig").write_text("context: north\n")
    for name in PLANES:
        base = directory / "machines" / name
        base.mkdir(parents=True)
        (base / "machineconfig.yaml").write_bytes(supplied_base())
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    return directory


@cache
def supplied_base() -> bytes:
    """A configuration rendered ahead for a control plane: Cilium mode, plus one unrelated change."""
    rendered = machine_config("controlplane", form="document", enabled=False, image=IMAGE)
    return rendered.replace(b"debug: false", b"debug: true", 1)


def _machine(name: str, role: Any, mode: str) -> ScriptedMachine:
    if role == "worker":
        return ScriptedMachine(name, role)
    config = machine_config(role, form="document", enabled=mode == "enabled", image=IMAGE)
    return ScriptedMachine(name, role, active=config)
