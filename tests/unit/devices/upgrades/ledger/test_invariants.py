"""Ledger invariants under any interleaving of rollouts, fences and epochs.

As in the product, a compare-and-swap callback checks the device lock after reading the ledger. Each writer is a
generator that can pause between its reads and its write, so a reservation can be in flight while others proceed.
"""

import dataclasses
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace

import pytest

from gitops_ctl.devices.model.ledger.codec import Ledger, Reservation, ReservationState, decode_ledger, encode_ledger
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.budgets import BudgetLimits, EffectivePolicy, merge_members, reserve
from gitops_ctl.devices.upgrades.ledger.transitions import (
    Acquisition,
    SettledProof,
    UnclaimedProof,
    bind_child,
    fence_unbound_acquisition,
    get_record_acquisition,
    grant,
    release_unclaimed_at_epoch,
    revoke,
    revoke_unclaimed_at_epoch,
    settle,
)
from tests.support.devices.model.ledger import (
    LEDGER_UID,
    POLICY_UID,
    REGION,
    ZONE,
    a_member,
    a_record,
    a_request,
    hex_of,
    refused,
)

pytestmark = [pytest.mark.property, pytest.mark.ci]

DEVICES = 6
ROLLOUT_NAMES = ("spring", "summer", "winter")
Change = Callable[[Ledger], Ledger | Blocker]


@dataclass
class Target:
    """The lock and upgrade state of one rollout's device."""

    rollout_name: str
    device: str
    lock: Acquisition | None = None
    leaf: str = ""
    claimed: bool = False
    granted: bool = False
    settled: bool = False
    revision: int = 0


@dataclass
class LedgerModel:
    """Several rollouts on one ledger. `version` is its resourceVersion."""

    chance: random.Random
    text: str
    ledger: Ledger = field(init=False)
    version: int = 0
    epoch: int = 1
    limits: BudgetLimits = field(default_factory=lambda: BudgetLimits(4, 4))
    limits_at: dict[int, BudgetLimits] = field(default_factory=lambda: {1: BudgetLimits(4, 4)})
    unhealthy: set[str] = field(default_factory=set)
    locks: dict[str, tuple[str, Acquisition, bool]] = field(default_factory=dict)
    targets: list[Target] = field(default_factory=list)
    flights: list[tuple[str, Iterator[None]]] = field(default_factory=list)
    takings: int = 0
    refusals: set[RolloutBlockReason] = field(default_factory=set)

    def __post_init__(self) -> None:
        self.ledger = decode_ledger(self.text, LEDGER_UID)

    def policy(self) -> EffectivePolicy:
        return EffectivePolicy(
            uid=POLICY_UID,
            version="7",
            epoch=self.epoch,
            fleet=self.limits,
            domains={REGION: BudgetLimits(transfers=self.limits.transfers), ZONE: BudgetLimits(unavailable=2)},
            risk_groups={"core": BudgetLimits(2, 2)},
            max_reservations=4,
            max_ledger_bytes=262144,
        )

    def fleet(self):
        return merge_members(
            a_member(name, zone=zone(name), groups=groups(name), unavailable=name in self.unhealthy) for name in names()
        )

    def record(self, target: Target, which: Acquisition) -> Reservation:
        return a_record(
            target.device,
            rollout=target.rollout_name,
            zone=zone(target.device),
            policy_epoch=which.policy_epoch,
            topology_lock_id=which.lock_id,
            risk_groups=groups(target.device),
        )

    def swap(self, change: Change) -> Iterator[None]:
        """One update of the store, with a stop between the callback and the write; four rounds."""
        for _ in range(4):
            version, ledger = self.version, self.ledger
            after = change(ledger)
            assert isinstance(after, Blocker) or change(after) == after, "a replay changes something, or is refused"
            yield
            if isinstance(after, Blocker):
                self.refusals.add(after.reason)
                return
            if version != self.version:
                continue
            text = encode_ledger(after)
            if text != self.text:
                self.text, self.version = text, self.version + 1
                self.ledger = decode_ledger(text, LEDGER_UID)
            return


def names() -> list[str]:
    return [f"edge-{number}" for number in range(1, DEVICES + 1)]


def zone(device: str) -> str:
    return "ab"[int(device[-1]) % 2]


def groups(device: str) -> tuple[str, ...]:
    return ("core",) if int(device[-1]) % 3 == 0 else ()


def acquire(harness: LedgerModel, target: Target) -> Iterator[None]:
    """Lock, reserve, bind, grant: each step may be the last for a long time."""
    if target.device not in harness.locks:
        harness.takings += 1
        which = Acquisition(
            a_record(target.device, rollout=target.rollout_name).id, harness.epoch, hex_of(f"lock {harness.takings}")
        )
        harness.locks[target.device] = (target.rollout_name, which, True)
    rollout, which, _ = harness.locks[target.device]
    if rollout != target.rollout_name:
        return
    target.lock = which
    yield

    def under_lock(ledger: Ledger) -> Ledger | Blocker:
        if harness.locks.get(target.device) != (rollout, which, True):
            return Blocker(RolloutBlockReason.STALE, "the lock is gone")
        return reserve(
            ledger,
            harness.policy(),
            harness.fleet(),
            a_request(harness.record(target, which), rollout=BudgetLimits(2, 2)),
        )

    yield from harness.swap(under_lock)
    if not _is(harness, which, ReservationState.RESERVED) or target.leaf:
        return
    target.leaf = f"leaf-{which.lock_id[:8]}"
    target.claimed = target.granted = target.settled = False
    target.revision = 0
    yield
    yield from harness.swap(lambda ledger: bind_child(ledger, which, child_uid=target.leaf))
    yield from harness.swap(
        lambda ledger: grant(ledger, which, ledger_uid=LEDGER_UID, child_uid=target.leaf, revision=target.revision)
    )
    if _is(harness, which, ReservationState.GRANTED) and target.lock == which:
        target.granted = True


def release(harness: LedgerModel, target: Target) -> Iterator[None]:
    """Give back what is not claimed: lock Releasing, ledger, lock."""
    which, upgrade = target.lock, target.leaf
    if which is None or target.claimed:
        return
    target.granted = False
    if target.device in harness.locks and harness.locks[target.device][1] == which:
        harness.locks[target.device] = (target.rollout_name, which, False)
    yield
    record = harness.ledger.get(which.reservation_id)
    if record is not None and record.child_uid:
        proof = UnclaimedProof(upgrade)
        yield from harness.swap(
            lambda ledger: revoke_unclaimed_at_epoch(ledger, which, proof=proof, revision=target.revision)
        )
        yield from harness.swap(lambda ledger: release_unclaimed_at_epoch(ledger, which, proof=proof))
    else:
        yield from harness.swap(lambda ledger: fence_unbound_acquisition(ledger, which))
    _unlock(harness, target, which)


def finish(harness: LedgerModel, target: Target) -> Iterator[None]:
    """Outcome proven: lock Releasing, settle, lock."""
    which, upgrade = target.lock, target.leaf
    if which is None or not target.claimed:
        return
    harness.locks[target.device] = (target.rollout_name, which, False)
    yield
    target.settled = True
    yield from harness.swap(lambda ledger: settle(ledger, which, proof=SettledProof(upgrade)))
    _unlock(harness, target, which)


def cancel(harness: LedgerModel, target: Target) -> Iterator[None]:
    """A control of a larger revision revokes claimed work, which keeps its record."""
    which, upgrade = target.lock, target.leaf
    if which is None or not upgrade:
        return
    target.revision += 1
    yield from harness.swap(lambda ledger: revoke(ledger, which, child_uid=upgrade, revision=target.revision))


def _unlock(harness: LedgerModel, target: Target, which: Acquisition) -> None:
    gone = all(record.device_uid != f"device-{target.device}" for record in harness.ledger.reservations)
    if gone and harness.locks.get(target.device) == (target.rollout_name, which, False):
        del harness.locks[target.device]
        target.lock, target.leaf, target.claimed, target.granted = None, "", False, False


def _is(harness: LedgerModel, which: Acquisition, state: ReservationState) -> bool:
    record = harness.ledger.get(which.reservation_id)
    return record is not None and get_record_acquisition(record) == which and record.state is state


def claim(harness: LedgerModel) -> None:
    """A worker claims a granted upgrade."""
    ready = [target for target in harness.targets if target.granted and not target.claimed]
    if ready:
        harness.chance.choice(ready).claimed = True


def tighten(harness: LedgerModel) -> None:
    """A new epoch: every number is the lower of what was and what the administrator wrote."""
    wish = BudgetLimits(harness.chance.randint(1, 4), harness.chance.randint(1, 4))
    harness.limits = BudgetLimits(
        min(harness.limits.transfers, wish.transfers), min(harness.limits.unavailable, wish.unavailable)
    )
    harness.epoch += 1
    harness.limits_at[harness.epoch] = harness.limits


MOVES = (acquire, acquire, acquire, release, finish, finish, cancel)


def move(harness: LedgerModel) -> None:
    """Take one random step: start or continue a write, claim, change health, or start an epoch."""
    dice = harness.chance.random()
    if dice < 0.25 or not harness.flights:
        start = harness.chance.choice(MOVES)
        target = harness.chance.choice(harness.targets)
        harness.flights.append((start.__name__, start(harness, target)))
    elif dice < 0.31:
        claim(harness)
    elif dice < 0.34:
        harness.unhealthy = set(harness.chance.sample(names(), harness.chance.choice((0, 0, 1, 2))))
    elif dice < 0.342:
        tighten(harness)
    elif dice < 0.37 and len(harness.flights) > 1:
        harness.flights.pop(harness.chance.randrange(len(harness.flights)))  # a crash between two steps
    else:
        flight = harness.chance.choice(harness.flights)
        if next(flight[1], "end") == "end":
            harness.flights.remove(flight)


def assert_invariants(harness: LedgerModel, before: Ledger) -> None:
    ledger = harness.ledger
    chassis = [record.physical_id for record in ledger.reservations]
    assert len(chassis) == len(set(chassis))
    for gone in (record for record in before.reservations if ledger.get(record.id) is None):
        # Also a Reserve that still believes in its lock meets the fence.
        late = a_request(replace(gone, state=ReservationState.RESERVED, child_uid=""))
        refused(
            reserve(ledger, replace(harness.policy(), epoch=gone.policy_epoch), harness.fleet(), late),
            RolloutBlockReason.STALE,
        )
    grown = len(ledger.reservations) > len(before.reservations)
    if grown:  # budgets are judged when one is added: health may sink afterwards
        new = next(record for record in ledger.reservations if before.get(record.id) is None)
        limits, taken = harness.limits_at[new.policy_epoch], len(ledger.reservations)
        assert taken <= min(limits.transfers, limits.unavailable, harness.policy().max_reservations)
        for rollout in ROLLOUT_NAMES:
            assert sum(record.campaign_uid == f"uid-{rollout}" for record in ledger.reservations) <= 2
        for place in "ab":
            assert sum(dict(record.domains)[ZONE] == place for record in ledger.reservations) <= 2
        assert sum("core" in record.risk_groups for record in ledger.reservations) <= 2
        lock = harness.locks.get(new.device_uid.removeprefix("device-"))
        fence = before.last_release_fence
        assert fence is None or fence.topology_lock_id != new.topology_lock_id
        assert lock is not None
        assert lock[1] == get_record_acquisition(new)
    for target in harness.targets:
        if target.claimed and not target.settled:
            record = ledger.get(target.lock.reservation_id) if target.lock else None
            assert record is not None
            assert record.child_uid == target.leaf
            assert record.state in {ReservationState.GRANTED, ReservationState.REVOKED}


@pytest.mark.parametrize("seed", range(10))
def test_no_interleaving_breaks_a_law_of_the_ledger(seed: int) -> None:
    harness = LedgerModel(random.Random(seed), encode_ledger(Ledger(uid=LEDGER_UID)))
    harness.targets = [Target(rollout, device) for rollout in ROLLOUT_NAMES for device in names()]
    seen: set[ReservationState] = set()
    for _ in range(1200):
        before = harness.ledger
        move(harness)
        assert_invariants(harness, before)
        seen |= {record.state for record in harness.ledger.reservations}
    assert seen >= {
        ReservationState.RESERVED,
        ReservationState.BOUND,
        ReservationState.GRANTED,
        ReservationState.REVOKED,
    }
    assert harness.version > 40


def test_a_fence_wins_over_a_reserve_that_is_in_flight() -> None:
    harness = LedgerModel(random.Random(0), encode_ledger(Ledger(uid=LEDGER_UID)))
    target = Target("spring", "edge-1")
    flight = acquire(harness, target)
    next(flight)  # locked
    next(flight)  # the callback has decided, the write is on its way
    for _ in release(harness, target):
        pass
    assert harness.ledger.reservations == ()
    assert harness.locks == {}

    assert list(flight) == [None]  # the write met a conflict, and the callback refused
    assert harness.ledger.reservations == ()
    assert harness.refusals == {RolloutBlockReason.STALE}


def test_two_rollouts_that_reserve_one_chassis_at_once_get_one_reservation() -> None:
    text = encode_ledger(Ledger(uid=LEDGER_UID))
    harness = LedgerModel(random.Random(0), text)

    def asking(rollout: str) -> Change:
        return lambda ledger: reserve(ledger, harness.policy(), harness.fleet(), a_request(_asked(rollout)))

    flights = [harness.swap(asking(rollout)) for rollout in ROLLOUT_NAMES]
    for flight in flights:
        next(flight)
    for flight in flights:
        list(flight)

    assert [record.campaign_uid for record in harness.ledger.reservations] == ["uid-spring"]
    assert harness.refusals == {RolloutBlockReason.ALREADY_RESERVED}


def _asked(rollout: str) -> Reservation:
    return dataclasses.replace(a_record(rollout=rollout, zone=zone("edge-1")))
