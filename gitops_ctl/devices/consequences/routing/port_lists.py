"""Judges the access lists on switch ports, which filter what the hosts send before it gets to any gateway."""

from collections import defaultdict
from collections.abc import Iterator

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.filters.packets import PacketSet, unite_packets
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.routing.host_needs import DISCOVER, select_beyond, select_web
from gitops_ctl.devices.consequences.routing.lists import advise_last_entry, apply_filter, explain_denial, lacks_permit
from gitops_ctl.devices.consequences.routing.segments import find_filter
from gitops_ctl.devices.consequences.routing.summary import parse_subnet
from gitops_ctl.devices.consequences.switch import Interface
from gitops_ctl.devices.consequences.vlans import list_vlans


def list_port_losses(change: NetworkChange) -> Iterator[Consequence]:
    """Yield the desks whose own list newly stops DHCP or all traffic beyond their subnet, or forgets the web."""
    for device in change.edited:
        old = change.before.switches[device]
        new = change.after.switches[device]
        if (old.list_uses, old.access_lists) != (new.list_uses, new.access_lists):
            yield from _judge_desks(change, device)


def _judge_desks(change: NetworkChange, device: str) -> Iterator[Consequence]:
    earlier = dict(change.before.list_desks(device))
    needs: dict[int, list[tuple[Effect, PacketSet]]] = {}
    stopped: dict[tuple[Effect, int], dict[str, Cause]] = defaultdict(dict)
    for name, port in change.after.list_desks(device):
        new = find_filter(change.after.switches[device], name, "in")
        # With 802.1X or MAB, the list is for the time before the login. One that admits nothing is an outage already.
        if (
            new is None
            or port.authenticates
            or port.closed_list
            or name not in earlier
            or not earlier[name].is_configured
        ):
            continue
        old = find_filter(change.before.switches[device], name, "in")
        for vlan in list_vlans(port.host_vlans & earlier[name].host_vlans):
            if vlan not in needs:
                needs[vlan] = list(_list_needs(change.after, vlan))
            for effect, packets in needs[vlan]:
                if apply_filter(new, packets).passing or (old and not apply_filter(old, packets).is_certain):
                    continue
                cause = explain_denial(device, new, packets)
                if effect is not Effect.ROUTE_OUT_LOST:
                    stopped[effect, vlan][name] = cause
                elif lacks_permit(new, packets) and name not in stopped.get((Effect.TRAFFIC_LOST, vlan), ()):
                    stopped[effect, vlan][name] = advise_last_entry(cause)

    for (effect, vlan), causes in stopped.items():
        way_out = change.after.default_routers[0] if effect is Effect.ROUTE_OUT_LOST else ""
        yield Consequence(Level.OUTAGE, effect, device, 1 << vlan, tuple(causes), tuple(causes.values()), way_out)


def _list_needs(network: Network, vlan: int) -> Iterator[tuple[Effect, PacketSet]]:
    """Yield what the hosts of a VLAN must be able to send. Several sites may use its number, each with its subnet."""
    gateways: list[Interface] = []
    has_dhcp = []
    for switch in network.switches.values():
        if not switch.routes:
            continue
        for interface in switch.interfaces:
            if interface.vlan == vlan and interface.ipv4:
                gateways.append(interface)
                has_dhcp.append(bool(interface.helpers) or any(map(interface.has_subnet_of, switch.dhcp.pools)))
    if not gateways:
        return

    subnets = {parse_subnet(address.text) for interface in gateways for address in interface.ipv4}
    yield Effect.TRAFFIC_LOST, unite_packets(map(select_beyond, subnets))
    if network.default_routers:
        yield Effect.ROUTE_OUT_LOST, unite_packets(map(select_web, subnets))
    if any(has_dhcp):
        yield Effect.DHCP_LOST, DISCOVER
