"""Simulates how IOS copies the commands of a port channel to its members, and suspends a member that differs.

It follows the guidelines in Cisco's "Configuring EtherChannels" and "Configuring Dynamic ARP Inspection", and shares no
code with the driver, which it exists to test.
"""

from collections.abc import Iterator
from typing import Any, Final

from gitops_ctl.lab.simulators.iosxe.rewrites import expand_vlans
from gitops_ctl.lab.simulators.netconf.tree import Keys, Tree, get_node

TreePath = tuple[str | Keys, ...]

_INTERFACES: Final = ("native", "interface")
_SWITCHPORT: Final = ("switchport-config", "switchport")
_ALLOWED: Final = (*_SWITCHPORT, "trunk", "allowed")
_DEFAULTS: Final[dict[TreePath, str | None]] = {
    ("switchport-conf", "switchport"): "true",
    (*_SWITCHPORT, "mode"): None,
    (*_SWITCHPORT, "nonegotiate"): None,
    (*_SWITCHPORT, "access", "vlan", "vlan"): "1",
    (*_SWITCHPORT, "trunk", "native", "vlan", "vlan-id"): "1",
    ("mtu",): "1500",
    ("ip", "arp", "inspection", "trust"): None,
}


def copy_to_members(old: Tree, new: Tree) -> Tree:
    """Return `new` with the changes of each port channel since `old` repeated on its members.

    A port that only joins gets nothing, and a command that the same change gives to a member stays.
    """
    for member, channel in set(_list_members(old)).intersection(_list_members(new)):
        for path in (*_DEFAULTS, _ALLOWED, ("shutdown",)):
            value = get_node(new, *channel, *path)
            is_untouched = get_node(old, *member, *path) == get_node(new, *member, *path)
            if is_untouched and value != get_node(old, *channel, *path):
                new = set_node(new, (*member, *path), value)
    return new


def is_suspended(native: Tree, port: Tree) -> bool:
    """Return True for a member that differs from its port channel."""
    channel = get_node(native, "interface", "Port-channel", (get_node(port, "channel-group", "number"),))
    return channel is not None and _read_settings(port) != _read_settings(channel)


def _list_members(tree: Tree) -> Iterator[tuple[TreePath, TreePath]]:
    """Yield the paths of each member and of its port channel."""
    channels = get_node(tree, *_INTERFACES, "Port-channel")
    if not channels:
        return
    for kind, entries in get_node(tree, *_INTERFACES).items():
        for name, entry in entries.items():
            if (number := (get_node(entry, "channel-group", "number"),)) in channels:
                yield (*_INTERFACES, kind, name), (*_INTERFACES, "Port-channel", number)


def set_node(tree: Tree, path: TreePath, value: Any) -> Tree:
    """Return a tree with `value` at `path`. None removes the node, and the containers that it leaves empty."""
    changed: dict[Any, Any] = dict(tree)
    if path[1:]:
        value = set_node(changed.get(path[0], {}), path[1:], value) or None
    changed[path[0]] = value
    return {name: child for name, child in changed.items() if child is not None}


def _read_settings(port: Tree) -> tuple[dict[TreePath, Any], set[int]]:
    values = {path: value for path in _DEFAULTS if (value := get_node(port, *path)) is not None}

    allowed = get_node(port, *_ALLOWED, "vlan-v2") or get_node(port, *_ALLOWED, "vlan") or {}
    choice = allowed.get("vlan-choices", allowed)
    vlans = set() if "none" in choice else expand_vlans(choice.get("vlans", "1-4094"))
    vlans |= expand_vlans(f"{allowed.get('add')} {allowed.get('add-vlans')}")
    vlans -= expand_vlans(f"{allowed.get('except')} {allowed.get('remove')}")
    return _DEFAULTS | values, vlans
