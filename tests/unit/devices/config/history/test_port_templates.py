"""Ports and VLANs that are listed from templates get the same lines as without."""

import pytest
from lxml import etree

from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.drivers.iosxe.config.listing import builder
from gitops_ctl.devices.drivers.iosxe.config.listing.builder import _ListingBuilder
from gitops_ctl.devices.drivers.iosxe.config.listing.ports import PortTemplates
from gitops_ctl.devices.drivers.iosxe.config.listing.vlans import list_with_vlan_templates
from tests.support.devices.config.device import CISCO, vlan, vlans

PROFILE = build_profile("XE", "17.15")
TEXTS = ("desk  1", 'a "b" \\ é', "who?", "false", "true", "007", "12", " x", "a\nb", "", "$string x", "&lt;redacted>")


def build_port(name, body="", kind="GigabitEthernet"):
    return f"<{kind}><name>{name}</name>{body}</{kind}>"


def build_series(slot, body="<shutdown/><unknown>1</unknown>", kind="GigabitEthernet"):
    return "".join(build_port(f"{slot}/0/{number}", body, kind) for number in range(1, 5))


def parse(ports):
    namespace = "http://cisco.com/ns/yang/Cisco-IOS-XE-native"
    return etree.fromstring(f'<native xmlns="{namespace}"><first/><interface>{ports}</interface><last/></native>')


def list_lines(native):
    return _ListingBuilder(native, PROFILE).build(None)


CASES = {
    "descriptions": "".join(build_port(n, f"<description>{text}</description>") for n, text in enumerate(TEXTS)),
    "no settings": build_series(2, ""),
    "other type": build_series(2, kind="TenGigabitEthernet") + build_port(10, "<unknown/>", "Vlan"),
    "subinterface": build_port("3/0/1.10", "<shutdown/>") + build_series(2),
    "stack link": build_series(2, "<stackwise-virtual><link>1</link></stackwise-virtual>", "TenGigabitEthernet"),
    "repeated name": build_port("1/0/1", "<mtu>9000</mtu>"),
    "placeholder in a value": build_series(2, "<unknown>port-placeholder-name</unknown>"),
}


@pytest.mark.ci
@pytest.mark.parametrize("case", CASES)
def test_new_and_kept_templates_give_the_same_lines_in_the_same_order(case):
    ports = build_series(1) + CASES[case] + build_series(3)
    expected = list_lines(parse(ports))
    templates = PortTemplates()
    for _ in range(2):
        assert templates.build_listing(parse(ports), PROFILE, list_lines) == expected


@pytest.mark.ci
def test_a_new_vlan_and_a_new_description_are_listed_without_reading_the_rest_again(monkeypatch):
    def build_switch(description, *numbers):
        native = parse(build_series(1, f"<description>{description}</description><shutdown/>"))
        section = vlans(*(vlan(number, f"v{number}") for number in numbers))
        native.extend(section)
        return native

    builder.build_listing(build_switch("desk", 10, 20), PROFILE)
    monkeypatch.delattr(builder, "_ListingBuilder")

    paths = [line.path for line in builder.build_listing(build_switch("printer", 10, 20, 30), PROFILE)]

    assert ("vlan 30", "name v30") in paths
    assert ("interface GigabitEthernet1/0/4", "description printer") in paths


VLAN_CASES = {
    "names": "".join(vlan(number, text) for number, text in enumerate(TEXTS, start=100)),
    "default VLANs": vlan(1, "default") + vlan(1002, "fddi-default"),
    "further settings": vlan(5, "lab").replace("</name>", "</name><shutdown/><unknown/>"),
    "repeated number": vlan(10, "again"),
    "VNI": f'<configuration-entry xmlns="{CISCO}vlan"><vlan-id>10</vlan-id><member><vni>5000</vni></member></configuration-entry>',
    "placeholder in a value": vlan(5, "vlan-placeholder-0"),
}


@pytest.mark.parametrize("case", VLAN_CASES)
def test_vlans_from_a_template_have_the_same_lines_in_the_same_order(case):
    entries = (vlan(10, "users"), vlan(9, "voice"), VLAN_CASES[case], vlan(30, "guests"), vlan(31, "printers"))
    assert list_with_vlan_templates(vlans(*entries), list_lines) == list_lines(vlans(*entries))


@pytest.mark.parametrize(("limit", "expected"), [(1, 1), (0, 2)])
def test_equal_ports_of_two_switches_are_listed_once_within_the_limit(limit, expected):
    listed = []

    def note_ports(native):
        listed.extend(native.iter("{*}shutdown"))
        return list_lines(native)

    templates = PortTemplates(limit)
    for slot in (1, 2):
        ports = build_series(slot, f"<description>floor {slot}</description><shutdown/>")
        templates.build_listing(parse(ports), PROFILE, note_ports)
    assert len(listed) == expected
