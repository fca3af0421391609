"""Judges whether a plan may lock people out, from the whole configuration of its device. No I/O."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from gitops_ctl.devices.drivers.base import LockoutFinder, ManagementPath
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.plan.model import ConfigPlan, EditNode
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.tree import ConfigNode


@dataclass(frozen=True, slots=True, repr=False)
class ManagementRead:
    """The whole configuration of a device, and the parts of it through which the worker reaches `address`."""

    path: ManagementPath
    running: Payload | None
    address: str


def list_plan_risks(
    driver: LockoutFinder, plan: ConfigPlan, running: ConfigNode, profile: DeviceProfile, address: str
) -> list[str]:
    """Return the ways in which a plan may admit fewer people than `running`, the whole configuration.

    An entry that somebody has added by hand to an enforced list does not count. Removing it restores Git's list, also
    if that repair goes along with another change.
    """
    before = running
    for path in plan.added_by_hand:
        before = _remove_node(before, path)
    return driver.list_lockout_risks(before, _apply_edit(running, plan.edit), profile, address)


def _remove_node(tree: ConfigNode, path: Sequence[NodeId]) -> ConfigNode:
    children = dict(tree.children)
    if (child := children.pop(path[0], None)) is not None and path[1:]:
        children[path[0]] = _remove_node(child, path[1:])
    return replace(tree, children=children)


def _apply_edit(tree: ConfigNode, edit: EditNode) -> ConfigNode:
    """Return `tree` as it will be after an edit, which was planned from a read of only a part of it."""
    children = dict(tree.children)
    for child in edit.children:
        node_id = child.node.node_id
        for node in child.displaced:
            children.pop(node.node_id, None)

        if child.operation == "remove":
            children.pop(node_id, None)
        elif child.operation == "merge" and node_id in children and child.node.schema.kind != "leaf":
            children[node_id] = _apply_edit(children[node_id], child)
        else:
            children[node_id] = child.build_result()

        if child.move_last:
            children[node_id] = children.pop(node_id)
    return replace(tree, children=children)
