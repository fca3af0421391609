"""The Intent API of a simulated Catalyst Center."""

import enum
from base64 import b64decode
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

import msgspec
from aiohttp import web

from gitops_ctl.lab.simulators.controllers.catalyst_center import (
    credentials,
    fabric,
    inventory,
    profiles,
    system,
    templates,
    wireless,
)
from gitops_ctl.lab.simulators.controllers.catalyst_center.design import (
    SETTING_MEMBERS,
    NetworkDesign,
    Record,
    Rejection,
    render_site,
    validate_body,
)
from gitops_ctl.lab.simulators.controllers.catalyst_center.routes import (
    ApiCall,
    ObjectNotFound,
    Route,
    build_routes,
    select_page,
    wrap,
)
from gitops_ctl.lab.simulators.controllers.catalyst_center.shapes import BadRequest, conform
from gitops_ctl.lab.simulators.controllers.catalyst_center.store import V1, SimulatedObjects
from gitops_ctl.lab.simulators.controllers.server import ControllerSimulator

VERSION: Final = "2.3.7.9"
ERROR_CODE: Final = "NCGR10008"
"""The code of a refused request or a failed task whose real code is not known."""
_LOGIN: Final = "/dna/system/api/v1/auth/token"
_SECTIONS: Final = (credentials, fabric, inventory, profiles, system, templates, wireless)
_COLLECTIONS: Final = {
    "area": f"{V1}/areas",
    "building": "/dna/intent/api/v2/buildings",
    "floor": "/dna/intent/api/v2/floors",
    "pool": f"{V1}/ipam/globalIpAddressPools",
    "reservation": f"{V1}/ipam/siteIpAddressPools",
}
_LOCATION_CODE: Final = "NCND10502"


class Quirk(enum.Enum):
    """A reported misbehavior of some Catalyst Center releases, which the simulator can be set to imitate.

    The sources are in https://github.com/CiscoDevNet/terraform-provider-catalystcenter.
    """

    RESERVATION_PATH = enum.auto()
    """2.3.7.9 and .10 take a new reservation only at the path without `/dna` (issue 300)."""
    POOL_LIST_FAILS = enum.auto()
    """The list of global pools answers 500, and the older `global-pool` works (CHANGELOG.md, 0.5.0 and 0.5.1)."""
    TACACS_READS_AS_RADIUS = enum.auto()
    """The protocol of the network reads RADIUS while clients have a server too (pull request 266)."""
    BUILDING_NEEDS_LOCATION = enum.auto()
    """A building without an address or both coordinates is refused (issue 327)."""


class CatalystCenterSimulator(ControllerSimulator):
    """A simulated Catalyst Center, which serves the Intent API over HTTPS.

    It answers a well-formed change with a task, which fails if the change breaks a rule.

    Attributes:
        design: the sites, pools and settings, which a test may change directly.
        store: all other objects, and the devices that fail.
        tasks: every task by id.
        newer_members: the settings that a later release has added. Any object but a site or a pool may have them.
        holds_tasks: while True, a task keeps running and has no effect until `finish_tasks`.
        release: what it reports as its version.
        quirks: the misbehaviors to imitate; none by default.
    """

    login_paths = (_LOGIN,)

    def __init__(self, directory: Path, *, username: str = "admin", password: str = "") -> None:
        super().__init__(directory, username=username, password=password)
        self.design = NetworkDesign()
        self.store = SimulatedObjects(self.design, (table for section in _SECTIONS for table in section.TABLES))
        self.tasks: dict[str, Record] = {}
        self.newer_members: set[str] = set()
        self.holds_tasks = False
        self.release = VERSION
        self.quirks: set[Quirk] = set()
        self._running: list[tuple[Record, Callable[[], object]]] = []

    def add_routes(self, router: web.UrlDispatcher) -> None:
        router.add_post(_LOGIN, self._log_in)
        router.add_get(f"{V1}/dnac-release", self._get_release)
        router.add_get(f"{V1}/task/{{id}}", self._get_task)
        router.add_get(f"{V1}/sites", self._list_sites)
        router.add_get(f"{V1}/sites/count", self._count_sites)
        for name in SETTING_MEMBERS:
            router.add_get(f"{V1}/sites/{{id}}/{name}Settings", partial(self._get_settings, name))
        router.add_get(f"{V1}/global-pool", self._list_older_pools)
        router.add_post(_COLLECTIONS["reservation"].removeprefix("/dna"), partial(self._save, "reservation"))
        for kind in ("pool", "reservation"):
            router.add_get(_COLLECTIONS[kind], partial(self._list_pools, kind))
        for kind, path in _COLLECTIONS.items():
            router.add_post(path, partial(self._save, kind))
            router.add_get(f"{path}/{{id}}", partial(self._get, kind))
            router.add_put(f"{path}/{{id}}", partial(self._save, kind))
            router.add_delete(f"{path}/{{id}}", partial(self._delete, kind))
        for route in list_routes():
            router.add_route(route.method, route.path, partial(self._serve, route))

    def read_token(self, request: web.Request) -> str:
        return request.headers.get("X-Auth-Token", "")

    def finish_tasks(self) -> None:
        """Carry out the changes of all running tasks in order, and record in each task its result or its error."""
        running = self._running
        self._running = []
        for task, change in running:
            self.store.task_id = task["id"]
            try:
                result = change() or ""
                task.update(result if isinstance(result, dict) else {"data": result})
            except Rejection as error:
                code = error.code or ERROR_CODE
                task |= {"isError": True, "errorCode": code, "failureReason": f"{code}: {error}"}
            task["endTime"] = task["startTime"] + 1

    def _start_task(self, change: Callable[[], object]) -> web.Response:
        task_id = self.design.create_id()
        task = self.tasks[task_id] = {"id": task_id, "isError": False, "startTime": len(self.tasks) + 1}
        self._running.append((task, change))
        if not self.holds_tasks:
            self.finish_tasks()
        return _reply({"taskId": task_id, "url": f"/api/v1/task/{task_id}"}, status=202)

    async def _serve(self, route: Route, request: web.Request) -> web.Response:
        if route.shape and request.content_type != "application/json":
            raise web.HTTPUnsupportedMediaType
        try:
            sent = msgspec.json.decode(await request.read()) if route.shape else None
            body = conform(sent, route.shape, newer=self.newer_members) if route.shape else None
            result = route.handle(ApiCall(self.store, request.path, dict(request.match_info), request.query, body))
        except msgspec.DecodeError as error:
            raise _refuse(str(error)) from None
        except BadRequest as error:
            raise _refuse(str(error), error.code or ERROR_CODE) from None
        except ObjectNotFound:
            raise web.HTTPNotFound from None
        return self._start_task(result) if callable(result) else web.json_response(result)

    async def _log_in(self, request: web.Request) -> web.Response:
        scheme, _, encoded = request.headers.get("Authorization", "").partition(" ")
        try:
            username, _, password = b64decode(encoded).decode().partition(":")
        except ValueError:
            username = password = ""
        if scheme == "Basic" and (token := self.start_session(username, password)):
            return web.json_response({"Token": token})
        return web.json_response({"error": "Authentication has failed"}, status=401)

    async def _get_release(self, request: web.Request) -> web.Response:
        return _reply({"installedVersion": self.release})

    async def _get_task(self, request: web.Request) -> web.Response:
        return _reply(_find(request, self.tasks))

    async def _list_sites(self, request: web.Request) -> web.Response:
        sites = _filter(request, self.design.sites, "name", "nameHierarchy", "type")
        unit = _read_unit(request)
        return _reply([render_site(site, unit) for site in _select_page(request, sites)])

    async def _count_sites(self, request: web.Request) -> web.Response:
        return _reply({"count": len(_filter(request, self.design.sites, "name", "type"))})

    async def _list_pools(self, kind: str, request: web.Request) -> web.Response:
        if kind == "pool" and Quirk.POOL_LIST_FAILS in self.quirks:
            raise web.HTTPInternalServerError
        return _reply(_select_page(request, _filter(request, self.design.get_records(kind), "siteId")))

    async def _list_older_pools(self, request: web.Request) -> web.Response:
        return _reply(_select_page(request, [_render_older_pool(pool) for pool in self.design.pools.values()]))

    async def _get(self, kind: str, request: web.Request) -> web.Response:
        record = self._find_record(kind, request)
        return _reply(render_site(record, _read_unit(request)) if "type" in record else record)

    async def _save(self, kind: str, request: web.Request) -> web.Response:
        identifier = self._find_record(kind, request)["id"] if request.method == "PUT" else ""
        has_moved = kind == "reservation" and not identifier and Quirk.RESERVATION_PATH in self.quirks
        if request.path.startswith("/dna/") == has_moved:
            raise web.HTTPNotFound
        if request.content_type != "application/json":
            raise web.HTTPUnsupportedMediaType
        try:
            body = validate_body(kind, await request.read())
        except msgspec.DecodeError as error:
            raise _refuse(str(error)) from None
        has_location = body.get("address") or {"latitude", "longitude"} <= body.keys()
        if kind == "building" and not has_location and Quirk.BUILDING_NEEDS_LOCATION in self.quirks:
            raise _refuse("an address or coordinates are needed", _LOCATION_CODE)
        return self._start_task(partial(self.design.save, kind, body, identifier))

    async def _delete(self, kind: str, request: web.Request) -> web.Response:
        record = self._find_record(kind, request)

        def delete() -> None:
            self.store.require_unused("sites" if "type" in record else f"{kind}s", record)
            self.design.delete(kind, record["id"])
            assignments = self.store.select("siteAssignments", siteId=record["id"])
            self.store.delete("siteAssignments", *(item["id"] for item in assignments))

        return self._start_task(delete)

    async def _get_settings(self, name: str, request: web.Request) -> web.Response:
        site_id = _find(request, self.design.sites)["id"]
        inherited = request.query.get("_inherited", "")
        settings = self.design.read_settings(site_id, SETTING_MEMBERS[name], inherited=inherited.lower() == "true")
        if name == "aaa" and all(settings.values()) and Quirk.TACACS_READS_AS_RADIUS in self.quirks:
            settings["aaaNetwork"]["protocol"] = "RADIUS"
        return _reply(settings)

    def _find_record(self, kind: str, request: web.Request) -> Record:
        record = _find(request, self.design.get_records(kind))
        if record.get("type", kind) != kind:
            raise web.HTTPNotFound
        return record


def list_routes() -> list[Route]:
    """Return the routes of the modules for credentials, fabric, inventory and so on, and those that set site settings.

    A module's own route replaces a standard one with the same method and path.
    """
    shared = [route for section in _SECTIONS for table in section.TABLES for route in build_routes(table)]
    own = [route for section in _SECTIONS for route in section.ROUTES]
    for name, shape in SETTING_MEMBERS.items():
        own.append(Route("PUT", f"{V1}/sites/{{id}}/{name}Settings", partial(_set_settings, name), shape))
    return list({(route.method, route.path): route for route in (*shared, *own)}.values())


def _set_settings(name: str, call: ApiCall) -> Callable[[], object]:
    if not call.body:
        raise BadRequest("The input is empty")
    settings = call.store.design.settings.setdefault(call.find("sites")["id"], {})
    return partial(settings.update, {member: call.body.get(member) for member in SETTING_MEMBERS[name]})


def _reply(response: object, *, status: int = 200) -> web.Response:
    text = msgspec.json.encode(wrap(response)).decode()
    return web.Response(text=text, status=status, content_type="application/json")


def _render_older_pool(pool: Record) -> Record:
    space = pool["addressSpace"]
    return {
        "id": pool["id"],
        "ipPoolName": pool["name"],
        "ipPoolType": pool["poolType"].lower(),
        "ipPoolCidr": f"{space['subnet']}/{space['prefixLength']}",
        "gateways": [space["gatewayIpAddress"]] if "gatewayIpAddress" in space else [],
        "dhcpServerIps": space["dhcpServers"],
        "dnsServerIps": space["dnsServers"],
    }


def _refuse(detail: str, code: str = ERROR_CODE) -> web.HTTPException:
    body = msgspec.json.encode({"response": {"errorCode": code, "message": "Bad request", "detail": detail}})
    return web.HTTPBadRequest(text=body.decode(), content_type="application/json")


def _find(request: web.Request, records: dict[str, Record]) -> Record:
    if request.match_info["id"] not in records:
        raise web.HTTPNotFound
    return records[request.match_info["id"]]


def _filter(request: web.Request, records: dict[str, Record], *members: str) -> list[Record]:
    selected = list(records.values())
    for member in set(members) & set(request.query):
        selected = [record for record in selected if record.get(member) == request.query[member]]
    return selected


def _read_unit(request: web.Request) -> str:
    unit = request.query.get("_unitsOfMeasure", "feet")
    if unit not in ("feet", "meters"):
        raise _refuse("_unitsOfMeasure must be feet or meters")
    return unit


def _select_page(request: web.Request, records: list[Record]) -> list[Record]:
    try:
        return select_page(request.path, request.query, records)
    except BadRequest as error:
        raise _refuse(str(error)) from None
