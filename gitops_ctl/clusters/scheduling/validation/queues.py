"""Validate and transform the ClusterQueues in Git whose flavors and quotas the controller manages.

A stop policy and admission checks in Git are requests to the controller, which adds its own. The transform moves them
to annotations, so that the controller's changes to the spec do not count as drift.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.clusters.scheduling.names import RESOURCE_TYPE, TOPOLOGY
from gitops_ctl.clusters.scheduling.queues.model import (
    APPLIED_POLICY,
    DESIRED_CHECKS,
    DESIRED_POLICY,
    EMPTY_HOLD,
    HOLD,
    POLICIES,
    is_managed,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

_GROUP: Final = "kueue.x-k8s.io"
_CONTROLLER_FIELDS: Final = ("resourceGroups", "admissionChecks")
"""The last is a field name of v1beta1."""
_STRATEGY: Final = "admissionChecksStrategy"
_ADOPTED_FIELDS: Final = ("stopPolicy", "resourceGroups", "admissionChecksStrategy", "admissionChecks")


def is_managed_queue(obj: JsonObject) -> bool:
    """Return True if a document is a Kueue ClusterQueue whose labels ask the controller to manage it."""
    return (
        get_str(obj, "apiVersion").startswith(f"{_GROUP}/")
        and get_str(obj, "kind") == "ClusterQueue"
        and is_managed(obj)
    )


def check_queue(obj: JsonObject, live: JsonObject | None) -> Iterator[ObjectDiagnostic]:
    """Yield the problems that keep a ClusterQueue document from being applied.

    A managed queue must not set what the controller writes, have an unknown stop policy, or lose the labels that make
    it managed.

    Args:
        obj: the document as it is in Git, before the transform.
        live: the object in the cluster, or None.
    """
    if not is_managed_queue(obj):
        if live is not None and is_managed_queue(live):
            message = (
                "the resource type and discriminator labels of a managed queue cannot be removed; delete the queue "
                "instead"
            )
            yield ObjectDiagnostic(ErrorCode.RULE, message, format_pointer(("metadata", "labels", RESOURCE_TYPE)))
        return
    spec = get_object(obj, "spec")
    for name in _CONTROLLER_FIELDS:
        if name in spec:
            message = f"spec.{name} of a managed queue is written by the controller"
            hint = f"list them in spec.{_STRATEGY}" if name == "admissionChecks" else "remove the field"
            yield ObjectDiagnostic(ErrorCode.RULE, message, f"/spec/{name}", hint=hint)
    if spec.get(_STRATEGY) is not None:
        yield from _check_strategy(spec[_STRATEGY])
    for key in get_object(obj, "metadata", "annotations"):
        if key.startswith(f"{TOPOLOGY}/"):
            message = f"annotation {key} of a managed queue is written by the controller"
            yield ObjectDiagnostic(
                ErrorCode.RULE, message, format_pointer(("metadata", "annotations", key)), hint="remove it"
            )
    policy = spec.get("stopPolicy")
    if policy is not None and get_str(spec, "stopPolicy") not in POLICIES:
        message = f"spec.stopPolicy must be one of {', '.join(sorted(POLICIES))}"
        yield ObjectDiagnostic(ErrorCode.RULE, message, "/spec/stopPolicy")


def _check_strategy(strategy: JsonValue) -> Iterator[ObjectDiagnostic]:
    """Yield the problems of a queue's admission checks. The API server never sees them as they are written."""
    rules = strategy.get("admissionChecks", []) if isinstance(strategy, Mapping) else None
    if not isinstance(strategy, Mapping) or strategy.keys() - {"admissionChecks"} or not isinstance(rules, list):
        yield ObjectDiagnostic(
            ErrorCode.RULE, f"spec.{_STRATEGY} has only the list admissionChecks", f"/spec/{_STRATEGY}"
        )
        return

    for index, rule in enumerate(rules):
        pointer = f"/spec/{_STRATEGY}/admissionChecks/{index}"
        if (
            not isinstance(rule, Mapping)
            or rule.keys() - {"name", "onFlavors"}
            or not is_subdomain(get_str(rule, "name"))
        ):
            yield ObjectDiagnostic(ErrorCode.RULE, "an admission check has the form {name: NAME}", pointer)
        elif rule.get("onFlavors"):
            message = "the flavors of a managed queue are renamed with its levels, and jobs would then skip this check"
            yield ObjectDiagnostic(ErrorCode.RULE, message, f"{pointer}/onFlavors", hint="remove onFlavors")


def move_requests_to_annotations(obj: JsonObject) -> JsonObject:
    """Move a managed queue's stop policy and admission checks to annotations. Other documents are returned unchanged."""
    if not is_managed_queue(obj) or not get_object(obj, "spec").keys() & {"stopPolicy", _STRATEGY}:
        return obj
    checks = (get_str(rule, "name") for rule in get_objects(obj, "spec", _STRATEGY, "admissionChecks"))
    requests = {DESIRED_POLICY: get_str(obj, "spec", "stopPolicy"), DESIRED_CHECKS: ",".join(checks)}

    metadata = get_object(obj, "metadata")
    spec = {name: value for name, value in get_object(obj, "spec").items() if name not in ("stopPolicy", _STRATEGY)}
    annotations = {**get_object(metadata, "annotations"), **{key: value for key, value in requests.items() if value}}
    return {**obj, "metadata": {**metadata, "annotations": annotations}, "spec": spec}


def build_initial_apply(obj: JsonObject) -> JsonObject:
    """Return the first of the two server-side apply bodies that create a managed ClusterQueue.

    It sets only `stopPolicy: Hold` and the annotation that marks the queue as held because it is empty.
    """
    annotations: JsonObject = {EMPTY_HOLD: "true"}
    return {**_identity(obj), "metadata": {**_name(obj), "annotations": annotations}, "spec": {"stopPolicy": HOLD}}


def build_release_apply(obj: JsonObject) -> JsonObject:
    """Return an apply body without fields, which gives up the `stopPolicy` that `build_initial_apply` set.

    It is needed if another client created the queue in between.
    """
    return {**_identity(obj), "metadata": _name(obj)}


def build_adoption_apply(live: JsonObject, ours: JsonObject, theirs: JsonObject) -> JsonObject | None:
    """Return the apply body that preserves a queue's fields when it becomes managed; None if it would lose none.

    A held queue must not open before its policy is applied, and resource groups must not vanish under running
    Workloads. Only a policy from Git is recorded as applied; one set by an administrator remains theirs.

    Args:
        ours: the fields that the previous document in Git owned, in the format of `managedFields`.
        theirs: the fields that were written with a client-side tool, in the same format.
    """
    spec = get_object(live, "spec")
    from_git = get_object(ours, "f:spec")
    owned = from_git.keys() | get_object(theirs, "f:spec").keys()
    kept = {name: spec[name] for name in _ADOPTED_FIELDS if f"f:{name}" in owned and name in spec}
    if not kept:
        return None
    metadata: dict[str, JsonValue] = {**_name(live), "uid": get_str(live, "metadata", "uid")}
    if "f:stopPolicy" in from_git and "stopPolicy" in kept:
        metadata["annotations"] = {APPLIED_POLICY: kept["stopPolicy"]}
    return {**_identity(live), "metadata": metadata, "spec": kept}


def _identity(obj: JsonObject) -> JsonObject:
    """Return the `apiVersion` of `obj` and the kind ClusterQueue, for the body of an apply."""
    return {"apiVersion": get_str(obj, "apiVersion"), "kind": "ClusterQueue"}


def _name(obj: JsonObject) -> JsonObject:
    return {"name": get_str(obj, "metadata", "name")}
