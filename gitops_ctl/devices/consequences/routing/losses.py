"""Says who loses what beyond the gateway, when a change edits routes or access lists, or the links between routers."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property, partial
from typing import Final

from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.routing.bgp_losses import list_last_sessions, list_lost_sessions
from gitops_ctl.devices.consequences.routing.bgp_sessions import route_network
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.edges import list_closed_borders
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork
from gitops_ctl.devices.consequences.routing.host_needs import Servers
from gitops_ctl.devices.consequences.routing.host_subnets import NEED_NAMES, HostSubnets
from gitops_ctl.devices.consequences.routing.logins import Clients, LoginJudge
from gitops_ctl.devices.consequences.routing.port_lists import list_port_losses
from gitops_ctl.devices.consequences.routing.scope import Scope, edits_only_routes_and_lists
from gitops_ctl.devices.consequences.routing.segments import is_router
from gitops_ctl.devices.consequences.routing.subnets import list_host_losses
from gitops_ctl.devices.consequences.routing.summary import ServerGroup, format_address, parse_address, parse_subnet
from gitops_ctl.devices.consequences.routing.switch_needs import SwitchNeeds
from gitops_ctl.devices.consequences.routing.trunk_lists import list_trunk_losses
from gitops_ctl.devices.consequences.routing.verdicts import Loss, Need, judge_need
from gitops_ctl.devices.consequences.routing.weakenings import (
    list_closed_gateways,
    list_disturbed_sessions,
    list_failing_starts,
    list_lost_hellos,
    list_lost_neighbors,
    list_lost_routes,
)
from gitops_ctl.devices.consequences.switch import Switch

_SETTLE_SOURCE: Final = "add that address to their clients and consent, or keep the old address with a source interface"
MAX_ROUTERS: Final = 200
MAX_PREFIXES: Final = 3000
MAX_LINKS: Final = 1000
"""The pairs of routers' interfaces that hear each other and run a protocol. Each need is followed over all of them."""


class RouteJudge:
    """Judges one change. It computes no route unless the change can alter one, or the way through a list."""

    def __init__(self, paths: VlanPaths) -> None:
        self._paths = paths
        self._change = paths.change
        old = self._change.before.switches
        new = self._change.after.switches
        self._edited = [name for name in self._change.edited if _select_routed(old[name]) != _select_routed(new[name])]

    def list_losses(self, known: Sequence[Consequence]) -> list[Consequence]:
        """Return the consequences that can be outages, apart from the `known` outages of the VLANs."""
        names = {item.name for item in known if item.level is Level.OUTAGE}
        found = [item for item in self._list_losses() if item.name not in names]

        # A switch that loses its management needs no second line for its logins.
        lost = {
            item.device for item in (*known, *found) if item.effect is Effect.MANAGEMENT_LOST and item.needs_consent
        }
        return [item for item in found if item.effect is not Effect.SSH_LOST or item.device not in lost]

    def _list_losses(self) -> Iterator[Consequence]:
        yield from list_port_losses(self._change)
        yield from list_trunk_losses(self._paths)
        if not self._edited and not self._affects_routers:
            return
        if self._excess:
            causes = tuple(Cause(Fault.OTHER, name) for name in self._edited or self._change.edited)
            detail = f"routes and access lists are not checked in a network with more than {self._excess}"
            yield Consequence(Level.UNKNOWN, Effect.NOT_MODELLED, causes[0].device, causes=causes, detail=detail)
            return

        if self._affects_routers:
            yield from self._list_routed_losses()
        before = SwitchNeeds(self._before)
        after = SwitchNeeds(self._after)
        logins = LoginJudge(self._before, before, after, self._differences)
        for device in self._change.before.switches if self._affects_routers else self._edited:
            if self._concerns_switch(device):
                yield from self._judge_switch(device, before, after)
            clients = logins.list_clients(self._change.after.switches[device])
            if self._concerns_logins(device, clients) and (found := logins.judge(device, clients)):
                yield found

    def _list_routed_losses(self) -> Iterator[Consequence]:
        subnets = HostSubnets(self._paths, self._before, self._after)
        found = list(list_host_losses(subnets, self._differences, self._scope))
        yield from found
        if not any(item.needs_consent for item in found):
            yield from list_closed_borders(self._after, self._scope.list_edits)
        yield from {
            item.name: item for item in list_last_sessions(self._before, self._after, self._differences)
        }.values()

    def _concerns_logins(self, device: str, clients: Sequence[Clients]) -> bool:
        if not clients or device in self._edited:
            return bool(clients)
        interfaces = self._change.after.switches[device].interfaces
        if any(self._scope.concerns(parse_subnet(address.text)) for item in interfaces for address in item.ipv4):
            return True
        return any(self._scope.concerns_server(item.addresses[0][0]) for item in clients)

    def _concerns_switch(self, device: str) -> bool:
        switch = self._change.after.switches[device]
        if device in self._edited and not is_router(switch):
            return True
        groups = switch.forwarding.server_groups
        servers = [address for group in groups for address, _ in group.servers]
        if controller := parse_address(self._change.after.get_sample(device).session_source):
            servers.append(controller)
        if not servers:
            return False

        # A switch does not reach an inner server from the address of its border, unless a setting says so.
        interfaces = list(switch.interfaces)
        is_source_free = not controller and not any(group.source_interface for group in groups)
        if is_router(switch) and is_source_free and all(self._after.locate(item).is_inside for item in servers):
            borders = {item.key for item in self._after.borders.attachments}
            interfaces = [item for item in interfaces if (device, item.name) not in borders]
        subnets = (parse_subnet(address.text) for item in interfaces for address in item.ipv4)
        return any(map(self._scope.concerns_server, servers)) or any(map(self._scope.concerns, subnets))

    def add_risks(self, known: Sequence[Consequence]) -> list[Consequence]:
        """Return the `known` consequences, and what gets weaker without cutting off a need. No cause gets two lines."""
        if not self._affects_routers or self._excess:
            return list(known)

        # Who loses one of two gateways also depends on the routes of the other.
        halved = {(item.device, item.vlans) for item in known if item.effect is Effect.REDUNDANT_GATEWAY_LOST}
        found = [item for item in known if not _is_lesser_loss(item) or (item.device, item.vlans) not in halved]

        explained = {_locate(cause) for item in found for cause in item.causes}
        weakened = (
            *list_lost_neighbors(self._differences),
            *list_lost_sessions(self._differences),
            *list_disturbed_sessions(self._differences),
            *list_failing_starts(self._before, self._after),
            *list_lost_hellos(self._before, self._after),
            *list_closed_gateways(self._before, self._after),
            *list_lost_routes(self._before, self._after, self._differences),
        )
        return [*found, *(item for item in weakened if not explained.issuperset(map(_locate, item.causes)))]

    @cached_property
    def _before(self) -> RoutedNetwork:
        return route_network(self._change.before)

    @cached_property
    def _after(self) -> RoutedNetwork:
        return route_network(self._change.after, self._before)

    @cached_property
    def _differences(self) -> Differences:
        return Differences(self._change, self._before, self._after)

    @cached_property
    def _affects_routers(self) -> bool:
        """True if a router or a DHCP server is edited, or the VLANs between routers change."""
        for name in self._edited:
            versions = (self._change.before.switches[name], self._change.after.switches[name])
            if any(map(is_router, versions)) or versions[0].forwarding.pools != versions[1].forwarding.pools:
                return True
        return self._changes_segments

    @cached_property
    def _changes_segments(self) -> bool:
        return _describe_segments(self._before) != _describe_segments(self._after)

    @cached_property
    def _scope(self) -> Scope:
        versions = ((self._change.before.switches[name], self._change.after.switches[name]) for name in self._edited)
        is_narrow = all(edits_only_routes_and_lists(*pair) for pair in versions) and not self._changes_segments
        return Scope(self._before, self._after, self._differences, is_narrow=is_narrow)

    @cached_property
    def _excess(self) -> str:
        """The limit that the network is past; "" if there is none."""
        segments = self._after.segments
        if len(segments.devices) > MAX_ROUTERS:
            return f"{MAX_ROUTERS} routing switches"
        routes = (
            route for name in segments.devices for route in segments.network.switches[name].forwarding.static_routes
        )
        if len({*segments.by_subnet, *(route.prefix for route in routes)}) > MAX_PREFIXES:
            return f"{MAX_PREFIXES:,} subnets and static routes"
        speaking = {item for item, own in self._after.neighbors.speakers.items() if not all(s.is_silent for s in own)}
        ends = sum(len(speaking.intersection(segments.find_peers(item))) for item in speaking)
        ends += sum(
            len(item.peers) for name in segments.devices for item in segments.network.switches[name].forwarding.bgp
        )
        if ends > 2 * MAX_LINKS:
            return f"{MAX_LINKS:,} pairs of routing neighbors"
        return ""

    def _judge_switch(self, device: str, before: SwitchNeeds, after: SwitchNeeds) -> Iterator[Consequence]:
        need = Need(after.follow_controller(device), lambda: before.follow_controller(device))
        if loss := judge_need(need, self._differences):
            yield _build_consequence(device, Effect.MANAGEMENT_LOST, loss)

        old_groups = self._change.before.switches[device].forwarding.server_groups
        for group in self._change.after.switches[device].forwarding.server_groups:
            # A group that is new takes the place of those with its protocol.
            earlier = [item for item in old_groups if item.protocol == group.protocol]
            earlier = [item for item in earlier if item.name == group.name] or earlier

            need = Need(after.follow_group(device, group), partial(_follow_groups, before, device, earlier))
            loss = judge_need(need, self._differences)
            if loss is None or not loss.needs_consent:
                loss = self._judge_sources(device, group, before, after) or loss
            if loss:
                found = _build_consequence(device, Effect.AAA_LOST, loss)
                yield found._replace(detail=group.protocol, aaa_protocol=group.protocol)

    def _judge_sources(self, device: str, group: ServerGroup, before: SwitchNeeds, after: SwitchNeeds) -> Loss | None:
        """Doubt the servers of a group that a switch asks from a new address. They know each client by its address."""
        old_groups = self._change.before.switches[device].forwarding.server_groups
        earlier = next((item for item in old_groups if not set(item.servers).isdisjoint(group.servers)), None)
        # TACACS+ serves only logins, so another source interface for it has the rules for lockouts.
        if earlier is None or (group.protocol == "TACACS+" and earlier.source_interface != group.source_interface):
            return None
        old = before.collect_sources(device, earlier)
        new = after.collect_sources(device, group)
        if not old or not new or not old.isdisjoint(new):
            return None

        address = format_address(min(new))
        blamed = [device] if device in self._change.edited else self._edited or self._change.edited
        causes = tuple(
            Cause(Fault.OTHER, name, detail=f"makes {device} send its requests from {address}") for name in blamed
        )
        return Loss(Level.UNKNOWN, causes, f"the servers may not know the address {address}", remedy=_SETTLE_SOURCE)


def _is_lesser_loss(item: Consequence) -> bool:
    return not item.needs_consent and item.effect in NEED_NAMES


def _locate(cause: Cause) -> tuple[str, str, str]:
    return cause.device, cause.interface, cause.pointer


def _follow_groups(needs: SwitchNeeds, device: str, groups: Sequence[ServerGroup]) -> Servers:
    return {server: found for group in groups for server, found in needs.follow_group(device, group).items()}


def _build_consequence(device: str, effect: Effect, loss: Loss) -> Consequence:
    return Consequence(loss.level, effect, device, causes=loss.causes, doubt=loss.doubt, remedy=loss.remedy)


def _select_routed(switch: Switch) -> tuple[object, ...]:
    """Return the settings of a switch that the paths of needs depend on, apart from its ports and VLANs."""
    places = {item.name for item in switch.interfaces}
    uses = (use for use in switch.list_uses if use.place in places)
    # The pointer of a list moves when another one is deleted.
    lists = [(use.place, use.direction, switch.access_lists[use.name].entries) for use in uses]
    return switch.interfaces, switch.routing, switch.forwarding, switch.dhcp.is_enabled, lists


def _describe_segments(state: RoutedNetwork) -> Mapping[tuple[str, str], object]:
    """Return which of the routers' interfaces are up, and whom each hears, in a form that two states share."""
    segments = state.segments
    if len(segments.devices) > MAX_ROUTERS:
        return {key: item.segment for key, item in segments.attachments.items()}
    return {
        key: (
            {peer.key: doubt for peer, doubt in segments.find_peers(item).items()},
            segments.has_unmanaged_device(item.segment),
            segments.has_unmanaged_router(item.segment),
        )
        for key, item in segments.attachments.items()
    }
