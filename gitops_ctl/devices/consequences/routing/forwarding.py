"""Chooses the hops of a router towards a destination, by the longest prefix and then by distance."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence, Set
from copy import copy
from dataclasses import replace
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.routing.bgp_routes import BgpRoutes, Session, SessionKey
from gitops_ctl.devices.consequences.routing.borders import Borders
from gitops_ctl.devices.consequences.routing.hops import Evidence, Hop, PathEnd, Route, drop, enter
from gitops_ctl.devices.consequences.routing.neighbors import Neighbors
from gitops_ctl.devices.consequences.routing.outside_routes import BGP_DISTANCE, OutsideRoutes
from gitops_ctl.devices.consequences.routing.segments import Attachment, Router, Segments
from gitops_ctl.devices.consequences.routing.summary import CONNECTED, DEFAULT_ROUTE, STATIC, Prefix, format_address
from gitops_ctl.devices.consequences.routing.tables import RouteTables
from gitops_ctl.devices.model.routes import WAY_OUT

HOST_LENGTH: Final = 32


class Target(NamedTuple):
    """A destination.

    Attributes:
        subnet: the managed subnet that it is in. It is the default route for the way out, and None for another address.
        homes: the interfaces on whose segments it is, if that is known.
        is_range: `address` stands for hosts that share their routes, and not for itself.
    """

    address: int
    subnet: Prefix | None = None
    homes: tuple[Attachment, ...] = ()
    is_range: bool = False

    @property
    def is_inside(self) -> bool:
        return self.subnet not in (None, DEFAULT_ROUTE)

    def __str__(self) -> str:
        return str(self.subnet) if self.is_range else format_address(self.address)


class Choice(NamedTuple):
    """The candidate hops of a router. Routers whose `label` is equal follow the same routes, and so form no loop."""

    hops: Sequence[Hop]
    label: tuple[Prefix, str] | None = None
    is_static: bool = False


class RoutedNetwork:
    """One state of the network, with all that decides where it routes a packet. `route_network` adds its BGP."""

    def __init__(self, network: Network, before: RoutedNetwork | None = None) -> None:
        self.network = network
        self._before = before
        self.segments: Segments = Segments(network, before.segments if before else None)
        self.borders: Borders = Borders(self.segments, before.borders if before else None)
        self.neighbors = Neighbors(self.segments)
        self.outside: OutsideRoutes = OutsideRoutes(
            self.segments, self.neighbors, self.borders, before.outside if before else None
        )
        self._find_bgp: Callable[[], BgpRoutes] | None = None
        self._paths: dict[Target, Paths] = {}

    def add_bgp(self, find_bgp: Callable[[], BgpRoutes]) -> RoutedNetwork:
        """Return this state with the routes of BGP. Its own tables stay those over which the sessions run."""
        state = copy(self)
        state._find_bgp = find_bgp
        state._paths = {}
        return state

    @cached_property
    def bgp(self) -> BgpRoutes | None:
        return self._find_bgp() if self._find_bgp else None

    @property
    def sessions(self) -> Mapping[SessionKey, Session]:
        return self.bgp.sessions if self.bgp else {}

    @cached_property
    def tables(self) -> RouteTables:
        return RouteTables(self.segments, self.neighbors, self.borders, self.outside, self.bgp)

    def find_paths(self, target: Target) -> Paths:
        if target not in self._paths:
            self._paths[target] = Paths(self, target)
        return self._paths[target]

    def locate(self, address: int) -> Target:
        """Return a server as a destination. It stays in its subnet, even if a change gives that to other interfaces."""
        if address in self.segments.by_address:
            homes = self.segments.by_address[address]
            return Target(address, next((item for item in homes[0].subnets if item.has(address)), None), tuple(homes))

        if self._before is not None and (earlier := self._before.locate(address)).is_inside:
            kept = (self.segments.attachments.get(item.key) for item in earlier.homes)
            if homes := [item for item in kept if item and item.has_subnet_of(address)]:
                return earlier._replace(homes=tuple(homes))
            return self._find_subnet(address) or earlier._replace(homes=())
        return self._find_subnet(address) or Target(address)

    def _find_subnet(self, address: int) -> Target | None:
        for prefix in self.tables.list_matching(address):
            attachments = self.segments.by_subnet.get(prefix, ())
            if homes := tuple(item for item in attachments if not item.interface.is_management_port):
                return Target(address, prefix, homes)
        return None


class Paths:
    """The hops of all routers towards one destination."""

    def __init__(self, state: RoutedNetwork, target: Target) -> None:
        self.state = state
        self.target = target
        matching = state.tables.list_matching(target.address)
        if target.subnet == DEFAULT_ROUTE:
            matching = [
                prefix for prefix in matching if prefix.length <= 1
            ]  # two halves can stand for the default route
        self._prefixes = [prefix for prefix in matching if not target.is_range or prefix.length < HOST_LENGTH]
        self._owners = () if target.is_range else state.segments.by_address.get(target.address, ())
        # The route to a managed subnet hides what a neighbor announces of it, so no sample settles that.
        need = WAY_OUT if target.subnet == DEFAULT_ROUTE else format_address(target.address)
        self._uncomputed = state.tables.find_uncomputed("" if target.is_inside else need, is_inside=target.is_inside)
        self._inside: dict[Router, Choice] = {}
        self._choices: dict[Router, Choice] = {}
        self._loops: dict[Router, Router | None] = {}
        self._served: dict[bool, Set[Router]] = {}
        self._reachable: dict[Router, Set[Router]] = {}

    def choose(self, router: Router) -> Choice:
        if router not in self._choices:
            choice = self._choose_inside(router)
            if self.target.is_inside and any(hop.end is PathEnd.OUTSIDE for hop in choice.hops):
                choice = choice._replace(hops=[item for hop in choice.hops for item in self._come_back(router, hop)])
            self._choices[router] = choice
        return self._choices[router]

    def _choose_inside(self, router: Router) -> Choice:
        """Return the hops up to the border of the managed network."""
        if router not in self._inside:
            self._inside[router] = self._look_up(router)
        return self._inside[router]

    def _look_up(self, router: Router) -> Choice:
        if any(item.router == router for item in self._owners):
            return Choice([Hop(end=PathEnd.ROUTER)])

        routes: list[Route] = []
        label = None
        for prefix in self._prefixes:
            routes += self.state.tables.find_routes(router, prefix)
            if any(not route.doubt for route in routes):
                label = (prefix, routes[-1].source)
                break
        routes = [*self._select_uncomputed(router, label[0] if label else None, routes), *routes]

        # Behind a route that may be there, a drop is not certain.
        doubt = next((route.doubt for route in routes if route.doubt), "")
        hops = []
        for hop in (hop for route in routes for hop in route.hops):
            if hop.end is None and not (hop.out and hop.out.features.translates):
                hops.append(hop)
            else:
                hops += self._finish(hop, doubt)
        if label is None:
            name = "default route" if self.target.subnet == DEFAULT_ROUTE else f"route to {self.target}"
            hops.append(drop(Cause(Fault.NO_ROUTE, router.device, "", "/routing", f"has no {name}"), doubt))
        return Choice(hops, label, is_static=any(route.source == STATIC for route in routes))

    def _select_uncomputed(self, router: Router, prefix: Prefix | None, known: Sequence[Route]) -> Sequence[Route]:
        """Return the uncomputed routes that may beat the best known one, which is for `prefix`.

        Nobody is taken to announce a part of a managed subnet, and only another protocol to bring more than a default route out.
        """
        uncomputed = self._uncomputed.get(router, ())
        if prefix is None or not uncomputed:
            return uncomputed
        if known[-1].source == CONNECTED:
            return ()

        def may_win(route: Route) -> bool:
            is_other = route.distance == BGP_DISTANCE and not self.target.is_inside
            length = HOST_LENGTH if self.target.subnet is None or is_other else self.target.subnet.length
            return (length, -route.distance) > (prefix.length, -known[-1].distance)

        return list(filter(may_win, uncomputed))

    def _finish(self, hop: Hop, doubt: str) -> Iterator[Hop]:
        """Yield what a hop that leaves the routers' tables means for this destination."""
        if hop.end is PathEnd.DROP:
            yield replace(hop, doubt=hop.doubt or doubt)
        elif hop.end is PathEnd.SUBNET and hop.out:
            yield from self._deliver(hop.out)
        elif hop.end is PathEnd.UNKNOWN:
            yield from self.bypass(hop.doubt, hop.evidence)
        elif hop.end is None and hop.out:  # behind NAT, the addresses of the packet are not known
            doubt = f"{hop.out.device} has NAT, which gitops-ctl does not evaluate"
            yield Hop(hop.out, end=PathEnd.OUTSIDE, doubt=doubt, evidence=hop.evidence)
        else:
            yield hop

    def _deliver(self, out: Attachment) -> Iterator[Hop]:
        peers = self.state.segments.find_peers(out)
        homes = self.target.homes
        if owners := [item for item in self._owners if item in peers]:
            yield from (enter(item, out=out, doubt=peers[item]) for item in owners)
        elif out.is_loopback:
            yield drop(out.blame(Fault.ROUTE_DISCARDS, f"has a subnet with {self.target}, and discards its traffic"))
        elif out.interface.is_management_port or not (homes or self._owners) or (out in homes and not self._owners):
            yield Hop(out, end=PathEnd.SUBNET)
        elif not self._owners and (doubts := [peers[item] for item in homes if item in peers]):
            yield Hop(out, end=PathEnd.SUBNET, doubt=min(doubts))
        else:
            cause = out.blame(Fault.ROUTE_DISCARDS, f"has a subnet with {self.target}, which is not behind it")
            doubt = "" if self.target.is_range or self._owners else f"{self.target} may have moved there"
            yield drop(cause, doubt)
            if doubt:
                yield Hop(out, end=PathEnd.SUBNET, doubt=doubt, evidence=Evidence.GUESSED)

    def bypass(self, doubt: str, evidence: Evidence = Evidence.GUESSED) -> Iterator[Hop]:
        """Yield the hops of a packet that takes a way which is not computed. The last list on its path still applies."""
        if self._owners:
            yield from (Hop(router=item.router, doubt=doubt, evidence=evidence) for item in self._owners)
        elif self.target.homes:
            yield from (Hop(item, end=PathEnd.SUBNET, doubt=doubt, evidence=evidence) for item in self.target.homes)
        else:
            yield Hop(end=PathEnd.UNKNOWN, doubt=doubt, evidence=evidence)

    def _come_back(self, router: Router, hop: Hop) -> Iterator[Hop]:
        """Yield what becomes of a packet for a managed subnet that leaves to an unmanaged router.

        It may come back in at any border. If none leads to the subnet, a default route has only sent it astray.
        """
        if hop.end is not PathEnd.OUTSIDE:
            yield hop
            return

        is_default = any(hop in route.hops for route in self.state.tables.find_routes(router, DEFAULT_ROUTE))
        has_home_here = any(item.router.vrf == router.vrf for item in self.target.homes)
        doubt = ""
        if not is_default or not has_home_here or self._is_reached_from_outside:
            doubt = hop.doubt or f"{router.device} sends it to a router that is not managed"
            yield from self.bypass(doubt, min(hop.evidence, Evidence.GUESSED if is_default else Evidence.EXPECTED))
        detail = f"has no route to {self.target} but that to a router which is not managed"
        yield drop(Cause(Fault.NO_ROUTE, router.device, "", "/routing", detail), doubt)

    @cached_property
    def _is_reached_from_outside(self) -> bool:
        borders = [*(item.router for item in self.state.borders.attachments), *self.state.tables.hidden_borders]
        reached = _follow(borders, self._choose_inside)
        ends = (hop.end for router in reached for hop in self._choose_inside(router).hops)
        return any(end in (PathEnd.SUBNET, PathEnd.ROUTER, PathEnd.UNKNOWN) for end in ends)

    def select_reached(self, starts: Iterable[Router], *, avoiding: Router | None = None) -> Set[Router]:
        """Return the routers to which a packet may get from some others, if no list stops it."""
        return _follow(starts, self.choose, avoiding)

    def select_routed(self, starts: Iterable[Router]) -> Set[Router]:
        """Return the routers to which a packet may get through those that have a computed route for it."""

        def choose(router: Router) -> Choice:
            has_route = any(self.state.tables.find_routes(router, prefix) for prefix in self._prefixes)
            return self.choose(router) if has_route else Choice(())

        return _follow(starts, choose)

    def select_served(self, *, is_certain: bool = False) -> Set[Router]:
        """Return the routers from which some path may lead to the destination, or does so for certain."""
        if is_certain not in self._served:
            self._served[is_certain] = self._find_served(is_certain=is_certain)
        return self._served[is_certain]

    def _find_served(self, *, is_certain: bool) -> Set[Router]:
        senders = defaultdict(list)
        served = set()
        for router in self.state.segments.by_router:
            for hop in (self._choose_certain(router) if is_certain else self.choose(router)).hops:
                if hop.router:
                    senders[hop.router].append(router)
                elif hop.end is not PathEnd.DROP:
                    served.add(router)

        pending = list(served)
        while pending:
            further = set(senders[pending.pop()]) - served
            served |= further
            pending += further
        return served

    def _choose_certain(self, router: Router) -> Choice:
        return Choice([hop for hop in self.choose(router).hops if not hop.doubt])

    def find_loop(self, router: Router) -> Router | None:
        """Return a next router that may send the packet back.

        A protocol keeps its own routes free of loops. Static routes, and those of several sources, can form one.
        """
        if router not in self._loops:
            choice = self.choose(router)
            peers = (hop.router for hop in choice.hops if hop.router and not hop.doubt)
            others = (peer for peer in peers if choice.is_static or self.choose(peer).label != choice.label)
            self._loops[router] = next((peer for peer in others if router in self._find_reachable(peer)), None)
        return self._loops[router]

    def _find_reachable(self, router: Router) -> Set[Router]:
        if router not in self._reachable:
            self._reachable[router] = _follow([router], self._choose_certain)
        return self._reachable[router]


def _follow(
    starts: Iterable[Router], choose: Callable[[Router], Choice], avoiding: Router | None = None
) -> Set[Router]:
    pending = [router for router in starts if router != avoiding]
    reached = set(pending)
    while pending:
        for hop in choose(pending.pop()).hops:
            if hop.router and hop.router not in reached and hop.router != avoiding:
                reached.add(hop.router)
                pending.append(hop.router)
    return reached
