"""Asks the routing tables of an IOS-XE device for single prefixes, in `ietf-routing` of 2015-05-25. No I/O.

The list of routes has the prefix as its only key, so a route shows one next hop.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.operational.health import RouteQuery, normalize_address
from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, walk_entries
from gitops_ctl.devices.model.routes import ObservedRoute

ROUTING: Final = "urn:ietf:params:xml:ns:yang:ietf-routing"
_GLOBAL: Final = "default"
_PROTOCOLS: Final = {"ospfv2": "OSPF", "ospf": "OSPF", "eigrp": "EIGRP", "bgp": "BGP"}
_DISCARDS: Final = ("blackhole", "unreachable", "prohibit")
_MAX_DISTANCE: Final = 255


def build_route_filter(routes: Sequence[RouteQuery]) -> etree._Element:
    """Return the filter for these routes. It names each by its key, because a table may have all routes of BGP."""

    def add(parent: etree._Element, name: str) -> etree._Element:
        return etree.SubElement(parent, f"{{{ROUTING}}}{name}")

    root = etree.fromstring(f'<routing-state xmlns="{ROUTING}"/>')
    for vrf in sorted({route.vrf for route in routes}):
        instance = add(root, "routing-instance")
        add(instance, "name").text = vrf or _GLOBAL
        rib = add(add(instance, "ribs"), "rib")
        add(rib, "name")
        listed = add(rib, "routes")
        for prefix in sorted({route.prefix for route in routes if route.vrf == vrf}):
            add(add(listed, "route"), "destination-prefix").text = prefix
    return root


def list_tables(trees: XmlTrees) -> Iterator[tuple[str, etree._Element]]:
    """Yield each routing table in a reply, with its VRF."""
    container = next((tree for tree in trees if tree.tag == f"{{{ROUTING}}}routing-state"), None)
    for instance in walk_entries(container, "routing-instance"):
        name = get_leaf(instance, "name")
        yield from (("" if name == _GLOBAL else name, rib) for rib in walk_entries(instance, "ribs/rib"))


def parse_routes(trees: XmlTrees) -> Iterator[ObservedRoute]:
    """Yield the routes in a reply."""
    for vrf, rib in list_tables(trees):
        for entry in walk_entries(rib, "routes/route"):
            source = get_leaf(entry, "source-protocol").rpartition(":")[2]
            distance = get_leaf(entry, "route-preference")
            is_null = get_leaf(entry, "next-hop/outgoing-interface") == "Null0"
            yield ObservedRoute(
                vrf=vrf,
                prefix=normalize_address(get_leaf(entry, "destination-prefix")),
                protocol=_PROTOCOLS.get(source, source),
                next_hop=get_leaf(entry, "next-hop/next-hop-address"),
                distance=min(int(distance), _MAX_DISTANCE) if distance.isdecimal() else 0,
                is_discard=is_null or get_leaf(entry, "next-hop/special-next-hop") in _DISCARDS,
            )
