"""Carries a record of ownership to another release: what is owned, and what is restored when it leaves Git."""

from collections.abc import Iterator
from typing import Final, TypeAlias

import msgspec
from msgspec.structs import replace

from gitops_ctl.devices.yang.plan.moved_nodes import move_records
from gitops_ctl.devices.yang.plan.originals import SavedNode
from gitops_ctl.devices.yang.plan.ownership import NodePath, Original, Ownership
from gitops_ctl.devices.yang.profile import Profile
from gitops_ctl.devices.yang.tree import DesiredConfig, NodeId

_TOP: Final = "0"
_SavedNodes: TypeAlias = dict[str, tuple[NodeId, SavedNode]]


def move_ownership(ownership: Ownership, old: Profile, desired: DesiredConfig) -> Ownership:
    """Return the record in the forms of the release for which `desired` was rendered."""
    originals = tuple(moved for original in ownership.originals for moved in _move_original(original, old, desired))
    return replace(move_records(ownership, old, desired), originals=originals)


def _move_original(original: Original, old: Profile, desired: DesiredConfig) -> Iterator[Original]:
    """Left at its old path, which the data no longer declares, an original would be restored at once."""
    mask = desired.mask
    if not (text := mask.unseal(original.content) if original.is_sealed else original.content):
        yield original
        return
    causes = tuple(
        path for cause in original.causes for path, _ in _move(cause, SavedNode(""), original.key, old, desired)
    )
    for path, saved in _move(original.path, msgspec.json.decode(text, type=SavedNode), original.key, old, desired):
        text = msgspec.json.encode(saved).decode()
        yield replace(original, path=path, content=mask.seal(text) if original.is_sealed else text, causes=causes)


def _move(
    path: NodePath, top: SavedNode, key: str, old: Profile, desired: DesiredConfig
) -> Iterator[tuple[NodePath, SavedNode]]:
    """Move a saved tree as if it were owned. The fingerprint of each record is the number of its saved node."""
    nodes: _SavedNodes = {}
    root = _build_record(path[-1], top, nodes)
    for node_id in reversed(path):
        root = Ownership({"\t".join(node_id): root})
    return _find_tops(move_records(root, old, desired, key=key), (), nodes)


def _build_record(node_id: NodeId, saved: SavedNode, nodes: _SavedNodes) -> Ownership:
    record = Ownership(fingerprint=str(len(nodes)))
    nodes[record.fingerprint] = node_id, saved
    for child in saved.children:
        record.children["\t".join((child.name, *child.keys))] = _build_record((child.name, *child.keys), child, nodes)
    return record


def _find_tops(parent: Ownership, above: NodePath, nodes: _SavedNodes) -> Iterator[tuple[NodePath, SavedNode]]:
    for owned_id, record in parent.children.items():
        node_id = _split(owned_id)
        if record.fingerprint != _TOP:
            yield from _find_tops(record, (*above, node_id), nodes)
        elif saved := _build_saved(node_id, record, nodes):
            yield (*above, node_id), saved


def _build_saved(node_id: NodeId, record: Ownership, nodes: _SavedNodes) -> SavedNode | None:
    """Return None for the old form: a move leaves it implicit, and the nodes above it kept."""
    below = (_build_saved(_split(owned_id), child, nodes) for owned_id, child in record.children.items())
    children = tuple(filter(None, below))
    if record.implicit or (record.keep and not children):
        return None
    known_id, saved = nodes.get(record.fingerprint, ((), SavedNode("")))
    if known_id != node_id:
        saved = replace(saved, name=node_id[0], keys=node_id[1:])
    return replace(saved, children=children)


def _split(owned_id: str) -> NodeId:
    """Undo the join of a step of a path. A secret key is a tab and its fingerprint."""
    name, is_hidden, fingerprint = owned_id.partition("\t\t\t")
    return (name, "\t", fingerprint) if is_hidden else tuple(owned_id.split("\t"))
