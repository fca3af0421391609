"""With an `activationWindow`, one approval sends the images at once and reloads the devices in that window."""

import pytest

from tests.support.devices.upgrades.admission_harness import ROLLOUTS
from tests.support.devices.upgrades.planning import ago
from tests.support.devices.upgrades.simulation.environment import RolloutSimulation
from tests.support.devices.upgrades.simulation.worker import NEW, OLD

DAY_S = 86400


async def prepare():
    window = {"notBefore": ago(-DAY_S), "notAfter": ago(-2 * DAY_S)}
    harness = RolloutSimulation(strategy="PrepareOnly", activationWindow=window)
    approval = {"planHash": harness.status["frozenPlan"]["hash"], "approvedBy": "change-approver", "approvedAt": ago(0)}
    harness.change(ROLLOUTS, "spring", "spec", "approval", to=approval)
    await harness.finish(until=lambda: harness.status.get("phase") == "Succeeded")
    assert list_reasons(harness) == {"ActivationWindowNotOpen"}
    assert list_versions(harness) == {OLD}
    return harness


async def wait(harness, seconds):
    harness.clock.now_s += seconds
    harness.quiet = 0
    await harness.finish()


def list_versions(harness):
    return {switch.read()["running"] for switch in harness.switches.values()}


def list_reasons(harness):
    return {target["reason"] for target in harness.status["targets"] if "reason" in target}


@pytest.mark.ci
async def test_the_reloads_and_the_pause_after_the_canary_wait_for_the_window():
    harness = await prepare()
    assert harness.status["control"]["requestedRevision"] == 0
    await wait(harness, DAY_S)
    assert (harness.status["phase"], list_versions(harness)) == ("Succeeded", {NEW})
    assert harness.status["control"]["requestedRevision"] == 1


async def test_a_missed_window_reloads_nothing_and_a_cancel_frees_the_devices():
    harness = await prepare()
    await wait(harness, 2 * DAY_S)
    assert list_reasons(harness) == {"ActivationWindowClosed"}

    await harness.persons.ask(cancel=True)
    await harness.finish()
    assert (harness.status["phase"], list_versions(harness)) == ("Cancelled", {OLD})
    assert [upgrade["status"].get("phase") for upgrade in harness.upgrades()].count("PreparedInvalidated") == 2
