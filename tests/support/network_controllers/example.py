"""A small adapter and its simulator, for tests of the engine.

Teams are created by tasks. Members are written at once, have a write-only password and live in a team. The banner is
only reported.
"""

from collections.abc import Collection, Mapping
from itertools import count
from pathlib import Path
from typing import Any

from aiohttp import web

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from gitops_ctl.lab.simulators.controllers.server import ControllerSimulator
from gitops_ctl.network_controllers.adapters.api import ControllerApi, Paging, Reply, Request, Send
from gitops_ctl.network_controllers.adapters.base import ConfigAdapter
from gitops_ctl.network_controllers.adapters.model import (
    ControllerHealth,
    ControllerInventory,
    Entry,
    EntryKind,
    EntryOperation,
    Intent,
    IntentProblem,
    Key,
    Observed,
    ObserveScope,
    TaskState,
)
from gitops_ctl.network_controllers.adapters.registry import Descriptor, Registration
from tests.support.network_controllers.engine import AdapterCase

PAGING = Paging(items="items", size=50)
_KEYS = {"team": {"name", "motto", "floor"}, "member": {"name", "team", "password", "tags"}, "banner": {"name", "text"}}


class ExampleAdapter(ConfigAdapter):
    kinds = (
        EntryKind("team", "teams", immutable=frozenset({"floor"})),
        EntryKind("member", "members", write_only=frozenset({"password"}), unordered=frozenset({"tags"})),
        EntryKind("banner", "banners", changes=frozenset()),
    )
    schema_digests = {"1": "sha256:" + "1" * 64}  # noqa: RUF012

    async def log_in(self, send: Send, credentials: Mapping[str, str]) -> Mapping[str, str]:
        reply = await send(Request("POST", "/login", json=dict(credentials)))
        return {"X-Token": str(reply.json_object()["token"])}

    async def log_out(self, send: Send, headers: Mapping[str, str]) -> None:
        await send(Request("POST", "/logout", headers=headers))

    async def probe(self, api: ControllerApi) -> ControllerHealth:
        return ControllerHealth(str((await api.get("/version")).json_object()["version"]), "v1")

    async def read_inventory(self, api: ControllerApi) -> ControllerInventory:
        return ControllerInventory(f"{len(await api.list_all('/device', PAGING))} devices")

    def parse(self, sections: Any, managed: Collection[str]) -> Intent:
        intent = Intent()
        for section in managed:
            kind = section.removesuffix("s")
            for index, item in enumerate(sections[section]):
                pointer = f"/{section}/{index}"
                if not isinstance(item, dict) or not isinstance(item.get("name"), str):
                    intent.problems.append(IntentProblem(pointer, "name must be a string"))
                    continue
                intent.unsupported += [f"{pointer}/{name}" for name in item.keys() - _KEYS[kind]]
                values = {name: value for name, value in item.items() if name in _KEYS[kind]}
                intent.entries.append(Entry(Key(kind, item["name"]), pointer, values, _list_needs(item)))
        return intent

    async def observe(self, api: ControllerApi, scope: ObserveScope) -> Mapping[Key, Observed]:
        return {
            Key(kind, str(item["name"])): Observed(str(item["id"]), item, _list_needs(item))
            for kind in sorted(scope.kinds)
            for item in await api.list_all(f"/{kind}", PAGING)
        }

    async def build_request(
        self, api: ControllerApi, operation: EntryOperation, observed: Mapping[Key, Observed]
    ) -> Request:
        if operation.change == "Add":
            return Request("POST", f"/{operation.key.kind}", json=operation.values)
        path = f"/{operation.key.kind}/{observed[operation.key].id}"
        return Request("PUT", path, json=operation.values) if operation.values else Request("DELETE", path)

    def read_task_id(self, operation: EntryOperation, reply: Reply) -> str:
        return str(reply.json_object()["task"]) if operation.key.kind == "team" else ""

    async def poll_task(self, api: ControllerApi, task_id: str) -> TaskState:
        reply = await api.find(f"/task/{task_id}")
        body: Any = reply.json_object() if reply else {"state": "Unknown"}
        return TaskState(body["state"], body.get("code", ""))


def _list_needs(item: JsonObject) -> tuple[Key, ...]:
    return (Key("team", str(item["team"])),) if "team" in item else ()


class ExampleSimulator(ControllerSimulator):
    """Accepts repeated names, so that an operation that is sent twice shows.

    Attributes:
        task_state: the state in which new tasks stay; they take effect only if it is Succeeded.
        ignored: keys that writes do not store.
    """

    login_paths = ("/login", "/logout")

    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.objects: dict[str, dict[str, Any]] = {"team": {}, "member": {}, "banner": {}, "device": {}}
        self.tasks: dict[str, str] = {}
        self.task_state = "Succeeded"
        self.ignored: set[str] = set()
        self._pending: list[Any] = []
        self._ids = count(1)

    def add(self, kind: str, **values: Any) -> None:
        identifier = f"id{next(self._ids)}"
        self.objects[kind][identifier] = {"id": identifier, **values}

    def find(self, kind: str, name: str) -> dict[str, Any]:
        (item,) = [item for item in self.objects[kind].values() if item["name"] == name]
        return item

    def list_names(self, kind: str) -> list[str]:
        return sorted(item["name"] for item in self.objects[kind].values())

    def finish_tasks(self) -> None:
        self.task_state = "Succeeded"
        self.tasks = dict.fromkeys(self.tasks, "Succeeded")
        while self._pending:
            self._store(*self._pending.pop(0))

    def add_routes(self, router: web.UrlDispatcher) -> None:
        router.add_post("/login", self._log_in)
        router.add_post("/logout", self._log_out)
        router.add_get("/version", self._get_version)
        router.add_get("/task/{id}", self._get_task)
        router.add_get("/{kind}", self._list)
        router.add_post("/{kind}", self._write)
        router.add_route("*", "/{kind}/{id}", self._write)

    def read_token(self, request: web.Request) -> str:
        return request.headers.get("X-Token", "")

    async def _log_in(self, request: web.Request) -> web.Response:
        token = self.start_session(**await request.json())
        return web.json_response({"token": token}, status=200 if token else 401)

    async def _log_out(self, request: web.Request) -> web.Response:
        self.end_session(self.read_token(request))
        return web.json_response({})

    async def _get_version(self, _: web.Request) -> web.Response:
        return web.json_response({"version": "7.1"})

    async def _get_task(self, request: web.Request) -> web.Response:
        state = self.tasks.get(request.match_info["id"])
        return web.json_response({"state": state, "code": "E42"}, status=200 if state else 404)

    async def _list(self, request: web.Request) -> web.Response:
        offset, limit = int(request.query["offset"]), int(request.query["limit"])
        items = list(self.objects[request.match_info["kind"]].values())[offset : offset + limit]
        return web.json_response({"items": [{**item, "password": "hidden"} for item in items]})

    async def _write(self, request: web.Request) -> web.Response:
        kind, values = request.match_info["kind"], None if request.method == "DELETE" else await request.json()
        change = (kind, request.match_info.get("id") or f"id{next(self._ids)}", values)
        if kind != "team" or self.task_state == "Succeeded":
            self._store(*change)
        elif self.task_state != "Failed":
            self._pending.append(change)
        task = f"task{next(self._ids)}"
        self.tasks[task] = self.task_state
        return web.json_response({"task": task})

    def _store(self, kind: str, identifier: str, values: dict[str, Any] | None) -> None:
        if values is None:
            del self.objects[kind][identifier]
        else:
            stored = self.objects[kind].setdefault(identifier, {"id": identifier})
            stored.update({name: value for name, value in values.items() if name not in self.ignored})


DESCRIPTOR = Descriptor(
    type="example",
    display_name="Example",
    format="netascode-example",
    stripe="example",
    model_versions=("1",),
    sections=("teams", "members", "banners", "rooms"),
    capabilities=("health", "inventory"),
    apply_sections=("teams", "members"),
)
TEAM = {"name": "red", "motto": "first-motto", "floor": 1}
MEMBER = {"name": "operator", "team": "red", "password": SECRET_PLACEHOLDER, "tags": ["tag-a", "tag-b"]}
EXAMPLE = AdapterCase(
    registration=Registration(DESCRIPTOR, ExampleAdapter),
    make_simulator=ExampleSimulator,
    sections={"teams": [TEAM, {"name": "blue"}], "members": [MEMBER]},
    changed_sections={"teams": [{**TEAM, "motto": "second-motto"}], "members": [MEMBER]},
    secrets={"/members/0/password": "member-password-1"},
    private_values=("first-motto", "second-motto", "tag-a"),
)
