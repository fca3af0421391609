"""The device that a transaction runs on, and the state that its first run and its recovery share."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import partial
from typing import Final, Unpack

import msgspec
import structlog

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSessionFactory, SshEndpoint
from gitops_ctl.devices.access.netconf.editor import Datastore
from gitops_ctl.devices.access.netconf.kept_session import SessionKeeper
from gitops_ctl.devices.access.netconf.reply import UnusableResponse
from gitops_ctl.devices.access.suppression import describe_cause
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.short_work import run_by_size
from gitops_ctl.devices.config.worker.transaction.events import TransactionEvents
from gitops_ctl.devices.config.worker.transaction.model import (
    AppliedCheck,
    Attempt,
    AttemptChanges,
    RunningConfig,
    TransactionOptions,
    TransactionOutcome,
    TransactionResult,
    TransactionStep,
)
from gitops_ctl.devices.config.worker.transaction.retries import Retries
from gitops_ctl.devices.drivers.base import ConfigDriver, ConfigSession, KeepaliveSession
from gitops_ctl.devices.drivers.model import Payload, TransactionMode

log = structlog.get_logger(__name__)


RETRY_S: Final = 10.0
SYNC_POLL_S: Final = 2.0
SYNC_POLLS: Final = 60
KEEPALIVE_S: Final = 25.0
"""The time between two keepalives. Twice this is below one minute, the shortest idle timeout of IOS XR."""
BUSY_POLLS: Final = 300
_CALLBACK_TIMEOUT_S: Final = 120.0
_MAX_DETAIL: Final = 1000


@dataclass(frozen=True, slots=True, kw_only=True)
class TransactionContext:
    """The device and the dependencies of a transaction and of its recovery."""

    driver: ConfigDriver
    client: NetconfSessionFactory
    endpoint: SshEndpoint
    filter: Payload
    """Covers everything the edit touches."""
    events: TransactionEvents
    clock: Clock
    digest_key: bytes = field(repr=False)
    """Keys the digests in the record, so that they reveal no weak secret. Must survive a restart."""
    options: TransactionOptions = field(default_factory=TransactionOptions)
    keeper: SessionKeeper | None = None
    """Shares the sessions of a first run with the reads before and after it. A recovery always logs in."""
    planned_from: RunningConfig | None = None
    """An earlier read with `filter`. It is not repeated if the whole read under the lock shows that it is current."""


class CallbackError(Exception):
    """Carries an error of the caller's callback past the handlers for errors of the device."""

    def __init__(self, error: Exception) -> None:
        super().__init__(error.message if isinstance(error, GitopsError) else type(error).__name__)
        self.error = error


async def await_callback[T](call: Awaitable[T]) -> T:
    """Await a callback of the transaction's caller, for at most two minutes, because the device is locked meanwhile.

    Any error or timeout is raised as CallbackError.
    """
    try:
        async with asyncio.timeout(_CALLBACK_TIMEOUT_S):
            return await call
    except Exception as error:
        raise CallbackError(error) from error


async def run_callback[T](call: Callable[[], T]) -> T:
    """Run a callback of the transaction's caller in a thread. Any error or timeout is raised as CallbackError."""
    return await await_callback(asyncio.to_thread(call))


async def _wait_for(event: asyncio.Event, limit_s: float) -> bool:
    try:
        async with asyncio.timeout(limit_s):
            return await event.wait()
    except TimeoutError:
        return False


@dataclass(frozen=True, slots=True)
class DatastoreSnapshot:
    """A filtered read of a datastore."""

    payload: Payload | None = field(repr=False)
    digest: str
    size_bytes: int


class TransactionState:
    """The state of one device transaction: keeps its write-ahead record, reads the device, and builds outcomes.

    It tells by the record's digests whether a read shows the old or the new configuration.
    """

    def __init__(
        self, context: TransactionContext, attempt: Attempt | None = None, is_applied: AppliedCheck | None = None
    ) -> None:
        self.context = context
        self.driver = context.driver
        self.options = context.options
        self.is_applied = is_applied
        self.mode: TransactionMode | None = None
        self.running_locked = True
        self.error_paths: tuple[str, ...] = ()
        self.is_unexplained = False
        self.is_never_live = False
        self.before_payload: Payload | None = None
        """The filtered configuration before the change. It is not stored, so a recovery lacks it."""
        self.filter_digest = self.driver.compute_digest(context.filter, context.digest_key)
        self.is_recorded = attempt is not None
        self.timer_s = self.options.confirm_timeout_s
        self._attempt: Attempt | None = None
        self._has_waited = False
        self._digests: dict[str, str] = {}

        if attempt is not None:
            self.mode = attempt.mode
            self.running_locked = attempt.running_locked
            self.begin(attempt)

    @property
    def attempt(self) -> Attempt:
        assert self._attempt is not None
        return self._attempt

    @property
    def is_comparable(self) -> bool:
        """True if reads can be compared with the recorded digests, because the filter and the key are unchanged."""
        return self.attempt.filter_digest == self.filter_digest

    @property
    def is_changed(self) -> bool:
        """True once a request that changes running may have been sent."""
        return self._attempt is not None and self._attempt.step is not TransactionStep.EDITING

    def begin(self, attempt: Attempt) -> None:
        """Start from `attempt` as the record in memory, and set the timer for it. Nothing is stored yet."""
        self._attempt = attempt
        self.timer_s = self.options.confirm_timeout_s + attempt.check_s

    def update(self, *, step: TransactionStep | None = None, **changes: Unpack[AttemptChanges]) -> None:
        """Change the record in memory, for the next `record` or the outcome."""
        if "detail" in changes:
            changes["detail"] = changes["detail"][:_MAX_DETAIL]
        self._attempt = msgspec.structs.replace(self.attempt, step=step or self.attempt.step, **changes)

    async def record(self, step: TransactionStep, **changes: Unpack[AttemptChanges]) -> None:
        """Store the record of a step before it is sent."""
        self.update(step=step, **changes)
        await await_callback(self.context.events.store_step(self.attempt))
        self.is_recorded = True

        fields = {"step": step.value}
        if self.attempt.cause:
            fields["cause"] = f"{self.attempt.cause}: {self.attempt.detail}"
        self.note("transaction step", **fields)

    def note(self, event: str, **fields: str) -> None:
        """Log a line about this transaction. The fields must be free of secrets."""
        log.info(event, device=self.context.endpoint.name, **fields)
        self.context.events.note_line(f"{event}: {'; '.join(fields.values())}" if fields else event)

    def note_suppressed(self, action: str, error: Exception) -> None:
        self.note("error suppressed", action=action, cause=describe_cause(error))

    @contextmanager
    def suppress(self, *kinds: type[Exception], action: str) -> Iterator[None]:
        """Suppress errors of these kinds, and log them."""
        try:
            yield
        except kinds as error:
            self.note_suppressed(action, error)

    def plan_retries(self, action: str, until_s: float | None = None) -> Retries:
        """Return a `Retries` that paces the tries of one action. By default they end at `compute_confirm_by_s`."""
        if until_s is None:
            until_s = self.compute_confirm_by_s()
        return Retries(self.context.clock, until_s, lambda cause: self.note("trying again", action=action, cause=cause))

    def compute_confirm_by_s(self) -> float:
        """Return the latest time to confirm the commit, on the monotonic clock: one margin before the deadline."""
        return self.context.clock.boot_s() - self.compute_overdue_s() - self.options.margin_s

    def compute_deadline(self) -> datetime:
        """Return when a rollback timer that starts now would end. No timer that already runs can end later."""
        return self.context.clock.wall() + timedelta(seconds=self.timer_s)

    def compute_overdue_s(self) -> float:
        """Return the seconds since the recorded deadline; negative before it."""
        return (self.context.clock.wall() - self.attempt.deadline).total_seconds()

    @asynccontextmanager
    async def connect(self, client: NetconfSessionFactory | None = None) -> AsyncIterator[ConfigSession]:
        """Yield a configuration session with the device, from `client` or else from a new login.

        An error while closing it after the block has finished is only logged.
        """
        client = client or self.context.client
        is_finished = False
        try:
            async with self.driver.connect(client, self.context.endpoint, self._list_secrets) as session:
                yield session
                is_finished = True
        except GitopsError as error:
            # A session that does not close in time takes nothing away from the work done in it.
            if not is_finished:
                raise
            self.note_suppressed("close the session", error)

    @asynccontextmanager
    async def keep_alive(self, session: ConfigSession) -> AsyncIterator[None]:
        """Keep the device from closing a session as idle while the block waits or uses another one."""
        is_over = asyncio.Event()
        sender = asyncio.create_task(self._send_keepalives(session, is_over))
        try:
            try:
                yield
            except Exception:
                is_over.set()
                await sender
                raise
            is_over.set()
            await sender  # to cancel a request would close its session
        finally:
            sender.cancel()

    async def _send_keepalives(self, session: ConfigSession, is_over: asyncio.Event) -> None:
        """Send keepalives until `is_over` is set. A session that is lost all the same is noticed at its next use."""
        with self.suppress(GitopsError, action="keep the session alive"):
            while isinstance(session, KeepaliveSession) and not await _wait_for(is_over, KEEPALIVE_S):
                with self.suppress(NetconfRefused, UnusableResponse, action="keep the session alive"):
                    await session.send_keepalive()

    async def read(self, session: ConfigSession, source: Datastore = "running") -> DatastoreSnapshot:
        """Read the part of a datastore that the transaction's filter selects."""
        return await self.take_snapshot(await self._read(session, source, self.context.filter))

    async def take_snapshot(self, payload: Payload | None) -> DatastoreSnapshot:
        # Most reads of a transaction repeat an earlier one byte for byte.
        encoded = b"" if payload is None else self.driver.encode(payload)
        reply = digest_bytes(encoded)
        if reply not in self._digests:
            compute_digest = partial(self.driver.compute_digest, payload, self.context.digest_key)
            self._digests[reply] = await run_by_size(compute_digest, len(encoded))
        return DatastoreSnapshot(payload, self._digests[reply], len(encoded))

    async def read_all(self, session: ConfigSession, source: Datastore = "running") -> Payload | None:
        """Read all configuration in the driver's models, not only the transaction's part."""
        return await self._read(session, source, self.driver.select_all())

    async def _read(self, session: ConfigSession, source: Datastore, subtree: Payload) -> Payload | None:
        """Read a datastore. Once running is changed, repeat a refused or unusable read while the timer has time."""
        retries = self.plan_retries("read") if self.is_changed else None
        while True:
            try:
                return await self.wait_while_busy(lambda: session.read(source, subtree))
            except (NetconfRefused, UnusableResponse) as error:
                if retries is None or not await retries.wait(error):
                    raise

    async def wait_while_busy[T](self, send: Callable[[], Awaitable[T]]) -> T:
        """Call `send` and return its result. Once running may be changed, repeat it while the device refuses as busy.

        That goes on for up to ten minutes. Before running is changed, it is called only once.
        """
        if not self.is_changed:
            return await send()

        for poll in range(BUSY_POLLS):
            try:
                return await send()
            except NetconfRefused as refusal:
                if not self.driver.is_busy_refusal(refusal):
                    raise
                if not poll:
                    self.note("waiting for the device", cause=refusal.message)
            self._has_waited = True
            await self.context.clock.sleep(SYNC_POLL_S)
        return await send()

    def find_cause(self, cause: TransactionReason) -> TransactionReason:
        """Return `cause`, or `DeviceSyncing` if waiting for a busy device has used up the rollback timer.

        The change is then not at fault. A lost management path is never excused.
        """
        is_late = self.attempt.mode.has_rollback_timer and self.compute_overdue_s() > -self.options.margin_s
        is_excused = self._has_waited and is_late and cause is not TransactionReason.MANAGEMENT_LOST
        return TransactionReason.SYNCING if is_excused else cause

    def is_old(self, snapshot: DatastoreSnapshot) -> bool:
        """Return True if a read shows the configuration from before the change."""
        return self.is_comparable and snapshot.digest == self.attempt.before_digest

    async def is_new(self, snapshot: DatastoreSnapshot) -> bool:
        """Return True if a read shows the change, by its digest or by the caller's check."""
        if self.is_comparable and snapshot.digest == self.attempt.after_digest:
            return True
        # The check cannot compare secrets, so it would take the old state for the result of a rotation.
        return not self.is_old(snapshot) and await self.check_applied(snapshot)

    async def check_applied(self, snapshot: DatastoreSnapshot) -> bool:
        if self.is_applied is None:
            return False

        check = partial(self.is_applied, snapshot.payload)
        if self.before_payload is None:  # a recovery plans anew, from data of any size
            return await run_callback(check)
        return await await_callback(run_by_size(check, snapshot.size_bytes))

    def build_outcome(
        self, result: TransactionResult, reason: TransactionReason, message: str, *, running: Payload | None = None
    ) -> TransactionOutcome:
        """Return a `TransactionOutcome` with these values, completed from the transaction's state.

        It has no record, so it ends the transaction unless `keep_attempt` adds that.
        """
        outcome = TransactionOutcome(
            result,
            reason,
            message,
            self.mode,
            running=running,
            running_locked=self.running_locked,
            error_paths=self.error_paths,
            was_live=self.is_changed and not self.is_never_live,
            is_unexplained=self.is_unexplained,
        )

        if result is TransactionResult.BLOCKED:
            outcome = replace(outcome, check_at=self.context.clock.wall() + timedelta(seconds=RETRY_S))
        if self._attempt is not None:
            outcome = replace(outcome, cli_sent=self._attempt.cli_sent, cli_failed=self._attempt.cli_current)
        return outcome

    def keep_attempt(self, outcome: TransactionOutcome, wait_s: float = RETRY_S) -> TransactionOutcome:
        """Return `outcome` with the attempt's record attached, so that a recovery runs after `wait_s`."""
        return replace(outcome, attempt=self.attempt, check_at=self.context.clock.wall() + timedelta(seconds=wait_s))

    def _list_secrets(self) -> tuple[str, ...]:
        return (*self.context.events.list_secrets(), self._attempt.persist_id if self._attempt else "")
