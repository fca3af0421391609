"""Campuses of other designs than the two of `campus.py`, and the changes that are sound or harmful only there."""

import pytest

from gitops_ctl.devices.consequences.model import Fault
from tests.support.devices.consequences.campus import (
    GI,
    TE,
    TRUNK,
    Campus,
    build_redundant,
    build_star,
    name_outages,
    summarize,
)

DESK = "access-2: int gi1/0/1; "
UPLINK = "access-2: int te1/1/1; "
SNOOPING = "ip dhcp snooping; ip dhcp snooping vlan 10"


def build_uplink_on_port_0():
    """IOSv and older routers number their ordinary ports from 0/0."""
    campus = build_star().edit(f"access-2: int gi0/0; {TRUNK} + dist-1: int te1/0/9; {TRUNK}")
    return campus.cable("dist-1", f"{TE}1/0/9", "access-2", f"{GI}0/0")


def build_out_of_band():
    """The management port of access-2 is cabled to a desk's port of access-1."""
    campus = build_star().edit(
        "access-2: vrf definition Mgmt-vrf; address-family ipv4; exit; exit; ip route vrf Mgmt-vrf 0.0.0.0 0.0.0.0 "
        "198.51.100.1; int gi0/0; vrf forwarding Mgmt-vrf; ip address 198.51.100.12 255.255.255.0"
    )
    return campus.cable("access-1", f"{GI}1/0/3", "access-2", f"{GI}0/0").sample("access-2", address="198.51.100.12")


def build_spare_uplink():
    """access-2 has a second uplink that is shut down, so neither end sees the other."""
    campus = build_star().edit(f"access-2: int te1/1/2; {TRUNK}; shutdown + dist-1: int te1/0/9; {TRUNK}")
    return campus.sample("access-2", down=frozenset({f"{TE}1/1/2"})).sample("dist-1", down=frozenset({f"{TE}1/0/9"}))


def build_central_dhcp():
    """The helper address of dist-1 is the loopback of a managed router."""
    return build_star().edit(
        "router: int lo0; ip address 192.0.2.67 255.255.255.255; exit; "
        "ip dhcp pool desks; network 198.51.100.0 255.255.255.0; exit; "
        "ip dhcp pool phones; network 203.0.113.0 255.255.255.0"
    )


def build_leased_management():
    """access-2 is reached at an address from DHCP, which the data cannot show."""
    campus = build_star().edit("access-2: int vlan99; ip address dhcp")
    return campus.sample("access-2", address="192.0.2.140")


def build_two_addresses():
    return build_leased_management().edit("access-2: int vlan10; ip address 198.51.100.12 255.255.255.0")


def build_router_on_a_stick():
    campus = build_star().edit(
        "router: int gi0/0/1; no shutdown; int gi0/0/1.50; encapsulation dot1q 50; ip address 198.18.50.1 255.255.255.0; "
        "int gi0/0/2; ip address 198.18.0.1 255.255.255.0 + "
        f"dist-1: int te1/0/24; {TRUNK} + {DESK}switchport access vlan 50"
    )
    return campus.cable("dist-1", f"{TE}1/0/24", "router", f"{GI}0/0/1")


def build_older_router():
    """The only cable of this router is on port 0/0, which has a subinterface for each VLAN."""
    campus = build_star().edit(
        "router: int gi0/0; no shutdown; int gi0/0.50; encapsulation dot1q 50; ip address 198.18.50.1 255.255.255.0; "
        "int gi0/0.60; encapsulation dot1q 60; ip address 198.18.60.1 255.255.255.0 + "
        f"dist-1: int te1/0/24; {TRUNK} + {DESK}switchport access vlan 50"
    )
    return campus.cable("dist-1", f"{TE}1/0/24", "router", f"{GI}0/0")


def build_silent_firewall():
    """The firewall of the guests sends no CDP. dist-1 has an address in their VLAN, which is no gateway."""
    return build_star().edit(
        f"dist-1: int te1/0/24; switchport mode trunk; switchport trunk allowed vlan 50; "
        f"int vlan50; ip address 198.18.50.7 255.255.255.0 + {DESK}switchport access vlan 50"
    )


def build_transit_port():
    """The next hop of dist-1 is on an access port, and sends no CDP."""
    return build_star().edit("dist-1: int te1/0/24; switchport mode access; switchport access vlan 99")


def build_authenticated_desk():
    return build_star().edit(f"{DESK}authentication port-control auto")


def build_empty_desk():
    return build_star().sample("access-2", down=frozenset({f"{GI}1/0/1"}))


def build_snooping_closet():
    return build_star().edit(f"{UPLINK}ip dhcp snooping trust; exit; {SNOOPING}")


def build_access_link():
    """access-2 has one VLAN, over a link between two access ports."""
    port = "switchport mode access; switchport access vlan 10"
    return build_star().edit(f"{UPLINK}{port} + dist-1: int te1/0/2; {port}")


def build_tagged_native():
    return build_star().edit("*: vlan dot1q tag native")


def build_routed_closet():
    """access-2 also has a routed uplink with OSPF."""
    campus = build_star().edit(
        "access-2: ip routing; router ospf 1; network 0.0.0.0 255.255.255.255 area 0; "
        "int te1/1/2; no switchport; ip address 198.18.0.2 255.255.255.252 + "
        "dist-1: int te1/0/9; no switchport; ip address 198.18.0.1 255.255.255.252"
    )
    return campus.cable("dist-1", f"{TE}1/0/9", "access-2", f"{TE}1/1/2").sample("access-2", address="192.0.2.12")


def build_small_switch():
    """A managed switch with all its ports in VLAN 1 is on a desk's port."""
    campus = build_star().edit("small: int range gi1/0/1 - 4; switchport mode access")
    return campus.cable("access-2", f"{GI}1/0/3", "small", f"{GI}1/0/4")


def build_without_vty_lines():
    campus = build_star()
    data = {key: value for key, value in campus.configurations["access-2"].items() if key != "line"}
    return Campus({**campus.configurations, "access-2": data}, campus.cables)


def build_closet_with_route():
    return build_star().edit("access-2: no ip default-gateway; ip route 0.0.0.0 0.0.0.0 192.0.2.254")


def name_closets(what):
    return " ".join(f"access-{number}:{what}" for number in (1, 2, 3))


OUTAGES = {
    "management VLAN of a closet with a static route, whose gateway is not managed": (
        build_closet_with_route,
        f"{UPLINK}switchport trunk allowed vlan remove 99",
        "access-2:management",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "both uplinks, one of them on port 0/0": (
        build_uplink_on_port_0,
        f"{UPLINK}switchport trunk allowed vlan remove 10; int gi0/0; switchport trunk allowed vlan remove 10",
        "access-2:vlan-10",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "a management port carries no VLAN": (
        build_out_of_band,
        f"{UPLINK}shutdown",
        "access-2:vlan-10 access-2:vlan-20",
        Fault.SHUT_DOWN,
    ),
    "route of the management VRF is deleted": (
        build_out_of_band,
        "access-2: no ip route vrf Mgmt-vrf 0.0.0.0 0.0.0.0 198.51.100.1",
        "access-2:management",
        Fault.OTHER,
    ),
    "management moves to a VRF without a route": (
        build_star,
        "access-2: int vlan99; vrf forwarding red; ip address 192.0.2.12 255.255.255.0",
        "access-2:management",
        Fault.OTHER,
    ),
    "link that has survived its guard is shut": (
        lambda: build_star().edit(f"{UPLINK}switchport port-security"),
        "dist-1: int te1/0/2; shutdown",
        "access-2:vlan-10 access-2:vlan-20 access-2:management",
        Fault.SHUT_DOWN,
    ),
    "spare uplink stays shut": (
        build_spare_uplink,
        f"{UPLINK}switchport trunk allowed vlan remove 10",
        "access-2:vlan-10",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "pool behind the helper is deleted": (
        build_central_dhcp,
        "router: no ip dhcp pool desks",
        name_closets("dhcp-10"),
        Fault.DHCP_POOL_GONE,
    ),
    "DHCP service is turned off": (
        build_star,
        "dist-1: no service dhcp",
        f"{name_closets('dhcp-10')} {name_closets('dhcp-20')}",
        Fault.DHCP_OFF,
    ),
    "VLAN of a leased address leaves the trunk": (
        build_leased_management,
        f"{UPLINK}switchport trunk allowed vlan remove 99",
        "access-2:management",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "leased address is shut": (
        build_leased_management,
        "access-2: int vlan99; shutdown",
        "access-2:management",
        Fault.SHUT_DOWN,
    ),
    "tag of a subinterface becomes the native VLAN": (
        build_router_on_a_stick,
        "dist-1: int te1/0/24; switchport trunk native vlan 50",
        "access-2:vlan-50",
        "NativeVlanDiffers",
    ),
    "subinterface of port 0/0 is shut": (
        build_older_router,
        "router: int gi0/0.50; shutdown",
        "access-2:vlan-50",
        Fault.SHUT_DOWN,
    ),
    "802.1X closes a link": (
        build_access_link,
        "dist-1: int te1/0/2; access-session closed; access-session port-control auto",
        "access-2:vlan-10",
        "Authentication",
    ),
    "empty desk moves to a VLAN that its uplink lacks": (
        lambda: build_empty_desk().edit("dist-1: int vlan30; ip address 198.18.30.1 255.255.255.0; vlan 30"),
        f"{DESK}switchport access vlan 30",
        "access-2:vlan-30",
        Fault.PORT_MOVED,
    ),
    "option 82 arrives on an untrusted downlink": (
        build_snooping_closet,
        f"dist-1: {SNOOPING}",
        "access-2:dhcp-10",
        "DhcpNotTrusted",
    ),
}


@pytest.mark.parametrize(("build", "ticket", "outages", "fault"), OUTAGES.values(), ids=OUTAGES)
def test_a_mistake_is_an_outage(build, ticket, outages, fault):
    found = build().judge(ticket)
    assert name_outages(found) == set(outages.split())
    assert found[0].causes[0].fault == fault


# The campus, the ticket, and the level, effect and switch of one of its consequences.
DOUBTS = {
    "VLAN loses its tag towards a router that is not managed": (
        build_redundant,
        "dist-1: int TenGigabitEthernet1/0/24; switchport trunk native vlan 50",
        "unknown FarEndUnknown dist-1",
    ),
    "pool names a router that nobody has": (
        lambda: build_central_dhcp().edit("router: ip dhcp pool desks; default-router 198.51.100.1"),
        "router: ip dhcp pool desks; default-router 198.51.100.254",
        "unknown RemovalUnproven router",
    ),
    "only the later vty lines are in the data, and are closed": (
        build_without_vty_lines,
        "access-2: line vty 5 15; transport input none",
        "risk LoginLost access-2",
    ),
    "the other uplink is on port 0/0": (
        build_uplink_on_port_0,
        f"{UPLINK}shutdown",
        "risk RedundantPathLost access-2",
    ),
    "spare uplink takes over": (
        build_spare_uplink,
        f"{UPLINK}shutdown; int te1/1/2; no shutdown",
        "unknown GatewayLost access-2",
    ),
    "uplink moves to a new port": (
        build_star,
        f"{UPLINK}shutdown; int te1/1/2; {TRUNK} + dist-1: int te1/0/9; {TRUNK}",
        "unknown GatewayLost access-2",
    ),
    "address becomes a leased one": (
        build_star,
        "access-2: int vlan99; ip address dhcp",
        "risk ManagementLost access-2",
    ),
    "management VLAN leaves the trunk beside a routed link": (
        lambda: build_routed_closet().edit(
            "dist-1: int vlan99; standby 99 ip 192.0.2.254; router ospf 1; network 0.0.0.0 255.255.255.255 area 0"
        ),
        f"{UPLINK}switchport trunk allowed vlan remove 99",
        "risk ManagementLost access-2",
    ),
    "the other uplink has survived its guard": (
        lambda: build_redundant().edit("dist-1: int te1/0/1; switchport port-security"),
        "dist-2: int te1/0/1; shutdown",
        "unknown GatewayLost acc-1",
    ),
    "link to a switch in VLAN 1 is shut": (
        build_small_switch,
        "access-2: int gi1/0/3; shutdown",
        "unknown FarEndUnknown access-2",
    ),
    "link to a switch in VLAN 1 gets BPDU guard": (
        build_small_switch,
        "access-2: int gi1/0/3; spanning-tree bpduguard enable",
        "unknown FarEndUnknown access-2",
    ),
    "members are edited instead of their channel": (
        build_redundant,
        "dist-1: int range te1/0/21 - 22; switchport trunk allowed vlan 10",
        "unknown LinkMayBlock dist-1",
    ),
    "default gateway is mistyped": (
        build_redundant,
        "acc-1: ip default-gateway 192.0.2.100",
        "unknown ManagementLost acc-1",
    ),
    "SVI beside a silent firewall is shut": (
        build_silent_firewall,
        "dist-1: int vlan50; shutdown",
        "unknown GatewayLost access-2",
    ),
    "last port towards a next hop is shut": (
        build_transit_port,
        "dist-1: int te1/0/24; shutdown",
        "unknown FarEndUnknown dist-1",
    ),
    "RADIUS may assign another VLAN": (
        build_authenticated_desk,
        f"{DESK}switchport access vlan 999",
        "risk VlanLeadsNowhere access-2",
    ),
    "RADIUS may send another list": (
        build_authenticated_desk,
        "access-2: ip access-list extended BEFORE-LOGIN; deny ip any any; int gi1/0/1; ip access-group BEFORE-LOGIN in",
        "risk ForwardingStops access-2",
    ),
    "empty desk is parked": (build_empty_desk, f"{DESK}switchport access vlan 999", "risk VlanLeadsNowhere access-2"),
    "switch becomes a VTP client": (
        build_redundant,
        "acc-1: no vlan 10; no vlan 20; no vlan 50; no vlan 99; vtp mode client",
        "unknown VlansReplaced acc-1",
    ),
    "switch joins a VTP domain": (build_redundant, "acc-2: vtp domain campus", "unknown VlansReplaced acc-2"),
    "one switch changes to MST": (build_redundant, "acc-1: spanning-tree mode mst", "unknown TreeRebuilt acc-1"),
    "BPDU filter on an uplink": (
        build_redundant,
        "acc-1: int te1/1/1; spanning-tree bpdufilter enable",
        "unknown LoopPossible acc-1",
    ),
    "gateway gets a longer mask": (
        build_star,
        "dist-1: int vlan10; ip address 198.51.100.1 255.255.255.252",
        "unknown GatewayLost access-2",
    ),
    "native VLANs differ, but both are tagged": (
        build_tagged_native,
        f"{UPLINK}switchport trunk native vlan 10",
        "risk DevicesDisagree access-2",
    ),
}


@pytest.mark.parametrize(("build", "ticket", "expected"), DOUBTS.values(), ids=DOUBTS)
def test_a_doubtful_change_is_named_and_is_no_outage(build, ticket, expected):
    found = build().judge(ticket)
    assert not name_outages(found)
    assert tuple(expected.split()) in summarize(found)


SOUND = {
    "fixed address beside a leased one is shut": (build_two_addresses, "access-2: int vlan10; shutdown"),
    "unused pool is deleted": (
        lambda: build_central_dhcp().edit("router: ip dhcp pool spare; network 198.18.9.0 255.255.255.0"),
        "router: no ip dhcp pool spare",
    ),
    "a known server takes over from the pool": (
        lambda: build_central_dhcp().edit("dist-1: int vlan20; ip helper-address 192.0.2.68"),
        "router: no ip dhcp pool desks + dist-1: int vlan10; ip helper-address 192.0.2.68",
    ),
    "snooping admits option 82": (
        build_snooping_closet,
        f"dist-1: {SNOOPING}; ip dhcp snooping information option allow-untrusted",
    ),
    "802.1X only monitors a link": (
        build_access_link,
        "dist-1: int te1/0/2; authentication open; authentication port-control auto",
    ),
    "new-style 802.1X is open by default": (build_access_link, "dist-1: int te1/0/2; access-session port-control auto"),
    "desk joins a private VLAN": (build_star, f"{DESK}no switchport access vlan; switchport mode private-vlan host"),
    "gateway gets a shorter mask": (build_star, "dist-1: int vlan10; ip address 198.51.100.1 255.255.254.0"),
    "channel gets a VLAN on both ends": (
        build_redundant,
        " + ".join(f"dist-{number}: int po1; switchport trunk allowed vlan add 30" for number in (1, 2)),
    ),
    "default gateway moves to a managed address": (build_star, "access-2: ip default-gateway 192.0.2.1"),
    "PVST becomes rapid": (build_redundant, "*: spanning-tree mode rapid-pvst"),
    "switch leaves VTP": (build_redundant, "acc-2: vtp mode transparent"),
}


@pytest.mark.parametrize(("build", "ticket"), SOUND.values(), ids=SOUND)
def test_a_sound_change_has_no_consequence(build, ticket):
    assert build().judge(ticket) == []
