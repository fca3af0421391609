"""Controller for the device configurations, of every kind, of one namespace. It runs inside the network worker.

An object is enqueued when its spec, its grant or its `requested-at` annotation changes, and when its next check is due.
Objects that may be written go first. The informer keeps a summary only, and `reader` a bounded number of whole objects,
so memory does not grow with the size of the fleet's configuration.
"""

import asyncio
from collections import Counter
from dataclasses import dataclass
from operator import attrgetter
from sys import intern
from typing import Final

import structlog

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import ConfigSecretRef
from gitops_ctl.api.predicates import reconcile_triggers
from gitops_ctl.api.view import get_json
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.core.threads import ThreadPool
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.model import LARGE_CHANGE
from gitops_ctl.devices.config.objects import fetch_config, view_config
from gitops_ctl.devices.config.secret_origins import SecretOrigins, read_places
from gitops_ctl.devices.config.worker.delays import GRANT_WAIT_S, ReconcileDelays
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.history_service import HistoryService
from gitops_ctl.devices.config.worker.reader import ConfigReader
from gitops_ctl.devices.config.worker.reconciler import MAX_CONCURRENT_CHECKS, ConfigReconciler
from gitops_ctl.devices.config.worker.recorder import HistoryRecorder
from gitops_ctl.devices.config.worker.secret_refs import read_secret_values
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.kube.runtime.async_queue import AsyncQueue
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import ONE_PER_KEY, Controller, RetryIntervals
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.informer_union import InformerUnion
from gitops_ctl.kube.runtime.workqueue import Lane, WorkQueue

log = structlog.get_logger(__name__)

MAX_CONCURRENT_RECONCILES: Final = 64
_PAGE_SIZE: Final = 20
_FLUSH_S: Final = 2.0
_DEVICE_INDEX: Final = "device"


@dataclass(frozen=True, slots=True)
class ConfigSummary:
    """The informer's summary of an IOSXEConfig. A change of `inputs` calls for a reconcile."""

    kind: str
    created: str
    device: str
    generation: int
    phase: str
    is_current: bool
    awaits_grant: bool
    may_write: bool
    is_paused: bool
    awaits_change: bool
    is_writing: bool
    inputs: tuple[object, ...]


class ConfigWorker:
    """Watches the configurations of one namespace and reconciles them, until `stop` is called."""

    def __init__(self, deps: ConfigWorkerDependencies) -> None:
        worker = deps.worker
        self._deps = deps
        self._undecided: set[NamespacedName] = set()
        self._delays = ReconcileDelays(worker.changes, worker.clock)
        self._reader = ConfigReader(worker.client, is_watched=self._is_watched, find_kind=self._find_kind)
        members = [
            Informer(worker.client, kind, trim=self._trim, namespace=worker.namespace, page_size=_PAGE_SIZE)
            for kind in DEVICE_CONFIGS.values()
        ]
        self._informer = InformerUnion(members, get_created=attrgetter("created"))
        self._informer.cache.add_index(_DEVICE_INDEX, lambda _key, config: (config.device,))
        self._informer.add_handler(self._handle_change)
        queue: WorkQueue[NamespacedName] = WorkQueue(
            workers=MAX_CONCURRENT_RECONCILES, later_workers=MAX_CONCURRENT_CHECKS, random_fn=worker.client.draw
        )
        self.queue = AsyncQueue(queue, clock=worker.clock)
        self._recorder = (
            HistoryRecorder(
                deps,
                deps.history,
                on_change=self._check_device,
                fetch_origins=self.fetch_origins,
                fetch_configs=self._fetch_configs,
            )
            if deps.history
            else None
        )
        answer = deps.history.answer if deps.history else None
        self.history = (
            HistoryService(deps, self._recorder, answer, self._list_devices) if self._recorder and answer else None
        )

    def count_phases(self) -> Counter[str]:
        """Return the number of this worker's configurations in each phase."""
        has = self._deps.worker.share.has
        return Counter(config.phase or "Pending" for _, config in self._informer.cache.items() if has(config.device))

    async def run(self) -> None:
        """Reconcile until stopped. A write that outlasts the drain deadline is recovered by the next worker."""
        poll_s = self._deps.worker.intervals.worker_poll_s
        tasks = [asyncio.create_task(self._deps.events.run(), name="configuration events")]
        if self._recorder is not None:
            tasks.append(asyncio.create_task(self._recorder.run(), name="configuration history"))
        # Planning holds the interpreter lock, so more threads would only take time from the event loop.
        planning = ThreadPool(max_workers=1, thread_name_prefix="planner")
        reconciler = ConfigReconciler(
            self._deps, self._reader, self.queue.closed, planning, self._recorder, self._delays
        )
        controller = Controller(
            "iosxeconfig",
            self.queue,
            reconciler.reconcile,
            workers=ONE_PER_KEY,  # the queue sets the limit
            intervals=RetryIntervals(blocked_s=poll_s, terminal_s=20 * poll_s),
        )
        try:
            await controller.run_with_informers(*self._informer.members)
            try:
                await asyncio.wait_for(self._deps.events.flush(), _FLUSH_S)
            except TimeoutError:
                log.warning("the last Events were not sent before the shutdown", limit_s=_FLUSH_S)
        finally:
            planning.shutdown(wait=False, cancel_futures=True)
            await cancel_tasks(*tasks)

    def stop(self) -> None:
        """Start no new reconcile, and end once the running ones are over."""
        self.queue.close()

    def check_device(self, name: str) -> None:
        """Log in to a device and compare it now, even if it is in sync, because its account needs or allows that."""
        device = NamespacedName(self._deps.worker.namespace, name)
        if (context := self._deps.devices.find_context(device)) is None:
            return
        context.login_changes += 1
        self._check_device(name)
        if self._recorder is not None:
            self._recorder.retry(name)

    def retry_device(self, device: NamespacedName) -> None:
        """Reconcile a device's configurations now if they are not in sync, and read it again for the history.

        A rejected login is otherwise retried only after minutes.
        """
        cache = self._informer.cache
        for key in cache.by_index(_DEVICE_INDEX, device.name):
            if (config := cache.get(key)) is not None and (config.phase != "InSync" or not config.is_current):
                self._enqueue(key)
        if self._recorder is not None:
            self._recorder.retry(device.name)

    def remove_unused_baselines(self) -> None:
        """Remove the baselines of the devices that are deleted or released. Other workers may share the volume."""
        worker = self._deps.worker
        served = {name for name, _ in self._deps.devices.list_served()}
        self._deps.baselines.remove_if(lambda name: worker.share.has(name) and name not in served)

    async def fetch_secrets(self, device: str) -> list[str]:
        """Return the values that the device's configurations take or took from Secrets; raises GitopsError."""
        return list((await self.fetch_origins(device)).values)

    async def fetch_origins(self, device: str) -> SecretOrigins:
        """Return the values that a device takes or took from Secrets, and their places; raises GitopsError."""
        values: list[str] = []
        places = []
        for obj in await self._fetch_configs(device):
            if refs := [parse(ConfigSecretRef, get_json(ref)) for ref in view_config(obj).spec.secret_refs]:
                values += (await read_secret_values(self._deps.worker.secrets, refs)).values.values()
                places.append(read_places(obj))
        return SecretOrigins(await self._deps.remember_secrets(device, values), places)

    async def _fetch_configs(self, device: str) -> list[JsonObject]:
        await self._informer.wait_until_settled()
        client = self._deps.worker.client
        return [
            self._reader.find_watched(key) or await fetch_config(client, key, kind=self._find_kind(key)) or {}
            for key in list(self._informer.cache.by_index(_DEVICE_INDEX, device))
        ]

    async def _list_devices(self) -> set[str]:
        await self._informer.wait_until_settled()
        return set(filter(self._deps.worker.share.has, (config.device for _, config in self._informer.cache.items())))

    def _check_device(self, name: str) -> None:
        for key in self._informer.cache.by_index(_DEVICE_INDEX, name):
            self._enqueue(key)

    def _update_recorder(self, recorder: HistoryRecorder, name: str) -> None:
        """Record a device's history while at least one of its objects is not paused."""
        if any(not config.is_paused for config in self._list_configs(name)):
            recorder.follow(name)
        else:
            recorder.unfollow(name)

    def _enqueue(self, key: NamespacedName) -> None:
        self._delays.note_event(key)
        self.queue.add(key)

    def _is_watched(self, key: NamespacedName) -> bool:
        config = self._informer.cache.get(key)
        return self._informer.usable and config is not None and self._deps.worker.share.has(config.device)

    def _find_kind(self, key: NamespacedName) -> str:
        return config.kind if (config := self._informer.cache.get(key)) is not None else ""

    def _trim(self, obj: JsonObject) -> ConfigSummary:
        summary = _summarize(obj)
        self._deps.takeovers.note_event(obj)
        if self._deps.worker.share.has(summary.device):
            self._reader.note_event(obj)
        return summary

    def _handle_change(self, change: CacheChange[ConfigSummary]) -> None:
        """Enqueue a configuration whose inputs have changed, and update what the worker tracks of its device."""
        worker = self._deps.worker
        old, new = change.values
        self._delays.note_write(change.key, is_writing=new is not None and new.is_writing)
        for name in {config.device for config in (old, new) if config and worker.share.has(config.device)}:
            self._update_progress(name, is_step=_get_stage(old) != _get_stage(new))
            if self._recorder is not None:
                self._update_recorder(self._recorder, name)
        if new is not None and not worker.share.has(new.device):
            return

        self._update_undecided(change.key, is_undecided=new is not None and new.awaits_grant)
        if old is None and new is not None and new.is_current:
            # After a restart, unfinished work comes first and routine checks are spread out.
            self.queue.add_after(change.key, worker.intervals.spread_s * worker.client.draw())
        elif old is None or new is None or old.inputs != new.inputs:
            self._enqueue_changed(change.key, old, new)

    def _enqueue_changed(self, key: NamespacedName, old: ConfigSummary | None, new: ConfigSummary | None) -> None:
        """Enqueue a configuration: first if it may be written, and later if it lacks its grant in a large fleet.

        The first specs of a large change look like a small one. But the manager answers a small change at once.
        """
        self._delays.note_event(key)
        has_new_spec = old is not None and new is not None and old.generation != new.generation

        if new is not None and new.may_write:
            self.queue.add(key)
        elif has_new_spec and key in self._undecided and len(self._informer.cache) > LARGE_CHANGE:
            self._delays.begin_grant_wait(key)
            self.queue.add_after(key, GRANT_WAIT_S, lane=Lane.RETRY)
        else:
            self.queue.add(key, lane=Lane.RETRY)

    def _update_undecided(self, key: NamespacedName, *, is_undecided: bool) -> None:
        if is_undecided != (key in self._undecided):
            self._delays.extend_grant_wait()
        if is_undecided:
            self._undecided.add(key)
        else:
            self._undecided.discard(key)

    def _update_progress(self, name: str, *, is_step: bool) -> None:
        changes = self._deps.worker.changes
        if any(config.awaits_change for config in self._list_configs(name)):
            changes.pending.add(name)
        else:
            changes.pending.discard(name)
        if is_step:
            changes.note_step(self._deps.worker.clock.boot_s(), is_large=len(changes.pending) > LARGE_CHANGE)

    def _list_configs(self, device: str) -> list[ConfigSummary]:
        cache = self._informer.cache
        return [config for key in cache.by_index(_DEVICE_INDEX, device) if (config := cache.get(key))]


def _get_stage(config: ConfigSummary | None) -> tuple[bool, bool] | None:
    return (config.awaits_change, config.is_writing) if config else None


def _summarize(obj: JsonObject) -> ConfigSummary:
    config = view_config(obj)
    metadata = config.metadata
    spec = config.spec
    status = config.status
    generation = metadata.generation
    grant = status.grant
    has_attempt = status.attempt is not None
    is_decided = grant is not None and grant.generation == generation
    has_slot = grant is not None and is_decided and grant.state == "Granted" and not grant.needs_slot
    has_other_slot = grant is not None and grant.reason in (GrantReason.UNDO, GrantReason.HELD_REPAIR)
    is_current = status.observed_generation == generation and not has_attempt
    is_unfinished = not is_current or status.phase == "Pending"
    return ConfigSummary(
        kind=intern(config.kind),
        created=metadata.creation_timestamp or "",
        device=spec.device_ref.name,
        generation=generation,
        phase=status.phase or "",
        is_current=is_current,
        awaits_grant=not is_decided,
        may_write=has_slot or has_attempt or has_other_slot,
        is_paused=spec.drift_policy == "pause",
        awaits_change=spec.drift_policy == "revert" and is_unfinished,
        is_writing=has_attempt,
        inputs=(*reconcile_triggers(obj), get_json(grant)),
    )
