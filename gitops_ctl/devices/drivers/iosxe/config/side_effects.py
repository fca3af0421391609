"""The changes that IOS makes to its own configuration, which are therefore nobody's trial. No I/O.

Each rule gets the path of a changed node, the nodes that the last write has changed, and all of running.
"""

from collections.abc import Collection
from functools import partial
from typing import Final

from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.tree import ConfigNode, find_descendant, has_secret

_VLAN_ENTRY: Final = ("vlan", "vlan-list")
_CREATED_BY: Final[dict[tuple[str, ...], str]] = {_VLAN_ENTRY: "vlan", ("interface", "Port-channel"): "channel-group"}
"""By a list, the keyword of an interface that creates the entry that it names."""
_ADDRESSES: Final = ((("ip",), ("address",)), (("ipv6",), ("address",)))
_LAYER_2: Final = (("switchport-conf",), ("switchport",))
_DROPPED_BY: Final[dict[NodePath, tuple[NodePath, ...]]] = {
    (("vrf",), ("forwarding",)): _ADDRESSES,
    _LAYER_2: (*_ADDRESSES, (("switchport-config",),), (("switchport",),)),
}
"""By a setting of an interface, what a change of it takes away from that interface."""


def _is_learned_by_vtp(path: NodePath, _written: Collection[NodePath], running: ConfigNode) -> bool:
    """A client or a server of a VTP domain gets its VLANs from the others, and keeps them outside of startup."""
    vtp = running.children.get(("vtp",))
    if vtp is None or _list_names(path[:2]) != _VLAN_ENTRY:
        return False

    mode = vtp.children.get(("mode",))
    if mode is None:  # the default is server
        return ("domain",) in vtp.children
    return ("client",) in mode.children or (("server",) in mode.children and ("domain",) in vtp.children)


def _is_created_for_interface(path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
    """`switchport access vlan 50` creates VLAN 50. A setting in the new entry is judged by itself."""
    keyword = _CREATED_BY.get(_list_names(path))
    if keyword is None or find_descendant(running, path) is None:
        return False

    causes = (cause for cause in written if cause[0] == ("interface",) and keyword in _list_names(cause))
    return any(
        node is not None and node.value.strip() == path[-1][1]
        for node in map(partial(find_descendant, running), causes)
    )


def _is_default_vlan_name(path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
    """VLAN 50 is named `VLAN0050` until it gets another name."""
    if not written or _list_names(path) != (*_VLAN_ENTRY, "name"):
        return False
    name = find_descendant(running, path)
    return name is not None and name.value == f"VLAN{path[1][1]:0>4}"


def _is_dropped_from_interface(path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
    """`vrf forwarding` removes the addresses of its interface, and `no switchport` its Layer 2 settings."""
    if path[0] != ("interface",) or find_descendant(running, path) is not None:
        return False

    interface = path[:2]
    dropped = (item for cause, items in _DROPPED_BY.items() if (*interface, *cause) in written for item in items)
    return any(path[2 : 2 + len(item)] == item for item in dropped)


def _is_copied_to_member(path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
    """A command for a port channel also changes each of its members."""
    number = find_descendant(running, (*path[:2], ("channel-group",), ("number",)))
    if number is None:
        return False

    source = (path[0], ("Port-channel", number.value.strip()), *path[2:])
    values = [node and node.value for node in (find_descendant(running, source), find_descendant(running, path))]
    # Before 17.15, a long list of allowed VLANs comes back as its last `add` line.
    is_last_line = _list_names(path[-3:]) == ("allowed", "vlan", "add") and (*source[:-1], ("vlans",)) in written
    return (source in written or is_last_line) and values[0] == values[1]


def _is_encrypted_password(path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
    """`service password-encryption` rewrites each stored password, and the type beside it."""
    node = find_descendant(running, path)
    if (("service",), ("password-encryption",)) not in written or node is None or node.schema.kind != "leaf":
        return False
    parent = find_descendant(running, path[:-1])
    return node.secret or (node.value == "7" and parent is not None and has_secret(parent))


def _is_left_without_priority(path: NodePath, written: Collection[NodePath], running: ConfigNode) -> bool:
    """A VLAN has an entry under `spanning-tree` only while it has a priority."""
    is_entry = _list_names(path) == ("spanning-tree", "vlan")
    return is_entry and (*path, ("priority",)) in written and find_descendant(running, path) is None


def _list_names(path: NodePath) -> tuple[str, ...]:
    return tuple(node_id[0] for node_id in path)


SIDE_EFFECTS: Final = (
    _is_learned_by_vtp,
    _is_created_for_interface,
    _is_default_vlan_name,
    _is_dropped_from_interface,
    _is_copied_to_member,
    _is_encrypted_password,
    _is_left_without_priority,
)
