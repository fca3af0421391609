"""A rollout that fails halfway or is reverted reports each switch's observed state."""

import pytest

from tests.support.devices.upgrades.simulation.environment import RolloutSimulation
from tests.support.devices.upgrades.simulation.worker import NEW, OLD, THIRD

pytestmark = [pytest.mark.simulation, pytest.mark.slow]


def committed(harness: RolloutSimulation) -> list[str]:
    return [switch.read()["committed"] for switch in harness.switches.values()]


def targets(harness: RolloutSimulation) -> list[tuple[str, str]]:
    return [(item["phase"], item["reason"]) for item in harness.status["targets"]]


async def test_D04_when_the_third_of_five_switches_fails_each_one_says_where_it_stands() -> None:
    harness = RolloutSimulation(5, budgets={"maxConcurrentTransfers": 1, "maxUnavailable": 1})
    await harness.set_switch("edge-3", failing=[NEW]).finish()
    done, fenced = ("Succeeded", "HealthGatePassed"), ("Blocked", "CampaignTargetFailed")
    assert targets(harness) == [done, done, ("Failed", "RolledBack"), fenced, fenced]
    assert harness.status["message"].startswith("edge-3 ended RolledBack")
    assert committed(harness) == [NEW, NEW, OLD, OLD, OLD]
    assert [upgrade["status"].get("runningVersion") for upgrade in harness.upgrades()] == [NEW, NEW, OLD, None, None]
    assert [len(switch.read()["mutations"]) for switch in harness.switches.values()] == [2, 2, 2, 0, 0]
    assert not harness.invariants.held


async def test_D04_a_rollback_whose_switch_is_away_ends_in_time_and_keeps_it_until_it_is_read_back() -> None:
    harness = RolloutSimulation(1).set_switch("edge-1", bootsInstead={NEW: THIRD})
    await harness.finish(until=lambda: len(harness.switches["edge-1"].read()["mutations"]) == 2)
    await harness.set_switch("edge-1", rebootS=4000.0).finish(until=lambda: harness.status["phase"] == "Failed")
    assert harness.upgrade()["status"]["failureReason"] == "RollbackTimeout"
    assert (targets(harness)[0][1], harness.invariants.held) == ("MutationOutcomeUnresolved", ["edge-1"])
    await harness.finish()
    assert (harness.upgrade()["status"]["runningVersion"], committed(harness)) == (OLD, [OLD])
    assert (harness.invariants.held, harness.persons.attested) == ([], ())


async def test_D04_taking_an_older_rollout_away_undoes_nothing_and_the_way_back_is_a_rollout_of_its_own() -> None:
    harness = RolloutSimulation(1)
    await harness.finish()
    await harness.add_rollout("summer", THIRD).finish()
    sent = harness.switches["edge-1"].read()["mutations"]
    await harness.persons.delete()
    await harness.finish()
    assert (harness.rollout, committed(harness), harness.switches["edge-1"].read()["mutations"]) == (
        None,
        [THIRD],
        sent,
    )
    await harness.add_rollout("autumn", OLD).finish()
    back = harness.upgrades()[0]["status"]
    assert (back["phase"], back["previousVersion"], committed(harness)) == ("Succeeded", THIRD, [OLD])
