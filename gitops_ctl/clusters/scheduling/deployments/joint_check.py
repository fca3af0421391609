"""Reconciler for the joint AdmissionCheck, and for the Workloads in its queues that belong to no ModelDeployment."""

from typing import Final

from gitops_ctl.clusters.scheduling.deployments.admission import CheckAnswer
from gitops_ctl.clusters.scheduling.deployments.caches import DeploymentCaches
from gitops_ctl.clusters.scheduling.deployments.model import QueuedWorkload
from gitops_ctl.clusters.scheduling.deployments.names import JOINT_CHECK, JOINT_CONTROLLER
from gitops_ctl.clusters.scheduling.deployments.writer import ReplicaWriter
from gitops_ctl.clusters.scheduling.queues.model import FIELD_MANAGER
from gitops_ctl.core.conditions import Condition, is_true, merge_conditions
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.kube.resources import ADMISSION_CHECK
from gitops_ctl.kube.runtime.status import apply_status

CHECK_KEY: Final = NamespacedName("", JOINT_CHECK)
"""The key of the AdmissionCheck. Every other key is a Workload."""
RETRY_S: Final = 15.0


def needs_answer(workload: QueuedWorkload | None) -> bool:
    """Return True if a Workload has quota and waits for the joint admission check."""
    return workload is not None and workload.check == "Pending" and workload.keeps_quota


class JointCheckReconciler:
    """Creates the joint AdmissionCheck, keeps it active, and passes the Workloads that belong to no ModelDeployment.

    The check applies to a whole queue, so those Workloads would otherwise wait forever.
    """

    def __init__(self, caches: DeploymentCaches, writer: ReplicaWriter) -> None:
        self._caches = caches
        self._writer = writer

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Create or activate the AdmissionCheck if `key` is its key. Otherwise `key` is a Workload.

        A Workload that waits for the check is answered Ready unless a ModelDeployment owns it. Returns a delay in
        seconds to try again, or None.
        """
        if key == CHECK_KEY:
            return await self._activate_check()
        workload = self._caches.workloads.cache.get(key)
        if workload is None or not needs_answer(workload) or self._caches.get_owner(key) is not None:
            return None
        # The Pods of a ModelDeployment may reach the cache later than their Workload.
        if not workload.is_pod_group or not await self._caches.fetch_is_owned(key):
            await self._writer.answer_check(key.namespace, CheckAnswer(workload, "Ready"))
        return None

    async def _activate_check(self) -> float | None:
        if not self._caches.checks.synced.is_set():
            return RETRY_S
        client = self._writer.client
        gvk = ADMISSION_CHECK.gvk
        metadata = {"name": JOINT_CHECK}
        check = self._caches.checks.cache.get(CHECK_KEY)
        if check is None:
            spec = {"controllerName": JOINT_CONTROLLER}
            body: JsonObject = {"apiVersion": gvk.api_version, "kind": gvk.kind, "metadata": metadata, "spec": spec}
            self._writer.require_leader()
            await client.apply(ADMISSION_CHECK.path("", JOINT_CHECK), body, manager=FIELD_MANAGER)
            return None
        status = get_object(check, "status")
        if get_str(check, "spec", "controllerName") == JOINT_CONTROLLER and not is_true(status, "Active"):
            active = Condition("Active", "True", "Active", "gitops-ctl answers this check")
            generation = get_int(check, "metadata", "generation")
            conditions = merge_conditions(status, desired=[active], generation=generation, now=client.clock.wall())
            status = {"conditions": conditions}
            self._writer.require_leader()
            await apply_status(client, ADMISSION_CHECK, metadata, status, manager=FIELD_MANAGER, force=True)
        return None
