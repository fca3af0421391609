"""Builds the bridge between an old and a new list: a list from which each new entry can be added at once.

The bridge treats each packet as the old or the new list does. It lacks the old entries that are in the way of new ones,
and has temporary entries in their place, under numbers that neither list uses. An entry is replaced by the first of
these that works:

1. Nothing, if no packet reaches it, or if the rest of the list does the same.
2. Its two halves, such as 10.0.0.0/9 and 10.128.0.0/9 for 10.0.0.0/8.
3. A wider entry, behind an exception that treats the surplus as the rest of the list does.
4. The same with an exception that denies, or nothing at all. The bridge then has a `Gap`.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.sequenced.model import DENY, PERMIT, ListEntry, Match, find_verdict
from gitops_ctl.devices.drivers.iosxe.config.sequenced.syntax import ListSyntax

_HIGHEST_NUMBER: Final = 2**31 - 1
_MAX_SPLITS: Final = 3


class Gap(NamedTuple):
    """An old entry without an exact replacement. For a while, the list may take `action` where neither list does.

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
        vacated: the old entries that it lacks.
    """

    entries: list[ListEntry]
    temporary: list[ListEntry]
    vacated: list[ListEntry]
    gaps: list[Gap]


def has_moves(old: Sequence[ListEntry], new: Sequence[ListEntry]) -> bool:
    """Return True if a new entry repeats one that the old list has under another number, and that leaves it."""
    leaving = [entry for entry in set(old).difference(new) if entry.action]
    numbers: dict[tuple[str, Match], set[int]] = {}
    for entry in leaving:
        numbers.setdefault(entry.rule, set()).add(entry.number)
    return any(numbers.get(entry.rule, set()) - {entry.number} for entry in set(new).difference(old))


def build_bridge(old: Sequence[ListEntry], new: Sequence[ListEntry], syntax: ListSyntax) -> Bridge:
    """Return the bridge between two lists, which are sorted by number."""
    added = set(new).difference(old)
    rules = {entry.rule for entry in added if entry.action}
    numbers = {entry.number for entry in added}
    hosts = [entry for entry in added if entry.action and syntax.is_refused_if_covered(entry.match)]
    in_the_way = {
        entry
        for entry in set(old).difference(new)
        if entry.number in numbers or entry.rule in rules or _blocks_host(entry, hosts)
    }

    bridge = _BridgeBuilder(old, new, syntax).build(in_the_way)
    is_in_order = [entry.number for entry in bridge.entries] == sorted({entry.number for entry in bridge.entries})
    is_numbered = is_in_order and bridge.entries[0].number > 0
    if is_numbered and not any(_blocks_host(entry, hosts) for entry in bridge.temporary):
        return bridge

    # The numbers between the entries that stay do not serve. Those behind the list do, if all later entries go there.
    first = min(entry.number for entry in in_the_way)
    return _BridgeBuilder(old, new, syntax).build({entry for entry in old if entry.number >= first})


def _blocks_host(entry: ListEntry, hosts: Sequence[ListEntry]) -> bool:
    return any(entry.number < host.number and entry.covers(host.match) for host in hosts)


class _BridgeBuilder:
    """Builds a bridge from its last entry to its first, so that it always knows the rest of the list."""

    def __init__(self, old: Sequence[ListEntry], new: Sequence[ListEntry], syntax: ListSyntax) -> None:
        self._old = old
        self._new = [*new, *syntax.implied]
        self._syntax = syntax
        self._used_rules = {entry.rule for entry in (*old, *new)}
        self._used_numbers = {entry.number for entry in (*old, *new)}
        self._rest = list(syntax.implied)
        self._originals: dict[tuple[str, Match], ListEntry] = {}
        """The old entry that each temporary rule replaces."""
        self._gaps: list[Gap] = []

    def build(self, vacated: Collection[ListEntry]) -> Bridge:
        for entry in reversed(self._old):
            if entry not in vacated:
                self._rest.insert(0, entry)
            elif entry.action:
                self._replace(entry)

        # IOS lets everything pass a list without entries.
        if not any(entry.action for entry in self._rest[: len(self._rest) - len(self._syntax.implied)]):
            self._insert([(DENY, self._syntax.nothing)], self._old[0])

        entries = self._assign_numbers()
        temporary = sorted(set(entries).difference(self._old), key=lambda entry: entry.number)
        return Bridge(entries, temporary, [entry for entry in self._old if entry in vacated], self._gaps[::-1])

    def _replace(self, entry: ListEntry) -> None:
        if self._is_decided_before(entry, entry.match):
            return
        verdict = find_verdict(self._rest, entry.match)
        if verdict == entry.action or (verdict and verdict == find_verdict(self._new, entry.match)):
            return

        if not entry.is_partly_known:
            if parts := self._split(entry.match, entry, _MAX_SPLITS):
                self._insert([(entry.action, part) for part in parts], entry)
                return
            if self._widen(entry, is_exact=True):
                return
            if self._widen(entry, is_exact=False):
                self._gaps.append(Gap(entry.number, DENY, is_beside=True))
                return
        self._gaps.append(Gap(entry.number, DENY if entry.action == PERMIT else PERMIT))

    def _split(self, match: Match, entry: ListEntry, depth: int) -> list[Match]:
        """Return parts that make up a match and that no list has, or nothing."""
        parts = []
        for half in self._syntax.split(match, entry) if depth else ():
            smaller = [half] if self._is_free(entry.action, half) else self._split(half, entry, depth - 1)
            if not smaller:
                return []
            parts += smaller
        return parts

    def _widen(self, entry: ListEntry, *, is_exact: bool) -> bool:
        """Insert a wider entry with its exception, and return True if there is one."""
        for wider, exception in self._syntax.widen(entry):
            action = find_verdict(self._rest, exception) if is_exact else DENY
            if self._is_decided_before(entry, exception):
                action = entry.action
            rules = [(entry.action, wider)]
            if action != entry.action:
                rules.insert(0, (action, exception))
            if action and all(self._is_free(*rule) for rule in rules):
                self._insert(rules, entry)
                return True
        return False

    def _is_decided_before(self, entry: ListEntry, match: Match) -> bool:
        """Return True if nothing of `match` reaches this entry of the old list."""
        return any(other.number < entry.number and other.covers(match) for other in self._old)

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
