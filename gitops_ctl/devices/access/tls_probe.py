"""Diagnoses a failed gNOI connection.

gRPC reports a rejected certificate in the same way as a device that is down. After a failed connection, this module
makes one separate TLS handshake, without any call or password, to tell the TLS failures from each other and from an
unreachable device.
"""

import asyncio
import enum
import os
import socket
import ssl
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.core.tls import build_client_context, load_client_certificate
from gitops_ctl.devices.access.gnoi.target import GnoiTarget, TlsMaterial

_PREFACE: Final = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00"
"""The HTTP/2 preface with an empty SETTINGS frame. The server responds to it without any request."""

_VALIDITY_ERROR_CODES: Final = (9, 10)
_NAME_ERROR_CODES: Final = (62, 64)


class TlsReason(enum.Enum):
    """The TLS failures that an operator can act on."""

    NO_CLIENT_CERTIFICATE = "NoClientCertificate"
    CLIENT_CERTIFICATE_REFUSED = "ClientCertificateRefused"
    WRONG_AUTHORITY = "WrongAuthority"
    EXPIRED = "Expired"
    WRONG_NAME = "WrongName"
    NO_ALPN = "NoAlpn"
    OTHER = "TlsFailed"


@dataclass(frozen=True, slots=True)
class ProbeResult:
    """The result of a probe.

    Attributes:
        reason: None unless TLS is at fault.
        message: describes the failure; empty if there is none.
    """

    reason: TlsReason | None
    message: str


async def probe_tls(target: GnoiTarget, *, clock: Clock, limit_s: float) -> ProbeResult:
    """Connect once to a gNOI port to find out why gRPC could not, and return the failure, if there is one.

    It sends no request or password, and does not raise for anything that the peer does.
    """
    writer: asyncio.StreamWriter | None = None
    try:
        async with asyncio.timeout(limit_s):
            context = None if target.tls is None else _build_ssl_context(target.tls)
            name = None if context is None else target.name
            reader, writer = await asyncio.open_connection(
                target.address, target.port, ssl=context, server_hostname=name
            )
            return (
                ProbeResult(None, "")
                if context is None
                else await _check_connection(target, reader, writer, clock=clock)
            )
    except (OSError, ValueError, TimeoutError) as error:
        return _classify_error(error, target=target, clock=clock, limit_s=limit_s)
    finally:
        if writer is not None:
            writer.transport.abort()


async def _check_connection(
    target: GnoiTarget, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, *, clock: Clock
) -> ProbeResult:
    if writer.get_extra_info("ssl_object").selected_alpn_protocol() != "h2":
        return ProbeResult(
            TlsReason.NO_ALPN, "the device does not offer HTTP/2 over TLS (no ALPN), so this is not a gNOI service"
        )
    # In TLS 1.3 the server verifies the client certificate after the client's handshake has finished.
    writer.write(_PREFACE)
    with suppress(ConnectionError):
        if await reader.read(1):
            return ProbeResult(None, "")
    return _classify_client_certificate(target, "the device closed the connection", clock=clock)


def _classify_error(error: BaseException, *, target: GnoiTarget, clock: Clock, limit_s: float) -> ProbeResult:
    if isinstance(error, ssl.SSLCertVerificationError):
        return _classify_server_certificate(error, target)
    if isinstance(error, ssl.SSLError):
        return _classify_tls_error(error, target, clock=clock)
    if isinstance(error, TimeoutError):
        return ProbeResult(None, f"no connection within {limit_s:g} s")
    if isinstance(error, OSError) and error.errno is not None and not isinstance(error, socket.gaierror):
        return ProbeResult(None, os.strerror(error.errno))
    return ProbeResult(None, redact_text(str(error)) or type(error).__name__)


def _classify_tls_error(error: ssl.SSLError, target: GnoiTarget, *, clock: Clock) -> ProbeResult:
    detail = redact_text(str(error.reason or error.strerror or error)).replace("_", " ").lower()
    if "application protocol" in detail:
        return ProbeResult(TlsReason.NO_ALPN, f"the device does not offer HTTP/2 over TLS (no ALPN): {detail}")
    if "alert" in detail:
        return _classify_client_certificate(target, detail, clock=clock)
    return ProbeResult(TlsReason.OTHER, f"this port does not speak TLS: {detail}")


def _classify_server_certificate(error: ssl.SSLCertVerificationError, target: GnoiTarget) -> ProbeResult:
    if error.verify_code in _VALIDITY_ERROR_CODES:
        return ProbeResult(
            TlsReason.EXPIRED, f"the device's certificate is expired or not yet valid: {error.verify_message}"
        )
    if error.verify_code in _NAME_ERROR_CODES:
        return ProbeResult(TlsReason.WRONG_NAME, f"the device's certificate is not valid for {target.name}")
    message = f"the device's certificate is not signed by the CA in ca.crt: {error.verify_message}"
    return ProbeResult(TlsReason.WRONG_AUTHORITY, message)


def _classify_client_certificate(target: GnoiTarget, detail: str, *, clock: Clock) -> ProbeResult:
    assert target.tls is not None
    expires_at = target.tls.expires_at
    if expires_at is None:
        message = f"the device requires a client certificate, but the Secret has none: {detail}"
        return ProbeResult(TlsReason.NO_CLIENT_CERTIFICATE, message)
    if clock.wall() >= expires_at:
        return ProbeResult(TlsReason.EXPIRED, f"the client certificate expired at {to_rfc3339(expires_at)}")
    return ProbeResult(TlsReason.CLIENT_CERTIFICATE_REFUSED, f"the device rejected the client certificate: {detail}")


def _build_ssl_context(tls: TlsMaterial) -> ssl.SSLContext:
    context = build_client_context(tls.ca)
    context.set_alpn_protocols(["h2"])
    if tls.certificate:
        load_client_certificate(context, tls.certificate, tls.key)
    return context
