"""Typed view of a device's Node. Decoding never fails: a malformed field counts as absent."""

from collections.abc import Mapping
from datetime import datetime
from typing import Annotated

from msgspec import Struct, field

from gitops_ctl.core.json_fields import (
    Record,
    decode_list,
    decode_optional,
    get_str_field,
    get_str_map,
    get_time,
)
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_objects
from gitops_ctl.devices.model.names import MANAGED_WRITER, NO_SCHEDULE, UNINITIALIZED


def _read_time(obj: JsonObject, name: str) -> datetime | None:
    timestamp = get_time(obj, name)
    return None if timestamp is None or timestamp.year <= 1 else timestamp


class NodeCondition(Record, frozen=True):
    """A Node condition. The API server's zero time is decoded as None."""

    status: str
    reason: str
    message: str
    heartbeat: Annotated[datetime | None, _read_time] = field(name="lastHeartbeatTime")
    transition: Annotated[datetime | None, _read_time] = field(name="lastTransitionTime")


class NodeTaint(Record, frozen=True):
    """A Node taint."""

    key: str
    value: str
    effect: str


class DeviceNode(Struct, frozen=True):
    """A device's Node. `kernel_version` is the device's running software version, as the node worker reports it."""

    name: str
    uid: str
    resource_version: str
    labels: Mapping[str, str]
    annotations: Mapping[str, str]
    taints: tuple[NodeTaint, ...]
    unschedulable: bool
    ready: NodeCondition | None
    managed_writer: NodeCondition | None
    machine_id: str
    system_uuid: str
    kernel_version: str
    deleting: bool

    @property
    def has_initialization_guard(self) -> bool:
        """True if the Node has the initialization taint, whatever its value."""
        return any(taint.key == UNINITIALIZED and taint.effect == NO_SCHEDULE for taint in self.taints)

    def taint(self, key: str) -> NodeTaint | None:
        """Return the first taint with the given key, if any."""
        return next((taint for taint in self.taints if taint.key == key), None)


def decode_node(obj: JsonObject) -> DeviceNode:
    """Decode a Node object."""
    meta = get_object(obj, "metadata")
    spec = get_object(obj, "spec")
    status = get_object(obj, "status")
    info = get_object(status, "nodeInfo")
    conditions = {get_str_field(item, "type"): item for item in get_objects(status, "conditions")}
    return DeviceNode(
        name=get_str_field(meta, "name"),
        uid=get_str_field(meta, "uid"),
        resource_version=get_str_field(meta, "resourceVersion"),
        labels=get_str_map(meta, "labels"),
        annotations=get_str_map(meta, "annotations"),
        taints=decode_list(NodeTaint, spec, "taints"),
        unschedulable=get_bool(spec, "unschedulable"),
        ready=decode_optional(NodeCondition, conditions, "Ready"),
        managed_writer=decode_optional(NodeCondition, conditions, MANAGED_WRITER),
        machine_id=get_str_field(info, "machineID"),
        system_uuid=get_str_field(info, "systemUUID"),
        kernel_version=get_str_field(info, "kernelVersion"),
        deleting="deletionTimestamp" in meta,
    )
