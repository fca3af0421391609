"""Reads a worker's NetworkController, and writes the status of its configs.

Each write is a compare-and-swap, and a worker that has been replaced writes no result.
"""

from typing import Final

from gitops_ctl.api.fields import ObjectMeta
from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.core.errors import Conflict, NotFound, ReplyLost
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.kube.runtime.status import replace_status

FIELD_MANAGER: Final = "gitops-ctl-controller-worker"
_TRIES: Final = 5


class Superseded(Exception):
    """Ends a reconcile because the config, its controller or the journal has changed, or the worker is stopping."""


async def find_current_controller(client: KubeClient, started: ObjectMeta) -> JsonObject | None:
    """Read the NetworkController. Return None if it is gone or paused, or its UID or generation is not `started`'s."""
    live = await client.find(NETWORK_CONTROLLER.path(started.namespace, started.name))
    if live is None or get_bool(live, "spec", "paused") or _get_identity(live) != (started.uid, started.generation):
        return None
    return live


def _get_identity(obj: JsonObject) -> tuple[str, int]:
    return get_str(obj, "metadata", "uid"), get_int(obj, "metadata", "generation")


class ConfigStatusStore:
    """Writes the status of one NetworkControllerConfig during one reconcile, with compare-and-swap.

    Attributes:
        obj: the latest version of the config that was read or written.
        request: the `requested-at` annotation at the start of the reconcile.
    """

    def __init__(self, client: KubeClient, controller: ObjectMeta, obj: JsonObject) -> None:
        self.obj = obj
        self.request = get_reconcile_request(obj)
        self._client = client
        self._controller = controller
        self._identity = _get_identity(obj)

    @property
    def status(self) -> JsonObject:
        return get_object(self.obj, "status")

    async def write(self, status: JsonObject) -> None:
        """Replace the config's whole status, including its journal.

        Raises:
            Superseded: the config, its controller or the stored journal has changed, so nothing was stored.
        """
        if await find_current_controller(self._client, self._controller) is None:
            raise Superseded
        await self._swap(status, is_complete=True)

    async def save_journal(self, journal: str) -> None:
        """Store only `status.journal`, if it differs. It stays true when the spec changes, so no generation is checked.

        Raises:
            Superseded: the config is gone, or another process has written the journal.
        """
        if journal != get_str(self.status, "journal"):
            await self._swap({"journal": journal}, is_complete=False)

    async def save_checkpoint(self, checkpoint: str) -> None:
        """Store only the progress of a comparison, and keep the last result.

        Raises:
            Superseded: the config is gone, or another process has written the journal.
        """
        await self._swap({"journal": get_str(self.status, "journal"), "checkpoint": checkpoint}, is_complete=False)

    async def save_refusals(self, sealed: str) -> None:
        """Store only `status.sealedRefusals`.

        Raises:
            Superseded: the config is gone, or another process has written the journal.
        """
        await self._swap({"journal": get_str(self.status, "journal"), "sealedRefusals": sealed}, is_complete=False)

    async def _swap(self, fields: JsonObject, *, is_complete: bool) -> None:
        known = (get_str(self.status, "journal"), get_str(fields, "journal"))
        path = NETWORK_CONTROLLER_CONFIG.path(self._controller.namespace, get_str(self.obj, "metadata", "name"))
        for _ in range(_TRIES):
            if is_complete and _get_identity(self.obj) != self._identity:
                raise Superseded
            status = fields if is_complete else {**self.status, **fields}
            try:
                self.obj = await replace_status(
                    self._client, NETWORK_CONTROLLER_CONFIG, self.obj, status, manager=FIELD_MANAGER
                )
                return
            except Conflict, ReplyLost, NotFound:
                live = await self._client.find(path) or {}
            if _get_identity(live)[0] != self._identity[0] or get_str(live, "status", "journal") not in known:
                raise Superseded
            self.obj = live
        raise Conflict("the NetworkControllerConfig keeps changing")
