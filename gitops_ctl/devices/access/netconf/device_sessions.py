"""Limits the NETCONF sessions of a network worker to three on each device. A switch has few, and people need some too.

| Place | Used by |
|---|---|
| 1 | The subscription of the history, which has a client of its own |
| 2 | Whoever holds the device's lock: a comparison, a write, a sample or an upgrade |
| 3 | The second login of a write. Otherwise one *guest*: a read for the check of a neighbor, or a ping |

A guest does not hold the lock, and never waits for a write. A ping gives its place up to one. A check opens a fourth
session instead, so two neighbors that are written together can still ask each other. Guests take turns. An *urgent* one checks a change that is live. It goes
first, and a slow guest that is not urgent gives its place up to it.
"""

import asyncio
import math
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager
from contextvars import Context
from dataclasses import dataclass, field
from typing import Final
from weakref import WeakKeyDictionary, WeakValueDictionary

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Unavailable
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.devices.access.netconf.client import NetconfSession, NetconfSessionFactory, SshEndpoint
from gitops_ctl.devices.access.suppression import log_and_suppress

MAX_KEPT_SESSIONS: Final = 200
KEEP_S: Final = 120.0
"""How long after its login a session is kept. An older one says too little about whether a login works now."""
GUEST_GRACE_S: Final = 3.0
"""How long a guest may go on once a write needs its place. The answer to an aborted login would be unknown."""
URGENT_WAIT_S: Final = 20.0
"""How long a guest may go on while an urgent one waits. That is enough for a ping or a usual read."""
_PLACES: Final = 2
_POLL_S: Final = 5.0


class SessionsTaken(BlockedError):
    """A guest has no place on a device, because that is being written."""

    code = ErrorCode.NETCONF_UNAVAILABLE


class GuestInterrupted(SessionsTaken):
    """A guest had to give its place up to an urgent one. It may ask again at once."""


@dataclass(slots=True)
class _OpenSession:
    session: NetconfSession
    endpoint: SshEndpoint
    closer: AsyncExitStack
    keep_until_s: float


@dataclass(slots=True, weakref_slot=True)
class _DevicePlaces:
    """The second and third place of one device.

    Attributes:
        own: how many sessions the holder of the device's lock has open, or is opening.
        guest_deadline: aborts the present guest.
        urgent: how many urgent guests wait or have their turn.
        keeping: the task that holds `kept`. It closes that session once `released` is set.
    """

    free: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(_PLACES))
    own: int = 0
    guest_turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    guest_deadline: asyncio.Timeout | None = None
    is_guest_urgent: bool = False
    is_guest_check: bool = False
    urgent: int = 0
    kept: _OpenSession | None = None
    keeping: asyncio.Task[None] | None = None
    released: asyncio.Event = field(default_factory=asyncio.Event)

    def dismiss_guest(self, grace_s: float) -> None:
        end_s = asyncio.get_running_loop().time() + grace_s
        if self.guest_deadline is not None and end_s < (self.guest_deadline.when() or math.inf):
            self.guest_deadline.reschedule(end_s)

    def limit_urgent_wait(self) -> None:
        if self.urgent and not self.is_guest_urgent:
            self.dismiss_guest(URGENT_WAIT_S)

    @asynccontextmanager
    async def take_guest_turn(self, *, is_urgent: bool) -> AsyncIterator[None]:
        self.urgent += is_urgent
        try:
            self.limit_urgent_wait()
            while True:
                async with self.guest_turn:
                    if is_urgent or not self.urgent:
                        self.is_guest_urgent = is_urgent
                        yield
                        return
                # Queue again, behind the urgent guests. A cancelled one counts until its task has run.
                await asyncio.sleep(0)
        finally:
            self.urgent -= is_urgent

    async def end_keeping(self) -> None:
        self.released.set()
        if self.keeping is not None:
            await asyncio.wait({self.keeping})


class DeviceSessions:
    """Opens the sessions of configuration and diagnostics within the limit, and keeps those that a guest will need."""

    def __init__(self, client: NetconfSessionFactory, clock: Clock) -> None:
        self._client = client
        self._clock = clock
        self._devices: WeakValueDictionary[str, _DevicePlaces] = WeakValueDictionary()
        self._needs: WeakKeyDictionary[NetconfSession, Callable[[], bool]] = WeakKeyDictionary()
        self._keeping: set[asyncio.Task[None]] = set()

    @asynccontextmanager
    async def session(self, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        """Yield a new session to the holder of the device's lock; see `NetconfClient.session`."""
        places = self._get_places(endpoint)
        places.own += 1
        try:
            places.released.set()
            if places.own >= _PLACES and not places.is_guest_check:
                places.dismiss_guest(GUEST_GRACE_S)

            opened = await self._log_in(places, endpoint)
            async with opened.closer:
                yield opened.session
                is_needed = self._needs.pop(opened.session, None)
                if is_needed and places.own == 1 and not places.guest_turn.locked():
                    self._keep(places, opened, is_needed)
        finally:
            places.own -= 1

    def keep_while(self, session: NetconfSession, is_needed: Callable[[], bool]) -> None:
        """Keep a session of `session` open for guests after its block. It must never have taken a lock."""
        self._needs[session] = is_needed

    def for_guests(
        self,
        *,
        reuses_kept: bool = False,
        is_urgent: bool = False,
        is_check: bool = False,
        keep_while: Callable[[], bool] = lambda: False,
        on_turn: Callable[[float], None] = lambda _waited_s: None,
    ) -> NetconfSessionFactory:
        """Return the factory for a reader that does not hold the device's lock. Its sessions can raise SessionsTaken.

        Each session is a new login. With `reuses_kept` it is the kept session, and Unavailable is raised without one.
        `on_turn` gets the seconds that a session has waited for other guests.
        """
        return _GuestSessions(self, reuses_kept, is_urgent, is_check, keep_while, on_turn)

    def has_kept(self, endpoint: SshEndpoint) -> bool:
        """Return True if a session with this address and login is kept, and is not known to have ended."""
        kept = self._get_places(endpoint).kept
        return kept is not None and kept.endpoint == endpoint and kept.session.is_open

    async def close(self) -> None:
        """Abort the kept sessions."""
        await asyncio.sleep(0)  # a task that is cancelled before it starts would not close its session
        await cancel_tasks(*self._keeping)

    @asynccontextmanager
    async def _open_for_guest(self, endpoint: SshEndpoint, guest: "_GuestSessions") -> AsyncIterator[NetconfSession]:
        places = self._get_places(endpoint)
        asked_s = self._clock.boot_s()
        async with _admit_guest(places, endpoint.name, is_urgent=guest.is_urgent, is_check=guest.is_check):
            guest.on_turn(self._clock.boot_s() - asked_s)
            if guest.reuses_kept:
                opened = self._take_kept(places, endpoint)
            else:
                await places.end_keeping()
                opened = await self._log_in(places, endpoint, needs_place=not guest.is_check)

            async with opened.closer:
                await places.end_keeping()
                yield opened.session
                if not places.own:
                    self._keep(places, opened, guest.keep_while)

    def _get_places(self, endpoint: SshEndpoint) -> _DevicePlaces:
        return self._devices.setdefault(endpoint.name, _DevicePlaces())

    async def _log_in(self, places: _DevicePlaces, endpoint: SshEndpoint, *, needs_place: bool = True) -> _OpenSession:
        async with AsyncExitStack() as closer:
            if needs_place:
                await closer.enter_async_context(places.free)
            session = await closer.enter_async_context(self._client.session(endpoint))
            return _OpenSession(session, endpoint, closer.pop_all(), self._clock.boot_s() + KEEP_S)

    def _take_kept(self, places: _DevicePlaces, endpoint: SshEndpoint) -> _OpenSession:
        kept = places.kept
        if kept is None or not self.has_kept(endpoint):
            raise Unavailable("the kept session has ended", code=ErrorCode.NETCONF_UNAVAILABLE, subject=endpoint.name)
        return _hand_over(kept)

    def _keep(self, places: _DevicePlaces, opened: _OpenSession, is_needed: Callable[[], bool]) -> None:
        """Take a session over from its user, if it is needed and there is room."""
        if places.keeping is not None or len(self._keeping) >= MAX_KEPT_SESSIONS or not is_needed():
            return

        places.kept = _hand_over(opened)
        places.released.clear()
        # The caller's context would keep the transcript of its write in memory.
        places.keeping = asyncio.create_task(self._hold(places, places.kept, is_needed), context=Context())
        self._keeping.add(places.keeping)
        places.keeping.add_done_callback(self._keeping.discard)

    async def _hold(self, places: _DevicePlaces, kept: _OpenSession, is_needed: Callable[[], bool]) -> None:
        """Wait until a kept session is released, old or not needed. Then close it, unless a guest has taken it."""
        try:
            with log_and_suppress(GitopsError, action="close the kept session", device=kept.endpoint.name):
                async with kept.closer:
                    while not places.released.is_set() and kept.session.is_open and is_needed():
                        left_s = kept.keep_until_s - self._clock.boot_s()
                        await wait_for_event(places.released, clock=self._clock, timeout_s=min(left_s, _POLL_S))
                        if left_s <= _POLL_S:
                            break
                    places.kept = None
        finally:
            places.kept = None
            places.keeping = None


@dataclass(frozen=True, slots=True)
class _GuestSessions:
    sessions: DeviceSessions
    reuses_kept: bool
    is_urgent: bool
    is_check: bool
    keep_while: Callable[[], bool]
    on_turn: Callable[[float], None]

    def session(self, endpoint: SshEndpoint) -> AbstractAsyncContextManager[NetconfSession]:
        return self.sessions._open_for_guest(endpoint, self)


@asynccontextmanager
async def _admit_guest(places: _DevicePlaces, name: str, *, is_urgent: bool, is_check: bool) -> AsyncIterator[None]:
    """Run the block after the earlier guests. Raise SessionsTaken if a write has both places, or comes to need them."""
    message = "a write of its configuration needs the worker's sessions"
    async with places.take_guest_turn(is_urgent=is_urgent):
        places.is_guest_check = is_check
        if places.own >= _PLACES and not is_check:
            raise SessionsTaken(message, subject=name)

        deadline = asyncio.timeout(None)
        try:
            async with deadline:
                places.guest_deadline = deadline
                yield
        except TimeoutError:
            if not deadline.expired():
                raise
            if not is_urgent and (is_check or places.own < _PLACES):
                raise GuestInterrupted("the check of a change needs the worker's session", subject=name) from None
            raise SessionsTaken(message, subject=name) from None
        finally:
            places.guest_deadline = None


def _hand_over(opened: _OpenSession) -> _OpenSession:
    """Return the session for its next user. The present one then no longer closes it."""
    return _OpenSession(opened.session, opened.endpoint, opened.closer.pop_all(), opened.keep_until_s)
