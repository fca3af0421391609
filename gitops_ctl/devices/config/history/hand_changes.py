"""Finds the settings of a device that were changed by hand, from its history. All calls block."""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.core.canonical import digest
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history.hand_edits import EntryEdits, HandHistory, NodeEdit
from gitops_ctl.devices.config.history.model import HistoryEntry
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.yang.plan.overlay import UnmappedNode, find_node, list_unmapped
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tree import ConfigNode

MAX_ENTRIES: Final = 100
"""Only so many of the newest entries of a history are searched."""
_CHANGES: Final = SectionCache[tuple[NodeEdit, ...]](2**20)
"""By the id of an entry, the nodes that it changed. An entry never changes."""
_PATH_BYTES: Final = 400


def list_changed_by_hand(repository: HistoryRepository, device: NamespacedName) -> HandHistory:
    """Return the nodes that a person has added, changed or removed, with what the device has there now."""
    if not repository.path.exists():
        return HandHistory()
    ((_, entries, _),) = repository.walk_branches([device], since=None, limit=MAX_ENTRIES)

    by_hand = []
    for entry in reversed(entries):
        if entry.is_outside_change:
            by_hand.append(EntryEdits(entry.id, entry.origin.users, _read_edits(repository, entry), at=entry.at))
        elif entry.origin.trigger and (entry.origin.users or entry.follows_loss):
            # The worker's own changes are among these. Git declares what it has set, and status what it has removed.
            by_hand.append(EntryEdits(entry.id, entry.origin.users, _read_edits(repository, entry), is_mixed=True))
    if not by_hand:
        return HandHistory()

    latest = repository.read_state(entries[0]).parse()
    mask = SecretMask(b"")
    paths = {edit.path for entry in by_hand for edit in entry.edits}
    nodes = {path: node for path in paths if (node := find_node(latest, path, mask)) is not None}
    return HandHistory(by_hand, {path: (_hash_node(node), _show_value(node)) for path, node in nodes.items()})


def _read_edits(repository: HistoryRepository, entry: HistoryEntry) -> tuple[NodeEdit, ...]:
    if (edits := _CHANGES.find(entry.id)) is None:
        (states,) = repository.read_states_around([entry])
        if states is None or len(states) == 1:
            return ()  # `nac history` reports the damage
        edits = tuple(_drop_second_nodes(list(_list_changes(states[0].parse(), states[1].parse(), ()))))
        _CHANGES.keep(entry.id, edits, size=len(edits) * _PATH_BYTES)
    return edits


def _show_value(node: ConfigNode) -> str:
    return node.format_value() if node.schema.kind == "leaf" and node.schema.has_value else ""


def _drop_second_nodes(edits: Sequence[NodeEdit]) -> Iterator[NodeEdit]:
    """Leave out the nodes without a key that changed beside a known one. IOS-XE shows many commands in two nodes."""
    known = [edit.path for edit in edits if not _is_unmapped(edit.path)]
    parents = {path[:depth] for path in known for depth in range(1, len(path))}
    return (edit for edit in edits if not (_is_unmapped(edit.path) and edit.path[:-1] in parents))


def _is_unmapped(path: NodePath) -> bool:
    return path[-1][0].startswith("{")


def _list_changes(old: ConfigNode | None, new: ConfigNode | None, path: NodePath) -> Iterator[NodeEdit]:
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
        elif _hash_node(was) != _hash_node(now) and not (node.is_default and not is_in_both):
            yield NodeEdit((*path, node_id), _hash_node(was), is_removal=now is None)
            if was is None and not is_value:  # Git may come to declare only a part of a new entry
                yield from _list_changes(None, now, (*path, node_id))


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
