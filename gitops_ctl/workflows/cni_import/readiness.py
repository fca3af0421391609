"""Wait until an imported cluster is ready for maintenance and a migration."""

from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, get_ready_condition
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import EMPTY, get_object, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE, TALOS_CLUSTER, TALOS_MACHINE
from gitops_ctl.workflows.cni_import.documents import ImportedCluster

_POLL_S: Final = 0.5


async def wait_until_observed(client: KubeClient, cluster: ImportedCluster, *, timeout_s: float) -> None:
    """Return once the manager has the cluster and its values, and the worker has read Cilium and each running machine."""
    deadline_s = client.clock.boot_s() + timeout_s
    while missing := await _describe_missing(client, cluster):
        if client.clock.boot_s() >= deadline_s:
            raise BlockedError(
                f"the cluster is committed, but {missing}",
                code=ErrorCode.BLOCKED,
                subject=f"TalosCluster/{cluster.namespace}/{cluster.name}",
                hint="check that a cluster worker runs and reaches the machines, and run this command again",
            )
        await client.clock.sleep(_POLL_S)


async def _describe_missing(client: KubeClient, cluster: ImportedCluster) -> str:
    source = await client.get(GIT_SOURCE.path(cluster.namespace, cluster.values_source))
    if not get_object(source, "status", "observed"):
        return f"the manager has not fetched Cilium's values: {get_str(get_ready_condition(source), 'message')}"

    # A consent that is committed before the manager has recorded this would start nothing.
    live = await client.find(TALOS_CLUSTER.path(cluster.namespace, cluster.name)) or EMPTY
    status = get_object(live, "status", "cni")
    if "inheritedConsent" not in status:
        return "the manager has not seen it"

    observed = {
        get_str(obj, "spec", "nodeName") or get_str(obj, "metadata", "name")
        for obj in (await client.list_all(TALOS_MACHINE.path(cluster.namespace))).items
        if get_str(obj, "spec", "clusterRef", "name") == cluster.name and get_object(obj, "status", "observed")
    }
    running = [machine.node for machine in cluster.found.machines if not machine.is_off]
    if unread := [node for node in running if node not in observed]:
        return f"the worker has not read {format_list(unread)}"
    if cluster.found.cilium_namespace and get_str(status, "observedMode", default="unknown") == "unknown":
        return "the worker has not read Cilium's configuration"
    return ""
