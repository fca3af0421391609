"""Reads from `nac-iosxe` data what must agree between devices. The data has passed the mapping tables."""

from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Address, ip_interface
from typing import Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.drivers.iosxe.config.converters import ALIASES, format_vlans
from gitops_ctl.devices.drivers.iosxe.config.impact import is_in_network
from gitops_ctl.devices.yang.links import BgpNeighbor, DeviceLinks, LinkAddress, LinkEnd, LinkSetting

_TYPES: Final = {"ethernets": "", "port_channels": "Port-channel", "vlans": "Vlan", "loopbacks": "Loopback"}
_DEFAULT_MTU: Final = 1500


def read_links(configuration: JsonObject) -> DeviceLinks:
    """Return the interfaces, router IDs, AS number and BGP neighbors in one device's data, to compare with its peers.

    Interfaces and neighbors that are shut down are left out, and so are unmanaged interfaces.
    """
    bgp = get_object(configuration, "routing", "bgp")
    router_ids = {"BGP": LinkSetting(get_str(bgp, "router_id"), "/routing/bgp/router_id")}
    for position, process in enumerate(get_objects(configuration, "routing", "ospf_processes")):
        name = f"OSPF in VRF {vrf}" if (vrf := get_str(process, "vrf")) else "OSPF"
        router_ids[name] = LinkSetting(get_str(process, "router_id"), f"/routing/ospf_processes/{position}/router_id")
    return DeviceLinks(
        tuple(_read_interface(configuration, *found) for found in _list_interfaces(configuration)),
        {name: setting for name, setting in router_ids.items() if setting.value},
        _format_as(bgp.get("as_number")),
        tuple(_list_neighbors(bgp)),
    )


def _list_interfaces(configuration: JsonObject) -> Iterator[tuple[str, JsonObject, str]]:
    for key, kind in _TYPES.items():
        for position, item in enumerate(get_objects(configuration, "interfaces", key)):
            if item.get("shutdown") is True or item.get("managed") is False:
                continue
            name = f"{kind or ALIASES.get(get_str(item, 'type'), get_str(item, 'type'))}{item.get('id')}"
            yield name, item, (pointer := f"/interfaces/{key}/{position}")
            for index, child in enumerate(get_objects(item, "subinterfaces")):
                if child.get("shutdown") is not True:
                    yield f"{name}.{str(child.get('id')).rpartition('.')[2]}", child, f"{pointer}/subinterfaces/{index}"


def _read_interface(configuration: JsonObject, name: str, item: JsonObject, pointer: str) -> LinkEnd:
    addresses = tuple(_list_addresses(configuration, name, item, pointer))
    mtu = item.get("mtu") or get_object(configuration, "system").get("mtu") or _DEFAULT_MTU
    settings = {"MTU": LinkSetting(str(mtu), f"{pointer}/mtu")}
    if addresses:
        # Between routed ports, a frame size above the IP MTU does no harm.
        key = "ip_mtu" if "ip_mtu" in item else "mtu"
        settings["MTU"] = LinkSetting(str(item.get("ip_mtu") or mtu), f"{pointer}/{key}")
    settings |= _read_ospf(configuration, item, pointer) | _read_switchport(get_object(item, "switchport"), pointer)
    channel = f"Port-channel{item['port_channel_id']}" if "port_channel_id" in item else ""
    return LinkEnd(name, get_str(item, "vrf_forwarding"), channel, addresses, settings)


def _list_addresses(configuration: JsonObject, name: str, item: JsonObject, pointer: str) -> Iterator[LinkAddress]:
    ipv4 = get_object(item, "ipv4")
    found = {f"{pointer}/ipv4/address": f"{ipv4['address']}/{ipv4.get('address_mask')}"} if "address" in ipv4 else {}
    for position, entry in enumerate(get_objects(item, "ipv6", "addresses")):
        if not entry.get("eui_64") and not entry.get("eui64"):
            found[f"{pointer}/ipv6/addresses/{position}/prefix"] = get_str(entry, "prefix")
    is_gateway = name.startswith("Vlan") and ("evpn" in configuration or "mac_address" in item)
    is_marked = "anycast" in get_str(item, "description").lower()
    for where, text in found.items():
        with suppress(ValueError):
            address = ip_interface(text)
            yield LinkAddress(
                address, where, is_gateway or is_marked or str(address.ip) in _list_rendezvous(configuration)
            )


def _list_rendezvous(configuration: JsonObject) -> Iterator[JsonValue]:
    pim = get_object(configuration, "pim")
    for table in (pim, *get_objects(pim, "vrfs")):
        yield table.get("rp_address")
        yield from (entry.get("rp_address") for entry in get_objects(table, "rp_addresses"))


def _read_ospf(configuration: JsonObject, item: JsonObject, pointer: str) -> dict[str, LinkSetting]:
    """Return the OSPF area and the hello and dead intervals of an interface. Empty if it is in no area.

    An area set on the interface takes precedence over that of a `network` statement.
    """
    ospf = get_object(item, "ospf")
    address = get_str(item, "ipv4", "address")
    areas = [
        LinkSetting(_format_area(area), f"{pointer}/ospf/process_ids/{position}/areas/0")
        for position, process in enumerate(get_objects(ospf, "process_ids"))
        for area in get_list(process, "areas")
    ]
    for position, process in enumerate(get_objects(configuration, "routing", "ospf_processes")):
        networks = [
            (get_str(network, "wildcard"), index, network)
            for index, network in enumerate(get_objects(process, "networks"))
            if is_in_network(get_str(network, "ip"), get_str(network, "wildcard"), address)
        ]
        if networks and get_str(process, "vrf") == get_str(item, "vrf_forwarding"):
            _, index, network = min(networks, key=lambda found: IPv4Address(found[0]))
            where = f"/routing/ospf_processes/{position}/networks/{index}/area"
            areas.append(LinkSetting(_format_area(network.get("area")), where))
    if not areas:
        return {}
    is_slow = get_str(ospf, "network_type") in ("non-broadcast", "point-to-multipoint")
    hello = str(ospf.get("hello_interval") or (30 if is_slow else 10))
    settings = {"OSPF area": areas[0], "OSPF hello interval": LinkSetting(hello, f"{pointer}/ospf/hello_interval")}
    with suppress(ValueError):
        dead = str(ospf.get("dead_interval") or 4 * int(hello))
        settings["OSPF dead interval"] = LinkSetting(dead, f"{pointer}/ospf/dead_interval")
    return settings


def _read_switchport(switchport: JsonObject, pointer: str) -> dict[str, LinkSetting]:
    if not (mode := get_str(switchport, "mode")):
        return {}
    pointer += "/switchport"
    settings = {"switchport mode": LinkSetting(mode, f"{pointer}/mode")}
    if mode != "trunk":
        return settings
    settings["native VLAN"] = LinkSetting(
        str(switchport.get("trunk_native_vlan_id", 1)), f"{pointer}/trunk_native_vlan_id"
    )
    allowed = get_object(switchport, "trunk_allowed_vlans")
    legacy = switchport.get("trunk_allowed_vlans_legacy")
    # The other forms change a list that the device has.
    if allowed.keys() <= {"vlans", "all", "none"}:
        with suppress(ValueError):
            vlans = format_vlans(allowed.get("vlans") or legacy or ([] if allowed.get("none") else "1-4094"))
            settings["trunk VLANs"] = LinkSetting(vlans or "none", f"{pointer}/trunk_allowed_vlans")
    return settings


def _list_neighbors(bgp: JsonObject) -> Iterator[BgpNeighbor]:
    templates = {
        get_str(template, "template_name"): (template, f"/routing/bgp/peer_session_templates/{position}")
        for position, template in enumerate(get_objects(bgp, "peer_session_templates"))
    }
    tables = [(bgp, "/routing/bgp")] + [
        (table, f"/routing/bgp/address_family/ipv4_unicast/vrfs/{position}")
        for position, table in enumerate(get_objects(bgp, "address_family", "ipv4_unicast", "vrfs"))
    ]
    for table, pointer in tables:
        for position, item in enumerate(get_objects(table, "neighbors")):
            source = item
            where = f"{pointer}/neighbors/{position}"
            if "remote_as" not in item:
                source, where = templates.get(get_str(item, "inherit_peer_session"), (EMPTY, ""))
            if "remote_as" in source and item.get("shutdown") is not True:
                remote_as = LinkSetting(_format_as(source["remote_as"]), f"{where}/remote_as")
                yield BgpNeighbor(
                    get_str(item, "ip"), get_str(table, "vrf"), remote_as, _format_as(item.get("local_as"))
                )


def _format_as(value: JsonValue) -> str:
    """Return an AS number as a plain decimal, converting the dotted form of RFC 5396."""
    high, _, low = str(value or "").rpartition(".")
    return str(int(high) * 2**16 + int(low)) if high.isdecimal() and low.isdecimal() else str(value or "")


def _format_area(value: JsonValue) -> str:
    with suppress(ValueError):
        return str(int(IPv4Address(str(value))))
    return str(value)
