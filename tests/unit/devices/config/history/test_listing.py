"""A stored configuration as IOS commands: the listing, its differences, and the search in it."""

import re
from itertools import count
from types import SimpleNamespace

import pytest
from lxml import etree

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.history.model import (
    HistoryEntry,
    StateOrigin,
    group_matches,
)
from gitops_ctl.devices.config.history.queries import search_configurations
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.revealed import reveal_values
from gitops_ctl.devices.config.history.search import update_index
from gitops_ctl.devices.config.history.search_index import DIRECTORY_NAME
from gitops_ctl.devices.config.history.states import StoredState, diff_commands
from gitops_ctl.devices.drivers.iosxe.config.commands import load_command_table
from gitops_ctl.devices.yang.listing import format_paths
from gitops_ctl.devices.yang.secret_mask import SecretMask
from tests.support.devices.config.history import START

SWITCH = NamespacedName("net", "sw1")
PORT = "interface GigabitEthernet1/0/1"
EDGE = "ip access-list extended EDGE"
ACCESS = "<switchport><mode @switch><access/></mode></switchport>"
OPEN = "<protocol>ip</protocol><any/><dst-any/>"
WEB = "<protocol>tcp</protocol><any/><dst-any/><dst-eq>80</dst-eq>"
TO_HOST = "<protocol>ip</protocol><any/><dst-host-address>192.0.2.8</dst-host-address><dst-host>192.0.2.8</dst-host>"
ADDRESS = "<ip><address><primary><address>192.0.2.2</address><mask>255.255.255.0</mask></primary></address></ip>"
NUMBERED = """<ip><access-list><standard @acl><name>7</name><access-list-seq-rule><sequence>10</sequence><permit><std-ace>
<host-address>192.0.2.9</host-address></std-ace></permit></access-list-seq-rule></standard></access-list></ip>"""


def build_state(body, release="17.15", driver="XE", platform=""):
    """`@acl` stands for the namespace of that module."""
    root = f"<native @native>{body}</native>" if driver == "XE" else f"<data>{body}</data>"
    xml = etree.fromstring(re.sub(r" @([a-z-]+)", rf' xmlns="http://cisco.com/ns/yang/Cisco-IOS-{driver}-\1"', root))
    content = load_driver(driver).format_masked(xml, SecretMask(b"key"), build_profile(driver, release))
    origin = StateOrigin(release=release, driver=driver, platform=platform)
    return StoredState(HistoryEntry("", START, origin, is_first=False), content)


def record(path, *arguments):
    state = build_state(*arguments)
    repository = HistoryRepository(path)
    repository.append(SWITCH, state.content, state.entry.origin, START)
    return repository


def search(repository, text):
    return format_paths(group_matches(search_configurations(repository, [SWITCH], text).matches).get(SWITCH, ()))


def ports(*bodies):
    entries = (f"<GigabitEthernet><name>1/0/{n}</name>{body}</GigabitEthernet>" for n, body in enumerate(bodies, 1))
    return f"<interface>{''.join(entries)}</interface>"


def switchport(body):
    return ports(f"<switchport-config><switchport>{body}</switchport></switchport-config>")


def acl(*rules):
    rule = "<access-list-seq-rule><sequence>{}0</sequence><ace-rule><action>permit</action>{}</ace-rule></access-list-seq-rule>"
    entries = "".join(rule.format(*pair) for pair in enumerate(rules, 1))
    return f"<ip><access-list><extended @acl><name>EDGE</name>{entries}</extended></access-list></ip>"


def traps(body):
    return f"<snmp-server><enable @snmp><enable-choice><traps>{body}</traps></enable-choice></enable></snmp-server>"


LISTINGS = {
    "port name": (acl(WEB), [EDGE, " 10 permit tcp any any eq www"]),
    "name of another protocol": (acl(WEB.replace("tcp", "udp")), [EDGE, " 10 permit udp any any eq 80"]),
    "twin word": (acl(TO_HOST), [EDGE, " 10 permit ip any host 192.0.2.8"]),
    "unknown word": (acl(OPEN + "<future>x</future>"), [EDGE, " 10 permit ip any any (also: future x)"]),
    "numbered list": (NUMBERED, ["ip access-list standard 7", " 10 permit 192.0.2.9"]),
    "routed port": (ports("<switchport-conf><switchport>false</switchport></switchport-conf>"), [PORT, " no switchport"]),
    "twin node": (ports(f"<switchport-config>{ACCESS}</switchport-config>{ACCESS}"), [PORT, " switchport mode access"]),
    "no mode": (switchport("<access @switch><vlan><vlan>10</vlan></vlan></access>"), [PORT, " switchport access vlan 10"]),
    "open trunk": (switchport("<mode @switch><trunk/></mode>"), [PORT, " switchport mode trunk"]),
    "long trunk": (
        switchport("""<trunk @switch><allowed><vlan-v2><vlan-choices><vlans>1,2,5-9</vlans></vlan-choices><add-vlans>
            <add><vlans>20</vlans></add><add><vlans>30</vlans></add></add-vlans></vlan-v2></allowed></trunk>"""),
        [PORT, *(f" switchport trunk allowed vlan {words}" for words in ("1,2,5-9", "add 20", "add 30"))],
    ),
    "learned address": (
        switchport("""<port-security-config @switch><port-security><mac-address-config><mac-address><hw-address-access>
            <hw-address>0000.5e00.5301</hw-address><sticky>sticky</sticky></hw-address-access></mac-address></mac-address-config>
            </port-security></port-security-config>"""),
        [PORT, " switchport port-security mac-address sticky 0000.5e00.5301"],
    ),
    "joined flags": (traps("<snmp><linkup/><linkdown/></snmp>"), ["snmp-server enable traps snmp linkdown linkup"]),
    "not all traps": (traps("<future/>"), ["snmp-server enable enable-choice traps future"]),
    "node without a key": (ports("<ip><mask-reply>false</mask-reply></ip><future>1</future>"), [PORT, " no ip mask-reply", "interface GigabitEthernet 1/0/1 future 1"]),
    "word without a key": (
        "<line><vty><first>0</first><session-timeout><session-timeout-value>5</session-timeout-value><output/></session-timeout></vty></line>",
        ["line vty 0", " session-timeout 5 output"],
    ),
}  # fmt: skip


@pytest.mark.parametrize(("body", "lines"), LISTINGS.values(), ids=LISTINGS)
def test_a_listing_has_the_printed_commands_and_accounts_for_each_value(body, lines):
    state = build_state(body)
    listing = state.build_listing()
    assert format_paths(line.path for line in listing) == lines
    assert sorted(value for line in listing for value in line.values) == sorted(state.lines)


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    body = acl(WEB, TO_HOST, OPEN) + NUMBERED + ports(ADDRESS) + "<future>1</future>"
    return record(tmp_path_factory.mktemp("history"), body)


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("permit ip any any", [EDGE, " 30 permit ip any any"]),
        ("deny ip any any", []),
        ("permit ip host 192.0.2.8 any", []),
        ("permit tcp any any eq 80", [EDGE, " 10 permit tcp any any eq www"]),
        ("edge  eq WWW", [EDGE, " 10 permit tcp any any eq www"]),
        ("access-list 7 permit host 192.0.2.9", ["ip access-list standard 7", " 10 permit 192.0.2.9"]),
        ("Gi1/0/1 ip address 192.0.2.2 255.255.255.0", [PORT, " ip address 192.0.2.2 255.255.255.0"]),
        ("primary", [PORT, " ip address 192.0.2.2 255.255.255.0"]),
        ("future", ["future 1"]),
    ],
)
def test_a_search_finds_a_command_by_its_words_or_by_its_stored_lines(repository, text, lines):
    assert search(repository, text) == lines


def test_a_search_keeps_the_stored_lines_and_counts_those_without_a_command(repository):
    answer = search_configurations(repository, [SWITCH], "primary")
    assert [match.line.split()[-2] for match in answer.matches] == ["address", "mask"]
    assert (answer.match_count, answer.merged_count, answer.line_count, answer.without_command) == (2, 1, 9, 1)


def test_a_default_that_is_not_reported_is_found_only_by_its_whole_line(tmp_path):
    repository = record(tmp_path, "<service><password-encryption/></service>")
    assert search(repository, "no aaa new-model") == ["no aaa new-model"]
    assert search(repository, "aaa new-model") == search(repository, "no service password-encryption") == []


@pytest.mark.parametrize(
    ("text", "numbers"),
    [("no shutdown", [1, 3]), ("gi1/0/3 no shutdown", [3]), ("duplex auto", [1, 2]), ("no duplex auto", [])],
)
def test_a_default_of_a_port_is_found_on_each_port_that_has_it(tmp_path, text, numbers):
    body = ports("", "<shutdown/><duplex @ethernet>auto</duplex>", "<duplex @ethernet>full</duplex>")
    answer = search_configurations(record(tmp_path, body, "17.15", "XE", "C9000"), [SWITCH], text)
    assert sorted(match.path[0] for match in answer.matches) == [f"interface GigabitEthernet1/0/{n}" for n in numbers]
    assert answer.match_count == len(numbers)


@pytest.mark.parametrize(
    ("body", "release", "platform", "is_found"),
    [
        (ports(""), "17.15", "C9000", True),
        ("<switch @switch><number>1</number><provision>c9300-24t</provision></switch>", "17.15", "", True),
        ("<spanning-tree><mode @spanning-tree>mst</mode></spanning-tree>", "17.15", "C9000", False),
        (ports(""), "17.15", "C8000V", False),
        (ports(""), "17.15", "", False),
        (ports(""), "16.12", "C9000", False),
    ],
)
def test_a_default_is_found_only_if_the_release_and_the_platform_have_it(tmp_path, body, release, platform, is_found):
    line = "spanning-tree mode rapid-pvst"
    assert search(record(tmp_path, body, release, "XE", platform), line) == [line] * is_found


def test_each_default_of_the_table_fits_the_model(tmp_path):
    repository = record(tmp_path, ports(""), "17.15", "XE", "C9000")
    assert [command for command in load_command_table()["$implied"][0] if not search(repository, command)] == []


@pytest.mark.parametrize(
    ("text", "is_found"),
    [
        ('banner motd ^C\nNo entry\nAsk "operations"\n^C', True),
        ("banner motd ^CNo entry", True),
        ("banner motd #No entry#", True),
        ('Ask "operations"', True),
        ("banner motd ^CWelcome^C", False),
        ("banner motd *****", False),
        ("banner login ^CNo entry^C", False),
    ],
)
def test_a_banner_of_several_lines_is_found_as_it_is_printed_or_typed(tmp_path, text, is_found):
    repository = record(tmp_path, '<banner><motd><banner>No entry\nAsk "operations"</banner></motd></banner>')
    assert bool(search(repository, text)) == is_found


def test_a_setting_in_an_older_node_is_found_once(tmp_path):
    repository = record(tmp_path, ports(ACCESS), "16.12")
    assert search(repository, "switchport mode access") == [PORT, " switchport mode access"]


def test_a_router_is_searched_by_its_stored_lines(tmp_path):
    repository = record(tmp_path, "<vrfs @um-vrf-cfg><vrf><vrf-name>RED</vrf-name></vrf></vrfs>", "24.4", "XR")
    assert search(repository, "red vrf") == ["vrfs vrf RED"]
    assert search_configurations(repository, [SWITCH], "blue").without_command == 1


def test_a_configuration_that_cannot_be_listed_is_searched_by_its_stored_lines(tmp_path, monkeypatch):
    monkeypatch.setattr(StoredState, "build_listing", lambda *_: int("unexpected"))
    answer = search_configurations(record(tmp_path, "<hostname>a</hostname>"), [SWITCH], "hostname")
    assert (answer.match_count, answer.without_command) == (1, 1)


def test_a_configuration_that_cannot_be_listed_is_compared_by_its_stored_lines(monkeypatch):
    monkeypatch.setattr(StoredState, "build_listing", lambda *_: int("unexpected"))
    new = build_state("<hostname>b</hostname>")
    assert diff_commands(build_state("<hostname>a</hostname>"), new) == ["- hostname a", "+ hostname b"]
    assert diff_commands(None, new) == ["+ hostname b"]


def test_an_index_that_is_outdated_or_damaged_is_built_again_and_masking_deletes_it(tmp_path):
    update_index(record(tmp_path, acl(WEB)), SWITCH)
    repository = record(tmp_path, acl(OPEN))
    assert search(repository, "permit ip any any")

    index = tmp_path.joinpath(DIRECTORY_NAME, *SWITCH)
    index.write_bytes(index.read_bytes()[:-9])
    assert search(repository, "permit ip any any")

    repository.replace_contents(SWITCH, {})
    assert not index.exists()


def test_a_device_that_is_not_indexed_in_time_is_a_gap(tmp_path):
    repository = record(tmp_path, acl(OPEN))
    clock = SimpleNamespace(boot_s=count(step=1000).__next__)
    late = search_configurations(repository, [SWITCH], "permit ip any any", clock=clock)
    assert (late.match_count, [gap.reason for gap in late.gaps]) == (0, ["IndexPending"])

    update_index(repository, SWITCH)
    indexed = search_configurations(repository, [SWITCH], "permit ip any any", clock=clock)
    assert (indexed.match_count, indexed.gaps) == (1, ())


@pytest.mark.parametrize(("hidden", "is_change"), [("a&b", False), ("other", True)])
def test_a_value_that_an_earlier_release_masked_is_found_after_the_next_read(tmp_path, hidden, is_change):
    mask = SecretMask(b"key")
    repository = record(tmp_path, ports(f"<description>{mask.format_masked(hidden)}</description>"))
    content = build_state(ports("<description>a&amp;b</description>")).content
    entry = repository.append(SWITCH, content, StateOrigin(), START, lambda last: reveal_values(last, content, mask))
    assert (entry.is_outside_change, search(repository, "a&b")) == (is_change, [PORT, " description a&b"])


def test_a_difference_has_whole_commands_below_their_parent():
    old = build_state(acl(WEB) + ports(ADDRESS, "<shutdown/>"))
    new = build_state(acl(WEB) + ports(ADDRESS.replace("255.0", "128.0"), "<shutdown/>"))
    lines = [f"  {PORT}", "-  ip address 192.0.2.2 255.255.255.0", "+  ip address 192.0.2.2 255.255.128.0"]
    assert diff_commands(old, new) == lines


def test_a_changed_secret_shows_as_two_fingerprints():
    states = [build_state(f"<enable><secret><secret>{text}</secret></secret></enable>") for text in ("tulip", "aster")]
    assert [line[:-12] for line in diff_commands(*states)] == ["- enable secret masked-", "+ enable secret masked-"]
