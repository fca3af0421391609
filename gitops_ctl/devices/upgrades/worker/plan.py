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


def plan_action(  # noqa: PLR0911  one return for each step
    observed: UpgradeObservation, journal: JournalObservation
) -> UpgradeAction:
    """Return the next action of one device's upgrade.

    A stage is one request that changes the device. The worker claims it, which means storing it before it is sent.
    """
    upgrade = observed.upgrade
    gate = observed.gate

    # A cluster that was restored from a backup may lack claims that the worker's journal has.
    if journal.lost_claims or journal.lost_commit is not None:
        return UpgradeAction(UpgradeStep.RESTORE_CLAIMS, journal=journal)
    if journal.lost_follow_up is not None:
        return UpgradeAction(UpgradeStep.RESTORE_FOLLOW_UP, journal=journal)

    # A spare may answer at the address. The Lease keeps other work from it until the CiscoDevice has changed.
    if upgrade.is_device_removed and upgrade.phase != "Prepared":
        return UpgradeAction(UpgradeStep.WAIT)

    # No stage starts if people have attested the outcome, the upgrade has ended, or the gate is closed.
    is_attested = upgrade.recovery is not None and upgrade.recovery.outcome == VERIFIED_BY_HAND
    if is_attested and (upgrade.has_unresolved_claim or not upgrade.is_terminal):
        return UpgradeAction(UpgradeStep.ACCEPT_RECOVERY)
    if upgrade.is_terminal or upgrade.is_abandoned:
        return _plan_ended(upgrade)
    if not gate.may_progress:
        return _plan_stopped(upgrade)

    # Learn the outcome of the last request before the next one. Settling the activation ends the upgrade: the
    # device is compared with its state before the reload, and then committed, aborted or rolled back.
    last_stage = get_last_stage(upgrade)
    if last_stage and not _has_succeeded(upgrade, last_stage):
        return _plan_unsettled_stage(upgrade, gate, journal, last_stage)

    # Before the first request, check the device and pin the image's digest.
    if not upgrade.claims:
        if not get_str(upgrade.status, "startTime"):
            return _plan_if_granted(upgrade, gate, UpgradeAction(UpgradeStep.START))
        if not get_str(upgrade.status, "previousVersion"):
            return UpgradeAction(UpgradeStep.CHECK_DEVICE)
        if not upgrade.is_preinstalled and not get_str(upgrade.status, "sourceDigest"):
            return UpgradeAction(UpgradeStep.PIN_FILE if upgrade.local_path else UpgradeStep.PIN_IMAGE)

    # Claim and send the install, and then the activation, which reloads the device.
    if next_stage := _get_next_stage(upgrade):
        return _plan_if_granted(upgrade, gate, UpgradeAction(UpgradeStep.CLAIM, next_stage))

    # An upgrade that only prepares the device has no activation.
    return _plan_end_of_preparation(upgrade)


def _has_succeeded(upgrade: Upgrade, stage: str) -> bool:
    return get_bool(upgrade.status, SUCCESS_FIELDS.get(stage, ""))


def _plan_stopped(upgrade: Upgrade) -> UpgradeAction:
    # Only the journal adds claims to a released upgrade: a restored cluster cancelled it without knowing of them.
    if upgrade.is_released and upgrade.has_unresolved_claim and upgrade.recovery is None:
        return _give_up("CampaignCancelled")
    return UpgradeAction(UpgradeStep.WAIT)


def _plan_unsettled_stage(upgrade: Upgrade, gate: ClaimGate, journal: JournalObservation, stage: str) -> UpgradeAction:
    """Send a claimed request if the device refused it or it was provably never sent. Otherwise observe the device."""
    if refusal := upgrade.find_open_refusal(stage):
        return _plan_if_granted(upgrade, gate, UpgradeAction(UpgradeStep.RESEND, stage, message=refusal.message))
    if journal.is_unsent:
        return _plan_if_granted(upgrade, gate, UpgradeAction(UpgradeStep.CLAIM, stage))
    return UpgradeAction(_SETTLE_STEPS[stage], stage)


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
    if upgrade.phase == "Prepared" and is_requested:
        return UpgradeAction(UpgradeStep.INVALIDATE)
    return UpgradeAction(UpgradeStep.DONE)


def _plan_end_of_preparation(upgrade: Upgrade) -> UpgradeAction:
    if is_true(upgrade.status, "Transferred"):
        return UpgradeAction(UpgradeStep.FINISH_PREPARATION)
    # A receipt binds the plan's bytes to the device's package, so a package that was already there gets none.
    version = get_str(upgrade.status, "validatedVersion")
    return _give_up("ContentNotBound", f"the device already had {version}: a new plan offers to remove it")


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

    last = get_last_stage(upgrade)
    later = STAGES[STAGES.index(last) + 1 :] if last else STAGES
    return next((stage for stage in later if needed.get(stage)), "")


def _plan_if_granted(upgrade: Upgrade, gate: ClaimGate, action: UpgradeAction) -> UpgradeAction:
    """Return `action` if the gate allows a claim. Otherwise give up, report the gate's denial, or wait."""
    if gate.may_claim:
        return action
    if upgrade.claims and upgrade.admission is not None and upgrade.admission.state == "Revoked":
        return _give_up(upgrade.admission.revocation_reason)

    # A pause or halt lasts until a user ends it. A binding that fails between two claims may never recover, so that
    # wait is reported as a denial, which has a deadline.
    is_paused = upgrade.is_halted or (upgrade.manager_control is not None and upgrade.manager_control.pause)
    if gate.message and not is_paused:
        return UpgradeAction(UpgradeStep.EXPLAIN_GATE)
    return UpgradeAction(UpgradeStep.WAIT)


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
