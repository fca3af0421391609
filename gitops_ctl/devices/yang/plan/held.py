"""Leaves the settings that a held commit changes out of a repair towards the data before it."""

from dataclasses import replace

from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.tree import ConfigNode


def select_held(edit: EditNode, given: ConfigNode | None, held: ConfigNode | None) -> EditNode:
    """Return the part of an edit that is in settings in which the trees of two specs differ.

    What an edit creates, replaces or removes as a whole counts as one setting. The result has no children if there is
    no such part.
    """
    children = []
    for child in edit.children:
        node_id = (child.desired or child.node).node_id
        old = given.children.get(node_id) if given else None
        new = held.children.get(node_id) if held else None
        if _is_same(old, new):
            continue
        if not _is_path(child):
            children.append(child)
        elif (inner := select_held(child, old, new)).children:
            children.append(inner)
    return replace(edit, children=children)


def _is_path(edit: EditNode) -> bool:
    """Return True if an edit only leads to those of its children."""
    is_kept = edit.operation == "merge" and edit.observed is not None and not edit.move_last
    return is_kept and bool(edit.children)


def _is_same(old: ConfigNode | None, new: ConfigNode | None) -> bool:
    if old is None or new is None:
        return old is new
    if (old.value, old.exists, old.absent) != (new.value, new.exists, new.absent):
        return False
    return all(_is_same(old.children.get(key), new.children.get(key)) for key in {*old.children, *new.children})
