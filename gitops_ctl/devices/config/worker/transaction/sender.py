"""Sends the edits of one change to a device, under one rollback timer if it has one, and takes them back."""

import math
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.transaction.model import PreparedChange, TransactionStep
from gitops_ctl.devices.config.worker.transaction.state import DatastoreSnapshot, TransactionState, run_callback
from gitops_ctl.devices.config.worker.transaction.steps import (
    DeviceBusy,
    await_sync,
    cancel_commit,
    discard_own_changes,
    find_busy_reason,
    lock_device,
    require_clean_candidate,
    sync_datastore,
)
from gitops_ctl.devices.drivers.base import ConfigSession
from gitops_ctl.devices.drivers.model import DeviceSyncState, Payload

_SLOW_COMMIT_S: Final = 30.0
MAX_EXTENSION_S: Final = 540
"""The most by which the rollback timer is extended, because the mutation Lease must outlast it."""
_GENERAL_TAGS: Final = ("operation-failed", "invalid-value", "access-denied")
"""Error tags that do not blame the change: devices also use them for trouble of their own, or of their AAA servers."""
_MIN_REVERSAL_S: Final = 10
"""With less time on the rollback timer, no further stage is taken back under it."""
_MAX_REVERSALS: Final = 3
"""The most reverse edits in one rollback. A reverse edit has side effects too, which the next one mends."""


class ChangeFailed(Exception):
    """The change was refused or failed a check, so it has to be rolled back. `cause` says why."""

    def __init__(self, cause: TransactionReason, detail: str) -> None:
        super().__init__(detail)
        self.cause = cause


class EditSender:
    """Sends the edits of one change to a device, and undoes them, in the session that holds the locks.

    Attributes:
        before: the whole configuration before the change.
        is_touched: a request that changes running was sent.
        is_verified: the candidate showed the whole change, and `after_digest` of the attempt is its digest.
    """

    def __init__(
        self, state: TransactionState, session: ConfigSession, change: PreparedChange, before: Payload | None
    ) -> None:
        self._state = state
        self._session = session
        self._change = change
        self._mode = state.attempt.mode
        self.before = before
        self.is_touched = False
        self.is_verified = False
        self._stages: list[Payload | None] = []
        self._writes = 0
        self._took_s = 0.0
        self._is_pending = False
        self._is_confirmed = False
        self._may_have_run = False
        self._timer_end_s = math.inf
        self._earliest_timer_end_s = math.inf
        self._refusal: NetconfRefused | None = None

    def note_confirmed(self) -> None:
        self._is_pending = False
        self._is_confirmed = True

    async def send(self, edit: Payload) -> None:
        """Bring an edit into the running configuration, and then each later stage of it; raises ChangeFailed.

        Commands that the device refuses are moved to a later stage, if another order may help.
        """
        stage: Payload | None = edit
        while stage is not None:
            if self._mode.has_candidate:
                await self._edit_candidate(stage)
                refusal = await self._change_running(self._commit)
            else:
                refusal = await self._change_running(partial(self._session.edit, "running", stage))

            await self._require_not_rolled_back()
            if refusal is None:
                stage = await self._prepare_next_stage()
            else:
                stage = await self._postpone(refusal)

    async def _require_not_rolled_back(self) -> None:
        """Raise ChangeFailed if the device has answered only after its timer ended, and is as before.

        A change that cuts the path holds the reply back, until the rollback opens the path again.
        """
        state = self._state
        is_late = self._is_pending and state.context.clock.boot_s() >= self._earliest_timer_end_s
        if is_late and state.is_old(await state.read(self._session)):
            detail = "the device did not answer after the commit, until its timer had rolled the change back"
            raise ChangeFailed(TransactionReason.MANAGEMENT_LOST, detail)

    async def _prepare_next_stage(self) -> Payload | None:
        """Return the stage after the one that running has just taken, or None, and keep the way back open for it."""
        stage = None
        if self._change.steps is not None:
            stage = await run_callback(self._change.steps.take_stage)

        if self._is_pending and self._took_s > _SLOW_COMMIT_S:
            await self._restart_timer(has_next_stage=stage is not None)

        # Reverse edits take the stages back one by one, where the device's own rollback cannot.
        if stage is not None and (self._change.is_undone_in_stages or not self._mode.has_rollback_timer):
            self._stages.append(await self._state.read_all(self._session))
        return stage

    async def _change_running(self, send: Callable[[], Awaitable[None]]) -> NetconfRefused | None:
        """Store the step `Committing`, and send the commit or the edit of running. Return the refusal, if any."""
        state = self._state
        clock = state.context.clock
        await state.record(TransactionStep.COMMITTING, deadline=state.compute_deadline())
        self.is_touched = True

        started_s = clock.boot_s()
        try:
            if self._writes:
                await state.wait_while_busy(send)
            else:
                await send()  # the first write gives up its locks instead, which the sync may be waiting for
        except NetconfRefused as refusal:
            # A device may find out that it lacks a resource, such as TCAM, only by applying the change and reverting it.
            is_exhausted = any(error.tag == "resource-denied" and not error.session_id for error in refusal.errors)
            self._may_have_run |= is_exhausted and not state.driver.is_sync_refusal(refusal)
            return refusal

        self._writes += 1
        self._took_s = clock.boot_s() - started_s
        return None

    async def _restart_timer(self, *, has_next_stage: bool) -> None:
        """Start the timer anew after a slow commit, because it is not known when the device started it.

        If another stage follows, the timer is extended too, because that one may be as slow.
        """
        state = self._state
        if has_next_stage:
            extension_s = 2 * round(self._took_s) + state.attempt.check_s
            state.timer_s = state.options.confirm_timeout_s + min(extension_s, MAX_EXTENSION_S)

        await state.record(TransactionStep.COMMITTING, deadline=state.compute_deadline())
        with state.suppress(NetconfRefused, action="restart the timer"):
            await self._commit()

    async def _commit(self) -> None:
        if not self._mode.has_rollback_timer:
            await self._session.commit()
            return

        timeout_s = self._state.timer_s
        persist_id = self._state.attempt.persist_id
        sent_s = self._state.context.clock.boot_s()
        await self._session.commit_confirmed(timeout_s, persist_id=persist_id, follows=self._is_pending)
        self._is_pending = True
        self._earliest_timer_end_s = sent_s + timeout_s
        self._timer_end_s = self._state.context.clock.boot_s() + timeout_s

    async def _edit_candidate(self, edit: Payload) -> None:
        """Send an edit to the candidate, and read it back; raises ChangeFailed."""
        # No separate <validate>: a commit validates, and netconfd silently drops a candidate that it has validated.
        state = self._state
        step = TransactionStep.COMMITTING if self.is_touched else TransactionStep.EDITING
        await state.record(step, after_digest="")

        send = partial(self._session.edit, "candidate", edit)
        try:
            if self._writes:
                await state.wait_while_busy(send)
            else:
                await send()
        except NetconfRefused as refusal:
            raise await self._explain(refusal, TransactionReason.EDIT_REFUSED) from None

        candidate = await state.read(self._session, "candidate")
        self.is_verified = await state.check_applied(candidate)
        if self.is_verified:
            state.update(after_digest=candidate.digest)
        elif self._change.steps is None:
            detail = "the device accepted the edit, but its candidate lacks it"
            raise ChangeFailed(TransactionReason.VERIFICATION_FAILED, detail)

    async def _postpone(self, refusal: NetconfRefused) -> Payload:
        """Return a refused edit without the refused commands, which are then sent later.

        Raises ChangeFailed if another order cannot help.
        """
        steps = self._change.steps
        commands = [text for error in refusal.errors for text in error.bad_commands]
        smaller = None
        if steps is not None and commands:
            smaller = await run_callback(partial(steps.postpone, commands))

        if smaller is None:
            reason = TransactionReason.COMMIT_REFUSED if self._mode.has_candidate else TransactionReason.EDIT_REFUSED
            raise await self._explain(refusal, reason)

        self._refusal = self._refusal or refusal
        self._state.note("sending the change in another order", cause=refusal.message)
        if self._mode.has_candidate:
            await self._session.discard_changes()
        return smaller

    async def _explain(self, refusal: NetconfRefused, reason: TransactionReason) -> ChangeFailed:
        """Return the ChangeFailed for a device's refusal, with `reason`, or with another if the device is only busy.

        The change is then not at fault. Otherwise the error's paths are noted for the outcome.
        """
        busy = find_busy_reason(self._state, refusal)
        if busy is None and not any(error.path or error.bad_commands for error in refusal.errors):
            with self._state.suppress(NetconfRefused, action="ask whether the device syncs"):
                if await self._session.read_sync_state() is DeviceSyncState.BUSY:
                    busy = TransactionReason.SYNCING
        if busy is not None:
            return ChangeFailed(busy, f"the datastore is in use: {refusal.message}")

        # The first refusal is that of the change itself; a later one may be due to how it was split.
        refusal = self._refusal or refusal
        self._state.error_paths = tuple(error.path for error in refusal.errors if error.path)
        self._state.is_unexplained = all(
            error.tag in _GENERAL_TAGS and not error.path and not error.bad_commands for error in refusal.errors
        )
        return ChangeFailed(reason, f"the device refused the change: {refusal.message}")

    async def discard_uncommitted(self) -> None:
        """Discard an edit that never reached running. The end of the session does so too, by RFC 6241."""
        if self._mode.has_candidate and not self.is_touched:
            with self._state.suppress(GitopsError, action="discard the edit"):
                await self._session.discard_changes()

    async def undo(self) -> DatastoreSnapshot:
        """Take back what was sent, and return running as it is after the device's sync.

        With a rollback timer, the commit is cancelled. Without one, reverse edits take the stages back, the last one
        first. Further reverse edits then mend what neither has restored.
        """
        state = self._state
        session = self._session
        state.is_never_live = not (self._writes or self._may_have_run) and state.is_old(await state.read(session))

        if self._mode.has_candidate:
            # A refused commit leaves the edit in the candidate, where it would block every later commit.
            await state.wait_while_busy(session.discard_changes)

        if self._mode.has_rollback_timer:
            await self._reverse_under_timer()
            # Also after a refusal: some servers start the timer although the commit failed.
            await cancel_commit(state, session)
        else:
            for target in (*reversed(self._stages), self.before):
                await self._reverse(target)

        running = await self._read_synced()
        if not self._is_covered_by_timer():
            running = await self._reverse_remainder(running)

        if self._mode.has_rollback_timer and state.is_old(running):
            await discard_own_changes(state, session, running)
        return running

    async def _reverse_under_timer(self) -> None:
        """Take back the stages of a pending commit that the device cannot cancel at once. Its timer keeps its end."""
        state = self._state
        if not (self._change.is_undone_in_stages and self._is_pending) or self._is_confirmed:
            return

        try:
            for target in (*reversed(self._stages), self.before):
                left_s = int(self._timer_end_s - state.context.clock.boot_s())
                if left_s < _MIN_REVERSAL_S:
                    break
                commit = partial(
                    self._session.commit_confirmed, left_s, persist_id=state.attempt.persist_id, follows=True
                )
                await self._reverse(target, commit=commit)
        except NetconfRefused as refusal:
            state.note_suppressed("take a stage back", refusal)
            await state.wait_while_busy(self._session.discard_changes)

    def _is_covered_by_timer(self) -> bool:
        """Return True if the device's own rollback takes back all that was written."""
        # A timer covers neither what was confirmed before nor, on some servers, what preceded a follow-up commit.
        # And netconfd keeps a change for good if its timer ends while we hold the locks.
        is_timed = self._is_pending and self._state.context.clock.boot_s() < self._timer_end_s
        return self._mode.has_rollback_timer and self._writes <= 1 and (is_timed or not self._writes)

    async def _reverse_remainder(self, running: DatastoreSnapshot) -> DatastoreSnapshot:
        """Send reverse edits while `running` is not as before the change, up to a limit. Return the last read."""
        state = self._state
        for _ in range(_MAX_REVERSALS - 1):
            if state.is_old(running):
                break
            with state.suppress(DeviceBusy, action="send the reverse edit"):
                await self.lock_again()
                await self._reverse(self.before, within=running)
            running = await self._read_synced()
        return running

    async def lock_again(self) -> None:
        """Lock the device again for another write, retrying while it is busy and time is left; raises DeviceBusy."""
        state = self._state
        session = self._session
        retries = state.plan_retries("lock")
        while True:
            try:
                await lock_device(state, session)
                if self._mode.has_candidate:
                    await require_clean_candidate(state, session, await state.read_all(session))
            except DeviceBusy as busy:
                await session.unlock()  # the device's sync may be waiting for that
                if not await retries.wait(busy):
                    raise
            else:
                return

    async def _read_synced(self) -> DatastoreSnapshot:
        await self._session.unlock()
        if self._state.attempt.needs_sync and not self._state.is_never_live:
            await sync_datastore(self._state, self._session)
        await await_sync(self._state, self._session)
        return await self._state.read(self._session)

    async def _reverse(
        self,
        target: Payload | None,
        within: DatastoreSnapshot | None = None,
        commit: Callable[[], Awaitable[None]] | None = None,
    ) -> None:
        """Send an edit that takes the running configuration back to `target`, a whole earlier one.

        If `within`, a filtered read, is given or running is not locked, others may have written too. Then only the
        filtered part is restored, to its state before the change. `commit` replaces the plain commit.
        """
        state = self._state
        build = self._change.build_reverse
        if build is None:
            return

        if within is None and state.running_locked:
            now = await state.read_all(self._session)
        else:
            target = state.before_payload
            now = (within or await state.read(self._session)).payload

        if (edit := await run_callback(partial(build, target, now))) is not None:
            datastore: Final = "candidate" if self._mode.has_candidate else "running"
            await state.wait_while_busy(partial(self._session.edit, datastore, state.driver.drop_unreadable(edit)))
            if self._mode.has_candidate:
                await state.wait_while_busy(commit or self._session.commit)
