"""Explore one rollout scenario: with no fault, one fault, two faults, and a restored store.

A run starts at the checkpoint of its first event. It continues until it ends, or until it reaches a state from which an
earlier run ended well. It then inherits that run's result, which is checked again against its own events.
"""

import random
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from tests.support.devices.upgrades.simulation.environment import Checkpoint, RolloutSimulation
from tests.support.devices.upgrades.simulation.faults import AT_ONCE, FAULTS, MUTATIONS, SERVER, At, Event
from tests.support.devices.upgrades.simulation.invariants import InvariantBroken
from tests.support.devices.upgrades.simulation.operators import standing_of
from tests.support.devices.upgrades.simulation.scenarios import Scenario
from tests.support.simulation.loop import run_virtually

OTHER_JOURNAL = "6b1ee4b2-0a1d-4a2f-9a71-1e4be1a4b7d2"
_UNKNOWN = frozenset({"Blocked/ClaimHistoryLost", "Blocked/ActivationWindowClosed"})
"""What a target without an upgrade shows whose switch does not come to rest for a new journal, or only after the window."""
_STOPS = frozenset({"emergency stop", "other policy", "unreadable policy", "policy gone"})
"""Actions that are never undone: the rollout waits, and may keep its grants and claims."""


@dataclass(frozen=True, slots=True)
class End:
    """The result of a run.

    Attributes:
        phase: of the first rollout; `gone` once it is deleted, `owns receipts` while only these keep it.
        targets: phase and reason of each.
        held: devices that are not given back.
        attested: see Operators.
        told: the status, for people.
    """

    phase: str
    upgrades: tuple[str, ...]
    targets: tuple[str, ...]
    held: tuple[str, ...]
    attested: tuple[str, ...]
    told: str

    @classmethod
    def of(cls, harness: RolloutSimulation) -> End:
        status = harness.status
        upgrades = [upgrade.get("status", {}) for upgrade in harness.upgrades()]
        phase, phases = status.get("phase", "gone"), tuple(upgrade.get("phase", "") for upgrade in upgrades)
        is_deleted = phase in {"Succeeded", "Cancelled"} and "deletionTimestamp" in harness.rollout["metadata"]
        targets = tuple(map(standing_of, status.get("targets", ())))
        told = f"{status.get('message')}; {[upgrade.get('message') for upgrade in upgrades]}"
        phase = "owns receipts" if is_deleted and "Prepared" in phases else phase
        return cls(phase, phases, targets, tuple(harness.invariants.held), harness.persons.attested, told)


@dataclass(frozen=True, slots=True)
class Restore:
    """A restore: every process stops and the store reverts to an earlier point, with or without the journal.

    Attributes:
        cancels: a person cancels the rollout before any process is back.
    """

    at: At
    to: At
    with_journal: bool
    cancels: bool = False

    def __str__(self) -> str:
        return f"at {self.at} back to {self.to}, with the journal: {self.with_journal}, cancelled: {self.cancels}"


class Search:
    """The runs of one scenario.

    Attributes:
        runs: how many there were, by what happened in them.
        joined: how many of them came into the state of an earlier one.
        harness: as the last run left it.
    """

    def __init__(self, scenario: Scenario) -> None:
        self.scenario, self.harness = scenario, scenario.make()
        self.runs, self.joined = Counter({"reference": 1}), 0
        self._ends: dict[bytes, End] = {}
        self._turns: list[Checkpoint] = []
        self._moments: dict[At, Checkpoint] = {}
        run_virtually(self._reference())
        self.points = tuple(self._moments)

    async def _reference(self) -> None:
        harness = self.harness
        harness.at_point = lambda at: self._moments.update({at: harness.checkpoint()})
        await harness.finish(until=lambda: bool(self._turns.append(harness.checkpoint())))
        harness.at_point = lambda _: None
        end = End.of(harness)
        assert (end.phase, end.upgrades, end.held) == (self.scenario.phase, self.scenario.upgrades, ()), (
            end,
            harness.log,
        )

    def forget(self) -> None:
        """Count from the beginning, and join no run so far."""
        self.runs, self.joined, self._ends = Counter(), 0, {}

    def status_at(self, at: At) -> Any:
        """The status of the rollout at a point of the run without a fault."""
        self.harness.go_back(self._moments[at])
        return self.harness.status

    def events(self, kinds: Sequence[str], points: Iterable[At] | None = None) -> list[Event]:
        """One of these kinds at every point where it means something."""
        return [Event(kind, at) for at in points or self.points for kind in kinds if _means_something(kind, at)]

    def run(self, *events: Event) -> End:
        """One run.

        Raises:
            LawBroken: on its way, or by its end.
        """
        self.runs[" and ".join(event.kind.removesuffix(AT_ONCE) for event in events)] += 1
        self.harness.go_back(self._turns[events[0].at.turn])
        self.harness.events, self.harness.log = list(events), [f"then {event}" for event in events[1:]]
        end = run_virtually(self._played())
        self.harness.invariants.require(not self.harness.events, "the run never came there")
        self.harness.invariants.require(self._may_end(end, events), f"it ends {end}")
        return end

    def _may_end(self, end: End, events: Sequence[Event]) -> bool:
        kinds = {event.kind.removesuffix(AT_ONCE) for event in events}
        phases = {self.scenario.phase, *(["Failed"] if any(map(_loses_mutation, events)) else [])}
        if kinds & _STOPS:
            return end.phase in {*phases, "Paused"}
        if "delete" in kinds:
            phases = {"gone", "owns receipts"}
        elif "cancel" in kinds:
            phases = {"Cancelled", *(phases & {"Succeeded"})}
        return end.phase in phases and not end.held

    async def _played(self) -> End:
        harness, passed = self.harness, list[bytes]()

        def is_known() -> bool:
            if harness.has_checkpoint:
                passed.append(harness.checkpoint().fingerprint)
            return bool(passed) and passed[-1] in self._ends

        await harness.finish(until=is_known)
        known = self._ends.get(passed[-1]) if passed else None
        self.joined += known is not None
        end = known or End.of(harness)
        self._ends.update(dict.fromkeys(passed, end))
        return end

    def run_two(self, first: Event, draw: random.Random) -> End:
        """One run with an event, and a fault in the three rounds after it: at a point with an effect, if there is one."""
        harness = self.harness
        harness.go_back(self._turns[first.at.turn])
        harness.events = [first]
        run_virtually(harness.finish(until=lambda: harness.turn > first.at.turn + 3 * (len(harness.switches) + 2)))
        later = harness.points[harness.points.index(first.at) + 1 :]
        return self.run(first, draw.choice(self.events(tuple(FAULTS), [at for at in later if at.has_effect] or later)))

    def restores(self, *, with_journal: bool) -> list[Restore]:
        """From every state of switches and journal back to every store that there was until then."""
        realities, stores = dict[str, At](), dict[int, At]()
        for at, timestamp in self._moments.items():
            if at.is_write:
                stores.setdefault(timestamp.store.version, at)
            if at.verb in {"get", *MUTATIONS}:
                realities.setdefault(repr((timestamp.switches, timestamp.claims)), at)
        pairs = [(at, to) for at in realities.values() for to in stores.values()]
        back = [(at, to) for at, to in pairs if (to.turn, to.index) <= (at.turn, at.index)]
        return [Restore(at, to, with_journal, cancels) for at, to in back for cancels in (False, True)]

    def restore(self, what: Restore) -> End:
        """One run in which the store went back; raises as `run`."""
        self.runs["restored store" if what.with_journal else "restored store, lost journal"] += 1
        timestamp = replace(self._moments[what.at], store=self._moments[what.to].store, sights={}, quiet=0)
        self.harness.go_back(
            timestamp if what.with_journal else replace(timestamp, journal_id=OTHER_JOURNAL, claims={})
        )
        self.harness.invariants.is_restored = True
        run_virtually(self.harness.persons.apply())
        if what.cancels:
            # The harder order of each: the manager does not know of the claims yet, or knows of the loss already.
            self.harness.turn = 0 if what.with_journal else 1
            run_virtually(self.harness.persons.ask(cancel=True))
        end = run_virtually(self._played())
        phases = {"Cancelled", "Succeeded"} if what.cancels else {self.scenario.phase, "Failed"}
        is_blocked = not what.with_journal and not _UNKNOWN.isdisjoint(end.targets)
        self.harness.invariants.require((end.phase in phases or is_blocked) and not end.held, f"it ends {end}")
        return end

    def wrong[T](self, items: Iterable[T], run: Callable[[T], object]) -> list[str]:
        """A run for each; what went wrong, so that it can be repeated."""
        result = []
        for item in items:
            try:
                run(item)
            except InvariantBroken as error:
                result.append("\n  ".join([f"{self.scenario.name}, {item}:", str(error), *self.harness.log[:5]]))
        return result


def _means_something(kind: str, at: At) -> bool:
    """A worker hears of what a person does through a manager only."""
    if kind in FAULTS:
        return FAULTS[kind](at)
    return at.is_remote if kind.endswith(AT_ONCE) else at.actor == "manager"


def _loses_mutation(event: Event) -> bool:
    """Whether a mutation that counts as sent, or its answer, may be lost: it is never sent again, so its rollout may fail."""
    is_cut = event.kind in {"lost reply", "outage"} and event.at.peer != SERVER
    return event.at.in_flight and (is_cut or event.kind.startswith("crash"))
