"""The world of `gitops-ctl demo cni`: a cluster of Talos machines, a forge with its repository, manager and cluster worker.

The API server is real, and so are the DaemonSets of kube-proxy and Cilium; their nodes are simulated, stand-ins play the machines.
"""

from typing import Final

from gitops_ctl.api.names import ICHOR_GROUP, SYSTEM_NAMESPACE, VERSION
from gitops_ctl.cli.demo.cni.repository import (
    CLUSTER,
    NAMESPACE,
    TEAM,
    example_machines,
    write_cluster,
)
from gitops_ctl.cli.demo.forge import ForgeRepository, ForgeWorld, on_forge
from gitops_ctl.cli.demo.stage import Cluster, Stage
from gitops_ctl.cli.installing import ADMISSION
from gitops_ctl.core.jsonvalue import JsonObject, text_at
from gitops_ctl.local.clusterworker import mount_credentials, worker_objects, worker_process, worker_user
from gitops_ctl.local.controlplane import Options, issue_kubeconfig
from gitops_ctl.local.talosmachines import VERSION as TALOS_VERSION
from gitops_ctl.local.talosmachines import Machine, TalosMachines, machine_config
from gitops_ctl.local.targetcluster import CiliumValues, Forwarder, roll_out, target_options, worker_rights

_OPERATIONS: Final = f"/apis/{ICHOR_GROUP}/{VERSION}/namespaces/{NAMESPACE}/talosoperations"
_TARGET_USER: Final = "cluster-worker"
_PROXY_IMAGE: Final = "registry.k8s.io/kube-proxy:v1.36.3"
_IN_CONFIGURATIONS: Final = "4fdo1x.this0is0no0real0token"


class CniWorld(ForgeWorld):
    """`target` is the cluster whose Services are switched; that of the product unless the two are separate."""

    kinds = "talosclusters,talosoperations,proposals"
    collections = (_OPERATIONS,)

    def __init__(self, stage: Stage, cluster: Cluster, repository: ForgeRepository, target: Cluster) -> None:
        super().__init__(stage, cluster, repository)
        self.target = target

    async def operation(self, target: str) -> JsonObject | None:
        """The newest operation to that mode."""
        listed = await self.client.list_all(_OPERATIONS)
        fitting = [item for item in listed.items if text_at(item, "spec", "target") == target]
        return max(fitting, key=lambda item: text_at(item, "metadata", "creationTimestamp"), default=None)


async def cni_world(stage: Stage, *, separate: bool) -> CniWorld:
    """Start everything; with `separate` the cluster that is switched has an API server of its own."""
    machines = TalosMachines(stage.home / "talos", clock=stage.clock)
    nodes = target_options([machine.name for machine in example_machines()])
    plain = Options(durable=False, event_ttl=nodes.event_ttl)
    own = await stage.cluster("management", plain if separate else nodes, manager=True, forge=True)
    target = await stage.cluster("target", nodes) if separate else own
    stage.stack.push_async_callback(machines.stop)
    await machines.start(_installed(), kubeconfig=target.kubeconfig)
    await roll_out(target.client, CiliumValues())
    repository = await on_forge(stage, own, TEAM)
    write_cluster(repository, machines.addresses)
    await repository.publish("Add the cluster north", own)
    await _start_worker(stage, own, target, talosconfig=machines.talosconfig())
    stage.say(f"control plane: {own}")
    if separate:
        stage.say(f"cluster {CLUSTER}: {target}")
    stage.say(f"forge: Gitea at {own.state.forge}")
    stage.say(f"machines: {len(machines.addresses)} stand-ins answer as Talos {TALOS_VERSION}")
    stage.say("manager and cluster worker: two processes, each with its own account and its shipped rights")
    return CniWorld(stage, own, repository, target)


def _installed() -> list[Machine]:
    return [
        Machine(one.name, one.role, machine_config(one.role, secret=_IN_CONFIGURATIONS, image=_PROXY_IMAGE))
        for one in example_machines()
    ]


async def _start_worker(stage: Stage, own: Cluster, target: Cluster, *, talosconfig: bytes) -> None:
    """The worker with its rights in both clusters, its mounted credentials, and an address of the Service that it can ask."""
    listed: JsonObject = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": ADMISSION, "namespace": SYSTEM_NAMESPACE},
        "data": {"workers": worker_user(NAMESPACE)},
    }
    await own.apply((*worker_objects(NAMESPACE), listed))
    await target.apply(worker_rights(_TARGET_USER))
    forwarder = Forwarder(target.state.url.removeprefix("https://"))
    await forwarder.start()
    stage.stack.push_async_callback(forwarder.stop)
    kubeconfig = issue_kubeconfig(
        target.folder, _TARGET_USER, server=target.state.url, user=_TARGET_USER, clock=stage.clock
    )
    mounted = stage.home / "mounted"
    mount_credentials(mounted, cluster=CLUSTER, talosconfig=talosconfig, kubeconfig=kubeconfig.read_bytes())
    await stage.spawn(
        worker_process(
            own.folder,
            url=own.state.url,
            namespace=NAMESPACE,
            credentials=mounted,
            clock=stage.clock,
            probe_port=forwarder.port,
            interval_s=5.0,
            write_s=0.5,
        )
    )
