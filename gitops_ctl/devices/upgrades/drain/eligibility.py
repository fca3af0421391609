"""Decides which Pods a drain may evict, and when their workloads are back. No I/O."""

import hashlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import (
    JsonObject,
    JsonValue,
    get_bool,
    get_int,
    get_list,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.core.label_selector import matches_selector
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import is_run_by_worker
from gitops_ctl.devices.model.placement import REQUIRED, tolerates
from gitops_ctl.devices.model.policy.model import WorkloadDrain
from gitops_ctl.devices.upgrades.drain.model import format_name

_DEFAULT_GRACE_S: Final = 30
_PORTABLE_VOLUMES: Final = frozenset({"name", "secret", "configMap", "projected", "downwardAPI"})
_GUARDS: Final[tuple[JsonObject, ...]] = (
    {"key": "node.kubernetes.io/unschedulable", "effect": names.NO_SCHEDULE},
    {"key": names.DEVICE_MAINTENANCE, "value": names.DEVICE_MAINTENANCE_VALUE, "effect": names.NO_SCHEDULE},
)
_BUDGET_COUNTS: Final = ("observedGeneration", "currentHealthy", "desiredHealthy", "expectedPods", "disruptionsAllowed")


@dataclass(frozen=True, slots=True)
class DrainCandidate:
    """A Pod and the objects that decide whether it may be evicted.

    Attributes:
        owners: its ReplicaSet, then that one's Deployment, as far as they exist.
        budgets: all PodDisruptionBudgets of its namespace.
    """

    pod: JsonObject
    owners: Sequence[JsonObject]
    budgets: Sequence[JsonObject]


def check_allowed(asked: WorkloadDrain, allowed: WorkloadDrain | None) -> str:
    """Return how the drain settings that a plan `asked` for exceed those that the fleet policy has `allowed`, or "".

    An `allowed` of None means that the policy permits no drain.
    """
    if allowed is None:
        return "workloads.policy is Drain, but the fleet policy does not enable workloadDrain"
    if extra := sorted({*asked.allowed_namespaces} - {*allowed.allowed_namespaces}):
        return f"workloads.drain.namespaces has {format_list(extra)}, which the fleet policy does not allow"
    for name, value, limit in (
        ("timeoutSeconds", asked.max_timeout_s, allowed.max_timeout_s),
        ("maxPods", asked.max_pods, allowed.max_pods),
        ("maxTerminationGraceSeconds", asked.max_grace_s, allowed.max_grace_s),
    ):
        if value > limit:
            return f"workloads.drain.{name} is {value}, but the fleet policy allows {limit}"
    return ""


def get_controller(obj: JsonObject) -> JsonObject:
    """Return the reference to the object's controller, or an empty object."""
    return next((item for item in get_objects(obj, "metadata", "ownerReferences") if get_bool(item, "controller")), {})


def check_template(template: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield the JSON pointer and the text of everything that keeps the Pods of a template from being drained."""
    if get_str(template, "spec", "nodeName"):
        yield "/spec/nodeName", "sets nodeName"
    yield from _check_pod(template)


def _check_pod(pod: JsonObject) -> Iterator[tuple[str, str]]:
    spec = get_object(pod, "spec")
    if get_str(pod, "metadata", "labels", names.DRAIN_SAFE) != "true":
        yield "/metadata/labels", f'lacks the label {names.DRAIN_SAFE}: "true"'
    if get_str(spec, "schedulerName") not in {"", "default-scheduler"}:
        yield "/spec/schedulerName", "does not use the default scheduler"
    if spec.get("schedulingGroup"):
        yield "/spec/schedulingGroup", "belongs to a scheduling group"
    for index, volume in enumerate(get_objects(spec, "volumes")):
        if kinds := sorted(volume.keys() - _PORTABLE_VOLUMES):
            yield f"/spec/volumes/{index}", f"has a volume of type {kinds[0]}, which cannot move with it"
    for index, toleration in enumerate(get_objects(spec, "tolerations")):
        if taint := next((item for item in _GUARDS if tolerates(toleration, item)), None):
            yield f"/spec/tolerations/{index}", f"tolerates {taint['key']}, so it could return to the Node"
    for kind in ("podAffinity", "podAntiAffinity"):
        if get_list(spec, "affinity", kind, REQUIRED):
            yield f"/spec/affinity/{kind}/{REQUIRED}", f"has a required {kind}"


def select_pod(workload: DrainCandidate, limits: WorkloadDrain) -> JsonObject | str:
    """Return the Pod's record for `status.managerDrain.pods`, or why the Pod cannot be evicted."""
    pod = workload.pod
    labels = get_object(workload.pod, "metadata", "labels")
    budgets = [
        item
        for item in workload.budgets
        if get_object(item, "spec").get("selector") is not None
        and matches_selector(get_object(item, "spec", "selector"), labels)
    ]
    if problem := next(_check_workload(workload), "") or _check_budgets(budgets):
        return problem
    grace_s = get_int(pod, "spec", "terminationGracePeriodSeconds", default=_DEFAULT_GRACE_S)
    uids = " ".join(get_str(obj, "metadata", "uid") for obj in (pod, *workload.owners, *budgets))
    owners = [
        _build_snapshot(item, "apps/v1", kind)
        for item, kind in zip(workload.owners, ("ReplicaSet", "Deployment"), strict=False)
    ]
    counts = {name: get_int(budgets[0], "status", name) for name in _BUDGET_COUNTS}
    return {
        **{name: get_str(pod, "metadata", name) for name in ("namespace", "name", "uid")},
        "eligibilityHash": f"sha256:{hashlib.sha256(uids.encode()).hexdigest()}",
        **dict(zip(("controller", "workloadController"), owners, strict=False)),
        "pdbs": [{**_build_snapshot(budgets[0], "policy/v1", "PodDisruptionBudget"), **counts}],
        # Zero would be a forced deletion.
        "terminationGracePeriodSeconds": min(max(grace_s, 1), limits.max_grace_s),
        "phase": "Selected",
    }


def _check_workload(workload: DrainCandidate) -> Iterator[str]:
    if is_terminating(workload.pod):
        yield "is terminating"
    if not workload.owners or get_controller(workload.owners[-1]):
        yield "is not controlled by a Deployment or a ReplicaSet alone"
    yield from (text for _, text in _check_pod(workload.pod))
    for owner in workload.owners:
        name = f"{get_str(owner, 'kind')} {get_str(owner, 'metadata', 'name')}"
        if is_terminating(owner):
            yield f"belongs to {name}, which is being deleted"
        for _, text in check_template(get_object(owner, "spec", "template")):
            yield f"belongs to {name}, whose template {text}"
    if not is_run_by_worker(workload.pod):
        yield "is not run by the node worker, so nothing would prove that it left the device"


def _check_budgets(budgets: Sequence[JsonObject]) -> str:
    if len(budgets) != 1:
        return f"is selected by {len(budgets)} PodDisruptionBudgets, but needs exactly one"
    status = get_object(budgets[0], "status")
    name = get_str(budgets[0], "metadata", "name")
    healthy = get_int(status, "currentHealthy")
    desired = get_int(status, "desiredHealthy")
    if not _is_observed(budgets[0]) or healthy > get_int(status, "expectedPods"):
        return f"waits for the status of PodDisruptionBudget {name} to be current"
    if get_int(status, "disruptionsAllowed") < 1 or healthy <= desired:
        return f"waits for PodDisruptionBudget {name} to allow a disruption: {healthy} healthy, {desired} required"
    return ""


def check_recovered(owner: JsonObject) -> str:
    """Return what a Deployment or ReplicaSet lacks to be back at exactly its desired replicas, or ""."""
    kind = get_str(owner, "kind")
    desired = get_int(owner, "spec", "replicas", default=1)
    counts = ("replicas", "readyReplicas", "availableReplicas", *(("updatedReplicas",) if kind == "Deployment" else ()))
    if is_terminating(owner) or (
        _is_observed(owner) and all(get_int(owner, "status", name) == desired for name in counts)
    ):
        return ""
    available = get_int(owner, "status", "availableReplicas")
    return f"{kind} {format_name(get_object(owner, 'metadata'))} to settle: {available} of {desired} replicas available"


def _is_observed(obj: JsonObject) -> bool:
    return get_int(obj, "status", "observedGeneration") == get_int(obj, "metadata", "generation")


def _build_snapshot(obj: JsonObject, api_version: str, kind: str) -> dict[str, JsonValue]:
    metadata = get_object(obj, "metadata")
    return {
        "apiVersion": api_version,
        "kind": kind,
        **{name: metadata[name] for name in ("namespace", "name", "uid", "generation")},
    }
