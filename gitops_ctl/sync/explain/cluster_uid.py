"""Find the cluster UID that owner annotations contain."""

from collections.abc import Sequence

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.json_value import EMPTY, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.first_uid import fetch_cluster_id
from gitops_ctl.kube.resources import INVENTORY
from gitops_ctl.sync.inventory.store import shard_name


async def fetch_cluster_uid(client: KubeClient, *, syncs: Sequence[Sync]) -> str:
    """Return the cluster's ID, as owner annotations contain it. It is read from the namespace `kube-system`.

    For a user who may not read that, it is taken from the Inventory of one of `syncs`.

    Raises:
        Forbidden: `kube-system` cannot be read, and none of the Syncs has an Inventory.
    """
    try:
        return await fetch_cluster_id(client)
    except Forbidden:
        for sync in syncs:
            first = shard_name(sync.metadata.name, number=0)
            shard = await client.find(INVENTORY.path(sync.metadata.namespace, first)) or EMPTY
            if get_str(shard, "spec", "owner", "uid") == sync.metadata.uid:
                return get_str(shard, "spec", "owner", "id").partition("/")[0]
        raise
