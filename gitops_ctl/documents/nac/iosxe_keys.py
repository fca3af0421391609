"""The keys that version 1.1 of Cisco's module for IOS XE has in other shapes than the mapping tables.

A key of that version for which we have no setting is an `$unsupported` row of its mapping table.
"""

import re
from dataclasses import replace
from typing import Final

from gitops_ctl.documents.nac.model import DEFAULTS_LAYER, NacError, Node
from gitops_ctl.documents.nac.translation import Fields, KeyRule

_OWN_HSRP_KEYS: Final = ("version", "bfd", "delay_minimum", "delay_reload", "use_bia", "groups")
_INTERFACE_NAME: Final = re.compile(r"([A-Za-z][A-Za-z-]*) ?([0-9][0-9/.:]*)")


def _get_value(mapping: Fields, key: str) -> object:
    return mapping[key].value if key in mapping else None


def _convert_hsrp(node: Node, _interface: Fields) -> Fields:
    """Cisco's `hsrp` is the list of groups, and ours is a mapping."""
    if type(node.value) is list:
        return {"hsrp.groups": node}
    if type(node.value) is not dict or node.layer != DEFAULTS_LAYER:
        return {"hsrp": node}

    # The defaults for Cisco's groups have made a mapping on an interface that has no group.
    own = {key: child for key, child in node.value.items() if key in _OWN_HSRP_KEYS}
    return {"hsrp": node.replace_value(own)} if own else {}


def _convert_hsrp_ip(node: Node, group: Fields) -> Fields:
    """Drop the flag for `standby N ip` if it only says whether the group has an address."""
    has_address = bool(_get_value(group, "ip_address") or _get_value(group, "ip_secondary_addresses"))
    return {} if str(node.value).lower() == str(has_address).lower() else {"ip": node}


def _convert_vrrp_address(node: Node, group: Fields) -> Fields:
    is_ipv6 = _get_value(group, "address_family") == "ipv6"
    return {"ipv6_link_local_address" if is_ipv6 else "ip_primary_address": node}


def _split_interface_name(node: Node, _track: Fields) -> Fields:
    name = _INTERFACE_NAME.fullmatch(node.value) if type(node.value) is str else None
    if name is None:
        raise NacError("interface_name must name one interface", node.origin, hint="write it like GigabitEthernet1/0/1")
    return {"interface_type": node.replace_value(name[1]), "interface_id": node.replace_value(name[2])}


def _convert_relay_destinations(node: Node, _ipv6: Fields) -> Fields:
    """Cisco's items are mappings, and ours are addresses."""
    if type(node.value) is list and any(type(item.value) is dict for item in node.value):
        addresses = node.replace_value([_read_relay_address(item) for item in node.value])
        node = replace(addresses, module_key="dhcp_relay_destinations")
    return {"dhcp_relay_destinations": node}


def _read_relay_address(item: Node) -> Node:
    if type(item.value) is not dict:
        return item
    given: Fields = {key: child for key, child in item.value.items() if child.value not in (None, [])}
    if "interface" in given:
        message = "the interface of an item of dhcp_relay_destinations is not supported"
        raise NacError(message, given["interface"].origin, hint="remove the item, and use a CLI template")
    if given.keys() != {"address"}:
        raise NacError("an item of dhcp_relay_destinations has one key, address", item.origin)
    return given["address"]


def _convert_service_templates(node: Node, _match: Fields) -> Fields:
    """Cisco's items are names, and ours are mappings."""
    if type(node.value) is list and any(type(item.value) is not dict for item in node.value):
        items = [
            item if type(item.value) is dict else item.replace_value({"service_name": item}) for item in node.value
        ]
        node = replace(node.replace_value(items), module_key="activated_service_templates")
    return {"activated_service_templates": node}


def _convert_rate_limit(node: Node, _logging: Fields) -> Fields:
    """Only the limit for all messages has a key. The table refuses the other forms."""
    given = (
        {key: child for key, child in node.value.items() if child.value is not None} if type(node.value) is dict else {}
    )
    if given.keys() == {"type", "rate"} and given["type"].value == "all":
        return {"rate_limit_all": given["rate"]}
    return {"rate_limit": node}


def _build_rule(to: str = "", **below: KeyRule | str) -> KeyRule:
    """Return the rule for a mapping or a list. A text in `below` is our key for a value that stays as it is."""
    return KeyRule(to, {key: KeyRule(rule) if isinstance(rule, str) else rule for key, rule in below.items()})


_HSRP_GROUPS: Final = _build_rule(
    "hsrp.groups",
    group_number="group_id",
    ip=KeyRule("preempt", convert=_convert_hsrp_ip),  # any flag gives the type
    ip_address="ip_primary_address",
    ipv6_link_local="ipv6_link_local_address",
    timers_hello_interval_seconds="timers_hello_interval",
    timers_hello_interval_msec="timers_hello_msec",
    timers_hold_time_seconds="timers_hold_time",
    timers_hold_time_msec="timers_hold_msec",
    authentication_word="authentication_text",  # IOS stores both forms as one line
    tracks=_build_rule(number="object_id"),
)
_HSRP: Final[dict[str, KeyRule | str]] = {
    "hsrp": replace(_HSRP_GROUPS, convert=_convert_hsrp),
    "hsrp_version": "hsrp.version",
    "hsrp_bfd": "hsrp.bfd",
    "hsrp_delay_minimum": "hsrp.delay_minimum",
    "hsrp_delay_reload": "hsrp.delay_reload",
    "hsrp_use_bia": "hsrp.use_bia",
}
_VRRP: Final = _build_rule(
    primary_address=KeyRule("ip_primary_address", convert=_convert_vrrp_address),
    secondary_addresses="ip_secondary_addresses",
    addresses="ipv6_addresses",
    timers_advertise="timers_advertise_msec",
)
_IPV6: Final = _build_rule(
    dhcp_relay_destinations=KeyRule("dhcp_relay_destinations", convert=_convert_relay_destinations)
)
_GATEWAY: Final[dict[str, KeyRule | str]] = {**_HSRP, "vrrp_v3": _VRRP, "ipv6": _IPV6}
_PORT: Final = _build_rule("", **_GATEWAY, subinterfaces=_build_rule("", **_GATEWAY))

_BFD_TEMPLATE: Final = _build_rule(
    authentication_sha1_keychain="authentication_sha_1_keychain",
    authentication_meticulous_sha1_keychain="authentication_meticulous_sha_1_keychain",
)
_BGP_PATHS: Final = {
    "maximum_paths_ebgp": "ipv4_unicast_maximum_paths_ebgp",
    "maximum_paths_ibgp": "ipv4_unicast_maximum_paths_ibgp",
}
_BGP_VRF: Final = _build_rule(
    "", **_BGP_PATHS, neighbors=_build_rule(timers_minimum_holdtime="timers_minimum_neighbor_holdtime")
)

IOSXE_KEYS: Final = _build_rule(
    bfd=_build_rule(single_hop_templates=_BFD_TEMPLATE, multi_hop_templates=_BFD_TEMPLATE),
    crypto=_build_rule(maps=_build_rule(sequence="seq")),
    interfaces=_build_rule(
        ethernets=_PORT,
        port_channels=_PORT,
        vlans=_build_rule("", **_GATEWAY),
        bdis=_build_rule("", **_HSRP),
        loopbacks=_build_rule(ipv6=_IPV6),
        tunnels=_build_rule(ipv6=_IPV6),
    ),
    logging=_build_rule(rate_limit=KeyRule("rate_limit_all", convert=_convert_rate_limit)),
    monitor_sessions=_build_rule(source_interfaces="source_interface", destination_interfaces="destination_interface"),
    policy=_build_rule(
        parameter_maps_inspect="parameter_maps",
        class_maps=_build_rule(
            match=_build_rule(
                activated_service_templates=KeyRule("activated_service_templates", convert=_convert_service_templates)
            )
        ),
    ),
    routing=_build_rule(
        bgp=_build_rule(address_family=_build_rule(ipv4_unicast=_build_rule("", **_BGP_PATHS, vrfs=_BGP_VRF))),
        eigrp_processes=_build_rule(
            stub_connected="stub.connected",
            stub_summary="stub.summary",
            af_interfaces=_build_rule(interface="name"),
        ),
        ospfv3_processes=_build_rule(id="process_id"),
    ),
    snmp_server=_build_rule(trap_source_type="source_interface_traps_type", trap_source_id="source_interface_traps_id"),
    system=_build_rule(
        track_objects=_build_rule(interface_name=KeyRule("interface_id", convert=_split_interface_name))
    ),
)
