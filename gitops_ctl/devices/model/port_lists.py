"""The lists of ports in a network sample: those without a link, and those on which hosts were seen. No I/O.

A stack has hundreds of ports, so a list names them as ranges, such as `GigabitEthernet1/0/1-12,14`.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Set
from datetime import datetime, timedelta
from itertools import groupby
from typing import Final, TypeAlias

from gitops_ctl.core.json_fields import get_strings, get_time
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_objects, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.interfaces import shorten_interface, split_interface

LearnedVlans: TypeAlias = Mapping[str, Set[int]]
"""For each port or port channel, the VLANs in which its switch has learned an address."""

MAX_PORT_RANGES: Final = 256
MAX_LEARNED_GROUPS: Final = 1024
_MEMORY: Final = timedelta(hours=25)
"""A day, and the hour by which a time is rounded down. A switch itself forgets a silent host after five minutes."""
_MAX_VLAN: Final = 4094
_NUMBERED: Final = re.compile(r"([A-Za-z-]{1,40}(?:[0-9]{1,4}/){0,4})([0-9][0-9,-]*)")
_RANGE: Final = re.compile(r"([0-9]{1,4})(?:-([0-9]{1,4}))?")
_PORT_TYPES: Final = ("et", "fa", "gi", "tw", "fi", "te", "fo", "hu", "ap", "po")
"""The first letters of the Ethernet ports and of port channels."""


def is_host_entry(vlan: int, address: str, kind: str, port: str) -> bool:
    """Return True if an entry of a MAC address table is that of a device on a port, not of the switch or a group.

    A static one counts, because that is the `kind` of a secured address:
    https://github.com/networktocode/ntc-templates/pull/943. The switch's own addresses are on `CPU` or an SVI.
    """
    is_group = kind.lower() != "dynamic" and address[1:2].lower() in tuple("13579bdf")
    is_port = split_interface(port)[0].startswith(_PORT_TYPES) and _NUMBERED.fullmatch(port) is not None
    return is_port and not is_group and 1 <= vlan <= _MAX_VLAN


def format_port_ranges(ports: Iterable[str]) -> list[JsonValue]:
    """Return the names of ports as ranges. A name that does not end in the port's number is left out."""
    numbers: dict[str, set[int]] = defaultdict(set)
    for port in ports:
        if (found := _NUMBERED.fullmatch(port)) and found[2].isdigit():
            numbers[found[1]].add(int(found[2]))
    return [prefix + _format_numbers(own) for prefix, own in sorted(numbers.items())[:MAX_PORT_RANGES]]


def expand_port_ranges(ranges: Iterable[str]) -> Iterator[str]:
    """Yield the name of each port in the result of `format_port_ranges`."""
    for text in ranges:
        if found := _NUMBERED.fullmatch(text):
            yield from (f"{found[1]}{number}" for number in _parse_numbers(found[2]))


def _format_numbers(numbers: Iterable[int]) -> str:
    runs = []
    # Within a run, a number and its position differ by the same amount.
    for _, pairs in groupby(enumerate(sorted(numbers)), key=lambda pair: pair[1] - pair[0]):
        first, *rest = (number for _, number in pairs)
        runs.append(f"{first}-{rest[-1]}" if rest else str(first))
    return ",".join(runs)


def _parse_numbers(text: str) -> list[int]:
    return [number for first, last in _RANGE.findall(text) for number in range(int(first), int(last or first) + 1)]


def encode_learned_vlans(
    previous: JsonObject, learned: LearnedVlans, *, links: Collection[str], now: datetime
) -> list[JsonValue]:
    """Return the field `learnedVlans`: what is `learned` now, and what the `previous` sample has of the last day.

    The ports in `links` lead to a switch or router, so they are left out.
    """
    last_seen: dict[tuple[str, int], datetime] = {}
    for hour, ports, vlans in _list_recent(previous, now):
        last_seen |= {(port, vlan): hour for port in ports for vlan in vlans}
    this_hour = now.replace(minute=0, second=0, microsecond=0)
    last_seen |= {(shorten_interface(port), vlan): this_hour for port, vlans in learned.items() for vlan in vlans}

    left_out = set(map(shorten_interface, links))
    by_port: dict[tuple[datetime, str], set[int]] = defaultdict(set)
    for (port, vlan), hour in last_seen.items():
        if port not in left_out:
            by_port[hour, port].add(vlan)

    groups: dict[tuple[datetime, str], list[str]] = defaultdict(list)
    for (hour, port), own in by_port.items():
        groups[hour, _format_numbers(own)].append(port)
    newest = sorted(groups.items(), reverse=True)[:MAX_LEARNED_GROUPS]
    return [
        {"vlans": text, "ports": format_port_ranges(ports), "lastSeen": to_rfc3339(hour)}
        for (hour, text), ports in newest
    ]


def read_learned_vlans(sample: JsonObject) -> dict[str, set[int]]:
    """Return the VLANs that had hosts in the day before a sample, by the short name of each port."""
    learned: dict[str, set[int]] = defaultdict(set)
    if observed := get_time(sample, "observedAt"):
        for _, ports, vlans in _list_recent(sample, observed):
            for port in ports:
                learned[port].update(vlans)
    return learned


def _list_recent(sample: JsonObject, now: datetime) -> Iterator[tuple[datetime, list[str], list[int]]]:
    for item in get_objects(sample, "learnedVlans"):
        hour = get_time(item, "lastSeen")
        if hour is not None and abs(now - hour) < _MEMORY:
            yield hour, list(expand_port_ranges(get_strings(item, "ports"))), _parse_numbers(get_str(item, "vlans"))
