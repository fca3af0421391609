"""The ID of the cluster: the UID that kube-system had before any restore."""

from gitops_ctl.api.names import ANNOTATION_FIRST_UID
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NAMESPACE

CLUSTER_ID_PATH = NAMESPACE.path(name="kube-system")


async def fetch_cluster_id(client: KubeClient) -> str:
    """Return the cluster's ID for owner annotations: the UID that kube-system had before any restore.

    A restored cluster thus keeps its ID, and still owns its objects in other clusters.
    """
    system = await client.get(CLUSTER_ID_PATH)
    return get_str(system, "metadata", "annotations", ANNOTATION_FIRST_UID) or get_str(system, "metadata", "uid")
