"""Tolerations and node affinity, as far as drains and the check of DaemonSets need them. No I/O."""

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, get_bool, get_list, get_object, get_objects, get_str
from gitops_ctl.core.label_selector import OPERATORS, matches_expression, matches_labels

REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"


def tolerates(toleration: JsonObject, taint: JsonObject) -> bool:
    """Return True if the toleration covers the taint."""
    return all(get_str(toleration, name) in {"", get_str(taint, name)} for name in ("key", "effect")) and (
        get_str(toleration, "operator") == "Exists" or get_str(toleration, "value") == get_str(taint, "value")
    )


def accepts_pod(node: JsonObject, spec: JsonObject) -> bool:
    """Return True if the Node is ready and schedulable, and its labels and taints admit a Pod with this `spec`.

    A Node that offers zero Pods admits none. Any other question of capacity is left to the scheduler.
    """
    labels = get_object(node, "metadata", "labels")
    tolerations = get_objects(spec, "tolerations")
    taints = [item for item in get_objects(node, "spec", "taints") if get_str(item, "effect") != "PreferNoSchedule"]
    terms = get_objects(spec, "affinity", "nodeAffinity", REQUIRED, "nodeSelectorTerms")
    return (
        is_true(get_object(node, "status"), "Ready")
        and not get_bool(node, "spec", "unschedulable")
        and get_str(node, "status", "allocatable", "pods") != "0"
        and all(any(tolerates(item, taint) for item in tolerations) for taint in taints)
        and matches_labels(get_object(spec, "nodeSelector"), labels)
        and (not terms or any(matches_term(term, node) for term in terms))
    )


def matches_term(term: JsonObject, node: JsonObject) -> bool:
    """Return True if the Node meets all requirements of a node selector term."""
    labels = get_object(node, "metadata", "labels")
    fields = {"metadata.name": get_str(node, "metadata", "name")}
    return all(_matches_requirement(item, labels) for item in get_objects(term, "matchExpressions")) and all(
        _matches_requirement(item, fields) for item in get_objects(term, "matchFields")
    )


def _matches_requirement(requirement: JsonObject, labels: JsonObject) -> bool:
    """Return True if the labels meet a node selector requirement. Besides the label operators, it has Gt and Lt."""
    key = get_str(requirement, "key")
    operator = get_str(requirement, "operator")
    values = get_list(requirement, "values")
    if operator in OPERATORS:
        return matches_expression(key, operator, values, labels)
    try:
        difference = int(get_str(labels, key)) - int(str(values[0]))
    except ValueError, IndexError:
        return False
    return difference > 0 if operator == "Gt" else difference < 0
