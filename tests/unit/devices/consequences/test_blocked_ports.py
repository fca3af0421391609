"""Settings that stop hosts although their VLAN keeps its path: 802.1X, ARP inspection, port security, a pool, a default."""

import pytest

from tests.support.devices.consequences.campus import GI, build_star, name_outages
from tests.support.devices.consequences.routed import build_with_firewall

DESKS = "int range gi1/0/1 - 3"
PORTS = frozenset(f"{GI}1/0/{number}" for number in (1, 2, 3))
BOTH = {"access-1:vlan-10", "access-1:vlan-20"}
DOT1X = f"aaa new-model; dot1x system-auth-control; {DESKS}; authentication port-control auto; dot1x pae authenticator"
SERVER = "radius server ISE; address ipv4 192.0.2.20 auth-port 1812 acct-port 1813; exit"
INSPECTION = (
    "no ip dhcp snooping information option; ip dhcp snooping; ip dhcp snooping vlan 10; ip arp inspection vlan 10; "
    "int te1/1/1; ip dhcp snooping trust; ip arp inspection trust"
)


@pytest.mark.parametrize(
    ("ticket", "names"),
    [
        (DOT1X, BOTH),
        (f"{SERVER}; {DOT1X}", set()),
        (f"{DOT1X}; authentication open", set()),
        (f"{DOT1X}; authentication event server dead action authorize vlan 10", set()),
        (f"{DESKS}; switchport port-security", BOTH),
        (f"{DESKS}; switchport port-security maximum 3; switchport port-security", set()),
        (f"{DESKS}; no switchport voice vlan; switchport port-security", set()),
        ("default interface range gi1/0/1 - 3", {"access-1:vlan-1"}),
        (f"default interface range gi1/0/1 - 3; {DESKS}; shutdown", set()),
        (INSPECTION, set()),
    ],
)
def test_a_setting_of_the_desks_is_judged(ticket, names):
    assert name_outages(build_star().judge(f"access-1: {ticket}")) == names


@pytest.mark.parametrize("ticket", [DOT1X, f"{DESKS}; switchport port-security", "default interface range gi1/0/1 - 3"])
def test_ports_without_a_link_hold_nothing(ticket):
    found = build_star().sample("access-1", down=PORTS).judge(f"access-1: {ticket}")

    assert {item.level for item in found} == {"risk"}


def test_the_last_radius_server_goes():
    campus = build_star().edit(f"access-1: {SERVER}; {DOT1X}")

    assert name_outages(campus.judge("access-1: no radius server ISE")) == BOTH


def test_arp_inspection_stops_hosts_with_fixed_addresses_unless_their_ports_are_trusted():
    campus = build_star().edit("dist-1: int vlan10; no ip helper-address 192.0.2.67")

    assert name_outages(campus.judge(f"access-1: {INSPECTION}")) == {"access-1:vlan-10"}
    assert not name_outages(campus.judge(f"access-1: {INSPECTION}; {DESKS}; ip arp inspection trust"))


@pytest.mark.parametrize(("ranges", "is_lost"), [(["2 254"], True), (["1 99", "100 255"], True), (["1 200"], False)])
def test_a_pool_whose_addresses_are_all_excluded_serves_nobody(ranges, is_lost):
    lines = (f"ip dhcp excluded-address 198.51.100.{item.replace(' ', ' 198.51.100.')}" for item in ranges)

    assert ("acc-1:dhcp-10" in name_outages(build_with_firewall().judge(f"core: {'; '.join(lines)}"))) is is_lost


@pytest.mark.parametrize(
    ("sample", "level", "is_held"),
    [({"learned": {"Gi1/0/1": 1 << 10}}, "outage", True), ({}, "unknown", True), ({"down": PORTS}, "risk", False)],
)
def test_a_vlan_that_left_the_data_may_still_have_its_hosts(sample, level, is_held):
    campus = build_star().edit("access-1: no vlan 10").sample("access-1", **sample)
    (found,) = (item for item in campus.judge("dist-1: no int vlan10") if item.device == "access-1")

    assert (found.level, found.needs_consent) == (level, is_held)
