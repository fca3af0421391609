"""Plans SNMPv3 users, which a device does not show in its configuration. The ownership record says which ones exist."""

from dataclasses import replace
from typing import Final

from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.plan.ownership import Ownership, find_owned_id
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode, DesiredConfig

_PATH: Final = ("snmp-server", "user")


def assume_users(observed: ConfigNode, owned: Ownership, desired: DesiredConfig) -> ConfigNode:
    """Return a copy of the observed tree with the owned SNMPv3 users added, which the device does not show."""
    declared: ConfigNode | None = desired
    trail = [observed]
    for name in _PATH:
        if name not in owned.children:
            return observed
        owned = owned.children[name]
        declared = declared.children.get((name,)) if declared else None
        trail.append(trail[-1].children.get((name,)) or ConfigNode(trail[-1].schema.children[name], (name,)))
    # The record has only a fingerprint of a name that came from a Secret.
    ids = (
        {find_owned_id(user, owned, desired.mask): user.node_id for user in declared.children.values()}
        if declared
        else {}
    )
    node = trail.pop()
    users = {}
    for owned_id, record in owned.children.items():
        node_id = ids.get(owned_id) or tuple(owned_id.split("\t"))
        if node_id not in node.children and all(node_id) and not record.implicit and not record.expected:
            users[node_id] = _assume(node, node_id, record)
    node = replace(node, children=node.children | users)
    for parent in reversed(trail):
        node = replace(parent, children={**parent.children, node.node_id: node})
    return node


def _assume(parent: ConfigNode, node_id: tuple[str, ...], record: Ownership) -> AssumedNode:
    node = AssumedNode(parent.schema.children[node_id[0]], node_id, node_id[1:])
    for name, below in record.children.items():
        if name in node.schema.children and not below.implicit:
            node.children[name,] = _assume(node, (name,), below)
    return node


def expand_user_edits(edit: EditNode) -> EditNode:
    """Return the edit with each changed SNMPv3 user replaced as a whole, because a user is one command."""
    children = []
    for child in edit.children:
        if not isinstance(child.observed, AssumedNode):
            children.append(expand_user_edits(child))
        else:
            children.append(child if child.operation == "remove" else replace(child, operation="replace"))
    return replace(edit, children=children)
