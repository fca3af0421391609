"""Steps that settle a sent request, or end an upgrade, by observing the device.

None of them changes it, except that a success removes the image's copy from flash.
"""

from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.conditions import MESSAGE_LIMIT, Condition, get_condition, is_true, truncate
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.journal.records import INSTALL_ABORT, INSTALL_COMMIT
from gitops_ctl.devices.access.operational.model import get_inventory_state
from gitops_ctl.devices.access.outcome import CallRejected
from gitops_ctl.devices.model.upgrade import ACTIVATIONS, Upgrade
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.devices.upgrades.worker import status
from gitops_ctl.devices.upgrades.worker.context import StepContext
from gitops_ctl.devices.upgrades.worker.deadlines import get_last_deadline, has_passed
from gitops_ctl.devices.upgrades.worker.flash_path import get_flash_path
from gitops_ctl.devices.upgrades.worker.journal import is_unsent
from gitops_ctl.devices.upgrades.worker.model import (
    NeedsAbort,
    NeedsCommit,
    NeedsRollback,
    Requeue,
    StepResult,
    UpgradeAction,
    UpgradeObservation,
)
from gitops_ctl.devices.upgrades.worker.refusals import is_resend_due
from gitops_ctl.devices.upgrades.worker.responses import record_commit
from gitops_ctl.devices.upgrades.worker.status import INSTALL_STAGES, StatusPatch, get_last_stage
from gitops_ctl.devices.upgrades.worker.steps.clean_flash import remove_used_copy
from gitops_ctl.devices.upgrades.worker.steps.compare import compare_with_baseline
from gitops_ctl.devices.upgrades.worker.steps.evaluate import (
    REACHABLE,
    EndUpgrade,
    KeepWaiting,
    StageProven,
    StageVerdict,
    evaluate_abort,
    evaluate_activation,
    evaluate_add,
    evaluate_ended,
    evaluate_install,
    evaluate_quiescence,
    evaluate_rollback,
    evaluate_standby,
    is_ready_to_compare,
)
from gitops_ctl.devices.upgrades.worker.steps.observe import DeviceObservation, observe_device
from gitops_ctl.devices.worker.network.journal_check import find_history_problem

CORROBORATED: Final = "NativeInstallCorroborated"
_TIMER_PRECISION: Final = timedelta(minutes=1)


async def settle_install(ctx: StepContext, observed: UpgradeObservation, action: UpgradeAction) -> StepResult:
    """Observe the device to learn whether an install succeeded, and return the status change that follows.

    It is used for the install of a file on the device, and for a transfer whose response is unknown.
    """
    upgrade = observed.upgrade
    is_standby = action.stage == "StandbyInstall"
    device = await _observe(ctx, upgrade)
    device = _restrict_to_stage(upgrade, device, action.stage)

    if get_flash_path(upgrade):
        verdict = evaluate_add(upgrade, device, now=ctx.now, stable_s=ctx.deps.stable_s)
        phase = "Validating"
        reason = "AddedFromFlash"
    else:
        verdict = evaluate_install(upgrade, device, now=ctx.now, stable_s=ctx.deps.stable_s)
        phase = "TransferInterrupted"
        reason = CORROBORATED
    if not isinstance(verdict, StageProven):
        return _build_result(upgrade, device, verdict, phase=phase, now=ctx.now)

    installed = "standbySupervisorInstalled" if is_standby else "primarySupervisorInstalled"
    version = device.install.value.list_matching(upgrade.target_version)[0].true_name
    was_present = is_standby and not is_true(upgrade.status, "Transferred")
    types = ("Validated",) if was_present else ("Transferred", "Validated")
    conditions = [Condition(name, "True", reason, verdict.message) for name in types]
    patch: StatusPatch = {installed: True, "validatedVersion": version, "phase": "Validating"}
    return StepResult(patch | status.set_conditions(upgrade, *conditions, now=ctx.now))


async def settle_standby(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Determine the outcome of the standby supervisor's activation."""
    upgrade = observed.upgrade
    device = await _observe(ctx, upgrade)
    verdict = evaluate_standby(upgrade, device, now=ctx.now, stable_s=ctx.deps.stable_s)
    if not isinstance(verdict, StageProven):
        return _build_result(upgrade, device, verdict, phase="AwaitingReachability", now=ctx.now)

    assert device.verified is not None
    # The next activation depends on these fields, and a restored cluster may have lost them.
    needed: StatusPatch = {"individualSupervisorInstall": True, "validatedVersion": device.verified.standby.version}
    if not matches_target(device.full_running, upgrade.target_version):
        needed["previousVersion"] = device.running
    lost = {name: value for name, value in needed.items() if not upgrade.status.get(name)}
    return StepResult({**lost, "standbySupervisorActivated": True, "message": verdict.message})


async def settle_activation(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Observe the device to learn whether it runs the target version, and return the status change that follows.

    The result may ask for an install commit, an abort or a rollback.
    """
    upgrade = observed.upgrade
    device = await _observe(ctx, upgrade)
    if refusal := _record_failed_commit(upgrade, device, now=ctx.now):
        return StepResult(refusal)

    verdict, comparison = await _compare_and_evaluate(ctx, observed, device)
    if isinstance(verdict, EndUpgrade) and verdict.phase == "Succeeded":
        await remove_used_copy(ctx, upgrade, device.install)

    phase = "RollingBack" if "installAbort" in upgrade.status else "AwaitingReachability"
    result = _build_result(upgrade, device, verdict, phase=phase, now=ctx.now)
    return replace(result, patch={**result.patch, **comparison})


async def _compare_and_evaluate(
    ctx: StepContext, observed: UpgradeObservation, device: DeviceObservation
) -> tuple[StageVerdict, StatusPatch]:
    """Compare an activated device with its baseline if that is due. Return the verdict, and the comparison's patch."""
    upgrade = observed.upgrade
    if "installAbort" in upgrade.status:
        unsent = is_unsent(ctx.deps.journal, observed, INSTALL_ABORT)
        return evaluate_abort(upgrade, device, now=ctx.now, is_unsent=unsent), {}

    patch: StatusPatch = {}
    has_passed_for_good = upgrade.install_commit is not None and not upgrade.comparison.blocks_commit
    if not has_passed_for_good and is_ready_to_compare(upgrade, device):
        comparison = await compare_with_baseline(ctx, upgrade)
        if comparison:
            patch = _drop_unchanged(upgrade, {"comparison": comparison})
            upgrade = replace(upgrade, status={**upgrade.status, **patch})

    may_commit = _may_commit(ctx, observed)
    return evaluate_activation(upgrade, device, now=ctx.now, stable_s=ctx.deps.stable_s, may_commit=may_commit), patch


def _record_failed_commit(upgrade: Upgrade, device: DeviceObservation, *, now: datetime) -> StatusPatch:
    """Return the patch for a commit that the device accepted, and that its install history lists as failed, or {}."""
    result = device.history.value.find_result(status.get_operation_id(upgrade, INSTALL_COMMIT))
    if result is not False or upgrade.install_commit is None or upgrade.find_open_refusal(INSTALL_COMMIT):
        return {}
    patch = record_commit(upgrade, CallRejected("", "`show install log` has the cause"), now=now)
    return patch if "refusals" in patch else {}


async def settle_rollback(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Observe the device to learn whether it runs the previous version again, and return the status change.

    The result may ask for an install commit.
    """
    upgrade = observed.upgrade
    device = await _observe(ctx, upgrade)
    verdict = evaluate_rollback(upgrade, device, now=ctx.now, may_commit=_may_commit(ctx, observed))
    return _build_result(upgrade, device, verdict, phase="RollingBack", now=ctx.now)


async def settle_ended(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Observe the device of an upgrade that ended with an unproven outcome, and mark it settled once that is proven.

    Until then, poll again. A device that is back after its deadline is still compared, and then committed or aborted.
    """
    upgrade = observed.upgrade
    device = await _observe(ctx, upgrade)
    device = _restrict_to_stage(upgrade, device, get_last_stage(upgrade))
    late = await _finish_late(ctx, observed, device)
    if late is not None:
        return late

    has_history = not find_history_problem(ctx.deps.journal, observed.device, upgrade)
    verdict = evaluate_ended(upgrade, device, now=ctx.now, stable_s=ctx.deps.stable_s, has_history=has_history)
    if isinstance(verdict, KeepWaiting):
        return StepResult(_set_timer(upgrade, device, ctx.now), Requeue.AFTER_POLL)

    settled = status.build_settled_condition(verdict.message)
    patch = _set_versions(upgrade, device, ctx.now)
    if "installAbort" in upgrade.status:
        outcome = evaluate_abort(upgrade, device, now=ctx.now, is_unsent=False)
        patch["message"] = truncate(outcome.message, limit=MESSAGE_LIMIT)
    return StepResult(patch | status.set_conditions(upgrade, settled, now=ctx.now))


async def _finish_late(ctx: StepContext, observed: UpgradeObservation, device: DeviceObservation) -> StepResult | None:
    """Return what is left to send or record for an ended upgrade whose device runs the target, or None.

    The phase stays, because the rollout has already stopped for it.
    """
    upgrade = observed.upgrade
    is_open = get_last_stage(upgrade) == "PrimaryActivation" and not upgrade.is_released and upgrade.recovery is None
    if not is_open or not is_ready_to_compare(upgrade, device):
        return None
    if refusal := _record_failed_commit(upgrade, device, now=ctx.now):
        return StepResult(refusal)

    verdict, patch = await _compare_and_evaluate(ctx, observed, device)
    patch |= _set_versions(upgrade, device, ctx.now)
    if isinstance(verdict, NeedsCommit | NeedsAbort):
        return StepResult(patch, finding=verdict)
    if isinstance(verdict, EndUpgrade) and verdict.phase == "Succeeded":
        message = f"{verdict.message}, but only after the upgrade had ended"
        ready = Condition("Ready", "False", get_str(upgrade.status, "failureReason"), message)
        patch |= status.set_conditions(upgrade, ready, status.build_settled_condition(message), now=ctx.now)
        return StepResult(patch | status.mark_committed(upgrade, now=ctx.now) | {"message": message})

    patch |= _drop_unchanged(upgrade, {"message": truncate(verdict.message, limit=MESSAGE_LIMIT)})
    return StepResult(patch, Requeue.AFTER_POLL) if patch else None


async def give_up(ctx: StepContext, observed: UpgradeObservation, action: UpgradeAction) -> StepResult:
    """Fail an upgrade that may make no further claim: at once if it has no claims, else when its device is idle.

    If the device is not idle by the deadline, for example because its supervisors run different versions, the upgrade
    fails with its outcome unproven.
    """
    upgrade = observed.upgrade
    reason = action.reason
    if not upgrade.claims:
        return StepResult(status.mark_ended(upgrade, "Failed", now=ctx.now, reason=reason, message=action.message))

    device = await _observe(ctx, upgrade)
    stage = get_last_stage(upgrade)
    may_still_act = stage in ACTIVATIONS and not is_unsent(ctx.deps.journal, observed, stage)
    verdict = evaluate_quiescence(device, stable_s=ctx.deps.stable_s if may_still_act else 0.0)

    is_proven = isinstance(verdict, StageProven)
    message = f"{action.message}; {verdict.message}"
    if not is_proven and not (device.quiescence_problem and has_passed(get_last_deadline(upgrade), ctx.now)):
        return StepResult(status.report_waiting(upgrade, reason, message, now=ctx.now), Requeue.AFTER_POLL)
    ended = status.mark_ended(upgrade, "Failed", now=ctx.now, reason=reason, message=message, settled=is_proven)
    return StepResult(_set_versions(upgrade, device, ctx.now) | ended)


async def accept_recovery(ctx: StepContext, observed: UpgradeObservation, _action: UpgradeAction) -> StepResult:
    """Mark an upgrade's outcome as settled because two people verified it by hand. An unfinished one ends as Failed."""
    upgrade = observed.upgrade
    reason = "OutcomeVerifiedByHand"
    message = "two people verified the outcome"
    settled = status.build_settled_condition(message, reason=reason)
    if upgrade.is_terminal:
        return StepResult(status.set_conditions(upgrade, settled, now=ctx.now))
    ready = Condition("Ready", "False", reason, message)
    ended = status.mark_ended(upgrade, "Failed", now=ctx.now, reason=reason, message=message)
    return StepResult(ended | status.set_conditions(upgrade, ready, settled, now=ctx.now))


async def _observe(ctx: StepContext, upgrade: Upgrade) -> DeviceObservation:
    """Observe the device, and measure how long it has shown the same state since the last claim."""
    stage = get_last_stage(upgrade)
    device = await observe_device(ctx.deps, ctx.access, with_history=stage in (*INSTALL_STAGES, "PrimaryActivation"))
    state = (stage, device.running, device.install)
    return replace(device, stable_s=ctx.stability.measure(upgrade.uid, state, now_s=ctx.deps.clock.boot_s()))


def _restrict_to_stage(upgrade: Upgrade, device: DeviceObservation, stage: str) -> DeviceObservation:
    """Return the observation without the installed versions that only some supervisors have.

    It is returned unchanged if `stage` may have installed on the active supervisor alone.
    """
    is_for_all = stage == "StandbyInstall" or get_flash_path(upgrade)
    if not is_for_all and (device.verified is None or device.verified.individual_installs):
        return device
    return replace(device, install=replace(device.install, value=device.install.value.on_all_supervisors))


def _may_commit(ctx: StepContext, observed: UpgradeObservation) -> bool:
    """Return True if no commit is claimed, or the claimed one was refused or provably never sent."""
    upgrade = observed.upgrade
    return (
        upgrade.install_commit is None
        or is_resend_due(upgrade, INSTALL_COMMIT, ctx.now)
        or is_unsent(ctx.deps.journal, observed, INSTALL_COMMIT)
    )


def _build_result(
    upgrade: Upgrade, device: DeviceObservation, verdict: StageVerdict, *, phase: str, now: datetime
) -> StepResult:
    versions = _set_versions(upgrade, device, now)
    if isinstance(verdict, NeedsCommit | NeedsRollback | NeedsAbort):
        patch: StatusPatch = {"phase": phase if isinstance(verdict, NeedsRollback) else "Verifying", **versions}
        return StepResult(
            _drop_unchanged(upgrade, patch) | _set_reachable(upgrade, is_unreachable=False, now=now), finding=verdict
        )

    if isinstance(verdict, KeepWaiting):
        shown = "Verifying" if phase == "AwaitingReachability" and device.verified is not None else phase
        patch = {"phase": shown, "message": truncate(verdict.message, limit=MESSAGE_LIMIT), **versions}
        reachable = _set_reachable(upgrade, is_unreachable=verdict.is_unreachable, now=now)
        return StepResult(_drop_unchanged(upgrade, patch) | reachable, Requeue.AFTER_POLL)

    assert isinstance(verdict, EndUpgrade)
    patch = versions | status.mark_ended(
        upgrade, verdict.phase, now=now, reason=verdict.reason, message=verdict.message, settled=verdict.settled
    )
    if verdict.settled and verdict.phase in ("Succeeded", "RolledBack"):
        patch |= status.mark_committed(upgrade, now=now)
    return StepResult(patch)


def _set_versions(upgrade: Upgrade, device: DeviceObservation, now: datetime) -> StatusPatch:
    patch = _set_timer(upgrade, device, now)
    if device.running:
        patch["runningVersion"] = device.running
    if device.install.is_complete:
        patch["inventoryState"] = get_inventory_state(device.install, upgrade.target_version)
    return _drop_unchanged(upgrade, patch)


def _set_timer(upgrade: Upgrade, device: DeviceObservation, now: datetime) -> StatusPatch:
    """Return the patch for the end of the auto-abort timer by our clock, or {} if that is unchanged or unknown."""
    state = device.install.value
    if device.install.is_complete and not state.timer:
        return _drop_unchanged(upgrade, {"abortTimerEndsAt": None})
    if state.timer_ends_at is None:
        return {}
    ends_at = now + (state.timer_ends_at - (state.now or now))
    stored = get_time(upgrade.status, "abortTimerEndsAt")
    if stored is not None and abs(ends_at - stored) < _TIMER_PRECISION:
        return {}
    return {"abortTimerEndsAt": to_rfc3339(ends_at)}


def _drop_unchanged(upgrade: Upgrade, patch: StatusPatch) -> StatusPatch:
    return {name: value for name, value in patch.items() if upgrade.status.get(name) != value}


def _set_reachable(upgrade: Upgrade, *, is_unreachable: bool, now: datetime) -> StatusPatch:
    """Return the status patch for the DeviceReachable condition, or {} if reachability has not changed.

    Later observations learn of a reboot from it.
    """
    was_unreachable = get_str(get_condition(upgrade.status, REACHABLE) or {}, "status") == "False"
    if is_unreachable == was_unreachable:
        return {}
    if is_unreachable:
        condition = Condition(REACHABLE, "False", "Rebooting", "the device is unreachable")
    else:
        condition = Condition(REACHABLE, "True", "Back", "the device is reachable again")
    return status.set_conditions(upgrade, condition, now=now)
