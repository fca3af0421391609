"""A rollout that goes wrong half way, or is undone later: each switch has a state of its own, and it is the one that was read back."""

import pytest

from tests.support.rollout_simulation import RolloutWorld
from tests.support.rollout_worker import NEW, OLD, THIRD

pytestmark = pytest.mark.simulation


def committed(world: RolloutWorld) -> list[str]:
    return [switch.read()["committed"] for switch in world.switches.values()]


def targets(world: RolloutWorld) -> list[tuple[str, str]]:
    return [(one["phase"], one["reason"]) for one in world.status["targets"]]


async def test_D04_when_the_third_of_five_switches_fails_each_one_says_where_it_stands() -> None:
    world = RolloutWorld(5, budgets={"maxConcurrentTransfers": 1, "maxUnavailable": 1})
    await world.set_switch("edge-3", failing=[NEW]).finish()
    done, fenced = ("Succeeded", "HealthGatePassed"), ("Blocked", "CampaignTargetFailed")
    assert targets(world) == [done, done, ("Failed", "RolledBack"), fenced, fenced]
    assert world.status["message"].startswith("edge-3 ended RolledBack")
    assert committed(world) == [NEW, NEW, OLD, OLD, OLD]
    assert [leaf["status"].get("runningVersion") for leaf in world.leaves()] == [NEW, NEW, OLD, None, None]
    assert [len(switch.read()["mutations"]) for switch in world.switches.values()] == [2, 2, 2, 0, 0]
    assert not world.laws.held


async def test_D04_a_rollback_whose_switch_is_away_ends_in_time_and_keeps_it_until_it_is_read_back() -> None:
    world = RolloutWorld(1).set_switch("edge-1", bootsInstead={NEW: THIRD})
    await world.finish(until=lambda: len(world.switches["edge-1"].read()["mutations"]) == 2)
    await world.set_switch("edge-1", rebootS=4000.0).finish(until=lambda: world.status["phase"] == "Failed")
    assert world.leaf()["status"]["failureReason"] == "RollbackTimeout"
    assert (targets(world)[0][1], world.laws.held) == ("MutationOutcomeUnresolved", ["edge-1"])
    await world.finish()
    assert (world.leaf()["status"]["runningVersion"], committed(world)) == (OLD, [OLD])
    assert (world.laws.held, world.persons.attested) == ([], ())


async def test_D04_taking_an_older_rollout_away_undoes_nothing_and_the_way_back_is_a_rollout_of_its_own() -> None:
    world = RolloutWorld(1)
    await world.finish()
    await world.add_campaign("summer", THIRD).finish()
    sent = world.switches["edge-1"].read()["mutations"]
    await world.persons.delete()
    await world.finish()
    assert (world.rollout, committed(world), world.switches["edge-1"].read()["mutations"]) == (None, [THIRD], sent)
    await world.add_campaign("autumn", OLD).finish()
    back = world.leaves()[0]["status"]
    assert (back["phase"], back["previousVersion"], committed(world)) == ("Succeeded", THIRD, [OLD])
