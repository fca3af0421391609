"""Decides how a change of the fleet policy affects a frozen plan.

A frozen rollout's limits are never relaxed: each is the strictest of the frozen, the effective and the current value. A
change that cannot be compared limit by limit stops admissions until a new rollout is planned.
"""

import enum
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.plan.selection import target_cap
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord, PolicySnapshot, SnapshotDomain, build_snapshot


class FenceReason(enum.StrEnum):
    """Reasons for fencing a whole rollout."""

    POLICY_UNAVAILABLE = "PolicyUnavailable"
    POLICY_CHANGED = "PolicyChanged"


@dataclass(frozen=True, slots=True)
class Epoch:
    """One numbered version of the fleet policy's limits for a rollout, in effect or pending. Numbers start at 1."""

    number: int
    policy: PolicySnapshot


@dataclass(frozen=True, slots=True)
class ObservedFleetPolicy:
    """The result of reading the policy ConfigMap.

    Attributes:
        uid: "" if it does not exist.
        record: None if it is missing or invalid, as `message` explains.
    """

    uid: str
    record: PolicyRecord | None
    message: str = ""


@dataclass(frozen=True, slots=True)
class KeepEpoch:
    """The policy is unchanged."""


@dataclass(frozen=True, slots=True)
class FenceRollout:
    """The decision to stop a rollout for good, because its policy is gone or has changed incompatibly.

    All unclaimed grants are revoked, and nothing new starts.
    """

    reason: FenceReason
    message: str


@dataclass(frozen=True, slots=True)
class RecordVersion:
    """The policy was rewritten without changes. Record its resourceVersion and stay in the epoch."""

    policy: PolicySnapshot


@dataclass(frozen=True, slots=True)
class BeginEpoch:
    """The decision to record `epoch` as pending, because the policy's limits have changed.

    Nothing is admitted until every target's earlier admission is revoked.
    """

    epoch: Epoch


@dataclass(frozen=True, slots=True)
class PublishEpoch:
    """The decision to revoke the targets' earlier admissions, and then to make the pending `epoch` effective."""

    epoch: Epoch


EpochDecision = KeepEpoch | FenceRollout | RecordVersion | BeginEpoch | PublishEpoch


def decide_epoch(
    observed: ObservedFleetPolicy,
    *,
    frozen: PolicySnapshot,
    effective: Epoch,
    transition: Epoch | None,
    target_count: int,
    requested_cap: int,
) -> EpochDecision:
    """Decide how a rollout reacts to the live fleet policy.

    It keeps its limits, records a new resourceVersion, begins or publishes an epoch with the strictest limits, or stops
    for good if the policy is gone or incompatible.

    Args:
        frozen: the policy snapshot in the frozen plan.
        transition: the stored pending transition, if any.
        target_count: the number of frozen targets.
        requested_cap: the plan's `maxTargets`.
    """
    current = _read_snapshot(observed, frozen)
    if not isinstance(current, PolicySnapshot):
        return current
    fence = _check_structure(current, frozen) or _check_target_count(current, target_count, requested_cap)
    if fence is not None:
        return fence
    if transition is not None:
        return _check_transition(transition, effective, frozen)
    is_taken_over = effective.policy.yields_to_plan and not current.yields_to_plan
    if is_taken_over or current.semantic_hash != effective.policy.semantic_hash:
        return _begin_next(current, effective, frozen)
    same = current.resource_version == effective.policy.resource_version
    return KeepEpoch() if same else RecordVersion(replace(effective.policy, resource_version=current.resource_version))


def _read_snapshot(observed: ObservedFleetPolicy, frozen: PolicySnapshot) -> PolicySnapshot | FenceRollout:
    """Return a snapshot of the live policy, or a decision to stop the rollout if it is gone, recreated or invalid."""
    if not observed.uid:
        return FenceRollout(FenceReason.POLICY_UNAVAILABLE, f"policy {frozen.namespace}/{frozen.name} does not exist")
    if observed.uid != frozen.uid:
        return _fence_changed(f"policy {frozen.namespace}/{frozen.name} was recreated")
    if observed.record is None:
        message = f"the policy {frozen.namespace}/{frozen.name} cannot be read: {observed.message}"
        return FenceRollout(FenceReason.POLICY_UNAVAILABLE, message)
    return build_snapshot(observed.record, in_waves=frozen.yields_to_plan)


def _begin_next(current: PolicySnapshot, effective: Epoch, frozen: PolicySnapshot) -> EpochDecision:
    following = merge_strictest(current, (effective.policy, frozen))
    if following is None:
        return _fence_changed("the policy's domains or their budget types changed")
    return BeginEpoch(Epoch(effective.number + 1, following))


def merge_strictest(current: PolicySnapshot, others: Iterable[PolicySnapshot]) -> PolicySnapshot | None:
    """Return `current` with each limit lowered to the lowest among it and `others`.

    None if they differ in their topology keys, or in which limits those have.
    """
    compared = (current, *others)
    shapes = {tuple(_domain_shape(domain) for domain in snapshot.domains) for snapshot in compared}
    if len(shapes) != 1:
        return None

    def least(number: Callable[[PolicySnapshot], int]) -> int:
        return min(number(snapshot) for snapshot in compared)

    columns = zip(*(snapshot.domains for snapshot in compared), strict=True)
    return replace(
        current,
        max_targets=least(lambda snapshot: snapshot.max_targets),
        transfers=least(lambda snapshot: snapshot.transfers),
        unavailable=least(lambda snapshot: snapshot.unavailable),
        freshness_s=least(lambda snapshot: snapshot.freshness_s),
        max_reservations=least(lambda snapshot: snapshot.max_reservations),
        max_ledger_bytes=least(lambda snapshot: snapshot.max_ledger_bytes),
        yields_to_plan=all(snapshot.yields_to_plan for snapshot in compared),
        domains=tuple(_merge_domain(column) for column in columns),
    )


def is_looser(snapshot: PolicySnapshot, other: PolicySnapshot) -> bool:
    """Return True if any limit of `snapshot` is higher than in `other`, or their topology keys cannot be compared."""
    return merge_strictest(snapshot, (other,)) != snapshot


def _domain_shape(domain: SnapshotDomain) -> tuple[str, bool, bool]:
    return domain.key, domain.transfers is not None, domain.unavailable is not None


def _merge_domain(domains: Iterable[SnapshotDomain]) -> SnapshotDomain:
    column = tuple(domains)
    transfers = [domain.transfers for domain in column if domain.transfers is not None]
    unavailable = [domain.unavailable for domain in column if domain.unavailable is not None]
    return SnapshotDomain(column[0].key, min(transfers, default=None), min(unavailable, default=None))


def _fence_changed(message: str) -> FenceRollout:
    return FenceRollout(FenceReason.POLICY_CHANGED, f"{message}; create a new rollout, or cancel this one")


def _check_structure(current: PolicySnapshot, frozen: PolicySnapshot) -> FenceRollout | None:
    fields = ("name", "namespace", "ledger_namespace", "ledger_name", "ledger_uid", "structural_hash")
    differing = [name for name in fields if getattr(current, name) != getattr(frozen, name)]
    if not differing:
        return None
    return _fence_changed(f"the policy differs from the frozen one in {format_list(differing)}")


def _check_target_count(current: PolicySnapshot, target_count: int, requested_cap: int) -> FenceRollout | None:
    cap = target_cap(requested_cap, current.max_targets)
    if target_count <= cap:
        return None
    return _fence_changed(f"the plan has {target_count} targets, but the limit is now {cap}")


def _check_transition(transition: Epoch, effective: Epoch, frozen: PolicySnapshot) -> EpochDecision:
    identity = ("name", "namespace", "uid", "ledger_namespace", "ledger_name", "ledger_uid", "structural_hash")
    same = all(getattr(transition.policy, name) == getattr(frozen, name) for name in identity)
    if transition.number != effective.number + 1 or not same or is_looser(transition.policy, effective.policy):
        return _fence_changed(
            f"the pending transition to epoch {transition.number} does not follow from the current epoch"
        )
    return PublishEpoch(transition)


def may_rearm(upgrade: Upgrade, *, epoch: int) -> bool:
    """Return True if an earlier epoch revoked the upgrade unclaimed, so that it may return to Pending."""
    return upgrade.awaits_rearm and upgrade.admission is not None and upgrade.admission.policy_epoch < epoch
