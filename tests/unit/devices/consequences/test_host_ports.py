"""Who is on a port: hosts on trunks, learned VLANs, PortFast, routers that are not managed, and isolated VLANs."""

from dataclasses import replace
from functools import cache

import pytest

from gitops_ctl.devices.consequences.analysis import find_outages
from gitops_ctl.devices.consequences.cabling import Cable
from gitops_ctl.devices.consequences.model import Effect, Level
from gitops_ctl.devices.consequences.vlans import build_vlan_set, select_single
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from tests.support.devices.consequences.campus import GI, TE, build_star, name_outages, summarize

AP = "access-2: int gi1/0/41; "
PRUNE = "dist-1: int te1/0/2; switchport trunk allowed vlan remove 30"
WIFI = {"access-2:vlan-30"}
EDGE = "spanning-tree portfast trunk"
LOGIN = "switchport mode access; switchport access vlan 10; authentication port-control auto"


@cache
def build_wifi(lines):
    """The star with a routed VLAN 30 that no desk has. `lines` configure Gi1/0/41 of access-2."""
    return build_star().edit(
        "*: vlan 30; name wifi + dist-1: int vlan30; ip address 198.18.0.1 255.255.255.0; ip helper-address 192.0.2.67; "
        "int te1/0/2; switchport trunk allowed vlan add 30 + access-2: int te1/1/1; switchport trunk allowed vlan add 30 + "
        f"{AP}{lines}"
    )


def trunk(vlans, *more):
    return "; ".join(("switchport mode trunk", f"switchport trunk allowed vlan {vlans}", *more))


def learn(campus, port="Gi1/0/41", **fields):
    return campus.sample("access-2", learned={port: 1 << 30}, **fields)


def test_ios_lists_one_or_two_vlans_singly_and_three_as_a_range():
    assert select_single(build_vlan_set([1, 10, 11, 20, 21, 22, 4094])) == build_vlan_set([1, 10, 11, 4094])


@pytest.mark.parametrize(
    ("ticket", "effect"),
    [
        (PRUNE, Effect.GATEWAY_LOST),
        ("*: no vlan 30", Effect.FORWARDING_STOPS),
        ("dist-1: no int vlan30", Effect.GATEWAY_LOST),
        ("dist-1: int vlan30; no ip helper-address 192.0.2.67", Effect.DHCP_LOST),
        ("access-2: ip arp inspection vlan 30; int te1/1/1; ip arp inspection trust", Effect.FORWARDING_STOPS),
    ],
)
def test_a_vlan_that_a_hosts_trunk_lists_singly_counts_as_that_of_a_desk(ticket, effect):
    (found,) = build_wifi(trunk("30,31,70", EDGE)).judge(ticket)
    assert (found.level, found.effect, found.vlan, found.ports) == (Level.OUTAGE, effect, 30, (f"{GI}1/0/41",))


@pytest.mark.parametrize(("lines", "neighbor"), [(trunk(30), "ap-1"), (trunk(30, EDGE), "listed-without-a-role")])
def test_a_neighbor_or_portfast_tells_that_a_trunk_is_a_hosts(lines, neighbor):
    campus = build_wifi(lines).cable("access-2", f"{GI}1/0/41", neighbor, "eth0")
    assert name_outages(campus.judge(PRUNE)) == WIFI


@pytest.mark.parametrize(
    ("lines", "level"),
    [(trunk("29-31", EDGE), "risk"), (trunk("all", EDGE), "risk"), (trunk(30), "unknown"), (LOGIN, "risk")],
)
def test_where_the_data_cannot_tell_a_learned_address_makes_an_outage(lines, level):
    assert summarize(build_wifi(lines).judge(PRUNE)) == {(level, "PossibleUsersCut", "access-2")}
    assert name_outages(learn(build_wifi(lines)).judge(PRUNE)) == WIFI


def test_a_table_without_the_vlan_takes_no_host_away():
    campus = build_wifi(trunk("10,30", EDGE)).sample("access-2", learned={"Gi1/0/41": 1 << 10})
    assert name_outages(campus.judge(PRUNE)) == WIFI


def test_the_addresses_of_a_port_channel_count_for_its_members():
    campus = build_wifi(f"channel-group 7 mode active; int po7; {trunk('all', EDGE)}")
    (found,) = learn(campus, "Port-channel7").judge(PRUNE)
    assert (found.level, found.ports) == (Level.OUTAGE, (f"{GI}1/0/41",))


def test_a_port_without_settings_is_in_use_if_it_had_an_address():
    campus = build_wifi("description spare").edit(
        "dist-1: int vlan1; ip address 198.19.0.1 255.255.255.0; int te1/0/2; switchport trunk allowed vlan add 1 + "
        "access-2: int te1/1/1; switchport trunk allowed vlan add 1"
    )
    ticket = "dist-1: int vlan1; shutdown"
    assert name_outages(campus.judge(ticket)) == {"dist-1:vlan-1"}
    assert name_outages(campus.sample("access-2", learned={"Gi1/0/41": 1 << 1}).judge(ticket)) == {"access-2:vlan-1"}


@pytest.mark.parametrize(
    "own", ["switchport trunk allowed vlan remove 30", "shutdown", "switchport mode access; switchport access vlan 10"]
)
@pytest.mark.parametrize("others", ["", f" + {PRUNE}", " + *: no vlan 30"])
def test_taking_a_vlan_off_the_hosts_own_port_is_at_most_a_risk(own, others):
    assert not name_outages(learn(build_wifi(trunk("10,30", EDGE))).judge(f"{AP}{own}{others}"))


def test_a_vlan_that_an_8021x_port_leaves_is_not_taken_for_one_from_radius():
    campus = learn(build_wifi(f"{LOGIN}; switchport access vlan 30"))
    assert not name_outages(campus.judge(f"{AP}switchport access vlan 10 + {PRUNE}"))


def test_a_vlan_without_a_gateway_is_not_in_use_by_the_list_alone():
    assert not name_outages(build_wifi(trunk(50, EDGE)).judge("*: no vlan 50"))


@pytest.mark.parametrize("neighbor", ["desk-1", "router-1"])
def test_addresses_behind_a_switch_or_router_do_not_count(neighbor):
    campus = build_wifi(trunk(30, EDGE)).cable("access-2", f"{GI}1/0/41", neighbor, "1")
    assert not name_outages(learn(campus).judge(PRUNE))


def test_addresses_of_an_uplink_do_not_count_also_after_it_has_gone_down():
    assert not name_outages(learn(build_wifi("shutdown"), "Te1/1/1").judge(PRUNE))
    assert not name_outages(learn(build_wifi(trunk(30)), down={f"{GI}1/0/41"}).judge(PRUNE))


def test_a_silent_trunk_with_the_next_hop_on_it_leads_to_a_firewall():
    campus = build_wifi("shutdown").edit(f"dist-1: int te1/0/9; {trunk('30,99')}")
    ticket = "dist-1: no vlan 30"
    assert name_outages(campus.sample("dist-1", learned={"Te1/0/9": 1 << 30}).judge(ticket)) == {"dist-1:vlan-30"}
    found = campus.sample("dist-1", learned={"Te1/0/9": build_vlan_set((30, 99))}).judge(ticket)
    assert [item.ports for item in found if item.level is Level.OUTAGE] == [()]


@pytest.mark.parametrize(
    ("portfast", "neighbor", "outages"),
    [
        ("spanning-tree portfast", "phone-101", WIFI),
        ("exit; spanning-tree portfast default", "desk-1", WIFI),
        ("spanning-tree portfast", "router-1", set()),
        ("spanning-tree portfast disable; exit; spanning-tree portfast default", "desk-1", set()),
        ("description no PortFast", "phone-101", set()),
    ],
)
def test_an_access_port_with_portfast_is_a_hosts_unless_a_router_is_on_it(portfast, neighbor, outages):
    campus = build_wifi(f"switchport mode access; switchport access vlan 30; {portfast}")
    assert name_outages(campus.cable("access-2", f"{GI}1/0/41", neighbor, "1").judge(PRUNE)) == outages


@cache
def build_guests(first, second):
    """The guests of access-1 have no managed gateway. Two neighbors that are not managed are on trunks of dist-1."""
    campus = build_star().edit(
        f"dist-1: int range te1/0/8 - 9; {trunk(50)} + access-1: int gi1/0/4; switchport mode access; switchport access vlan 50"
    )
    return campus.cable("dist-1", f"{TE}1/0/8", first, "1").cable("dist-1", f"{TE}1/0/9", second, "1")


@pytest.mark.parametrize(
    ("first", "second", "is_held"),
    [
        ("router-1", "desk-1", True),
        ("router-1", "router-2", False),
        ("router-1", "unknown", False),
        ("unknown", "desk-1", False),
    ],
)
def test_a_plain_switch_is_no_way_out_for_a_vlan_that_reaches_a_router(first, second, is_held):
    campus = build_guests(first, second)
    found = campus.judge("dist-1: int te1/0/8; switchport trunk allowed vlan 60")
    assert name_outages(found) == ({"access-1:vlan-50"} if is_held else set())
    assert not name_outages(campus.judge("dist-1: int te1/0/9; shutdown"))


def test_a_plain_switch_is_the_way_out_of_a_vlan_that_reaches_no_router():
    campus = build_guests("router-1", "desk-1").edit("dist-1: int te1/0/8; switchport trunk allowed vlan 60")
    assert name_outages(campus.judge("dist-1: int te1/0/9; shutdown")) == {"access-1:vlan-50"}


@pytest.mark.parametrize("announces", [True, False])
@pytest.mark.parametrize(
    "lines", [trunk(50), "switchport mode access; switchport access vlan 50; spanning-tree portfast"]
)
def test_a_declared_gateway_is_a_router_whatever_it_announces(announces, lines):
    campus = build_guests("desk-2", "desk-1").edit(f"dist-1: int te1/0/8; {lines}")
    if not announces:
        campus = campus.uncable("dist-1", f"{TE}1/0/8")
    ticket = "dist-1: int te1/0/8; shutdown"
    assert not name_outages(campus.judge(ticket))

    campus = replace(campus, declared=(Cable("dist-1", "Te1/0/8", "external:firewall", "port1", is_gateway=True),))
    assert name_outages(campus.judge(ticket)) == {"access-1:vlan-50"}


MOVE = "access-2: int gi1/0/1; switchport access vlan 666"
NAMED = "access-2: vlan 666; name quarantine"
GATEWAY = "dist-1: vlan 666; int vlan666; ip address 198.18.0.1 255.255.255.0"


@pytest.mark.parametrize(
    ("given", "neighbor", "level"),
    [
        (NAMED, "", Level.RISK),
        ("dist-1: vlan 666; name quarantine", "", Level.RISK),
        (f"{NAMED} + dist-1: int te1/0/9; {trunk(666)}", "desk-1", Level.RISK),
        ("access-2: vlan 666", "", Level.OUTAGE),
        ("access-2: vlan 666; name VLAN0666", "", Level.OUTAGE),
        (f"{NAMED} + {GATEWAY}", "", Level.OUTAGE),
        (f"{NAMED} + {GATEWAY}; shutdown", "", Level.OUTAGE),
        (f"{NAMED} + dist-1: int te1/0/9; {trunk(666)}", "router-1", Level.OUTAGE),
        (f"{NAMED} + dist-1: int te1/0/9; {trunk(666)}", "firewall", Level.OUTAGE),
    ],
)
def test_a_move_to_a_named_vlan_that_has_no_gateway_anywhere_is_a_risk(given, neighbor, level):
    campus = build_star().edit(given)
    if neighbor:
        campus = campus.cable("dist-1", f"{TE}1/0/9", neighbor, "1")
    assert summarize(campus.judge(MOVE)) == {(level, Effect.VLAN_LEADS_NOWHERE, "access-2")}


def test_a_vlan_whose_gateway_is_in_git_but_not_written_yet_is_no_quarantine():
    campus = build_star().edit(NAMED)
    declared = campus.edit(f"{MOVE} + {GATEWAY}").switches
    found = find_outages(campus.switches, {"access-2": declared["access-2"]}, campus.cabling, declared)
    assert name_outages(found) == {"access-2:vlan-666"}


def test_a_spare_trunk_without_a_link_is_no_path():
    campus = build_star().edit(f"dist-1: int te1/0/9; {trunk('all')} + access-2: int te1/1/2; {trunk('all')}")
    ticket = "dist-1: int te1/0/2; switchport trunk allowed vlan remove 10"
    assert not name_outages(campus.judge(ticket))
    assert name_outages(campus.sample("access-2", down={f"{TE}1/1/2"}).judge(ticket)) == {"access-2:vlan-10"}


def test_the_macro_host_in_the_data_is_an_access_port_with_portfast():
    port = {"type": "GigabitEthernet", "id": "1/0/1", "switchport": {"mode": "trunk", "host": True}}
    ((_, settings),) = read_switch({"interfaces": {"ethernets": [port]}}).list_ports()
    assert (settings.mode, settings.is_edge) == ("access", True)


def test_a_deleted_vlan_is_a_doubt_for_the_hosts_behind_a_switch_that_is_not_managed():
    campus = build_wifi(trunk(30)).cable("access-2", f"{GI}1/0/41", "desk-1", "1")
    assert summarize(campus.judge("access-2: no vlan 30")) == {("unknown", "PossibleUsersCut", "access-2")}


@pytest.mark.parametrize("cut", [PRUNE, "dist-1: no int vlan30"])
def test_a_plain_switch_does_not_hide_a_move_to_a_vlan_that_loses_its_gateway(cut):
    campus = build_wifi(trunk(30)).cable("access-2", f"{GI}1/0/41", "desk-1", "1")
    assert name_outages(campus.judge(f"{cut} + access-2: int gi1/0/1; switchport access vlan 30")) >= WIFI


def test_a_move_to_a_vlan_that_has_only_a_router_left_is_named():
    campus = build_wifi("switchport access vlan 30").edit(f"dist-1: int te1/0/9; {trunk('all')}")
    campus = campus.cable("dist-1", f"{TE}1/0/9", "router-1", "1")
    found = campus.judge("dist-1: no int vlan30 + access-2: int gi1/0/1; switchport access vlan 30")
    assert ("unknown", "VlanLeadsNowhere", "access-2") in summarize(found)


def test_the_native_vlan_of_a_hosts_trunk_is_in_use_until_it_is_changed():
    campus = build_wifi(trunk("all", EDGE, "switchport trunk native vlan 30"))
    assert name_outages(campus.judge(PRUNE)) == WIFI
    assert not name_outages(campus.judge(f"{PRUNE} + {AP}switchport trunk native vlan 10"))


def test_a_silent_trunk_with_the_default_gateway_on_it_leads_to_a_firewall():
    campus = build_wifi(trunk("30,99")).sample("access-2", learned={"Gi1/0/41": build_vlan_set((30, 99))})
    assert not name_outages(campus.judge(PRUNE))


def test_a_switch_that_joins_a_vlan_does_not_stand_in_for_its_lost_gateway():
    joins = "dist-1: int te1/0/1; switchport trunk allowed vlan add 30 + access-1: int te1/1/1; switchport trunk allowed vlan add 30"
    campus = build_wifi(trunk(30, EDGE))
    assert campus.judge(joins) == []
    assert name_outages(campus.judge(f"{joins} + dist-1: int vlan30; shutdown")) == WIFI
