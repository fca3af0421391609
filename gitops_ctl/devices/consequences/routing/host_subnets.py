"""Finds the subnets that have hosts behind a managed gateway, and names who suffers if one of them loses something.

A subnet counts although no port of its hosts is known, as when only the core is managed.
"""

from collections.abc import Iterator, Mapping, Sequence, Set
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.gateways import Gateway, explain_loss, list_uncabled_gateways
from gitops_ctl.devices.consequences.host_ports import group_hosts
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork
from gitops_ctl.devices.consequences.routing.host_needs import HostNeeds
from gitops_ctl.devices.consequences.routing.segments import (
    POINT_TO_POINT_LENGTH,
    TRANSIT_LENGTH,
    Attachment,
    Segment,
    is_router,
)
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, Prefix, format_address, parse_address
from gitops_ctl.devices.consequences.routing.verdicts import Loss
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, has_vlan

NEED_NAMES: Final = {
    Effect.TRAFFIC_LOST: "all traffic beyond their subnet",
    Effect.ROUTE_OUT_LOST: "their way out",
    Effect.SUBNETS_LOST: "other subnets",
    Effect.DNS_LOST: "DNS",
    Effect.DHCP_LOST: "DHCP",
}
_SETTLE_HOSTS: Final = "check which gateway they use, and consent"


class SubnetFinding(NamedTuple):
    """What the hosts of one subnet lose. `detail` is as in `Consequence`."""

    effect: Effect
    loss: Loss
    detail: str = ""


class HostSubnet(NamedTuple):
    """The hosts of a subnet that keeps a gateway. `doubt` says why they may not depend on it."""

    before: HostNeeds
    after: HostNeeds
    doubt: str


class HostSubnets:
    """The subnets of one change, apart from loopbacks and those that only join routers."""

    def __init__(self, paths: VlanPaths, before: RoutedNetwork, after: RoutedNetwork) -> None:
        self._paths = paths
        self._change = paths.change
        self._before = before
        self._after = after
        self._old = _attach(before, paths.gateways)
        self._new = _attach(after, paths.kept)
        self._ports: dict[str, Mapping[int, tuple[str, ...]]] = {}

    @cached_property
    def kept(self) -> Sequence[HostSubnet]:
        """Those that have a gateway before and after the change."""
        found = []
        for gateways in _group(self._after, self._new):
            earlier = self._find_earlier(gateways)
            doubt = _doubt_hosts([self._old[item] for item in earlier])
            for old_subnet, subnet in _pair_subnets(earlier, gateways):
                before = HostNeeds(self._before, [item for item in earlier if old_subnet in item.subnets], old_subnet)
                after = HostNeeds(self._after, [item for item in gateways if item.has_subnet_of(subnet.first)], subnet)
                if after.gateways:
                    found.append(HostSubnet(before, after, doubt))
        return found

    def _find_earlier(self, gateways: Sequence[Attachment]) -> list[Attachment]:
        """Return the gateways that the hosts behind these had before the change."""
        segments = self._before.segments
        same = (segments.attachments.get(item.key) for item in gateways)
        first = next((item for item in same if item in self._old), None)
        if first is None and (segment := gateways[0].segment):  # the gateway has moved to another switch
            earlier = segments.find_segment(segment.node, segment.vlan)
            first = next((item for item in self._old if item.segment == earlier), None)
        return [item for item in (first, *segments.find_peers(first)) if item in self._old] if first else []

    def name_hosts(self, subnet: HostSubnet, finding: SubnetFinding) -> Iterator[Consequence]:
        """Yield a finding for the known ports, or else for the subnet. A switch that is cut off has its outage already."""
        found = _build_consequence(subnet.after, finding, subnet.doubt)
        ports = self._find_ports(subnet.after)
        for device, own in ports.items():
            if not self._paths.select_harmed(device) & found.vlans:
                yield found._replace(device=device, ports=own, subnet="")
        if ports:
            return
        if self._is_in_use(subnet.before):
            yield found
        else:
            yield found._replace(level=Level.RISK, effect=Effect.SUBNET_CUT, detail=NEED_NAMES[found.effect], remedy="")

    def list_lost_gateways(self) -> Iterator[Consequence]:
        """Yield the subnets that lose their gateway or its DHCP. The model of VLANs has those of known ports."""
        for gateways in _group(self._before, self._old):
            if not any(item.device in self._change.edited for item in gateways):
                continue
            for position, subnet in enumerate(dict.fromkeys(item for own in gateways for item in own.subnets)):
                hosts = HostNeeds(self._before, [item for item in gateways if subnet in item.subnets], subnet)
                if position == 0 and self._find_ports(hosts):
                    continue
                finding = self._judge_gateway(hosts, is_primary=position == 0)
                if finding and self._is_in_use(hosts):
                    yield _build_consequence(hosts, finding, _doubt_hosts([self._old[item] for item in gateways]))

    def _judge_gateway(self, hosts: HostNeeds, *, is_primary: bool) -> SubnetFinding | None:
        old = [self._old[item] for item in hosts.gateways]
        used = [ip for item in old for ip in item.addresses if hosts.subnet.has(parse_address(ip))]
        shared = [ip for item in old for ip in item.interface.virtual if ip in used]
        own = [format_address(ip) for item in hosts.gateways for ip in item.addresses if hosts.subnet.has(ip)]
        addresses = tuple(shared or used or own)

        # Another site may have the same address.
        elsewhere = {item.key for item in self._before.segments.by_subnet[hosts.subnet] if item not in hosts.gateways}
        owners = (item for ip in addresses for item in self._after.segments.by_address.get(parse_address(ip), ()))
        kept = [item for item in owners if item.key not in elsewhere and not item.interface.closed_list]
        if not kept:
            causes = tuple(
                filter(None, (explain_loss(self._change, item._replace(addresses=addresses)) for item in old))
            )
            detail = f"{addresses[0]} on {old[0].device}"
            return SubnetFinding(Effect.GATEWAY_LOST, Loss(Level.OUTAGE, causes), detail) if causes else None

        new = [self._new[item] for item in kept if item in self._new]
        if is_primary and new and any(item.serves_dhcp for item in old) and not any(item.serves_dhcp for item in new):
            causes = tuple(
                Cause(Fault.DHCP_NOT_SERVED, item.device, item.interface.name, item.interface.pointer) for item in new
            )
            return SubnetFinding(Effect.DHCP_LOST, Loss(Level.OUTAGE, causes))
        return None

    def _find_ports(self, hosts: HostNeeds) -> dict[str, tuple[str, ...]]:
        """Return the ports of each switch that keep hosts in the VLAN of a subnet."""
        found = {}
        for segment in filter(None, dict.fromkeys(item.segment for item in hosts.gateways)):
            for device in _list_switches(hosts.state, segment):
                if device not in self._ports:
                    self._ports[device] = group_hosts(
                        self._change, device, ALL_VLANS, self._paths.select_served(device)
                    )
                if ports := self._ports[device].get(segment.vlan):
                    found[device] = ports
        return found

    def _is_in_use(self, hosts: HostNeeds) -> bool:
        """Return True unless the change retires a subnet, or the samples show that no port can have a host in it.

        Links that are down and addresses that have aged out do not count, so that no hold ends by waiting.
        """
        segments = [item.segment for item in hosts.gateways if item.segment]
        if len(segments) < len(hosts.gateways) or any(map(self._reaches_unmanaged_switch, segments)):
            return True

        before = self._change.before
        vlan = segments[0].vlan
        devices = {name for segment in segments for name in _list_switches(self._before, segment)}
        if self._is_retired(vlan, devices):
            return False
        if any(self._old[item].serves_dhcp or item.interface.helpers for item in hosts.gateways):
            return True
        return any(not before.get_sample(name).is_read or self._may_have_hosts(name, vlan) for name in devices)

    def _is_retired(self, vlan: int, reached: Set[str]) -> bool:
        """Return True if the change takes a VLAN off the last known ports of its hosts."""
        after = self._change.after
        devices = [name for name in after.switches if name in reached or not after.ends.get(name)]
        if any(has_vlan(after.switches[name].host_vlans, vlan) for name in devices):
            return False
        edited = (name for name in devices if name in self._change.edited)
        return any(group_hosts(self._unchanged, name, 1 << vlan, self._paths.select_served(name)) for name in edited)

    @cached_property
    def _unchanged(self) -> NetworkChange:
        return NetworkChange(self._change.before, {})

    def _may_have_hosts(self, device: str, vlan: int) -> bool:
        """Return True if a switch is itself a host in a VLAN, or has it on a port without a known cable."""
        switch = self._change.before.switches[device]
        if not is_router(switch) and any(item.vlan == vlan and not item.is_shut for item in switch.interfaces):
            return True
        cabled = self._change.before.ends.get(device, {})
        for name, port in switch.list_ports():
            if name in cabled or port.is_shut:
                continue
            if port.authenticates or has_vlan(port.allowed if port.mode == "trunk" else port.host_vlans, vlan):
                return True
        return False

    def _reaches_unmanaged_switch(self, segment: Segment) -> bool:
        nodes = set(self._before.segments.list_nodes(segment))
        return any(
            far.switch is None and far.node in nodes and not link.cable.is_gateway
            for link in self._change.before.links
            for _, far in link.directions
        )


def _attach(state: RoutedNetwork, gateways: Sequence[Gateway]) -> dict[Attachment, Gateway]:
    """Return the interfaces of some gateways in VLANs, and the routed ports that hosts may be behind."""
    found = {}
    for gateway in gateways:
        if attachment := state.segments.attachments.get((gateway.device, gateway.interface.name)):
            found[attachment] = gateway
    for gateway in list_uncabled_gateways(state.network):
        attachment = state.segments.attachments.get((gateway.device, gateway.interface.name))
        if attachment and not _is_uplink(state, attachment, gateway):
            found[attachment] = gateway
    return found


def _is_uplink(state: RoutedNetwork, own: Attachment, gateway: Gateway) -> bool:
    """Return True for a routed port to a router, whatever its mask. A route to some subnets may lead to one among hosts."""
    if gateway.serves_dhcp:
        return False
    forwarding = state.network.switches[own.device].forwarding
    hops = [item.next_hop for item in forwarding.static_routes if item.prefix == DEFAULT_ROUTE or gateway.is_guessed]
    hops += (peer.address for process in forwarding.bgp for peer in process.peers)
    return any(map(own.has_subnet_of, hops)) or _has_router(state, own)


def _group(state: RoutedNetwork, gateways: Mapping[Attachment, Gateway]) -> Iterator[list[Attachment]]:
    """Yield the gateways that serve the same hosts."""
    seen: set[Attachment] = set()
    for first in gateways:
        if first not in seen and (gateways[first].serves_dhcp or not _is_transit(state, first)):
            group = [item for item in (first, *state.segments.find_peers(first)) if item in gateways]
            seen.update(group)
            yield group


def _is_transit(state: RoutedNetwork, gateway: Attachment) -> bool:
    """Return True for a subnet that only joins routers. The port of a firewall looks like that of a host."""
    length = gateway.subnets[0].length
    if length < TRANSIT_LENGTH or gateway.interface.helpers:
        return False
    return length >= POINT_TO_POINT_LENGTH or state.borders.has_next_hop(gateway) or _has_router(state, gateway)


def _has_router(state: RoutedNetwork, own: Attachment) -> bool:
    """Return True if an interface translates, or has a managed router in its subnet apart from its partner in HSRP or VRRP."""
    if own.features.translates:
        return True
    return any(
        not own.interface.virtual or item.interface.virtual != own.interface.virtual
        for item in state.segments.find_peers(own)
    )


def _pair_subnets(old: Sequence[Attachment], new: Sequence[Attachment]) -> Iterator[tuple[Prefix, Prefix]]:
    """Yield each subnet of some gateways before and after the change, the primary one first. Its mask may change."""
    subnets = dict.fromkeys(subnet for item in new for subnet in item.subnets)
    for subnet in dict.fromkeys(subnet for item in old for subnet in item.subnets):
        if renewed := next((item for item in subnets if item.overlaps(subnet)), None):
            yield subnet, max(subnet, renewed, key=lambda item: item.length)


def _doubt_hosts(gateways: Sequence[Gateway]) -> str:
    """Say why the hosts of a VLAN may not depend on its managed gateways; "" if they do."""
    if all(item.is_guessed for item in gateways):
        return "their gateway may be a router that is not managed"
    if len(gateways) == 1 and gateways[0].interface.virtual:
        return "the other gateway of the VLAN is not managed"
    return ""


def _list_switches(state: RoutedNetwork, segment: Segment) -> Iterator[str]:
    return (node for node in state.segments.list_nodes(segment) if node in state.network.switches)


def _build_consequence(hosts: HostNeeds, finding: SubnetFinding, doubt: str) -> Consequence:
    effect, loss, detail = finding
    if doubt and loss.level is Level.OUTAGE:
        loss = loss._replace(level=Level.UNKNOWN, doubt=doubt, remedy=_SETTLE_HOSTS)
    gateway = hosts.gateways[0]
    vlan = gateway.segment.vlan if gateway.segment else gateway.interface.vlan
    found = Consequence(
        loss.level, effect, gateway.device, 1 << vlan if vlan else 0, (), loss.causes, detail, loss.doubt
    )
    return found._replace(remedy=loss.remedy, subnet=str(hosts.subnet))
