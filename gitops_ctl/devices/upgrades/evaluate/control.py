"""Evaluates pause, resume and cancel requests, and their acknowledgement by workers.

A stricter control is honored from any source, because an emergency stop must always work. A looser one needs a commit.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import Status, get_condition
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_str
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.evaluate.authorization import NOT_FROM_GIT, GitBlock
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl, parse_control

CANARY_RESUME: Final = "CanaryResumeRequired"
_FIELDS: Final = ("revision", "pause", "cancel")
_ACKNOWLEDGES_PAUSE: Final = frozenset({"Paused", "Claimed", "Settled"})
_ACKNOWLEDGES_CANCEL: Final = frozenset({"Cancelled", "Settled"})


@dataclass(frozen=True, slots=True)
class ControlDecision:
    """Which pause, resume or cancel request is in effect for a rollout.

    Attributes:
        control: the control that is now in effect.
        rejection: the reason if the live control was rejected, else "".
    """

    control: RolloutControl
    rejection: str = ""
    message: str = ""


class CanaryResume(NamedTuple):
    """The condition CanaryResumeRequired."""

    status: Status
    reason: str


AWAITING_RESUME: Final = CanaryResume("True", "CanariesPassed")
RESUMED: Final = CanaryResume("False", "ResumeAuthorized")


def get_effective_control(rollout: JsonObject) -> RolloutControl:
    """Return the revision and the pause and cancel flags that the rollout's status records as last accepted."""
    status = get_object(rollout, "status", "control")
    return RolloutControl(
        revision=get_int(status, "requestedRevision"),
        pause=get_bool(status, "paused") or get_bool(status, "pausePending"),
        cancel=get_bool(status, "cancelled") or get_bool(status, "cancellationPending"),
    )


def evaluate_control(rollout: JsonObject, block: GitBlock) -> ControlDecision:
    """Decide whether the pause, resume or cancel in a rollout's `spec.control` takes effect.

    It does if its revision is higher, and either Git authorizes it or it only stops work. Otherwise the last accepted
    control stays.

    Args:
        block: `/spec/control` in Git.
    """
    live = parse_control(get_object(rollout, "spec"))
    before = get_effective_control(rollout)
    if live == before:
        return ControlDecision(live)
    obj = _normalize(get_object(rollout, "spec", "control"))
    declared = replace(block, declared=_normalize(block.declared))
    if declared.get_author(obj, verb="control", fields=_FIELDS) is not None and live.revision > before.revision:
        return ControlDecision(live)
    if is_stricter(live, before):
        return ControlDecision(live)
    if not block.known:
        return ControlDecision(before, message="the accepted revision has not been read yet")
    cause = block.message or "it is not in the accepted revision"
    message = f"control revision {live.revision} has no effect: {cause}"
    return ControlDecision(before, rejection=NOT_FROM_GIT, message=message)


def _normalize(obj: JsonObject) -> JsonObject:
    """Return a control's `revision`, `pause` and `cancel`, with 0 or False for missing ones."""
    return {"revision": get_int(obj, "revision"), "pause": get_bool(obj, "pause"), "cancel": get_bool(obj, "cancel")}


def is_stricter(later: RolloutControl, before: RolloutControl) -> bool:
    """Return True if `later` has a higher revision, and cancels, or pauses a rollout that is not cancelled.

    Admission allows one revision step at a time, but the status may have missed some, and a resume in between may
    already have reached the upgrades. Any higher revision is therefore accepted, including a pause after a pause.
    """
    return later.revision > before.revision and (later.cancel or (later.pause and not before.cancel))


def control_status(control: RolloutControl, upgrades: Iterable[Upgrade]) -> JsonObject:
    """Build `status.control`. The effective revision is 0 until every upgrade has acknowledged it."""
    done = all(has_acknowledged(upgrade, control) for upgrade in upgrades)
    obj: dict[str, JsonValue] = {
        "requestedRevision": control.revision,
        "effectiveRevision": control.revision if done else 0,
    }
    flags = {
        "pausePending": control.pause and not done,
        "paused": control.pause and done,
        "cancellationPending": control.cancel and not done,
        "cancelled": control.cancel and done,
    }
    return obj | {name: True for name, value in flags.items() if value}


def has_acknowledged(upgrade: Upgrade, control: RolloutControl) -> bool:
    """Return True if the upgrade's worker has seen the rollout's pause, resume or cancel, and obeys it.

    Also True if there is nothing to acknowledge: the revision is 0, or the upgrade can start nothing more.
    """
    if _needs_no_acknowledgement(upgrade):
        return True
    worker = upgrade.worker_control
    if worker is None or worker.control_revision < control.revision:
        return control.revision == 0
    if control.cancel:
        return worker.effective_state in _ACKNOWLEDGES_CANCEL
    return not control.pause or worker.effective_state in _ACKNOWLEDGES_PAUSE


def _needs_no_acknowledgement(upgrade: Upgrade) -> bool:
    """Return True if the upgrade is settled, or revoked without a claim.

    It cannot start anything, and a new worker Pod may never respond to it.
    """
    state = upgrade.admission_state
    return state == "Settled" or (state == "Revoked" and not upgrade.claims)


def deletion_control(control: RolloutControl, upgrades: Iterable[Upgrade]) -> RolloutControl:
    """Return the cancellation implied by a deletion. Repeated calls give the same revision."""
    revisions = (upgrade.manager_control.revision for upgrade in upgrades if upgrade.manager_control is not None)
    return RolloutControl(revision=max(control.revision + 1, *revisions, 0), pause=False, cancel=True)


def is_resume(rollout: JsonObject, control: RolloutControl) -> bool:
    """Return True if the rollout waits after its canaries, and `control` is a newer one that lets it go on.

    Args:
        control: the effective control, before the status records its revision.
    """
    status = get_object(rollout, "status")
    condition = get_condition(status, CANARY_RESUME)
    if condition is None or get_str(condition, "status") != "True":
        return False
    grew = get_int(rollout, "metadata", "generation") > get_int(condition, "observedGeneration")
    newer = control.revision > get_int(status, "control", "requestedRevision")
    return grew and newer and control.is_neutral


def is_resume_authorized(rollout: JsonObject) -> bool:
    """Return True if the rollout's status records an accepted resume after its canaries. That is permanent."""
    condition = get_condition(get_object(rollout, "status"), CANARY_RESUME) or {}
    return (get_str(condition, "status"), get_str(condition, "reason")) == RESUMED


def evaluate_canary_pause(
    rollout: JsonObject, control: RolloutControl, *, waves: Mapping[str, int], settled: frozenset[str], pauses: bool
) -> CanaryResume | None:
    """Return whether the rollout awaits a resume after its canaries or has had one, as `CanaryResumeRequired`.

    None if the plan does not pause, has no second wave, or its canaries have not all succeeded yet.

    Args:
        waves: each target's wave, by device UID.
        settled: device UIDs of the targets that succeeded.
        pauses: the plan's `pauseAfterCanary`.
    """
    if not pauses or not any(waves.values()):
        return None
    if is_resume_authorized(rollout) or is_resume(rollout, control):
        return RESUMED
    canaries = {uid for uid, wave in waves.items() if wave == 0}
    return AWAITING_RESUME if canaries <= settled else None
