"""Steps that the first run of a transaction and its recovery have in common."""

import asyncio
from contextlib import suppress
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.access.netconf.editor import NetconfEditor, SyncState, is_busy_refusal, is_sync_refusal
from gitops_ctl.devices.config.worker.transaction.model import (
    TransactionOutcome,
    TransactionReason,
    TransactionResult,
    TransactionStep,
)
from gitops_ctl.devices.config.worker.transaction.state import SYNC_POLL_S, SYNC_POLLS, Snapshot, TransactionState
from gitops_ctl.devices.yang.encoding.compare import list_differences

RETRIED_CAUSES: Final = (TransactionReason.LOCK_HELD, TransactionReason.SYNCING, TransactionReason.INTERRUPTED)
"""The change is not at fault."""
_RESULT_BY_CAUSE: Final = {
    TransactionReason.EDIT_REFUSED: TransactionResult.REJECTED,
    TransactionReason.COMMIT_REFUSED: TransactionResult.REJECTED,
    **dict.fromkeys(RETRIED_CAUSES, TransactionResult.BLOCKED),
}


def find_lock_holder(refusal: NetconfRefused) -> int:
    """Return the session that a refusal names as the holder of a lock, or 0."""
    return next((error.session_id for error in refusal.errors if error.session_id), 0)


def find_busy_reason(refusal: NetconfRefused) -> TransactionReason | None:
    """Return why a request is worth another try, or None if it was refused for its content."""
    if is_sync_refusal(refusal):
        return TransactionReason.SYNCING
    return TransactionReason.LOCK_HELD if is_busy_refusal(refusal) else None


async def list_uncommitted(state: TransactionState, editor: NetconfEditor, running: etree._Element | None) -> list[str]:
    """Return the paths at which the candidate differs from the whole running configuration."""
    return await asyncio.to_thread(list_differences, running, await state.read_all(editor, "candidate"))


async def await_sync(state: TransactionState, editor: NetconfEditor) -> None:
    """Wait, up to a limit, until the datastore shows what the device made of a write. A lock would hold that back."""
    with suppress(NetconfRefused):
        for _ in range(SYNC_POLLS):
            if await editor.read_sync_state() is not SyncState.BUSY:
                return
            await state.context.clock.sleep(SYNC_POLL_S)


async def cancel_commit(state: TransactionState, editor: NetconfEditor) -> None:
    """Cancel our confirmed commit if there is one. Only a read tells whether that worked."""
    # Some servers, netconfd among them, do not roll back while the datastores are locked.
    with suppress(NetconfRefused):
        await editor.unlock()
    if state.attempt.persist_id:
        with suppress(NetconfRefused):
            await state.wait_while_busy(lambda: editor.cancel_commit(persist_id=state.attempt.persist_id))


async def discard_own_changes(state: TransactionState, editor: NetconfEditor, running: Snapshot) -> None:
    """Discard the candidate if it still has our edit. Uncommitted changes of others stay."""
    candidate = await state.read(editor, "candidate")
    if candidate.digest == running.digest:
        return
    # Without a digest of our edit, a difference within the filter is taken for ours.
    is_known = state.is_comparable and bool(state.attempt.after_digest)
    if not is_known or await state.is_new(candidate):
        with suppress(NetconfRefused):
            await editor.discard_changes()


def report_restored(state: TransactionState) -> TransactionOutcome:
    """Return the outcome of an attempt after which running is as before."""
    cause = state.attempt.cause or TransactionReason.INTERRUPTED
    result = _RESULT_BY_CAUSE.get(cause, TransactionResult.ROLLED_BACK)
    detail = state.attempt.detail or "the transaction was interrupted"
    return state.build_outcome(result, cause, f"{detail}; the device has its previous configuration")


async def confirm_commit(state: TransactionState, editor: NetconfEditor) -> bool:
    """Send the recorded confirm. Returns False if the change has to be rolled back."""
    try:
        await state.wait_while_busy(lambda: editor.commit(persist_id=state.attempt.persist_id))
    except NetconfRefused as refusal:
        cause = state.find_cause(find_busy_reason(refusal) or TransactionReason.NOT_CONFIRMED)
        await state.record(
            TransactionStep.ROLLING_BACK, cause=cause, detail=f"the device refused the confirm: {refusal.message}"
        )
        return False
    return True


async def save_and_report(state: TransactionState, editor: NetconfEditor, running: Snapshot) -> TransactionOutcome:
    """Save, in a session that never held a lock, and return the outcome of an applied change."""
    reason = state.attempt.cause or TransactionReason.APPLIED
    message = state.attempt.detail or "the change is applied and read back"
    if not state.running_locked:
        message += "; the device refused the lock on running, so it was written without that lock"
    if not state.options.write_startup:
        return state.build_outcome(TransactionResult.APPLIED, reason, message, running=running.native)
    if state.attempt.step is not TransactionStep.SAVING:
        await state.record(TransactionStep.SAVING, deadline=state.compute_deadline())
    try:
        await state.wait_while_busy(editor.save_config)
    except NetconfRefused as refusal:
        message += f"; it is not saved and would be lost in a reload: {refusal.message}"
        reason = state.attempt.cause or TransactionReason.SAVE_FAILED
        outcome = state.build_outcome(TransactionResult.APPLIED, reason, message, running=running.native)
        # A device that never saves must not block later changes.
        return state.keep_attempt(outcome) if state.compute_overdue_s() < 0 else outcome
    return state.build_outcome(TransactionResult.APPLIED, reason, message, running=running.native, saved=True)
