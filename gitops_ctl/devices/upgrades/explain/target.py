"""Finds the first unmet condition of a rollout target.

It calls the manager's own decision functions, so an explanation cannot differ from what happens.
"""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import get_int, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.claim_gate import VERIFIED_BY_HAND
from gitops_ctl.devices.model.reload_window import find_bounds
from gitops_ctl.devices.model.upgrade import ACTIVATION_PHASES, Upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.drain.model import DRAINING, OUTSIDE_WINDOW, RECOVERING, TIMED_OUT
from gitops_ctl.devices.upgrades.evaluate.budgets import try_reserve
from gitops_ctl.devices.upgrades.evaluate.preconditions import build_lock_claim, validate_admission
from gitops_ctl.devices.upgrades.evaluate.status import TargetPhase, TargetProgress, get_soak_start
from gitops_ctl.devices.upgrades.explain.inputs import ExplainInputs, UnmetCondition, assume_unblocked
from gitops_ctl.devices.upgrades.explain.progress import format_bytes
from gitops_ctl.devices.upgrades.ledger.lock import evaluate_lock as lock_judged
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout
from gitops_ctl.devices.upgrades.plan.targets import FrozenTarget
from gitops_ctl.devices.upgrades.steps.grant import check_acknowledged
from gitops_ctl.devices.upgrades.steps.release import HISTORY_LOST
from gitops_ctl.devices.upgrades.steps.settlement import (
    SettlementInputs,
    SoakInProgress,
    Unsettled,
    evaluate_settlement,
    soak_s,
)

NEXT_RECONCILE: Final = "NextPass"

_DRAIN_REASONS: Final = frozenset({DRAINING, RECOVERING, TIMED_OUT, OUTSIDE_WINDOW, RolloutBlockReason.DRAIN})
"""These are shown as the manager stored them, because the user may not be allowed to read the workloads."""
_RECOVER: Final = (
    "if the device is dead, run `gitops-ctl device replace` or `gitops-ctl device retire`; if only its outcome cannot "
    "be proven, have two people sign a recovery: `gitops-ctl rollout recover`"
)


def explain_target(
    inputs: ExplainInputs,
    rollout: FrozenRollout,
    target: FrozenTarget,
    *,
    progress: TargetProgress | None,
    stopping: str,
    waits: str,
) -> UnmetCondition | None:
    """Return the first condition that a rollout's target waits for, or why it failed.

    None if its upgrade is settled and did not fail.

    Args:
        progress: its stored progress, if any.
        stopping: the name of a target that keeps others from starting, or "".
        waits: why its whole wave is waiting, or "".
    """
    upgrade = inputs.get_upgrade(rollout, target)
    if progress is not None and progress.reason in _DRAIN_REASONS:
        return UnmetCondition(progress.reason, progress.message, _REMEDIES.get(progress.reason, ""))
    if upgrade is not None and not upgrade.awaits_rearm:
        return _explain_upgrade(inputs, rollout, target, upgrade, progress)
    if progress is not None and progress.phase in {TargetPhase.CANCELLED, TargetPhase.FAILED}:
        return UnmetCondition(progress.reason or progress.phase.value, progress.message or "it never started")
    if waits:
        return UnmetCondition("WaitsForCanaries", waits)
    return _explain_unadmitted(inputs, rollout, target, progress, stopping)


def _explain_unadmitted(
    inputs: ExplainInputs, rollout: FrozenRollout, target: FrozenTarget, progress: TargetProgress | None, stopping: str
) -> UnmetCondition:
    if inputs.ledger is not None and inputs.ledger.get(rollout.get_reservation_id(target)) is not None:
        return UnmetCondition(NEXT_RECONCILE, "it is reserved in the ledger; its upgrade is created next")
    blocker = _try_admission(inputs, assume_unblocked(rollout), target)
    if blocker is not None:
        return UnmetCondition(blocker.target_reason, blocker.message, _REMEDIES.get(blocker.target_reason, ""))
    if stopping and stopping != target.device_name:
        return UnmetCondition(
            "WaitsForAnotherTarget", f"{stopping} is soaking or blocked; nothing else starts until it finishes"
        )
    if progress is not None and progress.message and progress.phase is TargetPhase.BLOCKED:
        return UnmetCondition(progress.reason, progress.message, _REMEDIES.get(progress.reason, ""))
    return UnmetCondition(NEXT_RECONCILE, "nothing blocks it; targets are admitted one at a time")


def _try_admission(inputs: ExplainInputs, rollout: FrozenRollout, target: FrozenTarget) -> Blocker | None:
    """Return what would block the target's admission now. None if nothing would, or an input could not be read."""
    target_inputs = inputs.to_target_inputs(rollout, target)
    if target_inputs is None:
        return None
    result = validate_admission(target_inputs, initial=rollout, target=target)
    if isinstance(result, Blocker):
        return result
    lock = lock_judged(result.device, build_lock_claim(rollout, target))
    if isinstance(lock, Blocker):
        return lock
    return None if inputs.ledger is None else try_reserve(inputs.ledger, result)


def _explain_upgrade(
    inputs: ExplainInputs,
    rollout: FrozenRollout,
    target: FrozenTarget,
    upgrade: Upgrade,
    progress: TargetProgress | None,
) -> UnmetCondition | None:
    state = upgrade.admission_state
    if upgrade.recovery is not None and state == "Settled":
        cause = f"a recovery signed by {format_list(upgrade.recovery.persons)}"
        if upgrade.is_device_removed:
            cause = "the commit that retired or replaced the device"
        return UnmetCondition(upgrade.recovery.outcome, f"settled by {cause}")
    if state == "Settled":
        return _explain_failure(upgrade) if upgrade.is_failed else None
    if upgrade.is_terminal:
        return _explain_unsettled(inputs, rollout, target, upgrade, progress)
    match state:
        case "Granted":
            return _explain_running(inputs, rollout, upgrade)
        case "Revoked":
            return _explain_revoked(inputs, upgrade)
        case _:
            return _explain_ungranted(inputs, rollout, target, upgrade, progress)


def _explain_failure(upgrade: Upgrade) -> UnmetCondition:
    message = (
        get_str(upgrade.status, "message") or get_str(upgrade.status, "failureReason") or "its worker gave no message"
    )
    return UnmetCondition(
        upgrade.phase, message, "inspect the device, then create a new rollout for it and the remaining devices"
    )


def _explain_unsettled(
    inputs: ExplainInputs,
    rollout: FrozenRollout,
    target: FrozenTarget,
    upgrade: Upgrade,
    progress: TargetProgress | None,
) -> UnmetCondition:
    node = None if inputs.nodes is None else inputs.nodes.get(target.node_name)
    policy = inputs.policy.record.policy if inputs.policy is not None and inputs.policy.record is not None else None
    settlement = SettlementInputs(inputs.devices.get(target.device_uid), node, policy, inputs.now)
    since = get_soak_start(progress)
    result = evaluate_settlement(upgrade, settlement, rollout=rollout, target=target, soaking_since=since)
    if isinstance(result, Unsettled):
        remedy = _RECOVER if upgrade.has_unresolved_claim else _REMEDIES.get(result.reason, "")
        return UnmetCondition(result.reason, result.message, remedy)
    if isinstance(result, SoakInProgress):
        left = max(0, int((result.until - inputs.now).total_seconds()))
        total = soak_s(rollout, target)
        return UnmetCondition(
            "HealthyPostMutationSoak", f"healthy since the change; {left} of {total} s of soak time are left"
        )
    return UnmetCondition(NEXT_RECONCILE, "outcome, health and soak have passed; the next reconcile settles it")


def _explain_ungranted(
    inputs: ExplainInputs,
    rollout: FrozenRollout,
    target: FrozenTarget,
    upgrade: Upgrade,
    progress: TargetProgress | None,
) -> UnmetCondition:
    device = inputs.devices.get(target.device_uid)
    if device is None:
        return UnmetCondition("TargetChanged", f"CiscoDevice {target.device_name} with the frozen UID no longer exists")
    result = check_acknowledged(upgrade, device, assume_unblocked(rollout))
    if isinstance(result, Blocker):
        hint = "" if upgrade.worker_control is not None else "check that the namespace's network worker is running"
        return UnmetCondition(result.reason, result.message, hint)
    if progress is not None and progress.reason == RolloutBlockReason.UNAVAILABLE_BUDGET:
        return UnmetCondition(progress.reason, progress.message)
    return UnmetCondition(
        NEXT_RECONCILE,
        "its worker has acknowledged it; the next reconcile grants it unless the rollout is paused or halted",
    )


def _explain_running(inputs: ExplainInputs, rollout: FrozenRollout, upgrade: Upgrade) -> UnmetCondition:
    worker = upgrade.worker_control
    if not upgrade.claims:
        window = _explain_window(inputs.now, upgrade)
        if window is not None:
            return window
    state = worker.effective_state if worker is not None else ""
    if state in ("Denied", "Paused"):
        message = worker.message if worker is not None and worker.message else "its worker may not claim anything now"
        return UnmetCondition(f"Worker{state}", message)
    return UnmetCondition(
        upgrade.phase or "Granted", _describe_step(upgrade), _RECOVER if upgrade.phase in ACTIVATION_PHASES else ""
    )


def _explain_window(now: datetime, upgrade: Upgrade) -> UnmetCondition | None:
    """Return why the upgrade's window is not open, or None. An activation has the window of its approval."""
    begins, ends = find_bounds(get_object(upgrade.spec, "maintenanceWindow"), now)
    if begins is not None and now < begins:
        left = int((begins - now).total_seconds())
        return UnmetCondition("MaintenanceWindowNotOpen", f"the window opens at {to_rfc3339(begins)}, in {left} s")
    if ends is not None and now > ends:
        remedy = "create a new rollout with a later window"
        return UnmetCondition(
            "MaintenanceWindowClosed", f"the window closed at {to_rfc3339(ends)}; nothing was claimed", remedy
        )
    return None


def _describe_step(upgrade: Upgrade) -> str:
    """Describe what the upgrade's worker is doing."""
    transfer = get_object(upgrade.status, "transferProgress")
    sent = get_int(transfer, "bytesTransferred")
    size = get_int(transfer, "totalBytes") or get_int(upgrade.status, "sourceSize")
    abort_at = get_str(upgrade.status, "abortTimerEndsAt")
    parts: Sequence[str] = (
        f"its worker is at {upgrade.phase}" if upgrade.phase else "its worker has not started yet",
        f"{format_bytes(sent)} of {format_bytes(size)} sent" if sent and size else "",
        f"claimed {format_list([claim.stage for claim in upgrade.claims])}" if upgrade.claims else "",
        get_str(upgrade.status, "message"),
        f"the abort timer ends at {abort_at}" if abort_at else "",
    )
    return "; ".join(part for part in parts if part)


def _explain_revoked(inputs: ExplainInputs, upgrade: Upgrade) -> UnmetCondition:
    reason = upgrade.admission.revocation_reason if upgrade.admission is not None else ""
    if upgrade.has_unresolved_claim:
        stages = format_list([claim.stage for claim in upgrade.claims])
        message = f"revoked ({reason}) after {stages} was claimed; it is observed until the outcome is proven"
        return UnmetCondition("AcceptedMutationConverging", message, _RECOVER)
    if is_attested(inputs):
        return UnmetCondition(reason or "Revoked", "revoked, and the cluster has no record of a claim")
    return UnmetCondition(reason or "Revoked", "revoked before anything was claimed: the device was not touched")


def is_attested(inputs: ExplainInputs) -> bool:
    """Return True if the rollout records a recovery whose outcome was verified by hand.

    A device may then have been changed although its upgrade has no claim.
    """
    return any(
        get_str(item, "outcome") == VERIFIED_BY_HAND for item in get_objects(inputs.rollout, "status", "recoveries")
    )


_REMEDIES: Final = {
    HISTORY_LOST: (
        "restore the worker's journal, or free space on its disk; if the journal is permanently lost, have two "
        "people sign a recovery of an open upgrade (`gitops-ctl rollout recover`), or cancel the rollout if "
        "none is open (GC4111)"
    ),
    RolloutBlockReason.DRAIN: "make the Pod eligible or move it; the rollout then continues by itself",
    RECOVERING: "repair or scale down the workload; if the device is dead, replace or retire it",
    TIMED_OUT: "remove the cause, then run `gitops-ctl rollout resume`",
    "DeviceRetired": "add the replacement as a new CiscoDevice, in a new rollout",
    "PreparedOwnershipRetained": "activate or invalidate the preparation of the other rollout",
    "PreflightPending": "check that the namespace's network worker is running",
}
