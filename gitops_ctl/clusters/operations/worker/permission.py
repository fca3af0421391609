"""What the worker reads from the API server just before a write, because the manager may be slow or down."""

from typing import Final

import structlog

from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.clusters.operations.model import ClusterOperation
from gitops_ctl.clusters.operations.worker.operation_store import OperationStore, RequestWithdrawn, read_cluster
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.kube.write_holds import fetch_hold

_CONFIRM_S: Final = 30.0
"""How long the worker waits for the manager to look at a new commit, before it starts the request again."""

_POLL_S: Final = 1.0

log = structlog.get_logger(__name__)


async def require_no_hold(own: KubeClient, cluster: NamespacedName) -> None:
    """Raise RequestWithdrawn if the TalosCluster's Sync is suspended or has paused writes to it."""
    sync = get_owning_sync(await read_cluster(own, cluster))
    if hold := await fetch_hold(own, cluster, sync):
        raise RequestWithdrawn(hold.message)


async def wait_until_confirmed(own: KubeClient, store: OperationStore, request_id: str) -> None:
    """Return once the manager has found the operation's change in the newest accepted commit.

    Raises:
        RequestWithdrawn: the manager has withdrawn the request, or has not answered in time.
    """
    end_s = own.clock.boot_s() + _CONFIRM_S
    while newer := await find_newer_commit(own, await store.get_pending(request_id)):
        if own.clock.boot_s() >= end_s:
            raise RequestWithdrawn(f"the manager has not confirmed the change for the commit {newer[:12]}")
        await own.clock.sleep(_POLL_S)


async def find_newer_commit(own: KubeClient, operation: ClusterOperation) -> str:
    """Return the accepted commit if it is not the one in which the manager last found the operation's change.

    A GitSource stores a commit as accepted before the manager acts on it. One that is missing, or that the worker may
    not read, blocks nothing.
    """
    confirmed = operation.state.confirmed
    if confirmed is None:
        return ""
    try:
        source = await own.find(GIT_SOURCE.path(confirmed.source_namespace, confirmed.source_name))
    except Forbidden as error:
        log.warning("a revert is seen only through the manager", source=confirmed.source_name, error=error.message)
        return ""
    accepted = get_str(source or {}, "status", "accepted", "revision")
    return accepted if accepted != confirmed.revision else ""
