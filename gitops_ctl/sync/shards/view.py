"""The interface through which a reconcile learns about other shards. By default there are none."""

from collections.abc import Callable, Collection

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.sync.inventory.store import load_recorded_ids
from gitops_ctl.sync.model import OwnerId


class SourcesPending(Exception):
    """A reconcile has nothing to report until other sources have been read. It is enqueued again then."""


class ShardView:
    """Tells a reconcile about the Syncs of other replicas. This base class is for a manager without shards."""

    async def read_neighbours(
        self, sync: Sync, *, declared: Collection[ObjectId], recorded: Collection[ObjectId]
    ) -> Callable[[], str]:
        """Make the revisions of other Syncs available where they matter. Call before collecting their claims.

        Args:
            sync: the Sync that is being reconciled.
            declared: the objects that it declares.
            recorded: the objects in its inventory.

        Returns:
            A function that returns why nothing may be pruned with those claims, or an empty string.

        Raises:
            SourcesPending: the Sync is being deleted or is up to date, and a source has not been read yet.
            GitopsError: an inventory cannot be read.
        """
        return str

    def get_remote_commit(self, sync: Sync) -> str | None:
        """Return the accepted commit of a Sync's GitSource if another replica reconciles that source, or else None.

        The string is empty if that source has no accepted commit.
        """
        return None

    async def load_recorded(self, client: KubeClient, sync: Sync, *, owner: OwnerId) -> frozenset[ObjectId]:
        """Return the IDs of the objects in a Sync's Inventory, and of those that its status lists as held.

        Raises:
            GitopsError: its inventory cannot be read.
        """
        return await load_recorded_ids(client, sync, owner=owner)
