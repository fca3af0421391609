"""A simulated Nexus Dashboard 4: login, fabrics and switches, after Cisco's OpenAPI description of the Manage API."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final

from aiohttp import web

from gitops_ctl.lab.simulators.controllers.nexus_dashboard.fabrics import FabricControllerApi
from gitops_ctl.lab.simulators.controllers.server import ControllerSimulator

VERSION: Final = "4.2.1"


def build_switch(serial: str, hostname: str, address: str, **members: Any) -> dict[str, Any]:
    """Return a reachable NX-OS leaf, with `members` replaced."""
    return {
        "switchId": serial,
        "serialNumber": serial,
        "hostname": hostname,
        "fabricManagementIp": address,
        "model": "N9K-C93180YC-FX3",
        "softwareVersion": "10.4(2)",
        "switchRole": "leaf",
        "additionalData": {"usage": "others", "discoveryStatus": "ok", "vendor": "Cisco"},
        **members,
    }


class NexusDashboardSimulator(ControllerSimulator):
    """A test may change every attribute.

    Attributes:
        fabrics: the switches of each fabric.
        configuration: the settings, VRFs and networks of those fabrics.
        fabric_groups: the member fabrics of each group.
        domain: the login domain of the user.
        page_limit: the most items of a page, whatever `max` asks for.
        has_manage_api: False for a release before 4.
        login_path: `/login` for a release before 4.2.1 (https://github.com/CiscoDevNet/ansible-nd/pull/282).
    """

    login_paths = ("/api/v1/infra/login", "/login")

    def __init__(self, directory: Path, *, username: str = "admin", password: str = "") -> None:
        super().__init__(directory, username=username, password=password)
        self.fabrics: dict[str, list[dict[str, Any]]] = {}
        self.configuration = FabricControllerApi(lambda: self.fabrics)
        self.fabric_groups: dict[str, list[str]] = {}
        self.domain = "local"
        self.page_limit = 100
        self.has_manage_api = True
        self.login_path = self.login_paths[0]

    def add_routes(self, router: web.UrlDispatcher) -> None:
        for path in self.login_paths:
            router.add_post(path, self._log_in)
        router.add_get("/api/v1/infra/about", self._get_version)
        router.add_get("/api/v1/manage/fabrics", self._list_fabrics)
        router.add_get("/api/v1/manage/fabrics/{fabric}/switches", self._list_switches)
        self.configuration.add_routes(router)

    def read_token(self, request: web.Request) -> str:
        return request.cookies.get("AuthCookie", "")

    def reject_session(self, request: web.Request) -> web.Response:
        return _build_error(401, "Authorization failed")

    async def _log_in(self, request: web.Request) -> web.Response:
        if request.path != self.login_path:
            return _build_error(404, "Not found")
        body = await request.json()
        token = body.get("domain") == self.domain and self.start_session(body.get("userName"), body.get("userPasswd"))
        if not token:
            return _build_error(401, "Invalid Username/Password")
        response = web.json_response({"token": token, "jwttoken": token, "username": self.username})
        response.set_cookie("AuthCookie", token, secure=True, httponly=True)
        return response

    async def _get_version(self, request: web.Request) -> web.Response:
        return web.json_response({"productVersion": VERSION})

    async def _list_fabrics(self, request: web.Request) -> web.Response:
        fabrics = [{"name": name, "category": "fabric"} for name in self.fabrics]
        fabrics += [{"name": name, "category": "fabricGroup"} for name in self.fabric_groups]
        return self._build_page(request, "fabrics", fabrics)

    async def _list_switches(self, request: web.Request) -> web.Response:
        name = request.match_info["fabric"]
        if name not in self.fabrics and name not in self.fabric_groups:
            return _build_error(404, f"Fabric {name} not found")
        members = self.fabric_groups.get(name, [name])
        switches = [{"fabricName": member, **switch} for member in members for switch in self.fabrics[member]]
        return self._build_page(request, "switches", switches)

    def _build_page(self, request: web.Request, member: str, items: Sequence[dict[str, Any]]) -> web.Response:
        if not self.has_manage_api:
            return _build_error(404, "Not found")
        offset = request.query.get("offset", "0")
        size = request.query.get("max", str(self.page_limit))
        if not offset.isdecimal() or not size.isdecimal():
            return _build_error(400, "max and offset must be numbers")
        rest = items[int(offset) :]
        page = rest[: min(int(size), self.page_limit)]
        counts = {"total": len(items), "remaining": len(rest) - len(page)}
        return web.json_response({member: page, "meta": {"counts": counts}})


def _build_error(status: int, message: str) -> web.Response:
    return web.json_response({"code": status, "message": message}, status=status)
