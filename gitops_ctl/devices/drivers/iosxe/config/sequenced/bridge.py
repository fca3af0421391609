"""Builds the bridge between an old and a new list: the new list, without the entries that clash with the old one.

Temporary entries stand in for those, under numbers that neither list uses. So the bridge has the effect of the new list,
and a device can go between it and either list without losing an entry. The first of these that works stands in:

1. Nothing, if no packet reaches the entry, or if the rest of the list does the same.
2. Its two halves, such as 10.0.0.0/9 and 10.128.0.0/9 for 10.0.0.0/8.
3. A wider entry, behind an exception that treats the surplus as the rest of the list does.
4. Nothing, if the rest of the list does what the old list does.
5. A wider entry with an exception that denies, or nothing at all. The bridge then has a `Gap`.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Final, NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.sequenced.model import (
    DENY,
    PERMIT,
    ListEntry,
    Match,
    find_verdict,
    is_covered,
)
from gitops_ctl.devices.drivers.iosxe.config.sequenced.syntax import ListSyntax

_HIGHEST_NUMBER: Final = 2**31 - 1
_MAX_SPLITS: Final = 3


class Gap(NamedTuple):
    """A new entry without an exact stand-in. For a while, the list may take `action` where neither list does.

    With `is_beside`, that concerns only other addresses than those of the entry.
    """

    number: int
    action: str
    is_beside: bool = False


@dataclass(frozen=True, slots=True)
class Bridge:
    """The list between the old and the new one.

    Attributes:
        temporary: those of the entries that neither list has.
        deferred: the entries of the new list that it lacks.
    """

    entries: list[ListEntry]
    temporary: list[ListEntry]
    deferred: list[ListEntry]
    gaps: list[Gap]


def has_moves(old: Sequence[ListEntry], new: Sequence[ListEntry]) -> bool:
    """Return True if a new entry repeats one that the old list has under another number, and that leaves it."""
    leaving = [entry for entry in set(old).difference(new) if entry.action]
    numbers: dict[tuple[str, Match], set[int]] = {}
    for entry in leaving:
        numbers.setdefault(entry.rule, set()).add(entry.number)
    return any(numbers.get(entry.rule, set()) - {entry.number} for entry in set(new).difference(old))


def has_blocked_entries(old: Sequence[ListEntry], new: Sequence[ListEntry], syntax: ListSyntax) -> bool:
    """Return True if IOS refuses a new entry until an old one that covers it has left."""
    leaving = set(old).difference(new)
    return any(_is_blocked(entry, leaving, syntax) for entry in set(new).difference(old))


def build_bridge(old: Sequence[ListEntry], new: Sequence[ListEntry], syntax: ListSyntax) -> Bridge:
    """Return the bridge between two lists, which are sorted by number and have moves or blocked entries."""
    leaving = set(old).difference(new)
    rules = {entry.rule for entry in leaving if entry.action}
    numbers = {entry.number for entry in leaving}
    clashing = {
        entry
        for entry in set(new).difference(old)
        if entry.number in numbers or entry.rule in rules or _is_blocked(entry, leaving, syntax)
    }

    bridge = _BridgeBuilder(old, new, syntax).build(clashing)
    is_in_order = all(first < second for first, second in pairwise((0, *(entry.number for entry in bridge.entries))))
    if is_in_order and not any(_is_blocked(entry, bridge.temporary, syntax) for entry in new):
        return bridge

    # The numbers between the other entries do not serve. Those behind the list do, if all later entries go there.
    first = min(entry.number for entry in clashing)
    return _BridgeBuilder(old, new, syntax).build({entry for entry in new if entry.number >= first})


def _is_blocked(entry: ListEntry, others: Iterable[ListEntry], syntax: ListSyntax) -> bool:
    return syntax.is_refused_if_covered(entry.match) and is_covered(entry.match, entry.number, others)


class _BridgeBuilder:
    """Builds a bridge from its last entry to its first, so that it always knows the rest of the list."""

    def __init__(self, old: Sequence[ListEntry], new: Sequence[ListEntry], syntax: ListSyntax) -> None:
        self._old = [*old, *syntax.implied]
        self._new = new
        self._syntax = syntax
        self._used_rules = {entry.rule for entry in (*old, *new)}
        self._used_numbers = {entry.number for entry in (*old, *new)}
        self._rest = list(syntax.implied)
        self._originals: dict[tuple[str, Match], ListEntry] = {}
        """The new entry for which each temporary rule stands."""
        self._gaps: list[Gap] = []

    def build(self, deferred: Collection[ListEntry]) -> Bridge:
        for entry in reversed(self._new):
            if entry not in deferred:
                self._rest.insert(0, entry)
            elif entry.action:
                self._replace(entry)

        # IOS lets everything pass a list without entries.
        if not self._originals and not any(entry.action and entry.node for entry in self._rest):
            self._insert([(DENY, self._syntax.nothing)], self._new[0])

        entries = self._assign_numbers()
        temporary = [entry for entry in entries if entry.number not in self._used_numbers]
        return Bridge(entries, temporary, [entry for entry in self._new if entry in deferred], self._gaps[::-1])

    def _replace(self, entry: ListEntry) -> None:
        verdict = find_verdict(self._rest, entry.match)
        if verdict == entry.action or is_covered(entry.match, entry.number, self._new):
            return
        if self._insert_halves(entry) or self._insert_wider(entry, is_exact=True):
            return
        if verdict and verdict == find_verdict(self._old, entry.match):
            return

        if self._insert_wider(entry, is_exact=False):
            self._gaps.append(Gap(entry.number, DENY, is_beside=True))
        else:
            self._gaps.append(Gap(entry.number, DENY if entry.action == PERMIT else PERMIT))

    def _insert_halves(self, entry: ListEntry) -> bool:
        """Insert the parts of an entry, and return True if it has any."""
        parts = [] if entry.is_partly_known else self._split(entry.match, entry, _MAX_SPLITS)
        self._insert([(entry.action, part) for part in parts], entry)
        return bool(parts)

    def _split(self, match: Match, entry: ListEntry, depth: int) -> list[Match]:
        """Return parts that make up a match and that no list has, or nothing."""
        if depth == 0:
            return []
        parts = []
        for half in self._syntax.split(match, entry):
            smaller = [half] if self._is_free(entry.action, half) else self._split(half, entry, depth - 1)
            if not smaller:
                return []
            parts += smaller
        return parts

    def _insert_wider(self, entry: ListEntry, *, is_exact: bool) -> bool:
        """Insert a wider entry with its exception, and return True if there is one."""
        if entry.is_partly_known:
            return False
        for wider, exception in self._syntax.widen(entry):
            action = find_verdict(self._rest, exception) if is_exact else DENY
            if is_covered(exception, entry.number, self._new):
                action = entry.action  # nothing of the surplus gets this far

            rules = [(entry.action, wider)]
            if action != entry.action:
                rules.insert(0, (action, exception))
            if action and all(self._is_free(*rule) for rule in rules):
                self._insert(rules, entry)
                return True
        return False

    def _is_free(self, action: str, match: Match) -> bool:
        return (action, match) not in self._used_rules and not self._syntax.is_refused_if_covered(match)

    def _insert(self, rules: Sequence[tuple[str, Match]], original: ListEntry) -> None:
        self._used_rules.update(rules)
        self._originals |= dict.fromkeys(rules, original)
        self._rest[:0] = [ListEntry(0, action, match) for action, match in rules]

    def _assign_numbers(self) -> list[ListEntry]:
        """Give each temporary entry the last free number before the next entry."""
        number = min(max(self._used_numbers) + len(self._originals), _HIGHEST_NUMBER) + 1
        entries = []
        for entry in reversed(self._rest):
            if entry.node is not None:
                number = entry.number
                entries.append(entry)
            elif (original := self._originals.get(entry.rule)) is not None:
                number -= 1
                while number in self._used_numbers:
                    number -= 1
                entries.append(self._syntax.build(number, entry.action, entry.match, original))
        return entries[::-1]
