"""Compares the BGP of two states: the sessions that end, and the subnets that a neighbor no longer gets."""

from collections.abc import Iterator, Mapping, Sequence, Set
from typing import Final

from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.routing.bgp_routes import Belief, Session
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.edges import list_outside_addresses
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork
from gitops_ctl.devices.consequences.routing.hops import Evidence
from gitops_ctl.devices.consequences.routing.host_needs import HostNeeds
from gitops_ctl.devices.consequences.routing.host_subnets import SubnetFinding
from gitops_ctl.devices.consequences.routing.segments import Router
from gitops_ctl.devices.consequences.routing.summary import format_address
from gitops_ctl.devices.consequences.routing.verdicts import Loss

_SETTLE_SESSION: Final = "keep another session that is up, or consent"
_SETTLE_ANNOUNCEMENT: Final = (
    "keep a `network` that the outbound filters permit, or review the change yourself and consent"
)


def list_last_sessions(before: RoutedNetwork, after: RoutedNetwork, differences: Differences) -> Iterator[Consequence]:
    """Yield the routers that lose their last session with the routers outside, or with one that depends on them.

    What such a neighbor sends, and who is behind it, is not known in full even with a sample.
    """
    old = _list_sessions(before)
    new = _list_sessions(after)
    has_provider = before.bgp is not None and before.bgp.has_provider
    was_connected = _collect_connected(old, has_provider=has_provider)
    connected = _collect_connected(new, has_provider=has_provider)
    kept = {(item.router.vrf, item.peer.remote_as) for item in new}
    for session, causes in differences.lost_sessions:
        router = session.router
        detail = ""
        if session.far is None and session.peer.gets_default and (router.vrf, session.peer.remote_as) not in kept:
            detail = f"with AS {session.peer.remote_as}"
        elif router not in connected and router in was_connected:
            detail = f"towards the outside (with {format_address(session.peer.address)})"
        elif not any(item.router == router for item in new) and session in old:
            detail = f"with {format_address(session.peer.address)}"
        if detail:
            doubt = "not all routes of that session are known"
            found = Consequence(Level.UNKNOWN, Effect.BGP_LOST, router.device, causes=tuple(causes), detail=detail)
            yield found._replace(doubt=doubt, remedy=_SETTLE_SESSION)


def list_lost_sessions(differences: Differences) -> Iterator[Consequence]:
    """Yield each session that ends as a risk, for its first end."""
    seen = set()
    for session, causes in differences.lost_sessions:
        seen.add(session.key)
        if session.far not in seen:
            yield Consequence(
                Level.RISK, Effect.NEIGHBOR_LOST, session.router.device, causes=tuple(causes), detail=str(session.peer)
            )


def _list_sessions(state: RoutedNetwork) -> list[Session]:
    return [item for item in state.sessions.values() if item.belief.evidence > Evidence.GUESSED]


def _collect_connected(sessions: Sequence[Session], *, has_provider: bool) -> Set[Router]:
    """Return the routers from which sessions lead to a neighbor that is not managed, and does not depend on them."""
    outside = (item for item in sessions if item.far is None and not item.peer.gets_default)
    found = {item.router for item in outside if not (has_provider and item.peer.is_internal)}
    while further := {item.router for item in sessions if item.far and item.far[0] in found} - found:
        found |= further
    return found


def judge_announcements(before: HostNeeds, after: HostNeeds, differences: Differences) -> SubnetFinding | None:
    """Return the loss of hosts whose addresses were announced to a router that is not managed, and no longer are.

    Where a session ends, another AS may stand in. Otherwise each AS is taken to be a way out of its own.
    """
    if not before.state.sessions:
        return None
    vrf = before.gateways[0].router.vrf
    external = {item.peer.remote_as for item in before.state.sessions.values() if not item.peer.is_internal}
    addresses = list_outside_addresses(after)
    for address in [part.address + 1 for part in after.list_parts()] if addresses is None else addresses:
        old = _find_systems(before.state, vrf, address)
        new = _find_systems(after.state, vrf, address)
        weakened = [name for name, belief in old.items() if name not in new or new[name].evidence < belief.evidence]
        others = external.intersection(old).difference(weakened)
        if not weakened or (differences.lost_sessions and others) or not after.may_leave:
            continue

        blamed = Cause(
            Fault.ROUTE_CHANGED,
            before.gateways[0].device,
            "",
            "/routing",
            f"no longer announces {format_address(address)}",
        )
        causes = tuple(differences.explain_announcement(address)) or (blamed,)
        loss = Loss(Level.OUTAGE, causes)
        if new or old[weakened[0]].doubt:
            belief = new.get(weakened[0]) or old[weakened[0]]
            loss = Loss(
                Level.UNKNOWN,
                causes,
                belief.doubt or "only another AS still gets their subnet",
                remedy=_SETTLE_ANNOUNCEMENT,
            )
        return SubnetFinding(Effect.ROUTE_OUT_LOST, loss, f"AS {weakened[0]}")
    return None


def _find_systems(state: RoutedNetwork, vrf: str, address: int) -> Mapping[str, Belief]:
    """Return each AS outside that gets a route to an address."""
    found = sorted(state.tables.find_announcements(address).items(), key=lambda item: item[1])
    return {session.peer.remote_as: belief for session, belief in found if session.router.vrf == vrf}
