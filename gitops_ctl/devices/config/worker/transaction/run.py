"""One configuration transaction on one device: lock, write, prove and confirm.

Three things can go wrong with a write: it cuts off the access to the device, a reply is lost, or the worker dies between
two requests. The steps of `_Transaction.apply_change` make each of them end in the old or the new configuration:

1. Lock, read, and let the caller plan from that read. A plan from an earlier read could overwrite someone's change.
2. Write with a confirmed commit, which the device undoes by itself when its timer ends. A device without a timer is
   written only with an opt-in, and the session that is still open takes the change back.
3. Log in again and read the change back. The first session proves nothing: it survives a change of passwords or ACLs.
4. Wait out the timers of the device's neighbors, and check that it has lost none. In a `group`, wait for the others.
5. Confirm, and send the CLI blocks. Startup is not touched, so a reload is still a way back.

An `Attempt` is stored before each request that changes the device. After an interruption it tells which request may have
been sent, and its digests tell the old configuration from the new one. `recovery` then reads the device and decides,
because to send the request again could apply it twice, or confirm a change that nobody has proved.

From the commit on, a login, a read or a lock that fails is tried again while the timer has time. The first session is
kept alive while it waits. If it ends all the same, `recovery` confirms or cancels from a new one.

Trouble with the device is returned as a `TransactionOutcome`. Errors of the caller's callbacks propagate, and leave the
device as a killed process would.
"""

from contextlib import AsyncExitStack
from datetime import datetime
from functools import partial
from secrets import token_hex
from typing import Final, NamedTuple

from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSessionFactory, SshEndpoint
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.transaction.group import reach_stage
from gitops_ctl.devices.config.worker.transaction.model import (
    AppliedCheck,
    Attempt,
    ChangeCheck,
    GroupStage,
    Prepare,
    PreparedChange,
    RunningConfig,
    TransactionOutcome,
    TransactionResult,
    TransactionStep,
    WriteVerdict,
)
from gitops_ctl.devices.config.worker.transaction.proof import ChangeProver
from gitops_ctl.devices.config.worker.transaction.recovery import recover_attempt
from gitops_ctl.devices.config.worker.transaction.sender import MAX_EXTENSION_S, ChangeFailed, EditSender
from gitops_ctl.devices.config.worker.transaction.state import (
    CallbackError,
    DatastoreSnapshot,
    TransactionContext,
    TransactionState,
    await_callback,
    run_callback,
)
from gitops_ctl.devices.config.worker.transaction.steps import (
    RETRIED_CAUSES,
    DeviceBusy,
    await_sync,
    confirm_commit,
    lock_device,
    record_confirmed,
    report_applied,
    report_restored,
    require_clean_candidate,
    sync_before_verifying,
)
from gitops_ctl.devices.drivers.base import CliSession, ConfigDriver, ConfigSession, is_read_current
from gitops_ctl.devices.drivers.model import Payload, TransactionMode

_SLOW_READ_S: Final = 10.0
_MISSING_TIMER: Final = {
    TransactionMode.CANDIDATE_WITHOUT_TIMER: (
        TransactionReason.NO_CONFIRMED_COMMIT,
        "a candidate datastore but no confirmed commit",
    ),
    TransactionMode.WRITABLE_RUNNING: (TransactionReason.NO_CANDIDATE, "no candidate datastore"),
}


class _LockedRead(NamedTuple):
    """Running before the change: the transaction's part, all of it, and the time of one read."""

    filtered: DatastoreSnapshot
    whole: Payload | None
    took_s: float


class _Proof(NamedTuple):
    """What a new login showed after an edit.

    Attributes:
        resend: what the device has dropped.
        confirm_by_s: the latest time to send the confirm.
        latest_deadline: the latest time at which the device's rollback timer can end.
    """

    running: DatastoreSnapshot
    resend: Payload | None
    confirm_by_s: float
    latest_deadline: datetime


class _EndedEarly(Exception):
    """A step has ended the transaction with this outcome, and no rollback is to be sent."""

    def __init__(self, outcome: TransactionOutcome) -> None:
        super().__init__(outcome.message)
        self.outcome = outcome


def compute_extension_s(check: ChangeCheck | None, read_s: float) -> int:
    """Return the seconds to add to the rollback timer: for the network check, and for slow reads.

    `read_s` is how long the reads took before the change. Above ten seconds, twice that is added, up to a limit.
    """
    check_s = check.settle_s + check.grace_s if check else 0
    if read_s <= _SLOW_READ_S:
        return check_s
    return max(check_s, min(check_s + 2 * round(read_s), MAX_EXTENSION_S))


async def read_running(
    driver: ConfigDriver, client: NetconfSessionFactory, endpoint: SshEndpoint, subtree: Payload
) -> RunningConfig:
    """Read the filtered running configuration in one request, without a lock. Raises GitopsError."""
    async with driver.connect(client, endpoint) as session:
        payload = await session.read("running", subtree)
        return RunningConfig(session.mode, payload, session.platform, await session.read_release(payload))


async def run_transaction(context: TransactionContext, prepare: Prepare) -> TransactionOutcome:
    """Lock the device, let `prepare` plan from a read, write and verify that change, and return the outcome.

    Trouble with the device is part of the outcome. An error of a callback is raised.
    """
    state = TransactionState(context)
    try:
        outcome = await _apply_in_first_session(state, prepare)
        if outcome is None:
            outcome = await recover_attempt(state)
        return _note_outcome(state, outcome)
    except CallbackError as wrapper:
        error = wrapper.error
    raise error


async def recover_transaction(
    context: TransactionContext, attempt: Attempt, is_applied: AppliedCheck | None = None
) -> TransactionOutcome:
    """Finish an interrupted transaction from its stored record, `attempt`, and return the outcome.

    If the context has the attempt's filter, the digests in the record tell the old configuration from the new one.
    `is_applied` recognizes the new one also where the device rewrote it; a commit that is not recognized is cancelled.
    """
    state = TransactionState(context, attempt, is_applied)
    try:
        return _note_outcome(state, await recover_attempt(state))
    except CallbackError as wrapper:
        error = wrapper.error
    raise error


def _note_outcome(state: TransactionState, outcome: TransactionOutcome) -> TransactionOutcome:
    state.note("transaction ended", result=outcome.result.value, reason=outcome.reason.value, cause=outcome.message)
    return outcome


async def _apply_in_first_session(state: TransactionState, prepare: Prepare) -> TransactionOutcome | None:
    """Open a session, apply the change in it, and unlock. Return None if a recovery has to find the outcome."""
    keeper = state.context.keeper
    state.note("transaction step", step="Locking")

    try:
        async with state.connect(keeper.for_locks if keeper else None) as session, AsyncExitStack() as probes:
            transaction = _Transaction(state, session, ChangeProver(state, session, probes))
            try:
                outcome = await transaction.apply_change(prepare)
            except DeviceBusy as busy:
                outcome = state.build_outcome(TransactionResult.BLOCKED, busy.reason, str(busy))
            except _EndedEarly as end:
                outcome = end.outcome

            # Closing the session releases the locks too, so a failure here does not change the outcome.
            with state.suppress(GitopsError, action="unlock"):
                await session.unlock()
            return outcome
    except GitopsError as error:
        return _report_failed_session(state, error)


def _report_failed_session(state: TransactionState, error: GitopsError) -> TransactionOutcome | None:
    """Return the outcome `Blocked` if the session failed before its first step, and None if one may have been sent."""
    if state.is_recorded:
        state.note("first session failed", cause=error.message)
        return None
    if isinstance(error, NetconfRefused):
        return state.build_outcome(TransactionResult.BLOCKED, TransactionReason.READ_FAILED, error.message)
    return state.build_outcome(TransactionResult.BLOCKED, TransactionReason.UNREACHABLE, error.message)


class _Transaction:
    """Locks, writes, verifies and confirms one change, from the session that holds the device's locks.

    A method that returns None instead of an outcome leaves the rest to a recovery in a new session.
    """

    def __init__(self, state: TransactionState, session: ConfigSession, prover: ChangeProver) -> None:
        self._state = state
        self._session = session
        self._prover = prover
        self._mode = session.mode
        state.mode = session.mode

    async def apply_change(self, prepare: Prepare) -> TransactionOutcome | None:
        """Take the device through the five steps, and roll the change back if it is refused or fails a check.

        Returns None if the result is unknown. The caller then recovers it by reading the device.
        """
        state = self._state

        # 1. Lock, read, and let the caller plan from that read.
        await lock_device(state, self._session)
        before = await self._read_under_lock()
        change = await self._plan_change(prepare, before.filtered)
        self._begin_attempt(change, before)

        if change.edit is None:  # CLI blocks at most
            state.update(after_digest=before.filtered.digest)
            await self._unlock(change)
            return await self._finish(change, before.filtered)

        sender = await self._prepare_for_edit(change, before)
        sent_at = state.context.clock.wall()
        edit: Payload | None = change.edit
        try:
            # A device may drop a part of an edit, at the commit or after the confirm. That part is the next edit.
            while edit is not None:
                # 2. Write, under the device's rollback timer if it has one.
                self._mark_unchecked(change)
                await sender.send(edit)

                # 3. Log in again and read the change back.
                proof = await self._prove_with_new_login(sender, change)
                if proof.resend is not None:
                    edit = proof.resend
                    continue

                # 4. Check that the device has lost no neighbor, and wait for the others of a group.
                await self._check_network_and_group(change, proof)

                # 5. Confirm, see that the device keeps the change, and send the CLI blocks.
                if not await self._confirm(sender, proof):
                    return None
                await self._unlock(change)
                running = await self._read_after_sync(change, proof)
                edit = await self._prepare_resend(sender, change, proof, running)

            state.update(after_digest=running.digest)
            return await self._finish(change, running)
        except ChangeFailed as failure:
            outcome = await self._roll_back(sender, failure)
            if outcome is not None:
                self._excuse_rejected_logins(sent_at)
            return outcome
        except CallbackError:
            await sender.discard_uncommitted()
            raise

    async def _read_under_lock(self) -> _LockedRead:
        """Read all of running for the caller, and the transaction's part unless the caller's earlier read is current."""
        state = self._state
        context = state.context

        context.events.note_read_start()
        started_s = context.clock.boot_s()
        whole = await state.read_all(self._session)
        took_s = context.clock.boot_s() - started_s
        await context.events.note_locked_read(self._session, whole)

        earlier = context.planned_from
        if earlier is not None and is_read_current(state.driver, earlier.payload, context.filter, whole=whole):
            return _LockedRead(await state.take_snapshot(earlier.payload), whole, took_s)

        started_s = context.clock.boot_s()
        filtered = await state.read(self._session)
        return _LockedRead(filtered, whole, context.clock.boot_s() - started_s)

    async def _plan_change(self, prepare: Prepare, before: DatastoreSnapshot) -> PreparedChange:
        """Return the caller's change. End the transaction if there is none, or if the driver cannot send it."""
        state = self._state
        change = await await_callback(prepare(RunningConfig(self._mode, before.payload)))

        if change is None:
            unchanged = state.build_outcome(
                TransactionResult.UNCHANGED, TransactionReason.NO_CHANGE, "nothing to write", running=before.payload
            )
            raise _EndedEarly(unchanged)
        if change.cli and not isinstance(self._session, CliSession):
            raise self._build_blocked(TransactionReason.NOT_WRITABLE, "the device's driver sends no CLI blocks")
        return change

    def _begin_attempt(self, change: PreparedChange, before: _LockedRead) -> None:
        """Create the record of the write in memory. Raises GitopsError if the account has no login to spare."""
        state = self._state
        if (turns := state.context.endpoint.login.turns) is not None:
            turns.require_try_left()  # the change could not be proved without a new login

        persist_id = ""
        if self._mode is TransactionMode.CONFIRMED_COMMIT:
            persist_id = token_hex()

        state.is_applied = change.is_applied
        state.before_payload = before.filtered.payload
        state.begin(
            Attempt(
                mode=self._mode,
                step=TransactionStep.EDITING,
                deadline=state.compute_deadline(),
                persist_id=persist_id,
                session_id=self._session.id,
                running_locked=state.running_locked,
                filter_digest=state.filter_digest,
                before_digest=before.filtered.digest,
                check_s=compute_extension_s(change.check, before.took_s + change.check_read_s),
                needs_sync=change.needs_sync,
            )
        )

    async def _prepare_for_edit(self, change: PreparedChange, before: _LockedRead) -> EditSender:
        """Return the sender of the edit, once the mode is allowed, the candidate is clean and the group is ready."""
        state = self._state
        self._require_writable_mode()

        if self._mode.has_candidate:
            await require_clean_candidate(state, self._session, before.whole)

        if state.options.is_in_group:
            async with state.keep_alive(self._session):
                problem = await reach_stage(state, GroupStage.READY)
            if problem:
                raise self._build_blocked(TransactionReason.GROUP_INCOMPLETE, f"{problem}; running is unchanged")

        return EditSender(state, self._session, change, before.whole)

    def _require_writable_mode(self) -> None:
        """End the transaction if the device cannot be written, or has no timer and no opt-in."""
        if self._mode is TransactionMode.READ_ONLY:
            message = "the device offers neither a candidate nor a writable running"
            raise self._build_blocked(TransactionReason.NOT_WRITABLE, message)

        if self._mode in _MISSING_TIMER and not self._state.options.allow_without_timer:
            reason, offer = _MISSING_TIMER[self._mode]
            raise self._build_blocked(reason, f"the device offers {offer}, so it cannot undo a change that cuts it off")

    def _mark_unchecked(self, change: PreparedChange) -> None:
        """Keep a recovery from confirming the next edit, if that needs a check of the network or of the group first."""
        awaits_group = self._state.attempt.group_stage is GroupStage.READY
        self._state.update(unchecked=change.check is not None or awaits_group)

    async def _prove_with_new_login(self, sender: EditSender, change: PreparedChange) -> _Proof:
        """Read the edit that was just sent through a new login. Raises ChangeFailed if it has to be rolled back."""
        state = self._state

        # The device started its timer between the request and the reply: confirm by the first, wait for the second.
        confirm_by_s = state.compute_confirm_by_s()
        latest_deadline = state.compute_deadline()

        async with state.keep_alive(self._session):
            running = await self._prover.read_running(change, sender.before, confirm_by_s)

        verdict = WriteVerdict()
        if not sender.is_verified or running.digest != state.attempt.after_digest:
            verdict = await self._review(sender, change, running, is_locked=state.running_locked)
        if verdict.failure:
            raise ChangeFailed(TransactionReason.VERIFICATION_FAILED, verdict.failure)

        if verdict.resend is None:
            state.update(after_digest=running.digest)
        return _Proof(running, verdict.resend, confirm_by_s, latest_deadline)

    async def _check_network_and_group(self, change: PreparedChange, proof: _Proof) -> None:
        """Check the network once all of the group have written, and wait for their checks; raises ChangeFailed."""
        async with self._state.keep_alive(self._session):
            await self._await_group(GroupStage.WRITTEN)

            if change.check is not None:
                await self._prover.check_network(change.check, proof.confirm_by_s)
            self._state.update(unchecked=False)

            await self._await_group(GroupStage.CHECKED)

    async def _confirm(self, sender: EditSender, proof: _Proof) -> bool:
        """Stop the rollback timer, if any. Return False if the device refuses; raise ChangeFailed if it is too late."""
        state = self._state
        if not self._mode.has_rollback_timer:
            return True

        if state.context.clock.boot_s() > proof.confirm_by_s:
            detail = f"the change was not verified within the confirm timeout of {state.timer_s} s"
            raise ChangeFailed(TransactionReason.NOT_CONFIRMED, detail)

        is_confirmed = await confirm_commit(state, self._session, deadline=proof.latest_deadline)
        sender.note_confirmed()
        return is_confirmed

    async def _read_after_sync(self, change: PreparedChange, proof: _Proof) -> DatastoreSnapshot:
        """Wait until the unlocked device has synchronized its datastore, and read running."""
        state = self._state
        if state.attempt.needs_sync:
            await sync_before_verifying(state, self._session)
        elif state.options.force_sync:
            with state.suppress(NetconfRefused, action="start a sync"):
                await self._session.start_sync()

        is_synced = await await_sync(state, self._session)
        if is_synced and state.options.shares_last_read and not change.cli:
            whole = await state.read_all(self._session)
            if is_read_current(state.driver, proof.running.payload, state.context.filter, whole=whole):
                state.context.events.note_synced_read(whole)
                return proof.running
        return await state.read(self._session)

    async def _prepare_resend(
        self, sender: EditSender, change: PreparedChange, proof: _Proof, running: DatastoreSnapshot
    ) -> Payload | None:
        """Return what the device has dropped since the proof, and lock it again for that. None if nothing is to be sent.

        The transaction ends if the change has failed and running is as before, or if the device stays busy.
        """
        state = self._state
        if running.digest == proof.running.digest:
            return None

        verdict = await self._review(sender, change, running, is_locked=False)
        if verdict.failure and state.is_old(running):
            state.update(cause=TransactionReason.VERIFICATION_FAILED, detail=verdict.failure)
            raise _EndedEarly(report_restored(state))
        if verdict.resend is None:
            return None

        try:
            await sender.lock_again()
        except DeviceBusy as busy:
            message = f"the device dropped a part of the change, which is sent again: {busy}"
            raise self._build_blocked(busy.reason, message) from None
        return verdict.resend

    async def _await_group(self, stage: GroupStage) -> None:
        """Wait until the other devices of the group reach `stage`; raises ChangeFailed if they do not.

        It does nothing without a group, or for an edit that is sent again.
        """
        if self._state.attempt.group_stage == stage - 1 and (problem := await reach_stage(self._state, stage)):
            raise ChangeFailed(TransactionReason.GROUP_FAILED, problem)

    async def _review(
        self, sender: EditSender, change: PreparedChange, running: DatastoreSnapshot, *, is_locked: bool
    ) -> WriteVerdict:
        """Decide from a read after a write whether to accept the change, resend a part of it, or roll it back.

        If the read lacks a part of the change, `change.steps` decides from the whole configuration. Without those, it
        fails.
        """
        if await self._state.check_applied(running):
            return WriteVerdict()
        if change.steps is None:
            return WriteVerdict(failure="the device accepted the change, but running lacks it")

        try:
            everything = await self._state.read_all(self._session)
        except TransientError as error:
            self._state.note_suppressed("read in the first session", error)
            everything = await self._prover.read_all()
            is_locked = False
        return await run_callback(partial(change.steps.review, sender.before, everything, is_locked=is_locked))

    async def _roll_back(self, sender: EditSender, failure: ChangeFailed) -> TransactionOutcome | None:
        """Take a failed change back. Return None if running is not as before, which leaves the rest to a recovery."""
        state = self._state
        if not sender.is_touched:
            with state.suppress(NetconfRefused, action="discard the edit"):  # the unlock discards too
                await self._session.discard_changes()
            result = TransactionResult.BLOCKED if failure.cause in RETRIED_CAUSES else TransactionResult.REJECTED
            return state.build_outcome(result, failure.cause, f"{failure}; running is unchanged")

        # The change may have cut off the store too, and without a timer this session is the only way to undo it.
        with state.suppress(CallbackError, action="record the rollback"):
            await state.record(
                TransactionStep.ROLLING_BACK,
                cause=state.find_cause(failure.cause),
                detail=str(failure),
                deadline=state.compute_deadline(),
            )

        running = await sender.undo()
        if not state.is_old(running):
            return None
        return report_restored(state)

    def _excuse_rejected_logins(self, sent_at: datetime) -> None:
        """Do not count rejected logins against the account if the change that was taken back has caused them."""
        turns = self._state.context.endpoint.login.turns
        if self._prover.is_cut_off and turns is not None:
            turns.excuse_rejections(sent_at.timestamp())

    async def _unlock(self, change: PreparedChange) -> None:
        if not change.cli:
            await record_confirmed(self._state)
        await self._session.unlock()

    async def _finish(self, change: PreparedChange, running: DatastoreSnapshot) -> TransactionOutcome:
        """Send the change's CLI blocks, and return the outcome."""
        if change.cli:
            await self._send_cli(change)
            await self._prover.log_in()  # commands that cut the device off do not count as applied
        return await report_applied(self._state, running)

    async def _send_cli(self, change: PreparedChange) -> None:
        """Send the CLI blocks in order, each after its record. Stop at the first that the device refuses."""
        state = self._state
        for block in change.cli:
            assert isinstance(self._session, CliSession)
            await state.record(TransactionStep.SENDING_CLI, cli_current=block.id, deadline=state.compute_deadline())
            try:
                await self._session.send_cli(block.content)
            except NetconfRefused as refusal:
                state.update(
                    cause=TransactionReason.CLI_REFUSED, detail=f"the device refused CLI block {block.id}: {refusal}"
                )
                return
            state.update(cli_current="", cli_sent=(*state.attempt.cli_sent, block.id))

    def _build_blocked(self, reason: TransactionReason, message: str) -> _EndedEarly:
        return _EndedEarly(self._state.build_outcome(TransactionResult.BLOCKED, reason, message))
