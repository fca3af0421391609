"""Expands the object groups that the entries of an access list name."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_objects
from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES, ALL_PORTS, ICMP, PROTOCOLS, Match, Ranges
from gitops_ctl.devices.consequences.filters.packets import join_ranges
from gitops_ctl.devices.drivers.iosxe.config.summary.list_words import (
    ICMP_MESSAGES,
    UnknownWord,
    read_address,
    read_icmp,
    read_ports,
    read_protocol,
    read_wildcard,
)

NETWORK_GROUPS: Final = "object_groups_network"
SERVICE_GROUPS: Final = "object_groups_service"

_PORT_KEY: Final = re.compile(r"(?P<protocols>tcp_udp|tcp|udp)_(?P<sides>(?:src|dst)_.+)")
"""Such as `tcp_dst_ports` or `udp_src_range_dst_port_list`. Only a key that names one side leaves it out of its items."""


def expand_networks(groups: JsonObject, name: str) -> Ranges:
    """Return the addresses of a network group. `groups` has the two top-level keys of the data."""
    ranges: list[tuple[int, int]] = []
    for group in _list_nested(groups, NETWORK_GROUPS, name):
        for host in get_list(group, "hosts"):
            ranges += read_wildcard(read_address(host), 0)
        for item in get_objects(group, "network_addresses"):
            # Unlike an entry, a group has a netmask.
            wildcard = read_address(item.get("mask")) ^ ALL_ADDRESSES[0][1]
            ranges += read_wildcard(read_address(item.get("address")), wildcard)
        for item in get_objects(group, "address_ranges"):
            ranges.append((read_address(item.get("start")), read_address(item.get("end"))))
    return _require_members(join_ranges(ranges), name)


def expand_services(groups: JsonObject, name: str) -> list[Match]:
    """Return the protocols and ports of a service group."""
    # Most members differ only in their destination port, so they make few matches.
    ports: dict[tuple[Ranges, Ranges], list[tuple[int, int]]] = defaultdict(list)
    for group in _list_nested(groups, SERVICE_GROUPS, name):
        for match in _list_services(group):
            ports[match.protocols, match.source_ports] += match.destination_ports

    _require_members(tuple(item for ranges in ports.values() for item in ranges), name)
    return [
        Match(protocols=protocols, destination_ports=join_ranges(ranges), source_ports=source_ports)
        for (protocols, source_ports), ranges in sorted(ports.items())
    ]


def _require_members(ranges: Ranges, name: str) -> Ranges:
    # We found no guide that says what an entry with an empty group matches.
    if not ranges:
        raise UnknownWord(f"the empty object group {name}")
    return ranges


def _list_nested(groups: JsonObject, key: str, name: str) -> Iterator[JsonObject]:
    """Yield a group and those that it contains, each once."""
    by_name = {str(group.get("name")): group for group in get_objects(groups, key)}
    names = [name]
    for current in names:
        if current not in by_name:
            raise UnknownWord(f"the object group {current}, which is not in the data")
        yield by_name[current]
        names += [str(child) for child in get_list(by_name[current], "group_objects") if str(child) not in names]


def _list_services(group: JsonObject) -> Iterator[Match]:
    for number in get_list(group, "protocol_numbers"):
        yield Match(protocols=read_protocol(number))

    for key, value in group.items():
        protocol = key.removesuffix("_protocol")
        message = key.removeprefix("icmp_").replace("_", "-")
        if value is True and (protocol in PROTOCOLS or protocol == "ip"):
            yield Match(protocols=read_protocol(protocol))
        elif (value is True and message in ICMP_MESSAGES) or key == "icmp_port_number":
            types, codes = read_icmp(message if value is True else value)
            yield Match(protocols=read_protocol(ICMP), destination_ports=types, source_ports=codes)
        elif found := _PORT_KEY.fullmatch(key):
            protocols = join_ranges(item for word in found["protocols"].split("_") for item in read_protocol(word))
            for item in get_list(group, key):
                source_ports, destination_ports = _read_sides(found["sides"], item)
                yield Match(protocols=protocols, destination_ports=destination_ports, source_ports=source_ports)


def _read_sides(sides: str, item: JsonValue) -> tuple[Ranges, Ranges]:
    """Return the source and the destination ports of one member."""
    words = item if isinstance(item, Mapping) else {"port": item}
    if "dst" not in sides:
        return _read_side(words, ""), ALL_PORTS
    if "src" not in sides:
        return ALL_PORTS, _read_side(words, "")
    return _read_side(words, "src_"), _read_side(words, "dst_")


def _read_side(words: JsonObject, prefix: str) -> Ranges:
    if f"{prefix}min_port" in words:
        return read_ports("range", [words[f"{prefix}min_port"], words.get(f"{prefix}max_port")])
    # Beside a range, the operator of the other side has no prefix.
    operator = words.get(f"{prefix}operator") or words.get("operator") or "eq"
    return read_ports(str(operator), [words.get(f"{prefix}port")])
