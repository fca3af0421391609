"""Sends packets over all candidate paths to a destination, through the lists on the way, and their replies back."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache, lru_cache, partial
from typing import NamedTuple

from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES
from gitops_ctl.devices.consequences.filters.packets import ALL_PACKETS, PacketSet, build_replies, unite_packets
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.routing.forwarding import Paths, RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.hops import Evidence, Hop, PathEnd, enter
from gitops_ctl.devices.consequences.routing.lists import (
    admits_all,
    apply_filter,
    explain_denial,
    find_last_denial,
    names_destinations,
)
from gitops_ctl.devices.consequences.routing.nat import find_outside_addresses, rewrite
from gitops_ctl.devices.consequences.routing.segments import Attachment, Filter, Router


class Drop(NamedTuple):
    """A place where a path fails, or with a `doubt` may fail.

    Attributes:
        is_aimed: an entry denies these very destinations.
        is_implicit: no entry of a list denies them, but its end does.
        is_inbound_reply: an inbound list drops the replies.
    """

    cause: Cause
    doubt: str = ""
    is_aimed: bool = False
    is_implicit: bool = False
    is_inbound_reply: bool = False


@dataclass(slots=True)
class Outcome:
    """What becomes of some traffic on all its paths.

    Attributes:
        is_possible: on some path, some of it may get there and back.
        is_certain: one such path depends on nothing that is unknown.
        evidence: for the best of the possible paths, if none is certain.
        is_whole: no list takes a part of it.
        drops: by a key that is the same for the same place in each state.
        trips: for the explanation of a loss.
    """

    is_possible: bool = False
    is_certain: bool = False
    evidence: Evidence = Evidence.GUESSED
    is_whole: bool = True
    doubt: str = ""
    drops: dict[tuple[object, ...], Drop] = field(default_factory=dict)
    trips: list[Trip] = field(default_factory=list)

    def add_drop(self, found: Drop, *, is_reply: bool = False) -> None:
        cause = found.cause
        self.drops.setdefault((cause.fault, cause.device, cause.interface, is_reply, bool(found.doubt)), found)


def join_outcomes(outcomes: Iterable[Outcome]) -> Outcome:
    """Return the outcome of traffic that takes any of several ways."""
    joined = Outcome()
    for item in outcomes:
        joined.is_possible |= item.is_possible
        joined.is_certain |= item.is_certain
        joined.evidence = max(joined.evidence, item.evidence)
        joined.is_whole &= item.is_whole
        joined.doubt = joined.doubt or item.doubt
        joined.drops |= item.drops
        joined.trips += item.trips
    return joined


class Sender(NamedTuple):
    """Where traffic starts, and where its replies must go.

    Attributes:
        router: the one that sends it itself. Its outbound lists then do not apply.
        unfiltered: the interfaces whose lists are judged elsewhere.
    """

    hops: Sequence[Hop]
    home: Target
    router: Router | None = None
    unfiltered: Collection[Attachment] = ()


class Exchange(NamedTuple):
    """Requests, and the packets among which their replies are.

    Attributes:
        needs_all: it is a loss if the end of a list takes a part of them, as with a wildcard that is too narrow.
        is_served: the other end opens the connection, so that the roles are swapped in messages.
    """

    requests: PacketSet
    replies: PacketSet = ALL_PACKETS
    needs_all: bool = False
    is_served: bool = False


class Arrival(NamedTuple):
    """Packets at the end of a path. `router` is the last on it."""

    router: Router | None
    hop: Hop
    packets: PacketSet
    doubt: str
    evidence: Evidence


def send(state: RoutedNetwork, sender: Sender, target: Target, exchange: Exchange) -> Outcome:
    """Return what becomes of requests to a destination, and of their replies."""
    outcome = Outcome()
    there = Trip(state.find_paths(target), sender, outcome, exchange)
    there.run(exchange.requests)

    home = state.find_paths(sender.home)
    local = [item for item in there.arrivals if item.hop.end is PathEnd.ROUTER]
    for arrivals in ([item for item in there.arrivals if item not in local], *([item] for item in local)):
        if not arrivals:
            continue
        replier = Sender(
            hops=_list_return_hops(state, home, arrivals),
            home=target,
            router=arrivals[0].router if arrivals[0] in local else None,
            unfiltered=sender.unfiltered,
        )
        back = Trip(home, replier, outcome, exchange, is_reply=True)
        back.run(_answer(tuple(dict.fromkeys(item.packets for item in arrivals)), exchange.replies))
        outcome.is_possible |= bool(back.arrivals)
        outcome.is_certain |= any(not item.doubt for item in back.arrivals)
        outcome.evidence = max((outcome.evidence, *(item.evidence for item in back.arrivals)))
        outcome.doubt = outcome.doubt or next((item.doubt for item in back.arrivals if item.doubt), "")
    return outcome


@lru_cache(maxsize=4096)
def _answer(requests: tuple[PacketSet, ...], among: PacketSet) -> PacketSet:
    return build_replies(unite_packets(requests)) & among


def _list_return_hops(state: RoutedNetwork, home: Paths, arrivals: Sequence[Arrival]) -> list[Hop]:
    """Return the first hops of the replies. They may enter by any router that is beside the end of the path."""
    hops: list[Hop] = []
    entries: dict[Attachment, Arrival] = {}
    for arrival in sorted(arrivals, key=lambda item: -item.evidence):
        hop = arrival.hop
        if hop.out is None:
            hops.append(Hop(router=arrival.router, doubt=arrival.doubt, evidence=arrival.evidence))
            continue
        peers = [item for item in state.segments.find_peers(hop.out) if item.subnets[0].overlaps(hop.out.subnets[0])]
        beside = [hop.out, *peers]
        if hop.end is PathEnd.SUBNET:
            beside = [item for item in beside if item.interface.virtual] or beside
            if state.borders.has_next_hop(hop.out):
                hops += home.bypass(f"the gateway of {hop.out.subnets[0]} may be a router that is not managed")
        for entry in beside:
            entries.setdefault(entry, arrival)
    return [*(enter(entry, doubt=item.doubt, evidence=item.evidence) for entry, item in entries.items()), *hops]


class Trip:
    """Follows packets in one direction, and adds their drops to an outcome.

    Attributes:
        held: what gets to each router, by the evidence for the paths to it.
    """

    def __init__(
        self, paths: Paths, sender: Sender, outcome: Outcome, exchange: Exchange, *, is_reply: bool = False
    ) -> None:
        self.paths = paths
        self.sender = sender
        self.arrivals: list[Arrival] = []
        self.held: dict[tuple[Router, Evidence], PacketSet] = {}
        self._outcome = outcome
        self._needs_all = exchange.needs_all
        self._words = "the replies" if is_reply != exchange.is_served else "that"
        self.is_reply = is_reply
        self._pending: list[tuple[Router, str, Evidence]] = []
        outcome.trips.append(self)

    def list_hops(self) -> Iterator[Hop]:
        yield from self.sender.hops
        for router, _ in self.held:
            yield from self.paths.choose(router).hops

    def run(self, packets: PacketSet) -> None:
        known_drops = len(self._outcome.drops)
        for hop in self.sender.hops:
            self._take(self.sender.router, hop, packets, "", Evidence.CERTAIN)

        while self._pending:
            router, doubt, evidence = self._pending.pop()
            held = self.held[router, evidence]
            passes_whole = cache(partial(admits_all, held))
            for hop in self.paths.choose(router).hops:
                # Most hops of a large campus lead to a router that has these packets already.
                is_repeated = (
                    hop.router is not None and self.held.get((hop.router, hop.weaken(evidence, doubt))) is held
                )
                if not (is_repeated and hop.lists is not None and passes_whole(hop.lists)):
                    self._take(router, hop, held, doubt, evidence)
            if not doubt and (peer := self.paths.find_loop(router)):
                self._add_loop(router, peer.device)

        if not self.arrivals and len(self._outcome.drops) == known_drops and self.held:
            *_, (router, _) = self.held
            self._add_loop(router)

    def _add_loop(self, router: Router, peer: str = "") -> None:
        name = self.paths.target if self.paths.target.subnet is None or self.paths.target.is_inside else "the way out"
        detail = f"sends the traffic for {name} in a loop" + (f" through {peer}" if peer else "")
        self._add_drop(Drop(Cause(Fault.ROUTING_LOOP, router.device, "", "/routing", detail)))

    def _add_drop(self, found: Drop) -> None:
        self._outcome.add_drop(found, is_reply=self.is_reply)

    def _take(self, router: Router | None, hop: Hop, packets: PacketSet, doubt: str, evidence: Evidence) -> None:
        doubt = doubt or hop.doubt
        if hop.cause:
            self._add_drop(Drop(hop.cause, doubt))
            return

        out = hop.out
        if out and (out.outbound or out.features.has_zone) and router != self.sender.router:
            packets, doubt = self._pass(router, hop, out, out.outbound, packets, doubt)
        entry = hop.entry
        if entry and (entry.inbound or entry.features.has_zone) and packets:
            packets, doubt = self._pass(router, hop, entry, entry.inbound, packets, doubt)
        if not packets:
            return
        evidence = hop.weaken(evidence, doubt)

        if entry and entry.features.has_policy:
            policy = f"{entry.device} has policy routing, which gitops-ctl does not evaluate"
            self._add_drop(Drop(entry.blame(Fault.OTHER, "has policy routing"), policy))
            for other in self.paths.bypass(policy):
                self._take(entry.router, other, packets, doubt, evidence)

        if hop.router is None:
            self.arrivals.append(Arrival(router, hop, packets, doubt, evidence))
            return
        known = self.held.get((hop.router, evidence))
        if known is not packets and (united := known | packets if known else packets) != known:
            self.held[hop.router, evidence] = united
            self._pending.append((hop.router, doubt, evidence))

    def _pass(
        self, router: Router | None, hop: Hop, place: Attachment, applied: Filter | None, packets: PacketSet, doubt: str
    ) -> tuple[PacketSet, str]:
        """Return the packets that get through an interface, and the doubt about their path."""
        if place.features.has_zone:
            doubt = doubt or f"{place.device} has a zone firewall, which gitops-ctl does not evaluate"
            self._add_drop(Drop(place.blame(Fault.OTHER, "is in a firewall zone"), doubt))
        if applied is None or place in self.sender.unfiltered:
            return packets, doubt

        # A list on the outside interface sees the translated addresses.
        translated = self._translate(hop, place, packets)
        seen = translated or packets
        verdict = apply_filter(applied, seen)
        self._outcome.is_whole &= verdict.passing is seen
        passing = verdict.passing
        if translated:
            inner = rewrite(passing, ALL_ADDRESSES, is_reply=self.is_reply)
            passing = packets if passing is seen else packets & inner
        if verdict.is_certain and not (self._needs_all and verdict.forgets_some):
            return passing, doubt

        if place.features.translates and not translated:
            passing = packets
            doubt = doubt or f"{place.device} may have a NAT rule that the data lacks"
        elif passing and not verdict.is_certain:
            doubt = doubt or f"the list {applied.use.name} has a condition that gitops-ctl does not evaluate"
        if not self._is_way_back(router, hop):
            cause = explain_denial(place.device, applied, seen, stopped=self._words)
            denial = find_last_denial(applied, seen)
            is_inbound_reply = self.is_reply and place is hop.entry
            self._add_drop(Drop(cause, doubt, names_destinations(denial), denial is None, is_inbound_reply))
        return passing, doubt

    def _translate(self, hop: Hop, place: Attachment, packets: PacketSet) -> PacketSet | None:
        """Return requests that leave by an interface, or replies that enter, as they are outside; None without NAT."""
        if not place.features.translates or place is not (hop.entry if self.is_reply else hop.out):
            return None
        switch = self.paths.state.network.switches[place.device]
        addresses = find_outside_addresses(
            switch, place.interface, build_replies(packets) if self.is_reply else packets
        )
        return rewrite(packets, addresses, is_reply=self.is_reply) if addresses else None

    def _is_way_back(self, router: Router | None, hop: Hop) -> bool:
        """Return True for a hop to a router that the packets must have passed already. No protocol takes it."""
        if router is None or hop.router is None or hop in self.sender.hops:
            return False
        starts = (item.router for item in self.sender.hops if item.router)
        return router != self.sender.router and router not in self.paths.select_reached(starts, avoiding=hop.router)
