"""Reads for a sample the routing neighbors of an IOS-XE device, and its routes to some needs."""

from collections.abc import Sequence
from typing import Final

from lxml import etree

from gitops_ctl.devices.access.netconf.client import NetconfSession
from gitops_ctl.devices.access.operational.leaves import XmlTrees
from gitops_ctl.devices.access.operational.need_routes import list_queries
from gitops_ctl.devices.drivers.iosxe.config.facts import NATIVE_TAG
from gitops_ctl.devices.drivers.iosxe.operational.health import build_neighbor_filters, parse_health
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS
from gitops_ctl.devices.drivers.iosxe.operational.route_table import build_route_filter, list_tables, parse_routes
from gitops_ctl.devices.drivers.xml_intent import find_nodes, get_value
from gitops_ctl.devices.model.routes import (
    ALL_VRFS,
    ObservedRouting,
    RouteNeed,
    RoutingNeighbor,
    RoutingScope,
    select_ipv4,
)

_PROTOCOLS: Final = ("router router-ospf", "router router-eigrp", "router bgp")
_NEEDS_FILTER: Final = (
    "<interface/>"
    f'<ip><dhcp><pool xmlns="{MODELS}dhcp"><id/><dns-server/></pool></dhcp></ip>'
    f'<radius><server xmlns="{MODELS}aaa"><id/><address/></server></radius>'
    f'<tacacs><server xmlns="{MODELS}aaa"><name/><address/></server></tacacs>'
)
"""It leaves out the keys of the servers."""
_SERVERS: Final = (
    "interface * ip helper-address address",
    "ip dhcp pool dns-server dns-server-list",
    "radius server address ipv4",
    "tacacs server address ipv4",
)
_MANAGEMENT_VRFS: Final = ("Mgmt-vrf", "Mgmt-intf")
_PROCESS_LISTS: Final = {"OSPF": "ospfv2-instance", "EIGRP": "eigrp-instance"}


async def read_routing_scope(session: NetconfSession) -> RoutingScope:
    """Read the VRFs of a device and the servers that it names; none unless it runs OSPF, EIGRP or BGP."""
    if not any(find_nodes(native, *_PROTOCOLS) for native in await _read_native(session, "<router/>")):
        return RoutingScope()

    natives = await _read_native(session, _NEEDS_FILTER)
    ports = (port for native in natives for port in find_nodes(native, "interface *"))
    vrfs = {"", *(get_value(port, "vrf forwarding", "ip vrf forwarding word") for port in ports)}
    servers = ((leaf.text or "").strip() for native in natives for leaf in find_nodes(native, *_SERVERS))
    return RoutingScope(frozenset(vrfs.difference(_MANAGEMENT_VRFS)), frozenset(select_ipv4(servers)))


async def _read_native(session: NetconfSession, sections: str) -> XmlTrees:
    subtree = etree.fromstring(f'<native xmlns="{etree.QName(NATIVE_TAG).namespace}">{sections}</native>')
    return (await session.get_config("running", subtree)).data


async def read_routing(session: NetconfSession, needs: Sequence[RouteNeed]) -> ObservedRouting:
    """Read the neighbors in OSPF and EIGRP, and the routes to some needs, in one request. Raises if it is refused."""
    queries = sorted(list_queries(needs))
    return parse_routing((await session.get(*build_neighbor_filters(), build_route_filter(queries))).data, needs)


def parse_routing(trees: XmlTrees, needs: Sequence[RouteNeed]) -> ObservedRouting:
    """Parse the reply of `read_routing`. A protocol or a table that it lacks counts as not read, and not as empty."""
    entries = [entry for entry in parse_health(trees).value if entry.type in _PROCESS_LISTS]
    reported = {name for name, tag in _PROCESS_LISTS.items() for tree in trees if tree.find(f"{{*}}{tag}") is not None}
    reported -= {entry.type for entry in entries if not entry.address}
    neighbors = {RoutingNeighbor(entry.type, entry.address) for entry in entries if ":" not in entry.address}
    tables = {vrf for vrf, _ in list_tables(trees)}
    return ObservedRouting(
        routes=tuple(sorted(parse_routes(trees))),
        neighbors=tuple(sorted(neighbors)),
        listed=frozenset((protocol, ALL_VRFS) for protocol in reported),
        needs=frozenset(need for need in needs if need.vrf in tables),
    )
