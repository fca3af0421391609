"""Follows what a switch itself needs: its AAA servers, the controller, and the people who log in."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import TCP, UDP, Ranges
from gitops_ctl.devices.consequences.filters.packets import PacketSet, build_packets, build_replies
from gitops_ctl.devices.consequences.routing.delivery import Exchange, Outcome, Sender, join_outcomes, send
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.hops import Hop
from gitops_ctl.devices.consequences.routing.host_needs import (
    ANSWERING,
    HIGH_PORTS,
    OPENING,
    HostNeeds,
    Servers,
    build_success,
    check_filter,
)
from gitops_ctl.devices.consequences.routing.segments import Attachment, Router
from gitops_ctl.devices.consequences.routing.summary import ServerGroup, parse_address
from gitops_ctl.devices.consequences.switch import Interface, Switch
from gitops_ctl.devices.model.interfaces import is_same_interface

SSH_PORT: Final = 22
_MAX_LOGIN_ADDRESSES: Final = 8
"""Of a switch with more addresses, so many stand for all."""


class _Service(NamedTuple):
    """What a switch sends to one peer.

    Attributes:
        is_served: the peer opens the connection.
        peers: the addresses for which `peer` stands, if there are several.
    """

    peer: int
    protocol: int
    own_ports: Ranges
    peer_ports: Ranges
    is_served: bool = False
    peers: Ranges = ()

    def build_exchange(self, sources: Ranges) -> Exchange:
        packets = build_packets(
            protocol=self.protocol,
            source=sources,
            destination=self.peers or ((self.peer, self.peer),),
            source_port=self.own_ports,
            destination_port=self.peer_ports,
        )
        if self.is_served:
            return Exchange(packets & ANSWERING, OPENING, is_served=True)
        return Exchange(packets & OPENING, ANSWERING)


class SwitchNeeds:
    """The switches of one state as clients."""

    def __init__(self, state: RoutedNetwork) -> None:
        self._state = state
        self._routers = set(state.segments.devices)
        self._shared: dict[tuple[tuple[Attachment, ...], _Service], Outcome] = {}

    def follow_group(self, device: str, group: ServerGroup) -> Servers:
        switch = self._state.network.switches[device]
        source = _find_source(switch, group)
        protocol = UDP if group.protocol == "RADIUS" else TCP
        vrf = source.vrf if source else group.vrf

        # The data has no key for the VRF of a RADIUS group, so that may be the one of the management port.
        if source is None and protocol == UDP and any(item.is_management_port for item in _list_live(switch)):
            return {}
        services = (_Service(address, protocol, HIGH_PORTS, ((port, port),)) for address, port in group.servers)
        return {item.peer: self._follow(device, vrf, source, item) for item in services}

    def collect_sources(self, device: str, group: ServerGroup) -> set[int]:
        """Return the addresses from which a switch may ask the servers of a group; none if that is not known."""
        switch = self._state.network.switches[device]
        if source := _find_source(switch, group):
            return {parse_address(source.ipv4[0].ip)}
        if device not in self._routers:
            live = [item for item in _list_live(switch) if item.vrf == group.vrf]
            return {parse_address(live[0].ipv4[0].ip)} if len(live) == 1 else set()

        router = Router(device, group.vrf)
        targets = (self._state.locate(address) for address, _ in group.servers if address)
        hops = (hop for target in targets for hop in self._state.find_paths(target).choose(router).hops)
        return {hop.out.addresses[0] for hop in hops if hop.out and hop.out.router == router}

    def follow_logins(self, device: str, clients: Ranges) -> Outcome:
        """Follow SSH from some addresses of one subnet. Any address of the switch will do."""
        network = self._state.network
        first, last = clients[0]
        hosts = range(first + 1, last) or range(first, last + 1)
        peer = next((item for item in reversed(hosts) if item not in self._state.segments.by_address), last)
        service = _Service(peer, TCP, ((SSH_PORT, SSH_PORT),), HIGH_PORTS, is_served=True, peers=clients)

        def rank(item: Interface) -> tuple[bool, bool]:
            return item.ipv4[0].ip != network.get_sample(device).address, bool(item.vlan or item.port)

        live = (item for item in _list_live(network.switches[device]) if self._is_up(device, item))
        outcomes = []
        for source in sorted(live, key=rank)[:_MAX_LOGIN_ADDRESSES]:
            outcomes.append(self._follow(device, source.vrf, source, service))
            if outcomes[-1].is_certain:
                return outcomes[-1]
        return join_outcomes(outcomes)

    def _is_up(self, device: str, interface: Interface) -> bool:
        return device not in self._routers or (device, interface.name) in self._state.segments.attachments

    def follow_controller(self, device: str) -> Servers:
        """Follow the worker's session, if the switch has reported where that comes from."""
        sample = self._state.network.get_sample(device)
        controller = parse_address(sample.session_source)
        live = _list_live(self._state.network.switches[device])
        source = next((item for item in live if item.ipv4[0].ip == sample.address), None)
        if not controller or source is None:
            return {}
        service = _Service(controller, TCP, ((sample.port, sample.port),), HIGH_PORTS, is_served=True)
        return {controller: self._follow(device, source.vrf, source, service)}

    def _follow(self, device: str, vrf: str, source: Interface | None, service: _Service) -> Outcome:
        if not service.peer:
            return Outcome(is_possible=True, doubt="a server is given by its name")
        if device in self._routers:
            return join_outcomes(self._list_routed(Router(device, vrf), source, service))
        return self._follow_from_closet(device, vrf, source, service)

    def _list_routed(self, router: Router, source: Interface | None, service: _Service) -> Iterator[Outcome]:
        """Yield the outcome of each first hop. Without a source interface, a packet has the address of its way out."""
        state = self._state
        target = state.locate(service.peer)
        fixed = state.segments.attachments.get((router.device, source.name)) if source else None
        starts = [Hop(router=router)] if fixed else state.find_paths(target).choose(router).hops
        for hop in starts:
            # A drop or an uncomputed route has no interface, and then the address does not matter.
            own = fixed or (hop.out if hop.out and hop.out.router == router else None)
            own = own or next(iter(state.segments.by_router.get(router, ())), None)
            if own is not None:
                address = own.addresses[0]
                sender = Sender([hop], Target(address, own.subnets[0], (own,)), router)
                yield send(state, sender, target, service.build_exchange(((address, address),)))

    def _follow_from_closet(self, device: str, vrf: str, source: Interface | None, service: _Service) -> Outcome:
        """Follow a switch that does not route. The model of VLANs says whether it reaches its gateway."""
        switch = self._state.network.switches[device]
        live = [source] if source else [item for item in _list_live(switch) if item.vrf == vrf]
        attachments = [self._state.segments.attach(device, item) for item in live]
        next_hop = service.peer
        if not any(item.has_subnet_of(next_hop) for item in attachments):
            next_hop = _find_next_hop(switch, vrf, service.peer)
        own = next((item for item in attachments if item.has_subnet_of(next_hop)), None)
        if own is None:
            return Outcome(is_possible=True, doubt=f"it is not known how {device} reaches other subnets")

        address = own.addresses[0]
        gateways = tuple(item for item in self._state.segments.find_peers(own) if next_hop in item.addresses)
        if own.inbound is None:
            return self._send_from_subnet(own, gateways, service)

        # The list on its own interface filters the replies.
        outcome = Outcome()
        exchange = service.build_exchange(((address, address),))
        replies: PacketSet = build_replies(exchange.requests) & exchange.replies
        if not check_filter(device, own.inbound, replies, outcome, stopped="that"):
            return outcome
        return join_outcomes((self._send_from_subnet(own, gateways, service), outcome))

    def _send_from_subnet(self, own: Attachment, gateways: tuple[Attachment, ...], service: _Service) -> Outcome:
        if not gateways:  # the server is in its subnet, or its gateway is not managed
            return build_success()
        subnet = own.subnets[0]
        target = self._state.locate(service.peer)

        # The closets of a subnet share one result, unless a list or a route tells them apart.
        key = (gateways, service)
        if key not in self._shared:
            exchange = service.build_exchange(((subnet.first, subnet.last),))
            self._shared[key] = HostNeeds(self._state, gateways, subnet).send(target, exchange)
        address = own.addresses[0]
        has_own_route = self._state.tables.list_matching(address)[0].length > subnet.length
        if self._shared[key].is_whole and not has_own_route and not self._shared[key].drops:
            return self._shared[key]
        return self._send_from_address(address, gateways, target, service)

    def _send_from_address(
        self, address: int, gateways: Sequence[Attachment], target: Target, service: _Service
    ) -> Outcome:
        subnet = next((item for item in gateways[0].subnets if item.has(address)), gateways[0].subnets[0])
        hops = [Hop(entry=item, router=item.router) for item in gateways]
        sender = Sender(hops, Target(address, subnet, tuple(gateways)))
        return send(self._state, sender, target, service.build_exchange(((address, address),)))


def _list_live(switch: Switch) -> Iterator[Interface]:
    return (item for item in switch.interfaces if item.ipv4 and not item.is_shut)


def _find_source(switch: Switch, group: ServerGroup) -> Interface | None:
    return next((item for item in _list_live(switch) if is_same_interface(item.name, group.source_interface)), None)


def _find_next_hop(switch: Switch, vrf: str, address: int) -> int:
    """Return where a switch that does not route sends a packet; 0 if the data does not say."""
    routes = [item for item in switch.forwarding.static_routes if item.vrf == vrf and item.prefix.has(address)]
    if routes and (vrf or switch.routes):
        return max(routes, key=lambda item: (item.prefix.length, -item.distance)).next_hop
    return parse_address(switch.routing.default_gateway)
