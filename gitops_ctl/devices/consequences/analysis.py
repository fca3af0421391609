"""Says what a change of some switches makes worse, by the switch that suffers."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Final

from gitops_ctl.devices.consequences.cabling import NetworkCabling, select_in_band
from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.dhcp import list_dhcp_losses
from gitops_ctl.devices.consequences.disagreements import (
    Disagreement,
    list_link_disagreements,
    list_routed_disagreements,
)
from gitops_ctl.devices.consequences.facts import list_fact_gaps
from gitops_ctl.devices.consequences.filters.logins import list_narrowed_logins
from gitops_ctl.devices.consequences.hosts import HostJudge
from gitops_ctl.devices.consequences.management import list_management_losses
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level, sort_consequences
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.outbound_lists import correct_management_losses, list_closed_links
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.protocols import list_protocol_risks
from gitops_ctl.devices.consequences.redundancy import (
    list_deviating_members,
    list_doubtful_guards,
    list_lost_gateways,
    list_lost_paths,
    list_lost_routed_links,
    list_moved_roots,
    list_narrowed_gateways,
)
from gitops_ctl.devices.consequences.removals.findings import FindingJudge
from gitops_ctl.devices.consequences.removals.judge import RemovalJudge
from gitops_ctl.devices.consequences.routing.losses import RouteJudge
from gitops_ctl.devices.consequences.switch import Switch, has_edits, may_worsen
from gitops_ctl.devices.consequences.unknown_ends import list_lost_next_hops, list_unknown_ends

MAX_JUDGED_WAVES: Final = 8
"""Each state between two waves costs as much as the change itself, so a longer rollout is sampled."""


def find_consequences(
    before: Mapping[str, Switch],
    after: Mapping[str, Switch],
    cabling: NetworkCabling,
    waves: Sequence[Collection[str]] = (),
    declared: Mapping[str, Switch] | None = None,
) -> list[Consequence]:
    """Return what gets worse when switches go from `before` to `after`, the worst first.

    `after` needs only the switches that change. One that is new is taken to have its data already. `waves` is the
    order in which they are written, if that is known. `declared` is as for `find_outages`.
    """
    change = build_change(before, after, cabling, declared)
    if change is None:
        return []

    found = _list_findings(change)
    locked = {item.device for item in found if item.effect is Effect.LOGIN_LOST and item.level is Level.OUTAGE}
    found += (item for item in list_narrowed_logins(before, change.edited) if item.device not in locked)

    explained = {(cause.device, cause.interface) for item in found for cause in item.causes}
    found += (item for item in _list_new_disagreements(change) if not _is_explained(item, explained))
    found += _list_short_outages(change, waves, known={item.name for item in found if item.needs_consent})
    return _complete(change, found)


def find_outages(
    before: Mapping[str, Switch],
    after: Mapping[str, Switch],
    cabling: NetworkCabling,
    declared: Mapping[str, Switch] | None = None,
) -> list[Consequence]:
    """Return only those results of `find_consequences` that need a consent, at a lower cost.

    If `after` has only some of the writes that Git asks for, `declared` has them all.
    """
    change = build_change(before, after, cabling, declared)
    return _complete(change, _list_outages(change)) if change else []


def build_change(
    before: Mapping[str, Switch],
    after: Mapping[str, Switch],
    cabling: NetworkCabling,
    declared: Mapping[str, Switch] | None = None,
) -> NetworkChange | None:
    """Return the two states of the network; None if no edit can make anything worse."""
    edited = {name: switch for name, switch in after.items() if name in before and has_edits(before[name], switch)}
    if not any(may_worsen(before[name], switch) for name, switch in edited.items()):
        return None
    switches = dict(sorted({**after, **before}.items()))
    return NetworkChange(Network(switches, select_in_band(cabling, switches)), edited, declared)


def _list_findings(change: NetworkChange) -> list[Consequence]:
    """Return what the model finds, and the removals that it cannot clear."""
    paths = VlanPaths(change)
    routes = RouteJudge(paths)
    found = [
        *_list_losses(paths, routes),
        *list_lost_paths(paths),
        *list_lost_gateways(paths),
        *list_moved_roots(change),
        *list_doubtful_guards(change),
        *list_deviating_members(change),
        *list_narrowed_gateways(paths),
        *list_protocol_risks(change),
    ]
    found = routes.add_risks(found)
    found += _list_unknown_ends(paths, found)

    # A secondary subnet repeats the doubt about its VLAN.
    repeated = {item._replace(remedy="") for item in found if item.remedy and item.needs_consent}
    found = [item for item in found if item not in repeated]
    found += list(list_fact_gaps(change, found))

    judges = {device: RemovalJudge(change, device) for device in change.edited}
    takers = {device for device, judge in judges.items() if judge.takes_away}
    found = list(FindingJudge(change, found, takers).list_findings())
    return [*found, *(item for judge in judges.values() for item in judge.list_consequences(found))]


def _list_losses(paths: VlanPaths, routes: RouteJudge) -> list[Consequence]:
    """Return the consequences that can be outages."""
    found = [
        *HostJudge(paths).list_consequences(),
        *list_dhcp_losses(paths),
        *list_management_losses(paths),
        *list_lost_routed_links(paths.change),
    ]
    known = correct_management_losses(paths.change, found)
    known += routes.list_losses(known)
    return [*known, *list_closed_links(paths.change, found, known)]


def _list_unknown_ends(paths: VlanPaths, found: Sequence[Consequence]) -> list[Consequence]:
    """A port that is the cause of something that is held needs no second line."""
    explained = {(cause.device, cause.interface) for item in found if item.needs_consent for cause in item.causes}
    unknown = (*list_unknown_ends(paths.change), *list_lost_next_hops(paths.change))
    return [item for item in unknown if not _is_explained(item, explained)]


def _list_outages(change: NetworkChange) -> list[Consequence]:
    return [item for item in _list_findings(change) if item.needs_consent]


def _list_short_outages(
    change: NetworkChange, waves: Sequence[Collection[str]], known: set[str]
) -> Iterator[Consequence]:
    """Yield as risks the outages that last only from one wave to a later one, and are not among the `known` names."""
    steps = [number for number, wave in enumerate(waves, 1) if not change.edited.keys().isdisjoint(wave)][:-1]
    stride = -(-len(steps) // MAX_JUDGED_WAVES) or 1
    for number in steps[::stride]:
        written = {name: change.edited[name] for wave in waves[:number] for name in wave if name in change.edited}
        for outage in _list_outages(NetworkChange(change.before, written, {**change.edited, **change.declared})):
            if outage.level is Level.OUTAGE and outage.name not in known:
                known.add(outage.name)
                yield outage._replace(level=Level.RISK, doubt=f"that lasts only from wave {number} to a later one")


def _list_new_disagreements(change: NetworkChange) -> Iterator[Consequence]:
    old = [*list_link_disagreements(link for link, _ in change.changed_links)]
    new = [*list_link_disagreements(link for _, link in change.changed_links)]
    pairs = ((change.before.switches[name], switch) for name, switch in change.edited.items())
    if any((first.interfaces, first.routing) != (second.interfaces, second.routing) for first, second in pairs):
        old += list_routed_disagreements(change.before.switches)
        new += list_routed_disagreements(change.after.switches)

    # An old difference stays old when its values change, as when both ends of a trunk get a VLAN.
    known = set(map(_identify, old))
    for item in new:
        if _identify(item) not in known:
            known.add(_identify(item))
            place = item.place if item.place.device in change.edited else item.other
            peer = item.other if place is item.place else item.place
            cause = Cause(Fault.OTHER, place.device, place.interface, place.pointer, "", peer.device, peer.interface)
            yield Consequence(Level.RISK, Effect.DEVICES_DISAGREE, place.device, causes=(cause,), detail=item.message)


def _identify(item: Disagreement) -> tuple[frozenset[str], str]:
    return frozenset((str(item.place), str(item.other))), item.hint


def _is_explained(item: Consequence, explained: Collection[tuple[str, str]]) -> bool:
    cause = item.causes[0]
    ends = ((cause.device, cause.interface), (cause.peer, cause.peer_interface))
    return any(interface and (device, interface) in explained for device, interface in ends)


def _complete(change: NetworkChange, found: Iterable[Consequence]) -> list[Consequence]:
    """Return the consequences with the names of their VLANs, sorted by level, switch and VLAN."""
    named = (
        item._replace(vlan_name=change.get_vlan_name(item.device, item.vlan)) if item.vlan else item for item in found
    )
    return sort_consequences(named)
