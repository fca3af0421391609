"""Uncached reads and conditional writes of a device's Node and the Pods on it, for a drain.

Pods are evicted, never deleted directly.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final
from urllib.parse import quote

from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_list, get_object, get_str
from gitops_ctl.devices.model.placement import accepts_pod
from gitops_ctl.devices.model.policy.model import WorkloadDrain
from gitops_ctl.devices.upgrades.drain.eligibility import DrainCandidate, check_recovered, get_controller, select_pod
from gitops_ctl.devices.upgrades.drain.model import CORDON_OWNER, FINALIZER, SESSION, format_name
from gitops_ctl.devices.upgrades.evaluate.preconditions import is_active_pod
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.dependencies import list_node_pods
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NODE
from gitops_ctl.kube.retry import with_preconditions

RBAC_HINT: Final = "list the Pod's namespace in the chart value managedTopology.drainNamespaces"


@dataclass(frozen=True, slots=True)
class NodeWorkloads:
    """Reads and cordons the Node of one rollout target, and checks, protects and evicts the Pods on it."""

    client: KubeClient
    target: FrozenTarget

    async def read_node(self) -> JsonObject | None:
        """Read the target's Node, or return None if it was deleted or recreated since the plan was frozen."""
        return await self._find(NODE.path(name=self.target.node_name), self.target.node_uid)

    async def read_pod(self, record: JsonObject) -> JsonObject | None:
        """Read the Pod that an entry of the drain's status names, or return None if it was deleted or recreated."""
        return await self._find(_build_pod_path(record), get_str(record, "uid"))

    async def list_pods(self) -> list[JsonObject]:
        """List the running and terminating Pods on the Node, sorted by namespace and name."""
        pods = filter(is_active_pod, await list_node_pods(self.client, self.target.node_name))
        return sorted(pods, key=lambda pod: format_name(get_object(pod, "metadata")))

    async def select_all(self, limits: WorkloadDrain) -> list[JsonObject] | str:
        """Return an entry for the drain's status per active Pod on the Node, or the first reason not to drain it."""
        pods = await self.list_pods()
        records = []
        if len(pods) > limits.max_pods:
            return (
                f"Node {self.target.node_name} has {len(pods)} Pods, but workloads.drain.maxPods is {limits.max_pods}"
            )
        for pod in pods:
            record = await self.select(pod, limits)
            if isinstance(record, str):
                return record
            records.append(record)
        return records

    async def select(self, pod: JsonObject, limits: WorkloadDrain) -> JsonObject | str:
        """Return a Pod's entry for the drain's status, or a message that says why it cannot be evicted now."""
        namespace = get_str(pod, "metadata", "namespace")
        name = f"Pod {format_name(get_object(pod, 'metadata'))}"
        if namespace not in limits.allowed_namespaces:
            return f"{name} is outside workloads.drain.namespaces"
        try:
            budgets = await self.client.list_all(f"/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets")
            record = select_pod(DrainCandidate(pod, await self._read_owners(pod), budgets.items), limits)
        except Forbidden as error:
            return f"{name} cannot be checked: {error.message}; {RBAC_HINT}"
        if isinstance(record, str):
            return f"{name} {record}"
        if not await self._has_other_node(get_object(pod, "spec")):
            return f"{name} has no other ready Node that matches its node selector, node affinity and tolerations"
        return record

    async def find_unrecovered(self, records: Iterable[JsonObject]) -> str:
        """Describe the first workload that lost a Pod and is not back, or return "". A deleted one counts as back."""
        owners = (
            get_object(item, "workloadController") or get_object(item, "controller")
            for item in records
            if "deletionObservedAt" in item
        )
        for uid, owner in {get_str(item, "uid"): item for item in owners}.items():
            obj = await self._find(_build_owner_path(get_str(owner, "namespace"), owner), uid)
            if obj is not None and (problem := check_recovered(obj)):
                return problem
        return ""

    async def cordon(self, node: JsonObject, token: str) -> None:
        """Cordon the Node and annotate it with the drain's `token` in one write. A cordoned Node is left unchanged."""
        if not get_bool(node, "spec", "unschedulable"):
            await self._patch_cordon(node, token)

    async def uncordon(self, token: str) -> None:
        """Remove the Node's cordon if the drain with this `token` set it."""
        node = await self.read_node()
        if node is not None and get_str(node, "metadata", "annotations", CORDON_OWNER) == token:
            await self._patch_cordon(node, None)

    async def set_protection(self, pod: JsonObject, token: str | None) -> None:
        """Add the drain's finalizer to the Pod, and an annotation with its `token`. If that is None, remove both."""
        metadata = get_object(pod, "metadata")
        finalizers: list[JsonValue] = [name for name in get_list(metadata, "finalizers") if name != FINALIZER]
        change: JsonObject = {
            "annotations": {SESSION: token},
            "finalizers": [*finalizers, *([FINALIZER] if token else [])],
        }
        body = with_preconditions(pod, {"metadata": change})
        await self.client.patch_merge(_build_pod_path(metadata), body, manager=FIELD_MANAGER)

    async def evict(self, pod: JsonObject, *, grace_s: int) -> None:
        """Evict this version of the Pod, so that a late request fails once a recovery has removed the finalizer.

        Raises:
            RateLimited: the PodDisruptionBudget denies the eviction.
        """
        metadata = get_object(pod, "metadata")
        eviction: JsonObject = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {name: metadata[name] for name in ("namespace", "name")},
            "deleteOptions": {
                "gracePeriodSeconds": grace_s,
                "preconditions": {name: metadata[name] for name in ("uid", "resourceVersion")},
            },
        }
        await self.client.create(f"{_build_pod_path(metadata)}/eviction", eviction)

    async def _patch_cordon(self, node: JsonObject, token: str | None) -> None:
        change: JsonObject = {
            "metadata": {"annotations": {CORDON_OWNER: token}},
            "spec": {"unschedulable": True if token else None},
        }
        path = NODE.path(name=self.target.node_name)
        await self.client.patch_merge(path, with_preconditions(node, change), manager=FIELD_MANAGER)

    async def _read_owners(self, pod: JsonObject) -> list[JsonObject]:
        chain = [pod]
        for kind in ("ReplicaSet", "Deployment"):
            reference = get_controller(chain[-1])
            if (get_str(reference, "apiVersion"), get_str(reference, "kind")) != ("apps/v1", kind):
                break
            path = _build_owner_path(get_str(pod, "metadata", "namespace"), reference)
            if (owner := await self._find(path, get_str(reference, "uid"))) is None:
                break
            chain.append(owner)
        return chain[1:]

    async def _has_other_node(self, spec: JsonObject) -> bool:
        selector = ",".join(f"{key}={value}" for key, value in get_object(spec, "nodeSelector").items())
        async for page in self.client.list_pages("/api/v1/nodes", label_selector=selector):
            others = (node for node in page.items if get_str(node, "metadata", "name") != self.target.node_name)
            if any(accepts_pod(node, spec) for node in others):
                return True
        return False

    async def _find(self, path: str, uid: str) -> JsonObject | None:
        obj = await self.client.find(path)
        return obj if obj is not None and get_str(obj, "metadata", "uid") == uid else None


def _build_pod_path(named: JsonObject) -> str:
    return f"/api/v1/namespaces/{get_str(named, 'namespace')}/pods/{quote(get_str(named, 'name'))}"


def _build_owner_path(namespace: str, reference: JsonObject) -> str:
    plural = f"{get_str(reference, 'kind').lower()}s"
    return f"/apis/apps/v1/namespaces/{namespace}/{plural}/{quote(get_str(reference, 'name'))}"
