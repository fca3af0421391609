"""Fetch a snapshot from an inventory service with one HTTPS GET.

Only status 200 is accepted. Redirects are not followed, requests are not retried, and proxies and credentials from the
environment are ignored. TLS 1.2 or newer is required, and a given CA replaces the system roots. The size limit applies
to the decoded body while it is read. The caller sets the deadline. No message contains a token, a key or any part of
the response.
"""

import asyncio
import ssl
import zlib
from collections.abc import Iterator
from contextlib import aclosing
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from gitops_ctl.clusters.scheduling.sources.snapshot import MAX_BYTES, decode
from gitops_ctl.clusters.scheduling.sources.status import SnapshotFailure
from gitops_ctl.core.http_session import (
    ConnectionBroken,
    HttpRequest,
    HttpSession,
    InvalidHeader,
    NotSent,
    StreamedResponse,
    parse_http_url,
)
from gitops_ctl.core.tls import build_client_context, load_client_certificate

_MIN_SUBSTRING_TOKEN: Final = 16
"""A token of at least this length does not occur inside a response by chance."""
_MIN_EXACT_TOKEN: Final = 8
"""A token of at least this length does not equal a name or value by chance, as `42` might."""
_ANY_DEFLATED: Final = zlib.MAX_WBITS | 32
"""Detect gzip or zlib from the data."""
_DECODED: Final = {"": False, "identity": False, "gzip": True, "x-gzip": True, "deflate": True}
"""The supported content encodings, and whether each needs decompression."""


class ClientCertificate(NamedTuple):
    """A certificate chain and its key, both as PEM."""

    chain: bytes
    key: bytes


@dataclass(frozen=True, slots=True)
class WebhookRequest:
    """A request to an inventory service.

    Attributes:
        token: the bearer token; empty if a client certificate is used.
        ca: the CAs that replace the system roots, as PEM; None keeps the system roots.
    """

    url: str
    token: str = field(default="", repr=False)
    certificate: ClientCertificate | None = field(default=None, repr=False)
    ca: bytes | None = None


class _FailedError(Exception):
    """A failed request with a safe message. Its cause is never chained, since that may quote the response."""


async def fetch_snapshot(webhook: WebhookRequest) -> bytes | SnapshotFailure:
    """Send the GET request and return the decompressed body of at most 1 MiB, or a failure.

    A response that contains the bearer token is a failure.
    """
    try:
        body = await _exchange(webhook)
    except _FailedError as error:
        return SnapshotFailure("WebhookReadFailed", str(error))
    if webhook.token != "" and await asyncio.to_thread(_contains_token, body, webhook.token):
        return SnapshotFailure(
            "WebhookReadFailed", "the response contains the token, which would leak into labels or the status"
        )
    return body


def _contains_token(body: bytes, token: str) -> bool:
    """Return True if the raw body or a decoded string of the snapshot contains the token.

    Escapes can hide it in the raw bytes. A short token could occur by chance, so it counts only after `Bearer ` or,
    from 8 characters, as a whole string.
    """
    part = token if len(token) >= _MIN_SUBSTRING_TOKEN else f"Bearer {token}"
    if part.encode() in body:
        return True
    return any(part in text or (text == token and len(token) >= _MIN_EXACT_TOKEN) for text in _visible_strings(body))


def _visible_strings(body: bytes) -> Iterator[str]:
    """Yield every string of a response that can appear in labels or the status; none if it cannot be decoded."""
    snapshot = decode(body).snapshot
    if snapshot is None:
        return
    yield snapshot.revision
    for node, labels in (snapshot.nodes or {}).items():
        yield from (node, *labels, *labels.values())


async def _exchange(webhook: WebhookRequest) -> bytes:
    try:
        url = parse_http_url(webhook.url)
    except ValueError:
        raise _FailedError("the URL is invalid") from None
    request = HttpRequest("GET", url, {"Authorization": f"Bearer {webhook.token}"} if webhook.token else {})
    tls = _build_tls_context(webhook)
    try:
        async with aclosing(HttpSession()) as session, session.send(request, tls=tls) as response:
            return await _read_body(response)
    except _FailedError:
        raise
    except InvalidHeader:
        message = "the token contains characters that are not allowed in a header"
    except NotSent as error:
        message = (
            "the certificate of the server is not trusted" if error.is_untrusted else "no connection to the server"
        )
    except ConnectionBroken as error:
        message = f"no complete response ({error})"
    except Exception as error:  # noqa: BLE001 - whatever an address or an answer provokes is a failed poll, and the source ages
        message = f"no complete response ({type(error).__name__})"
    raise _FailedError(message)


async def _read_body(response: StreamedResponse) -> bytes:
    if response.status != 200:
        raise _FailedError(f"the server responded with status {response.status}")
    encoding = response.headers.get("content-encoding", "").strip().lower()
    if encoding not in _DECODED:
        raise _FailedError("the response has an unsupported content encoding")
    inflating = zlib.decompressobj(_ANY_DEFLATED) if _DECODED[encoding] else None
    body = bytearray()
    async for piece in response.chunks:
        try:
            # Allow one byte over the limit so that exceeding it is detected. Zero would mean unlimited.
            body += piece if inflating is None else inflating.decompress(piece, MAX_BYTES + 1 - len(body))
        except zlib.error:
            raise _FailedError("the response cannot be decompressed") from None
        if len(body) > MAX_BYTES:
            raise _FailedError(f"the response is longer than {MAX_BYTES} bytes")
        if inflating is not None and inflating.unused_data:
            break  # zlib buffers trailing data without a limit
    if inflating is not None and (not inflating.eof or inflating.unused_data):
        raise _FailedError("the response is not exactly one complete compressed stream")
    return bytes(body)


def _build_tls_context(webhook: WebhookRequest) -> ssl.SSLContext:
    try:
        context = build_client_context(webhook.ca)
    except ssl.SSLError, ValueError:
        raise _FailedError("the CA bundle contains no valid certificate") from None
    if webhook.certificate is not None:
        try:
            load_client_certificate(context, *webhook.certificate)
        except ssl.SSLError, ValueError:
            raise _FailedError("the client certificate and key are invalid or do not match") from None
    return context
