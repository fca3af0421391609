"""Decides when the device of a configuration is contacted, and then runs `pipeline` for it.

Many events do not call for a read of the device: the worker's own writes, or a grant that still says to wait. So each
object has a schedule. The device is read when that is due, or when one of its inputs has changed.
"""

import asyncio
from collections.abc import Callable
from concurrent.futures import Executor
from contextlib import ExitStack, closing
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import get_str
from gitops_ctl.devices.config.objects import view_config
from gitops_ctl.devices.config.worker.decision import (
    describe_grant,
    read_opt_in,
)
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.pipeline import ConfigPipeline
from gitops_ctl.devices.config.worker.reader import ConfigReader
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.state import ConfigSchedule, ScheduleInputs
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.config.worker.undo import is_undo_due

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
    ) -> None:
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
        # A requeue would put an interrupted write behind the routine checks of the whole fleet.
        while not self._deps.devices.is_ready and not self._stopped.is_set():
            await self._deps.worker.clock.sleep(_STARTUP_POLL_S)
        with ExitStack() as turn:
            await self._checks.acquire()
            turn.callback(self._checks.release)
            if self._stopped.is_set():
                return None
            return await self._read_and_reconcile(key, on_attempt=turn.close)

    async def _read_and_reconcile(self, key: NamespacedName, *, on_attempt: Callable[[], None]) -> float | None:
        """Reconcile the object, or forget it if it is gone or belongs to another worker."""
        obj = self._reader.find_watched(key) or await self._reader.fetch(key)
        if obj is None or not self._deps.worker.share.has(view_config(obj).spec.device_ref.name):
            self._schedules.pop(key, None)
            self._reader.forget(key)
            self._deps.steps.remove(key.name)
            self._deps.undo_files.remove(key.name)
            return None
        with closing(ConfigStore(self._deps, self._reader, obj, on_attempt=on_attempt)) as store:
            return await self._reconcile(key, store)

    async def _reconcile(self, key: NamespacedName, store: ConfigStore) -> float | None:
        """Run the pipeline if the object is due, and schedule its next run."""
        client = self._deps.worker.client
        context = self._deps.devices.find_context(NamespacedName(key.namespace, store.spec.device_ref.name))
        inputs = ScheduleInputs(
            uid=store.uid,
            generation=store.generation,
            request=store.request,
            sibling_keys=store.sibling_keys,
            login_changes=context.login_changes if context else 0,
            outside_changes=self._recorder.count_changes(store.spec.device_ref.name) if self._recorder else 0,
            is_undo_due=is_undo_due(store.status, store.generation),
        )
        schedule = self._schedules.get(key)
        if schedule is None or schedule.inputs != inputs:
            pending_check = schedule.pending_check if schedule and inputs.has_same_spec(schedule.inputs) else None
            schedule = self._schedules[key] = ConfigSchedule(inputs, pending_check=pending_check)
        if (left_s := schedule.due_s - client.clock.boot_s()) > 0 and await _keeps_waiting(store, schedule):
            return left_s
        schedule.due_s = 0.0
        schedule.awaits_grant = False
        schedule.lacks_rollback = False
        delay_s = await ConfigPipeline(self._deps, store, schedule, self._executor, self._recorder).run()
        schedule.due_s = client.clock.boot_s() + (delay_s or 0.0)

        if context and context.device and (chassis := get_str(context.device.spec, "physicalIdentity")):
            self._deps.takeovers.keep_copy(key.name, store.uid, store.status, chassis=chassis)
        return delay_s


async def _keeps_waiting(store: ConfigStore, schedule: ConfigSchedule) -> bool:
    """Return True if a configuration can wait for its next check, and False if a new grant calls for one now.

    One that is waiting for a grant gets the reason of the newest grant written into its status.
    """
    grant = store.status.grant
    if schedule.lacks_rollback and schedule.opt_in != read_opt_in(grant, store.generation):
        schedule.unusable_secrets = None
        return False
    if not schedule.awaits_grant:
        return True
    if grant is not None and grant.permits_write(store.generation):
        return False
    if store.status.phase == "Pending":
        await store.update(store.apply_readiness(store.status, describe_grant(grant, store.generation)))
    return True
