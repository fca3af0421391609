"""Finds the hosts whose own port newly drops their traffic: by a list, ARP inspection, 802.1X or port security."""

from collections import defaultdict
from collections.abc import Iterator

from gitops_ctl.devices.consequences.host_ports import list_host_ports
from gitops_ctl.devices.consequences.links import Block
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.paths import VlanPaths
from gitops_ctl.devices.consequences.switch import Port, Switch
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, VlanSet, build_vlan_set, list_vlans, unite


def list_blocked_ports(paths: VlanPaths, device: str) -> Iterator[Consequence]:
    """Yield the hosts of an edited switch that keep the path of their VLAN, and are stopped at their port."""
    change = paths.change
    old_switch = change.before.switches[device]
    new_switch = change.after.switches[device]
    ports = (group.settings for group in new_switch.groups)
    if not new_switch.dhcp.inspected and not any(
        item.closed_list or item.needs_server or item.admits_one_address for item in ports
    ):
        return

    fixed = _select_fixed(paths) if new_switch.dhcp.inspected & ~old_switch.dhcp.inspected else 0
    # Ports that needed a server before show that it has one for which the data has no key.
    has_hidden_server = old_switch.lacks_port_servers and any(
        group.settings.needs_server for group in old_switch.groups
    )
    harmed = paths.select_harmed(device)

    blocked: dict[int, dict[str, Cause]] = defaultdict(dict)
    for name, old, new, used in list_host_ports(change, device, paths.select_served(device)):
        working = used & ~unite(vlans for vlans, _ in _list_blocks(device, old_switch, name, old, fixed))
        for vlans, cause in _list_blocks(device, new_switch, name, new, fixed):
            if cause.fault is not Fault.NO_PORT_SERVER or not has_hidden_server:
                for vlan in list_vlans(vlans & working & ~harmed):
                    blocked[vlan].setdefault(name, cause)

    for vlan, causes in sorted(blocked.items()):
        unique = tuple(dict.fromkeys(causes.values()))
        found = Consequence(Level.OUTAGE, Effect.FORWARDING_STOPS, device, 1 << vlan, tuple(causes), unique)
        yield _soften(change.after, found)


def has_radius(network: Network, found: Consequence) -> bool:
    """Return True if all ports of a consequence have 802.1X or MAB."""
    desks = dict(network.list_desks(found.device))
    return all(name in desks and desks[name].authenticates for name in found.ports)


def _soften(network: Network, found: Consequence) -> Consequence:
    faults = {cause.fault for cause in found.causes}
    if faults == {Fault.CLOSED_LIST} and has_radius(network, found):
        return found._replace(level=Level.RISK, doubt="RADIUS may send another access list")
    is_unused = network.get_sample(found.device).down.issuperset(found.ports)
    if is_unused and faults <= {Fault.NO_PORT_SERVER, Fault.ONE_ADDRESS}:
        return found._replace(level=Level.RISK, doubt="nothing is connected there now")
    return found


def _select_fixed(paths: VlanPaths) -> VlanSet:
    """Return the VLANs that have a managed gateway, and no sign of a DHCP server: on it, on a port, or outside."""
    after = paths.change.after
    served = build_vlan_set(item.vlan for item in paths.kept if item.serves_dhcp or item.is_guessed)
    trusted = (port.host_vlans for name in after.switches for _, port in after.list_desks(name) if port.trusts_dhcp)
    return (
        build_vlan_set(item.vlan for item in paths.kept)
        & ~served
        & ~unite(trusted)
        & ~unite(paths.anchors.exits.values())
    )


def _list_blocks(device: str, switch: Switch, name: str, port: Port, fixed: VlanSet) -> Iterator[Block]:
    def block(fault: Fault, detail: str = "") -> Block:
        found = switch.find_port(name)
        return Block(ALL_VLANS, Cause(fault, device, name, found[1].pointers[name] if found else "", detail))

    if port.closed_list:
        yield block(Fault.CLOSED_LIST, port.closed_list)
    if port.needs_server and switch.lacks_port_servers:
        yield block(Fault.NO_PORT_SERVER)
    if port.admits_one_address and port.voice_vlan:  # the phone and the computer behind it have two
        yield block(Fault.ONE_ADDRESS)

    # ARP inspection admits only the hosts whose DHCP lease the switch has snooped.
    inspected = 0 if port.trusts_arp else switch.dhcp.inspected
    if unbound := inspected & ~switch.dhcp.snooped:
        yield Block(unbound, Cause(Fault.NO_BINDINGS, device))
    if inspected & fixed:
        yield Block(inspected & fixed, Cause(Fault.FIXED_ADDRESSES, device))
