"""Judge a device configuration: its state, the cause, and what a person can do next. No I/O.

`status`, `follow`, `explain` and the web view all show this judgement. It decides from fields and reasons, never from
the text of a message. A device is ready only if all of it was compared, recently, and is saved.
"""

from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import Grant, Outcome
from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.names import RESOLVED_FILES_STALE, VERDICT_FIELD
from gitops_ctl.api.view import get_json, view_as
from gitops_ctl.core.conditions import format_list, get_condition, get_ready_condition, is_true
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.next_step import NextStep, build_checkout_step
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.explain.next_steps import DeviceSteps
from gitops_ctl.devices.config.explain.progress import WRITING_PHASES, DerivedReason, find_obstacle
from gitops_ctl.devices.config.explain.reachability import MAY_BE_OFF
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason
from gitops_ctl.devices.config.objects import CHECK_TIME_REFRESH_S, OVERDUE_AFTER_S
from gitops_ctl.devices.config.reasons import UNEQUAL_REASONS, ConfigReason, TransactionReason
from gitops_ctl.devices.config.wait_reasons import GRANT_WAITS, REFUSALS, ends_by_itself, needs_attention

DRIFTED: Final = "Drifted"
"""A value of `ready`: the device differs from Git, and is not enforced."""
PARTIAL: Final = "Partial"
"""A value of `ready`: what is compared is in sync, and nobody has to act on this device."""

_AWAITS_WORKER: Final = (GrantReason.PLAN_PENDING, DerivedReason.PENDING, "LatestGenerationNotObserved")
_BEING_WRITTEN: Final = "the device is being written"
_WORKER_FAULTS: Final = (DerivedReason.STALE, DerivedReason.WORKER_DOWN, DerivedReason.WRITE_OVERDUE)
_WORKER_PATIENCE_S: Final = 900


@dataclass(frozen=True, slots=True)
class DeviceVerdict:
    """The state of one device configuration.

    Attributes:
        ready: `True`, `False` or `Unknown` as in a condition, or DRIFTED or PARTIAL.
        state: one word for people: `RolledBack`, `Halted`, or else the reason.
        message: the cause.
        steps: what a person can do, the best first. Empty if nobody has to act.
        is_failure: something went wrong, as opposed to a decision that is due.
        commit: the commit that failed, here or on another device.
    """

    ready: str
    reason: str
    message: str
    since: str = ""
    state: str = ""
    is_enforced: bool = False
    steps: tuple[NextStep, ...] = ()
    is_failure: bool = False
    commit: str = ""


def judge_device(config: JsonObject, *, now: datetime | None, source: JsonObject = EMPTY) -> DeviceVerdict:
    """Return the verdict on a live IOSXEConfig, or another kind of device configuration.

    Args:
        config: the object with its status.
        now: the time by which the last check may be too old. None leaves the age out.
        source: the GitSource that the object comes from, if it is known.
    """
    live = LiveConfig(config)
    verdict = _assess_readiness(live)
    if _is_worker_down(live):
        message = "its network worker is not running, so the device is neither compared nor written"
        verdict = DeviceVerdict("False", DerivedReason.WORKER_DOWN.value, message)
    elif verdict.ready == "True":
        verdict = _doubt_success(live, verdict, now, source)
    elif now is not None and (started := _find_overdue_write(live, now)):
        message = f"the write that began at {started} has no result yet, so the state of the device is not known"
        verdict = DeviceVerdict("False", DerivedReason.WRITE_OVERDUE.value, message, started)
    elif now is not None and _is_unanswered(live, verdict, now):
        message = "the network worker has not taken up the newest configuration for too long"
        verdict = DeviceVerdict("Unknown", DerivedReason.STALE.value, message, live.grant.since or "")
    elif verdict.reason == "LatestGenerationNotObserved" and live.grant.reason in SLOT_REASONS:
        verdict = DeviceVerdict("Unknown", ConfigReason.PROGRESSING.value, _BEING_WRITTEN)
    return _add_steps(live, replace(verdict, state=verdict.reason, is_enforced=live.is_enforced))


def is_stale(live: LiveConfig, now: datetime) -> bool:
    """Return True if the worker's last check of the device is older than an hour plus two drift detection intervals.

    A worker that has stopped leaves its last status behind. It is False if there was no check, the drift policy is
    `pause`, or the status says that the device is unreachable or refuses the session.
    """
    checked = live.status.last_device_check
    if not checked or live.spec.drift_policy == "pause":
        return False
    limit_s = CHECK_TIME_REFRESH_S + 2 * to_seconds(live.spec.drift_detect_interval)
    return (now - from_rfc3339(checked)).total_seconds() > limit_s and live.last_ready.reason not in REFUSALS


def _is_worker_down(live: LiveConfig) -> bool:
    """Return True if the manager has found the device's worker down. Only it watches the workers, so its word counts."""
    is_noted = get_str(live.json, "status", VERDICT_FIELD, "reason") == DerivedReason.WORKER_DOWN
    return is_noted and live.spec.drift_policy != "pause"


def _find_overdue_write(live: LiveConfig, now: datetime) -> str:
    """Return when the running write began, if that is too long ago; otherwise ""."""
    if not live.status.attempt or live.status.phase not in WRITING_PHASES:
        return ""
    # Ready may have been False long before, while the device waited for its grant.
    started = max(live.last_grant.since or "", live.last_ready.last_transition_time)
    return started if started and (now - from_rfc3339(started)).total_seconds() > OVERDUE_AFTER_S else ""


def _is_unanswered(live: LiveConfig, verdict: DeviceVerdict, now: datetime) -> bool:
    """Return True if a spec has waited only for the worker, for so long that none seems to run."""
    since = live.grant.since
    if not since or verdict.reason not in _AWAITS_WORKER or live.status.observed_generation == live.generation:
        return False
    return (now - from_rfc3339(since)).total_seconds() > _WORKER_PATIENCE_S


def find_stale_files(source_status: JsonObject) -> JsonObject:
    """Return a GitSource's condition that its resolved files do not match their data; empty if they do."""
    condition = get_condition(source_status, RESOLVED_FILES_STALE) or EMPTY
    return condition if get_str(condition, "status") == "True" else EMPTY


def _assess_readiness(live: LiveConfig) -> DeviceVerdict:
    """Return the readiness of a configuration with its cause, taking a new value from `gitops-ctl secret` into account.

    An enforced device is not ready until it has that value. An engineer waits for that before changing the same key on
    a server, so a write in progress is not enough.
    """
    verdict = _assess_grant_and_worker(live)
    if verdict.reason == "LatestGenerationNotObserved":
        verdict = replace(verdict, message="the device has not been compared with its newest configuration yet")
    if verdict.reason == TransactionReason.UNREACHABLE:
        verdict = replace(verdict, message=f"{MAY_BE_OFF}: {verdict.message}")
    if verdict.ready == "True" and live.has_uncompared_secret:
        message = "a secret has a new value, and the network worker has not compared the device with it yet"
        verdict = DeviceVerdict("Unknown", DerivedReason.SECRET_PENDING.value, message)
    return replace(verdict, ready="False") if live.lacks_secret else verdict


def _assess_grant_and_worker(live: LiveConfig) -> DeviceVerdict:
    """Return the readiness by `status.grant` if that reports a problem or a wait, or else by the Ready condition.

    The grant comes first, because there may be no worker to repeat what it says.
    """
    grant = live.grant
    ready = view_as(ConditionEntry, get_ready_condition(live.json))
    reason = grant.reason
    is_reconciling = is_true(get_json(live.status), "Reconciling")
    if obstacle := find_obstacle(live):
        readiness = "False" if needs_attention(grant.wait_reason or reason) else "Unknown"
        return DeviceVerdict(readiness, obstacle, grant.message.removeprefix(f"{obstacle}: "), _find_wait_start(grant))
    readiness = str(ready.status) or "Unknown"  # a view gives "" for a missing field, whatever its type says
    by_worker = DeviceVerdict(readiness, ready.reason, ready.message, ready.last_transition_time)
    if reason == GrantReason.PLAN_PENDING and ready.status == "False" and not is_reconciling:
        return by_worker  # the worker says why it has no plan
    if grant.state == "Waiting" or reason == GrantReason.PAUSED:
        return DeviceVerdict("Unknown", reason, grant.message, grant.since or "")
    return _assess_worker(live, by_worker, is_reconciling=is_reconciling) if is_present(ready) else _assess_unread(live)


def _find_wait_start(grant: Grant) -> str:
    """Return since when a write has waited for what its grant names. A later commit renews the grant, but no hold."""
    held = [item.since for item in grant.pending_outages or () if item.since]
    return min(held) if held and grant.outage_commits else grant.since or ""


def _assess_unread(live: LiveConfig) -> DeviceVerdict:
    no_grant = (
        "the manager has not taken up this configuration yet; "
        "if that lasts, enable managedTopology in the chart, or use `up --devices`"
    )
    hint = "no worker has reported yet" if is_present(live.grant) else no_grant
    return DeviceVerdict("Unknown", DerivedReason.PENDING.value, hint)


def _assess_worker(live: LiveConfig, by_worker: DeviceVerdict, *, is_reconciling: bool) -> DeviceVerdict:
    """Return the readiness by the Ready condition. The worker calls each wait and each step of a write `False`."""
    if by_worker.reason in UNEQUAL_REASONS:
        # The worker has nothing left to do, but a person has.
        return replace(by_worker, ready="False", since=live.drift.since or by_worker.since)
    if by_worker.reason == ConfigReason.GRANT_PENDING and not is_present(live.grant):
        return replace(by_worker, ready="Unknown")  # in a large change, a device gets no grant until its turn
    if not is_reconciling or live.grant.reason not in SLOT_REASONS:
        return by_worker

    # Until its first step, the worker still tells of the wait that the slot has ended.
    if by_worker.reason in GRANT_WAITS:
        return DeviceVerdict("Unknown", ConfigReason.PROGRESSING.value, _BEING_WRITTEN, live.grant.since or "")
    # A device that is lost in its write keeps others waiting for minutes, so that is a failure at once.
    return by_worker if by_worker.reason == TransactionReason.MANAGEMENT_LOST else replace(by_worker, ready="Unknown")


def _doubt_success(live: LiveConfig, verdict: DeviceVerdict, now: datetime | None, source: JsonObject) -> DeviceVerdict:
    """Downgrade a Ready verdict if the check is old, the device differs or is unsaved, or the comparison is partial.

    It is partial if a part cannot be compared, or if the resolved files of `source`, the GitSource, are out of date.
    """
    status = live.status
    if now is not None and is_stale(live, now):
        message = "the network worker has not reported a check for too long, so the device may have changed"
        return DeviceVerdict("Unknown", DerivedReason.STALE.value, message, status.last_device_check or "")
    if live.drift.total:
        return replace(verdict, ready=DRIFTED, since=live.drift.since or "")  # Ready has been True for longer
    if live.awaits_save:
        message = "the last write is not saved to startup yet"
        return replace(verdict, ready="Unknown", reason=DerivedReason.NOT_SAVED.value, message=message)
    if cause := find_stale_files(get_object(source, "status")):
        return replace(verdict, ready=PARTIAL, reason=RESOLVED_FILES_STALE, message=get_str(cause, "message"))
    parts = [
        *(f"the CLI template {block.name}" for block in status.cli),
        *(family.name for family in status.families if family.state in ("Skipped", "Unsupported")),
        *live.spec.accept_unverified,
    ]
    if not parts:
        return verdict
    message = f"what can be compared is in sync; not compared: {format_list(parts)}"
    return replace(verdict, ready=PARTIAL, reason=DerivedReason.PARTLY_COMPARED.value, message=message)


def _add_steps(live: LiveConfig, verdict: DeviceVerdict) -> DeviceVerdict:
    """Return the verdict with the commands that a person can run next, unless it is ready or only partly compared.

    For a failed write or a halted commit, it also sets the commit, and a message with the cause but no advice.
    """
    if verdict.ready in ("True", PARTIAL):
        return verdict
    steps = DeviceSteps(live)
    phase = live.status.phase

    # The worker writes the status. While it is down or late, the rest may be old, so `doctor` comes first.
    if verdict.reason in _WORKER_FAULTS:
        return replace(verdict, steps=(steps.build_doctor_step(),), is_failure=True)

    # The commit failed on another device, so the steps are about that commit, and not about this device.
    if live.grant.state == "Halted":
        message = _describe_halt(live) if verdict.reason == GrantReason.COMMIT_FAILED else ""
        verdict = replace(verdict, state="Halted", message=message or verdict.message, commit=steps.commit)
        return replace(verdict, steps=steps.list_for_halt())

    # Reported drift, a decision that is due and work under way are not failures.
    due = steps.list_for_drift() if verdict.ready == DRIFTED else steps.list_for_decision(verdict.reason)
    is_under_way = verdict.reason in (DerivedReason.SECRET_PENDING, ConfigReason.PROGRESSING) or phase in WRITING_PHASES
    if due or verdict.ready != "False" or is_under_way or ends_by_itself(verdict.reason):
        return replace(verdict, steps=due)

    # After a failed write the revert comes first, because a retry would send the harmful change again.
    if phase == "Failed" and live.outcome.result in ("Failed", "RolledBack"):
        return replace(_describe_failure(verdict, live.outcome), steps=steps.list_for_failure(), commit=steps.commit)

    # A retry does not help with a foreign entry, such as an ACL line added by hand: a person adopts or removes it.
    is_foreign = verdict.reason in UNEQUAL_REASONS and live.status.foreign is not None
    due = list_foreign_steps(live.spec.device_ref.name) if is_foreign else steps.list_for_obstacle(verdict.reason)
    return replace(verdict, steps=due, is_failure=True)


def list_foreign_steps(device: str) -> tuple[NextStep, ...]:
    """Return the two ways on for a device that reports `ForeignEntry`."""
    return (
        build_checkout_step("To take the entries into Git:", "nac", "adopt", device, "--lists"),
        build_checkout_step("To sign their removal:", "nac", "remove-foreign", device),
    )


def _describe_failure(verdict: DeviceVerdict, outcome: Outcome) -> DeviceVerdict:
    if "reason" in get_json(outcome) and outcome.reason != verdict.reason:
        return replace(verdict, is_failure=True)  # something newer is in the way too
    message = ": ".join(filter(None, (outcome.pointer, outcome.message)))
    verdict = replace(verdict, message=message or verdict.message, since=outcome.at, is_failure=True)
    if outcome.result != "RolledBack":
        return verdict
    return replace(verdict, state="RolledBack", message=f"the change was rolled back: {verdict.message}")


def _describe_halt(live: LiveConfig) -> str:
    if (halt := live.grant.halt) is None:
        return ""
    result = "was rolled back" if halt.result == "RolledBack" else "failed"
    cause = ": ".join(dict.fromkeys(filter(None, (halt.reason, halt.harm))))
    effect = "went back too" if live.undo.result == "Undone" else "does not get it"
    change = f"the new value of {halt.secret_key}" if halt.secret else f"commit {halt.commit[:12]}"
    return f"{change} {result} on {halt.config.rpartition('/')[2]} ({cause}), so this device {effect}"
