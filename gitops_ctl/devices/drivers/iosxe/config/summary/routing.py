"""Reads how a device leaves its own subnets, and the router IDs and BGP neighbors that must fit other devices."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.switch import BgpNeighbor, Routing, Setting
from gitops_ctl.devices.drivers.iosxe.config.summary.values import select_ips

_PROTOCOLS: Final = ("bgp", "eigrp_processes", "isis_processes", "ospf_processes", "ospfv3_processes")


def read_routing(configuration: JsonObject) -> Routing:
    """Return the routing settings of one device. The next hops in a VRF are left out."""
    system = get_object(configuration, "system")
    routing = get_object(configuration, "routing")
    bgp = get_object(routing, "bgp")

    # Two devices may share a router ID in different VRFs. Of several OSPF processes in one VRF, only the last is kept.
    router_ids = {"BGP": Setting(get_str(bgp, "router_id"), "/routing/bgp/router_id")}
    for position, process in enumerate(get_objects(routing, "ospf_processes")):
        name = f"OSPF in VRF {vrf}" if (vrf := get_str(process, "vrf")) else "OSPF"
        router_ids[name] = Setting(get_str(process, "router_id"), f"/routing/ospf_processes/{position}/router_id")

    # `ip route 0.0.0.0 0.0.0.0 Gi0/0` has no address of a next hop. It gives an empty hop, so that it still counts as a
    # route. `via` is the next hop of a route that also names an interface.
    routes = [route for route in get_objects(routing, "static_routes") if not route.get("vrf")]
    hops = [hop.get("ip") or hop.get("via") for route in routes for hop in get_objects(route, "next_hops") or [EMPTY]]
    is_enabled = system.get("ip_routing")
    return Routing(
        # Data without `ip_routing` does not say that routing is off.
        is_enabled=is_enabled if isinstance(is_enabled, bool) else None,
        default_gateway=next(iter(select_ips([system.get("ip_default_gateway")])), ""),
        next_hops=select_ips(hops),
        # A management address in a VRF, such as Mgmt-vrf, is reached from afar only if that VRF has a route.
        routed_vrfs=tuple(
            sorted({str(item["vrf"]) for item in get_objects(routing, "static_routes") if item.get("vrf")})
        ),
        # Where such a route or a routing protocol leads cannot be told from this device's addresses. A protocol
        # counts in any VRF, since a doubt is better than a false outage.
        has_other_routes=not all(hops) or any(map(routing.get, _PROTOCOLS)),
        router_ids={name: setting for name, setting in router_ids.items() if setting.value},
        as_number=format_as(bgp.get("as_number")),
        neighbors=tuple(_list_neighbors(bgp)),
    )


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
                remote_as = Setting(format_as(source["remote_as"]), f"{where}/remote_as")
                yield BgpNeighbor(
                    get_str(item, "ip"), get_str(table, "vrf"), remote_as, format_as(item.get("local_as"))
                )


def format_as(value: JsonValue) -> str:
    """Return an AS number as a plain decimal, converting the dotted form of RFC 5396."""
    high, _, low = str(value or "").rpartition(".")
    return str(int(high) * 2**16 + int(low)) if high.isdecimal() and low.isdecimal() else str(value or "")
