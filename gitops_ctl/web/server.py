"""The web server of `gitops-ctl ui`.

A private view answers with the user's cluster credentials, so only that user's browser may reach it:

- It listens on loopback, which keeps other machines out.
- Every path starts with a random token, which keeps other local users out.
- It answers only to a loopback name in `Host`, which defeats DNS rebinding.

A view that a team shares needs none of that: it has no credentials but the cluster token of each request.
"""

import hmac
import os
import ssl
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import aclosing, asynccontextmanager, closing
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import Final

from aiohttp import web

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, GitopsError, NotFound, Refused, TransientError, Unavailable
from gitops_ctl.core.system.ports import LOOPBACK
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.web.commit_progress import explain_reason, get_stage_color
from gitops_ctl.web.links import Links, list_sections
from gitops_ctl.web.page_request import PageRequest, Values
from gitops_ctl.web.pages import PAGES, UNKNOWN_PAGE, WebPage
from gitops_ctl.web.reader import ClusterState, ViewOptions, ViewReader
from gitops_ctl.web.team import TeamSessions
from gitops_ctl.web.templating import read_asset, render_template
from gitops_ctl.workflows.checkout.cluster import build_unreachable_hint

_HOST_NAMES: Final = (LOOPBACK, "localhost", "[::1]")
"""With any port, so that `ssh -L` may use another one."""
_ASSETS: Final = {"style.css": "text/css", "live.js": "text/javascript", "icon.svg": "image/svg+xml"}
_HEADERS: Final = {
    "Content-Security-Policy": (
        "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; connect-src 'self'; "
        "form-action 'self'; base-uri 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "
        "trusted-types 'none'"
    ),
    "Referrer-Policy": "no-referrer",  # a link to a forge must not carry the token
    "Cache-Control": "no-store",
    "X-Content-Type-Options": "nosniff",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
}

_READER: Final = web.RequestKey("reader", ViewReader)
_OUTAGE: Final = web.RequestKey("outage", Unavailable)
"""Set in place of the reader if the cluster could not be asked who the viewer is."""

_Handler = Callable[[web.Request], Awaitable[web.StreamResponse]]
_Authenticator = Callable[[web.Request], Awaitable[ViewReader]]


@dataclass(frozen=True, slots=True)
class ListenAddress:
    """The host, port and TLS context on which the web UI listens. Port 0 means any free one."""

    host: str = LOOPBACK
    port: int = 0
    tls: ssl.SSLContext | None = None

    def format_url(self, port: int) -> str:
        return f"{'https' if self.tls else 'http'}://{f'[{self.host}]' if ':' in self.host else self.host}:{port}"


@dataclass(slots=True)
class _ClusterContact:
    """The URL of the API server, and when it last answered any viewer."""

    host: str
    answered_at: datetime

    def explain_outage(self, error: Unavailable) -> Unavailable:
        return Unavailable(
            f"the controller has not answered since {to_rfc3339(self.answered_at)}: {error.message}",
            code=ErrorCode.CLUSTER_UNREACHABLE,
            hint=build_unreachable_hint(error, self.host),
        )


@asynccontextmanager
async def serve_view(client: KubeClient, options: ViewOptions, *, port: int, token: str) -> AsyncIterator[str]:
    """Serve the web UI on loopback with this client's credentials, and yield its URL.

    `token` is the secret that every path must start with. Port 0 means any free one.

    Raises:
        Refused: USAGE, the port cannot be used.
        GitopsError: the cluster is unreachable, or rejects the credentials.
    """
    with closing(ViewReader(client, options)) as reader:
        contact = _ClusterContact(client.config.host, (await reader.read_state()).snapshot.now)
        application = _build_application(partial(_authorize, reader, token), contact, prefix=f"/{token}")
        application.router.add_get(f"/{token}", partial(_redirect, f"/{token}/"))
        async with _run(application, ListenAddress(port=port)) as url:
            yield f"{url}/{token}/"


@asynccontextmanager
async def serve_team_view(sessions: TeamSessions, address: ListenAddress) -> AsyncIterator[str]:
    """Serve the web UI to several users, who each authenticate with their own cluster token, and yield its URL.

    Raises:
        Refused: USAGE, the address cannot be used.
    """
    contact = _ClusterContact(sessions.cluster.host, sessions.clock.wall())
    async with aclosing(sessions), _run(_build_application(sessions.authenticate, contact, prefix=""), address) as url:
        yield f"{url}/"


@asynccontextmanager
async def _run(application: web.Application, address: ListenAddress) -> AsyncIterator[str]:
    # An identity provider puts a person's groups into the token, and a proxy forwards its cookies.
    runner = web.AppRunner(application, access_log=None, shutdown_timeout=1.0, max_field_size=65536)
    await runner.setup()
    try:
        await _listen(runner, address)
        yield address.format_url(runner.addresses[0][1])
    finally:
        await runner.cleanup()


async def _listen(runner: web.AppRunner, address: ListenAddress) -> None:
    try:
        await web.TCPSite(runner, address.host, address.port, ssl_context=address.tls).start()
    except OSError as error:
        raise Refused(
            f"cannot listen on the port: {os.strerror(error.errno or 0)}",
            code=ErrorCode.USAGE,
            subject=address.format_url(address.port),
            hint="choose another --port, or omit it to get a free one",
        ) from error


def _build_application(authenticate: _Authenticator, contact: _ClusterContact, *, prefix: str) -> web.Application:
    @web.middleware
    async def guard(request: web.Request, handler: _Handler) -> web.StreamResponse:
        try:
            request[_READER] = await authenticate(request)
        except Unavailable as error:  # the page that says so needs its script, to recover
            request[_OUTAGE] = error
        return await handler(request)

    application = web.Application(middlewares=[guard])
    application.on_response_prepare.append(_add_headers)
    for page in PAGES:
        application.router.add_get(f"{prefix}{page.path}", partial(_serve_page, Links(prefix), contact, page))
    for name in _ASSETS:
        application.router.add_get(f"{prefix}/{name}", partial(_serve_asset, name))
    application.router.add_get(f"{prefix}/{{address:.*}}", partial(_serve_page, Links(prefix), contact, UNKNOWN_PAGE))
    return application


async def _authorize(reader: ViewReader, token: str, request: web.Request) -> ViewReader:
    host = request.headers.get("Host", "").lower()
    name, _, port = host.rpartition(":")
    if (name if port.isdecimal() else host) not in _HOST_NAMES:
        raise web.HTTPMisdirectedRequest(text=f"This view answers only to {LOOPBACK} and localhost.\n")
    given = request.raw_path.removeprefix("/").partition("/")[0]
    if not hmac.compare_digest(given.encode(errors="replace"), token.encode()):
        raise web.HTTPForbidden(text="Open the address that `gitops-ctl ui` printed. It changes with each start.\n")
    return reader


async def _add_headers(_request: web.Request, response: web.StreamResponse) -> None:
    response.headers.update(_HEADERS)


async def _redirect(location: str, _request: web.Request) -> web.Response:
    raise web.HTTPFound(location)


async def _serve_asset(name: str, _request: web.Request) -> web.Response:
    return web.Response(text=read_asset(name), content_type=_ASSETS[name])


async def _serve_page(links: Links, contact: _ClusterContact, page: WebPage, request: web.Request) -> web.Response:
    """Render a page, or an error page if reading its data raises GitopsError.

    After an error that can pass, even a page that is not live reloads itself, so the view recovers.
    """
    reader = request.get(_READER)
    key = (request.match_info.get("namespace", ""), request.match_info.get("name", ""))
    state: ClusterState | None = None
    template = page.template
    status = 200
    values: Values
    try:
        if reader is None:
            raise request[_OUTAGE]
        state = await reader.read_state()
        contact.answered_at = max(contact.answered_at, state.snapshot.now)
        values = await page.build(PageRequest(reader, state, key, request.query))
    except GitopsError as error:
        template = "error"
        status = _get_status(error)
        shown = contact.explain_outage(error) if state is None and isinstance(error, Unavailable) else error
        values = {"error": shown, "is_retried": isinstance(error, TransientError)}
    text = render_template(
        f"ui/{template}.html",
        **{"subjects": {}, "is_retried": False, **values},
        view=page,
        state=state,
        links=links,
        sections=list_sections(state.snapshot if state else None, current=page.section),
        explain_reason=explain_reason,
        get_stage_color=get_stage_color,
        options=reader.options if reader else None,
        forbidden=[kind for kind in page.kinds if state is not None and kind in state.snapshot.forbidden],
    )
    return web.Response(text=text, status=status, content_type="text/html")


def _get_status(error: GitopsError) -> int:
    statuses = ((Forbidden, 403), (NotFound, 404), (TransientError, 503))
    return next((status for kind, status in statuses if isinstance(error, kind)), 502)
