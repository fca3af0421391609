"""Says what an edit of an access list newly denies and admits, and which entries it leaves without effect."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from gitops_ctl.devices.consequences.filters.evaluate import Decision, filter_packets, is_too_long
from gitops_ctl.devices.consequences.filters.model import AccessList, Entry, Match
from gitops_ctl.devices.consequences.filters.packets import ALL_PACKETS, PacketSet, select_matching, unite_packets

_ADMIT_ALL = Entry(sequence=0, position=0, permits=True, matches=(Match(),))
"""What a list without entries does."""


class DeadEntry(NamedTuple):
    """An entry that no packet reaches. `earlier` has the entries that take its packets."""

    entry: Entry
    earlier: tuple[Entry, ...]


class ListDifference(NamedTuple):
    """What differs between two versions of a list. It is false if nothing does.

    Attributes:
        denied, admitted: the packets that may newly get that verdict, by the entry of the new version that gives it.
            If that version has no entries, the one decision of `admitted` has no entry.
        dead: the entries that newly match no packet.
        rare: the entries that came or went, and match no ordinary packet.
        is_too_long: one version is too long to be compared.
    """

    denied: tuple[Decision, ...] = ()
    admitted: tuple[Decision, ...] = ()
    dead: tuple[DeadEntry, ...] = ()
    rare: tuple[Entry, ...] = ()
    is_too_long: bool = False

    def __bool__(self) -> bool:
        return any(self)

    @property
    def may_admit_less(self) -> bool:
        return bool(self.denied) or self.is_too_long


@lru_cache(maxsize=64)  # the switches of a campus share their lists
def compare_lists(old: AccessList, new: AccessList, within: PacketSet = ALL_PACKETS) -> ListDifference:
    """Return what changes for the packets of `within` when `new` replaces `old`. The numbers of entries do not matter."""
    removed, added = _find_edits(old.entries or (_ADMIT_ALL,), new.entries or (_ADMIT_ALL,))
    if not removed and not added:
        return ListDifference()
    if is_too_long(old) or is_too_long(new):
        return ListDifference(is_too_long=True)

    # A packet that matches no edited entry gets the same verdict as before, so a small edit of a long list is cheap.
    closed = _select(removed, permits=True) | _select(added, permits=False)
    opened = _select(removed, permits=False) | _select(added, permits=True)
    closed &= within
    opened &= within
    may_have_passed = closed - filter_packets(old, closed).denied
    may_have_stopped = opened - filter_packets(old, opened).admitted

    return ListDifference(
        denied=_select_decisions(new, may_have_passed, permits=False),
        admitted=_select_decisions(new, may_have_stopped, permits=True),
        dead=tuple(_list_newly_dead(old, new, added)),
        rare=tuple(entry for entry in (*removed, *added) if entry.is_rare),
    )


def _find_edits(old: Sequence[Entry], new: Sequence[Entry]) -> tuple[list[Entry], list[Entry]]:
    """Return the entries that only `old` has, and those that only `new` has. One that has moved is in both."""
    positions = defaultdict(list)
    for position, entry in enumerate(old):
        positions[entry.meaning].append(position)

    # The entries that keep their order are the longest rising run of old positions (Hunt and Szymanski, 1977).
    # difflib takes quadratic time for a list that is reversed.
    tails: list[int] = []
    runs: list[tuple[tuple[int, int], ...]] = []
    for index, entry in enumerate(new):
        same = positions[entry.meaning]
        if not same:
            continue
        position = same.pop(0)
        length = bisect_left(tails, position)
        run = (*runs[length - 1], (position, index)) if length else ((position, index),)
        tails[length : length + 1] = [position]
        runs[length : length + 1] = [run]

    kept = dict(runs[-1]) if runs else {}
    kept_indexes = set(kept.values())
    removed = [entry for position, entry in enumerate(old) if position not in kept]
    added = [entry for index, entry in enumerate(new) if index not in kept_indexes]
    return removed, added


def _select(entries: Iterable[Entry], *, permits: bool) -> PacketSet:
    own = (entry for entry in entries if entry.permits == permits and not entry.is_rare)
    return unite_packets(select_matching(entry.matches) for entry in own)


def _select_decisions(access_list: AccessList, packets: PacketSet, *, permits: bool) -> tuple[Decision, ...]:
    """Return the decisions that may give some packets a verdict."""
    if not access_list.entries:
        return (Decision(None, packets),) if permits and packets else ()

    result = filter_packets(access_list, packets)
    decisions = [item for item in result.decisions if item.permits == permits]

    # An entry with a condition does not matter for the packets that get the same verdict without it.
    selected = (
        item if item.is_certain else item._replace(packets=item.packets & result.undecided) for item in decisions
    )
    return tuple(item for item in selected if item.packets)


def _list_newly_dead(old: AccessList, new: AccessList, added: Sequence[Entry]) -> Iterator[DeadEntry]:
    """Yield the entries of `new` that an earlier one hides, unless that was so before."""
    edited = unite_packets(select_matching(entry.matches) for entry in added)
    new_entries = set(added)
    was_dead = None
    for entry in _list_dead(new):
        if not edited & select_matching(entry.matches):
            continue
        if entry not in new_entries:
            was_dead = {item.meaning for item in _list_dead(old)} if was_dead is None else was_dead
            if entry.meaning in was_dead:
                continue
        decisions = filter_packets(new, select_matching(entry.matches)).decisions
        yield DeadEntry(entry, tuple(item.entry for item in decisions if item.entry and item.is_certain))


def _list_dead(access_list: AccessList) -> Iterator[Entry]:
    remaining = ALL_PACKETS
    for entry in access_list.entries:
        matched = remaining & select_matching(entry.matches)
        if not matched and not _is_explicit_final_deny(entry, access_list):
            yield entry
        if not entry.condition:
            remaining -= matched


def _is_explicit_final_deny(entry: Entry, access_list: AccessList) -> bool:
    """Return True for a last `deny ip any any`. Many lists end with one, whatever comes before it."""
    return entry is access_list.entries[-1] and entry.meaning == (False, (Match(),), "")
