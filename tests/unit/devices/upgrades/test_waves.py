"""A plan that goes in waves: its pace, the switches that are down, and the untried core."""

from copy import deepcopy
from dataclasses import replace

import pytest

from gitops_ctl.devices.upgrades.plan.outlook_text import describe_outlook
from tests.support.devices.upgrades.admission_harness import NODES, ROLLOUTS, granted
from tests.support.devices.upgrades.cabling import build_rules, key
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness

PAIR = ("edge-2 edge-3 edge-1 x y", "edge-3 edge-1 x y")


def build_rollout(count=3, *, at_once=1, policy=None, cables=None, **plan):
    budgets = {"maxUnavailable": at_once, "maxConcurrentTransfers": at_once, "inWaves": True}
    policy = {"is_default": True} if policy is None else policy
    rollout = PipelineHarness(
        **{"count": count, "policy": policy, "budgets": budgets, "pauseAfterCanary": False, **plan}
    )
    names = " ".join(f"edge-{number}" for number in range(1, count + 1))
    rollout.harness.cabling = build_rules(*(cables or [f"dist {names}"]))
    return rollout


def turn_off(rollout, name, *, accepted=False):
    harness = rollout.harness
    if harness.get_object(NODES, name, "") is None:
        harness.add_device(name)
    node = harness.get_object(NODES, name, "")
    node["status"]["conditions"][0] |= {"status": "False", "reason": "DeviceUnreachable"}
    harness.put(NODES, node)
    if accepted:
        rollout.approve(acceptedDown=[name])


async def finish_wave(rollout, soak_s):
    for name in rollout.reserved:
        await rollout.upgrade(name)
    await rollout.settle(rollout.reserved[0], soak_s)
    await rollout.passes(4)


@pytest.mark.parametrize(
    ("accepted", "policy", "reserved"),
    [(True, None, ["edge-1"]), (False, None, []), (True, {"globalMaxUnavailable": 1}, [])],
    ids=["accepted", "down-later", "administrator"],
)
async def test_a_spare_that_is_off_counts_unless_the_approval_accepts_it_under_the_default_policy(
    accepted, policy, reserved
):
    rollout = build_rollout(policy=policy)
    turn_off(rollout, "spare", accepted=accepted)
    await rollout.passes(2)
    assert rollout.reserved == reserved
    assert rollout.status["downDevices"] == [{"name": "spare"}]
    assert reserved or rollout.status["targets"][0]["message"].endswith(": spare")


async def test_an_accepted_spare_that_comes_back_counts_when_it_goes_down_again():
    rollout = build_rollout()
    rollout.harness.add_device("spare")
    healthy = deepcopy(rollout.harness.get_object(NODES, "spare", ""))
    turn_off(rollout, "spare", accepted=True)
    await rollout.passes(2)
    assert "returnedDevices" not in rollout.status

    rollout.harness.put(NODES, healthy)
    await rollout.upgrade("edge-1")
    turn_off(rollout, "spare")
    await rollout.settle("edge-1", 60)
    await rollout.passes(4)

    assert (rollout.reserved, rollout.status["returnedDevices"]) == ([], ["spare"])
    assert rollout.status["targets"][1]["message"].endswith(": spare")


async def test_a_copy_waits_for_no_switch_that_is_down():
    rollout = build_rollout(strategy="PrepareOnly")
    turn_off(rollout, "spare")
    await rollout.once()
    assert rollout.reserved == ["edge-1"]


async def test_a_partner_that_is_down_holds_its_target_back_although_it_is_accepted():
    rollout = build_rollout(2, at_once=3, cables=PAIR, canaries=[{"name": "c9300", "devices": ["edge-1", "edge-2"]}])
    turn_off(rollout, "edge-3", accepted=True)
    await rollout.passes(2)
    await finish_wave(rollout, 60)
    assert rollout.phases() == {"edge-1": "Succeeded", "edge-2": "Blocked"}
    assert rollout.status["downDevices"] == [{"name": "edge-3", "holdsBack": ["edge-2"]}]


async def test_a_partner_outside_the_fleet_holds_its_target_back_while_it_is_missing():
    rollout = build_rollout(2, at_once=3, cables=PAIR, canaries=[{"name": "c9300", "devices": ["edge-1", "edge-2"]}])
    missing = {key("edge-3"), key("elsewhere")}
    ports = rollout.harness.ports
    rollout.harness.ports = lambda client: replace(ports(client), list_missing_outsiders=lambda: missing)
    await rollout.passes(2)
    await finish_wave(rollout, 60)
    assert rollout.phases() == {"edge-1": "Succeeded", "edge-2": "Blocked"}
    assert rollout.status["downDevices"] == [{"name": "edge-3", "holdsBack": ["edge-2"]}]

    missing.remove(key("edge-3"))
    await rollout.passes(2)
    assert rollout.reserved == ["edge-2"]


async def test_a_partner_that_goes_down_after_the_grant_holds_the_reload():
    rollout = build_rollout(2, at_once=3, cables=PAIR, first=("edge-2",))
    await granted(rollout.harness, "edge-2")
    turn_off(rollout, "edge-3")
    await rollout.once()
    assert "edge-3" in rollout.harness.upgrade("edge-2")["metadata"]["annotations"]["topology.cisco.vk/over-budget"]


@pytest.mark.ci
async def test_the_waves_double_and_the_untried_switch_goes_last_and_alone():
    rollout = build_rollout(8, at_once=3, untried=["edge-2"])
    await rollout.passes(3)
    waves = []
    while rollout.reserved:
        waves.append([int(name[-1]) for name in rollout.reserved])
        await finish_wave(rollout, 60)
    assert waves == [[1], [3, 4], [5, 6, 7], [8], [2]]
    assert rollout.status["phase"] == "Succeeded"


@pytest.mark.parametrize(
    ("policy", "at_once"),
    [({"is_default": True}, 9), ({}, 4), ({"is_default": True, "globalMaxConcurrentTransfers": 2}, 1)],
)
def test_the_plan_replaces_only_the_limits_of_an_untouched_default_policy(policy, at_once):
    assert build_rollout(at_once=9, policy=policy).harness.get_frozen_rollout().at_once == at_once


def test_a_plan_without_waves_keeps_the_limits_of_the_default_policy():
    rollout = build_rollout(budgets={"maxUnavailable": 9, "maxConcurrentTransfers": 9})
    assert rollout.harness.get_frozen_rollout().at_once == 1


async def test_the_limits_of_an_administrator_who_takes_the_policy_over_apply_at_once():
    rollout = build_rollout(at_once=9)
    rollout.harness.write_policy(is_default=True, globalMaxUnavailable=2)
    await rollout.passes(2)
    assert rollout.harness.get_frozen_rollout().at_once == 1


@pytest.mark.parametrize(("repeat", "warnings"), [({}, 1), ({"repeat": "Daily"}, 0)])
async def test_the_approver_is_told_the_nights_the_untried_and_the_down_switches(repeat, warnings):
    window = {"notBefore": "2026-11-02T22:00:00Z", "notAfter": "2026-11-02T22:30:00Z", **repeat}
    rollout = build_rollout(8, at_once=3, untried=["edge-2"], strategy="PrepareOnly", activationWindow=window)
    rollout.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    turn_off(rollout, "spare")
    await rollout.once()

    expected, *lines, untried, down = describe_outlook(rollout.harness.get_frozen_rollout())
    assert "5 waves in 3 nights" in expected
    assert (len(lines), "edge-2" in untried, "spare" in down) == (warnings, True, True)


async def test_a_target_that_was_accepted_as_down_keeps_its_neighbors_waiting_while_it_reloads():
    canaries = [{"name": "c9300", "devices": ["edge-1", "edge-2"]}]
    rollout = build_rollout(2, at_once=3, cables=("edge-2 edge-1 x y z",), canaries=canaries)
    rollout.approve(acceptedDown=["edge-1"])
    await granted(rollout.harness)
    rollout.harness.claim("edge-1")
    turn_off(rollout, "edge-1")

    await rollout.passes(2)
    assert rollout.reserved == ["edge-1"]


async def test_two_of_three_uplinks_do_not_reload_together_while_the_third_is_down():
    canaries = [{"name": "c9300", "devices": ["edge-1", "edge-2"]}]
    cables = ("x edge-1 edge-2 edge-3", "y edge-1 edge-2 edge-3")
    rollout = build_rollout(2, at_once=3, cables=cables, canaries=canaries)
    turn_off(rollout, "edge-3", accepted=True)

    await rollout.passes(2)
    assert rollout.reserved == ["edge-1"]


async def test_the_last_of_three_uplinks_is_held_back_by_the_two_that_are_down():
    rollout = build_rollout(1, at_once=3, cables=("x edge-1 edge-2 edge-3", "y edge-1 edge-2 edge-3"))
    turn_off(rollout, "edge-2")
    turn_off(rollout, "edge-3")
    rollout.approve(acceptedDown=["edge-2", "edge-3"])

    await rollout.passes(2)
    assert rollout.reserved == []
    assert [entry["holdsBack"] for entry in rollout.status["downDevices"]] == [["edge-1"], ["edge-1"]]
