"""The entries of a long list share one reading, and give what they give if each is read by itself."""

import pytest

from gitops_ctl.devices.drivers.iosxe.config.lookup import readings
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import split_commands
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_commands
from gitops_ctl.workflows.twins import parts

PROFILE = Profile("17.12", "C9000")
ACL = "ip access-list extended USERS; 10 permit tcp any host 10.0.0.1 eq 1001; 20 permit tcp any host 10.0.0.2 eq 20"
ROUTES = "ip route 10.1.0.0 255.255.0.0 10.0.0.1 name one;ip route 10.2.0.0 255.255.0.0 10.0.0.1 name two"
PREFIXES = "ip prefix-list IN seq 5 permit 10.1.0.0/16 le 24;ip prefix-list OUT seq 5 permit 10.2.0.0/16 le 24"
BGP = "router bgp 65000; neighbor 10.0.0.1 remote-as 65001; neighbor 10.0.0.2 remote-as 65002"
FAMILY = f"{BGP}; address-family ipv4;  neighbor 10.0.0.1 activate;  neighbor 10.0.0.1 route-map A in"
GROUP = "object-group network SERVERS; host 10.0.0.1; host 10.0.0.2"


@pytest.fixture(autouse=True)
def _forget_readings():
    readings.search_line.cache_clear()
    yield
    readings.search_line.cache_clear()


def read(text):
    text = text.replace(";", "\n")
    return parts.read_lines(split_commands(text), PROFILE), look_up_commands(text)


@pytest.mark.parametrize(
    ("text", "is_understood"),
    [
        (f"{ACL}; 30 remark ticket 12; 30 deny ip 10.1.0.0 0.0.0.255 any log", True),
        (f"{ACL}; 30 remark ticket 12; 30 remark and 13; 30 deny ip any any", False),
        (f"{ACL}; permit tcp any host 201.0.0.0 eq 202", True),
        (f"{ACL}; no 10; 10 permit tcp any host 10.0.0.3 eq 22", False),
        (f"{ACL}; 30 permit tcp any host 10.0.0.300 eq 22; 40 permit ip any any", False),
        (f"{ACL}; 30 permit tcp any host 10.0.0.3 eq 70000", False),
        (f"{ACL}; 20 permit tcp any host 10.0.0.3 eq 22", False),
        (f"{ACL}; 30 permit tcp any host 10.0.0.2 eq 20", False),
        (f"{ACL}; 30 permit tcp any any eq www 514", False),
        (f"{ACL}; 30 remark password abc123xyz", False),
        ("ipv6 access-list SIX; sequence 10 permit ipv6 2001:DB8:1::/48 host 2001:DB8::1", True),
        ("access-list 101 permit ip host 10.0.0.1 any;access-list 101 permit ip host 10.0.0.2 any", True),
        (f"{ROUTES};ip route 10.2.0.0 255.255.0.0 10.0.0.2 name three", True),
        (f"{ROUTES};ip route 10.3.0.7 255.255.0.0 10.0.0.1 name three", False),
        (f"{ROUTES};ip route 10.2.0.0 255.255.0.0 10.0.0.1 name three", False),
        (f"{PREFIXES};ip prefix-list IN seq 10 permit 10.3.0.0/16 le 24", True),
        (f"{PREFIXES};no ip prefix-list IN;ip prefix-list IN seq 5 permit 10.3.0.0/16 le 24", False),
        (f"{FAMILY};  neighbor 10.0.0.1 send-community both;  neighbor 10.0.0.2 route-map B in", True),
        (f"{FAMILY};  neighbor 10.0.0.1 route-map B in", False),
        (f"{BGP}; address-family ipv6;  neighbor 10.0.0.1 route-map A in;  neighbor 10.0.0.2 route-map A in", True),
        (f"{GROUP}; host 10.0.0.3; 10.1.0.0 255.255.0.0", True),
        (f"{GROUP}; no host 10.0.0.1; host 10.0.0.1", False),
    ],
)
def test_entries_give_what_they_give_one_by_one(text, is_understood, monkeypatch):
    shared = read(text)

    readings.search_line.cache_clear()
    monkeypatch.setattr(readings, "_copy_search", lambda _line: None)
    monkeypatch.setattr(parts, "_is_printed_alike", lambda _answer: False)

    assert shared == read(text)
    assert shared[0].is_understood is is_understood


@pytest.mark.parametrize(
    ("start", "entry"),
    [
        ("ip access-list extended USERS", " {0}0 permit tcp any host 10.0.0.{0} eq 80{0}"),
        ("ip routing", "ip route 10.{0}.0.0 255.255.0.0 10.0.0.{0}"),
        ("ip routing", "ip prefix-list LIST-{0} seq {0} permit 10.{0}.0.0/16"),
        ("router bgp 65000", " neighbor 10.0.0.{0} remote-as 650{0}"),
        ("object-group network SERVERS", " host 10.0.0.{0}"),
    ],
)
def test_more_entries_are_not_checked_one_by_one(start, entry, monkeypatch):
    checked = []
    find_error = readings.find_error
    monkeypatch.setattr(readings, "find_error", lambda data: checked.append(data) or find_error(data))

    parts.read_lines(split_commands(f"{start}\n{entry.format(1)}"), PROFILE)
    first = len(checked)
    reading = parts.read_lines(split_commands("\n".join([start, *map(entry.format, range(2, 12))])), PROFILE)

    assert reading.is_understood
    assert len(checked) == first > 0
