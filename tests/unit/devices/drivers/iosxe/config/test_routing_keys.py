"""Routes, EIGRP, ACLs, SPAN and lines: from a device into the data, to IOS commands, and past the guards."""

import re
from pathlib import Path

import pytest
import yaml
from lxml import etree

from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.commands import render_commands
from gitops_ctl.devices.drivers.iosxe.config.management import find_management_path, is_management_change
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, TABLES, Profile
from gitops_ctl.devices.drivers.iosxe.config.stages import OrderedStages
from gitops_ctl.devices.yang.data.tree import build_data_tree
from gitops_ctl.devices.yang.encoding.masking import format_masked
from gitops_ctl.devices.yang.encoding.tree import build_xml, parse_tree
from gitops_ctl.devices.yang.partial.losses import guard_plan
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration, validate_configuration

XE = Profile("17.18")
MANUAL = Path(__file__).parents[6] / "docs/reference/data-examples.md"


def parse(xml):
    namespace = r' xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-\1"'
    return parse_tree(etree.fromstring(re.sub(r" @([a-z-]+)", namespace, f"<native @native>{xml}</native>")), XE.schema)


def render(text):
    return render_configuration(yaml.safe_load(text), XE)


def build_running(text):
    return build_xml(render(text), redact=False)


def plan_edit(before, after):
    device = parse_tree(build_running(before), XE.schema)
    owned = compute_plan(render(before), device, Ownership()).ownership
    return compute_plan(render(after), device, owned)


def list_edits(edit):
    for child in edit.children:
        if child.children and not child.node.atomic:
            yield from list_edits(child)
        else:
            yield f"{child.operation} {child.node.format_step()}"


ROUTE = "<ip><route><ip-route-interface-forwarding-list><prefix>0.0.0.0</prefix><mask>0.0.0.0</mask>{}</ip-route-interface-forwarding-list></route></ip>"
VIA = ROUTE.format(
    "<fwd-list><fwd>Vlan9</fwd><interface-next-hop><ip-address>192.0.2.1</ip-address></interface-next-hop></fwd-list>"
)
EIGRP = "<router><router-eigrp @eigrp><eigrp>{}</eigrp></router-eigrp></router>"
DEVICES = {
    "route with an interface": (VIA, ["ip route 0.0.0.0 0.0.0.0 Vlan9 192.0.2.1"]),
    "route from DHCP": (ROUTE.format("<dhcp/><metric>5</metric>"), ["ip route 0.0.0.0 0.0.0.0 dhcp 5"]),
    "IPv6 routes": (
        "<ipv6><route><ipv6-route-list><prefix>::/0</prefix><ipv6-fwd-list><fwd>FD00::1</fwd></ipv6-fwd-list>"
        "<ipv6-fwd-list><fwd>Null0</fwd><distance>250</distance></ipv6-fwd-list></ipv6-route-list></route></ipv6>",
        ["ipv6 route ::/0 Null0 250", "ipv6 route ::/0 FD00::1"],
    ),
    "classic EIGRP": (
        EIGRP.format(
            "<classic-mode><autonomous-system>7</autonomous-system><network><address><ipv4-address>10.0.0.0</ipv4-address></address></network>"
            "<passive-interface><interface>Vlan9</interface></passive-interface><eigrp><stub><advertise><connected/><summary/></advertise></stub></eigrp></classic-mode>"
        ),
        ["router eigrp 7", " network 10.0.0.0", " passive-interface Vlan9", " eigrp stub connected summary"],
    ),
    "named EIGRP": (
        EIGRP.format(
            "<named-mode><name>LAN</name><address-family><ipv4><af-ipv4><unicast>unicast</unicast><autonomous-system>7</autonomous-system>"
            "<af-interface><interface>Vlan9</interface><hello-interval>1</hello-interval></af-interface><topology><topo-base>"
            "<topology-base>base</topology-base><redistribute><static/></redistribute></topo-base></topology></af-ipv4></ipv4></address-family></named-mode>"
        ),
        [
            "router eigrp LAN",
            " address-family ipv4 unicast autonomous-system 7",
            "  topology base",
            "   redistribute static",
            "  exit-af-topology",
            "  af-interface Vlan9",
            "   hello-interval 1",
            "  exit-af-interface",
            " exit-address-family",
        ],
    ),
    "ACL": (
        "<ip><access-list><extended @acl><name>A</name><access-list-seq-rule><sequence>10</sequence><remarks>web</remarks><ace-rule><action>deny</action><protocol>tcp</protocol>"
        "<any/><dst-any/><dst-neq>8443</dst-neq><ttl><lt>5</lt></ttl><time-range>NIGHT</time-range></ace-rule></access-list-seq-rule></extended></access-list></ip>",
        ["ip access-list extended A", " 10 remark web", " 10 deny tcp any any neq 8443 ttl lt 5 time-range NIGHT"],
    ),
    "IPv6 ACL": (
        "<ipv6><access-list><named-acl @acl><name>A</name><access-list-seq-rule><sequence>10</sequence><ace-rule><action>permit</action><protocol>icmp</protocol>"
        "<source-prefix>FE80::/10</source-prefix><destination-any/><named-msg-type>nd-ns</named-msg-type></ace-rule></access-list-seq-rule></named-acl></access-list></ipv6>",
        ["ipv6 access-list A", " sequence 10 permit icmp FE80::/10 any nd-ns"],
    ),
    "RSPAN": (
        "<monitor><session><id>1</id><source><interface><name>Gi1/0/1</name><direction>rx</direction></interface></source>"
        "<destination><remote><vlan>900</vlan></remote></destination></session></monitor>",
        ["monitor session 1 source interface Gi1/0/1 rx", "monitor session 1 destination remote vlan 900"],
    ),
    "single vty": (
        "<line><vty><first>0</first><login><local/></login></vty><vty><first>1</first><length>0</length></vty></line>",
        ["line vty 0", " login local", "line vty 1", " length 0"],
    ),
}


@pytest.mark.parametrize(("xml", "lines"), DEVICES.values(), ids=DEVICES)
def test_a_command_is_imported_whole_and_reads_as_ios(xml, lines):
    imported = import_resolvable(parse(xml), XE)
    trees = (build_data_tree(TABLES, data) for data in ({}, imported.configuration))

    assert imported.unmapped == ()
    assert sorted(render_commands(*trees, ())[0]) == sorted(lines)


def test_the_examples_of_the_manual_are_valid():
    sections = MANUAL.read_text().split("## Static routes\n")[1]
    examples = list(map(yaml.safe_load, re.findall(r"```yaml\n(.*?)```", sections, re.DOTALL)))

    assert len(examples) == 4
    for data in examples:
        assert [*validate_configuration(data, XE), *IOS_XE.check_data(data, XE, ())] == []


HOPS = "routing: {static_routes: [{prefix: 0.0.0.0, mask: 0.0.0.0, next_hops: [%s]}]}"
PORT = "interface_type: Vlan, interface_id: 9"


def test_a_removed_next_hop_leaves_no_route_through_its_interface():
    plan = plan_edit(HOPS % f"{{ip: 192.0.2.9}}, {{{PORT}, via: 192.0.2.1}}", HOPS % "{ip: 192.0.2.9}")

    assert list(list_edits(plan.edit)) == ["remove fwd-list[fwd=Vlan9]"]


def test_an_interface_beside_ip_still_has_no_effect():
    assert plan_edit(HOPS % "{ip: 192.0.2.1}", HOPS % f"{{{PORT}, ip: 192.0.2.1}}").changes == ()


def test_a_route_that_the_data_has_without_its_address_is_neither_changed_nor_created():
    half = render(HOPS % f"{{{PORT}}}")
    plan = guard_plan(compute_plan(half, parse(VIA), Ownership()), IOS_XE.modes)

    (loss,) = guard_plan(compute_plan(half, parse(""), plan.ownership), IOS_XE.modes).losses

    assert plan.changes == ()
    assert "192.0.2.1" in loss.words


def test_an_exception_from_the_passive_default_of_named_eigrp_is_written_and_removed():
    process = (
        "routing: {eigrp_processes: [{name: A, autonomous_system: 1,"
        " af_interfaces: [{name: default, passive_interface: true}, {name: Vlan9, %s}]}]}"
    )
    active = process % "passive_interface: false"

    assert list(list_edits(plan_edit(process % "", active).edit)) == ["merge passive-interface"]
    assert list(list_edits(plan_edit(active, process % "").edit)) == ["remove passive-interface"]


SPAN = "monitor_sessions: [{session_id: 1, %s}]"
SOURCE = "source_interface: [{name: GigabitEthernet1/0/2}]"
DESTINATION = "destination_interface: [{name: Gi1/0/2}]"
LOCAL = "line: {vtys: [{number_from: 0, number_to: 4, login_local: true}]}\n"
PLAIN = "line: {vtys: [{number_from: 0, number_to: 4}]}\n"
USER = "aaa: {usernames: [{name: admin}]}\n"
ACL = "access_lists: {ipv6: [{name: A, entries: [{sequence: %d, action: deny, protocol: udp, source: {any: true}, destination: {object_group: HOSTS}}]}]}\n"
FILTERED = "line: {vtys: [{number_from: 0, ipv6_access_classes: [{access_list: A, direction: in}]}]}\n"


@pytest.mark.parametrize(
    ("before", "after", "first"),
    [
        (SPAN % SOURCE, SPAN % DESTINATION, "remove interface[name=GigabitEthernet1/0/2]"),
        (PLAIN, LOCAL + USER, "merge username[name=admin]"),
        (LOCAL + USER, PLAIN, "remove local"),
    ],
)
def test_dependent_commands_are_sent_in_turn(before, after, first):
    stages = OrderedStages(plan_edit(before, after).edit)

    assert (list(list_edits(stages.build())), stages.is_last) == ([first], False)


def test_a_list_is_never_sent_without_an_entry_that_the_device_has_refused():
    stages = OrderedStages(plan_edit(PLAIN, ACL % 20 + FILTERED).edit)

    assert not stages.postpone(["sequence 20 deny udp any object-group HOSTS"])


@pytest.mark.parametrize(
    ("before", "after", "waits"),
    [(PLAIN, LOCAL, True), (PLAIN + USER, LOCAL + USER, False), (LOCAL + USER, PLAIN + USER, True)],
    ids=["no user", "a user", "removed"],
)
def test_login_local_needs_a_consent_where_it_can_lock_people_out(before, after, waits):
    (change,) = plan_edit(before, after).changes

    assert find_management_path(build_running(before), "192.0.2.2").has_login(change) == waits


def test_the_management_path_follows_an_ipv6_acl():
    path = find_management_path(build_running(ACL % 10 + FILTERED), "192.0.2.2")

    assert "HOSTS" in path.references
    assert is_management_change("/ipv6/access-list/named-acl[name=A]", path)
    assert not is_management_change("/ipv6/access-list/named-acl[name=B]", path)


def test_span_into_the_management_vlan_or_onto_its_port_can_cut_access():
    running = build_running(
        "interfaces: {vlans: [{id: 9, ipv4: {address: 192.0.2.2, address_mask: 255.255.255.0}}],"
        " ethernets: [{type: GigabitEthernet, id: 1/0/2}]}"
    )
    path = find_management_path(running, "192.0.2.2")

    assert any(map(path.is_cut_by, plan_edit("{}", SPAN % "destination_remote_vlan: 9").changes))
    assert not any(map(path.is_cut_by, plan_edit("{}", SPAN % "destination_remote_vlan: 900").changes))
    assert path.is_cut_by_cli("monitor sess 1 dest int gi1/0/1 - 3")
    assert not path.is_cut_by_cli("monitor session 1 source interface gi1/0/2")


@pytest.mark.parametrize(
    ("text", "pointer"),
    [
        (SPAN % f"{SOURCE}, {DESTINATION}", "/monitor_sessions/0/destination_interface/0/name"),
        (SPAN % f"{SOURCE}, source_vlans: [{{id: 1}}]", "/monitor_sessions/0/source_vlans"),
        ("vlan: {vlans: [{id: 9}]}\n" + SPAN % "source_remote_vlan: 9", "/monitor_sessions/0/source_remote_vlan"),
        (LOCAL, "/line/vtys/0/login_local"),
        (LOCAL + "aaa: {new_model: true, usernames: [{name: a}]}", "/line/vtys/0/login_local"),
        (FILTERED, "/line/vtys/0/ipv6_access_classes/0/access_list"),
        ("routing: {eigrp_processes: [{autonomous_system: 1}, {name: A, autonomous_system: 1}]}", "/routing/eigrp_processes/0"),
        ("routing: {ipv6_static_routes: [{prefix: '::/0', next_hops: [{ip: 'fe80::1'}]}]}", "/routing/ipv6_static_routes/0/next_hops/0/ip"),
        ("nat: {inside_source_route_maps: [{pools: [{name: A}]}]}", "/nat/inside_source_route_maps/0/pools/0/name"),
    ],
)  # fmt: skip
def test_check_names_the_mistake(text, pointer):
    assert [item.pointer for item in IOS_XE.check_data(yaml.safe_load(text), XE, ())] == [pointer]


@pytest.mark.parametrize(
    ("before", "after", "named"),
    [
        ("{}", SPAN % DESTINATION, "Gi1/0/2"),
        ("{}", "routing: {eigrp_processes: [{autonomous_system: 7, passive_interface_default: true}]}", "EIGRP 7"),
        (ACL % 10 + FILTERED, FILTERED, "ipv6_access_classes"),
    ],
)
def test_the_preview_names_the_effect_once(before, after, named):
    edited = yaml.safe_load(after)

    (note,) = IOS_XE.describe_effects(yaml.safe_load(before), edited)

    assert named in note
    assert list(IOS_XE.describe_effects(edited, edited)) == []


def test_the_passwords_of_routing_protocols_reach_neither_the_history_nor_an_import():
    running = build_running(
        "routing: {isis_processes: [{area_tag: A, domain_password: hunter1}], bgp: {as_number: 1, peer_groups: [{name: A, password: hunter2}]},"
        " eigrp_processes: [{name: A, autonomous_system: 1, af_interfaces: [{name: default, authentication_hmac_sha_256: hunter3}]}]}"
    )

    assert etree.tostring(running).count(b"hunter") == 3
    assert b"hunter" not in format_masked(running, XE.schema, render("{}").mask)
    assert "hunter" not in str(import_resolvable(parse_tree(running, XE.schema), XE).configuration)
