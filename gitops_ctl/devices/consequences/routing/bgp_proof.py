"""Shows that an edit of BGP takes no known route from any router. Unlike the needs of hosts, that covers each prefix."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.routing.bgp_routes import PUBLIC_ROUTES, BgpRoutes, Session, SessionKey
from gitops_ctl.devices.consequences.routing.bgp_sessions import route_network
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork
from gitops_ctl.devices.consequences.routing.hops import Evidence, PathEnd, Route
from gitops_ctl.devices.consequences.routing.losses import MAX_LINKS, MAX_PREFIXES
from gitops_ctl.devices.consequences.routing.route_policies import check_policies
from gitops_ctl.devices.consequences.routing.summary import CONNECTED, DEFAULT_ROUTE, STATIC, Prefix, parse_subnet

_PRIVATE_ROUTES: Final = tuple(map(parse_subnet, ("10.1.0.0/16", "172.17.0.0/16", "192.168.1.0/24")))
_PRIVATE_SYSTEMS: Final = (range(64512, 65535), range(4_200_000_000, 4_294_967_295))
"""RFC 6996. Such a neighbor is another site or a WAN, and no provider of the Internet."""


@lru_cache(maxsize=1)  # each edit of each switch asks
def keeps_bgp_routes(change: NetworkChange) -> bool:
    """Return True if each router and each AS outside keeps its routes. Of two providers, one may go."""
    versions = [(change.before.switches[name], change.after.switches[name]) for name in change.edited]
    if all(replace(new, data=old.data) == old for old, new in versions):  # as with a route map that permits all
        return True

    peers = [
        peer for switch in change.before.switches.values() for item in switch.forwarding.bgp for peer in item.peers
    ]
    if len(peers) > 2 * MAX_LINKS:
        return False
    before = route_network(change.before)
    after = route_network(change.after, before)
    if before.bgp is None or after.bgp is None or len(before.tables.prefixes) > MAX_PREFIXES:
        return False

    # A neighbor that should be up, and is not in the model, shows that the data lacks something.
    for router, process in before.bgp.processes.items():
        is_down = (
            peer.is_active and not peer.is_shut and (router, peer.address) not in before.sessions
            for peer in process.peers
        )
        if router.device in change.edited and any(is_down):
            return False
    if not _keeps_unknown_routes(before, after):
        return False
    return _keeps_outside(before.bgp, after.bgp) and all(
        _keeps_prefix(before, after, item) for item in before.tables.prefixes
    )


def _keeps_unknown_routes(before: RoutedNetwork, after: RoutedNetwork) -> bool:
    """Return False if a new filter may stop routes that no prefix of the model stands for."""
    assert before.bgp is not None
    assert after.bgp is not None
    kept = [(old, after.sessions[key].peer) for key, old in before.sessions.items() if key in after.sessions]
    is_filtered = any(not {*new.outbound} <= {*old.peer.outbound} for old, new in kept)
    for router, process in before.bgp.processes.items():
        renewed = after.bgp.processes.get(router)
        is_dynamic = bool(process.redistributed.keys() - {CONNECTED, STATIC})
        is_kept = renewed is not None and process.redistributed.items() <= renewed.redistributed.items()
        if is_dynamic and router in before.tables.find_uncomputed() and (is_filtered or not is_kept):
            return False

    for old, new in kept:
        if old.far is not None or old.peer.inbound == new.inbound:
            continue
        for example in _list_examples(before, old):
            was_admitted = check_policies("", old.peer.inbound, example) is not None
            if was_admitted and check_policies("", new.inbound, example) != "":
                return False
    return True


def _list_examples(state: RoutedNetwork, session: Session) -> Iterator[Prefix]:
    """Yield routes that a neighbor which is not managed may send beside the default route."""
    entries = (entry for policy in session.peer.inbound for entry in policy.entries)
    for rule in (rule for entry in entries for rules in entry.prefix_lists for rule in rules):
        if rule.prefix != DEFAULT_ROUTE:
            yield from (Prefix(rule.prefix.first, length) for length in range(rule.shortest, rule.longest + 1))
    # A static default route shows that the neighbor is there for other routes.
    if DEFAULT_ROUTE in state.tables.static_routes:
        yield from (PUBLIC_ROUTES[-1], *_PRIVATE_ROUTES)
    elif session.peer.remote_as.isdecimal() and any(int(session.peer.remote_as) in item for item in _PRIVATE_SYSTEMS):
        yield from _PRIVATE_ROUTES


def _keeps_outside(before: BgpRoutes, after: BgpRoutes) -> bool:
    outside = [item for item in before.sessions.values() if item.far is None]
    for old in outside:
        new = after.sessions.get(old.key)
        if new is None and _has_spare(old, outside, after):
            continue
        if new is None or new.belief.evidence < old.belief.evidence:
            return False
        if (
            replace(new.peer, pointer=old.peer.pointer, inbound=old.peer.inbound, outbound=old.peer.outbound)
            != old.peer
        ):
            return False

    # What a customer or an inner router sends is not known, so any new filter on its way may stop that.
    if any(item.peer.is_internal or item.peer.gets_default for item in outside):
        kept = ((old.peer, after.sessions[key].peer) for key, old in before.sessions.items() if key in after.sessions)
        if not all({*new.inbound} <= {*old.inbound} and {*new.outbound} <= {*old.outbound} for old, new in kept):
            return False
    offered = _weigh_offers(after)
    needed = ((key, evidence) for key, evidence in _weigh_offers(before).items() if key[0] in after.sessions)
    return all(offered.get(key, -1) >= evidence for key, evidence in needed)


def _has_spare(lost: Session, outside: Sequence[Session], after: BgpRoutes) -> bool:
    """Return True if a session with the same AS stays, or one with the only other provider."""
    own = [item for item in outside if item.router.vrf == lost.router.vrf and not item.peer.is_internal]
    kept = {item.peer.remote_as for item in own if item.key in after.sessions}
    are_providers = len({item.peer.remote_as for item in own}) == 2 and not any(item.peer.gets_default for item in own)
    return lost in own and (lost.peer.remote_as in kept or (are_providers and bool(kept)))


def _weigh_offers(bgp: BgpRoutes) -> Mapping[tuple[SessionKey, Prefix], Evidence]:
    paths = ((prefix, path) for prefix, own in bgp.outside_offers.items() for path in own)
    ordered = sorted(paths, key=lambda item: item[1].belief)
    return {(path.session.key, prefix): path.belief.evidence for prefix, path in ordered if path.session}


def _keeps_prefix(before: RoutedNetwork, after: RoutedNetwork, prefix: Prefix) -> bool:
    """A wider route may take the place of a prefix. Outside, the default route may not."""
    old = before.tables.find_spread(prefix)
    if not old.routes and not old.announced:
        return True
    covering = [item for item in after.tables.list_matching(prefix.first) if item.length <= prefix.length]
    for router, routes in old.routes.items():
        found = (after.tables.find_routes(router, item) for item in covering)
        if _weigh_routes(next(filter(None, found), ())) < _weigh_routes(routes):
            return False

    # No provider needs the default route of another.
    if prefix == DEFAULT_ROUTE and before.bgp and prefix in before.bgp.outside_offers:
        return True
    announced: dict[str, Evidence] = {}
    for item in covering:
        if item != DEFAULT_ROUTE or item == prefix:
            for session, belief in after.tables.find_spread(item).announced.items():
                announced[_name_system(session)] = max(
                    belief.evidence, announced.get(_name_system(session), belief.evidence)
                )
    anywhere = max(announced.values(), default=-1)
    return all(
        (announced.get(_name_system(session), -1) if session.key in after.sessions else anywhere) >= belief.evidence
        for session, belief in old.announced.items()
    )


def _name_system(session: Session) -> str:
    return f"{session.router.vrf} {session.peer.remote_as}"


def _weigh_routes(routes: Iterable[Route]) -> int:
    hops = (hop for route in routes for hop in route.hops if hop.end is not PathEnd.DROP)
    return max((hop.weaken(Evidence.CERTAIN, "") for hop in hops), default=-1)
