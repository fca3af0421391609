"""Records, members and policies for tests of the reservation ledger."""

import dataclasses
import hashlib
from collections.abc import Mapping
from typing import Any

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.health import FleetMember
from gitops_ctl.devices.model.ledger.codec import Ledger, ReleaseFence, Reservation, ReservationState
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.ledger.budgets import (
    BudgetLimits,
    EffectivePolicy,
    Fleet,
    ReserveRequest,
    merge_members,
    reserve,
)
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition

LEDGER_UID = "11111111-1111-4111-8111-111111111111"
POLICY_UID = "22222222-2222-4222-8222-222222222222"
REGION, ZONE = "topology.kubernetes.io/region", "topology.kubernetes.io/zone"


def hex_of(text: str, length: int = 32) -> str:
    """Some hex characters that belong to a text."""
    return hashlib.sha256(text.encode()).hexdigest()[:length]


def a_record(device: str = "edge-1", *, rollout: str = "spring", zone: str = "a", **changes: Any) -> Reservation:
    """The record that a rollout asks for."""
    record = Reservation(
        id=hex_of(f"{rollout}/{device}"),
        campaign_uid=f"uid-{rollout}",
        plan_hash="sha256:" + hex_of(rollout, 64),
        policy_uid=POLICY_UID,
        policy_version="7",
        policy_epoch=1,
        topology_lock_id=hex_of(f"lock/{rollout}/{device}/1"),
        physical_id=f"chassis-{device}",
        device_uid=f"device-{device}",
        node_uid=f"node-{device}",
        child_namespace="lab",
        child_name=f"{rollout}-{device}-{hex_of(f'{rollout}/{device}', 8)}",
        domains=domains(zone),
        control_revision=0,
        state=ReservationState.RESERVED,
    )
    return dataclasses.replace(record, **changes)


def domains(zone: str, region: str = "north") -> tuple[tuple[str, str], ...]:
    return ((REGION, region), (ZONE, zone))


def a_member(device: str = "edge-1", *, zone: str = "a", unavailable: bool = False, **changes: Any) -> FleetMember:
    """The same device as a member of the fleet."""
    member = FleetMember(
        physical_id=f"chassis-{device}",
        device_uid=f"device-{device}",
        node_uid=f"node-{device}",
        domains=domains(zone),
        groups=(),
        unavailable=unavailable,
        key=NamespacedName("prod", device),
    )
    return dataclasses.replace(member, **changes)


def a_fleet(count: int = 4, *, zones: str = "ab") -> Fleet:
    """`edge-1` to `edge-<count>`, spread over the zones."""
    return merge_members(a_member(f"edge-{n}", zone=zones[(n - 1) % len(zones)]) for n in range(1, count + 1))


def a_policy(**changes: Any) -> EffectivePolicy:
    """A policy that lets four in, two for each zone."""
    policy = EffectivePolicy(
        uid=POLICY_UID,
        version="7",
        epoch=1,
        fleet=BudgetLimits(4, 4),
        domains={REGION: BudgetLimits(transfers=4), ZONE: BudgetLimits(unavailable=2)},
        risk_groups={},
        max_reservations=256,
        max_ledger_bytes=262144,
    )
    return dataclasses.replace(policy, **changes)


def a_request(
    record: Reservation, *, rollout: BudgetLimits = BudgetLimits(4, 4), domains: Mapping[str, BudgetLimits] = {}
) -> ReserveRequest:
    return ReserveRequest(record, rollout, domains)


def empty() -> Ledger:
    return Ledger(uid=LEDGER_UID)


def with_records(*records: Reservation) -> Ledger:
    """A ledger that has these, as they are."""
    return Ledger(uid=LEDGER_UID, reservations=tuple(sorted(records, key=lambda record: record.id)))


def reserved(*records: Reservation, policy: EffectivePolicy | None = None, fleet: Fleet | None = None) -> Ledger:
    """A ledger in which these were reserved one after the other."""
    ledger = empty()
    for record in records:
        ledger = done(reserve(ledger, policy or a_policy(), fleet or a_fleet(8), a_request(record)))
    return ledger


def done(response: Ledger | Blocker) -> Ledger:
    """The ledger; a refusal is a failure of the test."""
    assert isinstance(response, Ledger), response
    return response


def refused(response: object, reason: RolloutBlockReason) -> Blocker:
    """The refusal, which is for this reason."""
    assert isinstance(response, Blocker), response
    assert response.reason is reason, response
    return response


def fence_of(which: Acquisition) -> ReleaseFence:
    """What the release of an acquisition leaves."""
    return ReleaseFence(
        reservation_id=which.reservation_id, policy_epoch=which.policy_epoch, topology_lock_id=which.lock_id
    )


def again(record: Reservation) -> Reservation:
    """The same target at a later acquisition."""
    return dataclasses.replace(record, topology_lock_id=hex_of(record.topology_lock_id))
