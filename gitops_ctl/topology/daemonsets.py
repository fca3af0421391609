"""Reports DaemonSets that put a Pod on the Node of a device.

No container runs on a device, so the Pod stays Pending, counts as unavailable, and can stall every rolling update of its
DaemonSet. A Node cannot opt out: `NodeShouldRunDaemonPod` in kubernetes/pkg/controller/daemon/daemon_controller.go
considers only the Pod's node name, node selector, node affinity and tolerations.
"""

from collections.abc import Mapping
from typing import Final

import structlog

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.jsonvalue import JsonObject, list_at, object_at, objects_at, text_at
from gitops_ctl.fleet import names
from gitops_ctl.fleet.selector import OPERATORS, Expression
from gitops_ctl.fleet.trees import texts_at
from gitops_ctl.topology.ports import Ports
from gitops_ctl.topology.taints import Taint

REASON: Final = "PodsOnDeviceNodes"
REPEAT_S: Final = 1800.0
"""The API server keeps an Event for an hour by default."""

_OS: Final = "kubernetes.io/os"

log = structlog.get_logger(__name__)


class DaemonSetController:
    """Emits a warning Event on each such DaemonSet, and repeats it until the DaemonSet is corrected."""

    def __init__(self, ports: Ports) -> None:
        self._ports = ports

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Check one DaemonSet against the Nodes of all devices."""
        caches = self._ports.caches
        daemon_set = caches.daemon_sets.cache.get(key)
        if daemon_set is None:
            return None
        if not caches.nodes.usable:
            return self._ports.options.resync_s
        nodes = (node.tree() for _, node in caches.nodes.cache.items())
        devices = (node for node in nodes if names.MANAGED in object_at(node, "metadata", "annotations"))
        pod = object_at(daemon_set, "spec", "template", "spec")
        if node := next((node for node in devices if targets_node(pod, node)), None):
            note = describe_fix(key, node)
            log.warning("a DaemonSet targets the Nodes of devices", daemonset=str(key), note=note)
            self._ports.emit(daemon_set, "Warning", REASON, note)
        return REPEAT_S


def targets_node(pod: JsonObject, node: JsonObject) -> bool:
    """Return True if a DaemonSet with this Pod spec creates a Pod for the Node once the Node is healthy."""
    name, labels = text_at(node, "metadata", "name"), texts_at(node, "metadata", "labels")
    if text_at(pod, "nodeName") not in ("", name) or not texts_at(pod, "nodeSelector").items() <= labels.items():
        return False
    required = object_at(pod, "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution")
    if required and not any(_matches(term, name, labels) for term in objects_at(required, "nodeSelectorTerms")):
        return False
    return all(
        any(_tolerates(toleration, taint) for toleration in objects_at(pod, "tolerations"))
        for taint in map(Taint.of, objects_at(node, "spec", "taints"))
        # Kubernetes adds tolerations for most of its own taints, and the others pass.
        if taint.effect != "PreferNoSchedule" and not taint.key.startswith("node.kubernetes.io/")
    )


def describe_fix(key: NamespacedName, node: JsonObject) -> str:
    """Return the note of the Event, with a selector that excludes this Node."""
    if texts_at(node, "metadata", "labels").get(_OS) == "linux":
        term = f"{{key: {names.NODE_TYPE}, operator: NotIn, values: [{names.TYPE_VIRTUAL}]}}"
        selector = f"the required node affinity {term}"
    else:
        selector = f"nodeSelector: {{{_OS}: linux}}"
    return (
        f"DaemonSet {key} puts Pods on the Nodes of network devices, such as {text_at(node, 'metadata', 'name')}. "
        f"They never start, so they use up maxUnavailable and stall its updates; add {selector} to its Pod template"
    )


def _matches(term: JsonObject, name: str, labels: Mapping[str, str]) -> bool:
    """An empty term matches no Node."""
    checks = [_holds(one, labels) for one in objects_at(term, "matchExpressions")]
    checks += [_holds(one, {"metadata.name": name}) for one in objects_at(term, "matchFields")]
    return bool(checks) and all(checks)


def _holds(requirement: JsonObject, labels: Mapping[str, str]) -> bool:
    key, operator = text_at(requirement, "key"), text_at(requirement, "operator")
    values = tuple(map(str, list_at(requirement, "values")))
    if operator in OPERATORS:
        return Expression(key, operator, values).matches(labels)
    try:
        difference = int(labels[key]) - int(values[0])
    except (LookupError, ValueError):
        return False
    return difference > 0 if operator == "Gt" else difference < 0


def _tolerates(toleration: JsonObject, taint: Taint) -> bool:
    return (
        text_at(toleration, "effect") in ("", taint.effect)
        and text_at(toleration, "key") in ("", taint.key)
        and (text_at(toleration, "operator") == "Exists" or text_at(toleration, "value") == taint.value)
    )
