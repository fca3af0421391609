"""The base of the controller simulators: HTTPS with its own CA, sessions, a request log and injected faults."""

import asyncio
import enum
import math
import secrets
import ssl
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import ClassVar, Final, Self

from aiohttp import web
from aiohttp.typedefs import Handler

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.system.ports import LOOPBACK
from gitops_ctl.server.certificates import CertificateAuthority

_MAX_REQUEST_BYTES: Final = 16 << 20


class Fault(enum.Enum):
    """A way in which a simulated controller fails a request. Only LOST_REPLY and BROKEN_PAGE let it take effect."""

    UNAUTHORIZED = enum.auto()
    FORBIDDEN = enum.auto()
    BAD_REQUEST = enum.auto()
    RATE_LIMITED = enum.auto()
    SERVER_ERROR = enum.auto()
    REDIRECT = enum.auto()
    BROKEN_PAGE = enum.auto()
    ENDLESS_REPLY = enum.auto()
    NO_REPLY = enum.auto()
    LOST_REQUEST = enum.auto()
    LOST_REPLY = enum.auto()


_STATUSES: Final = {
    Fault.UNAUTHORIZED: (401, {}),
    Fault.FORBIDDEN: (403, {}),
    Fault.BAD_REQUEST: (400, {}),
    Fault.RATE_LIMITED: (429, {"Retry-After": "0"}),
    Fault.SERVER_ERROR: (503, {}),
    Fault.REDIRECT: (307, {"Location": "/redirected"}),
}


@dataclass(frozen=True, slots=True)
class LoggedRequest:
    """An HTTP request that a simulated controller received.

    `is_login` marks a request that starts or ends a session, and `is_query` one to a path where a POST only reads.
    """

    method: str
    path: str
    query: Mapping[str, str]
    body: bytes = field(repr=False)
    is_login: bool = False
    is_query: bool = False

    @property
    def is_mutation(self) -> bool:
        return self.method not in ("GET", "HEAD") and not self.is_login and not self.is_query


@dataclass(slots=True)
class _Injection:
    fault: Fault
    matches: Callable[[LoggedRequest], bool]
    times: int | None
    skip: int


@dataclass(slots=True)
class RateWindow:
    """A rate limit: `allowed` requests per window of `seconds`. A window starts with its first request.

    Catalyst Center allows 100 a minute: https://github.com/cisco-en-programmability/dnacentersdk/issues/120

    Attributes:
        tells_when: a refusal has the header `Retry-After`.
    """

    clock: Clock
    allowed: int = 100
    seconds: float = 60.0
    tells_when: bool = True
    _used: int = field(default=0, init=False)
    _ends_s: float = field(default=-math.inf, init=False)

    def count_request(self) -> web.Response | None:
        """Count a request, and return a 429 reply if it is beyond the limit, or else None."""
        now_s = self.clock.boot_s()
        if now_s >= self._ends_s:
            self._used = 0
            self._ends_s = now_s + self.seconds
        self._used += 1
        if self._used <= self.allowed:
            return None
        headers = {"Retry-After": str(math.ceil(self._ends_s - now_s))} if self.tells_when else {}
        return web.json_response({"message": "Too many requests"}, status=429, headers=headers)


class ControllerSimulator(ABC):
    """The base class of the simulated network controllers.

    A subclass adds routes and state. Use it with `async with`.

    Attributes:
        login_paths: the paths that need no session.
        query_paths: the paths at which a POST only reads.
        url: the endpoint, once started.
        ca_path: the certificate of the CA that signed the server's.
        username, password: the accepted credentials; a test may change them.
        requests: every request so far.
        on_request: awaited before each request is handled.
        rate_window: limits all requests, including logins.
    """

    login_paths: ClassVar[tuple[str, ...]]
    query_paths: ClassVar[tuple[str, ...]] = ()

    def __init__(self, directory: Path, *, username: str = "admin", password: str = "") -> None:
        """Prepare a simulator without starting it.

        `directory` keeps the CA. The password is random unless it is given.
        """
        self._authority = CertificateAuthority(directory, "ca", clock=SystemClock())
        self._runner: web.AppRunner | None = None
        self._injections: list[_Injection] = []
        self._tokens: set[str] = set()
        self._stopping = asyncio.Event()
        self.url = ""
        self.ca_path = self._authority.certificate_path
        self.username = username
        self.password = password or secrets.token_urlsafe(12)
        self.requests: list[LoggedRequest] = []
        self.on_request: Callable[[LoggedRequest], Awaitable[None]] | None = None
        self.rate_window: RateWindow | None = None

    @abstractmethod
    def add_routes(self, router: web.UrlDispatcher) -> None:
        """Add the product's routes, including those of `login_paths`."""

    @abstractmethod
    def read_token(self, request: web.Request) -> str:
        """Return the session token that a request carries, or an empty string."""

    def reject_session(self, request: web.Request) -> web.StreamResponse:
        """Return the reply to a request without a valid session."""
        return web.json_response({"message": "Unauthorized"}, status=401)

    def start_session(self, username: str, password: str) -> str | None:
        """Return a new token, or None if the credentials are wrong."""
        if (username, password) != (self.username, self.password):
            return None
        token = secrets.token_hex(16)
        self._tokens.add(token)
        return token

    def has_session(self, token: str) -> bool:
        return token in self._tokens

    def end_session(self, token: str) -> None:
        self._tokens.discard(token)

    def expire_sessions(self) -> None:
        self._tokens.clear()

    @property
    def mutations(self) -> list[LoggedRequest]:
        return [request for request in self.requests if request.is_mutation]

    def inject(
        self,
        fault: Fault,
        matches: Callable[[LoggedRequest], bool] = lambda request: not request.is_login,
        *,
        times: int | None = 1,
        skip: int = 0,
    ) -> None:
        """Make the requests that `matches` accepts fail with `fault`: let `skip` pass, then fail `times` of them.

        If `times` is None, all later ones fail.
        """
        self._injections.append(_Injection(fault, matches, times, skip))

    def clear_faults(self) -> None:
        self._injections.clear()

    async def start(self, port: int = 0, *, address: str = LOOPBACK) -> None:
        """Start serving HTTPS with a certificate for `address`, and set `url`. Port 0 picks a free one."""
        application = web.Application(middlewares=[self._handle], client_max_size=_MAX_REQUEST_BYTES)
        self.add_routes(application.router)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self._authority.issue_server("server", hosts=[address]))
        self._stopping.clear()
        self._runner = web.AppRunner(application, access_log=None, shutdown_timeout=1.0)
        await self._runner.setup()
        await web.TCPSite(self._runner, address, port, ssl_context=context).start()
        self.url = f"https://{address}:{self._runner.addresses[0][1]}"

    async def stop(self) -> None:
        self._stopping.set()
        if self._runner is not None:
            await self._runner.cleanup()
            self._runner = None

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    @web.middleware
    async def _handle(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        is_login = request.path in self.login_paths
        body = await request.read()
        is_query = request.path.rstrip("/") in self.query_paths
        logged = LoggedRequest(request.method, request.path, dict(request.query), body, is_login, is_query)
        self.requests.append(logged)
        if self.on_request is not None:
            await self.on_request(logged)
        if self.rate_window is not None and (refusal := self.rate_window.count_request()) is not None:
            return refusal
        fault = self._take_fault(logged)
        if fault not in (None, Fault.LOST_REPLY, Fault.BROKEN_PAGE):
            assert fault is not None
            return await self._misbehave(fault, request, logged)
        if not is_login and not self.has_session(self.read_token(request)):
            return self.reject_session(request)
        response = await handler(request)
        if fault is Fault.BROKEN_PAGE and isinstance(response, web.Response):
            text = response.text or ""
            return web.Response(text=text[: len(text) // 2], content_type="application/json")
        return _disconnect(request) if fault is Fault.LOST_REPLY else response

    def _take_fault(self, request: LoggedRequest) -> Fault | None:
        for injection in self._injections:
            if injection.times == 0 or not injection.matches(request):
                continue
            if injection.skip:
                injection.skip -= 1
                continue
            injection.times = None if injection.times is None else injection.times - 1
            return injection.fault
        return None

    async def _misbehave(self, fault: Fault, request: web.Request, logged: LoggedRequest) -> web.StreamResponse:
        if fault in _STATUSES:
            # Real controllers quote the request in their errors, so a client must not pass the text on.
            status, headers = _STATUSES[fault]
            return web.json_response({"message": logged.body.decode(errors="replace")}, status=status, headers=headers)
        if fault is Fault.ENDLESS_REPLY:
            response = web.StreamResponse(headers={"Content-Type": "application/json"})
            with suppress(ConnectionError):
                await response.prepare(request)
                while not self._stopping.is_set():
                    await response.write(b" " * (1 << 16))
                    await asyncio.sleep(0)
            return response
        if fault is Fault.NO_REPLY:
            await self._stopping.wait()
        return _disconnect(request)


def _disconnect(request: web.Request) -> web.Response:
    if request.transport is not None:
        request.transport.abort()
    return web.Response()
