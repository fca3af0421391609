"""Build the status of a ModelDeployment. Kueue's messages are passed on unchanged and never become reasons."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.api.gitops.model_deployment import MAX_WAITING
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.clusters.scheduling.deployments.admission import HELD, PARK_AFTER_S
from gitops_ctl.clusters.scheduling.deployments.model import Deployment, DeploymentRole, Replica
from gitops_ctl.core.conditions import Condition, merge_conditions, truncate
from gitops_ctl.core.json_value import JsonObject, get_int, get_object

_MESSAGE_LIMIT: Final = 1000


@dataclass(frozen=True, slots=True)
class DeploymentObstacle:
    """Why a ModelDeployment makes no progress. `is_stalled` means that waiting does not help."""

    reason: str
    message: str
    is_stalled: bool = False


PARKED: Final = DeploymentObstacle(
    "Parked",
    f"the roles did not all get quota within {PARK_AFTER_S / 60:g} minutes, so the waiting replicas released theirs; "
    f"to try again, change the spec or the annotation {ANNOTATION_REQUESTED_AT}",
    is_stalled=True,
)
NOT_ENABLED: Final = DeploymentObstacle(
    "NamespaceNotEnabled",
    "the manager may not create Pods in this namespace; run `gitops-ctl topology import --model-namespace NAMESPACE`, "
    "or with Helm add it to scheduling.options.model-namespaces",
    is_stalled=True,
)


@dataclass(frozen=True, slots=True)
class _Slot:
    role: DeploymentRole
    index: int
    replica: Replica | None
    is_updated: bool

    @property
    def has_quota(self) -> bool:
        return self.replica is not None and self.replica.keeps_quota

    @property
    def is_admitted(self) -> bool:
        return self.replica is not None and self.replica.is_admitted

    @property
    def is_ready(self) -> bool:
        return self.replica is not None and self.replica.is_ready


def build_status(
    obj: JsonObject, replicas: Sequence[Replica], obstacle: DeploymentObstacle | None, *, now: datetime
) -> JsonObject:
    """Return a ModelDeployment's status: conditions, replica counts by role, and the replicas that are not ready.

    `replicas` are the intact ones. An `obstacle` replaces the Ready condition.
    """
    deployment = Deployment.from_json(obj)
    by_slot = {(replica.role, replica.index): replica for replica in replicas}
    slots = []
    for role, index in deployment.iterate_slots():
        replica = by_slot.get((role.name, index))
        is_updated = replica is not None and replica.group == deployment.format_group(role, index)
        slots.append(_Slot(role, index, replica, is_updated))
    waiting = sorted((slot for slot in slots if not slot.is_ready), key=lambda slot: (slot.has_quota, slot.is_admitted))
    conditions = [_build_quota_condition(slots, obstacle), _build_ready_condition(slots, waiting)]
    conditions += [_build_preference_condition(replicas)] if deployment.digests else []
    entries: list[JsonObject] = [
        {"role": slot.role.name, "replica": slot.index, "message": truncate(_describe(slot), limit=_MESSAGE_LIMIT)}
        for slot in waiting[:MAX_WAITING]
    ]
    roles = [_count_replicas(role, [slot for slot in slots if slot.role is role]) for role in deployment.roles]
    return {
        **build_blocked_status(obj, obstacle, conditions=conditions, now=now),
        **({"roles": roles} if roles else {}),
        **({"waiting": entries} if entries else {}),
    }


def build_blocked_status(
    obj: JsonObject, obstacle: DeploymentObstacle | None, *, conditions: Sequence[Condition] = (), now: datetime
) -> JsonObject:
    """Return a ModelDeployment status that has only `observedGeneration` and conditions.

    An `obstacle` replaces the Ready condition among `conditions`, and adds Stalled if waiting does not help.
    """
    desired = {condition.type: condition for condition in conditions}
    if obstacle is not None:
        desired["Ready"] = Condition("Ready", "False", obstacle.reason, obstacle.message)
        if obstacle.is_stalled:
            desired["Stalled"] = Condition("Stalled", "True", obstacle.reason, obstacle.message)
    generation = get_int(obj, "metadata", "generation")
    merged = merge_conditions(get_object(obj, "status"), desired=desired.values(), generation=generation, now=now)
    return {"observedGeneration": generation, "conditions": merged}


def _count_replicas(role: DeploymentRole, slots: Sequence[_Slot]) -> JsonObject:
    return {
        "name": role.name,
        "replicas": role.replicas,
        "admittedReplicas": sum(slot.is_admitted for slot in slots),
        "readyReplicas": sum(slot.is_ready for slot in slots),
        "updatedReplicas": sum(slot.is_updated for slot in slots),
    }


def _build_quota_condition(slots: Sequence[_Slot], obstacle: DeploymentObstacle | None) -> Condition:
    if obstacle == PARKED:
        return Condition("QuotaReserved", "False", PARKED.reason, PARKED.message)
    if lacking := [slot for slot in slots if not slot.has_quota]:
        return Condition("QuotaReserved", "False", "Pending", _describe_first(lacking))
    return Condition("QuotaReserved", "True", "Reserved")


def _build_ready_condition(slots: Sequence[_Slot], waiting: Sequence[_Slot]) -> Condition:
    if waiting:
        reason = "Starting" if all(slot.is_admitted for slot in waiting) else "Pending"
        return Condition("Ready", "False", reason, _describe_first(waiting))
    if outdated := sum(not slot.is_updated for slot in slots):
        return Condition("Ready", "False", "Updating", f"{outdated} of {len(slots)} replicas have an older spec")
    return Condition("Ready", "True", "Ready", f"{len(slots)} of {len(slots)} replicas are ready")


def _build_preference_condition(replicas: Sequence[Replica]) -> Condition:
    """Return the condition `ModelPreferred`: whether the placed Pods are on Nodes that hold the model.

    Kueue publishes neither its version nor its feature gates, so only the placement shows whether the preference works.
    """
    placed = [
        pod.is_on_preferred_host
        for replica in replicas
        for pod in replica.members
        if pod.is_on_preferred_host is not None
    ]
    if not placed:
        return Condition(
            "ModelPreferred", "Unknown", "NoPreferredPod", "no Pod that prefers a Node with the model is placed"
        )
    if all(placed):
        return Condition("ModelPreferred", "True", "OnModelNodes", f"{len(placed)} Pods are on Nodes with the model")
    message = (
        f"{placed.count(False)} of {len(placed)} Pods are not on the Nodes with the model. Either those had no room, or the "
        "preference is not in effect: a topology-aware queue needs Kueue 0.18 or newer with its feature gate "
        "TASRespectNodeAffinityPreferred, which is off by default"
    )
    return Condition("ModelPreferred", "False", "PlacedElsewhere", message)


def _describe_first(slots: Sequence[_Slot]) -> str:
    first = slots[0]
    more = f" (and {len(slots) - 1} more)" if len(slots) > 1 else ""
    return f"role {first.role.name}, replica {first.index}{more}: {_describe(first)}"


def _describe(slot: _Slot) -> str:
    """Return what a replica that is not ready waits for."""
    if slot.replica is None:
        return "its Pods are yet to be created or replaced"
    workload = slot.replica.workload
    if workload is None:
        return "it has no Workload yet; if this lasts, enable Kueue's pod integration for this namespace"
    if not slot.has_quota:
        return "it is parked" if workload.parked_for else workload.message or "it waits for quota"
    if not slot.is_admitted:
        awaited = ", ".join(workload.awaited_checks)
        return f"it has quota and waits for the admission checks {awaited}" if awaited else f"it has quota and {HELD}"
    pod = next((member for member in slot.replica.members if not member.is_ready), None)
    return "it is ready" if pod is None else ": ".join(filter(None, (f"Pod {pod.name} is not ready", pod.problem)))
