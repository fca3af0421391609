"""Read the rollout progress of a DaemonSet or Deployment."""

from typing import Final

from gitops_ctl.api.talos.observed import WorkloadCounts
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str

TEMPLATE_GENERATION: Final = "deprecated.daemonset.template.generation"
"""Annotation in which the API server counts the changes of a DaemonSet's pod template."""

MAX_NAMES: Final = 20
"""The maximum number of pods or nodes that a status lists."""

_POD_GENERATION: Final = "pod-template-generation"


def daemonset_counts(obj: JsonObject) -> WorkloadCounts:
    """Return the replica counts of a DaemonSet."""
    return WorkloadCounts(
        generation=get_int(obj, "metadata", "generation"),
        observed_generation=get_int(obj, "status", "observedGeneration"),
        desired=get_int(obj, "status", "desiredNumberScheduled"),
        current=get_int(obj, "status", "currentNumberScheduled"),
        updated=get_int(obj, "status", "updatedNumberScheduled"),
        ready=get_int(obj, "status", "numberReady"),
        available=get_int(obj, "status", "numberAvailable"),
    )


def deployment_counts(obj: JsonObject) -> WorkloadCounts:
    """Return the replica counts of a Deployment."""
    return WorkloadCounts(
        generation=get_int(obj, "metadata", "generation"),
        observed_generation=get_int(obj, "status", "observedGeneration"),
        desired=get_int(obj, "spec", "replicas", default=1),
        current=get_int(obj, "status", "replicas"),
        updated=get_int(obj, "status", "updatedReplicas"),
        ready=get_int(obj, "status", "readyReplicas"),
        available=get_int(obj, "status", "availableReplicas"),
    )


def template_generation(daemonset: JsonObject) -> int:
    """Return the generation of the pod template, or that of the whole spec if the server does not report it."""
    text = get_str(daemonset, "metadata", "annotations", TEMPLATE_GENERATION)
    return int(text) if text.isdigit() else get_int(daemonset, "metadata", "generation")


def is_ready(pod: JsonObject) -> bool:
    """Return True if a pod is Ready and not terminating."""
    if is_terminating(pod):
        return False
    return any(
        get_str(item, "type") == "Ready" and get_str(item, "status") == "True"
        for item in get_objects(pod, "status", "conditions")
    )


def matches_template(pod: JsonObject, generation: int) -> bool:
    """Return True if a pod was created from that template generation, or has no generation label."""
    text = get_str(pod, "metadata", "labels", _POD_GENERATION)
    return not text or text == str(generation)
