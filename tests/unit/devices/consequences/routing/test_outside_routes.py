"""What the sample of a switch settles about the routes of a firewall that is not managed."""

from datetime import UTC, datetime, timedelta
from functools import cache

import pytest

from gitops_ctl.devices.consequences.cabling import read_sample
from gitops_ctl.devices.model.routes import (
    ALL_VRFS,
    WAY_OUT,
    ObservedRoute,
    ObservedRouting,
    RouteNeed,
    RoutingNeighbor,
    encode_routing,
)
from tests.support.devices.consequences.routed import add_firewall, apply_list, build_eigrp, build_with_firewall

FIREWALL = "198.19.0.1"
DELETE_DEFAULT = f"core: no ip route 0.0.0.0 0.0.0.0 {FIREWALL}"
JOIN = "core: router ospf 1; network 198.19.0.0 0.0.0.3 area 0"
STATIC = ObservedRoute("", WAY_OUT, "static", FIREWALL, 1)
LEARNED = ObservedRoute("", WAY_OUT, "OSPF", FIREWALL, 110)
FLOATING = f"core: ip route 0.0.0.0 0.0.0.0 {FIREWALL} 200"


def observe(*routes, neighbors=(FIREWALL,), protocol="OSPF"):
    seen = tuple(RoutingNeighbor(protocol, address) for address in ("198.18.0.6", *neighbors))
    return ObservedRouting(routes, seen, frozenset({(protocol, ALL_VRFS)}), frozenset({RouteNeed("", WAY_OUT)}))


@cache
def build(*tickets):
    return build_with_firewall().edit(" + ".join(tickets)) if tickets else build_with_firewall()


def judge_way_out(campus, routing, ticket):
    found = campus.sample("core", routing=routing).judge(ticket)
    own = [item for item in found if item.name == "acc-1:way-out-10"]
    return next((str(item.level) for item in own if item.needs_consent), "free")


LEARNING = (JOIN, DELETE_DEFAULT)
ROWS = {
    "no sample": ((JOIN,), ObservedRouting(), DELETE_DEFAULT, "unknown"),
    "no neighbor": ((JOIN,), observe(STATIC, neighbors=()), DELETE_DEFAULT, "outage"),
    "neighbors not read": ((JOIN,), observe(STATIC, neighbors=(), protocol="EIGRP"), DELETE_DEFAULT, "unknown"),
    "the static route hides it": ((JOIN,), observe(STATIC), DELETE_DEFAULT, "unknown"),
    "the floating route is in use": (
        (*LEARNING, FLOATING),
        observe(STATIC._replace(distance=200)),
        DELETE_DEFAULT,
        "outage",
    ),
    "the floating route is spare": ((*LEARNING, FLOATING), observe(LEARNED), DELETE_DEFAULT, "free"),
    "a session only starts": ((), observe(STATIC, neighbors=()), JOIN, "free"),
    "a new session replaces it": ((), observe(STATIC, neighbors=()), f"{JOIN} + {DELETE_DEFAULT}", "unknown"),
    "the session ends": (LEARNING, observe(LEARNED), "core: router ospf 1; passive-interface te1/0/20", "outage"),
    "its timer changes": (LEARNING, observe(LEARNED), "core: int te1/0/20; ip ospf hello-interval 3", "unknown"),
    "a list stops its hellos": (
        LEARNING,
        observe(LEARNED),
        f"core: {apply_list('deny ospf any any; permit ip any any', 'te1/0/20')}",
        "unknown",
    ),
    "a list admits them": (
        LEARNING,
        observe(LEARNED),
        f"core: {apply_list('deny tcp any any eq 23; permit ip any any', 'te1/0/20')}",
        "free",
    ),
    "a discard beats it": (LEARNING, observe(LEARNED), "core: ip route 0.0.0.0 0.0.0.0 Null0", "outage"),
}


@pytest.mark.parametrize(("tickets", "routing", "ticket", "expected"), ROWS.values(), ids=ROWS)
def test_the_sample_settles_what_the_firewall_announces(tickets, routing, ticket, expected):
    assert judge_way_out(build(*tickets), routing, ticket) == expected


def test_an_external_route_of_eigrp_may_hide_behind_a_floating_one():
    setup = "core: router eigrp 5; network 198.19.0.0 0.0.0.3; redistribute static"
    campus = add_firewall(build_eigrp()).edit(f"{setup} + {DELETE_DEFAULT} + {FLOATING.replace('200', '150')}")
    floating = STATIC._replace(distance=150)
    assert judge_way_out(campus, observe(floating, protocol="EIGRP"), DELETE_DEFAULT) == "unknown"
    assert judge_way_out(campus, observe(floating, neighbors=(), protocol="EIGRP"), DELETE_DEFAULT) == "outage"


def test_a_default_route_from_bgp_replaces_a_floating_one():
    bgp = f"core: router bgp 65001; neighbor {FIREWALL} remote-as 65002"
    campus = build(bgp, DELETE_DEFAULT, FLOATING)
    assert judge_way_out(campus, ObservedRouting(), DELETE_DEFAULT) == "unknown"
    assert judge_way_out(campus, observe(LEARNED._replace(protocol="BGP", distance=20)), DELETE_DEFAULT) == "free"


def test_a_stale_sample_settles_nothing():
    until = datetime(2027, 1, 1, tzinfo=UTC)
    stored = {"routing": encode_routing(observe(LEARNED), until)}
    sample = read_sample({"status": {"healthObservation": {"network": stored}}})
    assert sample.drop_stale(until).routing == observe(LEARNED)
    assert sample.drop_stale(until + timedelta(seconds=1)).routing == ObservedRouting()
