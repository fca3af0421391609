"""Devices that go away after a reservation count at the grant and before the reload (rollouts.md, sections 11.5 and 23.2)."""

import pytest

from gitops_ctl.fleet.leaf import leaf_of
from gitops_ctl.rollout.refusal import Reason
from gitops_ctl.rollout.steps.grant import Granted
from tests.support.admission_world import DEVICES, NODES, AdmissionWorld, admitting, granted, granting
from tests.support.rollout_campaign import Campaign


def set_ready(world: AdmissionWorld, name: str, status: str) -> None:
    tree = world.tree(NODES, name, "")
    next(one for one in tree["status"]["conditions"] if one["type"] == "Ready")["status"] = status
    world.put(NODES, tree)


def held(campaign: Campaign, *names: str) -> list[str]:
    return [name for name in names if "topology.cisco.vk/over-budget" in leaf_of(campaign.world.leaf(name)).annotations]


async def test_no_grant_while_a_device_that_went_away_after_the_admission_fills_the_budget() -> None:
    world = AdmissionWorld(2, policy={"globalMaxUnavailable": 1})
    await admitting(world)
    world.acknowledge()
    set_ready(world, "edge-2", "False")
    answer = await granting(world)
    assert world.states() == ["Bound"]
    assert answer.reason is Reason.UNAVAILABLE_BUDGET
    set_ready(world, "edge-2", "True")
    assert isinstance(await granting(world), Granted)


@pytest.mark.parametrize("is_paused", [False, True], ids=["running", "paused"])
async def test_a_granted_device_is_marked_while_one_that_went_away_fills_the_budget(is_paused: bool) -> None:
    campaign = Campaign(count=2, policy={"globalMaxUnavailable": 1})
    await granted(campaign.world)
    campaign.world.claim()
    if is_paused:
        campaign.ask(revision=1, pause=True)
    set_ready(campaign.world, "edge-2", "False")
    await campaign.once()
    assert held(campaign, "edge-1") == ["edge-1"]
    assert campaign.reason("edge-1") == "UnavailableBudgetExhausted"
    campaign.world.faults.writes.clear()
    await campaign.once()
    assert campaign.world.faults.writes == []
    set_ready(campaign.world, "edge-2", "True")
    await campaign.once()
    assert held(campaign, "edge-1") == []


@pytest.mark.parametrize("second_is", ["waiting", "reloading", "away"])
async def test_two_granted_devices_with_room_for_one_do_not_wait_for_each_other(second_is: str) -> None:
    campaign = Campaign(policy={"globalMaxUnavailable": 2})
    world = campaign.world
    for name in ("edge-1", "edge-2"):
        await granted(world, name)
        world.change(DEVICES, name, "status", "maintenanceSession", to={"phase": "Active"})
    first, second = (record.device_uid.removesuffix("-uid") for record in world.ledger.reservations)
    set_ready(world, "edge-3", "False")
    if second_is == "reloading":
        world.claim(second, "PrimaryActivation")
    if second_is == "away":
        set_ready(world, second, "False")
    await campaign.once()
    assert (
        held(campaign, first, second) == {"waiting": [second], "reloading": [first], "away": [first, second]}[second_is]
    )
