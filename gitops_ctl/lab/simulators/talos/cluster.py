"""A minimal Kubernetes client with which a simulated Talos machine applies its manifests."""

import asyncio
import base64
import fcntl
import json
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import aiohttp

from gitops_ctl.core.bounded_yaml import load_one
from gitops_ctl.core.tls import PYTHON_FLAGS, build_client_context, load_client_certificate

_PLURALS = {
    "ConfigMap": "configmaps",
    "DaemonSet": "daemonsets",
    "ServiceAccount": "serviceaccounts",
    "ClusterRoleBinding": "clusterrolebindings",
}


class ClusterError(Exception):
    """The API server returned an error."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status}: {text[:500]}")
        self.status = status


class TargetApiClient:
    """A Kubernetes client for a simulated Talos machine, with an administrator's kubeconfig. Use `async with`."""

    def __init__(self, kubeconfig: Path) -> None:
        self._path = kubeconfig
        self._session: aiohttp.ClientSession | None = None
        self._server = ""

    async def __aenter__(self) -> TargetApiClient:
        obj = load_one(self._path.read_text())
        cluster = obj["clusters"][0]["cluster"]
        user = obj["users"][0]["user"]
        self._server = cluster["server"]
        context = build_client_context(base64.b64decode(cluster["certificate-authority-data"]), flags=PYTHON_FLAGS)
        load_client_certificate(
            context, *(base64.b64decode(user[f"client-{part}-data"]) for part in ("certificate", "key"))
        )
        connector = aiohttp.TCPConnector(ssl=context)
        self._session = aiohttp.ClientSession(connector=connector, timeout=aiohttp.ClientTimeout(total=20))
        return self

    async def __aexit__(self, *_: object) -> None:
        assert self._session is not None
        await self._session.close()

    @asynccontextmanager
    async def mutex(self) -> AsyncIterator[None]:
        """Hold a file lock, so that one simulated machine at a time changes the cluster. Talos uses a mutex in etcd."""
        with self._path.with_suffix(".mutex").open("ab") as lock:
            # Poll: a thread blocked in flock cannot be cancelled and would keep the process alive.
            while True:
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    break
                except BlockingIOError:
                    await asyncio.sleep(0.05)
            yield

    async def get(self, obj: dict[str, Any]) -> dict[str, Any] | None:
        """Return the live object, or None."""
        return await self._call("GET", get_object_path(obj))

    async def apply(self, obj: dict[str, Any], *, manager: str, force: bool = False) -> dict[str, Any] | None:
        """Apply an object with server-side apply."""
        query = f"?fieldManager={manager}" + ("&force=true" if force else "")
        kind = "application/apply-patch+yaml"
        return await self._call("PATCH", get_object_path(obj) + query, obj, content_type=kind)

    async def delete(self, obj: dict[str, Any]) -> None:
        """Delete an object if it exists, with background deletion of its dependents."""
        await self._call("DELETE", get_object_path(obj), {"propagationPolicy": "Background"})

    async def read_inventory(self, name: str) -> dict[str, str]:
        """Return the data of the ConfigMap `name` in kube-system, which lists the applied objects; empty if missing."""
        result = await self.get(_build_inventory(name, {}))
        return dict((result or {}).get("data") or {})

    async def write_inventory(self, name: str, entries: dict[str, str]) -> None:
        """Create or replace the data of the ConfigMap `name` in kube-system, which lists the applied objects."""
        obj = _build_inventory(name, entries)
        live = await self.get(obj)
        if live is None:
            await self._call("POST", get_object_path(obj).rpartition("/")[0], obj)
        elif (live.get("data") or {}) != entries:
            await self._call("PUT", get_object_path(obj), {**live, "data": entries})

    async def _call(
        self, method: str, path: str, body: object = None, *, content_type: str = "application/json"
    ) -> dict[str, Any] | None:
        assert self._session is not None
        data = None if body is None else json.dumps(body)
        headers = {"Content-Type": content_type, "User-Agent": f"talos-peer/{os.getpid()}"}
        async with self._session.request(method, self._server + path, data=data, headers=headers) as reply:
            text = await reply.text()
            if reply.status == 404:
                return None
            if reply.status >= 400:
                raise ClusterError(reply.status, text)
            result: dict[str, Any] = json.loads(text)
            return result


def get_object_path(obj: dict[str, Any]) -> str:
    """Return the API path of a ConfigMap, DaemonSet, ServiceAccount or ClusterRoleBinding."""
    version = obj["apiVersion"]
    metadata = obj["metadata"]
    root = f"/apis/{version}" if "/" in version else f"/api/{version}"
    space = f"/namespaces/{metadata['namespace']}" if metadata.get("namespace") else ""
    return f"{root}{space}/{_PLURALS[obj['kind']]}/{metadata['name']}"


def _build_inventory(name: str, entries: dict[str, str]) -> dict[str, Any]:
    metadata = {"name": name, "namespace": "kube-system"}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": entries}
