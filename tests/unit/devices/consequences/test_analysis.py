"""Classic mistakes and sound changes, each as the ticket that an engineer would type."""

import pytest

from gitops_ctl.devices.consequences.analysis import find_outages
from gitops_ctl.devices.consequences.model import Fault, Level
from tests.support.devices.consequences.campus import GI, TE, build_redundant, build_star, name_outages, summarize

CLOSET = "access-2:vlan-10 access-2:vlan-20 access-2:management"
UPLINK = "access-2: int te1/1/1; "


def name_all(what, devices=("access-1", "access-2", "access-3")):
    return " ".join(f"{device}:{what}" for device in devices)


def name_acc(what):
    return name_all(what, ("acc-1", "acc-2", "acc-3"))


# The ticket, the outages, and the fault that is named first.
STAR_OUTAGES = {
    "forgot add": ("dist-1: int te1/0/2; switchport trunk allowed vlan 30", CLOSET, Fault.VLAN_NOT_ALLOWED),
    "desks leave the trunk": (
        "dist-1: int te1/0/2; switchport trunk allowed vlan remove 10",
        "access-2:vlan-10",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "downlink is shut": ("dist-1: int te1/0/2; shutdown", CLOSET, Fault.SHUT_DOWN),
    "used VLAN is deleted": ("*: no vlan 20", name_all("vlan-20"), Fault.VLAN_DELETED),
    "VLAN is deleted at the gateway": ("dist-1: no vlan 20", name_all("vlan-20"), Fault.VLAN_DELETED),
    "VLAN is not on the uplink": (
        "dist-1: vlan 40; name cameras; int vlan40; ip address 198.18.0.1 255.255.255.0 + "
        "access-2: vlan 40; name cameras; int gi1/0/1; switchport access vlan 40",
        "access-2:vlan-40",
        Fault.PORT_MOVED,
    ),
    "VLAN has no gateway": ("access-2: int gi1/0/1; switchport voice vlan 55", "access-2:vlan-55", Fault.PORT_MOVED),
    "native VLAN on one end": (
        f"{UPLINK}switchport trunk native vlan 99",
        "access-2:management",
        "NativeVlanDiffers",
    ),
    "access mode on one end": (f"{UPLINK}switchport mode access", CLOSET, "NotATrunk"),
    "routed on one end": (f"{UPLINK}no switchport", CLOSET, "NotSwitched"),
    "bundle on one end": (f"{UPLINK}channel-group 1 mode active", CLOSET, "NoLacpPartner"),
    "both ends are passive": (
        f"{UPLINK}channel-group 1 mode passive + dist-1: int te1/0/2; channel-group 2 mode passive",
        CLOSET,
        "NoLacpPartner",
    ),
    "BPDU guard on the uplink": (f"{UPLINK}spanning-tree bpduguard enable", CLOSET, "BpduGuard"),
    "BPDU guard by default": (
        f"{UPLINK}spanning-tree portfast trunk; exit; spanning-tree portfast bpduguard default",
        CLOSET,
        "BpduGuard",
    ),
    "port security on the uplink": (f"{UPLINK}switchport port-security", CLOSET, "PortSecurity"),
    "uplink becomes a SPAN destination": (
        "access-2: monitor session 1 destination interface te1/1/1",
        CLOSET,
        "SpanDestination",
    ),
    "address of another switch": (
        "access-2: int vlan99; ip address 192.0.2.13 255.255.255.0",
        "access-2:management access-3:management",
        Fault.ADDRESS_TAKEN,
    ),
    "address of the gateway": (
        "access-2: int vlan10; ip address 198.51.100.1 255.255.255.0",
        name_all("vlan-10"),
        Fault.ADDRESS_TAKEN,
    ),
    "gateway outside the subnet": (
        "access-2: ip default-gateway 198.18.0.254",
        "access-2:management",
        Fault.NO_DEFAULT_GATEWAY,
    ),
    "management is shut": ("access-2: int vlan99; shutdown", "access-2:management", Fault.SHUT_DOWN),
    "routing ends the default gateway": ("access-2: ip routing", "access-2:management", Fault.DEFAULT_GATEWAY_IGNORED),
    "login list denies all": ("*: ip access-list standard MANAGEMENT; 5 deny any", name_all("login"), Fault.OTHER),
    "login has no server": (
        "access-2: aaa new-model; aaa authentication login default group tacacs+",
        "access-2:login",
        Fault.OTHER,
    ),
    "no transport": ("access-2: line vty 0 4; transport input none", "access-2:login", Fault.OTHER),
    "snooping without trust": (
        "access-2: ip dhcp snooping; ip dhcp snooping vlan 10",
        "access-2:dhcp-10",
        "DhcpNotTrusted",
    ),
    "inspection without trust": ("access-2: ip arp inspection vlan 10", "access-2:vlan-10", "ArpNotTrusted"),
    "inspection without snooping": (
        f"{UPLINK}ip arp inspection trust; exit; ip arp inspection vlan 10",
        "access-2:vlan-10",
        Fault.NO_BINDINGS,
    ),
    "list only denies": (
        "access-2: ip access-list extended NO-TELNET; deny tcp any any eq 23; int gi1/0/1; ip access-group NO-TELNET in",
        "access-2:vlan-10 access-2:vlan-20",
        Fault.CLOSED_LIST,
    ),
    "list closes the gateway": (
        "dist-1: ip access-list extended NO-TELNET; deny tcp any any eq 23; int vlan10; ip access-group NO-TELNET in",
        name_all("vlan-10"),
        Fault.CLOSED_LIST,
    ),
    "VLAN filter only drops": (
        "access-2: vlan access-map M 10; match ip address X; action drop; exit; vlan filter M vlan-list 10",
        "access-2:vlan-10",
        "VlanFiltered",
    ),
    "gateway is deleted": ("dist-1: no int vlan10", name_all("vlan-10"), Fault.INTERFACE_DELETED),
    "gateway gets another address": (
        "dist-1: int vlan10; ip address 198.51.100.2 255.255.255.0",
        name_all("vlan-10"),
        Fault.ADDRESS_REMOVED,
    ),
    "routing is turned off": (
        "dist-1: no ip routing",
        f"{name_all('vlan-10')} {name_all('vlan-20')}",
        Fault.ROUTING_OFF,
    ),
    "helper is removed": (
        "dist-1: int vlan10; no ip helper-address 192.0.2.67",
        name_all("dhcp-10"),
        Fault.DHCP_NOT_SERVED,
    ),
}
REDUNDANT_OUTAGES = {
    "both uplinks lose the desks": (
        "acc-1: int range te1/1/1 - 2; switchport trunk allowed vlan remove 10",
        "acc-1:vlan-10",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "both far ends lose the phones": (
        "dist-1: int te1/0/1; switchport trunk allowed vlan remove 20 + "
        "dist-2: int te1/0/1; switchport trunk allowed vlan remove 20",
        "acc-1:vlan-20",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "switch behind loses the desks": (
        "acc-2: int gi1/0/48; switchport trunk allowed vlan 20,50,99",
        "acc-3:vlan-10",
        Fault.VLAN_NOT_ALLOWED,
    ),
    "guests lose the router": (
        "dist-1: int te1/0/24; switchport trunk allowed vlan none",
        name_acc("vlan-50"),
        Fault.VLAN_NOT_ALLOWED,
    ),
    "both gateways are shut": (
        "dist-1: int vlan20; shutdown + dist-2: int vlan20; shutdown",
        name_acc("vlan-20"),
        Fault.SHUT_DOWN,
    ),
    "virtual address is removed": (
        "dist-1: int vlan10; no standby 10 ip 198.51.100.1 + dist-2: int vlan10; no standby 10 ip 198.51.100.1",
        name_acc("vlan-10"),
        Fault.ADDRESS_REMOVED,
    ),
    "root guard on the uplinks": (
        "acc-1: int range te1/1/1 - 2; spanning-tree guard root",
        "acc-1:vlan-10 acc-1:vlan-20 acc-1:vlan-50 acc-1:management",
        Fault.ROOT_GUARD,
    ),
}


@pytest.mark.parametrize(
    ("build", "ticket", "outages", "fault"),
    [
        *(pytest.param(build_star, *row, id=name) for name, row in STAR_OUTAGES.items()),
        *(pytest.param(build_redundant, *row, id=name) for name, row in REDUNDANT_OUTAGES.items()),
    ],
)
def test_a_mistake_names_who_suffers_and_why(build, ticket, outages, fault):
    campus = build()
    found = campus.judge(ticket)
    assert name_outages(found) == set(outages.split())
    assert found[0].causes[0].fault == fault
    assert all(item.causes for item in found)
    assert name_outages(find_outages(campus.switches, campus.edit(ticket).switches, campus.cabling)) == name_outages(
        found
    )


def test_an_outage_has_its_ports_gateway_and_cause():
    (outage,) = build_star().judge("dist-1: int te1/0/2; switchport trunk allowed vlan remove 10")
    assert (outage.device, outage.vlan, outage.vlan_name) == ("access-2", 10, "desks")
    assert outage.ports == (f"{GI}1/0/1", f"{GI}1/0/2", f"{GI}1/0/3")
    assert outage.detail == "198.51.100.1 on dist-1"
    (cause,) = outage.causes
    assert (cause.device, cause.interface, cause.peer, cause.peer_interface) == (
        "dist-1",
        f"{TE}1/0/2",
        "access-2",
        f"{TE}1/1/1",
    )


SOUND = {
    "unused VLAN": (build_star, "*: vlan 30; name printers"),
    "desk moves": (build_star, "access-2: int gi1/0/1; switchport access vlan 20; no switchport voice vlan"),
    "desk is shut": (build_star, "access-2: int gi1/0/2; shutdown"),
    "desk is parked and shut": (build_star, "access-2: int gi1/0/2; switchport access vlan 999; shutdown"),
    "desk gets its guards": (
        build_star,
        "access-2: int gi1/0/2; spanning-tree bpduguard enable; switchport port-security maximum 3; switchport port-security",
    ),
    "native VLAN on both ends": (
        build_star,
        f"{UPLINK}switchport trunk native vlan 999 + dist-1: int te1/0/2; switchport trunk native vlan 999",
    ),
    "bundle on both ends": (
        build_star,
        f"{UPLINK}channel-group 1 mode passive + dist-1: int te1/0/2; channel-group 2 mode active",
    ),
    "unused VLAN leaves both ends": (
        build_star,
        f"{UPLINK}switchport trunk allowed vlan remove 50 + dist-1: int te1/0/2; switchport trunk allowed vlan remove 50",
    ),
    "DTP makes the trunk": (build_star, f"{UPLINK}switchport mode dynamic auto"),
    "snooping with trust": (
        build_star,
        f"{UPLINK}ip dhcp snooping trust; exit; ip dhcp snooping; ip dhcp snooping vlan 10; "
        "no ip dhcp snooping information option",
    ),
    "list ends with a permit": (
        build_star,
        "access-2: ip access-list extended X; deny tcp any any eq 23; permit ip any any; int gi1/0/1; ip access-group X in",
    ),
    "login falls back": (build_star, "access-2: aaa new-model; aaa authentication login default group tacacs+ local"),
    "routing with a default route": (build_star, "access-2: ip routing; ip route 0.0.0.0 0.0.0.0 192.0.2.254"),
    "new VLAN with its gateway": (
        build_star,
        "dist-1: int vlan50; ip address 198.18.0.1 255.255.255.0 + access-2: int gi1/0/1; switchport access vlan 50",
    ),
    "VLAN that only VTP knows": (build_redundant, "acc-2: int gi1/0/1; switchport access vlan 50"),
    "description": (build_redundant, "dist-1: int te1/0/1; description closet 1"),
    "root guard on the downlinks": (
        build_redundant,
        "dist-1: int range te1/0/1 - 2; spanning-tree guard root + dist-2: int range te1/0/1 - 2; spanning-tree guard root",
    ),
}


@pytest.mark.parametrize(("build", "ticket"), SOUND.values(), ids=SOUND)
def test_a_sound_change_has_no_consequence(build, ticket):
    assert build().judge(ticket) == []


RISKS = {
    "closet becomes the root": (build_star, "access-2: spanning-tree vlan 10 priority 0", "RootGained", ["access-2"]),
    "root gives way": (build_redundant, "dist-1: spanning-tree vlan 10 priority 16384", "RootGained", ["dist-2"]),
    "one uplink loses the desks": (
        build_redundant,
        "acc-1: int te1/1/1; switchport trunk allowed vlan remove 10",
        "RedundantPathLost",
        ["acc-1"],
    ),
    "one downlink is shut": (build_redundant, "dist-2: int te1/0/2; shutdown", "RedundantPathLost", ["acc-2"]),
    "one member is shut": (
        build_redundant,
        "dist-1: int te1/0/22; shutdown",
        "RedundantPathLost",
        ["dist-1", "dist-2"],
    ),
    "one gateway is shut": (
        build_redundant,
        "dist-2: int vlan10; shutdown",
        "RedundantGatewayLost",
        ["acc-1", "acc-2", "acc-3"],
    ),
    "one end gets a VLAN": (
        build_star,
        f"{UPLINK}switchport trunk allowed vlan add 30",
        "DevicesDisagree",
        ["access-2"],
    ),
    "one end gets an MTU": (build_star, f"{UPLINK}mtu 9000", "DevicesDisagree", ["access-2"]),
    "option 82": (
        build_star,
        f"{UPLINK}ip dhcp snooping trust; exit; ip dhcp snooping; ip dhcp snooping vlan 10",
        "DhcpLost",
        ["access-2"],
    ),
    "management gets a new address": (
        build_star,
        "access-2: int vlan99; ip address 192.0.2.50 255.255.255.0",
        "ManagementLost",
        ["access-2"],
    ),
    "spare port gets a dead VLAN": (
        build_star,
        "access-2: int gi1/0/9; switchport mode access; switchport access vlan 999",
        "VlanLeadsNowhere",
        ["access-2"],
    ),
}


@pytest.mark.parametrize(("build", "ticket", "effect", "devices"), RISKS.values(), ids=RISKS)
def test_a_weaker_network_is_a_risk(build, ticket, effect, devices):
    assert summarize(build().judge(ticket)) == {("risk", effect, device) for device in devices}


def test_root_guard_without_a_known_root_is_held_only_on_a_switch_that_does_not_route():
    (closet,) = build_star().judge(f"{UPLINK}spanning-tree guard root")
    (core,) = build_star().judge("dist-1: int te1/0/2; spanning-tree guard root")

    assert [(item.effect, item.needs_consent) for item in (closet, core)] == [
        ("LinkMayBlock", True),
        ("LinkMayBlock", False),
    ]


def test_under_mst_the_second_uplink_may_not_take_over():
    campus = build_redundant().edit("*: spanning-tree mode mst")
    pruned = campus.judge("acc-1: int te1/1/1; switchport trunk allowed vlan remove 10")
    assert summarize(pruned) == {("unknown", "MstPathLost", "acc-1")}
    assert summarize(campus.judge("acc-1: int te1/1/1; shutdown")) == {("risk", "RedundantPathLost", "acc-1")}


def test_a_channel_is_down_below_its_min_links():
    campus = build_redundant().edit("dist-1: int po1; port-channel min-links 2; int range te1/0/1 - 2; shutdown")
    found = campus.judge("dist-1: int te1/0/22; shutdown")
    assert name_outages(found) == set(name_acc("vlan-50").split())
    assert "TooFewMembers" in {cause.fault for cause in found[0].causes}


def test_root_guard_cuts_off_a_closet_that_claims_the_root():
    campus = build_star().edit(
        "dist-1: spanning-tree vlan 10 priority 4096; int range te1/0/1 - 3; spanning-tree guard root"
    )
    assert name_outages(campus.judge("access-2: spanning-tree vlan 10 priority 0")) == {"access-2:vlan-10"}


def test_what_was_broken_before_is_not_reported():
    campus = build_star().edit("dist-1: int te1/0/2; switchport trunk allowed vlan remove 10")
    assert campus.judge(f"{UPLINK}switchport trunk allowed vlan remove 10") == []
    assert campus.judge("dist-1: int te1/0/2; switchport trunk allowed vlan add 10") == []


def test_the_worker_s_address_must_stay():
    campus = build_star().sample("access-2", address="192.0.2.12")
    assert name_outages(campus.judge("access-2: int vlan99; ip address 192.0.2.50 255.255.255.0")) == {
        "access-2:management"
    }


def test_a_switch_that_is_managed_out_of_band_keeps_its_management():
    campus = build_star().edit("access-2: int gi0/0; vrf forwarding Mgmt-vrf; ip address 198.18.9.2 255.255.255.0")
    found = campus.sample("access-2", address="198.18.9.2").judge("dist-1: int te1/0/2; shutdown")
    assert name_outages(found) == {"access-2:vlan-10", "access-2:vlan-20"}


def test_a_vtp_server_deletes_a_vlan_in_its_domain():
    campus = build_redundant().edit("dist-2: vtp mode server")
    assert ("risk", "ForwardingStops", "acc-2") in summarize(campus.judge("dist-2: no vlan 50"))

    campus = campus.edit("dist-2: vtp domain CAMPUS + acc-2: vtp domain CAMPUS; vtp mode client")
    found = campus.judge("dist-2: no vlan 50")
    assert name_outages(found) == {"acc-2:vlan-50", "acc-3:vlan-50"}
    assert {(cause.fault, cause.device) for cause in found[0].causes} == {(Fault.VLAN_DELETED_BY_VTP, "dist-2")}


@pytest.mark.parametrize(
    "user",
    [
        "int gi1/0/1; authentication port-control auto",
        "int gi1/0/8; switchport mode trunk; spanning-tree portfast trunk",
    ],
)
def test_a_vlan_without_access_ports_may_be_in_use(user):
    campus = build_star().edit(f"dist-1: int vlan50; ip address 198.18.0.1 255.255.255.0 + access-2: {user}")
    (found,) = campus.judge("dist-1: int te1/0/2; switchport trunk allowed vlan remove 50")
    assert (found.level, str(found.effect), found.device, found.vlan) == (
        Level.RISK,
        "PossibleUsersCut",
        "access-2",
        50,
    )


def test_a_router_on_a_stick_is_the_gateway():
    campus = build_star().edit(
        "dist-1: int te1/0/9; switchport mode trunk + access-2: int gi1/0/5; switchport mode access; switchport access vlan 50 + "
        "router: int gi1.50; encapsulation dot1Q 50; ip address 198.18.0.1 255.255.255.0; exit; "
        "int gi1; description trunk; int gi2; ip address 198.18.1.1 255.255.255.0"
    )
    campus = campus.cable("dist-1", f"{TE}1/0/9", "router", f"{GI}1")
    assert name_outages(campus.judge("dist-1: int te1/0/9; switchport trunk allowed vlan 10")) == {"access-2:vlan-50"}
    assert name_outages(campus.judge("router: int gi1.50; shutdown")) == {
        "access-2:vlan-50",
        "router:subnet-198.18.1.0/24",
    }


def test_a_sound_commit_can_have_an_outage_between_its_waves():
    ticket = (
        "dist-1: int vlan50; ip address 198.18.0.1 255.255.255.0 + access-2: int gi1/0/1; switchport access vlan 50"
    )
    assert build_star().judge(ticket, waves=[["dist-1"], ["access-2"]]) == []
    assert build_star().judge(ticket, waves=[["dist-1", "access-2"]]) == []
    found = build_star().judge(ticket, waves=[["access-2"], ["dist-1"]])
    assert summarize(found) == {("risk", "VlanLeadsNowhere", "access-2")}
