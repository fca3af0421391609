"""Builds the worker's part of a configuration's status. No function changes the status that it is given. No I/O."""

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final, Literal

from gitops_ctl.api.cisco.iosxe_config import CliBlock
from gitops_ctl.api.cisco.iosxe_config_status import (
    MAX_DRIFT_ENTRIES,
    MAX_DRIFT_VALUE_LENGTH,
    MAX_FOREIGN_ENTRIES,
    MAX_HISTORY_ENTRIES,
    MAX_REPORTED_LISTS,
    MAX_REWRITTEN_ENTRIES,
    MAX_USERS_LENGTH,
    ApplyRecord,
    ChangeCounts,
    CliBlockStatus,
    DriftEntry,
    DriftStatus,
    FamilyState,
    FamilyStatus,
    ForeignEntries,
    IOSXEConfigStatus,
    Outcome,
    OutcomeResult,
    ResendCause,
)
from gitops_ctl.api.cisco.network_checks import NetworkCheckResult, UndoStatus
from gitops_ctl.api.fields import ConditionEntry
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.conditions import Condition, format_list, merge_conditions, truncate
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.unsaved import describe_maybe_saved
from gitops_ctl.devices.config.worker.decision import find_failure, is_settled
from gitops_ctl.devices.config.worker.model import MAX_MESSAGE_LENGTH, Readiness, WriteRecord
from gitops_ctl.devices.config.worker.secret_values import record_failure, record_success
from gitops_ctl.devices.config.worker.transaction.model import OutgoingCliBlock, TransactionOutcome, TransactionResult
from gitops_ctl.devices.config.worker.transaction.steps import RESTORED_NOTE
from gitops_ctl.devices.config.worker.undo import UndoRecord
from gitops_ctl.devices.yang.plan.model import Change, HeldEntry
from gitops_ctl.devices.yang.profile import DeviceProfile

UnsentResult = Literal["Blocked", "Failed"]

FREE_REPAIRS: Final = 3
"""Drift repairs in a row after which the next one waits."""
MAX_REPAIR_DELAY_S: Final = 6 * 3600.0
QUIET_PERIOD_S: Final = 3600.0
"""The count of repairs restarts once the device is in sync this long after the last repair and its backoff."""
MAX_PATH_LENGTH: Final = 1024
_MAX_LOSS_LENGTH: Final = 500
_FAMILY_STATES: Final[dict[str, FamilyState]] = {"Drifted": "Drifted", "Failed": "ApplyError"}


@dataclass(frozen=True, slots=True, kw_only=True)
class FinishedWrite:
    """A device transaction that has ended, with all that the status records about it.

    Attributes:
        ownership: the record of what the object now owns. None keeps the one from before the write, which holds either
            way.
        pointer: the value that the device refused, if it is known.
        checked: the result of the check of the network, if the transaction made one.
        undone: the change that an undo takes back, if its record is still there.
        is_counted: it is `Blocked`, and counts towards the limit on automatic resends.
    """

    record: WriteRecord
    outcome: TransactionOutcome
    ownership: str | None = None
    pointer: str = ""
    checked: NetworkCheckResult | None = None
    undone: UndoRecord | None = None
    is_counted: bool = False
    is_saved: bool = False

    @property
    def result(self) -> OutcomeResult:
        """The transaction's result as status names it: Applied, Failed, RolledBack or Blocked.

        An applied write counts as Failed if a CLI block failed, the network was not checked, the write could not be
        verified, or it was reported so before.
        """
        match self.outcome.result:
            case TransactionResult.APPLIED:
                # Someone may have rescued a device that the change cut off, so its return must not pass a canary.
                is_unproven = self.outcome.reason in (
                    TransactionReason.NETWORK_UNCHECKED,
                    TransactionReason.VERIFICATION_FAILED,
                )
                is_failed = is_unproven or self.outcome.cli_failed or self.record.reported == "Failed"
                return "Failed" if is_failed else "Applied"
            case TransactionResult.REJECTED | TransactionResult.FAILED:
                return "Failed"
            case TransactionResult.ROLLED_BACK:
                return "RolledBack"
            case _:
                return "Blocked"


def set_readiness(
    status: IOSXEConfigStatus, readiness: Readiness, generation: int, now: datetime, note: str = ""
) -> IOSXEConfigStatus:
    """Return the status with the phase, conditions and observed generation set. `note` is added to the message."""
    reason = readiness.reason
    message = f"{readiness.message} ({note})" if note else readiness.message
    if readiness.state == "Ready" and (loss := describe_loss(status, generation)):
        message += f"; {loss}"
    if maybe_saved := describe_maybe_saved(status):
        message += f"; {maybe_saved}"
    desired = [Condition("Ready", "True" if readiness.state == "Ready" else "False", reason, message)]
    if readiness.state != "Ready":
        desired.append(Condition(readiness.state, "True", reason, message))
    if status.cli:
        desired.append(build_cli_condition(status.cli))
    previous = {"conditions": [condition.to_dict() for condition in status.conditions]}
    merged = merge_conditions(previous, desired=desired, generation=generation, now=now)
    conditions = tuple(ConditionEntry.model_validate(condition) for condition in merged)
    update = {"phase": readiness.phase, "conditions": conditions, "observed_generation": generation}
    return status.model_copy(update={**update, "drift": _date_drift(status, readiness, now)})


def _date_drift(status: IOSXEConfigStatus, readiness: Readiness, now: datetime) -> DriftStatus | None:
    """Return `status.drift` with the time of differences that stay. Ready remains True for those, so it has none."""
    drift = status.drift
    if drift is None or readiness.state != "Ready":
        return drift
    if readiness.phase != "Drifted":
        return drift.model_copy(update={"since": None})
    # Up to 0.7.0, no time was stored. It is not known for a difference from then.
    is_known = any((item.type, item.reason) == ("Ready", readiness.reason) for item in status.conditions)
    return drift if drift.since or is_known else drift.model_copy(update={"since": to_rfc3339(now)})


def describe_loss(status: IOSXEConfigStatus, generation: int) -> str:
    """Say what the network check found wrong after a write of this generation that stayed on the device.

    Returns "" if the check passed, is for another generation, or the device does not have this one.
    """
    check = status.network_check
    if (
        check is None
        or check.generation != generation
        or check.result == "Passed"
        or not is_settled(status, generation)
    ):
        return ""
    what = "the network was worse" if check.result == "Degraded" else "the network's state was unknown"
    return truncate(f"{what} after the write, at {check.at}: {format_list(check.findings)}", limit=_MAX_LOSS_LENGTH)


def set_differences(
    status: IOSXEConfigStatus,
    planned: Sequence[Change],
    unverified: Sequence[Change],
    kept: Sequence[Change],
    keys: Collection[str],
    resends: Sequence[tuple[ResendCause, Change]] = (),
) -> IOSXEConfigStatus:
    """Return the status with `drift`, `rewritten` and `families` from a comparison. Call it after the phase is set.

    Args:
        planned: the changes that a write would send.
        unverified: the values that were written and did not come back.
        kept: the values that the device keeps in another form.
        keys: the top-level keys of the spec.
        resends: what a write sends besides the changes, each with its cause.
    """
    changes = (*planned, *unverified)
    counts = Counter(change.key for change in changes)
    differing = _FAMILY_STATES.get(status.phase or "", "Pending")
    families = tuple(
        FamilyStatus(name=key, state=differing if counts[key] else "InSync", changes=counts[key])
        for key in sorted({*keys, *counts} - {""})
    )
    rows: list[tuple[Change, ResendCause | None, bool]] = [(change, None, False) for change in planned]
    rows += [(change, cause, False) for cause, change in resends]
    rows += [(change, None, True) for change in unverified]
    listed = sorted(range(len(rows)), key=lambda index: not names_secret(rows[index][0]))[:MAX_DRIFT_ENTRIES]
    entries = tuple(_build_drift_entry(*rows[index]) for index in sorted(listed))
    rewritten = tuple(map(_build_drift_entry, kept[:MAX_REWRITTEN_ENTRIES]))
    drift = (status.drift or DriftStatus()).model_copy(update={"total": len(rows), "entries": entries})
    return status.model_copy(update={"families": families, "drift": drift, "rewritten": rewritten})


def note_unverified(status: IOSXEConfigStatus, unverified: Sequence[Change], generation: int) -> IOSXEConfigStatus:
    """Return the status with `drift.appliedUnverified` from a comparison, if the device has that generation."""
    if not is_settled(status, generation):
        return status
    drift = (status.drift or DriftStatus()).model_copy(update={"applied_unverified": bool(unverified) or None})
    return status.model_copy(update={"drift": drift})


def set_foreign(status: IOSXEConfigStatus, held: Sequence[HeldEntry]) -> IOSXEConfigStatus:
    """Return the status with the foreign entries that stay on the device."""
    held = held[:MAX_FOREIGN_ENTRIES]
    changes = [change for entry in held for change in entry.changes]
    foreign = ForeignEntries(
        ids=tuple(entry.id for entry in held),
        total=len(changes),
        entries=tuple(map(_build_drift_entry, changes[:MAX_DRIFT_ENTRIES])),
    )
    return status.model_copy(update={"foreign": foreign if held else None})


def set_reported_lists(status: IOSXEConfigStatus, list_ids: Sequence[str]) -> IOSXEConfigStatus:
    """Return the status with the lists whose foreign entries a preview of enforcing shows."""
    return status.model_copy(update={"reported_lists": tuple(list_ids[:MAX_REPORTED_LISTS]) or None})


def format_profile(profile: DeviceProfile) -> dict[str, str | list[str] | None]:
    """Return the status fields for a device's release and platform."""
    return {
        "device_release": profile.release or None,
        "device_platform": profile.platform or None,
        "device_extra_nodes": list(profile.extra_nodes) or None,
    }


def set_last_users(status: IOSXEConfigStatus, users: Sequence[str] | None) -> IOSXEConfigStatus:
    """Return the status with the users who last changed the device. None keeps the stored ones, as after a restart."""
    names = truncate(", ".join(users or ()), limit=MAX_USERS_LENGTH) or None
    if users is None or status.drift is None or status.drift.last_changed_by == names:
        return status
    return status.model_copy(update={"drift": status.drift.model_copy(update={"last_changed_by": names})})


def set_unsent_outcome(
    status: IOSXEConfigStatus, result: UnsentResult, readiness: Readiness, generation: int, now: datetime
) -> IOSXEConfigStatus:
    """Return the status with an outcome that says why nothing was sent.

    It stays unchanged during a write, or if the generation already has a result from the device.
    """
    if status.attempt or is_settled(status, generation) or find_failure(status, generation):
        return status
    message = truncate(readiness.message, limit=MAX_MESSAGE_LENGTH)
    outcome = Outcome(
        generation=generation, result=result, reason=readiness.reason, message=message, at=to_rfc3339(now)
    )
    if status.outcome is not None and status.outcome.model_copy(update={"at": outcome.at}) == outcome:
        return status
    return status.model_copy(update={"outcome": outcome})


def clear_unsent_outcome(status: IOSXEConfigStatus, generation: int) -> IOSXEConfigStatus:
    """Return the status without this generation's outcome, if that only says why nothing was sent.

    The manager then queues the device again. A result from the device is kept.
    """
    outcome = status.outcome
    if outcome is None or outcome.generation != generation:
        return status
    if is_settled(status, generation) or find_failure(status, generation):
        return status
    return status.model_copy(update={"outcome": None})


def record_adoption(status: IOSXEConfigStatus, record: WriteRecord, ownership: str, now: datetime) -> IOSXEConfigStatus:
    """Return the status for a device that already has the generation of `record`, so that no write is needed.

    It stores `ownership` and the applied commit. The outcome becomes `Unchanged`, unless it is already a success.
    """
    outcome = status.outcome
    if outcome is None or not is_settled(status, record.generation):
        reason = TransactionReason.NO_CHANGE.value
        outcome = Outcome(generation=record.generation, result="Unchanged", reason=reason, at=to_rfc3339(now))
    update = {
        "outcome": _spend_slot(outcome.model_copy(update={"secrets_version": record.secrets_version})),
        "ownership": ownership or None,
        "secret_values": record_success(status.secret_values, is_written=False),
        "reported_lists": None,  # the ownership record has them now
        "last_applied_commit": record.commit,
        "last_applied_hash": record.spec_hash,
        "drift": _forget_old_repairs(status.drift or DriftStatus(), now),
        "undo": status.undo if is_settled(status, record.generation) else None,
    }
    return status.model_copy(update=update)


def record_write(
    status: IOSXEConfigStatus, write: FinishedWrite, interval_s: float, now: datetime
) -> IOSXEConfigStatus:
    """Return the status with the result of a transaction: ownership, CLI blocks, outcome and history.

    `interval_s` is the drift detection interval, on which the backoff after repeated repairs is based.
    """
    record = write.record
    outcome = write.outcome
    cli = mark_blocks(
        status.cli,
        sent=outcome.cli_sent,
        current=outcome.cli_failed,
        current_state="Failed" if outcome.reason is TransactionReason.CLI_REFUSED else "Unknown",
        at=to_rfc3339(now),
    )
    update: dict[str, object] = {"attempt": None, "cli": cli}
    if outcome.result is TransactionResult.APPLIED:
        update["unsaved"] = None if write.is_saved else True
    if write.is_counted:
        update["history"] = (_build_history_entry(write, now), *status.history[: MAX_HISTORY_ENTRIES - 1])
    if record.trigger == "Undo":
        return _record_undo(status.model_copy(update=update), write, now)
    if write.ownership is not None:
        update["ownership"] = write.ownership or None
    if write.is_saved and not any(record.counts.values()) and find_failure(status, record.generation):
        update["outcome"] = None  # someone has asked to go on with what the device has
    if write.result in ("Blocked", record.reported) or not any(record.counts.values()):
        return status.model_copy(update=update)
    earlier = status.history[1:] if record.reported not in ("", "Blocked") else status.history
    update["history"] = (_build_history_entry(write, now), *earlier[: MAX_HISTORY_ENTRIES - 1])
    if write.result != "Applied":
        update["outcome"] = _build_outcome(write, now)
        update["secret_values"] = record_failure(status.secret_values)
    elif any(block.state in ("Pending", "Failed") for block in cli):
        # A restart came between the commit and the CLI blocks, so the generation is not complete yet.
        update["outcome"] = None
    else:
        update |= {
            "outcome": _spend_slot(_build_outcome(write, now)),
            "secret_values": record_success(status.secret_values, is_written=True),
            "last_applied_commit": record.commit,
            "last_applied_hash": record.spec_hash,
            "drift": _count_repair(status.drift or DriftStatus(), record, interval_s, now),
            "undo": None if record.trigger == "Change" else status.undo,
        }
    return status.model_copy(update=update)


def set_undo_result(
    status: IOSXEConfigStatus,
    generation: int,
    result: Literal["Undone", "Skipped", "Failed"],
    message: str,
    now: datetime,
) -> IOSXEConfigStatus:
    """Return the status with the result of an undo in `undo`, where the manager reads it."""
    message = truncate(message, limit=MAX_MESSAGE_LENGTH)
    undo = UndoStatus(generation=generation, result=result, message=message, at=to_rfc3339(now))
    return status.model_copy(update={"undo": undo})


def _record_undo(status: IOSXEConfigStatus, write: FinishedWrite, now: datetime) -> IOSXEConfigStatus:
    """Return the status with an undo's result. After a success, the device counts as never having had the generation.

    An undo that is `Blocked`, or whose failure is already reported, changes nothing.
    """
    record = write.record
    outcome = write.outcome
    undone = write.undone
    is_undone = outcome.result is TransactionResult.APPLIED
    if write.result == "Blocked" or (record.reported == "Failed" and not is_undone):
        return status
    result = {"result": "RolledBack", "reason": ConfigReason.UNDONE.value} if is_undone else {"result": "Failed"}
    entry = _build_history_entry(write, now).model_copy(update=result)
    update: dict[str, object] = {"history": (entry, *status.history[: MAX_HISTORY_ENTRIES - 1])}
    if not is_undone:
        message = f"{outcome.reason}: {outcome.message.removesuffix(RESTORED_NOTE)}"
        return set_undo_result(status.model_copy(update=update), record.generation, "Failed", message, now)
    update |= {
        "outcome": None,
        "plan": None,
        "ownership": (undone.ownership or None) if undone else status.ownership,
        "reported_lists": (undone.reported_lists or None) if undone else None,
        "last_applied_commit": undone.applied_commit if undone else None,
        "last_applied_hash": undone.applied_hash if undone else None,
    }
    message = "the commit broke the network at another device, so this one has its configuration from before it"
    return set_undo_result(status.model_copy(update=update), record.generation, "Undone", message, now)


def _spend_slot(success: Outcome) -> Outcome:
    """Return a successful outcome with `spentGeneration` set, which tells the manager that the write grant is used."""
    return success.model_copy(update={"spent_generation": success.generation})


def names_secret(change: Change) -> bool:
    """Return True if a change is of a secret, or of an entry that a secret names."""
    return change.is_redacted or REDACTED in change.path


def _build_drift_entry(change: Change, resent: ResendCause | None = None, is_unverified: bool = False) -> DriftEntry:
    return DriftEntry(
        operation=change.operation,
        pointer=truncate(change.pointer, limit=MAX_PATH_LENGTH),
        path=truncate(change.path, limit=MAX_PATH_LENGTH),
        desired=truncate(change.desired, limit=MAX_DRIFT_VALUE_LENGTH) or None,
        observed=truncate(change.observed, limit=MAX_DRIFT_VALUE_LENGTH) or None,
        restores=change.restores or None,
        unverified=is_unverified or None,
        secret=change.is_redacted or None,
        kept_steps=change.kept_steps or None,
        resent=resent,
    )


def _build_outcome(write: FinishedWrite, now: datetime) -> Outcome:
    return Outcome(
        generation=write.record.generation,
        result=write.result,
        reason=write.outcome.reason.value,
        message=truncate(write.outcome.message, limit=MAX_MESSAGE_LENGTH),
        pointer=truncate(write.pointer, limit=MAX_PATH_LENGTH),
        # Without a settled ownership the secrets count as unsent, and sending them again is not drift.
        secrets_version="" if write.ownership is None else write.record.secrets_version,
        at=to_rfc3339(now),
    )


def _build_history_entry(write: FinishedWrite, now: datetime) -> ApplyRecord:
    record = write.record
    return ApplyRecord(
        at=to_rfc3339(now),
        generation=record.generation,
        commit=record.commit,
        signer=record.signer,
        trigger=record.trigger,
        counts=ChangeCounts(**record.counts),
        result=write.result,
        reason=write.outcome.reason.value,
    )


def _count_repair(drift: DriftStatus, record: WriteRecord, interval_s: float, now: datetime) -> DriftStatus:
    """Return `status.drift` after a successful write, without differences.

    A drift repair is counted, and from the third in a row the next one is delayed by a growing backoff.
    """
    if record.trigger != "Drift":
        return DriftStatus(change_digest=record.declared_digest or None)
    repairs = drift.repairs + 1
    delay_s = compute_backoff_s(repairs - FREE_REPAIRS + 1, first_s=2 * interval_s, cap_s=MAX_REPAIR_DELAY_S)
    next_at = to_rfc3339(now + timedelta(seconds=delay_s)) if repairs >= FREE_REPAIRS else None
    resends = (drift.change_resends or 0) + (record.declared_digest == drift.change_digest)
    return DriftStatus(
        repairs=repairs,
        last_repair_at=to_rfc3339(now),
        next_repair_at=next_at,
        change_digest=drift.change_digest,
        change_resends=resends or None,
    )


def _forget_old_repairs(drift: DriftStatus, now: datetime) -> DriftStatus:
    """Reset the count of repairs once the device has been in sync for `QUIET_PERIOD_S`."""
    since = drift.next_repair_at or drift.last_repair_at
    if since is None or (now - from_rfc3339(since)).total_seconds() < QUIET_PERIOD_S:
        return drift
    return drift.model_copy(update={"repairs": 0, "next_repair_at": None, "change_resends": None})


def list_block_states(blocks: Sequence[CliBlock], stored: Sequence[CliBlockStatus]) -> tuple[CliBlockStatus, ...]:
    """Return the state of each CLI block of the spec.

    A block is identified by its name and its content. So an edited or renamed block is Pending, and is sent again.
    """
    known = {(state.name, state.digest): state for state in stored}
    keys = ((block.name, digest_bytes(block.content.encode())) for block in blocks)
    return tuple(known.get(key) or CliBlockStatus(name=key[0], digest=key[1], state="Pending") for key in keys)


def list_unsent_blocks(blocks: Sequence[CliBlock], stored: Sequence[CliBlockStatus]) -> tuple[OutgoingCliBlock, ...]:
    """Return the CLI blocks that are Pending or Failed. One whose reply was lost may be in effect, and is left out."""
    return tuple(
        OutgoingCliBlock(state.name, block.content)
        for block, state in zip(blocks, list_block_states(blocks, stored), strict=True)
        if state.state in ("Pending", "Failed")
    )


def mark_blocks(
    states: Sequence[CliBlockStatus],
    *,
    sent: Collection[str],
    current: str,
    current_state: Literal["Sending", "Failed", "Unknown"],
    at: str,
) -> tuple[CliBlockStatus, ...]:
    """Return the states of CLI blocks with those named in `sent` as Sent, and the block `current` as `current_state`.

    Each state that changes gets the time `at`.
    """
    changes = {**dict.fromkeys(sent, "Sent"), current: current_state}
    return tuple(
        state.model_copy(update={"state": changes[state.name], "at": at})
        if changes.get(state.name, state.state) != state.state
        else state
        for state in states
    )


def build_cli_condition(states: Sequence[CliBlockStatus]) -> Condition:
    """Return the condition `CliSent`: Unknown if a CLI block's result is, False if one is not sent yet, else True."""
    if lost := [state.name for state in states if state.state == "Unknown"]:
        message = (
            f"no known result for {format_list(lost)}; check the device, and edit or rename a block to send it again"
        )
        return Condition("CliSent", "Unknown", TransactionReason.CLI_UNKNOWN, message)
    if unsent := [state.name for state in states if state.state != "Sent"]:
        return Condition(
            "CliSent", "False", ConfigReason.CLI_PENDING, f"not accepted by the device yet: {format_list(unsent)}"
        )
    return Condition(
        "CliSent", "True", ConfigReason.CLI_NOT_COMPARED, "each block was sent once and is not compared with the device"
    )
