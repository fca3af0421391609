"""A simulated NETCONF device: its sessions, its network, and faults for tests."""

import math
import threading
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Literal, Protocol

from gitops_ctl.core.clock import Clock
from gitops_ctl.lab.simulators.netconf.datastores import Datastores
from gitops_ctl.lab.simulators.netconf.tree import Tree


@dataclass(slots=True)
class Fault:
    """A fault to inject into a simulated device's NETCONF sessions. `on` is `hello`, an RPC's name, or "" for any RPC.

    Kinds: `drop-before` and `drop-after` close the connection before or after the request takes effect. `refuse`
    replies with an error. `ignore` replies `<ok/>` and does nothing. `silent` never replies. At the hello, every kind
    closes the connection.
    """

    kind: Literal["drop-before", "drop-after", "refuse", "ignore", "silent"]
    on: str = ""
    skip: int = 0
    """How many matching requests pass first."""
    times: int = 1
    """Negative for every time."""
    tag: str = "invalid-value"
    message: str = "inconsistent value: Device refused one or more commands"
    bad_command: str = ""
    parser_response: str = ""
    keeps_session: bool = False
    """The device does not notice the dropped connection: its locks stay until `end_sessions`."""


class Network(Protocol):
    """What a simulated device is cabled to. It derives the state of the device's neighbors from its configuration."""

    def configure(self, running: Tree, /) -> None:
        """Receive the device's running configuration, around each access to the device.

        It is the same object for as long as it has not changed.
        """

    def observe(self) -> dict[str, Any]:
        """Return the entries, such as `bgp` or `cdp`, that override those of the device's operational state."""


class SimulatedDevice[D: Datastores](ABC):
    """The base class of the simulated switch and router: datastores, NETCONF sessions, operational state and faults.

    Its methods may be called from any thread. The rollback timer is checked against `clock` on access, and needs no
    task.
    """

    def __init__(self, name: str, datastores: D, capabilities: tuple[str, ...], clock: Clock) -> None:
        self.name = name
        self.capabilities = capabilities
        self.clock = clock
        self.operational: dict[str, Any] = {}
        self.network: Network | None = None
        """What the device is cabled to. It overrides parts of `operational`."""
        self.is_powered = True
        self.refuses_running_lock = False
        self.offers_notifications = True
        self.sync_user = ""
        """Whom notifications name for what a sync changes. If empty, that counts as a part of the change before it."""
        self.offers_interleave = True
        self.cuts_open_sessions = False
        """Whether a change that closes the management path also ends the sessions that are open."""
        self.connection_interval_s = 0.0
        """A connection that comes sooner than this after the last admitted one is closed."""
        self.idle_timeout_s = math.inf
        """A session without a request for this long is closed."""
        self.locks_reads_under_timer = False
        """While a confirmed commit is pending, only its session may read. No device is known to do that."""
        self.state_read_s = 0.0
        """How long a `get` takes over SSH. A large router is slow: https://github.com/napalm-automation/napalm/issues/433"""
        self.requests: deque[str] = deque(maxlen=1000)
        """Names of the latest RPCs."""
        self.faults: list[Fault] = []
        self.session_factory: Callable[..., Any] | None = None
        """Replaces the usual session, for a device that is served from a recording."""
        self._sessions: dict[int, Callable[[], None]] = {}
        self._subscribers: dict[int, Callable[[str], None]] = {}
        self._last_session_id = 0
        self._admitted_s = -math.inf
        self.session_logins: dict[int, tuple[str, datetime]] = {}
        """The user and the login time of each session."""
        self._used_s: dict[int, float] = {}
        self._mutex = threading.Condition()
        self._datastores = datastores

    @property
    def is_up(self) -> bool:
        """Whether its neighbors see its links. It takes no lock, so that two devices can read each other."""
        return self.is_powered

    @abstractmethod
    def is_reachable(self) -> bool:
        """Return True if the running configuration lets a new NETCONF connection in."""

    def _select_cabled(self, running: Tree) -> Tree:
        """Return the part of the running configuration that is passed to `network.configure`; by default all of it."""
        return running

    def peek_running(self) -> Tree:
        """Return the running configuration without taking the device's lock, so that two devices can read each other.

        If a confirmed commit has expired, the configuration from before it is returned.
        """
        pending = self._datastores.pending
        return pending.backup if pending and self.clock.boot_s() >= pending.deadline_s else self._datastores.running

    @contextmanager
    def access(self, user: str = "") -> Iterator[D]:
        """Lock the device, and yield its datastores. An expired confirmed commit is rolled back first.

        If the block changes the running configuration, subscribers are notified that `user` did it.
        """
        with self._mutex:
            before = self._datastores.running
            self._datastores.run_timer()
            self._settle(before, "")
            before = self._datastores.running
            yield self._datastores
            self._settle(before, user)

    def subscribe(self, session_id: int, notify: Callable[[str], None]) -> None:
        """Until the session ends, call `notify` with the user's name on each change of the running configuration."""
        self._subscribers[session_id] = notify

    def _settle(self, before: Tree, user: str) -> None:
        written = self._datastores.running
        self._datastores.run_sync()
        synced = self._datastores.running

        changes = (
            [(before, written, user), (written, synced, self.sync_user)] if self.sync_user else [(before, synced, user)]
        )
        for old, new, name in changes:
            if self._subscribers and new != old:
                for notify in self._subscribers.values():
                    notify(name)
        if self.network is not None:
            self.network.configure(self._select_cabled(self._datastores.running))

    def observe(self) -> dict[str, Any]:
        """Return the device's operational state: `operational`, with the entries of `network` taking precedence."""
        return self.operational | (self.network.observe() if self.network else {})

    def inject(self, fault: Fault) -> None:
        with self._mutex:
            self.faults.append(fault)

    def take_fault(self, request: str) -> Fault | None:
        """Return the injected fault that is due for `request`, an RPC's name or `hello`, or None.

        The call counts against the fault's `skip` or `times`, and a fault that is used up is removed.
        """
        with self._mutex:
            for fault in self.faults:
                if fault.on != request and (fault.on or request == "hello"):
                    continue
                if fault.skip:
                    fault.skip -= 1
                    continue
                fault.times -= 1
                self.faults = [other for other in self.faults if other.times]
                return fault
        return None

    def has_pending_commit(self) -> bool:
        with self.access() as datastores:
            return datastores.pending is not None

    def admit_connection(self) -> bool:
        """Return True and record a new connection, or False if the last was less than `connection_interval_s` ago."""
        with self._mutex:
            if (now_s := self.clock.boot_s()) < self._admitted_s + self.connection_interval_s:
                return False
            self._admitted_s = now_s
            return True

    def note_request(self, session_id: int) -> bool:
        """Record a request of a session, and close all sessions that have been idle for too long.

        Return False if this session was one of them.
        """
        with self._mutex:
            now_s = self.clock.boot_s()
            limit_s = self._get_idle_timeout_s()
            idle = [number for number, used_s in self._used_s.items() if now_s - used_s > limit_s]
            for number in idle:
                self._sessions[number]()
                self.end_session(number)
            if session_id in self._sessions:
                self._used_s[session_id] = now_s
            return session_id not in idle

    def _get_idle_timeout_s(self) -> float:
        return self.idle_timeout_s

    def open_session(self, disconnect: Callable[[], None], user: str = "") -> int:
        with self._mutex:
            self._last_session_id += 1
            self._sessions[self._last_session_id] = disconnect
            self.session_logins[self._last_session_id] = (user, self.clock.wall())
            return self._last_session_id

    def end_session(self, session_id: int) -> None:
        with self.access() as datastores:
            datastores.end_session(session_id)
            self._sessions.pop(session_id, None)
            self.session_logins.pop(session_id, None)
            self._used_s.pop(session_id, None)
            self._subscribers.pop(session_id, None)
            self._mutex.notify_all()

    def kill_session(self, session_id: int) -> None:
        """Disconnect a session and release what it holds."""
        with self._mutex:
            self._sessions[session_id]()
            self.end_session(session_id)

    def end_sessions(self) -> None:
        """Disconnect every session and release what it holds."""
        with self._mutex:
            for session_id, disconnect in list(self._sessions.items()):
                disconnect()
                self.end_session(session_id)

    def wait_until_idle(self, timeout_s: float = 30.0) -> bool:
        """Block until the device has noticed the end of every session; returns False after the timeout."""
        with self._mutex:
            return self._mutex.wait_for(lambda: not self._sessions, timeout_s)
