"""The manager with managed topology and the device workers, as processes with their shipped accounts and rights."""

from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Final

from gitops_ctl.cli.demo.chart import DEVICE_NAMESPACE, load_topology_objects
from gitops_ctl.cli.demo.stage import Cluster, Stage
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.local.controlplane import Options, issue_kubeconfig
from gitops_ctl.local.deviceworkers import Workplace, pod_kubeconfig, worker_pod
from gitops_ctl.local.product import PRODUCT_MANAGER, LocalManager, manager_process
from gitops_ctl.local.supervise import ProcessSpec

_NODE: Final = "host-1"
CLUSTER_OPTIONS: Final = Options(nodes=1, node_names=(_NODE,), durable=False)
"""A control plane with the one simulated Node that the workers' Pods are scheduled on."""

_NAMESPACE: Final[JsonObject] = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": DEVICE_NAMESPACE}}
_JOURNAL_VOLUME: Final[JsonObject] = {
    "apiVersion": "v1",
    "kind": "PersistentVolume",
    "metadata": {"name": "journal"},
    "spec": {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "hostPath": {"path": "/var/lib/gitops-ctl/journal"},
    },
}


async def install_topology(cluster: Cluster) -> None:
    """Apply what the chart adds for managed topology, its namespace, and the volume that a storage class would provide."""
    await cluster.apply((_NAMESPACE, _JOURNAL_VOLUME))
    await cluster.apply(load_topology_objects(), manager=PRODUCT_MANAGER)


def build_manager_process(cluster: Cluster, *options: str) -> ProcessSpec:
    """Return the process of a manager with managed topology."""
    plain = manager_process(cluster.folder, url=cluster.state.url, clock=cluster.client.clock)
    return replace(plain, argv=(*plain.argv, "--managed-topology", "--worker-image=gitops-ctl:demo", *options))


async def start_manager(stage: Stage, process: ProcessSpec) -> None:
    """Keep the manager running until the demo ends."""
    manager = LocalManager(process, clock=stage.clock, on_change=lambda _pid, _exit: None)
    stage.stack.push_async_callback(manager.stop)
    await manager.start()


async def build_worker_processes(stage: Stage, cluster: Cluster, place: Workplace) -> AsyncIterator[ProcessSpec]:
    """Yield a process for each plane in `place.options`, with the token that a kubelet would mount into its Pod."""
    folder, url, user = cluster.folder, cluster.state.url, f"system:node:{_NODE}"
    kubelet = await stage.connect(
        issue_kubeconfig(folder, "kubelet", server=url, user=user, groups=("system:nodes",), clock=stage.clock)
    )
    for plane in place.options:
        pod = await worker_pod(cluster.client, namespace=place.namespace, plane=plane)
        kubeconfig = await pod_kubeconfig(
            kubelet,
            pod,
            namespace=place.namespace,
            server=url,
            authority=folder.certs / "ca.crt",
            path=stage.home / f"worker-{plane}.kubeconfig",
        )
        yield place.process(plane, pod, kubeconfig=kubeconfig)
