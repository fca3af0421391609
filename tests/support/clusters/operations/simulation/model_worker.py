"""A model cluster worker: it claims by compare-and-swap, acts once, and resolves earlier claims by reading back."""

import json
from collections.abc import Callable
from datetime import datetime

from gitops_ctl.api.names import FIELD_MANAGER_CNI_WORKER, ICHOR_API_VERSION, ICHOR_GROUP
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from tests.support.clusters.operations.live_cluster import Live, Tree, worked


class ModelWorker:
    """One worker of one cluster."""

    def __init__(
        self, client: KubeClient, *, namespace: str, cluster: str, live: Live, wall: Callable[[], datetime]
    ) -> None:
        self._client = client
        self._api = f"/apis/{ICHOR_GROUP}/v1alpha1/namespaces/{namespace}"
        self._cluster = cluster
        self._live = live
        self._wall = wall

    async def look(self) -> None:
        """One look at every operation."""
        listed = await self._client.list_all(f"{self._api}/talosoperations")
        for obj in listed.items:
            await self._operation(_copy(obj))

    async def _operation(self, obj: Tree) -> None:
        live, status = self._live, obj.get("status", {})
        live.now = self._wall()
        done = {item["id"] for item in status.get("receipts", [])}
        for request in status.get("requests", []):
            if request["action"] in ("observe", "probe-service") or request["id"] in done:
                continue
            if request["action"] == "restore-kube-proxy" and not live._proxy().get("missing"):
                continue
            obj = await self._effect(obj, request)
        new = worked(obj, await self._read_cluster(), live, looks_only=True)
        if new is not None:
            await self._write(obj, new)

    async def _effect(self, obj: Tree, request: Tree) -> Tree:
        live, status = self._live, obj.get("status", {})
        cluster = await self._read_cluster()
        if request["id"] in {item["id"] for item in status.get("claims", [])}:
            outcome = live.read_back(request)
        elif cluster.get("status", {}).get("lock", {}).get("operationUID") != obj["metadata"]["uid"]:
            outcome = {"result": "Refused", "message": "LockNotOurs: another operation has the cluster"}
        elif refusal := live.refusal(request, cluster):
            outcome = {"result": "Refused", "message": refusal}
        else:
            claim = {"id": request["id"], "worker": "model", "at": self._now()}
            obj = await self._write(obj, {**status, "claims": [*status.get("claims", []), claim]})
            outcome = live.act(request)
        receipt = {"id": request["id"], "at": self._now(), **outcome}
        status = obj.get("status", {})
        return await self._write(obj, {**status, "receipts": [*status.get("receipts", []), receipt]})

    async def _write(self, obj: Tree, status: Tree) -> Tree:
        """A compare-and-swap of the worker's fields."""
        own = {name: status[name] for name in ("claims", "receipts", "observed") if name in status}
        metadata = {name: obj["metadata"][name] for name in ("name", "namespace", "uid", "resourceVersion")}
        body = {"apiVersion": ICHOR_API_VERSION, "kind": "TalosOperation", "metadata": metadata, "status": own}
        path = f"{self._api}/talosoperations/{obj['metadata']['name']}"
        response = await self._client.apply(path, body, manager=FIELD_MANAGER_CNI_WORKER, subresource="status")
        return _copy(response)

    async def _read_cluster(self) -> Tree:
        return _copy(await self._client.get(f"{self._api}/talosclusters/{self._cluster}"))

    def _now(self) -> str:
        return to_rfc3339(self._wall())


def _copy(obj: JsonObject) -> Tree:
    return json.loads(json.dumps(obj))  # type: ignore[no-any-return]
