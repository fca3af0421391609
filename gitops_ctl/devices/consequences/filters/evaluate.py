"""Passes packets through an access list, and says which entry decides each."""

from collections.abc import Iterator
from functools import lru_cache
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import AccessList, Entry
from gitops_ctl.devices.consequences.filters.packets import (
    ALL_PACKETS,
    NO_PACKETS,
    PacketSet,
    select_matching,
    unite_packets,
)

MAX_ENTRIES: Final = 5000
"""A longer list is not evaluated."""
MAX_MATCHES: Final = 4 * MAX_ENTRIES
"""Nor is one that has more matches than this after its groups of services are expanded."""


class Decision(NamedTuple):
    """The packets that reach an entry and match it. `entry` is None for the implicit deny at the end."""

    entry: Entry | None
    packets: PacketSet

    @property
    def permits(self) -> bool:
        return self.entry is not None and self.entry.permits

    @property
    def is_certain(self) -> bool:
        """False if the entry has a condition. Its packets then also go on to the later entries."""
        return self.entry is None or not self.entry.condition


class FilterResult(NamedTuple):
    """What a list does to some packets. Each is in exactly one of the three sets.

    Attributes:
        undecided: an entry with a condition decides whether they pass, or the list is too long.
        decisions: in the order of the entries.
    """

    admitted: PacketSet
    denied: PacketSet
    undecided: PacketSet
    decisions: tuple[Decision, ...] = ()


def is_too_long(access_list: AccessList) -> bool:
    """Return True for a list past `MAX_ENTRIES` or `MAX_MATCHES`."""
    entries = access_list.entries
    return len(entries) > MAX_ENTRIES or sum(len(entry.matches) for entry in entries) > MAX_MATCHES


def filter_packets(access_list: AccessList, packets: PacketSet) -> FilterResult:
    """Return which of some ordinary packets a list admits and denies."""
    if not access_list.entries:
        return FilterResult(admitted=packets, denied=NO_PACKETS, undecided=NO_PACKETS)
    if is_too_long(access_list):
        return FilterResult(admitted=NO_PACKETS, denied=NO_PACKETS, undecided=packets)

    decisions = tuple(_list_decisions(access_list, packets))
    may_pass = unite_packets(item.packets for item in decisions if item.permits)
    may_stop = unite_packets(item.packets for item in decisions if not item.permits)
    if all(item.is_certain for item in decisions):
        return FilterResult(may_pass, may_stop, NO_PACKETS, decisions)
    return FilterResult(may_pass - may_stop, may_stop - may_pass, may_pass & may_stop, decisions)


@lru_cache(maxsize=256)  # the switches of a campus share their lists
def admits_nothing(access_list: AccessList) -> bool:
    """Return True if a list denies every ordinary packet. One without entries admits everything."""
    if not any(entry.permits for entry in access_list.entries):
        return bool(access_list.entries)

    # The first permit that a packet reaches settles it, and in most lists that is an early one.
    for count, decision in enumerate(_list_decisions(access_list, ALL_PACKETS)):
        if decision.permits or count >= MAX_ENTRIES:
            return False
    return True


def _list_decisions(access_list: AccessList, packets: PacketSet) -> Iterator[Decision]:
    remaining = packets
    for entry in _select_near(access_list, packets):
        if not remaining:
            return
        if matched := remaining & select_matching(entry.matches):
            yield Decision(entry, matched)
            if not entry.condition:
                remaining -= matched
    if remaining:
        yield Decision(None, remaining)


def _select_near(access_list: AccessList, packets: PacketSet) -> list[Entry]:
    """Return the entries that may match some ordinary packets. Most entries of a long list name other addresses."""
    if not packets:
        return []
    sources, destinations = packets.find_bounds()
    return [
        entry
        for entry, own_sources, own_destinations in _list_bounds(access_list)
        if own_destinations[0] <= destinations[1]
        and destinations[0] <= own_destinations[1]
        and own_sources[0] <= sources[1]
        and sources[0] <= own_sources[1]
    ]


@lru_cache(maxsize=256)
def _list_bounds(access_list: AccessList) -> list[tuple[Entry, tuple[int, int], tuple[int, int]]]:
    """Return each entry for ordinary packets with the lowest and highest of its sources, and of its destinations."""
    bounds = []
    for entry in access_list.entries:
        sources = [end for match in entry.matches for item in match.sources for end in item]
        destinations = [end for match in entry.matches for item in match.destinations for end in item]
        if sources and destinations and not entry.is_rare:
            bounds.append((entry, (min(sources), max(sources)), (min(destinations), max(destinations))))
    return bounds
