"""Answer an operation's request to probe the Services of its cluster."""

from dataclasses import replace

from gitops_ctl.clusters.operations.worker.observe.cilium import get_agent_image
from gitops_ctl.clusters.operations.worker.observe.probe import ProbeOptions, ProbeOutcome, probe
from gitops_ctl.clusters.operations.worker.observe.probe_pod import probe_from_pod
from gitops_ctl.clusters.operations.worker.observe.read_cilium import read_cilium
from gitops_ctl.clusters.operations.worker.observe.target_cluster import TargetCluster
from gitops_ctl.clusters.operations.worker.permission import require_no_hold
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.client import KubeClient


async def probe_services(
    own: KubeClient, cluster: NamespacedName, *, target: TargetCluster, options: ProbeOptions
) -> ProbeOutcome:
    """Probe from a Pod, or else from where the worker runs.

    Raises:
        GitopsError: writes to the cluster are paused, or it cannot be read.
    """
    client = await target.client()
    if options.when == "off":
        return await probe(own, client, tls=target.tls, options=options)

    await require_no_hold(own, cluster)
    from_pod = await probe_from_pod(client, image=get_agent_image(await read_cilium(client)))
    if from_pod.result != "NotPossible":
        return from_pod

    from_worker = await probe(own, client, tls=target.tls, options=options)
    return replace(from_worker, message=f"{from_pod.message}; {from_worker.message}")
