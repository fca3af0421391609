"""The HTTP client for forges, built on httpx2.

* Only the proxy variables are read from the environment, never credentials.

* Every wait has a timeout, and so does the request as a whole.

* Responses are streamed up to a size limit and never decompressed.

* Redirects are followed only for reads, and only within the same origin.

* Only idempotent requests are retried.

* Error messages never include headers, queries or user info.
"""

import asyncio
import os
import random
import ssl
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Final, Self

import httpx2

from gitops_ctl import __version__
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import (
    BlockedError,
    GitopsError,
    RateLimited,
    Refused,
    ReplyLost,
    Unavailable,
    caused_by,
)
from gitops_ctl.core.http import DEFAULT_REQUEST_LIMITS, HttpResponse, RequestLimits
from gitops_ctl.core.proxy import Proxy, build_proxy_error, find_proxy
from gitops_ctl.git.forge.errors import AnswerRefused, RedirectRefused, ResponseTooLong
from gitops_ctl.git.forge.rate_limit import ForgeRateLimiter, parse_rate_limit, parse_retry_after

USER_AGENT: Final = f"gitops-ctl/{__version__}"

_TIMEOUTS: Final = httpx2.Timeout(connect=5.0, read=30.0, write=30.0, pool=5.0)
_RETRIES: Final = 3
_FIRST_WAIT_S: Final = 0.5
_MAX_WAIT_S: Final = 5.0
_REDIRECTS: Final = (301, 302, 303, 307, 308)
_MAX_REDIRECTS: Final = 3
_MAX_CA_BUNDLES: Final = 32
_NEVER_SENT: Final = (httpx2.ConnectError, httpx2.ConnectTimeout, httpx2.PoolTimeout, httpx2.ProxyError)
_READ_METHODS: Final = ("GET", "HEAD")


@dataclass(slots=True)
class _Pool:
    """The connection pool for one CA bundle and proxy."""

    client: httpx2.AsyncClient
    proxy: Proxy | None
    busy: int = 0


class HttpxClient:
    """Implements `core.http.HttpClient`. Use it as an async context manager, or close it.

    Args:
        clock: used for waits.
        jitter: returns a random number in [0, 1).
        transport: replaces the network in tests.
    """

    def __init__(
        self,
        *,
        clock: Clock,
        jitter: Callable[[], float] = random.SystemRandom().random,
        transport: httpx2.AsyncBaseTransport | None = None,
    ) -> None:
        self._clock = clock
        self._jitter = jitter
        self._transport = transport
        self._rate_limiter = ForgeRateLimiter(clock)
        self._pools: dict[tuple[bytes | None, Proxy | None], _Pool] = {}

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close all connections."""
        pools, self._pools = self._pools, {}
        for pool in pools.values():
            await pool.client.aclose()

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str] = {},
        body: bytes = b"",
        idempotent: bool | None = None,
        limits: RequestLimits = DEFAULT_REQUEST_LIMITS,
    ) -> HttpResponse:
        """Send a request. See `core.http.HttpClient.request`."""
        request = _build_request(method, url, headers=headers, body=body)
        call = _format_call(request)
        if pause_s := self._rate_limiter.get_remaining_s(request.url.netloc.decode(), headers):
            raise _rate_limit_error(call, pause_s)
        if limits.gap_s:
            await self._rate_limiter.wait_for_slot(request.url.netloc.decode(), gap_s=limits.gap_s)
        repeatable = method in _READ_METHODS if idempotent is None else idempotent
        try:
            async with asyncio.timeout(limits.deadline_s):
                return await self._send_with_retries(request, limits=limits, repeatable=repeatable)
        except TimeoutError as error:
            raise _no_response_error(
                call, f"no response within {limits.deadline_s:g} s", sent=not repeatable
            ) from error

    async def _send_with_retries(
        self, request: httpx2.Request, *, limits: RequestLimits, repeatable: bool
    ) -> HttpResponse:
        """Send the request, retrying if that is allowed and may help."""
        wait_s = _FIRST_WAIT_S
        for tries_left in range(_RETRIES if repeatable else 0, -1, -1):
            try:
                response = await self._send_with_redirects(request, limits=limits, repeatable=repeatable)
                self._check_response(request, response, repeatable=repeatable)
                return response
            except (Unavailable, ReplyLost) as error:
                requested_s = error.retry_after_s or 0.0
                if not tries_left or requested_s > _MAX_WAIT_S:
                    raise
                await self._clock.sleep(max(requested_s, wait_s * (0.5 + self._jitter())))
                wait_s = min(_MAX_WAIT_S, wait_s * 2)
        raise AssertionError("the last try returns or raises")

    def _check_response(self, request: httpx2.Request, response: HttpResponse, *, repeatable: bool) -> None:
        """Raise if the response is a rate limit or a server error."""
        call, now = _format_call(request), self._clock.wall()
        requested_s = parse_rate_limit(response, now=now)
        if requested_s is not None:
            self._rate_limiter.pause(request.url.netloc.decode(), request.headers, seconds=requested_s)
            raise _rate_limit_error(call, requested_s)
        if response.status >= 500:
            raise _no_response_error(
                call,
                f"returned status {response.status}",
                sent=not repeatable,
                retry_after_s=parse_retry_after(response.headers, now=now),
            )

    async def _send_with_redirects(
        self, request: httpx2.Request, *, limits: RequestLimits, repeatable: bool
    ) -> HttpResponse:
        """Send the request once, following same-origin redirects."""
        pool = await self._get_pool(limits.ca, request)
        pool.busy += 1
        try:
            for _ in range(_MAX_REDIRECTS + 1):
                with _map_errors(request, pool.proxy, sent=not repeatable):
                    response = await _send(pool.client, request, max_bytes=limits.max_bytes)
                if response.status not in _REDIRECTS:
                    return response
                request = _follow_redirect(request, response)
            raise RedirectRefused(f"{_format_call(request)}: more than {_MAX_REDIRECTS} consecutive redirects")
        finally:
            pool.busy -= 1

    async def _get_pool(self, ca: bytes | None, request: httpx2.Request) -> _Pool:
        proxy = find_proxy(*_get_origin(request.url), environment=os.environ)
        pool = self._pools.get((ca, proxy))
        if pool is None:
            await self._drop_idle()
            client = httpx2.AsyncClient(
                verify=_build_ssl_context(ca, request),
                timeout=_TIMEOUTS,
                follow_redirects=False,
                trust_env=False,
                proxy=proxy.url if proxy else None,
                transport=self._transport,
            )
            pool = self._pools[ca, proxy] = _Pool(client, proxy)
        return pool

    async def _drop_idle(self) -> None:
        """Close idle pools beyond the limit. Tenants control the CA bundles, so their number is capped."""
        idle = [key for key, pool in self._pools.items() if not pool.busy]
        for key in idle[: max(0, len(self._pools) - _MAX_CA_BUNDLES + 1)]:
            await self._pools.pop(key).client.aclose()


def _build_request(method: str, url: str, *, headers: Mapping[str, str], body: bytes) -> httpx2.Request:
    """Build a request. Compression is not accepted, because the decompressed size is unbounded.

    Raises:
        Refused: URL_REFUSED if the URL is not http or https, or has user info.
    """
    try:
        parsed = httpx2.URL(url)
    except httpx2.InvalidURL:
        raise Refused("the forge URL is invalid", code=ErrorCode.URL_REFUSED) from None
    if parsed.scheme not in ("http", "https") or not parsed.host or parsed.userinfo:
        raise Refused("the forge URL must be https://host/path, without user info", code=ErrorCode.URL_REFUSED)
    own = {"User-Agent": USER_AGENT, "Accept-Encoding": "identity"}
    try:
        return httpx2.Request(method, parsed, headers={**own, **headers}, content=body)
    except (UnicodeEncodeError, TypeError):
        raise Refused(f"{method} {_format_url(parsed)}: a header is invalid", code=ErrorCode.TOKEN_REJECTED) from None


async def _send(client: httpx2.AsyncClient, request: httpx2.Request, *, max_bytes: int) -> HttpResponse:
    """Send the request and read at most `max_bytes` of the response."""
    response = await client.send(request, stream=True)
    try:
        if response.headers.get("content-encoding", "identity").lower() != "identity":
            raise AnswerRefused(f"{_format_call(request)}: the response is compressed, which was not requested")
        body = bytearray()
        async for chunk in response.aiter_raw():
            body += chunk
            if len(body) > max_bytes:
                raise ResponseTooLong(f"{_format_call(request)}: the response is longer than {max_bytes} bytes")
    finally:
        await response.aclose()
    headers = {name.lower(): value for name, value in response.headers.items()}
    return HttpResponse(response.status_code, headers, bytes(body))


def _follow_redirect(request: httpx2.Request, response: HttpResponse) -> httpx2.Request:
    """Return the request for a redirect's target.

    Raises:
        RedirectRefused: the origin differs, or the request is not a read.
    """
    try:
        target = request.url.join(response.headers.get("location", ""))
    except (httpx2.InvalidURL, ValueError):
        raise RedirectRefused(f"{_format_call(request)}: the redirect URL is invalid") from None
    origin, target_origin = _get_origin(request.url), _get_origin(target)
    if origin != target_origin or request.method not in _READ_METHODS:
        message = f"{_format_call(request)} is redirected to {_format_url(target)}"
        raise RedirectRefused(message if origin != target_origin else f"{message}, but only reads follow redirects")
    return httpx2.Request(request.method, target.copy_with(userinfo=b""), headers=_strip_host(request.headers))


def _strip_host(headers: httpx2.Headers) -> list[tuple[str, str]]:
    return [(name, value) for name, value in headers.items() if name.lower() != "host"]


def _get_origin(url: httpx2.URL) -> tuple[str, str, int]:
    return url.scheme, url.host.lower(), url.port or (443 if url.scheme == "https" else 80)


def _format_url(url: httpx2.URL) -> str:
    """Return the scheme, host, port and path for messages, truncated."""
    port = f":{url.port}" if url.port else ""
    return f"{url.scheme}://{url.host}{port}{url.path}"[:300]


def _format_call(request: httpx2.Request) -> str:
    return f"{request.method} {_format_url(request.url)}"


def _build_ssl_context(ca: bytes | None, request: httpx2.Request) -> ssl.SSLContext:
    """Build the TLS context. `create_default_context` is avoided because it honors SSLKEYLOGFILE."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_2
    if ca is None:
        context.load_default_certs()
        return context
    try:
        context.load_verify_locations(cadata=ca.decode("ascii", "ignore"))
    except (ssl.SSLError, ValueError):
        message = f"{_format_call(request)}: the CA bundle contains no readable certificate"
        raise BlockedError(message, code=ErrorCode.CERTIFICATE_REFUSED) from None
    return context


@contextmanager
def _map_errors(request: httpx2.Request, proxy: Proxy | None, *, sent: bool) -> Iterator[None]:
    """Convert httpx2 exceptions into gitops-ctl errors."""
    call = _format_call(request)
    try:
        yield
    except _NEVER_SENT as error:
        if caused_by(error, ssl.SSLCertVerificationError):
            message = f"{call}: the certificate of the server is not trusted"
            raise BlockedError(message, code=ErrorCode.CERTIFICATE_REFUSED) from error
        if proxy is not None and not isinstance(error, httpx2.PoolTimeout):
            raise build_proxy_error(proxy, server=request.url.netloc.decode(), response=str(error)) from error
        raise _no_response_error(call, "no connection", sent=False) from error
    except httpx2.LocalProtocolError:
        # The exception quotes the invalid header, which may be the token.
        raise Refused(f"{call}: a header is invalid", code=ErrorCode.TOKEN_REJECTED) from None
    except httpx2.TransportError as error:
        raise _no_response_error(call, f"incomplete response ({type(error).__name__})", sent=sent) from error


def _no_response_error(call: str, detail: str, *, sent: bool, retry_after_s: float | None = None) -> GitopsError:
    if sent:
        message = f"{call}: {detail}; the outcome will be checked before retrying"
        return ReplyLost(message, code=ErrorCode.FORGE_UNAVAILABLE, retry_after_s=retry_after_s)
    return Unavailable(f"{call}: {detail}", code=ErrorCode.FORGE_UNAVAILABLE, retry_after_s=retry_after_s)


def _rate_limit_error(call: str, seconds: float) -> RateLimited:
    message = f"{call}: rate limited by the forge for {seconds:.0f} s"
    return RateLimited(message, code=ErrorCode.FORGE_RATE_LIMITED, retry_after_s=seconds)
