"""The neighbors, interfaces and routes of an IOS-XR router, from its native operational models. No I/O.

The filters name single leaves, because the same containers hold the BGP table and the link-state databases.
"""

import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Final, TypeAlias

from lxml import etree

from gitops_ctl.devices.access.operational.discovery import (
    build_health_entries,
    classify_cdp,
    classify_lldp_letters,
    join_protocols,
    select_port_name,
)
from gitops_ctl.devices.access.operational.health import (
    ERROR_DISABLED,
    SHUT,
    SHUT_BY_NEIGHBOR,
    STANDBY,
    HealthEntry,
    RouteQuery,
    mark_linked_ports,
    normalize_address,
)
from gitops_ctl.devices.access.operational.leaves import GapReader, XmlTrees, get_leaf, walk_entries
from gitops_ctl.devices.access.operational.model import DeviceReading, ObservedNeighbor
from gitops_ctl.devices.drivers.iosxr.operational.filters import MODELS, add_path, build_filter
from gitops_ctl.devices.model.interfaces import is_physical_port
from gitops_ctl.devices.model.neighbors import (
    select_addresses,
)

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

Root: TypeAlias = tuple[str, str]
"""A model and its top-level container."""

INTERFACES: Final = ("pfi-im-cmd-oper", "interfaces")
LLDP: Final = ("ethernet-lldp-oper", "lldp")
BGP: Final = ("ipv4-bgp-oper", "bgp")
CDP: Final = ("cdp-oper", "cdp")
_OSPF: Final = ("ipv4-ospf-oper", "ospf")
_ISIS: Final = ("clns-isis-oper", "isis")
_BFD: Final = ("ip-bfd-oper", "bfd")
_RIBS: Final = {"IPv4": ("ip-rib-ipv4-oper", "rib"), "IPv6": ("ip-rib-ipv6-oper", "ipv6-rib")}
_TABLES: Final = ("default-vrf", "vrfs/vrf")
_MEMBERS: Final = "interface-type-information/bundle-information/member"
_LLDP_NEIGHBORS: Final = "nodes/node/neighbors/details/detail/lldp-neighbor"
_CDP_NEIGHBORS: Final = "nodes/node/neighbors/details/detail/cdp-neighbor"
"""As in https://github.com/CiscoDevNet/ydk-go, package `cisco_ios_xr/cdp_oper`."""
_ISIS_ADDRESS: Final = "neighbor-per-address-family-data/ipv4/interface-address/entry"
_NOTIFICATION: Final = tuple(f"received-notification-info/notification-error-{leaf}" for leaf in ("code", "subcode"))
FILTERS: Final[dict[Root, tuple[str, ...]]] = {
    INTERFACES: (
        "interface-xr/interface: interface-name state line-state ip-information/ip-address",
        f"interface-xr/interface/{_MEMBERS}: interface-name member-mux-data/member-state",
    ),
    BGP: (
        "instances/instance: instance-name instance-active/vrfs/vrf/vrf-name",
        *(
            f"instances/instance/instance-active/{table}/neighbors/neighbor: neighbor-address connection-state hold-time "
            f"reset-reason {' '.join(_NOTIFICATION)} "
            "af-data/af-name af-data/prefixes-accepted af-data/prefixes-advertised af-data/prefixes-withdrawn"
            for table in _TABLES
        ),
    ),
    _OSPF: (
        "processes/process: process-name vrfs/vrf/vrf-name",
        *(
            f"processes/process/{table}/{leaves}"
            for table in _TABLES
            for leaves in (
                "interface-information/interfaces/interface: interface-name dead-interval",
                "adjacency-information/neighbors/neighbor: interface-name neighbor-address neighbor-id neighbor-state",
            )
        ),
    ),
    _ISIS: (
        "instances/instance: instance-name",
        "instances/instance/neighbors/neighbor: system-id interface-name neighbor-state neighbor-circuit-type "
        f"neighbor-holdtime {_ISIS_ADDRESS}",
    ),
    _BFD: ("session-briefs/session-brief: interface-name destination-address state",),
    LLDP: (
        f"{_LLDP_NEIGHBORS}: receiving-interface-name device-id chassis-id port-id-detail enabled-capabilities "
        "detail/system-name detail/system-description detail/network-addresses",
    ),
}
UP: Final = "im-state-up"
_DOWN_STATES: Final = {"im-state-admin-down": SHUT, "im-state-err-disable": ERROR_DISABLED}
_GLOBAL: Final = "default"
_FAMILIES: Final = {
    **{name: f"{name}-unicast" for name in ("ipv4", "ipv6", "vpnv4", "vpnv6", "ipv4-labeled", "ipv6-labeled")},
    "l2vpn-vpls": "l2vpn-vpls-vpws",
    "rt-constraint": "ipv4-rt-filter",
    "ls-ls": "link-state-link-state",
}
"""As the configuration names them."""
_STATES: Final = {"estab": "established", "2way": "two-way", "ex-change": "exchange", "load-ing": "loading"}
_ADMINISTRATIVE_SHUTDOWN: Final = ["not-received", "6", "2"]
"""The session was reset by a received notification, with the code and the subcode of RFC 4486."""
_ISIS_LEVELS: Final = {
    "isis-levels-1": ("level-1",),
    "isis-levels-2": ("level-2",),
    "isis-levels-12": ("level-1", "level-2"),
}
_OSPF_UP: Final = ("Full", "Two-way")
"""Two routers on a segment of which neither is the designated router stay in two-way (RFC 2328, 10.4)."""
_LACP_HOLD_S: Final = 90
_SUBSCRIBER: Final = re.compile(r"\.(?:pppoe|ip)\d+$")


def build_filters(routes: Sequence[RouteQuery]) -> list[etree._Element]:
    """Return the NETCONF filters for the interfaces, the neighbors of all protocols but CDP, and these routes."""
    filters = [build_filter(*root, paths) for root, paths in FILTERS.items()]
    for family, root in _RIBS.items():
        wanted = sorted({route for route in routes if (":" in route.prefix) == (family == "IPv6")})
        filters += [_build_route_filter(build_filter(*root, ()), family, wanted)] if wanted else []
    return filters


def build_cdp_filters(session: NetconfSession) -> list[etree._Element]:
    """Return the NETCONF filter for the CDP neighbors, or an empty list if the router lacks that optional package.

    It would refuse the whole request otherwise.
    """
    leaves = "receiving-interface-name device-id port-id capabilities platform detail/network-addresses"
    return [build_filter(*CDP, [f"{_CDP_NEIGHBORS}: {leaves}"])] if session.offers(MODELS + CDP[0]) else []


def _build_route_filter(rib: etree._Element, family: str, routes: Sequence[RouteQuery]) -> etree._Element:
    for vrf in dict.fromkeys(route.vrf for route in routes):
        table = rib
        for path, key, value in (
            ("vrfs/vrf", "vrf-name", vrf or _GLOBAL),
            ("afs/af", "af-name", family),
            ("safs/saf", "saf-name", "Unicast"),
            ("ip-rib-route-table-names/ip-rib-route-table-name", "route-table-name", _GLOBAL),
        ):
            table = add_path(table, path, is_new=True)
            add_path(table, key).text = value
        for address, _, length in (route.prefix.partition("/") for route in routes if route.vrf == vrf):
            entry = add_path(table, "routes/route", is_new=True)
            add_path(entry, "address").text = address
            add_path(entry, "prefix-length").text = length
    return rib


def parse_health(trees: XmlTrees) -> DeviceReading[list[HealthEntry]]:
    """Parse a NETCONF reply into health entries for neighbors, interfaces and routes.

    A reply without interfaces is reported as incomplete, because every router has some.
    """
    reader = GapReader()
    interfaces = list(_parse_interfaces(reader, trees))
    if not interfaces:
        reader.add_gap("the device reports no interfaces")
    addresses = {entry.name: entry.local_address for entry in interfaces if entry.type == "Interface"}
    neighbors = [
        entry._replace(local_address=addresses.get(entry.interface, ""))
        for parse in (_parse_bgp, _parse_ospf, _parse_isis, _parse_bfd, _parse_discovered)
        for entry in parse(reader, trees)
    ]
    return DeviceReading([*mark_linked_ports([*neighbors, *interfaces]), *_parse_routes(trees)], tuple(reader.gaps))


def find_entries(trees: XmlTrees, root: Root, path: str) -> Iterator[etree._Element]:
    """Yield the entries at a path below the top-level container of a model."""
    for tree in trees:
        if tree.tag == f"{{{MODELS}{root[0]}}}{root[1]}":
            yield from walk_entries(tree, path)


def list_tables(parent: etree._Element) -> Iterator[tuple[str, etree._Element]]:
    """Yield the name and element of each VRF of a routing process, starting with the global table, named ""."""
    yield from (("", table) for table in walk_entries(parent, _TABLES[0]))
    named = ((get_leaf(table, "vrf-name"), table) for table in walk_entries(parent, _TABLES[1]))
    yield from ((name, table) for name, table in named if name != _GLOBAL)


def _read_state(reader: GapReader, entry: etree._Element, leaf: str, subject: str, prefix: str) -> str:
    state = reader.read_str(entry, leaf, subject=subject).removeprefix(prefix).removesuffix("-state")
    return _STATES.get(state, state).capitalize()


def _parse_interfaces(reader: GapReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for entry in find_entries(trees, INTERFACES, "interface-xr/interface"):
        name = reader.read_str(entry, "interface-name", subject="an interface")
        is_up = reader.read_str(entry, "line-state", subject=name) == UP
        state = "up" if is_up else _DOWN_STATES.get(get_leaf(entry, "state"), "down")
        address = get_leaf(entry, "ip-information/ip-address")
        is_edge = is_physical_port(name) or _SUBSCRIBER.search(name) is not None
        yield HealthEntry(
            "Interface", name, state, is_up, name, local_address=address, is_edge=is_edge, reports_errors=True
        )
        for member in walk_entries(entry, _MEMBERS):
            port = reader.read_str(member, "interface-name", subject=f"a member of {name}")
            state = reader.read_str(member, "member-mux-data/member-state", subject=port).removeprefix("bmd-mbr-state-")
            state = STANDBY if state == "hot-standby" else state
            yield HealthEntry("LACP", name, state, state == "active", port, hold_s=_LACP_HOLD_S)


def _parse_bgp(reader: GapReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for instance in find_entries(trees, BGP, "instances/instance/instance-active"):
        for vrf, table in list_tables(instance):
            for entry in walk_entries(table, "neighbors/neighbor"):
                yield from (session._replace(vrf=vrf) for session in _parse_bgp_families(reader, entry))


def _parse_bgp_families(reader: GapReader, entry: etree._Element) -> Iterator[HealthEntry]:
    name = normalize_address(reader.read_str(entry, "neighbor-address", subject="a BGP neighbor"))
    subject = f"BGP neighbor {name}"
    state = _read_state(reader, entry, "connection-state", subject, "bgp-st-")
    last_reset = [get_leaf(entry, path) for path in ("reset-reason", *_NOTIFICATION)]
    if state != "Established" and last_reset == _ADMINISTRATIVE_SHUTDOWN:
        state = SHUT_BY_NEIGHBOR
    hold_s = reader.read_int(entry, "hold-time", subject=subject, required=False) or 0
    session = HealthEntry("BGP", name, state, state == "Established", address=name, hold_s=hold_s)
    families = [data for data in walk_entries(entry, "af-data") if get_leaf(data, "af-name")]
    if not families:
        yield session
    for data in families:
        family = get_leaf(data, "af-name")
        received, advertised, withdrawn = (
            reader.read_int(data, f"prefixes-{leaf}", subject=subject, required=False)
            for leaf in ("accepted", "advertised", "withdrawn")
        )
        # The last two count since the session came up, and an update of a prefix counts again. So this is an estimate,
        # which `network.read_network` replaces.
        sent = None if advertised is None else max(advertised - (withdrawn or 0), 0)
        yield session._replace(family=_FAMILIES.get(family, family), received=received, sent=sent)


def _parse_ospf(reader: GapReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for process in find_entries(trees, _OSPF, "processes/process"):
        for vrf, table in list_tables(process):
            holds_s = {
                get_leaf(link, "interface-name"): reader.read_int(link, "dead-interval", subject="OSPF", required=False)
                for link in walk_entries(table, "interface-information/interfaces/interface")
            }
            for entry in walk_entries(table, "adjacency-information/neighbors/neighbor"):
                name = reader.read_str(entry, "neighbor-id", subject="an OSPF neighbor")
                state = _read_state(reader, entry, "neighbor-state", f"OSPF neighbor {name}", "mgmt-nbr-")
                interface = get_leaf(entry, "interface-name")
                yield HealthEntry("OSPF", name, state, state in _OSPF_UP, interface, vrf)._replace(
                    process=get_leaf(process, "process-name"),
                    address=get_leaf(entry, "neighbor-address"),
                    hold_s=holds_s.get(interface) or 0,
                )


def _parse_isis(reader: GapReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for instance in find_entries(trees, _ISIS, "instances/instance"):
        for entry in walk_entries(instance, "neighbors/neighbor"):
            name = reader.read_str(entry, "system-id", subject="an IS-IS neighbor").lower()
            subject = f"IS-IS neighbor {name}"
            state = _read_state(reader, entry, "neighbor-state", subject, "isis-adj-")
            left_s = reader.read_int(entry, "neighbor-holdtime", subject=subject, required=False) or 0
            adjacency = HealthEntry("ISIS", name, state, state == "Up", get_leaf(entry, "interface-name"))._replace(
                process=get_leaf(instance, "instance-name"),
                address=get_leaf(entry, _ISIS_ADDRESS),
                # The router reports what is left, and a hello renews it each third of the time.
                hold_s=(left_s + 1) * 3 // 2,
            )
            levels = _ISIS_LEVELS.get(get_leaf(entry, "neighbor-circuit-type"), ("",))
            yield from (adjacency._replace(family=level) for level in levels)


def _parse_bfd(reader: GapReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for entry in find_entries(trees, _BFD, "session-briefs/session-brief"):
        interface = get_leaf(entry, "interface-name")
        address = normalize_address(get_leaf(entry, "destination-address"))
        state = _read_state(reader, entry, "state", f"BFD neighbor {address}", "bfd-mgmt-session-state-")
        yield HealthEntry("BFD", address or interface, state, state == "Up", interface, address=address)


def _parse_discovered(reader: GapReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    yield from build_health_entries(parse_neighbors(reader, trees))


def parse_neighbors(reader: GapReader, trees: XmlTrees) -> tuple[ObservedNeighbor, ...]:
    """Parse the CDP and LLDP neighbors."""
    return join_protocols(_parse_cdp(reader, trees), _parse_lldp(reader, trees))


def _parse_lldp(reader: GapReader, trees: XmlTrees) -> Iterator[ObservedNeighbor]:
    """Yield the LLDP neighbors. One on a bundle is listed for the member, and again for the bundle."""
    for entry in find_entries(trees, LLDP, _LLDP_NEIGHBORS):
        name = get_leaf(entry, "detail/system-name") or get_leaf(entry, "device-id") or get_leaf(entry, "chassis-id")
        interface = reader.read_str(entry, "receiving-interface-name", subject=f"LLDP neighbor {name}")
        port = get_leaf(entry, "port-id-detail")
        description = get_leaf(entry, "detail/system-description")
        role = classify_lldp_letters(get_leaf(entry, "enabled-capabilities"), description, port)
        yield ObservedNeighbor(
            "lldp",
            name,
            interface,
            role=role,
            addresses=_read_addresses(entry),
            remote_interface=select_port_name(port),
        )


def _parse_cdp(reader: GapReader, trees: XmlTrees) -> Iterator[ObservedNeighbor]:
    for entry in find_entries(trees, CDP, _CDP_NEIGHBORS):
        name = get_leaf(entry, "device-id")
        interface = reader.read_str(entry, "receiving-interface-name", subject=f"CDP neighbor {name}")
        role = classify_cdp(get_leaf(entry, "capabilities"), get_leaf(entry, "platform"))
        port = get_leaf(entry, "port-id")
        yield ObservedNeighbor(
            "cdp", name, interface, role=role, addresses=_read_addresses(entry), remote_interface=port
        )


def _read_addresses(neighbor: etree._Element) -> tuple[str, ...]:
    entries = walk_entries(neighbor, "detail/network-addresses/*/address")
    return select_addresses(get_leaf(entry, "ipv4-address") or get_leaf(entry, "ipv6-address") for entry in entries)


def _parse_routes(trees: XmlTrees) -> Iterator[HealthEntry]:
    path = "afs/af/safs/saf/ip-rib-route-table-names/ip-rib-route-table-name/routes/route"
    for table in (table for root in _RIBS.values() for table in find_entries(trees, root, "vrfs/vrf")):
        vrf = get_leaf(table, "vrf-name")
        for entry in walk_entries(table, path):
            prefix = normalize_address(f"{get_leaf(entry, 'address')}/{get_leaf(entry, 'prefix-length')}")
            yield HealthEntry("Route", prefix, "present", True, vrf="" if vrf == _GLOBAL else vrf)
