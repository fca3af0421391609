"""The checks of `--write`: each assumption of the worker's transaction, on one loopback.

The checks under the timer come first, one request at a time, so that a result names the request. Only then does the
worker's own transaction make the loopback permanent. `TrialWriter.clear` runs between the checks.
"""

from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, suppress
from dataclasses import replace
from functools import partial
from typing import Final

from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.access.timeouts import run_with_timeout
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.change_steps import PlanSteps
from gitops_ctl.devices.config.worker.transaction.model import (
    ChangeCheck,
    PreparedChange,
    RunningConfig,
    TransactionOutcome,
    TransactionResult,
)
from gitops_ctl.devices.config.worker.transaction.state import SYNC_POLL_S, SYNC_POLLS
from gitops_ctl.devices.config.worker.transaction.steps import DeviceBusy
from gitops_ctl.devices.drivers.base import ChangeSession, ConfigSession, HealthSession
from gitops_ctl.devices.drivers.model import DeviceSyncState, Payload, TransactionMode
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.model import Assumption, SelftestVerdict
from gitops_ctl.devices.selftest.trials import TrialWriter
from gitops_ctl.devices.yang.tree import DesiredConfig

_BUSY_TRIES: Final = 3
_SLOW_COMMIT_S: Final = 30.0


class _SessionDropped(Exception):
    """Ends a session without `close-session`, as a killed worker does."""


class _FailingCheck:
    """A network check that always fails, so that the worker undoes its change."""

    settle_s = grace_s = 0

    async def wait(self) -> None:
        """Return at once, because this check needs no time to settle."""

    async def judge(self, _session: object) -> tuple[TransactionReason, str]:
        return TransactionReason.NETWORK_DEGRADED, "the selftest asked for the undo"


class WriteChecks:
    """Tries locks, confirmed commits, rollback and the worker's transaction on one device, with a test loopback.

    A check that raises fails the assumption that it was trying.
    """

    def __init__(self, writer: TrialWriter) -> None:
        self._writer = writer
        self._device = writer.device
        self._loopback = writer.loopback
        self._timers = writer.timers
        self._report = writer.device.report
        self._clock = writer.device.clock
        self._current = model.AVAILABLE
        self._lateness_s = 0.0

    async def run(self) -> None:
        """Run every write check that the device's transaction mode allows, and add the results to the report.

        The caller must restore the device afterwards, whatever happened.
        """
        try:
            self._begin(model.AVAILABLE)
            await self._writer.clear()
            if self._report.get_verdict(model.AVAILABLE) is SelftestVerdict.NOT_TRIED:
                self._report.add(model.AVAILABLE, SelftestVerdict.HOLDS)
            await self._try(self._check_locks)
            if not self._device.mode.has_rollback_timer:
                self._report.skip(model.TIMER_CHECKS, "the device has no rollback timer")
                await self._try(self._check_closed_session)
            elif not await self._check_timer():
                self._report.skip_after(model.WRITES, model.COMMIT)
                return
            await self._check_permanent_change()
        except (DeviceBusy, GitopsError) as error:
            failed = model.AVAILABLE if isinstance(error, DeviceBusy) else self._current
            self._report.add(
                failed, SelftestVerdict.FAILS, error.message if isinstance(error, GitopsError) else str(error)
            )
            self._report.skip_after(model.WRITES, failed)

    @property
    def _is_locked_out(self) -> bool:
        """True if the selftest found that a second session cannot read the change while our commit is pending.

        The device then only looks busy.
        """
        return self._report.get_verdict(model.READ_UNDER_TIMER) in (SelftestVerdict.DIFFERS, SelftestVerdict.FAILS)

    def _begin(self, assumption: Assumption) -> None:
        self._current = assumption
        position = model.WRITES.index(assumption)
        self._device.progress.update(f"trying {assumption.id}", done=position + 1, total=len(model.WRITES))

    def _conclude(self, verdict: SelftestVerdict = SelftestVerdict.HOLDS, seen: str = "") -> None:
        self._report.add(self._current, verdict, seen)

    async def _try(self, check: Callable[[], Awaitable[None]], *, clears: bool = True) -> None:
        """Run a check, and record an error as its failure. If the device is busy, try up to three times, then raise.

        With `clears`, our pending commit and the test loopback are removed after each try.
        """
        for tries_left in reversed(range(_BUSY_TRIES)):
            busy = None
            try:
                await check()
            except DeviceBusy as error:
                busy = error
            except GitopsError as error:
                if isinstance(error, NetconfRefused) and self._device.driver.is_busy_refusal(error):
                    busy = DeviceBusy(TransactionReason.LOCK_HELD, error.message)
                else:
                    self._conclude(SelftestVerdict.FAILS, error.message)
            if busy is None:
                break
            if not tries_left:
                raise busy
            self._report.add(model.AVAILABLE, SelftestVerdict.DIFFERS, f"{self._current.id} had to be repeated: {busy}")
            await self._clock.sleep(self._timers.margin_s / 2)
            if clears:
                await self._writer.clear()
        if clears:
            await self._writer.clear()

    async def _check_locks(self) -> None:
        self._begin(model.LOCKS)
        async with self._writer.open_locked():
            if self._writer.running_locked:
                self._conclude()
            else:
                self._conclude(SelftestVerdict.DIFFERS, "it refuses the lock on running, and names no holder")
            self._begin(model.LOCK_EXCLUSIVE)
            if not self._writer.running_locked and not self._device.mode.has_candidate:
                self._conclude(SelftestVerdict.NOT_TRIED, "it grants no lock")
                return
            async with self._device.connect() as other:
                try:
                    await other.lock("candidate" if other.mode.has_candidate else "running")
                except NetconfRefused:
                    self._conclude()
                else:
                    self._conclude(SelftestVerdict.DIFFERS, "a second session got the same lock")

    # Under the timer

    async def _check_timer(self) -> bool:
        """Run the checks of the rollback timer. Return False if the device takes no confirmed commit."""
        await self._try(self._check_commit_and_cancel)
        if (took_s := self._writer.slowest_commit_s) is not None:
            verdict = SelftestVerdict.DIFFERS if took_s > _SLOW_COMMIT_S else SelftestVerdict.HOLDS
            self._report.add(model.COMMIT_TIME, verdict, f"{took_s:.1f} s")
        if self._report.get_verdict(model.COMMIT) is not SelftestVerdict.HOLDS:
            return False
        if not self._writer.guide.takes_follow_ups:
            self._report.skip((model.FOLLOW_UP,), "the driver sends each change as one commit")
        elif self._report.get_verdict(model.CANCEL) is not SelftestVerdict.HOLDS:
            self._report.skip((model.FOLLOW_UP,), "it needs a cancel that works")
        else:
            await self._try(self._check_follow_up)
        await self._try(self._check_closed_session)
        await self._try(partial(self._check_expiry, model.EXPIRY_LOCKED))
        if self._report.get_verdict(model.EXPIRY) is SelftestVerdict.NOT_TRIED:
            await self._try(partial(self._check_expiry, model.EXPIRY))
        return True

    async def _commit(
        self, session: ConfigSession, desired: DesiredConfig, timer_s: int, *, follows: bool = False
    ) -> float:
        """Commit `desired` under the rollback timer, and return the earliest `boot_s` time at which the timer ends.

        Raise Refused if a read-back lacks the change. `follows` adds it to our pending commit.
        """
        plan = self._device.plan(desired, await self._writer.read_loopback(session))
        deadline_s = await self._writer.commit(
            session, self._device.driver.build_edit(plan.edit), timer_s, follows=follows
        )
        if not self._loopback.shows(desired, await self._writer.read_loopback(session)):
            late = f"; its timer of {timer_s} s ended during the commit" if self._clock.boot_s() >= deadline_s else ""
            raise Refused(f"the device accepted the commit, but running lacks it{late}")
        return deadline_s

    async def _check_commit_and_cancel(self) -> None:
        self._begin(model.COMMIT)
        async with self._writer.open_locked() as session:
            deadline_s = await self._commit(session, self._loopback.created, self._timers.timer_s)
            self._conclude()
            await self._check_second_login()
            self._begin(model.CANCEL)
            if self._device.mode is TransactionMode.SESSION_BOUND_COMMIT:
                self._conclude(SelftestVerdict.NOT_TRIED, "confirmed commit 1.0 has no cancel")
            elif self._clock.boot_s() + self._timers.margin_s >= deadline_s:
                self._conclude(SelftestVerdict.NOT_TRIED, "the steps before it used up the timer")
            elif await self._cancel(session):
                self._conclude()
            else:
                self._conclude(SelftestVerdict.FAILS, "the device accepted the cancel, and kept the change")

    async def _cancel(self, session: ConfigSession) -> bool:
        await self._writer.cancel(session)
        return await self._wait_until_gone(session, self._timers.margin_s / 2)

    async def _wait_until_gone(self, session: ConfigSession, seconds: float) -> bool:
        return await self._writer.wait_until(partial(self._writer.is_gone, session), self._clock.boot_s() + seconds)

    async def _check_second_login(self) -> None:
        self._begin(model.LOGIN_UNDER_TIMER)
        try:
            async with self._device.connect() as other:
                self._conclude()
                self._begin(model.READ_UNDER_TIMER)
                if self._loopback.shows(self._loopback.created, await self._writer.read_loopback(other)):
                    self._conclude()
                else:
                    self._conclude(SelftestVerdict.FAILS, "the second session does not see the change")
                self._begin(model.STATE_UNDER_TIMER)
                await self._check_state(other)
        except GitopsError as error:
            is_refused_read = isinstance(error, NetconfRefused) and self._current is model.READ_UNDER_TIMER
            self._conclude(SelftestVerdict.DIFFERS if is_refused_read else SelftestVerdict.FAILS, error.message)
            self._report.skip_after((model.READ_UNDER_TIMER, model.STATE_UNDER_TIMER), self._current)

    async def _check_state(self, session: ConfigSession) -> None:
        is_readable = self._report.get_verdict(model.HEALTH) in (SelftestVerdict.HOLDS, SelftestVerdict.DIFFERS)
        if not isinstance(session, HealthSession) or not is_readable:
            self._conclude(SelftestVerdict.NOT_TRIED, model.HEALTH.skip_reason)
            return
        known = self._report.results[model.HEALTH.id].items
        gaps = [gap for gap in (await session.read_health(())).gaps if gap not in known]
        self._conclude(SelftestVerdict.FAILS if gaps else SelftestVerdict.HOLDS, gaps[0] if gaps else "")

    async def _check_follow_up(self) -> None:
        self._begin(model.FOLLOW_UP)
        async with self._writer.open_locked() as session:
            await self._commit(session, self._loopback.created, self._timers.timer_s)
            try:
                await self._commit(session, self._loopback.changed, self._timers.timer_s, follows=True)
            except NetconfRefused as refusal:
                self._conclude(SelftestVerdict.FAILS, f"it refuses a second commit under the timer: {refusal.message}")
                return
            if await self._cancel(session):
                self._conclude()
            else:
                self._conclude(
                    SelftestVerdict.DIFFERS, "the cancel left a part, which the worker has to reverse itself"
                )

    async def _check_closed_session(self) -> None:
        """Check that a dropped session's pending commit can be ended, and that its locks are released.

        A second session takes over, as a restarted worker does.
        """
        self._begin(model.CLOSED_SESSION)
        mode = self._device.mode
        with suppress(_SessionDropped):
            async with self._writer.open_locked() as session:
                if mode.has_rollback_timer:
                    await self._commit(session, self._loopback.created, self._timers.timer_s)
                raise _SessionDropped
        await self._clock.sleep(self._timers.poll_s)
        async with self._device.connect() as session:
            if (
                mode is TransactionMode.CONFIRMED_COMMIT
                and not self._is_locked_out
                and await self._writer.is_gone(session)
            ):
                self._conclude(SelftestVerdict.DIFFERS, "the commit ended with its session, although it had `persist`")
            elif mode is TransactionMode.CONFIRMED_COMMIT and not await self._retry(partial(self._cancel, session)):
                self._conclude(SelftestVerdict.DIFFERS, "another session could not cancel the commit")
            elif not await self._wait_until_gone(session, self._timers.margin_s):
                self._conclude(SelftestVerdict.DIFFERS, "the commit outlived its session")
            elif not await self._retry(partial(self._is_unlocked, session)):
                self._conclude(SelftestVerdict.FAILS, "the locks outlived their session")
            else:
                self._conclude()

    async def _retry(self, attempt: Callable[[], Awaitable[bool]]) -> bool:
        """Repeat `attempt` while it is refused or returns False. Return False if it has not worked within the margin.

        A device takes a moment to notice that another session is gone.
        """

        async def has_worked() -> bool:
            with self._device.allow_refusal("take over from a closed session"):
                return await attempt()
            return False

        return await self._writer.wait_until(has_worked, self._clock.boot_s() + self._timers.margin_s)

    async def _is_unlocked(self, session: ConfigSession) -> bool:
        try:
            await self._writer.lock(session)
        except DeviceBusy as busy:
            return busy.reason is not TransactionReason.LOCK_HELD
        finally:
            await session.unlock()
        return True

    async def _check_expiry(self, assumption: Assumption) -> None:
        """Check that an unconfirmed commit is rolled back when its timer ends.

        For EXPIRY_LOCKED the locks stay held, as on a device that was cut off and did not notice the end of a session.
        """
        self._begin(assumption)
        timers = self._timers
        took_s = self._writer.slowest_commit_s or 0.0
        timer_s = max(timers.short_timer_s, round(3 * took_s))
        async with self._writer.open_locked() as session:
            deadline_s = await self._commit(session, self._loopback.created, timer_s)
            if assumption is not model.EXPIRY_LOCKED:
                await session.unlock()
            if not await self._wait_until_gone(session, timer_s + timers.margin_s):
                self._conclude(SelftestVerdict.FAILS, f"a timer of {timer_s} s did not roll back")
                return
            late_s = self._clock.boot_s() - deadline_s
            self._lateness_s = max(late_s, 0.0)
            verdict = SelftestVerdict.FAILS if late_s < -timers.poll_s else SelftestVerdict.HOLDS
            seen = f"a timer of {timer_s} s rolled back after {timer_s + late_s:.0f} s"
            self._conclude(verdict, seen)
            self._report.add(model.EXPIRY, verdict, seen)

    # With the worker's transaction

    async def _check_permanent_change(self) -> None:
        await self._try(self._check_transaction, clears=False)
        if self._report.get_verdict(model.TRANSACTION) is not SelftestVerdict.HOLDS:
            self._report.skip_after(model.WRITES, model.TRANSACTION)
            return
        if self._device.mode.has_rollback_timer:
            await self._try(self._check_confirm, clears=False)
            if self._report.get_verdict(model.CONFIRM) is not SelftestVerdict.HOLDS:
                self._report.skip_after(model.WRITES, model.CONFIRM)
                return
        await self._try(self._check_undo, clears=False)
        await self._try(self._check_sync, clears=False)
        await self._try(self._check_notification, clears=False)

    async def _write(self, desired: DesiredConfig, check: ChangeCheck | None = None) -> TransactionOutcome:
        def is_ours(config: Payload | None) -> bool:
            is_new = desired is self._loopback.created
            return not self._loopback.is_in(config) if is_new else self._loopback.shows(self._loopback.created, config)

        async def prepare(running: RunningConfig) -> PreparedChange | None:
            if not is_ours(running.payload):
                return None
            plan = self._device.plan(desired, running.payload)
            return replace(PlanSteps(self._device.driver, plan, self._device.profile).prepare(), check=check)

        outcome = await self._writer.run_transaction(prepare)
        if outcome.result is TransactionResult.UNCHANGED:
            raise DeviceBusy(TransactionReason.LOCK_HELD, f"someone else has changed {self._loopback.name}")
        if outcome.result is TransactionResult.BLOCKED and not self._is_locked_out:
            raise DeviceBusy(outcome.reason, outcome.message)
        return outcome

    async def _check_transaction(self) -> None:
        self._begin(model.TRANSACTION)
        outcome = await self._write(self._loopback.created)
        if outcome.result is TransactionResult.APPLIED and self._loopback.shows(
            self._loopback.created, outcome.running
        ):
            self._conclude()
        else:
            self._conclude(SelftestVerdict.FAILS, f"{outcome.result}, {outcome.reason}: {outcome.message}")

    async def _check_confirm(self) -> None:
        """Check that a confirmed change is still there after its timer would have ended.

        Meanwhile, check that an idle session survives the wait, as it must in a network check.
        """
        self._begin(model.CONFIRM)
        wait_s = max(self._timers.timer_s, self._writer.compute_timer_left_s()) + self._lateness_s + self._timers.poll_s
        async with self._device.connect() as idle:
            await self._writer.read_loopback(idle)
            self._device.progress.update(f"waiting {wait_s:.0f} s, until the timer would have ended")
            await self._clock.sleep(wait_s)
            try:
                await self._writer.read_loopback(idle)
                self._report.add(model.IDLE_SESSION, SelftestVerdict.HOLDS, f"for {wait_s:.0f} s")
            except GitopsError as error:
                self._report.add(model.IDLE_SESSION, SelftestVerdict.DIFFERS, f"after {wait_s:.0f} s: {error.message}")
        async with self._device.connect() as session:
            if await self._writer.is_gone(session):
                self._conclude(SelftestVerdict.FAILS, "the device accepted the confirm, and still rolled back")
            else:
                self._conclude()

    async def _check_undo(self) -> None:
        self._begin(model.UNDO)
        outcome = await self._write(self._loopback.changed, _FailingCheck())
        if (outcome.result, outcome.reason) == (TransactionResult.ROLLED_BACK, TransactionReason.NETWORK_DEGRADED):
            self._conclude()
        else:
            self._conclude(SelftestVerdict.FAILS, f"{outcome.result}, {outcome.reason}: {outcome.message}")

    async def _check_sync(self) -> None:
        self._begin(model.SYNC)
        if not self._device.has_sync:
            self._conclude(SelftestVerdict.NOT_TRIED, "the device offers no sync")
            return
        async with self._device.connect() as session:
            started_s = self._clock.boot_s()
            await session.start_sync()
            await self._clock.sleep(self._timers.poll_s)

            async def is_done() -> bool:
                return await session.read_sync_state() is DeviceSyncState.DONE

            if not await self._writer.wait_until(is_done, started_s + SYNC_POLLS * SYNC_POLL_S):
                self._conclude(SelftestVerdict.FAILS, f"it has not ended after {SYNC_POLLS * SYNC_POLL_S:.0f} s")
            elif not self._loopback.shows(self._loopback.created, await self._writer.read_loopback(session)):
                self._conclude(SelftestVerdict.FAILS, "afterwards the loopback is not as it was written")
            else:
                self._conclude(seen=f"within {self._clock.boot_s() - started_s:.0f} s")

    async def _check_notification(self) -> None:
        """Check that the device sends a change notification when the loopback is removed."""
        self._begin(model.NOTIFICATION)
        async with AsyncExitStack() as stack:
            session = await stack.enter_async_context(self._device.connect())
            try:
                if not isinstance(session, ChangeSession) or not await session.subscribe():
                    self._conclude(SelftestVerdict.NOT_TRIED, "the device offers none, so the history polls")
                    return
            except NetconfRefused as refusal:
                self._conclude(SelftestVerdict.DIFFERS, f"it refused the subscription: {refusal.message}")
                return
            await self._writer.clear()
            try:
                await run_with_timeout(session.wait_for_change(), seconds=self._timers.margin_s, clock=self._clock)
            except TimeoutError:
                self._conclude(SelftestVerdict.DIFFERS, f"none came within {self._timers.margin_s:g} s of a change")
            else:
                self._conclude()
