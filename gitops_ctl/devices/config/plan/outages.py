"""Decides which devices wait for a consent, because the writes that are due would cause an outage. No I/O.

The writes are judged together, from what each device has to what Git declares. So a later commit neither hides a held
one nor carries it along, and a commit that repairs it releases it.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from gitops_ctl.devices.config.outages.consent import (
    WriteTerms,
    group_by_culprit,
    is_covered,
    list_culprits,
    select_unconsented,
)
from gitops_ctl.devices.consequences.analysis import find_outages
from gitops_ctl.devices.consequences.cabling import NetworkCabling
from gitops_ctl.devices.consequences.model import Consequence
from gitops_ctl.devices.consequences.switch import Switch


@dataclass(frozen=True, slots=True, kw_only=True)
class DueWrites:
    """The network of one namespace, with the writes that Git asks for and the devices do not have yet.

    Attributes:
        before: all switches as they are.
        after: those that are to be written.
        compared: what Git declares for those that are only compared, and lack it.
        stalled: those of them whose write has failed or is halted.
        obstructed: those of them that cannot be written for now, as in a pause.
        delayed: those of the obstructed ones that may go on without a person, as when their window opens.
        groups: for each member of a `checks.group`, the name of that group.
        terms: of those whose write may make something worse.
        list_commits: returns the commits that a device lacks.
        list_harmful_commits: returns those of them that may make something worse.
        list_accepted: returns the outages named by the consents of the switches that have those commits already.
        known_outages: the results of `find_outages` so far, by the written devices.
    """

    before: Mapping[str, Switch]
    after: Mapping[str, Switch]
    compared: Mapping[str, Switch] = field(default_factory=dict)
    stalled: Collection[str] = ()
    obstructed: Collection[str] = ()
    delayed: Collection[str] = ()
    groups: Mapping[str, str] = field(default_factory=dict)
    terms: Mapping[str, WriteTerms]
    cabling: NetworkCabling
    list_commits: Callable[[str], Collection[str]]
    list_harmful_commits: Callable[[str], Collection[str]]
    list_accepted: Callable[[str], Collection[str]] = lambda _device: ()
    known_outages: dict[frozenset[str], list[Consequence]] = field(default_factory=dict)

    @property
    def declared(self) -> dict[str, Switch]:
        """The switches that differ from Git, as Git has them."""
        return {**self.compared, **self.after}

    def find_outages(self, written: Iterable[str]) -> list[Consequence]:
        """Return the outages if only these devices are written."""
        devices = frozenset(written)
        if devices not in self.known_outages:
            after = {device: switch for device, switch in self.after.items() if device in devices}
            self.known_outages[devices] = find_outages(self.before, after, self.cabling, self.declared)
        return self.known_outages[devices]

    def find_unconsented(self, written: Collection[str]) -> list[Consequence]:
        """Return those of the outages that need a consent, and have none."""
        terms = {device: own for device, own in self.terms.items() if device in written}
        if not any(own.is_guarded for own in terms.values()):
            return []
        return [
            item
            for item in select_unconsented(self.find_outages(written), terms)
            if not all(is_covered(item, self.list_accepted(device)) for device in list_culprits(item, terms))
        ]


class CommitHold(NamedTuple):
    """Some outages that lack a consent, and the devices that wait for it."""

    outages: Sequence[Consequence]
    devices: Sequence[str]


def plan_holds(due: DueWrites) -> list[CommitHold]:
    """Return the devices that must not be written, with the outages that they wait for.

    A commit is held on all its devices, because half of a change can do harm of its own.
    """
    outages = due.find_unconsented(due.after.keys())
    holds = _hold_commits(due, outages)

    # A write may rely on a device that is held or stalled, as when it uses a VLAN that the trunk there was to get.
    unwritten = {*due.stalled, *(device for hold in holds for device in hold.devices)}
    while unwritten and (further := due.find_unconsented(due.after.keys() - unwritten)):
        outages = outages or further
        relying = {device for hold in _hold_commits(due, further, held=unwritten) for device in hold.devices}
        holds.append(CommitHold(outages, sorted(relying - unwritten)))
        unwritten |= relying
    return holds


def _hold_commits(due: DueWrites, outages: Sequence[Consequence], held: Collection[str] = ()) -> list[CommitHold]:
    """Return the devices that cause these outages, and those that lack one of the commits behind them."""
    caused = group_by_culprit(outages, due.terms.keys() - set(held))
    if not caused:
        return []

    by_commit: dict[str, set[Consequence]] = defaultdict(set)
    for device, own in caused.items():
        for commit in due.list_harmful_commits(device):
            by_commit[commit].update(own)

    holds = []
    lacking: dict[frozenset[str], list[str]] = defaultdict(list)
    for device in due.after:
        if commits := frozenset(by_commit.keys() & due.list_commits(device)):
            lacking[commits].append(device)
        elif device in caused:  # no commit of its own is harmful, only all of them together
            holds.append(CommitHold(caused[device], [device]))

    for commits, devices in lacking.items():
        behind = set().union(*(by_commit[commit] for commit in commits))
        holds.append(CommitHold([item for item in outages if item in behind], devices))
    return holds
