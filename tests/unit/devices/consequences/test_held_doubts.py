"""Which doubts hold a write: each that leaves the loss of something in use open."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.config.outages.consent import WriteTerms, select_guarded
from gitops_ctl.devices.consequences.analysis import find_outages
from gitops_ctl.devices.consequences.model import Level
from tests.support.devices.consequences.campus import GI, TE, TRUNK, build_redundant, build_star

PRUNE = "switchport trunk allowed vlan remove"
PRUNE_FIRST = f"acc-1: int te1/1/1; {PRUNE} 10"


def name_held_doubts(campus, ticket):
    """The guard's shorter analysis must find the same."""
    held = [item for item in campus.judge(ticket) if item.needs_consent]
    assert set(find_outages(campus.switches, campus.edit(ticket).switches, campus.cabling)) == set(held)
    return {item.name for item in held if item.level is Level.UNKNOWN}


def test_a_certain_path_that_becomes_doubtful_is_held():
    assert name_held_doubts(build_redundant().uncable("acc-1", f"{TE}1/1/2"), PRUNE_FIRST) == {"acc-1:vlan-10"}
    assert name_held_doubts(build_redundant().sample("dist-2", is_read=False), PRUNE_FIRST) == {"acc-1:vlan-10"}


def test_a_path_that_was_doubtful_before_is_held_too():
    campus = build_redundant().uncable("acc-3", f"{GI}1/0/48").edit(f"acc-3: int gi1/0/47; {TRUNK}")
    campus = campus.cable("acc-2", f"{GI}1/0/48", "other", f"{GI}0/1").cable(
        "acc-3", f"{GI}1/0/48", "other", f"{GI}0/2"
    )
    campus = campus.edit(f"dist-1: int te1/0/9; {TRUNK}")
    ticket = f"acc-2: int gi1/0/48; {PRUNE} 10"

    assert name_held_doubts(campus, ticket) == {"acc-2:port-Gi1/0/48", "acc-3:vlan-10"}


@pytest.mark.parametrize(
    ("lines", "is_held"),
    [
        ("switchport trunk allowed vlan 30", True),
        (f"{PRUNE} 10", True),
        (f"{PRUNE} 99", True),
        ("shutdown", True),
        ("switchport mode access", True),
        (f"{PRUNE} 50", False),  # nobody uses it
        ("switchport trunk allowed vlan add 30", False),
        ("switchport nonegotiate", False),
    ],
)
def test_a_used_vlan_that_leaves_a_trunk_without_a_cable_is_held(lines, is_held):
    campus = replace(build_star(), cables=())
    assert bool(name_held_doubts(campus, f"dist-1: int te1/0/2; {lines}")) is is_held


def test_a_trunk_without_a_cable_is_free_only_if_it_has_no_link():
    campus = build_star().edit(f"dist-1: int te1/0/9; {TRUNK}")
    assert name_held_doubts(campus, f"dist-1: int te1/0/9; {PRUNE} 10") == {"dist-1:port-Te1/0/9"}
    assert name_held_doubts(campus.sample("dist-1", down={f"{TE}1/0/9"}), f"dist-1: int te1/0/9; {PRUNE} 10") == set()


def test_the_trunk_of_a_host_may_lose_only_a_vlan_that_nobody_uses():
    campus = replace(build_star(), cables=()).edit(f"access-1: int gi1/0/8; {TRUNK}; spanning-tree portfast trunk")
    assert name_held_doubts(campus, f"access-1: int gi1/0/8; {PRUNE} 10") == {"access-1:vlan-10"}
    assert name_held_doubts(campus, f"access-1: int gi1/0/8; {PRUNE} 50") == set()


def test_a_port_channel_without_cables_is_held_only_with_its_last_member():
    campus = replace(build_redundant(), cables=())
    assert name_held_doubts(campus, "dist-1: int te1/0/22; shutdown") == set()
    assert name_held_doubts(campus, "dist-1: int range te1/0/21 - 22; shutdown")


def test_a_default_gateway_that_nobody_is_known_to_have_is_held():
    assert name_held_doubts(build_redundant(), "acc-1: ip default-gateway 192.0.2.9") == {"acc-1:management"}


def test_a_return_is_held_for_an_outage_but_not_for_a_doubt():
    doubts = build_redundant().uncable("acc-1", f"{TE}1/1/2").judge(PRUNE_FIRST)
    outages = build_redundant().judge(f"acc-1: int range te1/1/1 - 2; {PRUNE} 10")

    assert select_guarded(doubts, {"acc-1": WriteTerms(True, is_return=lambda: False)}) == doubts != []
    assert select_guarded(doubts, {"acc-1": WriteTerms(True, is_return=lambda: True)}) == []
    assert select_guarded(outages, {"acc-1": WriteTerms(True, is_return=lambda: True)}) == outages != []
