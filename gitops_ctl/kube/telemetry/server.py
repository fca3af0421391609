"""A TCP listener that limits the number and lifetime of connections.

Idle or slow clients could otherwise exhaust the file descriptors that the manager needs for the API server and Git.
Legitimate requests are short, so the oldest connection is closed to admit a new one. A client that holds many
connections therefore cannot lock out the kubelet's probes.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

ProtocolFactory = Callable[[], asyncio.Protocol]

_END_OF_HEADERS: Final = b"\r\n\r\n"


@dataclass(frozen=True, slots=True)
class ConnectionLimits:
    """Connection limits for one address.

    Attributes:
        connections: maximum concurrent connections; beyond it, the oldest is closed.
        lifetime_s: maximum lifetime. A keep-alive client reconnects, as after an idle timeout.
        header_timeout_s: time allowed for the headers of the first request.
    """

    connections: int = 100
    lifetime_s: float = 60.0
    header_timeout_s: float = 5.0


class ConnectionLimiter:
    """A protocol factory that wraps the protocols from `factory` to enforce the limits."""

    def __init__(self, factory: ProtocolFactory, *, limits: ConnectionLimits) -> None:
        self._factory = factory
        self._open: dict[asyncio.Transport, None] = {}
        self.limits = limits

    def __call__(self) -> asyncio.Protocol:
        return _Connection(self, self._factory())

    def enter(self, transport: asyncio.Transport) -> None:
        """Track a new connection, closing the oldest one if there are too many."""
        if len(self._open) >= self.limits.connections:
            oldest = next(iter(self._open))
            self.leave(oldest)
            oldest.abort()
        self._open[transport] = None

    def leave(self, transport: asyncio.Transport) -> None:
        self._open.pop(transport, None)


class _Connection(asyncio.Protocol):
    """Wraps the protocol of one connection, and aborts it if its first headers are late or its lifetime is over."""

    def __init__(self, limiter: ConnectionLimiter, inner: asyncio.Protocol) -> None:
        self._limiter = limiter
        self._inner = inner
        self._tail = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport
        self._limiter.enter(transport)
        loop = asyncio.get_running_loop()
        self._lifetime_timer = loop.call_later(self._limiter.limits.lifetime_s, transport.abort)
        self._header_timer = loop.call_later(self._limiter.limits.header_timeout_s, transport.abort)
        self._inner.connection_made(transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self._lifetime_timer.cancel()
        self._header_timer.cancel()
        self._limiter.leave(self._transport)
        self._inner.connection_lost(exc)

    def data_received(self, data: bytes) -> None:
        if not self._header_timer.cancelled():
            buffer = self._tail + data
            self._tail = buffer[-len(_END_OF_HEADERS) :]
            if _END_OF_HEADERS in buffer:
                self._header_timer.cancel()
        self._inner.data_received(data)

    def eof_received(self) -> bool | None:
        return self._inner.eof_received()

    def pause_writing(self) -> None:
        self._inner.pause_writing()

    def resume_writing(self) -> None:
        self._inner.resume_writing()


async def listen(
    factory: ProtocolFactory, *, host: str, port: int, limits: ConnectionLimits
) -> tuple[asyncio.Server, tuple[str, int]]:
    """Start a TCP server with connection `limits`, and return it with its bound host and port.

    Port 0 picks a free port, and an empty host listens on all addresses.

    Raises:
        OSError: the address cannot be bound.
    """
    server = await asyncio.get_running_loop().create_server(
        ConnectionLimiter(factory, limits=limits), host or None, port
    )
    address = server.sockets[0].getsockname()
    return server, (str(address[0]), int(address[1]))
