"""The differences between an old chassis and what its replacement has after the first write."""

import re

import pytest
from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.explain.raw_data import import_resolvable
from gitops_ctl.devices.config.secret_origins import SecretOrigins, SecretPlaces
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.onboarding.chassis_diff import (
    ChassisDiff,
    compare_settings,
    plan_first_write,
    predict_settings,
    read_settings,
)
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER

EQUAL = ChassisDiff((), (), (), ())
PORT = "interface GigabitEthernet1/0/1"


def parse(body, driver):
    """`@acl` stands for the namespace of that module."""
    root = f"<native @native>{body}</native>" if driver == "XE" else f"<data>{body}</data>"
    return etree.fromstring(re.sub(r" @([a-z-]+)", rf' xmlns="http://cisco.com/ns/yang/Cisco-IOS-{driver}-\1"', root))


def replace_chassis(old, spare="", *, data=None, secrets=None, driver="XE", releases=("17.15", "17.15")):
    """Return the differences, and the undefined names. Without `data`, Git has the import of the old chassis."""
    before, after = (build_profile(driver, release) for release in releases)
    running = parse(old, driver)
    if data is None:
        data = import_resolvable(load_importer(driver).parse(running, before), before).configuration
    declared = SecretPlaces(driver, data, tuple(secrets or ()))
    origins = SecretOrigins(list((secrets or {}).values()), [declared])
    stored = load_driver(driver).format_masked(running, origins.build_mask(b"key", running, driver, before), before)

    new = predict_settings(plan_first_write(declared, parse(spare, driver), after), driver, after, origins)
    return compare_settings(read_settings(stored, driver, before, after), new), new.undefined


def build_ports(body, count=1):
    ports = (f"<GigabitEthernet><name>1/0/{n + 1}</name>{body}</GigabitEthernet>" for n in range(count))
    return f"<interface>{''.join(ports)}</interface>"


def build_communities(*names):
    entries = (
        f"<community-config @snmp><name>{name}</name><permission>ro</permission></community-config>" for name in names
    )
    return f"<snmp-server>{''.join(entries)}</snmp-server>"


def test_what_the_spare_keeps_is_named_and_what_git_overwrites_is_not():
    spare = "<hostname>Switch</hostname><username><name>bench</name><privilege>15</privilege></username><future/><iox/>"
    diff, _ = replace_chassis("<hostname>a</hostname><iox/>" + build_ports(""), spare + build_ports("<shutdown/>"))
    assert diff.added == ("username bench privilege 15", PORT, " shutdown", " exit", "! future")
    assert (diff.lost, diff.changed) == ((), ())


def test_no_port_is_only_counted_and_no_value_is_cut_or_dropped():
    text = "x" * 200
    diff, _ = replace_chassis("<mode>mode</mode>" + build_ports(f"<future>{text}</future>", 5))
    ports = (f"! interface GigabitEthernet 1/0/{n} future {text}" for n in range(1, 6))
    assert set(diff.lost) == {"! mode mode", *ports}


def test_each_port_has_its_own_commands_and_is_left_again():
    diff, _ = replace_chassis(build_ports("<dampening/>", 2), build_ports("", 2), data={})
    assert diff.lost == (PORT, " dampening", " exit", "interface GigabitEthernet1/0/2", " dampening", " exit")


@pytest.mark.parametrize("text", ["who?", "a\nreload", "a\tb"])
def test_a_text_that_a_console_would_not_take_as_text_is_a_comment(text):
    diff, _ = replace_chassis(build_ports(f"<description>{text}</description>"), data={})
    assert [line[:14] for line in "\n".join(diff.lost).split("\n")[1:]] == [" ! description", " exit"]


def test_a_banner_ends_only_after_its_text():
    diff, _ = replace_chassis("<banner><motd><banner>a ^C\nreload</banner></motd></banner>", data={})
    assert diff.lost == ("banner motd #\na ^C\nreload\n#",)


def test_the_lines_of_a_mode_that_cannot_be_entered_are_comments():
    old = "<vrf><definition><name>a?</name><description>b</description></definition></vrf>"
    assert replace_chassis(old, data={})[0].lost == ("! vrf definition a?", " ! description b")


def test_a_command_with_an_unknown_word_is_a_comment():
    server = "<server-list><ip-address>192.0.2.1</ip-address><future>4</future></server-list>"
    diff, _ = replace_chassis(f"<ntp><server @ntp>{server}</server></ntp>")
    assert diff.lost == ("! ntp server 192.0.2.1 (also: future 4)",)


def test_a_value_that_was_changed_by_hand_is_named():
    diff, _ = replace_chassis("<hostname>by-hand</hostname>", data={"system": {"hostname": "a"}})
    assert diff == ChassisDiff((), (), ("! new: hostname a", "hostname by-hand"), ())


def test_an_entry_that_git_does_not_manage_is_lost():
    port = {"type": "GigabitEthernet", "id": "1/0/1", "description": "uplink", "managed": False}
    data = {"interfaces": {"ethernets": [port]}}
    diff, _ = replace_chassis(build_ports("<description>uplink</description>"), build_ports(""), data=data)
    assert diff.lost == (PORT, " description uplink", " exit")


def test_another_node_or_a_default_of_the_new_release_is_no_difference():
    old = "<ip><http @http><secure-server>true</secure-server></http></ip>"
    old += build_ports("<logging><event><link-status/></event></logging>")
    assert replace_chassis(old, releases=("17.3", "17.15"))[0] == EQUAL


def test_hidden_values_are_counted_and_never_taken_as_equal():
    diff, _ = replace_chassis(build_communities("one", "two", "three"), build_communities("public"))
    line = f"! snmp-server community {REDACTED} RO"
    assert diff == ChassisDiff((line, line), (), (), (line,))


def test_a_lost_snmp_host_is_named_by_its_address():
    host = "<ip-address>192.0.2.9</ip-address><community-or-user>hunter2</community-or-user>"
    old = f"<snmp-server><host-config @snmp><ip-community>{host}</ip-community></host-config></snmp-server>"
    assert replace_chassis(old)[0].lost == (f"! snmp-server host 192.0.2.9 {REDACTED}",)


def test_a_secret_that_the_device_hashes_is_no_difference():
    old = "<enable><secret><type>9</type><secret>$9$salt$hash</secret></secret></enable>"
    data = {"system": {"enable_secret": SECRET_PLACEHOLDER, "enable_secret_type": "0"}}
    assert replace_chassis(old, data=data, secrets={"/system/enable_secret": "hunter2"})[0] == EQUAL


def test_no_secret_of_the_spare_or_of_git_is_shown():
    spare = "<enable><secret><type>0</type><secret>hunter3</secret></secret></enable><future>hunter3</future>"
    spare += build_ports("<description>to hunter2</description>")
    data = {"system": {"hostname": SECRET_PLACEHOLDER}}
    diff, _ = replace_chassis("<hostname>hunter2</hostname>", spare, data=data, secrets={"/system/hostname": "hunter2"})
    assert f"! future {REDACTED}" in diff.added
    assert (len(diff.hidden), diff.changed, diff.lost) == (1, (), ())
    assert not re.search("hunter|masked-", str(diff))


def test_a_name_is_undefined_unless_git_or_the_spare_defines_it():
    old = "<interface><Vlan><name>10</name></Vlan><Vlan><name>20</name></Vlan></interface>"
    _, undefined = replace_chassis(old, "<vlan><vlan-list @vlan><id>10</id></vlan-list></vlan>")
    assert re.findall(r"VLAN \d+", str(undefined)) == ["VLAN 20"]


def test_a_router_is_compared_too():
    old = "<vrfs @um-vrf-cfg><vrf><vrf-name>RED</vrf-name><future>1</future></vrf></vrfs>"
    spare = "<vrfs @um-vrf-cfg><vrf><vrf-name>BENCH</vrf-name></vrf></vrfs>"
    diff, _ = replace_chassis(old, spare, driver="XR", releases=("24.4", "24.4"))
    assert diff == ChassisDiff(("vrfs vrf RED future 1",), ("vrfs[name=BENCH]",), (), ())


def build_rule(sequence, action, more=""):
    rule = f"<ace-rule><action>{action}</action><protocol>ip</protocol><any/><dst-any/>{more}</ace-rule>"
    return f"<access-list-seq-rule><sequence>{sequence}</sequence>{rule}</access-list-seq-rule>"


def list_pasted(old):
    lines = map(str.strip, replace_chassis(old, data={})[0].lost)
    return [line for line in lines if not line.startswith("!")]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("old", "by_hand", "dependent"),
    [
        (
            "<ip><access-list><extended @acl><name>A</name>"
            + build_rule(10, "deny", "{}")
            + build_rule(20, "permit")
            + "</extended></access-list></ip>",
            "<future>1</future>",
            "20 permit ip any any",
        ),
        (
            "<route-map><name>R</name><route-map-without-order-seq @route-map><seq_no>10</seq_no>"
            "<operation>permit</operation>{}</route-map-without-order-seq></route-map>",
            "<match><future>1</future></match>",
            "route-map R permit 10",
        ),
        (
            "<interface><Vlan><name>1</name><standby><standby-list><group-number>1</group-number>"
            "<ip><address>192.0.2.1</address></ip>{}</standby-list></standby></Vlan></interface>",
            "<authentication><word>hunter2</word></authentication>",
            "standby 1 ip 192.0.2.1",
        ),
        (
            "{}<line><vty><first>0</first><last>4</last><login><local/></login></vty></line>",
            "<username><name>noc</name><secret><secret>hunter2</secret></secret></username>",
            "login local",
        ),
    ],
)
def test_a_command_is_not_pasted_without_one_that_it_needs(old, by_hand, dependent):
    assert dependent in list_pasted(old.format(""))

    pasted = list_pasted("<iox/>" + old.format(by_hand))
    assert dependent not in pasted
    assert "iox" in pasted


def test_the_boot_image_of_the_old_chassis_is_a_comment():
    old = "<boot><system><switch><all><flash>old.bin</flash></all></switch></system></boot>"
    assert replace_chassis(old)[0].lost == ("! boot system switch all flash:old.bin",)
