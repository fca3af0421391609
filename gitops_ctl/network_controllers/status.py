"""Build the manager's part of a NetworkController's status, and keep the worker's part as it is."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.network_controller import ConfigGrants, ControllerCondition, ControllerPhase, ControllerReason
from gitops_ctl.core.conditions import Condition, get_condition, merge_conditions
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.network_controllers.adapters.descriptor import Descriptor
from gitops_ctl.network_controllers.names import build_worker_name
from gitops_ctl.network_controllers.plan.lifecycle import WorkerAdmission, WorkerRefusal
from gitops_ctl.network_controllers.plan.workers import WorkerPlan

_MANAGER_CONDITIONS: Final = frozenset(
    {ControllerCondition.ENDPOINT_UNIQUE, ControllerCondition.ADAPTER_AVAILABLE, ControllerCondition.WORKER_AVAILABLE}
)
_UNREPORTED_REASONS: Final = frozenset(
    {
        ControllerReason.WORKER_UNAVAILABLE,
        ControllerReason.CONNECTING,
        ControllerReason.WORKER_OBJECT_COLLISION,
        ControllerReason.NAMESPACE_NOT_ENABLED,
    }
)
"""The manager's reasons that Ready can have when a Deployment of the same generation becomes available."""
_REFUSED_CONDITIONS: Final = {
    ControllerReason.DUPLICATE_ENDPOINT: (ControllerCondition.ENDPOINT_UNIQUE, ControllerCondition.WORKER_AVAILABLE),
    ControllerReason.WORKER_UNAVAILABLE: (ControllerCondition.WORKER_AVAILABLE,),
    ControllerReason.NAMESPACE_NOT_ENABLED: (ControllerCondition.WORKER_AVAILABLE,),
    ControllerReason.INVALID_SPEC: (ControllerCondition.ADAPTER_AVAILABLE,),
    ControllerReason.ADAPTER_NOT_REGISTERED: (ControllerCondition.ADAPTER_AVAILABLE,),
}


@dataclass(frozen=True, slots=True)
class _Verdict:
    """The phase, conditions and other fields that the manager writes to a NetworkController's status.

    If `phase` is None, the phase and the Ready condition are left to the worker.
    """

    phase: ControllerPhase | None
    conditions: Sequence[Condition]
    fields: JsonObject


def build_status(
    controller: JsonObject,
    decision: WorkerAdmission | WorkerRefusal,
    plan: WorkerPlan,
    *,
    now: datetime,
    grants: ConfigGrants | None = None,
) -> JsonObject:
    """Return a NetworkController's status with the manager's part updated.

    It equals the stored one if nothing changed.
    """
    previous = get_object(controller, "status")
    generation = get_int(controller, "metadata", "generation")
    verdict = (
        _assess_refusal(decision) if isinstance(decision, WorkerRefusal) else _assess_worker(controller, decision, plan)
    )
    replaced = {*_MANAGER_CONDITIONS, *(condition.type for condition in verdict.conditions)}
    by_type: dict[str, JsonValue] = {
        str(item["type"]): item
        for item in merge_conditions(previous, desired=verdict.conditions, generation=generation, now=now)
    }
    # The stored order is kept, so that two writers do not undo each other's sorting.
    conditions = [
        by_type.pop(get_str(item, "type"), item)
        for item in get_objects(previous, "conditions")
        if get_str(item, "type") in by_type or get_str(item, "type") not in replaced
    ]
    kept = {name: value for name, value in previous.items() if name not in ("worker", "netAsCode", "grants")}
    kept |= {"grants": grants.to_dict()} if grants is not None else {}
    summary = {"phase": verdict.phase, "observedGeneration": generation} if verdict.phase else {}
    return {**kept, **verdict.fields, **summary, "conditions": [*conditions, *by_type.values()]}


def describe_collision(plan: WorkerPlan) -> str:
    """Return the message that an object with one of the worker's names does not belong to the NetworkController.

    It names the object and nothing of its content.
    """
    return f"{plan.collision} exists and does not belong to this NetworkController; delete or rename it"


def _assess_refusal(refusal: WorkerRefusal) -> _Verdict:
    types = (*_REFUSED_CONDITIONS.get(refusal.reason, ()), ControllerCondition.READY)
    conditions = [Condition(kind, "False", refusal.reason, refusal.message) for kind in types]
    if ControllerCondition.WORKER_AVAILABLE not in types:
        conditions.append(Condition(ControllerCondition.WORKER_AVAILABLE, "False", ControllerReason.WORKER_QUIESCED))
    return _Verdict("Error", conditions, EMPTY)


def _assess_worker(controller: JsonObject, admission: WorkerAdmission, plan: WorkerPlan) -> _Verdict:
    name = build_worker_name(get_str(controller, "metadata", "name"))
    phase, conditions = _assess_availability(controller, admission, plan)
    admitted = (
        Condition(ControllerCondition.ENDPOINT_UNIQUE, "True", ControllerReason.ENDPOINT_UNIQUE),
        Condition(ControllerCondition.ADAPTER_AVAILABLE, "True", ControllerReason.ADAPTER_REGISTERED),
    )
    fields: JsonObject = {
        "netAsCode": _describe_model(admission.descriptor),
        "worker": {"name": name, "deploymentName": name, "readyReplicas": plan.ready_replicas},
    }
    return _Verdict(phase, (*admitted, *conditions), fields)


def _assess_availability(
    controller: JsonObject, admission: WorkerAdmission, plan: WorkerPlan
) -> tuple[ControllerPhase | None, Sequence[Condition]]:
    available = ControllerCondition.WORKER_AVAILABLE
    ready = ControllerCondition.READY
    if plan.collision is not None:
        reason = ControllerReason.WORKER_OBJECT_COLLISION
        message = describe_collision(plan)
        return "Error", [Condition(kind, "False", reason, message) for kind in (available, ready)]
    if admission.worker.spec.paused:
        message = "spec.paused stops the worker"
        return "Paused", [Condition(kind, "False", ControllerReason.PAUSED, message) for kind in (available, ready)]
    if not plan.ready_replicas:
        message = f"Deployment {build_worker_name(get_str(controller, 'metadata', 'name'))} has no ready Pod"
        return "Pending", [
            Condition(available, "False", ControllerReason.DEPLOYMENT_PROGRESSING, message),
            Condition(ready, "False", ControllerReason.WORKER_UNAVAILABLE, message),
        ]
    running = Condition(available, "True", ControllerReason.DEPLOYMENT_AVAILABLE)
    if _has_worker_reported(controller):
        return None, [running]
    return "Connecting", [running, Condition(ready, "False", ControllerReason.CONNECTING, "the worker is connecting")]


def _has_worker_reported(controller: JsonObject) -> bool:
    ready = get_condition(get_object(controller, "status"), ControllerCondition.READY) or EMPTY
    is_current = get_int(ready, "observedGeneration") == get_int(controller, "metadata", "generation")
    return is_current and get_str(ready, "reason") not in _UNREPORTED_REASONS


def _describe_model(descriptor: Descriptor) -> JsonObject:
    return {
        "format": descriptor.format,
        "stripe": descriptor.stripe,
        "modelVersions": sorted(descriptor.model_versions),
        "sections": sorted(descriptor.sections),
    }
