"""Tells which nodes of earlier specs a device lacks, where no record says what Git owns on it. No I/O.

The manager knows the nodes from Git, and the worker knows the device. They exchange short hashes of the paths.
"""

from collections.abc import Iterable, Iterator

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.tree import ConfigNode


def hash_node_path(path: str) -> str:
    """Return the hash of a YANG path, or "" if a secret is part of it. Such a node cannot be looked for."""
    return "" if REDACTED in path else digest_bytes(path.encode(errors="replace"))[-12:]


def list_absent_nodes(hashes: Iterable[str], running: ConfigNode) -> tuple[str, ...]:
    """Return those of the hashes that no node of a device's whole configuration has."""
    present = set(map(hash_node_path, _list_paths(running, "")))
    return tuple(item for item in hashes if item not in present)


def _list_paths(parent: ConfigNode, above: str) -> Iterator[str]:
    for node in parent.children.values():
        path = f"{above}/{node.format_step()}"
        yield path
        yield from _list_paths(node, path)
