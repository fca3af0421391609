"""The rules of routes and lists, one row each. `tests/peers/consequences/test_frr.py` has an outside judge for OSPF."""

import pytest

from gitops_ctl.devices.consequences.routing import losses
from gitops_ctl.devices.consequences.text import find_pointer
from tests.support.devices.consequences.campus import TE, build_star, name_outages, summarize
from tests.support.devices.consequences.routed import (
    DESK_SUBNET,
    add_firewall,
    apply_list,
    build_ospf,
    build_unrouted,
    build_with_firewall,
    on_pair,
    route_port,
)

DEFAULT = "ip route 0.0.0.0 0.0.0.0 198.19.0.1"
UPLINKS = "int range te1/0/1 - 2"
BOOTP = "permit udp any any eq bootps; permit udp any any eq 1985"


def name_needs(found):
    """Return what the hosts on acc-1, and that switch itself, lose for certain."""
    return {name.removeprefix("acc-1:") for name in name_outages(found) if name.startswith("acc-1:")}


WAY_OUT = {"way-out-10", "way-out-20"}
EVERYTHING = WAY_OUT | {"dhcp-10", "dhcp-20", "dns-10", "tacacs", "login"}
OUTAGES = {
    "the default route goes": (f"core: no {DEFAULT}", WAY_OUT),
    "it is no longer originated": ("core: router ospf 1; no default-information originate", WAY_OUT),
    "it is always originated, and goes": (
        f"core: no {DEFAULT}; router ospf 1; default-information originate always",
        WAY_OUT,
    ),
    "its next hop leaves the subnet": (f"core: no {DEFAULT}; ip route 0.0.0.0 0.0.0.0 198.19.9.1", WAY_OUT),
    "it points back inside": (f"core: no {DEFAULT}; ip route 0.0.0.0 0.0.0.0 198.18.0.6", WAY_OUT),
    "the list to the firewall admits no reply": (
        f"core: {apply_list('permit ip any host 198.19.0.2', 'te1/0/20')}",
        WAY_OUT,
    ),
    "the list to the firewall is reversed": (
        f"core: {apply_list('permit tcp any any established', 'te1/0/20', 'out')}",
        WAY_OUT,
    ),
    "a subnet is no longer announced": (
        on_pair(f"router ospf 1; no network {DESK_SUBNET} area 0"),
        {"way-out-10", "dhcp-10", "dns-10"},
    ),
    "a list forgets DNS": (on_pair(apply_list(f"{BOOTP}; permit tcp any any")), {"dns-10"}),
    "a list forgets the answers of DNS": (
        on_pair(apply_list("permit tcp any any established", direction="out")),
        {"dns-10", "subnets-10"},
    ),
    "the pool loses its DNS servers": ("core: ip dhcp pool DESKS; no dns-server 192.0.2.68 192.0.2.69", {"dns-10"}),
    "the servers' list forgets TACACS+": (
        f"core: {apply_list('permit udp any any; permit tcp any eq 22 any', 'vlan64', 'out')}",
        {"tacacs"},
    ),
    "a switch's own list forgets TACACS+": (f"acc-1: {apply_list('permit tcp any any eq 22', 'vlan99')}", {"tacacs"}),
    "the list of a desk's port forgets DHCP": (
        f"acc-1: {apply_list(f'permit ip {DESK_SUBNET} any', 'gi1/0/1')}",
        {"dhcp-10"},
    ),
    "the list of a desk's port admits only DHCP": (f"acc-1: {apply_list(BOOTP, 'gi1/0/1')}", {"vlan-10"}),
    "the list of both uplinks admits only SSH": (
        f"acc-1: {apply_list('permit tcp any any eq 22', 'range te1/1/1 - 2')}",
        {"dhcp-10", "dhcp-20"} | WAY_OUT,
    ),
    "the list of both downlinks admits only DHCP": (on_pair(apply_list(BOOTP, "te1/0/1")), {"vlan-10", "vlan-20"}),
    "one end has a key": (f"core: {UPLINKS}; ip ospf authentication message-digest", EVERYTHING),
    "one end's area has a key": ("core: router ospf 1; area 0 authentication message-digest", EVERYTHING),
    "the network types differ": (f"core: {UPLINKS}; ip ospf network point-to-point", EVERYTHING),
    "the process is shut down": (on_pair("router ospf 1; shutdown"), EVERYTHING),
    "nobody can be elected": (
        f"core: {UPLINKS}; ip ospf priority 0 + {on_pair('int te1/0/24; ip ospf priority 0')}",
        EVERYTHING,
    ),
    "all interfaces become passive": (
        "core: router ospf 1; no passive-interface vlan64; passive-interface default",
        EVERYTHING,
    ),
    "an area has no way to the backbone": (
        f"core: {UPLINKS}; ip ospf 1 area 1 + "
        + on_pair(
            "int te1/0/24; ip ospf 1 area 1; int vlan10; ip ospf 1 area 2; int range vlan20 , vlan99; ip ospf 1 area 1"
        ),
        {"way-out-10", "dhcp-10", "dns-10"},
    ),
}
RISKS = {
    "one DNS server is lost": ("core: ip route 192.0.2.69 255.255.255.255 Null0", "DnsLost", "acc-1"),
    "one AAA server is lost": ("core: ip route 192.0.2.71 255.255.255.255 Null0", "AaaLost", "acc-1"),
    "one gateway's list admits only DHCP": (f"dist-1: {apply_list(BOOTP)}", "TrafficLost", "acc-1"),
    "the hosts can only answer": (
        on_pair(apply_list(f"{BOOTP}; permit tcp any any established; deny ip any any", "vlan20")),
        "TrafficLost",
        "acc-1",
    ),
    "a wildcard is too narrow": (
        on_pair(apply_list(f"{BOOTP}; permit ip 198.51.100.0 0.0.0.127 any")),
        "DnsLost",
        "acc-1",
    ),
    "half of a subnet is routed away": ("core: ip route 203.0.113.128 255.255.255.128 Null0", "RouteOutLost", "acc-1"),
    "the list to the firewall names its destinations": (
        f"core: {apply_list(f'deny ip {DESK_SUBNET} 0.0.0.0 127.255.255.255; deny ip {DESK_SUBNET} 128.0.0.0 127.255.255.255; permit ip any any', 'te1/0/20', 'out')}",
        "RouteOutLost",
        "acc-1",
    ),
}
SOUND = {
    "replies are admitted by `established`": f"core: {apply_list('permit tcp any any established', 'te1/0/20')}",
    "a VLAN is kept inside": on_pair(apply_list(f"{BOOTP}; permit ip any 192.0.2.64 0.0.0.31; deny ip any any")),
    "a trunk blocks telnet": on_pair(apply_list("deny tcp any any eq 23; permit ip any any", "te1/0/1")),
    "one host is blocked": on_pair(apply_list("deny ip host 198.51.100.77 any; permit ip any any")),
    "one host is routed away": "core: ip route 198.51.100.77 255.255.255.255 Null0",
    "an outbound list does not filter OSPF": on_pair(
        apply_list("deny ospf any any; permit ip any any", "te1/0/24", "out")
    ),
    "a floating route to Null0": "core: ip route 0.0.0.0 0.0.0.0 Null0 250",
    "a route that is never used": "core: ip route 198.51.100.0 255.255.255.128 Null0 255",
    "both ends change their timers": f"core: {UPLINKS}; ip ospf hello-interval 2 + {on_pair('int te1/0/24; ip ospf hello-interval 2')}",
    "a subnet moves to an area behind the backbone": on_pair("int vlan10; ip ospf 1 area 2"),
    "a subnet is redistributed instead": on_pair(
        f"router ospf 1; no network {DESK_SUBNET} area 0; redistribute connected subnets"
    ),
    "static defaults take over": "core: router ospf 1; no default-information originate"
    " + dist-1: ip route 0.0.0.0 0.0.0.0 198.18.0.5 + dist-2: ip route 0.0.0.0 0.0.0.0 198.18.0.9",
    "a recursive default takes over": "core: router ospf 1; no default-information originate + "
    + on_pair("ip route 0.0.0.0 0.0.0.0 192.0.2.65"),
}
# For each: what the campus has, and a change that would be an outage without it.
UNKNOWN = {
    "BGP": ("core: router bgp 65000; neighbor 198.19.0.1 remote-as 65001", f"core: no {DEFAULT}"),
    "a tracked route": (
        "core: track 1 interface te1/0/20 line-protocol; exit; ip route 0.0.0.0 0.0.0.0 te1/0/20 198.19.0.1 9 track 1",
        f"core: no {DEFAULT}",
    ),
    "a neighbor that is not managed": ("core: int te1/0/20; ip ospf 1 area 0", f"core: no {DEFAULT}"),
    "a tunnel": ("core: int tunnel1; ip address 10.9.9.1 255.255.255.252", f"core: no {DEFAULT}"),
    "policy routing": (
        on_pair("route-map P permit 10; exit; int range vlan10 , vlan20; ip policy route-map P"),
        f"core: no {DEFAULT}",
    ),
    "a route map": (
        on_pair("route-map R permit 10; router ospf 1; redistribute connected subnets route-map R"),
        on_pair(f"router ospf 1; no network {DESK_SUBNET} area 0"),
    ),
    "a distribute list": ("", on_pair("access-list 9 deny any; router ospf 1; distribute-list 9 in")),
    "a stub area on one end": ("", "core: router ospf 1; area 0 stub"),
    "an entry with a condition": ("", on_pair(apply_list(f"{BOOTP}; permit ip any any dscp ef"))),
    "NAT": ("core: int te1/0/20; ip nat outside", f"core: {apply_list('permit ip any host 198.19.0.2', 'te1/0/20')}"),
    "a zone firewall": ("", "core: int te1/0/20; zone-member security OUT"),
    "a next hop that nobody is known to have": (
        "core: int te1/0/20; ip address 198.19.0.2 255.255.255.248",
        f"core: no {DEFAULT}; ip route 0.0.0.0 0.0.0.0 198.19.0.5",
    ),
}


@pytest.mark.parametrize(("ticket", "needs"), OUTAGES.values(), ids=OUTAGES)
def test_a_need_that_loses_all_paths_is_an_outage(ticket, needs):
    found = build_with_firewall().judge(ticket)

    assert name_needs(found) == needs
    edited = {part.partition(":")[0] for part in ticket.split(" + ")}
    assert all(edited.intersection(cause.device for cause in item.causes) for item in found)


@pytest.mark.parametrize(
    ("ticket", "effect"),
    [
        (apply_list("deny ospf any 198.18.0.0 0.0.0.255; permit ip any any", "te1/0/24"), "NeighborLost"),
        (apply_list("deny udp any any eq 1985; permit ip any any"), "HellosLost"),
        ("int vlan10; ip access-group NONE in", "RemovalUnproven"),
    ],
    ids=["a list stops the unicast of OSPF", "a list stops HSRP", "the data lacks the list"],
)
def test_a_new_filter_whose_effect_is_open_is_held_as_a_doubt(ticket, effect):
    found = build_with_firewall().judge(on_pair(ticket))

    assert not name_outages(found)
    assert ("unknown", effect, "dist-1") in summarize(item for item in found if item.needs_consent)


@pytest.mark.parametrize(("ticket", "effect", "device"), RISKS.values(), ids=RISKS)
def test_a_need_that_loses_a_part_is_a_risk(ticket, effect, device):
    found = build_with_firewall().judge(ticket)

    assert not name_outages(found)
    assert ("risk", effect, device) in summarize(found)


@pytest.mark.parametrize("ticket", SOUND.values(), ids=SOUND)
def test_a_sound_change_has_no_consequence(ticket):
    assert build_with_firewall().judge(ticket) == []


@pytest.mark.parametrize(("setup", "ticket"), UNKNOWN.values(), ids=UNKNOWN)
def test_what_is_not_computed_gives_an_unknown(setup, ticket):
    campus = build_with_firewall().edit(setup) if setup else build_with_firewall()
    found = campus.judge(ticket)

    assert not name_needs(found)
    assert any(item.level == "unknown" and item.device == "acc-1" and item.doubt for item in found)


@pytest.mark.parametrize(
    "ticket",
    [
        on_pair(f"router ospf 1; no network {DESK_SUBNET} area 0"),
        "core: router ospf 1; no default-information originate",
    ],
)
def test_a_withdrawn_route_is_unknown_where_the_paths_were_in_doubt_before(ticket):
    doubts = "core: int te1/0/20; ip ospf 1 area 0 + " + on_pair(
        "int tunnel1; ip address 10.9.9.1 255.255.255.252; exit; access-list 9 permit any; router ospf 1; distribute-list 9 in"
    )
    found = build_with_firewall().edit(doubts).judge(ticket)

    assert {item.level for item in found if item.device == "acc-1"} == {"unknown"}


def test_a_list_that_admits_nothing_is_a_risk_in_a_vlan_without_known_hosts():
    campus = build_with_firewall().edit(
        "core: vlan 70; exit; int vlan70; ip address 10.0.70.1 255.255.255.0; exit; int te1/0/9; switchport mode trunk; switchport trunk allowed vlan 70"
    )
    campus = campus.edit(
        "dist-1: vlan 70; exit; int te1/0/9; switchport mode trunk; switchport trunk allowed vlan 70"
    ).cable("core", f"{TE}1/0/9", "dist-1", f"{TE}1/0/9")

    assert ("risk", "SubnetCut", "core") in summarize(campus.judge(f"core: {apply_list('deny ip any any', 'vlan70')}"))


def test_a_list_names_the_entry_that_decides():
    (found, _) = build_ospf().judge(on_pair("ip access-list extended PHONES; 35 deny ip 203.0.113.0 0.0.0.255 any"))

    assert [(cause.device, cause.interface, find_pointer(cause)) for cause in found.causes] == [
        (name, "Vlan20", "/access_lists/extended/0/entries/4") for name in ("dist-1", "dist-2")
    ]


def test_only_what_gets_worse_is_reported():
    broken = build_with_firewall().edit(f"core: no {DEFAULT}")

    assert broken.judge("core: router ospf 1; no default-information originate") == []
    assert broken.judge(f"core: {DEFAULT}") == []


def test_a_floating_route_takes_over_when_the_link_is_down_but_not_when_a_list_drops():
    second = f"core: {route_port('te1/0/21', '198.19.1.2')}; ip route 0.0.0.0 0.0.0.0 198.19.1.1 200"
    campus = build_with_firewall().edit(second).cable("core", f"{TE}1/0/21", "firewall", "port2")

    assert not name_outages(campus.judge("core: int te1/0/20; shutdown"))
    assert name_needs(campus.judge(f"core: {apply_list('deny ip any any', 'te1/0/20', 'out')}")) == WAY_OUT


def test_without_a_default_route_each_route_to_an_unmanaged_router_is_a_way_out():
    routes = [f"ip route 172.{number}.0.0 255.255.0.0 198.19.0.1" for number in (16, 17)]
    campus = add_firewall(build_ospf()).edit(
        f"core: no {DEFAULT}; {'; '.join(routes)}; router ospf 1; redistribute static subnets"
    )

    assert name_needs(campus.judge(f"core: no {routes[0]}")) == WAY_OUT
    assert name_needs(campus.judge(f"core: no {routes[0]}; no {routes[1]}")) == WAY_OUT


@pytest.mark.parametrize("ticket", ["core: int te1/0/20; no ip ospf 1 area 0", on_pair("int te1/0/24; shutdown")])
def test_a_way_out_that_only_an_unmanaged_neighbor_may_have_announced_is_no_outage(ticket):
    campus = add_firewall(build_ospf()).edit("core: int te1/0/20; ip ospf 1 area 0")

    assert not name_needs(campus.judge(ticket)) & WAY_OUT


def test_static_routes_need_their_way_back():
    back = "ip route 198.51.100.0 255.255.255.0 198.18.0.6"
    campus = build_unrouted().edit(f"core: {back} + dist-1: ip route 0.0.0.0 0.0.0.0 198.18.0.5")

    assert name_needs(campus.judge(f"core: no {back}")) == {"dhcp-10"}


def test_a_gateway_in_a_vrf_has_only_the_routes_of_that():
    move = "vrf definition red; address-family ipv4; exit; exit; int vlan10; vrf forwarding red; ip address 198.51.100.1 255.255.255.0"
    leak = "exit; ip route vrf red 0.0.0.0 0.0.0.0 192.0.2.254 global"

    assert {"access-1:vlan-10", "access-1:dhcp-10"} <= name_outages(build_star().judge(f"dist-1: {move}"))
    assert not name_outages(build_star().judge(f"dist-1: {move}; {leak}"))


def test_a_vlan_between_two_neighbors_is_followed_over_its_trunks():
    transit = "router ospf 1; no passive-interface vlan99"
    campus = build_with_firewall().edit(f"{on_pair(transit)} + core: int te1/0/2; shutdown")
    ticket = "dist-2: int range te1/0/1 - 2 , te1/0/21; switchport trunk allowed vlan remove 99"

    assert "dist-2:tacacs" in name_outages(campus.judge(ticket))


@pytest.mark.parametrize(("source", "names"), [("192.0.2.80", {"acc-1:management"}), ("", set())])
def test_the_controller_is_a_need_if_the_switch_reports_its_address(source, names):
    campus = build_ospf().sample("acc-1", address="192.0.2.11", session_source=source)
    only_ssh = apply_list("permit udp any any; permit tcp any any eq 22", "vlan99", "out")
    with_netconf = apply_list("permit udp any any; permit tcp any any eq 22 830", "vlan99", "out")

    assert name_outages(campus.judge(on_pair(only_ssh))) == names
    assert not name_outages(campus.judge(on_pair(with_netconf)))


@pytest.mark.parametrize(("limit", "size"), [("MAX_ROUTERS", 2), ("MAX_PREFIXES", 5), ("MAX_LINKS", 1)])
def test_past_a_limit_the_answer_is_unknown(monkeypatch, limit, size):
    monkeypatch.setattr(losses, limit, size)

    assert summarize(build_with_firewall().judge(f"core: no {DEFAULT}")) == {("unknown", "NotModelled", "core")}
