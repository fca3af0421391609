"""Reads an IOS-XR router for the network check: its state and configuration, then its advertised BGP prefixes.

A neighbor's own record has only counters of sent prefixes. The current number is that of `show bgp neighbor
advertised-count`. It is part of the BGP table, so it is requested for each neighbor, and for fewer neighbors if the
table is large.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.devices.access.netconf.reply import NetconfRefused, UnusableResponse
from gitops_ctl.devices.access.operational.health import HealthEntry, RouteQuery, normalize_address
from gitops_ctl.devices.access.operational.intent import HealthReading
from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, walk_entries
from gitops_ctl.devices.access.suppression import log_device_event
from gitops_ctl.devices.drivers.iosxr.operational.filters import add_path, build_filter, read_state
from gitops_ctl.devices.drivers.iosxr.operational.health import (
    BGP,
    build_cdp_filters,
    build_filters,
    find_entries,
    list_tables,
    parse_health,
)
from gitops_ctl.devices.drivers.iosxr.operational.intent import build_intent_filters, parse_intent

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

MAX_COUNTED_PATHS: Final = 10_000_000
"""Limits the number of sessions that are asked for, times the paths that the router has accepted."""
_COUNT: Final = "advertised-path-counts/advertised-path-count"
_FAMILY_NAMES: Final = {
    "l2vpn-vpls-vpws": "l2vpn-vpls",
    "ipv4-rt-filter": "ipv4rt-constraint",
    "link-state-link-state": "lsls",
}
"""Where the key of `afs/af` differs from the name in the configuration."""


async def read_network(session: NetconfSession, routes: Sequence[RouteQuery]) -> HealthReading:
    """Read the neighbors, the interfaces and these routes, and which of them the configuration asks for.

    A second request counts the prefixes that are advertised to BGP neighbors. If the first is refused or incomplete,
    the reading has a gap, and neither the counts nor the configuration. A lost session raises.
    """

    def parse(trees: XmlTrees) -> HealthReading:
        state = parse_health(trees)
        return HealthReading(state.value, state.gaps, parse_intent(trees))

    cdp = build_cdp_filters(session)
    reading = await read_state(
        session, [*build_filters(routes), *cdp, *build_intent_filters(with_cdp=bool(cdp))], parse
    )
    if not isinstance(reading, HealthReading) or not reading.is_complete:
        return HealthReading(reading.value, reading.gaps)
    asked = select_sessions_to_count(reading.value)
    counts = await _read_counts(session, asked)
    counted = {
        entry: entry._replace(sent=counts.get(_identify(entry), entry.sent), lacks_count=_identify(entry) not in counts)
        for entry in asked
    }
    return HealthReading([counted.get(entry, entry) for entry in reading.value], (), reading.intent)


def select_sessions_to_count(entries: Sequence[HealthEntry]) -> list[HealthEntry]:
    """Choose the BGP sessions whose advertised prefixes are counted; fewer if the BGP table is large.

    Sessions that are sent the fewest prefixes come first, such as those with providers. The order changes little
    between reads.
    """
    sessions = [entry for entry in entries if entry.type == "BGP" and entry.is_up and entry.sent is not None]
    sessions.sort(key=lambda entry: (len(str(entry.sent)), entry.key))
    paths = sum(entry.received or 0 for entry in sessions)
    return sessions[: max(MAX_COUNTED_PATHS // max(paths, 1), 1)]


def build_count_filter(sessions: Sequence[HealthEntry]) -> etree._Element:
    """Return a NETCONF filter for the number of prefixes that are now advertised to each of these BGP sessions."""
    root = build_filter(*BGP, ["instances/instance: instance-name"])
    active = add_path(root, "instances/instance/instance-active")
    tables: dict[str, etree._Element] = {}
    families: dict[tuple[str, str], etree._Element] = {}
    for vrf, family, address in map(_identify, sessions):
        if vrf not in tables:
            tables[vrf] = add_path(active, "vrfs/vrf" if vrf else "default-vrf", is_new=True)
            if vrf:
                add_path(tables[vrf], "vrf-name").text = vrf
        if (vrf, family) not in families:
            families[vrf, family] = add_path(tables[vrf], "afs/af", is_new=True)
            add_path(families[vrf, family], "af-name").text = family
        add_path(add_path(families[vrf, family], _COUNT, is_new=True), "neighbor-address").text = address
    return root


def _identify(entry: HealthEntry) -> tuple[str, str, str]:
    return entry.vrf, _FAMILY_NAMES.get(entry.family, entry.family), entry.name


async def _read_counts(session: NetconfSession, sessions: Sequence[HealthEntry]) -> dict[tuple[str, str, str], int]:
    """Read how many prefixes are advertised to each BGP session, by VRF, address family and neighbor address.

    A session for which the router gives no number is left out. A refused request is logged and gives an empty result.
    """
    try:
        trees = (await session.get(build_count_filter(sessions))).data if sessions else ()
    except (NetconfRefused, UnusableResponse) as error:
        log_device_event("the advertised prefixes are not counted", device=session.name, cause=error.message)
        return {}
    return {
        (vrf, get_leaf(family, "af-name"), normalize_address(get_leaf(count, "neighbor-address"))): int(number)
        for instance in find_entries(trees, BGP, "instances/instance/instance-active")
        for vrf, table in list_tables(instance)
        for family in walk_entries(table, "afs/af")
        for count in walk_entries(family, _COUNT)
        if (number := get_leaf(count, "max-prefix-advertisedcount")).isdecimal()
    }
