"""GPU Nodes, a source and a queue, and changes to them without a commit. It works with the fake and the real Kueue."""

import json
import random
import re
from collections.abc import Awaitable, Callable
from typing import Any

from gitops_ctl.clusters.scheduling.importing.documents import POOL_LABELS
from gitops_ctl.clusters.scheduling.validation.queues import build_initial_apply, move_requests_to_annotations
from gitops_ctl.kube.client import KubeClient
from tests.doubles.kueue_objects import assigned_hosts, condition
from tests.support.clusters.scheduling.harness import (
    FLAVORS,
    NODES,
    PROFILE,
    QUEUES,
    RACK,
    REGION,
    SOURCES,
    WORKLOADS,
    ZONE,
    ZONED,
    path_of,
)
from tests.support.clusters.scheduling.kueue import API_VERSION, local_queue, reason, topology, workload

SIZE = {"cpu": "63500m", "memory": "512Gi", "nvidia.com/gpu": "8", "rdma/hca": "4", "hugepages-1Gi": "0", "pods": "110"}
WHOLE_NODE = {"cpu": "16", "memory": "64Gi", "nvidia.com/gpu": "8"}
NVIDIA = {"nvidia.com/gpu.present": "true", "nvidia.com/gpu.count": "8", "nvidia.com/gpu.product": "NVIDIA-H100"}
EPYC = "general.feature.gpustack.ai/amd-25"
H100 = "acceleratable.feature.gpustack.ai/nvidia-h100"
ACCELERATABLE = "feature.gpustack.ai/acceleratable"
CREDITS = "credits.gpustack.ai/nvidia"
SYSTEM = {"kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
_SELECTOR = {"gpustack.ai/managed": "true", EPYC: "true", H100: "true", f"{H100}.count": "8"}
GPUSTACK = {**_SELECTOR, f"{EPYC}.count": "64", ACCELERATABLE: "true"}
RELEASED_FLAVOR = f"gpustack--amd-25--nvidia-h100-linux-amd64-8d-{ZONED}"
PLACE = {REGION: "north", ZONE: "a"}
HEADS = {"example.net/pool": "heads"}
READY = "True/Ready"
WAITING = "False/AwaitingDrainApproval"


class GpuHall:
    """Acts as the kubelets, the Sync and the users of one cluster."""

    def __init__(self, admin: KubeClient) -> None:
        self.admin = admin

    async def put(self, obj: Any, *, manager: str = "gitops-ctl") -> None:
        await self.admin.apply(path_of(obj), obj, manager=manager, force=True)

    async def get(self, path: str) -> Any:
        return await self.admin.find(path) or {}

    async def add_nodes(self, *names: str, labels: dict[str, str], size: dict[str, str] = SIZE) -> None:
        status: Any = {"capacity": size, "allocatable": size, "conditions": [{"type": "Ready", "status": "True"}]}
        for name in names:
            everything = {**SYSTEM, "kubernetes.io/hostname": name, "example.net/hall": "7", **labels}
            metadata = {"name": name, "labels": everything, "annotations": {"example.net/made-by": "tests"}}
            await self.put({"apiVersion": "v1", "kind": "Node", "metadata": metadata}, manager="kubelet")
            await self.admin.patch_merge(f"{NODES}/{name}", {"status": status}, subresource="status")
            await self.taint(name)

    async def label(self, node: str, labels: Any) -> None:
        await self.admin.patch_merge(f"{NODES}/{node}", {"metadata": {"labels": labels}})

    async def taint(self, node: str, *keys: str) -> None:
        taints = [{"key": key, "value": "true", "effect": "NoSchedule"} for key in keys]
        await self.admin.patch_merge(f"{NODES}/{node}", {"spec": {"taints": taints or None}})

    async def put_source(self, *levels: str, from_snapshot: bool = False, detects: bool = True) -> None:
        reference = {"namespace": "gpustack-system", "name": "hall"}
        kind: Any = {"nodeLabels": {}}
        if from_snapshot:
            kind = {"configMap": {"configMapRef": reference, "key": "snapshot", "maxStaleness": "5s"}}
        spec = {
            "nodeSelector": {"matchLabels": {"example.net/hall": "7"}},
            "levels": list(levels),
            "detectHardware": detects,
            **kind,
        }
        await self.put(
            {
                "apiVersion": "worker.gpustack.ai/v1alpha1",
                "kind": "TopologySource",
                "metadata": {"name": "hall"},
                "spec": spec,
            }
        )

    async def put_snapshot(self, nodes: Any, revision: str = "one") -> None:
        text = json.dumps({"apiVersion": "topology.gpustack.ai/v1alpha1", "revision": revision, "nodes": nodes})
        metadata = {"name": "hall", "namespace": "gpustack-system"}
        await self.put({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"snapshot": text}})

    async def put_queue(self, name: str = "gpu", *, pool: str = "", **spec: Any) -> None:
        """Apply a queue: for CPUs if that is its name, and else for GPUs. `pool` is a label that its Nodes need, or `all`."""
        labels = {"resource.gpustack.ai/type": "instancetypes", ACCELERATABLE: str(name != "cpu").lower()}
        if pool == "all":
            labels = dict(POOL_LABELS["all"])
        elif pool:
            labels[pool] = "true"
        queue: Any = {
            "apiVersion": API_VERSION,
            "kind": "ClusterQueue",
            "metadata": {"name": name, "labels": labels},
            "spec": {"namespaceSelector": {}, **spec},
        }
        if not await self.get(path_of(queue)):
            await self.put(build_initial_apply(queue), manager="gitops-ctl-scheduling")
        await self.put(move_requests_to_annotations(queue))
        await self.put({**local_queue(name, name), "metadata": {"name": name, "namespace": "team"}})

    async def annotate(self, key: str, value: str | None, queue: str = "gpu") -> None:
        await self.admin.patch_merge(
            f"{QUEUES}/{queue}", {"metadata": {"annotations": {f"gitops-ctl.dev/{key}": value}}}
        )

    async def consent(self, queue: str = "gpu") -> str:
        """Give the consent that the queue asks for, and return its digest."""
        await self.until_queue(WAITING, queue)
        (digest,) = re.findall(r"consent drain (\S+)", await self.get_message(queue))
        await self.annotate("allow-drain", digest, queue)
        return str(digest)

    async def put_released_objects(self, *nodes: str) -> None:
        """Write Nodes, a flavor and a queue as fb13d45f left them: only credits are covered, and any taint is tolerated."""
        await self.add_nodes(*nodes, labels={**GPUSTACK, **PLACE, PROFILE: ZONED})
        await self.put_source(REGION, ZONE, detects=False)
        await self.put(topology(f"gpustack-{ZONED}", REGION, ZONE))

        selector = {**SYSTEM, **_SELECTOR, PROFILE: ZONED}
        labels = {
            **selector,
            ACCELERATABLE: "true",
            f"{H100}.capacity": str(8 * len(nodes)),
            "resource.gpustack.ai/type": "nodes",
        }
        del labels["gpustack.ai/managed"]
        spec = {"nodeLabels": selector, "tolerations": [{"operator": "Exists"}], "topologyName": f"gpustack-{ZONED}"}
        await self.put(
            {
                "apiVersion": API_VERSION,
                "kind": "ResourceFlavor",
                "metadata": {"name": RELEASED_FLAVOR, "labels": labels},
                "spec": spec,
            }
        )

        await self.put_queue(pool=EPYC)
        quota = {"name": CREDITS, "nominalQuota": str(12_800_000 * len(nodes))}
        group = {"coveredResources": [CREDITS], "flavors": [{"name": RELEASED_FLAVOR, "resources": [quota]}]}
        marks = {"topology.gpustack.ai/tas-queue": "true", "topology.gpustack.ai/applied-stop-policy": "None"}
        queue = {
            "apiVersion": API_VERSION,
            "kind": "ClusterQueue",
            "metadata": {"name": "gpu", "annotations": marks},
            "spec": {"stopPolicy": "None", "resourceGroups": [group]},
        }
        await self.put(queue, manager="gitops-ctl-scheduling")
        for node in nodes:
            # The Kueue of the tests has no transformations, so jobs ask for credits themselves.
            await self.admin.patch_merge(
                f"{NODES}/{node}", {"status": {"allocatable": {CREDITS: "12800000"}}}, subresource="status"
            )

    async def submit(
        self, name: str, *, pods: int = 1, level: str = ZONE, queue: str = "gpu", requests: dict[str, str] = WHOLE_NODE
    ) -> None:
        await self.admin.create(WORKLOADS, workload(name, queue, count=pods, required=level, **requests))

    async def run(self, name: str, **job: Any) -> set[str]:
        """Submit a job, and return its Nodes once it is admitted and counted."""
        await self.submit(name, **job)
        await self.until_job(name, "Admitted", "True/Admitted")
        await self.until(f"{QUEUES}/{job.get('queue', 'gpu')}", lambda obj: obj["status"].get("admittedWorkloads"))
        return set(
            assigned_hosts((await self.get(f"{WORKLOADS}/{name}"))["status"]["admission"]["podSetAssignments"][0])
        )

    async def add_mixed_pool(self) -> None:
        """Add two GPU Nodes and one for heads, with the queue that an import writes for them."""
        await self.add_nodes("n1", "n2", labels={**NVIDIA, **PLACE})
        await self.add_nodes("head", labels={**PLACE, **HEADS}, size={"cpu": "16", "memory": "64Gi", "pods": "9"})
        await self.put_source(REGION, ZONE)
        await self.put_queue(pool="all")

    async def run_with_head(self, name: str) -> list[set[str]]:
        """Submit a head for the CPU Node with two workers for GPUs, and return the Nodes of each once it is admitted."""
        job = workload(name, "gpu", count=2, required=ZONE, **WHOLE_NODE)
        (head,) = workload(name, "gpu", required=ZONE, cpu="2")["spec"]["podSets"]
        head["template"]["spec"]["nodeSelector"] = HEADS
        job["spec"]["podSets"].insert(0, {**head, "name": "head"})
        await self.admin.create(WORKLOADS, job)
        await self.until_job(name, "Admitted", "True/Admitted")
        admission = (await self.get(f"{WORKLOADS}/{name}"))["status"]["admission"]
        return [set(assigned_hosts(pods)) for pods in admission["podSetAssignments"]]

    async def list_evicted(self) -> list[str]:
        """Return the jobs that were ever evicted. The condition stays, as False, after a new admission."""
        jobs: Any = (await self.admin.list_all(WORKLOADS)).items
        return sorted(obj["metadata"]["name"] for obj in jobs if condition(obj, "Evicted"))

    async def get_quotas(self, queue: str = "gpu") -> dict[str, dict[str, str]]:
        (group,) = (await self.get(f"{QUEUES}/{queue}"))["spec"]["resourceGroups"]
        return {
            each["name"]: {item["name"]: item["nominalQuota"] for item in each["resources"]}
            for each in group["flavors"]
        }

    async def get_tolerations(self) -> Any:
        (flavor,) = await self.get_quotas()
        return (await self.get(f"{FLAVORS}/{flavor}"))["spec"].get("tolerations")

    async def get_message(self, queue: str = "gpu") -> str:
        conditions = (await self.get(f"{QUEUES}/{queue}"))["status"]["conditions"]
        return next(str(each["message"]) for each in conditions if each["type"] == "TopologyReady")

    async def until(self, path: str, holds: Callable[[Any], Any]) -> None:
        clock = self.admin.clock
        end_s = clock.boot_s() + 150
        while not holds(obj := await self.get(path)):
            assert clock.boot_s() < end_s, (path, obj.get("status"), (await self.get(f"{QUEUES}/gpu")).get("status"))
            await clock.sleep(0.5)

    async def until_queue(self, state: str, queue: str = "gpu") -> None:
        await self.until(
            f"{QUEUES}/{queue}", lambda obj: (reason(obj, "TopologyReady"), reason(obj, "Active")) == (state, READY)
        )

    async def until_source(self, state: str) -> None:
        await self.until(f"{SOURCES}/hall", lambda obj: reason(obj, "Ready") == state)

    async def until_job(self, name: str, kind: str, state: str) -> None:
        await self.until(f"{WORKLOADS}/{name}", lambda obj: reason(obj, kind) == state)


class RandomChanges:
    """Changes labels, Nodes and the snapshot, and restarts the manager.

    It never deletes a `busy` Node, because Kueue itself evicts a job that lost a Node and finds no other.
    """

    def __init__(
        self,
        hall: GpuHall,
        *,
        seed: int,
        nodes: set[str],
        busy: set[str],
        hardware: dict[str, str],
        restart: Callable[[], Awaitable[None]],
    ) -> None:
        self._hall = hall
        self._random = random.Random(seed)
        self._nodes = set(nodes)
        self._busy = busy
        self._hardware = hardware
        self._restart = restart

    async def run(self, *, rounds: int, pauses_s: tuple[float, ...]) -> None:
        """Make each kind of change once per round, in random order."""
        changes = [
            self._change_level,
            self._change_hardware,
            self._delete_node,
            self._add_node,
            self._change_snapshot,
            self._break_snapshot,
            self._restart,
        ]
        for _ in range(rounds):
            for change in self._random.sample(changes, len(changes)):
                await change()
                await self._hall.admin.clock.sleep(self._random.choice(pauses_s))

    def _pick_nodes(self) -> list[str]:
        return self._random.sample(sorted(self._nodes), self._random.choice((1, 1, 2, len(self._nodes))))

    async def _change_level(self) -> None:
        key = self._random.choice((REGION, ZONE, RACK, PROFILE, "example.net/hall"))
        value = self._random.choice((None, None, "no-topology", "7"))
        for node in self._pick_nodes():
            await self._hall.label(node, {key: value})

    async def _change_hardware(self) -> None:
        key = self._random.choice(sorted(self._hardware))
        labels = self._random.choice(({key: None}, {key: "4"}, dict.fromkeys(self._hardware), self._hardware))
        for node in self._pick_nodes():
            await self._hall.label(node, labels)

    async def _delete_node(self) -> None:
        if idle := sorted(self._nodes - self._busy):
            node = self._random.choice(idle)
            self._nodes.remove(node)
            await self._hall.admin.delete(f"{NODES}/{node}")

    async def _add_node(self) -> None:
        node = f"new-{self._random.getrandbits(32)}"
        self._nodes.add(node)
        await self._hall.add_nodes(node, labels=self._hardware)

    async def _change_snapshot(self) -> None:
        places = ({REGION: "north"}, PLACE, {**PLACE, ZONE: "b"}, {**PLACE, RACK: "r1"})
        nodes = {node: self._random.choice(places) for node in self._pick_nodes()}
        await self._hall.put_snapshot(nodes, revision=f"r{self._random.getrandbits(32)}")

    async def _break_snapshot(self) -> None:
        await self._hall.put_snapshot(self._random.choice((None, "text", {"unknown": PLACE})), revision="broken")
        if self._random.random() < 0.3:
            await self._hall.admin.delete("/api/v1/namespaces/gpustack-system/configmaps/hall")
