"""Finds the settings by which a change takes routes away, so that a loss names the edit and not only its symptom."""

from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from functools import cached_property
from typing import Final, NamedTuple

from msgspec.structs import replace

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.routing.bgp_routes import Session
from gitops_ctl.devices.consequences.routing.delivery import Outcome
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.hops import Evidence, PathEnd
from gitops_ctl.devices.consequences.routing.neighbors import Adjacency, Speaker, list_refusals
from gitops_ctl.devices.consequences.routing.segments import Attachment, is_router
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, BgpProcess, Prefix, Process, StaticRoute

_MAX_CAUSES: Final = 8
_PEER_SETTINGS: Final = {
    "gets_default": "default-originate",
    "sets_next_hop": "next-hop-self",
    "is_client": "route-reflector-client",
    "accepts_loops": "allowas-in",
    "overrides_as": "as-override",
}
_Key = tuple[str, str]


class RouteEdit(NamedTuple):
    """An edit of the routes to one prefix; to any if that is None."""

    prefix: Prefix | None
    cause: Cause


class Differences:
    """What a change does to the interfaces, neighbors and routes of the routers."""

    def __init__(self, change: NetworkChange, before: RoutedNetwork, after: RoutedNetwork) -> None:
        self._change = change
        self._before = before
        self._after = after

    def explain(self, before: Iterable[Outcome], after: Iterable[Outcome]) -> list[Cause]:
        """Return the edits that concern the paths which some traffic had, or its destinations."""
        old_trips = [trip for outcome in before for trip in outcome.trips]
        trips = [*old_trips, *(trip for outcome in after for trip in outcome.trips)]
        hops = {hop for trip in old_trips for hop in trip.list_hops()}
        used = {item.key for hop in hops for item in (hop.out, hop.entry) if item}
        devices = {router.device for trip in trips for router, _ in trip.held}
        devices.update(device for device, _ in used)
        targets = {trip.paths.target for trip in trips}

        def is_relevant(edit: RouteEdit) -> bool:
            return edit.cause.device in devices and any(_may_route(edit.prefix, target) for target in targets)

        crossed = {(hop.out.key, hop.entry.key) for hop in hops if hop.out and hop.entry}
        disturbed = (cause for key, cause in self.disturbed_sessions.items() if key in used)
        exits = {hop.out.key for hop in hops if hop.out and hop.end is PathEnd.OUTSIDE}
        causes = [
            *(cause for key, cause in self._lost_interfaces.items() if key in used),
            *(cause for pair in sorted(crossed) for cause in self._explain_pair(*pair)),
            *(cause for key in sorted(exits) for cause in self._explain_exit(key)),
            *disturbed,
            *(edit.cause for edit in self._bgp_edits if any(_may_route(edit.prefix, target) for target in targets)),
            *(edit.cause for edit in self.route_edits if is_relevant(edit)),
        ]
        return list(dict.fromkeys(causes))[:_MAX_CAUSES]

    def explain_announcement(self, address: int) -> list[Cause]:
        """Return the edits that can keep the route to an address from a BGP neighbor."""
        edits = (*self._bgp_edits, *self.route_edits)
        causes = [
            edit.cause for edit in edits if edit.prefix is None or (edit.prefix.length and edit.prefix.has(address))
        ]
        if not causes:
            causes += (cause for _, own in self.lost_neighbors for cause in own)
            causes += self._lost_interfaces.values()
        return list(dict.fromkeys(causes))[:_MAX_CAUSES]

    @cached_property
    def lost_sessions(self) -> Sequence[tuple[Session, Sequence[Cause]]]:
        """The BGP sessions that end, or whose unmanaged neighbor may no longer accept them, with the reasons."""
        found = []
        for key, old in self._before.sessions.items():
            new = self._after.sessions.get(key)
            if new is None or old.belief.evidence > new.belief.evidence == Evidence.GUESSED:
                found.append((old, self._explain_lost_session(old)))
        return found

    def _explain_lost_session(self, old: Session) -> Sequence[Cause]:
        segments = self._before.segments
        ends = (item for address in (old.source, old.peer.address) for item in segments.by_address.get(address, ()))
        places = dict.fromkeys(item.key for item in (*ends, *(hop.out for hop in old.hops)) if item)
        if down := [self._lost_interfaces[key] for key in places if key in self._lost_interfaces]:
            return down

        faults = self._after.bgp.faults if self._after.bgp else {}
        causes = []
        for key in filter(None, (old.key, old.far)):
            router, _ = key
            if key in faults:
                causes.append(faults[key])
            elif key not in self._after.sessions and router.device in self._change.edited:
                causes.append(
                    _blame(router.device, "/routing/bgp", f"no longer has its {self._before.sessions[key].peer}")
                )
        if (new := self._after.sessions.get(old.key)) is not None:
            causes.append(
                _blame(old.router.device, new.peer.pointer, f"changes a setting that must fit its {old.peer}")
            )

        # A session also ends with the route to its neighbor.
        addresses = (old.source, old.peer.address)
        causes += (
            cause for prefix, cause in self.route_edits if prefix and prefix.length and any(map(prefix.has, addresses))
        )
        causes += (cause for item, own in self.lost_neighbors if item.own.attachment.key in places for cause in own)
        causes += (cause for key in places for cause in self._explain_exit(key))
        edited = [cause for cause in dict.fromkeys(causes) if cause.device in self._change.edited]
        return edited or [*causes, *self._lost_interfaces.values()][:_MAX_CAUSES]

    @cached_property
    def _bgp_edits(self) -> Sequence[RouteEdit]:
        edits = [RouteEdit(None, cause) for _, causes in self.lost_sessions for cause in causes]
        for device in self._change.edited:
            renewed = {item.vrf: item for item in self._after.network.switches[device].forwarding.bgp}
            for process in self._before.network.switches[device].forwarding.bgp:
                if process.vrf in renewed:
                    edits += _list_bgp_edits(device, process, renewed[process.vrf])
        return edits

    def explain_withdrawals(self, outcomes: Sequence[Outcome]) -> list[Cause]:
        """Return the edits by which a router on some paths stops announcing a route to one of their ends."""
        if not self._withdrawals:
            return []
        trips = [trip for outcome in outcomes for trip in outcome.trips]
        devices = {router.device for trip in trips for router, _ in trip.held}
        devices.update(
            item.device for trip in trips for hop in trip.list_hops() for item in (hop.out, hop.entry) if item
        )
        targets = {trip.paths.target for trip in trips}
        first_trips = [outcome.trips[0] for outcome in outcomes if outcome.trips]
        senders = {hop.router.device for trip in first_trips for hop in trip.sender.hops if hop.router}

        def is_needed(prefix: Prefix, device: str) -> bool:
            if prefix == DEFAULT_ROUTE:  # a router does not learn its own default route
                return device not in senders and any(target.subnet == DEFAULT_ROUTE for target in targets)
            return len(devices) > 1 and any(_may_route(prefix, target) for target in targets)

        return [
            cause for prefix, cause in self._withdrawals if cause.device in devices and is_needed(prefix, cause.device)
        ]

    @cached_property
    def _withdrawals(self) -> Sequence[tuple[Prefix, Cause]]:
        return [(prefix, cause) for prefix, cause in self._process_edits if prefix is not None]

    @cached_property
    def _process_edits(self) -> Sequence[RouteEdit]:
        edits: list[RouteEdit] = []
        for device in self._change.edited:
            for process in self._before.network.switches[device].forwarding.processes:
                if renewed := self._find_process(device, process):
                    edits += _list_process_edits(device, process, renewed)
        return edits

    @cached_property
    def removes_uncomputed(self) -> bool:
        """True if an edited switch loses a source of routes that is not computed."""
        edited = self._change.edited
        return any(_collect_uncomputed(self._before, name) - _collect_uncomputed(self._after, name) for name in edited)

    def loses_interface(self, device: str) -> bool:
        """Return True if an interface of a router goes down, or gets another address."""
        return any(name == device for name, _ in self._lost_interfaces)

    @cached_property
    def _lost_interfaces(self) -> Mapping[_Key, Cause]:
        found = ((key, self._explain_interface(item)) for key, item in self._before.segments.attachments.items())
        return {key: cause for key, cause in found if cause}

    def _explain_interface(self, old: Attachment) -> Cause | None:
        new = self._after.segments.attachments.get(old.key)
        if new is None:
            return self._explain_absence(old)
        if new.router != old.router:
            return new.blame(Fault.OTHER, "changes its VRF")
        if new.addresses[0] != old.addresses[0] or new.subnets[0] != old.subnets[0]:
            return new.blame(Fault.ADDRESS_REMOVED, old.interface.ipv4[0].text)
        if gone := [ip for ip in old.interface.virtual if not self._after.network.find_owners(ip)]:
            return new.blame(Fault.OTHER, f"no longer has the virtual address {gone[0]}")
        return None

    def _explain_absence(self, old: Attachment) -> Cause:
        switch = self._after.network.switches[old.device]
        if not switch.routes:
            return Cause(Fault.ROUTING_OFF, old.device)
        kept = switch.find_interface(old.interface.name)
        if kept and kept.ipv4 and not is_router(switch):
            detail = "is the last interface with an address, so there is nothing to route between"
            return Cause(Fault.OTHER, *old.key, kept.pointer, detail)
        deleted = Cause(Fault.INTERFACE_DELETED, *old.key, old.interface.pointer.rpartition("/")[0])
        return self._after.segments.faults.get(old.key, deleted)

    def _explain_pair(self, first: _Key, second: _Key) -> Sequence[Cause]:
        """Return why two interfaces that stay up no longer hear each other, or stop being neighbors."""
        if first in self._lost_interfaces or second in self._lost_interfaces:
            return ()
        own = self._after.segments.attachments[first]
        if self._after.segments.attachments[second] not in self._after.segments.find_peers(own):
            return self._explain_segment(self._before.segments.attachments[first])
        return self._lost_by_pair.get((first, second), ())

    def _explain_exit(self, key: _Key) -> Sequence[Cause]:
        """Return why an interface that stays up no longer reaches its unmanaged router."""
        new = self._after.segments.attachments.get(key)
        if new is None or self._after.segments.describe_lost_router(new) is None:
            return ()
        return self._explain_segment(self._before.segments.attachments[key])

    def _explain_segment(self, old: Attachment) -> list[Cause]:
        """Return the edits of the links that an interface's VLAN took."""
        change = self._change
        nodes = set(self._before.segments.list_nodes(old.segment))
        vlans = 1 << old.segment.vlan if old.segment else 0
        causes: list[Cause] = []
        for before, after in change.changed_links:
            if before.near.node in nodes and before.vlans & ~after.vlans & vlans:
                causes += (*after.faults, *(block.cause for block in after.blocks if block.vlans & vlans))
        return causes or [old.blame(Fault.OTHER, "no longer reaches its neighbor")]

    @cached_property
    def lost_neighbors(self) -> Sequence[tuple[Adjacency, Sequence[Cause]]]:
        """The adjacencies that end, once from each end, with the reasons."""
        kept = set(map(_identify, self._after.neighbors.adjacencies))
        lost = (item for item in self._before.neighbors.adjacencies if _identify(item) not in kept)
        return [(item, self._explain_adjacency(item)) for item in lost]

    @cached_property
    def disturbed_sessions(self) -> Mapping[_Key, Cause]:
        """The edits that a neighbor which is not managed may not accept, by their interface."""
        return {item.attachment.key: self._explain_session(item) for item in self._after.outside.list_disturbed()}

    def _explain_session(self, old: Speaker) -> Cause:
        new = self._find_speaker(old)
        if new is None:
            return self._explain_silence(old)
        if new.is_silent:
            return new.blame(f"is passive in {new.protocol}", new.member.passive_pointer)
        for name, setting in new.member.agreed.items():
            if setting.value != old.member.agreed.get(name, setting).value:
                return new.blame(f"gets the {name} {setting.value}, which its neighbor needs too", setting.pointer)
        if (inbound := new.attachment.inbound) and inbound != old.attachment.inbound:
            return new.blame(f"has the inbound list {inbound.use.name}, which may stop {new.protocol}")
        return new.blame(f"changes a setting that must fit its {new.protocol} neighbor")

    @cached_property
    def _lost_by_pair(self) -> Mapping[tuple[_Key, _Key], Sequence[Cause]]:
        return {_identify(item)[:2]: causes for item, causes in self.lost_neighbors}

    def _explain_adjacency(self, old: Adjacency) -> Sequence[Cause]:
        keys = (old.own.attachment.key, old.peer.attachment.key)
        if down := [self._lost_interfaces[key] for key in keys if key in self._lost_interfaces]:
            return down

        own, peer = (self._find_speaker(item) for item in (old.own, old.peer))
        if own is None or peer is None:
            return [self._explain_silence(item) for item, new in ((old.own, own), (old.peer, peer)) if new is None]
        # Both ends object to a difference. The one that was edited caused it.
        refusals = list(list_refusals(own, peer))
        edited = {
            new.attachment.device for new, earlier in ((own, old.own), (peer, old.peer)) if _is_edited(earlier, new)
        }
        return (
            [item for item in refusals if item.device in edited][:1]
            or refusals[:1]
            or self._explain_segment(old.own.attachment)
        )

    def _find_speaker(self, old: Speaker) -> Speaker | None:
        attachment = self._after.segments.attachments[old.attachment.key]
        return next(
            (item for item in self._after.neighbors.speakers.get(attachment, ()) if item.protocol == old.protocol), None
        )

    def _explain_silence(self, old: Speaker) -> Cause:
        device = old.attachment.device
        name = old.instance.process.name
        if process := self._find_process(device, old.instance.process):
            return old.blame(f"is no longer in {name}", process.pointer)
        return Cause(Fault.NEIGHBOR_REFUSED, device, pointer="/routing", detail=f"no longer runs {name}")

    def _find_process(self, device: str, like: Process) -> Process | None:
        processes = self._after.network.switches[device].forwarding.processes
        return next((item for item in processes if (item.name, item.vrf) == (like.name, like.vrf)), None)

    @cached_property
    def route_edits(self) -> Sequence[RouteEdit]:
        """The static routes that come or go, and what the processes stop announcing."""
        edits: list[RouteEdit] = []
        for device in self._change.edited:
            old = self._before.network.switches[device].forwarding
            new = self._after.network.switches[device].forwarding
            edits += _list_static_edits(device, old.static_routes, new.static_routes)
            edits += (edit for edit in self._process_edits if edit.cause.device == device)
            if old.other_routes and not new.other_routes:
                edits.append(RouteEdit(None, _blame(device, "/routing", f"no longer has {old.other_routes}")))
        return edits


def _collect_uncomputed(state: RoutedNetwork, device: str) -> Set[object]:
    """Return a router's sources of routes that are not computed. A tracked route with a plain one behind it is none."""
    forwarding = state.network.switches[device].forwarding
    routes = forwarding.static_routes
    plain = {item.prefix for item in routes if not item.is_tracked and not item.uncomputed}
    borders = (item.attachment.key for item in state.outside.speakers if item.attachment.device == device)
    return {forwarding.other_routes, *(item.prefix for item in routes if item.prefix not in plain), *borders} - {""}


def _may_route(prefix: Prefix | None, target: Target) -> bool:
    if prefix is None or prefix == DEFAULT_ROUTE:
        return True
    return prefix.length == 1 if target.subnet == DEFAULT_ROUTE else prefix.has(target.address)


def _identify(item: Adjacency) -> tuple[_Key, _Key, str]:
    return item.own.attachment.key, item.peer.attachment.key, item.own.protocol


def _is_edited(old: Speaker, new: Speaker) -> bool:
    return old.member != new.member or old.attachment.inbound != new.attachment.inbound


def _blame(device: str, pointer: str, detail: str) -> Cause:
    return Cause(Fault.ROUTE_CHANGED, device, pointer=pointer, detail=detail)


def _list_static_edits(device: str, old: Sequence[StaticRoute], new: Sequence[StaticRoute]) -> Iterator[RouteEdit]:
    before = {replace(route, pointer=""): route for route in old}
    after = {replace(route, pointer=""): route for route in new}
    for key, route in before.items():
        if key not in after:
            yield RouteEdit(route.prefix, _blame(device, "/routing/static_routes", f"no longer has its {route}"))
    for key, route in after.items():
        if key not in before:
            yield RouteEdit(route.prefix, _blame(device, route.pointer, f"gets a {route}"))


def _list_process_edits(device: str, old: Process, new: Process) -> Iterator[RouteEdit]:
    announced = {prefix: member.area for member in new.members for prefix in member.prefixes}
    for member in old.members:
        for prefix in member.prefixes:
            if prefix not in announced:
                yield RouteEdit(prefix, _blame(device, new.pointer, f"no longer announces {prefix} in {new.name}"))
            elif announced[prefix] != member.area:
                yield RouteEdit(prefix, _blame(device, new.pointer, f"moves {prefix} to area {announced[prefix]}"))

    is_kept = (old.originates_default, old.filters_default) == (new.originates_default, new.filters_default)
    if old.originates_default and not is_kept:
        detail = f"changes or loses `default-information originate` in {new.name}"
        yield RouteEdit(DEFAULT_ROUTE, _blame(device, new.pointer, detail))
    for source in old.redistributed.keys() - new.redistributed.keys():
        lost = "has no metric for" if source in new.without_metric else "no longer has"
        yield RouteEdit(None, _blame(device, new.pointer, f"{lost} `redistribute {source.lower()}` in {new.name}"))
    if (old.distance, old.external_distance) != (new.distance, new.external_distance):
        yield RouteEdit(None, _blame(device, new.pointer, f"changes the distance of {new.name}"))
    if new.restriction and new.restriction != old.restriction:
        yield RouteEdit(None, _blame(device, new.pointer, f"gets {new.restriction} in {new.name}"))


def _list_bgp_edits(device: str, old: BgpProcess, new: BgpProcess) -> Iterator[RouteEdit]:
    for prefix, _ in sorted(
        {*old.networks, *old.aggregates} - {*new.networks, *new.aggregates}, key=lambda item: item[0]
    ):
        yield RouteEdit(prefix, _blame(device, new.pointer, f"changes or loses its line for {prefix} in BGP"))
    for prefix, _ in sorted(set(new.aggregates) - set(old.aggregates)):
        yield RouteEdit(prefix, _blame(device, new.pointer, f"gets the aggregate {prefix}"))
    for source, policies in old.redistributed.items():
        if new.redistributed.get(source) != policies:
            yield RouteEdit(
                None, _blame(device, new.pointer, f"changes or loses `redistribute {source.lower()}` in BGP")
            )
    if old.originates_default and not new.originates_default:
        yield RouteEdit(DEFAULT_ROUTE, _blame(device, new.pointer, "loses `default-information originate` in BGP"))

    earlier = {peer.address: peer for peer in old.peers}
    for peer in new.peers:
        was = earlier.get(peer.address, peer)
        for word, policies, known in (("from", peer.inbound, was.inbound), ("to", peer.outbound, was.outbound)):
            if edited := [item.name for item in policies if item not in known]:
                yield RouteEdit(
                    None, _blame(device, peer.pointer, f"filters other routes {word} its {peer} by the {edited[0]}")
                )
        for setting, words in _PEER_SETTINGS.items():
            if getattr(was, setting) and getattr(was, setting) != getattr(peer, setting):
                yield RouteEdit(None, _blame(device, peer.pointer, f"changes or loses `{words}` for its {peer}"))
