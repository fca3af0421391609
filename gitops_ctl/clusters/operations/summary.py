"""Summarize TalosOperations, such as kube-proxy migrations, for `status` and `explain`.

Counts are computed here from the cluster worker's last observation; conditions do not contain them.
"""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, GROUP, ICHOR_GROUP
from gitops_ctl.core.conditions import format_list, get_condition
from gitops_ctl.core.ids import GroupKind, NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.jobs.description import build_row
from gitops_ctl.kube import resources

OPERATION: Final = GroupKind(ICHOR_GROUP, "TalosOperation")
PROBE_STEP: Final = "-probe-service"
"""How the name of the step after the removal of kube-proxy ends."""
_READY_BY_PHASE: Final = {"Succeeded": "True", "Cancelled": "True", "Paused": "False"}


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


def summarize_operation(obj: JsonObject) -> JsonObject:
    """Summarize a TalosOperation. The keys are part of the JSON output."""
    status = get_object(obj, "status")
    phase = get_str(status, "phase", default="Pending")
    condition = _get_current_condition(status)
    ready = _READY_BY_PHASE.get(phase, "Unknown")
    reason = get_str(condition, "reason") if phase == "Paused" else phase
    if outage := _find_outage(status):
        ready = "False"
        reason = outage
    return {
        **build_row(resources.TALOS_OPERATION, obj, condition),
        "ready": ready,
        "reason": reason,
        "message": _add_deadline(get_str(condition, "message"), status),
        "revision": get_str(obj, "spec", "sourceCommit"),
        "cluster": get_str(obj, "spec", "clusterRef", "name"),
        "target": _describe_target(get_object(obj, "spec")),
        "phase": phase,
        "step": get_str(status, "step"),
    }


def _find_outage(status: JsonObject) -> str:
    """Return the reason if kube-proxy is gone and Cilium is not seen to serve Services, before the operation pauses."""
    verifying = get_condition(status, "VerifyingNewSide") or EMPTY
    is_last_check = get_str(status, "step").endswith(PROBE_STEP) and get_str(verifying, "status") == "True"
    reason = get_str(verifying, "reason")
    return reason if is_last_check and reason != "VerifyingNewSide" else ""


def _get_current_condition(status: JsonObject) -> JsonObject:
    return get_condition(status, "Paused" if get_str(status, "phase") == "Paused" else "Succeeded") or EMPTY


def _list_deadlines(status: JsonObject) -> dict[str, str]:
    """Return the deadline of each of an operation's waits, by name. That of a drain comes from the worker."""
    deadlines = {get_str(clock, "name"): get_str(clock, "deadline") for clock in get_objects(status, "clocks")}
    if "request" in deadlines:
        for machine in get_objects(status, "observed", "machines"):
            if deadline := get_str(machine, "drain", "deadline"):
                deadlines["drain"] = deadline
    return deadlines


def _add_deadline(message: str, status: JsonObject) -> str:
    """Return the message of an operation with the time at which its current wait ends, if it has one."""
    deadlines = _list_deadlines(status)
    deadlines.pop("operation", None)
    if len(deadlines) > 1:
        deadlines.pop("worker", None)  # it restarts for as long as the worker answers
    return f"{message} (until {min(deadlines.values())})" if message and deadlines else message


def _describe_target(spec: JsonObject) -> str:
    """Return the goal of a TalosOperation: a Kubernetes version, the names of patches, or a kube-proxy mode."""
    names = [get_str(patch, "name") for patch in get_objects(spec, "machineConfig", "patches")]
    if version := get_str(spec, "kubernetes", "version"):
        return f"Kubernetes {version}"
    return f"patches {format_list(names)}" if names else get_str(spec, "target")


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
        "waitsFor": get_str(_get_current_condition(status), "message"),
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
    for name, deadline in _list_deadlines(status).items():
        details[f"until {name}"] = deadline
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


def find_migration(cluster: JsonObject, operations: Iterable[JsonObject]) -> JsonObject:
    """Return the cluster's newest unfinished migration, else its newest one, else an empty object."""
    key = NamespacedName.from_object(cluster)
    own = [
        item
        for item in operations
        if get_str(item, "spec", "kind") == "cni"
        and (get_str(item, "metadata", "namespace"), get_str(item, "spec", "clusterRef", "name")) == key
    ]
    own.sort(key=lambda item: get_str(item, "metadata", "creationTimestamp"))
    return next(filter(is_unfinished, reversed(own)), own[-1] if own else EMPTY)


def is_unfinished(operation: JsonObject) -> bool:
    """Return True if the operation exists, and runs or is paused."""
    return bool(operation) and get_str(operation, "status", "phase") not in ("Succeeded", "Cancelled")


def is_requested(cluster: JsonObject, operation: JsonObject) -> bool:
    """Return True if a migration runs, or the cluster has the consent for one that has run or is still to start."""
    mode = get_mode(cluster)
    has_consent = get_str(cluster, "metadata", "annotations", ANNOTATION_CONFIRM_SWITCH) == mode
    is_set = get_str(cluster, "status", "cni", "kubeProxy") == mode
    if is_set and get_str(cluster, "status", "lock", "kind", default="cni") != "cni":
        return is_unfinished(operation)  # maintenance runs, and has the same controls
    return is_unfinished(operation) or (has_consent and (bool(operation) or not is_set))


def get_mode(cluster: JsonObject) -> str:
    """Return the kube-proxy mode that a TalosCluster asks for."""
    return get_str(cluster, "spec", "cni", "kubeProxy", default="enabled")
