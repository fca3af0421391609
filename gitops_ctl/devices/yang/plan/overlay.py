"""Finds configuration nodes by storable paths, and edits a tree copy-on-write, leaving the original unchanged."""

from collections.abc import Container, Iterator, Sequence
from copy import copy
from typing import Final, TypeAlias

from gitops_ctl.devices.yang.encoding.tree import parse_stored
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership, find_record
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode

Trail: TypeAlias = tuple[ConfigNode, ...]
"""The nodes from below the root down to a node."""

HIDDEN_KEYS: Final = "\t"
"""In a stored path, it says that a fingerprint follows in place of the keys."""


class UnmappedNode(ConfigNode):
    """Stands for all of a device's sibling XML elements with one tag that the schema does not know.

    `unmapped` has their XML, and the tag is the id.
    """

    __slots__ = ()

    @property
    def elements(self) -> list[bytes]:
        return (self.unmapped or {})[self.node_id[0]]

    def list_texts(self) -> Iterator[str]:
        """Yield the text of each element, and of all below it."""
        return (str(text).strip() for element in self.elements for text in parse_stored(element).itertext())


def list_unmapped(parent: ConfigNode) -> Iterator[UnmappedNode]:
    """Yield one node for each tag among the children of a device's node that the schema does not know."""
    for tag, elements in (parent.unmapped or {}).items():
        if tag not in parent.schema.names_by_tag:
            namespace, _, name = tag[1:].partition("}")
            yield UnmappedNode(YangNode(name, namespace, "presence"), (tag,), unmapped={tag: elements})


def build_path(trail: Sequence[ConfigNode], mask: SecretMask) -> NodePath:
    """Return the storable path of the last node of `trail`: the ids of its nodes, with secret keys fingerprinted."""
    path = []
    for node in trail:
        if node.keys and _has_secret_key(node, mask):
            path.append(_hide_keys(node, mask))
        else:
            path.append(node.node_id)
    return tuple(path)


def _has_secret_key(node: ConfigNode, mask: SecretMask) -> bool:
    return node.secret or not mask.values.isdisjoint(node.keys)


def _hide_keys(node: ConfigNode, mask: SecretMask) -> NodeId:
    return node.node_id[0], HIDDEN_KEYS, mask.fingerprint("\t".join(node.node_id))


def find_trail(root: ConfigNode, path: NodePath, mask: SecretMask) -> Trail:
    """Return the nodes on a path, as far as the tree has them."""
    trail = []
    parent = root
    for step in path:
        child = parent.children.get(step) or _find_child_without_id(parent, step, mask)
        if child is None:
            break
        trail.append(child)
        parent = child
    return tuple(trail)


def _find_child_without_id(parent: ConfigNode, step: NodeId, mask: SecretMask) -> ConfigNode | None:
    """Return the child that a step names by the fingerprint of its keys, or by an XML tag that no table names."""
    if step[1:2] == (HIDDEN_KEYS,):
        entries = (node for node in parent.children.values() if node.node_id[0] == step[0])
        return next((entry for entry in entries if _hide_keys(entry, mask) == step), None)
    if step[0].startswith("{"):
        return next((node for node in list_unmapped(parent) if node.node_id == step), None)
    return None


def find_node(root: ConfigNode, path: NodePath, mask: SecretMask) -> ConfigNode | None:
    """Return the node of the tree `root` at a stored path, or None. `mask` matches keys that are fingerprints."""
    trail = (root, *find_trail(root, path, mask))
    return trail[-1] if len(trail) > len(path) else None


def is_below(path: NodePath, others: Container[NodePath]) -> bool:
    """Return True if a path is one of `others`, or leads through one."""
    return any(path[: depth + 1] in others for depth in range(len(path)))


def find_trail_record(trail: Trail, owned: Ownership, mask: SecretMask) -> Ownership | None:
    """Return the ownership record of the last node of a trail, or None. `owned` is the record of the root."""
    record = owned
    for node in trail:
        child_record, _ = find_record(node, record, mask)
        if child_record is None:
            return None
        record = child_record
    return record


def find_entry(trail: Trail) -> tuple[NodeId, ...]:
    """Return the ids down to the nearest list entry above the last node; empty for a global setting."""
    depth = max((index + 1 for index, node in enumerate(trail[:-1]) if node.keys), default=0)
    return tuple(node.node_id for node in trail[:depth])


class TreeOverlay[Root: ConfigNode]:
    """Edits a configuration tree copy-on-write. `root` is the result; only nodes on the way to a change are copied."""

    def __init__(self, root: Root) -> None:
        self.root = root
        self._copies: set[ConfigNode] = set()

    def open(self, trail: Trail, *, pointer: str = "", restored: bool = False) -> ConfigNode:
        """Return this view's changeable copy of the last node of a trail, which may come from any tree.

        Missing nodes are added empty. Only with a `pointer` do nodes on the way count as existing; those that did not
        get `pointer` and `restored`.
        """
        self.root = self._copy(self.root)
        parent: ConfigNode = self.root
        for node in trail:
            child = parent.children.get(node.node_id)
            if child is None:
                child = ConfigNode(node.schema, node.node_id, node.keys, secret=node.secret, exists=False)
            child = self._copy(child)
            parent.children[node.node_id] = child

            if pointer and not child.exists:
                child.exists = True
                child.pointer = pointer
                child.restored = restored
            parent = child
        return parent

    def put(self, trail: Trail, *, pointer: str, restored: bool = False) -> None:
        """Add a copy of the last node of `trail` and its subtree to this view, as if Git declared it at `pointer`.

        Nodes that the view marks as absent stay so. `restored` marks the copy as a device's original value.
        """
        parent = self.open(trail[:-1], pointer=pointer, restored=restored)
        node = trail[-1]
        parent.children[node.node_id] = _declare(node, parent.children.get(node.node_id), pointer, restored=restored)

    def remove(self, trail: Trail) -> None:
        self.open(trail[:-1]).children.pop(trail[-1].node_id, None)

    def _copy[Node: ConfigNode](self, node: Node) -> Node:
        if node not in self._copies:
            node = copy(node)
            node.children = dict(node.children)
            self._copies.add(node)
        return node


def _declare(node: ConfigNode, old: ConfigNode | None, pointer: str, *, restored: bool) -> ConfigNode:
    """Return a copy of `node` and all below it as a desired node, to take the place of `old`."""
    if old is not None and old.absent:
        return old

    declared = copy(node)
    declared.declared = True
    declared.pointer = pointer
    declared.restored = restored
    declared.atomic |= isinstance(node, UnmappedNode)

    # What Git requires to be absent below the node stays so.
    old_children = old.children if old else {}
    absences = {node_id: child for node_id, child in old_children.items() if not child.exists}
    declared.children = dict(absences)
    for node_id, child in node.children.items():
        declared.children[node_id] = _declare(child, absences.get(node_id), pointer, restored=restored)
    return declared
