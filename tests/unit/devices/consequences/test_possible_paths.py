"""What is not known turns an outage into an unknown, and only where it could matter."""

from dataclasses import replace

import pytest

from gitops_ctl.devices.consequences.model import Level
from tests.support.devices.consequences.campus import (
    GI,
    TE,
    TRUNK,
    build_redundant,
    build_star,
    name_outages,
    summarize,
)

PRUNE_FIRST = "acc-1: int te1/1/1; switchport trunk allowed vlan remove 10"
PRUNE_STAR = "dist-1: int te1/0/2; switchport trunk allowed vlan remove 10"


def test_a_second_uplink_without_cdp_may_remain():
    campus = build_redundant().uncable("acc-1", f"{TE}1/1/2")
    (found,) = campus.judge(PRUNE_FIRST)
    assert (found.level, found.device, found.vlan) == (Level.UNKNOWN, "acc-1", 10)
    assert "acc-1 Te1/1/2" in found.doubt


def test_a_spare_uplink_without_a_link_is_no_path():
    campus = build_redundant().uncable("acc-1", f"{TE}1/1/2").sample("acc-1", down=frozenset({f"{TE}1/1/2"}))
    assert name_outages(campus.judge(PRUNE_FIRST)) == {"acc-1:vlan-10"}


def test_the_trunks_of_access_points_hide_no_outage():
    campus = build_star().edit(f"access-1: int gi1/0/8; {TRUNK} + access-2: int gi1/0/8; {TRUNK}")
    assert name_outages(campus.judge(PRUNE_STAR)) == {"access-2:vlan-10"}


def test_a_switch_that_is_not_managed_may_pass_the_vlan():
    campus = build_redundant().uncable("acc-1", f"{TE}1/1/2")
    campus = campus.cable("acc-1", f"{TE}1/1/2", "other", f"{GI}0/1").cable("dist-2", f"{TE}1/0/1", "other", f"{GI}0/2")
    (found,) = campus.judge(PRUNE_FIRST)
    assert (found.level, found.device) == (Level.UNKNOWN, "acc-1")
    assert "other" in found.doubt


def test_a_path_through_a_silent_switch_is_in_doubt():
    (found,) = build_redundant().sample("dist-2", is_read=False).judge(PRUNE_FIRST)
    assert (found.level, found.device) == (Level.UNKNOWN, "acc-1")
    assert "dist-2" in found.doubt


def test_a_desk_switch_is_no_way_out():
    campus = build_redundant().cable("acc-1", f"{GI}1/0/3", "desk-switch", f"{GI}0/1")
    both = "acc-1: int range te1/1/1 - 2; switchport trunk allowed vlan remove 10"
    assert name_outages(campus.judge(both)) == {"acc-1:vlan-10"}


def test_a_gateway_may_move_to_a_firewall():
    moved = "dist-1: no int vlan20; int te1/0/24; switchport trunk allowed vlan add 20 + dist-2: no int vlan20"
    assert summarize(build_redundant().judge(moved)) == {("unknown", "GatewayLost", f"acc-{n}") for n in (1, 2, 3)}


@pytest.mark.parametrize(
    ("ticket", "expected"),
    [
        (PRUNE_STAR, {("unknown", "FarEndUnknown", "dist-1")}),
        (
            "dist-1: int vlan10; shutdown",
            {
                ("outage", "GatewayLost", "dist-1"),
                ("risk", "PossibleUsersCut", "dist-1"),
                *(("unknown", "GatewayLost", f"access-{n}") for n in (1, 2, 3)),
            },
        ),
        ("access-2: no vlan 10", {("outage", "ForwardingStops", "access-2")}),
        ("access-2: int gi1/0/1; shutdown", set()),
    ],
)
def test_without_any_cabling_only_what_a_switch_does_to_itself_is_certain(ticket, expected):
    assert summarize(replace(build_star(), cables=()).judge(ticket)) == expected


def test_a_vlan_without_any_known_gateway_is_an_unknown():
    campus = build_star().edit("dist-1: no int vlan10")
    assert summarize(campus.judge(PRUNE_STAR)) == {("unknown", "ConnectionLost", "access-2")}


def test_an_edit_towards_a_neighbor_that_is_not_managed_is_an_unknown():
    (found,) = build_redundant().judge("dist-1: int te1/0/24; switchport trunk native vlan 999")
    assert (found.level, str(found.effect), found.ports) == (Level.UNKNOWN, "FarEndUnknown", (f"{TE}1/0/24",))
    assert "edge" in found.doubt


def test_an_edit_of_an_access_point_s_trunk_is_a_doubt():
    campus = build_star().edit(f"access-2: int gi1/0/8; {TRUNK}").cable("access-2", f"{GI}1/0/8", "ap-1", "eth0")
    found = campus.judge("access-2: int gi1/0/8; switchport trunk allowed vlan 99")
    assert summarize(found) == {("unknown", "PossibleUsersCut", "access-2")}
