"""Checks that everything frozen for a target still matches the live state.

The same checks run before the lock, inside the ledger's compare-and-swap, and twice more for the grant, each time on
freshly read inputs. The fleet comes from informers; everything about the target comes from the API server.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, fields, replace
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.health import HealthProblem, evaluate_member
from gitops_ctl.devices.model.ledger.codec import Reservation, ReservationState
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade, find_retained
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.drain.eligibility import check_allowed
from gitops_ctl.devices.upgrades.drain.model import format_name
from gitops_ctl.devices.upgrades.evaluate.preflight import check_preflight
from gitops_ctl.devices.upgrades.ledger.budgets import (
    BudgetLimits,
    EffectivePolicy,
    Fleet,
    ReserveRequest,
    build_rollout_policy,
    merge_members,
)
from gitops_ctl.devices.upgrades.ledger.lock import LockClaim
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition
from gitops_ctl.devices.upgrades.plan.epochs import (
    BeginEpoch,
    FenceRollout,
    KeepEpoch,
    ObservedFleetPolicy,
    RecordVersion,
)
from gitops_ctl.devices.upgrades.plan.fleet_scan import FleetScan
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.problem import PlanProblem
from gitops_ctl.devices.upgrades.plan.problem import PlanReason as ProblemReason
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord
from gitops_ctl.devices.upgrades.plan.sources import SourceSecret, SourceSet, freeze_sources
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget, ObservedTarget, check_target, freeze_target

_TARGET_ONLY: Final = frozenset(
    {
        ProblemReason.INITIALIZATION_GUARD,
        ProblemReason.PHASE_NOT_READY,
        ProblemReason.CONDITION_NOT_TRUE,
        ProblemReason.WORKER_REVISION,
        ProblemReason.WORKER_PROTOCOL,
        ProblemReason.NODE_NOT_READY,
        ProblemReason.MANAGED_WRITER,
        ProblemReason.HEALTH_NOT_FRESH,
        ProblemReason.NETWORK_GATE,
        ProblemReason.CLAIM_HISTORY_LOST,
        ProblemReason.RETIRED,
        ProblemReason.CRITICAL_SERVICE_PROTECTED,
        ProblemReason.SINGLETON_PATH_PROTECTED,
    }
)
"""The device is unavailable, perhaps permanently, but is still the frozen one. Only this target waits."""


@dataclass(frozen=True, slots=True)
class TargetInputs:
    """The live state that a target depends on.

    Attributes:
        rollout: None if it was deleted or recreated.
        active_pods: `namespace/name` of each running or terminating Pod on the target's Node.
        upgrades: those of the device, from all rollouts.
        secrets: the image source Secrets, by name.
        fleet: None until the informers have synced.
        history_lost: an upgrade of the device reports a lost claim journal.
    """

    rollout: FrozenRollout | None
    policy: ObservedFleetPolicy
    device: Device | None
    node: DeviceNode | None
    active_pods: tuple[str, ...]
    upgrades: Sequence[Upgrade]
    secrets: Mapping[str, SourceSecret]
    fleet: FleetScan | None
    history_lost: bool
    now: datetime


@dataclass(frozen=True, slots=True)
class ValidTarget:
    """A target that passed validation, with the inputs for the next step."""

    rollout: FrozenRollout
    target: FrozenTarget
    device: Device
    node: DeviceNode
    policy: EffectivePolicy
    fleet: Fleet
    account: str


def validate_target(inputs: TargetInputs, *, initial: FrozenRollout, target: FrozenTarget) -> ValidTarget | Blocker:
    """Check that a rollout, its policy and sources, one target device and the fleet still match the frozen plan.

    Return the first blocker, or the valid target if the device is also healthy.

    Args:
        initial: the rollout as read at the start of the reconcile. The live one must still match it.
    """
    rollout = inputs.rollout
    record = inputs.policy.record
    blocker = (
        check_rollout_unchanged(rollout, initial)
        or _check_policy(inputs, initial)
        or _check_prepared_owner(inputs, initial, target)
        or _check_target_source(inputs, initial)
    )
    if blocker is not None:
        return blocker
    assert rollout is not None
    assert record is not None
    rollout = rollout.with_control(initial.control)
    if inputs.device is None or inputs.node is None:
        missing = f"CiscoDevice {target.device_name}" if inputs.device is None else f"Node {target.node_name}"
        return Blocker(RolloutBlockReason.TARGET_CHANGED, f"{missing} no longer exists")
    blocker = (
        _check_target(inputs, rollout, target, record)
        or _check_fleet(inputs, rollout, record)
        or _check_drain(rollout, record)
    )
    if blocker is not None:
        return blocker
    fleet = _build_fleet(inputs, rollout, record)
    if isinstance(fleet, Blocker):
        return fleet
    return ValidTarget(
        rollout=rollout,
        target=target,
        device=inputs.device,
        node=inputs.node,
        policy=build_rollout_policy(rollout, record.policy, reloads=_is_reload_next(inputs, rollout, target)),
        fleet=fleet,
        account=service_account_username(rollout.namespace, record.policy.network_management_account),
    )


def _is_reload_next(inputs: TargetInputs, rollout: FrozenRollout, target: FrozenTarget) -> bool:
    """Return False while a target of a PrepareOnly plan has yet to get its image."""
    is_prepared = any(upgrade.name == target.child_name and upgrade.is_released for upgrade in inputs.upgrades)
    return is_prepared or rollout.plan.strategy != PREPARE_ONLY


def validate_admission(inputs: TargetInputs, *, initial: FrozenRollout, target: FrozenTarget) -> ValidTarget | Blocker:
    """Return the valid target if it may be admitted, or the first blocker.

    Beyond `validate_target`, it needs a passed preflight and, unless the plan drains, a Node without Pods.
    """
    valid = validate_target(inputs, initial=initial, target=target)
    if isinstance(valid, Blocker):
        return valid
    occupied = check_workloads(inputs, target) if initial.plan.drain is None else None
    return check_preflight(valid.device, valid.rollout, target.device_name) or occupied or valid


def _check_drain(rollout: FrozenRollout, record: PolicyRecord) -> Blocker | None:
    asked = rollout.plan.drain
    message = "" if asked is None else check_allowed(asked, record.policy.drain)
    return Blocker(RolloutBlockReason.DRAIN, message) if message else None


def check_workloads(inputs: TargetInputs, target: FrozenTarget) -> Blocker | None:
    """Return a blocker if any Pod is running or terminating on the target's Node."""
    if not inputs.active_pods:
        return None
    count = len(inputs.active_pods)
    return Blocker(
        RolloutBlockReason.WORKLOADS,
        f"{count} Pod{'s' if count > 1 else ''} on Node {target.node_name}: {format_list(inputs.active_pods, limit=5)}",
        scope=f"Node {target.node_name}",
        used=count,
        holders=inputs.active_pods,
    )


def list_active_pods(pods: Sequence[JsonObject]) -> tuple[str, ...]:
    """Return the sorted `namespace/name` of the Pods that are terminating or have not finished."""
    return tuple(sorted(format_name(get_object(pod, "metadata")) for pod in pods if is_active_pod(pod)))


def is_active_pod(pod: JsonObject) -> bool:
    """Return True if the Pod is terminating or has not finished."""
    is_finished = get_str(pod, "status", "phase") in {"Succeeded", "Failed"}
    return not is_finished or is_terminating(pod)


def build_reserve_request(valid: ValidTarget, acquisition: Acquisition, *, child_name: str) -> ReserveRequest:
    """Build the request to reserve a target in the ledger, with the plan's budget limits.

    `acquisition` identifies the reservation and its device lock. `child_name` is the upgrade of the current stage.
    """
    rollout = valid.rollout
    target = valid.target
    plan = valid.rollout.plan
    keys = {*valid.policy.domains, *(domain.key for domain in plan.domains)}
    record = Reservation(
        id=acquisition.reservation_id,
        campaign_uid=rollout.uid,
        plan_hash=rollout.plan_hash,
        policy_uid=rollout.effective.policy.uid,
        policy_version=rollout.effective.policy.resource_version,
        policy_epoch=acquisition.policy_epoch,
        topology_lock_id=acquisition.lock_id,
        physical_id=target.physical_identity,
        device_uid=target.device_uid,
        node_uid=target.node_uid,
        child_namespace=rollout.namespace,
        child_name=child_name,
        domains=tuple((key, value) for key, value in target.topology if key in keys),
        risk_groups=target.risk_groups,
        control_revision=rollout.control.revision,
        state=ReservationState.RESERVED,
    )
    return ReserveRequest(
        record,
        BudgetLimits(plan.transfers, plan.unavailable),
        {domain.key: BudgetLimits(domain.transfers or None, domain.unavailable or None) for domain in plan.domains},
    )


def build_lock_claim(rollout: FrozenRollout, target: FrozenTarget) -> LockClaim:
    """Build the contents of a target's device lock."""
    return LockClaim(
        device_namespace=rollout.namespace,
        device_name=target.device_name,
        campaign_namespace=rollout.namespace,
        campaign_name=rollout.name,
        campaign_uid=rollout.uid,
        plan_hash=rollout.plan_hash,
        reservation_id=rollout.get_reservation_id(target),
        policy_epoch=rollout.effective.number,
        device_uid=target.device_uid,
        device_generation=target.device_generation,
        node_uid=target.node_uid,
        projection_hash=target.projection_hash,
    )


def check_rollout_unchanged(rollout: FrozenRollout | None, initial: FrozenRollout) -> Blocker | None:
    """Return a blocker unless the rollout is unchanged, approved, and neither paused nor cancelled."""
    if rollout is None or rollout.uid != initial.uid:
        return Blocker(RolloutBlockReason.ROLLOUT_CHANGED, f"rollout {initial.name} no longer exists")
    changes = (
        (rollout.deleting, "the rollout is being deleted"),
        (rollout.plan_hash != initial.plan_hash or not rollout.approved, "the exact plan is not approved"),
        (not initial.control.is_neutral, f"control revision {initial.control.revision} pauses or cancels"),
        (
            rollout.live_control != initial.live_control,
            f"the control changed to revision {rollout.live_control.revision}",
        ),
        (rollout.transition is not None, "a new policy epoch is about to start"),
        (rollout.effective != initial.effective, f"the policy changed to epoch {rollout.effective.number}"),
    )
    return next((Blocker(RolloutBlockReason.ROLLOUT_CHANGED, message) for changed, message in changes if changed), None)


def _check_policy(inputs: TargetInputs, initial: FrozenRollout) -> Blocker | None:
    match replace(initial, transition=None).decide_epoch(inputs.policy):
        case KeepEpoch():
            return None
        case FenceRollout(_, message):
            return Blocker(RolloutBlockReason.POLICY_CHANGED, message)
        case RecordVersion():
            return Blocker(
                RolloutBlockReason.POLICY_CHANGED,
                "the policy was rewritten without changes; its new version must be recorded first",
            )
        case BeginEpoch(epoch):
            return Blocker(
                RolloutBlockReason.POLICY_CHANGED, f"the policy changed; epoch {epoch.number} must start first"
            )
        case _:
            return Blocker(RolloutBlockReason.POLICY_CHANGED, "a new policy epoch is about to start")


def _check_prepared_owner(inputs: TargetInputs, initial: FrozenRollout, target: FrozenTarget) -> Blocker | None:
    """Return a blocker if another rollout has prepared the device, and neither activated nor invalidated that."""
    for upgrade in find_retained(inputs.upgrades):
        if upgrade.binding.device_uid == target.device_uid and upgrade.binding.campaign_uid != initial.uid:
            owner = f"{upgrade.binding.campaign_namespace}/{upgrade.binding.campaign_name}"
            return Blocker(
                RolloutBlockReason.PREPARED_OWNERSHIP,
                f"rollout {owner} prepared {upgrade.target_version} on {target.device_name} (upgrade "
                f"{upgrade.name}), which is neither activated nor invalidated",
                holders=(owner,),
            )
    return None


def check_sources(
    initial: FrozenRollout, record: PolicyRecord, secrets: Mapping[str, SourceSecret]
) -> SourceSet | Blocker:
    """Return the plan's image sources, resolved anew, or a blocker if one is unusable or differs from the frozen one.

    A source's Secret must have the same UID, and must still allow the endpoint.
    """
    keys = frozenset(record.policy.required_keys)
    sources = freeze_sources(initial.plan, required_keys=keys, secrets=secrets, namespace=initial.namespace)
    if sources.problems:
        return Blocker(RolloutBlockReason.SOURCE_CHANGED, str(sources.problems[0]))
    frozen = {target.source.name: target.source for target in initial.targets}
    changed = sorted(name for name, source in frozen.items() if sources.frozen.get(name) != source)
    if changed:
        return Blocker(
            RolloutBlockReason.SOURCE_CHANGED, f"source {format_list(changed)} changed after the plan was frozen"
        )
    return sources


def _check_target_source(inputs: TargetInputs, initial: FrozenRollout) -> Blocker | None:
    record = inputs.policy.record
    assert record is not None
    sources = check_sources(initial, record, inputs.secrets)
    if isinstance(sources, Blocker):
        return sources
    if inputs.device is None:
        return None
    target = initial.by_device.get(inputs.device.uid)
    chosen = sources.choose(inputs.device.labels)
    if target is not None and chosen != target.source:
        message = chosen.message if isinstance(chosen, PlanProblem) else f"source {chosen.name} would be chosen now"
        return Blocker(
            RolloutBlockReason.SOURCE_CHANGED,
            f"{inputs.device.name} was planned with source {target.source.name}; {message}",
        )
    return None


def _check_target(
    inputs: TargetInputs, rollout: FrozenRollout, target: FrozenTarget, record: PolicyRecord
) -> Blocker | None:
    assert inputs.device is not None
    observed = ObservedTarget(inputs.device, inputs.node, inputs.history_lost)
    shared = rollout.to_context(inputs.now, policy=record.policy)
    problem = next(check_target(observed, shared), None)
    if problem is not None:
        waits = problem.reason in _TARGET_ONLY
        return Blocker(
            RolloutBlockReason.TARGET_UNAVAILABLE if waits else RolloutBlockReason.TARGET_CHANGED,
            str(problem),
            check=str(problem.reason),
        )
    current = freeze_target(observed, shared, source=target.source, wave=target.wave)
    differing = [item.name for item in fields(target) if getattr(current, item.name) != getattr(target, item.name)]
    if not differing:
        return None
    return Blocker(
        RolloutBlockReason.TARGET_CHANGED,
        f"{target.device_name} differs from the frozen target in {', '.join(differing)}",
    )


def _check_fleet(inputs: TargetInputs, rollout: FrozenRollout, record: PolicyRecord) -> Blocker | None:
    """Return a blocker if the fleet is not read yet, has a malformed device, or its risk groups have changed."""
    if inputs.fleet is None:
        return Blocker(RolloutBlockReason.FLEET_INVALID, "the fleet has not been read yet")
    if inputs.fleet.problems:
        first = inputs.fleet.problems[0]
        more = len(inputs.fleet.problems) - 1
        message = f"{first}" + (f"; {more} more" if more else "")
        return Blocker(
            RolloutBlockReason.FLEET_INVALID,
            message,
            holders=tuple(problem.device for problem in inputs.fleet.problems),
        )
    if record.policy.risk_groups and inputs.fleet.membership_hash != rollout.membership_hash:
        return Blocker(RolloutBlockReason.FLEET_INVALID, "risk group membership changed after the plan was frozen")
    return None


def _build_fleet(inputs: TargetInputs, rollout: FrozenRollout, record: PolicyRecord) -> Fleet | Blocker:
    """Return the fleet as the budgets count it, with the freshly read target in place of its cached entry.

    Return a blocker instead if the target is malformed or unavailable.
    """
    assert inputs.device is not None
    assert inputs.fleet is not None
    own = evaluate_member(inputs.device, inputs.node, record.policy, inputs.now, freshness_s=rollout.freshness_s)
    if isinstance(own, HealthProblem):
        return Blocker(RolloutBlockReason.TARGET_CHANGED, own.message, check=own.reason)
    if own.unavailable:
        in_maintenance = inputs.device.session is not None and inputs.device.session.is_maintenance
        message = "is in maintenance" if in_maintenance else "has no fresh evidence of health"
        return Blocker(RolloutBlockReason.TARGET_UNAVAILABLE, f"{inputs.device.name} {message}")
    return merge_members([*(member for member in inputs.fleet.members if member.device_uid != own.device_uid), own])
