"""A command of which the data can hold only a part is neither imported nor written as if it were whole."""

import re

import pytest
from lxml import etree

from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.forecast import PlannedWrite
from gitops_ctl.devices.config.explain.partial_entries import forecast_partial_entries, judge_partial_entries
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.encoding.tree import parse_tree
from gitops_ctl.devices.yang.partial.losses import find_replacement_losses, guard_plan
from gitops_ctl.devices.yang.partial.modes import list_patterns
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership, decode_ownership, encode_ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration

XE = Profile("17.15")
XR = XrProfile()
MODES = XE.dialect.modes


def parse(xml):
    xml = re.sub(
        r" @([a-z0-9-]+)", r' xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-\1"', f"<native @native>{xml}</native>"
    )
    return parse_tree(etree.fromstring(xml), XE.schema)


def show_acl(entries):
    """`entries` has the protocol and further XML of each `deny`, by sequence number."""
    rules = "".join(
        f"<access-list-seq-rule><sequence>{number}</sequence><ace-rule><action>deny</action>"
        f"<protocol>{protocol}</protocol><any/><dst-any/>{more}</ace-rule></access-list-seq-rule>"
        for number, (protocol, more) in entries.items()
    )
    return parse(f"<ip><access-list><extended @acl><name>EDGE</name>{rules}</extended></access-list></ip>")


def declare_acl(entries, name="EDGE", **more):
    ends = {"action": "deny", "source": {"any": True}, "destination": {"any": True}}
    items = [{"sequence": number, "protocol": protocol, **ends, **more} for number, protocol in entries.items()]
    return {"access_lists": {"extended": [{"name": name, "entries": items}]}}


def show_ntp(more):
    return f"<ntp><server @ntp><server-list><ip-address>192.0.2.1</ip-address>{more}</server-list></server></ntp>"


def declare_ntp(*addresses, **more):
    return {"ntp": {"servers": [{"ip": address, **more} for address in addresses]}}


def plan(data, device, owned=None):
    return guard_plan(compute_plan(render_configuration(data, XE), device, owned or Ownership()), MODES)


def store(data, device, owned=None):
    result = plan(data, device, owned)
    assert not result.losses
    return decode_ownership(encode_ownership(result.ownership))


def list_lost(data, device, owned=None):
    return [loss.words for loss in plan(data, device, owned).losses]


WHOLE = {10: ("udp", ""), 30: ("icmp", "")}
ACL = show_acl(WHOLE | {20: ("tcp", "<dst-neq>443</dst-neq>")})
IMPORTED = declare_acl({10: "udp", 30: "icmp"})
HALF = declare_acl({10: "udp", 20: "tcp", 30: "icmp"})
"""What earlier versions imported."""


def test_an_entry_with_a_word_that_has_no_key_is_left_out_and_named():
    imported = import_resolvable(show_acl(WHOLE | {20: ("tcp", "<log-cookie>web</log-cookie>")}), XE)

    assert [item["sequence"] for item in imported.configuration["access_lists"]["extended"][0]["entries"]] == [10, 30]
    assert imported.unmapped == ("/ip/access-list/extended[name=EDGE]/access-list-seq-rule[sequence=20]",)


ROUTE = "<ip><route><ip-route-interface-forwarding-list><prefix>0.0.0.0</prefix><mask>0.0.0.0</mask>{}</ip-route-interface-forwarding-list></route></ip>"


@pytest.mark.parametrize(
    "xml",
    [
        show_ntp("<minpoll>4</minpoll>"),
        show_ntp("<version>99</version>"),
        "<username><name>auditor</name><privilege>15</privilege><view>READ</view></username>",
        ROUTE.format("<segment-routing><policy><srname>EAST</srname></policy></segment-routing>"),
        ROUTE.format("<fwd-list><fwd>192.0.2.1</fwd><metric>10</metric><track>10</track></fwd-list>"),
        ROUTE.format(
            "<fwd-list><fwd>GigabitEthernet1</fwd><interface-next-hop><ip-address>192.0.2.1</ip-address>"
            "<track>10</track></interface-next-hop></fwd-list>"
        ),
        "<aaa><authentication @aaa><login><name>default</name><a1><group>ISE</group></a1><a2><cache>ISE</cache></a2></login>"
        "</authentication></aaa>",
    ],
    ids=["option", "invalid value", "view", "no next hop", "same value", "next hop", "method"],
)
def test_no_part_of_a_command_is_imported_alone(xml):
    imported = import_resolvable(parse(xml), XE)

    assert imported.configuration == {}
    assert len(imported.unmapped) == 1


@pytest.mark.parametrize("more", ["<minpoll>6</minpoll>", "<burst>false</burst>", "<burst-opt/><burst>true</burst>"])
def test_a_default_is_no_word(more):
    assert import_resolvable(parse(show_ntp(more)), XE).configuration["ntp"]["servers"][0]["ip"] == "192.0.2.1"


@pytest.mark.parametrize(("second", "is_imported"), [("192.0.2.1", True), ("192.0.2.2", False)])
def test_a_second_node_is_no_word_if_it_has_the_same_value(second, is_imported):
    device = parse(
        "<ip><access-list><standard @acl><name>NOC</name><access-list-seq-rule><sequence>10</sequence><permit><std-ace>"
        f"<ipv4-address-prefix>192.0.2.1</ipv4-address-prefix><ipv4-prefix>{second}</ipv4-prefix>"
        "</std-ace></permit></access-list-seq-rule></standard></access-list></ip>"
    )

    assert bool(import_resolvable(device, XE).configuration) == is_imported


def test_a_port_is_imported_without_its_partial_command():
    device = parse(
        "<interface><Vlan><name>9</name><description>desks</description><standby/>"
        "<ospfv3 @ospfv3><bfd><disable/></bfd></ospfv3></Vlan></interface>"
    )

    (port,) = import_resolvable(device, XE).configuration["interfaces"]["vlans"]

    assert (port["description"], port.get("ospfv3")) == ("desks", None)


def test_a_router_does_not_import_the_opposite_of_a_command():
    xml = (
        '<config><router xmlns="http://cisco.com/ns/yang/Cisco-IOS-XR-um-router-bgp-cfg"><bgp><as>'
        "<as-number>65000</as-number><neighbors><neighbor><address>192.0.2.1</address>"
        "<shutdown><inheritance-disable/></shutdown></neighbor></neighbors></as></bgp></router></config>"
    )

    imported = import_resolvable(parse_tree(etree.fromstring(xml), XR.schema), XR)

    assert imported.unmapped == ("/router/bgp/as[as-number=65000]/neighbors/neighbor[address=192.0.2.1]",)


@pytest.mark.parametrize(
    ("more", "words"), [("<native/>", "native"), ("<second-dot1q>7</second-dot1q>", "second-dot1q 7")]
)
def test_a_command_that_is_a_plain_container_is_neither_imported_nor_created_in_part(more, words):
    device = parse(
        "<interface><GigabitEthernet><name>1.10</name>"
        f"<encapsulation><dot1Q><vlan-id>10</vlan-id>{more}</dot1Q></encapsulation></GigabitEthernet></interface>"
    )
    port = {"type": "GigabitEthernet", "id": "1.10"}
    half = {"interfaces": {"ethernets": [port | {"encapsulation_dot1q_vlan_id": 10}]}}
    owned = store(half, device)

    whole = port | {"encapsulation_dot1q_vlan_id": 10, "encapsulation_dot1q_native": True}
    (imported,) = import_resolvable(device, XE).configuration["interfaces"]["ethernets"]

    assert imported == (whole if words == "native" else port)
    assert list_lost(half, parse(""), owned) == [words]
    assert [loss.words for loss in find_replacement_losses(plan(half, parse("")), device, owned, MODES)] == [words]


@pytest.mark.parametrize(("more", "is_imported"), [("", True), ("<end-vlan-id>3999</end-vlan-id>", False)])
def test_a_router_does_not_import_a_range_of_vlans_as_its_first(more, is_imported):
    xml = (
        '<config><interfaces xmlns="http://cisco.com/ns/yang/Cisco-IOS-XR-um-interface-cfg"><interface>'
        "<interface-name>GigabitEthernet0/0/0/1.5</interface-name><sub-interface-type><l2transport/></sub-interface-type>"
        '<l2transport-encapsulation xmlns="http://cisco.com/ns/yang/Cisco-IOS-XR-um-l2-ethernet-cfg">'
        f"<dot1q><vlan-id>3000</vlan-id>{more}</dot1q></l2transport-encapsulation></interface></interfaces></config>"
    )

    imported = import_resolvable(parse_tree(etree.fromstring(xml), XR.schema), XR)

    assert ("3000" in str(imported.configuration)) == is_imported


def test_remarks_above_an_entry_do_not_keep_it_out_of_the_data_and_are_not_lost_in_a_move():
    device = parse(
        "<ip><access-list><extended @acl><name>EDGE</name><access-list-seq-rule><sequence>10</sequence>"
        "<remarks>guests</remarks><remarks>no DNS</remarks><ace-rule><action>deny</action><protocol>udp</protocol>"
        "<any/><dst-any/></ace-rule></access-list-seq-rule></extended></access-list></ip>"
    )

    imported = import_resolvable(device, XE)

    assert imported.configuration == declare_acl({10: "udp"})
    assert [path.rpartition("/")[2] for path in imported.unmapped] == ["remarks"]
    owned = store(imported.configuration, device)
    for moved in ({100: "udp"}, {10: "tcp", 20: "udp"}):
        assert list_lost(declare_acl(moved), device, owned) == ["remarks guests, remarks no DNS"]
    for kept_or_deleted in ({10: "udp", 20: "tcp"}, {20: "tcp"}):
        assert list_lost(declare_acl(kept_or_deleted), device, owned) == []


LOSING_EDITS = {
    "renumbered": declare_acl({100: "udp", 200: "tcp", 300: "icmp"}),
    "swapped": declare_acl({10: "tcp", 20: "udp", 30: "icmp"}),
    "copied": declare_acl({10: "udp", 20: "tcp", 25: "tcp", 30: "icmp"}),
    "edited": declare_acl({10: "udp", 20: "tcp", 30: "icmp"}, log=True),
    "moved and edited": declare_acl({10: "udp", 25: "tcp", 30: "icmp"}, log=True),
    "renamed": declare_acl({10: "udp", 20: "tcp", 30: "icmp"}, name="BORDER"),
}


def read_specs(*revisions):
    return [read_device_spec({"kind": "IOSXEConfig", "spec": {"source": {"inline": data}}}) for data in revisions]


def forecast(old, new, owned):
    specs = read_specs(old, new)
    return forecast_partial_entries(*specs, compare_specs(*specs).changes, encode_ownership(owned))


@pytest.mark.parametrize("edit", LOSING_EDITS)
def test_a_half_entry_is_not_written_and_the_preview_knows_it(edit):
    owned = store(HALF, ACL)

    losses = plan(LOSING_EDITS[edit], ACL, owned).losses

    assert {loss.words for loss in losses} == {"dst-neq 443"}
    assert tuple(forecast(HALF, LOSING_EDITS[edit], owned).losses) == losses


@pytest.mark.parametrize("edit", LOSING_EDITS)
def test_the_record_of_an_earlier_version_is_enough(edit):
    owned = compute_plan(render_configuration(HALF, XE), ACL, Ownership()).ownership

    assert set(list_lost(LOSING_EDITS[edit], ACL, owned)) == {"dst-neq 443"}


@pytest.mark.parametrize("edit", ["renumbered", "swapped", "edited"])
def test_the_first_write_is_guarded_too(edit):
    assert set(list_lost(LOSING_EDITS[edit], ACL)) == {"dst-neq 443"}


def test_the_preview_blocks_the_edit_and_not_the_commit_that_takes_it_back():
    status = {"ownership": encode_ownership(store(HALF, ACL))}

    def list_reasons(old, new):
        specs = read_specs(old, new)
        write = PlannedWrite(*specs, compare_specs(*specs), {"status": status}, {})
        return [obstacle.reason for obstacle in judge_partial_entries(write)[1]]

    assert list_reasons(HALF, LOSING_EDITS["renumbered"]) == ["EntryIncomplete"]
    status["plan"] = {"blockers": [{"reason": "EntryIncomplete"}]}
    assert list_reasons(LOSING_EDITS["renumbered"], HALF) == []


def test_other_edits_of_the_list_pass():
    assert list_lost(declare_acl({5: "udp", 20: "tcp", 30: "ip", 40: "gre"}), ACL, store(HALF, ACL)) == []


def test_a_repair_does_not_create_half_of_an_entry_that_the_device_lost():
    assert list_lost(HALF, show_acl(WHOLE), store(HALF, ACL)) == ["dst-neq 443"]


def test_a_deletion_names_the_words_and_its_revert_stops():
    owned = store(HALF, ACL)
    (note,) = forecast(HALF, IMPORTED, owned).notes
    assert "dst-neq 443" in note

    owned = store(IMPORTED, show_acl(WHOLE), store(IMPORTED, ACL, owned))

    assert list_lost(HALF, show_acl(WHOLE), owned) == ["dst-neq 443"]
    assert list_lost(declare_acl({10: "udp", 20: "gre", 30: "icmp"}), show_acl(WHOLE), owned) == []


@pytest.mark.parametrize("more", ["<dst-neq>443</dst-neq>", ""])
def test_the_write_goes_on_once_the_entry_was_entered_by_hand(more):
    device = show_acl(WHOLE | {20: ("tcp", "<dst-neq>443</dst-neq>"), 200: ("tcp", more)})

    assert list_lost(LOSING_EDITS["renumbered"], device, store(HALF, ACL)) == []


def test_an_entry_is_forgotten_once_a_person_has_removed_its_words():
    assert store(HALF, show_acl(WHOLE | {20: ("tcp", "")}), store(HALF, ACL)).partial == ()


def test_drift_in_an_entry_that_git_created_is_repaired():
    owned = store(declare_acl({20: "tcp"}), parse(""))

    result = plan(declare_acl({20: "tcp"}), show_acl({20: ("udp", "<dst-neq>53</dst-neq>")}), owned)

    assert (len(result.changes), result.losses) == (2, ())


@pytest.mark.parametrize(
    ("data", "passed"),
    [
        (declare_acl({100: "udp", 300: "icmp"}), ["20"]),
        (declare_acl({10: "udp", 20: "icmp"}), [""]),
        (declare_acl({10: "udp", 30: "icmp"}, name="BORDER"), [""]),
        (declare_acl({15: "udp", 300: "icmp", 310: "tcp"}), []),
        (declare_acl({100: "udp", 300: "icmp"}, log=True), ["20"]),
        (declare_acl({15: "udp", 300: "icmp"}, log=True), []),
    ],
    ids=["passes it", "overwrites it", "leaves it behind", "keeps the order", "edited past it", "edited in order"],
)
def test_an_entry_that_was_left_out_keeps_its_place(data, passed):
    owned = store(IMPORTED, ACL)

    losses = plan(data, ACL, owned).losses

    assert [loss.passed for loss in losses] == passed
    assert tuple(forecast(IMPORTED, data, owned).losses) == losses


def test_a_list_that_is_renamed_and_edited_stops_unless_the_old_one_was_deleted_first():
    renamed = declare_acl({10: "udp", 30: "icmp", 40: "gre"}, name="EDGE-2")
    owned = store(IMPORTED, ACL)

    assert list_lost(renamed, ACL, owned) == ["dst-neq 443"]
    assert [loss.words for loss in forecast(IMPORTED, renamed, owned).losses] == ["dst-neq 443"]
    assert list_lost(renamed, show_acl({20: ("tcp", "<dst-neq>443</dst-neq>")}), store({}, ACL, owned)) == []


def test_a_clause_of_a_route_map_does_not_move_without_its_condition():
    device = parse(
        "<route-map><name>OUT</name><route-map-without-order-seq @route-map><seq_no>10</seq_no>"
        "<operation>permit</operation><match><rpki><valid/></rpki></match></route-map-without-order-seq></route-map>"
    )
    data = {"route_maps": [{"name": "OUT", "entries": [{"seq": 10, "operation": "permit"}]}]}
    owned = store(data, device)

    data["route_maps"][0]["entries"][0]["seq"] = 5

    assert list_lost(data, device, owned) == ["rpki valid"]


def test_a_merge_keeps_the_words_and_a_command_that_left_the_data_stops_no_other():
    device = parse(show_ntp("<minpoll>4</minpoll>"))
    owned = store(declare_ntp("192.0.2.1"), device)

    assert list_lost(declare_ntp("192.0.2.1", "192.0.2.2", prefer=True), device, owned) == []
    assert list_lost(declare_ntp("192.0.2.2"), device, owned) == ["minpoll 4"]
    assert list_lost(declare_ntp("192.0.2.2"), device, store({}, device, owned)) == []


@pytest.mark.parametrize("name", ["shared-key", "ak-1"])
def test_a_word_that_may_be_a_secret_is_not_stored(name):
    device = parse(show_ntp(f"<{name}>hunter2</{name}>"))

    (entry,) = store(declare_ntp("192.0.2.1"), device).partial

    assert name in entry.words
    assert "hunter2" not in entry.words


@pytest.mark.parametrize("old", [ACL, None], ids=["history", "no history"])
@pytest.mark.parametrize(
    ("data", "spare", "lost"),
    [
        (HALF, parse(""), ["dst-neq 443"]),
        (LOSING_EDITS["renumbered"], parse(""), ["dst-neq 443"]),
        (HALF, show_acl({20: ("tcp", "<dst-neq>443</dst-neq>")}), []),
        (IMPORTED, parse(""), []),
    ],
    ids=["half", "moved", "entered by hand", "taken out of the data"],
)
def test_a_new_chassis_gets_no_half_entry(old, data, spare, lost):
    losses = find_replacement_losses(plan(data, spare), old, store(HALF, ACL), MODES)

    assert [loss.words for loss in losses] == lost


def list_places(node, seen):
    for child in node.children.values():
        yield from list_patterns(node, child)
        if child not in seen:
            seen.add(child)
            yield from list_places(child, seen)


@pytest.mark.parametrize("profile", [Profile(), XR], ids=["IOS-XE", "IOS-XR"])
def test_each_listed_mode_is_in_the_schema(profile):
    modes = profile.dialect.modes

    assert (modes.modes | modes.commands) - set(list_places(profile.schema, set())) == set()


def test_a_member_of_a_track_list_does_not_move_without_its_weight():
    def declare(member):
        return {"system": {"track_objects": [{"number": 1, "objects": [{"number": member}]}]}}

    device = parse(
        "<track><tracked-object-v2 @track><object-number>1</object-number>"
        "<object><number>10</number><weight>30</weight></object></tracked-object-v2></track>"
    )

    assert list_lost(declare(20), device, store(declare(10), device)) == ["weight 30"]
