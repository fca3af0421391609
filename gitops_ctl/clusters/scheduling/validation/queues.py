"""Validate and transform managed ClusterQueues in Git.

A stop policy in Git is a request to the controller. The transform moves it to an annotation, so that changes to
`spec.stopPolicy` do not count as drift.
"""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.clusters.scheduling.names import RESOURCE_TYPE, TOPOLOGY
from gitops_ctl.clusters.scheduling.queues.model import (
    APPLIED_POLICY,
    DESIRED_POLICY,
    EMPTY_HOLD,
    HOLD,
    POLICIES,
    is_managed,
)
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.shape import ObjectDiagnostic

_GROUP: Final = "kueue.x-k8s.io"
_CONTROLLER_FIELDS: Final = ("resourceGroups", "admissionChecksStrategy", "cohortName", "admissionChecks", "cohort")
"""The last two are the v1beta1 field names."""
_ADOPTED_FIELDS: Final = ("stopPolicy", "resourceGroups", "admissionChecksStrategy", "admissionChecks")


def is_managed_queue(obj: JsonObject) -> bool:
    """Return True if a document is a managed ClusterQueue."""
    return (
        get_str(obj, "apiVersion").startswith(f"{_GROUP}/")
        and get_str(obj, "kind") == "ClusterQueue"
        and is_managed(obj)
    )


def check_queue(obj: JsonObject, live: JsonObject | None) -> Iterator[ObjectDiagnostic]:
    """Yield the problems that hold a ClusterQueue document.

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
            yield ObjectDiagnostic(ErrorCode.RULE, message, f"/spec/{name}", hint="remove the field")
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


def move_policy_to_annotation(obj: JsonObject) -> JsonObject:
    """Move a managed queue's stop policy from the spec to an annotation. Other documents are returned unchanged."""
    policy = get_str(obj, "spec", "stopPolicy")
    if not is_managed_queue(obj) or not policy:
        return obj
    metadata = get_object(obj, "metadata")
    spec = {name: value for name, value in get_object(obj, "spec").items() if name != "stopPolicy"}
    annotations = {**get_object(metadata, "annotations"), DESIRED_POLICY: policy}
    return {**obj, "metadata": {**metadata, "annotations": annotations}, "spec": spec}


def build_initial_apply(obj: JsonObject) -> JsonObject:
    """Return the first of the two applies that create a managed queue. It sets only the hold and its annotation."""
    annotations: JsonObject = {EMPTY_HOLD: "true"}
    return {**_identity(obj), "metadata": {**_name(obj), "annotations": annotations}, "spec": {"stopPolicy": HOLD}}


def build_release_apply(obj: JsonObject) -> JsonObject:
    """Return the empty apply that gives up the initial hold, for when another client created the queue in between."""
    return {**_identity(obj), "metadata": _name(obj)}


def build_adoption_apply(live: JsonObject, ours: JsonObject, theirs: JsonObject) -> JsonObject | None:
    """Return the apply that preserves a queue's fields when it becomes managed; None if it would lose none.

    A held queue must not open before its policy is applied, and groups must not vanish under running Workloads. Only a
    policy from Git is recorded as applied; one set by an administrator remains theirs.

    Args:
        ours: the fields that the previous document in Git owned.
        theirs: the fields that were written with a client-side tool.
    """
    spec, from_git = get_object(live, "spec"), get_object(ours, "f:spec")
    owned = from_git.keys() | get_object(theirs, "f:spec").keys()
    kept = {name: spec[name] for name in _ADOPTED_FIELDS if f"f:{name}" in owned and name in spec}
    if not kept:
        return None
    metadata: dict[str, JsonValue] = {**_name(live), "uid": get_str(live, "metadata", "uid")}
    if "f:stopPolicy" in from_git and "stopPolicy" in kept:
        metadata["annotations"] = {APPLIED_POLICY: kept["stopPolicy"]}
    return {**_identity(live), "metadata": metadata, "spec": kept}


def _identity(obj: JsonObject) -> JsonObject:
    """Return the `apiVersion` and `kind` for an apply. The version is the document's, since the URL is the same."""
    return {"apiVersion": get_str(obj, "apiVersion"), "kind": "ClusterQueue"}


def _name(obj: JsonObject) -> JsonObject:
    return {"name": get_str(obj, "metadata", "name")}
