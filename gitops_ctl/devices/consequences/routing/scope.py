"""Says which traffic a change can concern, so that one route or one list does not cost the needs of a whole campus."""

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from msgspec.structs import replace

from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES
from gitops_ctl.devices.consequences.filters.packets import ALL_PACKETS, PacketSet, build_packets
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.forwarding import HOST_LENGTH, RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.host_needs import WAY_OUT, HostNeeds
from gitops_ctl.devices.consequences.routing.lists import apply_filter, select_certain
from gitops_ctl.devices.consequences.routing.nat import rewrite
from gitops_ctl.devices.consequences.routing.segments import Attachment
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, NULL_INTERFACE, Prefix
from gitops_ctl.devices.consequences.switch import Switch

_MAX_WAYS_OUT: Final = 8
"""Without a default route, so many routes to unmanaged routers stand for the way out."""


class ListEdit(NamedTuple):
    """The list in one direction of an interface, if it has newly `denied` some packets. `passing` has all it admits."""

    place: Attachment
    is_inbound: bool
    denied: PacketSet
    passing: PacketSet
    is_transit: bool


class Scope:
    """The addresses whose traffic may take other routes or pass other lists.

    That is known if a change edits only static routes, and lists that no transit traffic passes. `is_narrow` is False
    if the caller knows that it edits more.
    """

    def __init__(
        self, before: RoutedNetwork, after: RoutedNetwork, differences: Differences, *, is_narrow: bool
    ) -> None:
        self._before = before
        self._after = after
        self._differences = differences
        self._is_narrow = is_narrow
        self._is_covered: dict[Prefix, bool] = {}
        self._is_rerouted: dict[Target, bool] = {}

    def spares(self, before: HostNeeds, after: HostNeeds) -> bool:
        """Return True if some hosts keep their lists, their paths, and all that passes the lists on those.

        That costs the routes of both states, which is far less than evaluating the lists of a gateway.
        """
        if not any(item.inbound or item.outbound for item in after.gateways):
            return False
        if _describe_hosts(before) != _describe_hosts(after) or self._changes_borders:
            return False

        servers = [self._before.locate(address) for address in filter(None, before.list_servers())]
        own = ((after.subnet.first, after.subnet.last),)
        traffic = build_packets(source=own) | build_packets(destination=own)
        for edit in self.list_edits:
            is_on_way = edit.is_transit or any(edit.place.has_subnet_of(item.address) for item in servers)
            if is_on_way and (edit.place.features.translates or edit.denied & traffic):
                return False

        if any(map(self._reroutes, (WAY_OUT, *self.edited_exits, *servers))):
            return False
        parts = zip(before.list_parts(), after.list_parts(), strict=True)
        return all(_describe_paths(self._before, old) == _describe_paths(self._after, new) for old, new in parts)

    @cached_property
    def list_edits(self) -> Sequence[ListEdit]:
        """The lists that stop more than before. An interface that is new has stopped nothing."""
        edits = []
        for key, new in self._after.segments.attachments.items():
            old = self._before.segments.attachments.get(key)
            earlier = (old.inbound, old.outbound) if old else (None, None)
            for is_inbound, first, second in zip((True, False), earlier, (new.inbound, new.outbound), strict=True):
                if second is None or (first and first.access_list.entries == second.access_list.entries):
                    continue
                passing = select_certain(second)
                if denied := (apply_filter(first, ALL_PACKETS).passing if first else ALL_PACKETS) - passing:
                    edits.append(ListEdit(new, is_inbound, denied, passing, self._is_transit(self._after, new)))
        return edits

    @property
    def ways_out(self) -> Sequence[Target]:
        return self._exits[:_MAX_WAYS_OUT]

    @cached_property
    def _exits(self) -> Sequence[Target]:
        """An address behind each route that led to a router which is not managed, but the default one; the widest first."""
        state = self._before
        prefixes = [
            prefix
            for prefix, routes in state.tables.static_routes.items()
            if prefix != DEFAULT_ROUTE
            and any(item.next_hop and not state.borders.is_managed(item.next_hop) for _, item in routes)
        ]
        if state.bgp:
            prefixes += sorted(state.bgp.outside_offers.keys() - {DEFAULT_ROUTE, *prefixes})
        targets = (state.locate(prefix.last) for prefix in sorted(prefixes, key=lambda item: item.length))
        return [target for target in targets if not target.is_inside]

    @property
    def concerns_edges(self) -> bool:
        """True if NAT, an announcement, or the interface by which any hosts leave may change."""
        return self._prefixes is None or bool(self._differences.route_edits) or self._has_leased_links

    @cached_property
    def _has_leased_links(self) -> bool:
        switches = self._after.network.switches
        return any(item.is_leased for name in self._after.segments.devices for item in switches[name].interfaces)

    @cached_property
    def edited_exits(self) -> Sequence[Target]:
        """Those of the routes out that the change touches. Of several that it treats alike, one stands for all."""
        alike: dict[object, Target] = {}
        for target in self._exits:
            address = ((target.address, target.address),)
            own = (build_packets(destination=address), build_packets(source=address))
            edits = (item for item in self.list_edits if item.is_transit)
            denied = [
                rewrite(item.denied & side, ALL_ADDRESSES, is_reply=side is own[0]) for item in edits for side in own
            ]
            if any(denied) or (self.concerns_server(target.address) and self._reroutes(target)):
                paths = (tuple(_describe_paths(state, target)) for state in (self._before, self._after))
                alike.setdefault((*denied, *paths), target)
        return list(alike.values())

    def _reroutes(self, target: Target) -> bool:
        if target not in self._is_rerouted:
            renewed = target if target == WAY_OUT else self._after.locate(target.address)
            self._is_rerouted[target] = _describe_paths(self._before, target) != _describe_paths(self._after, renewed)
        return self._is_rerouted[target]

    def concerns_way_out(self) -> bool:
        """Return True if the routes to outside may change. A network without a default route has no other kind."""
        if self._prefixes is None or DEFAULT_ROUTE not in self._before.tables.static_routes:
            return True
        return any(prefix.length <= 1 for prefix in self._prefixes)

    def concerns_server(self, address: int) -> bool:
        return self.concerns(Prefix(address, HOST_LENGTH))

    def concerns(self, addresses: Prefix) -> bool:
        """Return True if the traffic between these addresses and a managed subnet may change."""
        if self._prefixes is None:
            return True
        if any(prefix != DEFAULT_ROUTE and prefix.overlaps(addresses) for prefix in self._prefixes):
            return True
        return DEFAULT_ROUTE in self._prefixes and not self._has_routes_everywhere(addresses)

    def _has_routes_everywhere(self, addresses: Prefix) -> bool:
        """Return True if no router needs its default route for some addresses."""
        tables = self._after.tables
        prefix = next(item for item in tables.list_matching(addresses.first) if item.length <= addresses.length)
        if prefix not in self._is_covered:
            routers = (item for item in self._after.segments.by_router if item.vrf in self._edited_vrfs)
            routes = (tables.find_routes(router, prefix) for router in routers)
            self._is_covered[prefix] = prefix != DEFAULT_ROUTE and all(
                any(not item.doubt for item in own) for own in routes
            )
        return self._is_covered[prefix]

    @cached_property
    def _edited_vrfs(self) -> set[str]:
        states = (self._before, self._after)
        return {router.vrf for state in states for router, _ in state.tables.static_routes.get(DEFAULT_ROUTE, ())}

    @cached_property
    def _prefixes(self) -> Sequence[Prefix] | None:
        """None stands for all."""
        if not self._is_narrow or self._changes_borders:
            return None
        prefixes = [edit.prefix for edit in self._differences.route_edits if edit.prefix is not None]
        if self._differences.lost_sessions or (prefixes and (self._after.bgp or any(self._list_recursive_routes()))):
            return None

        for key, new in self._after.segments.attachments.items():
            old = self._before.segments.attachments[key]
            if old.entries != new.entries:
                if self._is_transit(self._before, old) or self._is_transit(self._after, new):
                    return None
                prefixes += new.subnets
        return prefixes

    @cached_property
    def _changes_borders(self) -> bool:
        old, new = ({item.key for item in state.borders.attachments} for state in (self._before, self._after))
        return old != new

    def _list_recursive_routes(self) -> Iterator[bool]:
        """Yield for each static route whether its next hop depends on another route."""
        for router, route in (item for routes in self._after.tables.static_routes.values() for item in routes):
            own = self._after.segments.by_router.get(router, ())
            yield not route.interface and not any(item.has_subnet_of(route.next_hop) for item in own)

    def _is_transit(self, state: RoutedNetwork, attachment: Attachment) -> bool:
        """Return True if an interface may pass traffic between two other subnets."""
        if attachment in state.borders.attachments or attachment.is_on_cable:
            return True
        if not all(speaker.is_silent for speaker in state.neighbors.speakers.get(attachment, ())):
            return True
        routes = (route for own in state.tables.static_routes.values() for _, route in own)
        return any(
            attachment.has_subnet_of(route.next_hop) or (not route.next_hop and route.interface != NULL_INTERFACE)
            for route in routes
        )


def _describe_place(place: Attachment | None) -> tuple[object, ...]:
    return (place.key, place.router, place.addresses, place.subnets, place.features) if place else ()


def _describe_hosts(hosts: HostNeeds) -> tuple[object, ...]:
    """Return what the needs of some hosts depend on apart from their paths, in a form that two states share."""
    gateways = [(_describe_place(item), item.entries) for item in hosts.gateways]
    parts = [part.address for part in hosts.list_parts()]
    return gateways, hosts.subnet, parts, list(hosts.list_servers())


def _describe_paths(state: RoutedNetwork, target: Target) -> list[object]:
    paths = state.find_paths(target)
    return [
        (router, _describe_place(hop.out), _describe_place(hop.entry), hop.router, hop.end, hop.doubt, hop.evidence)
        for router in state.segments.by_router
        for hop in paths.choose(router).hops
    ]


def edits_only_routes_and_lists(old: Switch, new: Switch) -> bool:
    """Return True if two versions of a switch differ in nothing else that the needs depend on."""

    def select(switch: Switch) -> tuple[object, ...]:
        interfaces = [replace(item, closed_list="") for item in switch.interfaces]
        return interfaces, switch.routes, switch.dhcp, replace(switch.forwarding, static_routes=())

    return select(old) == select(new)
