"""Decides which writes wait for other writes, so that no outage comes between them. No I/O.

A device *relies* on another if its write causes an outage while the other lacks its own. The manager asks again after
each write, so a wait ends as soon as the network has what was missing.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.core.ids import sort_names
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.config.outages.consent import is_covered, name_in_consent
from gitops_ctl.devices.config.plan.outages import DueWrites
from gitops_ctl.devices.consequences.model import Consequence, Effect

MAX_PARTS: Final = 8
"""Each part costs two analyses. So more devices are tried in parts of those that have equally many cables."""

_Part: TypeAlias = frozenset[str]


class WriteWait(NamedTuple):
    """Why the write of a device waits for others.

    Attributes:
        first: the devices that are written before it.
        obstructed: the devices that cannot be written now, among these and those that they rely on.
        is_blocked: one of those needs a person, and not just time.
        outage: one that its write would cause now.
    """

    first: Sequence[str]
    obstructed: Sequence[str]
    is_blocked: bool
    outage: Consequence

    @property
    def reason(self) -> GrantReason:
        return GrantReason.OTHER_WRITE_BLOCKED if self.is_blocked else GrantReason.OTHER_WRITE_FIRST


class MutualWrites(NamedTuple):
    """Devices that rely on each other, so that each order has an outage. `cut_off` lose their management in it."""

    devices: Sequence[str]
    cut_off: Sequence[str]


@dataclass(frozen=True, slots=True)
class WriteOrder:
    """The devices that wait for other writes, and those for which no order helps."""

    waits: Mapping[str, WriteWait] = field(default_factory=dict)
    mutual: Sequence[MutualWrites] = ()


def plan_order(due: DueWrites, *, held: Collection[str]) -> WriteOrder:
    """Return the order of the writes that are neither held nor stalled."""
    free = frozenset(due.after.keys() - {*held, *due.stalled})
    parts = _split(due, free)
    if len(parts) < 2:
        return WriteOrder()

    reliance = _Reliance(due, parts)
    waits = {device: wait for device in reliance.needed if (wait := reliance.find_wait(device))}
    return WriteOrder(waits, list(reliance.list_mutual()))


def _split(due: DueWrites, free: Collection[str]) -> list[_Part]:
    """Return the devices in the parts that are tried together. The members of a group are written together anyway."""
    units: dict[tuple[str, str], set[str]] = defaultdict(set)
    for device in sorted(free):
        units[("group", due.groups[device]) if device in due.groups else ("device", device)].add(device)
    if len(units) <= MAX_PARTS:
        return list(map(frozenset, units.values()))

    # Closets, distribution switches and cores differ in their number of cables. The lowest counts are told apart.
    cables = Counter(end for cable in due.cabling.cables for end in (cable.device, cable.peer))
    counts = {key: max(cables[device] for device in unit) for key, unit in units.items()}
    distinct = sorted(set(counts.values()))
    parts: dict[tuple[int, bool], set[str]] = defaultdict(set)
    for key, unit in units.items():
        tier = distinct.index(counts[key]) * MAX_PARTS // len(distinct)
        parts[tier, not unit.isdisjoint(due.obstructed)] |= unit
    return list(map(frozenset, parts.values()))


class _Reliance:
    """Finds which parts each device relies on.

    Attributes:
        needed: by device, those parts.
    """

    def __init__(self, due: DueWrites, parts: Sequence[_Part]) -> None:
        self._due = due
        self._parts = parts
        self._part_of = {device: part for part in parts for device in part}
        self._outages: dict[str, list[Consequence]] = defaultdict(list)
        self.needed: dict[str, set[_Part]] = defaultdict(set)

        # Who causes an outage when all but one part are written needs that part.
        for part in parts:
            for device in self._try_writing(self._part_of.keys() - part):
                self.needed[device].add(part)

        # Who needs just one of several, such as two gateways, shows only when those are all left out.
        obstructed = {part for part in parts if not part.isdisjoint(due.obstructed)}
        if obstructed:
            for device in self._try_writing(self._part_of.keys() - _unite(obstructed)) - self.needed.keys():
                self.needed[device] = obstructed
        unexplained = {device for part in parts for device in self._try_writing(part)} - self.needed.keys()
        independent = {part for part in parts if part.isdisjoint(self._outages)}
        for device in unexplained:
            self.needed[device] = independent

        self._reached = {part: self._follow(part) for part in parts}

    def _try_writing(self, written: Collection[str]) -> set[str]:
        """Note the outages that come only while just these devices are written, and return who causes them."""
        outages = self._due.find_unconsented(written)
        if not outages:
            return set()

        lasting = set(map(name_in_consent, self._due.find_outages(self._part_of)))
        harmful = self._due.terms.keys() & written
        causers = set()
        for outage in outages:
            if not is_covered(outage, lasting):
                for device in _list_causers(outage, harmful):
                    self._outages[device].append(outage)
                    causers.add(device)
        return causers

    def _list_needed(self, part: _Part) -> set[_Part]:
        return {other for device in part & self.needed.keys() for other in self.needed[device]}

    def _follow(self, start: _Part) -> set[_Part]:
        """Return the parts that one relies on, directly or not. It is among them if they rely on it too."""
        reached: set[_Part] = set()
        pending = self._list_needed(start)
        while pending:
            part = pending.pop()
            reached.add(part)
            pending |= self._list_needed(part) - reached
        return reached

    def _find_circle(self, part: _Part) -> set[_Part]:
        """Return the parts that rely on this one as it does on them, with itself; none if there is no such part."""
        return {other for other in self._reached[part] if part in self._reached[other]}

    def _list_obstructed(self, parts: Iterable[_Part]) -> set[str]:
        return _unite(parts).intersection(self._due.obstructed)

    def find_wait(self, device: str) -> WriteWait | None:
        """Return what a device waits for, or None if it may be written now."""
        own = self._part_of[device]
        circle = self._find_circle(own)
        first = self.needed[device] - circle

        # No order helps within a circle. But none of it starts before all of it can follow.
        if self.needed[device] & circle:
            first |= self._reached[own] - circle
            first |= {part for part in circle - {own} if self._list_obstructed([part])}

        if not first:
            return None
        behind = first.union(*(self._reached[part] for part in first)) - {own}
        obstructed = self._list_obstructed(behind)
        is_blocked = not obstructed.issubset(self._due.delayed)
        return WriteWait(sort_names(_unite(first)), sort_names(obstructed), is_blocked, self._outages[device][0])

    def list_mutual(self) -> Iterator[MutualWrites]:
        circles = {frozenset(self._find_circle(part)) for part in self._parts} - {frozenset()}
        for circle in sorted(circles, key=lambda parts: min(_unite(parts))):
            devices = {device for device in _unite(circle) if self.needed.get(device, set()) & circle}
            lost = (item for device in devices for item in self._outages[device])
            cut_off = {item.device for item in lost if item.effect in (Effect.MANAGEMENT_LOST, Effect.LOGIN_LOST)}
            yield MutualWrites(sort_names(devices), sort_names(cut_off & devices))


def _list_causers(outage: Consequence, harmful: Collection[str]) -> Collection[str]:
    """Return the written devices behind an outage. A cause may name the end of a link that is not written yet."""
    named = {cause.device for cause in outage.causes if cause.device in harmful}
    peers = {cause.peer for cause in outage.causes if cause.peer in harmful}
    sufferer = {outage.device} if outage.device in harmful else set()
    return named or peers or sufferer or harmful


def _unite(parts: Iterable[_Part]) -> set[str]:
    return set().union(*parts)
