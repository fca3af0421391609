"""Sends single HTTPS requests to one endpoint, within its limits. Nothing is repeated and no redirect is followed."""

import asyncio
import ssl
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Final, TypeAlias

import aiohttp
import msgspec

from gitops_ctl.api.cisco.network_controller import ControllerConnection, RateLimit
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.duration import format_duration, to_seconds
from gitops_ctl.core.http_session import ConnectionBroken, prevent_replay
from gitops_ctl.git.forge.rate_limit import parse_retry_after
from gitops_ctl.kube.runtime.workqueue import TokenBucket
from gitops_ctl.network_controllers.adapters.api import ControllerError, Reply, Request

BeforeSend: TypeAlias = Callable[[], Awaitable[None]]

MAX_REPLY_BYTES: Final = 16 << 20
MAX_WAIT_S: Final = 300.0
"""How long one request waits for pauses that the controller asks for. After that it fails, so that status says so."""
_DEFAULT_PAUSE_S: Final = 15.0
"""The pause after HTTP 429 without `Retry-After`."""
_DEFAULT_RATE: Final = RateLimit(requests_per_second=5, burst=10)
_KEEPALIVE_S: Final = 2.0
"""How long an idle connection is reused. A write on one that the server has just closed has an unknown outcome."""


class NoCompleteReply(ControllerError):
    """A request got no usable reply, so it may have reached the controller and taken effect."""


class ControllerTransport:
    """The connections, rate limit and concurrency limit of one endpoint.

    Attributes:
        timeout_s: the limit of one request, including its reply.
        counts: requests by method and status class.
    """

    def __init__(self, endpoint: str, connection: ControllerConnection, *, clock: Clock) -> None:
        rate = connection.rate_limit or _DEFAULT_RATE
        self.timeout_s = to_seconds(connection.request_timeout)
        self.counts: Counter[tuple[str, str]] = Counter()
        self._endpoint = endpoint.rstrip("/")
        self._clock = clock
        self._bucket = TokenBucket(rate=rate.requests_per_second, burst=rate.burst)
        self._slots = asyncio.Semaphore(connection.max_concurrent_requests)
        self._paused_until_s = 0.0
        self._http: aiohttp.ClientSession | None = None

    @property
    def pause_s(self) -> float:
        """The seconds that remain of the pause that the controller asked for with HTTP 429 or 503; 0 if none."""
        return max(0.0, self._paused_until_s - self._clock.boot_s())

    async def close(self) -> None:
        if self._http is not None:
            await self._http.close()
            self._http = None

    async def send(self, request: Request, tls: ssl.SSLContext, before_send: BeforeSend | None = None) -> Reply:
        """Send one request within the rate and concurrency limits, and return the reply, whatever its status.

        `before_send` runs after all waiting, and may raise to cancel. HTTP 429, or 503 with `Retry-After`, pauses later
        requests.

        Raises:
            NoCompleteReply: the request may have been processed.
            ControllerError: the request was not sent.
        """
        if {".", ".."} & set(request.path.split("/")):
            raise ControllerError("RequestRefused", "a name that consists of dots cannot be part of a URL")
        async with self._slots:
            await self._wait_for_turn()
            if before_send is not None:
                await before_send()
            try:
                reply = await self._exchange(request, tls)
            except ControllerError:
                self.counts[request.method, "error"] += 1
                raise
        self.counts[request.method, f"{reply.status // 100}xx"] += 1
        if reply.status in (429, 503):
            pause_s = parse_retry_after(reply.headers, now=self._clock.wall())
            if pause_s is None:
                pause_s = _DEFAULT_PAUSE_S if reply.status == 429 else 0.0
            self._paused_until_s = max(self._paused_until_s, self._clock.boot_s() + pause_s)
        return reply

    async def _wait_for_turn(self) -> None:
        while True:
            if (pause_s := self.pause_s) > MAX_WAIT_S:
                raise ControllerError("RateLimited", "the controller has asked for a pause", retry_after_s=pause_s)
            if (wait_s := pause_s or self._bucket.reserve(now_s=self._clock.boot_s())) > 0:
                await self._clock.sleep(wait_s)
            # The reply to another request may have started a pause in the meantime.
            if not pause_s and not self.pause_s:
                return

    async def _exchange(self, request: Request, tls: ssl.SSLContext) -> Reply:
        headers = dict(request.headers or {})
        data: object = request.form
        if request.json is not None:
            data = msgspec.json.encode(request.json)
            headers.setdefault("Content-Type", "application/json")
        url = self._endpoint + request.path
        try:
            async with self._open().request(
                request.method, url, params=request.params, data=data, headers=headers, ssl=tls, allow_redirects=False
            ) as response:
                return await _read_reply(request, response)
        except aiohttp.ClientConnectorCertificateError as error:
            cause = getattr(error.certificate_error, "verify_message", "")
            raise ControllerError(
                "CertificateRefused", f"the controller's certificate is not trusted ({cause}); check spec.tls"
            ) from None
        except aiohttp.ClientConnectorError, aiohttp.ConnectionTimeoutError, aiohttp.InvalidURL:
            raise ControllerError("Unreachable", "cannot open a TLS connection to spec.endpoint") from None
        except TimeoutError:
            limit = format_duration(self.timeout_s)
            raise NoCompleteReply("Unreachable", f"{request} got no complete reply within {limit}") from None
        except aiohttp.ClientError, OSError, ConnectionBroken:
            raise NoCompleteReply("Unreachable", f"the connection broke during {request}") from None

    def _open(self) -> aiohttp.ClientSession:
        if self._http is None:
            self._http = aiohttp.ClientSession(
                connector=aiohttp.TCPConnector(keepalive_timeout=_KEEPALIVE_S),
                cookie_jar=aiohttp.DummyCookieJar(),
                timeout=aiohttp.ClientTimeout(total=self.timeout_s, connect=self.timeout_s / 2),
                middlewares=(prevent_replay,),
            )
        return self._http


async def _read_reply(request: Request, response: aiohttp.ClientResponse) -> Reply:
    chunks = []
    size = 0
    async for chunk in response.content.iter_any():
        size += len(chunk)
        if size > MAX_REPLY_BYTES:
            response.close()
            raise NoCompleteReply("ReplyTooLarge", f"the reply to {request} exceeds {MAX_REPLY_BYTES >> 20} MiB")
        chunks.append(chunk)
    headers = {name.lower(): value for name, value in response.headers.items()}
    cookies = {name: morsel.value for name, morsel in response.cookies.items()}
    return Reply(request, response.status, headers, cookies, b"".join(chunks))
