"""Runs or recovers one configuration write: holds the Lease, stores each step, saves, and records the outcome."""

import asyncio
import base64
import math
import zlib
from collections.abc import AsyncIterator, Callable, Iterable
from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Final

import msgspec

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus, PublishedPlan
from gitops_ctl.api.names import REQUEST_NOT_COMPARED, REQUEST_WITHOUT_RETRY, RETRY_FOR_SECRET
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.access.netconf.exchanges import listen_to_exchanges
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.worker.change_steps import UndoSteps
from gitops_ctl.devices.config.worker.comparison import DeviceComparison
from gitops_ctl.devices.config.worker.decision import (
    describe_failure,
    find_failure,
    is_settled,
    permits_plan,
    read_opt_in,
)
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.link_samples import request_samples, request_samples_of_all_links
from gitops_ctl.devices.config.worker.model import (
    ConfigBlocked,
    PlanOutdated,
    Readiness,
    UndoImpossible,
    WriteRecord,
    encode_record,
)
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.devices.config.worker.network_check.write_guard import WriteGuard
from gitops_ctl.devices.config.worker.planner import ConfigPlanner, InvalidSpec, PreparedWrite
from gitops_ctl.devices.config.worker.resends import is_retry_postponed, limit_resends
from gitops_ctl.devices.config.worker.save_guard import SaveGuard
from gitops_ctl.devices.config.worker.status import FinishedWrite, record_write
from gitops_ctl.devices.config.worker.step_records import GroupReader, find_last_step
from gitops_ctl.devices.config.worker.step_store import StepStore
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.events import TransactionEvents
from gitops_ctl.devices.config.worker.transaction.model import (
    AppliedCheck,
    Attempt,
    GroupMember,
    PreparedChange,
    RunningConfig,
    TransactionOptions,
    TransactionOutcome,
    TransactionResult,
    TransactionStep,
    decode_attempt,
    encode_attempt,
)
from gitops_ctl.devices.config.worker.transaction.run import compute_extension_s, recover_transaction, run_transaction
from gitops_ctl.devices.config.worker.transaction.state import TransactionContext, await_callback
from gitops_ctl.devices.config.worker.transcript_keeper import TranscriptKeeper
from gitops_ctl.devices.config.worker.undo import UndoRecord, is_undo_due
from gitops_ctl.devices.config.worker.value_names import locate_refusal
from gitops_ctl.devices.config.worker.write_lease import WriteLease
from gitops_ctl.devices.drivers.base import ConfigDriver, ConfigSession
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.worker.network.maintenance import (
    fetch_write_step,
)

LEASE_MARGIN_S: Final = 600
"""How much longer than the rollback timer the Lease lasts."""
_FAILED_IN_RUNNING: Final = (TransactionResult.ROLLED_BACK, TransactionResult.FAILED)
"""The results of a failed write that the running configuration had for a while."""
_VERIFYING: Final = Readiness("Verifying", ConfigReason.VERIFYING, "reading the device again after the write")


class DeviceWriter(TransactionEvents):
    """Writes or undoes one configuration change on a device, or recovers an interrupted write, and updates status.

    `write`, `undo` and `recover` return the seconds until the object must be reconciled again. They raise ConfigBlocked
    if another try is needed, for example because the device was busy or the save failed. The outcome of a success is
    only deferred, so that the caller can store it together with its next read.

    Attributes:
        postponed_check: after a success in the check mode `report`, the check that the caller is to finish later.
        last_read: after a success of `write`, the filtered running configuration as the transaction read it last.
    """

    def __init__(
        self,
        store: ConfigStore,
        device: DeviceAccess,
        record: WriteRecord,
        *,
        saves: SaveGuard,
        mask_key: bytes,
        secrets: Iterable[str],
    ) -> None:
        self._store = store
        self._device = device
        self._record = record
        self._saves = saves
        self._worker = device.deps.worker
        self._locked: PreparedWrite | None = None
        self._lease = WriteLease(store, device, duration_s=record.confirm_timeout_s + LEASE_MARGIN_S)
        self._steps = StepStore(store, self._lease, record, self._worker.clock)
        self._attempt: Attempt | None = None
        self._started_s = 0.0
        self._mask_key = mask_key
        self._secrets = secrets
        self._group = GroupReader(self._worker.client, store.key.namespace, record)
        self._transcripts = TranscriptKeeper(store, device, record)
        self.postponed_check: NetworkCheck | None = None
        self.last_read: Payload | None = None

    async def write(
        self,
        planner: ConfigPlanner,
        published: PublishedPlan,
        planned: DeviceComparison,
        *,
        is_permitted: Callable[[], bool] | None = None,
    ) -> float:
        """Write a plan to the device, record the outcome, and return the seconds until the next reconcile.

        `planned` is the comparison that `published`, the plan in the status, came from. It is made again under the
        device's lock. `is_permitted` replaces the check of the grant for a write that is not the published plan.

        Raises:
            PlanOutdated: that gives another plan, or the grant no longer covers it. Nothing was written.
        """
        store = self._store
        earlier = store.status

        # The grant is checked again when the first step is stored.
        was_settled = is_settled(earlier, published.generation)
        self._steps.is_permitted = is_permitted or (
            lambda: permits_plan(store.status.grant, published, planned.mode, is_settled=was_settled)
        )
        await self._device.verify_chassis()

        guard = WriteGuard(store, self._device, self._record)
        async with guard.guard_write(planned, planner.mask):
            self._require_window(compute_extension_s(guard.enforced, guard.read_s))
            await self._lease.hold()

            # Lock, plan again, write, prove and confirm.
            context = replace(self._build_context(), planned_from=planned.observation)
            prepare = partial(self._plan_under_lock, planner, planned, guard)
            async with self._watch_transaction():
                outcome = await run_transaction(context, prepare)

        ownership = None
        if outcome.result is TransactionResult.APPLIED:
            self.last_read = outcome.running
            ownership = await self._settle_applied(planner, outcome, earlier)
            self.postponed_check = guard.postponed
            guard.record_gaps()
            request_samples(self._device, planned.changes)
        elif outcome.result in _FAILED_IN_RUNNING:
            request_samples_of_all_links(self._device)

        finished = FinishedWrite(
            record=self._record,
            outcome=outcome,
            ownership=ownership,
            pointer=self._locate_failure(planner, planned, outcome),
            checked=guard.enforced.result if guard.enforced else None,
        )
        return await self._finish(finished)

    async def _plan_under_lock(
        self,
        planner: ConfigPlanner,
        planned: DeviceComparison,
        guard: WriteGuard,
        running: RunningConfig,
    ) -> PreparedChange:
        """Return the change for a read under the device's lock. Raises PlanOutdated if it is not the one of `planned`."""
        comparison = await planner.compare(running, is_locked=True)
        if (comparison.digest, comparison.mode) != (planned.digest, planned.mode):
            raise PlanOutdated

        self._locked = await planner.prepare(comparison, is_repair=self._record.trigger != "Change")
        self._steps.pending_ownership = self._locked.pending_ownership
        guard.record_gaps()  # a recovery would not know them

        self._saves.require_savable(comparison, self._record.trigger)
        await self._saves.expect_write(self._locked.steps.build_trees, comparison.cli)

        change = replace(self._locked.change, may_cut_access=partial(self._may_cut_access, comparison))
        return replace(change, check=guard.enforced, check_read_s=guard.read_s)

    # The events of the transaction

    def note_read_start(self) -> None:
        self._saves.history.note_start()

    async def note_locked_read(self, session: ConfigSession, whole: Payload | None) -> None:
        # The edit may erase a change by hand, and the worker may die right after it.
        release = self._store.status.device_release or ""
        await await_callback(self._saves.history.keep(RunningConfig(session.mode, whole, session.platform, release)))
        await self._saves.note_locked_read(session, whole)

    async def store_step(self, attempt: Attempt) -> None:
        self._attempt = attempt
        await self._steps.store_step(attempt)
        if attempt.step in (TransactionStep.COMMITTING, TransactionStep.SENDING_CLI):
            await self._saves.note_write_start()
        if attempt.step is TransactionStep.SENDING_CLI:
            await self._saves.note_cli_start(attempt.cli_current)

    def note_synced_read(self, whole: Payload | None) -> None:
        self._saves.note_synced_read(whole)

    def note_line(self, line: str) -> None:
        self._transcripts.transcript.add_note(line)

    def list_secrets(self) -> Iterable[str]:
        return self._secrets

    async def read_group(self) -> list[GroupMember]:
        return await self._group.read()

    # The end of a write, an undo and a recovery

    async def _finish(self, write: FinishedWrite) -> float:
        """Save an applied write if that is due, record its outcome, and return the seconds until the next reconcile."""
        outcome = write.outcome
        is_checked = outcome.reason is not TransactionReason.NETWORK_UNCHECKED
        has_failed_save = False
        if outcome.result is TransactionResult.APPLIED and is_checked and self._record.write_startup:
            try:
                async with self._watch_transaction():
                    write = replace(write, is_saved=await self._saves.save(write.ownership))
            except ConfigBlocked as error:
                write = await self._note_failed_save(write, error.readiness)
                has_failed_save = write.result == "Applied"

        if write.outcome.result is not TransactionResult.APPLIED and write.outcome.attempt is None:
            await self._saves.note_failed_write()

        await self._report_transaction(write.outcome)
        return await self._record_outcome(write, has_failed_save=has_failed_save)

    async def _note_failed_save(self, write: FinishedWrite, cause: Readiness) -> FinishedWrite:
        """Return the write with the failure in its outcome. A device that is gone keeps its turn, as in any step."""
        outcome = write.outcome
        if cause.reason != TransactionReason.SAVE_FAILED and self._attempt is not None:
            async with self._watch_transaction():
                recovered = await recover_transaction(self._build_context(), self._attempt)
            if recovered.result is not TransactionResult.APPLIED:
                return replace(write, outcome=recovered, ownership=None)

        reason = TransactionReason.SAVE_FAILED if outcome.reason is TransactionReason.APPLIED else outcome.reason
        message = f"{outcome.message}; it is not saved and would be lost in a reload: {cause.message}"
        return replace(write, outcome=replace(outcome, reason=reason, message=message))

    async def _settle_applied(
        self, planner: ConfigPlanner, outcome: TransactionOutcome, earlier: IOSXEConfigStatus
    ) -> str | None:
        """Return the ownership after an applied write, or None if it is too large, and store what an undo needs."""
        if self._locked is None:
            return None
        comparison = self._locked.comparison
        after = outcome.running if comparison.changes else comparison.observation.payload

        # The outcome must be recorded; the next check reports the limit.
        ownership = None
        with self._store.suppress(InvalidSpec, action="record the ownership"):
            ownership = await planner.settle(self._locked.steps, after)

        is_repair = self._record.spec_hash == earlier.last_applied_hash
        if comparison.changes and not is_repair:
            await asyncio.to_thread(self._save_undo_record, earlier, comparison, after)
        return ownership

    def _locate_failure(self, planner: ConfigPlanner, planned: DeviceComparison, outcome: TransactionOutcome) -> str:
        """Return the pointer to the value in the data that the device refused or dropped; "" if there is none."""
        if outcome.result is TransactionResult.REJECTED:
            return locate_refusal(planned.changes, outcome.error_paths, outcome.message, planner.root_name)
        if self._locked is not None and self._locked.steps.failed_value is not None:
            return self._locked.steps.failed_value.pointer
        return ""

    def _may_cut_access(self, comparison: DeviceComparison, before: Payload | None) -> bool:
        endpoint = self._device.endpoint
        path = self._device.driver.find_management_path(before, endpoint.address, endpoint.login.username)
        return any(map(path.is_cut_by, comparison.changes))

    def _save_undo_record(
        self, earlier: IOSXEConfigStatus, comparison: DeviceComparison, after: Payload | None
    ) -> None:
        """Store what an undo of this write needs, or remove the older record if this write is not to be undone.

        Only a write with `checks.mode: undo-fleet`, no group and no CLI block gets a record. Nothing takes a CLI block
        back, so a change with one is not undone in part either. `earlier` is the status before the write.
        """
        store = self._store
        driver = self._device.driver
        files = self._device.deps.undo_files
        if store.spec.checks is None or store.spec.checks.mode != "undo-fleet" or comparison.cli or self._record.group:
            files.remove(store.key.name)
            return

        before = comparison.observation.payload
        record = UndoRecord(
            write=self._record,
            before=b"" if before is None else driver.encode(before),
            before_digest=driver.compute_digest(before, self._mask_key),
            after_digest=driver.compute_digest(after, self._mask_key),
            ownership=earlier.ownership or "",
            applied_commit=earlier.last_applied_commit,
            applied_hash=earlier.last_applied_hash,
            reported_lists=tuple(earlier.reported_lists or ()),
        )
        files.write(store.key.name, record, uid=store.uid, key=self._mask_key)

    async def undo(self, undone: UndoRecord, steps: UndoSteps) -> float:
        """Undo a confirmed change in a transaction like that of a write. Return the seconds until the next reconcile.

        Raises:
            UndoImpossible: the device is not as the change left it, or offers no rollback and lacks the opt-in to that.
            PlanOutdated: the manager no longer asks for it.
        """
        store = self._store
        guard = WriteGuard(store, self._device, self._record)

        async def prepare(observation: RunningConfig) -> PreparedChange:
            if not self._has_digest(undone.after_digest, observation.payload):
                raise UndoImpossible("the device was changed again after the commit")
            if not observation.mode.has_rollback_timer and not read_opt_in(store.status.grant, store.generation):
                raise UndoImpossible("the device offers no confirmed commit, and no longer has allowUnconfirmedWrites")
            guard.record_gaps()
            await self._saves.expect_write(partial(steps.build_trees, observation.payload))
            return await asyncio.to_thread(steps.prepare, observation.payload)

        self._steps.is_permitted = lambda: is_undo_due(store.status, store.generation)
        await self._device.verify_chassis()

        async with guard.guard_undo():
            self._require_window(0)
            await self._lease.hold()

            context = self._build_context()
            async with self._watch_transaction():
                outcome = await run_transaction(context, prepare)

        return await self._finish(FinishedWrite(record=self._record, outcome=outcome, undone=undone))

    def _require_window(self, check_s: int) -> None:
        """Raise ConfigBlocked if the maintenance window closes before the rollback timer, plus `check_s`, would end.

        Until then the device may still change.
        """
        grant = self._store.status.grant
        needed_s = self._record.confirm_timeout_s + check_s
        if grant is None or grant.not_after is None:
            return
        if (from_rfc3339(grant.not_after) - self._worker.clock.wall()).total_seconds() < needed_s:
            message = f"the write may take {needed_s} s with its rollback, and the window closes at {grant.not_after}"
            raise ConfigBlocked(ConfigReason.WINDOW_TOO_SHORT, message)

    async def recover(self, is_applied: AppliedCheck | None, undone: UndoRecord | None = None) -> float:
        """Finish an interrupted write, record its outcome, and return the seconds until the next reconcile.

        `is_applied` tells whether a read shows the change, even in a form of the device's own. `undone` is given if the
        write was an undo, and is the change that it takes back.
        """
        if undone is not None:
            is_applied = partial(self._has_digest, undone.before_digest)

        if self._record.reported:
            # No timer is running any more. Leave the Lease alone for as long as the device is unreachable.
            await self._require_device_back()
        await self._lease.hold()
        attempt = self._attempt = await self._fetch_last_step()

        context = self._build_context()
        async with self._watch_transaction():
            outcome = await recover_transaction(context, attempt, is_applied)
        if outcome.result in (TransactionResult.APPLIED, *_FAILED_IN_RUNNING):
            request_samples_of_all_links(self._device)

        return await self._finish(FinishedWrite(record=self._record, outcome=outcome, undone=undone))

    async def _require_device_back(self) -> None:
        """Raise ConfigBlocked if the device does not answer. The record then no longer says that it is locked.

        Otherwise a device that hangs, and that somebody turns off, would keep its slot for ever.
        """
        try:
            await self._device.verify_chassis()
        except ConfigBlocked:
            if self._record.is_locked:
                attempt = encode_record(msgspec.structs.replace(self._record, is_locked=False))
                self._store.defer(self._store.status.model_copy(update={"attempt": attempt}))
            raise

    async def _fetch_last_step(self) -> Attempt:
        """Return the step that a recovery starts from, which may be on the Lease."""
        if not self._record.lease_uid:
            return decode_attempt(self._record.transaction)

        lease_uid, annotation = await fetch_write_step(self._worker, self._device.context)
        self._record = msgspec.structs.replace(self._record, lease_uid="")  # the next record includes what it showed
        return find_last_step(self._store.stored_attempt, lease_uid=lease_uid, annotation=annotation)

    def _has_digest(self, digest: str, payload: Payload | None) -> bool:
        return self._device.driver.compute_digest(payload, self._mask_key) == digest

    def _build_context(self) -> TransactionContext:
        """Build the transaction's context. It is not kept, because that cycle would keep the YANG trees in memory."""
        device = self._device
        record = self._record
        return TransactionContext(
            driver=device.driver,
            client=device.deps.netconf,
            keeper=device.keeper,
            endpoint=device.endpoint,
            filter=device.driver.decode(zlib.decompress(base64.b64decode(record.filter))),
            events=self,
            clock=self._worker.clock,
            digest_key=self._mask_key,
            # `permits_plan` checks the opt-in, on the grant as it is when the first step is stored.
            options=TransactionOptions(
                confirm_timeout_s=record.confirm_timeout_s,
                allow_without_timer=True,
                # What looks like drift may be the device's own form, shown only since its last sync.
                force_sync=record.trigger == "Drift" and any(record.counts.values()),
                shares_last_read=record.write_startup and self._saves.has_startup,
                is_in_group=bool(record.group),
            ),
        )

    @asynccontextmanager
    async def _watch_transaction(self) -> AsyncIterator[None]:
        """Renew the Lease and collect the transcript during the block. An error before the first step frees the Lease."""
        clock = self._worker.clock
        before = self._store.status
        self._started_s = self._started_s or clock.boot_s()

        renewal = asyncio.create_task(self._lease.keep_renewed())
        self._device.context.written_until_s = math.inf
        try:
            try:
                with listen_to_exchanges(self._transcripts.transcript.add_exchange):
                    yield
            finally:
                renewal.cancel()
                self._device.context.written_until_s = clock.boot_s()
        except Exception:
            if not before.attempt and self._steps.stored_step is None:
                self._store.defer(before)  # running is untouched, so there is nothing to recover
                await self._lease.release()
            raise

    async def _report_transaction(self, outcome: TransactionOutcome) -> None:
        """Count the transaction in the metrics, and keep its transcript."""
        took_s = self._worker.clock.boot_s() - self._started_s
        self._device.deps.observe_write(self._record.trigger, outcome.result.value, took_s)
        await self._transcripts.keep(outcome, key=self._mask_key, secrets=self._secrets)

    async def _record_outcome(self, write: FinishedWrite, *, has_failed_save: bool) -> float:
        """Release the Lease unless the outcome is pending, record that, and return the seconds until the next reconcile.

        The Lease is released before the status is written. A worker that dies in between recovers the attempt again. In
        the other order it would forget the Lease, which would then have to expire.
        """
        write = limit_resends(write, self._store.status)
        store = self._store
        outcome = write.outcome
        now = self._worker.clock.wall()
        if write.checked is not None:
            store.defer(store.status.model_copy(update={"network_check": write.checked}))

        if outcome.result is TransactionResult.PENDING and outcome.attempt is not None:
            readiness = Readiness("Verifying", outcome.reason.value, outcome.message)
            await self._steps.store_outcome(self._steps.build_status(outcome.attempt, readiness), outcome)
            return max(1.0, ((outcome.check_at or now) - now).total_seconds())

        await self._lease.release()
        status = self._build_final_status(write, now)

        # The caller stores a success together with its next read of the device.
        if write.result == "Applied" and not has_failed_save and store.stored_attempt:
            store.defer(status)
            return 0.0

        await self._steps.store_outcome(status, outcome)
        if write.result == "Blocked" or has_failed_save or status.attempt:
            raise ConfigBlocked(outcome.reason.value, outcome.message)
        return 0.0

    def _build_final_status(self, write: FinishedWrite, now: datetime) -> IOSXEConfigStatus:
        """Return the status with the result of a write, and with its record if a recovery has to follow."""
        store = self._store
        outcome = write.outcome
        status = record_write(store.status, write, to_seconds(store.spec.drift_detect_interval), now)
        update = {"last_handled_reconcile_at": self._answer_request(write, status)}

        if outcome.attempt is not None:
            transaction = encode_attempt(outcome.attempt)
            is_locked = (outcome.result, outcome.reason) == (TransactionResult.FAILED, TransactionReason.LOCK_HELD)
            record = msgspec.structs.replace(
                self._record, transaction=transaction, reported=write.result, is_locked=is_locked
            )
            update["attempt"] = encode_record(record)

        readiness = _VERIFYING
        if not store.is_request_postponed and (failure := find_failure(status, store.generation)):
            readiness = describe_failure(failure, store.reference)
        return store.apply_readiness(status.model_copy(update=update), readiness)

    def _answer_request(self, write: FinishedWrite, status: IOSXEConfigStatus) -> str | None:
        """Return `lastHandledReconcileAt` after a write. A retry that met a busy device is marked as postponed."""
        store = self._store
        if is_retry_postponed(write, status):
            store.is_request_postponed = True
            return None

        # This write may not have had the secret that a newer request announces.
        if store.has_newer_request and store.request.startswith(RETRY_FOR_SECRET):
            return store.request + REQUEST_NOT_COMPARED
        if store.has_newer_request and store.request.startswith(REQUEST_WITHOUT_RETRY):
            return status.last_handled_reconcile_at

        # A request from before this outcome was known must not count as one to send a failed generation again.
        return store.request or None


def encode_filter(driver: ConfigDriver, subtree: Payload) -> str:
    """Return a subtree filter in the form that a WriteRecord holds."""
    return base64.b64encode(zlib.compress(driver.encode(subtree))).decode()
