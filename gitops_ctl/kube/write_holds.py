"""Read from the API server whether a Sync is suspended or paused, as a worker does just before a write."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

from gitops_ctl.api.write_holds import SyncHolds, WriteHold
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY
from gitops_ctl.core.system.imports import DeferredLogger
from gitops_ctl.kube.resources import SYNC

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

log = DeferredLogger(__name__)


async def fetch_hold(client: KubeClient, target: NamespacedName, *syncs: NamespacedName | None) -> WriteHold | None:
    """Read `syncs` from the API server, and return the suspension or pause that blocks writes to `target`, or None.

    `syncs` are the Syncs that own `target` and the object that writes to it. A Sync that is missing, or that the client
    may not read, blocks nothing. A worker whose rights end at its namespace then relies on the manager's grants.

    Raises:
        GitopsError: a Sync cannot be read now, so nothing may be written.
    """
    return (await fetch_holds(client, {target: syncs})).get(target)


async def fetch_holds(
    client: KubeClient, owners: Mapping[NamespacedName, Iterable[NamespacedName | None]]
) -> dict[NamespacedName, WriteHold]:
    """Return the suspension or pause that blocks writes to each target, for those targets that are blocked.

    `owners` maps each target to the Syncs that can block it. Each Sync is read from the API server once. One that is
    missing or may not be read blocks nothing; other errors are raised.
    """
    read: dict[NamespacedName, SyncHolds] = {}
    holds = {}
    for target, syncs in owners.items():
        for sync in sorted(set(filter(None, syncs))):
            if sync not in read:
                read[sync] = await _fetch_sync_holds(client, sync)
            if hold := read[sync].find(target, client.clock.wall()):
                holds[target] = hold
                break
    return holds


async def _fetch_sync_holds(client: KubeClient, sync: NamespacedName) -> SyncHolds:
    try:
        return SyncHolds.from_sync(await client.find(SYNC.path(*sync)) or EMPTY)
    except Forbidden as error:
        log.warning("a pause is seen only through the manager", sync=str(sync), error=error.message)
        return SyncHolds()
