"""Run the doubles of Kueue and Node Feature Discovery against a real API server, so that nothing is compiled."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from types import SimpleNamespace
from typing import Any

from tests.doubles.apiserver.request import Request
from tests.doubles.kueue import KueueStandIn
from tests.doubles.nfd import NfdStandIn
from tests.doubles.peer_crds import peer_crds
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.unattended import repeat
from tests.support.clusters.scheduling.control_planes import install_definitions

_ROOTS = {
    "": "/api/v1",
    "kueue.x-k8s.io": "/apis/kueue.x-k8s.io/v1beta2",
    "nfd.k8s-sigs.io": "/apis/nfd.k8s-sigs.io/v1alpha1",
}


class ServedApi:
    """The part of the in-memory API server that the doubles use. It keeps each list until the next write or `refresh`."""

    def __init__(self, plane: ControlPlaneHandle) -> None:
        self.store = self
        self.version = 0
        self._plane = plane
        self._lists: dict[tuple[str, str], dict[tuple[str, str], Any]] = {}

    def now(self) -> datetime:
        return datetime.now(UTC)

    def refresh(self) -> None:
        self._lists.clear()
        self.version += 1

    def all(self, kind: tuple[str, str]) -> list[tuple[tuple[str, str], Any]]:
        return list(self._list(kind).items())

    def get(self, kind: tuple[str, str], key: tuple[str, str]) -> Any:
        return self._list(kind).get(key)

    def handle(self, request: Request) -> SimpleNamespace:
        body = json.loads(request.body)
        reply = self._plane.request(request.method, request.path, body, content_type=request.headers["content-type"])
        self.refresh()
        return SimpleNamespace(code=reply.status, body=reply.body)

    def _list(self, kind: tuple[str, str]) -> dict[tuple[str, str], Any]:
        if kind not in self._lists:
            group, plural = kind
            items = self._plane.request("GET", f"{_ROOTS[group]}/{plural}").body["items"]
            self._lists[kind] = {
                (item["metadata"].get("namespace", ""), item["metadata"]["name"]): item for item in items
            }
        return self._lists[kind]


@contextmanager
def run_doubles(plane: ControlPlaneHandle) -> Iterator[None]:
    """Install the CRDs of both, and let them work in a thread."""
    install_definitions(plane, peer_crds())
    api: Any = ServedApi(plane)
    doubles = (NfdStandIn(api), KueueStandIn(api))

    def settle() -> None:
        api.refresh()
        for double in doubles:
            double.settle()

    with repeat(settle, period_s=1):
        yield
