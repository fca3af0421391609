"""Tells which nodes of earlier specs a device lacks, where no record says what Git owns on it. No I/O.

The manager knows the nodes from Git, and the worker knows the device. They exchange short hashes of the paths, made from
the ids of the nodes, because those are the same for each spelling of a key.
"""

from collections.abc import Iterable, Iterator

from gitops_ctl.core.canonical import digest
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.tree import ConfigNode


def hash_node_path(path: NodePath) -> str:
    """Return the item of `grant.formerNodes` that stands for a node."""
    return digest([list(node_id) for node_id in path])[-12:]


def list_absent_nodes(hashes: Iterable[str], running: ConfigNode) -> tuple[str, ...]:
    """Return those of the hashes that no node of a device's whole configuration has."""
    present = set(map(hash_node_path, _list_paths(running, ())))
    return tuple(item for item in hashes if item not in present)


def _list_paths(parent: ConfigNode, above: NodePath) -> Iterator[NodePath]:
    for node_id, node in parent.children.items():
        path = (*above, node_id)
        yield path
        yield from _list_paths(node, path)
