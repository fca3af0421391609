"""Builds the status of a device's Node. No I/O.

Without app hosting the capacity is `pods: 0`. A heartbeat is the time of an observation. A Node whose device
does not respond is not Ready, and keeps the last observed identity.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.operational.model import DeviceReading, HostedApps, InstallState, Platform
from gitops_ctl.devices.apps.model import AppInventory
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import APP_HOSTING
from gitops_ctl.devices.worker.node.capacity import NO_PODS, NodeConditionVerdict, NodeOffer

_MAX_MESSAGE_LENGTH: Final = 256
_MAX_APPS_SHOWN: Final = 8
_NODE_INFO_FIELDS: Final = ("machineID", "systemUUID", "kernelVersion")


@dataclass(frozen=True, slots=True)
class NodeObservation:
    """One observation of a device. `problem` is empty unless the device could not be read."""

    platform: DeviceReading[Platform]
    install: DeviceReading[InstallState]
    apps: DeviceReading[HostedApps] | None
    """None if the driver cannot read them."""
    problem: str = ""
    inventory: AppInventory | None = None
    """Read only with app hosting, and None unless it is complete."""


def build_failed_observation(problem: str) -> NodeObservation:
    """Return the observation of a device that could not be read."""
    gap = (problem,)
    return NodeObservation(
        DeviceReading(Platform(), gap), DeviceReading(InstallState(), gap), DeviceReading(HostedApps(), gap), problem
    )


def find_writer_problem(node: JsonObject, *, device_uid: str, pod_uid: str) -> str:
    """Return why this worker may not write the Node yet, or an empty string if it may."""
    annotations = get_object(node, "metadata", "annotations")
    if get_str(annotations, names.DEVICE_UID) != device_uid:
        return "the Node is not bound to this device"
    if get_str(annotations, names.APP_WORKER_POD_UID) != pod_uid:
        return "the Node is not bound to this worker's Pod yet"
    return ""


def build_node_status(
    node: JsonObject, observed: NodeObservation, *, revision: str, now: datetime, offer: NodeOffer | None = None
) -> JsonObject:
    """Build the server-side apply manifest of a Node's status from an observation of its device.

    `revision` is the worker's loaded configuration, which goes into an annotation. Without an `offer` of resources, the
    capacity is zero Pods.
    """
    old = {get_str(item, "type"): item for item in get_objects(node, "status", "conditions")}
    writer = NodeConditionVerdict(True, names.MANAGED_WRITER_REASON, "this worker writes the status of the Node")
    verdicts = {"Ready": _evaluate_ready(observed), names.MANAGED_WRITER: writer}
    if observed.apps:
        verdicts[names.APP_INVENTORY] = _evaluate_apps(observed.apps)
    if offer:
        verdicts[APP_HOSTING] = offer.verdict
    conditions = [_build_condition(old.get(kind, {}), kind, verdict, now=now) for kind, verdict in verdicts.items()]

    metadata = get_object(node, "metadata")
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {
            "name": get_str(metadata, "name"),
            "uid": get_str(metadata, "uid"),
            "annotations": {names.WORKER_OBSERVED_REVISION: revision},
        },
        "status": {
            "capacity": offer.capacity if offer else NO_PODS,
            "allocatable": offer.allocatable if offer else NO_PODS,
            "nodeInfo": _build_node_info(get_object(node, "status", "nodeInfo"), observed),
            "conditions": conditions,
        },
    }


def _evaluate_ready(observed: NodeObservation) -> NodeConditionVerdict:
    if observed.problem:
        return NodeConditionVerdict(False, "DeviceUnreachable", observed.problem)
    if not observed.platform.value.serial:
        message = observed.platform.gap_summary or "the device does not report the serial number of its chassis"
        return NodeConditionVerdict(False, "IdentityUnknown", message)
    return NodeConditionVerdict(True, "DeviceReachable", "the device responds over NETCONF")


def _evaluate_apps(apps: DeviceReading[HostedApps]) -> NodeConditionVerdict:
    if not apps.is_complete:
        return NodeConditionVerdict(False, "Incomplete", apps.gap_summary)
    app_names = sorted({*apps.value.configured, *(name for name, _ in apps.value.present)})
    if not app_names:
        return NodeConditionVerdict(True, "Empty", "the device has no applications")
    return NodeConditionVerdict(
        True, "Present", f"{len(app_names)} on the device: {format_list(app_names, limit=_MAX_APPS_SHOWN)}"
    )


def _build_condition(old: JsonObject, kind: str, verdict: NodeConditionVerdict, *, now: datetime) -> JsonObject:
    timestamp = to_rfc3339(now)
    status = "True" if verdict.is_true else "False"
    since = get_str(old, "lastTransitionTime") if get_str(old, "status") == status else ""
    return {
        "type": kind,
        "status": status,
        "reason": verdict.reason,
        "message": verdict.message[:_MAX_MESSAGE_LENGTH],
        "lastHeartbeatTime": timestamp,
        "lastTransitionTime": since or timestamp,
    }


def _build_node_info(old: JsonObject, observed: NodeObservation) -> JsonObject:
    """Return `nodeInfo` with the device's serial number and version. An unobserved one keeps its old value."""
    serial = observed.platform.value.serial
    current = {"machineID": serial, "systemUUID": serial, "kernelVersion": observed.install.value.running}
    kept: Iterable[tuple[str, JsonValue]] = ((name, current[name] or get_str(old, name)) for name in _NODE_INFO_FIELDS)
    return {name: value for name, value in kept if value}
