"""Sessions and inventory of the simulated Manager.

Paths and shapes follow Cisco's `catalystwan` package and CiscoDevNet/terraform-provider-sdwan, for release 20.15.
"""

import hashlib
import secrets
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from aiohttp import web
from aiohttp.typedefs import Handler

from gitops_ctl.lab.simulators.controllers.sdwan.attachments import AttachmentRoutes
from gitops_ctl.lab.simulators.controllers.sdwan.classic import ClassicState
from gitops_ctl.lab.simulators.controllers.sdwan.groups import GroupRoutes
from gitops_ctl.lab.simulators.controllers.sdwan.parcels import build_refusal
from gitops_ctl.lab.simulators.controllers.sdwan.profiles import ProfileRoutes
from gitops_ctl.lab.simulators.controllers.sdwan.state import ManagerState, Router
from gitops_ctl.lab.simulators.controllers.sdwan.tags import TagRoutes
from gitops_ctl.lab.simulators.controllers.sdwan.templates import TemplateRoutes
from gitops_ctl.lab.simulators.controllers.server import ControllerSimulator

VERSION: Final = "20.15.1"
_LOGIN_PAGE: Final = '<html><body><form method="post" action="j_security_check"></form></body></html>'


class SdwanSimulator(ControllerSimulator):
    """A Manager with routers and one vSmart in its inventory, and no configuration for the routers.

    Attributes:
        state: its objects; a test may change them.
        classic: its templates and policies.
        group_routes: has the setting for how long tasks run.
        release: what it reports as its version. How a release before 20.15 answers these requests is not known.
        redirects_to_login: a request without a session gets a 302 to the login page, and not the page itself.
    """

    login_paths = ("/j_security_check", "/dataservice/client/token", "/logout")
    query_paths = ("/dataservice/template/device/config/input", "/dataservice/template/device/config/config")

    def __init__(
        self, directory: Path, *, routers: Iterable[str] = (), username: str = "admin", password: str = ""
    ) -> None:
        super().__init__(directory, username=username, password=password)
        self.state = ManagerState(routers={chassis_id: Router(chassis_id) for chassis_id in routers})
        self.classic = ClassicState(self.state)
        self.classic.add_vsmart()
        self.group_routes = GroupRoutes(self.state)
        self.release = VERSION
        self.redirects_to_login = False

    def add_routes(self, router: web.UrlDispatcher) -> None:
        router.add_post("/j_security_check", self._log_in)
        router.add_get("/dataservice/client/token", self._get_csrf_token)
        router.add_post("/logout", self._log_out)
        router.add_get("/dataservice/client/server", self._get_server)
        router.add_get("/dataservice/device", self._list_devices)
        guarded = web.UrlDispatcher()
        ProfileRoutes(self.state).add_to(guarded)
        self.group_routes.add_to(guarded)
        TagRoutes(self.state, lambda: self.release).add_to(guarded)
        TemplateRoutes(self.state, self.classic).add_to(guarded)
        AttachmentRoutes(self.state, self.classic, lambda: self.group_routes.task_polls).add_to(guarded)
        router.add_route("*", "/dataservice/{rest:.+}", self._guard(guarded))

    def read_token(self, request: web.Request) -> str:
        return request.cookies.get("JSESSIONID", "")

    def reject_session(self, request: web.Request) -> web.Response:
        if self.redirects_to_login and request.path != "/j_security_check":
            return web.Response(status=302, headers={"Location": f"{self.url}/welcome.html?nocache=1"})
        return web.Response(text=_LOGIN_PAGE, content_type="text/html")

    def _guard(self, routes: web.UrlDispatcher) -> Handler:
        """Return a handler that demands the CSRF token and a JSON body of every write."""

        async def handle(request: web.Request) -> web.StreamResponse:
            if request.method != "GET" and request.headers.get("X-XSRF-TOKEN") != self._build_csrf_token(request):
                text = "<html><body>SessionTokenFilter: the token does not match</body></html>"
                return web.Response(status=403, text=text, content_type="text/html")
            if request.body_exists and request.content_type != "application/json":
                raise web.HTTPUnsupportedMediaType
            match = await routes.resolve(request)
            request.match_info.update(match)
            try:
                return await match.handler(request)
            except (LookupError, TypeError, ValueError) as error:
                raise build_refusal("MALFORMED", repr(error)) from error

        return handle

    def _build_csrf_token(self, request: web.Request) -> str:
        return hashlib.sha256(self.read_token(request).encode()).hexdigest().upper()

    async def _log_in(self, request: web.Request) -> web.Response:
        form = await request.post()
        token = self.start_session(str(form.get("j_username")), str(form.get("j_password")))
        response = web.Response() if token else self.reject_session(request)
        response.set_cookie("JSESSIONID", token or secrets.token_hex(16), secure=True, httponly=True)
        return response

    async def _get_csrf_token(self, request: web.Request) -> web.Response:
        if not self.has_session(self.read_token(request)):
            return self.reject_session(request)
        return web.Response(text=self._build_csrf_token(request))

    async def _log_out(self, request: web.Request) -> web.Response:
        self.end_session(self.read_token(request))
        return self.reject_session(request)

    async def _get_server(self, request: web.Request) -> web.Response:
        modes = {"tenancyMode": "SingleTenant", "userMode": "tenant", "viewMode": "tenant"}
        return web.json_response({"data": {"server": "manager", "platformVersion": self.release, **modes}})

    async def _list_devices(self, request: web.Request) -> web.Response:
        devices = [{"uuid": "manager", "host-name": "manager", "device-type": "vmanage", "reachability": "reachable"}]
        devices += [
            {
                "uuid": router.chassis_id,
                "host-name": router.variables.get("host_name") or router.values.get("//system/host-name", ""),
                "device-type": "vsmart" if router.model == "vsmart" else "vedge",
                "reachability": "reachable" if router.is_online else "unreachable",
            }
            for router in self.state.list_devices()
        ]
        return web.json_response({"data": devices})
