"""One reconcile of one configuration with its device: read, plan, act and record.

The worker shows its plan in status, and writes it only under a grant of the manager (`config.plan.fleet`). It plans
once more under the device's lock, and gives up if that plan differs: a consent is for one plan only.
"""

import asyncio
from collections.abc import AsyncIterator
from concurrent.futures import Executor
from contextlib import asynccontextmanager, nullcontext
from dataclasses import replace
from typing import Final

from gitops_ctl.api.cisco.iosxe_config_status import PublishedPlan
from gitops_ctl.api.names import REQUEST_WITH_LOGIN
from gitops_ctl.api.write_holds import HOLD_REASONS
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.driver import describe_unusable_driver
from gitops_ctl.devices.config.reasons import SECRET_REASONS, ConfigReason, TransactionReason
from gitops_ctl.devices.config.unsaved import is_save_due
from gitops_ctl.devices.config.worker import status as statuses
from gitops_ctl.devices.config.worker.claims import may_need_claims, prepare_claims
from gitops_ctl.devices.config.worker.comparison_report import CheckResult, ComparisonReporter
from gitops_ctl.devices.config.worker.decision import (
    PAUSED,
    ConfigAction,
    ConfigDecision,
    DecisionInputs,
    decide,
    describe_failure,
    find_failure,
    find_trigger,
    hold_decision,
    read_opt_in,
)
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.device_access import DeviceAccess, access_device
from gitops_ctl.devices.config.worker.device_read import ReadsByFilter, observe_device
from gitops_ctl.devices.config.worker.held_repair import HeldRepair, is_held
from gitops_ctl.devices.config.worker.model import (
    CLUSTER_RETRY_S,
    DEVICE_RETRY_S,
    ConfigBlocked,
    PlanOutdated,
    Readiness,
    RetryDelays,
    Trigger,
    UndoImpossible,
    WriteRecord,
    decode_record,
)
from gitops_ctl.devices.config.worker.planner import ConfigPlanner, InvalidSpec
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.resends import digest_declared
from gitops_ctl.devices.config.worker.save_guard import SaveGuard
from gitops_ctl.devices.config.worker.secret_refs import read_secret_values
from gitops_ctl.devices.config.worker.state import ConfigSchedule, PendingCheck, PlanMemo, UnusableSecrets
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.transaction.model import decode_attempt
from gitops_ctl.devices.config.worker.undo import UndoRecord, is_undo_due
from gitops_ctl.devices.config.worker.write_history import WriteHistory
from gitops_ctl.devices.config.worker.writer import DeviceWriter, encode_filter
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.worker.sample_requests import NEW_LINK_DELAYS_S

JITTER: Final = 0.1
"""A check comes up to this share of the interval early, so that the checks of a fleet drift apart."""


class ConfigPipeline:
    """Runs one reconcile of a configuration with its device: read, plan, write if permitted, and record the status.

    Methods that return a number return the seconds until the next reconcile.
    """

    def __init__(
        self,
        deps: ConfigWorkerDependencies,
        store: ConfigStore,
        schedule: ConfigSchedule,
        executor: Executor,
        recorder: HistoryRecorder | None,
    ) -> None:
        self._deps = deps
        self._recorder = recorder
        self._store = store
        self._schedule = schedule
        self._executor = executor
        self._worker = deps.worker
        self._device_key = NamespacedName(store.key.namespace, store.spec.device_ref.name)
        self._reporter = ComparisonReporter(store, recorder, deps.worker.clock)
        self._interval_s = to_seconds(store.spec.drift_detect_interval)

    async def run(self) -> float | None:
        """Reconcile the configuration, and return the seconds until the next time; None if it is paused.

        A blocked device, an invalid spec or an impossible undo is reported in the status instead of being raised.
        """
        store = self._store
        try:
            _require_driver(store)
            await store.inherit_former_ownership()

            # An interrupted write, a pause and an undo each take the place of the comparison.
            if attempt := store.read_attempt():
                return await self._recover(attempt)
            if store.spec.drift_policy == "pause":
                await store.report(store.status.model_copy(update={"plan": None}), PAUSED)
                return None
            if is_undo_due(store.status, store.generation) and not self._worker.read_only:
                return await self._undo()

            planner = await self._create_planner(self._schedule.memo)
            if self._awaits_secrets(planner):
                return self._back_off(CLUSTER_RETRY_S)
            self._schedule.unusable_secrets = None

            try:
                async with self._access_device() as device:
                    return await self._compare_and_write(device, planner)
            except ConfigBlocked:
                await prepare_claims(store, planner, self._schedule)
                raise
        except (UndoImpossible, PlanOutdated, ConfigBlocked, InvalidSpec) as error:
            return await self.report_error(error)

    async def _compare_and_write(self, device: DeviceAccess, planner: ConfigPlanner) -> float:
        """Compare the device with the spec, and write the difference if the manager's grant permits it."""
        is_requested = self._store.is_retry_requested
        was_away = any(item.reason == TransactionReason.UNREACHABLE for item in self._store.status.conditions)

        # Read the device, plan, and decide.
        with device.read_routinely() if self._is_routine() else nullcontext():
            check = await self._compare(device, planner, current={})
        if await self._retry_unverified(planner, check):
            check = await self._compare(device, planner, current={})

        device.context.samples.note_answer(self._worker.clock.boot_s(), was_away=was_away)
        if is_requested:  # who asks may have changed a cable
            device.context.samples.add_by_user(self._worker.clock.boot_s())

        # Finish what an earlier write left open.
        await self._finish_pending_check(device)
        await self._save_without_grant(device)

        # Show the plan and any drift in the status. The history comes first, because it tells who caused the drift.
        await self._add_drift_to_history(device, check)
        if check.decision.action is not ConfigAction.ADOPT:
            await prepare_claims(self._store, planner, self._schedule)
        await self._reporter.report(planner, check)

        if check.decision.action is not ConfigAction.WRITE:
            repair = HeldRepair(self._store, device, self._schedule, self._executor, self._recorder, is_requested)
            delay_s = await repair.run(planner)
            return self._plan_next_check(planner, check.decision) if delay_s is None else delay_s
        if check.decision.trigger == "Drift":
            await self._deps.events.flush()  # drift is announced before it is gone

        saves = SaveGuard(self._store, device, self._recorder, planner)
        writer = self._create_writer(saves, check.record, planner)
        self._schedule.chassis.note_write()

        # The history gets the configuration from before and after the write.
        async with saves.history.record_result(self._store, check.record):
            # Take the device's Lease, and run the transaction (lock, write, prove and confirm), and save.
            delay_s = await writer.write(planner, check.plan, check.comparison)
            self._schedule_postponed_check(writer)
            if delay_s:  # the outcome is not known yet, so a later reconcile recovers the write
                return delay_s

            # Only a new read can show that the device is in sync.
            return await self._compare_after_write(device, planner, saves.history, check.filter, writer.last_read)

    def _is_routine(self) -> bool:
        """Return True if this comparison only repeats the last one. Who asks for one also wants the login tried."""
        store = self._store
        status = store.status
        is_requested = store.request != (status.last_handled_reconcile_at or "")
        is_settled = status.observed_generation == store.generation and status.phase in ("InSync", "Drifted")
        return is_settled and not is_requested

    async def _retry_unverified(self, planner: ConfigPlanner, check: CheckResult) -> bool:
        """On request, put the values that did not come back into the next plan. Return True if there are any.

        That is stored, because the write may have to wait for a slot after the request is answered.
        """
        store = self._store
        may_write = store.spec.drift_policy == "revert" and not self._worker.read_only
        if not (may_write and store.is_retry_requested and check.comparison.unverified):
            return False

        ownership = await planner.retry_unverified(check.comparison)
        if ownership == store.status.ownership:
            return False
        await store.update(store.status.model_copy(update={"ownership": ownership}))
        return True

    async def report_error(self, error: UndoImpossible | PlanOutdated | ConfigBlocked | InvalidSpec) -> float:
        """Store the status of a reconcile that ended early, and return the seconds until the next one."""
        store = self._store
        if isinstance(error, UndoImpossible):
            now = self._worker.clock.wall()
            await store.update(statuses.set_undo_result(store.status, store.generation, "Skipped", str(error), now))
            return 0.0

        if isinstance(error, PlanOutdated):
            await store.update(store.status)
            return self._back_off(DEVICE_RETRY_S)

        if isinstance(error, ConfigBlocked):
            self._schedule.chassis.forget()
            await self._report_unsent("Blocked", error.readiness)
            return self._back_off(error.retry_s)

        readiness = Readiness("Failed", ConfigReason.CONFIGURATION_INVALID, str(error), "Stalled")
        await self._report_unsent("Failed", readiness)
        return self._draw_interval()

    async def _recover(self, attempt: str) -> float:
        """Finish an interrupted write from `attempt`, its stored record. Return the seconds until the next reconcile.

        This comes before anything else, also for a paused object. Raises ConfigBlocked if the worker is read-only or
        cannot read the record.
        """
        if self._worker.read_only:
            raise ConfigBlocked(
                ConfigReason.WORKER_READ_ONLY, "a write is unfinished, and the worker runs with --read-only"
            )

        try:
            record = decode_record(attempt)
            decode_attempt(record.transaction)
        except ValueError:
            message = "status.attempt was written by a newer version; run that version, or recreate the object"
            raise ConfigBlocked(ConfigReason.ATTEMPT_UNREADABLE, message) from None

        try:
            return await self._finish_write(record)
        except ConfigBlocked:
            # Commits and rotations go on while the device is away.
            if may_need_claims(self._store):
                await prepare_claims(self._store, await self._create_planner(self._schedule.memo), self._schedule)
            raise

    async def _finish_write(self, record: WriteRecord) -> float:
        planner = await self._create_recovery_planner(record)
        key = await self._deps.fetch_mask_key()

        undone = None
        is_applied = None
        if record.trigger == "Undo":
            undone = await self._read_undo_record(record.generation, key)
        elif planner is not None:
            is_applied = planner.has_desired_state
        secrets = planner.mask.values if planner else await self._deps.remember_secrets(self._device_key.name, ())

        self._store.on_attempt()  # a device that does not answer must not hold up the recovery of others
        async with self._access_device() as device:
            saves = SaveGuard(self._store, device, self._recorder, None if undone else planner)
            writer = DeviceWriter(self._store, device, record, saves=saves, mask_key=key, secrets=secrets)
            async with saves.history.record_result(self._store, record):
                delay_s = await writer.recover(is_applied, undone)
                await self._store.update(self._store.status)
            return delay_s

    async def _create_recovery_planner(self, record: WriteRecord) -> ConfigPlanner | None:
        """Return a planner for the spec of an interrupted write; None if that has changed or cannot be rendered."""
        if record.generation != self._store.generation:
            return None

        # The record is enough to end the write safely; the desired state only saves a needless rollback.
        with self._store.suppress(ConfigBlocked, InvalidSpec, action="plan for a recovery"):
            planner = await self._create_planner()
            await planner.render(self._store.get_profile())
            if not planner.unread_secrets:
                return planner
        return None

    async def _undo(self) -> float:
        """Undo the current generation's change on the device, as the manager asks, and return the seconds to wait.

        Raises UndoImpossible if the worker has no record of that change, and ConfigBlocked if writes are paused or a
        Secret is unusable.
        """
        if hold := await self._store.fetch_hold():
            raise ConfigBlocked(hold.reason, hold.message, retry_s=CLUSTER_RETRY_S)

        store = self._store
        planner = await self._create_planner()
        if (undone := await self._read_undo_record(store.generation, planner.mask_key)) is None:
            raise UndoImpossible("the change had CLI blocks, or the worker was restarted during it or lost its volume")
        if blocker := next(iter(planner.unread_secrets.values()), None):
            raise ConfigBlocked(blocker.reason, blocker.message, retry_s=CLUSTER_RETRY_S)

        await planner.render(store.get_profile())
        steps = await planner.prepare_undo(undone)
        record = undone.build_write()

        async with self._access_device() as device:
            saves = SaveGuard(store, device, self._recorder)
            async with saves.history.record_result(store, record):
                delay_s = await self._create_writer(saves, record, planner).undo(undone, steps)
                device.context.samples.add(self._worker.clock.boot_s(), delays_s=NEW_LINK_DELAYS_S)
                await store.update(store.status)
            return delay_s

    async def _read_undo_record(self, generation: int, key: bytes) -> UndoRecord | None:
        store = self._store
        return await asyncio.to_thread(self._deps.undo_files.read, store.key.name, generation, uid=store.uid, key=key)

    def _awaits_secrets(self, planner: ConfigPlanner) -> bool:
        """Return True if the last check found unusable Secrets, they are unchanged, and no routine check is due."""
        unusable = self._schedule.unusable_secrets
        if unusable is None:
            return False
        return unusable.state == planner.secrets_state and self._worker.clock.boot_s() < unusable.compare_at_s

    async def _add_drift_to_history(self, device: DeviceAccess, check: CheckResult) -> None:
        """Read the device for the history if its drift is new or about to be repaired."""
        if self._recorder is None or check.decision.trigger != "Drift":
            return

        is_new = check.comparison.changes and check.plan != self._store.status.plan
        if is_new or check.decision.action is ConfigAction.WRITE:
            await self._recorder.record(device)

    def _create_writer(self, saves: SaveGuard, record: WriteRecord, planner: ConfigPlanner) -> DeviceWriter:
        return DeviceWriter(
            self._store, saves.device, record, saves=saves, mask_key=planner.mask_key, secrets=planner.mask.values
        )

    def _schedule_postponed_check(self, writer: DeviceWriter) -> None:
        if (check := writer.postponed_check) is not None:
            due_s = self._worker.clock.boot_s() + check.settle_s
            self._schedule.pending_check = PendingCheck(check, due_s, self._store.digest_spec())

    async def _finish_pending_check(self, device: DeviceAccess) -> None:
        """Run the network check that an earlier write left for later, once it is due, and put a failure in the status.

        A success is stored only if the status shows an earlier result. If the device does not answer, the check is
        tried again next time.
        """
        store = self._store
        pending_check = self._schedule.pending_check
        if pending_check is None or self._worker.clock.boot_s() < pending_check.due_s:
            return

        check = pending_check.check
        with store.suppress(ConfigBlocked, action="check the network"):
            if await device.read_state(check.judge) or store.status.network_check is not None:
                store.defer(store.status.model_copy(update={"network_check": check.result}))
            self._schedule.pending_check = None

    async def _save_without_grant(self, device: DeviceAccess) -> None:
        """Make up for a save after an undo, or while the next spec is held. A reload would lose the last write.

        Other saves are repeated under the manager's grant, which such a device does not get.
        """
        store = self._store
        undo = self._store.status.undo
        is_undone = undo is not None and (undo.generation, undo.result) == (store.generation, "Undone")
        last = next(iter(store.status.history), None)
        is_waiting = is_held(store.status, store.generation) and last is not None and last.result == "Applied"
        is_due = is_save_due(store.status, write_startup=store.spec.write_startup) and not self._worker.read_only
        if not (is_due and (is_undone or is_waiting)) or await store.fetch_hold():
            return

        with store.suppress(ConfigBlocked, action="save to startup"):
            if await SaveGuard(store, device, self._recorder).save():
                store.defer(store.status.model_copy(update={"unsaved": None}))

    async def _compare_after_write(
        self,
        device: DeviceAccess,
        planner: ConfigPlanner,
        history: WriteHistory,
        subtree: Payload,
        last_read: Payload | None,
    ) -> float:
        """Compare the device again after a write, and store the outcome. Return the seconds until the next reconcile.

        If the device is in sync, one status write records both the outcome and the comparison. `last_read` is the
        transaction's last read of `subtree`.
        """
        store = self._store
        if not store.stored_attempt:  # the writer has stored the outcome itself
            return 0.0

        # The next reconcile meets whatever goes wrong here again, and reports it.
        with store.suppress(ConfigBlocked, InvalidSpec, GitopsError, action="compare after the write"):
            current = {}
            if (running := await history.read_after(subtree, last_read)) is not None:
                current[device.driver.encode(subtree)] = running

            check = await self._compare(device, planner, current)
            if check.decision.action is ConfigAction.ADOPT and check.decision.readiness.phase == "InSync":
                await self._reporter.report(planner, check)
                return self._plan_next_check(planner, check.decision)
            # The next comparison may be of a newer spec.
            store.defer(statuses.note_unverified(store.status, check.comparison.unverified, check.plan.generation))

        await store.update(store.status)
        return 0.0

    async def _compare(self, device: DeviceAccess, planner: ConfigPlanner, current: ReadsByFilter) -> CheckResult:
        """Read the device, plan, and decide what to do."""
        store = self._store
        observed = await observe_device(store, device, planner, self._schedule.chassis, current)
        self._worker.count_result("config", True)
        store.catch_up()

        comparison = await planner.compare(observed.running)
        management = None
        if await planner.may_risk_access(comparison):
            management = await device.read_management()

        self._schedule.lacks_rollback = comparison.lacks_rollback
        self._schedule.opt_in = read_opt_in(store.status.grant, store.generation)
        plan = await planner.publish(comparison, management)
        if nodes := store.former_nodes:
            whole = await device.read(device.driver.select_all())
            plan = plan.model_copy(update={"absent_nodes": await planner.list_absent(nodes, whole.payload)})

        declared_digest = digest_declared(comparison.changes)
        inputs = DecisionInputs(
            driver=store.driver,
            reference=store.reference,
            declared_digest=declared_digest,
            spec=store.spec,
            status=store.status,
            plan=plan,
            mode=comparison.mode,
            secrets_version=planner.secrets_version,
            is_requested=store.is_retry_requested,
            replaces_failed_secret=await planner.replaces_failed_secret(),
            is_read_only=self._worker.read_only,
            now=self._worker.clock.wall(),
            unverified=comparison.unverified,
            accepted=[item for item in comparison.plan.unverified if item not in comparison.unverified],
            rewritten=comparison.plan.rewritten,
            held=comparison.plan.held,
            overridden=comparison.plan.overridden,
        )
        saves = SaveGuard(store, device, self._recorder, planner, observed.profile)
        plan = await saves.review(plan, comparison, find_trigger(inputs))
        decision = decide(replace(inputs, status=store.status, plan=plan))
        if decision.leads_to_write and (hold := await store.fetch_hold()):
            decision = hold_decision(decision, hold)

        record = await self._build_record(
            planner, plan, decision.trigger, encode_filter(device.driver, observed.filter), declared_digest
        )
        return CheckResult(comparison, plan, decision, record, observed.profile, observed.filter)

    def _plan_next_check(self, planner: ConfigPlanner, decision: ConfigDecision) -> float:
        """Note in the schedule what the decision waits for, and return the seconds until the next check."""
        schedule = self._schedule
        interval_s = self._draw_interval()
        if decision.readiness.reason in SECRET_REASONS:
            # The Secrets are read often. The device is read again only when they change, or at its usual time.
            schedule.unusable_secrets = UnusableSecrets(planner.secrets_state, self._worker.clock.boot_s() + interval_s)
            return self._back_off(CLUSTER_RETRY_S)

        schedule.awaits_grant = decision.action is ConfigAction.AWAIT_GRANT
        if decision.action not in (ConfigAction.AWAIT_GRANT, ConfigAction.BLOCK):
            schedule.failures = 0

        grant = self._store.status.grant
        if decision.readiness.reason in HOLD_REASONS and grant is not None and not grant.needs_slot:
            # The manager has not seen the hold, so its end may change no grant.
            return self._back_off(CLUSTER_RETRY_S)
        return interval_s

    async def _report_unsent(self, result: statuses.UnsentResult, readiness: Readiness) -> None:
        """Show why the device was not compared or written. An earlier failure of this generation is shown instead."""
        store = self._store
        status = self._store.status
        if store.spec.drift_policy == "revert":
            now = self._worker.clock.wall()
            status = statuses.set_unsent_outcome(status, result, readiness, store.generation, now)

        if not store.is_request_postponed and (failure := find_failure(status, store.generation)):
            readiness = describe_failure(failure, store.reference)
        await store.report_unread(status, readiness)

    async def _create_planner(self, memo: PlanMemo | None = None) -> ConfigPlanner:
        secrets = await read_secret_values(self._worker.secrets, self._store.spec.secret_refs)
        return ConfigPlanner(
            self._store,
            secrets,
            mask_key=await self._deps.fetch_mask_key(),
            executor=self._executor,
            memo=memo,
            known_secrets=await self._deps.remember_secrets(self._device_key.name, secrets.values.values()),
        )

    async def _build_record(
        self, planner: ConfigPlanner, plan: PublishedPlan, trigger: Trigger, stored_filter: str, declared_digest: str
    ) -> WriteRecord:
        store = self._store
        grant = self._store.status.grant
        group = store.spec.checks.group if store.spec.checks and trigger == "Change" else None

        return WriteRecord(
            generation=store.generation,
            commit=grant.commit if grant else None,
            signer=grant.signer if grant else "",
            trigger=trigger,
            counts=plan.counts.model_dump(),
            spec_hash=await planner.hash_spec(),
            secrets_version=planner.secrets_version,
            confirm_timeout_s=store.spec.confirm_timeout_seconds,
            write_startup=store.spec.write_startup,
            filter=stored_filter,
            declared_digest=declared_digest,
            group=group.name if group else "",
            other_members=tuple(name for name in group.members if name != store.key.name) if group else (),
        )

    @asynccontextmanager
    async def _access_device(self) -> AsyncIterator[DeviceAccess]:
        store = self._store
        async with access_device(self._deps, self._device_key, driver_name=store.driver) as device:
            if store.is_retry_requested and store.request.endswith(REQUEST_WITH_LOGIN):
                device.context.allow_one_login(device.endpoint, store.request)
            yield device

    def _draw_interval(self) -> float:
        return self._interval_s * (1 - JITTER * self._worker.client.draw())

    def _back_off(self, delays: RetryDelays) -> float:
        self._schedule.failures += 1
        return compute_backoff_s(self._schedule.failures, first_s=delays.first_s, cap_s=delays.longest_s)


def _require_driver(store: ConfigStore) -> None:
    if problem := describe_unusable_driver(store.driver, store.kind):
        raise ConfigBlocked(ConfigReason.DRIVER_NOT_ENABLED, problem, retry_s=CLUSTER_RETRY_S)
