"""The HSRP and VRRP groups of an IOS-XE device: their state, and what the configuration says about them. No I/O."""

import math
from collections.abc import Iterator
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.operational.health import HealthEntry, normalize_address
from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, walk_entries
from gitops_ctl.devices.drivers.gateways import HSRP_AUTOCONFIG, PortAddresses, list_group_addresses
from gitops_ctl.devices.drivers.iosxe.operational.parser import LeafReader
from gitops_ctl.devices.drivers.xml_intent import find_nodes, get_value, has_node, index_nodes, parse_addresses

GATEWAY_FILTERS: Final = {
    "hsrp-oper": "<hsrp-oper-data{ns}><hsrp-group-info><group-id/><if-name/><state/><active-ip/><standby-ip/>"
    "<virtual-ip/></hsrp-group-info></hsrp-oper-data>",
    "vrrp-oper": "<vrrp-oper-data{ns}><vrrp-oper-state><if-number/><group-id/><addr-type/><virtual-ip/><if-name/>"
    "<vrrp-state/><master-ip/><priority/><advertisement-timer/><master-down-timer/><preempt/><new-master-reason/>"
    "</vrrp-oper-state></vrrp-oper-data>",
}
_HSRP_HOLD_S: Final = 10
_HSRP_ELECTION_HOLDS: Final = 2
"""A group that starts again listens for one hold time, and speaks for another (RFC 2281, 5.7)."""
_VRRP_DOWN_INTERVALS: Final = 4
"""A backup waits for three advertisements, and a part of a fourth (RFC 5798, 6.1)."""
_ADDRESS_COMMANDS: Final = ("ip", "ip-config", "ipv6", "ipv6-config", "address")


def parse_hsrp(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    """Yield an entry for each HSRP group. Its peer is the standby router if it is active, and else the active one."""
    for node in walk_entries(reader.find_container(trees, "hsrp-oper", "hsrp-oper-data"), "hsrp-group-info"):
        role = reader.read_str(node, "state", subject="an HSRP group").removeprefix("hsrp-state-")
        is_up = role in ("active", "standby", "listen")
        peer_role = "standby" if role == "active" else "active"
        peer = _read_address(node, f"{peer_role}-ip")

        state = role.capitalize()
        if is_up:
            state += f" with the {peer_role} router {peer}" if peer else f" with no {peer_role} router"
        group = HealthEntry("HSRP", "", state, is_up, address=peer, is_active=role == "active")
        yield _identify_group(reader, node, group)


def parse_vrrp(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    """Yield an entry for each VRRP group. Only a backup has a peer, which is the master."""
    subject = "a VRRP group"
    for node in walk_entries(reader.find_container(trees, "vrrp-oper", "vrrp-oper-data"), "vrrp-oper-state"):
        role = reader.read_str(node, "vrrp-state", subject=subject).removeprefix("proto-state-")
        peer = _read_address(node, "master-ip") if role == "backup" else ""
        priority = reader.read_int(node, "priority", subject=subject, required=False) or 0

        # A master reports a down timer of 0.
        down_ms = reader.read_int(node, "master-down-timer", subject=subject, required=False) or 0
        interval_ms = reader.read_int(node, "advertisement-timer", subject=subject, required=False) or 0
        group = HealthEntry(
            "VRRP",
            "",
            f"Backup of {peer}" if peer else role.capitalize(),
            role in ("master", "backup"),
            address=peer,
            hold_s=math.ceil(max(down_ms, interval_ms * _VRRP_DOWN_INTERVALS) / 1000),
            is_active=role == "master",
            preempt_priority=priority if get_leaf(node, "preempt") == "true" else 0,
            has_preempted=get_leaf(node, "new-master-reason") in ("reason-priority", "reason-preempt"),
        )
        yield _identify_group(reader, node, group)


def _identify_group(reader: LeafReader, node: etree._Element, group: HealthEntry) -> HealthEntry:
    """Name a group by its virtual address, which is what the hosts depend on."""
    number = get_leaf(node, "group-id")
    address = _read_address(node, "virtual-ip")
    return group._replace(
        name=address or f"group {number}",
        interface=reader.read_str(node, "if-name", subject=f"{group.type} group {number}"),
        family="ipv6" if ":" in address else "ipv4",
        process=number,
    )


def _read_address(node: etree._Element, leaf: str) -> str:
    address = normalize_address(get_leaf(node, leaf))
    return "" if address in ("0.0.0.0", "::") else address  # noqa: S104


def add_group_settings(group: HealthEntry, port: etree._Element) -> HealthEntry:
    """Return a group with what only the configuration of its interface shows: the VRF, and the timer of HSRP."""
    group = group._replace(vrf=get_value(port, "vrf forwarding", "ip vrf forwarding word"))
    if group.type != "HSRP":
        return group
    node = _index_groups(group, port).get(group.process)
    seconds = "" if node is None else get_value(node, "timers hold-time seconds")
    hold_s = int(seconds) if seconds.isdecimal() else _HSRP_HOLD_S
    return group._replace(hold_s=hold_s * _HSRP_ELECTION_HOLDS)


def check_group(group: HealthEntry, port: etree._Element, own: PortAddresses) -> dict[str, bool]:
    """Return, by name, whether an interface with the addresses `own` meets each condition for a group.

    Another virtual address ends no group on purpose, unless the subnet changes too: the hosts still use the old one.
    """
    nodes = []
    has_address = False
    for number, node in _index_groups(group, port).items():
        commands = find_nodes(node, *_ADDRESS_COMMANDS)
        if group.name in list_group_addresses(commands, number, HSRP_AUTOCONFIG, ()):
            has_address = True
            nodes.append(node)
        elif commands and number == group.process:
            nodes.append(node)

    is_on_link = any(
        virtual.ip.is_link_local or any(virtual.ip in address.network for address in own)
        for virtual in parse_addresses([group.name])
    )
    return {
        "declared": bool(nodes),
        "not shut down": not any(has_node(node, "shutdown") for node in (port, *nodes)),
        "serves the subnet": has_address or is_on_link,
    }


def _index_groups(group: HealthEntry, port: etree._Element) -> dict[str, etree._Element]:
    """Return the settings of an interface's groups that have the protocol of `group`, by their numbers."""
    if group.type == "HSRP":
        return index_nodes(port, "standby standby-list", "group-number")
    return index_nodes(port, "vrrp vrrp-group-v2", "group-id") | {
        number: family
        for number, node in index_nodes(port, "vrrp vrrp-group", "group-id").items()
        for family in find_nodes(node, f"address-family {group.family}")
    }
