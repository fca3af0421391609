"""Reads which sources a device translates on their way out, and to which addresses."""

from collections.abc import Iterator

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES, AccessList, Entry, Match, Ranges
from gitops_ctl.devices.consequences.routing.summary import NatRule, parse_address
from gitops_ctl.devices.drivers.iosxe.config.summary.access_lists import read_access_lists
from gitops_ctl.devices.drivers.iosxe.config.summary.processes import read_interface_name, read_prefix


def list_nat_rules(configuration: JsonObject) -> Iterator[NatRule]:
    """Yield the rules of `ip nat inside source`. One for a single port gives no host a way out."""
    nat = get_object(configuration, "nat")
    for position, item in enumerate(get_objects(nat, "inside_source_static_entries")):
        inside, outside = (_read_addresses(item, key) for key in ("local_ip", "global_ip"))
        yield NatRule(f"/nat/inside_source_static_entries/{position}", _permit(inside), addresses=outside)

    pools = {str(item.get("name")): _read_pool(item) for item in get_objects(nat, "pools")}
    for key in ("inside_source_interfaces", "inside_source_pools", "inside_source_route_maps"):
        for position, item in enumerate(get_objects(nat, key)):
            pointer = f"/nat/{key}/{position}"
            for selector, exits in _list_selectors(configuration, item):
                for target in get_objects(item, "interfaces"):
                    yield NatRule(pointer, selector, read_interface_name(target, "interface"), exits=exits)
                for target in get_objects(item, "pools"):
                    if addresses := pools.get(str(target.get("name"))):
                        yield NatRule(pointer, selector, addresses=addresses, exits=exits)


def _list_selectors(configuration: JsonObject, rule: JsonObject) -> Iterator[tuple[AccessList, tuple[str, ...]]]:
    """Yield the list of a rule, or those of the permitting entries of its route map, with their interfaces."""
    if "route_map" not in rule:
        yield from ((item, ()) for item in read_access_lists(configuration, [str(rule.get("id"))]).values())
        return

    named = (
        item for item in get_objects(configuration, "route_maps") if str(item.get("name")) == str(rule["route_map"])
    )
    for entry in (entry for item in named for entry in get_objects(item, "entries")):
        if entry.get("operation") == "deny":
            continue
        names = map(str, get_list(entry, "match", "ipv4_address_access_lists"))
        exits = tuple(map(str, get_list(entry, "match", "interfaces")))
        selectors = list(read_access_lists(configuration, names).values()) or [_permit(ALL_ADDRESSES)]
        yield from ((item, exits) for item in selectors)


def _permit(sources: Ranges) -> AccessList:
    return AccessList("", entries=(Entry(sequence=0, position=0, permits=True, matches=(Match(sources=sources),)),))


def _read_addresses(entry: JsonObject, key: str) -> Ranges:
    prefix = read_prefix(entry.get(key), entry.get("mask", "255.255.255.255"))
    return ((prefix.first, prefix.last),)


def _read_pool(pool: JsonObject) -> Ranges:
    return ((parse_address(get_str(pool, "start_address")), parse_address(get_str(pool, "end_address"))),)
