"""A simulated cluster for maintenance: three control planes and a worker that take time to reboot."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from gitops_ctl.api.names import ICHOR_API_VERSION
from gitops_ctl.clusters.operations.worker.observe.rollout_status import template_generation
from gitops_ctl.clusters.talos.errors import AnswerUnusable, ApplyRefused, MachineUnreachable
from gitops_ctl.clusters.talos.model import ApplyResult, ServiceState
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.lab.simulators.talos.config import SimulatedConfig
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.request import Answer, Request
from tests.support.clusters.operations.simulation.environment import (
    API,
    CLUSTER,
    DEADLINE_S,
    NAMESPACE,
    TalosClusterSimulation,
)
from tests.support.clusters.operations.simulation.real_worker import Scripted, ScriptedMachine
from tests.support.clusters.operations.simulation.scenarios import Play, Scenario
from tests.support.clusters.operations.target_cluster_fakes import APPS, COMPONENTS, IMAGE, SYSTEM
from tests.support.clusters.talos.configs import KEY, SECRET
from tests.support.clusters.talos.kubelet import build_mirror_pod, read_images
from tests.support.simulation.faults import Kind, Side

VOTERS = ("cp-1", "cp-2", "cp-3")
PODS = "/api/v1/namespaces/default/pods"
ALL = (*VOTERS, "node-1")
SHUTDOWN_S, DOWN_S, KUBELET_S = 12, 15, 20
"""After a reboot request: how long the machine still answers, is down, and then runs without reporting to its Node."""

POISON = b"breaks-the-kubelet"
TYPO = b"sysctlz"


@dataclass
class RebootingMachine(ScriptedMachine):
    """A machine whose kubelet fails with `POISON` in its configuration, and that rejects `TYPO`."""

    reboots: int = 0
    rebooting_s: int | None = None
    at_reboot: tuple[list[str], list[str]] = ([], [])
    """The cordoned Nodes and the Pods at the last reboot request."""
    boots: int = 0
    stays_down: bool = False
    voters: tuple[str, ...] = VOTERS
    etcd_healthy: bool = True
    harness: Any = None
    restarts_pods: bool = True

    async def apply_configuration(self, data: bytes, *, dry_run: bool, staged: bool = False) -> ApplyResult:
        if TYPO in data:
            raise ApplyRefused(("unknown keys found during decoding",))
        if not staged and SimulatedConfig(data).boot_settings != SimulatedConfig(self.active).boot_settings:
            raise ApplyRefused(("this config change can't be applied in immediate mode",))
        return await super().apply_configuration(data, dry_run=dry_run, staged=staged)

    async def reboot(self) -> None:
        await self._called()
        self.harness.worker.pass_by(f"machine {self.name} reboot", Side.BEFORE)
        if self.lose == "before":
            self.lose = ""
            raise MachineUnreachable("no reply")
        self.reboots += 1
        self.at_reboot = self.harness.live.list_cordoned(), self.harness.live.list_pods()
        self.rebooting_s = self.rebooting_s or 0
        self.harness.worker.pass_by(f"machine {self.name} reboot", Side.AFTER)

    async def pull_image(self, reference: str, *, system: bool) -> None:
        await self._called()
        assert system == ("kubelet" in reference)
        if reference.endswith(".99"):
            raise AnswerUnusable(f"ImagePull {reference}: not found")

    async def kube_proxy_manifests(self) -> Any:
        objects = json.dumps(await super().kube_proxy_manifests())
        return json.loads(objects.replace(IMAGE, SimulatedConfig(self.active).proxy.image))

    async def boot_id(self) -> str:
        await self._called()
        return f"boot-{self.boots}"

    async def etcd_voters(self) -> tuple[str, ...]:
        await self._called()
        return self.voters

    async def services(self) -> Mapping[str, ServiceState]:
        health = {"kubelet": POISON not in self.active, "etcd": self.etcd_healthy}
        return {name: ServiceState(True, health.get(name, True), False) for name in await super().services()}

    def tick(self) -> None:
        if self.rebooting_s is None:
            return
        self.rebooting_s += 1
        if self.rebooting_s == SHUTDOWN_S:
            self.unreachable = True
        elif self.rebooting_s == SHUTDOWN_S + DOWN_S:
            self.active, self.boots, self.unreachable = self.persistent, self.boots + 1, self.stays_down
        elif self.rebooting_s == SHUTDOWN_S + DOWN_S + KUBELET_S:
            self.rebooting_s = None


class MaintainedCluster(Scripted):
    """Its Nodes stay Ready throughout a reboot, as they do when a reboot is shorter than their grace period."""

    def __init__(self, api: ApiServer, before: str) -> None:
        super().__init__(api, before)
        configs = {**self.machines, "cp-3": self.machines["cp-1"]}
        self.machines = {name: RebootingMachine(name, configs[name].role, configs[name].active) for name in ALL}
        self._fakes.machines = dict(self.machines)
        self._reported: dict[str, Any] = {}
        self.upgraded: list[str] = []
        """`<machine> <component>` for each restart with another image, in order."""
        self._images: dict[str, str] = {}
        self.protected: set[str] = set()
        """The Pods whose PodDisruptionBudget denies an eviction."""
        self.at_eviction: Callable[[], None] = lambda: None
        self._dispatch = self.target._dispatch
        self.target._dispatch = self._serve_evictions  # type: ignore[method-assign]
        self.tick()

    def add_pod(self, name: str, *, node: str, owner: str = "ReplicaSet") -> None:
        """Run a Pod in the namespace `default`. An empty `owner` leaves it without a controller."""
        owners = [{"apiVersion": "apps/v1", "kind": owner, "name": name, "uid": name, "controller": True}]
        metadata = {"name": name, "ownerReferences": owners if owner else []}
        spec = {"nodeName": node, "containers": [{"name": "app", "image": "registry.example.net/app:1"}]}
        self._fakes.put(f"{PODS}/{name}", {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})

    def list_pods(self) -> list[str]:
        return sorted(name for (namespace, name), _ in self.target.store.all(("", "pods")) if namespace == "default")

    def list_cordoned(self) -> list[str]:
        nodes = self.target.store.all(("", "nodes"))
        return sorted(name for (_, name), node in nodes if node.get("spec", {}).get("unschedulable"))

    def cordon(self, node: str, *, to: bool | None = True) -> None:
        self._fakes.send(self.target, "PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": to}})

    def _serve_evictions(self, request: Request) -> Answer:
        if not request.path.endswith("/eviction"):
            return self._dispatch(request)
        name = request.path.split("/")[-2]
        if name in self.protected:
            # As in pkg/registry/core/pod/storage/eviction.go of Kubernetes, only the cause names the budget.
            cause = {"reason": "DisruptionBudget", "message": f"The disruption budget keep-{name} needs 1 healthy pods"}
            message = "Cannot evict pod as it would violate the pod's disruption budget."
            status = {"kind": "Status", "reason": "TooManyRequests", "message": message, "details": {"causes": [cause]}}
            return Answer(429, status)
        if request.path.startswith(SYSTEM):
            self.target.store.remove(("", "pods"), ("kube-system", name))
            return Answer(201, {"kind": "Status", "status": "Success"})
        if self._fakes.send(self.target, "GET", f"{PODS}/{name}")["spec"]["nodeName"] not in self.list_cordoned():
            self.broken.append(f"{name} could return to its Node")
        self.target.store.remove(("", "pods"), ("default", name))
        self.at_eviction()
        return Answer(201, {"kind": "Status", "status": "Success"})

    def run_proxy_pods(self, *, dead: str) -> None:
        """From now on, run the Pods of kube-proxy, of which the one on the Node `dead` never becomes ready.

        As with `maxUnavailable: 1` in pkg/controller/daemon/update.go of Kubernetes, that Pod keeps the DaemonSet from
        replacing any other. It still creates those that are missing.
        """

        def roll_out() -> None:
            daemonset = self._fakes.send(self.target, "GET", f"{APPS}/daemonsets/kube-proxy")
            labels = {"k8s-app": "kube-proxy", "tier": "node"}
            labels["pod-template-generation"] = str(template_generation(daemonset))
            for node in self.machines.keys() - self.list_proxy_images().keys():
                metadata = {"name": f"kube-proxy-{node}", "labels": labels}
                spec = {**daemonset["spec"]["template"]["spec"], "nodeName": node}
                pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
                status = {"conditions": [{"type": "Ready", "status": str(node != dead)}]}
                self._fakes.put(f"{SYSTEM}/pods/kube-proxy-{node}", pod, status=status)
            if daemonset["status"]["numberReady"] == len(self.machines):
                status = {"numberReady": len(self.machines) - 1, "numberAvailable": len(self.machines) - 1}
                self._fakes.send(self.target, "PATCH", f"{APPS}/daemonsets/kube-proxy/status", {"status": status})

        self._roll_out_proxy = roll_out  # type: ignore[method-assign]
        roll_out()

    def list_proxy_images(self) -> dict[str, str]:
        """The image of the kube-proxy Pod on each Node."""
        pods = (pod for (_, name), pod in self.target.store.all(("", "pods")) if name.startswith("kube-proxy-"))
        return {pod["spec"]["nodeName"]: pod["spec"]["containers"][0]["image"] for pod in pods}

    @property
    def proxy_image(self) -> str:
        daemonset = self._fakes.send(self.target, "GET", f"{APPS}/daemonsets/kube-proxy")
        return str(daemonset["spec"]["template"]["spec"]["containers"][0]["image"])

    def tick(self) -> None:
        super().tick()
        for machine in self.machines.values():
            machine.tick()
            if machine.rebooting_s is None:
                self._report(machine)
        away = [name for name, machine in self.machines.items() if machine.rebooting_s is not None]
        if len(away) > 1:
            self.broken.append(f"{away} reboot at once")

    def _report(self, machine: RebootingMachine) -> None:
        """The kubelet's part."""
        state = (machine.boots, machine.active)
        if self._reported.get(machine.name) != state and machine.restarts_pods:
            self._reported[machine.name] = state
            images = read_images(machine.active)
            for name in ("kubelet", *(COMPONENTS if machine.role == "controlplane" else ())):
                self._start(machine.name, name, images[name])
            info = {"bootID": f"boot-{machine.boots}", "kubeletVersion": images["kubelet"].rpartition(":")[2]}
            status = {"conditions": [{"type": "Ready", "status": "True"}], "nodeInfo": info}
            node = {
                "apiVersion": "v1",
                "kind": "Node",
                "metadata": {"name": machine.name, "labels": {"kubernetes.io/os": "linux"}},
            }
            self._fakes.put(f"/api/v1/nodes/{machine.name}", node, status=status)

    def _start(self, node: str, component: str, image: str) -> None:
        key = f"{node} {component}"
        if self._images.get(key) == image:
            return
        self.upgraded += [key] if key in self._images else []
        self._images[key] = image
        if component != "kubelet":
            ready = {"conditions": [{"type": "Ready", "status": "True"}]}
            self._fakes.put(f"{SYSTEM}/pods/{component}-{node}", build_mirror_pod(component, node, image), status=ready)


def scenario_of(play: Play, *, mode: str = "replaced") -> Scenario:
    """A scenario in a cluster that runs in `mode`. No secret may be in any object at its end."""

    async def wrapped(harness: TalosClusterSimulation) -> None:
        spec = {"clusterRef": {"name": CLUSTER}, "address": "cp-3.example.net", "role": "controlplane"}
        metadata = {"name": "cp-3", "namespace": NAMESPACE}
        body = {"apiVersion": ICHOR_API_VERSION, "kind": "TalosMachine", "metadata": metadata, "spec": spec}
        harness.ask("POST", f"{API}/talosmachines", body)
        for machine in harness.live.machines.values():
            machine.harness = harness
        harness.git.target, harness.git.annotated = mode, False
        await play(harness)
        stored = json.dumps([harness.get(kind) for kind in ("talosclusters", "talosmachines", "talosoperations")])
        assert SECRET not in stored
        assert KEY not in stored

    other = "enabled" if mode == "replaced" else "replaced"
    return Scenario(play.__name__, other, wrapped, real_worker=True, cluster=MaintainedCluster)


def kill_after_every_write(harness: TalosClusterSimulation) -> None:
    """From now on, a process dies right after each of its effects, and each write to the cluster or the operation.

    Only the claim of a second attempt is spared, so that every effect is also sent once.
    """

    def pass_by(name: str, side: Side, *, state: str) -> Kind | None:
        verb, _, subject = name.partition(" ")
        is_read = verb in ("get", "list", "watch", "target") or subject.endswith("dry run")
        if side is Side.BEFORE or is_read or "/talosmachines/" in subject:
            return None
        status = harness.operation.get("status", {})
        is_open = {item["id"] for item in status.get("claims", ())} - {
            item["id"] for item in status.get("receipts", ())
        }
        is_retry = any(row["state"] == "Preparing" for row in status.get("machines", ()))
        is_retry |= sum("sync-kube-proxy" in item["id"] for item in status.get("claims", ())) > 1
        if is_retry and subject.startswith(("/api/v1/", "/apis/rbac")):
            return None  # the objects that the same claim applies before the DaemonSet
        return None if is_open and is_retry and "/talosoperations/" in subject else Kind.CRASH

    harness.plan.pass_by = pass_by  # type: ignore[method-assign]


def patches(text: str, *, roles: tuple[str, ...] = (), **members: Any) -> dict[str, Any]:
    """The part of a TalosCluster's spec that rolls one patch out."""
    patch = {"name": "site", "patch": text, **({"roles": list(roles)} if roles else {})}
    return {"machineConfig": {"patches": [patch], "minReadySeconds": 0, **members}}


def hold(harness: TalosClusterSimulation, name: str) -> None:
    """Put a machine on hold."""
    patch = {"metadata": {"annotations": {"ichor.maesh.dev/hold": "true"}}}
    harness.ask("PATCH", f"{API}/talosmachines/{name}", patch, media="application/merge-patch+json")


def counts(harness: TalosClusterSimulation) -> list[tuple[int, int]]:
    """How often each machine got a configuration and a reboot request."""
    return [(machine.applies, machine.reboots) for machine in harness.live.machines.values()]


def cluster_ready(harness: TalosClusterSimulation) -> tuple[Any, Any]:
    """Status and reason of the cluster's Ready condition."""
    ready = get_condition(harness.get("talosclusters")[CLUSTER].get("status", {}), "Ready") or {}
    return ready.get("status"), ready.get("reason")


async def paused(harness: TalosClusterSimulation) -> str:
    """Wait for a pause, and return its reason."""
    await harness.until(lambda: harness.phase in ("Paused", "Succeeded"), quiet_s=5.0)
    return str((get_condition(harness.operation["status"], "Paused") or {})["reason"])


async def ended(harness: TalosClusterSimulation, *phases: str, deadline_s: float = DEADLINE_S) -> None:
    """Wait until the operations have these phases, in any order, and the lock is free."""

    def reached() -> bool:
        actual = [obj.get("status", {}).get("phase") for obj in harness.get("talosoperations").values()]
        is_locked = "lock" in harness.get("talosclusters")[CLUSTER].get("status", {})
        return sorted(map(str, actual)) == sorted(phases) and not is_locked

    await harness.until(reached, quiet_s=5.0, deadline_s=deadline_s)
