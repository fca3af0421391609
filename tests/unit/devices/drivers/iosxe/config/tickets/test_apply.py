"""A ticket changes the data as IOS changes its configuration. In the texts, `;` ends a line."""

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.drivers.iosxe.config.lookup.block import look_up_commands
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import find_error, render_lines
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.console import SecretNames

pytestmark = pytest.mark.ci

PORT = "int gi1/0/1"
ALLOWED = "switchport trunk allowed vlan"
TRUNK = f"{PORT};sw mode trunk;{ALLOWED}"
ACL = "ip access-list extended A"
OSPF = "router ospf 1"
BGP = "router bgp 1;neighbor 192.0.2.1 remote-as 2"
SVI = "int vl9;ip address 192.0.2.1 255.255.255.0"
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
        ("", "vlan 10;copy tftp: running-config"),
        ("", "vlan 10;switchport mode access"),
        ("", "vlan 10,20;name both"),
        ("", "!;vlan 1-4094"),
        ("", "!;snmp-server community <configuration removed>"),
        ("", f"!;enable secret two {SECRET}"),
        ("", f"archive;path ftp://backup:{SECRET}@192.0.2.1/sw1"),
        ("snmp-server community a RO", f"!;no snmp-server community {SECRET}"),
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
        ("line vty 0 15;length 1", "!;line vty 0 4;length 2"),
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


def test_a_new_secret_gets_a_reference_that_nothing_else_uses():
    configuration = apply("", f"enable secret {SECRET}", taken={"SYSTEM_ENABLE_SECRET"}).configuration
    assert "SYSTEM_ENABLE_SECRET_2" in configuration["system"]["enable_secret"]
    assert SECRET not in str(configuration)
