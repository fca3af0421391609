"""One configuration transaction on one device: one edit and one commit, whatever the size of the change.

Trouble with the device is returned as an `TransactionOutcome`. Errors of the caller's callbacks propagate, and leave the device
as a killed process would. See docs/explanation/device-transactions.md.
"""

import asyncio
from contextlib import AsyncExitStack, suppress
from typing import Final

from lxml import etree

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.device.netconf.client import NetconfClient, NetconfRefused, SshEndpoint
from gitops_ctl.device.netconf.editor import NetconfEditor
from gitops_ctl.iosxe.mapping.profile import find_platform
from gitops_ctl.iosxe.worker.transaction.context import TransactionContext, select_mode
from gitops_ctl.iosxe.worker.transaction.model import (
    AppliedCheck,
    Attempt,
    Prepare,
    PreparedChange,
    RunningConfig,
    TransactionMode,
    TransactionOutcome,
    TransactionReason,
    TransactionResult,
    TransactionStep,
)
from gitops_ctl.iosxe.worker.transaction.recovery import recover_attempt
from gitops_ctl.iosxe.worker.transaction.state import CallbackError, Snapshot, TransactionState, await_callback
from gitops_ctl.iosxe.worker.transaction.steps import (
    cancel_commit,
    confirm_commit,
    discard_own_changes,
    find_lock_holder,
    is_lock_conflict,
    list_uncommitted,
    report_restored,
    save_and_report,
)

_MAX_PATHS: Final = 10
_MISSING_TIMER: Final = {
    TransactionMode.CANDIDATE_WITHOUT_TIMER: (
        TransactionReason.NO_CONFIRMED_COMMIT,
        "a candidate datastore but no confirmed commit",
    ),
    TransactionMode.WRITABLE_RUNNING: (TransactionReason.NO_CANDIDATE, "no candidate datastore"),
}


async def read_running(client: NetconfClient, endpoint: SshEndpoint, subtree: etree._Element) -> RunningConfig:
    """Read the filtered running configuration in one request, without a lock. Raises GitopsError."""
    async with client.session(endpoint) as session:
        native = await NetconfEditor(session).read("running", subtree)
        return RunningConfig(select_mode(session.capabilities), native, find_platform(session.capabilities))


async def run_transaction(context: TransactionContext, prepare: Prepare) -> TransactionOutcome:
    """Lock the device, plan with `prepare`, and apply the result."""
    state = TransactionState(context)
    try:
        return await _run(state, prepare)
    except CallbackError as wrapper:
        error = wrapper.error
    raise error


async def recover_transaction(
    context: TransactionContext, attempt: Attempt, is_applied: AppliedCheck | None = None
) -> TransactionOutcome:
    """Finish a recorded attempt.

    With the filter of the attempt, the digests in the record tell the old configuration from the new one.
    `is_applied` recognizes the new one also where the device rewrote it; a commit that is not recognized is cancelled.
    """
    try:
        return await recover_attempt(TransactionState(context, attempt, is_applied))
    except CallbackError as wrapper:
        error = wrapper.error
    raise error


async def _run(state: TransactionState, prepare: Prepare) -> TransactionOutcome:
    try:
        async with AsyncExitStack() as sessions:
            editor = await sessions.enter_async_context(state.connect())
            outcome = await _Transaction(state, editor, sessions).run(prepare)
        if outcome is not None:
            return outcome
    except GitopsError as error:
        if not state.is_recorded:
            reason = (
                TransactionReason.READ_FAILED if isinstance(error, NetconfRefused) else TransactionReason.UNREACHABLE
            )
            return state.build_outcome(TransactionResult.BLOCKED, reason, error.message)
    return await recover_attempt(state)


class _Transaction:
    """The steps in the first session. A step that returns no outcome leaves the rest to a new session."""

    def __init__(self, state: TransactionState, editor: NetconfEditor, sessions: AsyncExitStack) -> None:
        self._state = state
        self._editor = editor
        self._sessions = sessions
        self._mode = state.mode = select_mode(editor.session.capabilities)

    async def run(self, prepare: Prepare) -> TransactionOutcome | None:
        outcome = await self._lock() or await self._prepare_and_write(prepare)
        # Closing the session releases the locks too, so a failure here does not change the outcome.
        with suppress(GitopsError):
            await self._editor.unlock()
        return outcome

    async def _lock(self) -> TransactionOutcome | None:
        # An account may lack permission for this query; the device then rejects the lock or the write while it syncs.
        with suppress(NetconfRefused):
            if await self._editor.is_syncing():
                return self._block(
                    TransactionReason.SYNCING, "the device is copying command-line changes into its datastore"
                )
        try:
            await self._editor.lock("running")
        except NetconfRefused as refusal:
            if holder := find_lock_holder(refusal):
                return self._block(
                    TransactionReason.LOCK_HELD, f"session {holder} has locked running: {refusal.message}"
                )
            # Some releases never grant this lock. If one is really held, the device refuses the write.
            self._state.running_locked = False
        if not self._mode.has_candidate:
            return None
        try:
            await self._editor.lock("candidate")
        except NetconfRefused as refusal:
            if holder := find_lock_holder(refusal):
                return self._block(
                    TransactionReason.LOCK_HELD, f"session {holder} has locked the candidate: {refusal.message}"
                )
            message = f"the device refused the lock on the candidate: {refusal.message}"
            return await self._check_candidate() or self._block(TransactionReason.LOCK_HELD, message)
        return None

    async def _check_candidate(self) -> TransactionOutcome | None:
        """A commit takes the whole candidate, so it would publish what someone else left there."""
        if paths := await list_uncommitted(self._state, self._editor):
            message = f"the candidate has uncommitted changes of someone else at {', '.join(paths[:_MAX_PATHS])}"
            return self._block(TransactionReason.CANDIDATE_DIRTY, f"{message}; commit or discard them on the device")
        return None

    def _check_mode(self) -> TransactionOutcome | None:
        if self._mode is TransactionMode.READ_ONLY:
            return self._block(
                TransactionReason.NOT_WRITABLE, "the device offers neither a candidate nor a writable running"
            )
        if self._mode in _MISSING_TIMER and not self._state.options.allow_without_timer:
            reason, offer = _MISSING_TIMER[self._mode]
            return self._block(reason, f"the device offers {offer}, so it cannot undo a change that cuts it off")
        return None

    async def _prepare_and_write(self, prepare: Prepare) -> TransactionOutcome | None:
        state = self._state
        before = await state.read(self._editor)
        change = await await_callback(prepare(RunningConfig(self._mode, before.native)))
        if change is None:
            return state.build_outcome(
                TransactionResult.UNCHANGED, TransactionReason.NO_CHANGE, "nothing to write", running=before.native
            )
        state.is_applied = change.is_applied
        state.begin(
            Attempt(
                mode=self._mode,
                step=TransactionStep.EDITING,
                deadline=state.compute_deadline(),
                persist_id=state.context.new_persist_id() if self._mode is TransactionMode.CONFIRMED_COMMIT else "",
                session_id=self._editor.session.id,
                running_locked=state.running_locked,
                filter_digest=state.filter_digest,
                before_digest=before.digest,
            )
        )
        if change.edit is None:
            state.update(after_digest=before.digest)
            return await self._finish(change, before, None)
        stopped = self._check_mode()
        if stopped is None and self._mode.has_candidate:
            stopped = await self._check_candidate() or await self._edit_candidate(change.edit)
        return stopped or await self._commit(change, change.edit)

    async def _edit_candidate(self, edit: etree._Element) -> TransactionOutcome | None:
        # No separate <validate>: a commit validates, and netconfd silently drops a candidate that it has validated.
        state = self._state
        await state.record(TransactionStep.EDITING)
        try:
            await self._editor.edit("candidate", edit)
        except NetconfRefused as refusal:
            reason, message = self._explain_refusal(refusal, TransactionReason.EDIT_REFUSED)
        else:
            candidate = await state.read(self._editor, "candidate")
            if await state.check_applied(candidate):
                state.update(after_digest=candidate.digest)
                return None
            reason, message = (
                TransactionReason.VERIFICATION_FAILED,
                "the device accepted the edit, but its candidate lacks it",
            )
        await self._editor.discard_changes()
        result = TransactionResult.BLOCKED if reason is TransactionReason.LOCK_HELD else TransactionResult.REJECTED
        return state.build_outcome(result, reason, f"{message}; running is unchanged")

    async def _commit(self, change: PreparedChange, edit: etree._Element) -> TransactionOutcome | None:
        state = self._state
        await state.record(TransactionStep.COMMITTING, deadline=state.compute_deadline())
        try:
            if self._mode.has_rollback_timer:
                timeout_s = state.options.confirm_timeout_s
                await self._editor.commit_confirmed(timeout_s, persist_id=state.attempt.persist_id)
            elif self._mode.has_candidate:
                await self._editor.commit()
            else:
                await self._editor.edit("running", edit)
        except NetconfRefused as refusal:
            reason = TransactionReason.COMMIT_REFUSED if self._mode.has_candidate else TransactionReason.EDIT_REFUSED
            return await self._roll_back(change, *self._explain_refusal(refusal, reason))
        return await self._verify(change)

    async def _verify(self, change: PreparedChange) -> TransactionOutcome | None:
        """Read the change back through a new connection and login, then confirm it in the first session."""
        state, options = self._state, self._state.options
        # The device started its timer between the request and the reply: confirm by the first, wait for the second.
        confirm_by_s = state.context.clock.boot_s() - state.compute_overdue_s() - options.margin_s
        latest_deadline = state.compute_deadline()
        try:
            async with asyncio.timeout(max(confirm_by_s - state.context.clock.boot_s(), options.margin_s)):
                probe = await self._sessions.enter_async_context(state.connect())
                running = await state.read(probe)
        except (GitopsError, TimeoutError) as error:
            why = error.message if isinstance(error, GitopsError) else "timed out"
            return await self._roll_back(
                change, TransactionReason.MANAGEMENT_LOST, f"a new session failed after the change: {why}"
            )
        if running.digest != state.attempt.after_digest and not await state.check_applied(running):
            detail = "the device accepted the change, but running lacks it"
            return await self._roll_back(change, TransactionReason.VERIFICATION_FAILED, detail)
        state.update(after_digest=running.digest)
        if not self._mode.has_rollback_timer:
            return await self._finish(change, running, probe)
        if state.context.clock.boot_s() > confirm_by_s:
            detail = f"the change was not verified within the confirm timeout of {options.confirm_timeout_s} s"
            return await self._roll_back(change, TransactionReason.NOT_CONFIRMED, detail)
        await state.record(TransactionStep.CONFIRMING, deadline=latest_deadline)
        confirmed = await confirm_commit(state, self._editor)
        return None if confirmed is None else await self._finish(change, confirmed, probe)

    async def _roll_back(
        self, change: PreparedChange, cause: TransactionReason, detail: str
    ) -> TransactionOutcome | None:
        state, editor = self._state, self._editor
        # The change may have cut off the store too, and without a timer this session is the only way to undo it.
        with suppress(CallbackError):
            await state.record(
                TransactionStep.ROLLING_BACK, cause=cause, detail=detail, deadline=state.compute_deadline()
            )
        if self._mode.has_candidate:
            # A refused commit leaves the edit in the candidate, where it would block every later commit.
            await editor.discard_changes()
        if self._mode.has_rollback_timer:
            # Also after a refusal: some servers start the timer although the commit failed.
            await cancel_commit(state, editor)
        elif change.reverse_edit is not None and not state.is_old(await state.read(editor)):
            await editor.edit("candidate" if self._mode.has_candidate else "running", change.reverse_edit)
            if self._mode.has_candidate:
                await editor.commit()
        running = await state.read(editor)
        if not state.is_old(running):
            return None
        if self._mode.has_rollback_timer:
            await discard_own_changes(state, editor, running)
        return report_restored(state)

    async def _finish(
        self, change: PreparedChange, running: Snapshot, probe: NetconfEditor | None
    ) -> TransactionOutcome:
        """Unlock, send the CLI blocks, and save."""
        state = self._state
        if change.cli:
            await self._editor.unlock()
            await self._send_cli(change)
        else:
            if state.options.write_startup:
                # From this record on, a recovery knows that the change is confirmed and need not wait for the timer.
                await state.record(TransactionStep.SAVING, deadline=state.compute_deadline())
            with suppress(GitopsError):
                await self._editor.unlock()
        if probe is None or change.cli:
            # Commands that cut the device off must not be saved: a reload then brings it back.
            probe = await self._sessions.enter_async_context(state.connect())
        return await save_and_report(state, probe, running)

    async def _send_cli(self, change: PreparedChange) -> None:
        state = self._state
        for block in change.cli:
            await state.record(TransactionStep.SENDING_CLI, cli_current=block.id, deadline=state.compute_deadline())
            try:
                await self._editor.send_cli(block.content)
            except NetconfRefused as refusal:
                state.update(
                    cause=TransactionReason.CLI_REFUSED, detail=f"the device refused CLI block {block.id}: {refusal}"
                )
                return
            state.update(cli_current="", cli_sent=(*state.attempt.cli_sent, block.id))

    def _explain_refusal(self, refusal: NetconfRefused, reason: TransactionReason) -> tuple[TransactionReason, str]:
        if is_lock_conflict(refusal):
            return TransactionReason.LOCK_HELD, f"the datastore is in use: {refusal.message}"
        self._state.error_paths = tuple(error.path for error in refusal.errors if error.path)
        return reason, f"the device refused the change: {refusal.message}"

    def _block(self, reason: TransactionReason, message: str) -> TransactionOutcome:
        return self._state.build_outcome(TransactionResult.BLOCKED, reason, message)
