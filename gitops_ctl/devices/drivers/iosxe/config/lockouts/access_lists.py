"""The rules for the access lists in front of the command line."""

from collections.abc import Iterator
from ipaddress import IPv4Address
from typing import Final

from gitops_ctl.devices.consequences.filters.compare import compare_lists
from gitops_ctl.devices.consequences.filters.evaluate import filter_packets
from gitops_ctl.devices.consequences.filters.model import TCP, AccessList
from gitops_ctl.devices.consequences.filters.packets import PacketSet, build_packets
from gitops_ctl.devices.drivers.iosxe.config.summary.access_lists import read_access_lists
from gitops_ctl.devices.drivers.lockouts import (
    ListEntry,
    find_node,
    keeps_every_permit,
    list_entries,
    read_list_entries,
    read_text,
    read_values,
)
from gitops_ctl.devices.yang.partial.words import list_unmapped_words
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tables.importer import import_configuration
from gitops_ctl.devices.yang.tree import ConfigNode

_SSH_PORT: Final = 22
_NETCONF_PORT: Final = 830
_ADDRESS: Final = "ip address primary address"
_INBOUND_LIST: Final = "ip access-group in acl acl-name"


class ListComparer:
    """Compares the access lists of a switch before and after a write. The empty name stands for no list."""

    def __init__(self, before: ConfigNode, after: ConfigNode, profile: DeviceProfile) -> None:
        self._before = before
        self._after = after
        self._profile = profile

    def may_admit_less(self, old_name: str, new_name: str) -> bool:
        """Return True if the new IPv4 list of a line may refuse a connection that the old one took.

        Every destination and port counts, because no source says which of them a line looks at.
        """
        old_entries = _read_entries(_find_list(self._before, old_name))
        new_entries = _read_entries(_find_list(self._after, new_name))
        if not new_entries:
            return bool(old_entries) or old_name != new_name
        if self._has_same_groups() and keeps_every_permit(old_entries, new_entries):
            return False

        old = self._read_list(self._before, old_name)
        new = self._read_list(self._after, new_name)
        return old is None or new is None or compare_lists(old, new, build_packets(protocol=TCP)).may_admit_less

    def may_admit_less_ipv6(self, old_name: str, new_name: str) -> bool:
        old_entries = _read_entries(find_node(self._before, "ipv6 access-list named-acl", old_name))
        new_entries = _read_entries(find_node(self._after, "ipv6 access-list named-acl", new_name))
        if not new_entries:
            return bool(old_entries) or old_name != new_name
        return not keeps_every_permit(old_entries, new_entries)

    def check_management_interface(self, address: str) -> Iterator[str]:
        """Yield a phrase if the list on the management interface newly stops SSH from a source that keeps NETCONF."""
        if (interface := _find_management_interface(self._before, address)) is None:
            return
        new_interface = find_node(self._after, f"interface {interface.node_id[0]}", *interface.node_id[1:])
        name = read_text(new_interface, _INBOUND_LIST)
        if not name:
            return
        old = self._read_list(self._before, read_text(interface, _INBOUND_LIST))
        new = self._read_list(self._after, name)
        if old is None or new is None:
            return

        own_address = IPv4Address(read_text(interface, _ADDRESS))
        refused = filter_packets(new, _build_requests(own_address, _NETCONF_PORT)).denied
        unnoticed = _build_requests(own_address, _SSH_PORT)
        for match in refused.list_matches():
            unnoticed -= build_packets(source=match.sources)
        if compare_lists(old, new, unnoticed).may_admit_less:
            yield f"the access list {name} of the management interface newly denies SSH, but not NETCONF"

    def _has_same_groups(self) -> bool:
        old, new = (read_values(find_node(root, "object-group")) for root in (self._before, self._after))
        return old == new

    def _read_list(self, root: ConfigNode, name: str) -> AccessList | None:
        """Return a list as sets of packets, or None if the data has no key for a word of it."""
        node = _find_list(root, name)
        if node is None:
            return AccessList(name)

        ip = root.children["ip",]
        lists = ConfigNode(ip.children["access-list",].schema, ("access-list",), children={node.node_id: node})
        part = ConfigNode(
            root.schema, children={("ip",): ConfigNode(ip.schema, ("ip",), children={lists.node_id: lists})}
        )
        if (groups := find_node(root, "object-group")) is not None:
            part.children[groups.node_id] = groups

        found = read_access_lists(import_configuration(part, self._profile).configuration, [name])[name]
        is_whole = len(found.entries) == len(_read_entries(node)) and not _has_unknown_word(node)
        return found if is_whole else None


def _find_list(root: ConfigNode, name: str) -> ConfigNode | None:
    return find_node(root, "ip access-list standard", name) or find_node(root, "ip access-list extended", name)


def _read_entries(access_list: ConfigNode | None) -> list[ListEntry]:
    return read_list_entries(list_entries(access_list, "access-list-seq-rule"))


def _has_unknown_word(access_list: ConfigNode) -> bool:
    return any(map(list_unmapped_words, list_entries(access_list, "access-list-seq-rule")))


def _find_management_interface(root: ConfigNode, address: str) -> ConfigNode | None:
    """Return the interface with this address. Behind NAT or a host name, only a switch with one address tells."""
    section = find_node(root, "interface")
    routed = [entry for entry in section.children.values() if read_text(entry, _ADDRESS)] if section else []
    if len(routed) == 1:
        return routed[0]
    return next((entry for entry in routed if read_text(entry, _ADDRESS) == address), None)


def _build_requests(address: IPv4Address, port: int) -> PacketSet:
    """Return the packets that open a connection to a port of the switch, from a port that a client would choose."""
    return build_packets(
        protocol=TCP, destination=address, destination_port=port, source_port=((1024, 65535),), is_established=False
    )
