"""A TLS proxy in front of the gNOI server.

Terminating TLS here lets tests disable ALPN, change the certificate, and refuse or abort connections.
"""

import asyncio
import ssl
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.tasks import cancel_tasks

_CHUNK = 64 * 1024


@dataclass
class TlsSettings:
    """TLS settings of the server. Without a `certificate` it serves plain text."""

    certificate: Path | None
    key: Path | None
    clients: Path | None
    """CA of the clients; None requires no client certificate."""
    alpn: bool = True


class GnoiTlsProxy:
    """Terminates TLS on `host` and `port`, and forwards each connection to the gRPC server on `inner_port`."""

    def __init__(self, tls: TlsSettings, *, inner_port: int, host: str, port: int) -> None:
        self.tls = tls
        self._inner_port = inner_port
        self._address = host, port
        self._connections: set[asyncio.WriteTransport] = set()
        self._server: asyncio.Server | None = None
        self.accepted = 0
        """Number of completed TLS handshakes."""

    async def listen(self, on: bool) -> None:
        """Abort open connections, then listen with the current settings if `on`."""
        if self._server is not None:
            self._server.close()
            self._server = None
            self.abort_connections()
        if on:
            host, port = self._address
            self._server = await asyncio.start_server(
                self._handle_connection, host, port, ssl=self._build_context(), reuse_address=True
            )

    @property
    def is_listening(self) -> bool:
        return self._server is not None

    def abort_connections(self) -> None:
        """Abort every connection without a TLS shutdown."""
        for transport in tuple(self._connections):
            transport.abort()

    def _build_context(self) -> ssl.SSLContext | None:
        tls = self.tls
        if tls.certificate is None:
            return None
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(tls.certificate, tls.key)
        if tls.clients is not None:
            context.load_verify_locations(tls.clients)
            context.verify_mode = ssl.CERT_REQUIRED
        if tls.alpn:
            context.set_alpn_protocols(["h2"])
        return context

    async def _handle_connection(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.accepted += 1
        inner_reader, inner_writer = await asyncio.open_connection("127.0.0.1", self._inner_port)
        transports = {writer.transport, inner_writer.transport}
        self._connections |= transports
        pumps = [asyncio.create_task(_pump(reader, inner_writer)), asyncio.create_task(_pump(inner_reader, writer))]
        try:
            await asyncio.wait(pumps, return_when=asyncio.FIRST_COMPLETED)
        finally:
            await cancel_tasks(*pumps)
            self._connections -= transports
            for transport in transports:
                transport.abort()


async def _pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while chunk := await reader.read(_CHUNK):
            writer.write(chunk)
            await writer.drain()
