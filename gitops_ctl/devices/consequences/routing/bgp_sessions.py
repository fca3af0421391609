"""Decides which BGP neighbors have a session, and says why one has none.

A session runs over the routes of the other protocols. As in IOS, a default route does not count.
"""

from collections.abc import Iterator, Sequence
from functools import cache, partial
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import TCP
from gitops_ctl.devices.consequences.filters.packets import PacketSet, build_packets, build_replies
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.routing.bgp_routes import Belief, BgpRoutes, Session, SessionKey
from gitops_ctl.devices.consequences.routing.delivery import Exchange, Sender, send
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.hops import Evidence, Hop
from gitops_ctl.devices.consequences.routing.host_needs import ANSWERING, HIGH_PORTS, OPENING
from gitops_ctl.devices.consequences.routing.lists import apply_filter, explain_denial
from gitops_ctl.devices.consequences.routing.segments import Attachment, Router
from gitops_ctl.devices.consequences.routing.summary import BgpPeer, format_address
from gitops_ctl.devices.model.interfaces import is_same_interface

_PORTS: Final = ((179, 179),)


class _End(NamedTuple):
    """A router that can reach its neighbor. It connects from one of `sources`."""

    router: Router
    peer: BgpPeer
    sources: Sequence[Attachment]
    hops: tuple[Hop, ...]


def route_network(network: Network, before: RoutedNetwork | None = None) -> RoutedNetwork:
    """Return one state of the network with all its routes."""
    state = RoutedNetwork(network, before)
    if not any(switch.forwarding.bgp for switch in network.switches.values()):
        return state
    return state.add_bgp(lambda: _SessionFinder(state, before).build())


class _SessionFinder:
    def __init__(self, state: RoutedNetwork, before: RoutedNetwork | None) -> None:
        self._state = state
        self._before = before
        self._resolve = cache(state.tables.resolve)
        self._processes = {
            Router(device, process.vrf): process
            for device in state.segments.devices
            for process in state.network.switches[device].forwarding.bgp
        }
        self._ends = {
            (router, peer.address): self._open_end(router, peer)
            for router, process in self._processes.items()
            for peer in process.peers
        }

    def build(self) -> BgpRoutes:
        results = {key: end if isinstance(end, Cause) else self._connect(end) for key, end in self._ends.items()}
        up = {key: item for key, item in results.items() if isinstance(item, Session)}
        sessions = [item for item in up.values() if item.far is None or item.far in up]
        faults = {key: item for key, item in results.items() if isinstance(item, Cause)}
        earlier = self._before.bgp if self._before else None
        return BgpRoutes(self._processes, sessions, faults, self._resolve, self._state.outside, earlier)

    def _open_end(self, router: Router, peer: BgpPeer) -> _End | Cause:
        """Check what a session needs of one router alone."""
        blame = partial(_blame, router, peer)
        if peer.is_shut:
            return blame(f"has shut down its {peer}")
        if not peer.is_active:
            return blame(f"has not activated its {peer}")

        own = self._state.segments.by_router.get(router, ())
        hops = tuple(self._resolve(router, peer.address))
        if not hops:
            return blame(f"has no route to its {peer}")
        if not (peer.is_internal or peer.is_multihop or any(item.has_subnet_of(peer.address) for item in own)):
            return blame(f"has no `ebgp-multihop` for its {peer}, which is in none of its subnets")

        if not peer.source_interface:
            return _End(router, peer, [hop.out for hop in hops if hop.out] or own, hops)
        sources = [item for item in own if is_same_interface(item.interface.name, peer.source_interface)]
        return _End(router, peer, sources, hops) if sources else blame(f"has no source that is up for its {peer}")

    def _connect(self, end: _End) -> Session | Cause:
        segments = self._state.segments
        address = end.peer.address
        owners = segments.by_address.get(address, ())
        # Several sites or VRFs may have one address.
        owner = next((hop.entry for hop in end.hops if hop.entry in owners), next(iter(owners), None))
        if owner is not None:
            return self._connect_managed(end, owner)
        if any(name in segments.devices for name in self._state.network.find_owners(format_address(address))):
            return _blame(end.router, end.peer, f"has a {end.peer} whose interface is down")
        if not end.sources:
            return _blame(end.router, end.peer, f"has no source that is up for its {end.peer}")

        belief = self._check_path(end, end.sources[0])
        if isinstance(belief, Cause):
            return belief
        session = Session(end.router, end.peer, end.sources[0].addresses[0], None, end.hops, belief)
        if self._is_as_before(session):
            return session
        doubt = f"the {end.peer} of {end.router.device} is not managed, and may not accept the session"
        return Session(end.router, end.peer, session.source, None, end.hops, belief.weaken(doubt, Evidence.GUESSED))

    def _is_as_before(self, session: Session) -> bool:
        """Return True unless the change starts a session, or alters what its far end must know of this one."""
        if self._before is None:
            return True
        old = self._before.sessions.get(session.key)
        return old is not None and _describe_end(old) == _describe_end(session)

    def _connect_managed(self, end: _End, owner: Attachment) -> Session | Cause:
        fault = _blame(
            end.router, end.peer, f"is no BGP neighbor of {owner.device} by the address that it connects from"
        )
        for key, known_as in self._list_counterparts(end, owner):
            far = self._ends[key]
            found = far if isinstance(far, Cause) else _check_agreement(end, far, known_as, owner)
            if found is None:
                belief = self._check_path(end, known_as)
                if not isinstance(belief, Cause):
                    return Session(end.router, end.peer, key[1], key, end.hops, belief)
                found = belief
            fault = found
        return fault

    def _list_counterparts(self, end: _End, owner: Attachment) -> Iterator[tuple[SessionKey, Attachment]]:
        """Yield the neighbors of the far router that are this one, each with the interface that has that address."""
        for item in self._state.segments.by_router[end.router]:
            keys = ((owner.router, address) for address in item.addresses)
            yield from ((key, item) for key in keys if key in self._ends)

    def _check_path(self, end: _End, own: Attachment) -> Belief | Cause:
        """Follow TCP port 179. Either end may open the connection."""
        address = end.peer.address
        build = partial(build_packets, protocol=TCP, source=((own.addresses[0],) * 2,), destination=((address,) * 2,))
        exchanges = (
            Exchange(build(source_port=HIGH_PORTS, destination_port=_PORTS) & OPENING, ANSWERING),
            Exchange(build(source_port=_PORTS, destination_port=HIGH_PORTS) & ANSWERING, OPENING, is_served=True),
        )
        results = [self._exchange(end, own, exchange) for exchange in exchanges]
        return max((item for item in results if isinstance(item, Belief)), default=None) or results[0]

    def _exchange(self, end: _End, own: Attachment, exchange: Exchange) -> Belief | Cause:
        if own.has_subnet_of(end.peer.address):
            hop = end.hops[0]
            replies = build_replies(exchange.requests) & exchange.replies
            stopped = _check_list(own, replies) or _check_list(hop.entry, exchange.requests)
            return stopped or Belief().weaken(hop.doubt, hop.evidence)

        sender = Sender([Hop(router=end.router)], Target(own.addresses[0], own.subnets[0], (own,)), end.router)
        outcome = send(self._state, sender, self._state.locate(end.peer.address), exchange)
        if outcome.is_possible:
            return (
                Belief()
                if outcome.is_certain
                else Belief().weaken(outcome.doubt, min(outcome.evidence, Evidence.COMPUTED))
            )
        causes = (item.cause for item in outcome.drops.values())
        return next(causes, _blame(end.router, end.peer, f"has no path to its {end.peer}"))


def _check_agreement(end: _End, far: _End, known_as: Attachment, owner: Attachment) -> Cause | None:
    """Return the setting by which two ends do not fit; None if they do."""
    for first, second in ((end, far), (far, end)):
        if first.peer.remote_as != second.peer.local_as:
            detail = f"expects AS {first.peer.remote_as} of {second.router.device}, which is in {second.peer.local_as}"
            return _blame(first.router, first.peer, detail)
        if first.peer.has_password and not second.peer.has_password:
            return _blame(
                first.router, first.peer, f"has a password for its {first.peer}, unlike {second.router.device}"
            )

    # One end must connect from the address that the other knows. An end with `update-source` listens only there.
    fits = [(end, known_as in end.sources), (far, owner in far.sources)]
    is_opened = any(is_fitting for _, is_fitting in fits)
    wrong = [item for item, is_fitting in fits if not is_fitting and (item.peer.source_interface or not is_opened)]
    return (
        _blame(wrong[0].router, wrong[0].peer, f"has a source that its {wrong[0].peer} does not know")
        if wrong
        else None
    )


def _check_list(place: Attachment | None, packets: PacketSet) -> Cause | None:
    if place is None or place.inbound is None or apply_filter(place.inbound, packets).passing:
        return None
    return explain_denial(place.device, place.inbound, packets, stopped="BGP")


def _describe_end(session: Session) -> tuple[object, ...]:
    peer = session.peer
    return session.source, peer.remote_as, peer.local_as, peer.has_password


def _blame(router: Router, peer: BgpPeer, detail: str) -> Cause:
    return Cause(Fault.NEIGHBOR_REFUSED, router.device, pointer=peer.pointer, detail=detail)
