"""Reads IPv4 access lists, and where a device applies them."""

from collections.abc import Iterable
from functools import lru_cache
from typing import Final

import msgspec
from msgspec.structs import replace

from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.consequences.filters.model import (
    ALL_ADDRESSES,
    ALL_PORTS,
    AccessList,
    Entry,
    Match,
    Netmasks,
    Ranges,
)
from gitops_ctl.devices.consequences.filters.netmasks import is_netmask
from gitops_ctl.devices.drivers.iosxe.config.summary.list_words import (
    UnknownWord,
    read_address,
    read_icmp,
    read_ports,
    read_protocol,
    read_wildcard,
)
from gitops_ctl.devices.drivers.iosxe.config.summary.object_groups import (
    NETWORK_GROUPS,
    SERVICE_GROUPS,
    expand_networks,
    expand_services,
)
from gitops_ctl.devices.drivers.iosxe.config.summary.values import read_number

_OPERATORS: Final = {"equal": "eq", "not_equal": "neq", "greater_than": "gt", "lesser_than": "lt", "range": "range"}
_RARE_CONDITIONS: Final = ("fragments", "option")
"""No ordinary packet is a later fragment, or has an IP option."""
_TCP_FLAGS: Final = ("ack", "fin", "psh", "rst", "syn", "urg")
_CONDITIONS: Final = (
    *_RARE_CONDITIONS,
    *("time_range", "dscp", "precedence", "tos", "ttl", "ttl_range_from"),
    *("tcp_flags", *_TCP_FLAGS, "match_all", "match_any"),
)


def read_access_lists(configuration: JsonObject, names: Iterable[str]) -> dict[str, AccessList]:
    """Return the lists with these names. One that the data lacks has no entries."""
    found = {name: AccessList(name) for name in names}
    if not found:
        return found

    groups = msgspec.json.encode({key: get_list(configuration, key) for key in (NETWORK_GROUPS, SERVICE_GROUPS)})
    for kind in ("standard", "extended"):
        for position, item in enumerate(get_objects(configuration, "access_lists", kind)):
            if (name := str(item.get("name"))) in found:
                entries = _parse_entries(msgspec.json.encode(get_objects(item, "entries")), groups)
                found[name] = AccessList(name, f"/access_lists/{kind}/{position}", entries)
    return found


@lru_cache(maxsize=256)  # the switches of a campus share their lists
def _parse_entries(encoded: bytes, encoded_groups: bytes) -> tuple[Entry, ...]:
    groups = msgspec.json.decode(encoded_groups)
    items = enumerate(msgspec.json.decode(encoded))
    entries = (
        _read_entry(item, position, groups) for position, item in items if "action" in item or "evaluate" in item
    )
    return tuple(sorted(entries, key=lambda entry: entry.sequence))


def _read_entry(item: JsonObject, position: int, groups: JsonObject) -> Entry:
    sequence = read_number(item.get("sequence"))
    if "evaluate" in item:  # it admits the replies to whatever a `reflect` entry has seen
        return Entry(sequence, position, True, (Match(),), condition=f"evaluate {item['evaluate']}")

    conditions = [_describe_condition(key, item) for key in _CONDITIONS if item.get(key) not in (None, False)]

    # A field that cannot be read may have any value, and the entry says that it is not certain.
    addresses = []
    sides = (get_object(item, "source") or item, get_object(item, "destination"))
    masks = [_read_netmask(side) for side in sides]
    of_masks = []
    for side, mask in zip(sides, masks, strict=True):
        try:
            addresses.append(_read_addresses(side, groups))
        except UnknownWord as word:
            addresses.append(ALL_ADDRESSES)
            conditions.append(str(word))
            if mask:
                of_masks.append(str(word))
    try:
        services = _read_services(item, groups)
    except UnknownWord as word:
        services = [Match()]
        conditions.append(str(word))

    others = ", ".join(condition for condition in conditions if condition not in of_masks)
    return Entry(
        sequence=sequence,
        position=position,
        permits=item.get("action") == "permit",
        matches=tuple(replace(match, sources=addresses[0], destinations=addresses[1]) for match in services),
        condition=", ".join(conditions),
        is_rare=any(item.get(key) not in (None, False) for key in _RARE_CONDITIONS),
        netmasks=Netmasks(masks[0], masks[1], others) if any(masks) else None,
    )


def _read_netmask(side: JsonObject) -> tuple[int, int] | None:
    """Return the address and the wildcard of a source or a destination, if that wildcard is a subnet mask."""
    try:
        address = read_address(side.get("prefix"))
        wildcard = read_address(side.get("prefix_mask"))
    except UnknownWord:
        return None
    return (address, wildcard) if is_netmask(wildcard) else None


def _describe_condition(key: str, item: JsonObject) -> str:
    value = item[key]
    word = key.replace("_", "-")
    if key.startswith("ttl"):
        limits = (str(item[name]) for name in ("ttl", "ttl_range_from", "ttl_range_to") if name in item)
        return " ".join(("ttl", _OPERATORS.get(get_str(item, "ttl_type"), "eq"), *limits))
    if value is True:
        return word
    return " ".join((word, *map(str, get_list(item, key) or [value])))


def _read_addresses(side: JsonObject, groups: JsonObject) -> Ranges:
    """Return the addresses of a source, a destination, or an entry of a standard list."""
    if "host" in side:
        return read_wildcard(read_address(side["host"]), 0)
    if "prefix" in side:
        return read_wildcard(read_address(side["prefix"]), read_address(side.get("prefix_mask", "0.0.0.0")))  # noqa: S104
    if "object_group" in side:
        return expand_networks(groups, str(side["object_group"]))
    for key in ("fqdn_group", "geo_group"):
        if key in side:
            raise UnknownWord(f"{key.replace('_', '-')} {side[key]}")
    return ALL_ADDRESSES


def _read_services(item: JsonObject, groups: JsonObject) -> list[Match]:
    if "service_object_group" in item:
        return expand_services(groups, str(item["service_object_group"]))

    match = Match(
        protocols=read_protocol(item.get("protocol")),
        destination_ports=_read_ports(get_object(item, "destination")),
        source_ports=_read_ports(get_object(item, "source")),
        is_established=True if _needs_session(item) else None,
    )
    if "icmp_message_type" in item:
        types, codes = read_icmp(item["icmp_message_type"], item.get("icmp_message_code"))
        match = replace(match, destination_ports=types, source_ports=codes)
    return [match]


def _needs_session(item: JsonObject) -> bool:
    """Return True if an entry matches no first segment of TCP. `established` means the flag ACK or RST."""
    flags = {key for key in ("established", *_TCP_FLAGS) if item.get(key) is True}
    flags.update(map(str, get_list(item, "tcp_flags")))
    return bool(flags) and flags <= {"established", "ack", "rst"}


def _read_ports(side: JsonObject) -> Ranges:
    if "port_range_from" in side:
        return read_ports("range", [side["port_range_from"], side.get("port_range_to")])
    if "port" not in side:
        return ALL_PORTS
    more = (*get_list(side, "additional_equal_ports"), *get_list(side, "additional_not_equal_ports"))
    return read_ports(_OPERATORS.get(get_str(side, "port_type", default="equal"), ""), [side["port"], *more])
