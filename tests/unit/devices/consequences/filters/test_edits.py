"""What the preview says of an edit of an access list."""

from itertools import product
from random import Random

import pytest

from gitops_ctl.devices.consequences.filters.compare import compare_lists
from gitops_ctl.devices.consequences.filters.edits import find_list_edits
from gitops_ctl.devices.consequences.filters.evaluate import MAX_ENTRIES
from gitops_ctl.devices.consequences.filters.model import AccessList, Entry, Match
from gitops_ctl.devices.consequences.filters.packets import build_packets
from gitops_ctl.devices.consequences.filters.text import describe_list_edits, encode_list_edit
from gitops_ctl.devices.consequences.model import Effect, Level
from tests.support.devices.consequences.campus import Campus, build_star

LIST = "ip access-list extended DESKS"
ENTRIES = (
    "20 permit udp any any eq bootps; 30 permit tcp any object-group SERVERS eq www; "
    "40 deny ip any 192.0.2.0 0.0.0.255; 60 permit ip 198.51.100.0 0.0.0.255 any"
)


@pytest.fixture(scope="module")
def pair():
    return Campus({"dist-1": {}, "dist-2": {}}).edit(
        f"*: object-group network SERVERS; host 192.0.2.80; exit; {LIST}; {ENTRIES}; int vlan10; ip access-group DESKS in"
    )


def find_edits(campus, tickets):
    return find_list_edits(campus.switches, campus.edit(tickets).switches)


def list_findings(edit):
    encoded = encode_list_edit(edit)
    keys = ("newlyDenied", "newlyAdmitted", "neverMatches", "notJudged")
    return [(key, item["entry"]) for key in keys for item in encoded[key]]


def test_one_edit_of_several_switches_is_told_once(pair):
    edits = find_edits(
        pair, f"*: {LIST}; 45 deny tcp 198.51.100.0 0.0.0.255 any eq telnet; 50 permit ip any host 192.0.2.9"
    )

    assert list(describe_list_edits(edits)) == [
        "DESKS on dist-1, dist-2 (Vlan10, inbound)",
        "  newly denied:   tcp 198.51.100.0/24 -> any but 192.0.2.0/24, port 23 (entry 45)",
        "  never matches:  entry 50, because entry 40 denies all of it",
    ]
    assert encode_list_edit(edits[0])["uses"] == [
        {"device": device, "place": "Vlan10", "direction": "in"} for device in ("dist-1", "dist-2")
    ]


@pytest.mark.parametrize(
    ("ticket", "findings"),
    [
        (f"{LIST}; no 60", [("newlyDenied", None)]),
        (f"{LIST}; no 40", [("newlyAdmitted", 60)]),
        (f"{LIST}; 10 permit tcp any any eq 22", [("newlyAdmitted", 10)]),
        (f"{LIST}; 10 deny udp any any", [("newlyDenied", 10), ("neverMatches", 20)]),
        (f"{LIST}; 10 deny tcp any any eq 23 time-range NIGHT", [("newlyDenied", 10)]),
        (f"{LIST}; 10 deny ip any any fragments", [("notJudged", 10)]),
        ("object-group network SERVERS; host 192.0.2.81", [("newlyAdmitted", 30)]),
        ("int vlan10; no ip access-group DESKS in", [("newlyAdmitted", None)]),
        (f"no {LIST}", [("newlyAdmitted", None)]),
        ("int vlan20; ip access-group DESKS out", [("newlyDenied", 40), ("newlyDenied", None)]),
    ],
)
def test_finding_names_the_entry_that_decides(pair, ticket, findings):
    (edit,) = find_edits(pair, f"dist-1: {ticket}")

    assert list(dict.fromkeys(list_findings(edit))) == findings


@pytest.mark.parametrize(
    "ticket",
    [
        f"{LIST}; no 60; 70 permit ip 198.51.100.0 0.0.0.255 any",
        f"{LIST}; 5 remark the desks",
        f"{LIST}; no 20; 20 permit udp any any eq 67 log",
        f"{LIST}; 99 deny ip any any log",
        f"{LIST}; no 20; 35 permit udp any any eq bootps",
        "ip access-list extended UNUSED; 10 deny ip any any",
    ],
)
def test_edit_without_effect_says_nothing(pair, ticket):
    assert find_edits(pair, f"dist-1: {ticket}") == []


def test_svi_that_comes_or_goes_has_no_traffic_to_compare(pair):
    svi = "dist-1: int vlan20; ip address 203.0.113.1 255.255.255.0; ip access-group DESKS in"

    assert find_edits(pair, svi) == []
    assert find_edits(pair.edit(svi), "dist-1: no int vlan20") == []


def test_entry_in_place_of_one_with_a_condition_is_not_told_as_a_fact(pair):
    campus = pair.edit(f"dist-1: {LIST}; 10 permit tcp any any ack")
    (edit,) = find_edits(campus, f"dist-1: {LIST}; no 10; 10 permit tcp any any established")

    assert edit.difference.denied == ()
    assert [entry.condition for entry in edit.difference.conditional] == ["tcp-flags ack"]
    assert encode_list_edit(edit)["newlyAdmitted"][0]["message"].startswith("perhaps")


def test_list_past_the_limit_is_not_judged():
    entries = tuple(Entry(number, number, True, (Match(),)) for number in range(MAX_ENTRIES + 1))

    assert compare_lists(AccessList("A", entries=entries[:1]), AccessList("A", entries=entries)).is_too_long


def build_entry(random, number):
    source, destination = (sorted(random.choices(range(5), k=2)) for _ in range(2))
    match = Match(sources=(tuple(source),), destinations=(tuple(destination),))
    return Entry(number, number, random.random() < 0.5, (match,))


def find_decider(entries, source, destination):
    for entry in entries:
        ((first, last),), ((low, high),) = entry.matches[0].sources, entry.matches[0].destinations
        if first <= source <= last and low <= destination <= high:
            return entry
    return None


@pytest.mark.parametrize("seed", range(30))
def test_difference_is_that_of_trying_each_packet(seed):
    random = Random(seed)
    old = [build_entry(random, number) for number in range(6)]
    new = [*random.sample(old, 5), build_entry(random, 6)] if seed % 2 else [build_entry(random, 6), *old[1:]]
    difference = compare_lists(AccessList("A", entries=tuple(old)), AccessList("A", entries=tuple(new)))

    for source, destination in product(range(6), repeat=2):
        packet = build_packets(source=((source, source),), destination=((destination, destination),))
        before, after = (find_decider(entries, source, destination) for entries in (old, new))
        was_admitted, is_admitted = (bool(entry and entry.permits) for entry in (before, after))
        assert [item.entry for item in difference.denied if item.packets & packet] == [after] * (
            was_admitted > is_admitted
        )
        assert [item.entry for item in difference.admitted if item.packets & packet] == [after] * (
            is_admitted > was_admitted
        )


@pytest.mark.parametrize(
    ("ticket", "addresses"),
    [
        ("ip access-list standard MANAGEMENT; no 10; 10 permit 198.51.100.0 0.0.0.255", ["192.0.2.0/24"]),
        ("ip access-list standard MANAGEMENT; 5 deny host 192.0.2.7", ["192.0.2.7"]),
        (
            "ip access-list standard B; 10 permit 192.0.2.0 0.0.0.127; line vty 0 4; access-class B in",
            ["192.0.2.128/25"],
        ),
        ("ip access-list standard MANAGEMENT; 20 permit 198.18.9.0 0.0.0.255", []),
        ("line vty 0 4; no access-class MANAGEMENT in", []),
    ],
)
def test_vty_list_that_admits_less_is_a_risk_that_names_the_addresses(ticket, addresses):
    found = build_star().judge(f"access-1: {ticket}")

    assert [(item.level, item.effect, item.detail) for item in found] == [
        (Level.RISK, Effect.LOGINS_NARROWED, text) for text in addresses
    ]
