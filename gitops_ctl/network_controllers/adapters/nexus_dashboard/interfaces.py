"""Compares the interfaces of a switch with their policies on the controller."""

import re
from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.network_controllers.adapters.fields import build_choice, read_fields, to_text
from gitops_ctl.network_controllers.adapters.model import Entry, Intent, Key, Observed
from gitops_ctl.network_controllers.adapters.nexus_dashboard.codec import (
    ItemList,
    Members,
    SettingTable,
    TemplateSetting,
    decode_table,
    read_table,
)
from gitops_ctl.network_controllers.adapters.nexus_dashboard.scalars import (
    to_flag,
    to_host_address,
    to_interface,
    to_interfaces,
    to_keyword,
    to_lines,
    to_number,
    to_prefixes,
    to_ranges,
    to_vlan,
)

_MODES: Final = {
    "access": ("int_access_host", "int_port_channel_access_host", "int_vpc_access_host"),
    "trunk": ("int_trunk_host", "int_port_channel_trunk_host", "int_vpc_trunk_host"),
    "dot1q": ("int_dot1q_tunnel_host", "int_port_channel_dot1q_tunnel_host"),
    "routed": ("int_routed_host",),
    "routed_po": ("int_l3_port_channel",),
    "routed_sub": ("int_subif",),
    "loopback": ("int_loopback",),
    "fabric_loopback": ("int_fabric_loopback",),
    "mpls_loopback": ("int_mpls_loopback",),
}
_POLICY_MODES: Final = {policy: mode for mode, policies in _MODES.items() for policy in policies}
_IDENTITY: Final = {
    "name": TemplateSetting("name", to_interface, required=True),
    "mode": TemplateSetting("mode", build_choice(*_MODES), required=True),
}
_COMMON: Final[SettingTable] = {
    **_IDENTITY,
    "description": TemplateSetting("DESC", to_text),
    "enabled": TemplateSetting("ADMIN_STATE", to_flag),
    "freeform_config": TemplateSetting("CONF", to_lines),
}
_PORT: Final[SettingTable] = {
    **_COMMON,
    "mtu": TemplateSetting("MTU", to_keyword),
    "speed": TemplateSetting("SPEED", to_keyword),
    "enable_qos": TemplateSetting("ENABLE_QOS", to_flag),
    "qos_policy": TemplateSetting("QOS_POLICY", to_text, when="ENABLE_QOS=true"),
    "queuing_policy": TemplateSetting("QUEUING_POLICY", to_text),
}
_CHANNEL: Final[SettingTable] = {
    "members": TemplateSetting("MEMBER_INTERFACES", to_interfaces),
    "pc_mode": TemplateSetting("PC_MODE", to_keyword),
    "vpc_id": TemplateSetting("vpc_id", to_number),
    "disable_lacp_suspend_individual": TemplateSetting("DISABLE_LACP_SUSPEND", to_flag),
    "enable_lacp_vpc_convergence": TemplateSetting("ENABLE_LACP_VPC_CONV", to_flag),
    "lacp_port_priority": TemplateSetting("LACP_PORT_PRIO", to_number),
    "lacp_rate": TemplateSetting("LACP_RATE", to_keyword),
}
_SWITCHED: Final[SettingTable] = {
    **_PORT,
    **_CHANNEL,
    "spanning_tree_portfast": TemplateSetting("PORTTYPE_FAST_ENABLED", to_flag),
    "enable_bpdu_guard": TemplateSetting("BPDUGUARD_ENABLED", to_keyword),
    "duplex": TemplateSetting("PORT_DUPLEX_MODE", to_keyword),
    "orphan_port": TemplateSetting("ENABLE_ORPHAN_PORT", to_flag),
    "monitor": TemplateSetting("ENABLE_MONITOR", to_flag),
}
_ACCESS: Final[SettingTable] = {**_SWITCHED, "access_vlan": TemplateSetting("ACCESS_VLAN", to_vlan)}
_ROUTED: Final[SettingTable] = {
    **_PORT,
    "vrf": TemplateSetting("INTF_VRF", to_text),
    "ipv4_address": TemplateSetting("IP/PREFIX", to_prefixes),
    "ipv4_route_tag": TemplateSetting("ROUTING_TAG", to_number),
}
_LOOPBACK: Final[SettingTable] = {
    **_COMMON,
    "vrf": TemplateSetting("INTF_VRF", to_text),
    "ipv4_address": TemplateSetting("IP", to_host_address),
    "ipv6_address": TemplateSetting("V6IP", to_host_address),
    "ipv4_route_tag": TemplateSetting("ROUTE_MAP_TAG", to_number),
    "secondary_ipv4_addresses": ItemList({"ip_address": TemplateSetting("SECONDARY_IP", to_host_address)}),
}
_TABLES: Final[dict[str, SettingTable]] = {
    "access": _ACCESS,
    "dot1q": _ACCESS,
    "trunk": {
        **_SWITCHED,
        "trunk_allowed_vlans": TemplateSetting("ALLOWED_VLANS", to_ranges),
        "native_vlan": TemplateSetting("NATIVE_VLAN", to_vlan),
    },
    "routed": _ROUTED,
    "routed_po": {**_ROUTED, **_CHANNEL},
    "routed_sub": {
        **_ROUTED,
        "dot1q_id": TemplateSetting("VLAN", to_vlan),
        "ipv6_address": TemplateSetting("IPv6/IPv6_PREFIX", to_prefixes),
    },
    **dict.fromkeys(("loopback", "fabric_loopback", "mpls_loopback"), _LOOPBACK),
}


def parse_interface(intent: Intent, node: JsonObject, pointer: str, switch: str) -> None:
    """Add the entry for the interface that `node` declares to `intent`. `switch` is the name of its switch's entry."""
    if identity := read_fields(intent, node, pointer, _IDENTITY, children=node):
        values = read_table(intent, node, pointer, _TABLES[identity["mode"]])
        intent.entries.append(Entry(Key("interface", f"{switch}/{identity['name']}"), pointer, values))


def index_interfaces(groups: list[Members], switch: str) -> Iterator[tuple[tuple[str, str], Members]]:
    """Yield each interface in the controller's reply as `((serial number, lowercase name), template members)`.

    A vPC yields the port channel of each peer. Other interfaces are skipped if their policy is unknown. `switch` is the
    serial number for an item that has none.
    """
    for group in groups:
        mode = _POLICY_MODES.get(re.sub(r"_11_1\Z", "", group.get("policy") or ""), "")
        for item in group.get("interfaces") or ():
            if not item.get("ifName"):
                continue
            members = {**(item.get("nvPairs") or {}), "mode": mode}
            serials = item.get("serialNumber", switch).split("~")
            members["INTF_VRF"] = members.get("INTF_VRF") or "default"
            if len(serials) == 1:  # not a vPC
                if mode:
                    yield (serials[0], item["ifName"].lower()), members
                continue
            # The order of the peers is the controller's: https://github.com/CiscoDevNet/ansible-dcnm/pull/631
            for number, serial in enumerate(serials, 1):
                own = {re.sub(rf"\APEER{number}_(PO_)?", "", key): value for key, value in members.items()}
                vpc_id = item["ifName"].lower().removeprefix("vpc")
                yield (serial, f"port-channel{own.get('PCID') or vpc_id}"), {**own, "vpc_id": vpc_id}


def observe_interface(members: Members, entry: Entry) -> Observed:
    """Return the values that an interface's template `members` hold for the keys that `entry` declares."""
    table = _TABLES[str(entry.values["mode"])]
    return Observed("", decode_table({**members, "name": entry.values["name"]}, table, entry.values))
