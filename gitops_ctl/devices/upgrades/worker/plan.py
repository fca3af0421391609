"""Plans the next action of an upgrade. No I/O.

The decision depends on the upgrade's status and the journal, never on process memory. The furthest claim shows how far
the upgrade is. If its outcome is recorded, the next stage may be claimed. Otherwise only an observation of the device
can settle it: a request is sent again only if the device refused it.
"""

from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import get_bool, get_str
from gitops_ctl.devices.model.claim_gate import VERIFIED_BY_HAND, ClaimGate
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, STAGES, Upgrade
from gitops_ctl.devices.upgrades.worker.deadlines import (
    get_activation_deadline,
    get_blocked_deadline,
    get_install_timeout_s,
    has_passed,
)
from gitops_ctl.devices.upgrades.worker.model import (
    ClaimDenial,
    JournalObservation,
    NeedsAbort,
    NeedsCommit,
    NeedsRollback,
    StepFinding,
    UpgradeAction,
    UpgradeObservation,
    UpgradeStep,
)
from gitops_ctl.devices.upgrades.worker.status import SUCCESS_FIELDS, get_last_stage, was_present_before

_SETTLE_STEPS: Final = {
    "Staging": UpgradeStep.SETTLE_INSTALL,
    "PrimaryInstall": UpgradeStep.SETTLE_INSTALL,
    "StandbyInstall": UpgradeStep.SETTLE_INSTALL,
    "StandbyActivation": UpgradeStep.SETTLE_STANDBY,
    "PrimaryActivation": UpgradeStep.SETTLE_ACTIVATION,
    "RollbackActivation": UpgradeStep.SETTLE_ROLLBACK,
}


def plan_action(observed: UpgradeObservation, journal: JournalObservation) -> UpgradeAction:
    """Return the next action for an upgrade that was just observed."""
    upgrade = observed.upgrade
    gate = observed.gate
    if journal.lost_claims or journal.lost_commit is not None:
        return UpgradeAction(UpgradeStep.RESTORE_CLAIMS, journal=journal)
    if journal.lost_follow_up is not None:
        return UpgradeAction(UpgradeStep.RESTORE_FOLLOW_UP, journal=journal)
    is_attested = upgrade.recovery is not None and upgrade.recovery.outcome == VERIFIED_BY_HAND
    if is_attested and (upgrade.has_unresolved_claim or not upgrade.is_terminal):
        return UpgradeAction(UpgradeStep.ACCEPT_RECOVERY)
    if upgrade.is_terminal or upgrade.is_abandoned:
        return _plan_ended(upgrade)
    if not gate.may_progress:
        # Only the journal adds claims to a released upgrade: a restored cluster cancelled it without knowing of them.
        is_restored = upgrade.is_released and upgrade.has_unresolved_claim and upgrade.recovery is None
        return _give_up("CampaignCancelled") if is_restored else UpgradeAction(UpgradeStep.WAIT)
    return _plan_running(upgrade, gate, journal)


def _plan_running(upgrade: Upgrade, gate: ClaimGate, journal: JournalObservation) -> UpgradeAction:
    stage = get_last_stage(upgrade)
    if not stage or get_bool(upgrade.status, SUCCESS_FIELDS.get(stage, "")):
        return _plan_next_stage(upgrade, gate)
    if refusal := upgrade.find_open_refusal(stage):
        resend = UpgradeAction(UpgradeStep.RESEND, stage, message=refusal.message)
        return resend if gate.may_claim else _plan_closed_gate(upgrade, gate)
    return _plan_claim(upgrade, gate, stage) if journal.is_unsent else UpgradeAction(_SETTLE_STEPS[stage], stage)


def plan_follow_up(observed: UpgradeObservation, finding: StepFinding, *, now: datetime) -> UpgradeAction:
    """Return the action that follows from a step's finding."""
    match finding:
        case NeedsCommit():
            return UpgradeAction(UpgradeStep.COMMIT)
        case NeedsAbort(message):
            return UpgradeAction(UpgradeStep.ABORT, message=message)
        case NeedsRollback(message):
            return _plan_rollback(observed.upgrade, observed.gate, message, now=now)
        case ClaimDenial():
            return _plan_after_denial(observed.upgrade, finding, now=now)


def _plan_ended(upgrade: Upgrade) -> UpgradeAction:
    if not upgrade.is_terminal:
        return UpgradeAction(UpgradeStep.RELEASE)
    if upgrade.has_unresolved_claim:
        return UpgradeAction(UpgradeStep.SETTLE_ENDED)
    is_requested = "managerInvalidation" in upgrade.status and "preparedInvalidation" not in upgrade.status
    return UpgradeAction(UpgradeStep.INVALIDATE if upgrade.phase == "Prepared" and is_requested else UpgradeStep.DONE)


def _plan_next_stage(upgrade: Upgrade, gate: ClaimGate) -> UpgradeAction:
    if not upgrade.claims:
        if not get_str(upgrade.status, "startTime"):
            return UpgradeAction(UpgradeStep.START) if gate.may_claim else _plan_closed_gate(upgrade, gate)
        if not get_str(upgrade.status, "previousVersion"):
            return UpgradeAction(UpgradeStep.CHECK_DEVICE)
        if not upgrade.is_preinstalled and not get_str(upgrade.status, "sourceDigest"):
            return UpgradeAction(UpgradeStep.PIN_FILE if upgrade.local_path else UpgradeStep.PIN_IMAGE)
    if stage := _get_next_stage(upgrade):
        return _plan_claim(upgrade, gate, stage)
    if is_true(upgrade.status, "Transferred"):
        return UpgradeAction(UpgradeStep.FINISH_PREPARATION)
    # A receipt binds the plan's bytes to the device's package, so a package that was already there gets none.
    version = get_str(upgrade.status, "validatedVersion")
    return _give_up("ContentNotBound", f"the device already had {version}: remove it there before the next attempt")


def _get_next_stage(upgrade: Upgrade) -> str:
    """Return the next install or activation stage that the upgrade needs after its last claimed one, or "".

    A claim proves the stages before it, even if a restored cluster has lost their outcomes.
    """
    individual = get_bool(upgrade.status, "individualSupervisorInstall")
    installs = not upgrade.is_preinstalled
    activates = upgrade.is_preinstalled or upgrade.strategy != PREPARE_ONLY
    # The add of a file reaches every supervisor, and a device refuses it for a version that it has.
    needed = {
        "PrimaryInstall": installs and not was_present_before(upgrade),
        "StandbyInstall": installs and individual and not upgrade.local_path,
        "StandbyActivation": activates and individual,
        "PrimaryActivation": activates,
    }
    later = STAGES[STAGES.index(last) + 1 :] if (last := get_last_stage(upgrade)) else STAGES
    return next((stage for stage in later if needed.get(stage)), "")


def _plan_claim(upgrade: Upgrade, gate: ClaimGate, stage: str) -> UpgradeAction:
    return UpgradeAction(UpgradeStep.CLAIM, stage) if gate.may_claim else _plan_closed_gate(upgrade, gate)


def _plan_closed_gate(upgrade: Upgrade, gate: ClaimGate) -> UpgradeAction:
    """Choose the action for an upgrade that may not claim its next stage.

    Give up if it has claims and its admission is revoked. If it is not paused or halted and the gate has a message,
    report that as a denial. Otherwise wait.
    """
    if upgrade.claims and upgrade.admission is not None and upgrade.admission.state == "Revoked":
        return _give_up(upgrade.admission.revocation_reason)
    # A pause or halt lasts until a user ends it. A binding that fails between two claims may never recover, so that
    # wait is reported as a denial, which has a deadline.
    is_paused = upgrade.is_halted or (upgrade.manager_control is not None and upgrade.manager_control.pause)
    return UpgradeAction(UpgradeStep.EXPLAIN_GATE if gate.message and not is_paused else UpgradeStep.WAIT)


def _plan_rollback(upgrade: Upgrade, gate: ClaimGate, message: str, *, now: datetime) -> UpgradeAction:
    if gate.may_claim:
        return UpgradeAction(UpgradeStep.CLAIM, "RollbackActivation")
    if upgrade.admission is not None and upgrade.admission.state == "Revoked":
        return _give_up(upgrade.admission.revocation_reason, message)
    if gate.message and has_passed(get_activation_deadline(upgrade), now):
        # Another worker, or another revision of this one, may never be able to claim the rollback.
        return _give_up("WrongVersion", f"{message}; {gate.message}")
    cause = gate.message or "the rollout is paused, halted or cancelled"
    message = f"{message}; the rollback is on hold: {cause}"
    return UpgradeAction(UpgradeStep.REPORT_WAITING, reason="RollbackHeld", message=message)


def _plan_after_denial(upgrade: Upgrade, denial: ClaimDenial, *, now: datetime) -> UpgradeAction:
    """Choose the action after an upgrade's claim was denied: give up, restart, or report the denial and wait.

    It gives up if the denial is final, or is timed and has lasted for the install timeout.
    """
    if denial.is_final:
        return _give_up(denial.reason, denial.message)
    if denial.restarts:
        return UpgradeAction(UpgradeStep.RESTART)
    if denial.is_timed and has_passed(get_blocked_deadline(upgrade), now):
        limit_s = get_install_timeout_s(upgrade)
        return _give_up(denial.reason, f"blocked for longer than installTimeoutSeconds ({limit_s} s): {denial.message}")
    return UpgradeAction(
        UpgradeStep.REPORT_DENIAL, reason=denial.reason, message=denial.message, is_timed=denial.is_timed
    )


def _give_up(reason: str, message: str = "") -> UpgradeAction:
    return UpgradeAction(UpgradeStep.GIVE_UP, reason=reason, message=message or "no further claim is allowed")
