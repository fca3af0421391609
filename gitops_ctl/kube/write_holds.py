"""Read the hold of a Sync from the API server, as a worker does just before a write."""

import structlog

from gitops_ctl.api.write_holds import SyncHolds, WriteHold
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SYNC

log = structlog.get_logger(__name__)


async def fetch_hold(client: KubeClient, target: NamespacedName, *syncs: NamespacedName | None) -> WriteHold | None:
    """Return what holds the writes to `target`. `syncs` own it, and the object that writes to it.

    A worker with the role of an earlier release may not read Syncs. It then relies on the manager's grants alone.

    Raises:
        GitopsError: a Sync cannot be read now, so nothing may be written.
    """
    for sync in sorted({sync for sync in syncs if sync is not None}):
        try:
            obj = await client.find(SYNC.path(*sync))
        except Forbidden as error:
            log.warning("a pause is seen only through the manager", sync=str(sync), error=error.message)
            continue
        if hold := SyncHolds.from_sync(obj or EMPTY).find(target, client.clock.wall()):
            return hold
    return None
