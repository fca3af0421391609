"""Opens a gRPC channel to the gNOI service of one device. With TLS, the CA and the server name are pinned.

The connection is verified before any request is sent. A channel serves one phase of an upgrade and never outlives a
reboot. Library retries and proxies from the environment are disabled.
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Unavailable
from gitops_ctl.devices.access.gnoi.libraries import grpc
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.tls_probe import ProbeResult, TlsReason, probe_tls

# gRPC logs failed handshakes to stderr, outside our log. `probe_tls` reports the cause instead.
os.environ.setdefault("GRPC_VERBOSITY", "NONE")

CONNECT_S: Final = 10.0
PROBE_S: Final = 5.0
_MAX_REPLY_BYTES: Final = 2**20
_OPTIONS: Final = (
    # Servers close an idle connection that sends keepalives more often than every five minutes.
    ("grpc.keepalive_time_ms", 310_000),
    ("grpc.keepalive_timeout_ms", 20_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.enable_retries", 0),
    ("grpc.enable_http_proxy", 0),
    ("grpc.use_local_subchannel_pool", 1),
)


class GnoiUnavailable(Unavailable):
    """The connection failed, or the device did not respond in time."""

    code = ErrorCode.GNOI_UNAVAILABLE


class GnoiTlsRefused(BlockedError):
    """TLS to the gNOI port failed although the device is up: a certificate was rejected, or TLS or HTTP/2 is absent."""

    code = ErrorCode.GNOI_TLS_REFUSED

    def __init__(self, message: str, *, tls_reason: TlsReason, subject: str) -> None:
        super().__init__(f"{tls_reason.value}: {message}", subject=subject)
        self.tls_reason = tls_reason


@asynccontextmanager
async def open_gnoi_channel(
    target: GnoiTarget,
    *,
    clock: Clock,
    connect_s: float = CONNECT_S,
    probe_s: float = PROBE_S,
    max_reply_bytes: int = _MAX_REPLY_BYTES,
) -> AsyncIterator[grpc.aio.Channel]:
    """Yield a connected channel.

    Raises:
        GnoiUnavailable: the connection failed; no request was sent.
        GnoiTlsRefused: the TLS handshake failed, and the error names the side at fault; no request was sent.
        LoginHeld: one more failed login could lock the account.
    """
    if target.turns is not None:
        target.turns.require_try_left()

    channel = _create_channel(target, max_reply_bytes)
    try:
        if not await _wait_until_connected(channel, connect_s):
            raise _build_connect_error(await probe_tls(target, clock=clock, limit_s=probe_s), target)
        yield channel
    finally:
        await channel.close(None)


def _create_channel(target: GnoiTarget, max_reply_bytes: int) -> grpc.aio.Channel:
    scheme = "ipv6" if ":" in target.address else "dns"
    uri = f"{scheme}:{target}"
    options = (*_OPTIONS, ("grpc.max_receive_message_length", max_reply_bytes))
    if target.tls is None:
        return grpc.aio.insecure_channel(uri, options=options)
    tls = target.tls
    credentials = grpc.ssl_channel_credentials(tls.ca, tls.key or None, tls.certificate or None)
    return grpc.aio.secure_channel(uri, credentials, options=(*options, ("grpc.ssl_target_name_override", target.name)))


async def _wait_until_connected(channel: grpc.aio.Channel, limit_s: float) -> bool:
    try:
        async with asyncio.timeout(limit_s):
            state = channel.get_state(try_to_connect=True)
            while state is not grpc.ChannelConnectivity.READY:
                if state is grpc.ChannelConnectivity.TRANSIENT_FAILURE:
                    return False
                await channel.wait_for_state_change(state)
                state = channel.get_state(try_to_connect=True)
    except TimeoutError:
        return False
    return True


def _build_connect_error(probe_result: ProbeResult, target: GnoiTarget) -> GitopsError:
    if probe_result.reason is not None:
        return GnoiTlsRefused(probe_result.message, tls_reason=probe_result.reason, subject=str(target))
    detail = probe_result.message or "the connection closed before the service was ready"
    return GnoiUnavailable(f"cannot connect to the gNOI service: {detail}", subject=str(target))
