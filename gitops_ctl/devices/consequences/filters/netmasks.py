"""Says which known addresses an entry matches that has a subnet mask in the place of its wildcard.

IOS then compares only the last bits of an address. Of all addresses, the matching ones are too many ranges for a set.
"""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES, AccessList, Entry, Ranges
from gitops_ctl.devices.consequences.filters.packets import PacketSet, join_ranges

_STRAY_STEP: Final = 256
"""If the matching addresses are this far apart, they are strays, and do not stand for the hosts of a subnet."""
_MAX_SUBNET_SIZE: Final = 4096


def is_netmask(wildcard: int) -> bool:
    """Return True for a wildcard from 255.0.0.0 to 255.255.255.254 that has the form of a subnet mask."""
    compared = wildcard ^ ALL_ADDRESSES[0][1]
    return 0 < compared < 1 << 24 and not compared & compared + 1


def resolve_netmasks(access_list: AccessList, packets: PacketSet) -> AccessList:
    """Return a list in which such entries name the addresses that they match among those of some packets."""
    if not any(entry.netmasks for entry in access_list.entries):
        return access_list
    matches = list(packets.list_matches())
    sources = join_ranges(item for match in matches for item in match.sources)
    destinations = join_ranges(item for match in matches for item in match.destinations)
    return replace(access_list, entries=tuple(_resolve(entry, sources, destinations) for entry in access_list.entries))


def _resolve(entry: Entry, sources: Ranges, destinations: Ranges) -> Entry:
    masks = entry.netmasks
    if masks is None:
        return entry
    sides = {}
    if masks.source:
        sides["sources"] = tuple(_list_matching(*masks.source, sources))
    if masks.destination:
        sides["destinations"] = tuple(_list_matching(*masks.destination, destinations))
    return replace(entry, matches=tuple(replace(match, **sides) for match in entry.matches), condition=masks.condition)


def _list_matching(address: int, mask: int, known: Ranges) -> Iterator[tuple[int, int]]:
    step = (mask ^ ALL_ADDRESSES[0][1]) + 1
    for first, last in known:
        is_subnet = last - first > 1
        if is_subnet and (step >= _STRAY_STEP or last - first >= _MAX_SUBNET_SIZE):
            continue
        # No host has the first or the last address of a subnet.
        hosts = range(first + 1, last) if is_subnet else range(first, last + 1)
        yield from ((host, host) for host in hosts[(address - hosts.start) % step :: step])
