"""Stop an installation permanently before it moves, so that its last backup stays the newest state."""

from collections.abc import Sequence
from typing import Final

from gitops_ctl.api.names import MOVED_HOLDER
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import DEPLOYMENT, POD, Resource
from gitops_ctl.workflows.backup.installation import fetch_installation, list_objects
from gitops_ctl.workflows.backup.lease import stop_manager
from gitops_ctl.workflows.backup.model import Backup, format_name
from gitops_ctl.workflows.backup.plan import list_unfinished

_STOP_S: Final = 300.0
_POLL_S: Final = 0.5


def require_movable(backup: Backup) -> None:
    """Raise Refused unless the installation can move: its backup lacks nothing, and no rollout or migration is open."""
    if backup.gaps:
        message = f"a backup would lack {'; '.join(backup.gaps)}. Nothing was stopped"
        raise Refused(message, code=ErrorCode.BACKUP_INCOMPLETE)
    if running := list_unfinished(backup):
        message = f"a restore does not continue {format_list(list(map(format_name, running)))}. Nothing was stopped"
        raise Refused(message, code=ErrorCode.BACKUP_INCOMPLETE, hint="let it finish, or cancel it")


async def stop_installation(client: KubeClient, backup: Backup) -> None:
    """Stop the manager by holding its Lease, delete the workers' Deployments, and wait until their Pods are gone.

    The workers finish the write that they are in. `backup` names their namespaces.

    Raises:
        BlockedError: BACKUP_INCOMPLETE, a worker does not stop within five minutes.
    """
    await stop_manager(client, (await fetch_installation(client)).namespace, holder=MOVED_HOLDER)
    namespaces = sorted({name for names in backup.workers.values() for name in names})
    for deployment in await _list_workers(client, DEPLOYMENT, namespaces):
        path = DEPLOYMENT.path(*NamespacedName.from_object(deployment))
        await client.delete(path, uid=get_str(deployment, "metadata", "uid"), propagation="Background")
    deadline_s = client.clock.boot_s() + _STOP_S
    while pods := await _list_workers(client, POD, namespaces):
        if client.clock.boot_s() > deadline_s:
            message = f"{format_name(pods[0])} has not stopped, so no file was written"
            raise BlockedError(message, code=ErrorCode.BACKUP_INCOMPLETE, hint="check its Node, and run this again")
        await client.clock.sleep(_POLL_S)


async def _list_workers(client: KubeClient, resource: Resource, namespaces: Sequence[str]) -> list[JsonObject]:
    listed = [obj for namespace in namespaces for obj in await list_objects(client, resource, namespace) or ()]
    return [
        obj
        for obj in listed
        if get_str(obj, "metadata", "labels", "app.kubernetes.io/part-of") == "managed-topology"
        or get_str(obj, "metadata", "labels", "app.kubernetes.io/component") == "network-controller-worker"
    ]
