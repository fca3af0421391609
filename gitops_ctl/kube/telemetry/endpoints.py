"""The HTTP endpoints of a process: health, readiness, metrics and webhooks."""

import asyncio
from collections.abc import Callable, Mapping
from typing import Protocol, Self

from aiohttp import web
from aiohttp.typedefs import Handler

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.kube.telemetry.server import ConnectionLimits, listen


def build_health_app(*, is_ready: Callable[[], bool]) -> web.Application:
    """Build the web application for `/healthz`, always 200, and `/readyz`, 200 if `is_ready()` and otherwise 503."""

    async def healthz(_request: web.Request) -> web.Response:
        return web.Response(text="ok\n")

    async def readyz(_request: web.Request) -> web.Response:
        ready = is_ready()
        return web.Response(status=200 if ready else 503, text="ok\n" if ready else "not ready\n")

    app = web.Application()
    app.router.add_get("/healthz", healthz)
    app.router.add_get("/readyz", readyz)
    return app


class MetricsSource(Protocol):
    """A registry that renders the Prometheus text format."""

    def render(self) -> bytes: ...


def build_metrics_app(metrics: MetricsSource, *, refresh: Callable[[], None]) -> web.Application:
    """Build `/metrics`. `refresh` updates the gauges before each scrape, so that none is stale."""

    async def scrape(_request: web.Request) -> web.Response:
        refresh()
        return web.Response(body=metrics.render(), content_type="text/plain", charset="utf-8")

    app = web.Application()
    app.router.add_get("/metrics", scrape)
    return app


def build_worker_apps(
    metrics: MetricsSource,
    *,
    is_ready: Callable[[], bool],
    refresh: Callable[[], None] = lambda: None,
    health_address: str,
    metrics_address: str,
) -> dict[str, tuple[web.Application, str]]:
    """Return a worker's `health` and `metrics` web applications by name, each with its listen address.

    `metrics` is left out if `metrics_address` is empty. `refresh` is called before each scrape.
    """
    apps = {"health": (build_health_app(is_ready=is_ready), health_address)}
    if metrics_address:
        apps["metrics"] = (build_metrics_app(metrics, refresh=refresh), metrics_address)
    return apps


def add_availability_guard(app: web.Application, *, is_available: Callable[[], bool]) -> None:
    """Add a middleware that makes `app` respond with 503 and `Retry-After` whenever `is_available()` is False."""

    @web.middleware
    async def guard(request: web.Request, handler: Handler) -> web.StreamResponse:
        if is_available():
            return await handler(request)
        response = web.Response(
            status=503, text="this replica is not the leader; try again\n", headers={"Retry-After": "1"}
        )
        response.force_close()  # the next connection may reach another replica
        return response

    app.middlewares.append(guard)


def parse_address(text: str) -> tuple[str, int]:
    """Parse `host:port` into the host, without IPv6 brackets, and the port. An empty host means all addresses.

    Raises:
        TerminalError: the address is malformed.
    """
    host, colon, port = text.rpartition(":")
    if not colon or not port.isdecimal() or int(port) > 65535:
        raise TerminalError(
            f"{text!r} is not <host>:<port>", code=ErrorCode.USAGE, hint="write 127.0.0.1:8081, or :8081"
        )
    return host.strip("[]"), int(port)


class Endpoints:
    """An async context manager that serves applications. `addresses` holds the bound addresses."""

    def __init__(
        self, apps: Mapping[str, tuple[web.Application, str]], *, limits: ConnectionLimits = ConnectionLimits()
    ) -> None:
        """Prepare to serve `apps`, which maps a name to (application, `host:port`). Port 0 picks a free one.

        `limits` apply to each application.
        """
        self._limits = limits
        self._apps = apps
        self._runners: list[web.AppRunner] = []
        self._servers: list[asyncio.Server] = []
        self.addresses: dict[str, str] = {}

    async def __aenter__(self) -> Self:
        """Start listening.

        Raises:
            TerminalError: an address is invalid or in use.
        """
        for name, (app, address) in self._apps.items():
            host, port = parse_address(address)
            runner = web.AppRunner(app, access_log=None)
            await runner.setup()
            self._runners.append(runner)
            assert runner.server is not None
            try:
                server, bound = await listen(runner.server, host=host, port=port, limits=self._limits)
            except OSError as error:
                await self.__aexit__(None, None, None)
                raise TerminalError(
                    f"cannot listen on {address}: {error.strerror}", code=ErrorCode.LOCAL_SYSTEM, subject=name
                ) from error
            self._servers.append(server)
            self.addresses[name] = f"[{bound[0]}]:{bound[1]}" if ":" in bound[0] else f"{bound[0]}:{bound[1]}"
        return self

    async def __aexit__(self, *_: object) -> None:
        for server in self._servers:
            server.close()
        for runner in self._runners:
            await runner.cleanup()
        self._servers.clear()
        self._runners.clear()
