"""Evaluates an observation of a device to find the outcome of a request. No I/O.

This is the only place that settles a lost or rejected response, and it does so by what the device shows. If the outcome
is still unproven at the deadline, the upgrade ends unsettled and the worker keeps observing.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final, TypeAlias

from gitops_ctl.core.conditions import format_list, get_condition
from gitops_ctl.core.json_fields import get_strings, get_time
from gitops_ctl.core.json_value import get_bool, get_int, get_objects, get_str
from gitops_ctl.devices.access.operational.install import (
    CommitState,
    explain_unproven_add,
    get_basename,
    observe_commit,
)
from gitops_ctl.devices.access.operational.model import InstallState, get_inventory_state
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.model.versions import is_same_version, matches_target
from gitops_ctl.devices.upgrades.plan.spec import NO_REBOOT
from gitops_ctl.devices.upgrades.worker.deadlines import (
    extend_for_verification,
    get_activation_deadline,
    get_install_deadline,
    get_rollback_deadline,
    has_passed,
)
from gitops_ctl.devices.upgrades.worker.flash_path import get_flash_path
from gitops_ctl.devices.upgrades.worker.model import NeedsAbort, NeedsCommit, NeedsRollback
from gitops_ctl.devices.upgrades.worker.status import (
    INSTALL_STAGES,
    SUCCESS_FIELDS,
    get_add_id,
    get_last_stage,
    get_operation_id,
)
from gitops_ctl.devices.upgrades.worker.steps.observe import DeviceObservation

REACHABLE: Final = "DeviceReachable"
"""A condition that turns False when the device is found unreachable after an activation."""
COMMIT_ACCEPTED: Final = "CommitAccepted"
"""A condition that is set if the device rejected the install commit or did not respond to it."""
INSTALL_UNKNOWN: Final = "InstallOutcomeUnknown"
"""The failure reason of an upgrade whose install has an unknown outcome."""
ABORT_ACCEPTED: Final = "AbortAccepted"
"""A condition that is set if the device rejected the install abort."""
NETWORK_DEGRADED: Final = "NetworkDegraded"
NETWORK_UNREADABLE: Final = "NetworkUnreadable"
_SILENT_PERIODS: Final = 6
"""An activation can show no effect for this many times `stable_s`, which is an hour by default."""
MEMBER_MISSING: Final = "StackMemberMissing"
_INSTALL_GRACE: Final = timedelta(hours=24)
"""How long after its deadline an install without a response may still be running on the device."""
_NOT_ADDED_STATES: Final = frozenset({"Absent", "Present", "Invalid"})
"""The inventory states of a version that no install has added."""
_MANUAL_COMMIT_HINT: Final = "run `install commit` before the auto-abort timer ends to avoid the reload"
_PREVIOUS_VERSION_LOST: Final = "the previous version is unknown since the cluster was restored"


@dataclass(frozen=True, slots=True)
class KeepWaiting:
    """The verdict that a request's outcome is not proven yet, so the device is observed again later."""

    message: str
    is_unreachable: bool = False


@dataclass(frozen=True, slots=True)
class StageProven:
    """The verdict that an observation of the device proves what was awaited, such as a finished install."""

    message: str


@dataclass(frozen=True, slots=True)
class EndUpgrade:
    """The upgrade ends. `settled` is True if the state of the device is proven."""

    phase: str
    reason: str
    message: str
    settled: bool = False


StageVerdict: TypeAlias = KeepWaiting | StageProven | EndUpgrade | NeedsCommit | NeedsRollback | NeedsAbort


def evaluate_install(
    upgrade: Upgrade, device: DeviceObservation, *, now: datetime, stable_s: float
) -> KeepWaiting | StageProven | EndUpgrade:
    """Decide from an observation whether an image install without a response succeeded, failed or is still open.

    It failed if the idle device has not listed the target version as installed for `stable_s`. If all bytes were sent,
    the deadline must have passed too. Any other unproven outcome fails at the deadline.
    """
    is_late = has_passed(get_install_deadline(upgrade), now)
    if device.quiescence_problem:
        return _wait_or_fail(INSTALL_UNKNOWN, device.quiescence_problem, is_late=is_late)
    target = upgrade.target_version
    state = get_inventory_state(device.install, target)
    if state in _NOT_ADDED_STATES:
        if device.stable_s < stable_s or (is_fully_sent(upgrade) and not is_late):
            return KeepWaiting(f"the device does not list {target} as installed")
        listed = (
            "" if state == "Absent" else f"; the device lists {target} as {state}: remove it before the next attempt"
        )
        message = f"the install was interrupted and {target} was not added{listed}"
        return EndUpgrade("Failed", "InstallInterrupted", message, settled=True)
    if not (problem := _explain_unproven_install(upgrade, device, now=now)):
        return StageProven(f"all bytes were sent, this install added {target}, and the device is idle")
    return _wait_or_fail(INSTALL_UNKNOWN, problem, is_late=is_late)


def evaluate_add(
    upgrade: Upgrade, device: DeviceObservation, *, now: datetime, stable_s: float
) -> KeepWaiting | StageProven | EndUpgrade:
    """Decide whether the install of a file on the device succeeded, failed or is still open.

    It uses the request's entry in the install history, and the listed versions. A missing version counts only after
    `stable_s`: a busy device drops the request without an error, and a version is listed a little after its install has
    finished.
    """
    is_late = has_passed(get_install_deadline(upgrade), now)
    path = get_flash_path(upgrade)
    target = upgrade.target_version
    if problem := device.quiescence_problem or device.history.gap_summary:
        return _wait_or_fail(INSTALL_UNKNOWN, problem, is_late=is_late)
    result = device.history.value.find_result(get_add_id(upgrade))
    if result is False:
        message = f"the device could not add {path}: `show install log` has the cause"
        return EndUpgrade("Failed", "InstallFailed", message, settled=True)
    if get_inventory_state(device.install, target) not in _NOT_ADDED_STATES:
        problem = _explain_unproven_install(upgrade, device, now=now)
        added = StageProven(f"the device added {target} from {path}")
        return _wait_or_fail(INSTALL_UNKNOWN, problem, is_late=is_late) if problem else added
    if device.stable_s < stable_s:
        return KeepWaiting(f"not every supervisor lists {target} as installed")
    if result:
        message = f"the device added {path}, but not every supervisor lists {target}: see `show install summary`"
        return EndUpgrade("ValidationFailed", "WrongVersion", message, settled=True)
    return EndUpgrade("Failed", "InstallInterrupted", f"the device never started to add {path}", settled=True)


def _explain_unproven_install(upgrade: Upgrade, device: DeviceObservation, *, now: datetime) -> str:
    """Return why it is unproven that the last install added the listed version, or an empty string."""
    state = get_inventory_state(device.install, upgrade.target_version)
    requests = tuple(
        claim.claimed_at for claim in upgrade.claims if claim.stage in INSTALL_STAGES and claim.claimed_at is not None
    )
    problem = f"the device lists {upgrade.target_version} as {state}, but it is not proven that this install added it"
    if state != "Installed" or not requests:
        return problem
    version = device.install.value.list_matching(upgrade.target_version)[0].name
    history = device.history.value
    if path := get_flash_path(upgrade):
        is_proven = history.find_result(get_add_id(upgrade)) and (version, get_basename(path)) in history.files
        return "" if is_proven else f"{problem}: the install history does not show that it came from {path}"
    if not is_fully_sent(upgrade):
        return f"{problem}: not every byte is known to have been sent"
    unknown = explain_unproven_add(device.history, version, requests=requests, now=now)
    return f"{problem}: {unknown}" if unknown else ""


def is_fully_sent(upgrade: Upgrade) -> bool:
    """Return True if every byte of the pinned image was sent."""
    return 0 < get_int(upgrade.status, "sourceSize") == get_int(upgrade.status, "transferProgress", "bytesTransferred")


def evaluate_standby(
    upgrade: Upgrade, device: DeviceObservation, *, now: datetime, stable_s: float
) -> KeepWaiting | StageProven | EndUpgrade:
    """Decide whether the standby supervisor runs the target version, has failed to, or needs more time.

    It fails at the deadline, or once a reported failure has lasted for `stable_s`, because that may be stale.
    """
    is_late = has_passed(get_activation_deadline(upgrade), now)
    if device.verified is None:
        return _wait_or_fail("StandbyActivationUnknown", device.problem, is_late=is_late)
    standby = device.verified.standby
    if matches_target(standby.version, upgrade.target_version):
        return StageProven(f"the standby supervisor runs {standby.version}")
    problem = (
        standby.fail_message or f"the standby supervisor is {standby.state.value} and runs {standby.version or '?'}"
    )
    if is_late or (standby.fail_message and device.stable_s >= stable_s):
        return EndUpgrade("Failed", "StandbyActivationFailed", problem)
    return KeepWaiting(problem)


def evaluate_activation(
    upgrade: Upgrade, device: DeviceObservation, *, now: datetime, stable_s: float, may_commit: bool
) -> StageVerdict:
    """Decide from an observation how an upgrade continues after its activation: wait, commit, roll back or end.

    `stable_s` is how long a device must stay on the previous version before that counts. `may_commit` is True if an
    install commit may be claimed.
    """
    is_late = has_passed(extend_for_verification(upgrade, get_activation_deadline(upgrade)), now)
    if device.verified is None:
        if is_late:
            return EndUpgrade("RebootTimeout", "RebootTimeout", f"the device did not come back: {device.problem}")
        return KeepWaiting(device.problem, is_unreachable=device.is_unreachable)
    running = device.running
    previous = get_str(upgrade.status, "previousVersion")
    if matches_target(device.full_running, upgrade.target_version):
        return _evaluate_target_version(upgrade, device, is_late=is_late, may_commit=may_commit)
    if not previous or is_same_version(running, previous):
        # A restored cluster may have lost the previous version. The running one may then be the one that the switch is
        # about to leave.
        return _evaluate_previous_version(upgrade, device, now=now, is_late=is_late, stable_s=stable_s)
    return _evaluate_third_version(upgrade, device, previous, is_late=is_late)


def find_missing_members(upgrade: Upgrade, install: InstallState) -> str:
    """Return a message that names the stack members that have left since the upgrade began, or an empty string."""
    missing = sorted(set(get_strings(upgrade.status, "stackMembers")) - set(install.members))
    return f"the stack lacks member {format_list(missing)}" if missing else ""


def _evaluate_third_version(
    upgrade: Upgrade, device: DeviceObservation, previous: str, *, is_late: bool
) -> StageVerdict:
    if problem := find_third_version_problem(device):
        return _wait_or_fail("ActivationOutcomeUnknown", problem, is_late=is_late)
    message = f"the device runs {device.running}, which is neither {upgrade.target_version} nor {previous}"
    if upgrade.rollback_on_failure:
        return NeedsRollback(message)
    return EndUpgrade("Failed", "WrongVersion", message, settled=not device.quiescence_problem)


def find_third_version_problem(device: DeviceObservation) -> str:
    """Return why it is unproven that the device is idle on the version that OS.Verify reports.

    The result is empty if it is proven. An uncommitted version or a running auto-abort timer does not prevent a
    rollback.
    """
    state = device.install.value
    if device.verified is None or not device.install.is_complete:
        return device.quiescence_problem or "the device cannot be read"
    if not is_same_version(state.running, device.running):
        return f"install-oper reports {state.running or '?'}, but OS.Verify reports {device.running}"
    if state.operation:
        return "an install operation is in progress"
    return f"the activation of {', '.join(state.pending)} is pending" if state.pending else ""


def _evaluate_target_version(
    upgrade: Upgrade, device: DeviceObservation, *, is_late: bool, may_commit: bool
) -> StageVerdict:
    assert device.verified is not None
    if device.verified.fail_message:
        return EndUpgrade(
            "Failed", "ActivationFailed", f"the device runs the target but reports: {device.verified.fail_message}"
        )
    # After a comparison that passed, the findings say what it had to leave out.
    message = "; ".join((f"{device.running} is running and committed", *upgrade.comparison.findings))
    done = EndUpgrade("Succeeded", "", message, settled=True)
    if upgrade.comparison.blocks_commit and is_ready_to_compare(upgrade, device):
        return _evaluate_losses(upgrade, device, is_late=is_late)
    return _evaluate_commit(upgrade, device, upgrade.target_version, done=done, is_late=is_late, may_commit=may_commit)


def is_ready_to_compare(upgrade: Upgrade, device: DeviceObservation) -> bool:
    """Return True if the device runs the target version on all its members, and its install manager is idle."""
    state = observe_commit(device.install, version=upgrade.target_version).state
    return (
        state in (CommitState.NEEDED, CommitState.DONE)
        and matches_target(device.full_running, upgrade.target_version)
        and not find_missing_members(upgrade, device.install.value)
    )


def _evaluate_losses(upgrade: Upgrade, device: DeviceObservation, *, is_late: bool) -> StageVerdict:
    """Decide what follows from a comparison that has not passed. Only a proven loss leads to an abort."""
    result = upgrade.comparison.result
    findings = format_list(upgrade.comparison.findings)
    if result == "Converging":
        return KeepWaiting(f"not back yet after the reload: {findings}")

    is_committed = not device.quiescence_problem
    advice = f"{device.running} is committed" if is_committed else _MANUAL_COMMIT_HINT
    if result == "Unreadable":
        message = f"cannot compare the device with its state before the reload: {findings}; {advice}"
        return EndUpgrade("Failed", NETWORK_UNREADABLE, message, is_committed) if is_late else KeepWaiting(message)
    if is_committed or not upgrade.rollback_on_failure:
        return EndUpgrade("Failed", NETWORK_DEGRADED, f"{_describe_harm(upgrade)}; {advice}", is_committed)
    return NeedsAbort(_describe_harm(upgrade))


def _describe_harm(upgrade: Upgrade) -> str:
    findings = format_list(upgrade.comparison.findings) or "the details are unknown since the cluster was restored"
    return f"{upgrade.target_version} harmed the device: {findings}"


def evaluate_abort(upgrade: Upgrade, device: DeviceObservation, *, now: datetime, is_unsent: bool) -> StageVerdict:
    """Decide from an observation whether a device whose abort is claimed has left the target version."""
    harm = _describe_harm(upgrade)
    if is_unsent and observe_commit(device.install, version=upgrade.target_version).state is CommitState.NEEDED:
        return NeedsAbort(harm)
    if not device.quiescence_problem and not matches_target(device.full_running, upgrade.target_version):
        return EndUpgrade("RolledBack", NETWORK_DEGRADED, f"{harm}; it runs {device.running} again", settled=True)
    if refusal := get_str(get_condition(upgrade.status, ABORT_ACCEPTED) or {}, "message"):
        return EndUpgrade("Failed", NETWORK_DEGRADED, f"{harm}; run `install abort` on the device; {refusal}")
    if has_passed(extend_for_verification(upgrade, None), now):
        return EndUpgrade("Failed", NETWORK_DEGRADED, f"{harm}; it has not returned to the previous version")
    return KeepWaiting(f"{harm}; it is returning to the previous version", device.is_unreachable)


def _evaluate_previous_version(
    upgrade: Upgrade, device: DeviceObservation, *, now: datetime, is_late: bool, stable_s: float
) -> StageVerdict:
    """Decide whether to wait or end the upgrade, for a device that still, or again, runs the previous version.

    It counts as rolled back only if it rebooted, missed the deadline or reports a failure, and has also been stable for
    a while. Its failure message may be from an earlier attempt, and a short reboot can go unobserved. With NoReboot, a
    target that is set for the next boot ends as StagedForNextBoot.
    """
    failed = _find_activation_failure(upgrade, device)
    previous = device.running
    is_stable = device.stable_s >= stable_s
    if upgrade.strategy == NO_REBOOT and _is_staged(upgrade, device) and not (failed and has_rebooted(upgrade)):
        # A Catalyst 9000 has let this call time out and reloaded later, so without a response the whole timeout is awaited.
        message = f"the device runs {previous} and boots {upgrade.target_version} next"
        if is_stable and (is_late or get_bool(upgrade.status, "noRebootActivationAccepted")):
            return EndUpgrade("StagedForNextBoot", "", message, settled=True)
        return KeepWaiting(f"{message}, but may still reload")
    if device.quiescence_problem:
        return _wait_or_fail("ActivationOutcomeUnknown", device.quiescence_problem, is_late=is_late)
    if is_stable and (failed or has_rebooted(upgrade) or (is_late and not _may_still_reload(upgrade, now, stable_s))):
        cause = failed or (
            "it reverted automatically" if has_rebooted(upgrade) else "it did not activate the target in time"
        )
        if not get_str(upgrade.status, "previousVersion"):
            parts = (f"the device runs {previous}, not {upgrade.target_version}", _PREVIOUS_VERSION_LOST, failed)
            return EndUpgrade("Failed", "WrongVersion", "; ".join(filter(None, parts)), settled=True)
        return EndUpgrade("RolledBack", "RolledBack", f"the device runs {previous}: {cause}", settled=True)
    return KeepWaiting(f"the device still runs {previous}")


def _find_activation_failure(upgrade: Upgrade, device: DeviceObservation) -> str:
    assert device.verified is not None
    if device.history.value.find_result(get_operation_id(upgrade, "PrimaryActivation")) is False:
        return "the activation failed: `show install log` has the cause"
    return device.verified.fail_message


def _may_still_reload(upgrade: Upgrade, now: datetime, stable_s: float) -> bool:
    started = get_time(upgrade.status, "activationStartTime")
    return started is not None and now < started + timedelta(seconds=_SILENT_PERIODS * stable_s)


def _is_staged(upgrade: Upgrade, device: DeviceObservation) -> bool:
    """Return True if the idle install manager has the target as pending, or has committed it ahead of the reload."""
    state = device.install.value
    staged = (*state.pending, *((state.running,) if state.committed else ()))
    is_idle = device.install.is_complete and not state.operation and not state.timer
    return is_idle and any(matches_target(version, upgrade.target_version) for version in staged)


def evaluate_rollback(upgrade: Upgrade, device: DeviceObservation, *, now: datetime, may_commit: bool) -> StageVerdict:
    """Decide from an observation how a rollback to the previous version continues: wait, commit or end.

    `may_commit` is True if an install commit may be claimed.
    """
    is_late = has_passed(extend_for_verification(upgrade, get_rollback_deadline(upgrade)), now)
    previous = get_str(upgrade.status, "previousVersion")
    if device.verified is None:
        if is_late:
            return EndUpgrade("Failed", "RollbackTimeout", f"the device did not come back: {device.problem}")
        return KeepWaiting(device.problem, is_unreachable=device.is_unreachable)
    if not matches_target(device.full_running, previous):
        detail = f", not {previous}" if previous else f"; {_PREVIOUS_VERSION_LOST}"
        return _wait_or_fail("RollbackFailed", f"the device runs {device.running}{detail}", is_late=is_late)
    done = EndUpgrade("RolledBack", "RolledBack", f"{device.running} is running again and committed", settled=True)
    return _evaluate_commit(upgrade, device, previous, done=done, is_late=is_late, may_commit=may_commit)


def _evaluate_commit(
    upgrade: Upgrade, device: DeviceObservation, version: str, *, done: EndUpgrade, is_late: bool, may_commit: bool
) -> StageVerdict:
    """Return `done` if the device has committed `version` and no stack member is missing.

    If only the commit is missing and `may_commit`, ask for it, however late. Otherwise wait, or fail if `is_late`.
    """
    commit = observe_commit(device.install, version=version)
    if device.install.is_complete and (missing := find_missing_members(upgrade, device.install.value)):
        # Without a commit, the auto-abort timer returns the stack to the version that all members ran.
        problem = f"{missing}; {_MANUAL_COMMIT_HINT}" if commit.state is CommitState.NEEDED else missing
        return _wait_or_fail(MEMBER_MISSING, problem, is_late=is_late)
    if commit.state is CommitState.DONE:
        return done
    is_needed = commit.state is CommitState.NEEDED
    if is_needed and may_commit:
        return NeedsCommit(commit.message)
    response = get_str(get_condition(upgrade.status, COMMIT_ACCEPTED) or {}, "message")
    problem = "; ".join(
        filter(None, (commit.message, _MANUAL_COMMIT_HINT if is_needed and (response or is_late) else "", response))
    )
    return _wait_or_fail("CommitNotObserved", problem, is_late=is_late)


def evaluate_quiescence(device: DeviceObservation, *, stable_s: float) -> KeepWaiting | StageProven:
    """Return StageProven if the device is idle and has been stable for `stable_s`."""
    if device.quiescence_problem:
        return KeepWaiting(device.quiescence_problem)
    if device.stable_s < stable_s:
        return KeepWaiting(f"the device is idle on {device.running}, but may still act")
    return StageProven(f"the device is idle on {device.running}")


def evaluate_ended(
    upgrade: Upgrade, device: DeviceObservation, *, now: datetime, stable_s: float, has_history: bool
) -> KeepWaiting | StageProven:
    """Return StageProven if the outcome of an ended upgrade is proven.

    An idle device proves it, unless an install may or may not have added the listed version. An install causes no
    reload, so time settles it too; an activation needs proof or a recovery. Without `has_history` the upgrade may lack
    an activation claim, so time settles nothing until the device is idle.
    """
    quiescence = evaluate_quiescence(device, stable_s=stable_s)
    if _is_install_over(upgrade, now) and (has_history or isinstance(quiescence, StageProven)):
        return StageProven("nothing was activated, and the install deadline has passed")
    if isinstance(quiescence, KeepWaiting) or get_str(upgrade.status, "failureReason") != INSTALL_UNKNOWN:
        return quiescence
    if get_inventory_state(device.install, upgrade.target_version) in _NOT_ADDED_STATES:
        return quiescence
    problem = _explain_unproven_install(upgrade, device, now=now)
    return KeepWaiting(problem) if problem else quiescence


def _is_install_over(upgrade: Upgrade, now: datetime) -> bool:
    stage = get_last_stage(upgrade)
    if stage not in INSTALL_STAGES:
        return False
    is_answered = get_bool(upgrade.status, SUCCESS_FIELDS[stage])
    return has_passed(get_install_deadline(upgrade), now if is_answered else now - _INSTALL_GRACE)


def has_rebooted(upgrade: Upgrade) -> bool:
    """Return True if the device was observed unreachable, or on the target, since the activation."""
    reached = any(
        item.get("type") == REACHABLE and item.get("reason") in ("Rebooting", "Back")
        for item in get_objects(upgrade.status, "conditions")
    )
    return reached or matches_target(get_str(upgrade.status, "runningVersion"), upgrade.target_version)


def _wait_or_fail(reason: str, problem: str, *, is_late: bool) -> KeepWaiting | EndUpgrade:
    """Return the verdict to keep waiting or, if `is_late`, to fail the upgrade with its outcome unproven."""
    return EndUpgrade("Failed", reason, problem) if is_late else KeepWaiting(problem)
