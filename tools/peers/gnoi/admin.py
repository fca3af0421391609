"""The other side of the switch: what the tests order, and what they look at.  Plain HTTP on the loopback address."""

import time
from pathlib import Path
from typing import Any

from aiohttp import web

from gitops_ctl.lab.simulators.gnoi import switch
from gitops_ctl.lab.simulators.gnoi.server import GnoiServer
from gitops_ctl.lab.simulators.gnoi.tls_proxy import TlsSettings


class Admin:
    """`GET /state`, `PATCH /device`, `POST /faults`, `DELETE /faults`, `POST /order`."""

    def __init__(self, side: GnoiServer) -> None:
        self._side = side

    def application(self) -> web.Application:
        result = web.Application()
        result.router.add_get("/state", self._state)
        result.router.add_patch("/device", self._device)
        result.router.add_post("/faults", self._fault)
        result.router.add_delete("/faults", self._clear)
        result.router.add_post("/order", self._order)
        return result

    async def _state(self, _: web.Request) -> web.Response:
        return web.json_response({**self._side.file.read(), "calls": self._side.guard.calls})

    async def _device(self, request: web.Request) -> web.Response:
        """Members of the device file; those of `gnoi` one by one."""
        members: dict[str, Any] = await request.json()
        with self._side.file.change() as device:
            device["gnoi"].update(members.pop("gnoi", {}))
            device.update(members)
        return web.json_response({})

    async def _fault(self, request: web.Request) -> web.Response:
        """One fault; `for` is this side when it is not named."""
        fault = {"for": "gnoi", **await request.json()}
        with self._side.file.change() as device:
            device["faults"].append(fault)
        return web.json_response({})

    async def _clear(self, _: web.Request) -> web.Response:
        with self._side.file.change() as device:
            device["faults"].clear()
        return web.json_response({})

    async def _order(self, request: web.Request) -> web.Response:
        """`offer` (`on`), `show` (`certificate`, `key`, `clients`, `alpn`), `cut`, `reboot`, `forget` (calls may come again)."""
        tree: dict[str, Any] = await request.json()
        order = tree.pop("order")
        match order:
            case "offer":
                await self._side.set_listening(tree["on"])
            case "show":
                files = {
                    name: Path(tree[name]) if tree.get(name) else None for name in ("certificate", "key", "clients")
                }
                await self._side.set_tls(TlsSettings(**files, alpn=tree.get("alpn", True)))
            case "cut":
                self._side.tls_proxy.abort_connections()
            case "reboot":
                with self._side.file.change() as device:
                    switch.reboot(device, now=time.time())
            case "forget":
                with self._side.file.change() as device:
                    device["gnoi"]["counted"] = []
            case _:
                raise web.HTTPBadRequest(text=f"no order is called {order}")
        return web.json_response({})
