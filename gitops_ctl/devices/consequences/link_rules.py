"""The settings that stop traffic on a cable, as one row each: its test, its words and an example.

The rules are those of Cisco's Catalyst 9300 configuration guides for VLAN trunks, EtherChannels, the optional
spanning-tree features, DHCP snooping and dynamic ARP inspection. The tests type each example, and
docs/reference/link-rules.md is generated from the rows.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import Enum
from typing import Final

from gitops_ctl.devices.consequences.links import End
from gitops_ctl.devices.consequences.model import Cause, Fault
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, VlanSet, build_vlan_set

_LACP_PARTNERS: Final = {"active": ("active", "passive"), "passive": ("active",)}
_UPLINK: Final = "access-1: interface Te1/1/1"
_DOWNLINK: Final = "dist-1: interface Te1/0/1"
_TRUSTED_UPLINK: Final = f"{_UPLINK}; ip dhcp snooping trust; exit; ip dhcp snooping; ip dhcp snooping vlan 10"


class Scope(Enum):
    """Where a setting is made. A member of a port channel has the `INTERFACE` settings of its channel."""

    PORT = "port"
    INTERFACE = "interface"
    SWITCH = "switch"


@dataclass(frozen=True, kw_only=True)
class LinkRule:
    """A setting at one end of a cable that stops traffic.

    Attributes:
        name: says when it applies, for the manual.
        reason: that of its cause. It is a `Fault` if other code reports it too.
        words: what a preview says after the switch and the interface.
        key: of the data, below the interface or the switch.
        detail: returns the value that `words` name.
        example: tickets that cause it, as `SWITCH: line; line + SWITCH: line`. The manual describes their network.
    """

    name: str
    reason: str
    words: str
    key: str
    example: str
    scope: Scope = Scope.INTERFACE
    detail: Callable[[End], str] = lambda _end: ""

    def blame(self, end: End, far: End) -> Cause:
        """Return the cause for an end that has this setting."""
        if self.scope is Scope.SWITCH:
            return Cause(self.reason, end.device)
        if self.scope is Scope.INTERFACE:
            return end.blame(self.reason, far, self.detail(end))
        return end.blame_port(self.reason, far, self.detail(end))


@dataclass(frozen=True, kw_only=True)
class DownRule(LinkRule):
    """A setting that takes the whole link down. `is_guard`: it does so only if a switch is at the far end."""

    applies: Callable[[End, End], bool]
    is_guard: bool = False


@dataclass(frozen=True, kw_only=True)
class VlanRule(LinkRule):
    """A setting that stops the VLANs which `select` returns for its end and the far one."""

    select: Callable[[End, End], VlanSet]


@dataclass(frozen=True, kw_only=True)
class TrustRule(VlanRule):
    """A port that ARP inspection or DHCP snooping does not trust. It matters only on one side of the link.

    Attributes:
        is_uplink: the port leads towards the gateway. Otherwise it leads towards the hosts.
        is_dhcp_only: other traffic passes.
    """

    is_uplink: bool
    is_dhcp_only: bool = False


def _lacks_lacp_partner(end: End, far: End) -> bool:
    """IOS XE suspends a member that gets no LACP reply. With `on` or PAgP, the port still forwards."""
    mode = end.settings.channel_mode
    return mode in _LACP_PARTNERS and far.settings.channel_mode not in _LACP_PARTNERS[mode]


def _has_other_speed(end: End, far: End) -> bool:
    speeds = (end.settings.speed, far.settings.speed)
    return all(speeds) and speeds[0] != speeds[1]


def _trips_bpdu_guard(end: End, far: End) -> bool:
    own = end.settings
    is_on = own.guards_trunk if end.is_trunk(far) else own.guards_access
    return is_on and not own.filters_bpdus and not far.settings.filters_bpdus


def _waits_for_login(end: End, far: End) -> bool:
    """Between trunks, 802.1X may be NEAT or MACsec, in which the far switch does log in."""
    return end.settings.is_closed and not end.is_trunk(far)


def _select_unrouted(end: End, far: End) -> VlanSet:
    """Return the VLANs that a routed port lacks. It has the tags of its subinterfaces, and the untagged one."""
    if end.settings.mode != "routed":
        return 0
    if far.settings.mode == "routed" or end.switch is None:
        return ALL_VLANS
    own = (item for item in end.switch.interfaces if item.port == end.interface)
    return ALL_VLANS & ~build_vlan_set(item.vlan or far.get_untagged_vlan(end) for item in own)


def _select_filtered(end: End, _far: End) -> VlanSet:
    return end.switch.vlans.filtered if end.switch and end.settings.mode != "routed" else 0


def _select_deleted(end: End, far: End) -> VlanSet:
    if end.forwarded == ALL_VLANS or end.settings.mode == "routed":
        return 0
    return ALL_VLANS & ~end.forwarded & ~_select_filtered(end, far)


def _select_disallowed(end: End, far: End) -> VlanSet:
    return ALL_VLANS & ~end.settings.allowed if end.is_trunk(far) else 0


def _is_between_access_ports(end: End, far: End) -> bool:
    return end.settings.mode == "access" and not far.is_trunk(end)


def _select_tagged(end: End, far: End) -> VlanSet:
    """Return the VLANs that would need a tag on a port that is no trunk."""
    if not end.is_switched or end.is_trunk(far) or _is_between_access_ports(end, far):
        return 0
    return ALL_VLANS & ~(1 << end.settings.access_vlan)


def _select_off_access_port(end: End, far: End) -> VlanSet:
    if not end.is_switched or end.is_trunk(far):
        return 0
    others = ALL_VLANS & ~(1 << end.settings.access_vlan) if _is_between_access_ports(end, far) else 0
    return others | _select_misread(end, far)


def _select_other_native(end: End, far: End) -> VlanSet:
    return _select_misread(end, far) if end.is_switched and end.is_trunk(far) else 0


def _select_misread(end: End, far: End) -> VlanSet:
    """Return the VLANs that a link loses because its ends disagree on the frames without a tag."""
    if end.tags_native(far) or far.tags_native(end):
        return 0  # what a switch then does with an untagged frame depends on its platform
    untagged = end.get_untagged_vlan(far)

    # A subinterface that is not the native one takes only tagged frames.
    if far.settings.mode == "routed":
        if not far.switch:
            return 0
        expects_tag = any(item.port == far.interface and item.vlan == untagged for item in far.switch.interfaces)
        return 1 << untagged if expects_tag else 0

    # An untagged frame arrives in the other VLAN. PVST blocks both of them on the link (%SPANTREE-2-RECV_PVID_ERR).
    theirs = far.get_untagged_vlan(end)
    return build_vlan_set((untagged, theirs)) if untagged != theirs else 0


def _select_marked_requests(end: End, far: End) -> VlanSet:
    if end.settings.trusts_dhcp or end.guards.snoops_option_82:
        return 0
    return end.guards.snooped & far.guards.marked


DOWN_RULES: Final = (
    DownRule(
        name="The port is shut down",
        applies=lambda end, _far: end.settings.is_shut,
        reason=Fault.SHUT_DOWN,
        words="is shut down",
        key="shutdown",
        scope=Scope.PORT,
        example=f"{_DOWNLINK}; shutdown",
    ),
    DownRule(
        name="The port is a SPAN destination",
        applies=lambda end, _far: end.settings.is_span_destination,
        reason="SpanDestination",
        words="is the destination of a SPAN session",
        key="/monitor_sessions",
        scope=Scope.PORT,
        example="access-1: monitor session 1 destination interface Te1/1/1",
    ),
    DownRule(
        name="The port has an access list that admits nothing",
        applies=lambda end, _far: bool(end.settings.closed_list),
        reason=Fault.CLOSED_LIST,
        words="has the access list {detail}, which admits nothing",
        key="ipv4/access_group_in",
        detail=lambda end: end.settings.closed_list,
        example="access-1: ip access-list extended NONE; deny ip any any; interface Te1/1/1; ip access-group NONE in",
    ),
    DownRule(
        name="The ends have different fixed speeds",
        applies=_has_other_speed,
        reason="SpeedDiffers",
        words="has the speed {detail}, unlike {peer}",
        key="speed",
        scope=Scope.PORT,
        detail=lambda end: end.settings.speed,
        example=f"{_UPLINK}; speed 1000 + {_DOWNLINK}; speed 100",
    ),
    DownRule(
        name="The far end does not answer LACP",
        applies=_lacks_lacp_partner,
        reason="NoLacpPartner",
        words="is suspended, since {peer} does not answer its LACP",
        key="port_channel_mode",
        scope=Scope.PORT,
        example=f"{_UPLINK}; channel-group 1 mode active",
    ),
    DownRule(
        name="BPDU guard is on a link to a switch",
        applies=_trips_bpdu_guard,
        is_guard=True,
        reason="BpduGuard",
        words="has BPDU guard, which shuts a link to a switch",
        key="spanning_tree/bpduguard",
        example=f"{_UPLINK}; spanning-tree bpduguard enable",
    ),
    DownRule(
        name="Port security admits fewer than 10 addresses from a switch",
        applies=lambda end, _far: end.settings.limits_addresses,
        is_guard=True,
        reason="PortSecurity",
        words="has port security, which shuts a link to a switch",
        key="switchport/port_security",
        example=f"{_UPLINK}; switchport port-security",
    ),
    DownRule(
        name="An access port waits for the 802.1X login of a switch",
        applies=_waits_for_login,
        is_guard=True,
        reason="Authentication",
        words="waits for an 802.1X login from {peer}",
        key="network_access_control",
        example=f"{_UPLINK}; switchport mode access; authentication port-control auto",
    ),
)

FILTERED_VLANS: Final = VlanRule(
    name="The switch has a VLAN filter that only drops",
    select=_select_filtered,
    reason="VlanFiltered",
    words="has a VLAN filter on {vlans} that forwards nothing",
    key="vlan/filters",
    scope=Scope.SWITCH,
    example="access-1: vlan access-map M 10; match ip address X; action drop; exit; vlan filter M vlan-list 10",
)
DELETED_VLANS: Final = VlanRule(
    name="The switch lacks the VLAN, or has shut it down",
    select=_select_deleted,
    reason=Fault.VLAN_DELETED,
    words="deletes or shuts down {vlans}",
    key="vlan/vlans",
    scope=Scope.SWITCH,
    example="access-1: no vlan 10",
)
VLAN_RULES: Final = (
    VlanRule(
        name="The port is routed, and has no subinterface for the VLAN",
        select=_select_unrouted,
        reason="NotSwitched",
        words="is a routed port without {vlans}",
        key="switchport/enable",
        example=f"{_UPLINK}; no switchport",
    ),
    FILTERED_VLANS,
    DELETED_VLANS,
    VlanRule(
        name="The port is no trunk, by its mode or by DTP",
        select=_select_tagged,
        reason="NotATrunk",
        words="is no longer a trunk",
        key="switchport/mode",
        example=f"{_UPLINK}; switchport mode access",
    ),
    VlanRule(
        name="The access port is in another VLAN",
        select=_select_off_access_port,
        reason=Fault.VLAN_NOT_ON_PORT,
        words="is an access port in another VLAN",
        key="switchport/access_vlan",
        example=f"{_UPLINK}; switchport mode access + {_DOWNLINK}; switchport mode access",
    ),
    VlanRule(
        name="The trunk does not allow the VLAN",
        select=_select_disallowed,
        reason=Fault.VLAN_NOT_ALLOWED,
        words="no longer allows {vlans}",
        key="switchport/trunk_allowed_vlans",
        example=f"{_DOWNLINK}; switchport trunk allowed vlan 30",
    ),
    VlanRule(
        name="The ends have different native VLANs",
        select=_select_other_native,
        reason="NativeVlanDiffers",
        words="has the native VLAN {detail}, unlike {peer}",
        key="switchport/trunk_native_vlan_id",
        detail=lambda end: str(end.settings.native_vlan),
        example=f"{_UPLINK}; switchport trunk native vlan 10",
    ),
)

_SNOOPED_UPLINK: Final = TrustRule(
    name="DHCP snooping does not trust the uplink, so it drops the server's offers",
    select=lambda end, _far: 0 if end.settings.trusts_dhcp else end.guards.snooped,
    is_uplink=True,
    is_dhcp_only=True,
    reason="DhcpNotTrusted",
    words="is not trusted by the DHCP snooping of {vlans}",
    key="ipv4/dhcp_snooping_trust",
    example="access-1: ip dhcp snooping; ip dhcp snooping vlan 10",
)
_INSPECTED_UPLINK: Final = TrustRule(
    name="ARP inspection does not trust the uplink, and the gateway has no DHCP binding",
    select=lambda end, _far: 0 if end.settings.trusts_arp else end.guards.inspected,
    is_uplink=True,
    reason="ArpNotTrusted",
    words="is not trusted by the ARP inspection of {vlans}",
    key="ipv4/arp_inspection_trust",
    example="access-1: ip arp inspection vlan 10",
)
TRUST_RULES: Final = (
    _SNOOPED_UPLINK,
    _INSPECTED_UPLINK,
    replace(
        _INSPECTED_UPLINK,
        name="ARP inspection does not trust the downlink, and snoops no leases",
        select=lambda end, _far: 0 if end.settings.trusts_arp else end.guards.inspected & ~end.guards.snooped,
        is_uplink=False,
        example="dist-1: ip arp inspection vlan 10",
    ),
    replace(
        _SNOOPED_UPLINK,
        name="DHCP snooping does not trust the downlink, so it drops requests with option 82",
        select=_select_marked_requests,
        is_uplink=False,
        example=f"{_TRUSTED_UPLINK} + dist-1: ip dhcp snooping; ip dhcp snooping vlan 10",
    ),
)

# These two depend on other links, so `network.py` and `spanning_tree.py` decide when they stop traffic.
MIN_LINKS: Final = LinkRule(
    name="The port channel has fewer members than its `min-links`",
    reason="TooFewMembers",
    words="has fewer members than its min-links",
    key="min_links",
    example=f"{_DOWNLINK}; channel-group 1 mode active + "
    f"{_UPLINK}; channel-group 1 mode active; interface Po1; port-channel min-links 2",
)
ROOT_GUARD: Final = LinkRule(
    name="Root guard is on a link towards the root",
    reason=Fault.ROOT_GUARD,
    words="has root guard, which blocks a link towards the root",
    key="spanning_tree/guard",
    example=f"dist-1: spanning-tree vlan 10 priority 4096 + {_UPLINK}; spanning-tree guard root",
)

LINK_RULES: Final[tuple[LinkRule, ...]] = (*DOWN_RULES, MIN_LINKS, *VLAN_RULES, ROOT_GUARD, *TRUST_RULES)
