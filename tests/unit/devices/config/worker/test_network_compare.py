"""From the replies of a switch and the difference of two revisions to what counts as lost."""

from copy import deepcopy

import pytest
from lxml import etree

from gitops_ctl.api.cisco.network_checks import Expectation
from gitops_ctl.api.names import MAX_SETTLE_S
from gitops_ctl.devices.access.operational.compare import (
    LINK_SETTLE_S,
    NetworkComparison,
    compute_settle_s,
    find_unmet,
)
from gitops_ctl.devices.access.operational.health import ChangeImpact, HealthEntry
from gitops_ctl.devices.access.operational.intent import NetworkState
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.operational.health import parse_health
from gitops_ctl.devices.drivers.iosxe.operational.intent import parse_intent
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.lab.simulators.iosxe.models import build_operational_data
from gitops_ctl.lab.simulators.iosxe.state import new_device
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE
from tests.support.devices.config.engine import render_configuration
from tests.support.devices.config.network import (
    PEER,
    SECOND_UPLINK,
    UPLINK,
    an_interface,
    build_bgp,
    build_routed_state,
)
from tests.support.devices.config.worker import build_vlans


def read(edit=lambda _state: None, **options):
    state = deepcopy(build_routed_state(**options))
    edit(state)
    reading = parse_health(tuple(build_operational_data(new_device("FOC-1") | state)))
    assert reading.gaps == ()
    return reading.value


def assess(old, new):
    """Plan `new` for a switch on which `old` was written."""
    profile, first = Profile("17.18"), render_configuration(old, release="17.18")
    observed = CONFIG_DRIVER.parse(build_xml(first), first.mask, profile)
    owned = settle_ownership(compute_plan(first, CONFIG_DRIVER.parse(None, first.mask, profile), Ownership()), observed)
    changes = compute_plan(render_configuration(new, release="17.18", mask=first.mask), observed, owned).changes
    assert changes
    return CONFIG_DRIVER.assess_impact(changes)


def read_intent(data):
    return parse_intent((build_xml(render_configuration({"system": {"hostname": "a"}} | data, release="17.18")),))


def list_losses(before, after, change=None):
    """`change` is the data before and after."""
    old, new = (read_intent(data) for data in change or UNRELATED)
    impact = assess(*change) if change else ChangeImpact()
    return NetworkComparison(NetworkState(before, old), NetworkState(after, new), impact).list_losses()


def port(number="1/1/1", kind="TenGigabitEthernet", **settings):
    return {"interfaces": {"ethernets": [{"type": kind, "id": number, **settings}]}}


def ospf(**settings):
    return {"routing": {"ospf_processes": [{"id": 1, **settings}]}}


def bgp_families(**families):
    return {"routing": {"bgp": {**build_bgp()["routing"]["bgp"], "address_family": families}}}


def set_ports(*names, to):
    return lambda state: [item.update(oper=to) for item in state["interfaces"] if item["name"] in names]


UNRELATED = {}, {"system": {"ip_routing": True}}
IN_OSPF = {"ospf": {"process_ids": [{"id": 1, "areas": [0]}]}}
NETWORK = {"networks": [{"ip": "10.0.0.1", "wildcard": "0.0.0.0", "area": 0}]}
GUESTS = {"vrfs": [{"vrf": "guests", "neighbors": [{"ip": PEER, "remote_as": 65002}]}]}
OSPF_ON_UPLINK = f"OSPF 10.255.0.2 on {UPLINK}"
IN_GROUP = f"<neighbor><id>{PEER}</id><peer-group><peer-group-name>LEAVES</peer-group-name></peer-group></neighbor>"
GROUP_FAMILY = """<address-family><no-vrf><ipv4><af-name>unicast</af-name><ipv4-unicast>
    <peer-group><neighbor><id>LEAVES</id><activate/></neighbor></peer-group></ipv4-unicast></ipv4></no-vrf></address-family>"""
FROM_TEMPLATE = f"""<neighbor><id>{PEER}</id><inherit><peer-session>leaf</peer-session></inherit></neighbor><template>
    <peer-session><name>leaf</name><inherit><peer-session>base</peer-session></inherit></peer-session>
    <peer-session><name>base</name>{{}}</peer-session></template>"""


def a_group(more=""):
    return f"<peer-group><neighbor><id>LEAVES</id><remote-as>65002</remote-as>{more}</neighbor></peer-group>"


def passive_except(*numbers):
    listed = [{"interface_type": "TenGigabitEthernet", "interface_id": number} for number in numbers]
    return ospf(passive_interface_default=True, **({"non_passive_interfaces": listed} if listed else {}))


def test_every_protocol_is_read_with_full_interface_names():
    up = {entry.label for entry in read() if entry.is_up and not entry.is_edge and entry.type != "Interface"}
    assert up == {
        f"BGP {PEER}",
        "BGP 2001:db8::2",
        f"BGP {PEER} in VRF guests",
        OSPF_ON_UPLINK,
        f"ISIS 0000.0000.000a on {UPLINK}",
        f"BFD {PEER} on {UPLINK}",
        "BFD 10.9.0.1",
        f"LACP Port-channel1 on {SECOND_UPLINK}",
        f"CDP core-1 on {UPLINK}",
        f"LLDP core-2 on {SECOND_UPLINK}",
        "Route 0.0.0.0/0",
        "Route 10.1.0.0/16",
        "Route 10.2.0.0/16 in VRF guests",
    }


@pytest.mark.parametrize(
    ("cdp", "lldp", "is_edge"),
    [
        ("", {"roles": (), "port": "MGI10"}, False),
        ("", {"roles": (), "port": "0200.0000.0001"}, True),
        ("Router Trans-Bridge ", None, True),
        ("Trans-Bridge Source-Route-Bridge IGMP ", {"roles": ("bridge",)}, True),
        ("Trans-Bridge Switch ", {"roles": ("bridge",)}, False),
    ],
)
def test_access_points_are_hosts_and_a_switch_without_capabilities_is_not(cdp, lldp, is_edge):
    neighbor = {"id": "box", "interface": "GigabitEthernet1/0/2"}
    state = {"cdp": [neighbor | {"capability": cdp}] if cdp else [], "lldp": [neighbor | lldp] if lldp else []}
    on_port = [entry for entry in read(lambda old: old.update(state)) if entry.interface == neighbor["interface"]]
    assert {(entry.is_edge, entry.local_address) for entry in on_port} == {(is_edge, "")}


def test_multihop_bfd_sessions_with_one_neighbor_are_told_apart_by_their_source():
    def read_sessions(*states):
        sessions = [{"ip": "10.9.0.1", "src-ip": f"10.0.0.{n}", "state": state} for n, state in enumerate(states, 1)]
        return read(lambda state: state.update(bfd=sessions))

    assert len(list_losses(read_sessions("up", "up"), read_sessions("down", "up"))) == 1
    assert list_losses(read_sessions("up", "down"), read_sessions("up", "down")) == []


@pytest.mark.parametrize(("partner", "is_up"), [("00:00:5e:00:53:01", True), ("00:00:00:00:00:00", False)])
def test_a_release_without_the_state_of_a_member_shows_it_by_its_partner(partner, is_up):
    entries = read(lambda state: state["lacp"][0].update(partner=partner), has_lacp_state=False)
    assert [entry.is_up for entry in entries if entry.type == "LACP"] == [is_up]


def test_a_reply_without_interfaces_or_without_a_state_is_incomplete():
    trees = build_operational_data(new_device("FOC-1") | build_routed_state())
    assert not parse_health(tuple(trees[1:])).is_complete
    leaf = next(leaf for tree in trees for leaf in tree.iter("{*}session-state"))
    leaf.getparent().remove(leaf)
    assert not parse_health(tuple(trees)).is_complete


@pytest.mark.ci
@pytest.mark.parametrize(
    ("old", "new", "ended"),
    [
        (build_bgp(), build_bgp(65009), set()),
        (build_bgp(), {"routing": {"bgp": {"as_number": 65001}}}, {f"BGP {PEER}"}),
        (build_bgp(), build_bgp(shutdown=True), {f"BGP {PEER}"}),
        (build_bgp(shutdown=True), build_bgp(), set()),
        (build_bgp(), {}, {f"BGP {PEER}", "BGP 2001:db8::2", f"BGP {PEER} in VRF guests"}),
        (bgp_families(ipv4_unicast={"neighbors": [{"ip": PEER}]}), build_bgp(), {f"BGP {PEER}"}),
        (bgp_families(ipv6_unicast={"neighbors": [{"ip": PEER}]}), build_bgp(), set()),
        (bgp_families(ipv4_unicast=GUESTS), build_bgp(), {f"BGP {PEER} in VRF guests"}),
        (build_bgp(fall_over_bfd=True), build_bgp(), {f"BFD {PEER} on {UPLINK}"}),
        (ospf(), {}, {OSPF_ON_UPLINK}),
        (ospf(), ospf(shutdown=True), {OSPF_ON_UPLINK}),
        (ospf(**NETWORK), ospf(), {OSPF_ON_UPLINK}),
        (ospf(networks=[{"ip": "10.7.0.0", "wildcard": "0.0.0.255", "area": 0}]), ospf(), set()),
        (
            ospf(),
            ospf(passive_interfaces=[{"interface_type": "TenGigabitEthernet", "interface_id": "1/1/1"}]),
            {OSPF_ON_UPLINK},
        ),
        (ospf(), passive_except("1/1/2"), {OSPF_ON_UPLINK}),
        (passive_except("1/1/1"), passive_except(), {OSPF_ON_UPLINK}),
        (ospf(), passive_except("1/1/1"), set()),
        (ospf(), passive_except(), set()),
        (port(**IN_OSPF), port(), {OSPF_ON_UPLINK}),
        (port(**IN_OSPF), port(ospf={"process_ids": [{"id": 1, "areas": [1]}]}), set()),
        (port(**IN_OSPF), port(**IN_OSPF, shutdown=True), {f"Interface {UPLINK}"}),
        (port(isis={"area_tag": "core"}), port(), {f"ISIS 0000.0000.000a on {UPLINK}"}),
        (
            port("1/1/2", port_channel_id=1, port_channel_mode="active"),
            port("1/1/2"),
            {f"LACP Port-channel1 on {SECOND_UPLINK}"},
        ),
        (
            {"interfaces": {"port_channels": [{"id": 1}]}},
            {},
            {"Interface Port-channel1"},
        ),
        (port(), port(cdp=False), {f"CDP core-1 on {UPLINK}"}),
        (build_vlans(10, 20), build_vlans(20), {"Interface Vlan10"}),
    ],
)
def test_a_change_ends_only_what_it_names(old, new, ended):
    before, after = read_intent(old), read_intent(new)
    assert {entry.label for entry in read() if entry.is_up and after.ends(entry, before)} == ended


@pytest.mark.parametrize(
    ("old", "new", "is_ended"),
    [
        (IN_GROUP + a_group(), IN_GROUP + a_group("<shutdown/>"), True),
        (IN_GROUP + a_group(), IN_GROUP + a_group().replace("65002", "65009"), False),
        (IN_GROUP + a_group() + GROUP_FAMILY, IN_GROUP + a_group(), True),
        (FROM_TEMPLATE.format(""), FROM_TEMPLATE.format("<shutdown/>"), True),
        (
            FROM_TEMPLATE.format(""),
            FROM_TEMPLATE.format("").replace(">base</peer-session>", ">leaf</peer-session>"),
            False,
        ),
    ],
)
def test_a_neighbor_ends_with_its_peer_group_or_its_template(old, new, is_ended):
    native = f'<native xmlns="{NATIVE}"><router><bgp><id>65001</id>{{}}</bgp></router></native>'
    before, after = (parse_intent((etree.fromstring(native.format(text)),)) for text in (old, new))
    assert [entry.label for entry in read() if after.ends(entry, before)] == [f"BGP {PEER}"] * is_ended


OSPFV3 = (
    "<interface><Vlan><name>9</name><ospfv3><process-id><id>1</id><ipv4><area>0</area></ipv4>"
    "<ipv6><area>0</area></ipv6></process-id><priority>1</priority></ospfv3></Vlan></interface>"
    "<router><ospfv3><id>1</id><address-family><ipv6><unicast/></ipv6></address-family></ospfv3></router>"
)


@pytest.mark.parametrize(
    ("old", "new", "is_ended"),
    [
        ("<ipv6><area>0</area></ipv6>", "", True),
        ("<priority>1</priority>", "<shutdown/>", True),
        ("<address-family>", "<shutdown>true</shutdown><address-family>", True),
        ("<unicast/>", "<unicast><passive-interface><interface>Vlan9</interface></passive-interface></unicast>", True),
        ("<unicast/>", "", True),
        (OSPFV3[OSPFV3.index("<router>") :], "", True),
        ("<ipv4><area>0</area></ipv4>", "", False),
        ("<ipv6><area>0", "<ipv6><area>1", False),
        ("<process-id><id>1", "<process-id><id>2", False),
        ("<priority>1</priority>", "<hello-interval>3</hello-interval>", False),
    ],
)
def test_ospfv3_is_ended_on_purpose_but_not_by_a_wrong_value(old, new, is_ended):
    texts = (f'<native xmlns="{NATIVE}">{text}</native>' for text in (OSPFV3, OSPFV3.replace(old, new)))
    before, after = (parse_intent((etree.fromstring(text),)) for text in texts)
    entry = HealthEntry("OSPF", PEER, "full", is_up=True, interface="Vlan9", family="v3 ospfv3-address-family-ipv6")
    assert after.ends(entry, before) == is_ended


def test_a_reply_without_the_configuration_ends_nothing():
    assert not any(parse_intent(()).ends(entry, read_intent(build_bgp())) for entry in read())


@pytest.mark.parametrize(
    ("old", "new", "settle_s"),
    [
        ({}, build_vlans(10), 0),
        (build_vlans(10), build_vlans(10, name="staff"), 0),
        (port(description="old"), port(description="new"), 0),
        (build_vlans(10), {}, 185),
        (*UNRELATED, 185),
        (port(), port(ospf={"hello_interval": 60}), 245),
        (port(), port(ospf={"dead_interval": 4000}), MAX_SETTLE_S),
    ],
)
def test_the_wait_outlasts_the_longest_timer_before_and_after_the_change(old, new, settle_s):
    assert compute_settle_s(read(), assess(old, new)) == settle_s


def test_lacp_is_waited_for_only_if_its_port_changes():
    switched = [entry for entry in read() if entry.type in ("Interface", "LACP")]
    assert compute_settle_s(switched, assess(*UNRELATED)) == LINK_SETTLE_S
    assert compute_settle_s(switched, assess(port("1/1/2"), port("1/1/2", mtu=9000))) == 95


def list_lost(edit, change=UNRELATED):
    return {text.partition(": ")[0] for text in list_losses(read(), read(edit), change)}


def test_a_lost_session_is_described_by_both_states():
    after = read(lambda state: state["bgp"][0].update(state="idle", received=0))
    assert list_losses(read(), after) == [f"BGP {PEER}: Established, now Idle"]


@pytest.mark.parametrize(
    ("edit", "lost"),
    [
        (lambda state: state["bgp"].pop(), set()),
        (lambda state: state["bgp"][0].update(received=1), set()),
        (lambda state: state["bgp"][0].update(received=0), {f"BGP {PEER}"}),
        (lambda state: state["bgp"][0].update(sent=0), {f"BGP {PEER}"}),
        (lambda state: state["ospf"][0].update(state="two-way"), set()),
        (lambda state: state["ospf"][0].update(state="exchange-start"), {OSPF_ON_UPLINK}),
        (lambda state: state["lacp"][0].update(state="susp"), {f"LACP Port-channel1 on {SECOND_UPLINK}"}),
        (lambda state: state["lldp"][0].update(id="core-2.example.net"), set()),
        (lambda state: (state["cdp"].pop(), state["lldp"].pop()), set()),
        (set_ports("Vlan10", to="down"), {"Interface Vlan10"}),
        (set_ports(SECOND_UPLINK, to="down"), {f"Interface {SECOND_UPLINK}"}),
        (set_ports("GigabitEthernet1/0/1", "GigabitEthernet1/0/2", to="down"), set()),
    ],
)
def test_what_was_up_must_stay_up_but_hosts_may_leave(edit, lost):
    assert list_lost(edit) == lost


def test_host_ports_count_if_most_of_them_go_down_or_most_of_those_that_the_change_sets():
    desks = [f"GigabitEthernet1/0/{number}" for number in (1, 2, 3)]
    assert len(list_lost(set_ports(*desks, to="down"))) == 3
    change = port("1/0/2", "GigabitEthernet"), port("1/0/2", "GigabitEthernet", speed=10)
    assert list_lost(set_ports(desks[1], to="down"), change) == {f"Interface {desks[1]}"}


@pytest.mark.parametrize(
    ("down", "lost"),
    [
        (["GigabitEthernet1/0/2", "Vlan30"], set()),
        (["GigabitEthernet1/0/1", "Vlan10", "Vlan30"], set()),
        (["GigabitEthernet1/0/2", "Vlan10", "Vlan30"], {"Interface Vlan10", "Interface Vlan30"}),
    ],
)
def test_a_host_whose_vlan_is_not_configured_takes_one_vlan_interface_along_and_a_phone_two(down, lost):
    def add_vlan(state):
        state["interfaces"].append(an_interface("Vlan30"))

    after = read(lambda state: (add_vlan(state), set_ports(*down, to="down")(state)))
    assert {text.partition(": ")[0] for text in list_losses(read(add_vlan), after)} == lost


@pytest.mark.parametrize(
    ("removed", "is_lost"),
    [
        ({"networks": [{"network": "10.1.0.0"}]}, True),
        ({"networks": [{"network": "10.1.0.0"}, {"network": "10.2.0.0"}]}, False),
        ({"redistribute": {"static": True}}, False),
    ],
)
def test_two_sent_prefixes_may_go_only_if_the_change_withdraws_as_many(removed, is_lost):
    before, after = (read(lambda state, sent=sent: state["bgp"][0].update(sent=sent)) for sent in (2, 0))
    assert len(list_losses(before, after, (bgp_families(ipv4_unicast=removed), build_bgp()))) == is_lost


def test_a_shut_uplink_may_lose_its_link_but_not_its_routing_neighbors():
    def shut(state):
        set_ports(UPLINK, to="shut")(state)
        state.update(cdp=[], ospf=[])

    assert list_lost(shut, (port(), port(shutdown=True))) == {OSPF_ON_UPLINK}


def test_a_removed_peer_takes_its_bfd_session_and_the_prefixes_that_it_sent_along():
    def remove(state):
        del state["bgp"][0], state["bfd"][0]
        state["bgp"][0].update(sent=0)

    assert list_lost(remove, (build_bgp(), {"routing": {"bgp": {"as_number": 65001}}})) == set()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("expected", "state"),
    [
        ({"type": "BGP", "name": "2001:db8:0::2", "minPrefixes": 12}, ""),
        ({"type": "BGP", "name": PEER, "minPrefixes": 13}, "up with 12"),
        ({"type": "BGP", "name": PEER, "vrf": "staff"}, "missing"),
        ({"type": "BGP", "name": "10.0.0.9"}, "Idle"),
        ({"type": "OSPF", "name": PEER}, ""),
        ({"type": "OSPF", "name": "Te1/1/1"}, ""),
        ({"type": "CDP", "name": "CORE-1"}, ""),
        ({"type": "Interface", "name": "Gi1/0/9"}, "missing"),
        ({"type": "Route", "name": "10.2.0.0/16", "vrf": "guests"}, ""),
        ({"type": "Route", "name": "10.2.0.0/16"}, "missing"),
    ],
)
def test_an_expectation_is_met_by_any_spelling_of_its_name(expected, state):
    assert find_unmet(Expectation.model_validate(expected), read()) == state
