from pathlib import Path

import pytest

from gitops_ctl.devices.consequences import link_builder
from gitops_ctl.devices.consequences.link_rules import LINK_RULES, MIN_LINKS, ROOT_GUARD
from gitops_ctl.devices.consequences.model import Effect, Level
from gitops_ctl.devices.consequences.text import find_pointer
from tests.support.devices.consequences.campus import build_star

MANUAL = Path(__file__).parents[4] / "docs/reference/link-rules.md"


def list_reasons(rule):
    """Return the reasons for which the desks of access-1 lose VLAN 10, or DHCP in it."""
    found = build_star().judge(rule.example)
    outages = [item for item in found if item.level is Level.OUTAGE and (item.device, item.vlan) == ("access-1", 10)]
    return {cause.fault for item in outages for cause in item.causes}


@pytest.mark.parametrize("rule", LINK_RULES, ids=lambda rule: rule.name)
def test_the_example_of_each_rule_is_an_outage_by_that_rule(rule, monkeypatch):
    assert rule.reason in list_reasons(rule)

    # The others do not find it. Rules that the switch or the whole network applies cannot be left out here.
    if rule not in (MIN_LINKS, ROOT_GUARD, link_builder.DELETED_VLANS, link_builder.FILTERED_VLANS):
        for name in ("DOWN_RULES", "VLAN_RULES", "TRUST_RULES"):
            others = [other for other in getattr(link_builder, name) if other is not rule]
            monkeypatch.setattr(link_builder, name, others)
        assert rule.reason not in list_reasons(rule)


def test_no_rule_goes_unless_the_manual_loses_it():
    rows = [line.split(". | ")[0].removeprefix("| ") for line in MANUAL.read_text().splitlines() if " | `" in line]
    assert rows == [rule.name for rule in LINK_RULES]


def test_rules_with_one_reason_have_the_same_words():
    assert len({(rule.reason, rule.words, rule.key) for rule in LINK_RULES}) == len({r.reason for r in LINK_RULES})


@pytest.mark.parametrize(
    ("lines", "reason", "pointer"),
    [
        ("shutdown", "ShutDown", "/interfaces/ethernets/3/shutdown"),
        ("spanning-tree bpduguard enable", "BpduGuard", "/interfaces/ethernets/3/spanning_tree/bpduguard"),
        ("switchport port-security", "PortSecurity", "/interfaces/ethernets/3/switchport/port_security"),
        ("authentication port-control auto", "Authentication", "/interfaces/ethernets/3/network_access_control"),
        ("spanning-tree guard root", "RootGuard", "/interfaces/ethernets/3/spanning_tree/guard"),
        ("exit; monitor session 1 destination interface Te1/0/9", "SpanDestination", "/monitor_sessions"),
    ],
)
def test_the_same_rules_judge_a_link_to_a_device_that_is_not_managed(lines, reason, pointer):
    campus = build_star().edit("dist-1: int te1/0/9; switchport mode access; switchport access vlan 10")
    campus = campus.cable("dist-1", "TenGigabitEthernet1/0/9", "other", "port1")
    (found,) = campus.judge(f"dist-1: int te1/0/9; {lines}")
    assert (found.effect, found.causes[0].fault) == (Effect.FAR_END_UNKNOWN, reason)
    assert find_pointer(found.causes[0]) == pointer
