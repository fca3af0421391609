"""A simulated rollout whose Nodes run a Deployment, with the Eviction API and the controllers that act on Pods.

The controllers take one step in each rest, so a Pod is seen terminating, clean, gone and replaced in separate rounds.
tests/e2e/test_rollout_demo.py runs the same story against the real ones.
"""

import json
from collections.abc import Sequence
from typing import Any

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.apps import DEVICE_CLEAN, is_device_clean
from gitops_ctl.devices.upgrades.drain.model import CORDON_OWNER, FINALIZER
from tests.doubles.apiserver.answers import ApiError
from tests.doubles.apiserver.request import Answer, Request, target_of
from tests.support.devices.upgrades.admission_harness import NODES
from tests.support.devices.upgrades.planning import NAMESPACE
from tests.support.devices.upgrades.simulation.environment import WORKLOADS, RolloutSimulation
from tests.support.devices.upgrades.simulation.invariants import RolloutInvariants
from tests.support.devices.upgrades.simulation.scenarios import Scenario
from tests.support.devices.upgrades.workloads import budget, deployment, drain_plan, drain_policy, pod_status

PODS, DEPLOYMENTS, BUDGETS = WORKLOADS
SPARE = "server-1"


def _stored(obj: Any, kind: str, owner: str = "") -> Any:
    owners = [{"apiVersion": "apps/v1", "kind": owner, "name": "probe", "uid": owner, "controller": True}]
    metadata = {"uid": kind, "generation": 1, **obj["metadata"], **({"ownerReferences": owners} if owner else {})}
    return {**obj, "kind": kind, "metadata": metadata}


def _is_terminating(pod: Any) -> bool:
    return "deletionTimestamp" in pod["metadata"]


class DrainSimulation(RolloutSimulation):
    """One Pod on each of `nodes`, under a PodDisruptionBudget that lets one be unavailable.

    Attributes:
        cordoned: Nodes that somebody else cordoned.
        starts: replacement Pods become ready.
        cleans: the node worker removes the applications of terminating Pods.
    """

    def __init__(self, count: int, nodes: Sequence[str], *, cordoned: Sequence[str] = (), **plan: Any) -> None:
        super().__init__(count, workloads=drain_plan(NAMESPACE), **plan)
        self.cordoned, self.replicas, self.starts, self.cleans = cordoned, len(nodes), True, True
        if SPARE in nodes:
            ready = {"conditions": [{"type": "Ready", "status": "True"}]}
            self.put(NODES, {"apiVersion": "v1", "kind": "Node", "metadata": {"name": SPARE}, "status": ready})
        for name in cordoned:
            self.change(NODES, name, "spec", "unschedulable", to=True, namespace="")
        self.put(DEPLOYMENTS, _stored(deployment(NAMESPACE, replicas=self.replicas), "Deployment"))
        self.put(("apps", "replicasets"), _stored(deployment(NAMESPACE, replicas=0), "ReplicaSet", "Deployment"))
        self.put(BUDGETS, _stored(budget(NAMESPACE, min_available=self.replicas - 1), "PodDisruptionBudget"))
        for name in nodes:
            self.add_pod(name, "Running")
        self._report()
        self.invariants = DrainInvariants(self)
        dispatch = self.api._dispatch
        self.api._dispatch = lambda request: self._serve(request) or dispatch(request)  # type: ignore[method-assign]

    def write_policy(self, **changes: Any) -> None:
        super().write_policy(**{"workloadDrain": drain_policy(NAMESPACE), **changes})

    def pods(self, node: str = "") -> list[Any]:
        return [pod for _, pod in self.api.store.all(PODS) if node in ("", pod["spec"]["nodeName"])]

    def node(self, name: str) -> Any:
        return self.api.store.get(NODES, ("", name))

    def is_cordoned(self, name: str) -> bool:
        return bool(self.node(name).get("spec", {}).get("unschedulable"))

    def add_pod(self, node: str, phase: str) -> None:
        template, uid = deployment(NAMESPACE, replicas=0)["spec"]["template"], self.new_uuid()
        metadata = {**template["metadata"], "namespace": NAMESPACE, "name": f"probe-{uid[-4:]}", "uid": uid}
        pod = {"apiVersion": "v1", "metadata": metadata, "spec": {**template["spec"], "nodeName": node}}
        self.put(PODS, _stored({**pod, "status": {**pod_status(uid), "phase": phase}}, "Pod", "ReplicaSet"))

    @property
    def healthy(self) -> int:
        return sum(pod["status"]["phase"] == "Running" and not _is_terminating(pod) for pod in self.pods())

    def _serve(self, request: Request) -> Answer | None:
        """Serve an eviction. It leaves the budget to the manager, so that the invariants show one that comes early."""
        if "/pods/" not in request.path:
            return None
        self.invariants.require(request.method != "DELETE", "a Pod is deleted")
        target = target_of(request.path)
        pod = self.stored(PODS, target.name)
        if target.subresource != "eviction":
            is_released = request.method == "PATCH" and FINALIZER not in request.body.decode()
            is_current = pod is not None and f'"{pod["metadata"]["resourceVersion"]}"' in request.body.decode()
            if is_released and is_current and _is_terminating(pod) and not is_device_clean(pod):
                self.invariants.require(self.persons.git["recovery"], f"{target.name} is released while it runs")
            return None
        options = json.loads(request.body)["deleteOptions"]
        if pod is None:
            raise ApiError(404, f'pods "{target.name}" not found', "NotFound")
        if any(pod["metadata"][name] != value for name, value in options["preconditions"].items()):
            raise ApiError(409, "the precondition failed", "Conflict")
        self.invariants.require(options["gracePeriodSeconds"] > 0, f"{target.name} is evicted by force")
        self.invariants.require(
            FINALIZER in pod["metadata"].get("finalizers", ()), f"{target.name} is evicted unprotected"
        )
        self.invariants.require(self.is_cordoned(pod["spec"]["nodeName"]), f"{target.name} could return to its Node")
        marks = {"deletionTimestamp": to_rfc3339(self.clock.wall()), "deletionGracePeriodSeconds": 30}
        self.put(PODS, {**pod, "metadata": {**pod["metadata"], **marks}})
        self._report()
        return Answer(201, {"kind": "Status", "status": "Success"})

    async def _rest(self) -> None:
        await super()._rest()
        for pod in self.pods():
            name = pod["metadata"]["name"]
            if not _is_terminating(pod):
                if pod["status"]["phase"] == "Pending" and self.starts:
                    self.change(PODS, name, "status", "phase", to="Running")
            elif self.cleans and not is_device_clean(pod):
                self.change(PODS, name, "status", "conditions", to=[{"type": DEVICE_CLEAN, "status": "True"}])
            elif self.cleans and not pod["metadata"].get("finalizers"):
                self.api.store.remove(PODS, (NAMESPACE, name))
        free = [name for (_, name), _ in self.api.store.all(NODES) if not self.is_cordoned(name)]
        if free and sum(not _is_terminating(pod) for pod in self.pods()) < self.replicas:
            self.add_pod(max(free), "Pending")
        self._report()

    def _report(self) -> None:
        total, healthy = sum(not _is_terminating(pod) for pod in self.pods()), self.healthy
        counts = {"replicas": total, "updatedReplicas": total, "readyReplicas": healthy, "availableReplicas": healthy}
        allowed = {"currentHealthy": healthy, "desiredHealthy": self.replicas - 1, "expectedPods": self.replicas}
        allowed["disruptionsAllowed"] = int(healthy >= self.replicas)
        for collection, fields in ((DEPLOYMENTS, counts), (BUDGETS, allowed)):
            if self.stored(collection, "probe").get("status") != (status := {"observedGeneration": 1, **fields}):
                self.change(collection, "probe", "status", to=status)


class DrainInvariants(RolloutInvariants):
    """What a drain adds to the invariants of a rollout."""

    _harness: DrainSimulation

    def after_write(self, actor: str) -> None:
        super().after_write(actor)
        harness = self._harness
        self.require(harness.healthy >= harness.replicas - 1, "the PodDisruptionBudget is violated")
        self.require(all(map(harness.is_cordoned, harness.cordoned)), "a foreign cordon is removed")
        for upgrade in harness.upgrades():
            status = upgrade.get("status", {})
            if status.get("managerDrain", {}).get("state", "Settled") != "Settled":
                is_reserved = any(item.child_uid == upgrade["metadata"]["uid"] for item in self._ledger.reservations)
                self.require(is_reserved, f"{upgrade['metadata']['name']} drains without a reservation")

    def before_mutation(self, device: str, stages: set[str]) -> None:
        super().before_mutation(device, stages)
        self.require(not self._harness.pods(device), f"{device} is changed while it has Pods")
        self.require(self._harness.is_cordoned(device), f"{device} is changed without a cordon")

    def at_the_end(self) -> None:
        super().at_the_end()
        harness = self._harness
        for name in harness.switches.keys() - set(self.held):
            self.require(harness.is_cordoned(name) == (name in harness.cordoned), f"{name} stays cordoned")
            self.require(CORDON_OWNER not in harness.node(name)["metadata"]["annotations"], f"{name} stays annotated")
            self.require(not any(pod["metadata"].get("finalizers") for pod in harness.pods(name)), "a finalizer stays")


def two_pods(**settings: Any) -> DrainSimulation:
    """One device with two Pods, and a server that can take them."""
    return DrainSimulation(1, ("edge-1", "edge-1", SPARE), **settings)


DRAINS = (
    Scenario("two_pods", two_pods, "Succeeded", ("Succeeded",)),
    Scenario(
        "foreign_cordon",
        lambda: DrainSimulation(1, ("edge-1", SPARE), cordoned=("edge-1",)),
        "Succeeded",
        ("Succeeded",),
    ),
    Scenario("device_to_device", lambda: DrainSimulation(2, ("edge-1", "edge-2")), "Succeeded", ("Succeeded",) * 2),
    Scenario(
        "prepare_and_activate",
        lambda: DrainSimulation(1, ("edge-1", SPARE), strategy="PrepareOnly", decides=True),
        "Succeeded",
        ("Prepared", "Succeeded"),
    ),
)
