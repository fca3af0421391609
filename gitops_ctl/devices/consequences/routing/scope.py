"""Says which traffic a change can concern, so that one route or one list does not cost the needs of a whole campus."""

from collections.abc import Iterator, Sequence
from functools import cached_property

from msgspec.structs import replace

from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.forwarding import HOST_LENGTH, RoutedNetwork
from gitops_ctl.devices.consequences.routing.segments import Attachment
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, NULL_INTERFACE, Prefix
from gitops_ctl.devices.consequences.switch import Switch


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
        if not self._is_narrow or self._changes_borders():
            return None
        prefixes = [edit.prefix for edit in self._differences.route_edits if edit.prefix is not None]
        if prefixes and any(self._list_recursive_routes()):
            return None

        for key, new in self._after.segments.attachments.items():
            old = self._before.segments.attachments[key]
            if (old.inbound, old.outbound) != (new.inbound, new.outbound):
                if self._is_transit(self._before, old) or self._is_transit(self._after, new):
                    return None
                prefixes += new.subnets
        return prefixes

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


def edits_only_routes_and_lists(old: Switch, new: Switch) -> bool:
    """Return True if two versions of a switch differ in nothing else that the needs depend on."""

    def select(switch: Switch) -> tuple[object, ...]:
        interfaces = [replace(item, closed_list="") for item in switch.interfaces]
        return interfaces, switch.routes, switch.dhcp, replace(switch.forwarding, static_routes=())

    return select(old) == select(new)
