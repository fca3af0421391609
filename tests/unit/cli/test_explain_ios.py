"""`gitops-ctl explain` for IOS commands."""

import io
import json
import shlex
import textwrap
from pathlib import Path

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import describe_command
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from tests.support.devices.config.engine import validate_configuration
from tests.support.devices.config.nac_checkout import NacCheckout

PORT = "interface GigabitEthernet1/0/5"
ALLOWED = " switchport trunk allowed vlan"
SECRET = "amberlantern"


@pytest.fixture
def checkout(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.delenv("KUBECONFIG", raising=False)
    return NacCheckout(tmp_path, capsys)


@pytest.mark.parametrize(
    ("text", "data"),
    [
        ("ip  ssh   version 2", "system: {ssh: {version: 2}}"),
        ("\x1b[32mip routing\x1b[0m", "system: {ip_routing: true}"),
        ("sw1(config)#no ip http server", "system: {http: {server: false}}"),
        ("no ip domain-lookup", "system: {ip_domain_lookup: false}"),
        ("ntp source lo 0", "ntp: {source_interface_type: Loopback, source_interface_id: 0}"),
        ("int te1/1/1", "interfaces: {ethernets: [{type: TenGigabitEthernet, id: 1/1/1}]}"),
        ("vlan 10\nname 010\nvlan 20,21", "vlan: {vlans: [{id: 10, name: '010'}, {id: 20}, {id: 21}]}"),
        ("int vl9\n desc Floor #3:  east", "interfaces: {vlans: [{id: 9, description: 'Floor #3:  east'}]}"),
        ("banner motd #\nNo entry\n! really\n#", 'banner: {motd: "No entry\\n! really"}'),
        (
            "aaa authentication login default group ISE local",
            "aaa: {authentication: {logins: [{name: default, methods: [ISE, local]}]}}",
        ),
        (
            "route-map OUT deny 5\n match ip address prefix-list P",
            "route_maps: [{name: OUT, entries: [{seq: 5, operation: deny, match: {ipv4_address_prefix_lists: [P]}}]}]",
        ),
    ],
)
def test_a_command_gives_its_data(text, data):
    assert look_up_commands(text).configuration == yaml.safe_load(data)


@pytest.mark.parametrize(
    ("text", "commands"),
    [
        (
            "conf t\nint gi 1/0/5\nsw mode acc\nsw acc vl 10\nno shut\nexit\nip routing\nend",
            ["ip routing", PORT, " switchport access vlan 10", " switchport mode access", " no shutdown"],
        ),
        (
            f"{PORT}\n switchport trunk allowed vlan 10,20\n switchport trunk allowed vlan add 30\n switchport mode trunk",
            [PORT, " switchport trunk allowed vlan 10,20,30", " switchport mode trunk"],
        ),
        (f"{PORT}\nsw trunk allowed vlan add 30", [PORT, " switchport", " switchport trunk allowed vlan add 30"]),
        ("int range gi1/0/4 - 5\nshut", ["interface GigabitEthernet1/0/4", " shutdown", PORT, " shutdown"]),
        (
            "access-list 110 permit tcp any host 192.0.2.1 eq 22\naccess-list 110 deny ip any any log",
            ["ip access-list extended 110", " 10 permit tcp any host 192.0.2.1 eq 22", " 20 deny ip any any log"],
        ),
        (
            "ip access-list standard A\n 15 permit 192.0.2.0 0.0.0.255\n deny   any",
            ["ip access-list standard A", " 15 permit 192.0.2.0 0.0.0.255", " 25 deny any"],
        ),
        (
            "snmp-server enable traps snmp linkdown linkup",
            ["snmp-server enable traps snmp linkdown", "snmp-server enable traps snmp linkup"],
        ),
        (f"{PORT}\n switchport trunk allowed vlan all", [PORT, " switchport", " switchport trunk allowed vlan all"]),
        ("policy-map A\n class B\n  priority level 1", ["policy-map A", " class B", "  priority level 1"]),
        (
            "monitor session 1 source interface Gi1/0/1 - 2 , Gi1/0/5 rx",
            [f"monitor session 1 source interface GigabitEthernet1/0/{port} rx" for port in (1, 2, 5)],
        ),
        (
            f"{PORT}\n{ALLOWED} remove 310\n{ALLOWED} remove 420\n{ALLOWED} add 310",
            [PORT, " switchport", f"{ALLOWED} add 310", f"{ALLOWED} remove 420"],
        ),
        (f"{PORT}\n{ALLOWED} remove 3\n{ALLOWED} remove 5", [PORT, " switchport", f"{ALLOWED} remove 3,5"]),
        ("ip dhcp snooping vlan 10,20\nno ip dhcp snooping vlan 20", ["ip dhcp snooping vlan 10"]),
        ("logging buffered 4096\nlogging buffered warnings", ["logging buffered 4096 warnings"]),
        ("hostname a\nhostname b", ["hostname b"]),
        (f"{PORT}\n description a\n no description\n bandwidth 1000", [PORT, " bandwidth 1000"]),
        (
            "router ospf 1\n passive-interface default\n no passive-interface Vlan9",
            ["router ospf 1", " passive-interface default", " no passive-interface Vlan9"],
        ),
    ],
)
def test_a_block_renders_back_to_what_a_switch_would_have(text, commands):
    lookup = look_up_commands(text)
    assert sorted(lookup.commands) == sorted(commands)
    assert all(line.result.is_answer for line in lookup.lines)


def test_a_line_without_its_parent_lists_each_place_with_an_example():
    (line,) = look_up_commands("description uplink").lines
    assert line.places[0].examples == ("interfaces.ethernets.type", "interfaces.ethernets.id")
    assert {"interfaces.vlans.description", "vrfs.description"} <= {place.key for place in line.places}


@pytest.mark.parametrize("indent", ["", " "])
def test_a_line_below_an_unknown_parent_does_not_go_to_the_parent_before_it(indent):
    text = f"{PORT}\n{indent}shutdown\ninterface Dot11Radio0\n{indent}description radio\nhostname a"
    assert look_up_commands(text).commands == ("hostname a", PORT, " shutdown")


@pytest.mark.parametrize(
    ("text", "result"),
    [
        ("mls qos trust cos", "NoKey"),
        ("switchport port-security mac-address sticky 0000.5e00.5301", "NoKey"),
        ("swichport mode access", "NotUnderstood"),
        ("switchport acess vlan 10", "NotUnderstood"),
        ("switchport access", "NotUnderstood"),
        ("permit tcp any", "NotUnderstood"),
        ("standby 2 authentication text word", "Found"),
        ("vrrp 1 authentication word", "Found"),
        ("alias exec sv copy run start", "Found"),
        ("no errdisable detect cause gbic-invalid", "NoKey"),
        ("no ip igmp snooping vlan 100", "NoKey"),
        ("no process cpu extended history", "NoKey"),
        ("version 26.1\nip routing", "Found"),
        ("action 1 cli command enable", "Found"),
        ("event cli pattern .* sync no skip no", "Found"),
        ("make coffee", "NotUnderstood"),
        ("permit tcp any any eq 22 log 100", "NotUnderstood"),
        ("snmp-server community <configuration removed>", "Invalid"),
        ("snmp-server community <secret hidden> RO", "Found"),
        ("snmp-server community a RO <removed>", "NotUnderstood"),
        ("vlan 1-4094", "Invalid"),
        ("ntp server 192.0.2.1 prefer key 1", "NotUnderstood"),
        ("ip nat i", "Found"),
        ("channel-group 1 mode a", "NotUnderstood"),
        ("ip unicast-routing", "NoKey"),  # `ip` is not short for `ipv6`
        ("switchport access vlan 5000", "Invalid"),
        ("ip address 192.0.2.0 255.255.255.0", "Invalid"),
        ("description ${site}", "Invalid"),
        ("no ip address", "RemoveKey"),
        ("no vlan 10", "RemoveKey"),
        ("line vty 0 4", "ParentOnly"),
    ],
)
def test_a_line_has_data_only_if_it_is_found(text, result):
    lookup = look_up_commands(text)
    assert [line.result for line in lookup.lines] == [result]
    assert bool(lookup.configuration) == (result == "Found")


@pytest.mark.parametrize(
    "text",
    [
        "enable secret {}",
        "username admin privilege 15 secret 0 {}",
        "snmp-server community {} RO",
        "no snmp-server community {}",
        "snmp-server community 7 {}",
        "snmp-server host 192.0.2.1 version 2c {}",
        "enable secret two {}",
        "enabel secret {}",
        "wlan-key {}",
        "archive\n path ftp://backup:{}@192.0.2.1/sw1",
    ],
)
def test_a_secret_is_never_printed(checkout, text):
    for form in ("wide", "json"):
        done = checkout.run("explain", text.format(SECRET), "-o", form)
        assert done.out or ErrorCode.USAGE.label in done.err
        assert SECRET not in (done.out + done.err).lower()


def test_the_output_for_stdin_passes_check_as_it_is_printed(checkout, monkeypatch):
    text = f"snmp-server community a RO\nsnmp-server community b RW\n!\n{PORT}\n switchport port-security maximum 3\n"
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(text.encode())))
    done = checkout.run("explain", "-")
    assert (done.code, done.out.count("!env")) == (0, 2)

    start = "iosxe:\n  devices:\n    - name: sw1\n      configuration:\n"
    checkout.write({"data/sw1.nac.yaml": start + textwrap.indent(done.out, " " * 8)})
    assert [problem for problem in checkout.check() if problem[1] == "error"] == []


@pytest.mark.parametrize(
    ("arguments", "kind", "code"),
    [
        (("interface Gi1/0/5", "shutdown"), "CommandExplanation", 0),
        (("ip", "routing"), "CommandExplanation", 0),
        (("mab",), "CommandExplanation", 0),
        (("mls qos",), "CommandExplanation", 1),
        (("lock held",), "Reason", 0),
        (("GC1003",), "Code", 0),
    ],
)
def test_commands_are_distinguished_from_reasons_and_codes(checkout, arguments, kind, code):
    done = checkout.run("explain", *arguments, "-o", "json")
    assert (json.loads(done.out)["kind"], done.code) == (kind, code)


@pytest.mark.parametrize(("operator", "key"), [("eq", "additional_equal_ports"), ("neq", "additional_not_equal_ports")])
def test_further_ports_of_an_entry_go_to_the_key_of_their_operator(operator, key):
    (acl,) = look_up_commands(f"permit tcp any any {operator} 22 80 110").configuration["access_lists"]["extended"]
    assert acl["entries"][0]["destination"][key] == [80, 110]


@pytest.mark.parametrize("key", ["port_chanel_id", "channel-group"])
def test_the_hint_for_an_unknown_key_has_the_right_key_and_its_command(key):
    (error,) = validate_configuration({"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1", key: 1}]}})
    assert "port_channel_id?" in error.hint
    assert "channel-group <port_channel_id>" in error.hint


@pytest.mark.parametrize(("key", "right"), [("standby", "hsrp"), ("PoE", "power_inline")])
def test_the_hint_for_the_name_of_a_feature_has_its_key(key, right):
    (error,) = validate_configuration({"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1", key: 1}]}})
    assert f"{right}?" in error.hint


def test_the_manual_shows_the_real_output(checkout):
    page = (Path(__file__).parents[3] / "docs/reference/network-as-code.md").read_text()
    section = page.split("## Find the key for a command\n")[1]
    command, _, output = section.split("```")[1].removeprefix("console\n$ gitops-ctl ").partition("\n")
    assert checkout.run(*shlex.split(command)).out == output


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ("network 192.0.2.0 255.255.255.0", "dhcp_pools.network_number"),
        ("network 192.0.2.0 0.0.0.255", "routing.eigrp_processes.networks"),
        ("router-id 192.0.2.1", "routing.ospf_processes.router_id"),
    ],
)
def test_the_usual_place_of_a_line_comes_first(text, key):
    assert look_up_commands(text).lines[0].places[0].key == key


def test_a_passive_default_without_its_exceptions_is_no_answer():
    lookup = look_up_commands("router eigrp 1\n passive-interface default\n no passive-interface Vlan9")
    assert lookup.lines[-1].result == "NoKey"


@pytest.mark.parametrize(
    ("text", "named"),
    [
        ("no ntp server 192.0.2.7", "ntp.servers[ip=192.0.2.7]"),
        ("no ip access-list extended OLD", "access_lists.extended[name=OLD]"),
        ("no ip dhcp snooping vlan 30", "30 from dhcp.snooping_vlans"),
    ],
)
def test_the_advice_for_one_entry_names_that_entry(text, named):
    assert look_up_commands(text).lines[0].message.endswith(named)


@pytest.mark.parametrize("text", ["!" * 3_000_000, "ip routing\n" * 20_001], ids=["bytes", "commands"])
def test_a_text_over_the_limits_is_refused(text):
    with pytest.raises(Refused):
        look_up_commands(text)


def test_a_key_has_the_syntax_of_its_command():
    assert describe_command("interfaces.vlans.ipv4.address_mask") == "ip address <address> <address_mask>"
    assert describe_command("interfaces.ethernets.switchport.mode") == "switchport mode <mode>"
