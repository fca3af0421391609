"""The status of an upgrade in a restored cluster may be incomplete or stale, and proves nothing."""

from copy import deepcopy

import pytest

from tests.support.devices.upgrades.admission_harness import UPGRADES
from tests.support.devices.upgrades.planning import ago
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD
from tests.support.kube.crash import Crash

pytestmark = pytest.mark.ci

SLOW_S = 240.0


async def backed_up(harness):
    await harness.grant()
    return deepcopy(harness.status)


async def restored_after(harness, backup, method, count=1):
    """Crash the worker and the cluster after this many such calls, then restore the upgrade from the backup."""

    async def die(called, when):
        if (called, when) == (method, "after") and harness.mutations().count(method) == count:
            harness.worker_faults.dead = True
            raise Crash

    harness.on_call = die
    with pytest.raises(Crash):
        await harness.run()
    harness.put(UPGRADES, {**harness.upgrade(), "status": backup})
    harness.restart()


def runs(harness, version):
    """The switch runs and has committed that version, by somebody's hand."""
    with harness.switch.change() as device:
        if all(item["version"] != version for item in device["packages"]):
            device["packages"].append({"version": version, "state": "added", "file": "", "addedAt": 0})
        device["running"] = device["committed"] = version


@pytest.mark.quick
async def test_an_activation_that_has_no_effect_yet_is_waited_for_without_the_version_from_before(build):
    harness = build(effectAfterS=SLOW_S)
    await restored_after(harness, await backed_up(harness), "Activate")
    await harness.run()
    assert (harness.status["phase"], harness.switch.read()["committed"]) == ("Succeeded", NEW)
    assert harness.mutations() == ["Install", "Activate", "Commit"]


async def test_a_switch_that_comes_back_without_the_target_ends_once_it_stood_still(build):
    harness = build(failing=[NEW])
    await restored_after(harness, await backed_up(harness), "Activate")
    await harness.run(hours=0.2)
    assert "completionTime" not in harness.status
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("Failed", "WrongVersion")
    assert "restored" in harness.status["message"]
    assert harness.condition("DeviceMutationSettled")["status"] == "True"


async def test_no_rollback_to_a_version_that_only_the_backup_takes_for_the_one_from_before(build):
    harness = build(effectAfterS=SLOW_S, plan={"maintenanceWindow": {"notBefore": ago(-3600), "notAfter": ago(-36000)}})
    await harness.grant()
    await harness.run(hours=0.2)
    backup = deepcopy(harness.status)
    assert backup["previousVersion"] == OLD
    runs(harness, ODD)
    await restored_after(harness, backup, "Activate")
    await harness.run()
    assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert harness.status["phase"] == "Succeeded"


@pytest.mark.slow
async def test_a_rollback_to_a_version_that_is_not_known_any_more_is_waited_for_and_says_so(build):
    harness = build(bootsInstead={NEW: ODD})
    await restored_after(harness, await backed_up(harness), "Activate", count=2)
    await harness.run(hours=0.3)
    assert "completionTime" not in harness.status
    assert "restored" in harness.status["message"]
    await harness.run()
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert harness.switch.read()["running"] == harness.switch.read()["committed"] == OLD


async def test_the_target_is_not_taken_for_the_version_from_before_between_two_supervisors(build):
    harness = build(layout="individual")
    await restored_after(harness, await backed_up(harness), "Activate")
    runs(harness, NEW)
    await harness.run()
    assert harness.mutations() == ["Install", "Install", "Activate"]
    assert "previousVersion" not in harness.status
