"""Which writes wait for other writes, so that no outage comes between them."""

from types import SimpleNamespace

from gitops_ctl.devices.config.explain.waves import PacedFleet, PendingChange
from gitops_ctl.devices.config.model import DeclaredConfig, OutageHold
from gitops_ctl.devices.config.outages.begun import hold_until_planned, hold_until_written
from gitops_ctl.devices.config.plan.order import MAX_PARTS, MutualWrites, plan_order
from tests.support.devices.config.fleet import Fleet, key
from tests.support.devices.consequences.campus import (
    TE,
    TRUNK,
    VLANS,
    Campus,
    build_closet,
    build_redundant,
    build_star,
)
from tests.support.devices.consequences.due_writes import build_due_writes
from tests.support.devices.consequences.routed import build_with_firewall, route_port

GATEWAY = "dist-1: int vlan50; ip address 198.18.0.1 255.255.255.0"
MOVE = "access-1: int gi1/0/1; switchport access vlan 50"
NATIVE = (
    "dist-1: int te1/0/1; switchport trunk native vlan {0} + access-1: int te1/1/1; switchport trunk native vlan {0}"
)


def order(*commits, campus=None, held=(), **options):
    return plan_order(build_due_writes(campus or build_star(), *commits, **options), held=held)


def list_waits(*commits, **options):
    return {device: list(wait.first) for device, wait in order(*commits, **options).waits.items()}


def test_desks_move_after_their_gateway_exists():
    assert list_waits(f"{GATEWAY} + {MOVE}") == {"access-1": ["dist-1"]}
    assert list_waits(GATEWAY, MOVE) == {"access-1": ["dist-1"]}


def test_the_old_way_out_goes_after_the_new_one_although_that_is_in_doubt():
    old = "core: no ip route 0.0.0.0 0.0.0.0 198.19.0.1"
    link = route_port("te1/0/22", "198.19.1.2")
    new = f"dist-1: {link}; ip route 0.0.0.0 0.0.0.0 198.19.1.1; router ospf 1; default-information originate"
    assert list_waits(f"{old} + {new}", campus=build_with_firewall()) == {"core": ["dist-1"]}


def test_a_vlan_leaves_the_trunk_after_its_desks():
    prune = "dist-1: int te1/0/1; switchport trunk allowed vlan remove 10"
    assert list_waits(f"{prune} + access-1: int range gi1/0/1 - 3; switchport access vlan 20") == {
        "dist-1": ["access-1"]
    }


def test_a_write_waits_only_for_what_it_relies_on():
    other = "access-2: int gi1/0/1; switchport access vlan 20"
    assert list_waits(f"{GATEWAY} + {MOVE} + {other}", obstructed=["access-2"]) == {"access-1": ["dist-1"]}
    assert list_waits(f"{GATEWAY} + {other}", obstructed=["dist-1"]) == {}


def test_a_wait_names_the_write_that_cannot_go_and_whether_that_needs_a_person():
    paused = order(GATEWAY, MOVE, obstructed=["dist-1"]).waits["access-1"]
    assert (paused.obstructed, paused.is_blocked, paused.outage.name) == (["dist-1"], True, "access-1:vlan-50")
    closed = order(GATEWAY, MOVE, obstructed=["dist-1"], delayed=["dist-1"]).waits["access-1"]
    assert (closed.obstructed, closed.is_blocked) == (["dist-1"], False)


def test_one_of_two_gateways_is_enough():
    pair = (f"dist-{n}: vlan 60; int vlan60; ip address 198.18.0.{n} 255.255.255.0; int te1/0/1; {{0}}" for n in (1, 2))
    move = "acc-1: vlan 60; int range te1/1/1 - 2; {0}; int gi1/0/1; switchport access vlan 60"
    commit = " + ".join((*pair, move)).format("switchport trunk allowed vlan add 60")
    campus = build_redundant().uncable("dist-1", f"{TE}1/0/24")
    assert list_waits(commit, campus=campus) == {"acc-1": ["dist-1", "dist-2"]}
    assert list_waits(commit, campus=campus, obstructed=["dist-1", "dist-2"]) == {"acc-1": ["dist-1", "dist-2"]}


def test_an_unguarded_write_and_the_members_of_a_group_wait_for_nobody():
    assert list_waits(GATEWAY, MOVE, unguarded=["access-1"]) == {}
    assert list_waits(GATEWAY, MOVE, groups={"dist-1": "both", "access-1": "both"}) == {}


def test_two_ends_that_rely_on_each_other_start_only_if_both_can():
    found = order(NATIVE.format(10))
    assert found.waits == {}
    assert [tuple(item) for item in found.mutual] == [(["access-1", "dist-1"], [])]
    assert list_waits(NATIVE.format(10), obstructed=["dist-1"]) == {"access-1": ["dist-1"]}


def test_a_switch_that_either_order_cuts_off_is_named():
    (mutual,) = order(NATIVE.format(99)).mutual
    assert mutual.cut_off == ["access-1"]


def test_many_closets_wait_for_their_distribution_switch():
    numbers = range(4, 4 + 2 * MAX_PARTS)
    star = build_star()
    closets = {f"access-{number}": build_closet(number, "192.0.2.254") for number in numbers}
    campus = Campus(star.configurations | closets, star.cables)
    for number in numbers:
        campus = campus.edit(f"dist-1: int te1/0/{number}; {TRUNK} + access-{number}: {VLANS}; int te1/1/1; {TRUNK}")
        campus = campus.cable("dist-1", f"{TE}1/0/{number}", f"access-{number}", f"{TE}1/1/1")

    moves = " + ".join(MOVE.replace("access-1", name) for name in closets)
    assert list_waits(f"{GATEWAY} + {moves}", campus=campus) == {name: ["dist-1"] for name in closets}


def test_a_write_that_waits_for_another_gets_no_slot_and_leaves_the_canary_to_it():
    fleet = Fleet("ab")
    fleet.outages = {key("a"): OutageHold("b goes first", reason="OtherWriteFirst")}
    assert fleet.reconcile() == ["OtherWriteFirst", "Canary"]
    assert fleet.grant("a").outage_commits is None


def test_the_forecast_puts_a_write_after_those_that_it_relies_on():
    changes = [PendingChange(key(name), True, after=frozenset({key("c")} - {key(name)})) for name in "abc"]
    assert PacedFleet(key("main"), 4, 3).forecast(changes) == [[key("c")], [key("a"), key("b")]]


def test_a_commit_that_becomes_held_during_its_write_asks_for_no_consent_until_that_has_ended():
    holds = {name: OutageHold("a doubt", ("other" if name == "c" else "own",)) for name in "abc"}

    def list_waiting(*, is_changing=True, is_granted=True, is_outdated=False):
        config = SimpleNamespace(key=key("a"), is_changing=is_changing, is_granted=is_granted, is_settled=False)
        behind = [(config, DeclaredConfig(device="a", is_outdated=is_outdated))]
        return {name: hold.reason for name, hold in hold_until_written(holds, behind)}

    assert list_waiting() == {"a": "OtherWriteFirst", "b": "OtherWriteFirst"}
    assert list_waiting(is_changing=False) == {}
    assert list_waiting(is_granted=False) == {}  # a repair, or the write of an earlier spec
    assert list_waiting(is_outdated=True) == {}


def test_two_ends_that_rely_on_each_other_wait_until_each_has_a_plan():
    def list_held(*, planned, outdated=""):
        behind = [
            (
                SimpleNamespace(key=key(name), is_unplanned=name not in planned),
                DeclaredConfig(device=name, is_outdated=name in outdated),
            )
            for name in "abc"
        ]
        return {name: hold.reason for name, hold in hold_until_planned([MutualWrites(["a", "b"], [])], behind)}

    assert list_held(planned="a") == {"a": "OtherWriteFirst"}
    assert list_held(planned="ab", outdated="a") == {"b": "OtherWriteFirst"}
    assert list_held(planned="ab") == {}
