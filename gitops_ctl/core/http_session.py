"""Send single HTTP requests with aiohttp, to servers that we do not control.

A default aiohttp session does several things on its own that are unsafe here. It sends a GET, PUT or DELETE again when
the connection breaks, although the server may have acted. It follows redirects, keeps cookies, and decompresses without
a limit. Its exceptions quote the URL, the headers and the response, which may contain a token. `HttpSession` does none
of this, and reduces every failure to what the caller must know: either the request was never sent, or it may have
taken effect.
"""

import asyncio
import io
import os
import re
import ssl
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple, cast
from urllib.parse import quote, urlsplit

from yarl import URL

from gitops_ctl import __version__
from gitops_ctl.core.proxy import Proxy
from gitops_ctl.core.system.deferred_cas import defer_system_cas

with defer_system_cas():
    import aiohttp
    from aiohttp.connector import Connection

_OWN_HEADERS: Final = {"User-Agent": f"gitops-ctl/{__version__}", "Accept-Encoding": "identity"}
_HEADER_VALUE: Final = re.compile(r"([!-~]([\t -~]*[!-~])?)?")
_UNQUOTED: Final = "!$%&'()*+,/:;=?@[\\]^|"
_MAX_HEADER_BYTES: Final = 64 << 10
_KEEPALIVE_S: Final = 5.0
_NO_TIMEOUT: Final = aiohttp.ClientTimeout()


class InvalidHeader(ValueError):
    """A value cannot be sent in a header. Nothing was sent."""


class NotSent(Exception):
    """No connection could be opened, so the request had no effect.

    `is_untrusted` means that the server's certificate was rejected. `proxy_status` is the HTTP status with which a
    proxy refused the tunnel. `cause` says why in words that quote nothing, if it is known.
    """

    def __init__(self, *, is_untrusted: bool = False, proxy_status: str = "", cause: str = "") -> None:
        self.is_untrusted = is_untrusted
        self.proxy_status = proxy_status
        self.cause = cause


class ConnectionBroken(Exception):
    """The request may have taken effect, but there is no complete response. The text is the type of the cause."""


@dataclass(frozen=True, slots=True)
class HttpRequest:
    """A request. Only `headers` authenticate it; user info in `url` is not sent."""

    method: str
    url: URL = field(repr=False)
    headers: Mapping[str, str] = field(repr=False)
    body: bytes = field(default=b"", repr=False)


class StreamedResponse(NamedTuple):
    """A response whose body is not yet read. `headers` are as in `core.http.HttpResponse`."""

    status: int
    headers: Mapping[str, str]
    chunks: AsyncIterator[bytes]


def parse_http_url(text: str) -> URL:
    """Parse a URL and keep its escapes, because a webhook URL may be signed as it is written.

    Raises:
        ValueError: it is invalid.
    """
    if not text.isprintable():
        raise ValueError("control characters")
    parts = urlsplit(text)
    url = URL(text)
    target = URL.build(path=quote(parts.path, _UNQUOTED), query_string=quote(parts.query, _UNQUOTED), encoded=True)
    return url.join(target) if url.host else url


def get_origin(url: URL) -> tuple[str, str, int]:
    """Return the scheme, host and port."""
    return url.scheme, url.host or "", url.port or 0


async def prevent_replay(request: aiohttp.ClientRequest, handler: aiohttp.ClientHandlerType) -> aiohttp.ClientResponse:
    """An aiohttp middleware that raises ConnectionBroken for the errors after which aiohttp would resend a request."""
    try:
        return await handler(request)
    except aiohttp.ClientConnectorError:
        raise
    except (aiohttp.ClientOSError, aiohttp.ServerDisconnectedError) as error:
        raise ConnectionBroken(type(error).__name__) from None


class _NoContentSplitter:
    """Wraps aiohttp's protocol, and passes it the head and the body of a 204 response separately.

    A 204 must not have a body. If both arrive together, aiohttp loses the status, and a delivery would be repeated.
    """

    def __init__(self, protocol: asyncio.Protocol) -> None:
        self._protocol = protocol

    def __getattr__(self, name: str) -> object:
        return getattr(self._protocol, name)

    def data_received(self, data: bytes) -> None:
        if data.startswith((b"HTTP/1.1 204", b"HTTP/1.0 204")):
            head, end, data = data.partition(b"\r\n\r\n")
            self._protocol.data_received(head + end)
        self._protocol.data_received(data)


class _Connector(aiohttp.TCPConnector):
    def __init__(self) -> None:
        # The limit is per server, so that one that hangs cannot use up the connections of the others.
        super().__init__(limit=0, limit_per_host=100, keepalive_timeout=_KEEPALIVE_S, use_dns_cache=False)

    async def connect(self, *arguments: Any, **options: Any) -> Connection:
        try:
            connection = await super().connect(*arguments, **options)
        except aiohttp.ClientHttpProxyError as error:
            raise NotSent(proxy_status=str(error.status)) from None
        except aiohttp.ClientError as error:  # also a proxy that breaks off before the tunnel is open
            is_untrusted = isinstance(error, aiohttp.ClientConnectorCertificateError)
            raise NotSent(is_untrusted=is_untrusted, cause=_describe_connect_error(error)) from None
        if connection.transport is not None and connection.protocol is not None:
            connection.transport.set_protocol(cast("asyncio.Protocol", _NoContentSplitter(connection.protocol)))
        return connection


def _describe_connect_error(error: aiohttp.ClientError) -> str:
    if isinstance(error, aiohttp.ClientConnectorDNSError):
        return "the host name does not resolve"
    if isinstance(error, aiohttp.ClientSSLError):
        return "the TLS handshake failed; check that the port serves https"
    if isinstance(error, aiohttp.ClientConnectorError) and error.errno:
        return os.strerror(error.errno)
    return ""


class HttpSession:
    """A pool of connections, opened on first use. It reads nothing from the environment."""

    def __init__(self, timeout: aiohttp.ClientTimeout = _NO_TIMEOUT) -> None:
        self._timeout = timeout
        self._session: aiohttp.ClientSession | None = None

    async def aclose(self) -> None:
        if (session := self._session) is not None:
            self._session = None
            await session.close()

    @asynccontextmanager
    async def send(
        self, request: HttpRequest, *, tls: ssl.SSLContext, proxy: Proxy | None = None
    ) -> AsyncIterator[StreamedResponse]:
        """Send the request once, and yield the response whatever its status.

        Raises:
            InvalidHeader, NotSent, ConnectionBroken: none of them quotes the request or the response.
        """
        if not all(map(_HEADER_VALUE.fullmatch, request.headers.values())):
            raise InvalidHeader
        # Without TLS there is no tunnel, and the proxy reads its login from the request itself.
        login = proxy.headers if proxy and request.url.scheme == "http" else {}
        try:
            async with self._open().request(
                request.method,
                request.url.with_user(None),
                headers={**_OWN_HEADERS, **request.headers, **login},
                data=io.BytesIO(request.body) if request.body else None,
                allow_redirects=False,
                ssl=tls,
                proxy=f"http://{proxy}" if proxy else None,
                proxy_headers=proxy.headers if proxy else None,
            ) as response:
                yield StreamedResponse(response.status, _join_headers(response), response.content.iter_any())
        except aiohttp.ConnectionTimeoutError, aiohttp.InvalidURL:
            raise NotSent from None
        except (aiohttp.ClientError, aiohttp.http.HttpProcessingError, OSError) as error:
            raise ConnectionBroken(type(error).__name__) from None

    def _open(self) -> aiohttp.ClientSession:
        if self._session is None:
            self._session = aiohttp.ClientSession(
                connector=_Connector(),
                timeout=self._timeout,
                cookie_jar=aiohttp.DummyCookieJar(),
                auto_decompress=False,
                skip_auto_headers=("Accept", "Content-Type"),
                max_field_size=_MAX_HEADER_BYTES,
                middlewares=(prevent_replay,),
            )
        return self._session


def _join_headers(response: aiohttp.ClientResponse) -> dict[str, str]:
    headers: dict[str, str] = {}
    for raw_name, raw_value in response.raw_headers:
        name = raw_name.decode(errors="replace").lower()
        value = raw_value.decode(errors="replace").strip()
        headers[name] = f"{headers[name]}, {value}" if name in headers else value
    return headers
