"""Lets a caller see the requests and replies of every NETCONF session that it uses.

The listeners belong to the current task and to the tasks that it starts. So they also see a session that was opened
earlier and kept, and never the traffic of another device's task.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Final


@dataclass(frozen=True, slots=True)
class NetconfExchange:
    """One request and its reply, or a notification. The texts are as on the wire, so they contain secrets."""

    session_id: int
    capabilities: frozenset[str] = field(repr=False)
    request: str = field(repr=False)
    """The operation without its `rpc` element. Empty for a notification."""
    reply: str = field(repr=False)
    """The whole message. Empty if none arrived."""
    error: str = ""
    """Why the request failed."""
    device: str = ""
    """The name of the device. A network check reads the neighbors in the same task."""


ExchangeListener = Callable[[NetconfExchange], None]
SessionEndListener = Callable[[int, frozenset[str]], None]
"""Gets the id and the capabilities of a session."""

SIMULATOR_CAPABILITY: Final = "urn:gitops-ctl:simulator"
"""In the hello of our simulators, so that a recording of one is never taken for that of a device."""

_LISTENERS: Final[ContextVar[tuple[ExchangeListener, ...]]] = ContextVar("netconf_listeners", default=())
_END_LISTENERS: Final[ContextVar[tuple[SessionEndListener, ...]]] = ContextVar("netconf_end_listeners", default=())


@contextmanager
def listen_to_exchanges(listener: ExchangeListener) -> Iterator[None]:
    """Call `listener` with each NETCONF request and its reply, and each notification, that this block sees."""
    token = _LISTENERS.set((*_LISTENERS.get(), listener))
    try:
        yield
    finally:
        _LISTENERS.reset(token)


def get_listeners() -> tuple[ExchangeListener, ...]:
    """Return the functions that `listen_to_exchanges` has registered for the current task."""
    return _LISTENERS.get()


@contextmanager
def listen_to_session_ends(listener: SessionEndListener) -> Iterator[None]:
    """Call `listener` for each session that is closed or aborted in this block."""
    token = _END_LISTENERS.set((*_END_LISTENERS.get(), listener))
    try:
        yield
    finally:
        _END_LISTENERS.reset(token)


def report_session_end(session_id: int, capabilities: frozenset[str]) -> None:
    """Tell the listeners of the current task that a session has ended. One that never got a hello is left out."""
    if not capabilities:
        return
    for listener in _END_LISTENERS.get():
        listener(session_id, capabilities)
