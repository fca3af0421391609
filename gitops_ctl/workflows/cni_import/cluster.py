"""Read a Talos cluster: its Nodes, their machines and its Cilium. Nothing is changed."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from gitops_ctl.api.talos.fields import Mode
from gitops_ctl.clusters.operations.worker.observe.cilium import live_mode
from gitops_ctl.clusters.operations.worker.observe.read_cilium import find_cilium_namespaces
from gitops_ctl.clusters.talos.talosconfig import TalosConfig
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, NotFound, Refused, TransientError
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_remote_cluster
from gitops_ctl.kube.resources import CONFIG_MAP, NODE
from gitops_ctl.workflows.cni_import.machines import FoundMachine, MachineFinder


@dataclass(frozen=True, slots=True)
class FoundCluster:
    """A cluster as it runs. `mode` is `replaced` only if Cilium and every control plane agree on that.

    `cilium_namespace` is empty if it has another CNI. Such a cluster can be maintained, but not migrated.
    """

    host: str
    machines: Sequence[FoundMachine]
    cilium_namespace: str
    mode: Mode


async def read_cluster(
    talosconfig: TalosConfig, kubeconfig: bytes | None, *, clock: Clock, warn: Callable[[str], None]
) -> FoundCluster:
    """Read the cluster with the credentials that its worker will have. Without `kubeconfig`, Talos provides one."""
    finder = MachineFinder(talosconfig, clock=clock, warn=warn)
    config = await load_remote_cluster(kubeconfig or await finder.fetch_kubeconfig())
    try:
        async with KubeClient(config, component="cli", clock=clock) as client:
            nodes = (await client.list_all(NODE.path())).items
            cilium = await _find_cilium_config(client, host=config.host)
    except TransientError as error:
        message = f"the cluster's API server does not answer: {error.message}"
        hint = "pass --kubeconfig with an address that this machine reaches"
        raise BlockedError(message, code=ErrorCode.CLUSTER_UNREACHABLE, subject=config.host, hint=hint) from error

    machines = await finder.find_machines(nodes)
    control_planes = [machine for machine in machines if machine.role == "controlplane"]
    if not control_planes:
        hint = "wait until the control plane has registered its Nodes"
        raise NotFound("no Node is a Talos control plane", subject=config.host, hint=hint)

    has_kube_proxy = any(machine.has_kube_proxy for machine in control_planes)
    is_replaced = bool(cilium) and live_mode(cilium) == "replaced" and not has_kube_proxy
    mode: Mode = "replaced" if is_replaced else "enabled"
    return FoundCluster(config.host, machines, get_str(cilium, "metadata", "namespace"), mode)


async def _find_cilium_config(client: KubeClient, *, host: str) -> JsonObject:
    namespaces = await find_cilium_namespaces(client)
    if not namespaces:
        return EMPTY
    if len(namespaces) > 1:
        message = f"Cilium is installed in several namespaces: {format_list(namespaces)}"
        raise Refused(message, code=ErrorCode.USAGE, subject=host, hint="remove the one that is not in use")
    return await client.get(CONFIG_MAP.path(namespaces[0], "cilium-config"))
