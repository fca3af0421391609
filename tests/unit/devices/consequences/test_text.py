import pytest

from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from gitops_ctl.devices.consequences.text import MAX_GROUPS, describe_cause, describe_consequences, describe_effect
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, build_vlan_set, format_vlan_set
from tests.support.devices.consequences.campus import build_star


def lose_gateway(number, vlan):
    cause = Cause(Fault.VLAN_NOT_ALLOWED, "dist-1", f"TenGigabitEthernet1/0/{number}")
    return Consequence(Level.OUTAGE, Effect.GATEWAY_LOST, f"sw{number}", 1 << vlan, ("a", "b"), (cause,), f"of {vlan}")


def test_an_outage_has_a_line_and_its_cause_another():
    found = build_star().judge("dist-1: int te1/0/2; switchport trunk allowed vlan remove 10")
    assert describe_consequences(found, lambda _cause: "data/dist-1.nac.yaml:31") == [
        "outage: access-2: 3 ports in VLAN 10 (desks) lose their gateway 198.51.100.1 on dist-1",
        "  because dist-1 Te1/0/2 no longer allows VLAN 10 (data/dist-1.nac.yaml:31)",
    ]


@pytest.mark.parametrize("has_own_vlans", [False, True])
def test_the_same_outage_on_200_switches_takes_two_lines(has_own_vlans):
    found = [lose_gateway(number, 100 + number * has_own_vlans) for number in range(200)]
    headline, cause = describe_consequences(found, lambda _cause: "")
    assert "196 more" in headline
    assert "400 ports" in headline
    assert "197 more" in cause


def test_a_cause_is_printed_once_below_all_who_suffer_from_it():
    tickets = "dist-1: int te1/0/2; switchport trunk allowed vlan 30 + access-3: line vty 0 4; transport input none"
    lines = describe_consequences(build_star().judge(tickets), lambda _cause: "")
    assert [line.split()[1] for line in lines] == ["access-2:"] * 3 + ["dist-1", "access-3:", "access-3"]
    assert lines[3] == "  because dist-1 Te1/0/2 no longer allows VLANs 10,20,99"


def test_lines_that_share_a_cause_only_with_a_third_are_joined_too():
    first = lose_gateway(1, 10)
    second = lose_gateway(2, 20)._replace(causes=(Cause(Fault.SHUT_DOWN, "dist-2", "Vlan20"),))
    both = lose_gateway(3, 30)._replace(causes=(*first.causes, *second.causes))
    lines = describe_consequences([first, second, both], lambda _cause: "")
    assert [line.split()[1] for line in lines] == ["sw1:", "sw2:", "sw3:", "dist-1", "dist-2"]


def test_a_port_that_loses_several_vlans_is_counted_once():
    headline, _ = describe_consequences([lose_gateway(1, vlan) for vlan in range(10, 20)], lambda _cause: "")
    assert " 2 ports " in headline


def test_further_groups_are_counted():
    found = [Consequence(level, effect, "sw1", 1 << 10) for level in Level for effect in Effect]
    lines = describe_consequences(found, lambda _cause: "")
    assert len(lines) == MAX_GROUPS + 1
    assert f"{len(found) - MAX_GROUPS} more" in lines[-1]


def test_each_effect_and_fault_has_words_and_a_name_stays_text():
    for effect in Effect:
        assert describe_effect([Consequence(Level.RISK, effect, "sw1", 1 << 10, detail="{0}", vlan_name="{x}")])
    for fault in Fault:
        assert describe_cause(Cause(fault, "sw1", "Vlan10", detail="{0}"), 1 << 10).startswith("sw1 Vlan10 ")


@pytest.mark.parametrize(
    ("vlans", "text"),
    [(0, "none"), (ALL_VLANS, "1-4094"), (build_vlan_set([10, 11, 20, 21, 22, 99]), "10,11,20-22,99")],
)
def test_a_set_of_vlans_is_written_as_ios_does(vlans, text):
    assert format_vlan_set(vlans) == text
