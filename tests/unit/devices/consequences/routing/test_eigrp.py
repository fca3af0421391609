"""EIGRP has no outside judge here, so these rows follow what Cisco says of it.

Its "EIGRP Frequently Asked Questions" (document 13681) says that neighbors form only over primary addresses, and that a
default route is redistributed like any other.
"""

import pytest

from tests.support.devices.consequences.campus import name_outages, summarize
from tests.support.devices.consequences.routed import add_firewall, apply_list, build_eigrp, build_unrouted, on_pair

UPLINKS = "int range te1/0/1 - 2"
LEASES = {"acc-1:dhcp-10", "acc-1:dhcp-20"}
WAY_OUT = {"acc-1:way-out-10", "acc-1:way-out-20"}
NAMED = "router eigrp CAMPUS; address-family ipv4 unicast autonomous-system 5"
SECONDARY = "ip address 198.18.0.{} 255.255.255.252; ip address 198.18.0.{} 255.255.255.252 secondary"
USERS = "permit tcp any any; permit udp any any"

OUTAGES = {
    "another AS": ("core: no router eigrp 5; router eigrp 6; network 0.0.0.0", LEASES | WAY_OUT),
    "other K values": ("core: router eigrp 5; metric weights 0 1 1 1 0 0", LEASES | WAY_OUT),
    "a key on one end": (f"core: {UPLINKS}; ip authentication mode eigrp 5 md5", LEASES | WAY_OUT),
    "passive uplinks": (on_pair("router eigrp 5; passive-interface te1/0/24"), LEASES | WAY_OUT),
    "no network for the uplinks": (on_pair("router eigrp 5; no network 198.18.0.0 0.0.0.255"), LEASES | WAY_OUT),
    "only secondary addresses in common": (
        f"core: int te1/0/1; {SECONDARY.format(101, 5)}; int te1/0/2; {SECONDARY.format(105, 9)}",
        LEASES | WAY_OUT,
    ),
    "a list without EIGRP": (on_pair(apply_list(USERS, "te1/0/24")), LEASES | WAY_OUT),
    "a list with only its multicast": (
        on_pair(apply_list(f"{USERS}; permit eigrp any host 224.0.0.10", "te1/0/24")),
        LEASES | WAY_OUT,
    ),
    "no network for the desks": (
        on_pair("router eigrp 5; no network 198.51.100.0"),
        {"acc-1:dhcp-10", "acc-1:way-out-10"},
    ),
    "the default is no longer redistributed": ("core: router eigrp 5; no redistribute static", WAY_OUT),
    "a floating route beats an external one": (on_pair("ip route 0.0.0.0 0.0.0.0 Null0 150"), WAY_OUT),
}
SOUND = {
    "other timers": f"core: {UPLINKS}; ip hello-interval eigrp 5 2; ip hold-time eigrp 5 6",
    "the same K values everywhere": " + ".join(
        f"{name}: router eigrp 5; metric weights 0 0 0 1 0 0" for name in ("core", "dist-1", "dist-2")
    ),
    "a list with EIGRP": on_pair(apply_list(f"{USERS}; permit eigrp any any", "te1/0/24")),
    "a floating route loses to an external one": on_pair("ip route 0.0.0.0 0.0.0.0 Null0 200"),
    "a floating route loses to an internal one": on_pair("ip route 192.0.2.64 255.255.255.224 Null0 100"),
    "one end moves to named mode": f"dist-1: no router eigrp 5; {NAMED}; network 0.0.0.0; af-interface default; passive-interface; "
    "exit-af-interface; af-interface te1/0/24; no passive-interface",
}


def build_campus():
    return add_firewall(build_eigrp()).edit("core: router eigrp 5; redistribute static")


def select_closet(found):
    return {name for name in name_outages(found) if name.startswith("acc-1:")}


@pytest.mark.parametrize(("ticket", "names"), OUTAGES.values(), ids=OUTAGES)
def test_a_mistake_is_an_outage(ticket, names):
    assert select_closet(build_campus().judge(ticket)) == names


@pytest.mark.parametrize("ticket", SOUND.values(), ids=SOUND)
def test_a_sound_change_has_no_consequence(ticket):
    assert build_campus().judge(ticket) == []


@pytest.mark.parametrize(
    "ticket",
    [
        on_pair("router eigrp 5; eigrp stub receive-only"),
        f"core: {UPLINKS}; ip summary-address eigrp 5 192.0.0.0 255.0.0.0",
    ],
)
def test_a_stub_router_and_a_summary_are_unknown(ticket):
    assert {level for level, _, _ in summarize(build_campus().judge(ticket))} == {"unknown"}


def test_a_stub_router_does_not_hide_a_lost_neighbor():
    campus = build_campus().edit(on_pair("router eigrp 5; eigrp stub connected"))

    assert select_closet(campus.judge(on_pair("router eigrp 5; passive-interface te1/0/24"))) == LEASES | WAY_OUT


def test_routes_are_redistributed_between_two_protocols():
    ospf = "router ospf 1; network 192.0.2.64 0.0.0.31 area 0"
    campus = build_unrouted().edit(
        f"core: {ospf}; router eigrp 5; network 198.18.0.0; redistribute ospf 1 metric 1000 10 255 1 1500 + "
        + on_pair("router eigrp 5; network 198.18.0.0; network 198.51.100.0; network 203.0.113.0")
    )

    assert select_closet(campus.judge("core: router eigrp 5; no redistribute ospf 1")) == LEASES
