"""Setup of `gitops-ctl demo topology`: four simulated Nodes with real Kueue and Node Feature Discovery.

Nothing runs on the Nodes, so this module replaces two components: nfd-worker, which reports the CPU, and the job
controller, which stops evicted Workloads.
"""

import asyncio
import sys
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import PRODUCT_MANAGER
from gitops_ctl.clusters.scheduling.explain.live_cluster import SOURCES, kueue_path
from gitops_ctl.clusters.scheduling.sources.node_features import NODE_FEATURE_API_VERSION, NODE_NAME
from gitops_ctl.clusters.scheduling.topologies.plan import KUEUE_API_VERSION
from gitops_ctl.core.bounded_yaml import load_all
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import Condition, is_true, merge_conditions
from gitops_ctl.core.errors import Conflict, NotFound, TerminalError, TransientError
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.core.progress import open_progress
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.lab.demo.driver import DemoDriver
from gitops_ctl.lab.demo.environment import DEMO_MANAGER, DemoCluster, DemoEnvironment
from gitops_ctl.lab.demo.repository import DemoRepository, create_plain_repository
from gitops_ctl.lab.demo.topology.repository import (
    NODES,
    TEAM,
    write_hall,
)
from gitops_ctl.lab.programs.kueue import KUEUE_CRDS, build_kueue_process, find_kueue
from gitops_ctl.lab.programs.nfd import NFD_CRDS, NFD_NAMESPACE, build_nfd_process, find_nfd
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.managed_topology import load_rendered_objects
from gitops_ctl.server.manager import build_manager_process, install_product
from gitops_ctl.server.model_servers import MODEL_FILE
from gitops_ctl.server.programs.manifests import ModuleFiles, fetch_module_files

QUEUE: Final = "epyc"
TRAINING: Final = "training"
_POLL_S: Final = 0.1
_RUNNER_POLL_S: Final = 0.5
_SERVED_S: Final = 60.0
_CPU: Final = {"vendor_id": "AMD", "family": "23", "id": "49"}
_CAPACITY: Final = {"cpu": "96", "memory": "512Gi", "nvidia.com/gpu": "8", "pods": "110"}


class TopologyDriver(DemoDriver):
    """Drives the topology demo. `runner` simulates the job controller."""

    kinds = "toposrc,topologies,resourceflavors,clusterqueues,workloads"
    collections = (SOURCES, kueue_path("clusterqueues"), kueue_path("workloads"))

    def __init__(self, env: DemoEnvironment, cluster: DemoCluster, repository: DemoRepository) -> None:
        super().__init__(env, cluster, repository)
        self.runner = WorkloadRunner(cluster.client)
        env.stack.push_async_callback(self.runner.stop)

    async def get_queue(self) -> JsonObject:
        return await self.client.find(kueue_path(f"clusterqueues/{QUEUE}")) or EMPTY

    async def get_workload(self, name: str) -> JsonObject:
        return await self.client.find(kueue_path(f"namespaces/{TRAINING}/workloads/{name}")) or EMPTY


class WorkloadRunner:
    """Simulates a job controller: stops the Workloads that Kueue evicts, which releases their quota."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._task: asyncio.Task[None] | None = None

    def start(self) -> None:
        """Start stopping evicted Workloads in the background. Until then, evictions stay pending as for slow Pods."""
        self._task = asyncio.create_task(self._run(), name="run workloads")

    async def stop(self) -> None:
        """Stop the loop, if it is running."""
        if self._task is not None:
            self._task.cancel()
            with suppress(asyncio.CancelledError):
                await self._task
        self._task = None

    async def _run(self) -> None:
        clock = self._client.clock
        while True:
            for obj in (await self._client.list_all(kueue_path("workloads"))).items:
                stopped = build_stopped_workload(obj, now=clock.wall())
                namespace, name = (get_str(obj, "metadata", field) for field in ("namespace", "name"))
                if stopped is not None:
                    # Kueue writes the same status; retry in the next iteration.
                    with suppress(Conflict, NotFound, TransientError):
                        path = kueue_path(f"namespaces/{namespace}/workloads/{name}")
                        await self._client.replace(path, stopped, subresource="status")
            await clock.sleep(_RUNNER_POLL_S)


def build_stopped_workload(obj: JsonObject, *, now: datetime) -> JsonObject | None:
    """Return an evicted Kueue Workload with its admission removed, as once its Pods have stopped.

    Returns None unless it is evicted and still holds quota.
    """
    status = get_object(obj, "status")
    if not is_true(status, "Evicted") or "admission" not in status:
        return None
    gone = (
        Condition("QuotaReserved", "False", "Pending", "its Pods have stopped"),
        Condition("Admitted", "False", "NoReservation", "its Pods have stopped"),
    )
    ours = merge_conditions(status, desired=gone, generation=get_int(obj, "metadata", "generation"), now=now)
    others = [
        item for item in get_objects(status, "conditions") if get_str(item, "type") not in {item.type for item in gone}
    ]
    left = {name: value for name, value in status.items() if name != "admission"}
    return {
        **obj,
        "apiVersion": KUEUE_API_VERSION,
        "kind": "Workload",
        "status": {**left, "conditions": [*others, *ours]},
    }


async def start_topology(env: DemoEnvironment) -> TopologyDriver:
    """Start the topology demo: four simulated Nodes, the manager, Kueue, Node Feature Discovery and a Git server.

    The example's Node inventory and queues are signed and pushed.
    """
    with open_progress(sys.stderr) as progress:
        nfd = await find_nfd(progress=progress)
        kueue = await find_kueue(progress=progress)
    cluster = await env.start_cluster("system", ControlPlaneOptions(nodes=len(NODES), node_names=NODES, durable=False))
    await start_queues(env, cluster, nfd=nfd, kueue=kueue)
    await _start_manager(env, cluster)
    repository = create_plain_repository(env, TEAM, name=TEAM.name)
    write_hall(repository)
    await repository.publish("Add the Nodes and queues of hall 7", cluster)
    env.write_line(f"control plane: {cluster}, {len(NODES)} simulated Nodes")
    env.write_line(f"Node Feature Discovery {NFD_CRDS.version}: nfd-master, with simulated CPU features")
    env.write_line(f"Kueue {KUEUE_CRDS.version}: scheduler and topologies, without job integrations")
    env.write_line("manager: runs with its own ServiceAccount and the chart's RBAC")
    env.write_line(f"Git server: {repository.url}")
    return TopologyDriver(env, cluster, repository)


async def start_queues(env: DemoEnvironment, cluster: DemoCluster, *, nfd: Path, kueue: Path) -> None:
    """Install and start Node Feature Discovery and Kueue, and give the example's Nodes their CPUs and GPUs."""
    await _install_crds(cluster)
    logs = cluster.directory.logs
    await env.spawn(build_nfd_process(nfd, kubeconfig=cluster.kubeconfig, node=NODES[0], log=logs / "nfd-master.log"))
    await env.spawn(build_kueue_process(kueue, kubeconfig=cluster.kubeconfig, log=logs / "kueue.log"))
    await _describe_nodes(cluster.client)


async def _start_manager(env: DemoEnvironment, cluster: DemoCluster) -> None:
    """Install gitops-ctl and start its manager, with ModelDeployments enabled in one namespace."""
    await install_product(cluster.client)
    namespace: JsonObject = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": TRAINING}}
    await cluster.apply((namespace, *load_rendered_objects(MODEL_FILE, TRAINING)), manager=PRODUCT_MANAGER)
    process = build_manager_process(cluster.directory, url=cluster.state.url, clock=env.clock)
    await env.spawn(replace(process, argv=(*process.argv, f"--model-namespaces={TRAINING}")))


async def _install_crds(cluster: DemoCluster) -> None:
    """Install the Kueue and NFD CRDs and NFD's namespace. Both programs exit if a kind is not served."""
    crds = [obj for published in (KUEUE_CRDS, NFD_CRDS) for obj in await _load_manifests(published)]
    namespace: JsonObject = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NFD_NAMESPACE}}
    await cluster.apply((*crds, namespace))
    kinds = {
        GroupVersionKind(get_str(obj, "spec", "group"), get_str(version, "name"), get_str(obj, "spec", "names", "kind"))
        for obj in crds
        for version in get_objects(obj, "spec", "versions")
    }
    await _wait_for_discovery(cluster.client, kinds)


async def _wait_for_discovery(client: KubeClient, kinds: set[GroupVersionKind]) -> None:
    """Wait until aggregated and legacy discovery both list the kinds; Kueue and NFD rely on discovery."""
    deadline_s = client.clock.boot_s() + _SERVED_S
    versions = {(kind.group, kind.version) for kind in kinds}
    while True:
        missing = kinds - (await RestMapper(client).get_discovery()).resources.keys()
        if not missing:  # aggregated discovery has them all, so ask the legacy one
            for group, version in versions:
                plain = await client.find(f"/apis/{group}/{version}") or EMPTY
                named = {get_str(item, "kind") for item in get_objects(plain, "resources")}
                missing |= {
                    kind for kind in kinds if (kind.group, kind.version) == (group, version) and kind.kind not in named
                }
        if not missing:
            return
        if client.clock.boot_s() > deadline_s:
            names = ", ".join(sorted(f"{kind.kind}.{kind.group}" for kind in missing))
            raise TerminalError(f"API discovery does not list {names}", code=ErrorCode.LOCAL_SYSTEM)
        await client.clock.sleep(_POLL_S)


async def _load_manifests(published: ModuleFiles) -> list[JsonObject]:
    files = (await fetch_module_files(published)).values()
    return [obj for file in files for obj in load_all(file.read_bytes()) if isinstance(obj, dict)]


async def _describe_nodes(client: KubeClient) -> None:
    """Publish the CPU features that nfd-worker would report, and the capacity that a kubelet would."""
    features = f"/apis/{NODE_FEATURE_API_VERSION}/namespaces/{NFD_NAMESPACE}/nodefeatures"
    for name in NODES:
        await client.patch_merge(
            f"/api/v1/nodes/{name}", {"status": {"allocatable": _CAPACITY, "capacity": _CAPACITY}}, subresource="status"
        )
        feature: JsonObject = {
            "apiVersion": NODE_FEATURE_API_VERSION,
            "kind": "NodeFeature",
            "metadata": {"name": name, "namespace": NFD_NAMESPACE, "labels": {NODE_NAME: name}},
            "spec": {
                "features": {"attributes": {"cpu.model": {"elements": _CPU}}, "flags": {}, "instances": {}},
                "labels": {},
            },
        }
        # Use the path directly, because discovery can lag behind.
        await client.apply(f"{features}/{name}", feature, manager=DEMO_MANAGER, force=True)
