"""The lines that only the text of a configuration has."""

import pytest
from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.text.comparison import list_text_only
from gitops_ctl.devices.drivers.iosxe.config.text.masking import mask_command
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.workflows.twins.seed import render_seed

MODELS = "http://cisco.com/ns/yang/Cisco-IOS-XE-"
PROFILE = Profile("17.15", "C9000")
# As a Catalyst 9300 with 17.15 shows them: https://github.com/bforejt/nautobot-testsuite, tests/fixtures.
ROUTING = f"""<router><router-eigrp xmlns="{MODELS}eigrp"><eigrp><classic-mode><autonomous-system>7</autonomous-system>
<network><address-wildcard><ipv4-address>192.0.2.0</ipv4-address><wildcard>0.0.0.255</wildcard></address-wildcard></network>
<passive-interface><default>true</default></passive-interface></classic-mode></eigrp></router-eigrp>
<router-ospf xmlns="{MODELS}ospf"><ospf><process-id><id>7</id>
<passive-interface-config><default/><disable-interface><Vlan><name>30</name></Vlan></disable-interface></passive-interface-config>
<passive-interface><default>true</default></passive-interface></process-id></ospf></router-ospf></router>"""


def compare(text, content):
    native = etree.fromstring(
        content if content.startswith("<native") else f'<native xmlns="{MODELS}native">{content}</native>'
    )
    return [line.path for line in list_text_only(text, native, PROFILE.add_shown_nodes(native))]


def test_the_hidden_exception_of_eigrp_is_named_and_the_shown_one_of_ospf_is_not():
    text = (
        "router eigrp 7\n network 192.0.2.0 0.0.0.255\n passive-interface default\n no passive-interface Vlan30\n"
        "router ospf 7\n passive-interface default\n no passive-interface Vlan30\n"
    )
    assert compare(text, ROUTING) == [("router eigrp 7", "no passive-interface Vlan30")]


def test_another_spelling_is_no_difference_but_a_missing_member_is():
    trunk = {"mode": "trunk", "trunk_allowed_vlans": {"vlans": {"ids": [10, 11, 12, 99]}}}
    entry = {"sequence": 10, "action": "permit", "prefix": "192.0.2.0", "prefix_mask": "0.0.0.255"}
    data = {
        "system": {"ip_domain_name": "example.net"},
        "vlan": {"vlans": [{"id": 10}, {"id": 11}]},
        "access_lists": {"standard": [{"name": "10", "entries": [entry]}]},
        "interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", "switchport": trunk}]},
    }
    text = (
        "ip domain-name example.net\nvlan 10-11\naccess-list 10 permit 192.0.2.0 0.0.0.255\n"
        "interface GigabitEthernet1/0/1\n switchport trunk allowed vlan 10-12\n switchport trunk allowed vlan add 99\n"
        " switchport mode trunk\n no ip address\n"
    )
    native = render_seed(data, PROFILE)
    assert compare(text, native) == []
    assert compare(text.replace("add 99", "add 99,100").replace("vlan 10-11", "vlan 10-12"), native) == [
        ("vlan 10-12",),
        ("interface GigabitEthernet1/0/1", "switchport trunk allowed vlan add 99,100"),
    ]


def test_a_setting_without_a_known_command_is_shown_by_its_words():
    content = "<redundancy><mode>sso</mode></redundancy><made-up><level>3</level></made-up>"
    assert compare("redundancy\n mode sso\nmade-up level 3\nmade-up depth 3\n", content) == [("made-up depth 3",)]


@pytest.mark.parametrize(
    ("kind", "shown", "hidden"),
    [("GigabitEthernet", "1/0/2", "1/0/1"), ("GigabitEthernet", "1/0/2", "2/0/1"), ("Vlan", "4", "3")],
)
def test_the_setting_of_one_interface_does_not_stand_for_that_of_another(kind, shown, hidden):
    content = (
        f"<interface><{kind}><name>{hidden}</name></{kind}>"
        f"<{kind}><name>{shown}</name><made-up><level>3</level></made-up></{kind}></interface>"
    )
    text = "".join(f"interface {kind}{name}\n made-up level 3\n" for name in (shown, hidden))
    assert compare(text, content) == [(f"interface {kind}{hidden}", "made-up level 3")]


def test_an_address_is_not_shown_by_another_with_the_same_numbers():
    content = "<made-up><peer>10.1.2.3</peer></made-up>"
    assert compare("made-up peer 10.1.2.3\nmade-up peer 10.3.2.1\n", content) == [("made-up peer 10.3.2.1",)]


def test_an_acl_entry_does_not_stand_for_that_of_the_other_direction():
    text = "ip access-list extended A\n 10 permit ip any host 192.0.2.1\n"
    native = render_seed(look_up_commands(text).configuration, PROFILE)
    assert compare(f"{text} 20 permit ip host 192.0.2.1 any\n", native) == [
        ("ip access-list extended A", "20 permit ip host 192.0.2.1 any")
    ]


def test_a_method_list_is_no_secret():
    assert mask_command("aaa authentication login default local-case", ()).endswith(" local-case")


@pytest.mark.parametrize(
    "line",
    [
        "username guest secret 9 {}",
        "snmp-server community {} RO",
        "snmp-server host 192.0.2.1 informs version 2c {} udp-port 1162",
        "snmp-server user monitor readers v3 auth sha {}",
        "snmp-server group {} v2c",
        "rmon event 1 log trap {} owner operations",
        "event manager environment _email_password {}",
        "interface Vlan3\n ospfv3 encryption ipsec spi 500 esp aes-cbc 128 {}",
        "vtp password {}",
        "crypto isakmp key {} address 192.0.2.1",
        "tacacs-server host 192.0.2.1 key {}",
        "ip nhrp authentication {}",
        "license smart trust idtoken {}",
        "made-up login ftp://backup:{}@192.0.2.1/",
        'event manager applet a\n action 1 cli command "username a password {}"',
        "wlan staff 1 staff\n security wpa psk set-key ascii 0 {}",
    ],
)
@pytest.mark.parametrize("secret", ["private", "Tr0ub4dor"])
def test_no_secret_is_kept(line, secret):
    found = compare(f"hostname sw\n{line.format(secret)}\n", "<hostname>sw</hostname>")
    assert found
    assert secret not in str(found)


def test_a_name_is_kept_only_if_netconf_shows_it():
    assert mask_command("made-up list GUESTS in", {"GUESTS"}) == "made-up list GUESTS in"
    assert mask_command("made-up list GUESTS in", ()) == "made-up list [redacted]"
