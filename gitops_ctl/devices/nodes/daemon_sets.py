"""Reports DaemonSets that put a Pod on the Node of a device.

A device runs no Pod of a DaemonSet, so the Pod never starts, counts as unavailable, and can stall every rolling update of its
DaemonSet. A Node cannot opt out: `NodeShouldRunDaemonPod` in kubernetes/pkg/controller/daemon/daemon_controller.go
considers only the Pod's node name, node selector, node affinity and tolerations.
"""

from typing import Final

import structlog

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_fields import get_str_map
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.placement import REQUIRED, matches_term, tolerates
from gitops_ctl.devices.nodes.dependencies import TopologyDependencies

REASON: Final = "PodsOnDeviceNodes"
REPEAT_S: Final = 1800.0
"""The API server keeps an Event for an hour by default."""

_OS: Final = "kubernetes.io/os"

log = structlog.get_logger(__name__)


class DaemonSetReconciler:
    """Emits a warning Event on each DaemonSet that puts Pods on a device's Node, and repeats it until that is fixed."""

    def __init__(self, deps: TopologyDependencies) -> None:
        self._deps = deps

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Warn if a DaemonSet targets any device's Node. Return the seconds to the next check; None if it is gone."""
        caches = self._deps.caches
        daemon_set = caches.daemon_sets.cache.get(key)
        if daemon_set is None:
            return None
        if not caches.nodes.usable:
            return self._deps.options.resync_s
        nodes = (node.unpack() for _, node in caches.nodes.cache.items())
        devices = (node for node in nodes if names.MANAGED in get_object(node, "metadata", "annotations"))
        pod = get_object(daemon_set, "spec", "template", "spec")
        if node := next((node for node in devices if targets_node(pod, node)), None):
            note = describe_fix(key, node)
            log.warning("a DaemonSet targets the Nodes of devices", daemonset=str(key), note=note)
            self._deps.emit(daemon_set, "Warning", REASON, note)
        return REPEAT_S


def targets_node(pod: JsonObject, node: JsonObject) -> bool:
    """Return True if a DaemonSet with this Pod spec creates a Pod for the Node once the Node is healthy."""
    name = get_str(node, "metadata", "name")
    labels = get_str_map(node, "metadata", "labels")
    if get_str(pod, "nodeName") not in ("", name) or not get_str_map(pod, "nodeSelector").items() <= labels.items():
        return False
    required = get_object(pod, "affinity", "nodeAffinity", REQUIRED)
    # An empty term matches no Node.
    terms = (
        term
        for term in get_objects(required, "nodeSelectorTerms")
        if term.get("matchExpressions") or term.get("matchFields")
    )
    if required and not any(matches_term(term, node) for term in terms):
        return False
    return all(
        any(tolerates(toleration, taint) for toleration in get_objects(pod, "tolerations"))
        for taint in get_objects(node, "spec", "taints")
        # Kubernetes adds tolerations for most of its own taints, and the others are temporary.
        if get_str(taint, "effect") != "PreferNoSchedule"
        and not get_str(taint, "key").startswith("node.kubernetes.io/")
    )


def describe_fix(key: NamespacedName, node: JsonObject) -> str:
    """Return the warning for a DaemonSet that targets a device's Node, with a selector that would exclude the Node."""
    if get_str_map(node, "metadata", "labels").get(_OS) == "linux":
        term = f"{{key: {names.NODE_TYPE}, operator: NotIn, values: [{names.TYPE_VIRTUAL}]}}"
        selector = f"the required node affinity {term}"
    else:
        selector = f"nodeSelector: {{{_OS}: linux}}"
    return (
        f"DaemonSet {key} puts Pods on the Nodes of network devices, such as {get_str(node, 'metadata', 'name')}. "
        f"They never start, so they use up maxUnavailable and stall its updates; add {selector} to its Pod template"
    )
