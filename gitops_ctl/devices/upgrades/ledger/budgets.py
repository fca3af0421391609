"""Budget checks for a reservation: fleet, rollout, domains and risk groups.

The checks run in a fixed order and the first failure is returned. Every record counts as one transfer and one
unavailable device for its whole life, even when Revoked. Missing data counts against the request: a record or member
without a domain's label counts in every value of that domain.
"""

import dataclasses
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.name_formats import is_lock_id
from gitops_ctl.devices.model.health import FleetMember
from gitops_ctl.devices.model.ledger.codec import Ledger, Reservation, ReservationState, encode_ledger
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.upgrades.blockers import Blocker, BlockReason
from gitops_ctl.devices.upgrades.plan.snapshot import PolicySnapshot


@dataclass(frozen=True, slots=True)
class BudgetLimits:
    """The two limits of a budget. None means unlimited."""

    transfers: int | None = None
    unavailable: int | None = None


@dataclass(frozen=True, slots=True)
class EffectivePolicy:
    """The limits for one rollout: those of its effective epoch, and the risk groups, which never change.

    Attributes:
        version: resourceVersion of the policy ConfigMap.
        domains: limits by topology key, for each key that has any budget.
        risk_groups: limits by group name.
        max_ledger_bytes: the policy's limit, not the absolute one.
    """

    uid: str
    version: str
    epoch: int
    fleet: BudgetLimits
    domains: Mapping[str, BudgetLimits]
    risk_groups: Mapping[str, BudgetLimits]
    max_reservations: int
    max_ledger_bytes: int


def effective_policy(snapshot: PolicySnapshot, policy: FleetPolicy, *, epoch: int) -> EffectivePolicy:
    """Combine an epoch's limits with the risk groups of the live policy, which has the same structure."""
    return EffectivePolicy(
        uid=snapshot.uid,
        version=snapshot.resource_version,
        epoch=epoch,
        fleet=BudgetLimits(snapshot.transfers, snapshot.unavailable),
        domains={domain.key: BudgetLimits(domain.transfers, domain.unavailable) for domain in snapshot.domains},
        risk_groups={g.name: BudgetLimits(g.max_concurrent_transfers, g.max_unavailable) for g in policy.risk_groups},
        max_reservations=snapshot.max_reservations,
        max_ledger_bytes=snapshot.max_ledger_bytes,
    )


@dataclass(frozen=True, slots=True)
class ReserveRequest:
    """A reservation request.

    Attributes:
        record: the record to insert, in state Reserved and without an upgrade UID.
        rollout_limits: the plan's budgets.
        rollout_domains: the plan's budgets by topology key.
    """

    record: Reservation
    rollout_limits: BudgetLimits
    rollout_domains: Mapping[str, BudgetLimits] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Fleet:
    """All members by physical identity. Built once per fleet scan.

    Attributes:
        conflict: set if two differing members claim one chassis, which blocks every reservation.
    """

    members: Mapping[str, FleetMember]
    unavailable: tuple[FleetMember, ...]
    conflict: Blocker | None = None


def merge_members(members: Iterable[FleetMember]) -> Fleet:
    """Keep one member per chassis. Of otherwise equal duplicates, the unavailable one wins."""
    by_chassis: dict[str, FleetMember] = {}
    conflict: Blocker | None = None
    for member in members:
        before = by_chassis.setdefault(member.physical_id, member)
        if before is member:
            continue
        if dataclasses.replace(before, unavailable=member.unavailable) != member:
            conflict = conflict or _ambiguous_chassis(before, member)
        elif member.unavailable and not before.unavailable:
            by_chassis[member.physical_id] = member
    return Fleet(by_chassis, tuple(member for member in by_chassis.values() if member.unavailable), conflict)


def _ambiguous_chassis(first: FleetMember, second: FleetMember) -> Blocker:
    uids = " and ".join(sorted({first.device_uid, second.device_uid}))
    return Blocker(
        BlockReason.FLEET_AMBIGUOUS,
        f"chassis {first.physical_id} is claimed twice with different data (device UID {uids})",
        holders=(first.physical_id,),
    )


def reserve(ledger: Ledger, policy: EffectivePolicy, fleet: Fleet, request: ReserveRequest) -> Ledger | Blocker:
    """Return the ledger with the record added, or the first blocker. An identical record is a no-op."""
    record = request.record
    blocker = _check_identity(policy, request) or _check_release_fence(ledger, record)
    if blocker is not None:
        return blocker
    existing = ledger.get(record.id)
    if existing is not None:
        return ledger if _is_same_request(existing, record) else _already_reserved(existing, record)
    blocker = fleet.conflict or _check_target(fleet, policy, request) or _check_capacity(ledger, policy, record)
    for rule in (_check_fleet_budgets, _check_domain_budgets, _check_group_budgets):
        blocker = blocker or rule(ledger, policy, fleet, request)
    return blocker or _insert(ledger, policy, record)


def recount_unavailable(
    ledger: Ledger, policy: EffectivePolicy, fleet: Fleet, record: Reservation, *, exclude: Collection[str] = ()
) -> Blocker | None:
    """Recheck the unavailability budgets for an existing record, ignoring its chassis and `exclude`."""
    excluded = {record.physical_id, *exclude}
    others = dataclasses.replace(
        ledger,
        reservations=tuple(
            reservation for reservation in ledger.reservations if reservation.physical_id not in excluded
        ),
    )
    remaining = Fleet(fleet.members, tuple(item for item in fleet.unavailable if item.physical_id not in excluded))
    limits = dataclasses.replace(
        policy,
        fleet=BudgetLimits(unavailable=policy.fleet.unavailable),
        domains={key: BudgetLimits(unavailable=item.unavailable) for key, item in policy.domains.items()},
        risk_groups={name: BudgetLimits(unavailable=item.unavailable) for name, item in policy.risk_groups.items()},
    )
    request = ReserveRequest(record, BudgetLimits())
    blockers = (
        rule(others, limits, remaining, request)
        for rule in (_check_fleet_budgets, _check_domain_budgets, _check_group_budgets)
    )
    return next(
        (blocker for blocker in blockers if blocker is not None and blocker.reason is BlockReason.UNAVAILABLE_BUDGET),
        None,
    )


def _check_identity(policy: EffectivePolicy, request: ReserveRequest) -> Blocker | None:
    """Check that the request is complete and matches the effective policy."""
    record = request.record
    if (record.policy_uid, record.policy_version, record.policy_epoch) != (policy.uid, policy.version, policy.epoch):
        return Blocker(
            BlockReason.IDENTITY,
            f"the request is for policy {record.policy_uid} at version {record.policy_version} in epoch "
            f"{record.policy_epoch}, but {policy.uid} at version {policy.version} in epoch {policy.epoch} is in "
            "effect",
        )
    if not is_lock_id(record.topology_lock_id):
        return Blocker(BlockReason.IDENTITY, f"{record.topology_lock_id!r} is not a valid lock acquisition ID")
    if record.state is not ReservationState.RESERVED or record.child_uid or record.drain_session_token:
        return Blocker(BlockReason.IDENTITY, "a request must be in state Reserved, without an upgrade or drain data")
    missing = [name for name in _REQUIRED if not getattr(record, name)]
    missing += [key for key in sorted({*policy.domains, *request.rollout_domains}) if not dict(record.domains).get(key)]
    if missing or record.control_revision < 0:
        return Blocker(BlockReason.IDENTITY, f"the request has no {format_list(missing) or 'valid control revision'}")
    return None


_REQUIRED: Final = (
    "id",
    "campaign_uid",
    "plan_hash",
    "physical_id",
    "device_uid",
    "node_uid",
    "child_namespace",
    "child_name",
    "domains",
)


def _check_release_fence(ledger: Ledger, record: Reservation) -> Blocker | None:
    """Reject the acquisition that was released last."""
    fence = ledger.last_release_fence
    if fence is None or (fence.reservation_id, fence.policy_epoch, fence.topology_lock_id) != (
        record.id,
        record.policy_epoch,
        record.topology_lock_id,
    ):
        return None
    return Blocker(
        BlockReason.STALE, f"acquisition {record.topology_lock_id} of reservation {record.id} was already released"
    )


def _is_same_request(existing: Reservation, requested: Reservation) -> bool:
    """Compare the requested fields, ignoring state, upgrade UID and drain data, which are set later."""
    normalized = dataclasses.replace(
        existing,
        state=ReservationState.RESERVED,
        child_uid="",
        drain_session_token="",
        drain_started_at="",
        drain_completed_at="",
    )
    return normalized == requested


def _already_reserved(existing: Reservation, requested: Reservation) -> Blocker:
    what = (
        f"chassis {requested.physical_id}"
        if existing.physical_id == requested.physical_id
        else f"reservation {requested.id}"
    )
    return Blocker(
        BlockReason.ALREADY_RESERVED,
        f"{what} is reserved by {format_holder(existing)} (rollout {existing.campaign_uid}, {existing.state}, "
        f"epoch {existing.policy_epoch}, lock {existing.topology_lock_id})",
        scope=f"chassis {requested.physical_id}",
        used=1,
        limit=1,
        holders=(format_holder(existing),),
    )


def _check_target(fleet: Fleet, policy: EffectivePolicy, request: ReserveRequest) -> Blocker | None:
    """Check that the target is an available member with the requested domains and risk groups."""
    record = request.record
    member = fleet.members.get(record.physical_id)
    if member is None or (member.device_uid, member.node_uid) != (record.device_uid, record.node_uid):
        return Blocker(
            BlockReason.TARGET_UNAVAILABLE,
            f"chassis {record.physical_id} is not in the fleet as device {record.device_uid} on Node {record.node_uid}",
        )
    if member.unavailable:
        return Blocker(
            BlockReason.TARGET_UNAVAILABLE,
            f"chassis {record.physical_id} is unavailable: unhealthy, in maintenance, or its evidence is missing "
            "or stale",
        )
    requested, live = dict(record.domains), dict(member.domains)
    for key in sorted({*policy.domains, *request.rollout_domains}):
        if requested[key] != live.get(key):
            return Blocker(
                BlockReason.DOMAIN_CHANGED,
                f"the device's {key} is now {live.get(key, '')!r}, but the request has {requested[key]!r}",
            )
    if sorted(member.groups) != sorted(record.risk_groups):
        now, then = (
            format_list(sorted(member.groups)) or "no group",
            format_list(sorted(record.risk_groups)) or "no group",
        )
        return Blocker(BlockReason.DOMAIN_CHANGED, f"the device is now in {now}, but the request has {then}")
    return None


def _check_capacity(ledger: Ledger, policy: EffectivePolicy, record: Reservation) -> Blocker | None:
    """Check that the chassis is not reserved and the ledger is not full."""
    for existing in ledger.reservations:
        if existing.physical_id == record.physical_id:
            return _already_reserved(existing, record)
    used = len(ledger.reservations)
    if used < policy.max_reservations:
        return None
    return Blocker(
        BlockReason.LEDGER_FULL,
        f"{used} of {policy.max_reservations} reservations in use in the ledger",
        scope="ledger",
        used=used,
        limit=policy.max_reservations,
    )


def _check_fleet_budgets(
    ledger: Ledger, policy: EffectivePolicy, fleet: Fleet, request: ReserveRequest
) -> Blocker | None:
    everything = _Scope("fleet", "the fleet", ledger.reservations, fleet.unavailable)
    own = _narrow_to_rollout(everything, request, "rollout", "the rollout")
    return (
        _check_unavailable(everything, policy.fleet.unavailable)
        or _check_unavailable(own, _min_limit(policy.fleet.unavailable, request.rollout_limits.unavailable))
        or _check_transfers(everything, policy.fleet.transfers)
        or _check_transfers(own, _min_limit(policy.fleet.transfers, request.rollout_limits.transfers))
    )


def _check_domain_budgets(
    ledger: Ledger, policy: EffectivePolicy, fleet: Fleet, request: ReserveRequest
) -> Blocker | None:
    """Check each domain, in key order."""
    values = dict(request.record.domains)
    for key in sorted({*policy.domains, *request.rollout_domains}):
        name = f"{key.rpartition('/')[2]} {values[key]}"
        within = _within(key, values[key])
        scope = _Scope(
            name,
            name,
            tuple(record for record in ledger.reservations if within(dict(record.domains))),
            tuple(member for member in fleet.unavailable if within(dict(member.domains))),
        )
        own = _narrow_to_rollout(scope, request, f"rollout in {name}", f"{name} for the rollout")
        limits, requested = policy.domains.get(key, BudgetLimits()), request.rollout_domains.get(key, BudgetLimits())
        blocker = (
            _check_unavailable(scope, limits.unavailable)
            or _check_unavailable(own, _min_limit(limits.unavailable, requested.unavailable))
            or _check_transfers(scope, limits.transfers)
            or _check_transfers(own, _min_limit(limits.transfers, requested.transfers))
        )
        if blocker is not None:
            return blocker
    return None


def _within(key: str, value: str) -> Callable[[Mapping[str, str]], bool]:
    return lambda domains: domains.get(key, value) == value


def _check_group_budgets(
    ledger: Ledger, policy: EffectivePolicy, fleet: Fleet, request: ReserveRequest
) -> Blocker | None:
    """A record counts in the groups that it names and in its device's current groups."""
    for name in sorted(request.record.risk_groups):
        limits = policy.risk_groups.get(name)
        if limits is None:
            return Blocker(BlockReason.IDENTITY, f"the policy has no risk group {name}")
        scope = _Scope(
            f"risk group {name}",
            f"risk group {name}",
            tuple(record for record in ledger.reservations if name in _get_groups(record, fleet)),
            tuple(member for member in fleet.unavailable if name in member.groups),
        )
        blocker = _check_unavailable(scope, limits.unavailable) or _check_transfers(scope, limits.transfers)
        if blocker is not None:
            return blocker
    return None


def _get_groups(record: Reservation, fleet: Fleet) -> tuple[str, ...]:
    member = fleet.members.get(record.physical_id)
    return record.risk_groups if member is None else (*record.risk_groups, *member.groups)


@dataclass(frozen=True, slots=True)
class _Scope:
    """The records and unavailable members that count against one budget."""

    name: str
    label: str
    records: tuple[Reservation, ...]
    unavailable: tuple[FleetMember, ...] = ()


def _narrow_to_rollout(scope: _Scope, request: ReserveRequest, name: str, text: str) -> _Scope:
    """Keep only the rollout's own records. Unavailable members do not count against a rollout's budget."""
    uid = request.record.campaign_uid
    return _Scope(name, text, tuple(record for record in scope.records if record.campaign_uid == uid))


def _check_unavailable(scope: _Scope, limit: int | None) -> Blocker | None:
    if limit is None:
        return None
    names = {member.physical_id: f"chassis {member.physical_id}" for member in scope.unavailable}
    names |= {record.physical_id: format_holder(record) for record in scope.records}
    return _check_limit(BlockReason.UNAVAILABLE_BUDGET, "unavailable", scope, limit=limit, holders=names.values())


def _check_transfers(scope: _Scope, limit: int | None) -> Blocker | None:
    if limit is None:
        return None
    return _check_limit(
        BlockReason.TRANSFER_BUDGET,
        "transfers in use",
        scope,
        limit=limit,
        holders=[format_holder(record) for record in scope.records],
    )


def _check_limit(
    reason: BlockReason, noun: str, scope: _Scope, *, limit: int, holders: Iterable[str]
) -> Blocker | None:
    """Return a blocker if there is no capacity for one more."""
    names = tuple(sorted(holders))
    if len(names) < limit:
        return None
    text = f"{len(names)} of {limit} {noun} in {scope.label}" + (f": {format_list(names, limit=5)}" if names else "")
    return Blocker(reason, text, scope=scope.name, used=len(names), limit=limit, holders=names)


def _min_limit(administrator: int | None, rollout: int | None) -> int | None:
    limits = [number for number in (administrator, rollout) if number is not None]
    return min(limits, default=None)


def _insert(ledger: Ledger, policy: EffectivePolicy, record: Reservation) -> Ledger | Blocker:
    """Insert the record if the encoded ledger stays within the policy's size limit."""
    records = tuple(sorted((*ledger.reservations, record), key=lambda item: item.id))
    after = dataclasses.replace(ledger, reservations=records)
    try:
        size = len(encode_ledger(after).encode())
    except Refused as error:
        return Blocker(BlockReason.IDENTITY, f"the record is not valid for the ledger: {error.message}")
    if size <= policy.max_ledger_bytes:
        return after
    return Blocker(
        BlockReason.LEDGER_TOO_LARGE,
        f"the ledger would have {size} of {policy.max_ledger_bytes} bytes",
        scope="ledger bytes",
        used=size,
        limit=policy.max_ledger_bytes,
    )


def format_holder(record: Reservation) -> str:
    """Name a record by its upgrade, whose name includes the rollout and the device."""
    return f"{record.child_namespace}/{record.child_name}"
