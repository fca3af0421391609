"""The routing tables of one state: connected and static routes, and those of OSPF, EIGRP and BGP.

A prefix gets its routes when it is first looked up, so a change costs only the prefixes that somebody needs.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.routing.announcements import Announcements, Origin, Preference, Way
from gitops_ctl.devices.consequences.routing.bgp_routes import INTERNAL_DISTANCE, Belief, BgpRoutes, Session, Spread
from gitops_ctl.devices.consequences.routing.borders import Borders
from gitops_ctl.devices.consequences.routing.hops import Evidence, Hop, PathEnd, Route, drop, enter
from gitops_ctl.devices.consequences.routing.neighbors import Adjacency, Instance, Neighbors, Speaker
from gitops_ctl.devices.consequences.routing.outside_routes import BGP_DISTANCE, OutsideRoutes
from gitops_ctl.devices.consequences.routing.route_policies import check_policies
from gitops_ctl.devices.consequences.routing.segments import Attachment, Router, Segments
from gitops_ctl.devices.consequences.routing.summary import (
    BGP,
    CONNECTED,
    DEFAULT_ROUTE,
    NULL_INTERFACE,
    OSPF,
    STATIC,
    BgpProcess,
    Prefix,
    StaticRoute,
    build_prefix,
    format_address,
)
from gitops_ctl.devices.model.interfaces import is_physical_port, is_same_interface

_UNUSABLE_DISTANCE: Final = 255


class _PrefixRoutes(NamedTuple):
    """The routes to one prefix. All prefixes with the same origins share `learned`."""

    own: Mapping[Router, Sequence[Route]]
    learned: Mapping[Router, Sequence[Route]]
    bgp: Spread = Spread()
    bgp_origins: Mapping[Router, str] = {}

    def select(self, router: Router) -> Sequence[Route]:
        """Return the best routes of a router. The next distance counts too while all better routes may be missing."""
        routes = [*self.own.get(router, ()), *self.learned.get(router, ()), *self.bgp.routes.get(router, ())]
        if len(routes) < 2:
            return routes
        best = min((item.distance for item in routes if not item.doubt), default=_UNUSABLE_DISTANCE)
        return sorted((item for item in routes if item.distance <= best), key=lambda item: item.distance)


class RouteTables:
    """Says which routes each router has to a prefix."""

    def __init__(
        self, segments: Segments, neighbors: Neighbors, borders: Borders, outside: OutsideRoutes, bgp: BgpRoutes | None
    ) -> None:
        self._bgp = bgp
        self.outside = outside
        self._segments = segments
        self._neighbors = neighbors
        self._borders = borders
        self._announcements = Announcements(neighbors)
        self._routes: dict[Prefix, _PrefixRoutes] = {}
        self._learned: dict[tuple[Origin, ...], Mapping[Router, Sequence[Route]]] = {}
        self._hops: dict[tuple[Adjacency, str], Hop] = {}
        self._uncomputed: dict[tuple[tuple[int, ...], bool], Mapping[Router, Sequence[Route]]] = {}
        self._pending: set[Prefix] = set()
        self._redistributors = [
            item for item in neighbors.instances if item.process.redistributed or item.process.originates_default
        ]

        self.static_routes: dict[Prefix, list[tuple[Router, StaticRoute]]] = defaultdict(list)
        for device in segments.devices:
            for route in segments.network.switches[device].forwarding.static_routes:
                if route.distance < _UNUSABLE_DISTANCE:
                    self.static_routes[route.prefix].append((Router(device, route.vrf), route))

        self.origins: dict[Prefix, list[Origin]] = defaultdict(list)
        for speaker in (item for speakers in neighbors.speakers.values() for item in speakers):
            for prefix in speaker.member.prefixes:
                self.origins[prefix].append(Origin(speaker.instance, speaker.member.area))
        for instance in neighbors.instances:
            for prefix in instance.process.networks:
                self.origins[prefix].append(Origin(instance, ""))
            for prefix in instance.process.summaries:
                doubt = (
                    f"{instance.router.device} has {instance.process.restriction}, which gitops-ctl does not evaluate"
                )
                self.origins[prefix].append(Origin(instance, None, doubt))

        self.prefixes = {*segments.by_subnet, *self.static_routes, *self.origins, *outside.routes, DEFAULT_ROUTE}
        if bgp:
            self.prefixes.update(bgp.outside_offers)
            self.prefixes.update(prefix for item in bgp.processes.values() for prefix, _ in item.networks)
            self.prefixes.update(prefix for item in bgp.processes.values() for prefix, _ in item.aggregates)
        self._lengths = sorted({prefix.length for prefix in self.prefixes}, reverse=True)

    def list_matching(self, address: int) -> list[Prefix]:
        """Return the prefixes of all tables that an address is in, the longest first."""
        return [prefix for length in self._lengths if (prefix := build_prefix(address, length)) in self.prefixes]

    def find_routes(self, router: Router, prefix: Prefix) -> Sequence[Route]:
        """Return the routes that a router may have in its table for exactly this prefix."""
        return self._find(prefix).select(router)

    def find_spread(self, prefix: Prefix) -> Spread:
        """Return who learns exactly this prefix by BGP."""
        return self._find(prefix).bgp

    def find_announcements(self, address: int) -> dict[Session, Belief]:
        """Return the sessions on which a neighbor that is not managed gets a route to an address, but the default one."""
        found: dict[Session, Belief] = {}
        for prefix in self.list_matching(address)[:-1]:
            for session, belief in self.find_spread(prefix).announced.items():
                found[session] = max(belief, found.get(session, belief))
        return found

    def resolve(self, router: Router, next_hop: int) -> list[Hop]:
        """Return the hops towards a next hop of BGP, which are those of a static route to it."""
        static = StaticRoute(Prefix(next_hop, 32), "", router.vrf, next_hop)
        return [hop for hop in self._list_static_hops(router, static) if hop.end is not PathEnd.DROP]

    def _find(self, prefix: Prefix) -> _PrefixRoutes:
        if prefix not in self._routes:
            self._pending.add(prefix)
            self._routes[prefix] = self._compute(prefix)
            self._pending.remove(prefix)
        return self._routes[prefix]

    def _compute(self, prefix: Prefix) -> _PrefixRoutes:
        own: dict[Router, list[Route]] = defaultdict(list)
        for attachment in self._segments.by_subnet.get(prefix, ()):
            own[attachment.router].append(Route(0, CONNECTED, (Hop(attachment, end=PathEnd.SUBNET),)))
        for router, static in self.static_routes.get(prefix, ()):
            if route := self._install(router, static):
                own[router].append(route)
        outside = self.outside.routes.get(prefix, ())
        for item in outside:
            own[item.router].append(item.route)

        # What one process learns, another may redistribute.
        origins = (*self.origins.get(prefix, ()), *(item.origin for item in outside))
        routes = self._add_bgp(prefix, _PrefixRoutes(own, self._learn(origins)))
        while further := self._find_external_origins(prefix, routes, origins):
            origins += further
            routes = self._add_bgp(prefix, _PrefixRoutes(own, self._learn(origins)))
        return routes

    def _add_bgp(self, prefix: Prefix, routes: _PrefixRoutes) -> _PrefixRoutes:
        if self._bgp is None:
            return routes
        origins = {}
        for router, process in self._bgp.processes.items():
            doubts = [doubt for doubt in self._list_bgp_origins(router, process, prefix, routes) if doubt is not None]
            if doubts:
                origins[router] = min(doubts)
        return routes._replace(bgp=self._bgp.spread(prefix, origins), bgp_origins=origins)

    def _list_bgp_origins(
        self, router: Router, process: BgpProcess, prefix: Prefix, routes: _PrefixRoutes
    ) -> Iterator[str | None]:
        """Yield the doubt of each line that may put a prefix into BGP; None if its route map denies that."""
        is_internal = prefix in self.origins
        running = [
            item.instance.process.name for item in self.origins.get(prefix, ()) if item.instance.router == router
        ]
        for route in routes.select(router):
            lines = [policies for network, policies in process.networks if network == prefix]
            # `redistribute` leaves out the external routes of OSPF, and the default route unless it is told otherwise.
            is_taken = is_internal or not route.source.startswith(OSPF)
            if is_taken and (prefix != DEFAULT_ROUTE or process.originates_default):
                lines += (
                    process.redistributed[name] for name in (route.source, *running) if name in process.redistributed
                )
            for policies in lines:
                doubt = check_policies(router.device, policies, prefix)
                yield doubt if doubt is None else doubt or route.doubt

        # A `network` may be for a route from a neighbor that is not managed.
        if not routes.select(router) and not self.outside.is_managed(prefix):
            for network, policies in process.networks:
                if network == prefix and check_policies(router.device, policies, prefix) is not None:
                    yield from (route.doubt for route in self.find_uncomputed().get(router, ()))

        if any(aggregate == prefix for aggregate, _ in process.aggregates):
            parts = (
                item for item in self.prefixes - self._pending if item.length > prefix.length and prefix.has(item.first)
            )
            for part in map(self._find, parts):
                yield part.bgp_origins.get(router)
                yield from (route.doubt for route in part.bgp.routes.get(router, ()))

    def _find_external_origins(
        self, prefix: Prefix, routes: _PrefixRoutes, known: Sequence[Origin]
    ) -> tuple[Origin, ...]:
        """Return further origins. One with a floating route comes last, since it may learn a better one first."""
        direct: list[Origin] = []
        floating: list[Origin] = []
        for instance in self._redistributors:
            if any(item.instance is instance and not item.doubt for item in known):
                continue
            if prefix == DEFAULT_ROUTE and instance.process.originates_default == "always":
                direct.append(Origin(instance, None, _doubt_default(instance)))
            for route in routes.select(instance.router):
                doubt = self._check_redistribution(instance, prefix, route)
                if doubt is not None and (origin := Origin(instance, None, doubt)) not in known:
                    is_floating = route.source == STATIC and route.distance > instance.process.external_distance
                    (floating if is_floating else direct).append(origin)
        return tuple(dict.fromkeys(direct or floating))

    def _check_redistribution(self, instance: Instance, prefix: Prefix, route: Route) -> str | None:
        """Return None if a process does not announce a route of its router, or else the doubt about that."""
        process = instance.process
        if route.source == process.name:
            return None
        if prefix == DEFAULT_ROUTE and process.protocol == OSPF:  # `redistribute` leaves it out
            return route.doubt or _doubt_default(instance) if process.originates_default else None

        if route.source == BGP and route.distance == INTERNAL_DISTANCE:  # that needs `bgp redistribute-internal`
            return None

        # `redistribute eigrp 1` also takes the connected subnets that EIGRP 1 runs on.
        announcing = (item.instance for item in self.origins.get(prefix, ()) if item.instance.router == instance.router)
        sources = (route.source, *(item.process.name for item in announcing))
        filters = [process.redistributed[source] for source in sources if source in process.redistributed]
        if not filters:
            return None
        return (
            f"{instance.router.device} has a route map, which gitops-ctl does not evaluate"
            if all(filters)
            else route.doubt
        )

    def _learn(self, origins: tuple[Origin, ...]) -> Mapping[Router, Sequence[Route]]:
        if origins not in self._learned:
            # A router that announces a route of its own does not take that of another, or both would withdraw theirs.
            announcing = {
                item.instance
                for item in origins
                if not item.doubt and item.instance.process.originates_default != "always"
            }
            learned = defaultdict(list)
            for instance, way in self._announcements.find_ways(origins).items():
                if way.preference is not Preference.EXTERNAL or instance not in announcing:
                    learned[instance.router].append(self._build_route(instance, way))
            self._learned[origins] = learned
        return self._learned[origins]

    def _build_route(self, instance: Instance, way: Way) -> Route:
        process = instance.process
        hops = []
        for adjacency in way.adjacencies:
            key = (adjacency, way.doubt or adjacency.doubt)
            if key not in self._hops:
                self._hops[key] = enter(adjacency.peer.attachment, out=adjacency.own.attachment, doubt=key[1])
            hops.append(self._hops[key])
        distance = process.external_distance if way.preference is Preference.EXTERNAL else process.distance
        return Route(distance, process.name, tuple(hops), way.doubt)

    def _install(self, router: Router, static: StaticRoute) -> Route | None:
        """Return a static route as it is in the table; None if its interface is down, or its next hop has no route."""
        hops = tuple(self._list_static_hops(router, static))
        if not hops and static.is_permanent:
            hops = (drop(_blame(router, static, Fault.NEXT_HOP_LOST, "whose interface is down")),)
        if not hops:
            return None

        if static.is_tracked:
            doubt = f"{router.device} has a tracked route, which gitops-ctl does not evaluate"
            return Route(static.distance, STATIC, tuple(replace(hop, doubt=doubt) for hop in hops), doubt)
        return Route(static.distance, STATIC, hops, hops[0].doubt if all(hop.doubt for hop in hops) else "")

    def _list_static_hops(self, router: Router, static: StaticRoute) -> Iterator[Hop]:
        if static.interface == NULL_INTERFACE:
            yield drop(_blame(router, static, Fault.ROUTE_DISCARDS, "which discards that traffic"))
            return
        if uncomputed := static.uncomputed or self._name_unknown_interface(router, static.interface):
            # The router of a provider's lease knows no more of the inner subnets than a firewall does.
            leads_out = static.is_leased and self._segments.leases_from_outside(router)
            doubt = f"{router.device} has {uncomputed}, which gitops-ctl does not evaluate"
            yield Hop(end=PathEnd.OUTSIDE if leads_out else PathEnd.UNKNOWN, doubt=doubt)
            return

        own = self._segments.by_router.get(router, ())
        if static.interface:
            facing = [item for item in own if is_same_interface(item.interface.name, static.interface)]
        else:
            facing = [item for item in own if item.has_subnet_of(static.next_hop)]
        if facing:
            yield from self._list_next_hops(facing[0], static)
        elif not static.interface:
            yield from list(self._list_recursive_hops(router, static.next_hop)) or self._list_hidden_hops(
                router, static
            )

    def _list_hidden_hops(self, router: Router, static: StaticRoute) -> Iterator[Hop]:
        if static.prefix == DEFAULT_ROUTE and static.next_hop in self.hidden_borders.get(router, ()):
            doubt = f"the data of {router.device} has no interface towards {format_address(static.next_hop)}"
            yield Hop(end=PathEnd.OUTSIDE, doubt=doubt)

    @cached_property
    def hidden_borders(self) -> Mapping[Router, Sequence[int]]:
        """The routers none of whose default routes had a next hop in one of their subnets, with those next hops.

        The data has no keys for some interfaces, such as serial ones.
        """
        network = (self._segments.before or self._segments).network
        found = {}
        for router in self._segments.by_router:
            switch = network.switches[router.device]
            routes = switch.forwarding.static_routes
            hops = [item.next_hop for item in routes if item.prefix == DEFAULT_ROUTE and item.vrf == router.vrf]
            known = (not ip or item.has_subnet_of(format_address(ip)) for ip in hops for item in switch.interfaces)
            if hops and not any(known):
                found[router] = hops
        return found

    def _name_unknown_interface(self, router: Router, name: str) -> str:
        """Name the interface of a static route if the summary does not say whether it is up, as of a tunnel."""
        switch = self._segments.network.switches[router.device]
        if not name or any(item.ipv4 and is_same_interface(item.name, name) for item in switch.interfaces):
            return ""
        is_plain = is_physical_port(name.partition(".")[0]) or name.startswith(("Vlan", "Port-channel", "Loopback"))
        may_be_up = switch.forwarding.other_routes or any(item.is_leased for item in switch.interfaces)
        return "" if is_plain and not may_be_up else f"a route through {name}"

    def _list_next_hops(self, out: Attachment, static: StaticRoute) -> Iterator[Hop]:
        """Yield where a next hop on an interface is. Without an address, any router there may answer by proxy ARP."""
        address = static.next_hop
        peers = self._segments.find_peers(out)
        owners = [item for item in peers if address in item.addresses or not address]
        yield from (enter(item, out=out, doubt=peers[item]) for item in owners)
        if owners:
            return

        silent = _blame(out.router, static, Fault.NEXT_HOP_LOST, "where no router answers")
        text = format_address(address)
        if out.is_on_cable:
            yield drop(silent)
        elif self._borders.is_managed(address) and not self._has_unknown_side(text):
            # If the cable goes straight to that interface, this one is down too, and the route leaves the table.
            yield drop(silent, "" if out.segment else f"the cable of {out.device} {out.interface.name} is not known")
        elif self._segments.has_lost_virtual(out, address):
            yield drop(silent)
        elif (doubt := self._segments.describe_lost_router(out)) is not None:
            yield drop(silent, doubt)
            if doubt:
                yield Hop(out, end=PathEnd.OUTSIDE, doubt=doubt, evidence=Evidence.GUESSED)
        elif address and (self._borders.is_new(address) or self._borders.was_managed(address)):
            doubt = f"no managed device has the address {text}"
            yield drop(silent, doubt)
            yield Hop(out, end=PathEnd.OUTSIDE, doubt=doubt, evidence=Evidence.GUESSED)
        else:
            yield Hop(out, end=PathEnd.OUTSIDE)

    def _has_unknown_side(self, address: str) -> bool:
        """Return True if an address is that of a router whose data has only this one interface."""
        network = self._segments.network
        owners = network.find_owners(address)
        return any(network.switches[name].routes and name not in self._segments.devices for name in owners)

    def _list_recursive_hops(self, router: Router, next_hop: int) -> Iterator[Hop]:
        """Yield the hops of the route to a next hop that is in no subnet of the router. The default route does not count."""
        for prefix in self.list_matching(next_hop):
            if prefix == DEFAULT_ROUTE or prefix in self._pending:
                continue
            routes = self.find_routes(router, prefix)
            yield from (hop for route in routes for hop in route.hops)
            if any(not route.doubt for route in routes):
                return
        for route in self.find_uncomputed().get(router, ()):
            yield from route.hops

    def find_uncomputed(self, need: str = "", *, is_inside: bool = False) -> Mapping[Router, Sequence[Route]]:
        """Return the routes that a router may have from what is not computed, such as an unmanaged neighbor.

        They lead to any prefix. For the address of a `need`, those are left out that the samples settle. That they
        lead to a managed subnet, which `is_inside`, is only a guess.
        """
        speakers = self.outside.speakers
        positions = self.outside.select_unsettled(need) if need else tuple(range(len(speakers)))
        key = (positions, is_inside)
        if key not in self._uncomputed:
            unsettled = [speakers[position] for position in positions]
            routes = self._guess_routes(unsettled, Evidence.GUESSED)
            if routes and not is_inside:
                expected = self._guess_routes(list(filter(self.outside.expects_routes, unsettled)), Evidence.EXPECTED)
                routes = {router: (*expected.get(router, ()), *own) for router, own in routes.items()}
            self._uncomputed[key] = routes
        return self._uncomputed[key]

    def _guess_routes(self, speakers: Sequence[Speaker], evidence: Evidence) -> Mapping[Router, Sequence[Route]]:
        routes: dict[Router, list[Route]] = defaultdict(list)
        for router in self._segments.by_router:
            if name := self._segments.network.switches[router.device].forwarding.other_routes:
                doubt = f"{router.device} has {name}, which gitops-ctl does not evaluate"
                routes[router].append(Route(BGP_DISTANCE, name, (Hop(end=PathEnd.UNKNOWN, doubt=doubt),), doubt))

        origins = []
        for speaker in speakers:
            process = speaker.instance.process
            doubt = f"{speaker} may get routes from a neighbor that is not managed"
            hop = Hop(speaker.attachment, end=PathEnd.OUTSIDE, doubt=doubt)
            routes[speaker.attachment.router].append(Route(process.distance, process.name, (hop,), doubt))
            origins.append(Origin(speaker.instance, None, doubt))

        for instance in self._neighbors.instances:
            if name := instance.process.addition:
                origins.append(
                    Origin(instance, None, f"{instance.router.device} has {name}, which gitops-ctl does not evaluate")
                )

        # Such a route may also be redistributed, or make a router originate the default route.
        own = _PrefixRoutes(routes, self._learn(tuple(origins)))
        for instance in self._redistributors:
            others = [route for route in own.select(instance.router) if route.source != instance.process.name]
            if others:
                origins.append(Origin(instance, None, others[0].doubt))

        learned = self._learn(tuple(origins))
        return {
            router: [_weigh(route, evidence) for route in (*routes.get(router, ()), *learned.get(router, ()))]
            for router in (*routes, *learned)
        }


def _doubt_default(instance: Instance) -> str:
    """Return why a process may not announce the default route that it is told to originate."""
    is_filtered = instance.process.filters_default
    return f"{instance.router.device} has a route map, which gitops-ctl does not evaluate" if is_filtered else ""


def _weigh(route: Route, evidence: Evidence) -> Route:
    return route._replace(hops=tuple(replace(hop, evidence=evidence) for hop in route.hops))


def _blame(router: Router, static: StaticRoute, fault: Fault, result: str) -> Cause:
    return Cause(fault, router.device, pointer=static.pointer, detail=f"has a {static}, {result}")
