"""Validation, rendering and import through the mapping tables."""

import gc

import jsonschema_rs
import pytest
from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.tables.catalog import build_json_schema, list_leaves, list_unsupported
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration
from gitops_ctl.devices.yang.tables.syntax import TableError
from tests.support.devices.config.engine import import_configuration, render_configuration, validate_configuration
from tests.support.devices.config.plans import ODD_VLANS, acl, community, expect, port, trunk, user, vlans, web

PORT = "/interfaces/ethernets/0"
ERRORS = {
    "unknown family": ({"vlans": []}, "/vlans"),
    "unknown key": (vlans({"id": 10, "nmae": "a"}), "/vlan/vlans/0/nmae"),
    "misspelt list key": (vlans({"idd": 10}), "/vlan/vlans/0/idd"),
    "missing list key": (vlans({"name": "a"}), "/vlan/vlans/0"),
    "range": (vlans({"id": 5000, "name": "a"}), "/vlan/vlans/0/id"),
    "duplicate": (vlans(10, {"id": "10", "name": "a"}), "/vlan/vlans/1"),
    "mapping for list": ({"vlan": {"vlans": {"id": 10}}}, "/vlan/vlans"),
    "list for value": (port(description=["a"]), f"{PORT}/description"),
    "word for flag": (port(shutdown="no"), f"{PORT}/shutdown"),
    "address": (port(ipv4={"address": "192.0.2.300"}), f"{PORT}/ipv4/address"),
    "false for a word": (port(ospf={"network_type": False}), f"{PORT}/ospf/network_type"),
    "node name": (port(speed=123), f"{PORT}/speed"),
    "mode": (port(switchport={"mode": "trunc", "access_vlan": 10}), f"{PORT}/switchport/mode"),
    "interface type": (port(type="Gigabit", description="a"), f"{PORT}/type"),
    "two cases": (port(speed=100, speed_nonegotiate=True), f"{PORT}/speed_nonegotiate"),
    "line break": (port(description="a\nshutdown"), f"{PORT}/description"),
    "control character": (port(description="a\x00"), f"{PORT}/description"),
    "too long": (port(description="a" * 70_000), f"{PORT}/description"),
    "empty trunk list": (trunk(vlans={"ids": []}), f"{PORT}/switchport/trunk_allowed_vlans/vlans"),
    "VLAN in a set": (trunk(vlans={"ids": [4095]}), f"{PORT}/switchport/trunk_allowed_vlans/vlans"),
    "placeholder without a Secret": (user(secret="(from secret)"), "/aaa/usernames/0/secret"),
    "unsupported": (
        {"interfaces": {"vlans": [{"id": 1, "snmp_trap_link_status": True}]}},
        "/interfaces/vlans/0/snmp_trap_link_status",
    ),
}


@pytest.mark.parametrize(("configuration", "pointer"), ERRORS.values(), ids=ERRORS)
def test_bad_input_gets_one_error_at_its_place(configuration, pointer):
    with pytest.raises(InvalidConfiguration) as raised:
        render_configuration(configuration)
    assert raised.value.code is ErrorCode.CONFIGURATION_INVALID
    assert [diagnostic.pointer for diagnostic in raised.value.diagnostics] == [pointer]


def test_an_unknown_key_gets_a_suggestion():
    assert "description" in validate_configuration(port(descripton="a"))[0].hint


def test_a_value_without_effect_is_a_warning():
    diagnostics = validate_configuration(port(ipv4={"unnumbered_interface_type": "Loopback"}))
    assert [(d.severity, d.pointer) for d in diagnostics] == [("warning", f"{PORT}/ipv4/unnumbered_interface_type")]


def test_an_unmanaged_port_is_skipped():
    assert validate_configuration(port(managed=False, description="a")) == []
    assert expect(port(managed=False, description="a")) == expect({})


def test_other_spellings_give_the_same_tree():
    assert expect(port(id="$string 1/0/1", mtu="9000", description="a\n", bandwidth=None)) == expect(
        port(mtu=9000.0, description="a")
    )


def test_an_invalid_secret_is_not_quoted():
    with pytest.raises(InvalidConfiguration) as raised:
        render_configuration(vlans({"id": "(from secret)"}), secrets={"/vlan/vlans/0/id": "hidden-value"})
    assert "hidden-value" not in repr(raised.value.diagnostics)


def test_a_keyword_cannot_come_from_a_secret():
    pointer = f"{PORT}/switchport/mode"
    with pytest.raises(InvalidConfiguration) as raised:
        render_configuration(port(switchport={"mode": "(from secret)"}), secrets={pointer: "access"})
    assert [diagnostic.pointer for diagnostic in raised.value.diagnostics] == [pointer]


def test_a_secret_reference_must_point_to_a_value():
    assert [d.pointer for d in validate_configuration(vlans(10), secret_pointers=["/vlan/x"])] == ["/vlan/x"]


def test_xml_keeps_text_as_text_and_redacts_secrets():
    data = (
        port(description="</description><shutdown/> & more") | user(secret="hidden-value") | community("hidden-value")
    )
    native = etree.fromstring(etree.tostring(build_xml(render_configuration(data))))
    assert native.findtext(".//{*}GigabitEthernet/{*}description") == "</description><shutdown/> & more"
    assert b"hidden-value" not in etree.tostring(native)


def test_a_long_trunk_list_is_split_into_lines_that_yang_accepts():
    lines = [element.text for element in build_xml(render_configuration(trunk(vlans=ODD_VLANS))).iter("{*}vlans")]
    assert max(map(len, lines)) <= 219
    assert ",".join(lines) == ",".join(map(str, ODD_VLANS["ids"]))


def test_import_gives_back_the_data_and_lists_the_rest():
    channels = [{"id": number, "subinterfaces": [{"id": f"{number}.10", "description": "a"}]} for number in (1, 2)]
    data = acl(web(80)) | vlans({"id": 10, "name": "users"}) | trunk(vlans=ODD_VLANS)
    data["interfaces"]["port_channels"] = channels
    native = build_xml(render_configuration(data | user(secret="hidden-value")), redact=False)
    etree.SubElement(native, "{urn:example}unknown")
    result = import_configuration(parse_native(native))
    assert result.configuration == data | user(secret="(from secret)")
    assert (result.secret_pointers, result.unmapped) == (("/aaa/usernames/0/secret",), ("/unknown",))


def test_import_states_the_default_without_which_a_value_has_no_effect():
    native = build_xml(render_configuration(port(switchport={"mode": "access", "access_vlan": 10})))
    etree.strip_elements(native, "{*}mode")
    result = import_configuration(parse_native(native))
    assert result.configuration == port(switchport={"mode": "dynamic-auto", "access_vlan": 10})
    assert result.unmapped == ()


def test_rendering_leaves_the_garbage_collector_on():
    validate_configuration(vlans(10))
    assert gc.isenabled()


def test_import_tells_apart_the_items_that_have_no_node_of_their_own():
    entry = {"seq": 5, "action": "permit", "prefix": "192.0.2.0/24"}
    lists = [{"name": "A", "description": "a"}, {"name": "B", "seqs": [entry]}, {"name": "C", "seqs": [entry]}]
    result = import_configuration(parse_native(build_xml(render_configuration({"prefix_lists": lists}))))
    assert (result.configuration, result.unmapped) == ({"prefix_lists": lists}, ())


def test_a_community_is_the_same_as_one_number():
    def render(value):
        return render_configuration(
            {"route_maps": [{"name": "A", "entries": [{"seq": 1, "set": {"communities": [value]}}]}]}
        )

    assert not compute_plan(render("65000:1"), parse_native(build_xml(render(4259840001))), Ownership()).changes


def test_a_system_mac_is_written_with_dots():
    segment = {"es_value": 1, "identifier": "00:00:5e:00:53:01"}
    native = build_xml(render_configuration({"evpn": {"ethernet_segments": [segment]}}))
    assert native.findtext(".//{*}system-mac") == "0000.5e00.5301"


@pytest.mark.ci
def test_every_table_loads_and_is_in_the_schema():
    assert all(list_leaves(TABLES, key) or list_unsupported(TABLES, key) for key in TABLES.keys)
    validator = jsonschema_rs.validator_for(build_json_schema(TABLES))
    assert validator.is_valid(acl(web(80)) | trunk(vlans=ODD_VLANS))
    assert not validator.is_valid(port(descripton="a"))


@pytest.mark.parametrize(
    "table",
    [{"a": {"$to": "x", "$typo": 1}}, {"a": "x[{"}, {"a": "{^b}"}, {True: "x"}, {"a": {"$to": "x", "$when": "b ? c"}}],
)
def test_a_malformed_table_is_refused(table):
    with pytest.raises(TableError):
        TABLES.parse("example", table)
