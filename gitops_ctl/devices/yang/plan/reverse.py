"""Plans the undo of a write: the edit that takes a device from what it has back to what it had. No I/O.

A device shows some values only in part, such as the last line of a list. An undo never writes such a value back.
"""

from collections.abc import Iterator

from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.ordering import order_entries
from gitops_ctl.devices.yang.plan.overlay import Trail, UnmappedNode, list_unmapped
from gitops_ctl.devices.yang.schema import NodeId, NodeRules
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode


def plan_reverse(before: ConfigNode, now: ConfigNode, sent: EditNode | None) -> EditNode:
    """Return the edit that turns the read `now` back into the read `before`.

    `sent` is the edit between the two reads. It shows which entries are one command, and so must be replaced whole.
    """
    old = _index_children(before)
    new = _index_children(now)
    sent_by_id = {child.node.node_id: child for child in sent.children} if sent else {}

    # Remove what is new. A device drops the other cases of a choice by itself, and refuses two cases in one edit.
    restored_cases = [node.schema for node_id, node in old.items() if node.schema.cases and node_id not in new]
    edits = []
    for node_id, node in new.items():
        if node_id not in old and not any(schema.excludes(node.schema) for schema in restored_cases):
            edits.append(_plan_removal(node))

    # Restore what has changed or is gone.
    unchanged = []
    for node_id, node in old.items():
        edit = _plan_restore(node, new.get(node_id), sent_by_id.get(node_id))
        if edit is None:
            unchanged.append(node)
        else:
            edits.append(edit)

    # A secret is sent with its encryption type.
    if any(map(_is_secret_written, edits)):
        edits += [EditNode("merge", node, new.get(node.node_id)) for node in unchanged if node.schema.has_value]
    return EditNode("merge", before, now, order_entries(edits, before, now))


def _index_children(node: ConfigNode) -> dict[NodeId, ConfigNode]:
    """Return a node's children by id, including those that no table names."""
    return {child.node_id: child for child in (*node.children.values(), *list_unmapped(node))}


def _is_secret_written(edit: EditNode) -> bool:
    return edit.desired is not None and edit.node.secret and edit.node.schema.kind == "leaf"


def _plan_removal(node: ConfigNode) -> EditNode:
    if node.schema.kind != "container" or node.schema.rules.is_command:
        return EditNode("remove", None, node)

    # The read may have covered only a part of the container, so only what it shows is removed.
    children = (*node.children.values(), *list_unmapped(node))
    return EditNode("merge", None, node, [_plan_removal(child) for child in children])


def _plan_restore(old: ConfigNode, new: ConfigNode | None, sent: EditNode | None) -> EditNode | None:
    """Return the edit that gives a node its `old` content, or None if it has that, or the content is not known."""
    if isinstance(old, AssumedNode) or is_partly_read(old):
        return None

    if isinstance(old, UnmappedNode):
        is_same = new is not None and new.unmapped == old.unmapped
        return None if is_same else EditNode("merge", old, new)
    if old.schema.kind == "leaf":
        is_same = new is not None and new.value == old.value
        return None if is_same else EditNode("merge", old, new)

    # A missing entry is created again even if it has no children.
    edits = plan_reverse(old, new or ConfigNode(old.schema), sent).children
    is_missing_entry = new is None and old.schema.kind != "container"
    if not edits and not is_missing_entry:
        return None

    is_command = old.schema.rules.is_command or (sent is not None and sent.operation == "replace")
    if is_command and new is not None:
        return EditNode("replace", old, new, edits)
    return EditNode("merge", old, new, edits)


class PartialReadRules(NodeRules):
    """Rules for a node that a device may show only in part."""

    def is_partly_read(self, observed: ConfigNode) -> bool:
        """Hook that returns True if the device has more than `observed` shows."""
        return False


def is_partly_read(observed: ConfigNode) -> bool:
    """Return True if the device shows only a part of this node's value."""
    rules = observed.schema.rules
    return isinstance(rules, PartialReadRules) and rules.is_partly_read(observed)


def list_overwritten(edit: EditNode, trail: Trail = ()) -> Iterator[Trail]:
    """Yield the trail of each partly read value that an edit replaces or removes."""
    for child in edit.children:
        if child.observed is None:
            continue
        below = (*trail, child.observed)
        if child.operation == "merge" and not is_partly_read(child.observed):
            yield from list_overwritten(child, below)
        else:
            yield from _list_partly_read(below)


def _list_partly_read(trail: Trail) -> Iterator[Trail]:
    if is_partly_read(trail[-1]):
        yield trail
    for child in trail[-1].children.values():
        yield from _list_partly_read((*trail, child))
