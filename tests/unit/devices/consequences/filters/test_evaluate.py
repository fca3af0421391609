"""What a list that is typed as IOS commands does to packets."""

import json

import pytest

from gitops_ctl.devices.consequences.filters.evaluate import MAX_ENTRIES, filter_packets
from gitops_ctl.devices.consequences.filters.model import ICMP, PROTOCOLS, TCP, UDP, AccessList, Entry, Match
from gitops_ctl.devices.consequences.filters.packets import build_packets
from gitops_ctl.devices.drivers.iosxe.config.facts import FACTS_FILE
from gitops_ctl.devices.drivers.iosxe.config.summary.access_lists import read_access_lists
from gitops_ctl.devices.drivers.iosxe.config.summary.list_words import ICMP_MESSAGES, PORTS
from gitops_ctl.devices.drivers.iosxe.config.summary.switch import read_switch
from tests.support.devices.consequences.access_lists import type_list
from tests.support.devices.consequences.campus import enter

GROUPS = (
    "object-group network SERVERS; host 192.0.2.80; 192.0.2.64 255.255.255.252; exit; "
    "object-group network ALL; group-object SERVERS; range 198.18.0.1 198.18.0.9; exit; "
    "object-group service WEB; tcp eq www; tcp range 8000 8080; udp eq domain; icmp echo; ospf; exit; "
)
WEB = {"protocol": TCP, "source": "198.51.100.7", "destination": "192.0.2.80", "destination_port": 80}


def judge(access_list, **fields):
    result = filter_packets(access_list, build_packets(**(WEB | {"source_port": 50000} | fields)))
    return [name for name in ("admitted", "denied", "undecided") if getattr(result, name)]


@pytest.mark.parametrize(
    ("entries", "fields", "verdicts"),
    [
        ("permit tcp any any eq www", {}, ["admitted"]),
        ("permit tcp any any eq 443", {}, ["denied"]),
        ("permit tcp any any eq 443 80", {}, ["admitted"]),
        ("permit tcp any any neq 80", {}, ["denied"]),
        ("permit tcp any any gt 80", {}, ["denied"]),
        ("permit tcp any any lt 81", {}, ["admitted"]),
        ("permit tcp any range 1024 65535 any", {}, ["admitted"]),
        ("permit tcp any eq 80 any", {}, ["denied"]),
        ("permit udp any any", {}, ["denied"]),
        ("deny ip any host 192.0.2.80; permit ip any any", {}, ["denied"]),
        ("permit ip 198.51.100.0 0.0.0.255 any", {}, ["admitted"]),
        ("permit ip 198.51.0.7 0.0.255.0 any", {}, ["admitted"]),
        ("permit ip 198.51.0.8 0.0.255.0 any", {}, ["denied"]),
        ("permit ip 0.0.0.0 255.255.255.0 any", {}, ["undecided"]),
        ("permit tcp any any established", {"is_established": True}, ["admitted"]),
        ("permit tcp any any established", {"is_established": False}, ["denied"]),
        ("permit icmp any any echo", {"protocol": ICMP, "destination_port": 8}, ["admitted"]),
        ("permit icmp any any echo-reply", {"protocol": ICMP, "destination_port": 8}, ["denied"]),
        ("permit ip any any time-range NIGHT", {}, ["undecided"]),
        ("permit ip any any time-range NIGHT; permit tcp any any", {}, ["admitted"]),
        ("deny ip any any fragments; permit ip any any", {}, ["admitted"]),
        ("remark nothing yet", {}, ["admitted"]),
        ("permit ip any object-group ALL", {}, ["admitted"]),
        ("permit ip any object-group ALL", {"destination": "198.18.0.9"}, ["admitted"]),
        ("permit ip any object-group ALL", {"destination": "192.0.2.68"}, ["denied"]),
        ("permit ip any object-group MISSING", {}, ["undecided"]),
        ("permit object-group WEB any any", {"destination_port": 8080}, ["admitted"]),
        ("permit object-group WEB any any", {"protocol": UDP, "destination_port": 53}, ["admitted"]),
        ("permit object-group WEB any any", {"protocol": UDP}, ["denied"]),
        ("permit object-group WEB any any", {"protocol": 89}, ["admitted"]),
        ("permit object-group WEB any any", {"protocol": ICMP, "destination_port": 8}, ["admitted"]),
        ("permit ip 198.51.100.0 0.0.0.127 any", {"source": "198.51.100.0/24"}, ["admitted", "denied"]),
    ],
)
def test_first_matching_entry_decides(entries, fields, verdicts):
    assert judge(type_list(entries, before=GROUPS * ("object-group" in entries)), **fields) == verdicts


def test_standard_list_matches_the_source():
    access_list = type_list("deny host 198.51.100.7; permit 198.51.100.0 0.0.0.255", kind="standard")

    assert judge(access_list) == ["denied"]
    assert judge(access_list, source="198.51.100.8") == ["admitted"]
    assert judge(access_list, source="192.0.2.80") == ["denied"]


def test_list_that_the_data_lacks_admits_everything():
    switch = read_switch(enter({}, "int vlan10; ip access-group MISSING in"))

    assert judge(switch.access_lists["MISSING"]) == ["admitted"]


def test_reflexive_list_may_admit_anything():
    data = {"access_lists": {"extended": [{"name": "IN", "entries": [{"sequence": 10, "evaluate": "REPLIES"}]}]}}

    assert judge(read_access_lists(data, ["IN"])["IN"]) == ["undecided"]


def test_list_past_the_limit_is_undecided():
    entries = tuple(Entry(number, number, True, (Match(),)) for number in range(MAX_ENTRIES + 1))

    assert judge(AccessList("LONG", entries=entries)) == ["undecided"]


def test_each_place_of_a_list_is_found():
    switch = read_switch(
        enter(
            {},
            "template DESK; ip access-group A in; exit; int gi1/0/1; source template DESK; "
            "int vlan10; ip access-group B out; line vty 0 4; access-class C in; exit; ntp access-group peer 9",
        )
    )

    assert [(use.name, use.place, use.direction) for use in switch.list_uses] == [
        ("A", "GigabitEthernet1/0/1", "in"),
        ("B", "Vlan10", "out"),
        ("C", "vty 0 4", "in"),
        ("9", "NTP peers", "in"),
    ]


def test_words_are_those_of_the_yang_models():
    members = [member for members in json.loads(FACTS_FILE.read_text())["types"].values() for member in members]
    enumerations = [member for member in members if member["base"] == "enumeration"]

    def collect(word):
        own = (member for member in enumerations if word in member["names"] and "numbers" in member)
        return {name: number for member in own for name, number in zip(member["names"], member["numbers"], strict=True)}

    assert collect("bootps") | collect("telnet") == PORTS
    assert {name: number for name, number in collect("ipinip").items() if number is not None} == PROTOCOLS
    assert [set(member["names"]) for member in enumerations if "dod-net-prohibited" in member["names"]] == [
        set(ICMP_MESSAGES)
    ]


@pytest.mark.parametrize("side", ["source", "destination"])
@pytest.mark.parametrize(("first", "last"), [(0, 9), (0, 10), (15, 15), (20, 30), (21, 29), (40, 50), (41, 50)])
def test_an_entry_decides_the_packets_at_the_ends_of_its_addresses(side, first, last):
    own = ((10, 20), (30, 40))
    access_list = AccessList("A", entries=(Entry(10, 0, True, (Match(**{f"{side}s": own}),)),))
    packets = build_packets(**{side: ((first, last),)})

    assert filter_packets(access_list, packets).admitted == packets & build_packets(**{side: own})
