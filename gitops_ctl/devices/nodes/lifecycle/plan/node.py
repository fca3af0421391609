"""Plans the creation, adoption, labels, binding and taints of a device's Node.

When in doubt, the Node is left alone or tainted. A Node is ours if it is annotated with the device's UID. A foreign
Node is adopted only if the device names its exact UID, or released it and has returned.
"""

from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.handoff import NODE_MARKER, RECORD, is_returning
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy
from gitops_ctl.devices.model.projection import LabelProjection, ProjectionProblem, projected_labels
from gitops_ctl.devices.nodes.lifecycle.plan.identity import get_node_name
from gitops_ctl.devices.nodes.lifecycle.plan.taints import (
    GUARD,
    MAINTENANCE,
    Taint,
    format_managed_taints,
    has_taint,
    plan_taints,
    static_taints,
)
from gitops_ctl.devices.nodes.reasons import DeviceProblem, DeviceReason
from gitops_ctl.kube.merge_patch import build_merge_patch

EXCLUSION_LABELS: Final = {
    "node.kubernetes.io/exclude-disruption": "true",
    "node.kubernetes.io/exclude-from-external-load-balancers": "true",
}
"""Keep a device out of the share of failed Nodes at which Kubernetes stops failover, and out of load balancers.

They are no part of the projection, whose hash is in approved plans and changes only with an approval.
"""


@dataclass(frozen=True, slots=True)
class BoundWorker:
    """The user name of one of a device's workers, and its Pod once exactly one is ready."""

    username: str
    pod_name: str = ""
    pod_uid: str = ""


def check_ownership(device: JsonObject, node: JsonObject | None, *, belongs_to_other: bool) -> DeviceProblem | None:
    """Return a problem unless the Node can be created, is ours, or can be adopted.

    Args:
        belongs_to_other: the Node is bound to another existing device, so it is never adopted.
    """
    recorded = get_str(device, "status", "nodeIdentity", "nodeUID")
    name = get_node_name(device)
    if node is None:
        if not recorded:
            return None
        return DeviceProblem(
            DeviceReason.NODE_MISSING,
            f"Node {name} ({recorded}) is bound to this device but no longer exists: delete and recreate the "
            "CiscoDevice",
        )
    uid = get_str(node, "metadata", "uid")
    if recorded and recorded != uid:
        return DeviceProblem(
            DeviceReason.NODE_REPLACED,
            f"Node {name} has UID {uid}, but this device is bound to {recorded}: delete and recreate the CiscoDevice",
        )
    return None if is_owned(device, node) else _check_adoption(device, node, belongs_to_other=belongs_to_other)


def is_owned(device: JsonObject, node: JsonObject) -> bool:
    """Return True if the Node is annotated with the device's UID, or is the one recorded for it."""
    recorded = get_str(device, "status", "nodeIdentity", "nodeUID")
    return _names_device(device, node) or (bool(recorded) and recorded == get_str(node, "metadata", "uid"))


def _names_device(device: JsonObject, node: JsonObject) -> bool:
    return _annotations(node).get(names.DEVICE_UID) == get_str(device, "metadata", "uid")


def _check_adoption(device: JsonObject, node: JsonObject, *, belongs_to_other: bool) -> DeviceProblem | None:
    name = get_str(node, "metadata", "name")
    uid = get_str(node, "metadata", "uid")
    if belongs_to_other:
        other = f"{_annotations(node).get(names.DEVICE_NAMESPACE)}/{_annotations(node).get(names.DEVICE_NAME)}"
        return DeviceProblem(
            DeviceReason.NODE_OCCUPIED, f"Node {name} belongs to CiscoDevice {other}: set spec.nodeName"
        )
    is_own_again = is_returning(device) and get_str(device, "status", RECORD, "nodeUID") == uid
    if not is_own_again and _annotations(device).get(names.ADOPT_NODE_UID) != uid:
        return DeviceProblem(
            DeviceReason.NODE_OCCUPIED,
            f"Node {name} was not created for this device: to adopt it, annotate the device with "
            f"{names.ADOPT_NODE_UID}: {uid}",
        )
    if _labels(node).get(names.NODE_TYPE) != names.TYPE_VIRTUAL:
        return DeviceProblem(
            DeviceReason.NODE_OCCUPIED,
            f"Node {name} lacks the label {names.NODE_TYPE}={names.TYPE_VIRTUAL}, so it cannot be adopted",
        )
    return None


def plan_projection(device: JsonObject, policy: FleetPolicy) -> tuple[LabelProjection | None, DeviceProblem | None]:
    """Return the labels that a device's Node must have and None, or None and the problem.

    The problem is a missing or conflicting label, or a change of the labels that is not approved or is blocked by a
    lock.
    """
    declared = decode_device({**device, "status": None})  # decoding the status would be most of the work
    projection = projected_labels(declared, policy)
    if isinstance(projection, ProjectionProblem):
        return None, DeviceProblem(DeviceReason(projection.reason), projection.message)
    problem = check_reclassification(device, projection)
    return (projection, None) if problem is None else (None, problem)


def check_reclassification(device: JsonObject, projection: LabelProjection) -> DeviceProblem | None:
    """Return a problem if the Node's projected labels would change without approval, or while the device is locked.

    Other programs rely on the current labels, so the approval must name their exact hash.
    """
    recorded = get_str(device, "status", "topologyProjection", "effectiveLabelHash")
    if not recorded or recorded == projection.hash:
        return None
    if lock := get_object(device, "status", "topologyLock"):
        rollout = f"{get_str(lock, 'campaignNamespace')}/{get_str(lock, 'campaignName')}"
        return DeviceProblem(
            DeviceReason.RECLASSIFICATION,
            f"the projected labels differ from the current ones ({recorded}), and rollout {rollout} has locked "
            "the device: they can change once the lock is released",
        )
    given = get_str(_annotations(device), names.APPROVE_RECLASSIFICATION)
    if given == recorded:
        return None
    return DeviceProblem(
        DeviceReason.RECLASSIFICATION,
        f"the projected labels differ from the current ones ({recorded}): restore them, or approve the change "
        f"with the annotation {names.APPROVE_RECLASSIFICATION}: {recorded}{_describe_wrong_hash(given, recorded)}",
    )


def _describe_wrong_hash(given: str, recorded: str) -> str:
    if not given:
        return ""
    if f"sha256:{given}" == recorded:
        return " (the annotation is there, but its value lacks the prefix sha256:)"
    return f" (the annotation is there, but has another value, which does not count: {given[:80]!r})"


def build_node(
    device: JsonObject, projection: LabelProjection, *, app: BoundWorker, network: BoundWorker
) -> JsonObject:
    """Build a new Node, tainted from the start. Its own UID is annotated once the server has assigned it."""
    taints = static_taints(device)
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {
            "name": get_node_name(device),
            "labels": {**EXCLUSION_LABELS, **projection.labels},
            "annotations": {
                **build_binding(device, app=app, network=network),
                **_projection_annotations(projection, taints),
            },
        },
        "spec": {"taints": [taint.to_json() for taint in (GUARD, *taints)]},
    }


def build_binding(device: JsonObject, *, app: BoundWorker, network: BoundWorker) -> dict[str, str]:
    """Build the annotations that bind a Node to its device and workers, except the Node's own UID."""
    metadata = get_object(device, "metadata")
    binding = {
        names.MANAGED: "true",
        names.DEVICE_NAMESPACE: get_str(metadata, "namespace"),
        names.DEVICE_NAME: get_str(metadata, "name"),
        names.DEVICE_UID: get_str(metadata, "uid"),
        names.WORKER_USERNAME: app.username,
        names.WORKER_PROTOCOL: names.PROTOCOL,
        names.APP_WORKER_USERNAME: app.username,
        names.APP_WORKER_POD_NAME: app.pod_name,
        names.APP_WORKER_POD_UID: app.pod_uid,
        names.NETWORK_WORKER_USERNAME: network.username,
        names.NETWORK_WORKER_POD_NAME: network.pod_name,
        names.NETWORK_WORKER_POD_UID: network.pod_uid,
    }
    return {key: value for key, value in binding.items() if value}


def _projection_annotations(projection: LabelProjection, taints: tuple[Taint, ...]) -> dict[str, str]:
    return {
        names.PROJECTED_KEYS: ",".join(sorted(projection.labels)),
        names.PROJECTION_HASH: projection.hash,
        names.MANAGED_TAINTS: format_managed_taints(taints),
    }


@dataclass(frozen=True, slots=True, kw_only=True)
class DesiredNode:
    """Desired state of a Node.

    Attributes:
        projection: None if unknown or not approved, which leaves the labels unchanged.
        guard, maintenance: whether the initialization and maintenance taints are set.
    """

    projection: LabelProjection | None
    app: BoundWorker
    network: BoundWorker
    guard: bool
    maintenance: bool


def plan_node_patch(device: JsonObject, node: JsonObject, desired: DesiredNode) -> JsonObject | None:
    """Return a conditional merge patch for a Node's labels, annotations and taints, or None if it is up to date.

    If no Pod of a worker is known, its Pod annotations are kept, because the previous Pod may still be working.
    """
    labels = dict(_labels(node))
    annotations = dict(_annotations(node))
    annotations |= build_binding(device, app=desired.app, network=desired.network)
    annotations[names.NODE_UID] = get_str(node, "metadata", "uid")
    annotations.pop(NODE_MARKER, None)
    managed = str(_annotations(node).get(names.MANAGED_TAINTS, ""))
    taints = static_taints(device)
    annotations[names.MANAGED_TAINTS] = format_managed_taints(taints)
    if desired.projection is not None:
        for key in str(annotations.get(names.PROJECTED_KEYS, "")).split(","):
            labels.pop(key, None)
        labels |= desired.projection.labels
        annotations |= _projection_annotations(desired.projection, taints)
    labels = {**EXCLUSION_LABELS, **labels}
    guards = (*((GUARD,) if desired.guard else ()), *((MAINTENANCE,) if desired.maintenance else ()))
    before = {"labels": _labels(node), "annotations": _annotations(node)}
    metadata = build_merge_patch(before, {"labels": labels, "annotations": annotations})
    after = plan_taints(node, desired=(*guards, *taints), managed=managed)
    body: dict[str, JsonValue] = {} if after == list(get_list(node, "spec", "taints")) else {"spec": {"taints": after}}
    if not metadata and not body:
        return None
    versions = {name: get_str(node, "metadata", name) for name in ("uid", "resourceVersion")}
    return {**body, "metadata": {**metadata, **versions}}


def is_projected(node: JsonObject, projection: LabelProjection) -> bool:
    """Return True if the Node has all labels of `projection`, and annotations that record its keys and hash."""
    annotations = _annotations(node)
    labels = _labels(node)
    return (
        annotations.get(names.PROJECTION_HASH) == projection.hash
        and annotations.get(names.PROJECTED_KEYS) == ",".join(sorted(projection.labels))
        and all(labels.get(key) == value for key, value in projection.labels.items())
    )


def is_bound(device: JsonObject, node: JsonObject) -> bool:
    """Return True if the Node is annotated with the device's UID and its own."""
    return _names_device(device, node) and _annotations(node).get(names.NODE_UID) == get_str(node, "metadata", "uid")


def check_status_writer(node: JsonObject, *, projected_at: datetime | None) -> str:
    """Return a message unless the node worker has confirmed the Node's status since `projected_at`; else "".

    That is when the device's labels were copied to the Node.
    """
    if projected_at is None:
        return "the projection is not recorded yet"
    condition = get_condition(get_object(node, "status"), names.MANAGED_WRITER)
    if condition is None:
        return f"the Node has no condition {names.MANAGED_WRITER} yet"
    if get_str(condition, "status") != "True" or get_str(condition, "reason") != names.MANAGED_WRITER_REASON:
        return (
            f"the condition {names.MANAGED_WRITER} is {get_str(condition, 'status')} ({get_str(condition, 'reason')})"
        )
    heartbeat = get_time(condition, "lastHeartbeatTime")
    if heartbeat is None or heartbeat < projected_at:
        return "the worker has not written the Node's status since the projection"
    return ""


def is_guarded(node: JsonObject) -> bool:
    """Return True if the Node has the initialization taint."""
    return has_taint(node, GUARD)


def _labels(obj: JsonObject) -> JsonObject:
    return get_object(obj, "metadata", "labels")


def _annotations(obj: JsonObject) -> JsonObject:
    return get_object(obj, "metadata", "annotations")
