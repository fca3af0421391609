"""Build and write the Pods of ModelDeployments, and write their Workloads and statuses."""

from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass

from gitops_ctl.clusters.scheduling.deployments import names
from gitops_ctl.clusters.scheduling.deployments.admission import CheckAnswer
from gitops_ctl.clusters.scheduling.deployments.model import Deployment, DeploymentRole, QueuedWorkload, Replica
from gitops_ctl.clusters.scheduling.deployments.plan import ReplicaCreation
from gitops_ctl.clusters.scheduling.deployments.preference import fetch_terms
from gitops_ctl.clusters.scheduling.deployments.status import DeploymentObstacle
from gitops_ctl.clusters.scheduling.queues.model import FIELD_MANAGER
from gitops_ctl.clusters.scheduling.validation.workloads import QUEUE_NAME, REQUIRED_TOPOLOGY
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import KUEUE_WORKLOAD, MODEL_DEPLOYMENT, POD
from gitops_ctl.kube.runtime.events import Emit
from gitops_ctl.kube.runtime.status import apply_status, write_status


@dataclass(frozen=True, slots=True)
class ReplicaWriter:
    """Writes the Pods, Workloads and statuses of ModelDeployments.

    `require_leader` raises LeadershipLost if this process may no longer write.
    """

    client: KubeClient
    require_leader: Callable[[], None]

    async def create_pods(self, deployment: Deployment, creations: Sequence[ReplicaCreation]) -> None:
        """Create the Pods in `creations`. Those of new replicas prefer the Nodes that already hold the models.

        All Pods of a replica get the same affinity, because Kueue reads it from only one.
        """
        terms = await fetch_terms(self.client, deployment.digests) if creations else []
        for item in creations:
            affinity = build_affinity(item.role, terms) if item.affinity is None else item.affinity
            for member in item.members:
                pod = build_pod(deployment, item.role, index=item.index, member=member, affinity=affinity)
                self.require_leader()
                await self.client.create(POD.path(deployment.namespace), pod, manager=FIELD_MANAGER)

    async def try_pod(self, deployment: Deployment, role: DeploymentRole, index: int) -> None:
        """Create the first Pod of a replica in a dry run."""
        pod = build_pod(deployment, role, index=index, member=0, affinity=build_affinity(role, ()))
        await self.client.create(POD.path(deployment.namespace), pod, manager=FIELD_MANAGER, dry_run=True)

    async def remove_replica(self, namespace: str, replica: Replica) -> None:
        """Delete a replica's Pods, and then its Workload, which makes Kueue remove its finalizer from the Pods."""
        for member in replica.members:
            if not member.is_terminating:
                self.require_leader()
                await self.client.delete(POD.path(namespace, member.name), uid=member.uid)
        if replica.workload is not None and not replica.workload.is_deleted:
            self.require_leader()
            await self.client.delete(KUEUE_WORKLOAD.path(namespace, replica.group), uid=replica.workload.uid)

    async def answer_check(self, namespace: str, answer: CheckAnswer) -> None:
        """Write the joint admission check's state to a Workload. A deleted Workload is ignored.

        The write fails with a conflict if the Workload has changed since it was read.
        """
        check: JsonObject = {
            "name": names.JOINT_CHECK,
            "state": answer.state,
            "message": answer.message,
            "lastTransitionTime": to_rfc3339(self.client.clock.wall()),
        }
        workload = answer.workload
        metadata = {"name": workload.name, "namespace": namespace, "resourceVersion": workload.version}
        status = {"admissionChecks": [check]}
        self.require_leader()
        with suppress(NotFound):
            await apply_status(self.client, KUEUE_WORKLOAD, metadata, status, manager=FIELD_MANAGER, force=True)

    async def set_parked(self, namespace: str, workload: QueuedWorkload, attempt: str | None) -> None:
        """Deactivate a Workload, which releases its quota, or reactivate it if `attempt` is None.

        `attempt` identifies the ModelDeployment's generation and reconcile request, and is stored in an annotation.
        """
        patch: JsonObject = {
            "metadata": {"resourceVersion": workload.version, "annotations": {names.PARKED: attempt}},
            "spec": {"active": attempt is None},
        }
        self.require_leader()
        with suppress(NotFound):
            await self.client.patch_merge(KUEUE_WORKLOAD.path(namespace, workload.name), patch, manager=FIELD_MANAGER)

    async def report(
        self, obj: JsonObject, status: JsonObject, obstacle: DeploymentObstacle | None, *, emit: Emit
    ) -> None:
        """Write the status of a ModelDeployment, and an Event if the obstacle is new."""
        self.require_leader()
        await write_status(self.client, MODEL_DEPLOYMENT, obj, status, manager=FIELD_MANAGER)
        previous = get_str(get_condition(get_object(obj, "status"), "Ready") or EMPTY, "reason")
        if obstacle is not None and obstacle.reason != previous:
            emit(obj, "Warning", obstacle.reason, obstacle.message)


def build_affinity(role: DeploymentRole, terms: Sequence[JsonObject]) -> JsonObject:
    """Return the affinity of a role's Pod template, with the preferred node affinity `terms` added.

    They are not added if the template asks for a preferred topology, because Kueue then ignores them.
    """
    affinity = get_object(role.template, "spec", "affinity")
    # Kueue's balanced placement ignores affinity scores for a PodSet with a preferred topology.
    if not terms or names.PREFERRED_TOPOLOGY in get_object(role.template, "metadata", "annotations"):
        return affinity
    nodes = get_object(affinity, "nodeAffinity")
    return {
        **affinity,
        "nodeAffinity": {**nodes, names.PREFERRED_NODES: [*get_list(nodes, names.PREFERRED_NODES), *terms]},
    }


def build_pod(
    deployment: Deployment, role: DeploymentRole, *, index: int, member: int, affinity: JsonObject
) -> JsonObject:
    """Return one Pod of the replica `index`, marked so that Kueue makes one Workload of the replica's Pods."""
    group = deployment.format_group(role, index)
    labels = {
        **get_object(role.template, "metadata", "labels"),
        names.DEPLOYMENT_LABEL: deployment.name,
        names.ROLE_LABEL: role.name,
        names.REPLICA_LABEL: str(index),
        names.GROUP_LABEL: group,
        names.MEMBER_LABEL: str(member),
        QUEUE_NAME: deployment.queue,
    }
    annotations = {
        **get_object(role.template, "metadata", "annotations"),
        names.GROUP_SIZE: str(role.size),
        names.GROUP_SERVING: "true",
        names.POD_SET_NAME: role.name,
        **({REQUIRED_TOPOLOGY: role.level} if role.level else {}),
    }
    owner: JsonObject = {
        "apiVersion": MODEL_DEPLOYMENT.gvk.api_version,
        "kind": names.KIND,
        "name": deployment.name,
        "uid": deployment.uid,
        "controller": True,
    }
    spec: dict[str, JsonValue] = {**get_object(role.template, "spec"), **({"affinity": affinity} if affinity else {})}
    # Kueue's webhook adds this gate too. Setting it here keeps the Pod from running if that webhook skips it.
    spec["schedulingGates"] = [{"name": names.ADMISSION_GATE}]
    metadata: JsonObject = {
        "name": f"{group}-{member}",
        "namespace": deployment.namespace,
        "labels": labels,
        "annotations": annotations,
        "ownerReferences": [owner],
    }
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
