"""Finds the switches that can no longer be reached, or on which nobody can log in."""

from collections.abc import Iterator
from typing import NamedTuple

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.flood import Reach
from gitops_ctl.devices.consequences.gateways import explain_interface_loss, has_other_interface
from gitops_ctl.devices.consequences.hosts import list_possible_users
from gitops_ctl.devices.consequences.links import Traffic
from gitops_ctl.devices.consequences.model import SETTLE_ADDRESS, Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.switch import Interface, Switch
from gitops_ctl.devices.consequences.vlans import has_vlan, unite
from gitops_ctl.devices.model.interfaces import shorten_interface


class _Management(NamedTuple):
    """The interface through which a switch is managed. `is_certain` is False if another may be that one."""

    interface: Interface
    is_certain: bool


def list_management_losses(paths: VlanPaths) -> Iterator[Consequence]:
    """Yield the switches that lose their management address, its path, or their logins."""
    change = paths.change
    judge = _ManagementJudge(paths)
    sharing = {device for device, _ in change.taken_addresses}
    for device in change.before.switches:
        is_concerned = device in change.edited or device in sharing or paths.select_harmed(device)
        if is_concerned and (found := judge.judge(device)):
            yield found
    for device in change.edited:
        yield from _check_logins(change, device)


def find_management(network: Network, device: str) -> _Management | None:
    """Return the interface that has the worker's address for a switch, or else the most likely one.

    The address may be a name or a translated one, and that of a twin is on the loopback of the machine.
    """
    switch = network.switches[device]
    address = network.get_sample(device).address
    live = [item for item in switch.interfaces if (item.ipv4 or item.is_leased) and not item.is_shut]
    if exact := [item for item in live if any(own.ip == address for own in item.ipv4)]:
        return _Management(exact[0], is_certain=True)
    if len(live) == 1:
        return _Management(live[0], is_certain=True)

    # A management port and an address from DHCP serve for little else.
    has_other_way = any(item.is_leased or item.is_management_port for item in live)
    gateway = "" if switch.routes else switch.routing.default_gateway
    if facing := [item for item in live if gateway and item.has_subnet_of(gateway)]:
        return _Management(facing[0], is_certain=not has_other_way)

    # A routing switch is probably managed in the VLAN in which its neighbors are.
    neighbors = (far.switch for _, far, _ in network.ends.get(device, {}).values() if far.switch)
    their_vlans = {item.vlan for other in neighbors if not other.routes for item in other.interfaces if item.is_svi}
    shared = [item for item in live if item.is_svi and item.vlan in their_vlans]
    likely = shared or [item for item in live if item.is_svi and item.is_leased]
    return _Management(likely[0], is_certain=False) if likely else None


class _ManagementJudge:
    """Judges whether a switch can still be reached at its management address."""

    def __init__(self, paths: VlanPaths) -> None:
        self._paths = paths
        self._change = paths.change
        self._is_enclosed: dict[tuple[str, int], bool] = {}

    def judge(self, device: str) -> Consequence | None:
        management = find_management(self._change.before, device)
        if management is None:
            return None
        interface = management.interface
        found = (
            self._check_own_settings(device, interface)
            or self._check_path(device, interface)
            or self._check_default_gateway(device, interface)
        )
        if found is not None and found.needs_consent and not management.is_certain:
            if found.level is Level.UNKNOWN:
                return found._replace(remedy="")
            doubt = f"it may be managed through another interface than {shorten_interface(interface.name)}"
            return found._replace(level=Level.RISK, doubt=doubt)
        return found

    def _check_own_settings(self, device: str, interface: Interface) -> Consequence | None:
        old = self._change.before.switches[device]
        new = self._change.after.switches[device]
        vlans = 1 << interface.vlan if interface.is_svi else 0
        found = Consequence(Level.OUTAGE, Effect.MANAGEMENT_LOST, device, vlans)

        renewed = new.find_interface(interface.name)
        if renewed and (taken := self._explain_taken_address(device, renewed)):
            return found._replace(causes=(taken,))

        address = self._change.before.get_sample(device).address
        addresses = tuple(item.ip for item in interface.ipv4)
        if cause := explain_interface_loss(device, new, interface, (address,) if address in addresses else addresses):
            if _is_moved(old, new, address):
                doubt = "it gets another address, at which it may be reached"
                return found._replace(level=Level.RISK, causes=(cause,), doubt=doubt)
            return found._replace(causes=(cause,))

        if renewed and _has_way_back(old, interface) and not _has_way_back(new, renewed):
            return found._replace(causes=(_explain_way_back(device, new, renewed),))
        return None

    def _explain_taken_address(self, device: str, interface: Interface) -> Cause | None:
        """Return the edit after which another switch has an address of this interface too, if there is one."""
        for address in interface.ipv4:
            if cause := self._change.taken_addresses.get((device, address.ip)):
                return cause
        return None

    def _check_default_gateway(self, device: str, interface: Interface) -> Consequence | None:
        """Doubt a default gateway that changes to an address which no managed device has. It may be mistyped."""
        old = self._change.before.switches[device].routing.default_gateway
        new = self._change.after.switches[device].routing
        gateway = new.default_gateway
        if not old or gateway in ("", old) or new.is_enabled or self._change.after.find_owners(gateway):
            return None
        causes = (Cause(Fault.OTHER, device, "", "/system/ip_default_gateway", f"gets the default gateway {gateway}"),)
        vlans = 1 << interface.vlan if interface.is_svi else 0
        doubt = f"no managed device has the address {gateway}"
        found = Consequence(Level.UNKNOWN, Effect.MANAGEMENT_LOST, device, vlans, causes=causes)
        return found._replace(doubt=doubt, remedy=SETTLE_ADDRESS)

    def _check_path(self, device: str, interface: Interface) -> Consequence | None:
        vlan = interface.vlan
        if not interface.is_svi or not has_vlan(self._paths.select_harmed(device), vlan):
            return None
        if self._follows_new_gateway(device, vlan):
            return None

        found = self._paths.judge(device, vlan)
        if found.effect is Effect.CONNECTION_LOST and self._is_cut_off_whole(device, vlan):
            found = found._replace(level=Level.OUTAGE, doubt="", remedy="")
        if found.needs_consent and found.effect is not Effect.FORWARDING_STOPS and self._may_route_around(device):
            found = found._replace(level=Level.RISK, doubt="it may be reached over a routed link")
        return found._replace(effect=Effect.MANAGEMENT_LOST, detail="")

    def _may_route_around(self, device: str) -> bool:
        """Return True if a switch can announce its address over a routed link that is up."""
        after = self._change.after
        links = after.ends.get(device, {}).values()
        has_routed_link = any(end.settings.mode == "routed" and not link.faults for end, _, link in links)
        return has_routed_link and after.switches[device].routing.has_other_routes

    def _follows_new_gateway(self, device: str, vlan: int) -> bool:
        """Return True if the change gives a switch another default gateway, which it reaches."""
        old = self._change.before.switches[device].routing
        new = self._change.after.switches[device].routing
        added = {new.default_gateway, *new.next_hops} - {old.default_gateway, *old.next_hops}
        if not added:
            return False
        gateways = self._paths.gateways_after
        sources = {
            item.node: 1 << vlan for item in gateways if item.vlan == vlan and added.intersection(item.addresses)
        }
        return bool(sources) and has_vlan(Reach(self._change.after.get_graph(), sources).get(device), vlan)

    def _is_cut_off_whole(self, device: str, vlan: int) -> bool:
        """Return True if the part of a VLAN with this switch has no port left on which a gateway could be."""
        if (device, vlan) not in self._is_enclosed:
            after = self._change.after
            part = Reach(after.get_graph(Traffic.FRAMES), {device: 1 << vlan}).vlans
            is_enclosed = not any(self._has_opening(node, vlan) for node in part)
            self._is_enclosed |= {(node, vlan): is_enclosed for node in part}
        return self._is_enclosed[device, vlan]

    def _has_opening(self, node: str, vlan: int) -> bool:
        after = self._change.after
        switch = after.switches.get(node)
        if switch is None or (switch.routes and has_other_interface(switch)):
            return True
        on_trunks = unite(vlans for _, vlans in list_possible_users(after, node))
        return has_vlan(switch.host_vlans | on_trunks | self._paths.possible.select_dark(node), vlan)


def _is_moved(old: Switch, new: Switch, address: str) -> bool:
    """Return True if a switch gets a new address, unless it loses the one that the worker is known to use."""
    before = {own.ip for item in old.interfaces if not item.is_shut for own in item.ipv4}
    after = {own.ip for item in new.interfaces if not item.is_shut and not item.closed_list for own in item.ipv4}
    if address in before:
        return address in after
    return bool(after - before) or _count_leases(new) > _count_leases(old)


def _count_leases(switch: Switch) -> int:
    return sum(item.is_leased and not item.is_shut for item in switch.interfaces)


def _has_route_in(switch: Switch, interface: Interface) -> bool:
    """Return True if a switch may have a route in the VRF of an interface."""
    routing = switch.routing
    if interface.vrf in routing.routed_vrfs or interface.is_leased:
        return True
    # No protocol runs on the management port, but the default gateway may serve it.
    if interface.is_management_port:
        return bool(routing.default_gateway) and interface.has_subnet_of(routing.default_gateway)
    return routing.has_other_routes


def _has_way_back(switch: Switch, interface: Interface) -> bool:
    """Return True if a switch can answer a client in another subnet. With `ip routing`, it ignores a default gateway."""
    if interface.vrf:
        return _has_route_in(switch, interface)

    routing = switch.routing
    next_hops = () if routing.is_enabled is False else routing.next_hops
    if not routing.is_enabled and routing.default_gateway:
        next_hops = (*next_hops, routing.default_gateway)
    if routing.has_other_routes and routing.is_enabled is not False:
        return True
    if _count_leases(switch):  # a lease brings a default route
        return True
    return any(item.has_subnet_of(ip) for item in switch.interfaces if not item.is_shut for ip in next_hops)


def _explain_way_back(device: str, switch: Switch, interface: Interface) -> Cause:
    if interface.vrf:
        detail = f"is in the VRF {interface.vrf}, which has no route"
        return Cause(Fault.OTHER, device, interface.name, interface.pointer, detail)

    routing = switch.routing
    if routing.is_enabled and routing.default_gateway and not routing.next_hops:
        return Cause(Fault.DEFAULT_GATEWAY_IGNORED, device)
    if routing.is_enabled is False and not routing.default_gateway:
        return Cause(Fault.ROUTING_OFF, device)
    return Cause(Fault.NO_DEFAULT_GATEWAY, device, pointer="/routing/static_routes" if routing.is_enabled else "")


def _check_logins(change: NetworkChange, device: str) -> Iterator[Consequence]:
    known = change.before.switches[device].login_faults
    if any(fault.is_on_all_lines for fault in known):
        return  # the data does not show how people log in

    texts = {fault.text for fault in known}
    faults = [
        item for item in change.after.switches[device].login_faults if item.is_on_all_lines or item.text not in texts
    ]
    causes = tuple(Cause(Fault.OTHER, device, pointer=fault.pointer, detail=fault.text) for fault in faults)
    if any(fault.is_on_all_lines for fault in faults):
        yield Consequence(Level.OUTAGE, Effect.LOGIN_LOST, device, causes=causes)
    elif faults:
        yield Consequence(Level.RISK, Effect.LOGIN_LOST, device, causes=causes, doubt="other vty lines stay open")
