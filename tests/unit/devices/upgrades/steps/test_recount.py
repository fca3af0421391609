"""Devices that become unavailable after a reservation count at the grant and before the reload."""

import pytest

from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.explain.progress import describe_device, rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import RolloutStanding, decide_standing
from gitops_ctl.devices.upgrades.steps.grant import GrantResult
from tests.support.devices.upgrades.admission_harness import (
    DEVICES,
    NODES,
    ROLLOUTS,
    AdmissionHarness,
    admitting,
    granted,
    granting,
)
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness


def set_ready(harness: AdmissionHarness, name: str, status: str) -> None:
    obj = harness.get_object(NODES, name, "")
    next(item for item in obj["status"]["conditions"] if item["type"] == "Ready")["status"] = status
    harness.put(NODES, obj)


def held(rollout: PipelineHarness, *names: str) -> list[str]:
    return [
        name
        for name in names
        if "topology.cisco.vk/over-budget" in decode_upgrade(rollout.harness.upgrade(name)).annotations
    ]


async def test_no_grant_while_a_device_that_went_away_after_the_admission_fills_the_budget() -> None:
    harness = AdmissionHarness(2, policy={"globalMaxUnavailable": 1})
    await admitting(harness)
    harness.acknowledge()
    set_ready(harness, "edge-2", "False")
    response = await granting(harness)
    assert harness.states() == ["Bound"]
    assert response.reason is RolloutBlockReason.UNAVAILABLE_BUDGET
    set_ready(harness, "edge-2", "True")
    assert isinstance(await granting(harness), GrantResult)


@pytest.mark.parametrize("is_paused", [False, True], ids=["running", "paused"])
async def test_a_granted_device_is_marked_while_one_that_went_away_fills_the_budget(is_paused: bool) -> None:
    rollout = PipelineHarness(count=2, policy={"globalMaxUnavailable": 1})
    await granted(rollout.harness)
    rollout.harness.claim()
    if is_paused:
        rollout.ask(revision=1, pause=True)
    set_ready(rollout.harness, "edge-2", "False")
    await rollout.once()
    assert held(rollout, "edge-1") == ["edge-1"]
    assert rollout.reason("edge-1") == "UnavailableBudgetExhausted"
    rollout.harness.faults.writes.clear()
    await rollout.once()
    assert rollout.harness.faults.writes == []
    set_ready(rollout.harness, "edge-2", "True")
    await rollout.once()
    assert held(rollout, "edge-1") == []


@pytest.mark.parametrize("is_granted", [False, True], ids=["admitted", "granted"])
async def test_a_rollout_is_blocked_while_its_only_started_device_waits_for_one_that_went_away(is_granted) -> None:
    rollout = PipelineHarness(count=2, policy={"globalMaxUnavailable": 1})
    await rollout.once()
    rollout.harness.acknowledge("edge-1")
    if is_granted:
        await rollout.once()

    set_ready(rollout.harness, "edge-2", "False")
    await rollout.once()
    summary = rollout_summary(rollout.harness.get_object(ROLLOUTS, "spring"), {})
    assert decide_standing(summary) is RolloutStanding.BLOCKED
    assert "edge-2" in summary["cause"]
    assert "edge-2" in describe_device(summary["devices"][0])

    set_ready(rollout.harness, "edge-2", "True")
    await rollout.once()
    summary = rollout_summary(rollout.harness.get_object(ROLLOUTS, "spring"), {})
    assert decide_standing(summary) is RolloutStanding.RUNNING


@pytest.mark.parametrize("second_is", ["waiting", "reloading", "away"])
async def test_two_granted_devices_with_capacity_for_one_do_not_wait_for_each_other(second_is: str) -> None:
    rollout = PipelineHarness(policy={"globalMaxUnavailable": 2})
    harness = rollout.harness
    for name in ("edge-1", "edge-2"):
        await granted(harness, name)
        harness.change(DEVICES, name, "status", "maintenanceSession", to={"phase": "Active"})
    first, second = (record.device_uid.removesuffix("-uid") for record in harness.ledger.reservations)
    set_ready(harness, "edge-3", "False")
    if second_is == "reloading":
        harness.claim(second, "PrimaryActivation")
    if second_is == "away":
        set_ready(harness, second, "False")
    await rollout.once()
    assert (
        held(rollout, first, second) == {"waiting": [second], "reloading": [first], "away": [first, second]}[second_is]
    )
