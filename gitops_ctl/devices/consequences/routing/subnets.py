"""Judges the needs of the hosts in each subnet that keeps a managed gateway, and names the ports that suffer."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.gateways import Gateway
from gitops_ctl.devices.consequences.host_ports import group_hosts
from gitops_ctl.devices.consequences.model import Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.routing.delivery import Outcome, join_outcomes
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.forwarding import RoutedNetwork, Target
from gitops_ctl.devices.consequences.routing.hops import PathEnd
from gitops_ctl.devices.consequences.routing.host_needs import WAY_OUT, HostNeeds, Servers
from gitops_ctl.devices.consequences.routing.lists import advise_last_entry
from gitops_ctl.devices.consequences.routing.scope import Scope
from gitops_ctl.devices.consequences.routing.segments import POINT_TO_POINT_LENGTH, TRANSIT_LENGTH, Attachment, Segment
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, Prefix
from gitops_ctl.devices.consequences.routing.verdicts import Loss, Need, judge_need
from gitops_ctl.devices.consequences.vlans import ALL_VLANS
from gitops_ctl.devices.model.interfaces import shorten_interface

_MAX_WAYS_OUT: Final = 8
"""Without a default route, so many static routes to unmanaged routers stand for the way out."""
_SETTLE_GATEWAY: Final = "first make the other gateway the active one, or check it on the switch and consent"
_SETTLE_LIST: Final = "permit these hosts in the list, or consent"
NEED_NAMES: Final = {
    Effect.TRAFFIC_LOST: "all traffic beyond their subnet",
    Effect.ROUTE_OUT_LOST: "their way out",
    Effect.DNS_LOST: "DNS",
    Effect.DHCP_LOST: "DHCP",
}


class _Finding(NamedTuple):
    effect: Effect
    loss: Loss
    detail: str = ""


class _Hosts:
    """The ports with hosts on each switch, which all its VLANs ask for."""

    def __init__(self, paths: VlanPaths) -> None:
        self.paths = paths
        self._ports: dict[str, Mapping[int, tuple[str, ...]]] = {}

    def group(self, device: str) -> Mapping[int, tuple[str, ...]]:
        if device not in self._ports:
            self._ports[device] = group_hosts(self.paths.change, device, ALL_VLANS, self.paths.select_served(device))
        return self._ports[device]


def list_host_losses(
    paths: VlanPaths, before: RoutedNetwork, after: RoutedNetwork, differences: Differences, scope: Scope
) -> Iterator[Consequence]:
    """Yield what the hosts of each subnet lose. A switch that is cut off from its gateway has its outage already."""
    old = _attach(before, paths.gateways)
    new = _attach(after, paths.kept)
    hosts = _Hosts(paths)
    for segment, first in {item.segment: item for item in reversed(new)}.items():
        if segment is None or _is_transit(after, first):
            continue
        gateways = [item for item in (first, *after.segments.find_peers(first)) if item in new]
        earlier = _find_earlier(before, segment, gateways, old)
        for position, (old_subnet, subnet) in enumerate(_pair_subnets(earlier, gateways)):
            judge = _SubnetJudge(
                HostNeeds(before, [item for item in earlier if old_subnet in item.subnets], old_subnet),
                HostNeeds(after, [item for item in gateways if item.has_subnet_of(subnet.first)], subnet),
                differences,
            )
            doubt = _doubt_hosts([old[item] for item in earlier], subnet, is_secondary=position > 0)
            for finding in _select_worst(judge.list_findings(scope), doubt):
                yield from _name_ports(hosts, after, segment, first, finding)


def _attach(state: RoutedNetwork, gateways: Sequence[Gateway]) -> dict[Attachment, Gateway]:
    found = ((state.segments.attachments.get((item.device, item.interface.name)), item) for item in gateways)
    return {attachment: item for attachment, item in found if attachment}


def _is_transit(state: RoutedNetwork, gateway: Attachment) -> bool:
    """Return True for a subnet that only joins routers. The port of a firewall looks like that of a host."""
    length = gateway.subnets[0].length
    if length < TRANSIT_LENGTH or gateway.interface.helpers:
        return False
    others = (
        item for item in state.segments.find_peers(gateway) if item.interface.virtual != gateway.interface.virtual
    )
    return length >= POINT_TO_POINT_LENGTH or state.borders.has_next_hop(gateway) or any(others)


def _find_earlier(
    before: RoutedNetwork, segment: Segment, gateways: Sequence[Attachment], old: Mapping[Attachment, Gateway]
) -> list[Attachment]:
    """Return the gateways that the hosts of a segment had before the change."""
    same = (before.segments.attachments.get(item.key) for item in gateways)
    first = next((item for item in same if item in old), None)
    if first is None:  # the gateway has moved to another switch
        earlier = before.segments.find_segment(segment.node, segment.vlan)
        first = next((item for item in old if item.segment == earlier), None)
    return [item for item in (first, *before.segments.find_peers(first)) if item in old] if first else []


def _pair_subnets(old: Sequence[Attachment], new: Sequence[Attachment]) -> Iterator[tuple[Prefix, Prefix]]:
    """Yield each subnet of some gateways before and after the change, the primary one first. Its mask may change."""
    subnets = dict.fromkeys(subnet for item in new for subnet in item.subnets)
    for subnet in dict.fromkeys(subnet for item in old for subnet in item.subnets):
        if renewed := next((item for item in subnets if item.overlaps(subnet)), None):
            yield subnet, max(subnet, renewed, key=lambda item: item.length)


def _doubt_hosts(gateways: Sequence[Gateway], subnet: Prefix, *, is_secondary: bool) -> str:
    """Say why the hosts of a VLAN may not depend on its managed gateways; "" if they do."""
    if is_secondary:
        return f"that concerns only those in {subnet}"
    if all(item.is_guessed for item in gateways):
        return "their gateway may be a router that is not managed"
    if len(gateways) == 1 and gateways[0].interface.virtual:
        return "the other gateway of the VLAN is not managed"
    return ""


def _select_worst(found: Sequence[_Finding], doubt: str) -> list[_Finding]:
    """Return all that needs a consent, or else one lesser finding, since the needs of a subnet mostly fail together."""
    outages = [item for item in found if item.loss.level is Level.OUTAGE]
    doubts = [item for item in found if item.loss.level is Level.UNKNOWN and item.loss.needs_consent]
    if doubts and not doubt:
        return [*outages, *doubts]
    found = [item._replace(loss=item.loss._replace(remedy="")) for item in found]
    if outages and doubt:
        return [outages[0]._replace(loss=outages[0].loss._replace(level=Level.RISK, doubt=doubt))]
    return outages or sorted(found, key=lambda item: item.loss.level is not Level.RISK)[:1]


def _name_ports(
    hosts: _Hosts, state: RoutedNetwork, segment: Segment, gateway: Attachment, finding: _Finding
) -> Iterator[Consequence]:
    effect, loss, detail = finding
    vlans = 1 << segment.vlan
    found = Consequence(
        loss.level, effect, gateway.device, vlans, (), loss.causes, detail, loss.doubt, remedy=loss.remedy
    )
    devices = [node for node in state.segments.list_nodes(segment) if node in state.network.switches]
    ports = {device: hosts.group(device).get(segment.vlan) for device in devices}
    for device, own in ports.items():
        if own and not hosts.paths.select_harmed(device) & vlans:
            yield found._replace(device=device, ports=own)
    if not any(ports.values()):
        level = Level.RISK if loss.level is Level.OUTAGE else loss.level
        yield found._replace(level=level, effect=Effect.SUBNET_CUT, detail=NEED_NAMES[effect], remedy="")


class _SubnetJudge:
    """Compares the needs of one subnet before and after a change."""

    def __init__(self, before: HostNeeds, after: HostNeeds, differences: Differences) -> None:
        self._before = before
        self._after = after
        self._differences = differences
        self._gateways = {item.device for item in after.gateways}

    def list_findings(self, scope: Scope) -> list[_Finding]:
        """Yield what is lost behind all gateways, or else behind the one that is meant to be active."""
        found = list(self._list_losses(scope))
        if any(item.loss.needs_consent for item in found):
            return found
        return self._judge_preferred(scope, has_findings=bool(found)) or found

    def _judge_preferred(self, scope: Scope, *, has_findings: bool) -> list[_Finding]:
        """Judge the gateway with the highest priority alone. It stays active although it lacks a route or a permit."""
        after = self._after.select_preferred()
        if after is self._after or not self._before.gateways:
            return []
        (gateway,) = after.gateways
        before = self._before.select_preferred()
        is_same = [item.key for item in before.gateways] == [gateway.key] and before.lists == after.lists
        if is_same and not has_findings:
            return []
        if gateway.features.is_tracking and self._differences.loses_interface(gateway.device):  # it may step back
            return []

        # Each gateway relays DHCP, also the one that is not active.
        found = _SubnetJudge(before, after, self._differences)._list_losses(scope)
        doubt = f"{gateway.device} has the highest priority, and so is likely the active gateway"
        return [
            item._replace(loss=item.loss._replace(level=Level.UNKNOWN, doubt=doubt, remedy=_SETTLE_GATEWAY))
            for item in found
            if item.loss.needs_consent and item.effect is not Effect.DHCP_LOST
        ]

    def _list_losses(self, scope: Scope) -> Iterator[_Finding]:
        """Yield what is lost. The loss of all traffic includes the way out and DNS."""
        is_concerned = scope.concerns(self._after.subnet)
        concerns_way_out = is_concerned or scope.concerns_way_out()
        concerns_servers = is_concerned or any(map(scope.concerns_server, self._after.list_servers()))

        traffic = self._judge_gateway_lists()
        if traffic is None and (concerns_way_out or not self._after.may_leave):
            traffic = self._judge_isolation()
        if traffic:
            yield _Finding(Effect.TRAFFIC_LOST, traffic)

        has_traffic = traffic is None or traffic.level is not Level.OUTAGE
        if has_traffic and concerns_way_out:
            yield from self._judge_way_out()
        if not concerns_servers:
            return
        if has_traffic and (loss := self._judge(Need(self._after.follow_dns(), self._before.follow_dns))):
            yield _Finding(Effect.DNS_LOST, loss)
        if loss := self._judge(Need(self._after.follow_dhcp(), self._before.follow_dhcp)):
            yield _Finding(Effect.DHCP_LOST, loss)

    def _judge(self, need: Need) -> Loss | None:
        return judge_need(need._replace(gateways=self._gateways), self._differences)

    def _judge_gateway_lists(self) -> Loss | None:
        if self._before.lists == self._after.lists:
            return None
        loss = self._judge(Need({0: self._after.passage[0]}, lambda: {0: self._before.passage[0]}))
        return loss or self._judge_isolation() or self._judge_silence()

    def _judge_silence(self) -> Loss | None:
        """Judge hosts that may only answer. That is meant for some servers, and cuts off any other host."""
        if self._after.may_open() or not self._before.may_open() or not (causes := self._after.explain_silence()):
            return None
        if self._after.admits_only_others():
            return Loss(Level.UNKNOWN, causes, "the list is written for other addresses", remedy=_SETTLE_LIST)
        return Loss(Level.RISK, causes, "they can still answer others")

    def _judge_isolation(self) -> Loss | None:
        """Judge hosts that reach neither a way out nor any other subnet."""
        ways_out = self._ways_out.values() if self._after.may_leave else ()
        if any(item.is_possible for item in ways_out) or not self._after.passage[0].is_possible:
            return None
        inside = self._after.reach_other_subnet()
        if inside.is_possible or self._keeps_server():
            return None
        need = Need({0: join_outcomes((inside, *ways_out))}, self._reach_anything_before, is_named=False)
        return self._judge(need)

    def _keeps_server(self) -> bool:
        """Return True if the hosts may reach an address outside the managed subnets by a route of its own."""
        outcomes = (self._after.follow_way_out(target) for target in _list_static_exits(self._after.state))
        return self._after.may_leave and any(item.is_possible for item in outcomes)

    def _reach_anything_before(self) -> Servers:
        ways_out = self._old_ways_out.values() if self._before.may_leave else ()
        return {0: join_outcomes((self._before.reach_other_subnet(), *ways_out))}

    @cached_property
    def _old_ways_out(self) -> Mapping[Target, Outcome]:
        """The default route if the hosts had one, or else the static routes to routers that are not managed."""
        default = self._before.follow_way_out(WAY_OUT)
        if default.is_possible:
            return {WAY_OUT: default}
        return {item: self._before.follow_way_out(item) for item in _list_static_exits(self._before.state)}

    @cached_property
    def _ways_out(self) -> Mapping[Target, Outcome]:
        default = self._after.follow_way_out(WAY_OUT)
        if default.is_possible or WAY_OUT in self._old_ways_out:
            return {WAY_OUT: default}
        return {item: self._after.follow_way_out(item) for item in self._old_ways_out}

    def _judge_way_out(self) -> Iterator[_Finding]:
        loss = self._judge_routes_out()
        if loss is None or loss.level is not Level.OUTAGE:
            loss = self._judge_last_permit() or loss
        if loss:
            yield _Finding(Effect.ROUTE_OUT_LOST, loss, self._name_way_out())

    def _judge_last_permit(self) -> Loss | None:
        """Judge hosts that lose the web to the implicit deny. Whoever writes a `deny` means it."""
        if self._after.admits_web and all(item.is_whole for item in self._ways_out.values()):
            return None
        after = {target: self._after.follow_web(target) for target in self._old_ways_out}
        if not any(found.is_implicit for outcome in after.values() for found in outcome.drops.values()):
            return None
        before = {target: self._before.follow_web(target) for target in after}
        loss = self._judge(Need(_key_by_prefix(after), lambda: _key_by_prefix(before), is_named=False))
        if loss is None or not loss.needs_consent:
            return None
        return loss._replace(causes=tuple(map(advise_last_entry, loss.causes)))

    def _judge_routes_out(self) -> Loss | None:
        if not self._after.may_leave:
            return None
        need = Need(_key_by_prefix(self._ways_out), lambda: _key_by_prefix(self._old_ways_out), is_named=False)
        loss = self._judge(need) or self._judge_internet()
        if loss is None or not self._before.may_leave:
            return None
        is_by_lists = all(cause.fault == Fault.LIST_DENIES for cause in loss.causes)
        if loss.needs_consent and is_by_lists and loss.is_aimed:
            return loss._replace(level=Level.RISK, doubt="the entry names addresses, so that may be meant")
        return loss

    def _judge_internet(self) -> Loss | None:
        """Judge a list on the way out that leaves only the traffic to private addresses."""
        if all(item.is_whole for item in self._ways_out.values()):
            return None
        outcome = self._after.follow_internet()
        loss = self._judge(Need({0: outcome}, lambda: {0: self._before.follow_internet()})) if outcome.drops else None
        if loss is None or loss.level is not Level.OUTAGE:
            return loss._replace(remedy="") if loss else None
        return loss._replace(level=Level.RISK, doubt="traffic to private addresses still passes")

    def _name_way_out(self) -> str:
        for outcome in self._old_ways_out.values():
            if not outcome.trips:
                continue
            for arrival in outcome.trips[0].arrivals:
                if arrival.hop.end is PathEnd.OUTSIDE and arrival.hop.out:
                    return f"{arrival.hop.out.device} {shorten_interface(arrival.hop.out.interface.name)}"
                if arrival.router:
                    return arrival.router.device
        return self._before.gateways[0].device


def _key_by_prefix(outcomes: Mapping[Target, Outcome]) -> Servers:
    return {0 if target == WAY_OUT else target.address: item for target, item in outcomes.items()}


def _list_static_exits(state: RoutedNetwork) -> list[Target]:
    """Return an address behind each of the widest static routes to a router that is not managed."""
    prefixes = [
        prefix
        for prefix, routes in state.tables.static_routes.items()
        if prefix != DEFAULT_ROUTE
        and any(item.next_hop and not state.borders.is_managed(item.next_hop) for _, item in routes)
    ]
    targets = (state.locate(prefix.last) for prefix in sorted(prefixes, key=lambda item: item.length))
    return [target for target in targets if not target.is_inside][:_MAX_WAYS_OUT]
