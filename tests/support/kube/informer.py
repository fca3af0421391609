"""Helpers for informer tests: objects, events and a recorder of handler calls."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import Any

from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import Resource
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming
from tests.support.clocks import JumpingClock
from tests.support.kube.server import KubeServer

CONFIG_MAPS = Resource(GroupVersionKind("", "v1", "ConfigMap"), "configmaps", namespaced=True)
PATH = "/api/v1/configmaps"
FAST = InformerTiming(idle_s=0.15, healthy_s=1e9, confirm_s=5.0)


def an_object(name: str, *, version: str = "1", uid: str = "", value: str = "") -> dict[str, Any]:
    metadata = {"name": name, "namespace": "default", "uid": uid or f"uid-{name}", "resourceVersion": version}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"value": value}}


def a_list(*objects: dict[str, Any], version: str = "10", token: str = "") -> dict[str, Any]:
    metadata = {"resourceVersion": version, "continue": token}
    return {"kind": "ConfigMapList", "apiVersion": "v1", "metadata": metadata, "items": list(objects)}


def event(kind: str, obj: dict[str, Any]) -> dict[str, Any]:
    return {"type": kind, "object": obj}


def bookmark(version: str) -> dict[str, Any]:
    return event("BOOKMARK", {"kind": "ConfigMap", "apiVersion": "v1", "metadata": {"resourceVersion": version}})


def expired() -> dict[str, Any]:
    return event("ERROR", {"kind": "Status", "code": 410, "reason": "Expired", "message": "too old"})


class Watching:
    """A running informer and what it reported, as `(kind, name)`."""

    def __init__(self, informer: Informer[str], client: KubeClient, clock: JumpingClock) -> None:
        self.informer = informer
        self.client = client
        self.clock = clock
        self.changes: list[tuple[str, str]] = []
        informer.add_handler(self._note)

    def _note(self, change: CacheChange[str]) -> None:
        self.changes.append((change.kind, change.key.name))

    @property
    def names(self) -> set[str]:
        return {key.name for key in self.informer.cache}


@asynccontextmanager
async def watching(
    server: KubeServer,
    *,
    timing: InformerTiming = FAST,
    clock: JumpingClock | None = None,
    trim: Callable[[Any], str] = lambda obj: get_str(obj, "data", "value"),
) -> AsyncIterator[Watching]:
    """An informer of all ConfigMaps against `server`, running until the block ends."""
    used = clock or JumpingClock()
    async with KubeClient(server.config(), component="test", clock=used, random_fn=lambda: 0.0) as client:
        informer = Informer(client, CONFIG_MAPS, trim=trim, timing=timing)
        result = Watching(informer, client, used)
        task = asyncio.create_task(informer.run())
        try:
            yield result
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)
