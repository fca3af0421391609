"""The worker of one NetworkController: its informers, its loops and the queue of its configs."""

import asyncio
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from typing import Any, Final

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller import ConfigGrants, NetworkController
from gitops_ctl.api.cisco.network_controller_config_status import ConfigReason
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_bool
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP, NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import ONE_PER_KEY
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.status import replace_status
from gitops_ctl.kube.telemetry.controller_worker_metrics import ControllerWorkerMetrics
from gitops_ctl.network_controllers.adapters.registry import Registration
from gitops_ctl.network_controllers.worker.cached import CachedConfig, trim_config
from gitops_ctl.network_controllers.worker.client import ControllerClient
from gitops_ctl.network_controllers.worker.dependencies import ControllerWorkerDependencies
from gitops_ctl.network_controllers.worker.grants import read_grants
from gitops_ctl.network_controllers.worker.health import ControllerMonitor
from gitops_ctl.network_controllers.worker.leases import SectionLeaser
from gitops_ctl.network_controllers.worker.material import MaterialPaths, MaterialWatcher
from gitops_ctl.network_controllers.worker.overdue import OverdueWatcher
from gitops_ctl.network_controllers.worker.reconciler import ConfigReconciler, WorkerView
from gitops_ctl.network_controllers.worker.status import ReconcileVerdict, build_stopped_status
from gitops_ctl.network_controllers.worker.store import FIELD_MANAGER

_REPORTER: Final = "gitops-ctl.dev/controller-worker"
_SHUTDOWN_S: Final = 5.0


class ControllerWorker(ManagedController):
    """Serves one generation of a NetworkController. Constructing it contacts nothing; call `run` once."""

    def __init__(
        self,
        client: KubeClient,
        controller: JsonObject,
        registration: Registration,
        paths: MaterialPaths,
        *,
        identity: str,
        clock: Clock | None = None,
    ) -> None:
        """Create the worker. `identity` must differ for each start of a process, because it holds the Leases."""
        self.deps = deps = build_dependencies(client, controller, registration, paths, identity, clock or client.clock)
        self.metrics = deps.metrics
        self.monitor = ControllerMonitor(deps, on_recovery=self._enqueue_all)
        self.overdue = OverdueWatcher(deps)
        self.watcher = MaterialWatcher(paths, self._on_rotation, clock=deps.clock)
        self._namespace = namespace = deps.controller.metadata.namespace
        self._configs = Informer(client, NETWORK_CONTROLLER_CONFIG, trim=trim_config, namespace=namespace, page_size=10)
        self._sources = Informer(client, CONFIG_MAP, trim=lambda _: None, namespace=namespace, metadata_only=True)
        controllers = Informer(client, NETWORK_CONTROLLER, trim=read_grants, namespace=namespace)
        view = WorkerView(
            list_configs=self._list_configs,
            get_config_version=partial(self._get_version, self._configs),
            get_source_version=partial(self._get_version, self._sources),
            get_api_version=lambda: self.monitor.health.api_version,
        )
        self._reconciler = ConfigReconciler(deps, view)
        builder = ControllerBuilder("networkcontrollerconfig", client, workers=ONE_PER_KEY, per_namespace=False)
        self._queue = builder.queue
        self.metrics.controllers.instrument("networkcontrollerconfig", self._queue)
        builder.reconciles(self._configs, self._on_config_change)
        builder.watches(self._sources, self._on_source_change)
        builder.watches(controllers, self._on_controller_change)
        for task in (
            deps.events.run,
            self.watcher.run,
            self.overdue.task.run,
            *(task.run for task in self.monitor.tasks),
        ):
            builder.runs(task)
        super().__init__(builder.build(self._reconcile))

    @property
    def is_ready(self) -> bool:
        """True once the configs and their sources are listed. The controller's health does not count.

        A worker that cannot say that a result is stale is not ready, so that the manager says so.
        """
        return self._configs.synced.is_set() and self._sources.synced.is_set() and not self.overdue.is_unheard

    async def run(self) -> None:
        """Run until `stop` is called and the reconciles in progress have stored their journals.

        Then mark the configs as Paused if the NetworkController is paused, and close the session.
        """
        try:
            await super().run()
            with suppress(GitopsError, TimeoutError):
                async with asyncio.timeout(_SHUTDOWN_S):
                    await self._mark_paused()
                    await self.deps.events.flush()
        finally:
            await self.deps.client.close()

    async def _reconcile(self, key: NamespacedName) -> float | None:
        changed = self._queue.get_preemption_event(key)
        with self.overdue.watch_reconcile(key) as note_progress:

            def is_interrupted() -> bool:
                note_progress()  # a reconcile asks after each step
                return changed.is_set() or self._queue.closed.is_set()

            delay_s = await self._reconciler.reconcile(key, is_interrupted)
        self.overdue.expect(key, delay_s)
        return delay_s

    def _list_configs(self) -> Iterator[CachedConfig]:
        name = self.deps.controller.metadata.name
        return (config for _, config in self._configs.cache.items() if config.controller == name)

    def _get_version(self, informer: Informer[Any], name: str) -> str:
        entry = informer.cache.get_entry(NamespacedName(self._namespace, name))
        return entry.version if entry else ""

    def _enqueue_all(self, *, urgent: bool = False) -> None:
        for config in self._list_configs():
            self._queue.add(NamespacedName(self._namespace, config.name), urgent=urgent)

    def _on_rotation(self) -> None:
        self.deps.client.rotate()
        self.monitor.request_probe()
        self._enqueue_all(urgent=True)

    def _on_config_change(self, change: CacheChange[CachedConfig]) -> None:
        old, new = change.values
        if old == new or all(item.controller != self.deps.controller.metadata.name for item in (old, new) if item):
            return
        self._queue.add(change.key, urgent=True)
        changed = set(old.sections if old else ()) ^ set(new.sections if new else ())
        for peer in self._list_configs():
            if changed.intersection(peer.sections) and any(peer.scope == item.scope for item in (old, new) if item):
                self._queue.add(NamespacedName(self._namespace, peer.name), urgent=True)

    def _on_controller_change(self, change: CacheChange[ConfigGrants | None]) -> None:
        self.monitor.request_publish()
        old, new = change.values
        if old == new or change.key.name != self.deps.controller.metadata.name:
            return
        for config in self._list_configs():
            is_own = (old and old.find(config.name)) != (new and new.find(config.name))
            self._queue.add(NamespacedName(self._namespace, config.name), urgent=is_own)

    def _on_source_change(self, change: CacheChange[None]) -> None:
        for config in self._list_configs():
            if config.config_map == change.key.name:
                self._queue.add(NamespacedName(self._namespace, config.name), urgent=True)

    async def _mark_paused(self) -> None:
        """Set the status of every config to Paused if the controller is paused, since nothing will refresh it."""
        kube = self.deps.kube
        live = await kube.find(NETWORK_CONTROLLER.path(self._namespace, self.deps.controller.metadata.name))
        if not get_bool(live or {}, "spec", "paused"):
            return
        verdict = ReconcileVerdict("Paused", ConfigReason.PAUSED, "the NetworkController is paused")
        for config in list(self._list_configs()):
            if obj := await kube.find(NETWORK_CONTROLLER_CONFIG.path(self._namespace, config.name)):
                status = build_stopped_status(obj, verdict, [], self.deps.clock.wall())
                await replace_status(kube, NETWORK_CONTROLLER_CONFIG, obj, status, manager=FIELD_MANAGER)


def build_dependencies(
    kube: KubeClient, obj: JsonObject, registration: Registration, paths: MaterialPaths, identity: str, clock: Clock
) -> ControllerWorkerDependencies:
    """Create the adapter, HTTP client, Lease manager, Event recorder and metrics for the NetworkController `obj`."""
    controller = parse(NetworkController, {**obj, "status": None})
    adapter = registration.factory()
    client = ControllerClient(controller.spec, adapter, paths, clock=clock, draw=kube.draw)
    metrics = ControllerWorkerMetrics(requests=lambda: kube.calls)
    metrics.endpoint_requests = client.transport.counts
    return ControllerWorkerDependencies(
        kube=kube,
        client=client,
        leaser=SectionLeaser(kube, controller.metadata, request_timeout_s=client.transport.timeout_s, clock=clock),
        controller=controller,
        descriptor=registration.descriptor,
        adapter=adapter,
        paths=paths,
        identity=identity,
        clock=clock,
        events=EventRecorder(kube, instance=identity, controller=_REPORTER),
        metrics=metrics,
    )
