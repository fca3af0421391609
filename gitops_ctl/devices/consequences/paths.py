"""Follows each VLAN from each switch to what it depends on, and judges how certain a loss is.

That is the first of these which the VLAN reaches before the change:

1. a gateway on a managed device;
2. a way out: a switch or router that is not managed. One behind a closet switch counts last;
3. the center of the VLAN, its switch with the most neighbors. The gateway is not known then.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Final, NamedTuple

from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.consequences.change import NetworkChange, select_causes
from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.flow import Flow
from gitops_ctl.devices.consequences.gateways import (
    Gateway,
    collect_vlans,
    explain_loss,
    list_routed_interfaces,
    select_gateways,
)
from gitops_ctl.devices.consequences.links import Block, Traffic
from gitops_ctl.devices.consequences.model import SETTLE_PATH, Consequence, Effect, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.possible_paths import PossiblePaths, collect_exits, merge_sources
from gitops_ctl.devices.consequences.vlans import VlanSet, has_vlan, unite

_NAMED_GATEWAYS: Final = 3
_SETTLE_GATEWAY: Final = "onboard the switch that has the gateway, or declare the cable to it"


class _Anchors(NamedTuple):
    """For each node, the VLANs in which it is a gateway, a way out, or the center."""

    gateways: Mapping[str, VlanSet]
    exits: Mapping[str, VlanSet]
    centers: Mapping[str, VlanSet]


class VlanPaths:
    """The paths of all VLANs before and after a change.

    Attributes:
        gateways: those that hosts use before the change.
        kept: the interfaces that answer at one of their addresses after it.
        lost_gateways: for each node, the VLANs in which it stops being a gateway.
    """

    def __init__(self, change: NetworkChange) -> None:
        self.change = change
        before = change.before
        after = change.after
        self.gateways = select_gateways(before, list_routed_interfaces(before))
        self._routed_after = list(list_routed_interfaces(after))
        self.kept = self._select_kept()

        reach = Reach(before.get_graph())
        gateways = reach.extend(collect_vlans(self.gateways))
        exits = merge_sources(*map(reach.extend, collect_exits(before)))
        self._served = dict(reach.vlans)
        self.anchors = _Anchors(gateways, exits, _place_centers(before, reach))

        centers = self._select_kept_centers()
        self.sources_before = merge_sources(*self.anchors)
        self.sources_after = merge_sources(collect_vlans(self.kept), exits, centers)
        self.lost_gateways = self._explain_lost_gateways()
        reach_after = Reach(after.get_graph(), self.sources_after)
        self.flow = Flow(change, Traffic.FROM_GATEWAY, reach, reach_after, self.lost_gateways)

    def _select_kept_centers(self) -> dict[str, VlanSet]:
        """Return the centers after the change. One that it joins to switches with a gateway must not stand in for that."""
        after = self.change.after
        centered = unite(self.anchors.centers.values())
        joined = Reach(after.get_graph(), {node: vlans & centered for node, vlans in self._served.items()})
        return {name: vlans & after.forwarded[name] & ~joined.get(name) for name, vlans in self.anchors.centers.items()}

    def _select_kept(self) -> list[Gateway]:
        used = {(gateway.vlan, ip) for gateway in self.gateways for ip in gateway.addresses}
        taken = self.change.taken_addresses
        kept = [
            item
            for item in self._routed_after
            if any((item.vlan, ip) in used and (item.device, ip) not in taken for ip in item.addresses)
        ]
        # The first managed gateway of a VLAN may take over from a router whose address is not known.
        routed_vlans = {gateway.vlan for gateway in self.gateways}
        return [*kept, *(item for item in self.gateways_after if item.vlan not in routed_vlans)]

    @cached_property
    def gateways_after(self) -> list[Gateway]:
        """The gateways after the change, also those with a new address."""
        return select_gateways(self.change.after, self._routed_after)

    def _explain_lost_gateways(self) -> dict[str, list[Block]]:
        kept = collect_vlans(self.kept)
        lost = defaultdict(list)
        for gateway in self.gateways:
            if not has_vlan(kept[gateway.node], gateway.vlan) and (cause := explain_loss(self.change, gateway)):
                lost[gateway.node].append(Block(1 << gateway.vlan, cause))
        return lost

    def select_served(self, device: str) -> VlanSet:
        """Return the VLANs in which a switch had a known gateway or way out."""
        return self._served.get(device, 0)

    def select_harmed(self, device: str) -> VlanSet:
        """Return the VLANs in which a switch is or may be cut off. `judge` tells which."""
        harmed = self.flow.select_lost(device) | self._select_weakened(device)
        unserved = self._anchored_vlans & ~self.select_served(device)
        if unserved and self._possible_before.has_silent_trunks:
            # Its path is not known, so only the loss of all that it may have had is one.
            possible = self._possible_before.reach.get(device)
            return (harmed & (possible | ~unserved)) | (unserved & possible & ~self.possible.reach.get(device))
        return harmed & ~unserved  # it was cut off already

    def _select_weakened(self, device: str) -> VlanSet:
        """Return the VLANs in which a switch had a certain path, and keeps only a doubtful one."""
        if self._certain_flow is None:
            return 0
        return self._certain_flow.select_lost(device) & self.flow.after.get(device)

    def judge(self, device: str, vlan: int) -> Consequence:
        """Return what a switch loses in one of the VLANs of `select_harmed`."""
        vlans = 1 << vlan
        found = Consequence(Level.OUTAGE, Effect.FORWARDING_STOPS, device, vlans)
        if not self.change.after.forwarded[device] & vlans:
            return found._replace(causes=select_causes(self.change.list_stopped(device), vlans))

        source = self.flow.before.find_source(device, vlan)
        found = self._name_source(found, source, vlan)._replace(causes=self.flow.explain(device, vlans))
        if self._certain_flow is not None and self._select_weakened(device) & vlans:
            doubt = self.possible.describe_path(self.flow.after, device, vlan)
            causes = self._certain_flow.explain(device, vlans)
            return found._replace(level=Level.UNKNOWN, doubt=doubt, causes=causes, remedy=SETTLE_PATH)
        if not self.select_served(device) & vlans:
            return self._judge_unserved(found, vlan)
        if self.possible.reach.get(device) & vlans:
            doubt = self.possible.describe_path(self.possible.reach, device, vlan)
            remedy = SETTLE_PATH if self._was_certain(device, vlans) else ""
            return found._replace(level=Level.UNKNOWN, doubt=doubt, remedy=remedy)
        return found

    def _was_certain(self, device: str, vlans: VlanSet) -> bool:
        """Return True if the path that a switch had in a VLAN led only over known cables and managed switches."""
        return self._certain_flow is None or bool(self._certain_flow.before.get(device) & vlans)

    def _judge_unserved(self, found: Consequence, vlan: int) -> Consequence:
        """Judge a loss in a VLAN whose path to a gateway was not known."""
        if self.flow.select_lost(found.device) & found.vlans:
            remedy = _SETTLE_GATEWAY if self._was_certain(found.device, found.vlans) else ""
            return found._replace(level=Level.UNKNOWN, doubt=f"no gateway of VLAN {vlan} is known there", remedy=remedy)

        source = self._possible_before.reach.find_source(found.device, vlan)
        causes = select_causes(self.lost_gateways.get(source, ()), found.vlans)
        found = self._name_source(found, source, vlan)
        return found._replace(level=Level.UNKNOWN, doubt="the cables between them are not known", causes=causes)

    def _name_source(self, found: Consequence, node: str, vlan: int) -> Consequence:
        """Return a consequence with what is lost: the gateway, way out or center at `node`."""
        if has_vlan(self.anchors.gateways.get(node, 0), vlan):
            return found._replace(effect=Effect.GATEWAY_LOST, detail=self._name_gateway(node, vlan))
        if has_vlan(self.anchors.exits.get(node, 0), vlan):
            return found._replace(effect=Effect.WAY_OUT_LOST, detail=node)
        return found._replace(effect=Effect.CONNECTION_LOST, detail=node)

    def _name_gateway(self, node: str, vlan: int) -> str:
        address = self._addresses[node, vlan]
        return f"{address} on {format_list(self._holders[vlan, address], limit=_NAMED_GATEWAYS)}"

    @cached_property
    def _addresses(self) -> Mapping[tuple[str, int], str]:
        return {(item.node, item.vlan): item.addresses[0] for item in self.gateways}

    @cached_property
    def _holders(self) -> Mapping[tuple[int, str], Sequence[str]]:
        """By VLAN and address, the devices that share a gateway."""
        holders: dict[tuple[int, str], set[str]] = defaultdict(set)
        for item in self.gateways:
            holders[item.vlan, item.addresses[0]].add(item.device)
        return {key: sorted(devices) for key, devices in holders.items()}

    @cached_property
    def _anchored_vlans(self) -> VlanSet:
        """The VLANs that have a managed gateway somewhere."""
        return unite(self.anchors.gateways.values())

    @cached_property
    def _certain_flow(self) -> Flow | None:
        """The same flow without doubtful hops; None if the network has none."""
        before = self.change.before
        after = self.change.after
        if not before.has_doubtful_links and not after.has_doubtful_links:
            return None
        reach_before = Reach(before.get_graph(is_certain=True), self.sources_before)
        reach_after = Reach(after.get_graph(is_certain=True), self.sources_after)
        return Flow(self.change, Traffic.FROM_GATEWAY, reach_before, reach_after, self.lost_gateways)

    @cached_property
    def _possible_before(self) -> PossiblePaths:
        return PossiblePaths(self.change.before, self.anchors.gateways, open_vlans=0)

    @cached_property
    def possible(self) -> PossiblePaths:
        """The paths that may exist after the change, through what is not known."""
        # The partner of an HSRP or VRRP gateway need not be managed, if the data shows no other.
        lone = unite(1 << item.vlan for item in self.gateways if item.interface.virtual and self._is_alone(item))
        known = unite(1 << item.vlan for item in self.gateways if not item.is_guessed)
        sources = merge_sources(collect_vlans(self.kept), self.anchors.exits)
        return PossiblePaths(self.change.after, sources, ~known | lone, before=self._possible_before)

    def _is_alone(self, gateway: Gateway) -> bool:
        return len(self._holders[gateway.vlan, gateway.addresses[0]]) == 1


def _place_centers(network: Network, reach: Reach) -> dict[str, VlanSet]:
    """Flood each VLAN that has not reached a switch yet from its best connected switch. Return those centers."""

    def rank(name: str) -> tuple[int, bool, str]:
        neighbors = {far.device for _, far, _ in network.ends.get(name, {}).values()}
        return -len(neighbors), network.is_closet(name), name

    centers: dict[str, VlanSet] = {}
    for name in sorted(network.switches, key=rank):
        centers |= reach.extend({name: network.forwarded[name] & network.named_vlans})
    return centers
