"""Reads the static routes of a device, the servers that it and its hosts need, and what the model does not compute."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final, Literal

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.routing.summary import (
    DEFAULT_PRIORITY,
    DEFAULT_ROUTE,
    NULL_INTERFACE,
    Features,
    Forwarding,
    Pool,
    Prefix,
    ServerGroup,
    StaticRoute,
    build_prefix,
    parse_address,
)
from gitops_ctl.devices.consequences.switch import Interface
from gitops_ctl.devices.drivers.iosxe.config.summary.bgp import BgpReader
from gitops_ctl.devices.drivers.iosxe.config.summary.nat import list_nat_rules
from gitops_ctl.devices.drivers.iosxe.config.summary.processes import (
    ProcessReader,
    find_classful_length,
    read_interface_name,
    read_prefix,
)
from gitops_ctl.devices.drivers.iosxe.config.summary.values import read_number

_LEASED_DISTANCE: Final = 254
"""That of the default route which comes with an address from DHCP."""
_VPN_FAMILIES: Final = ("vpnv4_unicast", "l2vpn_evpn")
_OTHER_INTERFACES: Final = {"tunnels": "a tunnel", "bdis": "a bridge domain", "nves": "VXLAN"}
_SERVER_KINDS: Final[dict[str, tuple[Literal["RADIUS", "TACACS+"], str, int]]] = {
    "radius": ("RADIUS", "authentication_port", 1645),
    "tacacs": ("TACACS+", "port", 49),
}
"""For each section of `aaa`: the protocol, the key of a server's port, and the port that IOS takes without that key."""


def read_forwarding(configuration: JsonObject, interfaces: Sequence[Interface]) -> Forwarding:
    """Return what the model of routes needs of a device. `interfaces` are those with an address."""
    data = {item.name: _follow_pointer(configuration, item.pointer) for item in interfaces}
    routes = (*_list_static_routes(configuration), *_list_leased_routes(interfaces))
    features = {name: _read_features(item) for name, item in data.items()}
    other_links = _name_other_links(configuration)
    return Forwarding(
        static_routes=routes,
        processes=tuple(ProcessReader(interfaces, data, routes, other_links).list_processes(configuration)),
        bgp=tuple(BgpReader(configuration).list_processes()),
        other_routes=_name_other_routes(configuration) or other_links,
        features={name: item for name, item in features.items() if item != Features()},
        nat_rules=tuple(list_nat_rules(configuration)),
        pools=tuple(_list_pools(configuration)),
        server_groups=tuple(_list_server_groups(configuration)),
    )


def _follow_pointer(configuration: JsonObject, pointer: str) -> JsonObject:
    """Return the data of an interface, whose pointer is `/interfaces` and then pairs of a key and a position."""
    item = get_object(configuration, "interfaces")
    steps = pointer.split("/")[2:]
    for key, position in zip(steps[::2], steps[1::2], strict=True):
        item = get_objects(item, key)[int(position)]
    return item


def _list_static_routes(configuration: JsonObject) -> Iterator[StaticRoute]:
    for position, item in enumerate(get_objects(configuration, "routing", "static_routes")):
        prefix = read_prefix(item.get("prefix"), item.get("mask"))
        pointer = f"/routing/static_routes/{position}"
        vrf = str(item.get("vrf", ""))
        if item.get("dhcp") is True:
            distance = read_number(item.get("dhcp_distance"), 1)
            yield StaticRoute(
                prefix, pointer, vrf, distance=distance, uncomputed="a next hop from DHCP", is_leased=True
            )
        for index, hop in enumerate(get_objects(item, "next_hops")):
            if hop.get("multicast") is not True:
                yield _read_next_hop(hop, prefix, f"{pointer}/next_hops/{index}", vrf)


def _read_next_hop(hop: JsonObject, prefix: Prefix, pointer: str, vrf: str) -> StaticRoute:
    # `ip` may also hold an interface, such as Null0.
    written = get_str(hop, "ip")
    next_hop = parse_address(written or get_str(hop, "via"))
    interface = read_interface_name(hop, "interface")
    if written:
        interface = "" if next_hop else written

    uncomputed = ""
    if hop.get("dhcp") is True:
        uncomputed = "a next hop from DHCP"
    elif hop.get("global") is True or hop.get("track_global") is True:
        uncomputed = "a route into the global table"
    return StaticRoute(
        prefix=prefix,
        pointer=pointer,
        vrf=vrf,
        next_hop=next_hop,
        interface=NULL_INTERFACE if interface.casefold() == NULL_INTERFACE.casefold() else interface,
        distance=read_number(hop.get("distance"), 1),
        is_permanent=hop.get("permanent") is True,
        is_tracked="track_id" in hop,
        uncomputed=uncomputed,
        is_leased=hop.get("dhcp") is True,
    )


def _list_leased_routes(interfaces: Sequence[Interface]) -> Iterator[StaticRoute]:
    for item in interfaces:
        if item.is_leased and not item.is_shut:
            uncomputed = "an address from DHCP"
            yield StaticRoute(
                DEFAULT_ROUTE, item.pointer, item.vrf, distance=_LEASED_DISTANCE, uncomputed=uncomputed, is_leased=True
            )


def _name_other_routes(configuration: JsonObject) -> str:
    routing = get_object(configuration, "routing")
    if routing.get("isis_processes"):
        return "IS-IS"
    if any(get_object(routing, "bgp", "address_family", family) for family in _VPN_FAMILIES):
        return "VPN routes"
    if any("address_family_ipv4" in item for item in get_objects(routing, "ospfv3_processes")):
        return "OSPFv3"
    vrfs = [*get_objects(configuration, "vrfs"), *get_objects(configuration, "ip_vrfs")]
    imports = routing.get("bgp") and any(
        "import" in key for vrf in vrfs for key in (*vrf, *get_object(vrf, "address_family_ipv4"))
    )
    if imports or any(get_list(vrf, "address_family_ipv4", "route_replicate") for vrf in vrfs):
        return "routes from another VRF"
    return ""


def _name_other_links(configuration: JsonObject) -> str:
    """Name a kind of interface that may carry routes, and that the summary lacks."""
    interfaces = get_object(configuration, "interfaces")
    for key, name in _OTHER_INTERFACES.items():
        if interfaces.get(key):
            return name
    for key in ("ethernets", "port_channels", "vlans"):
        if any("unnumbered_interface_type" in get_object(item, "ipv4") for item in get_objects(interfaces, key)):
            return "an unnumbered interface"
    return ""


def _read_features(item: JsonObject) -> Features:
    ipv4 = get_object(item, "ipv4")
    hellos: Literal["", "HSRP", "HSRPv2", "VRRP"] = ""
    if get_list(item, "hsrp", "groups"):
        hellos = "HSRPv2" if read_number(get_object(item, "hsrp").get("version")) == 2 else "HSRP"
    elif get_list(item, "vrrp_v2") or get_list(item, "vrrp_v3"):
        hellos = "VRRP"
    groups = (*get_objects(item, "hsrp", "groups"), *get_objects(item, "vrrp_v2"), *get_objects(item, "vrrp_v3"))
    priorities = (read_number(group.get("priority"), DEFAULT_PRIORITY) for group in groups)
    return Features(
        translates=ipv4.get("nat_outside") is True,
        is_nat_inside=ipv4.get("nat_inside") is True,
        has_policy="policy_route_map" in ipv4,
        has_zone="zone_member_security" in item,
        relays_elsewhere=any(
            entry.get("global") or entry.get("vrf") for entry in get_objects(ipv4, "helper_addresses")
        ),
        hellos=hellos,
        priority=max(priorities, default=DEFAULT_PRIORITY),
        is_tracking=any(group.get("tracks") for group in groups),
    )


def _list_pools(configuration: JsonObject) -> Iterator[Pool]:
    for position, item in enumerate(get_objects(configuration, "dhcp_pools")):
        if subnet := read_pool_subnet(item):
            servers = (parse_address(str(server)) for server in get_list(item, "dns_servers"))
            yield Pool(subnet, f"/dhcp_pools/{position}", tuple(filter(None, servers)))


def read_pool_subnet(pool: JsonObject) -> Prefix | None:
    """Return the subnet of a DHCP pool; None if it has none, as that for one host."""
    if not (address := parse_address(get_str(pool, "network_number"))):
        return None
    mask = get_str(pool, "network_mask")
    length = read_number(mask.removeprefix("/")) or parse_address(mask).bit_count() or find_classful_length(address)
    return build_prefix(address, min(length, 32))


def _list_server_groups(configuration: JsonObject) -> Iterator[ServerGroup]:
    """Yield the groups that a method list of authentication or authorization names. Accounting stops no login."""
    aaa = get_object(configuration, "aaa")
    if aaa.get("new_model") is not True:
        return
    methods = {*_list_words(aaa.get("authentication")), *_list_words(aaa.get("authorization"))}
    system = get_object(configuration, "system")

    for kind, (protocol, port_key, default_port) in _SERVER_KINDS.items():
        servers = {
            str(item.get("name")): (parse_address(get_str(item, "ip")), read_number(item.get(port_key), default_port))
            for item in get_objects(aaa, kind, "servers")
        }
        source = read_interface_name(system, f"ip_{kind}_source_interface")
        if servers and not methods.isdisjoint((kind, f"{kind}+")):
            yield ServerGroup(protocol, kind, f"/aaa/{kind}/servers", tuple(servers.values()), source_interface=source)

        for position, item in enumerate(get_objects(aaa, f"{kind}_groups")):
            own = tuple(servers[str(name)] for name in get_list(item, "server_names") if str(name) in servers)
            if own and (name := str(item.get("name"))) in methods:
                own_source = read_interface_name(item, "source_interface") or source
                yield ServerGroup(
                    protocol, name, f"/aaa/{kind}_groups/{position}", own, get_str(item, "vrf"), own_source
                )


def _list_words(value: JsonValue) -> Iterator[str]:
    """Yield the values at any depth of some method lists, apart from the names of those lists."""
    if isinstance(value, Mapping):
        for key, child in value.items():
            if key not in ("name", "list_name"):
                yield from _list_words(child)
    elif isinstance(value, list | tuple):
        for child in value:
            yield from _list_words(child)
    else:
        yield str(value)
