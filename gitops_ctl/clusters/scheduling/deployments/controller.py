"""Wire the informers and work queues for ModelDeployments. The scheduling controller runs them."""

from collections.abc import Callable, Collection
from dataclasses import dataclass

from gitops_ctl.clusters.scheduling.dependencies import SchedulingDependencies
from gitops_ctl.clusters.scheduling.deployments.caches import DeploymentCaches, build_caches
from gitops_ctl.clusters.scheduling.deployments.joint_check import CHECK_KEY, JointCheckReconciler, needs_answer
from gitops_ctl.clusters.scheduling.deployments.model import QueuedWorkload, ReplicaMember
from gitops_ctl.clusters.scheduling.deployments.reconciler import DeploymentReconciler
from gitops_ctl.clusters.scheduling.deployments.writer import ReplicaWriter
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.runtime.builder import ControllerBuilder, WiredController
from gitops_ctl.kube.runtime.cache import CacheChange
from gitops_ctl.kube.runtime.controller import RetryIntervals
from gitops_ctl.kube.runtime.informer import InformerTiming

BATCH_S = 0.2
"""Delay that lets one reconcile handle the events of all Pods and Workloads of a ModelDeployment."""


def build_deployment_controllers(
    deps: SchedulingDependencies,
    namespaces: Collection[str],
    *,
    intervals: RetryIntervals,
    timing: InformerTiming | None,
) -> list[WiredController]:
    """Return the controllers of ModelDeployments in `namespaces`, and of the joint AdmissionCheck."""
    writer = ReplicaWriter(deps.client, deps.require_leader)
    caches = build_caches(writer.client, namespaces, timing)
    deployments = ControllerBuilder("modeldeployment", writer.client, workers=4, intervals=intervals)
    checks = ControllerBuilder("admissioncheck", writer.client, workers=4, intervals=intervals)
    handlers = _EventHandlers(caches, lambda key: deployments.queue.add_after(key, BATCH_S), checks.queue.add)
    deployments.reconciles(caches.deployments, lambda change: deployments.queue.add(change.key))
    deployments.watches(caches.workloads, handlers.on_workload)
    for informer in caches.pods.values():
        deployments.watches(informer, handlers.on_pod)
    checks.reconciles(caches.checks, lambda _change: checks.queue.add(CHECK_KEY))
    checks.queue.add(CHECK_KEY)
    return [
        deployments.build(DeploymentReconciler(caches, writer, deps.emit).reconcile),
        checks.build(JointCheckReconciler(caches, writer).reconcile),
    ]


@dataclass(frozen=True, slots=True)
class _EventHandlers:
    caches: DeploymentCaches
    add_deployment: Callable[[NamespacedName], None]
    add_workload: Callable[[NamespacedName], None]

    def on_pod(self, change: CacheChange[ReplicaMember]) -> None:
        old, new = change.values
        if old == new:
            return
        for member in filter(None, (old, new)):
            if member.owner:
                self.add_deployment(NamespacedName(change.key.namespace, member.owner))
            elif member.group:  # an orphan's Workload is no longer held
                self.add_workload(NamespacedName(change.key.namespace, member.group))

    def on_workload(self, change: CacheChange[QueuedWorkload]) -> None:
        old, new = change.values
        if (owner := self.caches.get_owner(change.key)) is not None:
            self.add_deployment(owner)
        elif needs_answer(new):
            self.add_workload(change.key)
        elif new is None and old is not None and old.is_pod_group:
            # It may have outlived the Pods of a replica, whose successor waits for its name.
            for key in self.caches.deployments.cache:
                if key.namespace == change.key.namespace:
                    self.add_deployment(key)
