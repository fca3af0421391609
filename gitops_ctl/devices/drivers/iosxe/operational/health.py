"""Reads the neighbors, interfaces and routes of an IOS-XE device in one request.

The filters name single leaves, because the same containers hold the BGP table and the OSPF database. A device omits the
container of a protocol that it does not run. Since 17.12 its hello does not list these models.
"""

from collections.abc import Collection, Iterator, Sequence
from ipaddress import IPv4Address
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.api.cisco.network_checks import EntryType
from gitops_ctl.devices.access.netconf.reply import NetconfRefused, UnusableResponse
from gitops_ctl.devices.access.operational.discovery import (
    build_health_entries,
)
from gitops_ctl.devices.access.operational.gateway_groups import GATEWAY_TYPES
from gitops_ctl.devices.access.operational.health import (
    DISCARDED,
    ERROR_DISABLED,
    NOT_REPORTED,
    SHUT,
    STANDBY,
    HealthEntry,
    RouteQuery,
    mark_linked_ports,
    normalize_address,
)
from gitops_ctl.devices.access.operational.intent import HealthReading
from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, walk_entries
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.access.suppression import log_device_event
from gitops_ctl.devices.drivers.iosxe.operational.eigrp import EIGRP_FILTER, parse_eigrp
from gitops_ctl.devices.drivers.iosxe.operational.gateway_groups import (
    GATEWAY_FILTERS,
    add_group_settings,
    parse_hsrp,
    parse_vrrp,
)
from gitops_ctl.devices.drivers.iosxe.operational.intent import NativeIntent, build_intent_filter, parse_intent
from gitops_ctl.devices.drivers.iosxe.operational.parser import (
    DISCOVERY_FILTERS,
    MODELS,
    NOT_IN_MODEL,
    LeafReader,
    abbreviate_interface,
    parse_neighbors,
)
from gitops_ctl.devices.drivers.iosxe.operational.route_table import build_route_filter, parse_routes
from gitops_ctl.devices.model.interfaces import is_physical_port

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

_GLOBAL: Final = "default"
_FILTERS: Final = {
    "interfaces-oper": "<interfaces{ns}><interface><name/><admin-status/><oper-status/><ipv4/>"
    "<intf-ext-state><error-type/></intf-ext-state></interface></interfaces>",
    "bgp-oper": "<bgp-state-data{ns}><neighbors><neighbor><afi-safi/><vrf-name/><neighbor-id/><session-state/>"
    "<negotiated-keepalive-timers><hold-time/></negotiated-keepalive-timers><prefix-activity><sent><current-prefixes/>"
    "</sent><received><current-prefixes/></received></prefix-activity></neighbor></neighbors></bgp-state-data>",
    "ospf-oper": "<ospf-oper-data{ns}><ospfv2-instance><instance-id/><vrf-name/><ospfv2-area><area-id/>"
    "<ospfv2-interface><name/><dead-interval/><ospfv2-neighbor><nbr-id/><address/><state/></ospfv2-neighbor>"
    "</ospfv2-interface></ospfv2-area></ospfv2-instance>{ospfv3}</ospf-oper-data>",
    "isis-oper": "<isis-oper-data{ns}><isis-instance><tag/><isis-neighbor><system-id/><level/><if-name/><ipv4-address/>"
    "<state/><holdtime/></isis-neighbor></isis-instance></isis-oper-data>",
    "bfd-oper": "<bfd-state{ns}><sessions><session><type/><bfd-nbrs/><bfd-mhop-nbrs/><bfd-mhop-vrf-nbrs/></session>"
    "</sessions></bfd-state>",
    **DISCOVERY_FILTERS,
    # Members are selected whole, because only 17.15 and later have their `state`.
    "lacp-oper": "<lag-oper-data{ns}><lacp-port-channel/></lag-oper-data>",
    "eigrp-oper": EIGRP_FILTER,
    **GATEWAY_FILTERS,
}
_NEWER_MODELS: Final = ("lacp-oper", "ospfv3")
"""A Catalyst 8000V with 17.12 has no model for LACP."""
_CAMPUS_MODELS: Final = ("eigrp-oper", *GATEWAY_FILTERS)
_OMISSIONS: Final = ((), _NEWER_MODELS, _CAMPUS_MODELS, _NEWER_MODELS + _CAMPUS_MODELS)
"""What each attempt to read the state leaves out."""
_PROTOCOL_LISTS: Final[dict[EntryType, tuple[str, ...]]] = {
    "HSRP": ("hsrp-group-info", "standby-list"),
    "VRRP": ("vrrp-oper-state", "vrrp-group", "vrrp-group-v2"),
    "EIGRP": ("eigrp-instance", "classic-mode", "named-mode"),
}
"""The YANG list that has a protocol's state, and those that configure it."""
_OSPFV3: Final = (
    "<ospfv3-router><process-id/><ospfv3-afi><af/><vrf/><ospfv3-area><area-id/><ospfv3-intf><name/><dead-interval/>"
    "<ospfv3-nbr><nbr-id/><address/><nbr-state/></ospfv3-nbr></ospfv3-intf></ospfv3-area></ospfv3-afi></ospfv3-router>"
)
_OSPF_UP: Final = ("full", "two-way")
"""Two routers on a segment of which neither is the designated router stay in two-way (RFC 2328, 10.4)."""
_LACP_HOLD_S: Final = 90
_LACP_STATES: Final = {"bndl": "bundled", "susp": "suspended", "hot-sby": STANDBY, "indiv": "individual"}
_NO_ADDRESS: Final = str(IPv4Address(0))
_NO_PARTNER: Final = "00:00:00:00:00:00"


async def read_health(
    session: NetconfSession, routes: Sequence[RouteQuery] = (), *, with_intent: bool = False
) -> HealthReading:
    """Read the state of the device's neighbors and interfaces, and which of `routes` it has.

    `with_intent` also reads which neighbors and interfaces the configuration asks for. A refused request is repeated
    without the models that a device may lack. A lasting refusal or an unusable reply gives an empty reading with the
    error as its gap. A lost session raises.
    """
    gap = ""
    for without in _OMISSIONS:
        config = [build_intent_filter()] if with_intent else []
        try:
            trees = (await session.get(*build_filters(routes, without=without), *config)).data
        except UnusableResponse as error:
            return HealthReading([], (error.message,))
        except NetconfRefused as error:
            log_device_event("the network's state was refused", device=session.name, cause=error.message)
            gap = error.message
            if without and not any(item.tag in NOT_IN_MODEL for item in error.errors):
                break
        else:
            return _parse_with_intent(trees)
    return HealthReading([], (gap,))


def _parse_with_intent(trees: XmlTrees) -> HealthReading:
    reading = parse_health(trees)
    intent = parse_intent(trees)
    entries = []
    for entry in reading.value:
        if entry.type in GATEWAY_TYPES and isinstance(intent, NativeIntent) and entry.interface in intent.ports:
            entries.append(add_group_settings(entry, intent.ports[entry.interface]))
        else:
            entries.append(entry)
    return HealthReading([*entries, *_list_unreported(trees)], reading.gaps, intent)


def _list_unreported(trees: XmlTrees) -> Iterator[HealthEntry]:
    """Yield an entry for each of HSRP, VRRP and EIGRP that a reply has in the configuration, but not in the state."""

    def has_any(*names: str) -> bool:
        return any(True for tree in trees for _ in tree.iter(*(f"{{*}}{name}" for name in names)))

    for protocol, (state_list, *config_lists) in _PROTOCOL_LISTS.items():
        if has_any(*config_lists) and not has_any(state_list):
            yield HealthEntry(protocol, "", NOT_REPORTED, False)


def build_filters(routes: Sequence[RouteQuery], *, without: Collection[str] = ()) -> list[etree._Element]:
    """Return the filters for the neighbors, the interfaces and these routes. `without` names models, or `ospfv3`."""
    filters = [
        etree.fromstring(text.format(ns=f' xmlns="{MODELS}{model}"', ospfv3="" if "ospfv3" in without else _OSPFV3))
        for model, text in _FILTERS.items()
        if model not in without
    ]
    return [*filters, build_route_filter(routes)] if routes else filters


def build_neighbor_filters() -> list[etree._Element]:
    """Return the filters for only the neighbors in OSPFv2 and EIGRP."""
    return build_filters((), without={*_FILTERS, "ospfv3"} - {"ospf-oper", "eigrp-oper"})


def parse_health(trees: XmlTrees) -> DeviceReading[list[HealthEntry]]:
    """Parse a NETCONF reply into health entries for neighbors, interfaces and routes.

    A reply without interfaces is reported as incomplete, because every device has some.
    """
    reader = LeafReader()
    interfaces = list(_parse_interfaces(reader, trees))
    if not interfaces:
        reader.add_gap("the device reports no interfaces")
    # Some protocols abbreviate the name of an interface.
    by_name = {entry.name: entry for entry in interfaces}
    by_short_name = {abbreviate_interface(entry.name): entry for entry in interfaces}
    entries = []
    routing = (_parse_bgp, _parse_ospfv2, _parse_ospfv3, _parse_isis, parse_eigrp, _parse_bfd)
    for parse in (*routing, parse_hsrp, parse_vrrp, _parse_lacp):
        for entry in parse(reader, trees):
            local = entry.interface and (
                by_name.get(entry.interface) or by_short_name.get(abbreviate_interface(entry.interface))
            )
            entries.append(entry._replace(interface=local.name, local_address=local.local_address) if local else entry)

    # A neighbor without a name is no gap here: any host can send one, and must not keep a device from being checked.
    for entry in build_health_entries(parse_neighbors(LeafReader(), trees, by_name)):
        entries.append(entry._replace(local_address=by_name.get(entry.interface, entry).local_address))
    return DeviceReading([*mark_linked_ports([*entries, *interfaces]), *_parse_routes(trees)], tuple(reader.gaps))


def _get_vrf(entry: etree._Element, leaf: str) -> str:
    name = get_leaf(entry, leaf)
    return "" if name == _GLOBAL else name


def _parse_interfaces(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for entry in walk_entries(reader.find_container(trees, "interfaces-oper", "interfaces"), "interface"):
        name = reader.read_str(entry, "name", subject="an interface")
        is_up = reader.read_str(entry, "oper-status", subject=name) == "if-oper-state-ready"
        state = "up" if is_up else SHUT if get_leaf(entry, "admin-status") == "if-state-down" else "down"
        error = get_leaf(entry, "intf-ext-state/error-type")
        state = ERROR_DISABLED if error == "port-error-disable" and not is_up else state
        # Each dial-in session has a Virtual-Access interface.
        is_port = is_physical_port(name) or name.startswith("Virtual-Access")
        address = "" if (ipv4 := get_leaf(entry, "ipv4")) == _NO_ADDRESS else ipv4
        yield HealthEntry(
            "Interface", name, state, is_up, name, local_address=address, is_edge=is_port, reports_errors=bool(error)
        )


def _parse_bgp(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for entry in walk_entries(reader.find_container(trees, "bgp-oper", "bgp-state-data"), "neighbors/neighbor"):
        name = normalize_address(reader.read_str(entry, "neighbor-id", subject="a BGP neighbor"))
        subject = f"BGP neighbor {name}"
        state = reader.read_str(entry, "session-state", subject=subject).removeprefix("fsm-")
        hold_s, received, sent = (
            reader.read_int(entry, path, subject=subject, required=False)
            for path in (
                "negotiated-keepalive-timers/hold-time",
                "prefix-activity/received/current-prefixes",
                "prefix-activity/sent/current-prefixes",
            )
        )
        yield HealthEntry(
            "BGP",
            name,
            state.capitalize(),
            state == "established",
            vrf=_get_vrf(entry, "vrf-name"),
            family=get_leaf(entry, "afi-safi"),
            address=name,
            hold_s=hold_s or 0,
            received=received,
            sent=sent,
        )


def _parse_ospfv2(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for instance in walk_entries(reader.find_container(trees, "ospf-oper", "ospf-oper-data"), "ospfv2-instance"):
        process = get_leaf(instance, "instance-id")
        vrf = _get_vrf(instance, "vrf-name")
        for interface in walk_entries(instance, "ospfv2-area/ospfv2-interface"):
            for entry in walk_entries(interface, "ospfv2-neighbor"):
                number = reader.read_int(entry, "nbr-id", subject="an OSPF neighbor") or 0
                name = str(IPv4Address(number % 2**32))
                state = reader.read_str(entry, "state", subject=f"OSPF neighbor {name}").removeprefix("ospf-nbr-")
                yield _build_ospf(reader, interface, entry, name, state)._replace(process=process, vrf=vrf)


def _parse_ospfv3(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for table in walk_entries(reader.find_container(trees, "ospf-oper", "ospf-oper-data"), "ospfv3-router/ospfv3-afi"):
        family = f"v3 {get_leaf(table, 'af')}"
        vrf = _get_vrf(table, "vrf")
        for interface in walk_entries(table, "ospfv3-area/ospfv3-intf"):
            for entry in walk_entries(interface, "ospfv3-nbr"):
                name = reader.read_str(entry, "nbr-id", subject="an OSPFv3 neighbor")
                state = reader.read_str(entry, "nbr-state", subject=f"OSPFv3 neighbor {name}").removeprefix("nbr-")
                yield _build_ospf(reader, interface, entry, name, state)._replace(family=family, vrf=vrf)


def _build_ospf(
    reader: LeafReader, interface: etree._Element, entry: etree._Element, name: str, state: str
) -> HealthEntry:
    local = reader.read_str(interface, "name", subject="an OSPF interface")
    hold_s = reader.read_int(interface, "dead-interval", subject=local, required=False) or 0
    address = normalize_address(get_leaf(entry, "address"))
    return HealthEntry("OSPF", name, state.capitalize(), state in _OSPF_UP, local, address=address, hold_s=hold_s)


def _parse_isis(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for instance in walk_entries(reader.find_container(trees, "isis-oper", "isis-oper-data"), "isis-instance"):
        for entry in walk_entries(instance, "isis-neighbor"):
            digits = reader.read_str(entry, "system-id", subject="an IS-IS neighbor").replace(":", "").lower()
            name = ".".join(digits[start : start + 4] for start in range(0, len(digits), 4))
            state = reader.read_str(entry, "state", subject=f"IS-IS neighbor {name}").removeprefix("isis-adj-")
            left_s = reader.read_int(entry, "holdtime", subject=f"IS-IS neighbor {name}", required=False) or 0
            yield HealthEntry(
                "ISIS",
                name,
                state.capitalize(),
                state == "up",
                get_leaf(entry, "if-name"),
                family=get_leaf(entry, "level").removeprefix("isis-"),
                process=get_leaf(instance, "tag"),
                address=get_leaf(entry, "ipv4-address"),
                # The device reports what is left, and a hello renews it each third of the time.
                hold_s=(left_s + 1) * 3 // 2,
            )


def _parse_bfd(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    container = reader.find_container(trees, "bfd-oper", "bfd-state")
    for kind in ("bfd-nbr", "bfd-mhop-nbr", "bfd-mhop-vrf-nbr"):
        for entry in walk_entries(container, f"sessions/session/{kind}s/{kind}"):
            name = normalize_address(reader.read_str(entry, "ip", subject="a BFD neighbor"))
            state = reader.read_str(entry, "state", subject=f"BFD neighbor {name}")
            where = (get_leaf(entry, "interface"), _get_vrf(entry, "vrf"))
            source = get_leaf(entry, "src-ip")
            yield HealthEntry("BFD", name, state.capitalize(), state == "up", *where, family=source, address=name)


def _parse_lacp(reader: LeafReader, trees: XmlTrees) -> Iterator[HealthEntry]:
    for channel in walk_entries(reader.find_container(trees, "lacp-oper", "lag-oper-data"), "lacp-port-channel"):
        name = f"Port-channel{reader.read_str(channel, 'channel-group', subject='a port channel')}"
        for entry in walk_entries(channel, "lacp-member-state"):
            member = reader.read_str(entry, "if-name", subject=f"a member of {name}")
            has_partner = get_leaf(entry, "partner-id") not in ("", _NO_PARTNER)
            state = get_leaf(entry, "state").removeprefix("lacp-") or ("bndl" if has_partner else "down")
            yield HealthEntry(
                "LACP", name, _LACP_STATES.get(state, state), state == "bndl", member, hold_s=_LACP_HOLD_S
            )


def _parse_routes(trees: XmlTrees) -> Iterator[HealthEntry]:
    for route in parse_routes(trees):
        yield HealthEntry("Route", route.prefix, DISCARDED if route.is_discard else "present", True, vrf=route.vrf)
