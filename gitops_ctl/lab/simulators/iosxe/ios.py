"""Simulates IOS behind the NETCONF datastore: the changes that it refuses, their side effects, and their duration.

Numbers of issues and pull requests refer to https://github.com/CiscoDevNet/terraform-provider-iosxe.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any, Final

from gitops_ctl.lab.simulators.iosxe.errors import build_refusal
from gitops_ctl.lab.simulators.iosxe.etherchannel import set_node
from gitops_ctl.lab.simulators.iosxe.rewrites import expand_vlans, rewrite_configuration, update_nodes
from gitops_ctl.lab.simulators.netconf.tree import Keys, Tree, get_node

_SPANNING_TREE_ENTRY_S: Final = 69.21 / 4093
"""The time that one spanning-tree VLAN entry takes, from issue 626 of terraform-provider-iosxe."""
_VRF: Final = ("vrf", "forwarding")
_MULTIPOINT: Final = ("tunnel", "mode", "gre-config", "multipoint")
_ACCESS_MODE: Final = ("switchport-config", "switchport", "mode", "access")
_ACCESS_VLAN: Final = ("switchport-config", "switchport", "access", "vlan", "vlan")
_VLANS: Final = ("native", "vlan", "vlan-list")
_NEED_MULTIPOINT: Final = (("tunnel", "key"), ("mpls", "nhrp"))


@dataclass(frozen=True, slots=True)
class _Address:
    """The addresses of one family on one interface, as the datastore has them."""

    interface_type: str
    name: Keys
    family: str
    value: Tree

    def is_in(self, tree: Tree) -> bool:
        path = ("native", "interface", self.interface_type, self.name, self.family, "address")
        return bool(get_node(tree, *path) == self.value)

    def remove_from(self, tree: Tree) -> Tree:
        def update(entries: dict[Keys, Tree]) -> dict[Keys, Tree]:
            entry = dict(entries[self.name])
            rest = {name: value for name, value in entry.pop(self.family).items() if name != "address"}
            return entries | {self.name: entry | ({self.family: rest} if rest else {})}

        return update_nodes(tree, f"native/interface/{self.interface_type}", update)


@dataclass(frozen=True, slots=True)
class IosState:
    """Side effects of changes that IOS has applied, but that the NETCONF datastore does not show.

    Attributes:
        lost_addresses: interface addresses that IOS removed on a change of VRF. They leave the datastore when it is
            next synchronized with IOS.
        without_spanning_tree: the VLANs for which the protocol is off. No datastore ever shows them.
        new_vlans: those that IOS has created for access ports. They enter the datastore with its next sync.
    """

    lost_addresses: tuple[_Address, ...] = ()
    without_spanning_tree: frozenset[int] = frozenset()
    new_vlans: frozenset[str] = frozenset()

    def create_vlans(self, old: Tree, new: Tree) -> IosState:
        """Return the state with the missing VLANs into which a change puts access ports.

        Public console logs show the answer of IOS: `% Access VLAN does not exist. Creating vlan 20`.
        """
        ports = _list_changed_interfaces(old, new)
        pairs = ((get_node(before, *_ACCESS_VLAN), get_node(after, *_ACCESS_VLAN)) for _, _, before, after in ports)
        named = {vlan for earlier, vlan in pairs if vlan not in (None, "1", earlier) and vlan.isdecimal()}
        return replace(self, new_vlans=self.new_vlans | {vlan for vlan in named if not get_node(new, *_VLANS, (vlan,))})

    def enter(self, old: Tree, new: Tree) -> IosState:
        """Return the side effects that are in force after the configuration changes from `old` to `new`."""
        # Issue 183 and https://github.com/annetutil/annet/issues/229. A new address is entered after the VRF.
        addresses = [
            _Address(kind, name, family, value)
            for kind, name, before, after in _list_changed_interfaces(old, new)
            if get_node(before, *_VRF) != get_node(after, *_VRF)
            for family in ("ip", "ipv6")
            if (value := get_node(before, family, "address"))
        ]
        lost = addresses + [address for address in self.lost_addresses if address.is_in(old)]
        # Pull requests 432 and 625: an entry without a setting stands for the protocol itself.
        before = _get_spanning_tree(old)
        after = _get_spanning_tree(new)
        turned_off = _list_bare_vlans(before, after)
        turned_on = _list_bare_vlans(after, before)
        return IosState(
            tuple(address for address in lost if address.is_in(new)),
            (self.without_spanning_tree | turned_off) - turned_on,
            self.new_vlans,
        )

    def show(self, tree: Tree) -> Tree:
        """Return the configuration that IOS really has while the datastore has `tree`.

        Lost addresses are removed, new VLANs are added, and values are rewritten to the form in which IOS stores them.
        """
        for address in self.lost_addresses:
            tree = address.remove_from(tree) if address.is_in(tree) else tree
        for vlan in sorted(self.new_vlans):
            if _has_access_port(tree, vlan) and not get_node(tree, *_VLANS, (vlan,)):
                tree = set_node(tree, (*_VLANS, (vlan,)), {"id": vlan})
        return rewrite_configuration(tree)


def check_commands(old: Tree, new: Tree) -> None:
    """Raise RpcFailure if IOS would refuse the change from `old` to `new` when it is sent in one step.

    That is a user with both a password and a secret, a tunnel key or `mpls nhrp` added with the multipoint mode, or
    `dot1x pae` added with the access mode.
    """
    check_users(old, new)
    for _, _, before, after in _list_changed_interfaces(old, new):
        # Pull requests 592 and 643
        if _is_added(before, after, _MULTIPOINT):
            for path in _NEED_MULTIPOINT:
                if _is_added(before, after, path):
                    raise build_refusal(" ".join(path), "% Not supported in the current tunnel mode")
        # https://github.com/netascode/terraform-iosxe-nac-iosxe/pull/245
        if _is_added(before, after, _ACCESS_MODE) and _is_added(before, after, ("dot1x", "pae")):
            raise build_refusal(f"dot1x pae {after['dot1x']['pae']}", "% Invalid input detected")


def check_users(old: Tree, new: Tree) -> None:
    """Raise RpcFailure if a new or changed user would have both a `password` and a `secret`.

    IOS refuses that: https://github.com/ansible/ansible/pull/47656.
    """
    for key, user in (get_node(new, "native", "username") or {}).items():
        if user.keys() >= {"password", "secret"} and user != get_node(old, "native", "username", key):
            response = "ERROR: Can not have both a user password and a user secret."
            raise build_refusal(f"username {key[0]}", response)


def starts_sync(old: Tree, new: Tree) -> bool:
    """Return True if the change from `old` to `new` sets or changes `source template` on an interface.

    The device then synchronizes its whole datastore with IOS (issue 201 of terraform-provider-iosxe).
    """
    return any(
        get_node(after, "source", "template") not in (None, get_node(before, "source", "template"))
        for _, _, before, after in _list_changed_interfaces(old, new)
    )


def estimate_seconds(old: Tree, new: Tree) -> float:
    """Return the seconds that IOS takes for a change. Only changed spanning-tree VLAN entries take any time."""
    before = _get_spanning_tree(old)
    after = _get_spanning_tree(new)
    return _SPANNING_TREE_ENTRY_S * len([key for key in {*before, *after} if before.get(key) != after.get(key)])


def _has_access_port(tree: Tree, vlan: str) -> bool:
    return any(get_node(port, *_ACCESS_VLAN) == vlan for _, _, _, port in _list_changed_interfaces({}, tree))


def _is_added(before: Tree, after: Tree, path: tuple[str, ...]) -> bool:
    return get_node(before, *path) is None and get_node(after, *path) is not None


def _list_changed_interfaces(old: Tree, new: Tree) -> Iterator[tuple[str, Keys, Tree, Tree]]:
    for kind, entries in (get_node(new, "native", "interface") or {}).items():
        if kind == "Port-channel-subinterface":
            continue
        for name, after in entries.items():
            if (before := get_node(old, "native", "interface", kind, name)) != after:
                yield kind, name, before or {}, after


def _get_spanning_tree(tree: Tree) -> dict[Keys, Any]:
    return get_node(tree, "native", "spanning-tree", "vlan") or {}


def _list_bare_vlans(entries: dict[Keys, Tree], others: dict[Keys, Tree]) -> set[int]:
    return {vlan for key in entries.keys() - others.keys() if len(entries[key]) == 1 for vlan in expand_vlans(key[0])}
