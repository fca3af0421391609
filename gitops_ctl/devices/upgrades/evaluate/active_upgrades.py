"""Selects the upgrades that a reconcile works on: those that install, or those that activate.

A PrepareOnly rollout has two stages over the same targets. The second starts once every device is prepared and
released, and an approval of exactly these receipts is accepted. Each target then gets a separate activation upgrade.
A plan with its own `activationWindow` needs no second approval. Activations start only while the window is open.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from typing import Final, NamedTuple

from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.identity import activation_child_name
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.activation import (
    AUTHORIZED,
    INVALID,
    ActivationState,
    evaluate_activation,
    evaluate_scheduled_activation,
)
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.devices.upgrades.evaluate.status import (
    RolloutPhase,
    RolloutProgress,
    TargetPhase,
    TargetProgress,
    initial_progress,
)
from gitops_ctl.devices.upgrades.evaluate.upgrade_spec import Activation
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget

WINDOW_POLL_S: Final = 60
"""Maximum time between checks of a window that is not open yet."""


@dataclass(frozen=True, slots=True)
class StageWait:
    """The status to report while a rollout's activation waits, which ends the reconcile.

    Attributes:
        requeue: reconcile again immediately.
        until: when to check the window again, if one is awaited.
    """

    progress: RolloutProgress
    requeue: bool = False
    until: datetime | None = None


class ActivationRejection(NamedTuple):
    """Why an activation approval has no effect; empty if nothing was rejected."""

    reason: str = ""
    message: str = ""


@dataclass(frozen=True, slots=True)
class RolloutStage:
    """The stage of a rollout that a reconcile works on: installing the image, or activating a prepared one.

    Attributes:
        activations: by device UID; empty in the first stage.
        has_begun: an activation upgrade exists.
        record: the new `status.activation`, or None to leave it unchanged.
    """

    activations: Mapping[str, Activation] = field(default_factory=dict)
    has_begun: bool = False
    rejection: ActivationRejection = field(default_factory=ActivationRejection)
    record: JsonObject | None = None

    def activation(self, target: FrozenTarget) -> Activation | None:
        """Return what the target's upgrade activates, or None if it installs."""
        return self.activations.get(target.device_uid)

    def upgrade_name(self, target: FrozenTarget) -> str:
        """Return the name of the target's upgrade in this stage."""
        return activation_child_name(target.child_name) if self.activations else target.child_name

    @property
    def conflict_reason(self) -> str:
        """The reason to report if an upgrade differs from the plan."""
        return (
            f"Activation{RolloutBlockReason.CHILD_CONFLICT}"
            if self.activations
            else str(RolloutBlockReason.CHILD_CONFLICT)
        )

    def check_wait(
        self, rollout: FrozenRollout, before: Mapping[str, TargetProgress], *, now: datetime
    ) -> StageWait | None:
        """Return the status to report if the activation is rejected or its window is not open yet; None to proceed.

        When the window has just opened, it returns one more status, which announces that.
        """
        reason, message = self.rejection
        if reason:
            targets = [before.get(target.device_uid, initial_progress(target)) for target in rollout.targets]
            phase = RolloutPhase.PAUSED if self.has_begun or reason == INVALID else RolloutPhase.SUCCEEDED
            return StageWait(RolloutProgress(phase, targets, message, reason, approved=True))
        if not self.activations or self.has_begun:
            return None
        start, end = next(iter(self.activations.values())).window.find_usable_period(now)
        if now < start:
            message = f"prepared; the activation window opens at {to_rfc3339(start)}"
            targets = _mark_blocked(rollout, before, RolloutBlockReason.WINDOW_NOT_OPEN, message)
            progress = RolloutProgress(
                RolloutPhase.PAUSED, targets, message, RolloutBlockReason.WINDOW_NOT_OPEN, approved=True
            )
            return StageWait(progress, until=min(start, now + timedelta(seconds=WINDOW_POLL_S)))
        if not any(
            item.phase is TargetPhase.SUCCEEDED or item.reason == RolloutBlockReason.WINDOW_NOT_OPEN
            for item in before.values()
        ):
            return None
        message = f"the activation window is open until {to_rfc3339(end)}"
        targets = _mark_blocked(rollout, before, AUTHORIZED, message)
        return StageWait(RolloutProgress(RolloutPhase.EXECUTING, targets, message, approved=True), requeue=True)


PREPARATION: Final = RolloutStage()


def has_work_after_prepare(rollout: JsonObject) -> bool:
    """Return True if a finished PrepareOnly rollout must still activate, cancel or invalidate receipts."""
    spec = get_object(rollout, "spec")
    phase = get_str(rollout, "status", "phase")
    if get_str(spec, "plan", "strategy") != PREPARE_ONLY:
        return False
    if phase == RolloutPhase.CANCELLED:
        return bool(get_object(spec, "preparationInvalidation") or get_object(spec, "plan", "activationWindow"))
    cancels = get_bool(spec, "control", "cancel") or is_terminating(rollout)
    is_requested = cancels or bool(get_object(spec, "activationApproval"))
    return phase == RolloutPhase.SUCCEEDED and is_requested and not _shows_activation(get_object(rollout, "status"))


def _shows_activation(status: JsonObject) -> bool:
    """Return True if a rollout's status lists the activation upgrade, not the installing one, for any target."""
    second = {
        activation_child_name(get_str(item, "childName")) for item in get_objects(status, "frozenPlan", "targets")
    }
    return any(get_str(item, "leafName") in second for item in get_objects(status, "targets"))


def select_stage(
    rollout: FrozenRollout, block: GitBlock, upgrades: Mapping[str, Upgrade], *, now: datetime
) -> RolloutStage:
    """Return the stage that this reconcile works on: installing, or activating what a PrepareOnly rollout prepared.

    The activation approval is evaluated only once every target's first upgrade is released.

    Args:
        block: `/spec/activationApproval` in Git.
        upgrades: all upgrades of the rollout, by name.
    """
    if rollout.plan.strategy != PREPARE_ONLY:
        return PREPARATION
    prepared = {target.device_uid: upgrades.get(target.child_name) for target in rollout.targets}
    released = {uid: upgrade for uid, upgrade in prepared.items() if upgrade is not None and upgrade.is_released}
    if len(released) < len(rollout.targets):
        return PREPARATION
    has_begun = any(activation_child_name(target.child_name) in upgrades for target in rollout.targets)
    if rollout.plan.activation_window:
        decision = evaluate_scheduled_activation(rollout, released, now=now)
    else:
        decision = evaluate_activation(rollout, block, released, now=now, has_begun=has_begun)
    match decision.state:
        case ActivationState.AUTHORIZED:
            return RolloutStage(decision.activations or {}, has_begun, record=decision.record)
        case ActivationState.REFUSED:
            activations = decision.activations or {} if has_begun else {}
            return RolloutStage(
                activations, has_begun, ActivationRejection(decision.reason, decision.message), decision.record
            )
        case _:
            return PREPARATION


def find_unplanned(rollout: FrozenRollout, upgrades: Iterable[str]) -> list[str]:
    """Return the names of upgrades that have the rollout's label but are not part of its plan."""
    expected = {target.child_name for target in rollout.targets}
    if rollout.plan.strategy == PREPARE_ONLY:
        expected |= {activation_child_name(name) for name in expected}
    return sorted(set(upgrades) - expected)


def _mark_blocked(
    rollout: FrozenRollout, before: Mapping[str, TargetProgress], reason: str, message: str
) -> list[TargetProgress]:
    previous = [before.get(target.device_uid, initial_progress(target)) for target in rollout.targets]
    return [replace(item, phase=TargetPhase.BLOCKED, reason=reason, message=message) for item in previous]
