"""Mistakes and sound changes of routes and lists, in which every VLAN still reaches its gateway."""

import pytest

from gitops_ctl.devices.consequences.analysis import find_outages
from gitops_ctl.devices.consequences.model import Level
from tests.support.devices.consequences.campus import name_outages, summarize
from tests.support.devices.consequences.routed import DESK_SUBNET, apply_list, build_office, build_ospf, on_pair

DHCP = "permit udp any any eq bootps"
DESKS = {"acc-1:vlan-10", "acc-2:vlan-10"}
DESK_LEASES = {"acc-1:dhcp-10", "acc-2:dhcp-10"}
ALL_LEASES = DESK_LEASES | {"acc-1:dhcp-20", "acc-2:dhcp-20"}
SPLIT = ALL_LEASES | {"core:vlan-64"} | {f"{name}:login" for name in ("acc-1", "acc-2", "dist-1", "dist-2")}

OUTAGES = {
    "the last permit is forgotten": (on_pair(apply_list(f"{DHCP}; deny tcp any any eq 23")), DESKS, "ListDenies"),
    "the wrong direction": (
        on_pair(apply_list(f"{DHCP}; permit ip {DESK_SUBNET} any", direction="out")),
        DESKS,
        "ListDenies",
    ),
    "the list of another VLAN": (on_pair("int vlan10; ip access-group PHONES in"), DESKS, "ListDenies"),
    "DHCP is forgotten": (on_pair(apply_list(f"permit ip {DESK_SUBNET} any")), DESK_LEASES, "ListDenies"),
    "a broad deny above the permit": (
        on_pair("ip access-list extended PHONES; 35 deny ip 203.0.113.0 0.0.0.255 any"),
        {"acc-1:vlan-20", "acc-2:vlan-20"},
        "ListDenies",
    ),
    "the list of an uplink forgets OSPF": (
        on_pair(apply_list("permit tcp any any; permit udp any any; permit icmp any any", "te1/0/24")),
        SPLIT,
        "ListDenies",
    ),
    "the uplinks are passive": (on_pair("router ospf 1; passive-interface te1/0/24"), SPLIT, "NeighborRefused"),
    "the area differs": ("core: int range te1/0/1 - 2; ip ospf 1 area 1", SPLIT, "NeighborRefused"),
    "the timers differ": ("core: int range te1/0/1 - 2; ip ospf hello-interval 2", SPLIT, "NeighborRefused"),
    "a null route is too wide": ("core: ip route 198.51.100.0 255.255.255.128 Null0", DESK_LEASES, "RouteDiscards"),
    "the servers are routed away": (on_pair("ip route 192.0.2.64 255.255.255.240 Null0"), ALL_LEASES, "RouteDiscards"),
    "both routed links are shut": ("core: int range te1/0/1 - 2; shutdown", SPLIT | {"core:management"}, "ShutDown"),
}
SOUND = {
    "telnet is blocked": (build_ospf, on_pair(apply_list("deny tcp any any eq 23; permit ip any any"))),
    "a summary to Null0": (build_ospf, "core: ip route 198.51.0.0 255.255.0.0 Null0"),
    "a second network of administrators": (
        build_ospf,
        "*: ip access-list standard ADMINS; 20 permit 198.18.9.0 0.0.0.255",
    ),
    "a further route": (build_office, "core: ip route 198.51.100.0 255.255.255.0 10.0.255.1"),
}
IN_THE_OFFICE = {
    "the VLAN of the firewall is shut": (
        "core: int vlan900; shutdown",
        {"core:way-out-20", "core:way-out-60", "acc-4:way-out-210"},
    ),
    "the routed closet loses OSPF": ("acc-4: no router ospf 1", {"acc-4:vlan-210", "acc-4:dhcp-210"}),
    "a list lacks the subnet": (
        f"core: {apply_list('permit ip 10.0.200.0 0.0.0.255 any', 'vlan20')}",
        {"core:vlan-20", "core:dhcp-20"},
    ),
}


@pytest.mark.parametrize(("ticket", "names", "reason"), OUTAGES.values(), ids=OUTAGES)
def test_a_mistake_is_an_outage_for_the_plan_and_the_guard(ticket, names, reason):
    campus = build_ospf()
    found = campus.judge(ticket)
    outages = [item for item in found if item.level is Level.OUTAGE]

    assert name_outages(found) == names
    assert {item.causes[0].fault for item in outages} == {reason}
    edited = {part.partition(":")[0] for part in ticket.split(" + ")}
    assert {cause.device for item in outages for cause in item.causes} == edited
    assert find_outages(campus.switches, campus.edit(ticket).switches, campus.cabling) == outages


@pytest.mark.parametrize(("build", "ticket"), SOUND.values(), ids=SOUND)
def test_a_sound_change_has_no_consequence(build, ticket):
    assert build().judge(ticket) == []


def test_a_gateway_without_a_route_is_a_risk_for_its_hosts():
    found = build_ospf().judge("core: int te1/0/2; shutdown")

    assert name_outages(found) == {"dist-2:login"}
    assert {("risk", "DhcpLost", "acc-1"), ("risk", "DhcpLost", "acc-2")} <= summarize(found)


def test_logins_of_the_wrong_network_are_a_risk():
    found = build_ospf().judge(
        "*: ip access-list standard OTHERS; 10 permit 198.18.9.0 0.0.0.255; line vty 0 4; access-class OTHERS in"
    )

    assert {(item.level, item.effect, item.detail) for item in found} == {("risk", "LoginsNarrowed", "192.0.2.64/27")}


@pytest.mark.parametrize(("ticket", "names"), IN_THE_OFFICE.values(), ids=IN_THE_OFFICE)
def test_the_way_on_from_the_gateway_is_cut(ticket, names):
    assert name_outages(build_office().judge(ticket)) == names


def test_the_only_default_route_is_unknown_while_the_firewall_may_announce_one():
    ticket = "core: no ip route 0.0.0.0 0.0.0.0 10.0.255.1"
    passive = build_office().edit("core: router ospf 1; passive-interface vlan900")

    assert summarize(build_office().judge(ticket)) == {("unknown", "RouteOutLost", name) for name in ("core", "acc-4")}
    assert name_outages(passive.judge(ticket)) == {"core:way-out-20", "core:way-out-60", "acc-4:way-out-210"}
