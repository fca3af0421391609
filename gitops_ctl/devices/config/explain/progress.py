"""Decide from the status of an IOSXEConfig how far a commit got on its device. No I/O."""

import enum
from collections.abc import Collection
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.iosxe_config_status import REASON_SLOT_PENDING
from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.config.explain.secret_progress import SECRET_PENDING, has_uncompared_secret, has_unsent_secret
from gitops_ctl.devices.config.model import UNDO_REASONS, WARNING_REASONS, GrantReason


class CommitStage(enum.StrEnum):
    """How far a commit got on one device, worst first."""

    FAILED = "Failed"
    ROLLED_BACK = "RolledBack"
    UNVERIFIED = "Unverified"
    """It was written, and the device does not show all of it."""
    HALTED = "Halted"
    """It was not written, because it failed on another device."""
    BLOCKED = "Blocked"
    """A person has to act first, for example to give a consent or to restore access."""
    WRITING = "Writing"
    WAITING = "Waiting"
    PAUSED = "Paused"
    COMPARED = "Compared"
    """The drift policy is `report`: the device was read, and not written to."""
    SUPERSEDED = "Superseded"
    APPLIED = "Applied"
    UNCHANGED = "Unchanged"

    @property
    def is_final(self) -> bool:
        """True if nothing more happens without a person."""
        return self not in (CommitStage.WRITING, CommitStage.WAITING)

    @property
    def is_failure(self) -> bool:
        return self in (
            CommitStage.FAILED,
            CommitStage.ROLLED_BACK,
            CommitStage.UNVERIFIED,
            CommitStage.HALTED,
            CommitStage.BLOCKED,
        )


_BY_RESULT: Final = {
    stage.value: stage
    for stage in (CommitStage.APPLIED, CommitStage.UNCHANGED, CommitStage.FAILED, CommitStage.ROLLED_BACK)
}
WRITING_PHASES: Final = ("Planning", "Applying", "Verifying")
_SECRET_REASONS: Final = ("SecretMissing", "SecretInvalid")
PASSING_REASONS: Final = frozenset(
    {"SecretForbidden", "DeviceSyncing", "Interrupted", "LeaseUnavailable", "LockHeld", "UpgradeInProgress"}
)
"""The worker tries again, and these usually clear by themselves."""


@dataclass(frozen=True, slots=True)
class ConfigProgress:
    """The stage of one IOSXEConfig. `reason`, `message` and the time `at` are empty where the status has none.

    `is_reached` is False while the object still has the spec of an earlier commit. `is_replaced` is True once it has
    that of a later one, so that the stage is a record of the past.
    """

    namespace: str
    name: str
    device: str
    stage: CommitStage
    reason: str = ""
    message: str = ""
    at: str = ""
    kind: str = "IOSXEConfig"
    is_reached: bool = True
    is_replaced: bool = False


class _Finding(NamedTuple):
    stage: CommitStage
    reason: str = ""
    message: str = ""
    at: str = ""


_NOT_REACHED: Final = _Finding(CommitStage.WAITING, message="the commit has not reached this configuration yet")


def list_commits(config: JsonObject) -> set[str]:
    """Return the commits that the status of an IOSXEConfig has a record of."""
    status = get_object(config, "status")
    records = (get_object(status, "grant"), get_object(status, "grant", "halt"), *get_objects(status, "history"))
    return {get_str(status, "lastAppliedCommit"), *(get_str(record, "commit") for record in records)} - {""}


def assess_progress(
    config: JsonObject, *, commits: Collection[str], later: Collection[str] = (), keeps_spec: bool = False
) -> ConfigProgress:
    """Return how far a commit got on the device of an IOSXEConfig that it changed.

    Args:
        config: the live object.
        commits: the commit with those that it merges, or any range.
        later: the commits after them.
        keeps_spec: they changed only the metadata, such as a consent, so the spec of an earlier commit is followed.
    """
    grant = get_object(config, "status", "grant")
    origin = get_str(grant, "commit")
    is_live = origin in commits or (keeps_spec and origin not in later)
    if is_live and _is_current(config, grant):
        finding = _assess_secret(config) or _assess_live_spec(config, grant)
    elif (recorded := _find_record(get_object(config, "status"), commits)) is not None:
        return replace(_build_progress(config, recorded), is_replaced=True)
    elif origin in later:
        finding = _Finding(CommitStage.SUPERSEDED, message="a later commit replaced it, and no write of it is recorded")
    elif get_str(config, "metadata", "deletionTimestamp"):  # for a replaced chassis, the Sync then creates it again
        return replace(_build_progress(config, _NOT_REACHED), is_reached=False)
    elif _is_current(config, grant) and get_str(grant, "state") == "Denied":
        finding = _describe(CommitStage.BLOCKED, grant)
    else:
        return replace(_build_progress(config, _NOT_REACHED), is_reached=bool(grant) and not _is_current(config, grant))
    return _build_progress(config, finding)


def assess_secret_progress(config: JsonObject) -> ConfigProgress:
    """Return how far the value that `secret` stored got on an enforced device."""
    return _build_progress(config, _assess_secret(config) or _Finding(CommitStage.APPLIED))


def _build_progress(config: JsonObject, finding: _Finding) -> ConfigProgress:
    namespace, name = get_str(config, "metadata", "namespace"), get_str(config, "metadata", "name")
    return ConfigProgress(
        namespace, name, get_str(config, "spec", "deviceRef", "name"), *finding, get_str(config, "kind")
    )


def _assess_secret(config: JsonObject) -> _Finding | None:
    """Return None once the device has the new value."""
    if not has_unsent_secret(config):
        return None
    status = get_object(config, "status")
    ready, phase = get_condition(status, "Ready") or EMPTY, get_str(status, "phase")
    reason = get_str(ready, "reason")
    if phase in WRITING_PHASES:
        return _describe(CommitStage.WRITING, ready)
    if phase == "Failed":
        return _describe(_BY_RESULT.get(get_str(status, "outcome", "result"), CommitStage.FAILED), ready)
    # These reasons may be from before the new value.
    if has_uncompared_secret(config) and (get_str(ready, "status") != "False" or reason in _SECRET_REASONS):
        return _Finding(CommitStage.WAITING, SECRET_PENDING, "waiting for the network worker to read the new secret")
    if reason == REASON_SLOT_PENDING:
        return _describe(CommitStage.WAITING, {**ready, "message": get_str(status, "grant", "message")})
    return _describe_obstacle(ready) if reason != get_str(status, "grant", "reason") else _assess_grant(config)


def _assess_grant(config: JsonObject) -> _Finding:
    grant = get_object(config, "status", "grant")
    is_warning = get_str(grant, "reason") in WARNING_REASONS | UNDO_REASONS
    return _assess_warning(config, grant) if is_warning else _describe(CommitStage.WAITING, grant)


def _is_current(config: JsonObject, part: JsonObject, field: str = "generation") -> bool:
    return bool(part) and get_int(part, field) == get_int(config, "metadata", "generation")


def _describe(stage: CommitStage, part: JsonObject) -> _Finding:
    at = get_str(part, "at") or get_str(part, "since") or get_str(part, "lastTransitionTime")
    return _Finding(stage, get_str(part, "reason"), get_str(part, "message"), at)


def _describe_obstacle(part: JsonObject) -> _Finding:
    return _describe(CommitStage.WAITING if get_str(part, "reason") in PASSING_REASONS else CommitStage.BLOCKED, part)


def _assess_live_spec(config: JsonObject, grant: JsonObject) -> _Finding:
    status, policy = get_object(config, "status"), get_str(config, "spec", "driftPolicy")
    ready = (get_condition(status, "Ready") or EMPTY) if _is_current(config, status, "observedGeneration") else EMPTY
    phase, outcome = get_str(status, "phase") if ready else "", get_object(status, "outcome")
    if policy == "pause":
        return _describe(CommitStage.PAUSED, grant)
    if policy == "revert" and _is_current(config, outcome) and get_str(grant, "reason") not in UNDO_REASONS:
        return _assess_outcome(config, outcome, ready, phase)
    if get_str(grant, "reason") in WARNING_REASONS | UNDO_REASONS:
        return _assess_warning(config, grant)
    if get_str(grant, "reason") == GrantReason.SUPERSEDED:
        return _describe(CommitStage.SUPERSEDED, grant)
    if policy != "revert":
        return _assess_comparison(status, ready, phase)
    return _assess_unfinished_write(grant, ready, phase)


def _assess_unfinished_write(grant: JsonObject, ready: JsonObject, phase: str) -> _Finding:
    if get_str(ready, "reason") in HOLD_REASONS and get_str(grant, "state") == "Granted":  # the manager may be down
        return _describe(CommitStage.BLOCKED, ready)
    return _describe(CommitStage.WRITING, ready) if phase in WRITING_PHASES else _describe(CommitStage.WAITING, grant)


def _is_blocked(config: JsonObject) -> bool:
    """Return True if the worker still reports what a `DeviceBlocked` grant repeats."""
    outcome = get_object(config, "status", "outcome")
    is_refused = _is_current(config, outcome) and get_str(outcome, "result") == "Blocked"
    return is_refused or bool(get_objects(config, "status", "plan", "blockers"))


def _assess_warning(config: JsonObject, grant: JsonObject) -> _Finding:
    if get_str(grant, "reason") == GrantReason.DEVICE_BLOCKED and not _is_blocked(config):
        return _Finding(
            CommitStage.WAITING, message="the device is no longer blocked; waiting for the manager to see that"
        )
    if get_str(grant, "state") != "Halted":
        return _describe(CommitStage.BLOCKED, grant)
    if get_str(grant, "reason") in (GrantReason.UNDO, GrantReason.UNDO_PENDING):
        return _describe(CommitStage.WAITING, grant)
    undo = get_object(config, "status", "undo")
    is_undone = _is_current(config, undo) and get_str(undo, "result") == "Undone"
    return (
        _describe(CommitStage.ROLLED_BACK, {**undo, "reason": "Undone"})
        if is_undone
        else _describe(CommitStage.HALTED, grant)
    )


def _assess_comparison(status: JsonObject, ready: JsonObject, phase: str) -> _Finding:
    if not ready:
        return _Finding(CommitStage.WAITING, message="waiting for the network worker to read the device")
    if phase in ("InSync", "Drifted"):
        return _describe(CommitStage.COMPARED, {**ready, "at": get_str(status, "lastDeviceCheck")})
    return _describe(CommitStage.FAILED, ready) if phase == "Failed" else _describe_obstacle(ready)


def _assess_outcome(config: JsonObject, outcome: JsonObject, ready: JsonObject, phase: str) -> _Finding:
    if phase in WRITING_PHASES:  # a retry, or the read that tells what came back
        return _describe(CommitStage.WRITING, ready)
    stage = _BY_RESULT.get(get_str(outcome, "result"))
    if stage is None:
        return _describe_obstacle(outcome)
    if stage.is_failure:
        return _describe(stage, outcome)
    if get_str(ready, "reason") == "ValueUnverified":
        return _describe(CommitStage.UNVERIFIED, ready)
    if get_bool(config, "status", "unsaved") and get_object(config, "spec").get("writeStartup", True):
        return _describe(CommitStage.BLOCKED, ready)
    return _Finding(stage, at=get_str(outcome, "at"))


def _find_record(status: JsonObject, commits: Collection[str]) -> _Finding | None:
    """Return what the status still says about commits whose spec has been replaced."""
    for write in get_objects(status, "history"):
        stage = _BY_RESULT.get(get_str(write, "result"), CommitStage.FAILED)
        # A repair or an undo that fails does not take back the change before it.
        trigger = get_str(write, "trigger")
        is_void = (stage.is_failure and trigger == "Drift") or (stage is CommitStage.FAILED and trigger == "Undo")
        if get_str(write, "commit") in commits and not is_void:
            return _describe(stage, write) if stage.is_failure else _Finding(stage, at=get_str(write, "at"))
    halt = get_object(status, "grant", "halt")
    if get_str(halt, "commit") in commits:
        message = f"it was not written, because it failed on {get_str(halt, 'config')}"
        return _Finding(CommitStage.HALTED, GrantReason.COMMIT_FAILED.value, message, get_str(halt, "at"))
    return _Finding(CommitStage.UNCHANGED) if get_str(status, "lastAppliedCommit") in commits else None
