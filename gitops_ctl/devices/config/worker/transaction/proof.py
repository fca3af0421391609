"""Proves a change through a new login: that the device can still be managed, has the change, and keeps its neighbors."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from functools import partial
from typing import Final

from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.devices.access.accounts.turns import LoginHeld
from gitops_ctl.devices.access.netconf.client import NetconfRefused
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.transaction.model import ChangeCheck, PreparedChange
from gitops_ctl.devices.config.worker.transaction.retries import CUT_OFF_RETRY_S, Retries
from gitops_ctl.devices.config.worker.transaction.sender import ChangeFailed
from gitops_ctl.devices.config.worker.transaction.state import DatastoreSnapshot, TransactionState, run_callback
from gitops_ctl.devices.config.worker.transaction.steps import find_busy_reason
from gitops_ctl.devices.drivers.base import ConfigSession
from gitops_ctl.devices.drivers.model import Payload

_CHECK_POLL_S: Final = 5.0


class ChangeProver:
    """Verifies a change through new logins: the device is still reachable, has the change, and keeps its neighbors.

    A failed verification raises ChangeFailed. `first` is the session that made the change.

    Attributes:
        session: the newest of the new sessions, which `sessions` closes.
        is_cut_off: the login failed after a change that touches management access.
    """

    def __init__(self, state: TransactionState, first: ConfigSession, sessions: AsyncExitStack) -> None:
        self._state = state
        self._clock = state.context.clock
        self._first = first
        self._sessions = sessions
        self.session: ConfigSession | None = None
        self.is_cut_off = False

    async def log_in(self) -> ConfigSession:
        """Log in to the device anew and return the session; raises GitopsError.

        The session of the last call is closed first, because a device has few.
        """
        await self._sessions.aclose()

        keeper = self._state.context.keeper
        self.session = await self._sessions.enter_async_context(
            self._state.connect(keeper.for_proof if keeper else None)
        )
        return self.session

    async def read_running(
        self, change: PreparedChange, before: Payload | None, confirm_by_s: float
    ) -> DatastoreSnapshot:
        """Log in again after a change, and return the part of the running configuration that the transaction covers.

        A failure is retried for as long as that leaves time for the network check before `confirm_by_s`, and then
        raises ChangeFailed. If the change touches management access in `before`, the whole earlier configuration, it is
        the likely cause, and the tries end after `CUT_OFF_RETRY_S`.
        """
        state = self._state
        state.note("transaction step", step="Verifying")
        settle_s = change.check.settle_s if change.check else 0
        retries = state.plan_retries("log in and read", confirm_by_s - settle_s)

        async def may_cut_access() -> bool:
            return change.may_cut_access is not None and await run_callback(partial(change.may_cut_access, before))

        async def shorten_if_cut_off() -> None:
            self.is_cut_off = await may_cut_access()
            if self.is_cut_off:
                retries.until_s = min(retries.until_s, self._clock.boot_s() + CUT_OFF_RETRY_S)

        login = state.context.endpoint.login
        if login.next is not None and login.turns is not None and await may_cut_access():
            login.turns.expect_password_change()

        read = partial(self._read, state.context.filter)
        payload = await self._run_in_new_session(read, retries, shorten_if_cut_off)
        return await state.take_snapshot(payload)

    async def read_all(self) -> Payload | None:
        """Log in again and return the whole configuration, for a caller that has lost the first session."""
        read = partial(self._read, self._state.driver.select_all())
        return await self._run_in_new_session(read, self._state.plan_retries("log in and read"))

    async def check_network(self, check: ChangeCheck, confirm_by_s: float) -> None:
        """Wait for the network to settle, run `check` in a new session, and raise ChangeFailed unless it passes.

        A failure is retried during the check's grace time, and an unreadable network until shortly before
        `confirm_by_s`. The login is new, because a lost route may carry it too.
        """
        state = self._state
        clock = self._clock

        async def judge(session: ConfigSession) -> tuple[TransactionReason, str] | None:
            grace_end_s = clock.boot_s() + check.grace_s
            while failure := await self._judge(check, session):
                reason, message = failure
                end_s = grace_end_s
                if reason is TransactionReason.NETWORK_UNREADABLE:
                    end_s = max(grace_end_s, confirm_by_s - _CHECK_POLL_S)
                if (left_s := end_s - clock.boot_s()) <= 0:
                    break

                state.note("trying again", action="check the network", cause=message)
                await clock.sleep(min(left_s, _CHECK_POLL_S))
            return failure

        state.note("transaction step", step="Checking")
        await check.wait()
        if failure := await self._run_in_new_session(judge, state.plan_retries("check the network", confirm_by_s)):
            raise ChangeFailed(*failure)

    async def _judge(self, check: ChangeCheck, session: ConfigSession) -> tuple[TransactionReason, str] | None:
        """Run the network check in `session`, and return its failure or None.

        If the network cannot be read there, the session that made the change is tried.
        """
        failure = await check.judge(session)
        reason, _ = failure or (None, "")
        if reason is TransactionReason.NETWORK_UNREADABLE:
            with self._state.suppress(GitopsError, action="check the network in the first session"):
                return await check.judge(self._first)
        return failure

    async def _read(self, subtree: Payload, session: ConfigSession) -> Payload | None:
        """Read the running configuration that `subtree` selects in `session`, a new one, waiting while it is busy.

        A device may answer only the session that has committed, and tell the others that it is locked. That answer
        proves the new login too, so the read is then made in the session that made the change.
        """

        async def read() -> Payload | None:
            try:
                return await session.read("running", subtree)
            except NetconfRefused as refusal:
                if find_busy_reason(self._state, refusal) is TransactionReason.LOCK_HELD:
                    with self._state.suppress(GitopsError, action="read in the first session"):
                        return await self._first.read("running", subtree)
                raise

        return await self._state.wait_while_busy(read)

    async def _run_in_new_session[T](
        self,
        run: Callable[[ConfigSession], Awaitable[T]],
        retries: Retries,
        on_first_failure: Callable[[], Awaitable[None]] | None = None,
    ) -> T:
        """Log in and call `run`, again and again while `retries` allows it; raises ChangeFailed."""
        while True:
            try:
                session = await self._log_in_by(retries.until_s)
                return await run(session)
            except GitopsError as error:
                if on_first_failure is not None:
                    await on_first_failure()
                    on_first_failure = None
                if not await retries.wait(error):
                    detail = f"a new session failed after the change: {error.message}"
                    raise ChangeFailed(self._find_cause(error), detail) from None

    def _find_cause(self, error: GitopsError) -> TransactionReason:
        if isinstance(error, NetconfRefused) and (busy := find_busy_reason(self._state, error)):
            return busy
        # A login that was not sent says nothing against the change, so that is sent again later.
        if isinstance(error, LoginHeld) and not error.is_rejected_here and not self.is_cut_off:
            return TransactionReason.INTERRUPTED
        return TransactionReason.MANAGEMENT_LOST

    async def _log_in_by(self, until_s: float) -> ConfigSession:
        try:
            async with asyncio.timeout(max(until_s - self._clock.boot_s(), self._state.options.margin_s)):
                return await self.log_in()
        except TimeoutError:
            raise Unavailable("timed out") from None
