"""Decides which VLANs have hosts on which port, from the data and from what the switches have learned.

Addresses age out, so what was learned only adds hosts. A port counts in a VLAN only if it has that VLAN before and
after the change: whoever takes a VLAN off a host's own port, or shuts the port, knows of that host.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.switch import Port
from gitops_ctl.devices.consequences.vlans import (
    ALL_VLANS,
    DEFAULT_VLAN,
    VlanSet,
    build_vlan_set,
    list_vlans,
    select_single,
)
from gitops_ctl.devices.model.interfaces import shorten_interface


class HostPort(NamedTuple):
    """A port with its settings before and after a change, and the VLANs in which it has hosts."""

    name: str
    old: Port
    new: Port
    vlans: VlanSet


def group_hosts(change: NetworkChange, device: str, vlans: VlanSet, served: VlanSet) -> Mapping[int, tuple[str, ...]]:
    """Return for each of `vlans` the ports of a switch that have hosts in it. Those in `served` had a gateway."""
    ports: dict[int, list[str]] = defaultdict(list)
    for port in list_host_ports(change, device, served):
        for vlan in list_vlans(port.vlans & vlans):
            ports[vlan].append(port.name)
    return {vlan: tuple(names) for vlan, names in sorted(ports.items())}


def list_host_ports(change: NetworkChange, device: str, served: VlanSet) -> Iterator[HostPort]:
    """Yield the ports of a switch that keep hosts through a change. The VLANs in `served` had a gateway there."""
    old_desks = dict(change.before.list_desks(device))
    learned = _LearnedVlans(change.before, device)
    for name, new in change.after.list_desks(device):
        if old := old_desks.get(name):
            yield HostPort(name, old, new, _select_desk_vlans(old, new, learned.get(name, old)))

    new_ports = dict(change.after.switches[device].list_ports())
    for name, old, is_known_host in _list_host_trunks(change.before, device):
        kept = new_ports.get(name)
        if kept is None or kept.mode != "trunk" or kept.is_shut:
            continue
        vlans = learned.get(name, old) & old.allowed & kept.allowed
        if is_known_host and name not in change.before.get_sample(device).down:
            vlans |= _select_listed(old) & _select_listed(kept) & served
        yield HostPort(name, old, kept, vlans)


def _select_desk_vlans(old: Port, new: Port, learned: VlanSet) -> VlanSet:
    # A port without settings is probably not in use, unless it has had an address.
    vlans = old.host_vlans & new.host_vlans & (ALL_VLANS if old.is_configured else learned)
    # RADIUS can assign a VLAN that the data does not give the port.
    if old.authenticates and new.authenticates:
        vlans |= learned & ~old.host_vlans
    return vlans


def _select_listed(port: Port) -> VlanSet:
    """Return the VLANs that someone has put on a trunk one by one. A range often has spare ones."""
    if not port.is_list_known:
        return 0
    # An access point has its own address in the native VLAN.
    native = 0 if port.native_vlan == DEFAULT_VLAN else 1 << port.native_vlan
    return select_single(port.allowed) | (native & port.allowed)


def _list_host_trunks(network: Network, device: str) -> Iterator[tuple[str, Port, bool]]:
    """Yield the trunks that lead to no known switch, router or firewall, and whether a host is known to be on each."""
    trunks = [item for item in network.switches[device].list_ports() if item[1].mode == "trunk" and not item[1].is_shut]
    links = {port.channel or name for name, port in trunks if _has_network_device(network, device, name, port)}
    for name, port in trunks:
        if (port.channel or name) in links:
            continue
        if network.has_host(device, name, port):
            yield name, port, True
        # Without a link, it may be an uplink whose neighbor has gone.
        elif name not in network.get_sample(device).down and not _has_next_hop(network, device, name, port):
            yield name, port, False


def _has_network_device(network: Network, device: str, name: str, port: Port) -> bool:
    cabled = network.ends.get(device, {}).get(name)
    if cabled is None:
        return False
    _, far, _ = cabled
    # A table of cables may list an access point without saying what it is. `portfast trunk` then tells.
    is_managed = far.switch is not None or far.device in network.cabling.samples
    return is_managed or far.device in network.cabling.capabilities or not port.is_edge_trunk


def _has_next_hop(network: Network, device: str, name: str, port: Port) -> bool:
    """Return True if a port has an address in the VLAN of its switch's next hop, as a firewall without CDP does."""
    switch = network.switches[device]
    routing = switch.routing
    hops = [ip for ip in (*routing.next_hops, routing.default_gateway) if ip and not network.find_owners(ip)]
    if not hops:
        return False
    vlans = build_vlan_set(item.vlan for item in switch.interfaces if any(map(item.has_subnet_of, hops)))
    return bool(_LearnedVlans(network, device).get(name, port) & vlans)


class _LearnedVlans:
    """The VLANs in which one switch has learned addresses."""

    def __init__(self, network: Network, device: str) -> None:
        self._by_port: dict[str, VlanSet] = defaultdict(int)
        for name, vlans in network.get_sample(device).learned.items():
            self._by_port[shorten_interface(name)] |= vlans

    def get(self, name: str, port: Port) -> VlanSet:
        """Return those of a port. The addresses of a member are listed for its port channel."""
        if not self._by_port:
            return 0
        return self._by_port[shorten_interface(name)] | self._by_port[shorten_interface(port.channel)]
