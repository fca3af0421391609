"""The world of `gitops-ctl demo topology`: four simulated Nodes, real Node Feature Discovery, real Kueue, a Git server and the manager.

Nothing runs on the Nodes, so two parts are played here: what describes the CPU of a Node, and what runs Workloads and stops those that
Kueue evicts.
"""

import asyncio
import sys
from contextlib import suppress
from datetime import datetime
from typing import Final

import yaml

from gitops_ctl.cli.demo.repository import Repository, on_git_server
from gitops_ctl.cli.demo.stage import DEMO_MANAGER, Cluster, Stage
from gitops_ctl.cli.demo.topology.repository import (
    NODES,
    TEAM,
    write_hall,
)
from gitops_ctl.cli.demo.world import World
from gitops_ctl.cli.topology.world import SOURCES, kueue_path
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import Condition, is_true, merge_conditions
from gitops_ctl.core.errors import Conflict, NotFound, TerminalError, TransientError
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, int_at, object_at, objects_at, text_at
from gitops_ctl.kube.mapper import Mapper
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.local.controlplane import Options
from gitops_ctl.local.kueue import KUEUE_CRDS, find_kueue, kueue_process
from gitops_ctl.local.nfd import NFD_CRDS, NFD_NAMESPACE, find_nfd, nfd_process
from gitops_ctl.local.progress import progress_for
from gitops_ctl.local.published import Published, published_files
from gitops_ctl.scheduling.nodefeature import NODE_FEATURE_API_VERSION, NODE_NAME
from gitops_ctl.scheduling.topology import KUEUE_API_VERSION

QUEUE: Final = "epyc"
TRAINING: Final = "training"
_POLL_S: Final = 0.1
_ROUND_S: Final = 0.5
_SERVED_S: Final = 60.0
_CPU: Final = {"vendor_id": "AMD", "family": "23", "id": "49"}
_ROOM: Final = {"cpu": "96", "memory": "512Gi", "pods": "110"}


class TopologyWorld(World):
    """`runner` plays what runs Workloads."""

    kinds = "toposrc,topologies,resourceflavors,clusterqueues,workloads"
    collections = (SOURCES, kueue_path("clusterqueues"), kueue_path("workloads"))

    def __init__(self, stage: Stage, cluster: Cluster, repository: Repository) -> None:
        super().__init__(stage, cluster, repository)
        self.runner = WorkloadRunner(cluster.client)
        stage.stack.push_async_callback(self.runner.stop)

    async def queue(self) -> JsonObject:
        return await self.client.find(kueue_path(f"clusterqueues/{QUEUE}")) or EMPTY

    async def workload(self, name: str) -> JsonObject:
        return await self.client.find(kueue_path(f"namespaces/{TRAINING}/workloads/{name}")) or EMPTY


class WorkloadRunner:
    """Stands for what runs Workloads: it stops those that Kueue evicts, which gives their quota back."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._working: asyncio.Task[None] | None = None

    def start(self) -> None:
        """Begin; before that an eviction waits, as it does for Pods that take their time to end."""
        self._working = asyncio.create_task(self._work(), name="run workloads")

    async def stop(self) -> None:
        """End; nothing happens when it was never begun."""
        if self._working is not None:
            self._working.cancel()
            with suppress(asyncio.CancelledError):
                await self._working
        self._working = None

    async def _work(self) -> None:
        clock = self._client.clock
        while True:
            for tree in (await self._client.list_all(kueue_path("workloads"))).items:
                stopped = stopped_workload(tree, now=clock.wall())
                namespace, name = (text_at(tree, "metadata", member) for member in ("namespace", "name"))
                if stopped is not None:
                    # Kueue writes the same status: the next round sees what it wrote.
                    with suppress(Conflict, NotFound, TransientError):
                        path = kueue_path(f"namespaces/{namespace}/workloads/{name}")
                        await self._client.replace(path, stopped, subresource="status")
            await clock.sleep(_ROUND_S)


def stopped_workload(tree: JsonObject, *, now: datetime) -> JsonObject | None:
    """The Workload once its Pods have ended; None when nothing evicts it, or its reservation is gone already."""
    status = object_at(tree, "status")
    if not is_true(status, "Evicted") or "admission" not in status:
        return None
    gone = (
        Condition("QuotaReserved", "False", "Pending", "its Pods have ended"),
        Condition("Admitted", "False", "NoReservation", "its Pods have ended"),
    )
    ours = merge_conditions(status, wanted=gone, generation=int_at(tree, "metadata", "generation"), now=now)
    others = [one for one in objects_at(status, "conditions") if text_at(one, "type") not in {one.type for one in gone}]
    left = {name: value for name, value in status.items() if name != "admission"}
    return {
        **tree,
        "apiVersion": KUEUE_API_VERSION,
        "kind": "Workload",
        "status": {**left, "conditions": [*others, *ours]},
    }


async def topology_world(stage: Stage) -> TopologyWorld:
    """Start everything, with the hall signed and pushed."""
    with progress_for(sys.stderr) as progress:
        nfd, kueue = await find_nfd(progress=progress), await find_kueue(progress=progress)
    cluster = await stage.cluster("system", Options(nodes=len(NODES), node_names=NODES, durable=False), manager=True)
    await _install_peers(cluster)
    logs = cluster.folder.logs
    await stage.spawn(nfd_process(nfd, kubeconfig=cluster.kubeconfig, node=NODES[0], log=logs / "nfd-master.log"))
    await stage.spawn(kueue_process(kueue, kubeconfig=cluster.kubeconfig, log=logs / "kueue.log"))
    await _describe_nodes(cluster.client)
    repository = on_git_server(stage, TEAM, name=TEAM.name)
    write_hall(repository)
    await repository.publish("Say where the Nodes of hall 7 stand, and who may use them", cluster)
    stage.say(f"control plane: {cluster}, {len(NODES)} simulated Nodes")
    stage.say(f"Node Feature Discovery {NFD_CRDS.version}: nfd-master; what it would see of a CPU is written by hand")
    stage.say(f"Kueue {KUEUE_CRDS.version}: its scheduler and its topologies, without Jobs")
    stage.say("manager: runs with its own account and its shipped rights")
    stage.say(f"Git server: {repository.url}")
    return TopologyWorld(stage, cluster, repository)


async def _install_peers(cluster: Cluster) -> None:
    """The definitions of Kueue and NFD, and the namespace of NFD; the programs end at once when a kind is not served."""
    definitions = [tree for published in (KUEUE_CRDS, NFD_CRDS) for tree in await _trees(published)]
    namespace: JsonObject = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NFD_NAMESPACE}}
    await cluster.apply((*definitions, namespace))
    kinds = {
        GroupVersionKind(
            text_at(tree, "spec", "group"), text_at(version, "name"), text_at(tree, "spec", "names", "kind")
        )
        for tree in definitions
        for version in objects_at(tree, "spec", "versions")
    }
    await _until_discovered(cluster.client, kinds)


async def _until_discovered(client: KubeClient, kinds: set[GroupVersionKind]) -> None:
    """Wait until both forms of discovery name the kinds: a path that answers is not enough for a program that asks them."""
    deadline_s = client.clock.boot_s() + _SERVED_S
    versions = {(kind.group, kind.version) for kind in kinds}
    while True:
        missing = kinds - (await Mapper(client).all()).resources.keys()
        for group, version in () if missing else versions:
            plain = await client.find(f"/apis/{group}/{version}") or EMPTY
            named = {text_at(item, "kind") for item in objects_at(plain, "resources")}
            missing |= {
                kind for kind in kinds if (kind.group, kind.version) == (group, version) and kind.kind not in named
            }
        if not missing:
            return
        if client.clock.boot_s() > deadline_s:
            names = ", ".join(sorted(f"{kind.kind}.{kind.group}" for kind in missing))
            raise TerminalError(f"the server does not announce {names}", code=ErrorCode.LOCAL_SYSTEM)
        await client.clock.sleep(_POLL_S)


async def _trees(published: Published) -> list[JsonObject]:
    files = (await published_files(published)).values()
    return [
        tree
        for file in files
        for tree in yaml.load_all(file.read_bytes(), Loader=yaml.CSafeLoader)
        if isinstance(tree, dict)
    ]


async def _describe_nodes(client: KubeClient) -> None:
    """What nfd-worker sees on a machine, and the room that its kubelet reports."""
    features = f"/apis/{NODE_FEATURE_API_VERSION}/namespaces/{NFD_NAMESPACE}/nodefeatures"
    for name in NODES:
        await client.patch_merge(
            f"/api/v1/nodes/{name}", {"status": {"allocatable": _ROOM, "capacity": _ROOM}}, subresource="status"
        )
        seen: JsonObject = {
            "apiVersion": NODE_FEATURE_API_VERSION,
            "kind": "NodeFeature",
            "metadata": {"name": name, "namespace": NFD_NAMESPACE, "labels": {NODE_NAME: name}},
            "spec": {
                "features": {"attributes": {"cpu.model": {"elements": _CPU}}, "flags": {}, "instances": {}},
                "labels": {},
            },
        }
        # Not by discovery, which may lag behind the paths for a moment.
        await client.apply(f"{features}/{name}", seen, manager=DEMO_MANAGER, force=True)
