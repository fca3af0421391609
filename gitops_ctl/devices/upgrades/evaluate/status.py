"""Builds a rollout's status: targets, counts, phase and conditions.

Unchanged progress yields an identical document, so nothing is written.
"""

import enum
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import Condition, format_list, get_condition, merge_conditions, truncate
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.evaluate.control import CANARY_RESUME, CanaryResume
from gitops_ctl.devices.upgrades.plan.spec import PlanSpec
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget

MESSAGE_LIMIT: Final = 512
_REASON_LIMIT: Final = 128
POLICY_CHANGED: Final = "PolicyChanged"
SOURCE_CHANGED: Final = "SourceChanged"
NOT_FENCED: Final = "; not fenced to the end: "
"""Separates the fence's message from the note on a target that is not fenced yet. Parsed from stored status."""
_FENCE_REASONS: Final = {POLICY_CHANGED: "PolicyChanged", SOURCE_CHANGED: "SourceIdentityChanged"}
_READY: Final = {
    POLICY_CHANGED: frozenset({"PolicyChanged", "PolicyUnavailable"}),
    SOURCE_CHANGED: frozenset({"SourceIdentityChanged"}),
}
"""The Ready reasons that belong to each fence condition."""


class RolloutPhase(enum.StrEnum):
    """Phase of a rollout."""

    AWAITING_APPROVAL = "AwaitingApproval"
    PAUSED = "Paused"
    EXECUTING = "Executing"
    SOAKING = "Soaking"
    CANCELLING = "Cancelling"
    SUCCEEDED = "Succeeded"
    FAILED = "Failed"
    CANCELLED = "Cancelled"


class TargetPhase(enum.StrEnum):
    """Phase of a target."""

    PLANNED = "Planned"
    WAITING = "WaitingForAdmission"
    ADMITTED = "Admitted"
    RUNNING = "Running"
    SOAKING = "Soaking"
    SUCCEEDED = "Succeeded"
    FAILED = "Failed"
    BLOCKED = "Blocked"
    CANCELLING = "Cancelling"
    CANCELLED = "Cancelled"


_PROGRESSING: Final = frozenset({RolloutPhase.EXECUTING, RolloutPhase.SOAKING, RolloutPhase.CANCELLING})
_COUNTED: Final = {
    TargetPhase.PLANNED: "planned",
    TargetPhase.WAITING: "planned",
    TargetPhase.ADMITTED: "admitted",
    TargetPhase.RUNNING: "inProgress",
    TargetPhase.SOAKING: "inProgress",
    TargetPhase.CANCELLING: "inProgress",
    TargetPhase.SUCCEEDED: "succeeded",
    TargetPhase.FAILED: "failed",
    TargetPhase.BLOCKED: "blocked",
    TargetPhase.CANCELLED: "cancelled",
}
_STICKY_CONDITIONS: Final = frozenset({CANARY_RESUME, "PolicyTransition", "PolicyChanged", "SourceChanged"})
"""Conditions that are kept until a reconcile replaces them."""
_COUNTS: Final = ("planned", "admitted", "inProgress", "succeeded", "failed", "blocked", "cancelled")


@dataclass(frozen=True, slots=True)
class TargetProgress:
    """Progress of one target.

    Attributes:
        since: the stored time at which it entered its phase, or "" if not written yet.
    """

    device_name: str
    device_uid: str
    phase: TargetPhase
    reason: str = ""
    message: str = ""
    leaf_name: str = ""
    leaf_uid: str = ""
    since: str = ""
    transfer_percent: int = 0
    abort_timer_ends_at: str = ""

    def to_json(self) -> JsonObject:
        """Return the entry for `status.targets`."""
        obj: dict[str, JsonValue] = {"deviceName": self.device_name, "deviceUID": self.device_uid}
        optional: JsonObject = {
            "leafName": self.leaf_name,
            "leafUID": self.leaf_uid,
            "phase": self.phase.value,
            "reason": self.reason[:_REASON_LIMIT],
            "message": truncate(self.message, limit=MESSAGE_LIMIT),
            "lastTransitionTime": self.since,
            "transferPercent": self.transfer_percent,
            "abortTimerEndsAt": self.abort_timer_ends_at,
        }
        return obj | {name: value for name, value in optional.items() if value}


def parse_target_progress(rollout: JsonObject) -> Mapping[str, TargetProgress]:
    """Return the stored targets by device UID, skipping any with an unknown phase."""
    result = {}
    for obj in get_objects(rollout, "status", "targets"):
        try:
            phase = TargetPhase(get_str(obj, "phase"))
        except ValueError:
            continue
        result[get_str(obj, "deviceUID")] = TargetProgress(
            device_name=get_str(obj, "deviceName"),
            device_uid=get_str(obj, "deviceUID"),
            phase=phase,
            reason=get_str(obj, "reason"),
            message=get_str(obj, "message"),
            leaf_name=get_str(obj, "leafName"),
            leaf_uid=get_str(obj, "leafUID"),
            since=get_str(obj, "lastTransitionTime"),
            transfer_percent=get_int(obj, "transferPercent"),
            abort_timer_ends_at=get_str(obj, "abortTimerEndsAt"),
        )
    return result


def get_soak_start(progress: TargetProgress | None) -> datetime | None:
    """Return when a target entered the phase `Soaking`, or None if it is not in it or the time is not stored."""
    if progress is None or progress.phase is not TargetPhase.SOAKING or not progress.since:
        return None
    return from_rfc3339(progress.since)


def get_stored_phase(rollout: JsonObject) -> RolloutPhase:
    """Return the phase in the status, or Paused if it is missing or unknown."""
    stored = get_str(rollout, "status", "phase")
    return RolloutPhase(stored) if stored in set(RolloutPhase) else RolloutPhase.PAUSED


def build_target_progress(
    target: FrozenTarget, phase: TargetPhase, reason: str = "", message: str = "", upgrade: Upgrade | None = None
) -> TargetProgress:
    """Build the progress of a target in the given phase."""
    progress = TargetProgress(target.device_name, target.device_uid, phase, reason, message)
    if upgrade is None:
        return progress
    if upgrade.phase == "Transferring":
        progress = replace(progress, transfer_percent=get_int(upgrade.status, "transferProgress", "percent"))
    # After a recovery, nothing reads the timer any more.
    timer = "" if upgrade.recovery else get_str(upgrade.status, "abortTimerEndsAt")
    return replace(progress, leaf_name=upgrade.name, leaf_uid=upgrade.uid, abort_timer_ends_at=timer)


def get_blocking_phases(plan: PlanSpec) -> set[TargetPhase]:
    """Return the phases of an upgrade in which no other target is admitted. In waves, a soak holds only its own place."""
    return {TargetPhase.BLOCKED} if plan.is_in_waves else {TargetPhase.BLOCKED, TargetPhase.SOAKING}


def initial_progress(target: FrozenTarget) -> TargetProgress:
    """Build the progress of a target whose plan was just frozen."""
    return TargetProgress(target.device_name, target.device_uid, TargetPhase.PLANNED)


def count_targets(targets: Iterable[TargetProgress]) -> JsonObject:
    """Build `status.counts`, omitting zeros."""
    phases = [target.phase for target in targets]
    counted = Counter(_COUNTED[phase] for phase in phases)
    numbers = {"total": len(phases), **{name: counted[name] for name in _COUNTS}}
    return {name: number for name, number in numbers.items() if number}


@dataclass(frozen=True, slots=True)
class RolloutProgress:
    """Progress of a rollout, as determined by one reconcile.

    Attributes:
        targets: in plan order.
        ready_reason: reason of the Ready condition when Failed or Paused; "" uses the phase.
        approved: None until a plan is frozen.
        canary_resume: status and reason of CanaryResumeRequired, if it applies.
        fenced: PolicyChanged or SourceChanged if the rollout is fenced, else "".
        transition: True while the previous policy epoch is being fenced, False once the new one is published, otherwise
            None.
    """

    phase: RolloutPhase
    targets: Sequence[TargetProgress] = ()
    message: str = ""
    ready_reason: str = ""
    approved: bool | None = None
    canary_resume: CanaryResume | None = None
    fenced: str = ""
    transition: bool | None = None


def build_status(rollout: JsonObject, progress: RolloutProgress, *, now: datetime) -> dict[str, JsonValue]:
    """Build the progress fields of the status. Plan, policy, approval and control are written separately."""
    stored = parse_target_progress(rollout)
    timestamp = to_rfc3339(now)
    targets = [_set_transition_time(target, stored.get(target.device_uid), timestamp) for target in progress.targets]
    status = get_object(rollout, "status")
    generation = get_int(rollout, "metadata", "generation")
    return {
        "observedGeneration": generation,
        "phase": progress.phase.value,
        "counts": count_targets(targets),
        "targets": [target.to_json() for target in targets],
        "conditions": _build_conditions(status, progress, generation, now),
        "message": truncate(progress.message, limit=MESSAGE_LIMIT),
    }


def _set_transition_time(target: TargetProgress, stored: TargetProgress | None, timestamp: str) -> TargetProgress:
    """Return the target with `since` set: the stored time if its phase is unchanged, otherwise `timestamp`."""
    same = stored is not None and stored.phase is target.phase and stored.since
    return replace(target, since=stored.since if same and stored is not None else timestamp)


def _build_conditions(
    status: JsonObject, progress: RolloutProgress, generation: int, now: datetime
) -> list[JsonObject]:
    desired = [
        replace(item, message=truncate(item.message, limit=MESSAGE_LIMIT)) for item in _desired_conditions(progress)
    ]
    types = {condition.type for condition in desired}
    merged = merge_conditions(status, desired=desired, generation=generation, now=now)
    kept = [item for item in get_objects(status, "conditions") if get_str(item, "type") in _STICKY_CONDITIONS - types]
    both = [*kept, *(_keep_generation(dict(condition), status) for condition in merged)]
    return sorted(both, key=lambda item: get_str(item, "type"))


def _desired_conditions(progress: RolloutProgress) -> Iterable[Condition]:
    phase = progress.phase
    message = progress.message
    if progress.approved is not None:
        yield Condition("Planned", "True", "PlanFrozen", "the plan is frozen")
        if progress.approved:
            yield Condition("Approved", "True", "ExactPlanApproved", "the exact plan is approved")
        else:
            detail = "frozen plan created; approval of the exact plan hash is required"
            yield Condition("Approved", "False", "ApprovalRequired", detail)
    yield Condition("Progressing", "True" if phase in _PROGRESSING else "False", phase.value, message)
    if phase is RolloutPhase.SUCCEEDED:
        yield Condition("Ready", "True", phase.value, message)
    else:
        yield Condition("Ready", "False", progress.ready_reason or phase.value, message)
    if progress.fenced:
        yield Condition(progress.fenced, "True", "ReplanRequired", message)
    if progress.transition is not None:
        word = "FencingPreviousEpoch" if progress.transition else "EpochPublished"
        yield Condition("PolicyTransition", "True" if progress.transition else "False", word, "")
    if progress.canary_resume is not None:
        yield Condition(CANARY_RESUME, *progress.canary_resume, "")


def _keep_generation(condition: dict[str, JsonValue], status: JsonObject) -> JsonObject:
    """Return the condition, keeping the stored `observedGeneration` of an unchanged CanaryResumeRequired.

    A resume must have a higher generation than the one at which the canaries passed.
    """
    before = get_condition(status, CANARY_RESUME) if condition["type"] == CANARY_RESUME else None
    if before is not None and get_str(before, "status") == condition["status"]:
        condition["observedGeneration"] = get_int(before, "observedGeneration")
    return condition


@dataclass(frozen=True, slots=True)
class RolloutFence:
    """The permanent stop of a rollout whose fleet policy or image source changed. Restoring them does not resume it.

    Attributes:
        kind: the type of its condition.
        reason: the reason of the Ready condition.
    """

    kind: str
    reason: str
    message: str


def get_recorded_fence(rollout: JsonObject) -> RolloutFence | None:
    """Return the permanent stop for a changed policy or image source that a rollout's status records, or None."""
    status = get_object(rollout, "status")
    for kind, default in _FENCE_REASONS.items():
        condition = get_condition(status, kind)
        if condition is not None and get_str(condition, "status") == "True":
            ready = get_str(get_condition(status, "Ready") or {}, "reason")
            reason = ready if ready in _READY[kind] else default
            return RolloutFence(kind, reason, get_str(condition, "message").partition(NOT_FENCED)[0])
    return None


def describe_failure(failed: Upgrade) -> str:
    """Return the message of a rollout that this upgrade has failed."""
    name = failed.device_name
    if failed.is_device_removed:
        return f"{name} was retired or replaced during its upgrade, so nothing else starts; create a new rollout"

    ended = failed.recovery.outcome if failed.recovery is not None else failed.phase
    message = f"{name} ended {ended}, so nothing else starts; inspect the device, then create a new rollout"
    if failed.comparison.blocks_commit:
        message += f"; after its reload: {format_list(failed.comparison.findings)}"
    return message
