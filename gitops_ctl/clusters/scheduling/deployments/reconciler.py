"""Reconciler for ModelDeployments.

The caches of Pods and Workloads lag behind each other. So a plan from the caches decides only whether there is anything
to write. If there is, the objects are read from the API server and planned again.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

import structlog

from gitops_ctl.clusters.scheduling.deployments.admission import AdmissionPlan, plan_admission
from gitops_ctl.clusters.scheduling.deployments.caches import DeploymentCaches
from gitops_ctl.clusters.scheduling.deployments.model import Deployment, DeploymentRole, Replica
from gitops_ctl.clusters.scheduling.deployments.names import JOINT_CHECK
from gitops_ctl.clusters.scheduling.deployments.plan import ReplicaPlan, plan_replicas
from gitops_ctl.clusters.scheduling.deployments.spec_rules import check_spec
from gitops_ctl.clusters.scheduling.deployments.status import (
    NOT_ENABLED,
    PARKED,
    DeploymentObstacle,
    build_blocked_status,
    build_status,
)
from gitops_ctl.clusters.scheduling.deployments.writer import ReplicaWriter
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_list, get_objects, get_str
from gitops_ctl.kube.errors import AlreadyExists, QuotaExceeded, ServerRefused, WebhookFailed
from gitops_ctl.kube.resources import CLUSTER_QUEUE, LOCAL_QUEUE, MODEL_DEPLOYMENT
from gitops_ctl.kube.runtime.events import Emit

RETRY_S: Final = 15.0
"""Delay after an obstacle whose end causes no event, such as a missing queue."""
_REFUSALS: Final = (ServerRefused, Forbidden, WebhookFailed, AlreadyExists, QuotaExceeded)

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class _Plan:
    """The planned changes for one ModelDeployment. `deployment` is None if it is missing, being deleted or invalid."""

    obj: JsonObject | None
    deployment: Deployment | None
    replicas: ReplicaPlan
    admission: AdmissionPlan


class DeploymentReconciler:
    """Creates and replaces the Pods of ModelDeployments, answers their admission check, and writes their status."""

    def __init__(self, caches: DeploymentCaches, writer: ReplicaWriter, emit: Emit) -> None:
        self._caches = caches
        self._writer = writer
        self._emit = emit
        self._client = writer.client
        self._clock = writer.client.clock

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Create and remove one ModelDeployment's replicas, answer the admission check, and write the status.

        Returns the seconds until the next reconcile, or None if only an event should cause one.
        """
        obj = self._caches.deployments.cache.get(key)
        if (obstacle := self._check_caches(key.namespace)) is not None:
            if obj is not None:
                await self._report(obj, build_blocked_status(obj, obstacle, now=self._clock.wall()), obstacle)
            return None if obstacle.is_stalled else RETRY_S
        deployment = _parse(obj)
        plan = self._plan(obj, deployment, self._caches.get_replicas(key, deployment))
        if plan.replicas.has_writes or plan.admission.has_writes:
            obj = await self._client.find(MODEL_DEPLOYMENT.path(key.namespace, key.name))
            deployment = _parse(obj)
            plan = self._plan(obj, deployment, await self._caches.fetch_replicas(key, deployment))
            obstacle = await self._execute(key.namespace, plan)
        await self._write_result(plan, obstacle)
        delays = (plan.replicas.wait_s, plan.admission.wait_s, RETRY_S if obstacle else None)
        return min(filter(None, delays), default=None)

    def _check_caches(self, namespace: str) -> DeploymentObstacle | None:
        if namespace not in self._caches.pods:
            return NOT_ENABLED
        if not self._caches.workloads.synced.is_set():
            return DeploymentObstacle("Unavailable", "Workloads cannot be read; install a Kueue that serves v1beta2")
        if not self._caches.pods[namespace].synced.is_set():
            return DeploymentObstacle(
                "Unavailable", "Pods cannot be read; check the Role gitops-ctl-models in this namespace"
            )
        return None

    def _plan(self, obj: JsonObject | None, deployment: Deployment | None, replicas: Sequence[Replica]) -> _Plan:
        now = self._clock.wall()
        plan = plan_replicas(deployment, replicas, now=now)
        if deployment is None:
            return _Plan(obj, None, plan, AdmissionPlan())
        # A replica that is about to be replaced must not complete the set.
        staying = [replica for replica in plan.keep if replica not in plan.update]
        return _Plan(obj, deployment, plan, plan_admission(deployment, staying, now=now))

    async def _execute(self, namespace: str, plan: _Plan) -> DeploymentObstacle | None:
        writer = self._writer
        admission = plan.admission
        for replica in plan.replicas.remove:
            await writer.remove_replica(namespace, replica)
        if plan.deployment is None:
            return None
        for answer in admission.answers:
            await writer.answer_check(namespace, answer)
        for workload in admission.park:
            await writer.set_parked(namespace, workload, plan.deployment.attempt)
        for workload in admission.resume:
            await writer.set_parked(namespace, workload, None)
        if not plan.replicas.create and not plan.replicas.update:
            return None
        return await self._check_queue(plan.deployment) or await self._add_replicas(plan.deployment, plan.replicas)

    async def _check_queue(self, deployment: Deployment) -> DeploymentObstacle | None:
        """Return an obstacle if the ModelDeployment's LocalQueue is missing; otherwise None.

        With several roles, its ClusterQueue must also exist and have the joint admission check for all flavors.
        """
        local = await self._client.find(LOCAL_QUEUE.path(deployment.namespace, deployment.queue))
        if local is None:
            return DeploymentObstacle("QueueUnusable", f"the LocalQueue {deployment.queue} does not exist; create it")
        if not deployment.is_joint:
            return None
        name = get_str(local, "spec", "clusterQueue")
        queue = await self._client.find(CLUSTER_QUEUE.path("", name)) if name else None
        if queue is None:
            return DeploymentObstacle("QueueUnusable", f"the ClusterQueue {name} does not exist; create it")
        checks = get_objects(queue, "spec", "admissionChecksStrategy", "admissionChecks")
        if any(get_str(check, "name") == JOINT_CHECK and not get_list(check, "onFlavors") for check in checks):
            return None
        message = (
            f"the ClusterQueue {name} would admit the roles separately; add the admission check {JOINT_CHECK} to it, "
            "for all flavors"
        )
        return DeploymentObstacle("QueueUnusable", message)

    async def _add_replicas(self, deployment: Deployment, plan: ReplicaPlan) -> DeploymentObstacle | None:
        """Remove outdated replicas if a dry run accepts their successors, and create the missing Pods.

        Returns an obstacle if the API server refuses a Pod; otherwise None.
        """
        roles = {role.name: role for role in deployment.roles}
        try:
            for replica in plan.update:
                await self._try_successor(deployment, roles[replica.role], replica)
            for replica in plan.update:
                await self._writer.remove_replica(deployment.namespace, replica)
            await self._writer.create_pods(deployment, plan.create)
        except _REFUSALS as error:
            return DeploymentObstacle("PodRefused", f"a Pod cannot be created: {error.message}")
        return None

    async def _try_successor(self, deployment: Deployment, role: DeploymentRole, replica: Replica) -> None:
        try:
            await self._writer.try_pod(deployment, role, replica.index)
        except QuotaExceeded as error:  # the outdated replica still counts against it
            log.debug("the successor exceeds a quota until its predecessor is gone", error=error.message)

    async def _write_result(self, plan: _Plan, obstacle: DeploymentObstacle | None) -> None:
        obj = plan.obj
        now = self._clock.wall()
        if obj is None or is_terminating(obj):
            return
        if plan.deployment is None:
            problem = next(check_spec(obj))
            obstacle = DeploymentObstacle(
                "InvalidSpec", f"{problem.pointer}: {problem.message}; {problem.hint}", is_stalled=True
            )
            await self._report(obj, build_blocked_status(obj, obstacle, now=now), obstacle)
            return
        obstacle = PARKED if plan.admission.is_parked else obstacle
        await self._report(obj, build_status(obj, plan.replicas.keep, obstacle, now=now), obstacle)

    async def _report(self, obj: JsonObject, status: JsonObject, obstacle: DeploymentObstacle | None) -> None:
        await self._writer.report(obj, status, obstacle, emit=self._emit)


def _parse(obj: JsonObject | None) -> Deployment | None:
    return None if obj is None or is_terminating(obj) or any(check_spec(obj)) else Deployment.from_json(obj)
