"""Finds the settings of a device that were last added or changed by hand, from its history. All calls block."""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.core.canonical import digest
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.yang.plan.overlay import UnmappedNode, find_node, list_unmapped
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tree import ConfigNode

MAX_ENTRIES: Final = 100
"""Only so many of the newest entries of a history are searched."""
_CHANGES: Final = SectionCache[tuple[tuple[NodePath, str], ...]](2**20)
"""By the id of an entry, the path of each node that it changed, with the hash from before. An entry never changes."""
_PATH_BYTES: Final = 400


def list_changed_by_hand(repository: HistoryRepository, device: NamespacedName) -> list[NodePath]:
    """Return the uppermost nodes that a person has added or changed, and that do not have their earlier content again."""
    if not repository.path.exists():
        return []
    ((_, entries, _),) = repository.walk_branches([device], since=None, limit=MAX_ENTRIES)
    by_hand = [entry for entry in reversed(entries) if entry.is_outside_change]

    earlier: dict[NodePath, str] = {}
    for entry in by_hand:
        if (changes := _CHANGES.find(entry.id)) is None:
            (states,) = repository.read_states_around([entry])
            if states is None or len(states) == 1:
                continue  # `nac history` reports the damage
            changes = tuple(_drop_second_nodes(list(_list_changes(states[0].parse(), states[1].parse(), ()))))
            _CHANGES.keep(entry.id, changes, size=len(changes) * _PATH_BYTES)
        earlier = dict(changes) | earlier
    if not earlier:
        return []

    latest = repository.read_state(entries[0]).parse()
    mask = SecretMask(b"")
    changed = set()
    for path, before in earlier.items():
        node = find_node(latest, path, mask)
        if node is not None and _hash_node(node) != before:
            changed.add(path)
    return sorted(path for path in changed if not any(path[:depth] in changed for depth in range(1, len(path))))


def _drop_second_nodes(changes: Sequence[tuple[NodePath, str]]) -> Iterator[tuple[NodePath, str]]:
    """Leave out the nodes without a key that changed beside a known one. IOS-XE shows many commands in two nodes."""
    known = [path for path, _ in changes if not _is_unmapped(path)]
    parents = {path[:depth] for path in known for depth in range(1, len(path))}
    return (change for change in changes if not (_is_unmapped(change[0]) and change[0][:-1] in parents))


def _is_unmapped(path: NodePath) -> bool:
    return path[-1][0].startswith("{")


def _list_changes(old: ConfigNode | None, new: ConfigNode | None, path: NodePath) -> Iterator[tuple[NodePath, str]]:
    """Yield each entry that was added or removed, and each other value that differs, with its earlier hash."""
    before = _index_children(old)
    after = _index_children(new)
    for node_id, node in (before | after).items():
        was = before.get(node_id)
        now = after.get(node_id)
        is_in_both = was is not None and now is not None
        is_value = node.schema.kind == "leaf" or isinstance(node, UnmappedNode)
        if node.schema.kind == "container" or (is_in_both and not is_value):
            yield from _list_changes(was, now, (*path, node_id))
        elif _hash_node(was) != _hash_node(now) and not (was is None and node.is_default):
            yield (*path, node_id), _hash_node(was)


def _index_children(node: ConfigNode | None) -> dict[tuple[str, ...], ConfigNode]:
    if not node:
        return {}
    children = (*node.children.values(), *list_unmapped(node))
    return {child.node_id: child for child in children}


def _hash_node(node: ConfigNode | None) -> str:
    """Unlike the hash of an ownership record, this covers the fingerprints of secrets, and what no table names."""
    if node is None:
        return ""
    children = sorted((node_id, _hash_node(child)) for node_id, child in node.children.items())
    return digest(repr((node.value, children, sorted((node.unmapped or {}).items()))))
