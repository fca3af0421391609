"""Setup of `gitops-ctl demo cni`: Talos machines, a forge, the manager and the cluster worker.

The API server and the DaemonSets of kube-proxy and Cilium are real. Nodes and machines are simulated.
"""

from typing import Final

from gitops_ctl.api.names import ADMISSION, ICHOR_GROUP, SYSTEM_NAMESPACE, VERSION
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.lab.demo.cni.repository import (
    CLUSTER,
    NAMESPACE,
    TEAM,
    list_example_machines,
    write_cluster,
)
from gitops_ctl.lab.demo.cni.worker import build_worker_process, mount_credentials
from gitops_ctl.lab.demo.environment import DemoCluster, DemoEnvironment
from gitops_ctl.lab.demo.forge import DemoForgeRepository, ForgeDriver, create_forge_repository
from gitops_ctl.lab.simulators.helm_pods import HelmPodRunner
from gitops_ctl.lab.simulators.talos_machines import VERSION as TALOS_VERSION
from gitops_ctl.lab.simulators.talos_machines import MachineSpec, TalosMachines, render_machine_config
from gitops_ctl.lab.simulators.target_cluster import (
    CiliumValues,
    Forwarder,
    build_target_options,
    build_worker_rbac,
    deploy_cilium,
)
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions, issue_kubeconfig
from gitops_ctl.server.workers.cluster_rights import build_worker_objects, get_worker_user

_OPERATIONS: Final = f"/apis/{ICHOR_GROUP}/{VERSION}/namespaces/{NAMESPACE}/talosoperations"
_TARGET_USER: Final = "cluster-worker"
_PROXY_IMAGE: Final = "registry.k8s.io/kube-proxy:v1.36.3"
_FAKE_TOKEN: Final = "4fdo1x.this0is0no0real0token"  # noqa: S105


class CniDriver(ForgeDriver):
    """Drives the CNI demo. `target` is the migrated cluster, by default the one that runs gitops-ctl.

    `chart_url` and `helm_pods` are set only with `--helm-job`.
    """

    kinds = "talosclusters,talosoperations,proposals"
    collections = (_OPERATIONS,)

    def __init__(
        self, env: DemoEnvironment, cluster: DemoCluster, repository: DemoForgeRepository, target: DemoCluster
    ) -> None:
        super().__init__(env, cluster, repository)
        self.target = target
        self.chart_url = ""
        self.helm_pods: HelmPodRunner | None = None

    async def find_operation(self, target: str) -> JsonObject | None:
        """Return the newest TalosOperation whose `spec.target` is `target`, or None."""
        listed = await self.client.list_all(_OPERATIONS)
        matches = [item for item in listed.items if get_str(item, "spec", "target") == target]
        return max(matches, key=lambda item: get_str(item, "metadata", "creationTimestamp"), default=None)


async def start_cni(env: DemoEnvironment, *, separate: bool, helm_account: str = "") -> CniDriver:
    """Start the CNI demo: a control plane with the manager, Gitea, simulated Talos machines and the cluster worker.

    With `separate`, the migrated cluster gets its own API server. With `helm_account`, the worker may create Helm Jobs
    that run as that ServiceAccount.
    """
    machines = TalosMachines(env.home / "talos", clock=env.clock)
    nodes = build_target_options([machine.name for machine in list_example_machines()])
    plain = ControlPlaneOptions(durable=False, event_ttl=nodes.event_ttl)
    management = await env.start_cluster("management", plain if separate else nodes, manager=True, forge=True)
    target = await env.start_cluster("target", nodes) if separate else management
    env.stack.push_async_callback(machines.stop)
    await machines.start(build_machines(), kubeconfig=target.kubeconfig)
    await deploy_cilium(target.client, CiliumValues())
    repository = await create_forge_repository(env, management, TEAM)
    write_cluster(repository, machines.addresses)
    await repository.publish("Add the cluster north", management)
    await start_worker(env, management, target, talosconfig=machines.talosconfig(), helm_account=helm_account)
    env.write_line(f"control plane: {management}")
    if separate:
        env.write_line(f"cluster {CLUSTER}: {target}")
    env.write_line(f"forge: Gitea at {management.state.forge}")
    env.write_line(f"machines: {len(machines.addresses)} simulators of Talos {TALOS_VERSION}")
    env.write_line("manager and cluster worker: two processes, each with its own ServiceAccount and default RBAC")
    return CniDriver(env, management, repository, target)


def build_machines() -> list[MachineSpec]:
    """Return the example's machines, each with a configuration that enables kube-proxy."""
    return [
        MachineSpec(
            machine.name, machine.role, render_machine_config(machine.role, secret=_FAKE_TOKEN, image=_PROXY_IMAGE)
        )
        for machine in list_example_machines()
    ]


async def start_worker(
    env: DemoEnvironment,
    management: DemoCluster,
    target: DemoCluster,
    *,
    talosconfig: bytes,
    helm_account: str = "",
    namespace: str = NAMESPACE,
) -> None:
    """Start the cluster worker process, with RBAC in both clusters, credential files, and a forwarded port to probe."""
    listed: JsonObject = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": ADMISSION, "namespace": SYSTEM_NAMESPACE},
        "data": {"workers": get_worker_user(namespace)},
    }
    await management.apply((*build_worker_objects(namespace), listed))
    await target.apply(build_worker_rbac(_TARGET_USER, helm_account=helm_account))
    forwarder = Forwarder(target.state.url.removeprefix("https://"))
    await forwarder.start()
    env.stack.push_async_callback(forwarder.stop)
    kubeconfig = issue_kubeconfig(
        target.directory, _TARGET_USER, server=target.state.url, user=_TARGET_USER, clock=env.clock
    )
    mounted = env.home / "mounted"
    mount_credentials(mounted, cluster=CLUSTER, talosconfig=talosconfig, kubeconfig=kubeconfig.read_bytes())
    await env.spawn(
        build_worker_process(
            management.directory,
            url=management.state.url,
            namespace=namespace,
            credentials=mounted,
            clock=env.clock,
            probe_port=forwarder.port,
            interval_s=5.0,
            write_s=0.5,
        )
    )
