"""Plans the release of a device from management: what it waits for, its record, the Node it leaves, and its return."""

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import Final

from gitops_ctl.api.names import ANNOTATION_NODE, NODE_ALWAYS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import Condition, get_condition, merge_conditions
from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_bool, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import hosts_apps, is_device_clean, is_run_by_worker
from gitops_ctl.devices.model.device import is_node_optional
from gitops_ctl.devices.model.handoff import (
    CAN_RETURN,
    NODE_MARKER,
    RECORD,
    RECORDED_BY,
    REQUEST,
    RETURNED_AT,
    HandoffPhase,
    get_request,
)
from gitops_ctl.devices.model.upgrade import decode_upgrade, find_retained
from gitops_ctl.devices.nodes.lifecycle.plan.taints import GUARD, plan_taints
from gitops_ctl.devices.nodes.reasons import DeviceReason
from gitops_ctl.devices.nodes.settlement import find_device_blocker, find_upgrade_blocker, format_object
from gitops_ctl.kube.merge_patch import build_merge_patch

RELEASED: Final = "Released"
"""The condition of a device with a handoff request."""

_TIMES: Final = {
    HandoffPhase.PREPARING: "acceptedAt",
    HandoffPhase.RELEASING: "releasedAt",
    HandoffPhase.SHARED_WRITER_PENDING: "nodeReleasedAt",
    HandoffPhase.COMPLETE: "completedAt",
}
_CONDITIONS: Final = {
    HandoffPhase.RELEASING: Condition(
        RELEASED, "False", DeviceReason.HANDOFF_IN_PROGRESS, "the Node is being released"
    ),
    HandoffPhase.SHARED_WRITER_PENDING: Condition(
        RELEASED,
        "False",
        DeviceReason.SHARED_WRITER_PENDING,
        "no next owner has reported the Node as Ready: start it, or delete the Node if there is none",
    ),
    HandoffPhase.COMPLETE: Condition(
        RELEASED, "True", DeviceReason.HANDOFF_COMPLETE, "the device and its Node are not managed"
    ),
}
_MANAGED_FIELDS: Final = (
    "phase",
    "nodeIdentity",
    "topologyProjection",
    "healthObservation",
    "workerRevision",
    "networkWorkerRevision",
)
_BINDING: Final = (
    names.MANAGED,
    names.DEVICE_NAMESPACE,
    names.DEVICE_NAME,
    names.DEVICE_UID,
    names.NODE_UID,
    names.WORKER_USERNAME,
    names.WORKER_PROTOCOL,
    names.WORKER_OBSERVED_REVISION,
    names.PROJECTED_KEYS,
    names.PROJECTION_HASH,
    names.MANAGED_TAINTS,
    names.APP_WORKER_USERNAME,
    names.APP_WORKER_POD_NAME,
    names.APP_WORKER_POD_UID,
    names.NETWORK_WORKER_USERNAME,
    names.NETWORK_WORKER_POD_NAME,
    names.NETWORK_WORKER_POD_UID,
)


def check_request(device: JsonObject) -> Condition | None:
    """Return a rejecting `Released` condition if a device's handoff request cannot be accepted, or None.

    It must name the UID of the device's Node, and no handoff by cisco-virtual-kubelet may be unfinished.
    """
    bound = get_str(device, "status", "nodeIdentity", "nodeUID")
    record = get_object(device, "status", RECORD)
    if get_request(device) != bound:
        fix = f"set it to {bound}, or remove it" if bound else "remove it"
        if not bound and is_node_optional(device):
            fix = f"give the device a Node with {ANNOTATION_NODE}: {NODE_ALWAYS}, or remove the request"
        message = f"{REQUEST} does not name the UID of this device's Node, so the device stays managed: {fix}"
    elif record and "Complete" not in (record.get("phase"), record.get("state")):
        message = "cisco-virtual-kubelet has begun a handoff of this device: let it finish that one"
    else:
        return None
    return Condition(RELEASED, "False", ErrorCode.HANDOFF_REJECTED.reason, message)


def find_rollout_blocker(device: JsonObject, upgrades: Iterable[JsonObject]) -> str:
    """Return why a rollout still needs the device, or "". `upgrades` are those of the device's namespace.

    The causes are a lock, an open maintenance session, an unsettled upgrade, and a prepared image that is not yet
    activated.
    """
    uid = get_str(device, "metadata", "uid")
    own = [obj for obj in upgrades if get_str(obj, "metadata", "annotations", names.DEVICE_UID) == uid]
    if message := find_device_blocker(device) or next(filter(None, map(find_upgrade_blocker, own)), ""):
        return message
    retained = [] if "retired" in get_object(device, "status") else find_retained(tuple(map(decode_upgrade, own)))
    if not retained:
        return ""
    return f"{names.UPGRADE_KIND} {retained[0].name} has prepared an image: activate or invalidate it"


def find_pod_blocker(device: JsonObject, pods: Sequence[JsonObject]) -> str:
    """Return a message if one of the Pods on a device's Node has, or may get, an application on the device; else "".

    No worker would remove it after the handoff. The Pods of DaemonSets are ignored.
    """
    for pod in pods:
        is_refused = any(owner.get("kind") == "DaemonSet" for owner in get_objects(pod, "metadata", "ownerReferences"))
        has_ended = get_str(pod, "status", "phase") in ("Succeeded", "Failed")
        may_run = hosts_apps(get_object(device, "spec")) and not has_ended
        if (is_run_by_worker(pod) or may_run) and not is_device_clean(pod) and not is_refused:
            return f"{format_object('Pod', pod)} is on the Node: delete or evict it"
    return ""


def has_next_writer(device: JsonObject, node: JsonObject) -> bool:
    """Return True if another program has reported the Node as Ready since it was unbound.

    The node worker gives Ready and its own condition the same time, so its last heartbeat never counts, even if its
    clock was ahead.
    """
    ready, own = (get_condition(get_object(node, "status"), kind) or EMPTY for kind in ("Ready", names.MANAGED_WRITER))
    beat = get_time(ready, "lastHeartbeatTime")
    unbound = get_time(get_object(device, "status", RECORD), _TIMES[HandoffPhase.SHARED_WRITER_PENDING])
    if beat is None or unbound is None or get_str(ready, "status") != "True":
        return False
    # A next owner that binds the Node as we did sets the same two conditions.
    is_bound_again = names.MANAGED in get_object(node, "metadata", "annotations")
    return beat > unbound and (is_bound_again or beat != get_time(own, "lastHeartbeatTime"))


def build_blocked_condition(message: str) -> Condition:
    """Build the `Released=False` condition of a handoff that has to wait, with `message` as the cause."""
    return Condition(RELEASED, "False", ErrorCode.HANDOFF_BLOCKED.reason, message)


def plan_record(device: JsonObject, phase: HandoffPhase, *, now: datetime) -> JsonObject:
    """Return the status patch that moves a device's handoff to `phase` and records the time.

    From `Releasing` on, it also removes the device's phase, identity, label hash, health and worker revisions, and
    leaves only the `Released` condition.
    """
    old = get_object(device, "status")
    record: JsonObject = get_object(old, RECORD)
    if phase is HandoffPhase.PREPARING:
        record = {"recordedBy": RECORDED_BY, **get_object(old, "nodeIdentity")}
    record = {**record, "phase": phase.value, _TIMES[phase]: to_rfc3339(now), CAN_RETURN: True}
    status: dict[str, JsonValue] = {**old, RECORD: record}
    if phase.is_released:
        status = {name: value for name, value in status.items() if name not in _MANAGED_FIELDS}
        status["conditions"] = _build_conditions(device, _CONDITIONS[phase], now=now)
    return build_merge_patch(old, status)


def plan_after_completion(device: JsonObject, *, now: datetime) -> JsonObject | None:
    """Return the status patch that takes a released device back once its request is removed; None for no change.

    It also removes what the other owner left in our fields. Releases up to 0.3.0 left a device with that owner when the
    request was removed. So its record allows a return only after a later release has seen it with the request.
    """
    can_return = get_bool(device, "status", RECORD, CAN_RETURN)
    if get_request(device):
        return None if can_return else {"nodeIdentity": None, "healthObservation": None, RECORD: {CAN_RETURN: True}}
    if not can_return or is_terminating(device):
        return None
    return {**dict.fromkeys(_MANAGED_FIELDS), "conditions": None, RECORD: {RETURNED_AT: to_rfc3339(now)}}


def plan_not_enrolled(device: JsonObject, *, now: datetime) -> JsonObject | None:
    """Return the status patch that marks a device as not managed, because it always had the handoff request.

    Return None if it has any conditions: either it is marked already, or they belong to its next owner.
    """
    if get_objects(device, "status", "conditions"):
        return None
    message = f"the device is not managed while it has the annotation {REQUEST}"
    conditions = _build_conditions(device, Condition(RELEASED, "True", DeviceReason.NOT_ENROLLED, message), now=now)
    return {"conditions": conditions}


def _build_conditions(device: JsonObject, condition: Condition, *, now: datetime) -> list[JsonValue]:
    """Return a conditions list with only this condition, without `observedGeneration`.

    The condition is never renewed, so with a generation a Sync would wait for it after a change of the spec.
    """
    (entry,) = merge_conditions(get_object(device, "status"), desired=(condition,), generation=0, now=now)
    return [{name: value for name, value in entry.items() if name != "observedGeneration"}]


def plan_node_release(node: JsonObject) -> JsonObject | None:
    """Return the patch that replaces a Node's binding annotations with the handoff marker; None if that is done.

    Labels, a cordon and other taints stay. The initialization taint is set, because nothing runs Pods there now.
    """
    annotations = get_object(node, "metadata", "annotations")
    uid = get_str(node, "metadata", "uid")
    if annotations.get(NODE_MARKER) == uid and names.MANAGED not in annotations:
        return None
    marks: dict[str, JsonValue] = {**dict.fromkeys(_BINDING), NODE_MARKER: uid}
    taints = plan_taints(node, desired=(GUARD,), managed="")
    return {"metadata": {"annotations": marks}, "spec": {"taints": taints}}
