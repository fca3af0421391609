"""A need that was never certain is held if less speaks for it after a change, also behind the preferred gateway."""

from functools import cache

import pytest

from tests.support.devices.consequences.campus import TE, summarize
from tests.support.devices.consequences.routed import DESK_SUBNET, apply_list, build_with_firewall, on_pair, route_port

DEFAULT = "ip route 0.0.0.0 0.0.0.0 198.19.0.1"
ANSWERS = "permit udp any any eq bootps; permit udp any any eq 1985; permit tcp any any established; permit icmp any any echo-reply"
SUMMARY = "core: router ospf 1; area 1 range 10.8.0.0 255.255.0.0"
TUNNEL = "core: int tunnel1; ip address 10.9.9.1 255.255.255.252"
BGP = f"core: no {DEFAULT}; router bgp 65000; neighbor 198.19.0.1 remote-as 65001"
LEARNED = f"core: no {DEFAULT}; int te1/0/20; ip ospf 1 area 0"
PREFERRED = "dist-1: int vlan10; standby 10 priority 110"
NO_UPLINK = "int te1/0/24; shutdown"


@cache
def build(*tickets):
    return build_with_firewall().edit(" + ".join(tickets))


def select_held(found):
    return {item.name.removeprefix("acc-1:"): item for item in found if item.needs_consent and item.device == "acc-1"}


HELD = {
    "a summary, and no default route is originated": (
        (SUMMARY, TUNNEL),
        "core: router ospf 1; no default-information originate",
    ),
    "a summary, and the desks are routed to the firewall": (
        (SUMMARY,),
        "core: ip route 198.51.100.0 255.255.255.0 198.19.0.1",
    ),
    "a tunnel, and the web's replies meet the implicit deny": (
        (TUNNEL,),
        f"core: {apply_list('permit ip 198.20.0.0 0.0.0.255 any', 'te1/0/20')}",
    ),
    "BGP, and no default route is originated": ((BGP,), "core: router ospf 1; no default-information originate"),
    "the firewall's session gets another timer": ((LEARNED,), "core: int te1/0/20; ip ospf hello-interval 3"),
    "it becomes passive": ((LEARNED,), "core: router ospf 1; passive-interface te1/0/20"),
    "its port is shut": ((LEARNED,), "core: int te1/0/20; shutdown"),
    "a list forgets OSPF": ((LEARNED,), f"core: {apply_list('permit tcp any any; permit udp any any', 'te1/0/20')}"),
    "the desks are not announced to it": ((LEARNED,), on_pair(f"router ospf 1; no network {DESK_SUBNET} area 0")),
    "the preferred gateway loses its uplink": ((PREFERRED,), f"dist-1: {NO_UPLINK}"),
    "a gateway without an uplink becomes the preferred one": ((f"dist-1: {NO_UPLINK}",), PREFERRED),
}
FREE = {
    "a summary, and a spare uplink": ((SUMMARY,), "acc-1: int te1/1/2; shutdown"),
    "a summary, and a new route to the firewall": ((SUMMARY,), "core: ip route 172.16.0.0 255.255.0.0 198.19.0.1"),
    "a static default beside the firewall's": ((LEARNED,), f"core: {DEFAULT}"),
    "a list admits OSPF": ((LEARNED,), f"core: {apply_list('deny tcp any any eq 23; permit ip any any', 'te1/0/20')}"),
    "the other gateway loses its uplink": ((PREFERRED,), f"dist-2: {NO_UPLINK}"),
    "the preferred gateway steps back first": (
        (PREFERRED,),
        f"dist-1: {NO_UPLINK}; int vlan10; standby 10 priority 90",
    ),
    "it tracks its uplink": (
        (f"{PREFERRED}; standby 10 track 1 decrement 20; track 1 interface te1/0/24 line-protocol",),
        f"dist-1: {NO_UPLINK}",
    ),
}


@pytest.mark.parametrize(("setup", "ticket"), HELD.values(), ids=HELD)
def test_a_way_out_with_less_evidence_is_held(setup, ticket):
    found = select_held(build(*setup).judge(ticket))

    assert found.keys() & {"way-out-10", "vlan-10"}
    assert all(item.causes for item in found.values())


@pytest.mark.parametrize(("setup", "ticket"), FREE.values(), ids=FREE)
def test_a_need_that_keeps_its_evidence_is_free(setup, ticket):
    assert not select_held(build(*setup).judge(ticket))


def test_one_of_two_sessions_with_unmanaged_routers_is_a_doubt():
    second = f"core: {route_port('te1/0/19', '198.19.0.6')}; int te1/0/19; ip ospf 1 area 0"
    campus = build(LEARNED, second).cable("core", f"{TE}1/0/19", "router-2", "port1")

    found = campus.judge("core: int te1/0/20; ip ospf hello-interval 3")

    assert summarize(found) == {("unknown", "NeighborLost", "core")}


def test_a_route_map_for_the_default_route_doubts_only_the_way_out():
    ticket = "core: route-map M permit 10; router ospf 1; default-information originate route-map M"

    assert select_held(build_with_firewall().judge(ticket)).keys() == {"way-out-10", "way-out-20"}


def test_the_other_gateway_still_relays_dhcp():
    assert select_held(build(PREFERRED).judge(f"dist-1: {NO_UPLINK}")).keys() == {"way-out-10", "dns-10"}


def test_a_further_dhcp_server_beyond_a_doubtful_route_gets_no_line():
    assert build(LEARNED).judge(on_pair("int vlan10; ip helper-address 198.20.0.9")) == []


def test_dhcp_that_newly_depends_on_a_condition_is_held():
    ticket = on_pair(apply_list("deny udp any any eq bootps dscp ef; permit ip any any"))

    assert select_held(build_with_firewall().judge(ticket))["dhcp-10"].level == "unknown"


def test_a_permit_for_icmp_replies_is_no_way_out():
    ticket = f"core: {apply_list(f'{ANSWERS}; deny ip any any', 'te1/0/20', 'out')}"

    assert select_held(build_with_firewall().judge(ticket))["way-out-10"].level == "outage"


@pytest.mark.parametrize(("entry", "names"), [(f"; permit ip {DESK_SUBNET} any", {"vlan-20"}), ("", set())])
def test_hosts_that_can_only_answer_are_held_if_the_list_is_for_another_subnet(entry, names):
    ticket = on_pair(apply_list(f"{ANSWERS}{entry}; deny ip any any", "vlan20"))

    assert select_held(build_with_firewall().judge(ticket)).keys() == names
