"""Puts consequences into words. Equal ones are folded, so that those of a whole campus fit a screen."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import chain
from typing import Final, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, pluralize, truncate
from gitops_ctl.devices.consequences.link_rules import LINK_RULES
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.vlans import VlanSet, format_vlan_set, list_vlans, unite
from gitops_ctl.devices.model.interfaces import shorten_interface

FindPlace: TypeAlias = Callable[[Cause], str]
"""Returns the file and line of a cause, or "" if they are not known."""
_Group: TypeAlias = Sequence[Consequence]

MAX_GROUPS: Final = 12
_MAX_GROUPS_OF_AN_EFFECT: Final = 4
"""More than this differ mostly in their VLAN, as where each closet has its own. They become one."""
_NAMED_DEVICES: Final = 4
_NAMED_CAUSES: Final = 2
_MAX_VLAN_TEXT: Final = 60

# The subject is the ports if the words name them, and otherwise the switches.
_EFFECTS: Final = {
    Effect.FORWARDING_STOPS: "{ports} in {vlans} {may}stop{s} forwarding",
    Effect.GATEWAY_LOST: "{hosts} {may}lose{s} {their} gateway {detail}",
    Effect.WAY_OUT_LOST: "{ports} in {vlans} {may}lose{s} {their} way out through {detail}",
    Effect.CONNECTION_LOST: "{ports} in {vlans} {may}lose{s} {their} gateway along with the path to {detail}",
    Effect.VLAN_LEADS_NOWHERE: "{ports} {moves} to {vlans}, which reaches no known gateway from there",
    Effect.DHCP_LOST: "{hosts} {may}lose{s} DHCP",
    Effect.DNS_LOST: "{hosts} {may}lose{s} DNS",
    Effect.TRAFFIC_LOST: "{hosts} {may}lose{s} all traffic beyond {their} subnet",
    Effect.ROUTE_OUT_LOST: "{hosts} {may}lose{s} {their} way out through {detail}",
    Effect.SUBNETS_LOST: "{hosts} {may}lose{s} {their} traffic to {detail}",
    Effect.BGP_LOST: "{may}lose{s} {their} last BGP session {detail}",
    Effect.AAA_LOST: "{may}lose{s} {their} {detail} servers",
    Effect.MANAGEMENT_LOST: "{may}lose{s} {their} management{in_vlans}",
    Effect.LOGIN_LOST: "{may}lose{s} {their} logins",
    Effect.SSH_LOST: "{may}lose{s} {their} logins from {detail}",
    Effect.LOGINS_NARROWED: "no longer admit{s} logins from {detail}",
    Effect.POSSIBLE_USERS_CUT: "hosts on {ports} lose {vlans}, if they use that",
    Effect.REDUNDANT_PATH_LOST: "lose{s} one of {their} paths{in_vlans}",
    Effect.MST_PATH_LOST: "lose{s} one of {their} paths{in_vlans}; under MST, that is an outage if this link forwards",
    Effect.REDUNDANT_GATEWAY_LOST: "lose{s} one of the gateways of {vlans}",
    Effect.ROUTED_LINK_LOST: "lose{s} a routed link to {detail}",
    Effect.SUBNET_CUT: "any hosts{in_vlans} {may}lose {detail}",
    Effect.NEIGHBOR_LOST: "{may}lose{s} {their} {detail}",
    Effect.ROUTE_LOST: "lose{s} {their} route to {detail}",
    Effect.HELLOS_LOST: "stop{s} hearing the other gateway{in_vlans}, so both become active",
    Effect.ROOT_GAINED: "become{s} the root of the spanning tree{in_vlans}",
    Effect.ROOT_LOST: "stop{s} being the root of the spanning tree{in_vlans}",
    Effect.LINK_MAY_BLOCK: "may block the link to {detail}{in_vlans}",
    Effect.LOOP_POSSIBLE: "may form a loop through {detail}, which the spanning tree cannot see",
    Effect.TREE_REBUILT: "stop{s} forwarding until the spanning tree has converged anew",
    Effect.VLANS_REPLACED: "take{s} {their} VLANs from a VTP domain, or replace{s} those of the domain",
    Effect.DEVICES_DISAGREE: f"{{detail}} ({ErrorCode.DEVICES_DISAGREE.label})",
    Effect.FAR_END_UNKNOWN: "what is on {ports} may be cut off{in_vlans}",
    Effect.REMOVAL_UNPROVEN: "may cut off what depends on {detail}",
    Effect.NOT_MODELLED: "{detail}",
}

# For each fault: its words, and its key below the pointer of the cause. A key with a leading slash is global.
_FAULTS: Final[dict[str, tuple[str, str]]] = {
    **{rule.reason: (rule.words, rule.key) for rule in LINK_RULES},
    Fault.BPDU_FILTER: ("has a BPDU filter on a link to a switch", "spanning_tree/bpdufilter"),
    Fault.VLAN_DELETED_BY_VTP: ("deletes {vlans}, and a VTP server does so in its whole domain", "vlan/vlans"),
    Fault.NO_BINDINGS: ("inspects ARP in {vlans} without DHCP snooping", "arp/inspection_vlan"),
    Fault.FIXED_ADDRESSES: ("inspects ARP in {vlans}, whose hosts get no DHCP lease", "arp/inspection_vlan"),
    Fault.NO_PORT_SERVER: ("enforces 802.1X without a RADIUS server", "network_access_control"),
    Fault.ONE_ADDRESS: ("has a voice VLAN, and port security for one address", "switchport/port_security"),
    Fault.OPTION_82: ("adds option 82 to the DHCP requests that it snoops", "dhcp/snooping_vlans"),
    Fault.DHCP_NOT_SERVED: ("has no helper address or DHCP pool left", "ipv4/helper_addresses"),
    Fault.DHCP_POOL_GONE: ("has no DHCP pool left for {detail}", "dhcp_pools"),
    Fault.DHCP_OFF: ("has `no service dhcp`, which stops its relay and its server", "service/dhcp_config"),
    Fault.INTERFACE_DELETED: ("is deleted, or has no address left", ""),
    Fault.ADDRESS_REMOVED: ("no longer has the address {detail}", "ipv4/address"),
    Fault.ADDRESS_TAKEN: ("takes the address {detail}", "ipv4/address"),
    Fault.ROUTING_OFF: ("no longer has `ip routing`", "system/ip_routing"),
    Fault.DEFAULT_GATEWAY_IGNORED: ("has `ip routing` and no route, so it ignores its gateway", "system/ip_routing"),
    Fault.NO_DEFAULT_GATEWAY: ("has no default gateway or route in a subnet of its own", "system/ip_default_gateway"),
    Fault.LIST_DENIES: ("{detail}", ""),
    Fault.NO_ROUTE: ("{detail}", ""),
    Fault.ROUTE_CHANGED: ("{detail}", ""),
    Fault.ROUTE_DISCARDS: ("{detail}", ""),
    Fault.NEXT_HOP_LOST: ("{detail}", ""),
    Fault.ROUTING_LOOP: ("{detail}", ""),
    Fault.NEIGHBOR_REFUSED: ("{detail}", ""),
    Fault.PORT_MOVED: ("is given {vlans}", "switchport/access_vlan"),
    Fault.PRIORITY: ("changes its spanning-tree priority", "spanning_tree/vlans"),
    Fault.OTHER: ("{detail}", ""),
}


def find_pointer(cause: Cause) -> str:
    """Return the JSON pointer of the key behind a cause. The data need not have it, as after a deletion."""
    key = _FAULTS[cause.fault][1]
    if key.startswith("/"):
        return key
    return f"{cause.pointer}/{key}" if key else cause.pointer


def describe_effect(group: Sequence[Consequence]) -> str:
    """Say what equal consequences mean, without their level and their switches."""
    first = group[0]
    template = _EFFECTS[first.effect]
    ports = len({(item.device, port) for item in group for port in item.ports})
    vlans = unite(item.vlans for item in group)
    is_doubtful = bool(first.doubt)
    is_about_ports = "{ports}" in template or "{hosts}" in template
    is_plural = ports != 1 if is_about_ports else len({item.device for item in group}) > 1
    details = list(dict.fromkeys(item.detail for item in group))
    subnets = format_list(list(dict.fromkeys(item.subnet for item in group)), limit=_NAMED_CAUSES)
    in_vlans = f" in {_name_vlans(vlans, first.vlan_name)}" if vlans else ""

    text = template.format(
        ports=pluralize(ports, "port"),
        hosts=(pluralize(ports, "port") if ports else f"the hosts of {subnets}") + in_vlans,
        vlans=_name_vlans(vlans, first.vlan_name),
        in_vlans=in_vlans,
        detail=format_list(details, limit=1),
        may="may " if is_doubtful else "",
        s="" if is_plural or (is_doubtful and "{may}" in template) else "s",
        moves="move" if is_plural else "moves",
        their="their" if is_plural else "its",
    )
    if first.needs_consent and first.remedy:
        return f"{text}; {first.doubt}. To settle that, {first.remedy}"
    return f"{text}; {first.doubt}" if is_doubtful else text


def describe_cause(cause: Cause, vlans: VlanSet) -> str:
    """Say what a setting does to some VLANs, starting with its switch and interface."""
    peer = _name_end(cause.peer, cause.peer_interface)
    words = _FAULTS[cause.fault][0].format(vlans=_name_vlans(vlans), detail=cause.detail, peer=peer)
    return f"{_name_end(cause.device, cause.interface)} {words or 'is edited'}"


def describe_consequences(found: Sequence[Consequence], find_place: FindPlace, *, limit: int = MAX_GROUPS) -> list[str]:
    """Return a line for each group of equal consequences, and indented lines with the causes of those above them."""
    groups = fold_consequences(found)
    lines: list[str] = []
    for related in _join_by_cause(groups[:limit]):
        lines += (f"{group[0].level}: {_name_devices(group)}: {describe_effect(group)}" for group in related)
        lines += (f"  {line}" for line in _describe_causes(related, find_place))
    if rest := groups[limit:]:
        counts = ", ".join(f"{level}: {count}" for level in Level if (count := sum(g[0].level is level for g in rest)))
        lines.append(f"and {len(rest)} more ({counts}); `gitops-ctl plan -o json` lists all")
    return lines


def _name_devices(found: Iterable[Consequence]) -> str:
    return format_list(list(dict.fromkeys(item.device for item in found)), limit=_NAMED_DEVICES)


def fold_consequences(found: Iterable[Consequence]) -> list[list[Consequence]]:
    """Group the consequences that differ only in their switch. If that leaves many of one effect, join those too."""
    by_effect: dict[tuple[Level, Effect, bool], dict[object, list[Consequence]]] = defaultdict(
        lambda: defaultdict(list)
    )
    for item in found:
        by_effect[item.level, item.effect, item.needs_consent][item.vlans, item.detail, item.doubt].append(item)

    groups = []
    for alike in by_effect.values():
        if len(alike) > _MAX_GROUPS_OF_AN_EFFECT:
            groups.append([item for group in alike.values() for item in group])
        else:
            groups += alike.values()
    return groups


def _join_by_cause(groups: Sequence[_Group]) -> list[list[_Group]]:
    """Put the groups that share a cause together, at the place of the first, so that the cause is printed once."""
    causes = [{_identify(cause) for item in group for cause in item.causes} for group in groups]
    left = list(range(len(groups)))
    joined = []
    while left:
        related = [left.pop(0)]
        for index in related:
            sharing = [other for other in left if not causes[index].isdisjoint(causes[other])]
            left = [other for other in left if other not in sharing]
            related += sharing
        joined.append([groups[index] for index in sorted(related)])
    return joined


def _identify(cause: Cause) -> tuple[str, ...]:
    """Return what makes two causes the same setting. Only some rules name the far end."""
    return cause.fault, cause.device, cause.interface, cause.detail


def _describe_causes(groups: Sequence[_Group], find_place: FindPlace) -> Iterator[str]:
    """Yield a line for the first cause of each kind, which counts the others."""
    by_fault: dict[str, dict[tuple[str, ...], Cause]] = defaultdict(dict)
    vlans: dict[tuple[str, ...], VlanSet] = defaultdict(int)
    for item in chain.from_iterable(groups):
        for cause in item.causes:
            by_fault[cause.fault].setdefault(_identify(cause), cause)
            vlans[_identify(cause)] |= item.vlans

    limit = _NAMED_CAUSES * len(groups)
    for causes in list(by_fault.values())[:limit]:
        first, *others = causes.values()
        place = find_place(first)
        line = f"because {describe_cause(first, vlans[_identify(first)])}" + (f" ({place})" if place else "")
        _, *ends = dict.fromkeys(_name_end(cause.device, cause.interface) for cause in (first, *others))
        if ends:
            line += f"; likewise {format_list(ends, limit=_NAMED_CAUSES)}"
        elif others:
            line += f"; likewise {pluralize(len(others), 'other setting')} there"
        yield line
    if len(by_fault) > limit:
        yield f"and for {pluralize(len(by_fault) - limit, 'other reason')}"


def _name_end(device: str, interface: str) -> str:
    return f"{device} {shorten_interface(interface)}".strip()


def _name_vlans(vlans: VlanSet, name: str = "") -> str:
    if vlans.bit_count() != 1:
        return f"VLANs {truncate(format_vlan_set(vlans), limit=_MAX_VLAN_TEXT)}"
    (vlan,) = list_vlans(vlans)
    return f"VLAN {vlan} ({name})" if name else f"VLAN {vlan}"
