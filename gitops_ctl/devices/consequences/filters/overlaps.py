"""Finds the entries of a list that can match the same packets, without trying each pair.

Taking one entry after another off the set of all packets needs minutes for a list with many `any`: each cuts through
what the others left. So a comparison looks only at the few entries that overlap.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate
from operator import or_
from typing import Final, TypeAlias

from gitops_ctl.devices.consequences.filters.model import Entry
from gitops_ctl.devices.consequences.filters.packets import NO_PACKETS, PacketSet, select_matching, unite_packets

EntrySet: TypeAlias = int
"""Some entries of one list. Bit N stands for the one at index N."""
_Bounds: TypeAlias = tuple[tuple[int, int], ...]
"""The lowest and the highest value that an entry matches, for each of `_FIELDS`."""

_FIELDS: Final = ("sources", "destinations", "protocols", "destination_ports", "source_ports")


class _FieldIndex:
    """The entries whose bounds in one field overlap a range."""

    def __init__(self, bounds: Sequence[tuple[int, int]]) -> None:
        by_first = sorted(range(len(bounds)), key=lambda index: bounds[index][0])
        by_last = sorted(range(len(bounds)), key=lambda index: bounds[index][1])
        self._firsts = [bounds[index][0] for index in by_first]
        self._lasts = [bounds[index][1] for index in by_last]
        self._started = list(accumulate((1 << index for index in by_first), or_, initial=0))
        self._ended = list(accumulate((1 << index for index in by_last), or_, initial=0))

    def select(self, first: int, last: int) -> EntrySet:
        return self._started[bisect_right(self._firsts, last)] & ~self._ended[bisect_left(self._lasts, first)]


class OverlapIndex:
    """The entries of one list, by the packets that they may match."""

    def __init__(self, entries: Sequence[Entry]) -> None:
        self.entries = entries
        self._bounds = [_find_bounds(entry) for entry in entries]
        self._fields = [_FieldIndex(field) for field in zip(*self._bounds, strict=True)]
        self._certain = build_entry_set(index for index, entry in enumerate(entries) if not entry.condition)

    def select_overlapping(self, entry: Entry) -> EntrySet:
        """Return the entries that may share a packet with one, which can be of another list."""
        selected = (1 << len(self.entries)) - 1
        for field, (first, last) in zip(self._fields, _find_bounds(entry), strict=True):
            selected &= field.select(first, last)
        return selected

    def select_earlier(self, index: int) -> EntrySet:
        """Return the entries before one that surely decide what they match."""
        return self._certain & (1 << index) - 1

    def list_taken(self, packets: PacketSet, entries: EntrySet) -> Iterator[tuple[int, PacketSet]]:
        """Yield the index of each of these entries that matches some of the packets, with those."""
        for index in list_indexes(entries):
            if taken := packets & select_matching(self.entries[index].matches):
                yield index, taken

    def subtract(self, packets: PacketSet, entries: EntrySet) -> PacketSet:
        """Return the packets that none of these entries matches."""
        # Entries of a similar size unite cheaply, so a wide group cuts through the narrow ones only once.
        by_size = defaultdict(list)
        for index, taken in self.list_taken(packets, entries):
            if taken == packets:
                return NO_PACKETS
            sizes = tuple((last - first).bit_length() // 8 for first, last in self._bounds[index][:2])
            by_size[sizes].append(taken)
        return packets - unite_packets(unite_packets(by_size[sizes]) for sizes in sorted(by_size, reverse=True))


def build_entry_set(indexes: Iterable[int]) -> EntrySet:
    """Return the set with these indexes."""
    return sum(1 << index for index in indexes)


def list_indexes(entries: EntrySet) -> Iterator[int]:
    """Yield the indexes of a set, the lowest first."""
    while entries:
        lowest = entries & -entries
        yield lowest.bit_length() - 1
        entries ^= lowest


def _find_bounds(entry: Entry) -> _Bounds:
    fields = ([item for match in entry.matches for item in getattr(match, name)] or [(0, 0)] for name in _FIELDS)
    return tuple((min(ranges)[0], max(last for _, last in ranges)) for ranges in fields)
