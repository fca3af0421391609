"""Converts the YANG paths and values in a status back into Network as Code data, with the tables of `nac import`."""

import re
from collections.abc import Iterable, Iterator
from functools import cache, lru_cache
from typing import Any

from gitops_ctl.devices.yang.data.tree import DataKey, DataNode, build_data_tree
from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tables.reverse import TableReader
from gitops_ctl.devices.yang.tables.table import TableGroup, TableRow, TableSet
from gitops_ctl.devices.yang.tree import ConfigNode, build_node_id, set_node


@lru_cache(maxsize=4096)
def parse_trail(path: str, profile: DeviceProfile) -> Trail:
    """Return the YANG nodes along a path such as `/vlan/vlan-list[id=10]/name`; empty if the schema lacks one."""
    return _parse_below(path, profile.schema) or ()


def _parse_below(path: str, parent: YangNode) -> Trail | None:
    if not path:
        return ()
    for name, schema in parent.children.items():
        if not path.startswith(f"/{schema.name}"):
            continue
        keys = "".join(rf"\[{re.escape('.' if leaf is schema else leaf.name)}=(.*?)\]" for leaf in schema.key_nodes)
        matched = re.match(rf"/{re.escape(schema.name)}{keys}(?=/|\Z)", path, re.DOTALL)
        if matched and (below := _parse_below(path[matched.end() :], schema)) is not None:
            return (ConfigNode(schema, build_node_id(name, schema, matched.groups()), matched.groups()), *below)
    return None


def remove_node(root: ConfigNode, trail: Trail) -> None:
    """Remove the last node of `trail` from the tree, and each node above it that then holds only defaults."""
    if (child := root.children.get(trail[0].node_id)) is None:
        return
    if trail[1:]:
        remove_node(child, trail[1:])
    if not trail[1:] or not _has_settings(child):
        del root.children[trail[0].node_id]


def _has_settings(node: ConfigNode) -> bool:
    return any(
        child.exists and (_has_settings(child) if child.schema.kind == "container" else not child.is_default)
        for child in node.children.values()
    )


def copy_tree(node: ConfigNode) -> ConfigNode:
    """Return a deep copy of a YANG tree, without the descendants whose `exists` is false."""
    children = {node_id: copy_tree(child) for node_id, child in node.children.items() if child.exists}
    return ConfigNode(node.schema, node.node_id, node.keys, node.value, children, pointer=node.pointer)


def read_data(tables: TableSet, root: ConfigNode, table_keys: Iterable[str]) -> dict[str, Any]:
    """Convert a YANG tree back into Network as Code data, for these top-level keys."""
    reader = TableReader()
    values = {
        table.key: reader.read(table.variants, table.shape, (), (root,)) for table in map(tables.load, table_keys)
    }
    return {key: value for key, value in values.items() if value is not None}


@lru_cache(maxsize=4096)
def list_path_keys(path: str, value: str, profile: DeviceProfile) -> tuple[DataKey, ...]:
    """Return the Network as Code keys that produce the YANG node at `path` with `value`; empty if no key does.

    Keys that only select the node, such as `action`, come before its own key.
    """
    if not (trail := parse_trail(path, profile)):
        return ()
    root = ConfigNode(profile.schema)
    dialect = profile.dialect
    tables = profile.dialect.tables
    dialect.narrow_tree(root, [trail])
    dialect.add_owner(root, trail)
    set_node(root, trail, value)
    try:
        tree = build_data_tree(tables, read_data(tables, root, find_table_keys(tables, trail)))
    except ValueError:
        return ()  # a set of VLANs that was truncated
    # A flag whose default is true reads as false from a tree that has nothing else.
    values = [node for node in tree.walk() if node.is_value and not node.is_name]
    nodes = [node for node in values if node.items != ("false",) or value == "false"] or _list_last_entry(tree)
    return tuple(node.key for node in nodes)


def _list_last_entry(tree: DataNode) -> list[DataNode]:
    return [node for node in tree.walk() if node.kind == "entry"][-1:]


def find_table_keys(tables: TableSet, trail: Trail) -> tuple[str, ...]:
    """Return the top-level Network as Code keys whose mapping tables write below the first YANG node of `trail`."""
    return _find_root_tables(tables, trail[0].node_id[0])


@cache
def _find_root_tables(tables: TableSet, root: str) -> tuple[str, ...]:
    # Parsing every table is slow, and one that writes below a node has its name in its text.
    return tuple(key for key in tables.search(root) if root in _list_roots(tables.load(key).variants, 0))


def _list_roots(variants: Iterable[TableRow | TableGroup], depth: int) -> Iterator[str]:
    """Yield the names of the top-level YANG nodes that rows of a mapping table write to.

    `depth` is how far below the root the rows' relative paths start.
    """
    for variant in variants:
        path = variant.path
        start = 0 if path.absolute else depth - path.up
        if start == 0 and path.steps:
            yield path.steps[0].name.text
        if isinstance(variant, TableGroup):
            for children in (*variant.children.values(), variant.also):
                yield from _list_roots(children, start + len(path.steps))
