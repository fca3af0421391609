"""Each subnet with a gateway is compared, also where no port of its hosts is known."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.consequences.model import Effect
from gitops_ctl.devices.consequences.text import describe_effect
from tests.support.devices.consequences.campus import Campus
from tests.support.devices.consequences.office import (
    DESKS,
    PROVIDER,
    SERVERS,
    build_nat,
    build_static,
    name_held,
    unmanage,
)
from tests.support.devices.consequences.routed import apply_list, build_with_firewall, on_pair, route_port

NO_DEFAULT = f"no ip route 0.0.0.0 0.0.0.0 {PROVIDER}"
TRANSLATED = {"access:way-out-10", "access:way-out-20", "access:way-out-30"}


def filter_edge(entries):
    return apply_list(entries, "te1/0/4")


@pytest.mark.parametrize("has_cables", [True, False])
@pytest.mark.parametrize(
    ("ticket", "names"),
    [
        (NO_DEFAULT, {f"dist:way-out-{vlan}" for vlan in (10, 20, 30, 99)}),
        ("int vlan20; shutdown", {"dist:vlan-20"}),
        ("int vlan20; ip address 192.0.2.66 255.255.255.192", {"dist:vlan-20"}),
        ("no ip dhcp pool DESKS", {"dist:dhcp-10"}),
        (apply_list("deny udp any any eq domain; permit ip any any"), {"dist:dns-10"}),
        (apply_list("deny tcp any any eq 23; permit ip any any"), set()),
        ("int vlan40; ip address 198.18.0.1 255.255.255.0", set()),
    ],
)
def test_a_subnet_is_in_use_where_only_its_gateway_is_managed(ticket, names, has_cables):
    campus = unmanage(build_static(), "access")
    assert name_held((campus if has_cables else replace(campus, cables=())).judge(f"dist: {ticket}")) == names


def test_the_hosts_behind_a_routed_port_are_named_by_their_subnet():
    campus = Campus({}).edit(
        f"edge: int gi1; ip address 198.51.100.1 255.255.255.0; ip address 198.18.0.1 255.255.255.0 secondary; "
        f"int gi2; ip address 203.0.113.2 255.255.255.252; int lo0; ip address 192.0.2.1 255.255.255.0; exit; "
        f"ip route 0.0.0.0 0.0.0.0 {PROVIDER}"
    )
    assert name_held(campus.judge(f"edge: {NO_DEFAULT}")) == {
        "edge:way-out-198.51.100.0/24",
        "edge:way-out-198.18.0.0/24",
    }

    found = campus.judge("edge: int gi1; no ip address 198.18.0.1 255.255.255.0 secondary")
    assert name_held(found) == {"edge:subnet-198.18.0.0/24"}
    assert "198.18.0.0/24" in describe_effect(found[:1])


@pytest.mark.parametrize(
    ("lines", "sample", "is_held"),
    [
        ("description spare", {}, False),
        ("description spare", {"is_read": False}, True),
        ("ip helper-address 198.51.100.67", {}, True),
        ("int te1/0/9; switchport mode trunk", {"down": frozenset({"TenGigabitEthernet1/0/9"})}, True),
    ],
)
def test_a_subnet_is_empty_if_a_fresh_sample_shows_no_place_for_a_host(lines, sample, is_held):
    campus = build_static().edit(f"dist: vlan 40; int vlan40; ip address 198.18.0.1 255.255.255.0; {lines}")
    assert ("dist:vlan-40" in name_held(campus.sample("dist", **sample).judge("dist: no int vlan40"))) == is_held


def test_a_commit_that_moves_the_last_hosts_may_retire_their_subnet():
    ticket = "dist: no int vlan10 + access: int gi1/0/1; switchport access vlan 20"
    campus = build_static().edit("dist: int te1/0/2; switchport mode trunk; spanning-tree portfast trunk")
    assert not name_held(campus.judge(ticket))
    assert "dist:vlan-10" in name_held(campus.cable("dist", "TenGigabitEthernet1/0/2", "desk-1", "1").judge(ticket))


@pytest.mark.parametrize(
    ("entries", "is_held"),
    [
        (f"permit udp any any eq domain; deny ip any {SERVERS}; permit ip any any", False),
        ("permit udp any any eq domain; permit ip any 0.0.0.0 127.255.255.255; deny ip any any", False),
        (f"permit icmp any any; permit ip any {SERVERS}; permit ip any 0.0.0.0 127.255.255.255", True),
    ],
)
def test_a_list_that_forgets_another_subnet_is_held(entries, is_held):
    found = build_static().judge(f"dist: {apply_list(f'permit udp any any eq bootps; {entries}')}")
    assert name_held(found) == ({"access:subnets-10"} if is_held else set())


@pytest.mark.parametrize(
    ("entry", "is_held"), [("deny ip any 192.0.2.64 0.0.0.31", False), ("deny ip 203.0.113.0 0.0.0.255 any", True)]
)
def test_on_a_link_between_routers_only_a_deny_that_names_its_destination_is_a_decision(entry, is_held):
    lines = apply_list(f"permit udp any any eq bootps; {entry}; permit ip any any", "te1/0/24", "out")
    found = build_with_firewall().judge(on_pair(lines))
    assert any(item.needs_consent and item.vlan == 20 for item in found) == is_held


def test_a_subnet_that_keeps_its_way_out_can_lose_another_subnet():
    lab = "int vlan65; ip address 198.20.0.1 255.255.255.0; int gi1/0/5; switchport access vlan 65"
    campus = build_with_firewall().edit(f"core: {lab}")
    assert name_held(campus.judge(on_pair("ip route 198.20.0.0 255.255.255.0 Null0"))) == {"core:subnets-65"}


def test_the_default_route_does_not_replace_another_way_out():
    campus = build_static().edit(
        f"dist: {route_port('te1/0/5', '198.19.0.2')}; ip route 172.16.0.0 255.240.0.0 198.19.0.1"
    )
    assert name_held(campus.judge("dist: int te1/0/5; shutdown")) >= TRANSLATED

    second = f"dist: {route_port('te1/0/6', '198.19.0.6')}; ip route 172.16.0.0 255.240.0.0 198.19.0.5 200"
    assert not name_held(campus.edit(second).judge("dist: int te1/0/5; shutdown"))


NAT_ROWS = {
    "entry deleted": ("ip access-list standard INSIDE; no 10", {"access:way-out-10", "access:way-out-20"}),
    "entry narrowed": ("ip access-list standard INSIDE; no 20; 20 permit 198.51.100.0 0.0.0.31", {"access:way-out-30"}),
    "list deleted": ("no ip access-list standard INSIDE", TRANSLATED),
    "no outside": ("int te1/0/4; no ip nat outside", TRANSLATED),
    "no inside": ("int vlan20; no ip nat inside", {"access:way-out-20"}),
    "rule deleted": ("no ip nat inside source list INSIDE interface te1/0/4 overload", TRANSLATED),
    "entry widened": ("ip access-list standard INSIDE; no 10; 10 permit 192.0.2.0 0.0.0.255", set()),
    "entry added": (f"ip access-list standard INSIDE; 5 permit {DESKS}", set()),
    "list without established": (filter_edge("permit icmp any any echo-reply; deny ip any any log"), TRANSLATED),
    "list for the inner addresses": (filter_edge("permit ip any 192.0.2.0 0.0.0.255; deny ip any any"), TRANSLATED),
    "list with established": (filter_edge("permit tcp any host 203.0.113.2 established; deny ip any any"), set()),
    "list against spoofing": (filter_edge(f"deny ip {DESKS} any; permit ip any any"), set()),
}


@pytest.mark.parametrize(("ticket", "names"), NAT_ROWS.values(), ids=NAT_ROWS)
def test_hosts_need_their_translation_and_their_answers(ticket, names):
    held = name_held(build_nat().judge(f"dist: {ticket}"))
    assert held - {"dist:way-out-99"} == names


def test_a_last_deny_on_the_way_out_drops_the_answers_also_without_nat():
    found = build_static().judge(f"dist: {filter_edge('permit icmp any any; deny ip any any')}")
    assert name_held(found) >= TRANSLATED
    assert {item.effect for item in found if item.needs_consent} == {Effect.ROUTE_OUT_LOST}


@pytest.mark.parametrize(
    ("ticket", "is_held"),
    [
        ("int te1/0/4; no ip nat outside", True),
        (filter_edge("permit udp any any eq bootpc; deny ip any any"), True),
        (filter_edge("permit udp any any eq bootpc; permit tcp any any established"), False),
    ],
)
def test_a_link_with_a_leased_address_is_judged_too(ticket, is_held):
    campus = build_nat().edit(f"dist: {NO_DEFAULT}; int te1/0/4; ip address dhcp")
    assert (name_held(campus.judge(f"dist: {ticket}")) >= TRANSLATED) == is_held


def test_a_second_provider_needs_its_own_translation():
    second = (
        f"{route_port('te1/0/5', '198.19.0.2')}; ip route 0.0.0.0 0.0.0.0 198.19.0.1 200; int te1/0/5; ip nat outside"
    )
    campus = build_nat().edit(f"dist: {second}")
    assert name_held(campus.judge("dist: int te1/0/4; shutdown")) == TRANSLATED

    rule = "route-map B permit 10; match ip address INSIDE; match interface te1/0/5; exit; ip nat inside source route-map B interface te1/0/5 overload"
    assert not name_held(campus.edit(f"dist: {rule}").judge("dist: int te1/0/4; shutdown"))


def test_the_loss_of_an_empty_subnet_is_a_risk():
    campus = build_static().edit("dist: vlan 40; int vlan40; ip address 198.18.0.1 255.255.255.0")
    (found,) = (item for item in campus.judge(f"dist: {NO_DEFAULT}") if item.vlan == 40)
    assert (found.effect, found.needs_consent) == (Effect.SUBNET_CUT, False)


@pytest.mark.parametrize(
    ("entries", "is_held"), [("permit icmp any any; deny ip any any", True), ("permit tcp any any established", False)]
)
def test_a_router_without_hosts_must_pass_the_answers_for_those_behind_it(entries, is_held):
    campus = Campus({}).edit(
        "edge: int gi1; ip address 198.18.0.1 255.255.255.252; int gi2; ip address 203.0.113.2 255.255.255.252; exit; "
        f"ip route 0.0.0.0 0.0.0.0 {PROVIDER}; ip route 192.0.2.0 255.255.255.0 198.18.0.2"
    )
    assert name_held(campus.judge(f"edge: {apply_list(entries, 'gi2')}")) == ({"edge:port-Gi2"} if is_held else set())


def test_each_of_many_ways_out_is_compared():
    routes = "; ".join(f"ip route 172.30.{n}.0 255.255.255.0 198.19.0.1" for n in range(12))
    entries = "; ".join(f"permit ip any 172.30.{n}.0 0.0.0.255" for n in range(12))
    campus = build_static().edit(
        f"dist: {route_port('te1/0/5', '198.19.0.2')}; {routes}; {apply_list(entries, 'te1/0/5', 'out')}"
    )
    assert name_held(campus.judge("dist: ip access-list extended NEW; no 120")) >= TRANSLATED


def test_a_route_to_one_of_its_hosts_makes_no_transit_subnet():
    lan = f"{route_port('te1/0/5', '198.18.0.1', '255.255.255.0')}; ip route 172.30.0.0 255.255.0.0 198.18.0.254"
    assert "dist:way-out-198.18.0.0/24" in name_held(build_static().edit(f"dist: {lan}").judge(f"dist: {NO_DEFAULT}"))
