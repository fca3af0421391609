"""Tells the changes by hand that Git does not declare from those that a comparison finds as drift. No I/O."""

from collections.abc import Collection
from typing import NamedTuple

from gitops_ctl.devices.config.explain.device_data import find_table_keys
from gitops_ctl.devices.yang.lists.declared import find_declared_lists
from gitops_ctl.devices.yang.plan.differences import list_differences
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.overlay import find_node, find_trail, is_below
from gitops_ctl.devices.yang.plan.ownership import NodePath, list_removable_paths
from gitops_ctl.devices.yang.plan.tree_digest import DigestRules
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig


class DeclaredPaths(NamedTuple):
    """The changed nodes of a device that are as Git declares them, and those that the next write would set or remove."""

    in_sync: Collection[NodePath] = ()
    planned: Collection[NodePath] = ()


def find_declared(paths: Collection[NodePath], plan: ConfigPlan, profile: DeviceProfile) -> DeclaredPaths:
    """Judge the changed nodes `paths` by a plan for the read that shows them."""
    edited = {difference.ids for difference in list_differences(plan.edit)}
    planned = {path for path in paths if is_below(path, edited)}

    gone = {path for path in paths if find_node(plan.observed, path, plan.desired.mask) is None}
    foreign = set(paths) - gone if plan.held else ()
    undeclared = set(list_undeclared(paths, plan.desired, profile, (), foreign))

    # What has left Git would be removed by a write, if the device still had it.
    dropped = set(list_removable_paths(plan.previous_ownership)) & undeclared & gone
    # What was sent and never came back is reported as unverified.
    dropped |= {path for form in plan.ownership.forms for path in form.sent}
    in_sync = {path for path in paths if path not in undeclared or (path in gone and is_below(path, dropped))}
    return DeclaredPaths(in_sync - planned, planned)


def list_undeclared(
    paths: Collection[NodePath],
    desired: DesiredConfig,
    profile: DeviceProfile,
    sibling_keys: Collection[str],
    with_foreign: Collection[NodePath],
) -> list[NodePath]:
    """Return those of `paths` that `desired` says nothing about.

    Args:
        sibling_keys: belong to other objects.
        with_foreign: the paths that also count if they are foreign entries of a declared list.
    """
    dialect = profile.dialect
    lists = find_declared_lists(desired, ConfigNode(desired.schema), dialect.modes.whole_lists)
    list_paths = {found.path for found in lists}
    changed = set(paths)

    def is_compared(path: NodePath) -> bool:
        trail = find_trail(desired, path, desired.mask)
        if any(node.atomic or node.absent for node in trail):
            return True
        for depth, node in enumerate(trail, start=1):
            if isinstance(node.schema.rules, DigestRules):
                return node.schema.rules.is_compared(node, path[depth:])
        if len(trail) == len(path):
            # Any value of a secret that stays on the device is in sync, so only its entry can be adopted.
            is_of_new_entry = any(path[:depth] in changed for depth in range(1, len(path)))
            return trail[-1].exists and (is_of_new_entry or not trail[-1].kept)
        # A declared list is compared whole, except for the lines in it that no table names.
        if path[-1][0].startswith("{") or path in with_foreign:
            return False
        return any((*path[:depth], node_id[:2]) in list_paths for depth, node_id in enumerate(path))

    def is_of_sibling(path: NodePath) -> bool:
        section = ConfigNode(desired.schema, path[0])
        return bool(sibling_keys) and any(key in sibling_keys for key in find_table_keys(dialect.tables, (section,)))

    return [path for path in paths if not is_compared(path) and not is_of_sibling(path)]
