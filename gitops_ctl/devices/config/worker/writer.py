"""Runs or recovers one configuration write: holds the device's Lease, stores each step, and records the outcome.

The Lease keeps other writers, such as a software upgrade, away from the device.
"""

import asyncio
import base64
import math
import zlib
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from functools import partial
from typing import Final

import msgspec

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus, PublishedPlan
from gitops_ctl.api.cisco.network_checks import NetworkChecks
from gitops_ctl.api.names import REQUEST_NOT_COMPARED, REQUEST_WITHOUT_RETRY, RETRY_FOR_SECRET
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError, NotFound
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.devices.access.netconf.exchanges import listen_to_exchanges
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.worker.change_steps import UndoSteps
from gitops_ctl.devices.config.worker.decision import (
    describe_failure,
    find_failure,
    is_settled,
    permits_plan,
    read_opt_in,
)
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.model import (
    CLUSTER_RETRY_S,
    ConfigBlocked,
    Readiness,
    UndoImpossible,
    WriteRecord,
    decode_record,
    encode_record,
)
from gitops_ctl.devices.config.worker.network.check import NetworkCheck
from gitops_ctl.devices.config.worker.network.neighbors import ManagedNeighbors
from gitops_ctl.devices.config.worker.planner import ConfigPlanner, DeviceComparison, InvalidSpec, PreparedWrite
from gitops_ctl.devices.config.worker.resends import is_retry_postponed, limit_resends
from gitops_ctl.devices.config.worker.status import FinishedWrite, mark_blocks, record_write
from gitops_ctl.devices.config.worker.step_records import GroupReader, encode_lease_step, find_last_step
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import (
    AppliedCheck,
    Attempt,
    PreparedChange,
    ReadObserver,
    RunningConfig,
    TransactionOptions,
    TransactionOutcome,
    TransactionResult,
    TransactionStep,
    decode_attempt,
    encode_attempt,
)
from gitops_ctl.devices.config.worker.transaction.run import compute_extension_s, recover_transaction, run_transaction
from gitops_ctl.devices.config.worker.transaction.state import TransactionContext
from gitops_ctl.devices.config.worker.transcript_keeper import TranscriptKeeper
from gitops_ctl.devices.config.worker.undo import UndoRecord, is_undo_due
from gitops_ctl.devices.config.worker.value_names import locate_refusal
from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.worker.network.maintenance import (
    LeaseUnavailable,
    fetch_write_step,
    hold_for_write,
    release_after_write,
)
from gitops_ctl.devices.yang.secret_mask import SecretMask

LEASE_MARGIN_S: Final = 600
"""How much longer than the rollback timer the Lease lasts."""
_RENEW_S: Final = 60.0
_SHORT_STEPS: Final = ((None, TransactionStep.EDITING), (TransactionStep.CONFIRMING, TransactionStep.SAVING))
"""Pairs of a stored step and the next one. The second goes only to the volume: a recovery can start from the first."""
_VERIFYING: Final = Readiness("Verifying", ConfigReason.VERIFYING, "reading the device again after the write")


class PlanOutdated(Exception):
    """The spec, the grant or the device changed after planning, or a pause began. Nothing was written."""


class DeviceWriter:
    """Writes or undoes one configuration change on a device, or recovers an interrupted write, and updates status.

    `write`, `undo` and `recover` return the seconds until the object must be reconciled again. They raise ConfigBlocked
    if another try is needed, for example because the device was busy or the save failed. The outcome of a success is
    only deferred, so that the caller can store it together with its next read.

    Attributes:
        postponed_check: after a success in the check mode `report`, the check that the caller is to finish later.
        last_read: after a success of `write`, the filtered running configuration as the transaction read it last.
    """

    def __init__(
        self, store: ConfigStore, device: DeviceAccess, record: WriteRecord, *, mask_key: bytes, secrets: Iterable[str]
    ) -> None:
        self._store = store
        self._device = device
        self._record = record
        self._worker = device.deps.worker
        self._locked: PreparedWrite | None = None
        self._is_permitted: Callable[[], bool] | None = None
        """Returns True if the grant still allows the write. It is None for a recovery, which needs no grant."""
        self._stored_step: TransactionStep | None = None
        self._renew_at_s = -math.inf
        self._lease_lock = asyncio.Lock()
        self._mask_key = mask_key
        self._secrets = secrets
        self._transcripts = TranscriptKeeper(store, device, record)
        self.postponed_check: NetworkCheck | None = None
        self.last_read: Payload | None = None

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
            record=self._record_step,
            clock=self._worker.clock,
            digest_key=self._mask_key,
            # `permits_plan` checks the opt-in, on the grant as it is when the first step is stored.
            options=TransactionOptions(
                confirm_timeout_s=record.confirm_timeout_s,
                write_startup=record.write_startup,
                allow_without_timer=True,
                # What looks like drift may be the device's own form, shown only since its last sync.
                force_sync=record.trigger == "Drift" and any(record.counts.values()),
            ),
            list_secrets=lambda: self._secrets,
            on_note=self._transcripts.transcript.add_note,
            read_group=GroupReader(self._worker.client, self._store.key.namespace, record).read
            if record.group
            else None,
        )

    async def write(
        self, planner: ConfigPlanner, published: PublishedPlan, planned: DeviceComparison, history: ReadObserver | None
    ) -> float:
        """Write a plan to the device, record the outcome, and return the seconds until the next reconcile.

        `planned` is the comparison that `published`, the plan in the status, came from. It is made again under the
        device's lock. `history` gets the configuration from before the write.

        Raises:
            PlanOutdated: that gives another plan, or the grant no longer covers it. Nothing was written.
        """

        async def prepare(observation: RunningConfig) -> PreparedChange:
            comparison = await planner.compare(observation, is_locked=True)
            if (comparison.digest, comparison.mode) != (planned.digest, planned.mode):
                raise PlanOutdated
            self._locked = await planner.prepare(comparison, is_repair=self._record.trigger != "Change")
            may_cut_access = partial(self._may_cut_access, comparison)
            return replace(self._locked.change, check=enforced, check_read_s=read_s, may_cut_access=may_cut_access)

        store = self._store
        earlier = self._store.status
        was_settled = is_settled(earlier, published.generation)
        self._is_permitted = lambda: permits_plan(store.status.grant, published, planned.mode, is_settled=was_settled)
        await self._device.verify_chassis()
        started_s = self._worker.clock.boot_s()
        check = await self._start_check(planned, planner.mask)
        enforced = check if check is not None and check.settings.mode != "report" else None
        read_s = self._worker.clock.boot_s() - started_s if enforced else 0.0
        self._require_window(compute_extension_s(enforced, read_s))
        await self._hold_lease()
        context = replace(self._build_context(), planned_from=planned.observation, history=history)
        outcome = await self._run(run_transaction(context, prepare))
        self.last_read = outcome.running
        ownership = None
        pointer = ""
        if self._locked is not None and outcome.result is TransactionResult.APPLIED:
            comparison = self._locked.comparison
            after = outcome.running if comparison.changes else comparison.observation.payload
            # The outcome must be recorded; the next check reports the limit.
            with store.suppress(InvalidSpec, action="record the ownership"):
                ownership = await planner.settle(self._locked.steps, after)
            if comparison.changes and self._record.spec_hash != earlier.last_applied_hash:  # and so not a repair
                await asyncio.to_thread(self._save_undo_record, earlier, comparison, after)
        if outcome.result is TransactionResult.REJECTED:
            pointer = locate_refusal(planned.changes, outcome.error_paths, outcome.message, planner.root_name)
        elif self._locked is not None and self._locked.steps.failed_value is not None:
            pointer = self._locked.steps.failed_value.pointer
        if enforced is None and outcome.result is TransactionResult.APPLIED:
            self.postponed_check = check
        checked = enforced.result if enforced else None
        return await self._finish(
            FinishedWrite(record=self._record, outcome=outcome, ownership=ownership, pointer=pointer, checked=checked)
        )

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
        )
        files.write(store.key.name, record, uid=store.uid, key=self._mask_key)

    async def undo(self, undone: UndoRecord, steps: UndoSteps) -> float:
        """Undo a confirmed change in a transaction like that of a write. Return the seconds until the next reconcile.

        Raises:
            UndoImpossible: the device is not as the change left it, or offers no rollback and lacks the opt-in to that.
            PlanOutdated: the manager no longer asks for it.
        """
        store = self._store

        async def prepare(observation: RunningConfig) -> PreparedChange:
            if not self._has_digest(undone.after_digest, observation.payload):
                raise UndoImpossible("the device was changed again after the commit")
            if not observation.mode.has_rollback_timer and not read_opt_in(store.status.grant, store.generation):
                raise UndoImpossible("the device offers no confirmed commit, and no longer has allowUnconfirmedWrites")
            return await asyncio.to_thread(steps.prepare, observation.payload)

        self._is_permitted = lambda: is_undo_due(store.status, store.generation)
        await self._device.verify_chassis()
        self._require_window(0)
        await self._hold_lease()
        outcome = await self._run(run_transaction(self._build_context(), prepare))
        return await self._finish(FinishedWrite(record=self._record, outcome=outcome, undone=undone))

    async def _start_check(self, planned: DeviceComparison, mask: SecretMask) -> NetworkCheck | None:
        """Read the network before the write, and return the check to finish after it; None if there is to be none.

        If the network cannot be read, a check that only reports is dropped, and any other raises ConfigBlocked.
        """
        store = self._store
        impact = self._device.driver.assess_impact(planned.changes)
        settings = store.spec.checks or NetworkChecks()
        if self._record.group and settings.mode != "skip":
            # The other end can break what this part of the change leaves alone.
            settings = settings.model_copy(update={"mode": "undo"})
            impact = replace(impact, is_harmless=False)
        check = NetworkCheck(settings, impact, store.generation, self._worker.clock, store.status.network_check)
        check.hide_secrets = mask.redact_referenced
        if not planned.changes or not check.is_needed:
            return None
        if settings.mode == "report":
            with store.suppress(ConfigBlocked, action="read the network before the write"):
                return None if await self._device.read_state(check.read_before) else check
            return None
        if not impact.is_harmless:
            check.neighbors = ManagedNeighbors(self._device.deps, self._device.context.key)
        if problem := await self._device.read_state(check.read_before):
            message = f"the network's state is unknown, so a change could not be checked: {problem}"
            raise ConfigBlocked(TransactionReason.NETWORK_UNREADABLE.value, message)
        check.on_wait = self._show_wait
        return check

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

    def _show_wait(self, seconds: int) -> None:
        message = f"waiting {seconds} s to see whether the device keeps its neighbors"
        self._store.defer(
            self._store.apply_readiness(self._store.status, Readiness("Verifying", ConfigReason.CHECKING, message))
        )

    async def recover(self, is_applied: AppliedCheck | None, undone: UndoRecord | None = None) -> float:
        """Finish an interrupted write, record its outcome, and return the seconds until the next reconcile.

        `is_applied` tells whether a read shows the change, even in a form of the device's own. `undone` is given if the
        write was an undo, and is the change that it takes back.
        """
        if undone is not None:
            is_applied = partial(self._has_digest, undone.before_digest)
        if self._record.reported:
            # No timer is running any more. Leave the Lease alone for as long as the device is unreachable.
            await self._device.verify_chassis()
        await self._hold_lease()
        attempt = await self._fetch_last_step()
        outcome = await self._run(recover_transaction(self._build_context(), attempt, is_applied))
        return await self._finish(FinishedWrite(record=self._record, outcome=outcome, undone=undone))

    async def _fetch_last_step(self) -> Attempt:
        """Return the step that a recovery starts from, which may be on the Lease."""
        if not self._record.lease_uid:
            return decode_attempt(self._record.transaction)
        lease_uid, annotation = await fetch_write_step(self._worker, self._device.context)
        self._record = msgspec.structs.replace(self._record, lease_uid="")  # the next record includes what it showed
        return find_last_step(self._store.stored_attempt, lease_uid=lease_uid, annotation=annotation)

    def _has_digest(self, digest: str, payload: Payload | None) -> bool:
        return self._device.driver.compute_digest(payload, self._mask_key) == digest

    async def _run(self, transaction: Awaitable[TransactionOutcome]) -> TransactionOutcome:
        """Await a transaction while renewing the Lease and collecting its transcript."""
        clock = self._worker.clock
        started_s = clock.boot_s()
        before = self._store.status
        renewal = asyncio.create_task(self._renew_lease())
        self._device.context.written_until_s = math.inf
        try:
            try:
                with listen_to_exchanges(self._transcripts.transcript.add_exchange):
                    outcome = await transaction
            finally:
                renewal.cancel()
                self._device.context.written_until_s = clock.boot_s()
        except Exception:
            if not before.attempt and self._stored_step is None:
                self._store.defer(before)  # running is untouched, so there is nothing to recover
                await self._release_lease()
            raise
        self._device.deps.observe_write(self._record.trigger, outcome.result.value, clock.boot_s() - started_s)
        await self._transcripts.keep(outcome, key=self._mask_key, secrets=self._secrets)
        return outcome

    async def _renew_lease(self) -> None:
        """Renew the device's Lease every minute until cancelled, because one commit can outlast it.

        A failure is only logged here. The transaction's next step renews the Lease too, and raises.
        """
        while True:
            await self._worker.clock.sleep(_RENEW_S)
            with self._store.suppress(ConfigBlocked, GitopsError, action="renew the Lease"):
                await self._hold_lease()

    async def _hold_lease(self, step: str = "") -> None:
        """Take the Lease, or renew it if that is due or there is a `step` to store on it; raises ConfigBlocked."""
        async with self._lease_lock:
            now_s = self._worker.clock.boot_s()
            if now_s < self._renew_at_s and not step:
                return
            context = self._device.context
            duration_s = self._record.confirm_timeout_s + LEASE_MARGIN_S
            try:
                await hold_for_write(self._worker, context, uid=self._store.uid, duration_s=duration_s, step=step)
            except LeaseUnavailable as error:
                raise ConfigBlocked(
                    ConfigReason.LEASE_UNAVAILABLE, error.message, phase="LeaseBlocked", retry_s=CLUSTER_RETRY_S
                ) from None
            self._renew_at_s = now_s + _RENEW_S

    async def _release_lease(self) -> None:
        await release_after_write(self._worker, self._device.context, uid=self._store.uid)

    async def _record_step(self, attempt: Attempt) -> None:
        """Store a step before the transaction sends it: on the volume, on the device's Lease or in the status.

        `step_records` says which steps may stay out of the status. Until one is stored there, each raises PlanOutdated
        if the manager's grant no longer allows the write.
        """
        store = self._store
        step = attempt.step
        await self._hold_lease()
        phase: Final = "Verifying" if step in (TransactionStep.CONFIRMING, TransactionStep.ROLLING_BACK) else "Applying"
        action = "undoing generation {} on" if self._record.trigger == "Undo" else "writing generation {} to"
        readiness = Readiness(phase, step.value, f"{action.format(self._record.generation)} the device")
        # The other members of a group read each step in status.
        is_followed_on_lease = step is TransactionStep.COMMITTING and not self._record.group
        lease_uid = get_str(self._device.context.write_lease, "metadata", "uid") if is_followed_on_lease else ""
        status = self._build_status(attempt, readiness, lease_uid)
        if is_first := self._is_permitted is not None and self._stored_step is None:
            store.catch_up()
            self._require_grant()
        is_awaited = is_first and attempt.group_stage
        if (self._stored_step, step) in _SHORT_STEPS and not is_awaited and store.keep_step(status.attempt or ""):
            store.defer(status)
            return
        if step is TransactionStep.CONFIRMING and await self._store_on_lease(attempt):
            store.keep_step(status.attempt or "")  # an older worker reads the volume, but not the Lease
            store.defer(status)
        else:
            await (self._claim(status) if is_first else store.update(status))
        self._stored_step = step

    async def _store_on_lease(self, attempt: Attempt) -> bool:
        """Store a step on the device's Lease and return True, or return False if the status has to take it.

        Only the step after `Committing` can go there, and not in a group. An older admission policy may also refuse it.
        """
        stored = self._store.stored_attempt
        if self._stored_step is TransactionStep.COMMITTING and stored and decode_record(stored).lease_uid:
            with self._store.suppress(ConfigBlocked, BlockedError, action="store a step on the Lease"):
                await self._hold_lease(encode_lease_step(attempt, after=stored))
                return True
        return False

    def _require_grant(self) -> None:
        assert self._is_permitted is not None
        if not self._store.is_current or not self._is_permitted():
            raise PlanOutdated

    async def _claim(self, status: IOSXEConfigStatus) -> None:
        """Store the first step in status, or raise PlanOutdated if the write is no longer allowed.

        The manager withdraws a grant only while no step is stored. Both sides send the version that they read, so
        exactly one of them wins. A conflict can have a harmless cause too, so the grant is read and checked once more.
        """
        if await self._store.fetch_hold():
            raise PlanOutdated
        if self._locked is not None:
            status = status.model_copy(update={"ownership": self._locked.pending_ownership or None})
        with self._store.suppress(Conflict, NotFound, action="store the first step"):
            await self._store.update(status, exclusive=True)
            return
        if not await self._store.refresh():
            raise PlanOutdated
        self._require_grant()
        await self._store.update(status, exclusive=True)

    def _build_status(self, attempt: Attempt, readiness: Readiness, lease_uid: str = "") -> IOSXEConfigStatus:
        store = self._store
        now = to_rfc3339(self._worker.clock.wall())
        record = msgspec.structs.replace(self._record, transaction=encode_attempt(attempt), lease_uid=lease_uid)
        current = attempt.cli_current if attempt.step is TransactionStep.SENDING_CLI else ""
        cli = mark_blocks(store.status.cli, sent=attempt.cli_sent, current=current, current_state="Sending", at=now)
        status = store.status.model_copy(update={"attempt": encode_record(record), "cli": cli})
        return store.apply_readiness(status, readiness)

    async def _store_outcome(self, status: IOSXEConfigStatus, outcome: TransactionOutcome) -> None:
        """Write the status after a transaction.

        The manager counts a device with `status.attempt` as unavailable. An attempt that stopped before its first step
        in status is therefore kept on the volume only.
        """
        if outcome.attempt is None or outcome.attempt.step is not TransactionStep.EDITING or self._store.stored_attempt:
            await self._store.update(status)
            return
        await self._store.update(status.model_copy(update={"attempt": None}))
        self._store.keep_step(status.attempt or "")

    async def _finish(self, write: FinishedWrite) -> float:
        """Record the outcome, and return the seconds until the next reconcile.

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
            await self._store_outcome(self._build_status(outcome.attempt, readiness), outcome)
            return max(1.0, ((outcome.check_at or now) - now).total_seconds())
        await self._release_lease()
        status = record_write(store.status, write, to_seconds(store.spec.drift_detect_interval), now)
        # A request from before this outcome was known must not count as one to send a failed generation again.
        # One that asks for no retry stays open, because this write may not have had the secret that it announces.
        is_open = store.request.startswith(REQUEST_WITHOUT_RETRY) and store.has_newer_request
        update = {} if is_open else {"last_handled_reconcile_at": store.request or None}
        if store.has_newer_request and store.request.startswith(RETRY_FOR_SECRET):
            update = {"last_handled_reconcile_at": store.request + REQUEST_NOT_COMPARED}
        if is_retry_postponed(write, status):
            store.is_request_postponed = True
            update = {"last_handled_reconcile_at": None}
        # A save that failed is tried again through `status.unsaved`, which does not hold up later changes.
        if outcome.attempt is not None and outcome.result is not TransactionResult.APPLIED:
            transaction = encode_attempt(outcome.attempt)
            record = msgspec.structs.replace(self._record, transaction=transaction, reported=write.result)
            update["attempt"] = encode_record(record)
        failure = None if store.is_request_postponed else find_failure(status, store.generation)
        readiness = describe_failure(failure, store.reference) if failure else _VERIFYING
        status = store.apply_readiness(status.model_copy(update=update), readiness)
        is_unsaved = write.result == "Applied" and self._record.write_startup and not outcome.saved
        if write.result == "Applied" and not is_unsaved and store.stored_attempt:
            store.defer(status)
            return 0.0
        await self._store_outcome(status, outcome)
        if write.result == "Blocked" or is_unsaved or status.attempt:
            raise ConfigBlocked(outcome.reason.value, outcome.message)
        return 0.0


def encode_filter(driver: ConfigDriver, subtree: Payload) -> str:
    """Return a subtree filter in the form that a WriteRecord holds."""
    return base64.b64encode(zlib.compress(driver.encode(subtree))).decode()
