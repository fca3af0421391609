"""Judge a device configuration: its state, the cause, and what a person can do next. No I/O.

`status`, `follow`, `explain` and the web view all show this judgement. It decides from fields and reasons, never from
the text of a message. A device is green only if all of it was compared, recently, and is saved.
"""

from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import REASON_PROGRESSING, REASON_SLOT_PENDING
from gitops_ctl.api.names import RESOLVED_FILES_STALE
from gitops_ctl.core.conditions import format_list, get_condition, get_ready_condition, is_true
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.next_step import NextStep
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.explain.next_steps import DeviceSteps
from gitops_ctl.devices.config.explain.progress import PASSING_REASONS, WRITING_PHASES
from gitops_ctl.devices.config.explain.secret_progress import SECRET_PENDING, has_uncompared_secret, lacks_secret
from gitops_ctl.devices.config.model import CHECK_TIME_REFRESH_S, SLOT_REASONS, WARNING_REASONS, GrantReason
from gitops_ctl.devices.config.objects import get_current_part

DRIFTED: Final = "Drifted"
"""A value of `ready`: the device differs from Git, and is not enforced."""
PARTIAL: Final = "Partial"
"""A value of `ready`: what is compared is in sync, and nobody has to act on this device."""
STALE: Final = "Stale"
REFUSALS: Final = {
    "DeviceUnreachable": "no",
    "DeviceCredentialRefused": "login refused",
    "DeviceHostKeyRefused": "wrong host key",
    "PhysicalIdentityMismatch": "wrong serial",
    "SshSha1Required": "SSH refused",
    "NetconfAnswerUnusable": "no NETCONF",
}
"""The reasons for which the worker gets no usable session, each with a short answer to "is it reachable?"."""

_UNDER_WAY: Final = PASSING_REASONS | {SECRET_PENDING, REASON_PROGRESSING, REASON_SLOT_PENDING, "GrantPending"}
"""The device is not ready, and gets there without a person."""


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
    ready = _assess_readiness(config)
    reason, message, since = get_str(ready, "reason"), get_str(ready, "message"), get_str(ready, "lastTransitionTime")
    verdict = DeviceVerdict(get_str(ready, "status", default="Unknown"), reason, message, since)
    if verdict.ready == "True":
        verdict = _doubt_success(config, verdict, now, source)
    verdict = replace(verdict, state=verdict.reason, is_enforced=get_str(config, "spec", "driftPolicy") == "revert")
    return _add_steps(config, verdict)


def is_stale(config: JsonObject, now: datetime) -> bool:
    """Return True if the last check is too old. A worker that has stopped leaves its last status behind."""
    checked, interval = get_str(config, "status", "lastDeviceCheck"), get_str(config, "spec", "driftDetectInterval")
    if not checked or get_str(config, "spec", "driftPolicy") == "pause":
        return False
    is_old = (now - from_rfc3339(checked)).total_seconds() > CHECK_TIME_REFRESH_S + 2 * to_seconds(interval or "5m")
    return is_old and get_worker_reason(config) not in REFUSALS


def get_worker_reason(config: JsonObject) -> str:
    """Return the reason that the worker reported last, for whichever generation."""
    return get_str(get_condition(get_object(config, "status"), "Ready") or EMPTY, "reason")


def find_stale_files(source_status: JsonObject) -> JsonObject:
    """Return the condition which says that the data of the accepted commit was edited without resolving it, if so."""
    condition = get_condition(source_status, RESOLVED_FILES_STALE) or EMPTY
    return condition if get_str(condition, "status") == "True" else EMPTY


def _assess_readiness(config: JsonObject) -> JsonObject:
    """Return a Ready condition. It is False until an enforced device has the value that `secret` stored.

    An engineer waits for that before changing the same key on a server, so a write in progress is not enough.
    """
    ready = _assess_grant_and_worker(config)
    if get_str(ready, "reason") == "LatestGenerationNotObserved":
        ready = {**ready, "message": "the device has not been compared with its newest configuration yet"}
    if has_uncompared_secret(config) and get_str(ready, "status") == "True":
        message = "a secret has a new value, and the network worker has not compared the device with it yet"
        ready = {"status": "Unknown", "reason": SECRET_PENDING, "message": message}
    return {**ready, "status": "False"} if lacks_secret(config) else ready


def _assess_grant_and_worker(config: JsonObject) -> JsonObject:
    """Return a Ready condition. The grant comes first, because there may be no worker to repeat what it says."""
    grant, ready = get_current_part(config, "grant"), get_ready_condition(config)
    reason, is_reconciling = get_str(grant, "reason"), is_true(get_object(config, "status"), "Reconciling")
    by_grant: JsonObject = {**grant, "lastTransitionTime": get_str(grant, "since")}
    if reason in WARNING_REASONS:
        return {**by_grant, "status": "False"}
    if reason == GrantReason.PLAN_PENDING and get_str(ready, "status") == "False" and not is_reconciling:
        return ready  # the worker says why it has no plan
    if get_str(grant, "state") == "Waiting" or reason == GrantReason.PAUSED:
        return {**by_grant, "status": "Unknown"}
    if get_str(ready, "reason") == "ValueUnverified":
        return {**ready, "status": "False"}  # the worker has nothing left to do, but a person has
    if not ready:
        no_grant = "no grant yet; if that lasts, enable managedTopology in the chart, or use `up --devices`"
        hint = "no worker has reported yet" if grant else no_grant
        return {"status": "Unknown", "reason": "Pending", "message": hint}
    return {**ready, "status": "Unknown"} if is_reconciling and reason in SLOT_REASONS else ready


def _doubt_success(
    config: JsonObject, verdict: DeviceVerdict, now: datetime | None, source: JsonObject
) -> DeviceVerdict:
    """Take back a readiness that says more than is known."""
    spec, status = get_object(config, "spec"), get_object(config, "status")
    if now is not None and is_stale(config, now):
        message = "the network worker has not reported a check for too long, so the device may have changed"
        return DeviceVerdict("Unknown", STALE, message, get_str(status, "lastDeviceCheck"))
    if get_int(status, "drift", "total"):
        return replace(verdict, ready=DRIFTED)
    if get_bool(status, "unsaved") and spec.get("writeStartup", True):
        return replace(
            verdict, ready="Unknown", reason="NotSaved", message="the last write is not saved to startup yet"
        )
    if cause := find_stale_files(get_object(source, "status")):
        return replace(verdict, ready=PARTIAL, reason=RESOLVED_FILES_STALE, message=get_str(cause, "message"))
    families = get_objects(status, "families")
    parts = [
        *(f"the CLI template {get_str(block, 'name')}" for block in get_objects(status, "cli")),
        *(get_str(family, "name") for family in families if get_str(family, "state") in ("Skipped", "Unsupported")),
        *map(str, get_list(spec, "acceptUnverified")),
    ]
    message = f"what can be compared is in sync; not compared: {format_list(parts)}"
    return replace(verdict, ready=PARTIAL, reason="PartlyCompared", message=message) if parts else verdict


def _add_steps(config: JsonObject, verdict: DeviceVerdict) -> DeviceVerdict:
    """Add what a person can do. A failure and a halt also get their cause without the advice in the stored message."""
    if verdict.ready in ("True", PARTIAL):
        return verdict
    steps, grant, outcome = DeviceSteps(config), get_current_part(config, "grant"), get_current_part(config, "outcome")
    if get_str(grant, "state") == "Halted":
        message = _describe_halt(config, grant) if verdict.reason == GrantReason.COMMIT_FAILED else ""
        verdict = replace(verdict, state="Halted", message=message or verdict.message, commit=get_str(grant, "commit"))
        return replace(verdict, steps=steps.list_for_halt())
    due = steps.list_for_decision(verdict.reason)
    if verdict.ready == DRIFTED:
        due = steps.list_for_drift()
    elif verdict.reason == STALE:
        due = (steps.build_doctor_step(),)
    is_under_way = verdict.reason in _UNDER_WAY or get_str(config, "status", "phase") in WRITING_PHASES
    if due or verdict.ready != "False" or is_under_way:
        return replace(verdict, steps=due)
    if get_str(config, "status", "phase") == "Failed" and get_str(outcome, "result") in ("Failed", "RolledBack"):
        return replace(_describe_failure(verdict, outcome), steps=steps.list_for_failure(), commit=steps.commit)
    return replace(verdict, steps=steps.list_for_obstacle(verdict.reason), is_failure=True)


def _describe_failure(verdict: DeviceVerdict, outcome: JsonObject) -> DeviceVerdict:
    message = ": ".join(filter(None, (get_str(outcome, "pointer"), get_str(outcome, "message"))))
    if verdict.reason != get_str(outcome, "reason", default=verdict.reason):
        return replace(verdict, is_failure=True)  # something newer is in the way too
    verdict = replace(verdict, message=message or verdict.message, since=get_str(outcome, "at"), is_failure=True)
    if get_str(outcome, "result") != "RolledBack":
        return verdict
    return replace(verdict, state="RolledBack", message=f"the change was rolled back: {verdict.message}")


def _describe_halt(config: JsonObject, grant: JsonObject) -> str:
    if not (halt := get_object(grant, "halt")):
        return ""
    result = "was rolled back" if get_str(halt, "result") == "RolledBack" else "failed"
    cause = ": ".join(dict.fromkeys(filter(None, (get_str(halt, "reason"), get_str(halt, "harm")))))
    effect = "went back too" if get_str(get_current_part(config, "undo"), "result") == "Undone" else "does not get it"
    failed = get_str(halt, "config").rpartition("/")[2]
    return f"commit {get_str(halt, 'commit')[:12]} {result} on {failed} ({cause}), so this device {effect}"
