"""Finds the interfaces that are the gateways of VLANs, and why a change takes one away."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Set
from functools import cache
from typing import NamedTuple

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.switch import Dhcp, Interface, Switch
from gitops_ctl.devices.consequences.vlans import VlanSet, has_vlan


class Gateway(NamedTuple):
    """An interface of a routing device in a VLAN.

    Attributes:
        node: its place in a graph.
        addresses: those by which hosts may know it.
        serves_dhcp: its switch has a pool for its subnet, or it relays to a server that may have one.
        is_guessed: nothing says that hosts use it, so their gateway may be a firewall beside it.
    """

    node: str
    device: str
    interface: Interface
    vlan: int
    addresses: tuple[str, ...]
    serves_dhcp: bool
    is_guessed: bool = False


def list_routed_interfaces(network: Network) -> Iterator[Gateway]:
    """Yield each interface that routes for a VLAN, with all its addresses. Hosts need not use it."""
    for name, switch in network.switches.items():
        if switch.routes:
            svis = (item for item in switch.interfaces if item.is_svi and has_vlan(network.forwarded[name], item.vlan))
            yield from (_build_gateway(network, name, name, item, item.vlan) for item in svis if _is_working(item))

    # A router on a stick has the VLAN of each tag, and a plain routed port has that of the port which it is cabled to.
    for link in network.links:
        for end, far in link.directions:
            if end.switch is not None and end.settings.mode == "routed" and far.settings.mode != "routed":
                for item in end.switch.interfaces:
                    if item.port == end.interface and _is_working(item):
                        vlan = item.vlan or far.get_untagged_vlan(end)
                        yield _build_gateway(network, end.node, end.device, item, vlan)


def list_uncabled_gateways(network: Network) -> Iterator[Gateway]:
    """Yield the routed ports and subinterfaces without a known cable. Their hosts are behind some switch."""
    for name, switch in network.switches.items():
        cabled = {end.interface for end, _, _ in network.ends.get(name, {}).values()}
        for item in switch.interfaces:
            if item.port and item.port not in cabled and _is_working(item) and not switch.is_out_of_band(item.port):
                gateway = _build_gateway(network, name, name, item, item.vlan)
                is_guessed = not (gateway.serves_dhcp or item.virtual or _has_usual_address(item))
                yield gateway._replace(is_guessed=is_guessed)


def _is_working(interface: Interface) -> bool:
    return bool(interface.ipv4) and not interface.is_shut and not interface.closed_list


def _build_gateway(network: Network, node: str, device: str, interface: Interface, vlan: int) -> Gateway:
    addresses = (*interface.virtual, *(address.ip for address in interface.ipv4))
    dhcp = network.switches[device].dhcp
    has_server = _has_pool(dhcp, interface) or any(_may_answer(network, ip, interface) for ip in interface.helpers)
    return Gateway(node, device, interface, vlan, addresses, dhcp.is_enabled and has_server)


def _has_pool(dhcp: Dhcp, interface: Interface) -> bool:
    return dhcp.is_enabled and any(map(interface.has_subnet_of, dhcp.pools))


def _may_answer(network: Network, helper: str, interface: Interface) -> bool:
    """Return False if a helper address is that of a managed device which has no pool for an interface."""
    servers = network.find_owners(helper)
    return not servers or any(_has_pool(network.switches[name].dhcp, interface) for name in servers)


def select_gateways(network: Network, routed: Iterable[Gateway]) -> list[Gateway]:
    """Return those of the routed interfaces that hosts use, each with only the addresses that they use."""
    named = _find_named_addresses(network)
    can_route = cache(lambda device: has_other_interface(network.switches[device]))
    gateways = []
    for candidate in routed:
        interface = candidate.interface
        in_subnet = {ip for ip in named[candidate.vlan] if interface.has_subnet_of(ip)}
        if held := tuple(ip for ip in candidate.addresses if ip in in_subnet):
            gateways.append(candidate._replace(addresses=held))
        # If the data names another gateway in this subnet, such as a firewall, this is only the switch's own address.
        elif candidate.serves_dhcp or interface.helpers:
            gateways.append(candidate)
        elif not in_subnet and can_route(candidate.device):
            gateways.append(candidate._replace(is_guessed=not _has_usual_address(interface)))
    return gateways


def _find_named_addresses(network: Network) -> Mapping[int, Set[str]]:
    """Return for each VLAN the addresses that the data uses as a gateway: of HSRP and VRRP, routes and DHCP pools."""
    named: dict[int, set[str]] = defaultdict(set)
    for switch in network.switches.values():
        used = (*switch.routing.next_hops, *switch.dhcp.routers, *filter(None, [switch.routing.default_gateway]))
        for interface in switch.interfaces:
            if not interface.vlan:
                continue
            known = named[interface.vlan]
            known.update(interface.virtual)
            known.update([ip for ip in used if ip not in known and interface.has_subnet_of(ip)])
    return named


def has_other_interface(switch: Switch) -> bool:
    """Return True if a switch has something to route between. An access switch has only its own address."""
    return sum(not item.is_management_port for item in switch.interfaces if item.ipv4) > 1


def _has_usual_address(interface: Interface) -> bool:
    """Return True if an interface has the first or the last address of its subnet, as gateways do."""
    address = interface.ipv4[0].value
    return int(address.ip) in (int(address.network.network_address) + 1, int(address.network.broadcast_address) - 1)


def collect_vlans(gateways: Iterable[Gateway]) -> dict[str, VlanSet]:
    """Return for each node the VLANs in which it has one of these gateways."""
    vlans: dict[str, VlanSet] = defaultdict(int)
    for gateway in gateways:
        vlans[gateway.node] |= 1 << gateway.vlan
    return vlans


def explain_loss(change: NetworkChange, gateway: Gateway) -> Cause | None:
    """Return why a gateway from before the change no longer answers; None if the cause is its link."""
    device = gateway.device
    switch = change.after.switches[device]
    if taken := next(filter(None, (change.taken_addresses.get((device, ip)) for ip in gateway.addresses)), None):
        return taken
    if cause := explain_interface_loss(device, switch, gateway.interface, gateway.addresses):
        return cause
    if not switch.routes:
        return Cause(Fault.ROUTING_OFF, device)
    if not gateway.interface.is_svi:
        return None
    stopped = change.list_stopped(device)
    return next((block.cause for block in stopped if has_vlan(block.vlans, gateway.vlan)), None)


def explain_interface_loss(device: str, switch: Switch, old: Interface, addresses: tuple[str, ...]) -> Cause | None:
    """Return why a switch no longer has any of these addresses in the place of its interface `old`, or None."""
    new = switch.find_interface(old.name)
    if new is None:
        return Cause(Fault.INTERFACE_DELETED, device, old.name, old.pointer.rpartition("/")[0])
    if new.is_shut:
        return Cause(Fault.SHUT_DOWN, device, new.name, new.pointer)
    if new.closed_list:
        return Cause(Fault.CLOSED_LIST, device, new.name, new.pointer, new.closed_list)
    if old.is_leased and new.is_leased:
        return None
    if new.vlan != old.vlan or {*new.virtual, *(address.ip for address in new.ipv4)}.isdisjoint(addresses):
        return Cause(Fault.ADDRESS_REMOVED, device, new.name, new.pointer, addresses[0] if addresses else "from DHCP")
    return None
