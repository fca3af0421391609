"""Finishes a configuration transaction that was interrupted: reads the device in a new session, and then decides.

An edit, a confirmed commit, a confirm and a CLI block are never sent twice. A cancel and a discard may be.
"""

from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.netconf.client import NetconfRefused, UnusableResponse
from gitops_ctl.devices.access.netconf.reply import LoginUnanswered
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.model import LOGIN_RETRY_S
from gitops_ctl.devices.config.worker.transaction.group import await_members
from gitops_ctl.devices.config.worker.transaction.model import (
    GroupStage,
    TransactionOutcome,
    TransactionResult,
    TransactionStep,
)
from gitops_ctl.devices.config.worker.transaction.retries import CUT_OFF_RETRY_S, is_login_refused
from gitops_ctl.devices.config.worker.transaction.state import RETRY_S, DatastoreSnapshot, TransactionState
from gitops_ctl.devices.config.worker.transaction.steps import (
    RETRIED_CAUSES,
    cancel_commit,
    confirm_commit,
    discard_own_changes,
    find_lock_holder,
    list_uncommitted,
    report_applied,
    report_restored,
    sync_before_verifying,
    sync_datastore,
)
from gitops_ctl.devices.drivers.base import ConfigSession, SessionKiller
from gitops_ctl.devices.drivers.model import TransactionMode

_GIVE_UP_S: Final = 120.0
"""How long after the deadline and its margin a device may stay unreadable before the attempt has failed."""
_LOGIN_SLACK_S: Final = 30.0
"""A device notes a login some time before the session is usable. No device reloads within this time."""


async def recover_attempt(state: TransactionState) -> TransactionOutcome:
    """Finish an interrupted transaction: read the device, then confirm or cancel as its record requires.

    If the result is not known yet, the outcome keeps the record and says when to call again.
    """
    state.note("recovering the transaction", step=state.attempt.step.value)
    latest_deadline = state.compute_deadline()
    retries = state.plan_retries("recover")
    if state.attempt.step is TransactionStep.SENDING_CLI:
        # After a longer outage the device may have been reloaded, which drops the blocks unnoticed.
        retries.until_s = min(retries.until_s, state.context.clock.boot_s() + CUT_OFF_RETRY_S)

    is_confirmed = False
    while True:
        is_connected = False
        try:
            async with state.connect() as session:
                is_connected = True
                if state.attempt.step in (TransactionStep.SENDING_CLI, TransactionStep.CONFIRMED):
                    return await _resume_confirmed(state, session)
                settled = await _settle(state, session)
                is_confirmed = isinstance(settled, DatastoreSnapshot)
                await session.unlock()
                if isinstance(settled, TransactionOutcome):
                    return await _verify_restored(state, session, settled)
                return await _verify_applied(state, session, settled)
        except GitopsError as error:
            if is_confirmed or not _is_urgent(state) or not await retries.wait(error):
                return _report_unreadable(state, error, latest_deadline, is_connected=is_connected)


def _is_urgent(state: TransactionState) -> bool:
    """Return True if a failed login or read should be retried at once, because waiting would decide the outcome.

    That is so while a rollback timer runs for a commit or a rollback, and while CLI blocks are sent.
    """
    if state.attempt.step in (TransactionStep.COMMITTING, TransactionStep.ROLLING_BACK):
        return state.attempt.mode.has_rollback_timer
    return state.attempt.step is TransactionStep.SENDING_CLI


async def _verify_restored(
    state: TransactionState, session: ConfigSession, outcome: TransactionOutcome
) -> TransactionOutcome:
    """Return the outcome, unless a device sync shows that the device's own rollback has dropped something."""
    if not (outcome.is_restored and state.attempt.needs_sync):
        return outcome

    await sync_datastore(state, session)
    running = await state.read(session)
    return outcome if state.is_old(running) else await _report_not_restored(state, running)


async def _verify_applied(
    state: TransactionState, session: ConfigSession, running: DatastoreSnapshot
) -> TransactionOutcome:
    """Return the outcome of a change that turned out to be permanent, unless a device sync shows that it lacks a part."""
    state.update(cause=None, detail="")
    if state.attempt.needs_sync:
        await sync_before_verifying(state, session)
        running = await state.read(session)
        if not await state.is_new(running):
            return _report_unverifiable(state)  # the next plan sends what the device has ignored
    return await report_applied(state, running)


async def _resume_confirmed(state: TransactionState, session: ConfigSession) -> TransactionOutcome:
    """Finish an attempt that was interrupted after its confirm, during or after the CLI blocks."""
    if state.attempt.cli_current and state.attempt.cause is None:
        detail = f"CLI block {state.attempt.cli_current} got no reply and may be in effect; it is not sent again"
        state.update(cause=TransactionReason.CLI_UNKNOWN, detail=detail)

    if state.attempt.needs_sync and state.attempt.cause is None:
        await sync_before_verifying(state, session)

    running = await state.read(session)
    if state.is_old(running) and not await state.is_new(running):
        if state.attempt.cause is None:
            state.update(cause=TransactionReason.INTERRUPTED, detail="the change was lost after its confirm")
        return report_restored(state)
    return await report_applied(state, running)


async def _settle(state: TransactionState, session: ConfigSession) -> TransactionOutcome | DatastoreSnapshot:
    """Lock and read the device, and end the interrupted transaction according to what it has.

    Return the running configuration if it has the change permanently. Otherwise return the outcome, which may ask for
    another call.
    """
    has_candidate = session.mode.has_candidate
    step_age_s = state.compute_overdue_s() + state.timer_s

    holder = await _take_lock(state, session)
    # Read after the lock: once our earlier session is gone, none of its requests can still take effect.
    running = await state.read(session)

    is_timer_over = state.compute_overdue_s() >= state.options.margin_s
    if is_timer_over and await _end_lost_session(state, session, holder, running, step_age_s):
        holder = await _take_lock(state, session)
        running = await state.read(session)
    if holder and holder == state.attempt.session_id and not (is_timer_over and state.is_old(running)):
        return _wait(state, TransactionReason.LOCK_HELD, f"the interrupted session {holder} still holds its lock")

    if state.attempt.step is TransactionStep.EDITING:
        settled: TransactionOutcome | DatastoreSnapshot = state.build_outcome(
            TransactionResult.BLOCKED,
            TransactionReason.INTERRUPTED,
            "the transaction was interrupted before it changed running",
        )
    elif state.attempt.mode.has_rollback_timer:
        settled = await _settle_commit(state, session, running, is_locked_by_other=bool(holder))
    else:
        settled = await _settle_without_timer(state, session, running)

    if has_candidate and not holder and isinstance(settled, TransactionOutcome) and settled.attempt is None:
        await discard_own_changes(state, session, await state.read(session))
    return settled


async def _end_lost_session(
    state: TransactionState, session: ConfigSession, holder: int, running: DatastoreSnapshot, step_age_s: float
) -> bool:
    """End the interrupted session if it is the `holder` of the lock, and return True if it was ended.

    A device may not notice for hours that a connection is gone. A session that is halfway through a change is left.
    So is one that began after the last step, which was recorded `step_age_s` before the login of `session`.
    """
    if not holder or holder != state.attempt.session_id or not isinstance(session, SessionKiller):
        return False
    if not state.is_old(running) and not await state.is_new(running):
        return False

    with state.suppress(NetconfRefused, UnusableResponse, action="end the interrupted session"):
        if await session.kill_own_session(holder, older_by_s=step_age_s - _LOGIN_SLACK_S):
            state.note("ended the interrupted session", session=str(holder))
            return True
    return False


async def _take_lock(state: TransactionState, session: ConfigSession) -> int:
    """Try to lock the candidate, or running without one. Return the ID of another session that holds the lock.

    Returns 0 on success, or if the device names no holder. Another session's lock is waited for only if the commit may
    still be confirmed.
    """
    attempt = state.attempt
    retries = state.plan_retries("lock")
    may_confirm = attempt.step is TransactionStep.COMMITTING and attempt.persist_id and not attempt.unchecked
    while True:
        try:
            await session.lock("candidate" if session.mode.has_candidate else "running")
        except NetconfRefused as refusal:
            holder = find_lock_holder(refusal)
            if holder in (0, attempt.session_id) or not may_confirm or not await retries.wait(refusal):
                state.note_suppressed("lock", refusal)
                return holder
        else:
            return 0


async def _settle_commit(
    state: TransactionState, session: ConfigSession, running: DatastoreSnapshot, *, is_locked_by_other: bool
) -> TransactionOutcome | DatastoreSnapshot:
    """End an interrupted transaction with a rollback timer: confirm the commit if that is safe, or else cancel it.

    A confirm that may have been sent is only awaited. Returns the running configuration if the change is permanent, and
    otherwise the outcome.
    """
    if state.attempt.step is TransactionStep.CONFIRMING:
        return await _await_confirmation(state, running)

    is_undecided = state.attempt.step is TransactionStep.COMMITTING
    if is_undecided and await _confirm_if_safe(state, session, running, is_locked_by_other=is_locked_by_other):
        return await state.read(session)

    await cancel_commit(state, session)
    if state.is_old(await state.read(session)):
        return report_restored(state)
    if state.compute_overdue_s() < state.options.margin_s:
        return _wait_for_timer(state, state.attempt.cause or TransactionReason.NOT_CONFIRMED, state.attempt.detail)
    return await _report_not_restored(state, running)


async def _confirm_if_safe(
    state: TransactionState, session: ConfigSession, running: DatastoreSnapshot, *, is_locked_by_other: bool
) -> bool:
    """Confirm the pending commit and return True, or store the step `RollingBack` with its cause and return False."""
    may_confirm = not is_locked_by_other and await _may_confirm(state, session, running)

    problem = ""
    if may_confirm and state.attempt.group_stage:
        async with state.keep_alive(session):
            problem = await await_members(state)

    if may_confirm and not problem:
        digest = running.digest if state.is_comparable else ""
        deadline = state.compute_deadline()
        return await confirm_commit(state, session, after_digest=digest, deadline=deadline, session_id=session.id)

    if problem:
        cause = TransactionReason.GROUP_FAILED
    else:
        cause, problem = await _explain_unconfirmed(state, running)
    await state.record(TransactionStep.ROLLING_BACK, cause=cause, detail=problem, deadline=state.compute_deadline())
    return False


async def _may_confirm(state: TransactionState, session: ConfigSession, running: DatastoreSnapshot) -> bool:
    """Return True if the pending commit of an interrupted transaction may be confirmed from this new session.

    It must have a persist ID, have passed its network check, show in `running`, and have time left. A confirm also
    commits the candidate, so that must have no other changes.
    """
    return (
        state.attempt.mode is TransactionMode.CONFIRMED_COMMIT
        and not state.attempt.unchecked
        and not state.is_old(running)
        and await state.is_new(running)
        and not await list_uncommitted(state, session, await state.read_all(session))
        and state.compute_overdue_s() < -state.options.margin_s
    )


async def _explain_unconfirmed(state: TransactionState, running: DatastoreSnapshot) -> tuple[TransactionReason, str]:
    """Return the reason and the message for a commit that the recovery does not confirm."""
    if state.attempt.mode is TransactionMode.SESSION_BOUND_COMMIT:
        # The change itself may have ended the session, so this must not look like a reason to try again.
        return TransactionReason.NOT_CONFIRMED, "the session ended before the confirm"
    if state.compute_overdue_s() >= 0:
        return TransactionReason.NOT_CONFIRMED, "the rollback timer ended while the worker was down"
    if not state.is_comparable or not await state.is_new(running):
        return TransactionReason.INTERRUPTED, "the transaction was interrupted at the commit"
    if state.attempt.unchecked:
        return TransactionReason.NETWORK_UNCHECKED, "the check of the network was interrupted"
    return TransactionReason.NOT_CONFIRMED, "the commit could not be verified and confirmed after an interruption"


async def _await_confirmation(
    state: TransactionState, running: DatastoreSnapshot
) -> TransactionOutcome | DatastoreSnapshot:
    """Find out whether a confirm without a reply took effect. Return `running` if it did, otherwise the outcome.

    No request tells whether a confirmed commit is still pending. So the change counts as confirmed only if the device
    still has it after the end of the timer. Until then the outcome is Pending.
    """
    is_new = await state.is_new(running)
    if state.is_old(running) and not is_new:
        state.update(cause=TransactionReason.NOT_CONFIRMED, detail="the confirm did not reach the device")
        return report_restored(state)
    if state.compute_overdue_s() < state.options.margin_s:
        return _wait_for_timer(state, TransactionReason.CONFIRMATION_UNKNOWN, "the confirm got no reply")
    if is_new:
        return running

    # Neither old nor new: it was confirmed, and the device has rewritten it since.
    return _report_unverifiable(state)


async def _settle_without_timer(
    state: TransactionState, session: ConfigSession, running: DatastoreSnapshot
) -> TransactionOutcome | DatastoreSnapshot:
    """End an interrupted transaction on a device without a rollback timer, by what `running` has. Nothing is sent.

    Returns `running` if the change is complete and checked, and otherwise the outcome.
    """
    if state.is_old(running):
        return report_restored(state)

    if await state.is_new(running):
        is_undone = state.attempt.cause in (TransactionReason.NETWORK_DEGRADED, TransactionReason.GROUP_FAILED)
        is_waiting = state.attempt.group_stage is GroupStage.CHECKED
        if not (is_undone or state.attempt.unchecked or (is_waiting and await await_members(state))):
            return running
        if not is_undone:
            message = "the check of the network was interrupted; the device has the change, and has not saved it"
            return state.build_outcome(
                TransactionResult.APPLIED, TransactionReason.NETWORK_UNCHECKED, message, running=running.payload
            )

    if state.attempt.step is TransactionStep.COMMITTING or state.attempt.cause in RETRIED_CAUSES:
        # The device has some of the stages, or a form that was not learned yet. The next plan sends the rest.
        return _report_unverifiable(state)
    return await _report_not_restored(state, running)


async def _report_not_restored(state: TransactionState, running: DatastoreSnapshot) -> TransactionOutcome:
    """Return the outcome of an attempt whose rollback did not bring the previous configuration back."""
    has_change = await state.is_new(running)
    if not state.is_comparable and not has_change:
        return _report_unverifiable(state)

    finding = "still has the change" if has_change else "has neither the previous nor the new configuration"
    detail = state.attempt.detail or "the transaction was interrupted"
    return state.build_outcome(
        TransactionResult.FAILED, TransactionReason.ROLLBACK_FAILED, f"{detail}; the device {finding}: inspect it"
    )


def _report_unverifiable(state: TransactionState) -> TransactionOutcome:
    """Return the outcome of an attempt that has ended on the device, but whose result matches no recorded digest."""
    cause = state.attempt.cause
    message = f"{state.attempt.detail or 'the transaction was interrupted'}; the next plan shows what the device has"
    if cause is None or cause in RETRIED_CAUSES:
        return state.build_outcome(TransactionResult.BLOCKED, TransactionReason.INTERRUPTED, message)
    return state.build_outcome(TransactionResult.FAILED, cause, message)


def _report_unreadable(
    state: TransactionState, error: GitopsError, latest_deadline: datetime, *, is_connected: bool
) -> TransactionOutcome:
    """Return the outcome for a device that a recovery cannot read. It keeps the record, for a later call.

    If no login worked (`is_connected` is False), the record also notes that the change may have cut off access.
    `latest_deadline` is the latest time at which the device's rollback timer can end.
    """
    attempt = state.attempt
    if attempt.step is TransactionStep.EDITING:
        return state.keep_attempt(
            state.build_outcome(TransactionResult.BLOCKED, TransactionReason.UNREACHABLE, error.message)
        )
    if is_connected:
        return _wait(state, TransactionReason.READ_FAILED, error.message)

    message = f"no new session could be opened after the change: {error.message}"
    if attempt.step is TransactionStep.COMMITTING:
        # If the device comes back without the change, after a reload for example, it must not be sent again.
        state.update(cause=TransactionReason.MANAGEMENT_LOST, detail=message)
        if attempt.mode.has_rollback_timer:
            state.update(step=TransactionStep.ROLLING_BACK, deadline=latest_deadline)
    elif attempt.step is TransactionStep.SENDING_CLI and attempt.cli_sent and not attempt.cli_current:
        # The device may come back through a reload, which drops the blocks unnoticed.
        last = attempt.cli_sent[-1]
        earlier = attempt.cli_sent[:-1]
        state.update(cli_sent=earlier, cli_current=last, cause=TransactionReason.CLI_UNKNOWN, detail=message)

    is_timer_running = attempt.mode.has_rollback_timer and state.attempt.step in (
        TransactionStep.CONFIRMING,
        TransactionStep.ROLLING_BACK,
    )
    if is_timer_running and state.compute_overdue_s() < state.options.margin_s:
        return _wait_for_timer(state, TransactionReason.MANAGEMENT_LOST, f"{message}; {_describe_limit(state)}")

    outcome = _wait(state, TransactionReason.MANAGEMENT_LOST, message)
    may_lock_account = is_login_refused(error) or isinstance(error, LoginUnanswered)
    if may_lock_account:
        return state.keep_attempt(outcome, LOGIN_RETRY_S.first_s)
    return outcome


def _describe_limit(state: TransactionState) -> str:
    end = state.attempt.deadline + timedelta(seconds=state.options.margin_s + _GIVE_UP_S)
    return f"unless it answers, it keeps its turn until about {to_rfc3339(end)}"


def _wait_for_timer(state: TransactionState, reason: TransactionReason, detail: str) -> TransactionOutcome:
    """Return the outcome that asks for another call once the rollback timer and its margin are over."""
    outcome = state.build_outcome(
        TransactionResult.PENDING, reason, f"{detail}; waiting for the device's rollback timer"
    )
    return state.keep_attempt(outcome, state.options.margin_s - state.compute_overdue_s())


def _wait(state: TransactionState, reason: TransactionReason, message: str) -> TransactionOutcome:
    """Return the outcome `Pending`, or `Failed` once the wait is long overdue.

    Both keep the record, so that the attempt is settled once the device is back.
    """
    if state.compute_overdue_s() < state.options.margin_s + _GIVE_UP_S:
        return state.keep_attempt(
            state.build_outcome(TransactionResult.PENDING, reason, f"{message}; {_describe_limit(state)}")
        )
    outcome = state.build_outcome(
        TransactionResult.FAILED, reason, f"{message}; the state of the device is unknown: inspect it"
    )
    return state.keep_attempt(outcome, 6 * RETRY_S)
