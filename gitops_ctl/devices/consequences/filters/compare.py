"""Says what an edit of an access list newly denies and admits, and which entries it leaves without effect."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.evaluate import Decision, is_too_long
from gitops_ctl.devices.consequences.filters.model import AccessList, Entry, Match
from gitops_ctl.devices.consequences.filters.overlaps import OverlapIndex, list_indexes
from gitops_ctl.devices.consequences.filters.packets import ALL_PACKETS, PacketSet, select_matching

MAX_OVERLAPS: Final = 200_000
"""Each pair of an edited entry and another that overlaps it is work. An edit with more pairs is not compared."""

_IMPLICIT_DENY: Final = Entry(sequence=-1, position=-1, permits=False, matches=(Match(),))
_IMPLICIT_PERMIT: Final = Entry(sequence=-1, position=-1, permits=True, matches=(Match(),))
"""What a list without entries does."""


class DeadEntry(NamedTuple):
    """An entry that no packet reaches. `earlier` has the entries that take its packets."""

    entry: Entry
    earlier: tuple[Entry, ...]


class ListDifference(NamedTuple):
    """What differs between two versions of a list. It is false if nothing does.

    Attributes:
        denied, admitted: the packets that may newly get that verdict, by the entry of the new version that gives it.
            An entry comes once for each entry that decided them before. It is None if the list decides implicitly.
        dead: the entries that newly match no packet.
        rare: the entries that came or went, and match no ordinary packet.
        conditional: the removed entries that had a condition. What their packets got before is not known.
        is_too_long: the edit is past a limit, and was not compared.
    """

    denied: tuple[Decision, ...] = ()
    admitted: tuple[Decision, ...] = ()
    dead: tuple[DeadEntry, ...] = ()
    rare: tuple[Entry, ...] = ()
    conditional: tuple[Entry, ...] = ()
    is_too_long: bool = False

    def __bool__(self) -> bool:
        return any((self.denied, self.admitted, self.dead, self.rare, self.is_too_long))

    @property
    def may_admit_less(self) -> bool:
        return bool(self.denied) or self.is_too_long


@lru_cache(maxsize=64)  # the switches of a campus share their lists
def compare_lists(old: AccessList, new: AccessList, within: PacketSet = ALL_PACKETS) -> ListDifference:
    """Return what changes for the packets of `within` when `new` replaces `old`. The numbers of entries do not matter."""
    if [entry.meaning for entry in old.entries] == [entry.meaning for entry in new.entries]:
        return ListDifference()
    if is_too_long(old) or is_too_long(new):
        return ListDifference(is_too_long=True)

    comparison = _Comparison(_list_ordinary(old), _list_ordinary(new))
    if comparison.count_overlaps() > MAX_OVERLAPS:
        return ListDifference(is_too_long=True)

    decisions = list(comparison.list_decisions(within))
    return ListDifference(
        denied=tuple(decision for permits, decision in decisions if not permits),
        admitted=tuple(decision for permits, decision in decisions if permits),
        dead=tuple(comparison.list_dead()),
        rare=(*_select_rare(old, unless_in=new), *_select_rare(new, unless_in=old)),
        conditional=tuple(entry for entry in comparison.list_removed() if entry.condition),
    )


def _list_ordinary(access_list: AccessList) -> list[Entry]:
    """Return the entries that ordinary packets can match, and after them the implicit one."""
    last = _IMPLICIT_DENY if access_list.entries else _IMPLICIT_PERMIT
    return [*(entry for entry in access_list.entries if not entry.is_rare), last]


def _select_rare(access_list: AccessList, *, unless_in: AccessList) -> list[Entry]:
    known = {entry.meaning for entry in unless_in.entries if entry.is_rare}
    return [entry for entry in access_list.entries if entry.is_rare and entry.meaning not in known]


class _Comparison:
    """Compares two versions of a list through their edited entries, so that a small edit of a long list is cheap."""

    def __init__(self, old: Sequence[Entry], new: Sequence[Entry]) -> None:
        self._old = OverlapIndex(old)
        self._new = OverlapIndex(new)
        self._new_indexes = _match_entries(old, new)
        self._old_indexes = {index: before for before, index in self._new_indexes.items()}
        self._removed = [index for index in range(len(old)) if index not in self._new_indexes]
        self._added = [index for index in range(len(new)) if index not in self._old_indexes]

    def list_removed(self) -> list[Entry]:
        return [self._old.entries[index] for index in self._removed]

    def count_overlaps(self) -> int:
        edited = self.list_removed()
        edited += (self._new.entries[index] for index in self._added)
        return sum(side.select_overlapping(entry).bit_count() for entry in edited for side in (self._old, self._new))

    def list_decisions(self, within: PacketSet) -> Iterator[tuple[bool, Decision]]:
        """Yield the new verdict and its decision, for each pair of an old and a new entry that disagree on a packet."""
        # A packet that the edit changes is decided by a removed entry before, or by an added one afterwards.
        pairs: set[tuple[int, int]] = set()
        for before in self._removed:
            overlapping = self._new.select_overlapping(self._old.entries[before])
            pairs.update((after, before) for after in list_indexes(overlapping))
        for after in self._added:
            overlapping = self._old.select_overlapping(self._new.entries[after])
            pairs.update((after, before) for before in list_indexes(overlapping))

        for after, before in sorted(pairs):
            entry = self._new.entries[after]
            if entry.permits == self._old.entries[before].permits:
                continue
            if packets := self._select_decided(before, after, within):
                yield entry.permits, Decision(None if after == len(self._new.entries) - 1 else entry, packets)

    def _select_decided(self, before: int, after: int, within: PacketSet) -> PacketSet:
        """Return the packets that the old entry at `before` decided, and that the new one at `after` decides."""
        old = self._old.entries[before]
        new = self._new.entries[after]
        in_old = self._old.select_overlapping(old) & self._old.select_overlapping(new)
        in_new = self._new.select_overlapping(old) & self._new.select_overlapping(new)

        # Such a packet meets the conditions of both entries, so neither may come before the other.
        in_old_before = self._old.select_earlier(before)
        in_new_before = self._new.select_earlier(after)
        if self._old_indexes.get(after, before) < before:
            in_old_before |= 1 << self._old_indexes[after]
        if self._new_indexes.get(before, after) < after:
            in_new_before |= 1 << self._new_indexes[before]

        # An entry that both versions have need not be taken off twice.
        in_old &= in_old_before
        for index in list_indexes(in_old):
            if index in self._new_indexes:
                in_new_before &= ~(1 << self._new_indexes[index])

        packets = within & select_matching(old.matches) & select_matching(new.matches)
        return self._new.subtract(self._old.subtract(packets, in_old), in_new & in_new_before)

    def list_dead(self) -> Iterator[DeadEntry]:
        """Yield the entries that earlier ones hide, unless that was so before."""
        suspects = 0
        for index in self._added:
            suspects |= self._new.select_overlapping(self._new.entries[index]) >> index << index

        for index in list_indexes(suspects):
            entry = self._new.entries[index]
            # Many lists spell out the implicit deny, whatever comes before it.
            is_final_deny = index == len(self._new.entries) - 2 and entry.meaning == _IMPLICIT_DENY.meaning
            if is_final_deny or index == len(self._new.entries) - 1 or not _is_dead(self._new, index):
                continue
            if index not in self._old_indexes or not _is_dead(self._old, self._old_indexes[index]):
                yield DeadEntry(entry, _find_hiding(self._new, index))


def _is_dead(entries: OverlapIndex, index: int) -> bool:
    entry = entries.entries[index]
    earlier = entries.select_overlapping(entry) & entries.select_earlier(index)
    return not entries.subtract(select_matching(entry.matches), earlier)


def _find_hiding(entries: OverlapIndex, index: int) -> tuple[Entry, ...]:
    """Return the first entry that hides a dead one by itself, or else all that take a part of it."""
    entry = entries.entries[index]
    packets = select_matching(entry.matches)
    parts = list(entries.list_taken(packets, entries.select_overlapping(entry) & entries.select_earlier(index)))
    whole = [part for part in parts if part[1] == packets]
    return tuple(entries.entries[earlier] for earlier, _ in whole[:1] or parts)


def _match_entries(old: Sequence[Entry], new: Sequence[Entry]) -> dict[int, int]:
    """Return the new index of each old entry that stays. One that has moved counts as removed and added."""
    positions = defaultdict(list)
    for position, entry in enumerate(old):
        positions[entry.meaning].append(position)

    # The entries that keep their order are the longest rising run of old positions. difflib needs quadratic time.
    tails: list[int] = []
    runs: list[tuple[tuple[int, int], ...]] = []
    for index, entry in enumerate(new):
        same = positions[entry.meaning]
        if not same:
            continue
        position = same.pop(0)
        length = bisect_left(tails, position)
        earlier = runs[length - 1] if length else ()
        tails[length : length + 1] = [position]
        runs[length : length + 1] = [(*earlier, (position, index))]
    return dict(runs[-1]) if runs else {}
