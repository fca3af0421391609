"""Says which packets a router translates on their way out, and what a list on its outside interface then sees."""

from collections.abc import Iterator

from msgspec.structs import replace

from gitops_ctl.devices.consequences.filters.model import ALL_ADDRESSES, Ranges
from gitops_ctl.devices.consequences.filters.packets import PacketSet, join_ranges, select_matching
from gitops_ctl.devices.consequences.routing.lists import select_permitted
from gitops_ctl.devices.consequences.routing.summary import NatRule, parse_address
from gitops_ctl.devices.consequences.switch import Interface, Switch
from gitops_ctl.devices.model.interfaces import is_same_interface


def list_translations(
    switch: Switch, out: Interface, packets: PacketSet
) -> Iterator[tuple[NatRule, PacketSet, Ranges]]:
    """Yield each rule that translates some packets which leave by an interface, with those and their new sources."""
    features = switch.forwarding.features.get(out.name)
    if features is None or not features.translates:
        return
    for rule in switch.forwarding.nat_rules:
        if rule.exits and not any(is_same_interface(out.name, name) for name in rule.exits):
            continue
        addresses = _find_addresses(switch, rule, out)
        if addresses and (translated := select_permitted(rule.selector, packets)):
            yield rule, translated, addresses


def _find_addresses(switch: Switch, rule: NatRule, out: Interface) -> Ranges:
    """Return the sources that a rule gives. With the address of another link, no answer comes back on this one."""
    if not rule.interface:
        return rule.addresses
    own = next((item for item in switch.interfaces if is_same_interface(item.name, rule.interface)), None)
    if own is None or own.is_shut or (own.name != out.name and (own.port or own.vlan)):
        return ()
    if not own.ipv4:
        return ALL_ADDRESSES if own.is_leased else ()
    address = parse_address(own.ipv4[0].ip)
    return ((address, address),)


def find_outside_addresses(switch: Switch, out: Interface, requests: PacketSet) -> Ranges:
    """Return the sources that some requests have beyond an interface; none if they are not translated."""
    return join_ranges(item for _, _, addresses in list_translations(switch, out, requests) for item in addresses)


def rewrite(packets: PacketSet, addresses: Ranges, *, is_reply: bool) -> PacketSet:
    """Return packets with other addresses for their inner end: the source of a request, the destination of a reply."""
    side = {"destinations" if is_reply else "sources": addresses}
    return select_matching(tuple(replace(match, **side) for match in packets.list_matches()))
