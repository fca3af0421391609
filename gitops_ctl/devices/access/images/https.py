"""Downloads an image from an https server with aiohttp.

It sends one GET with verified TLS and no credentials. Redirects, proxies, cookies and decompression are disabled. The
connection goes to an address that was already checked; the host name is used only to verify the certificate.
"""

import asyncio
import socket
import ssl
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from pathlib import Path

import aiohttp
from aiohttp.abc import AbstractResolver, ResolveResult
from yarl import URL

from gitops_ctl import __version__
from gitops_ctl.core.errors import GitopsError, describe_os_error
from gitops_ctl.core.tls import build_client_context
from gitops_ctl.core.url_policy import ImageEndpoint
from gitops_ctl.devices.access.images.download import (
    CONNECT_S,
    IDLE_TIMEOUT_S,
    ImageDownload,
    build_refused_error,
    build_unreachable_error,
    require_size,
)

_CHUNK_BYTES = 256 * 1024


class _PinnedResolver(AbstractResolver):
    """A resolver that returns only the addresses that were already checked."""

    def __init__(self, addresses: Sequence[str]) -> None:
        self._addresses = addresses

    async def resolve(
        self, host: str, port: int = 0, family: socket.AddressFamily = socket.AF_UNSPEC
    ) -> list[ResolveResult]:
        flags = socket.AI_NUMERICHOST
        return [
            ResolveResult(
                hostname=host,
                host=address,
                port=port,
                family=socket.AF_INET6 if ":" in address else socket.AF_INET,
                proto=socket.IPPROTO_TCP,
                flags=flags,
            )
            for address in self._addresses
        ]

    async def close(self) -> None:
        """Do nothing; the resolver holds no resources."""


@asynccontextmanager
async def open_https_download(
    endpoint: ImageEndpoint,
    *,
    addresses: Sequence[str],
    max_bytes: int,
    ca_bundle: bytes | None,
    ca_file: Path | None = None,
) -> AsyncIterator[ImageDownload]:
    """Start one download attempt.

    Args:
        endpoint: the parsed URL.
        addresses: checked IP addresses, at least one.
        max_bytes: the maximum image size.
        ca_bundle: PEM that replaces the system's root CAs; None keeps them.
        ca_file: PEM file with further CAs.

    Raises:
        Unavailable: the connection failed or timed out, or the server is temporarily unavailable.
        BlockedError: the server does not deliver the image.
    """
    context = build_client_context(ca_bundle)
    note = _add_private_cas(context, ca_file)
    connector = aiohttp.TCPConnector(
        resolver=_PinnedResolver(addresses), ssl=context, use_dns_cache=False, force_close=True
    )
    timeout = aiohttp.ClientTimeout(total=None, sock_connect=CONNECT_S, sock_read=IDLE_TIMEOUT_S)
    headers = {"Accept-Encoding": "identity", "User-Agent": f"gitops-ctl/{__version__}"}
    try:
        async with (
            aiohttp.ClientSession(
                connector=connector,
                timeout=timeout,
                headers=headers,
                cookie_jar=aiohttp.DummyCookieJar(),
                auto_decompress=False,
                trust_env=False,
            ) as session,
            session.get(URL(f"{endpoint}{endpoint.path}", encoded=True), allow_redirects=False) as response,
        ):
            size = _check_response(response, endpoint)
            if size is not None:
                require_size(size, max_bytes=max_bytes, endpoint=endpoint)
            stamp = response.headers.get("ETag", "") + response.headers.get("Last-Modified", "")
            version = stamp and f"{endpoint}{endpoint.path} {stamp}"
            yield ImageDownload(size, _iter_chunks(response, endpoint, max_bytes=max_bytes), version)
    except GitopsError:
        raise
    except (aiohttp.ClientConnectorCertificateError, aiohttp.ClientConnectorSSLError) as error:
        raise build_refused_error(endpoint, f"is not trusted: {_describe_tls_error(error)}; {note}") from None
    except (aiohttp.ClientError, TimeoutError) as error:
        raise build_unreachable_error(endpoint, _describe_error(error)) from None


def _check_response(response: aiohttp.ClientResponse, endpoint: ImageEndpoint) -> int | None:
    """Raise unless the response has status 200 and no content encoding, and return its Content-Length, if any."""
    status = response.status
    if status in (408, 429) or status >= 500:
        raise build_unreachable_error(endpoint, f"it returned status {status}")
    if 300 <= status < 400:
        raise build_refused_error(endpoint, f"returned redirect {status}, and redirects are not followed")
    if status != 200:
        raise build_refused_error(endpoint, f"returned status {status}")
    encoding = response.headers.get("Content-Encoding", "identity").strip().lower()
    if encoding != "identity":
        raise build_refused_error(endpoint, "sent the image with a Content-Encoding that was not requested")
    return response.content_length


async def _iter_chunks(
    response: aiohttp.ClientResponse, endpoint: ImageEndpoint, *, max_bytes: int
) -> AsyncIterator[bytes]:
    total = 0
    async for chunk in response.content.iter_chunked(_CHUNK_BYTES):
        total += len(chunk)
        require_size(total, max_bytes=max_bytes, endpoint=endpoint)
        yield chunk


def _add_private_cas(context: ssl.SSLContext, file: Path | None) -> str:
    """Add the CAs in `file` to the TLS context, and return a hint for the message of a failed handshake.

    An unusable file is no error, so that it does not block servers with public certificates.
    """
    if file is None:
        return "a private CA needs the manager's --image-source-ca"
    try:
        context.load_verify_locations(cadata=file.read_text(encoding="ascii", errors="ignore"))
    except OSError, ValueError:
        return f"{file} is missing or has no PEM certificate"
    return f"the CAs in {file} were tried too"


def _describe_tls_error(error: aiohttp.ClientConnectorCertificateError | aiohttp.ClientConnectorSSLError) -> str:
    cause = error.certificate_error if isinstance(error, aiohttp.ClientConnectorCertificateError) else error.os_error
    if isinstance(cause, ssl.SSLCertVerificationError):
        return cause.verify_message
    return str(getattr(cause, "reason", None) or type(cause).__name__).replace("_", " ").lower()


def _describe_error(error: BaseException) -> str:
    if isinstance(error, aiohttp.ClientConnectorError):
        return describe_os_error(error.os_error)
    if isinstance(error, asyncio.TimeoutError):
        return f"no data for {IDLE_TIMEOUT_S:g} s, or no connection within {CONNECT_S:g} s"
    return f"the response ended early ({type(error).__name__})"
