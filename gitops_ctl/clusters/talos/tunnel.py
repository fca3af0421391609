"""TLS tunnel that carries gRPC connections to one machine.

The TLS stack in gRPC does not accept Ed25519 certificates, which Talos issues by default, and it reports a rejected
certificate like an unreachable machine. So gRPC connects in plain text to a Unix socket in a private directory, and the
tunnel forwards each connection to the machine with mutual TLS and ALPN `h2`. The tunnel records the exact cause of a
failed connection.
"""

import asyncio
import os
import socket
import ssl
import tempfile
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from gitops_ctl.clusters.talos.talosconfig import TalosConfig
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import InternalError, Unavailable
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.system.keepalive import enable_keepalive
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.core.tls import build_client_context, load_client_certificate

DEFAULT_PORT = 50000
_CONNECT_S = 10.0
_FIRST_BYTE_S = 2.0
_CHUNK = 64 * 1024


@dataclass(frozen=True, slots=True)
class ConnectionFailure:
    """The cause of a failed connection. `sent` is true if bytes of a call may have reached the machine."""

    kind: Literal["tls", "down"]
    message: str
    sent: bool


def split_address(address: str) -> tuple[str, int]:
    """Split `host`, `host:port`, `[v6]`, `[v6]:port` or a bare IPv6 address. The default port is that of Talos.

    Raises:
        ValueError: the host is missing or the port is invalid.
    """
    if address.startswith("["):
        host, _, rest = address[1:].partition("]")
        port = rest.removeprefix(":")
    elif address.count(":") > 1:
        host = address
        port = ""
    else:
        host, _, port = address.partition(":")
    number = int(port) if port else DEFAULT_PORT
    if not host or not 0 < number < 65536:
        raise ValueError(f"{address!r} is not a valid machine address")
    return host, number


class Tunnel:
    """Async context manager that forwards connections to one machine. gRPC connects to `target`."""

    def __init__(self, address: str, *, talosconfig: TalosConfig, clock: Clock) -> None:
        self.failure: ConnectionFailure | None = None
        self.pinned = False
        """While set, no new connection is opened, so calls reach the machine whose identity was verified."""
        self._host, self._port = split_address(address)
        self._talosconfig = talosconfig
        self._clock = clock
        self._directory: tempfile.TemporaryDirectory[str] | None = None
        self._server: asyncio.Server | None = None
        self._connections: set[asyncio.Task[None]] = set()

    async def __aenter__(self) -> Tunnel:
        try:
            self._directory = tempfile.TemporaryDirectory(prefix="gitops-ctl-talos-")
            self._server = await asyncio.start_unix_server(self._on_connection, path=self._socket)
        except OSError as error:
            if self._directory is not None:
                self._directory.cleanup()
            reason = error.strerror or str(error)
            raise Unavailable(
                f"cannot use the worker's temporary directory: {reason}", code=ErrorCode.UNAVAILABLE
            ) from error
        return self

    async def __aexit__(self, *_: object) -> None:
        if self._server is not None:
            self._server.close()
        await cancel_tasks(*self._connections)
        if self._directory is not None:
            self._directory.cleanup()

    @property
    def target(self) -> str:
        return f"unix:{self._socket}"

    @property
    def _socket(self) -> str:
        if self._directory is None:
            raise InternalError("the tunnel is not open")
        return str(Path(self._directory.name) / "socket")

    async def _on_connection(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        task = asyncio.current_task()
        assert task is not None
        self._connections.add(task)
        try:
            await self._forward(reader, writer)
        except asyncio.CancelledError:
            # If this escaped the connection's task, asyncio would log it as a server failure.
            pass
        finally:
            self._connections.discard(task)
            writer.close()

    async def _forward(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self.pinned:
            self.failure = ConnectionFailure(
                "down", "lost the connection on which the machine was identified", sent=True
            )
            return
        try:
            streams = await self._connect()
        except (OSError, ValueError, TimeoutError) as error:
            self.failure = _classify_failure(error, sent=False)
            return
        self.failure = None
        remote_reader, remote_writer = streams
        if remote_writer.get_extra_info("ssl_object").selected_alpn_protocol() != "h2":
            self.failure = ConnectionFailure(
                "tls", "the server does not speak HTTP/2 over TLS (no ALPN): it is not the Talos API", sent=False
            )
            remote_writer.close()
            return
        received = asyncio.Event()
        downstream = asyncio.create_task(_pump(remote_reader, writer, received))
        pumps = [downstream]
        try:
            # In TLS 1.3 the server verifies the client certificate after the client has finished the handshake. Writing
            # to a rejected connection causes a reset, which may overtake the alert with the cause. An HTTP/2 server
            # sends first, so wait for it.
            with suppress(TimeoutError):
                async with asyncio.timeout(_FIRST_BYTE_S):
                    await received.wait()
            if not downstream.done():
                pumps.append(asyncio.create_task(_pump(reader, remote_writer)))
            done, _ = await asyncio.wait(pumps, return_when=asyncio.FIRST_COMPLETED)
            self._record_close(done, downstream=downstream)
        finally:
            await cancel_tasks(*pumps)
            remote_writer.transport.abort()

    def _record_close(self, done: set[asyncio.Task[int]], *, downstream: asyncio.Task[int]) -> None:
        """Set `failure` to why the machine's side ended a connection. Do nothing if the local gRPC client closed it."""
        if downstream not in done:
            return
        error = downstream.exception()
        if error is not None:
            self.failure = _classify_failure(error, sent=True)
        elif downstream.result() == 0:
            self.failure = ConnectionFailure(
                "tls", "the machine closed the connection after receiving the client certificate", sent=False
            )
        else:
            self.failure = ConnectionFailure("down", "the machine closed the connection", sent=True)

    async def _connect(self) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        if self._clock.wall() >= self._talosconfig.not_after:
            expired = to_rfc3339(self._talosconfig.not_after)
            raise ssl.SSLError(1, f"the client certificate of the talosconfig expired at {expired}")
        async with asyncio.timeout(_CONNECT_S):
            reader, writer = await asyncio.open_connection(
                self._host, self._port, ssl=self._build_tls_context(), server_hostname=self._host
            )
        # The channel sends no pings. As for talosctl, TCP notices a machine that has gone away.
        enable_keepalive(writer.get_extra_info("socket"))
        return reader, writer

    def _build_tls_context(self) -> ssl.SSLContext:
        context = build_client_context(self._talosconfig.ca)
        context.set_alpn_protocols(["h2"])
        load_client_certificate(context, self._talosconfig.certificate, self._talosconfig.key)
        return context


async def _pump(
    reader: asyncio.StreamReader, writer: asyncio.StreamWriter, received: asyncio.Event | None = None
) -> int:
    """Copy bytes in one direction until EOF and return their count. Set `received` at the first byte and at EOF."""
    copied = 0
    try:
        while chunk := await reader.read(_CHUNK):
            copied += len(chunk)
            writer.write(chunk)
            if received is not None:
                received.set()
            with suppress(ConnectionError):
                await writer.drain()
    finally:
        if received is not None:
            received.set()
    return copied


def _classify_failure(error: BaseException, *, sent: bool) -> ConnectionFailure:
    if isinstance(error, ssl.SSLCertVerificationError):
        return ConnectionFailure(
            "tls", f"the certificate of the machine is not accepted: {error.verify_message}", sent=False
        )
    if isinstance(error, ssl.SSLError):
        # The ssl module sets `reason`; an error raised in this module has only a message.
        reason = redact_text(str(getattr(error, "reason", None) or error.strerror or error)).replace("_", " ").lower()
        side = "the machine does not accept the client certificate: " if "alert" in reason else ""
        return ConnectionFailure("tls", f"{side}{reason}", sent=False)
    if isinstance(error, TimeoutError):
        return ConnectionFailure("down", f"no connection within {_CONNECT_S:g} s", sent=sent)
    if isinstance(error, OSError) and error.errno is not None and not isinstance(error, socket.gaierror):
        return ConnectionFailure("down", os.strerror(error.errno), sent=sent)
    return ConnectionFailure("down", redact_text(str(error)) or type(error).__name__, sent=sent)
