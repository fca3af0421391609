"""Decides when the device of a configuration is contacted, and then runs `pipeline` for it.

Many events do not call for a read of the device: the worker's own writes, or a grant that still says to wait. So each
object has a schedule. The device is read when that is due, or when one of its inputs has changed.
"""

import asyncio
from concurrent.futures import Executor
from contextlib import ExitStack, closing
from dataclasses import replace
from typing import Final

from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_str
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.worker.claims import apply_claims
from gitops_ctl.devices.config.worker.decision import (
    describe_grant,
    is_settled,
    read_opt_in,
)
from gitops_ctl.devices.config.worker.delays import ReconcileDelays, compute_routine_delay_s
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.given_specs import GivenSpec
from gitops_ctl.devices.config.worker.held_repair import is_repair_granted
from gitops_ctl.devices.config.worker.model import ConfigBlocked
from gitops_ctl.devices.config.worker.pipeline import ConfigPipeline
from gitops_ctl.devices.config.worker.reader import ConfigReader
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.state import ConfigSchedule, PendingCheck, ScheduleInputs
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.undo import is_undo_due
from gitops_ctl.devices.worker.device_context import DeviceContext

MAX_CONCURRENT_CHECKS: Final = 16
"""Limits the reconciles that have not reached a commit yet.

That part takes most of the CPU, so a busy worker or API server slows down new writes, and not those under a timer.
"""
_STARTUP_POLL_S: Final = 0.5


class ConfigReconciler:
    """Keeps the schedule of each object, and limits how many devices are compared at the same time."""

    def __init__(
        self,
        deps: ConfigWorkerDependencies,
        reader: ConfigReader,
        stopped: asyncio.Event,
        executor: Executor,
        recorder: HistoryRecorder | None,
        delays: ReconcileDelays,
    ) -> None:
        self._delays = delays
        self._deps = deps
        self._recorder = recorder
        self._reader = reader
        self._stopped = stopped
        self._executor = executor
        self._checks = asyncio.Semaphore(MAX_CONCURRENT_CHECKS)
        self._schedules: dict[NamespacedName, ConfigSchedule] = {}

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Reconcile one configuration with its device. Return the seconds until its next check, or None for no check.

        At most `MAX_CONCURRENT_CHECKS` run at once. One stops counting when it has stored the first step of a write.
        """
        if wait_s := self._delays.compute_wait_s(key):
            return wait_s
        self._delays.note_start(key)

        with await self._wait_for_turn() as turn:
            if self._stopped.is_set():
                return None

            obj = self._reader.find_watched(key) or await self._reader.fetch(key)
            if obj is None or not self._deps.worker.share.has(view_config(obj).spec.device_ref.name):
                self._forget(key)
                return None

            with closing(ConfigStore(self._deps, self._reader, obj, on_attempt=turn.close)) as store:
                clock = self._deps.worker.clock
                schedule = self._update_schedule(key, store)
                stored_check = store.status.last_device_check

                left_s = schedule.due_s - clock.boot_s()
                failure = self._take_login_failure(store, schedule)
                if left_s > 0 and failure is None and await _keeps_waiting(store, schedule):
                    self._note_routine(store, schedule, stored_check)
                    return left_s

                _reset_schedule(schedule)
                pipeline = ConfigPipeline(self._deps, store, schedule, self._executor, self._recorder)
                delay_s = await (pipeline.report_error(failure) if failure else pipeline.run())
                schedule.due_s = clock.boot_s() + (delay_s or 0.0)

                self._note_routine(store, schedule, stored_check)
                self._copy_ownership(store)
                self._keep_given_spec(store, schedule)
                return delay_s

    async def _wait_for_turn(self) -> ExitStack:
        """Wait until the devices are listed and a comparison may begin. Closing the result ends the turn."""
        # A requeue would put an interrupted write behind the routine checks of the whole fleet.
        while not self._deps.devices.is_ready and not self._stopped.is_set():
            await self._deps.worker.clock.sleep(_STARTUP_POLL_S)

        await self._checks.acquire()
        turn = ExitStack()
        turn.callback(self._checks.release)
        return turn

    def _forget(self, key: NamespacedName) -> None:
        """Drop what is kept of an object that is gone, or belongs to another worker."""
        self._schedules.pop(key, None)
        self._reader.forget(key)
        self._deps.steps.remove(key.name)
        self._deps.undo_files.remove(key.name)
        self._deps.given_specs.remove(key.name)

    def _update_schedule(self, key: NamespacedName, store: ConfigStore) -> ConfigSchedule:
        """Return the object's schedule. If an input has changed, that is a new one, which is due at once."""
        context = self._find_context(store)
        inputs = ScheduleInputs(
            uid=store.uid,
            generation=store.generation,
            request=store.request,
            sibling_keys=store.sibling_keys,
            login_changes=context.login_changes if context else 0,
            outside_changes=self._recorder.count_changes(store.spec.device_ref.name) if self._recorder else 0,
            is_undo_due=is_undo_due(store.status, store.generation),
            is_repair_granted=is_repair_granted(store.status, store.generation),
        )
        schedule = self._schedules.get(key)
        if schedule is None or schedule.inputs != inputs:
            pending_check = _carry_over_check(schedule, store) if schedule else None
            schedule = self._schedules[key] = ConfigSchedule(inputs, pending_check=pending_check)
        return schedule

    def _take_login_failure(self, store: ConfigStore, schedule: ConfigSchedule) -> ConfigBlocked | None:
        """Return why the history has lost a device that waits for its next comparison, once for each loss.

        It goes into the status as it is. One more login would only take time, or count towards locking the account.
        """
        failure = self._recorder.get_login_failure(store.spec.device_ref.name) if self._recorder else None
        is_new = failure is not schedule.login_failure
        schedule.login_failure = failure

        # The status goes on showing a failed write, so only a sample can tell that the device is off since.
        is_off = is_new and failure is not None and failure.readiness.reason == TransactionReason.UNREACHABLE
        if is_off and store.status.phase == "Failed" and (context := self._find_context(store)):
            context.samples.add(self._deps.worker.clock.boot_s())

        # A held write waits for days, and its device is compared no more often than any other.
        status = store.status
        is_held = status.phase == "Pending" and not status.attempt and schedule.unusable_secrets is None
        is_idle = schedule.due_s > 0 and (is_held or status.phase in ("InSync", "Drifted"))
        return failure if is_new and is_idle else None

    def _note_routine(self, store: ConfigStore, schedule: ConfigSchedule, stored_check: str | None) -> None:
        """Let the next reconcile wait for a large change, unless it is a retry or has a network check to finish.

        `stored_check` is `status.lastDeviceCheck` from before this reconcile, which may not have stored a newer one.
        """
        clock = self._deps.worker.clock
        left_s = schedule.due_s - clock.boot_s()
        checked = stored_check or store.status.last_device_check
        is_routine = store.status.phase == "InSync" or schedule.awaits_grant
        if not is_routine or not checked or left_s <= 0 or schedule.failures or schedule.pending_check is not None:
            return

        age_s = (clock.wall() - from_rfc3339(checked)).total_seconds() + left_s
        delay_s = compute_routine_delay_s(interval_s=to_seconds(store.spec.drift_detect_interval), stored_age_s=age_s)
        self._delays.note_routine(store.key, latest_s=schedule.due_s + delay_s)

    def _copy_ownership(self, store: ConfigStore) -> None:
        if store.must_inherit:
            return
        context = self._find_context(store)
        if context and context.device and (chassis := get_str(context.device.spec, "physicalIdentity")):
            self._deps.takeovers.keep_copy(store.key.name, store.uid, store.status, chassis=chassis)

    def _keep_given_spec(self, store: ConfigStore, schedule: ConfigSchedule) -> None:
        spec_hash = store.status.last_applied_hash
        if schedule.is_spec_kept or not spec_hash or not is_settled(store.status, store.generation):
            return
        given = GivenSpec(
            uid=store.uid,
            generation=store.generation,
            spec_hash=spec_hash,
            spec=dict(store.spec.to_dict()),
            inline=dict(store.inline),
        )
        self._deps.given_specs.write(store.key.name, given)
        schedule.is_spec_kept = True

    def _find_context(self, store: ConfigStore) -> DeviceContext | None:
        return self._deps.devices.find_context(NamespacedName(store.key.namespace, store.spec.device_ref.name))


def _carry_over_check(earlier: ConfigSchedule, store: ConfigStore) -> PendingCheck | None:
    """Return the network check that an earlier schedule has left, if the object still has the spec that was written.

    A conversion for packed storage gives the same spec a new generation, for which the check then reports.
    """
    pending = earlier.pending_check
    if pending is None or earlier.inputs.uid != store.uid:
        return None
    if earlier.inputs.generation == store.generation:
        return pending
    if pending.spec_digest != store.digest_spec():
        return None
    return pending._replace(check=replace(pending.check, generation=store.generation))


def _reset_schedule(schedule: ConfigSchedule) -> None:
    """Clear what the last run of the pipeline has set, so that the object stays due if the next one raises."""
    schedule.due_s = 0.0
    schedule.awaits_grant = False
    schedule.lacks_rollback = False
    schedule.claimed_ownership = ""


async def _keeps_waiting(store: ConfigStore, schedule: ConfigSchedule) -> bool:
    """Return True if a configuration can wait for its next check, and False if a new grant calls for one now.

    One that is waiting for a grant gets the reason of the newest grant written into its status.
    """
    plan = store.status.plan
    if store.must_inherit or (store.former_nodes and plan is not None and plan.absent_nodes is None):
        schedule.unusable_secrets = None
        return False

    grant = store.status.grant
    if schedule.lacks_rollback and schedule.opt_in != read_opt_in(grant, store.generation):
        schedule.unusable_secrets = None
        return False
    if not schedule.awaits_grant:
        return True
    if grant is not None and grant.permits_write(store.generation):
        return False
    if store.status.phase == "Pending":
        apply_claims(store, schedule)
        await store.update(store.apply_readiness(store.status, describe_grant(grant, store.generation)))
    return True
