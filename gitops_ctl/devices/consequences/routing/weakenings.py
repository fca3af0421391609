"""Finds what a change of routes or lists weakens, even if each known need is still met."""

from collections import defaultdict
from collections.abc import Iterator, Set
from typing import Final

from gitops_ctl.devices.consequences.filters.model import UDP
from gitops_ctl.devices.consequences.filters.packets import PacketSet, build_packets
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.host_needs import WAY_OUT
from gitops_ctl.devices.consequences.routing.lists import apply_filter, explain_denial
from gitops_ctl.devices.consequences.routing.neighbors import describe_failing_start
from gitops_ctl.devices.consequences.routing.segments import POINT_TO_POINT_LENGTH, Attachment, Router
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, Prefix

_HELLOS: Final = {
    "HSRP": build_packets(protocol=UDP, destination="224.0.0.2", source_port=1985, destination_port=1985),
    "HSRPv2": build_packets(protocol=UDP, destination="224.0.0.102", source_port=1985, destination_port=1985),
    "VRRP": build_packets(protocol=112, destination="224.0.0.18"),
}


def list_lost_neighbors(differences: Differences) -> Iterator[Consequence]:
    """Yield each pair of routers that stop being neighbors on a link, for the end that was not the cause."""
    seen = set()
    for adjacency, causes in sorted(
        differences.lost_neighbors, key=lambda item: item[0].own.attachment.device == item[1][0].device
    ):
        own = adjacency.own.attachment
        peer = adjacency.peer.attachment
        is_unlikely = adjacency.own.may_be_exempt and own.interface.is_svi
        if (pair := frozenset((own.key, peer.key))) not in seen and not is_unlikely:
            seen.add(pair)
            detail = f"{adjacency.own.protocol} neighbor {peer.device}"
            yield Consequence(Level.RISK, Effect.NEIGHBOR_LOST, own.device, causes=tuple(causes), detail=detail)


def list_disturbed_sessions(differences: Differences) -> Iterator[Consequence]:
    """Yield the routers that may lose a neighbor which is not managed."""
    for (device, _), cause in differences.disturbed_sessions.items():
        detail = "routing neighbor"
        doubt = "that router is not managed"
        yield Consequence(Level.RISK, Effect.NEIGHBOR_LOST, device, causes=(cause,), detail=detail, doubt=doubt)


def list_failing_starts(before: RoutedNetwork, after: RoutedNetwork) -> Iterator[Consequence]:
    """Yield the OSPF neighbors that newly would not come up again after a reset."""
    known = {
        (item.own.attachment.key, item.peer.attachment.key)
        for item in before.neighbors.adjacencies
        if item.doubt and describe_failing_start(item.own, item.peer)
    }
    for item in after.neighbors.adjacencies:
        own = item.own.attachment
        peer = item.peer.attachment
        if item.doubt and (own.key, peer.key) not in known and (doubt := describe_failing_start(item.own, item.peer)):
            causes = (own.blame(Fault.NEIGHBOR_REFUSED, "no longer fits its neighbor"),)
            detail = f"OSPF neighbor {peer.device}"
            yield Consequence(Level.RISK, Effect.NEIGHBOR_LOST, own.device, causes=causes, detail=detail, doubt=doubt)


def list_lost_hellos(before: RoutedNetwork, after: RoutedNetwork) -> Iterator[Consequence]:
    """Yield the gateways whose list newly stops the HSRP or VRRP of their partner."""
    for key, own in after.segments.attachments.items():
        old = before.segments.attachments.get(key)
        if (
            own.inbound
            and (hellos := _find_stopped_hellos(after, own))
            and not (old and _find_stopped_hellos(before, old))
        ):
            causes = (explain_denial(own.device, own.inbound, hellos, stopped=own.features.hellos),)
            vlans = 1 << own.interface.vlan if own.interface.vlan else 0
            yield Consequence(Level.RISK, Effect.HELLOS_LOST, own.device, vlans, causes=causes)


def _find_stopped_hellos(state: RoutedNetwork, own: Attachment) -> PacketSet | None:
    if own.inbound is None or not own.features.hellos:
        return None
    for peer in state.segments.find_peers(own):
        if not set(peer.interface.virtual).isdisjoint(own.interface.virtual):
            hellos = _HELLOS[own.features.hellos] & build_packets(source=((peer.addresses[0], peer.addresses[0]),))
            if not apply_filter(own.inbound, hellos).passing:
                return hellos
    return None


def list_closed_gateways(before: RoutedNetwork, after: RoutedNetwork) -> Iterator[Consequence]:
    """Yield the interfaces of a VLAN whose list newly admits nothing. Hosts may be there although none is known."""
    for key, own in after.segments.attachments.items():
        interface = own.interface
        old = before.segments.attachments.get(key)
        if interface.vlan and interface.closed_list and old and not old.interface.closed_list:
            causes = (Cause(Fault.CLOSED_LIST, own.device, interface.name, interface.pointer, interface.closed_list),)
            vlans = 1 << interface.vlan
            yield Consequence(Level.RISK, Effect.SUBNET_CUT, own.device, vlans, causes=causes, detail="this gateway")


def list_lost_routes(before: RoutedNetwork, after: RoutedNetwork, differences: Differences) -> Iterator[Consequence]:
    """Yield the routers that lose their last route to a prefix whose routes are edited. Who needs it is not known."""
    causes: dict[Prefix, list[Cause]] = defaultdict(list)
    for prefix, cause in differences.route_edits:
        if prefix is not None and prefix in before.tables.prefixes:
            causes[prefix].append(cause)
        if prefix != DEFAULT_ROUTE:
            subnets = (item for item in after.segments.by_subnet if item.length < POINT_TO_POINT_LENGTH)
            for subnet in subnets:
                if prefix is None or (subnet != prefix and subnet.overlaps(prefix)):
                    causes[subnet].append(cause)

    for prefix, own in causes.items():
        # Nobody needs the subnet of a link, or one that is gone.
        homes = before.segments.by_subnet.get(prefix)
        if homes and (homes[0].is_on_cable or prefix not in after.segments.by_subnet):
            continue
        lost = _select_served(before, prefix) - _select_served(after, prefix)
        for device in sorted({router.device for router in lost if router in after.segments.by_router}):
            yield Consequence(Level.RISK, Effect.ROUTE_LOST, device, causes=tuple(own), detail=str(prefix))


def _select_served(state: RoutedNetwork, prefix: Prefix) -> Set[Router]:
    """Return the routers from which some path may lead to a prefix."""
    homes = tuple(state.segments.by_subnet.get(prefix, ()))
    if prefix == DEFAULT_ROUTE:
        target = WAY_OUT
    elif homes and not homes[0].is_loopback:
        target = Target(prefix.first, prefix, homes, is_range=True)
    else:
        target = state.locate(homes[0].addresses[0] if homes else prefix.last)
    return state.find_paths(target).select_served()
