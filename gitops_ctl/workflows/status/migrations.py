"""Summarize TalosOperations, such as kube-proxy migrations, and Proposals for `status` and `explain`.

Counts are computed here from the cluster worker's last observation; conditions do not contain them.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

from gitops_ctl.api.names import GROUP, ICHOR_GROUP
from gitops_ctl.core.conditions import format_list, get_condition
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.kube.resources import PROPOSAL, TALOS_OPERATION
from gitops_ctl.workflows.status.objects import list_visible_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

OPERATION: Final = GroupKind(ICHOR_GROUP, "TalosOperation")
_READY_BY_PHASE: Final = {"Succeeded": "True", "Cancelled": "True", "Paused": "False"}
_SHOWN_PROPOSALS: Final = ("", "Pending", "Open")


async def list_migration_summaries(client: "KubeClient", *, namespace: str) -> list[JsonObject]:
    """Return `status` summaries of the unfinished TalosOperations, each cluster's newest one, and waiting Proposals."""
    operations = await list_visible_objects(client, TALOS_OPERATION.path(namespace))
    proposals = await list_visible_objects(client, PROPOSAL.path(namespace))
    waiting = [item for item in proposals if get_str(item, "status", "phase") in _SHOWN_PROPOSALS]
    return [*map(summarize_operation, select_operations(operations)), *map(summarize_proposal, waiting)]


def select_operations(operations: Iterable[JsonObject]) -> list[JsonObject]:
    """Return the TalosOperations that have not succeeded or been cancelled, and the newest one of each cluster."""
    newest: dict[tuple[str, str], JsonObject] = {}
    for item in operations:
        key = (get_str(item, "metadata", "namespace"), get_str(item, "spec", "clusterRef", "name"))
        known = newest.get(key, EMPTY)
        if get_str(item, "metadata", "creationTimestamp") >= get_str(known, "metadata", "creationTimestamp"):
            newest[key] = item
    return [
        item
        for item in operations
        if get_str(item, "status", "phase") not in ("Succeeded", "Cancelled") or item in newest.values()
    ]


def is_acceptable(item: JsonObject) -> bool:
    """Return True if a status summary is Ready. A TalosOperation or Proposal also passes while that is Unknown."""
    if get_str(item, "kind") in ("TalosOperation", "Proposal"):
        return get_str(item, "ready") != "False"
    return get_str(item, "ready") == "True"


def summarize_operation(obj: JsonObject) -> JsonObject:
    """Summarize a TalosOperation. The keys are part of the JSON output."""
    status = get_object(obj, "status")
    phase = get_str(status, "phase", default="Pending")
    condition = get_condition(status, "Paused" if phase == "Paused" else "Succeeded") or EMPTY
    reason = get_str(condition, "reason") if phase == "Paused" else phase
    return {
        "kind": "TalosOperation",
        "namespace": get_str(obj, "metadata", "namespace"),
        "name": get_str(obj, "metadata", "name"),
        "ready": _READY_BY_PHASE.get(phase, "Unknown"),
        "reason": reason,
        "message": get_str(condition, "message"),
        "revision": get_str(obj, "spec", "sourceCommit"),
        "since": get_str(condition, "lastTransitionTime"),
        "cluster": get_str(obj, "spec", "clusterRef", "name"),
        "target": _describe_target(get_object(obj, "spec")),
        "phase": phase,
        "step": get_str(status, "step"),
        "conditions": list(get_objects(status, "conditions")),
    }


def _describe_target(spec: JsonObject) -> str:
    """Return the goal of a TalosOperation: a Kubernetes version, the names of patches, or a kube-proxy mode."""
    names = [get_str(patch, "name") for patch in get_objects(spec, "machineConfig", "patches")]
    if version := get_str(spec, "kubernetes", "version"):
        return f"Kubernetes {version}"
    return f"patches {format_list(names)}" if names else get_str(spec, "target")


def summarize_proposal(obj: JsonObject) -> JsonObject:
    """Summarize a Proposal. The keys are part of the JSON output."""
    status = get_object(obj, "status")
    ready = get_condition(status, "Ready") or EMPTY
    return {
        "kind": "Proposal",
        "namespace": get_str(obj, "metadata", "namespace"),
        "name": get_str(obj, "metadata", "name"),
        "ready": get_str(ready, "status", default="Unknown"),
        "reason": get_str(ready, "reason", default=get_str(status, "phase")),
        "message": get_str(status, "url") or get_str(ready, "message"),
        "revision": get_str(status, "headCommit"),
        "since": get_str(ready, "lastTransitionTime"),
        "purpose": get_str(obj, "spec", "reason"),
        "phase": get_str(status, "phase"),
        "conditions": list(get_objects(status, "conditions")),
    }


def explain_operation(obj: JsonObject) -> dict[str, JsonValue]:
    """Return the facts that `explain` shows for a TalosOperation, by label: its step, wait and progress."""
    summary = summarize_operation(obj)
    status = get_object(obj, "status")
    observed = get_object(status, "observed")
    cilium = get_object(observed, "cilium")
    proxy = get_object(observed, "kubeProxy")
    rows = get_objects(status, "machines")
    details: dict[str, JsonValue] = {
        "cluster": get_str(summary, "cluster"),
        "target": get_str(summary, "target"),
        "phase": get_str(summary, "phase"),
        "step": get_str(summary, "step"),
        "reason": get_str(summary, "reason"),
        "waitsFor": get_str(summary, "message"),
        "requestedBy": get_str(obj, "metadata", "annotations", f"{GROUP}/introduced-by"),
        "sourceCommit": get_str(obj, "spec", "sourceCommit"),
        "liveValue": get_str(cilium, "value", default="unset") if cilium else "",
        "agents": format_rollout_counts(get_object(cilium, "agents")),
        "operator": format_rollout_counts(get_object(cilium, "operator")),
        "kubeProxyPods": format_rollout_counts(get_object(proxy, "rollOut")),
        "lagging": ", ".join(map(str, (*get_list(cilium, "lagging"), *get_list(proxy, "lagging")))),
        "machines": format_machines_done(rows),
        "observedAt": get_str(observed, "at"),
        "pullRequest": get_str(status, "pullRequest", "url"),
    }
    for row in rows:
        message = f": {get_str(row, 'message')}" if get_str(row, "message") else ""
        details[f"machine {get_str(row, 'name')}"] = f"{get_str(row, 'state')}{message}"
    for job in get_objects(cilium, "helmJobs"):
        details[f"job {get_str(job, 'name')}"] = get_str(job, "message") or get_str(job, "state")
    for request in get_objects(status, "requests"):
        details[f"request {get_str(request, 'action')}"] = get_str(request, "id")
    for clock in get_objects(status, "clocks"):
        details[f"until {get_str(clock, 'name')}"] = get_str(clock, "deadline")
    return details


def format_rollout_counts(obj: JsonObject) -> str:
    """Format Pod counts, such as `7 of 12 ready, 9 of 12 updated`, or return "" if none were observed."""
    if not obj:
        return ""
    desired = get_int(obj, "desired")
    return f"{get_int(obj, 'ready')} of {desired} ready, {get_int(obj, 'updated')} of {desired} updated"


def format_machines_done(rows: Iterable[JsonObject]) -> str:
    """Count the machines of a TalosOperation's status that are done, as `2 of 5 done`; "" if there are none."""
    states = [get_str(row, "state") for row in rows]
    return f"{states.count('Done')} of {len(states)} done" if states else ""
