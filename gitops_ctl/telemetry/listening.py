"""Listens for an application under two bounds: how many connections there are, and how long one of them lasts (fault H20).

Somebody who opens connections and says nothing, or says it byte by byte, would otherwise use up the file descriptors that the
manager needs for the API server and for Git.  Requests of ours are short, so no connection has to last, and the oldest makes
room for a new one: who holds many cannot keep the kubelet's probe out.
"""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

Factory = Callable[[], asyncio.Protocol]

_END_OF_HEAD: Final = b"\r\n\r\n"


@dataclass(frozen=True, slots=True)
class Bounds:
    """Of one address.

    Attributes:
        connections: at the same time; for a further one the oldest is closed.
        seconds: longest life of one.  Whoever keeps it open between its requests makes a new one, as after any idle time-out.
        head_s: until the head of its first request must have arrived.
    """

    connections: int = 100
    seconds: float = 60.0
    head_s: float = 5.0


class Gate:
    """Admits connections to an application, within bounds; `factory` makes the protocol that serves one."""

    def __init__(self, factory: Factory, *, bounds: Bounds) -> None:
        self._factory = factory
        self._open: dict[asyncio.Transport, None] = {}
        self.bounds = bounds

    def __call__(self) -> asyncio.Protocol:
        return _Connection(self, self._factory())

    def enter(self, transport: asyncio.Transport) -> None:
        """Count a new connection; the oldest is closed when there are too many."""
        if len(self._open) >= self.bounds.connections:
            oldest = next(iter(self._open))
            self.leave(oldest)
            oldest.abort()
        self._open[transport] = None

    def leave(self, transport: asyncio.Transport) -> None:
        self._open.pop(transport, None)


class _Connection(asyncio.Protocol):
    """Hands everything on to the one who serves, and ends in time."""

    def __init__(self, gate: Gate, served: asyncio.Protocol) -> None:
        self._gate = gate
        self._served = served
        self._tail = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport
        self._gate.enter(transport)
        loop = asyncio.get_running_loop()
        self._end = loop.call_later(self._gate.bounds.seconds, transport.abort)
        self._no_head = loop.call_later(self._gate.bounds.head_s, transport.abort)
        self._served.connection_made(transport)

    def connection_lost(self, exc: Exception | None) -> None:
        self._end.cancel()
        self._no_head.cancel()
        self._gate.leave(self._transport)
        self._served.connection_lost(exc)

    def data_received(self, data: bytes) -> None:
        if not self._no_head.cancelled():
            seen = self._tail + data
            self._tail = seen[-len(_END_OF_HEAD) :]
            if _END_OF_HEAD in seen:
                self._no_head.cancel()
        self._served.data_received(data)

    def eof_received(self) -> bool | None:
        return self._served.eof_received()

    def pause_writing(self) -> None:
        self._served.pause_writing()

    def resume_writing(self) -> None:
        self._served.resume_writing()


async def listen(factory: Factory, *, host: str, port: int, bounds: Bounds) -> tuple[asyncio.Server, tuple[str, int]]:
    """Serve connections to the address; the server, and host and port in use (port 0 takes a free one; no host, every address).

    Raises:
        OSError: the address cannot be used.
    """
    server = await asyncio.get_running_loop().create_server(Gate(factory, bounds=bounds), host or None, port)
    found = server.sockets[0].getsockname()
    return server, (str(found[0]), int(found[1]))
