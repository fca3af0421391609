"""Controller for topology-aware scheduling: informers, work queues and five reconcilers.

Sources become NodeFeatures, Node labels become profiles and Topologies, both become flavors, and flavors become queue
plans. The reconcilers communicate only through the cluster. Kueue and Node Feature Discovery may be installed or
removed at any time: work that needs them waits and is requeued when they are available.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace

import structlog

from gitops_ctl.clusters.scheduling.caches import SchedulingCaches, cluster_key
from gitops_ctl.clusters.scheduling.dependencies import SchedulingDependencies
from gitops_ctl.clusters.scheduling.deployments.controller import build_deployment_controllers
from gitops_ctl.clusters.scheduling.event_handlers import EventHandlers, WorkQueues
from gitops_ctl.clusters.scheduling.flavors.index import FlavorIndex
from gitops_ctl.clusters.scheduling.flavors.reconciler import FlavorReconciler
from gitops_ctl.clusters.scheduling.informers import InformerManager
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.devices import build_mirror_controller
from gitops_ctl.clusters.scheduling.profiles.index import ProfileIndex
from gitops_ctl.clusters.scheduling.profiles.reconciler import ProfileReconciler
from gitops_ctl.clusters.scheduling.queues.migration import drain_age_s, is_draining
from gitops_ctl.clusters.scheduling.queues.reconciler import QueueReconciler
from gitops_ctl.clusters.scheduling.sources.dependencies import TopologySourceDependencies
from gitops_ctl.clusters.scheduling.sources.reconciler import TopologySourceReconciler
from gitops_ctl.clusters.scheduling.sources.triggers import DEDUPLICATION_S
from gitops_ctl.clusters.scheduling.topologies.reconciler import TopologyReconciler
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CLUSTER_QUEUE, KUEUE_GROUP
from gitops_ctl.kube.runtime.builder import ControllerBuilder, ManagedController, WiredController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import ONE_PER_KEY, RetryIntervals
from gitops_ctl.kube.runtime.events import Emit, discard_event
from gitops_ctl.kube.runtime.informer import InformerTiming

log = structlog.get_logger(__name__)


class SchedulingController(ManagedController):
    """Keeps Node labels and Kueue's Topologies, ResourceFlavors and ClusterQueues in line with the TopologySources."""

    def __init__(
        self,
        client: KubeClient,
        *,
        options: SchedulingOptions | None = None,
        emit: Emit = discard_event,
        require: Callable[[], None] = lambda: None,
        timing: InformerTiming | None = None,
        pace: RetryIntervals | None = None,
    ) -> None:
        """Create the controller. `require` raises LeadershipLost when the manager may no longer write."""
        self.options = options or SchedulingOptions()
        self.caches = SchedulingCaches(client, options=self.options, timing=timing)
        pace = pace or RetryIntervals(blocked_s=60.0)
        # Retry terminal errors too: the objects are generated, so a rejection ends only when an admission rule changes,
        # and no event signals that.
        self._emit = emit
        self._intervals = replace(pace, terminal_s=pace.blocked_s)
        self._clock = client.clock
        self._reported_problem: str | None = None
        self._informers = InformerManager(
            client.clock, self.caches, on_ready=self._on_ready, on_availability=self._report_availability
        )
        deps = SchedulingDependencies(
            client=client,
            caches=self.caches,
            profiles=ProfileIndex(self.caches.nodes.cache, options=self.options, clock=client.clock),
            flavor_index=FlavorIndex(options=self.options),
            clock=client.clock,
            emit=emit,
            require_leader=require,
            options=self.options,
        )
        self._topologies = TopologyReconciler(deps)
        self._flavors = FlavorReconciler(deps)
        self._profiles = ProfileReconciler(deps, self._topologies)
        self._queues = QueueReconciler(deps, on_released=self._enqueue_node)
        self._sources = TopologySourceReconciler(self._build_source_deps(client, emit, require))
        wired = self._build_controllers(client)
        super().__init__(*wired, *self._build_optional(deps, timing), informer_manager=self._informers.run)
        self.work = WorkQueues(*(item.controller.queue for item in wired))
        self._handlers = EventHandlers(deps, self.work, self._topologies)
        self._handlers.register()
        self.caches.sources.add_handler(self._on_source_status)

    @property
    def is_kueue_unsupported(self) -> bool:
        """True if Kueue is installed, but only at unsupported versions."""
        return self.caches.kueue.problem is not None

    def drains(self) -> Mapping[str, float | None]:
        """Return the age in seconds of each running drain of a ClusterQueue, by queue name; None if it is unknown."""
        now = self._clock.wall()
        return {key.name: drain_age_s(queue, now=now) for key, queue in self.caches.pools.items() if is_draining(queue)}

    def _build_controllers(self, client: KubeClient) -> list[WiredController]:
        """Return one controller for each field of `WorkQueues`, in the same order."""
        return [
            ControllerBuilder(name, client, workers=workers, intervals=self._intervals, per_namespace=False).build(
                reconcile
            )
            for name, workers, reconcile in (
                ("topologysource", ONE_PER_KEY, self._reconcile_source),
                ("nodeprofile", 8, self._profiles.reconcile),
                ("topology", 1, self._topologies.reconcile),
                ("resourceflavor", 4, self._reconcile_flavor),
                ("clusterqueue", 2, self._queues.reconcile),
            )
        ]

    def _build_optional(self, deps: SchedulingDependencies, timing: InformerTiming | None) -> Iterator[WiredController]:
        """Yield the controllers that options enable: the mirror of the devices' profile, and ModelDeployments."""
        client = deps.client
        require_leader = deps.require_leader
        intervals = self._intervals
        if self.options.mirror_devices_profile:
            yield build_mirror_controller(
                client, self.caches.nodes, require_leader=require_leader, intervals=intervals, timing=timing
            )
        if namespaces := self.options.model_namespaces:
            yield from build_deployment_controllers(deps, namespaces, intervals=intervals, timing=timing)

    def _enqueue_node(self, name: str) -> None:
        self.work.nodes.add(cluster_key(name))

    async def _reconcile_flavor(self, key: NamespacedName) -> float | None:
        requeue_after_s = await self._flavors.reconcile(key)
        for name in self._flavors.replaced_by(key.name):
            self.work.flavors.add(cluster_key(name))
        return requeue_after_s

    async def _reconcile_source(self, key: NamespacedName) -> float | None:
        requeue_after_s = await self._sources.reconcile(key) if self.caches.check_ready("sources") else None
        return None if requeue_after_s is None else max(requeue_after_s, DEDUPLICATION_S)

    def _on_source_status(self, change: CacheChange[JsonObject]) -> None:
        """Requeue a TopologySource whose status another writer changed, such as a stopped manager.

        Profiles depend on that status. What is remembered of a deleted source is dropped.
        """
        _, new = change.values
        if new is None:
            self._sources.forget(change.key.name)
        elif self._sources.has_foreign_status(new):
            self.work.sources.add_after(change.key, DEDUPLICATION_S)

    # Availability of the caches.

    def _on_ready(self, gained: set[str]) -> None:
        work = self.work
        caches = self.caches
        flavors = (cluster_key(name) for name in self._flavors.managed_names())
        for needed, queue, keys in (
            ({"sources", "features"}, work.sources, caches.sources.cache),
            ({"profiles"}, work.nodes, caches.nodes.cache),
            ({"profiles", "flavors"}, work.topologies, caches.topologies.cache),
            ({"flavors"}, work.flavors, flavors),
            ({"queues"}, work.queues, caches.queues.cache),
        ):
            if needed & gained:
                for key in keys:
                    queue.add(key)

    def _report_availability(self) -> None:
        kueue = self.caches.kueue
        nfd = self.caches.nfd
        log.info("scheduling APIs discovered", kueue=kueue.state or "served", nfd=nfd.state or "served")
        if (kueue.problem and kueue.state) == self._reported_problem:
            return
        self._reported_problem = kueue.problem and kueue.state
        if kueue.problem is None:
            return
        crd: JsonObject = {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{CLUSTER_QUEUE.plural}.{KUEUE_GROUP}"},
        }
        note = f"Kueue cannot be used: {kueue.state}; {kueue.problem.fix}"
        log.warning("scheduling is unavailable", code=kueue.problem.label, error=note)
        self._emit(crd, "Warning", kueue.problem.reason, note)

    def _build_source_deps(
        self, client: KubeClient, emit: Emit, require_leader: Callable[[], None]
    ) -> TopologySourceDependencies:
        caches = self.caches
        return TopologySourceDependencies(
            client=client,
            nodes=lambda: caches.node_labels() if caches.nodes.usable else None,
            sources=lambda: caches.objects(caches.sources) if caches.sources.usable else None,
            features=lambda: caches.feature_objects() if caches.features.usable else None,
            pinned_flavors=lambda: caches.list_pinned_flavors() if caches.is_usage_known else None,
            clock=client.clock,
            emit=emit,
            require_leader=require_leader,
            options=self.options,
        )
