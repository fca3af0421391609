"""The facts that `onboard` keeps of a switch, and the lines of a ticket that they refuse."""

from pathlib import Path

import pytest

from gitops_ctl.devices.access.config_text.backups import Backup
from gitops_ctl.devices.access.config_text.saved import find_configuration
from gitops_ctl.devices.consequences.facts import NO_FACTS, PassiveDefault, parse_facts
from gitops_ctl.devices.drivers.iosxe.config.tickets.apply import apply_ticket, read_ticket
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.drivers.iosxe.config.tickets.unsendable import find_unsendable
from gitops_ctl.devices.onboarding.conversion import convert_configuration
from gitops_ctl.workflows.twins.reading import plan_twin
from tests.support.devices.config.backups import SECRETS, build_text

pytestmark = pytest.mark.ci

PASSIVE = " passive-interface default;  no passive-interface Vlan99"
OSPF = f"interface Vlan99;  ip address 192.0.2.1 255.255.255.0; router ospf 1;  network 192.0.2.0 0.0.0.255 area 0; {PASSIVE}"
DESK = "interface GigabitEthernet1/0/1;  switchport mode access;  switchport access vlan 10"


def convert(lines, release="17.12", has_text=True):
    """Return the imported data and the facts."""
    text = f"version {release}\nhostname sw\n" + lines.replace("; ", "\n") + "\nend\n"
    twin = plan_twin(Backup(Path("sw"), "sw", find_configuration(text)))
    imported, coverage, _ = convert_configuration("XE", twin.native.encode(), twin.profile, text if has_text else "")
    return imported.configuration, parse_facts(coverage.hidden_facts)


@pytest.mark.parametrize(
    ("lines", "default"),
    [
        ("router ospf 1;  passive-interface default", PassiveDefault("OSPF 1", "", ())),
        (
            "router ospf 2 vrf RED;  passive-interface default;  no passive-interface Vlan9",
            PassiveDefault("OSPF 2", "RED", ("Vlan9",)),
        ),
        (
            "router eigrp 5;  passive-interface default;  no passive-interface Vlan9",
            PassiveDefault("EIGRP 5", "", ("Vlan9",)),
        ),
        (
            "router eigrp 5;  address-family ipv4 vrf RED autonomous-system 6;   passive-interface default;   no passive-interface Vlan9",
            PassiveDefault("EIGRP 6", "RED", ("Vlan9",)),
        ),
        (
            "router eigrp SITE;  address-family ipv4 unicast autonomous-system 9;   af-interface default;    passive-interface",
            PassiveDefault("EIGRP 9", "", ()),
        ),
    ],
)
def test_a_passive_default_is_kept_with_its_exceptions(lines, default):
    assert convert(lines)[1].passive_defaults == (default,)


def test_without_a_text_the_exceptions_are_unknown():
    assert convert(OSPF, has_text=False)[1].passive_defaults == (PassiveDefault("OSPF 1"),)


def test_what_the_data_has_is_no_fact():
    assert convert(OSPF, release="17.18")[1] == NO_FACTS


def test_the_facts_hold_no_secret():
    port = "interface Ethernet0/1\n switchport mode trunk\n switchport frobnicate key tulip-Field\n"
    text = build_text(release="17.12").replace("\nend", f"\n{port}end")
    twin = plan_twin(Backup(Path("sw"), "sw", find_configuration(text)))
    facts = convert_configuration("XE", twin.native.encode(), twin.profile, text)[1].hidden_facts

    assert parse_facts(facts).ports == {"Ethernet0/1": {"switchport": {"mode": "trunk"}}}
    assert [secret for secret in (*SECRETS, "tulip") if secret in facts] == []


@pytest.mark.parametrize("text", ["", "[]", '{"passiveDefault": []}', '{"ports": 1}', "[" * 100_000], ids=range(5))
def test_damaged_facts_count_as_missing(text):
    assert parse_facts(text) is None


@pytest.mark.parametrize(
    ("lines", "ticket", "is_refused"),
    [
        (OSPF, "router ospf 1; no passive-interface Vlan900", True),
        (OSPF, "router ospf 1; passive-interface default", True),
        (OSPF, "router ospf 1; no passive-interface vl 99", False),
        (OSPF, "router ospf 1; no passive-interface default; no passive-interface Vlan900", False),
        (OSPF.removesuffix(f"; {PASSIVE}"), "router ospf 1; no passive-interface Vlan900", False),
        ("router isis CORE;  passive-interface default", "router isis CORE; no passive-interface Vlan900", True),
        (DESK, "no vlan 10", True),
        (f"vtp mode transparent; {DESK}", "no vlan 10", False),
        (f"vlan 20; {DESK}", "no vlan 10", False),
        (OSPF, "no vlan 10", False),
    ],
)
def test_a_line_that_the_switch_lacks_and_that_cannot_be_sent_is_refused(lines, ticket, is_refused):
    data, facts = convert(lines)
    result = apply_ticket(data, read_ticket(ticket.replace("; ", "\n")), SecretNames(()))
    assert (find_unsendable(data, result, lambda: facts) is not None) is is_refused
