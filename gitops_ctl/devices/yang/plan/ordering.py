"""Positions the entries of lists whose order has an effect."""

from itertools import pairwise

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
    lists: dict[str, list[NodeId]] = {}
    for node_id, child in desired.children.items():
        if child.keys and child.exists and is_order_significant(child.schema):
            lists.setdefault(node_id[0], []).append(node_id)
    for node_ids in lists.values():
        # The longest start of the list that is already in order stays. The other entries go to the end, one by one.
        positions = {node_id: index for index, node_id in enumerate(observed.children)}
        order = [-1, *(positions.get(node_id, -1) for node_id in node_ids)]
        in_order = next(
            (index for index, (first, second) in enumerate(pairwise(order)) if second <= first), len(node_ids)
        )
        by_node = {edit.desired: edit for edit in edits}
        moves = [
            by_node.get(node) or EditNode("merge", node, observed.children[node.node_id])
            for node in map(desired.children.__getitem__, node_ids[in_order:])
        ]
        for edit in moves:
            edit.move_last = edit.observed is not None
        moved = set(moves)
        edits = [edit for edit in edits if edit not in moved] + moves
    return edits
