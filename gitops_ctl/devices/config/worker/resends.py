"""Limits how often the worker sends a change again by itself. No I/O.

Two kinds of write are `Blocked`, and so are tried again:

- one that was live and then taken back, through no fault of the change;
- one that the device refused without naming anything in it.

Each try leaves an entry in `status.history`, which is stored in the same request that ends the attempt. The count
therefore survives every restart. A change that was confirmed and is later found undone as a whole is counted apart, in
`status.drift`, by `digest_declared`.
"""

from collections.abc import Iterable
from dataclasses import replace
from itertools import takewhile
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.core.canonical import digest
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.decision import find_failure
from gitops_ctl.devices.config.worker.model import MAX_RESENDS, WriteRecord
from gitops_ctl.devices.config.worker.status import FinishedWrite
from gitops_ctl.devices.config.worker.transaction.model import TransactionResult
from gitops_ctl.devices.yang.plan.model import Change

_BUSY_REASONS: Final = (TransactionReason.LOCK_HELD, TransactionReason.SYNCING, TransactionReason.CANDIDATE_DIRTY)


def limit_resends(write: FinishedWrite, status: IOSXEConfigStatus) -> FinishedWrite:
    """Decide whether a write that did not stay on the device is sent again, and return it with that result.

    This concerns a write that was taken back through no fault of the change, or refused without a cause. If it has
    tries left, it becomes `Blocked`, which is retried. Otherwise it is a failure. Any other write is returned as it is.
    """
    record = write.record
    outcome = write.outcome
    if outcome.attempt is not None or record.reported == "Failed" or not any(record.counts.values()):
        return write
    is_taken_back = outcome.result is TransactionResult.BLOCKED and outcome.was_live
    # The other members of a group have given up by now.
    is_doubtful = (
        outcome.result is TransactionResult.REJECTED
        and outcome.is_unexplained
        and not (outcome.was_live or record.group)
    )
    if not is_taken_back and not is_doubtful:
        return write
    sends = _count_blocked(status, record) + 1
    is_on_request = find_failure(status, record.generation) is not None
    if sends <= MAX_RESENDS and not is_on_request:
        return replace(write, outcome=replace(outcome, result=TransactionResult.BLOCKED), is_counted=True)
    if is_doubtful:
        return write
    result = TransactionResult.ROLLED_BACK if outcome.is_restored else TransactionResult.FAILED
    times = "again" if is_on_request else f"{sends} times"
    message = (
        f"the change was sent {times} and did not stay, so the worker no longer sends it by itself; "
        f"the last cause was {outcome.reason}: {outcome.message}"
    )
    return replace(
        write, outcome=replace(outcome, result=result, reason=TransactionReason.RETRY_LIMIT, message=message)
    )


def is_retry_postponed(write: FinishedWrite, status: IOSXEConfigStatus) -> bool:
    """Return True if a failed generation was to be sent again on request, and the device was too busy to get it."""
    outcome = write.outcome
    is_unsent = outcome.result is TransactionResult.BLOCKED and outcome.reason in _BUSY_REASONS and not outcome.was_live
    return is_unsent and write.record.trigger != "Undo" and find_failure(status, write.record.generation) is not None


def digest_declared(changes: Iterable[Change]) -> str:
    """Return a digest of the values that a plan sets and of those that they replace; "" if it sets none.

    A removal is left out, because it is no drift if it is undone. So is a secret, whose values all look the same.
    """
    rows = sorted(
        [change.path, change.desired, change.observed]
        for change in changes
        if change.operation != "remove" and not (change.restores or change.is_secret or change.is_redacted)
    )
    return digest(rows) if rows else ""


def _count_blocked(status: IOSXEConfigStatus, record: WriteRecord) -> int:
    """Count the newest history entries in a row that are `Blocked` for this generation. Undos are counted apart."""
    wanted = (record.generation, record.trigger == "Undo", "Blocked")
    tries = takewhile(lambda item: (item.generation, item.trigger == "Undo", item.result) == wanted, status.history)
    return sum(1 for _ in tries)
