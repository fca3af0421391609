"""Recognizes a numbered entry that one change both edits and renumbers."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.devices.yang.partial.modes import is_sequence
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.devices.yang.values import normalize_value

_MAX_DIFFERENCE: Final = 2
"""One word with another value, or two words more or fewer."""
_Words = frozenset[tuple[str, ...]]


def find_edited_moves(edit: EditNode) -> dict[NodeId, NodeId]:
    """Return, for each new numbered entry below an edit, the deleted one that is nearly the same, if there is one."""
    entries = [child for child in edit.children if is_sequence(child.node.schema)]
    deleted = {child.node.node_id: _read_words(child.node) for child in entries if child.operation == "remove"}
    if not deleted:
        return {}
    created = {child.node.node_id: _read_words(child.node) for child in entries if child.observed is None}

    # An entry that is only renumbered has no other origin or destination.
    unchanged = set(deleted.values()) & set(created.values())
    deleted = {node_id: words for node_id, words in deleted.items() if words not in unchanged}

    moves = {}
    for node_id, words in created.items():
        differences = {old: len(words ^ deleted[old]) for old in deleted if old[:-1] == node_id[:-1]}
        nearest = min(differences, key=differences.__getitem__, default=None)
        if nearest is not None and words not in unchanged and differences[nearest] <= _MAX_DIFFERENCE:
            moves[node_id] = nearest
            del deleted[nearest]
    return moves


def _read_words(entry: ConfigNode) -> _Words:
    return frozenset(_list_words(entry, ()))


def _list_words(node: ConfigNode, path: tuple[str, ...]) -> Iterator[tuple[str, ...]]:
    for node_id, child in node.children.items():
        if child.children:
            yield from _list_words(child, (*path, *node_id))
        elif child.exists and not child.is_default:
            yield (*path, *node_id, normalize_value(child.schema, child.value))
