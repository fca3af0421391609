"""Which cluster a command talks to, as the marks of owners name it (gitops.md, section 6)."""

from collections.abc import Sequence

from gitops_ctl.api.sync import Sync
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.jsonvalue import EMPTY, text_at
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.sync.inventory import shard_name
from gitops_ctl.sync.world import INVENTORY


async def cluster_uid_of(client: KubeClient, *, syncs: Sequence[Sync]) -> str:
    """The name of this cluster in owner ids; whoever has rights in one namespace only finds it in an inventory there.

    Raises:
        Forbidden: `kube-system` cannot be read, and none of the Syncs has an inventory.
    """
    try:
        return text_at(await client.get("/api/v1/namespaces/kube-system"), "metadata", "uid")
    except Forbidden:
        for sync in syncs:
            first = shard_name(sync.metadata.name, number=0)
            shard = await client.find(INVENTORY.path(sync.metadata.namespace, first)) or EMPTY
            if text_at(shard, "spec", "owner", "uid") == sync.metadata.uid:
                return text_at(shard, "spec", "owner", "id").partition("/")[0]
        raise
