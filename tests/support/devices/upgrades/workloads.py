"""A workload that a drain may evict, and the settings that allow it."""

from typing import Any

from gitops_ctl.devices.model.apps import get_app_name, get_container_id
from gitops_ctl.devices.model.names import DRAIN_SAFE

APP = {"app": "probe"}


def drain_plan(namespace: str) -> dict[str, Any]:
    """`workloads` of a plan."""
    limits = {"timeoutSeconds": 1800, "maxPods": 4, "maxTerminationGraceSeconds": 60}
    return {"policy": "Drain", "drain": {"namespaces": [namespace], **limits}}


def drain_policy(namespace: str) -> dict[str, Any]:
    """`workloadDrain` of a fleet policy."""
    limits = {"maxTimeoutSeconds": 1800, "maxPods": 4, "maxTerminationGraceSeconds": 60}
    return {"enabled": True, "allowedNamespaces": [namespace], **limits}


def deployment(namespace: str, *, replicas: int, **spec: Any) -> dict[str, Any]:
    """`spec` adds to the Pod template."""
    template = {
        "metadata": {"labels": {**APP, DRAIN_SAFE: "true"}},
        "spec": {"containers": [{"name": "probe", "image": "flash:probe.tar"}], **spec},
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "probe", "namespace": namespace},
        "spec": {"replicas": replicas, "selector": {"matchLabels": APP}, "template": template},
    }


def budget(namespace: str, *, min_available: int) -> dict[str, Any]:
    return {
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": "probe", "namespace": namespace},
        "spec": {"minAvailable": min_available, "selector": {"matchLabels": APP}},
    }


def pod_status(uid: str) -> dict[str, Any]:
    """The status by which a Pod is known to be run by the node worker."""
    return {"containerStatuses": [{"containerID": get_container_id(get_app_name(uid))}]}
