"""Tells the changes by hand that Git does not declare from those that a comparison finds as drift. No I/O."""

from collections.abc import Collection

from gitops_ctl.devices.config.explain.device_data import find_table_keys
from gitops_ctl.devices.yang.lists.declared import find_declared_lists
from gitops_ctl.devices.yang.plan.overlay import find_trail
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig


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
