"""Limits the NETCONF sessions of a network worker to three on each device. A switch has few, and people need some too.

| Place | Used by |
|---|---|
| 1 | The subscription of the history, which routine reads borrow; see `HeldSessions` |
| 2 | Whoever holds the device's lock: a comparison, a write, a sample or an upgrade |
| 3 | The second login of a write. Otherwise one *guest*: a read for the check of a neighbor, or a ping |

A guest does not hold the lock, and never waits for a write. A ping gives its place up to one. A check opens a fourth
session instead, so two neighbors that are written together can still ask each other. Guests take turns. An *urgent*
one checks a change that is live. It goes first, and a slow guest that is not urgent gives its place up to it.

Only checks log in to the device of another network worker. They take turns with the checks of all workers.
"""

import asyncio
import math
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext
from dataclasses import dataclass, field
from typing import Final
from weakref import WeakValueDictionary

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.devices.access.netconf.client import NetconfSession, NetconfSessionFactory, SshEndpoint
from gitops_ctl.devices.access.netconf.held_sessions import HeldSessions

MAX_CHECK_SESSIONS: Final = 200
"""On all devices together. Checks that hang must leave the client enough sessions to prove and confirm a write."""
GUEST_GRACE_S: Final = 3.0
"""How long a guest may go on once a write needs its place. The answer to an aborted login would be unknown."""
URGENT_WAIT_S: Final = 20.0
"""How long a guest may go on while an urgent one waits. That is enough for a ping or a usual read."""
_PLACES: Final = 2

CheckTurns = Callable[[str, float], AbstractAsyncContextManager[None]]
"""Waits at most some seconds for the checks of other workers to leave a device, and keeps them out for the block."""


class SessionsTaken(BlockedError):
    """A guest has no place on a device, because that is being written."""

    code = ErrorCode.NETCONF_UNAVAILABLE


class GuestInterrupted(SessionsTaken):
    """A guest had to give its place up to an urgent one. It may ask again at once."""


@dataclass(slots=True, weakref_slot=True)
class _DevicePlaces:
    """The second and third place of one device.

    Attributes:
        own: how many sessions the holder of the device's lock has open, or is opening.
        guest_deadline: aborts the present guest.
        urgent: how many urgent guests wait or have their turn.
    """

    free: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(_PLACES))
    own: int = 0
    guest_turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    guest_deadline: asyncio.Timeout | None = None
    is_guest_urgent: bool = False
    is_guest_check: bool = False
    urgent: int = 0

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


class DeviceSessions:
    """Opens all NETCONF sessions of a network worker within the limit.

    Attributes:
        held: the sessions of the history.
        check_turns: set it if the namespace has other network workers.
    """

    def __init__(self, client: NetconfSessionFactory, clock: Clock, check_turns: CheckTurns | None = None) -> None:
        self.held = HeldSessions(clock)
        self.check_turns = check_turns
        self._client = client
        self._clock = clock
        self._devices: WeakValueDictionary[str, _DevicePlaces] = WeakValueDictionary()
        self._check_places = asyncio.Semaphore(MAX_CHECK_SESSIONS)

    @asynccontextmanager
    async def session(self, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        """Yield a new session to the holder of the device's lock; see `NetconfClient.session`."""
        places = self._get_places(endpoint)
        places.own += 1
        try:
            if places.own >= _PLACES and not places.is_guest_check:
                places.dismiss_guest(GUEST_GRACE_S)

            async with places.free, self.held.log_in(self._client, endpoint) as session:
                yield session
        finally:
            places.own -= 1

    def for_guests(
        self,
        *,
        is_urgent: bool = False,
        is_check: bool = False,
        on_turn: Callable[[float], None] = lambda _waited_s: None,
    ) -> NetconfSessionFactory:
        """Return the factory for a reader that does not hold the device's lock. Its sessions can raise SessionsTaken.

        Each session is a new login. `on_turn` gets the seconds that a session has waited for other guests.
        """
        return _GuestSessions(self, is_urgent, is_check, on_turn)

    @asynccontextmanager
    async def _open_for_guest(self, endpoint: SshEndpoint, guest: _GuestSessions) -> AsyncIterator[NetconfSession]:
        places = self._get_places(endpoint)
        asked_s = self._clock.boot_s()
        async with (
            _admit_guest(places, endpoint.name, is_urgent=guest.is_urgent, is_check=guest.is_check),
            self._take_turn_among_workers(endpoint, guest, asked_s=asked_s),
        ):
            guest.on_turn(self._clock.boot_s() - asked_s)
            place = self._check_places if guest.is_check else places.free
            async with place, self.held.log_in(self._client, endpoint) as session:
                yield session

    def _take_turn_among_workers(
        self, endpoint: SshEndpoint, guest: _GuestSessions, *, asked_s: float
    ) -> AbstractAsyncContextManager[None]:
        """Return the turn of a check. An urgent one cannot dismiss a slow guest of another worker, so it joins it."""
        if self.check_turns is None or not guest.is_check:
            return nullcontext()
        limit_s = asked_s + URGENT_WAIT_S - self._clock.boot_s() if guest.is_urgent else math.inf
        return self.check_turns(endpoint.name, limit_s)

    def _get_places(self, endpoint: SshEndpoint) -> _DevicePlaces:
        return self._devices.setdefault(endpoint.name, _DevicePlaces())


@dataclass(frozen=True, slots=True)
class _GuestSessions:
    sessions: DeviceSessions
    is_urgent: bool
    is_check: bool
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
