"""Keeps the secret that a device had before Git replaced it from coming back when the data deletes the new one.

It may have been replaced because it leaked. It is written back only where the data says `(on device)` again, as after a
revert. A rollback and an undo do not use originals.
"""

import re
from dataclasses import replace
from typing import Final

from gitops_ctl.devices.yang.plan.overlay import Trail, find_node
from gitops_ctl.devices.yang.plan.ownership import Original
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

_TYPE_NAME: Final = re.compile(r"encrypt|type")
_TYPE_VALUES: Final = frozenset({"0", "7"})
"""They mark a type with another name, such as `key` in the `server-key` of RADIUS CoA."""


def is_deleted_secret(original: Original, trail: Trail, desired: DesiredConfig, observed: ConfigNode) -> bool:
    """Return True if an original is a secret, or its type, that Git has replaced with one that it no longer declares.

    `trail` leads to the saved node.
    """
    node = trail[-1]
    mask = desired.mask
    present = find_node(observed, original.path, mask)

    if node.schema.kind == "leaf" and not original.causes:
        parent = find_node(desired, original.path[:-1], mask)
        is_kept = parent is not None and any(leaf.kept for leaf in parent.children.values())
        return not is_kept and (node.secret or _is_type(trail))

    # An entry that the device still has is restored with its present secrets.
    if (present is not None and node.keys) or not _has_secret(node):
        return False

    # A flag may have several secrets below it, and Git has replaced only those that it has set.
    if node.schema.kind == "presence" and present is not None and not (node.atomic or original.causes):
        return drop_replaced_secrets(node, present) is not node

    # The device has dropped the node for another, as a user's `password` for a `secret`.
    parent = find_node(observed, original.path[:-1], mask)
    siblings = parent.children.values() if parent else ()
    successors = [present, *(other for other in siblings if node.schema.excludes(other.schema))]
    successors += (find_node(observed, cause, mask) for cause in original.causes)
    return any(successor is not None and _has_secret(successor) for successor in successors)


def keep_present_secrets(saved: ConfigNode, present: ConfigNode | None) -> ConfigNode:
    """Return a saved entry with the secrets that the device has now. Without any, a user would need no password."""
    shown = present.children if present else {}
    children = {}
    for node_id, child in saved.children.items():
        if not _is_secret_word(saved, child):
            children[node_id] = keep_present_secrets(child, shown.get(node_id))

    if len(children) < len(saved.children):
        children |= {node_id: replace(child) for node_id, child in shown.items() if _is_secret_word(saved, child)}
    return replace(saved, children=children)


def drop_replaced_secrets(saved: ConfigNode, newer: ConfigNode) -> ConfigNode:
    """Return a saved node without the secrets below it that `newer` sets. That is `saved` itself if there are none."""
    is_replaced = any(
        child.schema.kind == "leaf" and child.secret and child.exists and not child.kept
        for child in newer.children.values()
    )
    children = {}
    for node_id, child in saved.children.items():
        if is_replaced and _is_secret_word(saved, child):
            continue
        newer_child = newer.children.get(node_id)
        children[node_id] = child if newer_child is None else drop_replaced_secrets(child, newer_child)
    return saved if children == saved.children else replace(saved, children=children)


def _is_secret_word(parent: ConfigNode, child: ConfigNode) -> bool:
    return child.schema.kind == "leaf" and (child.secret or _is_type((parent, child)))


def _is_type(trail: Trail) -> bool:
    """Return True for a leaf that tells the encryption type of a secret beside it."""
    schema = trail[-1].schema
    has_type_values = any(_TYPE_VALUES.issubset(member.names) for member in schema.type)
    if len(trail) == 1 or not (_TYPE_NAME.search(schema.name) or has_type_values):
        return False
    return any(sibling.secret for sibling in trail[-2].schema.children.values())


def _has_secret(node: ConfigNode) -> bool:
    return node.secret or any(map(_has_secret, node.children.values()))
