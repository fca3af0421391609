"""Decide from the status of a device configuration how far a commit got on its device. No I/O.

`status.grant` names the commit that introduced the object's current spec, and `grant.commits` records what became of the
earlier ones. If the current spec has the change of the commit in question, the grant, the outcome and the Ready condition
tell the stage. A commit of which the status has no record never counts as delivered.
"""

import enum
from collections.abc import Collection
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from gitops_ctl.api.cisco.iosxe_config_status import CommitRecord, Grant, Halt, Phase
from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED
from gitops_ctl.api.view import view_as
from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.check_gaps import describe_check
from gitops_ctl.devices.config.explain.live_config import LiveConfig, is_present
from gitops_ctl.devices.config.grant_reasons import UNDO_REASONS, GrantReason
from gitops_ctl.devices.config.reasons import UNEQUAL_REASONS, ConfigReason, TransactionReason
from gitops_ctl.devices.config.wait_reasons import ends_by_itself, needs_attention
from gitops_ctl.jobs.state import CommitStage


class DerivedReason(enum.StrEnum):
    """Reasons that are derived from the status of a device. Only `status.verdict` stores them."""

    PENDING = "Pending"
    SECRET_PENDING = "SecretPending"  # noqa: S105
    STALE = "Stale"
    WORKER_DOWN = "WorkerDown"
    WRITE_OVERDUE = "WriteOverdue"
    REGISTERED = "Registered"
    NOT_SAVED = "NotSaved"
    PARTLY_COMPARED = "PartlyCompared"


_BY_RESULT: Final = {
    stage.value: stage
    for stage in (CommitStage.APPLIED, CommitStage.UNCHANGED, CommitStage.FAILED, CommitStage.ROLLED_BACK)
}
WRITING_PHASES: Final = ("Planning", "Applying", "Verifying")
_UNUSABLE_SECRET_REASONS: Final = (ConfigReason.SECRET_MISSING, ConfigReason.SECRET_INVALID)


@dataclass(frozen=True, slots=True)
class ConfigProgress:
    """How far a commit got on the device of one configuration. `reason`, `message` and the time `at` may be empty.

    Attributes:
        is_reached: False while the object still has the spec of an earlier commit.
        is_replaced: the stage is from the record, and not from the current spec, so it stays as it is.
        held_by: the other commits whose outage holds this one, newest first.
        holds_later: its own outage holds a later commit too.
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
    held_by: tuple[str, ...] = ()
    holds_later: bool = False


class _Finding(NamedTuple):
    stage: CommitStage
    reason: str = ""
    message: str = ""
    at: str = ""


_NOT_REACHED: Final = _Finding(CommitStage.WAITING, message="the commit has not reached this configuration yet")


def list_commits(config: JsonObject) -> set[str]:
    """Return the commits that the status of an IOSXEConfig has a record of."""
    live = LiveConfig(config)
    grant = live.last_grant
    written = (write.commit for write in live.status.history)
    recorded = (commit for item in grant.commits or () for commit in (item.commit, item.released_by))
    named = (grant.commit, grant.released_by, grant.halt.commit if grant.halt else None)
    return set(filter(None, (live.status.last_applied_commit, *named, *written, *recorded)))


def is_released_by(config: JsonObject, commits: Collection[str]) -> bool:
    """Return True if one of these commits has ended a hold of a configuration."""
    grant = LiveConfig(config).last_grant
    return any(commit in commits for commit in (grant.released_by, *(item.released_by for item in grant.commits or ())))


def find_obstacle(live: LiveConfig) -> str:
    """Return what the grant says that Git's spec waits for, or "" if it names no window and nothing for a person.

    For a device that the worker found blocked, that is the worker's reason, such as `DeviceUnreachable`. A switch that
    is off then has the same reason with and without a waiting commit.
    """
    grant = live.grant
    if grant.wait_reason:
        return grant.wait_reason
    if grant.reason == GrantReason.DEVICE_BLOCKED and live.outcome.result == "Blocked":
        return live.outcome.reason or grant.reason
    return grant.reason if needs_attention(grant.reason) else ""


def assess_progress(
    config: JsonObject, *, commits: Collection[str], later: Collection[str] = (), keeps_spec: bool = False
) -> ConfigProgress:
    """Return how far a commit got on the device of a configuration that it changed or released.

    Args:
        config: the live object.
        commits: the commit with those that it merges, or any range.
        later: the commits after them.
        keeps_spec: they changed only the metadata, such as a consent, so the spec of an earlier commit is followed.
    """
    live = LiveConfig(config)
    grant = live.last_grant
    origin = grant.commit or ""
    record = _find_record(grant, commits, later if keeps_spec else None)
    is_own = origin in commits or grant.released_by in commits or (keeps_spec and origin not in later)
    is_holder = any(commit in commits for commit in grant.outage_commits or ())
    is_carried = record is not None and record.result == "Current"
    is_decided = is_present(live.grant)

    if is_decided and origin and not is_own and (is_carried or is_holder):
        return _add_hold(live, _assess_carried(live, commits), commits)
    if is_decided and is_own:
        finding = _assess_secret(live) or _assess_current_spec(live)
        if commits and keeps_spec and finding.stage.is_failure and _has_unseen_consent(live):
            finding = _Finding(CommitStage.WAITING, message="waiting for the manager to see the consent")
        return _add_hold(live, finding, () if keeps_spec else commits)

    if _is_lost_in_earlier_write(live):
        message = f"the device has not answered since an earlier write, so inspect it: {live.last_ready.message}"
        finding = _quote_ready(CommitStage.BLOCKED, live.last_ready)._replace(message=message)
    elif (ended := _find_result(live, commits, record)) is not None:
        return replace(_build_progress(live, ended), is_replaced=not is_carried and origin not in commits)
    elif origin in later and not is_carried:
        finding = _Finding(CommitStage.NOT_ASSESSED, message="the device's status has no record of this commit")
    elif live.metadata.deletion_timestamp:  # for a replaced chassis, the Sync then creates it again
        return replace(_build_progress(live, _NOT_REACHED), is_reached=False)
    elif live.grant.state == "Denied":
        finding = _quote_grant(CommitStage.BLOCKED, live.grant)
    else:
        return replace(_build_progress(live, _NOT_REACHED), is_reached=is_present(grant) and not is_decided)
    return _build_progress(live, finding)


def _find_record(grant: Grant, commits: Collection[str], later: Collection[str] | None) -> CommitRecord | None:
    """Return the newest record that names one of the commits. With `later`, the spec from before those counts too."""
    for item in grant.commits or ():
        if item.commit in commits or item.released_by in commits or (later and item.commit not in later):
            return item
    return None


def _assess_carried(live: LiveConfig, commits: Collection[str]) -> _Finding:
    """Return the stage of an earlier commit whose change goes out with the current spec."""
    finding = _assess_current_spec(live)
    if finding.stage in (CommitStage.APPLIED, CommitStage.UNCHANGED):
        notes = (_describe_carrier(live.grant.commit), finding.message)
        return finding._replace(message="; ".join(filter(None, notes)))

    # A write of its own that failed stands until the device has the change.
    own = _find_write(live, commits)
    return own if own is not None and own.stage.is_failure else finding


def _describe_carrier(commit: str | None) -> str:
    return f"together with commit {commit[:12]}" if commit else ""


def _add_hold(live: LiveConfig, finding: _Finding, commits: Collection[str]) -> ConfigProgress:
    """Return the progress with the part that the commits have in a hold. Without `commits`, it is that of the spec."""
    grant = live.grant
    if commits and finding.stage is CommitStage.SUPERSEDED:  # the next grant records whether the change is kept
        stage = CommitStage.BLOCKED if needs_attention(grant.wait_reason or "") else CommitStage.WAITING
        finding = finding._replace(stage=stage, reason=grant.wait_reason or finding.reason)

    progress = _build_progress(live, finding)
    holders = tuple(grant.outage_commits or ())
    if not commits or not holders or (finding.stage, finding.reason) != (CommitStage.BLOCKED, grant.reason):
        return progress
    if not any(commit in commits for commit in holders):
        return replace(progress, held_by=holders)
    return replace(progress, holds_later=bool(grant.waits_behind))


def _has_unseen_consent(live: LiveConfig) -> bool:
    """Return True if the object has a consent that its grant still asks for. That to an outage may be void."""
    if live.grant.reason == GrantReason.DELETED_VALUES_UNANSWERED:
        return ANNOTATION_LEAVE_DELETED in live.metadata.annotations
    due = () if live.grant.outage_commits else live.grant.due_consents or ()
    return any(live.metadata.annotations.get(consent.annotation) == consent.value for consent in due)


def _is_lost_in_earlier_write(live: LiveConfig) -> bool:
    """Return True if an earlier spec's write failed with an unknown state, which keeps the current spec from a grant."""
    is_unresolved = bool(live.status.attempt) and live.last_outcome.result == "Failed"
    is_unreachable = live.last_ready.reason == TransactionReason.UNREACHABLE
    return is_unresolved and is_unreachable and not is_present(live.grant)


def assess_secret_progress(config: JsonObject) -> ConfigProgress:
    """Return how far a value stored by `gitops-ctl secret` got on a device; Applied if none is outstanding."""
    live = LiveConfig(config)
    if not live.lacks_secret:
        return _build_progress(live, _Finding(CommitStage.APPLIED))
    if finding := _assess_secret(live):
        return _build_progress(live, finding)

    # The value goes out with an earlier commit, so it is as far as that one.
    if is_present(live.grant):
        return _build_progress(live, _assess_current_spec(live))
    return _build_progress(live, _quote_ready(CommitStage.WAITING, live.last_ready))


def _build_progress(live: LiveConfig, finding: _Finding) -> ConfigProgress:
    return ConfigProgress(live.metadata.namespace, live.metadata.name, live.spec.device_ref.name, *finding, live.kind)


def _assess_secret(live: LiveConfig) -> _Finding | None:
    """Return the stage of a value from `gitops-ctl secret` that the device may lack.

    Returns None if there is no such value, or if a pending commit will write it.
    """
    if not live.has_unsent_secret:
        return None
    ready = live.last_ready
    phase = live.status.phase
    if phase in WRITING_PHASES:
        return _quote_ready(CommitStage.WRITING, ready)
    if _may_end_failure(live):
        message = "waiting for the controller to take up the new secret"
        return _Finding(CommitStage.WAITING, DerivedReason.SECRET_PENDING.value, message)
    if phase == "Failed":
        return _quote_ready(_BY_RESULT.get(live.last_outcome.result, CommitStage.FAILED), ready)
    # A missing or invalid Secret may have been reported before the new value was stored.
    if live.has_uncompared_secret and (ready.status != "False" or ready.reason in _UNUSABLE_SECRET_REASONS):
        message = "waiting for the network worker to read the new secret"
        return _Finding(CommitStage.WAITING, DerivedReason.SECRET_PENDING.value, message)
    return _assess_secret_wait(live)


def _may_end_failure(live: LiveConfig) -> bool:
    """Return True if the status tells of the failure or the halt of a value that may no longer be the stored one."""
    halt = live.grant.halt
    if halt is not None and halt.secret:
        return live.has_uncompared_secret or halt.secret not in (live.plan.new_secrets or ())

    has_failed = any(item.failed for item in live.status.secret_values or ()) and not live.status.attempt
    if has_failed and live.has_uncompared_secret:
        return True
    # The worker repeats a halt until it has read the next grant.
    return live.last_ready.reason == GrantReason.COMMIT_FAILED and live.grant.state != "Halted"


def _assess_secret_wait(live: LiveConfig) -> _Finding:
    """Return the stage and cause for a new secret value that is not yet written to the device.

    It waits for its turn among the writes, for an obstacle at the worker, or for the manager's permission.
    """
    ready = live.last_ready
    grant = live.last_grant
    if ready.reason == ConfigReason.SLOT_PENDING:
        return _quote_ready(CommitStage.WAITING, ready)._replace(message=grant.message)
    if ready.reason != grant.reason:
        return _quote_ready(_classify_obstacle(ready.reason), ready)
    if needs_attention(grant.reason) or grant.reason in UNDO_REASONS:
        return _assess_warning(live, grant)
    return _quote_grant(CommitStage.WAITING, grant)


def _assess_current_spec(live: LiveConfig) -> _Finding:
    """Return how far the object's current spec got on its device. The status must have a grant for its generation."""
    grant = live.grant
    is_observed = live.status.observed_generation == live.generation
    ready = live.last_ready if is_observed else view_as(ConditionEntry, None)
    phase = live.status.phase if is_present(ready) else None
    if live.spec.drift_policy == "pause":
        return _quote_grant(CommitStage.PAUSED, grant)

    # `Blocked` is a wait and no result, so it gives way to another obstacle that the grant names.
    is_overruled = live.outcome.result == "Blocked" and find_obstacle(live) not in ("", live.outcome.reason)
    if live.is_enforced and is_present(live.outcome) and not is_overruled and grant.reason not in UNDO_REASONS:
        return _assess_outcome(live, ready, phase)
    if needs_attention(grant.reason) or grant.reason in UNDO_REASONS:
        return _assess_warning(live, grant)
    if grant.reason == GrantReason.SUPERSEDED:
        return _quote_grant(CommitStage.SUPERSEDED, grant)
    if not live.is_enforced:
        return _assess_comparison(live, ready, phase)
    return _assess_unfinished_write(grant, ready, phase)


def _assess_unfinished_write(grant: Grant, ready: ConditionEntry, phase: Phase | None) -> _Finding:
    """Return BLOCKED, WRITING or WAITING, with the cause, for a spec that is to be written and has no result yet."""
    if ready.reason in HOLD_REASONS and grant.state == "Granted":  # the manager may be down
        return _quote_ready(CommitStage.BLOCKED, ready)
    if phase in WRITING_PHASES:
        return _quote_ready(CommitStage.WRITING, ready)
    return _quote_grant(CommitStage.WAITING, grant)


def _assess_outcome(live: LiveConfig, ready: ConditionEntry, phase: Phase | None) -> _Finding:
    """Return how far a spec with the drift policy `revert` got, given that the worker has reported a result for it."""
    if phase in WRITING_PHASES:  # a retry, or the read that tells what came back
        return _quote_ready(CommitStage.WRITING, ready)
    outcome = live.outcome
    stage = _BY_RESULT.get(outcome.result)
    if stage is None or stage.is_failure:
        return _Finding(stage or _classify_obstacle(outcome.reason), outcome.reason, outcome.message, outcome.at)
    if ready.reason in UNEQUAL_REASONS:
        return _quote_ready(CommitStage.UNVERIFIED, ready)
    if live.awaits_save:
        return _quote_ready(CommitStage.BLOCKED, ready)
    notes = (_describe_repair(live), *describe_check(live.status, live.generation))
    return _Finding(stage, message="; ".join(filter(None, notes)), at=outcome.at)


def _describe_repair(live: LiveConfig) -> str:
    """Say so if the last write was no commit but a repair, which has the outcome and commit of the spec."""
    last = next(iter(live.status.history), None)
    if last is None or (last.trigger, last.result, last.generation) != ("Drift", "Applied", live.generation):
        return ""
    return f"drift from this commit was repaired at {last.at}"


def _assess_warning(live: LiveConfig, grant: Grant) -> _Finding:
    """Return how far a commit got on a device whose `status.grant` reports an obstacle, a halted commit or an undo."""
    if grant.reason == GrantReason.DEVICE_BLOCKED and not live.has_blocker:
        message = "the device is no longer blocked; waiting for the manager to see that"
        return _Finding(CommitStage.WAITING, message=message)
    if grant.state != "Halted":
        return _quote_grant(CommitStage.BLOCKED, grant)
    if grant.reason in (GrantReason.UNDO, GrantReason.UNDO_PENDING):
        return _quote_grant(CommitStage.WAITING, grant)
    if (undo := live.undo).result == "Undone":
        message = "; ".join((undo.message, *describe_check(live.status, live.generation)))
        return _Finding(CommitStage.ROLLED_BACK, ConfigReason.UNDONE.value, message, undo.at)
    return _quote_grant(CommitStage.HALTED, grant)


def _assess_comparison(live: LiveConfig, ready: ConditionEntry, phase: Phase | None) -> _Finding:
    """Return the stage of a spec that is only compared with the device."""
    if not is_present(ready):
        return _Finding(CommitStage.WAITING, message="waiting for the network worker to read the device")
    if phase in ("InSync", "Drifted"):
        at = live.status.last_device_check or ready.last_transition_time
        return _Finding(CommitStage.COMPARED, ready.reason, ready.message, at)
    return _quote_ready(CommitStage.FAILED if phase == "Failed" else _classify_obstacle(ready.reason), ready)


def _find_result(live: LiveConfig, commits: Collection[str], record: CommitRecord | None) -> _Finding | None:
    """Return what became of commits whose spec the object no longer has; None if the status does not tell yet."""
    applied = live.status.last_applied_commit or ""
    if record is not None and record.result in ("Applied", "Unchanged", "Unverified"):
        write = _find_write(live, (record.by or record.commit,))
        reason = ConfigReason.VALUE_UNVERIFIED.value if record.result == "Unverified" else ""
        return _Finding(CommitStage(record.result), reason, _describe_carrier(record.by), write.at if write else "")

    # Of a range, the newest commit counts, even if an older one was written.
    own = (record.commit,) if record is not None else commits
    if record is not None and record.result == "Current" and applied and applied == live.last_grant.commit:
        own = (applied,)
    if applied in own and live.last_ready.reason == ConfigReason.VALUE_UNVERIFIED:
        return _quote_ready(CommitStage.UNVERIFIED, live.last_ready)
    if (write := _find_write(live, own)) is not None:
        return write
    halt = live.last_grant.halt or view_as(Halt, None)
    if halt.commit in own:
        message = f"it was not written, because it failed on {halt.config}"
        return _Finding(CommitStage.HALTED, GrantReason.COMMIT_FAILED.value, message, halt.at)
    if applied in own:
        return _Finding(CommitStage.UNCHANGED)
    return _describe_replaced(record) if record is not None and record.result in ("Replaced", "Compared") else None


def _describe_replaced(record: CommitRecord) -> _Finding:
    later = f"commit {(record.by or '')[:12]}"
    if record.result == "Compared":
        return _Finding(CommitStage.COMPARED, message=f"it was only compared with the device, until {later}")
    return _Finding(CommitStage.SUPERSEDED, message=f"{later} took all or a part of it back before the device had it")


def _find_write(live: LiveConfig, commits: Collection[str]) -> _Finding | None:
    """Return the result of the last write for one of these commits, if the history still has it."""
    for write in live.status.history:
        if (write.commit or "") not in commits:
            continue
        stage = _BY_RESULT.get(write.result, CommitStage.FAILED)
        # A repair or an undo that fails does not take back the change before it.
        if (stage.is_failure and write.trigger == "Drift") or (stage is CommitStage.FAILED and write.trigger == "Undo"):
            continue
        return _Finding(stage, write.reason if stage.is_failure else "", at=write.at)
    return None


def _classify_obstacle(reason: str) -> CommitStage:
    """Return WAITING for an obstacle that clears by itself, and BLOCKED for one that needs a person."""
    return CommitStage.WAITING if ends_by_itself(reason) else CommitStage.BLOCKED


def _quote_grant(stage: CommitStage, grant: Grant) -> _Finding:
    return _Finding(stage, grant.reason, grant.message, grant.since or "")


def _quote_ready(stage: CommitStage, ready: ConditionEntry) -> _Finding:
    return _Finding(stage, ready.reason, ready.message, ready.last_transition_time)
