"""Compares what the hosts of each subnet reach before and after a change: their servers, ways out and other subnets."""

from collections.abc import Iterator, Mapping, Sequence, Set
from functools import cached_property, partial
from typing import Final

from gitops_ctl.devices.consequences.model import Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.routing.bgp_losses import judge_announcements
from gitops_ctl.devices.consequences.routing.delivery import Arrival, Outcome, join_outcomes
from gitops_ctl.devices.consequences.routing.differences import Differences
from gitops_ctl.devices.consequences.routing.edges import judge_edges
from gitops_ctl.devices.consequences.routing.forwarding import Target
from gitops_ctl.devices.consequences.routing.hops import PathEnd
from gitops_ctl.devices.consequences.routing.host_needs import WAY_OUT, HostNeeds, Servers
from gitops_ctl.devices.consequences.routing.host_subnets import HostSubnets, SubnetFinding
from gitops_ctl.devices.consequences.routing.lists import advise_answers, advise_last_entry
from gitops_ctl.devices.consequences.routing.scope import Scope
from gitops_ctl.devices.consequences.routing.subnet_pairs import list_parted_subnets
from gitops_ctl.devices.consequences.routing.summary import DEFAULT_ROUTE, format_address
from gitops_ctl.devices.consequences.routing.verdicts import Loss, Need, judge_need
from gitops_ctl.devices.model.interfaces import shorten_interface

_LEAVING: Final = (Effect.TRAFFIC_LOST, Effect.ROUTE_OUT_LOST)
_SETTLE_GATEWAY: Final = "first make the other gateway the active one, or review the change yourself and consent"
_SETTLE_LIST: Final = "permit these hosts in the list, or consent"
_SETTLE_EXIT: Final = "keep a route to that router, or consent if the default route leads there too"


def list_host_losses(subnets: HostSubnets, differences: Differences, scope: Scope) -> Iterator[Consequence]:
    """Yield what the hosts of each subnet lose. One that can no longer leave gets no line for the others."""
    yield from subnets.list_lost_gateways()

    free = []
    for subnet in subnets.kept:
        findings = _select_worst(_SubnetJudge(subnet.before, subnet.after, differences, scope).list_findings())
        for finding in findings:
            yield from subnets.name_hosts(subnet, finding)
        if not any(item.loss.needs_consent and item.effect in _LEAVING for item in findings):
            free.append(subnet)

    for subnet, finding in list_parted_subnets(free, differences, scope):
        yield from subnets.name_hosts(subnet, finding)


def _select_worst(found: Sequence[SubnetFinding]) -> list[SubnetFinding]:
    """Return all that needs a consent, or else one lesser finding, since the needs of a subnet mostly fail together."""
    held = [item for item in found if item.loss.needs_consent]
    lesser = [item._replace(loss=item.loss._replace(remedy="")) for item in found]
    return held or sorted(lesser, key=lambda item: item.loss.level is not Level.RISK)[:1]


class _SubnetJudge:
    """Compares the needs of one subnet before and after a change."""

    def __init__(self, before: HostNeeds, after: HostNeeds, differences: Differences, scope: Scope) -> None:
        self._scope = scope
        self._before = before
        self._after = after
        self._differences = differences
        self._gateways = {item.device for item in after.gateways}

    def list_findings(self) -> list[SubnetFinding]:
        """Yield what is lost behind all gateways, or else behind the one that is meant to be active."""
        found = [] if self._scope.spares(self._before, self._after) else list(self._list_losses())
        is_held = any(item.loss.needs_consent and item.effect in _LEAVING for item in found)
        if not is_held and self._scope.concerns_edges and (edge := self._judge_edges()):
            found.insert(0, edge)
        if any(item.loss.needs_consent for item in found):
            return found
        return self._judge_preferred(has_findings=bool(found)) or found

    def _judge_edges(self) -> SubnetFinding | None:
        if loss := judge_edges(self._before, self._after):
            return SubnetFinding(Effect.ROUTE_OUT_LOST, loss, self._name_way_out())
        return judge_announcements(self._before, self._after, self._differences)

    def _judge_preferred(self, *, has_findings: bool) -> list[SubnetFinding]:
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
        found = _SubnetJudge(before, after, self._differences, self._scope)._list_losses()
        doubt = f"{gateway.device} has the highest priority, and so is likely the active gateway"
        return [
            item._replace(loss=item.loss._replace(level=Level.UNKNOWN, doubt=doubt, remedy=_SETTLE_GATEWAY))
            for item in found
            if item.loss.needs_consent and item.effect is not Effect.DHCP_LOST
        ]

    def _list_losses(self) -> Iterator[SubnetFinding]:
        """Yield what is lost. The loss of all traffic includes the way out and DNS."""
        scope = self._scope
        is_concerned = scope.concerns(self._after.subnet)
        concerns_way_out = is_concerned or scope.concerns_way_out()
        concerns_servers = is_concerned or any(map(scope.concerns_server, self._after.list_servers()))

        traffic = self._judge_gateway_lists()
        if traffic is None and (concerns_way_out or not self._after.may_leave):
            traffic = self._judge_isolation()
        if traffic:
            yield SubnetFinding(Effect.TRAFFIC_LOST, traffic)

        has_traffic = traffic is None or traffic.level is not Level.OUTAGE
        way_out = self._judge_way_out() if has_traffic and concerns_way_out else None
        if has_traffic and not (way_out and way_out.loss.needs_consent):
            way_out = next(self._list_lost_exits(), way_out)
        if way_out:
            yield way_out
        if not concerns_servers:
            return
        if has_traffic and (loss := self._judge(Need(self._after.follow_dns(), self._before.follow_dns))):
            yield SubnetFinding(Effect.DNS_LOST, loss)
        if loss := self._judge(Need(self._after.follow_dhcp(), self._before.follow_dhcp)):
            yield SubnetFinding(Effect.DHCP_LOST, loss)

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
        outcomes = (self._after.follow_way_out(target) for target in self._scope.ways_out)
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
        return {item: self._before.follow_way_out(item) for item in self._scope.ways_out}

    @cached_property
    def _ways_out(self) -> Mapping[Target, Outcome]:
        default = self._after.follow_way_out(WAY_OUT)
        if default.is_possible or WAY_OUT in self._old_ways_out:
            return {WAY_OUT: default}
        return {item: self._after.follow_way_out(item) for item in self._old_ways_out}

    def _judge_way_out(self) -> SubnetFinding | None:
        loss = self._judge_routes_out()
        # Where only routes change and that is held, a list on a guessed path is no cause.
        is_explained = loss is not None and loss.needs_consent and not self._scope.list_edits
        if not is_explained and (loss is None or loss.level is not Level.OUTAGE):
            loss = self._judge_web() or loss
        return SubnetFinding(Effect.ROUTE_OUT_LOST, loss, self._name_way_out()) if loss else None

    def _judge_web(self) -> Loss | None:
        """Judge hosts that lose the web to the implicit deny, or whose answers a list on the way drops.

        Whoever writes a `deny` means it. But an inbound list on the way out is written against others than these hosts.
        """
        if self._after.admits_web and all(item.is_whole for item in self._ways_out.values()):
            return None
        after = {target: self._after.follow_web(target) for target in self._old_ways_out}
        drops = [found for outcome in after.values() for found in outcome.drops.values()]
        unanswered = {found.cause for found in drops if found.is_inbound_reply and not found.is_aimed}
        if not unanswered and not any(found.is_implicit for found in drops):
            return None

        before = {target: self._before.follow_web(target) for target in after}
        loss = self._judge(Need(_key_by_prefix(after), lambda: _key_by_prefix(before), is_named=False))
        if loss is None or not loss.needs_consent:
            return None
        causes = (advise_answers(item) if item in unanswered else advise_last_entry(item) for item in loss.causes)
        return loss._replace(causes=tuple(causes))

    def _list_lost_exits(self) -> Iterator[SubnetFinding]:
        """Yield each further way out that is lost, such as that to other sites. The default route may not replace it."""
        for target in self._scope.edited_exits:
            before = self._before.follow_way_out(target)
            after = self._after.follow_way_out(target)
            loss = self._judge(Need({0: after}, partial(dict, {0: before}), is_named=False))
            if (
                loss is None
                and _takes_default_route(after)
                and _collect_exits(before).isdisjoint(_collect_exits(after))
            ):
                causes = tuple(self._differences.explain([before], [after]))
                doubt = f"only the default route is left for {format_address(target.address)}"
                loss = Loss(Level.UNKNOWN, causes, doubt, remedy=_SETTLE_EXIT) if causes else None
            if loss and loss.needs_consent and not loss.is_aimed and before.is_possible:
                yield SubnetFinding(Effect.ROUTE_OUT_LOST, loss, _name_exit(before))

    def _judge_routes_out(self) -> Loss | None:
        if not self._after.may_leave:
            return None
        need = Need(_key_by_prefix(self._ways_out), lambda: _key_by_prefix(self._old_ways_out), is_named=False)
        loss = self._judge(need) or self._judge_internet()
        if loss is None or not self._before.may_leave:
            return None
        is_by_lists = all(cause.fault == Fault.LIST_DENIES for cause in loss.causes)
        if loss.needs_consent and is_by_lists and loss.is_aimed:
            return loss._replace(
                level=Level.RISK, doubt="the entry names its destinations, so the loss may be intended"
            )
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
        return next(filter(None, map(_name_exit, self._old_ways_out.values())), self._before.gateways[0].device)


def _name_exit(outcome: Outcome) -> str:
    for arrival in _list_arrivals(outcome):
        if arrival.hop.end is PathEnd.OUTSIDE and arrival.hop.out:
            return f"{arrival.hop.out.device} {shorten_interface(arrival.hop.out.interface.name)}"
        if arrival.router:
            return arrival.router.device
    return ""


def _list_arrivals(outcome: Outcome) -> Sequence[Arrival]:
    return outcome.trips[0].arrivals if outcome.trips else ()


def _collect_exits(outcome: Outcome) -> Set[tuple[str, str]]:
    return {item.hop.out.key for item in _list_arrivals(outcome) if item.hop.out}


def _takes_default_route(outcome: Outcome) -> bool:
    labels = [outcome.trips[0].paths.choose(item.router).label for item in _list_arrivals(outcome) if item.router]
    return bool(labels) and all(label is not None and label[0] == DEFAULT_ROUTE for label in labels)


def _key_by_prefix(outcomes: Mapping[Target, Outcome]) -> Servers:
    return {0 if target == WAY_OUT else target.address: item for target, item in outcomes.items()}
