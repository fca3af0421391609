"""The ways in which a guard loses an input. Each takes a simulation, whose `api` is the API server double."""

import json
from collections.abc import Callable
from typing import Any

from gitops_ctl.kube.resources import Resource
from tests.doubles.apiserver.request import Request

Loss = Callable[[Any], None]


def send(api: Any, method: str, path: str, body: Any = None) -> int:
    """Send a request as an administrator with kubectl, and return its status code."""
    media = "application/merge-patch+json" if method == "PATCH" else "application/json"
    headers = {"content-type": media, "accept": "application/json", "user-agent": "kubectl"}
    return api.handle(Request(method, path, {}, headers, json.dumps(body).encode() if body else b"")).code


def list_objects(api: Any, kind: Resource, prefix: str = "") -> list[Any]:
    """Return the objects of a kind whose names have this beginning."""
    return [obj for key, obj in api.store.all((kind.gvk.group, kind.plural)) if key[1].startswith(prefix)]


def get_path(kind: Resource, obj: Any) -> str:
    return kind.path(obj["metadata"].get("namespace", ""), obj["metadata"]["name"])


def delete(kind: Resource, prefix: str = "", *, force: bool = False) -> Loss:
    """`kubectl delete --wait=false`. With `force`, the finalizers are then removed by hand."""

    def lose(system: Any) -> None:
        objects = list_objects(system.api, kind, prefix)
        assert objects, f"there is no {kind.gvk.kind} to delete"
        for obj in objects:
            assert send(system.api, "DELETE", get_path(kind, obj)) < 300
            if force:
                send(system.api, "PATCH", get_path(kind, obj), {"metadata": {"finalizers": None}})
        system.api.collect()

    return lose


def erase_status(kind: Resource, *fields: str) -> Loss:
    """The status is lost, or these fields of it, as in a restore by a tool that keeps no status."""

    def lose(system: Any) -> None:
        objects = [obj for obj in list_objects(system.api, kind) if obj.get("status")]
        assert objects, f"no {kind.gvk.kind} has a status"
        for obj in objects:
            rest = {name: value for name, value in obj["status"].items() if fields and name not in fields}
            key = (obj["metadata"].get("namespace", ""), obj["metadata"]["name"])
            system.api.store.put((kind.gvk.group, kind.plural), key, obj | {"status": rest})

    return lose


def create_again(api: Any, kind: Resource, former: Any) -> None:
    """Create an object from its file, which has neither a pause nor a suspension. One that still exists stays."""
    spec = {name: value for name, value in former["spec"].items() if name != "suspend"}
    body = {name: former[name] for name in ("apiVersion", "kind")} | {"metadata": {"name": former["metadata"]["name"]}}
    assert send(api, "POST", kind.path(former["metadata"]["namespace"]), body | {"spec": spec}) in (201, 409)
