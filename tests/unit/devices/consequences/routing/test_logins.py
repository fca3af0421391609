"""Who loses SSH to a switch by a list or a route on the way, and whose requests the AAA servers no longer know."""

import pytest

from tests.support.devices.consequences.campus import name_outages, summarize
from tests.support.devices.consequences.routed import apply_list, build_ospf, build_with_firewall, on_pair

ALL = {f"{name}:login" for name in ("core", "dist-1", "dist-2", "acc-1", "acc-2")}
NO_SSH = "deny tcp any any eq 22; permit ip any any"


def admit(*entries):
    lines = "; ".join(f"{20 + number} permit {entry}" for number, entry in enumerate(entries))
    return build_ospf().edit(f"*: ip access-list standard ADMINS; no 10; {lines}")


def test_a_list_on_the_gateway_of_the_only_admitted_subnet_locks_people_out_of_all_switches():
    assert name_outages(build_ospf().judge(f"core: {apply_list(NO_SSH, 'vlan64')}")) == ALL


@pytest.mark.parametrize("named", ["198.51.100.0 0.0.0.255", "host 198.51.100.9"])
def test_it_is_a_lockout_if_addresses_that_an_entry_names_lose_it_and_others_do_not(named):
    assert name_outages(admit("192.0.2.64 0.0.0.31", named).judge(on_pair(apply_list(NO_SSH)))) == ALL


def test_one_subnet_of_a_wide_entry_is_no_lockout_unless_it_was_the_last():
    campus = admit("192.0.0.0 7.255.255.255").edit("*: ip access-list standard ADMINS; 5 deny 192.0.2.0 0.0.0.63")
    campus = campus.edit("*: ip access-list standard ADMINS; 6 deny 198.18.0.0 0.0.0.255")
    desks = on_pair(apply_list(NO_SSH))

    assert not name_outages(campus.judge(desks))
    assert name_outages(campus.judge(f"{desks} + core: {apply_list(NO_SSH, 'vlan64')}")) == ALL


@pytest.mark.parametrize(
    "ticket",
    [
        on_pair(apply_list(NO_SSH)),
        f"core: {apply_list(f'permit tcp host 192.0.2.70 any eq 22; {NO_SSH}', 'vlan64')}",
        f"core: {apply_list(NO_SSH, 'vlan64', 'out')}",
    ],
)
def test_a_list_that_leaves_ssh_to_each_admitted_subnet_has_no_consequence(ticket):
    assert build_ospf().judge(ticket) == []


def test_an_admitted_subnet_beyond_the_way_out_is_followed():
    campus = build_with_firewall().edit("acc-1: ip access-list standard ADMINS; 20 permit 172.16.5.0 0.0.0.255")

    assert name_outages(campus.judge(f"core: {apply_list(NO_SSH, 'te1/0/20')}")) == {"acc-1:login"}


def test_a_new_source_address_towards_the_aaa_servers_needs_a_consent():
    campus = build_with_firewall().edit(
        "dist-1: int loopback0; ip address 198.18.0.201 255.255.255.255; exit; ip tacacs source-interface loopback0"
    )
    found = campus.judge("dist-1: int loopback0; ip address 198.18.0.202 255.255.255.255")

    assert {item.name for item in found if item.needs_consent} == {"dist-1:tacacs", "dist-1:setting-interface"}


def test_without_a_source_interface_the_address_is_that_of_the_way_to_the_servers():
    ticket = "core: int te1/0/1; ip address 198.18.0.101 255.255.255.252 + dist-1: int te1/0/24; ip address 198.18.0.102 255.255.255.252"

    assert ("unknown", "AaaLost", "dist-1") in summarize(build_with_firewall().judge(ticket))


@pytest.mark.parametrize(("interface", "names"), [("vlan99", {"dist-1:radius"}), ("te1/0/24", set())])
def test_a_source_interface_for_802_1x_is_held_if_it_changes_the_address(interface, names):
    campus = build_ospf().edit(
        "dist-1: aaa new-model; radius server ISE; address ipv4 192.0.2.72 auth-port 1812 acct-port 1813; exit; "
        "aaa authentication dot1x default group radius"
    )
    found = campus.judge(f"dist-1: ip radius source-interface {interface}")

    assert {item.name for item in found if item.needs_consent} == names
