"""The ways to lose a way out or an inner server that leave some traffic, a VLAN or a default route in place."""

import pytest

from tests.support.devices.consequences.campus import TE, Campus, name_outages
from tests.support.devices.consequences.routed import (
    apply_list,
    build_ospf,
    build_unrouted,
    build_with_firewall,
    give_desk,
    on_pair,
    route_port,
)

BASICS = "permit udp any any eq bootps; permit udp any any eq 1985; permit udp any any eq domain"
INNER = f"{BASICS}; deny ip any 192.0.2.0 0.0.0.63; permit tcp any host 198.20.0.9 eq 443"
PLACES = {
    "the gateways": lambda entries: on_pair(apply_list(entries)),
    "a desk's port": lambda entries: f"acc-1: {apply_list(entries, 'gi1/0/1')}",
    "the downlinks": lambda entries: on_pair(apply_list(entries, "te1/0/1")),
    "the port to the firewall": lambda entries: f"core: {apply_list(entries, 'te1/0/20', 'out')}",
}


def name_held(found):
    return {item.name for item in found if item.needs_consent}


@pytest.mark.parametrize("place", PLACES.values(), ids=PLACES)
def test_hosts_that_lose_the_web_to_the_implicit_deny_have_an_outage(place):
    assert "acc-1:way-out-10" in name_outages(build_with_firewall().judge(place(INNER)))


@pytest.mark.parametrize("last", ["permit ip any any", "deny ip any any"])
@pytest.mark.parametrize("place", PLACES.values(), ids=PLACES)
def test_either_last_entry_of_the_hint_holds_nothing(place, last):
    assert not name_held(build_with_firewall().judge(place(f"{INNER}; {last}")))


def test_hosts_that_had_no_web_lose_none():
    campus = build_with_firewall().edit(on_pair(apply_list(f"{BASICS}; deny ip any any")))

    assert not name_held(campus.judge(on_pair("ip access-list extended NEW; no 40")))
    assert not name_held(build_ospf().judge(on_pair(apply_list(INNER))))


@pytest.mark.parametrize(
    "entry",
    [
        "permit ip 198.51.100.0 255.255.255.0 any",
        "permit ip 198.51.0.0 255.255.0.0 any",
        "permit ip 198.0.0.0 255.0.0.0 any",
        "permit ip any 192.0.2.64 255.255.255.224",
    ],
)
def test_a_subnet_mask_as_a_wildcard_permits_no_host(entry):
    found = build_with_firewall().judge(on_pair(apply_list(f"permit udp any any eq bootps; {entry}")))

    assert name_outages(found) & {"acc-1:vlan-10", "acc-1:way-out-10"}


@pytest.mark.parametrize(
    ("entry", "names"),
    [
        ("deny ip 198.51.100.0 255.255.255.0 host 192.0.2.68", set()),
        (
            "deny udp any 10.9.8.68 255.255.255.254 eq domain; deny udp any 10.9.8.69 255.255.255.0",
            {"acc-1:dns-10", "acc-2:dns-10"},
        ),
    ],
)
def test_a_subnet_mask_as_a_wildcard_denies_the_addresses_with_those_last_bits(entry, names):
    assert name_held(build_with_firewall().judge(on_pair(apply_list(f"{entry}; permit ip any any")))) == names


def build_transit():
    """The firewall is in VLAN 900, which the trunk to a closet allows too."""
    trunk = "vlan 10,900; exit; int te1/0/1; switchport mode trunk; switchport trunk allowed vlan 10,900; exit"
    campus = Campus({}).edit(
        f"dist: ip routing; {trunk}; {give_desk('te1/0/4', 900)}; ip route 0.0.0.0 0.0.0.0 10.9.0.1; "
        "int vlan10; ip address 10.1.0.1 255.255.255.0; int vlan900; ip address 10.9.0.2 255.255.255.248"
        f" + acc: {trunk}; {give_desk('gi1/0/1', 10)}"
    )
    return campus.cable("dist", f"{TE}1/0/1", "acc", f"{TE}1/0/1").cable("dist", f"{TE}1/0/4", "router-1", "port1")


@pytest.mark.parametrize("line", ["shutdown", "switchport access vlan 10"])
def test_the_only_cable_of_the_firewall_is_the_way_out_although_its_vlan_stays_up(line):
    found = build_transit().judge(f"dist: int te1/0/4; {line}")

    (outage,) = (item for item in found if item.level == "outage")
    assert outage.name == "acc:way-out-10"
    assert f"{TE}1/0/4" in {cause.interface for cause in outage.causes}


def test_a_second_cable_keeps_the_way_out_and_a_port_without_a_neighbor_may():
    campus = build_transit().edit(f"acc: {give_desk('te1/0/4', 900)}")
    ticket = "dist: int te1/0/4; shutdown"

    assert not name_held(campus.cable("acc", f"{TE}1/0/4", "router-2", "port1").judge(ticket))
    assert "acc:way-out-10" in name_held(campus.judge(ticket)) - name_outages(campus.judge(ticket))


def test_the_default_route_of_a_lease_leads_to_no_inner_subnet():
    ospf = "ip routing; router ospf 1; network 10.0.0.0 0.255.255.255 area 0"
    campus = Campus({}).edit(
        f"dist: {ospf}; default-information originate; exit; vlan 10; exit; {give_desk('gi1/0/1', 10)}; "
        f"{route_port('te1/0/1', '10.0.0.1')}; int te1/0/4; no switchport; ip address dhcp; "
        "int vlan10; ip address 10.1.0.1 255.255.255.0; ip helper-address 172.16.0.9"
        f" + servers: {ospf}; network 172.16.0.0 0.0.0.255 area 0; passive-interface vlan31; exit; vlan 31; exit; "
        f"{give_desk('gi1/0/1', 31)}; {route_port('te1/0/1', '10.0.0.2')}; int vlan31; ip address 172.16.0.1 255.255.255.0"
    )
    campus = campus.cable("dist", f"{TE}1/0/1", "servers", f"{TE}1/0/1")

    assert "dist:dhcp-10" in name_outages(
        campus.judge("servers: router ospf 1; no network 172.16.0.0 0.0.0.255 area 0")
    )


@pytest.mark.parametrize(
    ("lines", "is_lost"),
    [
        ("", True),
        ("redistribute ospf 1 metric 1000 10 255 1 1500", False),
        ("redistribute ospf 1 route-map M; exit; route-map M permit 10; set metric 1000 10 255 1 1500", False),
        ("redistribute ospf 1 route-map M; exit; route-map M permit 10", True),
    ],
)
def test_eigrp_takes_routes_from_ospf_only_with_a_metric(lines, is_lost):
    metric = "default-metric 1000 10 255 1 1500"
    campus = build_unrouted().edit(
        "core: router ospf 1; network 192.0.2.64 0.0.0.31 area 0; "
        f"router eigrp 5; network 198.18.0.0; redistribute ospf 1; {metric} + "
        + on_pair("router eigrp 5; network 198.18.0.0; network 198.51.100.0; network 203.0.113.0")
    )

    assert ("acc-1:dhcp-10" in name_outages(campus.judge(f"core: router eigrp 5; no {metric}; {lines}"))) is is_lost


@pytest.mark.parametrize(("other", "is_lost"), [("", True), ("area 1 nssa", True), ("area 1 stub", False)])
def test_both_ends_need_the_same_type_of_area(other, is_lost):
    campus = build_ospf().edit(
        "core: int range te1/0/1 - 2; ip ospf 1 area 1 + "
        + on_pair("int te1/0/24; ip ospf 1 area 1; int range vlan10 , vlan20 , vlan99; ip ospf 1 area 1")
    )
    found = campus.judge(f"core: router ospf 1; area 1 stub + {on_pair(f'router ospf 1; {other}')}")

    assert ("acc-1:dhcp-10" in name_outages(found)) is is_lost


def build_routed_pair():
    """The default route of acc leads to an address of HSRP on a routed port. Their cable is not known."""
    mask = "255.255.255.248"
    return Campus({}).edit(
        f"core: ip routing; {route_port('te1/0/1', '10.0.0.2', mask)}; int te1/0/1; standby 1 ip 10.0.0.1; exit; "
        f"{route_port('te1/0/2', '10.9.0.2')}; ip route 0.0.0.0 0.0.0.0 10.9.0.1; ip route 10.1.0.0 255.255.255.0 10.0.0.4"
        f" + acc: ip routing; vlan 10; exit; {give_desk('gi1/0/1', 10)}; int vlan10; ip address 10.1.0.1 255.255.255.0; "
        f"exit; {route_port('te1/0/1', '10.0.0.4', mask)}; ip route 0.0.0.0 0.0.0.0 10.0.0.1"
    )


def test_a_neighbor_loses_its_next_hop_with_the_virtual_address_of_a_routed_port():
    (found,) = build_routed_pair().judge("core: int te1/0/1; no standby 1")

    assert (found.level, found.name, found.causes[0].device) == ("outage", "acc:way-out-10", "core")


def test_a_switch_that_loses_its_second_last_address_keeps_its_last_interface():
    found = build_routed_pair().judge("core: int te1/0/2; no ip address")

    assert "acc:way-out-10" in name_held(found)
    deleted = {cause.interface for item in found for cause in item.causes if cause.fault == "InterfaceDeleted"}
    assert deleted == {f"{TE}1/0/2"}
