"""Lends the session that the history holds on a device to routine reads, which then need no login.

Each login goes to the site's AAA server and its audit log. But an open session outlives a changed password and a closed
ACL, so it proves nothing about the next login. It is therefore lent only while the device's last new login has
succeeded, and is recent.
"""

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, nullcontext
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.client import NetconfSession, NetconfSessionFactory, SshEndpoint
from gitops_ctl.devices.access.suppression import log_and_suppress

LOGIN_PROOF_S: Final = 3600.0
"""How long a successful login vouches for the account."""
INTERLEAVE: Final = "urn:ietf:params:netconf:capability:interleave:1.0"
"""Without this capability of RFC 5277, a session that has a subscription takes no other request."""
_MAX_FAILURES: Final = 2
_REST_S: Final = 86400.0
"""After so many failures in a row, a device's session is not lent for this long. Each can cost two more logins."""
_SURVIVAL_S: Final = 10.0
"""A session that ends this soon after a read has failed too: the device may answer, and then drop the subscription."""


@dataclass(slots=True)
class _HeldSession:
    """A session that can be lent until `proved_until_s`. As a factory, it returns that session and leaves it open.

    Attributes:
        answered_s: when its last read succeeded; None before the first, and after a failure.
    """

    endpoint: SshEndpoint
    opened: NetconfSession
    proved_until_s: float
    answered_s: float | None = None
    turn: asyncio.Lock = field(default_factory=asyncio.Lock)

    def session(self, endpoint: SshEndpoint) -> AbstractAsyncContextManager[NetconfSession]:
        return nullcontext(self.opened)


class HeldSessions:
    """Knows the held session of each device, and how its last login went."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._held: dict[str, _HeldSession] = {}
        self._failures: dict[str, deque[float]] = {}

    def for_holder(self, client: NetconfSessionFactory) -> NetconfSessionFactory:
        """Return a factory whose sessions are lent for as long as they are open."""
        return _LendingSessions(self, client)

    @asynccontextmanager
    async def log_in(self, client: NetconfSessionFactory, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        """Yield a new session of `client`, and note whether its login succeeded."""
        async with AsyncExitStack() as stack:
            try:
                session = await stack.enter_async_context(client.session(endpoint))
            except GitopsError:
                self._vouch(endpoint, for_s=0.0)
                raise
            self._vouch(endpoint, for_s=LOGIN_PROOF_S)
            yield session

    async def read[T](self, endpoint: SshEndpoint, send: Callable[[NetconfSessionFactory], Awaitable[T]]) -> T | None:
        """Call `send` with a factory of the held session, and return its result. `send` must change nothing.

        Returns None if no session can be lent, or if anything fails in it. The caller then logs in, and only that
        result says something about the device.
        """
        if (held := self._held.get(endpoint.name)) is None or held.endpoint != endpoint:
            return None

        # One at a time, or the wait for another reader would count against the timeout of a request.
        async with held.turn:
            if not self._may_lend(held):
                return None
            with log_and_suppress(GitopsError, TimeoutError, action="read in the held session", device=endpoint.name):
                # A session that died without a word gets only half the time, because a new login still has to follow.
                async with asyncio.timeout(held.opened.limits.read_s / 2):
                    result = await send(held)
                # A reader of state returns what it has when its session ends.
                if held.opened.is_open:
                    self._note_answer(held)
                    return result
            self._note_failure(held)
        return None

    def _note_answer(self, held: _HeldSession) -> None:
        now_s = self._clock.boot_s()
        if held.answered_s is not None and now_s - held.answered_s >= _SURVIVAL_S:
            self._failures.pop(held.endpoint.name, None)
        held.answered_s = now_s

    def _note_failure(self, held: _HeldSession) -> None:
        held.answered_s = None
        self._failures.setdefault(held.endpoint.name, deque(maxlen=_MAX_FAILURES)).append(self._clock.boot_s())

    def _may_lend(self, held: _HeldSession) -> bool:
        now_s = self._clock.boot_s()
        failures = self._failures.get(held.endpoint.name, ())
        if len(failures) == _MAX_FAILURES and now_s < max(failures) + _REST_S:
            return False
        return now_s < held.proved_until_s and not _is_account_blocked(held.endpoint)

    def _vouch(self, endpoint: SshEndpoint, *, for_s: float) -> None:
        if (held := self._held.get(endpoint.name)) is not None:
            held.proved_until_s = self._clock.boot_s() + for_s

    @asynccontextmanager
    async def _hold(self, client: NetconfSessionFactory, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        async with client.session(endpoint) as session:
            held = _HeldSession(endpoint, session, self._clock.boot_s() + LOGIN_PROOF_S)
            if session.offers(INTERLEAVE):
                self._held[endpoint.name] = held
            try:
                yield session
            finally:
                if held.answered_s is not None and self._clock.boot_s() - held.answered_s < _SURVIVAL_S:
                    self._note_failure(held)
                if self._held.get(endpoint.name) is held:
                    del self._held[endpoint.name]


def _is_account_blocked(endpoint: SshEndpoint) -> bool:
    """Return True if rejections at other devices keep the password from being sent. No write would get through."""
    if endpoint.login.turns is None:
        return False
    try:
        endpoint.login.turns.require_try_left()
    except GitopsError:  # the caller's login reports it
        return True
    return False


@dataclass(frozen=True, slots=True)
class _LendingSessions:
    sessions: HeldSessions
    client: NetconfSessionFactory

    def session(self, endpoint: SshEndpoint) -> AbstractAsyncContextManager[NetconfSession]:
        return self.sessions._hold(self.client, endpoint)
