"""Finds the edits of ports whose far end is not known: no neighbor, one that is not managed, or a port that Git lacks."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Final

from gitops_ctl.devices.consequences.change import NetworkChange
from gitops_ctl.devices.consequences.link_builder import list_own_faults
from gitops_ctl.devices.consequences.link_rules import ROOT_GUARD
from gitops_ctl.devices.consequences.links import End
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.network import Network
from gitops_ctl.devices.consequences.switch import Port, PortGroup, Switch
from gitops_ctl.devices.consequences.vlans import VlanSet, has_vlan, unite
from gitops_ctl.devices.model.interfaces import shorten_interface

_NO_END: Final = End("", "")
_SETTLE_NEXT_HOP: Final = "declare the cable to that router"
_MUST_AGREE: Final = {
    "mode": "changes its mode",
    "native_vlan": "changes its native VLAN",
    "negotiates": "changes its DTP setting",
    "channel_mode": "changes its bundling",
    "speed": "changes its speed",
}


def list_unknown_ends(change: NetworkChange) -> Iterator[Consequence]:
    """Yield each edit that could cut off what is on a trunk, a routed port or a link, where that is not known."""
    for device in change.edited:
        old_switch = change.before.switches[device]
        new_switch = change.after.switches[device]
        new_groups = {name: group for group in new_switch.groups for name in group.pointers}
        for name, old in old_switch.list_ports():
            group = new_groups.get(name)
            if group is not None and group.settings == old:
                continue
            if (doubt := _describe_far_end(change.before, device, name, old, is_dropped=group is None)) is None:
                continue
            if found := _judge_edit(change, device, name, old, group):
                vlans, cause = found
                level = Level.UNKNOWN if doubt else Level.RISK
                effect = Effect.FAR_END_UNKNOWN if doubt else Effect.POSSIBLE_USERS_CUT
                yield Consequence(level, effect, device, vlans, (name,), (cause,), doubt=doubt)


def list_lost_next_hops(change: NetworkChange) -> Iterator[Consequence]:
    """Yield the last access ports that a routing switch has in the VLAN of a next hop. A firewall sends no CDP."""
    for device in change.edited:
        switch = change.after.switches[device]
        kept = unite(port.host_vlans for _, port in change.after.list_desks(device))
        for vlan, ip in _list_next_hops(switch):
            if has_vlan(kept, vlan):
                continue
            desks = change.before.list_desks(device)
            ports = tuple(name for name, port in desks if port.is_configured and has_vlan(port.host_vlans, vlan))
            if ports and not change.after.find_owners(ip):
                causes = tuple(_explain_departure(device, switch, name) for name in ports)
                doubt = f"the next hop {ip} may be there"
                found = Consequence(Level.UNKNOWN, Effect.FAR_END_UNKNOWN, device, 1 << vlan, ports, causes)
                yield found._replace(doubt=doubt, remedy=_SETTLE_NEXT_HOP)


def _list_next_hops(switch: Switch) -> Iterator[tuple[int, str]]:
    """Yield the VLAN and the address of each next hop that is behind an SVI."""
    for interface in switch.interfaces:
        if interface.is_svi:
            yield from ((interface.vlan, ip) for ip in switch.routing.next_hops if interface.has_subnet_of(ip))


def _explain_departure(device: str, switch: Switch, name: str) -> Cause:
    found = switch.find_port(name)
    if found is None:
        return Cause(Fault.OTHER, device, name, detail="leaves the data")
    _, group = found
    if group.settings.is_shut:
        return Cause(Fault.SHUT_DOWN, device, name, group.pointers[name])
    return Cause(Fault.OTHER, device, name, group.pointers[name], "is no longer an access port in that VLAN")


def _describe_far_end(network: Network, device: str, name: str, port: Port, *, is_dropped: bool) -> str | None:
    """Say what is not known of a port's far end. Return "" if a host is there, and None if the port does not matter."""
    sample = network.get_sample(device)
    if cabled := network.ends.get(device, {}).get(name):
        end, far, link = cabled
        return None if link.faults else _describe_cabled_end(end, far, is_dropped=is_dropped)

    if port.is_shut or name in sample.down or port.mode not in ("trunk", "routed"):
        return None
    if network.switches[device].is_out_of_band(name):
        return None
    if port.mode == "trunk" and network.has_host(device, name, port):
        return ""
    return "CDP and LLDP show no neighbor there" if sample.is_read else "its cables are not known"


def _describe_cabled_end(end: End, far: End, *, is_dropped: bool) -> str | None:
    if far.switch is None:
        return f"{far.device} is not managed"
    if is_dropped:
        return "the port gets settings that the data does not show"
    if _joins_two_vlans(end, far):
        return f"the cable leads to VLAN {far.settings.access_vlan} of {far.device}, and traffic into another VLAN is not checked"
    return None if far.pointer else f"the data of {far.device} lacks {shorten_interface(far.port) or 'that port'}"


def _joins_two_vlans(end: End, far: End) -> bool:
    """Return True for a link between access ports in two VLANs, as to a small switch that has all ports in VLAN 1."""
    if "routed" in (end.settings.mode, far.settings.mode) or end.is_trunk(far) or far.is_trunk(end):
        return False
    return end.settings.access_vlan != far.settings.access_vlan


def _judge_edit(
    change: NetworkChange, device: str, name: str, old: Port, group: PortGroup | None
) -> tuple[VlanSet, Cause] | None:
    """Return the VLANs that an edit of a port may stop, with the cause; None if it stops nothing."""
    carried = old.allowed if old.mode != "access" else 1 << old.access_vlan
    carried &= change.before.named_vlans & change.before.forwarded[device] if old.mode != "routed" else 0
    if group is None:
        return carried, Cause(Fault.OTHER, device, name, detail="leaves the data")

    new = group.settings
    end = End(device, name, change.after.switches[device], new, group.pointers[name])
    known = list_own_faults(replace(end, settings=old))
    added = [rule for rule in list_own_faults(end) if rule not in known]
    if certain := [rule for rule in added if not rule.is_guard]:
        return carried, certain[0].blame(end, _NO_END)
    if new.mode == old.mode != "access" and (removed := carried & ~new.allowed):
        return removed, end.blame(Fault.VLAN_NOT_ALLOWED, _NO_END)
    if new.mode == old.mode == "access" and new.access_vlan != old.access_vlan:
        return carried, end.blame(Fault.VLAN_NOT_ON_PORT, _NO_END)

    edits = [text for key, text in _MUST_AGREE.items() if getattr(new, key) != getattr(old, key)]
    causes = [end.blame(Fault.OTHER, _NO_END, text) for text in edits]
    causes += [rule.blame(end, _NO_END) for rule in added]
    if new.guards_root and not old.guards_root:
        causes.append(ROOT_GUARD.blame(end, _NO_END))
    return (carried, causes[0]) if causes else None
