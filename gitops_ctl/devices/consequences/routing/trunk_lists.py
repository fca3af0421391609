"""Judges the access lists on the links between switches, which filter a VLAN on its way to the gateway and back."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.filters.model import UDP
from gitops_ctl.devices.consequences.filters.packets import PacketSet, build_packets, build_replies, unite_packets
from gitops_ctl.devices.consequences.flood import Hop, Reach
from gitops_ctl.devices.consequences.host_ports import group_hosts
from gitops_ctl.devices.consequences.links import End
from gitops_ctl.devices.consequences.model import SETTLE_PATH, Cause, Consequence, Effect, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.routing.host_needs import ANSWERING, DISCOVER, select_beyond, select_web
from gitops_ctl.devices.consequences.routing.lists import advise_last_entry, apply_filter, explain_denial, lacks_permit
from gitops_ctl.devices.consequences.routing.segments import Filter, find_filter
from gitops_ctl.devices.consequences.routing.summary import Prefix, parse_subnet
from gitops_ctl.devices.consequences.vlans import VlanSet, has_vlan, list_vlans, unite

_OFFERS: Final = build_packets(protocol=UDP, source_port=67, destination_port=68)


class _Exchange(NamedTuple):
    """`may_be_denied`: an entry that denies it is meant, so only the implicit deny counts."""

    requests: PacketSet
    replies: PacketSet
    may_be_denied: bool = False


def list_trunk_losses(paths: VlanPaths) -> Iterator[Consequence]:
    """Yield the hosts on whose every path to a gateway a list newly stops DHCP or all other traffic, or forgets the web."""
    change = paths.change
    ends = (end for name in change.edited for end, _, _ in change.after.ends.get(name, {}).values())
    if all(_find_list(change.before, end) == _find_list(change.after, end) for end in ends):
        return

    cut_off: dict[str, VlanSet] = {}
    for effect, exchanges in _collect_exchanges(paths).items():
        before, _ = _flood(change.before, paths.sources_before, exchanges)
        after, stopped = _flood(change.after, paths.sources_after, exchanges)
        for device in change.after.switches:
            lost = before.get(device) & paths.flow.after.get(device) & ~after.get(device) & ~paths.select_harmed(device)
            way_out = ""
            if effect is Effect.TRAFFIC_LOST:
                cut_off[device] = lost
            elif effect is Effect.ROUTE_OUT_LOST:
                lost &= ~cut_off[device]
                way_out = change.after.default_routers[0]
            if not lost:
                continue
            for vlan, ports in group_hosts(change, device, lost, paths.select_served(device)).items():
                way = set(paths.flow.after.trace(device, vlan))
                causes = tuple(dict.fromkeys(cause for node in sorted(way) for cause in stopped[node, vlan]))
                found = Consequence(Level.OUTAGE, effect, device, 1 << vlan, ports, causes, way_out)
                if any(has_vlan(port.allowed, vlan) for _, port in change.after.list_silent_trunks(device)):
                    found = found._replace(
                        level=Level.UNKNOWN,
                        doubt="a path may remain through a trunk without a neighbor",
                        remedy=SETTLE_PATH,
                    )
                yield found


def _find_list(network: Network, end: End) -> Filter | None:
    """Return the list of a switch port, which filters only inbound. One that admits nothing has stopped its link already."""
    if end.switch is None or end.settings.mode == "routed" or end.settings.closed_list:
        return None
    return find_filter(network.switches[end.device], end.interface, "in")


def _collect_exchanges(paths: VlanPaths) -> Mapping[Effect, Mapping[int, _Exchange]]:
    """Return what the hosts of each VLAN send and get. Several sites may use its number, each with its subnet."""
    subnets: dict[int, set[Prefix]] = defaultdict(set)
    for gateway in paths.kept:
        subnets[gateway.vlan].update(parse_subnet(address.text) for address in gateway.interface.ipv4)
    beyond = {vlan: unite_packets(map(select_beyond, own)) for vlan, own in subnets.items()}
    found = {
        Effect.TRAFFIC_LOST: {vlan: _Exchange(packets, build_replies(packets)) for vlan, packets in beyond.items()},
        Effect.DHCP_LOST: {item.vlan: _Exchange(DISCOVER, _OFFERS) for item in paths.kept if item.serves_dhcp},
    }
    if paths.change.after.default_routers:
        web = {vlan: unite_packets(map(select_web, own)) for vlan, own in subnets.items()}
        found[Effect.ROUTE_OUT_LOST] = {
            vlan: _Exchange(packets, build_replies(packets) & ANSWERING, may_be_denied=True)
            for vlan, packets in web.items()
        }
    return found


def _flood(
    network: Network, sources: Mapping[str, VlanSet], exchanges: Mapping[int, _Exchange]
) -> tuple[Reach, Mapping[tuple[str, int], Sequence[Cause]]]:
    """Flood from the gateways over the links that pass an exchange. Also return what stops it before each node."""
    judged = unite(1 << vlan for vlan in exchanges)
    graph = defaultdict(list)
    stopped = defaultdict(list)
    for link in network.links:
        for upper, lower in link.directions:
            vlans = link.vlans
            for end in (upper, lower):
                if (applied := _find_list(network, end)) is None:
                    continue
                for vlan in list_vlans(link.vlans & judged):
                    packets = exchanges[vlan].requests if end is upper else exchanges[vlan].replies
                    if cause := _explain_stop(end.device, applied, packets, exchanges[vlan]):
                        vlans &= ~(1 << vlan)
                        stopped[lower.node, vlan].append(cause)
            graph[upper.node].append(Hop(lower.node, vlans))
    return Reach(graph, sources), stopped


def _explain_stop(device: str, applied: Filter, packets: PacketSet, exchange: _Exchange) -> Cause | None:
    """Return the entry that stops the packets of one direction of an exchange; None if they pass."""
    if exchange.may_be_denied:
        return advise_last_entry(explain_denial(device, applied, packets)) if lacks_permit(applied, packets) else None
    return None if apply_filter(applied, packets).passing else explain_denial(device, applied, packets)
