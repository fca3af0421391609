"""A change that the model does not follow gets one line, and a harmless one gets none."""

import fnmatch
import re
from pathlib import Path

import pytest

from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.unjudged import build_unjudged
from gitops_ctl.devices.drivers.iosxe.config.summary.quiet_keys import HARMLESS, JUDGED
from gitops_ctl.devices.drivers.iosxe.config.summary.unjudged import list_unjudged
from gitops_ctl.devices.drivers.iosxe.config.summary.unjudged_subjects import DEFINITIONS, SUBJECTS
from tests.support.devices.consequences.campus import enter

KEYS = Path(__file__).parents[4] / "docs/reference/configuration-keys.md"
INTERFACES = "int vlan10; description desks; int gi1/0/1; description desk"
BGP = "router bgp 64500; neighbor 192.0.2.9 remote-as 64501"
ROUTED_PORT = "int gi1/0/2; no switchport; ip address 192.0.2.2 255.255.255.0"
CLOSED = "template DESK; access-session closed; exit"
ROUTE_MAP = "route-map OUT permit 10; match ip address 10; exit; ip access-list standard 10; 10 permit host 192.0.2.1"


def list_pointers(before, ticket):
    data = enter({}, before)
    return [edit.pointer for edit in list_unjudged(data, enter(data, ticket))]


@pytest.mark.parametrize("subject", SUBJECTS, ids=lambda subject: subject.words)
def test_example_is_named_when_it_goes_and_unless_it_may_be_added_when_it_comes(subject):
    plain = enter({}, INTERFACES)
    with_example = enter(plain, subject.example)

    assert subject.words in {edit.subject for edit in list_unjudged(with_example, plain)}
    assert {edit.subject for edit in list_unjudged(plain, with_example)} == (
        set() if subject.may_be_added else {subject.words}
    )


def test_each_path_is_a_key_of_the_data():
    keys = [f"{line.split()[0]}." for line in KEYS.read_text().splitlines() if line.strip()]
    rows = (*(row.paths for row in (*SUBJECTS, *DEFINITIONS)), *(row.users for row in DEFINITIONS))
    paths = {path.replace("interface.", "interfaces.ethernets.", 1) for row in rows for path in row.split()}

    assert [path for path in paths if not any(key.startswith(f"{path}.") for key in keys)] == []


@pytest.mark.parametrize(
    ("before", "ticket", "pointer"),
    [
        (BGP, "router bgp 64500; neighbor 192.0.2.9 shutdown", "/routing/bgp"),
        (BGP, "router bgp 64500; neighbor 192.0.2.10 remote-as 64501", "/routing/bgp"),
        (INTERFACES, "int po1; switchport protected", "/interfaces/port_channels/0/switchport/protected"),
        (BGP, "router bgp 64500; neighbor 192.0.2.9 remote-as 64502", "/routing/bgp"),
        (
            "router ospf 1; network 192.0.2.0 0.0.0.255 area 0",
            "router ospf 1; distribute-list 9 in",
            "/routing/ospf_processes",
        ),
        (
            "spanning-tree mst configuration; revision 1",
            "spanning-tree mst configuration; revision 2",
            "/spanning_tree/mst_revision",
        ),
        (ROUTE_MAP, "ip access-list standard 10; 5 deny host 192.0.2.2", "/access_lists/standard"),
        (f"{ROUTE_MAP}; int vlan10; ip policy route-map OUT", "route-map OUT deny 5", "/route_maps"),
        (INTERFACES, "int vlan10; ip access-group MISSING in", "/interfaces/vlans/0/ipv4/access_group_in"),
        (
            f"{ROUTED_PORT}; standby 12 ip 192.0.2.1",
            "int gi1/0/2; no standby 12",
            "/interfaces/ethernets/0/hsrp/groups/ip_primary_address",
        ),
        (
            f"{ROUTED_PORT}; vrrp 12 ip 192.0.2.1",
            "int gi1/0/2; vrrp 12 ip 192.0.2.254",
            "/interfaces/ethernets/0/vrrp_v2/ip_primary_address",
        ),
    ],
)
def test_replacement_or_restriction_is_named(before, ticket, pointer):
    assert list_pointers(before, ticket) == [pointer]


@pytest.mark.parametrize(
    ("before", "ticket"),
    [
        (BGP, "router bgp 64500; neighbor 192.0.2.9 description upstream"),
        ("ip route 0.0.0.0 0.0.0.0 192.0.2.9", "ip route 198.18.0.0 255.255.0.0 192.0.2.9"),
        ("ip route 0.0.0.0 0.0.0.0 192.0.2.9 name old", "ip route 0.0.0.0 0.0.0.0 192.0.2.9 name new"),
        ("tacacs server A; address ipv4 192.0.2.20", "tacacs server B; address ipv4 192.0.2.21"),
        ("tacacs server A; address ipv4 192.0.2.20; timeout 3", "tacacs server A; timeout 5"),
        ("ntp server 192.0.2.123; logging host 192.0.2.14", "no ntp server 192.0.2.123; no logging host 192.0.2.14"),
        (ROUTE_MAP, "route-map OUT deny 5"),
        (ROUTE_MAP, "ip access-list standard 10; 5 remark the servers"),
        (ROUTE_MAP, "ip access-list standard 10; no 10; 20 permit host 192.0.2.1"),
        ("router ospf 10; exit; ip access-list standard 10; 10 permit any", "no ip access-list standard 10"),
        (INTERFACES, "line con 0; logging synchronous"),
        (INTERFACES, CLOSED),
        ("int vlan10; ip helper-address 192.0.2.67", "no int vlan10"),
        (INTERFACES, "int vlan30; ip address 198.18.3.1 255.255.255.0; standby version 2"),
        (f"{ROUTED_PORT}; standby 12 ip 192.0.2.1", "int gi1/0/2; standby 12 priority 110"),
    ],
)
def test_harmless_change_is_not_named(before, ticket):
    assert list_pointers(before, ticket) == []


@pytest.mark.parametrize(
    ("ticket", "subject"),
    [
        ("int gi1/0/1; duplex half", "`duplex`"),
        ("int gi1/0/1; power inline never", "`power_inline"),
        ("int gi1/0/1; authentication port-control auto", "`network_access_control.authentication_port_control`"),
        ("int vlan10; no ip proxy-arp", "`ipv4.proxy_arp`"),
        ("no cdp run", "`cdp"),
        ("line con 0; exec-timeout 0 5", "`line.consoles`"),
        ("license boot level network-essentials", "`license"),
        ("int vlan10; standby 1 timers 200 250", "`hsrp.groups`"),
        ("ip arp inspection validate src-mac", "`arp.inspection_validate_src_mac`"),
    ],
)
def test_any_other_key_is_named_when_it_comes_and_when_it_goes(ticket, subject):
    plain = enter({}, INTERFACES)
    edited = enter(plain, ticket)

    for edits in (list_unjudged(plain, edited), list_unjudged(edited, plain)):
        assert [edit.subject.startswith(subject) for edit in edits] == [True]


def test_a_template_is_named_when_a_port_takes_it_up_and_gives_it_up():
    plain = enter({}, f"{CLOSED}; {INTERFACES}")
    edited = enter(plain, "int gi1/0/1; source template DESK")

    for edits in (list_unjudged(plain, edited), list_unjudged(edited, plain)):
        assert ["access_session_closed" in edit.subject for edit in edits] == [True]


def test_each_quiet_key_is_a_key_of_the_data():
    lines = (line.split()[0] for line in KEYS.read_text().splitlines() if line.strip())
    keys = [re.sub(r"^(interfaces\.\w+|templates)\.", "interface.", f"{key}.") for key in lines]
    patterns = [key for row in (*HARMLESS.values(), *JUDGED.values()) for key in row.split()]

    assert [pattern for pattern in patterns if not fnmatch.filter(keys, f"{pattern}.*")] == []


def test_edits_make_one_unknown_unless_they_are_the_cause_of_another_consequence():
    data = enter({}, f"ip route 0.0.0.0 0.0.0.0 192.0.2.9; {BGP}")
    edits = list(list_unjudged(data, {}))
    causes = tuple(Cause(Fault.OTHER, "core", pointer=f"{edit.pointer}/0") for edit in edits)
    outage = Consequence(Level.OUTAGE, Effect.WAY_OUT_LOST, "access-1", causes=causes)

    found = build_unjudged("core", edits, [])
    assert (found.level, found.effect, found.device) == (Level.UNKNOWN, Effect.NOT_MODELLED, "core")
    assert [edit.subject in found.detail for edit in edits] == [True, True]
    assert build_unjudged("core", edits, [outage]) is None


def test_route_of_a_switch_that_causes_an_outage_needs_no_further_line():
    edits = list(list_unjudged(enter({}, "ip route 0.0.0.0 0.0.0.0 192.0.2.9"), {}))
    outage = Consequence(Level.OUTAGE, Effect.WAY_OUT_LOST, "access-1", causes=(Cause(Fault.OTHER, "core", "Vlan9"),))

    assert build_unjudged("core", edits, [outage]) is None
    assert build_unjudged("core", edits, [outage._replace(level=Level.RISK)]).level is Level.UNKNOWN
