"""The I/O points of a simulated rollout, and the faults that can occur at each.

A point is an API server request, a gNOI or NETCONF call, a part of a transfer, or a journal record.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar

from gitops_ctl.core.errors import GitopsError, ReplyLost, Unavailable
from gitops_ctl.devices.access.gnoi.channel import GnoiUnavailable
from gitops_ctl.devices.access.journal.store import JournalUnavailable
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.request import ApiRequest
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.apiserver.request import target_of
from tests.support.kube.verbs import WRITE_VERBS
from tests.support.simulation.faults import Crash

if TYPE_CHECKING:
    from tests.support.devices.upgrades.simulation.environment import RolloutSimulation

T = TypeVar("T")
Effect = Callable[[], Awaitable[T]]

SERVER, JOURNAL = "server", "journal"
MUTATIONS = frozenset({"Install", "Add", "Activate", "Commit", "Abort"})
OUTAGE_S = 300.0
LATE_S = 40.0
_MOST_YIELDS = 20_000
AT_ONCE = ", acted upon at once"
"""Ends the name of an action that a manager acts upon before the process at the point goes on."""


@dataclass(frozen=True, slots=True)
class At:
    """One point: number `index`, from 0, of turn number `turn`.

    Attributes:
        peer: SERVER, JOURNAL, or the name of a switch.
        in_flight: the journal says that a mutation may have been sent, and its answer is not in the upgrade yet.
    """

    turn: int
    index: int
    actor: str
    peer: str
    verb: str
    subject: str = ""
    in_flight: bool = field(default=False, compare=False)

    def __str__(self) -> str:
        return f"{self.actor} {self.verb} {self.subject or self.peer} (turn {self.turn}, point {self.index})"

    @property
    def is_write(self) -> bool:
        """Whether it is a write to the API server."""
        return self.peer == SERVER and self.verb in WRITE_VERBS

    @property
    def has_effect(self) -> bool:
        return self.is_write or self.verb in MUTATIONS or self.peer == JOURNAL

    @property
    def is_remote(self) -> bool:
        return self.peer != JOURNAL


FAULTS: Mapping[str, Callable[[At], bool]] = {
    "crash": lambda _: True,
    "crash after the effect": lambda at: at.has_effect,
    "full disk": lambda at: not at.is_remote,
    "lost reply": lambda at: at.is_remote,
    "conflict": lambda at: at.is_write and at.verb != "create",
    "duplicate": lambda at: at.is_write,
    "late duplicate": lambda at: at.is_write,
    "late write": lambda at: at.is_write,
    "outage": lambda at: at.is_remote,
    "delay": lambda at: at.is_remote,
    "second manager": lambda at: at.actor == "manager",
    "former manager": lambda at: at.actor == "manager" and at.is_write,
}
"""Every kind of fault, with the points at which it means something."""
_FROZEN_ROUNDS = {"delay": 1, "second manager": 1, "former manager": 10}
"""How long a process stands still at its point while the others go on."""


@dataclass(frozen=True, slots=True)
class Event:
    """An event at a point. `kind` is one of FAULTS or a user action."""

    kind: str
    at: At

    def __str__(self) -> str:
        return f"{self.kind} at {self.at}"


class Process:
    """A manager or a worker. Once it is `dead`, it has no further effects."""

    def __init__(self, harness: RolloutSimulation, actor: str) -> None:
        self.actor = actor
        self.dead = self.in_flight = False
        self._harness = harness
        # Counted separately while frozen, so that other work does not wait for the stalled request.
        self._requests = {False: 0, True: 0}
        self.client = self._client()

    def _client(self) -> KubeClient:
        client = direct_client(self._harness.api, component=self.actor, clock=self._harness.clock)
        exchange: Any = client._transport
        send = exchange._send_once

        async def served(call: ApiRequest, authorization: str) -> bytes:
            response: bytes = await send(call, authorization)
            if call.verb in WRITE_VERBS:
                self._harness.invariants.after_write(self.actor)
            return response

        async def once(call: ApiRequest, authorization: str) -> bytes:
            is_frozen = self._harness.is_frozen
            self._requests[is_frozen] += 1
            try:
                response = await self.ask(SERVER, call.verb, partial(served, call, authorization), subject=call.path)
            finally:
                self._requests[is_frozen] -= 1
            self.in_flight &= b'"phase"' not in (call.body or b"")
            return response

        exchange._send_once = once
        return client

    async def requests_answered(self) -> None:
        """Let the requests end that its other tasks have begun, or are about to begin."""
        is_frozen = self._harness.is_frozen
        for _ in range(_MOST_YIELDS):
            await asyncio.sleep(0)
            if not self._requests[is_frozen]:
                return
        self._harness.invariants.require(False, "a request never ends")

    async def ask[T](self, peer: str, verb: str, effect: Effect[T], *, subject: str = "") -> T:
        """One request or call, with what is to happen at its point."""
        kind = self._point(peer, verb, subject)
        if kind:
            await self._before(kind, peer, subject, effect)
        if self._harness.is_away(peer):
            raise (Unavailable if peer == SERVER else GnoiUnavailable)("it does not answer", subject=peer)
        try:
            return await effect()
        finally:
            self.dead |= kind == "crash after the effect"
            if self.dead:
                raise Crash
            if kind == "lost reply":
                raise ReplyLost("no answer", subject=peer)

    def record[T](self, step: str, stage: str, effect: Callable[[], T]) -> T:
        """One record of the journal.  It is written by a thread: a death shows at the next request."""
        self.in_flight |= step == "claimed"
        kind = "" if self.dead else self._point(JOURNAL, step, stage)
        self.dead |= kind == "crash"
        if self.dead or kind == "full disk":
            raise JournalUnavailable("No space left on device")
        self.dead |= kind == "crash after the effect"
        return effect()

    def _point(self, peer: str, verb: str, subject: str) -> str:
        if self.dead:
            raise Crash
        return self._harness.pass_by(self, peer, verb, subject)

    async def _before(self, kind: str, peer: str, subject: str, effect: Effect[Any]) -> None:
        harness = self._harness
        if kind == "crash":
            self.dead = True
            raise Crash
        if kind == "conflict":
            self._write_first(subject)
        elif kind == "duplicate":
            with suppress(GitopsError):
                await effect()
        elif kind in {"late duplicate", "late write"}:
            harness.under_way.append((harness.clock.now_s + LATE_S, effect))
        elif kind == "outage":
            harness.away_until_s[peer] = harness.clock.now_s + OUTAGE_S
        elif kind in _FROZEN_ROUNDS:
            await harness.others_go_on(_FROZEN_ROUNDS[kind], with_manager=kind != "delay" or self.actor != "manager")
        elif kind not in FAULTS:
            await harness.act(kind.removesuffix(AT_ONCE), at_once=kind.endswith(AT_ONCE))
        if kind == "late write":
            raise ReplyLost("no answer", subject=subject)

    def _write_first(self, path: str) -> None:
        """The object gets another version, as by anybody's write."""
        target = target_of(path)
        collection = target.group, target.plural
        if obj := self._harness.get_object(collection, target.name, target.namespace):
            self._harness.put(collection, obj)
