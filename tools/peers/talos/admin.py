"""The other side of the machine: what the tests order, and what they look at.  Plain HTTP on the loopback address."""

import base64
from typing import Any

from aiohttp import web

from gitops_ctl.lab.simulators.talos.config import SimulatedConfig
from gitops_ctl.lab.simulators.talos.faults import TalosFault, TalosFaults
from gitops_ctl.lab.simulators.talos.machine import SimulatedMachine
from gitops_ctl.lab.simulators.talos.service import MachineService
from gitops_ctl.lab.simulators.talos.state import sha256
from gitops_ctl.lab.simulators.talos.tls_proxy import TalosTlsProxy
from tools.peers.talos.forwarding import Forwarding


class Admin:
    """`GET /state`, `POST /faults`, `DELETE /faults`, `POST /staging`, `POST /machine`."""

    def __init__(
        self,
        machine: SimulatedMachine,
        *,
        front: TalosTlsProxy,
        faults: TalosFaults,
        service: MachineService,
        forwarding: Forwarding,
    ) -> None:
        self._forwarding = forwarding
        self._machine = machine
        self._front = front
        self._faults = faults
        self._service = service

    def application(self) -> web.Application:
        result = web.Application()
        result.router.add_get("/state", self._state)
        result.router.add_post("/faults", self._fault)
        result.router.add_delete("/faults", self._clear)
        result.router.add_post("/staging", self._staging)
        result.router.add_post("/machine", self._order)
        return result

    async def _state(self, _: web.Request) -> web.Response:
        machine = self._machine
        tree: dict[str, Any] = {
            "nodename": machine.state.nodename,
            "type": machine.machine_type,
            "active": sha256(machine.active.text),
            "persistent": sha256(machine.state.persistent),
            "applies": machine.state.applies,
            "boots": machine.state.boots,
            "boot_id": machine.boot_id,
            "trying": machine.is_trying,
            "proxy_enabled": machine.active.proxy.enabled,
            "manifests_applied": list(machine.manifests_applied),
            "calls": self._service.calls,
        }
        return web.json_response(tree)

    async def _fault(self, request: web.Request) -> web.Response:
        self._faults.add(TalosFault(**await request.json()))
        return web.json_response({})

    async def _clear(self, _: web.Request) -> web.Response:
        self._faults.clear()
        return web.json_response({})

    async def _staging(self, request: web.Request) -> web.Response:
        """Members of `Staging`; `unhealthy_services` is a list."""
        for name, value in (await request.json()).items():
            current = getattr(self._machine.staging, name)
            setattr(self._machine.staging, name, set(value) if isinstance(current, set) else type(current)(value))
        self._machine.notify_change()
        return web.json_response({})

    async def _order(self, request: web.Request) -> web.Response:
        """`restart`, `reset`, `forward`, `alpn` and `listen` (both with `on`), `configure` and `stage` (both with `config` in base64)."""
        tree = await request.json()
        match tree["order"]:
            case "restart":
                self._machine.boot()
                self._front.abort_connections()
                self._machine.notify_change()
            case "alpn":
                await self._front.set_alpn(tree["on"])
            case "listen":
                await self._front.set_listening(tree["on"])
            case "forward":
                self._forwarding.routes[tree["node"]] = tree["address"], tree["talosconfig"].encode()
            case "reset":
                self._forwarding.routes.clear()
                self._faults.clear()
                self._service.calls.clear()
                self._machine.reset(base64.b64decode(tree["config"]))
                await self._front.set_alpn(True)
                await self._front.set_listening(True)
            case "configure":
                self._machine.apply_config(SimulatedConfig(base64.b64decode(tree["config"])), mode="NO_REBOOT")
            case "stage":
                self._machine.apply_config(SimulatedConfig(base64.b64decode(tree["config"])), mode="STAGED")
            case unknown:
                raise web.HTTPBadRequest(text=f"no order is called {unknown}")
        return web.json_response({})
