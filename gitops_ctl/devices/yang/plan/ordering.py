"""Positions the entries of lists whose order has an effect."""

from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.schema import NodeId, YangNode
from gitops_ctl.devices.yang.tree import ConfigNode


def is_order_significant(schema: YangNode) -> bool:
    """Return True if the order of a list's entries has an effect and must be enforced by moving them.

    That holds for a list that the device numbers, and for one ordered by user whose first key is not an integer, unless
    a driver marks it as unordered.
    """
    if schema.rules.is_numbered:
        return not schema.rules.is_unordered
    if not schema.user_ordered or schema.rules.is_unordered:
        return False
    return schema.kind == "leaf-list" or schema.key_nodes[0].type[0].base != "integer"


def order_entries(edits: list[EditNode], desired: ConfigNode, observed: ConfigNode) -> list[EditNode]:
    """Return the edits with the moves that bring the declared entries into their order. Other entries are not moved."""
    lists: dict[str, list[ConfigNode]] = {}
    for node_id, child in desired.children.items():
        if child.keys and child.exists and is_order_significant(child.schema):
            lists.setdefault(node_id[0], []).append(child)

    for entries in lists.values():
        # The longest start of the list that is already in order stays. The other entries go to the end, one by one.
        in_order = _count_in_order(entries, observed)
        edit_by_node = {edit.desired: edit for edit in edits}
        moves = []
        for entry in entries[in_order:]:
            move = edit_by_node.get(entry) or EditNode("merge", entry, observed.children[entry.node_id])
            move.move_last = move.observed is not None  # a new entry is added at the end anyway
            moves.append(move)

        moved = set(moves)
        edits = [edit for edit in edits if edit not in moved] + moves
    return edits


def _count_in_order(entries: list[ConfigNode], observed: ConfigNode) -> int:
    """Return how many of the first `entries` the device has in that order."""
    positions: dict[NodeId, int] = {node_id: index for index, node_id in enumerate(observed.children)}
    previous = -1
    for count, entry in enumerate(entries):
        position = positions.get(entry.node_id, -1)
        if position <= previous:
            return count
        previous = position
    return len(entries)
