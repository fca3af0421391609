"""Write the worker's status fields of TalosMachines and TalosClusters when more than a timestamp changed.

The caches lag behind the worker's own writes, so the last write is compared too. It is remembered only for a while,
because a user may have removed the fields.
"""

from typing import Final

from gitops_ctl.api.names import FIELD_MANAGER_CNI_WORKER
from gitops_ctl.api.talos.fields import LiveMode
from gitops_ctl.api.talos.helm import HelmStatus
from gitops_ctl.api.talos.machine import MachineObservation
from gitops_ctl.clusters.operations.worker.observe.observation import is_same_observation
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import TALOS_CLUSTER, TALOS_MACHINE, Resource
from gitops_ctl.kube.runtime.status import apply_status

_CACHE_TTL_S: Final = 300.0
_HELM_MANAGER: Final = f"{FIELD_MANAGER_CNI_WORKER}-helm"
"""A separate field manager, because the observed mode is applied at other times."""


class ObservedStatusWriter:
    """Writes the observed status of one cluster and its machines."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._last: dict[str, tuple[float, JsonObject]] = {}

    async def write_machine(self, obj: JsonObject, observed: MachineObservation) -> None:
        """Write `status.observed` of a cached TalosMachine, unless only its timestamp would change.

        Raises:
            GitopsError: the write failed.
        """
        new = observed.to_dict()
        if not is_same_observation(get_object(obj, "status", "observed"), new):
            await self._apply(TALOS_MACHINE, obj, {"observed": new}, content=new)

    async def write_cluster(self, obj: JsonObject, mode: LiveMode) -> None:
        """Write the observed kube-proxy mode and the current time to a TalosCluster's status, if the mode has changed.

        Raises:
            GitopsError: the write failed.
        """
        if get_str(obj, "status", "cni", "observedMode") != mode:
            at = to_rfc3339(self._client.clock.wall())
            status: JsonObject = {"cni": {"observedMode": mode, "observedAt": at}}
            await self._apply(TALOS_CLUSTER, obj, status, content={"mode": mode})

    async def write_helm(self, obj: JsonObject, helm: HelmStatus | None) -> None:
        """Write `status.cni.helm` of a TalosCluster that was just read, if it differs. A `helm` of None removes it.

        Raises:
            GitopsError: the write failed.
        """
        new = helm.to_dict() if helm is not None else {}
        if get_object(obj, "status", "cni", "helm") != new:
            await self._send(TALOS_CLUSTER, obj, {"cni": {"helm": new}} if new else {}, manager=_HELM_MANAGER)

    async def _apply(self, resource: Resource, obj: JsonObject, status: JsonObject, *, content: JsonObject) -> None:
        uid = get_str(obj, "metadata", "uid")
        now_s = self._client.clock.boot_s()
        at_s, last = self._last.get(uid, (now_s, {}))
        if now_s - at_s < _CACHE_TTL_S and is_same_observation(last, content):
            return
        await self._send(resource, obj, status, manager=FIELD_MANAGER_CNI_WORKER)
        self._last[uid] = (now_s, content)

    async def _send(self, resource: Resource, obj: JsonObject, status: JsonObject, *, manager: str) -> None:
        metadata = {name: get_str(obj, "metadata", name) for name in ("name", "namespace", "uid")}
        await apply_status(self._client, resource, metadata, status, manager=manager)
