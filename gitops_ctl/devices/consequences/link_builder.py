"""Decides which VLANs pass one cable, by applying the rows of `link_rules.py` to both its ends."""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from gitops_ctl.devices.consequences.cabling import Cable
from gitops_ctl.devices.consequences.link_rules import (
    DELETED_VLANS,
    DOWN_RULES,
    FILTERED_VLANS,
    TRUST_RULES,
    VLAN_RULES,
    DownRule,
)
from gitops_ctl.devices.consequences.links import Block, End, Link, TrustBlock
from gitops_ctl.devices.consequences.model import Cause
from gitops_ctl.devices.consequences.switch import Port, Switch
from gitops_ctl.devices.consequences.vlans import DEFAULT_VLAN, VlanSet


def build_link(
    cable: Cable, switches: Mapping[str, Switch], forwarded: Mapping[str, VlanSet], before: Link | None = None
) -> Link:
    """Return what a cable carries. `forwarded` has the VLANs that each switch forwards, and `before` its earlier state."""
    near = _read_end(cable.device, cable.port, switches, forwarded)
    far = _read_end(cable.peer, cable.peer_port, switches, forwarded)
    near = _assume_fitting(near, far)
    far = _assume_fitting(far, near)

    faults = []
    untripped = []
    for end, other in ((near, far), (far, near)):
        for rule in _list_down_rules(end, other):
            cause = rule.blame(end, other)
            if rule.is_guard and _was_untripped(cause, before):
                untripped.append(cause)
            else:
                faults.append(cause)

    blocks = (*_list_blocks(near, far), *_list_blocks(far, near))
    untrusted = (*_list_trust_blocks(near, far), *_list_trust_blocks(far, near))
    return Link(cable, near, far, untripped=tuple(untripped), untrusted=untrusted).add(tuple(faults), blocks)


def list_own_faults(end: End) -> list[DownRule]:
    """Return the rules by which a port takes its link down, if a switch with fitting settings is at the far end."""
    return list(_list_down_rules(end, _assume_fitting(End("", "", Switch()), end)))


def list_stopped_vlans(device: str, switch: Switch, forwarded: VlanSet) -> Iterator[Block]:
    """Yield the VLANs that a switch forwards on none of its ports."""
    end = End(device, "", switch, forwarded=forwarded)
    for rule in (FILTERED_VLANS, DELETED_VLANS):
        if vlans := rule.select(end, end):
            yield Block(vlans, rule.blame(end, end))


def _was_untripped(cause: Cause, before: Link | None) -> bool:
    """Return True for a guard that a link had before the change. Its cable is known, so the link has survived it."""
    if before is None:
        return True
    return any((old.fault, old.device) == (cause.fault, cause.device) for old in before.untripped)


def _read_end(device: str, port: str, switches: Mapping[str, Switch], forwarded: Mapping[str, VlanSet]) -> End:
    switch = switches.get(device)
    if switch is None:
        return End(device, port)
    found = switch.find_port(port) if port else None
    if found is None:
        return End(device, port, switch, forwarded=forwarded[device])
    name, group = found
    return End(device, name, switch, group.settings, group.pointers[name], forwarded[device])


def _assume_fitting(end: End, far: End) -> End:
    """Give an end whose settings are not known those that let most pass, so that it causes no false outage."""
    if end.pointer:
        return end
    theirs = far.settings
    is_access = theirs.mode == "access" or (theirs.mode.startswith("dynamic") and theirs.access_vlan != DEFAULT_VLAN)
    fitting = Port(
        mode="access" if is_access else "trunk",
        access_vlan=theirs.access_vlan,
        native_vlan=theirs.native_vlan,
        channel_mode="active",
        trusts_arp=True,
        trusts_dhcp=True,
    )
    return replace(end, settings=fitting)


def _list_down_rules(end: End, far: End) -> Iterator[DownRule]:
    if not end.pointer:
        return
    # The guards of a desk's port shut it when a switch is on it. What is not managed may be a router.
    faces_switch = far.switch is not None and "routed" not in (end.settings.mode, far.settings.mode)
    for rule in DOWN_RULES:
        if (faces_switch or not rule.is_guard) and rule.applies(end, far):
            yield rule


def _list_blocks(end: End, far: End) -> Iterator[Block]:
    for rule in VLAN_RULES:
        if vlans := rule.select(end, far):
            yield Block(vlans, rule.blame(end, far))


def _list_trust_blocks(end: End, far: End) -> Iterator[TrustBlock]:
    if not (end.guards.snooped or end.guards.inspected):
        return
    for rule in TRUST_RULES:
        if vlans := rule.select(end, far):
            sender, receiver = (far, end) if rule.is_uplink else (end, far)
            yield TrustBlock(sender.device, receiver.device, rule.is_dhcp_only, Block(vlans, rule.blame(end, far)))
