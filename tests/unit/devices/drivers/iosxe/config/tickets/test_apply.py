"""A ticket changes the data as IOS changes its configuration. In the texts, `;` ends a line."""

import re

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import find_error, render_lines
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.tickets import habits
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, assign_lines, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.editor import CommandEditor
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.yang.tables.engine import validate_configuration

pytestmark = pytest.mark.ci

PORT = "int gi1/0/1"
ALLOWED = "switchport trunk allowed vlan"
TRUNK = f"{PORT};sw mode trunk;{ALLOWED}"
JOIN = "channel-group 1 mode active"
ACL = "ip access-list extended A"
OSPF = "router ospf 1"
BGP = "router bgp 1;neighbor 192.0.2.1 remote-as 2"
SVI = "int vl9;ip address 192.0.2.1 255.255.255.0"
POLICER = "policy-map P;class class-default;police cir 8000"
SECRET = "amberlantern"


def read(text):
    lookup = look_up_commands(text.replace(";", "\n"))
    assert all(line.result.is_answer for line in lookup.lines)
    return lookup.configuration


def apply(before, ticket, taken=()):
    return apply_ticket(read(before), read_ticket(ticket.replace(";", "\n")), SecretNames(taken))


@pytest.mark.parametrize(
    ("before", "ticket", "after"),
    [
        ("vlan 10;name a;vlan 20", "conf t;vlan 10;name b;vlan 30;no vlan 20;end;wr", "vlan 10;name b;vlan 30"),
        ("", "int po1.9;encapsulation dot1Q 9", "int po1.9;encapsulation dot1Q 9"),
        ("logging trap warnings", "default logging trap", ""),
        ("", "aaa server radius dynamic-author;client 192.0.2.1", "aaa server radius dynamic-author;client 192.0.2.1"),
        (f"{TRUNK} 10", f"{PORT};sw host", f"{PORT};sw mode access;{ALLOWED} 10;spanning-tree portfast"),
        (f"{PORT};{JOIN}", f"{PORT};switchport host", f"int po1;{PORT};sw mode access;spanning-tree portfast"),
        ("", "sw#configure;Configuring from terminal, memory, or network [terminal]? t;sw(config)#vlan 5", "vlan 5"),
        ("", "configure;terminal;vlan 5", "vlan 5"),
        (
            "",
            f"{POLICER}; conform-action transmit; exceed-action drop;exit;set dscp af11",
            f"{POLICER} conform-action transmit exceed-action drop;set dscp af11",
        ),
        ("vlan 10-13", "no vlan 10,12-13", "vlan 11"),
        ("", "vlan 10;name a;no vlan 10;vlan 10", "vlan 10"),
        (f"{TRUNK} 10-20", f"{PORT};{ALLOWED} remove 11;{ALLOWED} remove 12;{ALLOWED} add 30", f"{TRUNK} 10,13-20,30"),
        (f"{TRUNK} 10", f"{PORT};{ALLOWED} 20", f"{TRUNK} 20"),
        (f"{TRUNK} 10", f"{PORT};{ALLOWED} remove 10", f"{TRUNK} none"),
        (f"{TRUNK} 10", f"{PORT};no {ALLOWED}", f"{TRUNK} all"),
        (f"{TRUNK} except 10", f"{PORT};{ALLOWED} remove 11", f"{TRUNK} 1-9,12-4094"),
        (f"{PORT};sw mode trunk", f"{PORT};{ALLOWED} add 10", f"{TRUNK} all"),
        (f"{PORT};sw mode trunk", f"{PORT};{ALLOWED} remove 1", f"{TRUNK} 2-4094"),
        (f"{PORT};desc a", f"{PORT};{ALLOWED} add 10;{ALLOWED} add 20", f"{PORT};desc a;{ALLOWED} add 10,20"),
        ("", f"{PORT};sw access vlan 10;sw mode access", f"{PORT};sw mode access;sw access vlan 10"),
        (f"{PORT};sw mode access;sw access vlan 10", f"{PORT};no sw mode", f"{PORT};sw access vlan 10"),
        (f"{TRUNK} 10", f"{PORT};no switchport", f"{PORT};no switchport"),
        (f"{TRUNK} 10;desc a;shut", f"default {PORT};{PORT};desc b", f"{PORT};desc b;no shut"),
        ("int ra gi1/0/1-3;desc a", "default int range gi1/0/1 - 2", f"{PORT};int gi1/0/2;int gi1/0/3;desc a"),
        ("", "int range gi1/0/1-2,te1/1/1;shut", f"{PORT};shut;int gi1/0/2;shut;int te1/1/1;shut"),
        (f"{PORT};no cdp enable;desc a", f"{PORT};default cdp enable;no description b", PORT),
        (f"{PORT};spanning-tree portfast trunk", f"{PORT};spanning-tree portfast", f"{PORT};spanning-tree portfast"),
        (
            f"{TRUNK} 10",
            f"{PORT};channel-group 1 mode active",
            f"int po1;sw mode trunk;{ALLOWED} 10;{TRUNK} 10;channel-group 1 mode active",
        ),
        (
            "",
            f"sw(config)#{PORT};sw(config-if)#shut;%Warning: it is for hosts only;"
            " interface  when portfast is on, can cause loops.;sw(config-if)#end",
            f"{PORT};shut",
        ),
        ("", "int range gi1/0/1 \u2013 2;shut", f"{PORT};shut;int gi1/0/2;shut"),
        (
            "",
            "aaa group server tacacs+ A;^Z;conf t;ip tacacs source-interface Vlan9",
            "ip tacacs source-interface Vlan9;aaa group server tacacs+ A",
        ),
        (f"{TRUNK} 10;{JOIN}", f"int po1;{ALLOWED} add 20", f"{TRUNK} 10,20;{JOIN}"),
        (f"{TRUNK} 10;{JOIN}", f"int po1;no {ALLOWED}", f"{TRUNK} all;{JOIN}"),
        (f"{TRUNK} 10;sw trunk native vlan 9;{JOIN}", "int po1;default sw trunk native vlan", f"{TRUNK} 10;{JOIN}"),
        ("", f"{PORT};sw mode trunk;{JOIN};int po1;{ALLOWED} 10", f"{TRUNK} 10;{JOIN}"),
        (f"{PORT};mtu 2000;{JOIN}", "int po1;mtu 9000;desc a", f"int po1;mtu 9000;desc a;{PORT};mtu 9000;{JOIN}"),
        (f"{PORT};{JOIN}", "int po1;sw mode trunk", f"int po1;sw mode trunk;{PORT};{JOIN}"),
        (f"{TRUNK} 10;{JOIN}", "int po11;sw mode access", f"int po11;sw mode access;{TRUNK} 10;{JOIN}"),
        (PORT, f"{PORT};channel-group 1 mode active", f"int po1;{PORT};channel-group 1 mode active"),
        (f"{SVI};ip address 198.51.100.1 255.255.255.0 secondary", "int vl9;no ip address", "int vl9"),
        (SVI, "int vl9;vrf forwarding RED", "int vl9;vrf forwarding RED"),
        (f"int vl9;vrf forwarding RED;{SVI}", "int vl9;vrf forwarding RED", f"int vl9;vrf forwarding RED;{SVI}"),
        ("int vl9;ip access-group A in", "int vl9;ip access-group B in", "int vl9;ip access-group B in"),
        ("int vl9;ipv6 address 2001:DB8::1/64", "int vl9;no ipv6 address 2001:db8:0::1/64", "int vl9"),
        (f"{SVI};standby 1 ip 192.0.2.9;standby 1 priority 9", "int vl9;no standby 1", SVI),
        ("ntp server 192.0.2.1;ntp server 192.0.2.2", "no ntp server 192.0.2.1", "ntp server 192.0.2.2"),
        ("ip name-server 192.0.2.1 192.0.2.2", "no ip name-server 192.0.2.1", "ip name-server 192.0.2.2"),
        (
            "ip dhcp snooping vlan 1-3",
            "no ip dhcp snooping vlan 2;ip dhcp snooping vlan 9",
            "ip dhcp snooping vlan 1,3,9",
        ),
        (
            "spanning-tree vlan 1-3 priority 4096",
            "spanning-tree vlan 2 priority 8192",
            "spanning-tree vlan 1,3 priority 4096;spanning-tree vlan 2 priority 8192",
        ),
        ("username a privilege 1 secret 9 x", "username a privilege 15", "username a privilege 15 secret 9 x"),
        ("logging buffered 8192 warnings", "logging buffered 4096", "logging buffered 4096 warnings"),
        (f"{ACL};15 permit ip any any", f"{ACL};deny ip any any", f"{ACL};15 permit ip any any;25 deny ip any any"),
        (
            f"{ACL};10 permit tcp any any eq www",
            f"{ACL};permit tcp any any eq 80",
            f"{ACL};10 permit tcp any any eq www",
        ),
        (f"{ACL};10 permit tcp any any eq www", f"{ACL};no permit tcp any any eq 80", ACL),
        (f"{ACL};10 remark a;10 permit ip any any", f"{ACL};no 10;10 deny ip any any", f"{ACL};10 deny ip any any"),
        ("", f"{ACL};remark a;remark b;deny ip any any", f"{ACL};10 remark a;10 remark b;10 deny ip any any"),
        ("access-list 9 permit any", "no access-list 9;access-list 9 deny any", "access-list 9 deny any"),
        (
            "ip prefix-list P permit 10.0.0.0/8;ip prefix-list Q seq 5 deny 10.0.0.0/8",
            "no ip prefix-list P",
            "ip prefix-list Q seq 5 deny 10.0.0.0/8",
        ),
        ("route-map A permit 10;route-map A deny 20;route-map B permit 10", "no route-map A", "route-map B permit 10"),
        ("route-map A permit 10;match tag 1", "route-map A;match tag 2", "route-map A permit 10;match tag 1 2"),
        (
            f"{OSPF};passive-interface default;no passive-interface Vlan9",
            f"{OSPF};passive-interface Vlan9;no passive-interface Vlan8",
            f"{OSPF};passive-interface default;no passive-interface Vlan8",
        ),
        (f"{OSPF};passive-interface Vlan9", f"{OSPF};no passive-interface Vlan9", OSPF),
        (
            f"{BGP};address-family ipv4;neighbor 192.0.2.1 activate",
            "router bgp 1;no neighbor 192.0.2.1",
            "router bgp 1",
        ),
        (
            "line vty 0 4;length 1;line vty 5 15;length 1",
            "line vty 0 15;length 2",
            "line vty 0 4;length 2;line vty 5 15;length 2",
        ),
        (
            "line vty 0 4;length 1;line vty 5 31;length 1",
            "line vty 0 15;length 2",
            "line vty 0 4;length 2;line vty 5 15;length 2;line vty 16 31;length 1",
        ),
        ("line vty 0 15;length 1", "line vty 4;length 1", "line vty 0 15;length 1"),
        ("", "int Fo1/1/1;desc a", "interface FortyGigabitEthernet1/1/1;desc a"),
        (
            "",
            "sw(config)#aaa group server tacacs+ A;sw(config-sg-tacacs+)#server name b",
            "aaa group server tacacs+ A;server name b",
        ),
        ("", "no ip http server   ! finding 12;vlan 9 // desks;name a  #short", "no ip http server;vlan 9;name a"),
        ("", f"{PORT}   (the uplink);description a ! b", f"{PORT};description a ! b"),
        ("", f"sw(config)#{PORT};sw(config-if)#shut;%Warning: it is; a long warning;sw(config-if)#end", f"{PORT};shut"),
        (
            "",
            f"{PORT};shut;%Warning: portfast is for a single; host. Use with CAUTION;mtu 9000",
            f"{PORT};shut;mtu 9000",
        ),
        ("", "sw(config)#vlan 9;sw(config-vlan)#do sh run;vlan 8;end;sw#show vlan;VLAN Name;9 desks;sw#", "vlan 9"),
        ("", "spanning-tree vlan 9 root secondary", "spanning-tree vlan 9 priority 28672"),
        ("", "snmp ifmib ifindex persist", "snmp-server ifindex persist"),
        ("", "username a algorithm-type scrypt secret b", "username a secret 0 b"),
        ("", "logging host 192.0.2.1 transport tls port 6514", "logging host 192.0.2.1 transport tls port 6514"),
        (
            "hostname a",
            f"{PORT}; description a; hostname b;{PORT}; mtu 9000;shutdown",
            f"hostname b;{PORT};desc a;mtu 9000;shut",
        ),
    ],
)
def test_a_ticket_gives_the_configuration_that_ios_would_have(before, ticket, after):
    result = apply(before, ticket).configuration
    assert set(render_lines(result)) == set(render_lines(read(after)))
    assert find_error(result) == ""


@pytest.mark.parametrize(
    ("before", "ticket"),
    [
        ("", "vlan 10;make coffee"),
        ("", "vlan 10;4094"),
        ("", "vlan 10;do reload"),
        ("", "vlan 10;reload in 10"),
        ("", "vlan 10;copy tftp: running-config"),
        ("", "vlan 10;switchport mode access"),
        ("", "vlan 10,20;name both"),
        ("", "!;vlan 1-4094"),
        ("", "!;snmp-server community <configuration removed>"),
        ("", f"!;enable secret two {SECRET}"),
        ("", f"archive;path ftp://backup:{SECRET}@192.0.2.1/sw1"),
        ("snmp-server host 192.0.2.9 version 2c a", f"!;no snmp-server host 192.0.2.9 version 2c {SECRET}"),
        ("", f"{ACL};permit tcp any any eq 22 log 100"),
        (f"{ACL};10 permit ip any any", f"{ACL};10 deny ip any any"),
        (f"{ACL};10 permit ip any any", f"{ACL};no 10 deny ip any any"),
        (PORT, f"!;no {PORT}"),
        (f"{PORT};no switchport", f"{PORT};switchport access vlan 10"),
        (f"int po1;{PORT};channel-group 1 mode on", f"{PORT};{ALLOWED} add 10"),
        (f"int po1;{PORT};channel-group 1 mode on", "!;no interface Port-channel1"),
        ("vrf definition RED;int vl9;vrf forwarding RED", "!;no vrf definition RED"),
        (SVI, "int vl9;no ip address 192.0.2.2 255.255.255.0"),
        (f"{OSPF};area 1 stub no-summary", f"{OSPF};no area 1 stub no-summary"),
        ("snmp-server group G v3 priv read ALL access 17", "!;snmp-server group G v3 priv context vlan- match prefix"),
        ("", "vlan 9;sw(config-vlan)#name a;% Invalid input detected at '^' marker."),
        ("line vty 0 4;login local", "line vty 0 4;login"),
        (BGP, "!;router bgp 2"),
        ("line vty 0 4;transport input ssh", "line vty 0 4;no transport input"),
        ("logging trap warnings", "!;no logging trap"),
        ("username a password 0 x", f"!;username a secret {SECRET}"),
        ("ip access-list standard A", f"!;{ACL}"),
    ],
)
def test_a_line_whose_effect_is_not_certain_is_refused_by_its_number(before, ticket):
    with pytest.raises(Refused) as refused:
        apply(before, ticket)
    assert refused.value.message.replace(":", ",").startswith("line 2,")
    assert SECRET not in refused.value.message


def test_a_removal_without_effect_is_named():
    result = apply("ntp server 192.0.2.1", "hostname a;no ntp server 192.0.2.2")
    assert [number for number, _ in result.notes] == [2]


@pytest.mark.parametrize(
    ("word", "typed", "stored"), [("secret", "", "0"), ("secret", "9 ", "9"), ("password", "", "0")]
)
def test_a_new_enable_secret_states_its_type(word, typed, stored):
    system = apply("", f"enable {word} {typed}{SECRET}").configuration["system"]
    assert str(system[f"enable_{word}_type"]) == stored


def test_a_new_secret_gets_a_reference_that_nothing_else_uses():
    configuration = apply("", f"enable secret {SECRET}", taken={"SYSTEM_ENABLE_SECRET"}).configuration
    assert "SYSTEM_ENABLE_SECRET_2" in configuration["system"]["enable_secret"]
    assert SECRET not in str(configuration)


def list_refused(before, ticket):
    with pytest.raises(Refused) as refused:
        apply(before, ticket)
    return {int(number): text for number, text in re.findall(r"^line (\d+)(.*)", refused.value.message, re.MULTILINE)}


def test_all_bad_lines_are_named_but_not_those_below_a_bad_parent():
    assert list(list_refused("", f"make coffee;{PORT};mtu big;shut;int Dot11Radio0;desc a;hostname a;vlan 5000")) == [
        1,
        3,
        5,
        8,
    ]


def test_a_line_that_the_data_cannot_hold_leaves_no_trace():
    lookup = look_up_commands(f"{PORT}\nno switchport\nswitchport access vlan 10\ndescription a")
    assert [line.result for line in lookup.lines] == ["Found", "Found", "Invalid", "Found"]
    assert lookup.configuration == read(f"{PORT};no switchport;description a")


def test_explain_refuses_a_repeated_number_as_a_ticket_does():
    lookup = look_up_commands(f"{ACL}\n10 permit ip any any\n10 deny ip any any")
    assert (lookup.lines[-1].result, lookup.commands[-1]) == ("Invalid", " 10 permit ip any any")


@pytest.mark.parametrize(
    ("text", "result"),
    [
        ("snmp-server group G v3 priv read ALL;snmp-server group G v3 priv context desks", "NoKey"),
        (f"{PORT};{JOIN};{ALLOWED} add 10", "Invalid"),
        ("username a password 0 x;username a secret y", "Invalid"),
        (f"ip access-list standard A;{ACL}", "Invalid"),
    ],
)
def test_explain_gives_no_data_for_a_line_that_ios_would_not_take_that_way(text, result):
    lookup = look_up_commands(text.replace(";", "\n"))
    assert (lookup.lines[-1].result, lookup.configuration) == (result, read(text.rpartition(";")[0]))


def test_the_two_passwords_of_an_snmp_user_get_two_references():
    data = str(apply("", f"snmp-server user a G v3 auth sha {SECRET} priv aes 128 other{SECRET}").configuration)
    assert len(set(re.findall(r"SNMP\w+|USERS\w+", data))) == 2
    assert SECRET not in data


@pytest.mark.parametrize(
    ("before", "ticket", "noted"),
    [
        (f"{PORT};desc a", f"{PORT};shutdown;no shutdown", [2]),
        (f"{PORT};shutdown", f"{PORT};shutdown;no shutdown", [2]),
        (f"{TRUNK} 9", f"{PORT};{ALLOWED} 10;{ALLOWED} 20", [2]),
        (f"{TRUNK} 9", f"{PORT};{ALLOWED} 10;{ALLOWED} add 20;desc a;desc a", []),
        ("int range gi1/0/1-2", f"int range gi1/0/1-2;shutdown;{PORT};no shutdown", []),
        ("", "sw(config)#vlan 9;sw(config-vlan)#do show vlan;VLAN Name;name a;sw(config-vlan)#end", [4]),
        (f"{TRUNK} 9;sw trunk native vlan 9", f"{PORT};no sw mode;no {ALLOWED};no sw trunk native vlan;desc a", []),
        ("", "hostname a;debug ntp events;reload", [2, 3]),
        ("", "hostname a;crypto key generate rsa;How many bits in the modulus [512]:;2048;no ip finger", [2, 5]),
    ],
)
def test_a_line_without_lasting_effect_gets_a_note(before, ticket, noted):
    assert sorted(number for number, _ in apply(before, ticket).notes) == noted


def test_a_line_that_is_gone_in_the_end_refuses_the_ticket(monkeypatch):
    edit = CommandEditor.edit

    def edit_and_lose_the_hostname(editor, removed, added):
        result = edit(editor, removed, added)
        editor.configuration.pop("system", None)
        return result

    before = read("hostname a")
    monkeypatch.setattr(CommandEditor, "edit", edit_and_lose_the_hostname)
    with pytest.raises(Refused, match="hostname a"):
        apply_ticket(before, read_ticket("vlan 9"), SecretNames(()))


def test_each_switch_gets_the_lines_after_its_prompts():
    lines = read_ticket("a(config)#vlan 1\nname x\nB(config)#hostname c\nc(config)#vlan 2\na(config)#vlan 3")
    parts = assign_lines(lines, {"one": ("one", "a"), "b": ("b",)})
    assert {name: [line.number for line in own] for name, own in parts.items()} == {"one": [1, 2, 5], "b": [3, 4]}

    for names in (["a"], ["a", "b", "d"]):
        with pytest.raises(Refused):
            assign_lines(lines, {name: (name,) for name in names})


def test_a_range_with_members_of_a_port_channel_says_which_range_works():
    before = "int po1;sw mode trunk;int range gi1/0/3-4;sw mode trunk;channel-group 1 mode active"
    refused = list_refused(before, "int range gi1/0/1-6;description a;sw mode access")
    assert list(refused) == [3]

    instead = re.search("`(interface range .*?)`", refused[3])[1]
    lines = render_lines(apply(before, f"{instead};sw mode access").configuration)
    assert [line[0][-1] for line in lines if line[-1] == "switchport mode access"] == list("1256")


@pytest.mark.parametrize(("release", "key"), [("17.12", "enable_defaults_legacy_group"), ("17.15", "enable_defaults")])
def test_the_release_decides_between_the_keys_of_a_command(release, key):
    lines = read_ticket("aaa authentication enable default group ISE enable")
    result = apply_ticket({}, lines, SecretNames(()), Profile(release, "C9000"))
    assert key in result.configuration["aaa"]["authentication"]
    assert list(render_lines(result.configuration)) == [(lines[0].text,)]


def test_the_commands_of_ranges_are_counted_before_any_is_applied(monkeypatch):
    monkeypatch.delattr(CommandEditor, "edit")
    with pytest.raises(Refused, match="20,000"):
        apply_ticket({}, read_ticket("int range gi1/0/1-1000\n" + "description a\n" * 20), SecretNames(()))


def list_texts(text):
    return {line[-1] for line in render_lines(apply("", text).configuration)}


@pytest.mark.parametrize("rule", [*habits.DISPLACEMENTS, *habits.FAMILY_REMOVALS], ids=lambda rule: rule.name)
def test_the_last_line_of_an_example_takes_away_the_one_before(rule):
    earlier, _, last = rule.example.rpartition(";")
    assert rule.pattern.fullmatch(last)
    assert list_texts(earlier) - list_texts(rule.example)


@pytest.mark.parametrize("rule", [*habits.DEFAULTS, *habits.ACTIONS], ids=lambda rule: rule.name)
def test_a_default_or_an_action_is_applied_or_skipped_with_a_note(rule):
    step = apply("", rule.example).steps[-1]
    assert step.changed or (step.is_skipped and step.notes)


@pytest.mark.parametrize("macro", habits.MACROS, ids=lambda macro: macro.name)
def test_a_macro_is_stored_as_the_commands_that_it_runs(macro):
    texts = list_texts(macro.example)
    assert macro.command not in texts
    assert texts >= {text for text in macro.expansion if not text.startswith("no ")}


@pytest.mark.parametrize(
    ("ticket", "advice"),
    [
        (f"{PORT};macro apply cisco-desktop", "write its commands"),
        ("interface range macro DESKS", "after `interface range`"),
        ("auto secure", "give those lines"),
        (f"{POLICER};conform-action transmit;violate-action drop", "no violate-action"),
        (f"{POLICER};set dscp af11;exceed-action drop", "follow its `police` line"),
    ],
)
def test_a_macro_of_the_switch_and_an_action_without_a_key_are_refused_with_their_reason(ticket, advice):
    with pytest.raises(Refused, match=advice):
        apply("", ticket)


@pytest.mark.parametrize("rule", habits.LOCAL_COMMANDS, ids=lambda rule: rule.name)
def test_a_command_of_a_mode_never_becomes_the_one_around_it(rule):
    *outer, _mode, command = rule.example.split(";")
    assert (*outer, command) in render_lines(read(";".join((*outer, command))))
    assert (*outer, command) not in render_lines(look_up_commands(rule.example.replace(";", "\n")).configuration)


@pytest.mark.parametrize("name", ["Sales #2", "Lab (old)"])
def test_the_name_of_a_vlan_keeps_what_only_looks_like_a_comment(name):
    assert read(f"vlan 9;name {name}")["vlan"]["vlans"] == [{"id": 9, "name": name}]


def test_the_prompt_of_conf_t_names_the_switch_of_the_lines_after_it():
    parts = assign_lines(read_ticket("a#conf t\nvlan 1\nb#conf t\nvlan 2"), {"a": ("a",), "b": ("b",)})
    assert [[line.text for line in own if not line.is_exit] for own in parts.values()] == [["vlan 1"], ["vlan 2"]]


@pytest.mark.parametrize(
    ("before", "ticket"),
    [
        ("", f"{PORT}; service instance 1 ethernet;  shutdown"),
        ("", f"sw1#show vlan brief;{PORT};desc a;interfce gi1/0/2;shutdown"),
        ("", f"sw1#wr;{PORT};switchport acess vlan 20"),
        ("", f"sw1(config)#{PORT};sw1(config-if)#do show int status;int gi1/0/2;sw1(config-if)#shutdown"),
        ("line vty 0 4;exec-timeout 5 0;line vty 5 15;login local", "line vty 0 15;login"),
    ],
)
def test_a_line_is_neither_dropped_nor_sent_to_another_place(before, ticket):
    with pytest.raises(Refused):
        apply(before, ticket)


def test_a_command_after_a_shown_configuration_gets_a_note():
    result = apply("", "sw1(config)#vlan 10;sw1(config-vlan)#do show run | i vlan;vlan 20")
    assert [number for number, _ in result.notes] == [3]


def test_two_new_switches_with_the_factory_prompt_are_refused():
    lines = read_ticket("Switch(config)#hostname a\na(config)#vlan 9\nSwitch(config)#hostname b\nb(config)#vlan 8")
    with pytest.raises(Refused):
        assign_lines(lines, {"a": ["a"], "b": ["b"]})


@pytest.mark.parametrize(
    ("text", "same"),
    [
        (f"{PORT}; description a;!;controller T1 0/0;{' ' * 10}description b; shutdown", f"{PORT};description a"),
        (
            f"line con 0; absolute-timeout 5;{' ' * 8}line vty 0 4; exec-timeout 5 0",
            "line con 0;line vty 0 4;exec-timeout 5 0",
        ),
    ],
)
def test_the_spaces_of_a_pager_move_no_line_beside_an_unread_one(text, same):
    assert look_up_commands(text.replace(";", "\n")).configuration == read(same)


@pytest.mark.parametrize("release", ["17.12", "17.18"])
def test_each_release_takes_the_ctr_ciphers_of_ssh(release):
    data = read(
        "ip ssh server algorithm encryption aes256-ctr aes128-ctr;ip ssh client algorithm encryption aes256-ctr"
    )
    assert validate_configuration(data, Profile(release, "C9000")) == []


@pytest.mark.parametrize(("release", "count"), [("17.12", 2), ("17.18", 0)])
def test_other_algorithms_of_ssh_need_a_release_that_has_their_nodes(release, count):
    data = read("ip ssh server algorithm encryption aes256-gcm;ip ssh server algorithm hostkey rsa-sha2-512")
    assert len(validate_configuration(data, Profile(release, "C9000"))) == count
