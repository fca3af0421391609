"""HSRP, port security, storm control and the other everyday commands of an interface, from import to removal."""

import re
from pathlib import Path

import pytest
import yaml
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX, RELEASES
from gitops_ctl.devices.drivers.iosxe.config.native_xml import build_edit, parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE, TABLES, Profile
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.reverse import plan_reverse
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.catalog import list_own_leaves
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.devices.yang.tables.importer import import_configuration, read_tables

PROFILE = Profile("17.15", "C9000")
ADDRESS = {"address": "192.0.2.2", "address_mask": "255.255.255.0"}
SECONDARY = {"address": "198.51.100.2", "address_mask": "255.255.255.0"}
SECURE = {"mode": "access", "port_security": True, "port_security_mac_address_sticky": True}
OLD_ADDRESS = "<ip><address>192.0.2.1</address></ip>"
NEW_ADDRESS = "<ip-config><address>192.0.2.1</address></ip-config>"
LEARNED = "<hw-address-access><hw-address>00:00:5e:00:53:01</hw-address><sticky>sticky</sticky></hw-address-access>"


def build_data(**settings):
    return {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", **settings}]}}


def build_hsrp(**settings):
    return {"groups": [{"group_id": 10, **settings}]}


def build_native(body):
    port = f"<GigabitEthernet><name>1/0/1</name>{body}</GigabitEthernet>"
    text = f"<native @native><interface>{port}</interface></native>"
    return etree.fromstring(re.sub(r"@([a-z]+)", rf'xmlns="{NAMESPACE_PREFIX}\1"', text))


def build_group(body):
    return f"<standby><standby-list><group-number>10</group-number>{body}</standby-list></standby>"


def build_secure_port(addresses=""):
    settings = "<mac-address-sticky-on><mac-address><sticky/></mac-address></mac-address-sticky-on>"
    if addresses:
        settings += f"<mac-address-config><mac-address>{addresses}</mac-address></mac-address-config>"
    return build_native(
        "<switchport-config><switchport><mode @switch><access/></mode><port-security-conf @switch/>"
        f"<port-security-config @switch><port-security>{settings}</port-security></port-security-config>"
        "</switchport></switchport-config>"
    )


def render_native(data, profile=PROFILE):
    return build_xml(render_configuration(data, profile), redact=False)


def import_data(native, profile=PROFILE):
    return import_configuration(parse_native(native, None, profile), profile).configuration


def plan_change(native, data, *, owned=None, profile=PROFILE):
    ownership = plan_change(native, owned, profile=profile).ownership if owned else Ownership()
    return compute_plan(render_configuration(data, profile), parse_native(native, None, profile), ownership)


def list_operations(plan):
    marked = (element for element in build_edit(plan).iter() if element.attrib)
    return sorted((*element.attrib.values(), etree.QName(element).localname, *element.itertext()) for element in marked)


@pytest.mark.ci
@pytest.mark.parametrize("release", RELEASES)
@pytest.mark.parametrize(
    "settings",
    [
        {"switchport": SECURE | {"port_security_maximum": 3, "port_security_maximum_vlan_voice": 1}},
        {"switchport": SECURE | {"port_security_maximum_vlan_access": 2}},
        {"switchport": SECURE | {"port_security_mac_addresses": ["0000.5e00.5301"]}},
        {"power_inline": {"mode": "auto", "max": 15400}, "storm_control": {"broadcast_level_threshold": "0.50"}},
        {"hsrp": build_hsrp(ip_primary_address="192.0.2.1", tracks=[{"object_id": 1, "decrement": 20}])},
        {"hsrp": build_hsrp(ip_secondary_addresses=["192.0.2.1"])},
        {"vrrp_v3": [{"group_id": 1, "address_family": family, "priority": 110} for family in ("ipv4", "ipv6")]},
        {"eigrp": [{"autonomous_system": 1, "hello_interval": 2}, {"autonomous_system": 2, "hold_time": 6}]},
        {"ipv4": ADDRESS | {"secondary_addresses": [SECONDARY]}},
    ],
)
def test_what_is_rendered_is_imported_unchanged(settings, release):
    profile = Profile(release, "C9000")
    native = render_native(build_data(**settings), profile)
    assert import_data(native, profile) == build_data(**settings)
    # The history and `search` read the tables without the import's validation.
    assert read_tables(parse_native(native, None, profile), IOS_XE) == build_data(**settings)


@pytest.mark.parametrize(
    ("body", "settings"),
    [
        (build_group(OLD_ADDRESS), {"hsrp": build_hsrp(ip_primary_address="192.0.2.1")}),
        (
            build_group(NEW_ADDRESS + OLD_ADDRESS.replace(".1<", ".9<")),
            {"hsrp": build_hsrp(ip_primary_address="192.0.2.1")},
        ),
        (
            build_group("<ip><address>192.0.2.1</address><secondary/></ip>"),
            {"hsrp": build_hsrp(ip_secondary_addresses=["192.0.2.1"])},
        ),
        ("<power @power><inline><never/></inline></power>", {"power_inline": {"mode": "never"}}),
        (
            "<access-session><port-control><auto/></port-control></access-session>",
            {"network_access_control": {"access_session_port_control": "auto"}},
        ),
        ("<authentication @sanet><order><dot1x/><mab/></order></authentication>", {}),
        (
            "<switchport-config><switchport><access @switch><vlan><vlan>5</vlan></vlan></access></switchport></switchport-config>",
            {"switchport": {"enable": True, "access_vlan": 5}},
        ),
    ],
)
def test_a_command_is_imported_from_the_nodes_that_a_device_shows(body, settings):
    assert import_data(build_native(body)) == build_data(**settings)


def test_an_imported_group_is_removed_whole_despite_its_second_node():
    native = build_native(build_group(NEW_ADDRESS + OLD_ADDRESS))
    assert list_operations(plan_change(native, build_data(), owned=import_data(native))) == [
        ("remove", "standby-list", "10")
    ]


def test_a_second_node_is_removed_with_its_setting_but_not_for_a_new_value():
    native = build_native(build_group(NEW_ADDRESS + OLD_ADDRESS))
    owned = import_data(native)
    removal = plan_change(native, build_data(hsrp=build_hsrp()), owned=owned)
    assert ("remove", "ip") in list_operations(removal)
    assert (
        list_operations(plan_change(native, build_data(hsrp=build_hsrp(ip_primary_address="192.0.2.9")), owned=owned))
        == []
    )


@pytest.mark.parametrize(
    ("settings", "entry"),
    [
        ({"ipv6": {"traffic_filter_in": "EDGE"}}, ("traffic-filter", "in")),
        ({"eigrp": [{"autonomous_system": 1, "authentication_md5": True}]}, ("mode", "1")),
        ({"switchport": SECURE | {"port_security_maximum_vlan_voice": 2}}, ("maxcount", "2")),
    ],
)
def test_an_imported_entry_leaves_with_its_only_key(settings, entry):
    profile = Profile("17.12", "C9000")
    data = build_data(**settings)
    plan = plan_change(render_native(data, profile), build_data(), owned=data, profile=profile)
    assert ("remove", *entry) in list_operations(plan)


def test_a_helper_address_leaves_both_nodes_of_26_1():
    profile = Profile("26.1", "C9000")
    entries = "".join(f"<helper-address><address>192.0.2.{n}</address></helper-address>" for n in (1, 2))
    native = build_native(f"<ip><helper-address-address>{entries}</helper-address-address>{entries}</ip>")
    data = build_data(ipv4={"helper_addresses": [{"address": "192.0.2.1"}]})
    plan = plan_change(native, data, owned=import_data(native, profile), profile=profile)
    assert len(plan.changes) == 1
    assert list_operations(plan) == [("remove", "helper-address", "192.0.2.2")] * 2
    assert len(build_edit(plan).find(".//{*}helper-address-address")) == 1


def test_a_learned_address_is_not_imported_compared_or_undone_and_leaves_with_sticky_learning():
    learned = build_secure_port(LEARNED)
    data = build_data(switchport=SECURE)
    assert import_data(learned) == data
    assert plan_change(learned, data, owned=data).changes == ()
    removed = [name for _, name, *_ in list_operations(plan_change(learned, build_data(), owned=data))]
    assert removed == ["access", "hw-address-access", "port-security-conf", "sticky"]
    assert plan_reverse(parse_native(build_secure_port()), parse_native(learned), None).children == []
    assert CONFIG_DRIVER.compute_digest(learned, b"key") == CONFIG_DRIVER.compute_digest(build_secure_port(), b"key")


def test_the_settings_of_port_security_in_17_3_do_not_turn_it_on():
    maximums = "<maxcount><max-addresses>1</max-addresses><vlan>voice</vlan></maxcount><maxcount><max-addresses>2</max-addresses></maxcount>"
    body = f"<mode @switch><access/></mode><port-security-conf @switch><port-security>{maximums}</port-security></port-security-conf>"
    expected = {"mode": "access", "port_security_maximum": 2, "port_security_maximum_vlan_voice": 1}
    for command, key in (("", {}), ("<port-security-cfg @switch/>", {"port_security": True})):
        native = build_native(f"<switchport>{command}{body}</switchport>")
        assert import_data(native, Profile("17.3", "C9000")) == build_data(switchport=expected | key)


def test_a_rate_replaces_a_percentage_and_is_compared_as_a_number():
    native = render_native(
        build_data(storm_control={"broadcast_level_threshold": 0.5, "multicast_level_pps_threshold": "1k"})
    )
    data = build_data(storm_control={"broadcast_level_pps_threshold": 500, "multicast_level_pps_threshold": 1000})
    assert list_operations(plan_change(native, data)) == [("replace", "level", "500")]


def test_members_follow_the_storm_control_of_their_port_channel():
    data = build_data(port_channel_id=1, port_channel_mode="active")
    data["interfaces"]["port_channels"] = [{"id": 1, "storm_control": {"broadcast_level_threshold": "1.00"}}]
    native = render_native(data)
    assert len(native.findall(".//{*}storm-control")) == 2
    assert import_data(native) == data


@pytest.mark.parametrize(
    ("default", "other"),
    [
        ({"duplex": "auto"}, {"duplex": "full"}),
        ({"speed": "auto"}, {"speed": 100}),
        ({"power_inline": {"mode": "auto"}}, {"power_inline": {"mode": "never"}}),
        (
            {"switchport": SECURE | {"port_security_violation_shutdown": True}},
            {"switchport": SECURE | {"port_security_violation_restrict": True}},
        ),
    ],
)
def test_a_default_that_a_switch_does_not_show_differs_only_from_another_value(default, other):
    assert plan_change(build_secure_port(), build_data(**default)).changes == ()
    assert plan_change(render_native(build_data(**other)), build_data(**default)).changes


@pytest.mark.parametrize(
    "secret",
    [
        "<word>hunter2</word>",
        "<text>hunter2</text>",
        "<md5><key-string><string>hunter2</string></key-string></md5>",
        "<md5><md5-config><key-string><string>hunter2</string></key-string></md5-config></md5>",
    ],
)
def test_an_hsrp_password_is_a_secret_in_each_node(secret):
    native = build_native(build_group(f"<authentication>{secret}</authentication>"))
    imported = import_configuration(parse_native(native, None, PROFILE), PROFILE)
    assert len(imported.secret_pointers) == 1
    assert "hunter2" not in str(imported)
    assert b"hunter2" not in CONFIG_DRIVER.format_masked(native, SecretMask(b"key"), PROFILE)


@pytest.mark.parametrize(
    ("settings", "first", "second"),
    [
        ({"switchport": SECURE | {"port_security_maximum": 3}}, "maximum", "port-security-conf"),
        ({"ipv4": ADDRESS | {"secondary_addresses": [SECONDARY]}}, "primary", "secondary"),
        ({"hsrp": {"version": 2} | build_hsrp(priority=110)}, "version", "standby-list"),
    ],
)
def test_dependent_commands_are_written_in_order_and_removed_in_reverse(settings, first, second):
    data = build_data(**settings)
    creation = plan_change(build_native(""), data)
    removal = plan_change(render_native(data), build_data(), owned=data)
    for plan, order in ((creation, (first, second)), (removal, (second, first))):
        stages = CONFIG_DRIVER.split_edit(plan.edit)
        for name in order:
            sent = {etree.QName(element).localname for element in build_edit(stages.build()).iter()}
            assert sent & set(order) == {name}
            stages.advance()


def test_hsrp_on_the_management_interface_is_guarded_and_watched_for_its_hold_time():
    native = render_native(build_data(ipv4=ADDRESS))
    changes = plan_change(native, build_data(hsrp=build_hsrp(timers_hello_interval=20, timers_hold_time=70))).changes
    assert all(map(CONFIG_DRIVER.find_management_path(native, "192.0.2.2", "admin").is_cut_by, changes))
    assert CONFIG_DRIVER.assess_impact(changes).hold_s == 70


@pytest.mark.parametrize(
    ("settings", "key", "severity"),
    [
        ({"hsrp": build_hsrp(ip_primary_address="192.0.2.2")}, "ip_primary_address", "error"),
        ({"hsrp": build_hsrp(ip_primary_address="203.0.113.1")}, "ip_primary_address", "warning"),
        ({"spanning_tree": {"port_priority": 10}}, "port_priority", "error"),
        ({"eigrp": [{"autonomous_system": 1, "hold_time": 6}]}, "autonomous_system", "warning"),
        ({"hsrp": build_hsrp(group_id=300)}, "groups/0", "warning"),
        ({"hsrp": build_hsrp(timers_hello_interval=1)}, "timers_hello_interval", "error"),
        ({"hsrp": build_hsrp(tracks=[{"object_id": 1}])}, "object_id", "warning"),
        ({"hsrp": build_hsrp(authentication_key_chain="NONE")}, "authentication_key_chain", "warning"),
        ({"ipv4": ADDRESS | {"secondary_addresses": [ADDRESS]}}, "secondary_addresses/0", "error"),
        ({"ipv4": ADDRESS | {"secondary_addresses": [{"address": "198.51.100.2"}]}}, "0/address", "error"),
        ({"storm_control": {"unicast_level_falling_threshold": 1}}, "falling_threshold", "error"),
        (
            {"storm_control": {"unicast_level_threshold": 1, "unicast_level_falling_threshold": 2}},
            "falling_threshold",
            "error",
        ),
        ({"storm_control": {"unicast_level_threshold": 1, "unicast_level_pps_threshold": 2}}, "threshold", "error"),
        ({"switchport": SECURE | {"mode": "dynamic-auto"}}, "port_security", "warning"),
        (
            {"switchport": SECURE | {"port_security_maximum": 2, "port_security_maximum_vlan_voice": 2}},
            "maximum",
            "error",
        ),
    ],
)
def test_check_finds_what_ios_refuses(settings, key, severity):
    found = IOS_XE.check_data(build_data(**{"ipv4": ADDRESS, **settings}), Profile("17.12", "C8000V"), ())
    assert {(item.pointer[-len(key) :], item.severity) for item in found} == {(key, severity)}


def test_the_example_of_the_manual_is_valid():
    page = (Path(__file__).parents[6] / "docs/reference/data-examples.md").read_text()
    data = yaml.safe_load(page.split("```")[1].removeprefix("yaml")) | {"vlan": {"vlans": [{"id": 10}]}}
    data["routing"] = {"eigrp_processes": [{"autonomous_system": 100}]}
    assert list(IOS_XE.check_data(data, PROFILE, ())) == []
    assert import_data(render_native(data))["interfaces"]["ethernets"] == data["interfaces"]["ethernets"]


def test_keys_that_the_terraform_module_lacks_are_marked():
    own = list_own_leaves(TABLES, "interfaces")
    assert {"interfaces.vlans.hsrp.groups.group_id", "interfaces.ethernets.duplex"} <= set(own)
    assert "interfaces.ethernets.speed" not in own
