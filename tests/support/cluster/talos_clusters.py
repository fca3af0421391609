"""A TalosCluster on the real API server."""

from gitops_ctl.kube.resources import TALOS_CLUSTER
from tests.support.waiting import until


async def wait_until_compared(client, namespace, name):
    """Wait until the manager has compared the cluster with Git. A consent that Git has before then starts nothing."""

    async def is_compared():
        cluster = await client.get(TALOS_CLUSTER.path(namespace, name))
        return "inheritedConsent" in cluster.get("status", {}).get("cni", {})

    await until(is_compared, what="the manager has compared the cluster with Git")
