"""Reads the interfaces of a device that have an address: SVIs, loopbacks, and routed ports and subinterfaces."""

from collections.abc import Collection, Iterator, Mapping, Set
from contextlib import suppress
from ipaddress import IPv4Address, ip_interface
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.switch import DEFAULT_MTU, Address, Interface, Setting
from gitops_ctl.devices.drivers.iosxe.config.converters import ALIASES
from gitops_ctl.devices.drivers.iosxe.config.impact import is_in_network
from gitops_ctl.devices.drivers.iosxe.config.summary.values import find_closed_list, read_vlan, select_ips

INTERFACE_TYPES: Final = {"ethernets": "", "port_channels": "Port-channel", "vlans": "Vlan", "loopbacks": "Loopback"}


def list_interfaces(configuration: JsonObject, closed_lists: Set[str]) -> Iterator[Interface]:
    """Yield the managed interfaces that have an address. `closed_lists` names the access lists that admit nothing."""
    for name, item, pointer in list_declared(configuration, INTERFACE_TYPES, having=("ipv4", "ipv6", "subinterfaces")):
        addresses = tuple(_list_addresses(configuration, name, item, pointer))
        is_leased = get_object(item, "ipv4").get("address_dhcp") is True
        if addresses or is_leased:
            is_logical = name.startswith(("Vlan", "Loopback"))
            # Between routed ports, a frame size above the IP MTU does no harm.
            mtu = item.get("ip_mtu") or item.get("mtu") or get_object(configuration, "system").get("mtu") or DEFAULT_MTU
            settings = {"MTU": Setting(str(mtu), f"{pointer}/{'ip_mtu' if 'ip_mtu' in item else 'mtu'}")}
            yield Interface(
                name=name,
                pointer=pointer,
                vlan=read_vlan(item.get("id")) if name.startswith("Vlan") else _read_tag(item),
                port="" if is_logical else name.partition(".")[0],
                vrf=get_str(item, "vrf_forwarding") or get_str(item, "ipv4", "vrf_forwarding"),
                is_shut=item.get("shutdown") is True,
                addresses=addresses,
                secondary=tuple(_list_secondary(item, pointer)),
                virtual=select_ips(_list_virtual(item)),
                is_leased=is_leased,
                helpers=tuple(get_str(entry, "address") for entry in get_objects(item, "ipv4", "helper_addresses")),
                closed_list=find_closed_list(item, closed_lists),
                settings=settings | _read_ospf(configuration, item, pointer),
            )


def list_declared(
    configuration: JsonObject, types: Mapping[str, str], *, having: Collection[str]
) -> Iterator[tuple[str, JsonObject, str]]:
    """Yield the name, the data and the pointer of each managed interface with one of the keys `having`.

    Its subinterfaces follow it. `types` has the start of the names for each list of the data; "" is the item's own type.
    """
    for key, kind in types.items():
        for position, item in enumerate(get_objects(configuration, "interfaces", key)):
            if item.get("managed") is False or item.keys().isdisjoint(having):
                continue
            number = item.get("id", item.get("name"))  # a tunnel has its number under `name`
            name = f"{kind or ALIASES.get(get_str(item, 'type'), get_str(item, 'type'))}{number}"
            yield name, item, (pointer := f"/interfaces/{key}/{position}")
            for index, child in enumerate(get_objects(item, "subinterfaces")):
                data = {**child, "shutdown": True} if item.get("shutdown") is True else child
                yield f"{name}.{str(child.get('id')).rpartition('.')[2]}", data, f"{pointer}/subinterfaces/{index}"


def _read_tag(item: JsonObject) -> int:
    """Return the VLAN tag of a subinterface; 0 if its frames are untagged."""
    return 0 if item.get("encapsulation_dot1q_native") else read_vlan(item.get("encapsulation_dot1q_vlan_id"))


def _list_secondary(item: JsonObject, pointer: str) -> Iterator[Address]:
    for position, entry in enumerate(get_objects(item, "ipv4", "secondary_addresses")):
        with suppress(ValueError):
            address = ip_interface(f"{entry.get('address')}/{entry.get('address_mask')}")
            yield Address(address.with_prefixlen, f"{pointer}/ipv4/secondary_addresses/{position}")


def _list_virtual(item: JsonObject) -> Iterator[JsonValue]:
    groups = (*get_objects(item, "hsrp", "groups"), *get_objects(item, "vrrp_v2"), *get_objects(item, "vrrp_v3"))
    for group in groups:
        if group.get("shutdown") is not True:
            yield group.get("ip_primary_address")
            yield from get_list(group, "ip_secondary_addresses")


def _list_addresses(configuration: JsonObject, name: str, item: JsonObject, pointer: str) -> Iterator[Address]:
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
            is_rendezvous = str(address.ip) in _list_rendezvous(configuration)
            yield Address(address.with_prefixlen, where, is_gateway or is_marked or is_rendezvous)


def _list_rendezvous(configuration: JsonObject) -> Iterator[JsonValue]:
    pim = get_object(configuration, "pim")
    for table in (pim, *get_objects(pim, "vrfs")):
        yield table.get("rp_address")
        yield from (entry.get("rp_address") for entry in get_objects(table, "rp_addresses"))


def _read_ospf(configuration: JsonObject, item: JsonObject, pointer: str) -> dict[str, Setting]:
    """Return the OSPF area and the hello and dead intervals of an interface. Empty if it is in no area.

    An area set on the interface takes precedence over that of a `network` statement.
    """
    ospf = get_object(item, "ospf")
    address = get_str(item, "ipv4", "address")
    areas = [
        Setting(_format_area(area), f"{pointer}/ospf/process_ids/{position}/areas/0")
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
            areas.append(Setting(_format_area(network.get("area")), where))
    if not areas:
        return {}
    is_slow = get_str(ospf, "network_type") in ("non-broadcast", "point-to-multipoint")
    hello = str(ospf.get("hello_interval") or (30 if is_slow else 10))
    settings = {"OSPF area": areas[0], "OSPF hello interval": Setting(hello, f"{pointer}/ospf/hello_interval")}
    with suppress(ValueError):
        dead = str(ospf.get("dead_interval") or 4 * int(hello))
        settings["OSPF dead interval"] = Setting(dead, f"{pointer}/ospf/dead_interval")
    return settings


def _format_area(value: JsonValue) -> str:
    with suppress(ValueError):
        return str(int(IPv4Address(str(value))))
    return str(value)
