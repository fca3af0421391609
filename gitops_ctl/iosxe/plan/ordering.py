"""Positions the entries of lists that YANG orders by user."""

from gitops_ctl.iosxe.mapping.facts import YangNode
from gitops_ctl.iosxe.mapping.tree import ConfigNode, NodeId
from gitops_ctl.iosxe.plan.model import EditNode


def is_order_significant(schema: YangNode) -> bool:
    """Return True for a list in user order, unless its key is a sequence number, by which the device sorts."""
    if not schema.user_ordered:
        return False
    return schema.kind == "leaf-list" or schema.key_nodes[0].type[0].base != "integer"


def order_entries(edits: list[EditNode], desired: ConfigNode, observed: ConfigNode) -> list[EditNode]:
    """Return the edits with the moves that bring the declared entries into their order. Other entries are not moved."""
    lists: dict[str, list[NodeId]] = {}
    for node_id, child in desired.children.items():
        if child.schema.user_ordered and child.exists and is_order_significant(child.schema):
            lists.setdefault(node_id[0], []).append(node_id)
    for node_ids in lists.values():
        declared = set(node_ids)
        existing = [node_id for node_id in observed.children if node_id in declared]
        # New entries are appended, so no move is needed if they are the last ones.
        if existing != node_ids[: len(existing)]:
            edits = _position_entries(edits, node_ids, existing[0], desired, observed)
    return edits


def _position_entries(
    edits: list[EditNode], node_ids: list[NodeId], first: NodeId, desired: ConfigNode, observed: ConfigNode
) -> list[EditNode]:
    by_node = {edit.desired: edit for edit in edits}
    moves: list[EditNode] = []
    for node_id in node_ids:
        node = desired.children[node_id]
        edit = by_node.get(node) or EditNode("merge", node, observed.children[node_id])
        if moves:
            edit.position = ("after", moves[-1].node)
        elif node_id != first:
            edit.position = ("before", observed.children[first])
        moves.append(edit)
    moved = set(moves)
    return [edit for edit in edits if edit not in moved] + [
        edit for edit in moves if edit.position or edit.desired in by_node
    ]
