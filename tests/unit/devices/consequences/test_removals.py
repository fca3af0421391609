"""A removal of something in use is held, unless it is harmless or something shows that nothing is lost."""

import fnmatch
import re
from functools import cache
from pathlib import Path

import pytest

from gitops_ctl.devices.consequences.analysis import find_outages
from gitops_ctl.devices.consequences.model import Effect, Level
from gitops_ctl.devices.consequences.removals import keys
from gitops_ctl.devices.consequences.removals.subjects import SUBJECTS
from gitops_ctl.devices.consequences.switch import may_worsen
from tests.support.devices.consequences.campus import GI, TE, Campus, build_redundant

KEYS = Path(__file__).parents[4] / "docs/reference/configuration-keys.md"
TRUNK = "switchport mode trunk; switchport trunk allowed vlan 10,20,99"
DESKS = "int range gi1/0/1 - 3"
BGP = "router bgp 64500"
FAMILY = f"{BGP}; address-family ipv4"
BOGONS = "ip prefix-list BOGONS seq 90 permit 0.0.0.0/0 le 32; ip prefix-list BOGONS seq 10 deny"


@cache
def build_branch():
    """A router with NAT, two providers and a tunnel. Its LAN leads to a switch that is not managed."""
    return Campus({}).edit(
        "edge: ip routing; "
        "int gi0/0/0; ip address 203.0.113.2 255.255.255.252; ip nat outside; "
        "int gi0/0/1; ip address 203.0.113.6 255.255.255.252; ip nat outside; "
        "int gi0/0/2; ip address 192.0.2.1 255.255.255.0; ip nat inside; service-policy output VOICE; "
        "int gi0/0/3; ip address 198.18.0.1 255.255.255.252; "
        "int lo0; ip address 198.18.255.1 255.255.255.255; int lo9; ip address 198.18.255.9 255.255.255.255; "
        "int tunnel1; ip address 198.18.1.1 255.255.255.252; tunnel source Loopback0; tunnel destination 198.51.100.9; exit; "
        "ip route 0.0.0.0 0.0.0.0 203.0.113.1; ip route 0.0.0.0 0.0.0.0 203.0.113.5 200; "
        "ip route 10.0.0.0 255.0.0.0 198.18.0.2; ip route 10.1.0.0 255.255.0.0 198.18.0.2; "
        "ip route 172.16.0.0 255.255.0.0 198.18.0.2; "
        "ip access-list standard INSIDE; 10 permit 192.0.2.0 0.0.0.255; 20 permit 10.0.0.0 0.255.255.255; "
        "25 permit 192.168.9.0 0.0.0.255; "
        "ip access-list standard OLD; 10 permit any; exit; "
        "ip nat inside source list INSIDE interface GigabitEthernet0/0/0 overload; "
        "ip nat inside source static tcp 192.0.2.80 443 203.0.113.2 443 extendable; "
        "ip dhcp pool LAN; network 192.0.2.0 255.255.255.0; default-router 192.0.2.1; dns-server 10.0.0.53 10.0.0.54; "
        "ip dhcp pool GONE; network 192.168.9.0 255.255.255.0; exit; "
        "policy-map VOICE; class class-default; exit; exit; ntp server 10.0.0.123; logging host 10.0.0.14"
    )


@cache
def build_border():
    """A router with BGP sessions to two providers, and one that is shut down."""
    return Campus({}).edit(
        "edge: ip routing; int gi0/0/0; ip address 203.0.113.2 255.255.255.252; "
        "int gi0/0/1; ip address 203.0.113.6 255.255.255.252; exit; ip route 192.0.2.0 255.255.255.0 Null0; "
        "ip prefix-list OWN seq 10 permit 192.0.2.0/24; ip prefix-list SPARE seq 10 permit 198.18.0.0/15; "
        "route-map OUT permit 10; match ip address prefix-list OWN; set metric 10; "
        "route-map SPARE permit 10; match ip address prefix-list SPARE; exit; "
        f"{BGP}; neighbor 203.0.113.1 remote-as 64501; neighbor 203.0.113.5 remote-as 64502; "
        "neighbor 203.0.113.9 remote-as 64503; neighbor 203.0.113.9 shutdown; "
        "address-family ipv4; network 192.0.2.0 mask 255.255.255.0; neighbor 203.0.113.1 activate; "
        "neighbor 203.0.113.5 activate; neighbor 203.0.113.1 route-map OUT out; neighbor 203.0.113.5 route-map OUT out"
    )


@cache
def build_core():
    """A core under MST with a few desks. Its closets, one of them on a port channel, and its firewall are not managed."""
    campus = Campus({}).edit(
        "core: ip routing; vtp mode transparent; vlan 10; vlan 20; vlan 70; vlan 99; exit; spanning-tree mode mst; "
        "spanning-tree mst configuration; name CAMPUS; instance 1 vlan 10; exit; "
        "int vlan10; ip address 198.51.100.1 255.255.255.0; ip helper-address 192.0.2.67; ip helper-address 192.0.2.68; "
        "int vlan20; ip address 203.0.113.1 255.255.255.0; ip helper-address 192.0.2.67; "
        "ip address 198.19.0.1 255.255.255.0 secondary; "
        "int vlan99; ip address 192.0.2.2 255.255.255.0; standby 99 ip 192.0.2.1; "
        f"int te1/0/1; {TRUNK},70; int po1; {TRUNK}; int range te1/0/3 - 4; {TRUNK}; channel-group 1 mode active; "
        f"{DESKS}; switchport mode access; switchport access vlan 10; switchport voice vlan 20; spanning-tree portfast; "
        "int te1/0/9; no switchport; ip address 198.18.0.1 255.255.255.252; exit; ip route 0.0.0.0 0.0.0.0 198.18.0.2; "
        "router ospf 1; network 198.18.0.0 0.0.0.3 area 1; redistribute connected subnets"
    )
    campus = campus.cable("core", f"{TE}1/0/1", "desk-1", f"{GI}0/1").cable("core", f"{TE}1/0/9", "router-1", "port1")
    return campus.cable("core", f"{TE}1/0/3", "desk-2", f"{GI}0/1").cable("core", f"{TE}1/0/4", "desk-2", f"{GI}0/2")


@cache
def build_transit():
    """A router without hosts, between a provider and an OSPF neighbor that is not managed."""
    return Campus({}).edit(
        "edge: int gi0/0/0; ip address 198.18.0.1 255.255.255.252; int gi0/0/1; ip address 203.0.113.2 255.255.255.252; "
        "exit; ip route 0.0.0.0 0.0.0.0 203.0.113.1; "
        "router ospf 1; network 198.18.0.0 0.0.0.3 area 0; default-information originate"
    )


MISTAKES = {
    build_branch: (
        "int gi0/0/0; no ip nat outside",
        "ip access-list standard INSIDE; no 20",
        "ip access-list standard INSIDE; 5 deny 10.0.0.0 0.255.255.255",
        "no ip access-list standard INSIDE",
        "no ip nat inside source static tcp 192.0.2.80 443 203.0.113.2 443 extendable",
        "no ip route 172.16.0.0 255.255.0.0 198.18.0.2",
        "no ip route 10.0.0.0 255.0.0.0 198.18.0.2",
        "no ip route 0.0.0.0 0.0.0.0 203.0.113.1; ip route 0.0.0.0 0.0.0.0 203.0.113.3",
        "int gi0/0/2; shutdown",
        "int gi0/0/2; ip address 192.0.3.1 255.255.255.0",
        "int gi0/0/3; shutdown",
        "int gi0/0/3; ip address 198.18.0.5 255.255.255.252",
        "int range gi0/0/0 - 1; shutdown",
        "int gi0/0/2; duplex half",
        "int gi0/0/2; ip policy route-map OTHER",
        "int gi0/0/2; zone-member security INSIDE",
        "int gi0/0/2; ip access-group MISSING in",
        "int tunnel1; shutdown",
        "int tunnel1; tunnel destination 198.51.100.10",
        "int tunnel1; tunnel key 7",
        "no int lo0",
        "no ip dhcp pool LAN",
        "ip dhcp pool LAN; default-router 192.0.2.254",
        "ip dhcp pool LAN; dns-server 10.0.0.35",
        "no ip routing",
    ),
    build_border: (
        "no router bgp 64500",
        f"{BGP}; neighbor 203.0.113.1 shutdown; neighbor 203.0.113.5 shutdown",
        f"{BGP}; neighbor 203.0.113.1 password example",
        f"{FAMILY}; no network 192.0.2.0 mask 255.255.255.0",
        f"{FAMILY}; neighbor 203.0.113.1 filter-list 9 in",
        f"{FAMILY}; neighbor 203.0.113.1 maximum-prefix 10",
        "no ip route 192.0.2.0 255.255.255.0 Null0",
        "no ip prefix-list OWN seq 10 permit 192.0.2.0/24; ip prefix-list OWN seq 10 permit 192.0.2.0/25",
        "route-map OUT deny 5",
        f"route-map IN permit 10; match as-path 9; set local-preference 200; {FAMILY}; "
        "neighbor 203.0.113.1 route-map IN in; neighbor 203.0.113.5 route-map IN in",
        f"{BOGONS} 0.0.0.0/0; {FAMILY}; neighbor 203.0.113.1 prefix-list BOGONS in; neighbor 203.0.113.5 prefix-list BOGONS in",
        "route-map OUT permit 10; match as-path 9",
        "no route-map OUT",
    ),
    build_core: (
        "int te1/0/1; switchport trunk allowed vlan 40",
        "int te1/0/1; switchport trunk native vlan 99",
        "int te1/0/1; shutdown",
        "int te1/0/1; spanning-tree bpdufilter enable",
        "int po1; switchport trunk allowed vlan remove 20",
        "int range te1/0/3 - 4; shutdown",
        "int vlan20; no ip helper-address 192.0.2.67; ip helper-address 192.0.2.76",
        "int vlan99; no standby 99",
        "int vlan20; no ip address 198.19.0.1 255.255.255.0 secondary",
        "int vlan99; vrf forwarding RED; ip address 192.0.2.2 255.255.255.0",
        "int vlan99; standby version 2",
        "spanning-tree mst configuration; instance 1 vlan 20",
        "spanning-tree mst configuration; revision 2",
        "router ospf 1; no redistribute connected",
        "router ospf 1; area 1 stub",
        "router ospf 1; distribute-list 9 in",
        "int te1/0/9; ip ospf hello-interval 2",
        f"{DESKS}; no switchport voice vlan",
        f"{DESKS}; ip verify source",
        f"{DESKS}; power inline never",
        f"template SHUT; access-session port-control auto; access-session closed; {DESKS}; source template SHUT",
        "no cdp run",
    ),
    build_transit: (
        "router ospf 1; passive-interface gi0/0/0",
        "router ospf 1; passive-interface default",
        "router ospf 1; no network 198.18.0.0 0.0.0.3 area 0",
        "router ospf 1; no default-information originate",
        "router ospf 1; area 0 authentication message-digest",
        "no router ospf 1",
        "no ip route 0.0.0.0 0.0.0.0 203.0.113.1",
        "no ip routing",
        "int gi0/0/0; shutdown",
        "int gi0/0/0; ip ospf 1 area 1",
        "int gi0/0/0; ip ospf network point-to-point",
        "int gi0/0/0; ip mtu 1400",
        "int gi0/0/0; vrf forwarding RED",
        "ip access-list extended IN; 10 permit tcp any any; int gi0/0/0; ip access-group IN in",
    ),
}
SOUND = {
    build_branch: (
        "no ip access-list standard OLD",
        "ip access-list standard INSIDE; 30 permit 172.16.0.0 0.0.255.255",
        "ip access-list standard INSIDE; no 20; 22 permit 10.0.0.0 0.255.255.255; 90 deny any",
        "ip access-list standard INSIDE; no 10; 10 permit 192.0.0.0 0.0.255.255",
        "ip access-list standard INSIDE; no 25",
        "ip nat inside source static tcp 192.0.2.81 22 203.0.113.2 22 extendable",
        "no ip route 10.1.0.0 255.255.0.0 198.18.0.2",
        "no ip route 0.0.0.0 0.0.0.0 203.0.113.5 200",
        "int gi0/0/1; shutdown",
        "int gi0/0/2; ip address 192.0.2.1 255.255.254.0",
        "int gi0/0/2; no service-policy output VOICE; exit; no policy-map VOICE",
        "int gi0/0/2; description LAN; no ip redirects",
        "int tunnel1; bandwidth 10000",
        "no int lo9",
        "no ip dhcp pool GONE",
        "ip dhcp pool LAN; lease 2; dns-server 10.0.0.53 10.0.0.55",
        "no ntp server 10.0.0.123; ntp server 10.0.0.124; no logging host 10.0.0.14; logging host 10.0.0.15",
    ),
    build_border: (
        f"{BGP}; neighbor 203.0.113.5 shutdown",
        f"{BGP}; no neighbor 203.0.113.9",
        f"{BGP}; no neighbor 203.0.113.9 shutdown",
        f"{BGP}; neighbor 203.0.113.13 remote-as 64504; neighbor 203.0.113.13 password example; "
        "address-family ipv4; neighbor 203.0.113.13 route-map OUT out",
        f"{FAMILY}; network 198.51.100.0 mask 255.255.255.0",
        "int gi0/0/1; shutdown",
        "no ip prefix-list OWN seq 10 permit 192.0.2.0/24; ip prefix-list OWN seq 10 permit 192.0.2.0/23 le 24",
        "ip prefix-list OWN seq 20 permit 198.51.100.0/24",
        "route-map OUT permit 10; set metric 20; set as-path prepend 64500",
        f"route-map IN permit 10; set local-preference 200; {FAMILY}; neighbor 203.0.113.1 route-map IN in",
        f"{BOGONS} 192.168.0.0/16 le 32; {FAMILY}; neighbor 203.0.113.1 prefix-list BOGONS in",
        "no route-map SPARE; no ip prefix-list SPARE",
    ),
    build_core: (
        "int te1/0/1; switchport trunk allowed vlan add 40",
        "int te1/0/1; switchport trunk allowed vlan remove 70; exit; no vlan 70",
        "int te1/0/1; switchport nonegotiate; spanning-tree guard root; storm-control broadcast level 5",
        "int te1/0/3; shutdown",
        "int vlan10; no ip helper-address 192.0.2.68",
        "int vlan20; no ip helper-address 192.0.2.67; ip helper-address 192.0.2.68",
        "int vlan99; standby 99 priority 110; standby 99 preempt",
        "int te1/0/9; ip ospf cost 50",
        "router ospf 1; passive-interface vlan10; auto-cost reference-bandwidth 100000",
        "spanning-tree mst 1 priority 4096",
        f"{DESKS}; shutdown",
        f"{DESKS}; switchport access vlan 20; no switchport voice vlan",
        f"{DESKS}; spanning-tree bpduguard enable; switchport port-security maximum 3; switchport port-security",
        "int gi1/0/1; no switchport voice vlan; power inline never",
    ),
}


def list_cases(table):
    return [pytest.param(build, ticket, id=f"{build.__name__}: {ticket}") for build in table for ticket in table[build]]


def select_held(campus, ticket):
    """The guard's analysis must find the same as that of a preview."""
    held = [item for item in campus.judge(ticket) if item.needs_consent]
    assert set(find_outages(campus.switches, campus.edit(ticket).switches, campus.cabling)) == set(held)
    return held


@pytest.mark.parametrize(("build", "ticket"), list_cases(MISTAKES))
def test_a_removal_of_something_in_use_is_held(build, ticket):
    (device,) = build().configurations
    held = select_held(build(), f"{device}: {ticket}")

    assert {cause.device for item in held for cause in item.causes} == {device}


@pytest.mark.parametrize(("build", "ticket"), list_cases(SOUND))
def test_an_everyday_change_is_free(build, ticket):
    (device,) = build().configurations
    assert select_held(build(), f"{device}: {ticket}") == []


def test_a_doubt_names_its_subject_and_the_place_of_each_edit():
    (found,) = build_branch().judge("edge: int tunnel1; tunnel destination 198.51.100.10; tunnel key 7")

    assert (found.level, found.effect, found.name) == (Level.UNKNOWN, Effect.REMOVAL_UNPROVEN, "edge:setting-tunnel")
    assert [(cause.interface, cause.pointer) for cause in found.causes] == [
        ("Tunnel1", "/interfaces/tunnels/0/tunnel_destination_ipv4"),
        ("Tunnel1", "/interfaces/tunnels/0/tunnel_key"),
    ]


def test_a_key_that_no_table_has_is_named_when_it_comes_and_held_when_it_goes():
    ticket = "core: int vlan10; ip pim sparse-mode"
    (added,) = build_core().judge(ticket)
    (removed,) = build_core().edit(ticket).judge(ticket.replace("ip pim", "no ip pim"))

    assert (added.effect, added.needs_consent) == (Effect.NOT_MODELLED, False)
    assert (removed.name, removed.needs_consent) == ("core:setting-pim", True)


@pytest.mark.parametrize("name", ["99", "DESKS"])
def test_a_list_is_not_used_by_an_hsrp_group_or_a_pool_of_its_name(name):
    campus = build_core().edit(f"core: ip dhcp pool DESKS; exit; ip access-list standard {name}; 10 permit any")
    assert campus.judge(f"core: no ip access-list standard {name}") == []


@pytest.mark.parametrize(
    ("lines", "is_held"),
    [
        ("5 deny ip any 172.16.0.0 0.0.255.255", False),
        ("5 deny ip 10.0.0.0 0.0.0.255 any", True),
        ("no 10; 10 permit ip 10.0.0.0 0.255.255.255 any", False),
        ("no 10; 10 permit tcp 10.0.0.0 0.255.255.255 any", True),
    ],
)
def test_an_extended_list_of_nat_may_grow_or_exempt_a_destination(lines, is_held):
    campus = build_branch().edit(
        "edge: ip access-list extended MORE; 10 permit ip 10.0.0.0 0.0.255.255 any; exit; "
        "ip nat inside source list MORE interface GigabitEthernet0/0/1 overload"
    )
    assert bool(select_held(campus, f"edge: ip access-list extended MORE; {lines}")) is is_held


@pytest.mark.parametrize(("mode", "is_held"), [("multi-auth", False), ("single-host", True)])
def test_closed_ports_may_admit_more_hosts(mode, is_held):
    campus = build_core().edit(
        f"core: {DESKS}; authentication port-control auto; authentication host-mode multi-domain"
    )
    assert bool(select_held(campus, f"core: {DESKS}; authentication host-mode {mode}")) is is_held


def test_one_of_two_gateways_is_held_when_its_address_leaves_the_subnet():
    ticket = "dist-2: int vlan10; ip address 198.51.{}.7 255.255.255.0"

    assert select_held(build_redundant(), ticket.format(100)) == []
    assert [item.name for item in select_held(build_redundant(), ticket.format(101))] == ["dist-2:setting-interface"]


@pytest.mark.parametrize(("snooping", "is_held"), [("", True), ("; ip dhcp snooping; ip dhcp snooping vlan 99", False)])
def test_arp_inspection_needs_bindings_for_the_hosts_behind_a_switch_that_is_not_managed(snooping, is_held):
    campus = build_core().edit("core: int vlan99; ip helper-address 192.0.2.67" + snooping)
    assert bool(select_held(campus, "core: ip arp inspection vlan 99")) is is_held


def test_an_outage_hides_no_other_removal_of_its_switch():
    static = "no ip nat inside source static tcp 192.0.2.80 443 203.0.113.2 443 extendable"
    names = {item.name for item in select_held(build_branch(), f"edge: int gi0/0/2; shutdown; exit; {static}")}

    assert names > {"edge:setting-nat"}


@pytest.mark.parametrize(
    ("build", "setup", "ticket"),
    [
        (build_transit, "ip dhcp pool FAR; network 10.77.0.0 255.255.255.0", "no ip dhcp pool FAR"),
        (
            build_transit,
            "ip route 10.50.0.0 255.255.0.0 203.0.113.1; router ospf 1; redistribute static subnets",
            "no ip route 10.50.0.0 255.255.0.0 203.0.113.1",
        ),
        (
            build_border,
            f"route-map NONE deny 10; {FAMILY}; neighbor 203.0.113.5 route-map NONE in; neighbor 203.0.113.5 route-map NONE out",
            f"{BGP}; neighbor 203.0.113.1 shutdown",
        ),
        (
            build_branch,
            "ip access-list standard FAR; 10 permit host 198.51.100.7; 20 permit host 192.0.2.9; "
            "route-map VIA permit 10; match ip address FAR; int gi0/0/0; ip policy route-map VIA",
            "ip access-list standard FAR; no 10",
        ),
    ],
    ids=[
        "pool of a remote subnet",
        "announced route",
        "second session without routes",
        "source behind the default route",
    ],
)
def test_what_only_looks_unused_or_redundant_is_held(build, setup, ticket):
    assert select_held(build().edit(f"edge: {setup}"), f"edge: {ticket}")


def test_a_port_without_a_link_is_not_in_use():
    campus = build_core().sample("core", down={f"{GI}1/0/{number}" for number in (1, 2, 3)})
    assert campus.judge(f"core: {DESKS}; power inline never") == []


def test_a_shared_setting_is_free_once_the_managed_neighbors_agree():
    first = "dist-1: int vlan10; standby version 2"
    second = "dist-2: int vlan10; standby version 2"

    assert select_held(build_redundant(), first)
    assert select_held(build_redundant(), f"{first} + {second}") == []
    assert select_held(build_redundant().edit(second), first) == []


@pytest.mark.parametrize(
    "ticket", ["no ip access-list standard OLD", "int gi0/0/0; description WAN", "no ntp server 10.0.0.123"]
)
def test_a_harmless_edit_needs_no_other_switch(ticket):
    assert not may_worsen(build_branch().switches["edge"], build_branch().edit(f"edge: {ticket}").switches["edge"])


def test_each_key_of_a_table_is_a_key_of_the_data():
    lines = (line.split()[0] for line in KEYS.read_text().splitlines() if line.strip())
    known = {re.sub(r"^(interfaces\.\w+|templates)\.", "interface.", f"{key}.") for key in lines}
    tables = (keys.ALL_HARMLESS, keys.ALL_MODELLED, keys.ALL_REPLACEMENTS, keys.ON_BY_DEFAULT, keys.DEFINITIONS)
    patterns = " ".join((*tables, *(subject.keys for subject in SUBJECTS))).split()

    assert [pattern for pattern in patterns if not fnmatch.filter(known, f"{pattern}.*")] == []
