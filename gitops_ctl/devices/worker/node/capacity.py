"""Computes the capacity and allocatable resources of the Node of a device that hosts applications. No I/O."""

from dataclasses import dataclass
from typing import NamedTuple

from gitops_ctl.core.json_value import JsonObject, get_int, get_list, get_object
from gitops_ctl.devices.apps.model import AppInventory, AppResources
from gitops_ctl.devices.model.apps import TAINT_KEY
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.node import decode_node

NO_PODS: JsonObject = {"pods": "0"}
PREPARING = "Preparing"
_DEFAULT_MAX_PODS = 16


class NodeConditionVerdict(NamedTuple):
    """A condition of the Node, without its type and times."""

    is_true: bool
    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class NodeOffer:
    """A Node's capacity and allocatable resources, and the verdict of its app hosting condition."""

    capacity: JsonObject
    allocatable: JsonObject
    verdict: NodeConditionVerdict


def plan_offer(device: Device, node: JsonObject, inventory: AppInventory | None, *, is_watching: bool) -> NodeOffer:
    """Return the capacity, allocatable resources and app hosting condition of a device's Node.

    It offers no Pods until the device lists namespaces for them, the Node is tainted, the worker watches its Pods
    (`is_watching`), and IOx runs. `inventory` is None if it could not be read, which keeps the previous amounts.
    """
    if not get_list(device.spec, "appHosting", "namespaces"):
        return NodeOffer(
            NO_PODS, NO_PODS, NodeConditionVerdict(False, "NoNamespaces", "spec.appHosting.namespaces is empty")
        )
    if not is_watching or decode_node(node).taint(TAINT_KEY) is None:
        message = "waiting for the taint and the right to read Pods, which needs the chart's managedTopology.appHosting"
        return NodeOffer(NO_PODS, NO_PODS, NodeConditionVerdict(False, PREPARING, message))
    if inventory is None:
        capacity, allocatable = (get_object(node, "status", name) or NO_PODS for name in ("capacity", "allocatable"))
        return NodeOffer(
            capacity,
            allocatable,
            NodeConditionVerdict(False, "InventoryIncomplete", "the applications cannot be listed"),
        )
    if inventory.quota is None or inventory.available is None:
        return NodeOffer(
            NO_PODS, NO_PODS, NodeConditionVerdict(False, "IOxUnavailable", "IOx is not running: configure `iox`")
        )
    # The scheduler subtracts the requests of Pods itself, so only foreign applications reduce what is allocatable.
    own = [app.reserved for app in inventory.apps.values() if app.node == device.node_name]
    usable = AppResources(
        *map(min, inventory.quota, map(sum, zip(inventory.available, *own, strict=True)), strict=False)
    )
    pods = get_int(device.spec, "maxPods", default=_DEFAULT_MAX_PODS)
    return NodeOffer(
        _format(inventory.quota, pods),
        _format(usable, pods),
        NodeConditionVerdict(True, "Available", "the Node offers Pods"),
    )


def _format(resources: AppResources, pods: int) -> JsonObject:
    cpu, memory, disk = resources
    return {"pods": str(pods), "cpu": f"{cpu}m", "memory": f"{memory}Mi", "ephemeral-storage": f"{disk}Mi"}
