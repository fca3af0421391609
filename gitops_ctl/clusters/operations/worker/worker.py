"""The cluster worker's top level: informers for its namespace and one runner per TalosCluster."""

import asyncio
from collections.abc import Sequence
from typing import Final

import structlog

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.clusters.operations.worker.cluster import ClusterRunner, WorkerDependencies
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.periodic import wait_for_event
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.resources import TALOS_CLUSTER, TALOS_MACHINE, TALOS_OPERATION
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.informer import Informer, InformerTiming, run_informers

log = structlog.get_logger(__name__)

_RESTART_DELAY_S: Final = 30.0


class ClusterWorker:
    """Observes all TalosClusters of one namespace and executes their operations' requests, until `stop` is called."""

    def __init__(self, deps: WorkerDependencies, *, namespace: str, timing: InformerTiming | None = None) -> None:
        self._deps = deps
        self._informers = {
            resource: Informer(deps.own, resource, trim=strip_managed_fields, namespace=namespace, timing=timing)
            for resource in (TALOS_CLUSTER, TALOS_MACHINE, TALOS_OPERATION)
        }
        self._runners: dict[NamespacedName, tuple[ClusterRunner, asyncio.Task[None]]] = {}
        self._changed = asyncio.Event()
        self._stopping = False
        for resource, informer in self._informers.items():
            informer.add_handler(self._on_cluster_change if resource is TALOS_CLUSTER else self._on_dependent_change)

    @property
    def is_ready(self) -> bool:
        """True once all informers have synced. Before that, a missing object may still exist."""
        return all(informer.synced.is_set() for informer in self._informers.values())

    @property
    def runners(self) -> Sequence[ClusterRunner]:
        """The runner of each TalosCluster."""
        return [runner for runner, _ in self._runners.values()]

    async def run(self) -> None:
        """Run until `stop` is called. Requests that are being executed then get `drain_s` seconds to finish."""
        clock = self._deps.own.clock
        async with run_informers(*self._informers.values()):
            try:
                while not self._stopping:
                    self._changed.clear()
                    if self.is_ready:
                        self._sync_runners()
                    await wait_for_event(self._changed, clock=clock, timeout_s=1.0 if not self.is_ready else 60.0)
                for runner, _ in self._runners.values():
                    runner.stop()
                if active := [task for _, task in self._runners.values()]:
                    await asyncio.wait(active, timeout=self._deps.intervals.drain_s)
            finally:
                tasks = [task for _, task in self._runners.values()]
                await cancel_tasks(*tasks)

    def stop(self) -> None:
        """Stop starting new work and make `run` return."""
        self._stopping = True
        self._changed.set()

    # WorkerCaches implementation.

    def cluster(self, key: NamespacedName) -> JsonObject | None:
        """Return the cached TalosCluster."""
        return self._informers[TALOS_CLUSTER].cache.get(key)

    def machines(self, key: NamespacedName) -> Sequence[JsonObject]:
        """Return the cached TalosMachines of a cluster."""
        return [obj for _, obj in self._informers[TALOS_MACHINE].cache.items() if _cluster_key(obj) == key]

    def operations(self, key: NamespacedName) -> Sequence[JsonObject]:
        """Return the cached TalosOperations of a cluster."""
        return [obj for _, obj in self._informers[TALOS_OPERATION].cache.items() if _cluster_key(obj) == key]

    def _sync_runners(self) -> None:
        present = set(self._informers[TALOS_CLUSTER].cache)
        for key in self._runners.keys() - present:
            runner, task = self._runners.pop(key)
            runner.stop()
            task.cancel()
        for key in present - self._runners.keys():
            runner = ClusterRunner(key, deps=self._deps, caches=self)
            self._runners[key] = (runner, asyncio.create_task(self._supervise(runner), name=f"cluster {key}"))

    async def _supervise(self, runner: ClusterRunner) -> None:
        """Run one cluster's runner, restarting it after an unexpected exception. Other clusters are not affected."""
        while True:
            try:
                return await runner.run()
            except Exception:
                log.exception("cluster runner failed", cluster=str(runner.key))
            await self._deps.own.clock.sleep(_RESTART_DELAY_S)

    def _on_cluster_change(self, change: CacheChange[JsonObject]) -> None:
        self._changed.set()
        self._trigger(change.key)

    def _on_dependent_change(self, change: CacheChange[JsonObject]) -> None:
        for entry in (change.old, change.new):
            if entry is not None:
                self._trigger(_cluster_key(entry.value))

    def _trigger(self, key: NamespacedName) -> None:
        if key in self._runners:
            self._runners[key][0].trigger()


def _cluster_key(obj: JsonObject) -> NamespacedName:
    return NamespacedName(get_str(obj, "metadata", "namespace"), get_str(obj, "spec", "clusterRef", "name"))
