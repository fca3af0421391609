"""Read the rollout progress of a DaemonSet or Deployment."""

from collections.abc import Iterable
from typing import Final

from gitops_ctl.api.talos.observed import WorkloadCounts
from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str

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


def is_pod_available(pod: JsonObject) -> bool:
    """Return True if a Pod is Ready and not terminating."""
    return is_true(get_object(pod, "status"), "Ready") and not is_terminating(pod)


def is_pod_updated(daemonset: JsonObject, pod: JsonObject) -> bool:
    """Return True unless a Pod was created from an earlier template of its DaemonSet."""
    return get_str(pod, "metadata", "labels", _POD_GENERATION) in ("", str(template_generation(daemonset)))


def list_lagging_pods(daemonset: JsonObject, pods: Iterable[JsonObject]) -> tuple[str, ...]:
    """Return the first few names of pods that are not Ready, are terminating, or have an outdated template."""
    late = (pod for pod in pods if not is_pod_available(pod) or not is_pod_updated(daemonset, pod))
    return tuple(sorted(get_str(pod, "metadata", "name") for pod in late))[:MAX_NAMES]
