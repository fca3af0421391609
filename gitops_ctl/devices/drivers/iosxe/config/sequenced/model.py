"""An entry of an ACL or a prefix list, and how the packets or routes that two entries match are related."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from gitops_ctl.devices.yang.tree import ConfigNode

PERMIT: Final = "permit"
DENY: Final = "deny"


class Addresses(NamedTuple):
    """The addresses that have `value` in the bits of `mask`. The default is any address."""

    value: int = 0
    mask: int = 0

    def overlaps(self, other: Addresses) -> bool:
        return not (self.value ^ other.value) & self.mask & other.mask

    def covers(self, other: Addresses) -> bool:
        return not self.mask & ~other.mask and self.overlaps(other)


class Match(NamedTuple):
    """The packets or routes that an entry matches.

    Attributes:
        source: in a prefix list, the network.
        lengths: in a prefix list, the shortest and the longest prefix.
        protocol: empty for any.
        ports: the destination ports after `eq`. They are among the conditions too.
        conditions: all other words that narrow the match, with their values. Their meaning is not known.
    """

    source: Addresses = Addresses()
    destination: Addresses = Addresses()
    lengths: tuple[int, int] = (0, 0)
    protocol: str = ""
    ports: frozenset[int] = frozenset()
    conditions: frozenset[tuple[str, str]] = frozenset()

    def may_overlap(self, other: Match) -> bool:
        """Return False only if nothing can match both."""
        if not (self.source.overlaps(other.source) and self.destination.overlaps(other.destination)):
            return False
        if self.protocol and other.protocol and self.protocol != other.protocol:
            return False
        if self.ports and other.ports and self.ports.isdisjoint(other.ports):
            return False
        return self.lengths[0] <= other.lengths[1] and other.lengths[0] <= self.lengths[1]

    def covers(self, other: Match) -> bool:
        """Return True only if all that matches `other` matches this too."""
        if not (self.source.covers(other.source) and self.destination.covers(other.destination)):
            return False
        # A further port or TCP flag widens a match, so a subset of the conditions proves nothing.
        if self.protocol not in ("", other.protocol) or (self.conditions and self.conditions != other.conditions):
            return False
        return self.lengths[0] <= other.lengths[0] and other.lengths[1] <= self.lengths[1]


@dataclass(frozen=True, slots=True)
class ListEntry:
    """A numbered entry. Two are equal if they are the same node under the same number.

    Attributes:
        action: empty for a remark.
        node: None for an entry that IOS implies at the end of the list.
        is_partly_known: it has words that `match` lacks, so it may match less.
    """

    number: int
    action: str = field(compare=False)
    match: Match = field(compare=False)
    node: ConfigNode | None = field(default=None, repr=False)
    is_partly_known: bool = field(default=False, compare=False)

    @property
    def rule(self) -> tuple[str, Match]:
        """What makes two entries duplicates."""
        return self.action, self.match

    def covers(self, match: Match) -> bool:
        return bool(self.action) and not self.is_partly_known and self.match.covers(match)

    def contradicts(self, other: ListEntry) -> bool:
        """Return True if the order of the two entries may decide about a packet."""
        return (
            self.action != other.action and bool(self.action and other.action) and self.match.may_overlap(other.match)
        )


def is_covered(match: Match, number: int, entries: Iterable[ListEntry]) -> bool:
    """Return True if nothing of `match` gets as far as `number` in a list with these entries."""
    return any(entry.number < number and entry.covers(match) for entry in entries)


def find_verdict(entries: Iterable[ListEntry], match: Match) -> str:
    """Return the action that a list takes on all of `match`, or "" if it may take both. The list denies at its end."""
    verdict = ""
    for entry in entries:
        if entry.action and entry.match.may_overlap(match):
            if verdict not in ("", entry.action):
                return ""
            verdict = entry.action
            if entry.covers(match):
                return verdict
    return "" if verdict == PERMIT else DENY
