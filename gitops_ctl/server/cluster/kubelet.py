"""A simulated kubelet for a handful of Nodes, which runs as a task of the supervisor.

It reports the Nodes that carry kwok's annotation as Ready and their Pods as Running, completes the Pods of Jobs and
finishes deletions. No container runs. Small systems use it in place of kwok, which has to be compiled.
"""

import asyncio
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from ipaddress import IPv4Network
from typing import Final

from gitops_ctl.core.errors import Conflict, GitopsError
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import format_micro_time, to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NODE, POD
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.server.cluster.kwok import is_simulated_node

_LEASES: Final = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
_MANAGER: Final = "simulated-kubelet"
_HEARTBEAT_S: Final = 10.0
_LEASE_S: Final = 40
_MARKED_NOT_READY: Final = {"ContainersReady": "True", "Ready": "False"}
"""The conditions that Kubernetes gives the Pods of a Node that missed its heartbeats, as in an outage."""


class SimulatedKubelet:
    """Reports simulated Nodes as Ready and their Pods as Running or completed, without running any container."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._nodes: Informer[JsonObject] = Informer(
            client, NODE, trim=lambda node: node if is_simulated_node(node) else {}
        )
        self._pods: Informer[JsonObject] = Informer(client, POD, trim=lambda pod: pod)
        self._changed = asyncio.Event()
        self._renewed_s: dict[str, float] = {}
        self._addresses = IPv4Network("10.244.0.0/16").hosts()

    async def run(self) -> None:
        """Watch Nodes and Pods, and update the simulated ones after each change and heartbeat, until cancelled."""
        async with asyncio.TaskGroup() as tasks:
            for informer in (self._nodes, self._pods):
                informer.add_handler(lambda _: self._changed.set())
                tasks.create_task(informer.run())
            while True:
                with suppress(TimeoutError):
                    await asyncio.wait_for(self._changed.wait(), _HEARTBEAT_S)
                self._changed.clear()
                await self._reconcile()

    async def _reconcile(self) -> None:
        nodes = {key.name: node for key, node in self._nodes.cache.items() if is_simulated_node(node)}
        for name, node in nodes.items():
            with _logging_errors():
                await self._reconcile_node(name, node)
        for key, pod in list(self._pods.cache.items()):
            if get_str(pod, "spec", "nodeName") in nodes:
                with _logging_errors():
                    await self._reconcile_pod(key, pod)

    async def _reconcile_node(self, name: str, node: JsonObject) -> None:
        clock = self._client.clock
        if name not in self._renewed_s or clock.boot_s() - self._renewed_s[name] >= _HEARTBEAT_S:
            renewed = format_micro_time(clock.wall())
            spec: JsonObject = {"holderIdentity": name, "leaseDurationSeconds": _LEASE_S, "renewTime": renewed}
            lease: JsonObject = {
                "apiVersion": "coordination.k8s.io/v1",
                "kind": "Lease",
                "metadata": {"name": name},
                "spec": spec,
            }
            await self._client.apply(f"{_LEASES}/{name}", lease, manager=_MANAGER, force=True)
            self._renewed_s[name] = clock.boot_s()
        if _get_conditions(node).get("Ready") != "True":
            await self._patch_status(NODE.path(name=name), node, _build_node_status(to_rfc3339(clock.wall())))

    async def _reconcile_pod(self, key: NamespacedName, pod: JsonObject) -> None:
        path = POD.path(key.namespace, key.name)
        metadata = get_object(pod, "metadata")
        phase = get_str(pod, "status", "phase")
        now = to_rfc3339(self._client.clock.wall())
        is_job = any(get_str(owner, "kind") == "Job" for owner in get_objects(metadata, "ownerReferences"))
        if is_terminating(pod):
            if metadata.get("deletionGracePeriodSeconds"):
                await self._client.create(f"{path}/eviction", _build_eviction(key, get_str(metadata, "uid")))
        elif phase == "Pending":
            await self._patch_status(path, pod, _build_running_status(pod, str(next(self._addresses)), now))
        elif phase == "Running" and is_job:
            await self._patch_status(path, pod, _build_completed_status(pod, now))
        elif phase == "Running" and _get_conditions(pod).items() >= _MARKED_NOT_READY.items():
            await self._patch_status(path, pod, _build_running_status(pod, get_str(pod, "status", "podIP"), now))

    async def _patch_status(self, path: str, current: JsonObject, status: JsonObject) -> None:
        version = get_str(current, "metadata", "resourceVersion")
        patch: JsonObject = {"metadata": {"resourceVersion": version}, "status": status}
        await self._client.patch_merge(path, patch, manager=_MANAGER, subresource="status")


def _get_conditions(obj: JsonObject) -> dict[str, str]:
    return {get_str(item, "type"): get_str(item, "status") for item in get_objects(obj, "status", "conditions")}


def _build_eviction(key: NamespacedName, uid: str) -> JsonObject:
    """Build an Eviction that ends a terminating Pod's grace period, which `KubeClient.delete` cannot do."""
    return {
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"name": key.name, "namespace": key.namespace},
        "deleteOptions": {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}},
    }


def _build_node_status(now: str) -> JsonObject:
    states = {"Ready": "True", "MemoryPressure": "False", "DiskPressure": "False", "PIDPressure": "False"}
    times = {"lastHeartbeatTime": now, "lastTransitionTime": now}
    return {
        "conditions": [
            {"type": name, "status": state, "reason": "Simulated", **times} for name, state in states.items()
        ],
        "nodeInfo": {"kubeletVersion": "simulated", "operatingSystem": "linux"},
    }


def _build_running_status(pod: JsonObject, address: str, now: str) -> JsonObject:
    gates = [get_str(gate, "conditionType") for gate in get_objects(pod, "spec", "readinessGates")]
    conditions = ("PodScheduled", "Initialized", "ContainersReady", "Ready", *gates)
    return {
        "phase": "Running",
        "startTime": now,
        "podIP": address,
        "podIPs": [{"ip": address}],
        "conditions": [{"type": name, "status": "True", "lastTransitionTime": now} for name in conditions],
        "containerStatuses": _build_container_statuses(pod, {"running": {"startedAt": now}}),
    }


def _build_completed_status(pod: JsonObject, now: str) -> JsonObject:
    terminated: JsonObject = {"exitCode": 0, "reason": "Completed", "startedAt": now, "finishedAt": now}
    return {"phase": "Succeeded", "containerStatuses": _build_container_statuses(pod, {"terminated": terminated})}


def _build_container_statuses(pod: JsonObject, state: JsonObject) -> list[JsonObject]:
    common: JsonObject = {"ready": "running" in state, "restartCount": 0, "state": state}
    return [{"name": item["name"], "image": item["image"], **common} for item in get_objects(pod, "spec", "containers")]


@contextmanager
def _logging_errors() -> Iterator[None]:
    """Suppress a failed write, which is retried at the next change or heartbeat. Print it unless it is a conflict."""
    try:
        yield
    except Conflict:
        pass  # the newer object is on its way
    except GitopsError as error:
        print(error.message, file=sys.stderr, flush=True)
