"""The writes that all checks share: taking locks, committing under the rollback timer, and restoring the device.

Three rules keep a selftest safe beside other users of a device:

- It writes only with the worker's locks and a clean candidate, so it never commits someone else's edit.
- It cancels only with its own token, and sends a plain commit only where no one else's commit can be pending.
- It removes only a loopback that has its marker, and discards only that or what it has just sent.
"""

import secrets
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.netconf.client import NetconfRefused, UnusableResponse
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.transaction.events import TransactionEvents
from gitops_ctl.devices.config.worker.transaction.model import (
    Attempt,
    Prepare,
    TransactionOptions,
    TransactionOutcome,
    TransactionResult,
)
from gitops_ctl.devices.config.worker.transaction.run import recover_transaction, run_transaction
from gitops_ctl.devices.config.worker.transaction.state import TransactionContext, TransactionState
from gitops_ctl.devices.config.worker.transaction.steps import (
    DeviceBusy,
    await_sync,
    lock_device,
    require_clean_candidate,
)
from gitops_ctl.devices.drivers.base import ConfigSession
from gitops_ctl.devices.drivers.model import Payload, TransactionMode
from gitops_ctl.devices.drivers.selftest import SelftestGuide
from gitops_ctl.devices.selftest import model
from gitops_ctl.devices.selftest.device import DeviceUnderTest
from gitops_ctl.devices.selftest.loopback import ScratchLoopback, find_marked, list_lines
from gitops_ctl.devices.selftest.model import SelftestVerdict

_WORKER: Final = TransactionOptions()


@dataclass(frozen=True, slots=True)
class SelftestTimers:
    """The timers of a selftest, in seconds. `timer_s` and `margin_s` default to those of the worker.

    Attributes:
        margin_s: how late the device may be, and how long a selftest waits for someone else.
        short_timer_s: the timer that is left to run out. IOS-XR takes no shorter one.
        table_timer_s: the timer of `--tables`, under which the device also has to synchronize.
    """

    timer_s: int = _WORKER.confirm_timeout_s
    margin_s: float = _WORKER.margin_s
    short_timer_s: int = 30
    table_timer_s: int = 300
    poll_s: float = 2.0


@dataclass(frozen=True, slots=True)
class PendingTrial:
    """A confirmed commit that may be pending. Its timer ends at `deadline_s` at the latest."""

    token: str
    deadline_s: float


class TrialWriter(TransactionEvents):
    """Makes a selftest's trial writes to one device, and tracks what it may have left there in order to remove it.

    Attributes:
        found: the whole configuration at the first lock, without the leftovers of an earlier run.
        running_locked: the device granted the last lock on running.
        slowest_commit_s: None until a commit was answered.
        removed, kept: the leftovers that were removed; those that were not, each with the reason.
    """

    def __init__(
        self, device: DeviceUnderTest, guide: SelftestGuide, loopback: ScratchLoopback, timers: SelftestTimers
    ) -> None:
        self.device = device
        self.guide = guide
        self.loopback = loopback
        self.timers = timers
        self.found: Payload | None = None
        self.running_locked = False
        self.slowest_commit_s: float | None = None
        self.removed: list[str] = []
        self.kept: dict[str, str] = {}
        self._pending: PendingTrial | None = None
        self._own_candidate: Payload | None = None

    # Locks and commits

    async def lock(self, session: ConfigSession) -> Payload:
        """Take the datastore locks as the worker does, and return the whole running configuration.

        Raises DeviceBusy if someone else holds a lock, has a commit pending, or has changed the candidate.
        """
        state = self._build_state()
        await lock_device(state, session)
        if not state.running_locked:
            await self._require_no_pending_commit(session)
        self.running_locked = state.running_locked
        everything = await self.read_all(session)
        if session.mode.has_candidate:
            await require_clean_candidate(state, session, everything)
        return everything

    async def _require_no_pending_commit(self, session: ConfigSession) -> None:
        """Retry a refused lock on running, and raise DeviceBusy unless the device never grants that lock.

        A pending confirmed commit makes a device refuse the lock too (RFC 6241, 7.5).
        """
        try:
            await session.lock("running")
        except NetconfRefused as refusal:
            if self.running_locked or any(error.tag == "in-use" for error in refusal.errors):
                message = f"running is in use, perhaps for a confirmed commit: {refusal.message}"
                raise DeviceBusy(TransactionReason.LOCK_HELD, message) from None
        else:
            raise DeviceBusy(TransactionReason.LOCK_HELD, "running was in use for a moment")

    @asynccontextmanager
    async def open_locked(self) -> AsyncIterator[ConfigSession]:
        """Yield a session that holds the locks. Raise DeviceBusy if the test loopback's number is now in use."""
        async with self.device.connect() as session:
            if self.loopback.list_mentions(await self.lock(session)):
                raise DeviceBusy(TransactionReason.LOCK_HELD, f"someone else now uses {self.loopback.name}")
            yield session

    async def commit(
        self, session: ConfigSession, edit: Payload, timer_s: int, *, follows: bool = False, has_marker: bool = True
    ) -> float:
        """Send an edit as a confirmed commit. Return the earliest `boot_s` time at which its timer ends.

        `follows` adds it to our pending commit. Without `has_marker`, the edit has no marked loopback, so the candidate
        is saved to recognize it later as ours.
        """
        clock = self.device.clock
        has_token = session.mode is TransactionMode.CONFIRMED_COMMIT
        token = self._pending.token if follows and self._pending else secrets.token_hex() if has_token else ""
        self.device.mask.remember(token)
        try:
            await session.edit("candidate", edit)
            if not has_marker:
                self._own_candidate = await session.read("candidate", self.device.driver.select_all())
            started_s = clock.boot_s()
            self._pending = PendingTrial(token, started_s + timer_s)
            await session.commit_confirmed(timer_s, persist_id=token, follows=follows)
        except NetconfRefused as refusal:
            # Some servers start the timer although they refuse. A busy one may run someone else's: send it no cancel.
            if not follows and self.device.driver.is_busy_refusal(refusal):
                self._pending = None
            with self.device.allow_refusal("discard-changes"):
                await session.discard_changes()
            raise
        self._pending = PendingTrial(token, clock.boot_s() + timer_s)
        self.slowest_commit_s = max(self.slowest_commit_s or 0.0, clock.boot_s() - started_s)
        return started_s + timer_s

    async def cancel(self, session: ConfigSession) -> None:
        """Release the locks, and cancel our pending commit if it has a token. Raises NetconfRefused."""
        await session.unlock()
        if self._pending is not None and self._pending.token:
            await session.cancel_commit(persist_id=self._pending.token)
            self._pending = PendingTrial("", self._pending.deadline_s)

    async def run_transaction(self, prepare: Prepare) -> TransactionOutcome:
        """Run the worker's transaction on the loopback, and its recovery until that ends."""
        context = self._build_state().context
        clock = self.device.clock
        outcome = await run_transaction(context, prepare)
        while outcome.result is TransactionResult.PENDING and outcome.attempt and outcome.check_at:
            await clock.sleep((outcome.check_at - clock.wall()).total_seconds())
            outcome = await recover_transaction(context, outcome.attempt)
        if outcome.result is TransactionResult.APPLIED:
            self._pending = self._pending and PendingTrial("", self._pending.deadline_s)
        return outcome

    async def store_step(self, attempt: Attempt) -> None:
        clock = self.device.clock
        left_s = (attempt.deadline - clock.wall()).total_seconds()
        self._pending = PendingTrial(attempt.persist_id, clock.boot_s() + left_s)

    def list_secrets(self) -> Iterable[str]:
        return self.device.mask.values

    def _build_state(self) -> TransactionState:
        device = self.device
        timers = self.timers

        # The opt-in for a device without a timer was checked before the first write.
        options = TransactionOptions(timers.timer_s, timers.margin_s, allow_without_timer=True)
        context = TransactionContext(
            driver=device.driver,
            client=device.client,
            endpoint=device.endpoint,
            filter=self.loopback.filter,
            events=self,
            clock=device.clock,
            digest_key=secrets.token_bytes(32),
            options=options,
        )
        return TransactionState(context)

    # Reads

    async def read_all(self, session: ConfigSession) -> Payload:
        """Read the whole running configuration; raise UnusableResponse if the reply is empty.

        An empty reply would look as if the loopback were gone, and its number free.
        """
        if (everything := await self.device.read_all(session)) is None:
            raise UnusableResponse("the device showed an empty configuration", subject=self.device.endpoint.name)
        return everything

    async def read_synchronized(self) -> Payload:
        """Read the whole configuration once the device has copied into its datastore what it runs."""
        async with self.device.connect() as session:
            state = self._build_state()
            await await_sync(state, session)
            await session.start_sync()
            await self.device.clock.sleep(self.timers.poll_s)
            await await_sync(state, session)
            return await self.read_all(session)

    async def read_loopback(self, session: ConfigSession) -> Payload | None:
        return await session.read("running", self.loopback.filter)

    async def is_gone(self, session: ConfigSession) -> bool:
        return not self.loopback.is_in(await self.read_loopback(session))

    def compute_timer_left_s(self) -> float:
        """Return the seconds until the rollback timer of our last commit would end, or 0 if none is tracked.

        A transaction may have extended the timer.
        """
        return self._pending.deadline_s - self.device.clock.boot_s() if self._pending else 0.0

    async def wait_until(self, condition: Callable[[], Awaitable[bool]], end_s: float) -> bool:
        """Poll until `condition` is met. Return False if it is not by `end_s`, a `boot_s` time."""
        while not await condition():
            if self.device.clock.boot_s() >= end_s:
                return False
            await self.device.clock.sleep(self.timers.poll_s)
        return True

    # Restoring the device

    async def clear(self) -> Payload:
        """Cancel our pending commit, remove the selftest's loopbacks, and return the resulting configuration.

        A loopback that seems to be in use is kept. The first result is stored as `found`.

        Raises:
            DeviceBusy: someone else has changed the candidate, or has the device for longer than a selftest waits.
        """
        device = self.device
        timers = self.timers
        async with device.connect() as session:
            with self.device.allow_refusal("cancel-commit"):
                await self.cancel(session)
            started_s = device.clock.boot_s()
            end_s = max(started_s, self._pending.deadline_s if self._pending else 0.0) + timers.margin_s
            if self.found is None and any(find_marked(device, self.guide, await self.read_all(session))):
                end_s += timers.timer_s  # the timer of a killed run may still be running
            while True:
                try:
                    everything = await self._clear_locked(session)
                    break
                except DeviceBusy as busy:
                    await session.unlock()
                    if busy.reason is TransactionReason.CANDIDATE_DIRTY or device.clock.boot_s() >= end_s:
                        raise
                    device.progress.update(f"waiting for the device: {busy}")
                    if self._pending is None:
                        device.report.add(model.AVAILABLE, SelftestVerdict.DIFFERS, f"it had to be waited for: {busy}")
                await device.clock.sleep(timers.poll_s)
            await session.unlock()
        self._pending = None
        self.found = everything if self.found is None else self.found
        return everything

    async def _clear_locked(self, session: ConfigSession) -> Payload:
        try:
            everything = await self.lock(session)
        except DeviceBusy as busy:
            if busy.reason is not TransactionReason.CANDIDATE_DIRTY or not await self._discard_own_changes(session):
                raise
            await session.unlock()
            everything = await self.lock(session)
        for loopback in list(find_marked(self.device, self.guide, everything)):
            is_of_this_run = self.found is not None and loopback.name == self.loopback.name
            if use := loopback.find_use(everything, is_of_this_run=is_of_this_run):
                self.kept[loopback.name] = use
                continue
            await self._remove(session, loopback)
            await session.unlock()
            await await_sync(self._build_state(), session)
            everything = await self.lock(session)
            if loopback.is_in(everything):
                raise Refused(f"the device accepted the removal of {loopback.name}, and still has it")
            self.removed += [] if is_of_this_run else [loopback.name]
        return everything

    async def _discard_own_changes(self, session: ConfigSession) -> bool:
        """Discard the candidate and return True, if it holds only our own edit.

        Some servers, Clixon among them, keep that edit after a rollback.
        """
        driver = self.device.driver
        running = await self.read_all(session)
        candidate = await session.read("candidate", driver.select_all())
        is_as_sent = self._own_candidate is not None and not driver.list_differences(self._own_candidate, candidate)
        if not is_as_sent and not self._differ_only_in_marked(running, candidate):
            return False
        with self.device.allow_refusal("discard-changes"):
            await session.discard_changes()
        return True

    def _differ_only_in_marked(self, *sides: Payload | None) -> bool:
        device = self.device
        marked = [loopback for side in sides for loopback in find_marked(device, self.guide, side)]
        if not marked or any(
            item.find_use(side, is_of_this_run=True) for side in sides for item in marked if item.is_in(side)
        ):
            return False
        # The lines are compared as lists, because the order of an ACL is content too.
        running, candidate = (
            [line for line in list_lines(device, side) if not any(item.owns_line(line) for item in marked)]
            for side in sides
        )
        return running == candidate

    async def _remove(self, session: ConfigSession, loopback: ScratchLoopback) -> None:
        """Remove a loopback in this one session, so that it works also where the worker's transaction does not."""
        edit = loopback.build_removal()
        mode = session.mode
        try:
            if mode.has_rollback_timer and not self.running_locked:
                # Without that lock, a plain commit could confirm the pending commit of someone else.
                await self.commit(session, edit, self.timers.timer_s)
                assert self._pending is not None
                await session.commit(persist_id=self._pending.token)
            else:
                await session.edit("candidate" if mode.has_candidate else "running", edit)
                if mode.has_candidate:
                    await session.commit()
        except NetconfRefused as refusal:
            if mode.has_candidate:
                with self.device.allow_refusal("discard-changes"):
                    await session.discard_changes()
            message = f"the device refused to remove {loopback.name}: {refusal.message}"
            raise DeviceBusy(TransactionReason.LOCK_HELD, message) from None
