"""Spreads a prefix over the BGP sessions of one state. No best path is chosen, so each route is a candidate.

A neighbor that is not managed announces what the sample shows. Without one, it is expected to announce a default route,
and what the inbound filters name. FRR judges these rules in tests/peers/consequences/test_frr_bgp.py.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final, NamedTuple, TypeAlias

from gitops_ctl.devices.consequences.model import Cause
from gitops_ctl.devices.consequences.routing.hops import Evidence, Hop, Route
from gitops_ctl.devices.consequences.routing.outside_routes import BGP_DISTANCE, OutsideRoutes
from gitops_ctl.devices.consequences.routing.route_policies import check_policies
from gitops_ctl.devices.consequences.routing.segments import Router
from gitops_ctl.devices.consequences.routing.summary import (
    BGP,
    DEFAULT_ROUTE,
    BgpPeer,
    BgpProcess,
    Prefix,
    parse_address,
    parse_subnet,
)
from gitops_ctl.devices.model.routes import ObservedRoute

INTERNAL_DISTANCE: Final = 200
PUBLIC_ROUTES: Final = (DEFAULT_ROUTE, parse_subnet("93.184.215.0/24"))
"""A provider sends the first, or a full table, for which the second stands."""

SessionKey: TypeAlias = tuple[Router, int]
"""A router and the address of its neighbor."""


class Belief(NamedTuple):
    """How much speaks for a session or a route. It has a `doubt` unless it is certain."""

    evidence: Evidence = Evidence.CERTAIN
    doubt: str = ""

    def weaken(self, doubt: str, evidence: Evidence = Evidence.COMPUTED) -> Belief:
        return Belief(evidence, doubt) if doubt and evidence < self.evidence else self

    def join(self, other: Belief) -> Belief:
        return self.weaken(other.doubt, other.evidence)


@dataclass(frozen=True, slots=True, eq=False)
class Session:
    """A session that is up, or may be, as one router sees it.

    Attributes:
        source: the address by which the neighbor knows this router.
        far: the other end; None if that is not managed.
        hops: those towards the neighbor.
    """

    router: Router
    peer: BgpPeer
    source: int
    far: SessionKey | None
    hops: tuple[Hop, ...]
    belief: Belief

    @property
    def key(self) -> SessionKey:
        return self.router, self.peer.address


class _Path(NamedTuple):
    """A route that one router has in BGP. `session` is None for its own. `systems` are those that it has passed."""

    router: Router
    belief: Belief
    session: Session | None = None
    next_hop: int = 0
    systems: frozenset[str] = frozenset()
    routers: frozenset[Router] = frozenset()


class Spread(NamedTuple):
    """The routes that the routers learn to one prefix, and the sessions on which it leaves the managed network."""

    routes: Mapping[Router, Sequence[Route]] = {}
    announced: Mapping[Session, Belief] = {}


class BgpRoutes:
    """The BGP of one state.

    Attributes:
        faults: why each other neighbor has no session.
    """

    def __init__(
        self,
        processes: Mapping[Router, BgpProcess],
        sessions: Sequence[Session],
        faults: Mapping[SessionKey, Cause],
        resolve: Callable[[Router, int], Sequence[Hop]],
        outside: OutsideRoutes,
        before: BgpRoutes | None,
    ) -> None:
        self.processes = processes
        self.sessions = {item.key: item for item in sessions}
        self.faults = faults
        self._resolve = resolve
        self._outside = outside
        self._sampled: BgpRoutes = before or self
        self._by_router: dict[Router, list[Session]] = defaultdict(list)
        for item in sessions:
            self._by_router[item.router].append(item)

    def spread(self, prefix: Prefix, origins: Mapping[Router, str]) -> Spread:
        """Follow a prefix from the routers that originate it, each with its doubt, and from the unmanaged neighbors."""
        pending = [_Path(router, Belief().weaken(doubt)) for router, doubt in origins.items()]
        offers = [*self.outside_offers.get(prefix, ())]
        announced: dict[Session, Belief] = {}
        routes: dict[Router, list[Route]] = defaultdict(list)
        best: dict[tuple[Session | None, int], Evidence] = {}
        if prefix == DEFAULT_ROUTE:
            offers += self._list_default_offers()

        while pending or offers:
            for path in pending:
                for session, offer in self._list_offers(prefix, path):
                    if session.far is None:
                        announced[session] = max(offer.belief, announced.get(session, offer.belief))
                    elif accepted := self._accept(prefix, self.sessions[session.far], offer):
                        offers.append(accepted)

            # A router passes on one route for each neighbor and next hop: the likeliest, and of those the first.
            pending = []
            for path in offers:
                key = (path.session, path.next_hop)
                if best.get(key, -1) < path.belief.evidence and (route := self._install(path)):
                    best[key] = path.belief.evidence
                    routes[path.router].append(route)
                    pending.append(path)
            offers = []
        return Spread(routes, announced)

    def _list_offers(self, prefix: Prefix, path: _Path) -> Iterator[tuple[Session, _Path]]:
        """Yield the sessions on which a router announces a route, each with the route as it is sent."""
        aggregates = self.processes[path.router].aggregates
        if any(is_only and item.length < prefix.length and item.has(prefix.first) for item, is_only in aggregates):
            return

        source = path.session.peer if path.session else None
        for session in self._by_router[path.router]:
            peer = session.peer
            is_reflected = source is not None and source.is_internal and peer.is_internal
            if session is path.session or (source and is_reflected and not (source.is_client or peer.is_client)):
                continue
            if (doubt := check_policies(path.router.device, peer.outbound, prefix)) is None:
                continue

            keeps_next_hop = peer.is_internal and source is not None and (is_reflected or not peer.sets_next_hop)
            systems = path.systems - {peer.remote_as} if peer.overrides_as else path.systems
            yield (
                session,
                path._replace(
                    belief=path.belief.weaken(doubt).join(session.belief),
                    next_hop=path.next_hop if keeps_next_hop else session.source,
                    systems=systems if peer.is_internal else systems | {peer.local_as},
                    routers=path.routers | {path.router},
                ),
            )

    def _accept(self, prefix: Prefix, session: Session, offer: _Path) -> _Path | None:
        """Return a route as its receiver has it; None if it has passed there before, or a filter denies it."""
        peer = session.peer
        is_loop = not peer.is_internal and peer.local_as in offer.systems and not peer.accepts_loops
        if is_loop or session.router in offer.routers:
            return None
        if (doubt := check_policies(session.router.device, peer.inbound, prefix)) is None:
            return None
        return offer._replace(router=session.router, session=session, belief=offer.belief.weaken(doubt))

    def _install(self, path: _Path) -> Route | None:
        """Return a learned route with its hops; None if its next hop has no route."""
        session = path.session
        if session is None:
            return None
        hops = session.hops if path.next_hop == session.peer.address else self._resolve(path.router, path.next_hop)
        if not hops:
            return None
        evidence, doubt = path.belief
        if doubt:
            hops = [replace(hop, doubt=doubt, evidence=hop.weaken(evidence, doubt)) for hop in hops]
        distance = INTERNAL_DISTANCE if session.peer.is_internal else BGP_DISTANCE
        return Route(distance, BGP, tuple(hops), hops[0].doubt if all(hop.doubt for hop in hops) else "")

    def _list_default_offers(self) -> Iterator[_Path]:
        """Yield the routes of `default-originate`, which needs no route and passes no outbound filter."""
        for session in self.sessions.values():
            peer = session.peer
            if not peer.gets_default or session.far is None:
                continue
            doubt = (
                f"{session.router.device} has a route map, which gitops-ctl does not evaluate"
                if peer.gets_default == "maybe"
                else ""
            )
            systems = frozenset(() if peer.is_internal else (peer.local_as,))
            offer = _Path(
                session.router,
                session.belief.weaken(doubt),
                None,
                session.source,
                systems,
                frozenset((session.router,)),
            )
            if accepted := self._accept(DEFAULT_ROUTE, self.sessions[session.far], offer):
                yield accepted

    @cached_property
    def has_provider(self) -> bool:
        """True if a session leads to another AS that is not managed, and does not depend on this network."""
        peers = (item.peer for item in self.sessions.values() if item.far is None)
        return any(not peer.is_internal and not peer.gets_default for peer in peers)

    @cached_property
    def outside_offers(self) -> Mapping[Prefix, Sequence[_Path]]:
        """What the neighbors that are not managed announce, or may, and the inbound filters admit."""
        found = defaultdict(list)
        for session in self.sessions.values():
            if session.far is not None:
                continue
            peer = session.peer
            table = self._outside.read_table(session.router)
            offers = self._list_expected(session) if table is None else self._list_sampled(session, table)
            for prefix, example, belief in offers:
                if (doubt := check_policies(session.router.device, peer.inbound, example)) is not None:
                    own = belief.weaken(doubt).join(session.belief)
                    found[prefix].append(
                        _Path(session.router, own, session, peer.address, frozenset((peer.remote_as,)))
                    )
        return dict(found)

    def _list_expected(self, session: Session) -> Iterator[tuple[Prefix, Prefix, Belief]]:
        """Yield each prefix with a route that stands for it in a filter. What the filter denied until now is a guess."""
        device = session.router.device
        peer = self._sampled.sessions.get(session.key, session).peer
        doubt = f"it is not known which routes {device} gets from its {peer}"
        expected = Belief(Evidence.EXPECTED, doubt)

        # A neighbor that takes its routes from this router is no way out.
        if not peer.gets_default and not peer.is_client:
            # Beside a provider, an internal neighbor may be an inner router.
            is_likely = not peer.is_internal or not self._sampled.has_provider
            usual = next(
                (item for item in PUBLIC_ROUTES if check_policies(device, peer.inbound, item) is not None), None
            )
            for example in PUBLIC_ROUTES:
                yield (
                    DEFAULT_ROUTE,
                    example,
                    expected if is_likely and example == usual else Belief(Evidence.GUESSED, doubt),
                )

        entries = (entry for policy in peer.inbound for entry in policy.entries if entry.permits)
        for rule in (rule for entry in entries for rules in entry.prefix_lists for rule in rules):
            if rule.permits and rule.prefix != DEFAULT_ROUTE and not self._outside.is_managed(rule.prefix):
                yield rule.prefix, Prefix(rule.prefix.first, rule.shortest), expected

    def _list_sampled(
        self, session: Session, table: Mapping[Prefix, Sequence[ObservedRoute]]
    ) -> Iterator[tuple[Prefix, Prefix, Belief]]:
        """A table has only the best route to a prefix, and none that a filter denies."""
        old = self._sampled.sessions.get(session.key)
        doubt = f"the routes read from {session.router.device} do not show what its {session.peer} announces"
        if old is None or old.peer.inbound != session.peer.inbound:
            yield DEFAULT_ROUTE, DEFAULT_ROUTE, Belief(Evidence.GUESSED, doubt)
        if old is None:
            return

        expected = {
            prefix
            for prefix, example, _ in self._list_expected(old)
            if check_policies("", old.peer.inbound, example) is not None
        }
        distance = INTERNAL_DISTANCE if old.peer.is_internal else BGP_DISTANCE
        for prefix, observed in table.items():
            if any(item.protocol == BGP and parse_address(item.next_hop) == old.peer.address for item in observed):
                yield prefix, prefix, Belief()
            elif observed[0].distance <= distance or observed[0].protocol == BGP:
                evidence = Evidence.EXPECTED if prefix in expected or DEFAULT_ROUTE in expected else Evidence.GUESSED
                yield prefix, prefix, Belief(evidence, doubt)
