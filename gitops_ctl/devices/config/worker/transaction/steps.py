"""Single steps of a transaction and of its recovery: lock, wait, confirm and cancel."""

import asyncio
from dataclasses import replace
from typing import Final, Unpack

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.transaction.model import (
    AttemptChanges,
    TransactionOutcome,
    TransactionResult,
    TransactionStep,
)
from gitops_ctl.devices.config.worker.transaction.retries import FIRST_DELAY_S
from gitops_ctl.devices.config.worker.transaction.state import (
    BUSY_POLLS,
    SYNC_POLL_S,
    SYNC_POLLS,
    DatastoreSnapshot,
    TransactionState,
)
from gitops_ctl.devices.drivers.base import ConfigSession
from gitops_ctl.devices.drivers.model import DeviceSyncState, Payload

RETRIED_CAUSES: Final = (TransactionReason.LOCK_HELD, TransactionReason.SYNCING, TransactionReason.INTERRUPTED)
"""Causes of a rollback for which the change is not at fault, so that it is tried again."""
_RESULT_BY_CAUSE: Final = {
    TransactionReason.EDIT_REFUSED: TransactionResult.REJECTED,
    TransactionReason.COMMIT_REFUSED: TransactionResult.REJECTED,
    **dict.fromkeys(RETRIED_CAUSES, TransactionResult.BLOCKED),
}
RESTORED_NOTE: Final = "; the device has its previous configuration"
_MAX_PATHS: Final = 10
_SYNCING: Final = "the device is copying command-line changes into its datastore"


def find_lock_holder(refusal: NetconfRefused) -> int:
    """Return the session that a refusal names as the holder of a lock, or 0."""
    return next((error.session_id for error in refusal.errors if error.session_id), 0)


def find_busy_reason(state: TransactionState, refusal: NetconfRefused) -> TransactionReason | None:
    """Return SYNCING or LOCK_HELD if a device refused a request only because it is busy, otherwise None."""
    if state.driver.is_sync_refusal(refusal):
        return TransactionReason.SYNCING
    if state.driver.is_busy_refusal(refusal):
        return TransactionReason.LOCK_HELD
    return None


async def list_uncommitted(state: TransactionState, session: ConfigSession, running: Payload | None) -> list[str]:
    """Return the paths at which the candidate differs from the whole running configuration."""
    candidate = await state.read_all(session, "candidate")
    encode = state.driver.encode
    if running is not None and candidate is not None and encode(running) == encode(candidate):
        return []  # the usual case needs no thread
    return await asyncio.to_thread(state.driver.list_differences, running, candidate)


async def await_sync(state: TransactionState, session: ConfigSession) -> bool:
    """Wait, for up to two minutes, while the device synchronizes its datastore after a write.

    Return True if it says that it is done. The caller must hold no lock, which would hold the sync back.
    """
    with state.suppress(NetconfRefused, action="ask whether the device syncs"):
        for _ in range(SYNC_POLLS):
            if (sync := await session.read_sync_state()) is not DeviceSyncState.BUSY:
                return sync is DeviceSyncState.DONE
            await state.context.clock.sleep(SYNC_POLL_S)
    return False


async def sync_datastore(state: TransactionState, session: ConfigSession) -> str:
    """Make the device copy its running configuration into its datastore, and wait for that. The caller holds no lock.

    Return what the device did instead, or "".
    """
    clock = state.context.clock
    state.note("synchronizing the datastore")
    try:
        await state.wait_while_busy(session.start_sync)
        for _ in range(BUSY_POLLS):
            # The reply only says that the sync will start, so the first question waits too.
            await clock.sleep(SYNC_POLL_S)
            if await session.read_sync_state() is DeviceSyncState.DONE:
                return ""
    except NetconfRefused as refusal:
        state.note_suppressed("synchronize the datastore", refusal)
        return f"refused to synchronize its datastore: {refusal.message}"
    return "did not finish synchronizing its datastore"


async def sync_before_verifying(state: TransactionState, session: ConfigSession) -> None:
    """Synchronize the datastore after a confirmed change. If that fails, note that the change is not verified."""
    if problem := await sync_datastore(state, session):
        detail = f"the change is written, but the device may have ignored a part of it, and it {problem}"
        state.update(cause=TransactionReason.VERIFICATION_FAILED, detail=detail)


async def cancel_commit(state: TransactionState, session: ConfigSession) -> None:
    """Release the session's locks, and cancel the transaction's confirmed commit if it has a persist ID.

    A refusal is only logged. Only a read tells whether the change was rolled back.
    """
    # Some servers, netconfd among them, do not roll back while the datastores are locked.
    with state.suppress(NetconfRefused, action="unlock"):
        await session.unlock()

    if state.attempt.persist_id:
        with state.suppress(NetconfRefused, action="cancel the commit"):
            await state.wait_while_busy(lambda: session.cancel_commit(persist_id=state.attempt.persist_id))


async def discard_own_changes(state: TransactionState, session: ConfigSession, running: DatastoreSnapshot) -> None:
    """Discard the candidate if it differs from `running` by our edit. Uncommitted changes of others stay.

    If the digest of our edit is not known, any difference within the transaction's filter counts as ours.
    """
    candidate = await state.read(session, "candidate")
    if candidate.digest == running.digest:
        return

    # Without a digest of our edit, a difference within the filter is taken for ours.
    is_known = state.is_comparable and bool(state.attempt.after_digest)
    if not is_known or await state.is_new(candidate):
        with state.suppress(NetconfRefused, action="discard the edit"):
            await session.discard_changes()


def report_restored(state: TransactionState) -> TransactionOutcome:
    """Return the outcome of an attempt after which running is as before."""
    cause = state.attempt.cause or TransactionReason.INTERRUPTED
    result = _RESULT_BY_CAUSE.get(cause, TransactionResult.ROLLED_BACK)
    detail = state.attempt.detail or "the transaction was interrupted"
    outcome = state.build_outcome(result, cause, detail + RESTORED_NOTE)
    return replace(outcome, is_restored=True)


async def confirm_commit(state: TransactionState, session: ConfigSession, **changes: Unpack[AttemptChanges]) -> bool:
    """Store the step `Confirming`, with `changes` to the record, and confirm the pending commit.

    Returns True on success, and False if the device refused, so that the change has to be rolled back.
    """
    unconfirmed = state.attempt
    await state.record(TransactionStep.CONFIRMING, **changes)

    try:
        await state.wait_while_busy(lambda: session.commit(persist_id=state.attempt.persist_id))
    except Unavailable:
        # The session had ended and nothing was sent, so a new session may still confirm.
        state.update(step=unconfirmed.step, deadline=unconfirmed.deadline)
        raise
    except NetconfRefused as refusal:
        cause = state.find_cause(find_busy_reason(state, refusal) or TransactionReason.NOT_CONFIRMED)
        await state.record(
            TransactionStep.ROLLING_BACK, cause=cause, detail=f"the device refused the confirm: {refusal.message}"
        )
        return False
    return True


async def record_confirmed(state: TransactionState) -> None:
    """Store that only reads are left. From then on, a recovery need not wait for the timer."""
    if state.attempt.step is not TransactionStep.CONFIRMED:
        await state.record(TransactionStep.CONFIRMED, deadline=state.compute_deadline())


async def report_applied(state: TransactionState, running: DatastoreSnapshot) -> TransactionOutcome:
    """Store the last step, and return the outcome of a change that is permanent."""
    await record_confirmed(state)

    reason = state.attempt.cause or TransactionReason.APPLIED
    message = state.attempt.detail or "the change is applied and read back"
    if not state.running_locked:
        message += "; the device refused the lock on running, so it was written without that lock"
    return state.build_outcome(TransactionResult.APPLIED, reason, message, running=running.payload)


class DeviceBusy(Exception):
    """The device cannot be written now: it is locked, is synchronizing, or has uncommitted changes of someone else."""

    def __init__(self, reason: TransactionReason, message: str) -> None:
        super().__init__(message)
        self.reason = reason


async def lock_device(state: TransactionState, session: ConfigSession) -> None:
    """Lock running, and the candidate if there is one; raises DeviceBusy.

    If the device refuses the lock on running without naming a holder, that is noted in `state` and is no error.

    A command that is typed just before the lock waits behind it, and leaves the datastore out of date. So the device
    must be synchronized both before and after the locks are taken.
    """
    await _require_synced(state, session)

    state.running_locked &= await _lock_running(state, session)
    if session.mode.has_candidate:
        try:
            await session.lock("candidate")
        except NetconfRefused as refusal:
            _raise_if_held(state, refusal, "the candidate")
            await require_clean_candidate(state, session, await state.read_all(session))
            message = f"the device refused the lock on the candidate: {refusal.message}"
            raise DeviceBusy(TransactionReason.LOCK_HELD, message) from None

    await _require_synced(state, session)


async def _lock_running(state: TransactionState, session: ConfigSession) -> bool:
    """Lock running and return True, or return False if the device refuses twice without naming a holder.

    Some releases never grant this lock. If one is really held, the device refuses the write. Raises DeviceBusy if the
    device names a holder or is synchronizing.
    """
    for delay_s in (FIRST_DELAY_S, 0):
        try:
            await session.lock("running")
        except NetconfRefused as refusal:
            _raise_if_held(state, refusal, "running")
            state.note_suppressed("lock running", refusal)
            await state.context.clock.sleep(delay_s)
        else:
            return True
    return False


def _raise_if_held(state: TransactionState, refusal: NetconfRefused, datastore: str) -> None:
    if holder := find_lock_holder(refusal):
        raise DeviceBusy(TransactionReason.LOCK_HELD, f"session {holder} has locked {datastore}: {refusal.message}")
    if state.driver.is_sync_refusal(refusal):
        raise DeviceBusy(TransactionReason.SYNCING, _SYNCING)


async def _require_synced(state: TransactionState, session: ConfigSession) -> None:
    """Raise DeviceBusy if the device reports that its datastore still lacks what was typed at its command line."""
    sync = DeviceSyncState.DONE
    # An account may lack permission for this query; the device then rejects the lock or the write while it syncs.
    with state.suppress(NetconfRefused, action="ask whether the device syncs"):
        sync = await session.read_sync_state()

    if sync is DeviceSyncState.CANDIDATE_DIRTY:
        await require_clean_candidate(state, session, await state.read_all(session))
        message = "the candidate has uncommitted changes, which hold back the device's sync"
        raise DeviceBusy(TransactionReason.CANDIDATE_DIRTY, f"{message}; commit or discard them on the device")
    if sync is DeviceSyncState.BUSY:
        raise DeviceBusy(TransactionReason.SYNCING, _SYNCING)


async def require_clean_candidate(state: TransactionState, session: ConfigSession, running: Payload | None) -> None:
    """Raise DeviceBusy if someone has left changes in the candidate, because a commit would publish them."""
    if paths := await list_uncommitted(state, session, running):
        message = f"the candidate has uncommitted changes of someone else at {', '.join(paths[:_MAX_PATHS])}"
        raise DeviceBusy(TransactionReason.CANDIDATE_DIRTY, f"{message}; commit or discard them on the device")
