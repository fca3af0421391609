"""The HTTP client for forges.

* Only the proxy variables are read from the environment, never credentials.
* Connecting and reading have timeouts, and so does the request as a whole.
* Responses are streamed up to a size limit and never decompressed.
* Redirects are followed only for reads, and only within the same origin.
* Only idempotent requests are retried.
* Error messages never include headers, queries or user info.
"""

import asyncio
import os
import random
import ssl
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import lru_cache
from typing import Final, Self
from urllib.parse import urljoin

import aiohttp
from yarl import URL

from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, RateLimited, Refused, ReplyLost, Unavailable
from gitops_ctl.core.http import DEFAULT_REQUEST_LIMITS, HttpRequestLimits, HttpResponse
from gitops_ctl.core.http_session import (
    ConnectionBroken,
    HttpRequest,
    HttpSession,
    InvalidHeader,
    NotSent,
    StreamedResponse,
    get_origin,
    parse_http_url,
)
from gitops_ctl.core.proxy import build_proxy_error, find_proxy
from gitops_ctl.core.tls import build_client_context
from gitops_ctl.git.forge.errors import AnswerRefused, RedirectRefused, ResponseTooLong
from gitops_ctl.git.forge.rate_limit import ForgeRateLimiter, parse_retry_after

_TIMEOUTS: Final = aiohttp.ClientTimeout(connect=10.0, sock_read=30.0)
"""`connect` covers the wait for a free connection, DNS, TCP, the proxy and TLS."""
_RETRIES: Final = 3
_FIRST_WAIT_S: Final = 0.5
_MAX_WAIT_S: Final = 5.0
_REDIRECTS: Final = (301, 302, 303, 307, 308)
_MAX_REDIRECTS: Final = 3
_MAX_CA_BUNDLES: Final = 32
"""Tenants control the CA bundles, so the number of cached TLS contexts is capped."""
_READ_METHODS: Final = ("GET", "HEAD")


class ForgeHttpClient:
    """An `HttpClient` for forge APIs, with retries, rate limits and restricted redirects.

    Use it as an async context manager, or close it.

    Args:
        clock: used for waits.
        jitter: returns a random number in [0, 1).
        session: replaces the network in tests.
    """

    def __init__(
        self,
        *,
        clock: Clock,
        jitter: Callable[[], float] = random.SystemRandom().random,
        session: HttpSession | None = None,
    ) -> None:
        self._clock = clock
        self._jitter = jitter
        self._session = session or HttpSession(_TIMEOUTS)
        self._rate_limiter = ForgeRateLimiter(clock)
        # A connection is reused only with the same context object.
        self._get_tls_context = lru_cache(_MAX_CA_BUNDLES)(build_client_context)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close all connections."""
        await self._session.aclose()

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str] = {},
        body: bytes = b"",
        idempotent: bool | None = None,
        limits: HttpRequestLimits = DEFAULT_REQUEST_LIMITS,
    ) -> HttpResponse:
        """Send a request within the deadline of `limits`, and retry transient failures if it is idempotent.

        GET and HEAD are idempotent by default. A rate limit raises RateLimited, as do further calls with the same token
        and host until it ends. A server error raises too; a client error is returned. See
        `core.http.HttpClient.request`.
        """
        request = HttpRequest(method, _parse_url(url), headers, body)
        call = _format_call(request)
        if pause_s := self._rate_limiter.get_remaining_s(_get_server(request.url), headers):
            raise _rate_limit_error(call, pause_s)
        if limits.gap_s:
            await self._rate_limiter.wait_for_slot(_get_server(request.url), gap_s=limits.gap_s)
        repeatable = method in _READ_METHODS if idempotent is None else idempotent
        try:
            async with asyncio.timeout(limits.deadline_s):
                return await self._send_with_retries(request, limits=limits, repeatable=repeatable)
        except TimeoutError as error:
            raise _no_response_error(
                call, f"no response within {limits.deadline_s:g} s", sent=not repeatable
            ) from error

    async def _send_with_retries(
        self, request: HttpRequest, *, limits: HttpRequestLimits, repeatable: bool
    ) -> HttpResponse:
        """Send the request. If `repeatable`, retry connection failures and server errors a few times, with backoff."""
        failures = 0
        while True:
            try:
                response = await self._send_with_redirects(request, limits=limits, repeatable=repeatable)
                self._check_response(request, response, repeatable=repeatable)
                return response
            except (Unavailable, ReplyLost) as error:
                failures = failures + 1
                requested_s = error.retry_after_s or 0.0
                if not repeatable or failures > _RETRIES or requested_s > _MAX_WAIT_S:
                    raise
                wait_s = compute_backoff_s(failures, first_s=_FIRST_WAIT_S, cap_s=_MAX_WAIT_S)
                await self._clock.sleep(max(requested_s, wait_s * (0.5 + self._jitter())))

    def _check_response(self, request: HttpRequest, response: HttpResponse, *, repeatable: bool) -> None:
        """Raise RateLimited for a rate-limit response, and pause further requests with that token to that host.

        A server error raises Unavailable, or ReplyLost if the request is not `repeatable` and so may have had an
        effect.
        """
        call = _format_call(request)
        requested_s = self._rate_limiter.record(_get_server(request.url), request.headers, response)
        if requested_s is not None:
            raise _rate_limit_error(call, requested_s)
        if response.status >= 500:
            raise _no_response_error(
                call,
                f"returned status {response.status}",
                sent=not repeatable,
                retry_after_s=parse_retry_after(response.headers, now=self._clock.wall()),
            )

    async def _send_with_redirects(
        self, request: HttpRequest, *, limits: HttpRequestLimits, repeatable: bool
    ) -> HttpResponse:
        """Send the request without retries. A read follows a few same-origin redirects; any other redirect raises."""
        for _ in range(_MAX_REDIRECTS + 1):
            response = await self._send(request, limits=limits, repeatable=repeatable)
            if response.status not in _REDIRECTS:
                return response
            request = _follow_redirect(request, response)
        raise RedirectRefused(f"{_format_call(request)}: more than {_MAX_REDIRECTS} consecutive redirects")

    async def _send(self, request: HttpRequest, *, limits: HttpRequestLimits, repeatable: bool) -> HttpResponse:
        call = _format_call(request)
        proxy = find_proxy(*get_origin(request.url), environment=os.environ)
        try:
            tls = self._get_tls_context(limits.ca)
        except ssl.SSLError, ValueError:
            message = f"{call}: the CA bundle contains no readable certificate"
            raise BlockedError(message, code=ErrorCode.CERTIFICATE_REFUSED) from None
        try:
            async with self._session.send(request, tls=tls, proxy=proxy) as response:
                return await _read_response(response, call, max_bytes=limits.max_bytes)
        except InvalidHeader:
            raise Refused(f"{call}: a header is invalid", code=ErrorCode.TOKEN_REJECTED) from None
        except NotSent as error:
            if error.is_untrusted:
                message = f"{call}: the certificate of the server is not trusted"
                raise BlockedError(message, code=ErrorCode.CERTIFICATE_REFUSED) from None
            if proxy is not None:
                raise build_proxy_error(proxy, server=_get_server(request.url), response=error.proxy_status) from None
            raise _no_response_error(call, "no connection", sent=False) from None
        except ConnectionBroken as error:
            raise _no_response_error(call, f"incomplete response ({error})", sent=not repeatable) from None


def _parse_url(text: str) -> URL:
    try:
        url = parse_http_url(text)
    except ValueError:
        raise Refused("the forge URL is invalid", code=ErrorCode.URL_REFUSED) from None
    if url.scheme not in ("http", "https") or not url.host or url.user or url.password:
        raise Refused("the forge URL must be https://host/path, without user info", code=ErrorCode.URL_REFUSED)
    return url


async def _read_response(response: StreamedResponse, call: str, *, max_bytes: int) -> HttpResponse:
    if response.headers.get("content-encoding", "identity").lower() != "identity":
        raise AnswerRefused(f"{call}: the response is compressed, which was not requested")
    body = bytearray()
    async for chunk in response.chunks:
        body += chunk
        if len(body) > max_bytes:
            raise ResponseTooLong(f"{call}: the response is longer than {max_bytes} bytes")
    return HttpResponse(response.status, response.headers, bytes(body))


def _follow_redirect(request: HttpRequest, response: HttpResponse) -> HttpRequest:
    """Return the request for a redirect's target.

    Raises:
        RedirectRefused: the origin differs, or the request is not a read.
    """
    try:
        target = parse_http_url(urljoin(str(request.url), response.headers.get("location", "")))
    except ValueError:
        raise RedirectRefused(f"{_format_call(request)}: the redirect URL is invalid") from None
    is_same_origin = get_origin(request.url) == get_origin(target)
    if not is_same_origin or request.method not in _READ_METHODS:
        message = f"{_format_call(request)} is redirected to {_format_url(target)}"
        raise RedirectRefused(f"{message}, but only reads follow redirects" if is_same_origin else message)
    return replace(request, url=target, body=b"")


def _get_server(url: URL) -> str:
    """Return the host, and the port unless it is the default."""
    return url.host_port_subcomponent or ""


def _format_url(url: URL) -> str:
    """Return the scheme, host, port and path for messages, truncated."""
    return f"{url.scheme}://{_get_server(url)}{url.path}"[:300]


def _format_call(request: HttpRequest) -> str:
    return f"{request.method} {_format_url(request.url)}"


def _no_response_error(call: str, detail: str, *, sent: bool, retry_after_s: float | None = None) -> GitopsError:
    if sent:
        message = f"{call}: {detail}; the outcome will be checked before retrying"
        return ReplyLost(message, code=ErrorCode.FORGE_UNAVAILABLE, retry_after_s=retry_after_s)
    return Unavailable(f"{call}: {detail}", code=ErrorCode.FORGE_UNAVAILABLE, retry_after_s=retry_after_s)


def _rate_limit_error(call: str, seconds: float) -> RateLimited:
    message = f"{call}: rate limited by the forge for {seconds:.0f} s"
    return RateLimited(message, code=ErrorCode.FORGE_RATE_LIMITED, retry_after_s=seconds)
