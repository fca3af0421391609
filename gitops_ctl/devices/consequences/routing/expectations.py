"""Says which routes the network check expects after a change: all that the needs had, but those whose loss is named.

A doubt names no loss, so a write that has guessed wrong is undone.
"""

from collections.abc import Iterator, Mapping, Sequence, Set
from typing import Final, TypeAlias

from gitops_ctl.api.cisco.device_status import MAX_NEEDS
from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.model import Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.routing import host_needs
from gitops_ctl.devices.consequences.routing.bgp_sessions import route_network
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork
from gitops_ctl.devices.consequences.routing.hops import PathEnd
from gitops_ctl.devices.consequences.routing.losses import MAX_ROUTERS
from gitops_ctl.devices.consequences.routing.segments import Router, is_router
from gitops_ctl.devices.consequences.routing.summary import format_address, parse_address, parse_subnet
from gitops_ctl.devices.consequences.switch import Switch
from gitops_ctl.devices.model.interfaces import is_same_interface
from gitops_ctl.devices.model.routes import WAY_OUT, RouteNeed, list_prefixes, select_ipv4, sort_needs

_MAX_FIRST_WRITES: Final = 8
"""Each costs the routing tables of one more state."""
_Losses: TypeAlias = set[tuple[RouteNeed, str]]
"""Needs, each with a switch that loses its route to it."""


def find_needs(switches: Mapping[str, Switch]) -> dict[RouteNeed, Effect]:
    """Return the needs of a network, each with the effect of its loss. One without a routing switch has none."""
    routers = [switch for switch in switches.values() if is_router(switch)]
    interfaces = [item for switch in routers for item in switch.interfaces if not item.is_management_port]
    needs = {RouteNeed(item.vrf, WAY_OUT): Effect.ROUTE_OUT_LOST for item in interfaces}
    for switch in routers:
        for item in switch.interfaces:
            features = switch.forwarding.features.get(item.name)
            if not item.is_shut and not (features and features.relays_elsewhere):
                needs |= {RouteNeed(item.vrf, address): Effect.DHCP_LOST for address in select_ipv4(item.helpers)}

    vrfs = {parse_subnet(address.text): item.vrf for item in interfaces for address in item.ipv4}
    for switch in switches.values():
        for pool in switch.forwarding.pools:
            if pool.subnet in vrfs:
                needs |= {RouteNeed(vrfs[pool.subnet], format_address(ip)): Effect.DNS_LOST for ip in pool.name_servers}
        needs |= dict.fromkeys(_list_login_servers(switch), Effect.AAA_LOST)

    routed = (need for need in needs if RouteNeed(need.vrf, WAY_OUT) in needs)
    return {need: needs[need] for need in sort_needs(routed)[:MAX_NEEDS]}


def _list_login_servers(switch: Switch) -> Iterator[RouteNeed]:
    for group in switch.forwarding.server_groups:
        sources = (item for item in switch.interfaces if is_same_interface(item.name, group.source_interface))
        vrf = next((item.vrf for item in sources), group.vrf)
        yield from (RouteNeed(vrf, format_address(address)) for address, _ in group.servers if address)


def plan_expectations(
    change: NetworkChange, found: Sequence[Consequence], never_first: Set[str] = frozenset()
) -> dict[RouteNeed, list[str]]:
    """Return each need whose routes must stay, with the switches that may lose theirs.

    `found` is the preview. `never_first` has the switches that are not checked before the others are written.
    """
    needs = find_needs(change.after.switches)
    named = [item for item in found if item.level is not Level.UNKNOWN]
    doubted = {item.effect for item in found if item.level is Level.UNKNOWN}
    losses = _list_closet_losses(change, named, list(needs))

    routers = [name for name, switch in change.before.switches.items() if is_router(switch)]
    edited = [name for name in routers if name in change.edited]
    if needs and (named or edited) and len(routers) <= MAX_ROUTERS:
        before = route_network(change.before)
        after = route_network(change.after, before)
        lost = _compare(before, after, list(needs))
        gone = before.segments.by_router.keys() - after.segments.by_router.keys()
        for need, device in lost:
            if Router(device, need.vrf) in gone or _is_named(need, device, needs[need], named, doubted):
                losses.add((need, device))

        # Of two ends that change together, the first lacks its route until the second is written. If the result is in
        # doubt, that loss may be the lasting one.
        if 1 < len(edited) <= _MAX_FIRST_WRITES:
            certain = [need for need, effect in needs.items() if effect not in doubted]
            for name in set(edited) - never_first:
                first = NetworkChange(change.before, {name: change.edited[name]})
                losses |= _compare(before, route_network(first.after, before), certain) - lost

    # The model may name a loss on the way, and not know which switch lacks the route.
    unplaced = {item.effect for item in named if all(cause.fault != Fault.LIST_DENIES for cause in item.causes)}
    unplaced -= doubted | {needs[need] for need, device in losses if device in routers}
    return {
        need: sorted(device for own, device in losses if own == need)
        for need, effect in needs.items()
        if effect not in unplaced
    }


def _is_named(need: RouteNeed, device: str, effect: Effect, named: Sequence[Consequence], doubted: Set[Effect]) -> bool:
    """Return True if the preview accounts for a lost route. For a need in doubt, only a line about that need does."""
    if effect not in doubted:
        return bool(named)
    prefixes = {item.detail for item in named if item.effect is Effect.ROUTE_LOST and item.device == device}
    return any(item.effect is effect for item in named) or not prefixes.isdisjoint(list_prefixes(need.address))


def _list_closet_losses(change: NetworkChange, named: Sequence[Consequence], needs: Sequence[RouteNeed]) -> _Losses:
    """Return the losses of switches without a computed table. One that stops routing may have a default gateway."""
    switches = change.after.switches
    stopping = (name for name in change.edited if change.before.switches[name].routes and not switches[name].routes)
    cut_off = (item.device for item in named if item.effect is Effect.MANAGEMENT_LOST)
    return {(need, name) for name in (*stopping, *cut_off) for need in needs}


def _compare(before: RoutedNetwork, after: RoutedNetwork, needs: Sequence[RouteNeed]) -> _Losses:
    """Return the routes that are lost for certain."""
    return {
        (need, router.device)
        for need in needs
        for router in before.segments.by_router
        if router.vrf == need.vrf and not _may_route(after, router, need) and _may_route(before, router, need)
    }


def _may_route(state: RoutedNetwork, router: Router, need: RouteNeed) -> bool:
    if router not in state.segments.by_router:
        return False
    target = host_needs.WAY_OUT if need.address == WAY_OUT else state.locate(parse_address(need.address))
    return any(hop.end is not PathEnd.DROP for hop in state.find_paths(target).choose(router).hops)
