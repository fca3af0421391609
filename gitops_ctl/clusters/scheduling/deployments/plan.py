"""Plan which replicas of a ModelDeployment to create and to remove.

If one Pod of a replica is lost, the others and the Workload are removed, and Kueue places a new replica as a whole. A
replica is created only when its predecessor is gone, so it never needs spare capacity.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final

from gitops_ctl.clusters.scheduling.deployments.model import Deployment, DeploymentRole, Replica
from gitops_ctl.core.json_value import JsonObject

MIN_LIFETIME_S: Final = 30.0
"""A replica with a failed Pod stays until it is this old, so that a Node that rejects it causes no tight loop."""


@dataclass(frozen=True, slots=True)
class ReplicaCreation:
    """Pods to create for the replica `index` of a role. `members` are their indexes within the replica.

    `affinity` is that of the replica's existing Pods, or None if it has none yet.
    """

    role: DeploymentRole
    index: int
    members: tuple[int, ...]
    affinity: JsonObject | None = None


@dataclass(slots=True)
class ReplicaPlan:
    """The changes to the replicas of one ModelDeployment.

    Attributes:
        remove: broken or surplus replicas.
        update: outdated replicas, to be removed only if their successors can be created.
        keep: the intact replicas, including those in `update`.
        wait_s: when to plan again although nothing has changed.
    """

    create: list[ReplicaCreation] = field(default_factory=list)
    remove: list[Replica] = field(default_factory=list)
    update: list[Replica] = field(default_factory=list)
    keep: list[Replica] = field(default_factory=list)
    wait_s: float | None = None

    @property
    def has_writes(self) -> bool:
        return bool(self.create or self.update or any(map(_has_undeleted_objects, self.remove)))


def plan_replicas(deployment: Deployment | None, replicas: Sequence[Replica], *, now: datetime) -> ReplicaPlan:
    """Return the replicas to create, remove, update and keep. `deployment` is None if it is deleted or invalid.

    Replicas that it does not own are left to the garbage collector. Once their Pods are terminating, they are removed
    here too: until the Workload is deleted, Kueue keeps its finalizer on the Pods and waits for replacements.
    """
    plan = ReplicaPlan()
    owned: dict[tuple[str, int], list[Replica]] = {}
    for replica in replicas:
        if deployment is not None and all(member.owner_uid == deployment.uid for member in replica.members):
            owned.setdefault((replica.role, replica.index), []).append(replica)
        elif replica.is_terminating:
            plan.remove.append(replica)
    if deployment is None:
        return plan
    for role in deployment.roles:
        for index in range(role.replicas):
            _plan_slot(plan, deployment, role, index, owned.pop((role.name, index), []), now)
        plan.update += _select_outdated(deployment, role, [item for item in plan.keep if item.role == role.name])
    plan.remove += (replica for surplus in owned.values() for replica in surplus)
    return plan


def _plan_slot(
    plan: ReplicaPlan,
    deployment: Deployment,
    role: DeploymentRole,
    index: int,
    existing: Sequence[Replica],
    now: datetime,
) -> None:
    if not existing:
        plan.create.append(ReplicaCreation(role, index, tuple(range(role.size))))
        return
    replica, *duplicates = existing
    plan.remove += duplicates
    is_current = replica.group == deployment.format_group(role, index)
    present = {member.name for member in replica.members}
    missing = tuple(number for number in range(role.size) if is_current and f"{replica.group}-{number}" not in present)
    is_new = replica.workload is None and all(member.is_gated for member in replica.members)
    is_leaving = replica.is_terminating or (replica.workload is not None and replica.workload.is_leaving)
    if is_leaving or (missing and not is_new):
        plan.remove.append(replica)
    elif any(member.has_ended for member in replica.members):
        remaining_s = MIN_LIFETIME_S - (now - max(member.created for member in replica.members)).total_seconds()
        if remaining_s > 0:
            plan.wait_s = min(remaining_s, plan.wait_s or remaining_s)
        else:
            plan.remove.append(replica)
    else:
        plan.keep.append(replica)
        if missing:
            plan.create.append(ReplicaCreation(role, index, missing, replica.members[0].affinity))


def _select_outdated(deployment: Deployment, role: DeploymentRole, kept: Sequence[Replica]) -> list[Replica]:
    """Return the role's outdated replicas to replace now.

    That is only the last one if all desired replicas exist and are ready, and otherwise those that are not ready.
    """
    outdated = [replica for replica in kept if replica.group != deployment.format_group(role, replica.index)]
    if len(kept) == role.replicas and all(replica.is_ready for replica in kept):
        return outdated[-1:]
    return [replica for replica in outdated if not replica.is_ready]


def _has_undeleted_objects(replica: Replica) -> bool:
    has_workload = replica.workload is not None and not replica.workload.is_deleted
    return has_workload or not all(member.is_terminating for member in replica.members)
