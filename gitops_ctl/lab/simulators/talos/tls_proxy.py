"""A TLS proxy in front of the Talos API, which reads roles from client certificates.

TLS is terminated here because gRPC does not accept Ed25519 certificates. Each forwarded connection has its own loopback
source port, by which a call looks up its certificate.
"""

import asyncio
import ssl
from contextlib import suppress
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from gitops_ctl.core.tasks import cancel_tasks

_CHUNK = 64 * 1024


class TalosTlsProxy:
    """Terminates mutual TLS for a simulated Talos machine, and forwards to the gRPC server on `inner_port`.

    It remembers the roles in each connection's client certificate.
    """

    def __init__(self, *, ca: Path, certificate: Path, key: Path, inner_port: int) -> None:
        self._files = ca, certificate, key
        self._inner_port = inner_port
        self._with_alpn = True
        self._listening = True
        self._roles: dict[int, tuple[str, ...]] = {}
        self._connections: set[asyncio.WriteTransport] = set()
        self._servers: list[asyncio.Server] = []
        self._address: tuple[str, int] = ("", 0)

    async def start(self, host: str, port: int) -> None:
        """Start listening."""
        self._address = host, port
        await self._listen()

    async def set_alpn(self, offered: bool) -> None:
        """Enable or disable ALPN in the TLS handshake. Open connections are aborted."""
        self._with_alpn = offered
        await self._relisten()

    async def set_listening(self, listening: bool) -> None:
        """Accept or refuse new connections. Open connections are aborted either way."""
        self._listening = listening
        await self._relisten()

    def get_roles(self, peer: str) -> tuple[str, ...]:
        """Return the Talos roles in the client certificate of a forwarded connection, or none if it is unknown.

        `peer` has gRPC's form, `ipv4:127.0.0.1:PORT`.
        """
        return self._roles.get(int(peer.rpartition(":")[2]), ())

    def abort_connections(self) -> None:
        """Abort every connection without a TLS shutdown."""
        for transport in tuple(self._connections):
            transport.abort()

    async def _relisten(self) -> None:
        for server in self._servers:
            server.close()
        self._servers.clear()
        self.abort_connections()
        if self._listening:
            await self._listen()

    async def _listen(self) -> None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        ca, certificate, key = self._files
        context.load_cert_chain(certificate, key)
        context.load_verify_locations(ca)
        context.verify_mode = ssl.CERT_REQUIRED
        if self._with_alpn:
            context.set_alpn_protocols(["h2"])
        host, port = self._address
        self._servers.append(
            await asyncio.start_server(self._handle_connection, host, port, ssl=context, reuse_address=True)
        )

    async def _handle_connection(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        roles = _read_roles(writer)
        if roles is None:
            writer.transport.abort()
            return
        inner_reader, inner_writer = await asyncio.open_connection("127.0.0.1", self._inner_port)
        port = inner_writer.get_extra_info("sockname")[1]
        self._roles[port] = roles
        transports = {writer.transport, inner_writer.transport}
        self._connections |= transports
        try:
            pumps = [asyncio.create_task(_pump(reader, inner_writer)), asyncio.create_task(_pump(inner_reader, writer))]
            await asyncio.wait(pumps, return_when=asyncio.FIRST_COMPLETED)
            await cancel_tasks(*pumps)
        finally:
            self._roles.pop(port, None)
            self._connections -= transports
            for transport in transports:
                transport.abort()


def _read_roles(writer: asyncio.StreamWriter) -> tuple[str, ...] | None:
    """Return the organizations of the client certificate, or None unless its only usage is client auth."""
    tls: Any = writer.get_extra_info("ssl_object")
    certificate = x509.load_der_x509_certificate(tls.getpeercert(binary_form=True))
    try:
        usage = certificate.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value
    except x509.ExtensionNotFound:
        return None
    if list(usage) != [ExtendedKeyUsageOID.CLIENT_AUTH]:
        return None
    return tuple(str(item.value) for item in certificate.subject.get_attributes_for_oid(NameOID.ORGANIZATION_NAME))


async def _pump(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(OSError):
        while chunk := await reader.read(_CHUNK):
            writer.write(chunk)
            await writer.drain()
