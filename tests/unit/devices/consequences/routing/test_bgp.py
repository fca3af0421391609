"""A BGP route needs a session, and a session needs a path. A subnet needs its announcement."""

from functools import cache

import pytest

from gitops_ctl.devices.consequences.model import Level
from gitops_ctl.devices.model.routes import WAY_OUT, ObservedRoute, ObservedRouting, RouteNeed
from tests.support.devices.consequences.campus import Campus, enter
from tests.support.devices.consequences.office import PROVIDER, build_bgp, build_nat, name_held
from tests.support.devices.consequences.routed import add_firewall, apply_list, build_ospf, on_pair, route_port

BGP = "router bgp 64500"
NEIGHBOR = f"{BGP}; neighbor {PROVIDER}"
SECOND = "198.19.0.1"
ANNOUNCED = {"access:way-out-10", "access:way-out-20", "access:way-out-30"}
OWN = "permit ip any 192.0.2.0 0.0.0.255; permit ip any 198.51.100.0 0.0.0.63"


def filter_routes(entries, direction, neighbor=NEIGHBOR):
    lines = (f"ip prefix-list P seq {5 * number} {entry}" for number, entry in enumerate(entries.split("; "), 1))
    return f"{'; '.join(lines)}; {neighbor} prefix-list P {direction}"


def observe(protocol, next_hop, distance):
    routes = (ObservedRoute("", WAY_OUT, protocol, next_hop, distance),)
    return ObservedRouting(routes, needs=frozenset({RouteNeed("", WAY_OUT)}))


SESSION_ENDS = {
    "port shut": "int te1/0/4; shutdown",
    "session shut": f"{NEIGHBOR} shutdown",
    "neighbor deleted": f"{BGP}; no neighbor {PROVIDER}",
    "not activated": f"{BGP}; address-family ipv4; no neighbor {PROVIDER} activate",
    "process deleted": f"no {BGP}",
    "another AS": f"{NEIGHBOR} remote-as 64502",
    "another source": f"{NEIGHBOR} update-source vlan99",
    "another address": "int te1/0/4; ip address 203.0.113.6 255.255.255.252",
    "a password": f"{NEIGHBOR} password example",
    "list without BGP": apply_list(OWN, "te1/0/4"),
}


@pytest.mark.parametrize("ticket", SESSION_ENDS.values(), ids=SESSION_ENDS)
def test_losing_the_only_session_is_held(ticket):
    found = build_bgp().judge(f"dist: {ticket}")
    assert name_held(found) >= {*ANNOUNCED, "dist:bgp"}
    assert all(item.causes[0].device == "dist" for item in found)


ROUTES = {
    "network deleted": (f"{BGP}; no network 192.0.2.64 mask 255.255.255.192", {"access:way-out-20"}),
    "a filter forgets one": (filter_routes("permit 192.0.2.0/24 le 26", "out"), {"access:way-out-30"}),
    "a filter lacks its lengths": (filter_routes("permit 192.0.2.0/24; permit 198.51.100.0/24", "out"), ANNOUNCED),
    "a filter has all": (filter_routes("permit 192.0.2.0/24 ge 26; permit 198.51.100.0/26", "out"), set()),
    "a route map is missing": (f"{NEIGHBOR} route-map OUT out", ANNOUNCED),
    "a route map only prepends": (
        f"route-map OUT permit 10; set as-path prepend 64500; {NEIGHBOR} route-map OUT out",
        set(),
    ),
    "a route map matches a community": (
        f"route-map OUT permit 10; match community 1; {NEIGHBOR} route-map OUT out",
        ANNOUNCED,
    ),
    "an access list selects one": (
        f"access-list 5 permit 192.0.2.0; route-map OUT permit 10; match ip address 5; {NEIGHBOR} route-map OUT out",
        ANNOUNCED - {"access:way-out-10"},
    ),
    "redistribute replaces it": (f"{BGP}; redistribute connected; no network 192.0.2.0 mask 255.255.255.192", set()),
    "an aggregate replaces them": (f"{BGP}; aggregate-address 192.0.2.0 255.255.255.0 summary-only", set()),
    "a network without a route": (
        f"{BGP}; network 192.0.2.0; no network 192.0.2.0 mask 255.255.255.192",
        {"access:way-out-10"},
    ),
    "a network with its discard route": (
        f"ip route 192.0.2.0 255.255.255.0 Null0; {BGP}; network 192.0.2.0; no network 192.0.2.0 mask 255.255.255.192",
        set(),
    ),
    "only the default route comes in": (filter_routes("permit 0.0.0.0/0", "in"), set()),
    "the default route is filtered": (
        filter_routes("deny 0.0.0.0/0; permit 0.0.0.0/0 le 24", "in"),
        {*ANNOUNCED, "dist:way-out-99"},
    ),
    "a list has BGP": (apply_list(f"permit tcp host {PROVIDER} any eq bgp; {OWN}", "te1/0/4"), set()),
}


@pytest.mark.parametrize(("ticket", "names"), ROUTES.values(), ids=ROUTES)
def test_a_subnet_needs_its_announcement_and_the_routes_of_its_provider(ticket, names):
    assert name_held(build_bgp().judge(f"dist: {ticket}")) == names


def test_a_command_of_the_ipv4_family_may_stand_directly_below_router_bgp():
    lines = f"network 192.0.2.0; neighbor {PROVIDER} route-map OUT out"
    assert enter({}, f"{NEIGHBOR} remote-as 1; {lines}") == enter(
        {}, f"{NEIGHBOR} remote-as 1; address-family ipv4; {lines}"
    )


def test_translated_hosts_need_only_the_announcement_of_their_pool():
    campus = build_nat().edit(
        "dist: no ip nat inside source list INSIDE interface te1/0/4 overload; ip route 198.20.0.0 255.255.255.0 Null0; "
        "ip nat pool OUT 198.20.0.1 198.20.0.9 prefix-length 24; ip nat inside source list INSIDE pool OUT overload; "
        f"{NEIGHBOR} remote-as 64501; network 198.20.0.0; network 192.0.2.0 mask 255.255.255.192"
    )
    assert not name_held(campus.judge(f"dist: {BGP}; no network 192.0.2.0 mask 255.255.255.192")) & ANNOUNCED
    assert name_held(campus.judge("dist: no ip route 198.20.0.0 255.255.255.0 Null0")) == ANNOUNCED


@cache
def build_two_providers():
    return build_bgp().edit(f"dist: {route_port('te1/0/5', '198.19.0.2')}; {BGP}; neighbor {SECOND} remote-as 64502")


@pytest.mark.parametrize("ticket", ["int te1/0/4; shutdown", f"{NEIGHBOR} shutdown"])
def test_a_second_session_takes_over_unless_its_filters_are_in_the_way(ticket):
    assert not name_held(build_two_providers().judge(f"dist: {ticket}"))

    for direction in ("in", "out"):
        campus = build_two_providers().edit(
            f"dist: {filter_routes('permit 192.0.2.0/26', direction, f'{BGP}; neighbor {SECOND}')}"
        )
        assert "access:way-out-20" in name_held(campus.judge(f"dist: {ticket}"))


def test_a_customer_is_no_way_out_and_needs_its_own_session():
    campus = build_two_providers().edit(f"dist: {BGP}; neighbor {SECOND} default-originate")
    assert name_held(campus.judge("dist: int te1/0/4; shutdown")) >= ANNOUNCED
    assert name_held(campus.judge("dist: int te1/0/5; shutdown")) == {"dist:bgp"}


def test_the_sample_shows_what_the_provider_announces():
    campus = build_bgp().edit(f"dist: ip route 0.0.0.0 0.0.0.0 {PROVIDER} 250")
    ticket = f"dist: no ip route 0.0.0.0 0.0.0.0 {PROVIDER}"
    assert not name_held(campus.sample("dist", routing=observe("BGP", PROVIDER, 20)).judge(ticket))

    found = campus.sample("dist", routing=observe("static", PROVIDER, 250)).judge(ticket)
    assert {item.name for item in found if item.level is Level.OUTAGE} >= ANNOUNCED


def test_a_router_without_hosts_keeps_its_last_session():
    campus = Campus({}).edit(f"edge: int gi1; ip address 203.0.113.2 255.255.255.252; {NEIGHBOR} remote-as 64501")
    assert name_held(campus.judge(f"edge: {NEIGHBOR} shutdown")) == {"edge:bgp"}


@cache
def build_internal():
    """The core has the provider. It passes that route to the pair by iBGP between loopbacks, which OSPF carries."""
    campus = add_firewall(build_ospf()).edit(f"core: no ip route 0.0.0.0 0.0.0.0 {SECOND}")
    core = [f"int lo0; ip address 198.18.0.100 255.255.255.255; {BGP}; neighbor {SECOND} remote-as 64501"]
    core.append(
        "neighbor PAIR peer-group; neighbor PAIR remote-as 64500; neighbor PAIR update-source lo0; neighbor PAIR next-hop-self"
    )
    for number in (1, 2):
        core.append(f"neighbor 198.18.0.10{number} peer-group PAIR")
        campus = campus.edit(
            f"dist-{number}: int lo0; ip address 198.18.0.10{number} 255.255.255.255; {BGP}; network 198.51.100.0; "
            "neighbor 198.18.0.100 remote-as 64500; neighbor 198.18.0.100 update-source lo0"
        )
    return campus.edit(f"core: {'; '.join(core)}")


INTERNAL = {
    "the loopback is shut": ("core: int lo0; shutdown", True),
    "the next hop has no route": (f"core: {BGP}; no neighbor PAIR next-hop-self", True),
    "another source": (f"core: {BGP}; neighbor PAIR update-source vlan64", True),
    "another AS": (on_pair(f"{BGP}; neighbor 198.18.0.100 remote-as 64999"), True),
    "the pair stops announcing": (on_pair(f"{BGP}; no network 198.51.100.0"), True),
    "a list stops port 179": (
        on_pair(apply_list("deny tcp any any eq bgp; deny tcp any eq bgp any; permit ip any any", "te1/0/24")),
        True,
    ),
    "the loopback leaves OSPF": (
        "core: router ospf 1; no network 198.18.0.0 0.0.0.255 area 0; network 198.18.0.0 0.0.0.15 area 0",
        True,
    ),
    "one end still connects": (f"core: {BGP}; no neighbor PAIR update-source", False),
    "one of the pair stops announcing": (f"dist-1: {BGP}; no network 198.51.100.0", False),
    "OSPF gets the next hop": (
        f"core: router ospf 1; network 198.19.0.0 0.0.0.3 area 0; passive-interface te1/0/20; {BGP}; no neighbor PAIR next-hop-self",
        False,
    ),
}


@pytest.mark.parametrize(("ticket", "is_held"), INTERNAL.values(), ids=INTERNAL)
def test_internal_sessions_run_over_the_routes_to_the_loopbacks(ticket, is_held):
    held = [item for item in build_internal().judge(ticket) if item.needs_consent]
    assert ("acc-1:way-out-10" in name_held(held)) == bool(held) == is_held
    assert all(f"{item.causes[0].device}: " in ticket for item in held)


@pytest.mark.parametrize(
    ("setup", "ticket", "is_held"),
    [
        ("network 192.0.2.0", filter_routes("permit 192.0.2.0/24", "out"), False),
        ("network 192.0.2.0", filter_routes("permit 192.0.2.0/25", "out"), True),
        ("network 192.0.2.0", f"{BGP}; no network 192.0.2.0; redistribute static", False),
        ("network 192.0.2.0", f"route-map OUT permit 10; set community no-export; {NEIGHBOR} route-map OUT out", True),
        (f"network 192.0.2.0; neighbor {PROVIDER} default-originate", filter_routes("permit 0.0.0.0/0", "in"), True),
        ("network 192.0.2.0; neighbor 198.20.0.1 remote-as 1", filter_routes("permit 192.0.2.0/24", "out"), True),
    ],
)
def test_without_hosts_an_edit_is_cleared_if_each_prefix_stays(setup, ticket, is_held):
    campus = Campus({}).edit(
        "edge: int gi1; ip address 203.0.113.2 255.255.255.252; exit; ip route 192.0.2.0 255.255.255.0 Null0; "
        f"{NEIGHBOR} remote-as 64501; {setup}"
    )
    assert bool(name_held(campus.judge(f"edge: {ticket}"))) == is_held


@pytest.mark.parametrize(
    ("setup", "ticket", "is_held"),
    [
        (f"{BGP}; network 10.50.0.0 mask 255.255.0.0", f"{BGP}; no network 10.50.0.0 mask 255.255.0.0", True),
        (
            f"{BGP}; redistribute ospf 1",
            filter_routes("permit 192.0.2.0/24 le 26; permit 198.0.0.0/8 le 32", "out"),
            True,
        ),
        (
            filter_routes("permit 172.16.0.0/12 le 24", "in"),
            "no ip prefix-list P seq 5; ip prefix-list P seq 5 permit 172.16.0.0/12",
            True,
        ),
        (f"{NEIGHBOR} remote-as 65001", filter_routes("permit 0.0.0.0/0", "in"), True),
        (BGP, filter_routes("deny 10.0.0.0/8 le 32; permit 0.0.0.0/0 le 32", "in"), False),
        (
            f"{BGP}; neighbor 198.20.0.1 remote-as 1",
            f"route-map IN permit 10; set local-preference 200; {NEIGHBOR} route-map IN in",
            False,
        ),
        (
            f"{BGP}; neighbor 198.19.0.1 remote-as 64500",
            apply_list("deny tcp any any eq bgp; deny tcp any eq bgp any; permit ip any any", "te1/0/4"),
            True,
        ),
    ],
)
def test_what_an_unmanaged_router_may_send_is_not_taken_for_granted(setup, ticket, is_held):
    inner = f"{route_port('te1/0/5', '198.19.0.2')}; router ospf 1; network 198.19.0.0 0.0.0.3 area 0; exit"
    campus = build_bgp().edit(
        f"dist: {inner if 'remote-as 64500' not in setup else route_port('te1/0/5', '198.19.0.2')}; {setup}"
    )
    assert bool(name_held(campus.judge(f"dist: {ticket}"))) == is_held
