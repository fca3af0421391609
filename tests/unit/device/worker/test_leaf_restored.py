"""What a restored cluster has lost of a leaf, or knows from too long ago, proves nothing (rollouts.md, sections 13.4 and 13.9)."""

from copy import deepcopy

import pytest

from tests.support.admission_world import LEAVES
from tests.support.kube_crash import Crash
from tests.support.leaf_world import NEW, ODD, OLD
from tests.support.rollout_planning import ago

SLOW_S = 240.0


async def backed_up(world):
    await world.grant()
    return deepcopy(world.status)


async def restored_after(world, backup, method, count=1):
    """The worker goes down with the cluster when the switch has taken so many of these calls; the leaf is as in the backup then."""

    async def die(called, when):
        if (called, when) == (method, "after") and world.mutations().count(method) == count:
            world.worker_faults.dead = True
            raise Crash

    world.on_call = die
    with pytest.raises(Crash):
        await world.run()
    world.put(LEAVES, {**world.leaf(), "status": backup})
    world.restart()


def runs(world, version):
    """The switch runs and has committed that version, by somebody's hand."""
    with world.switch.change() as device:
        if all(one["version"] != version for one in device["packages"]):
            device["packages"].append({"version": version, "state": "added", "file": "", "addedAt": 0})
        device["running"] = device["committed"] = version


async def test_an_activation_that_has_no_effect_yet_is_waited_for_without_the_version_from_before(build):
    world = build(effectAfterS=SLOW_S)
    await restored_after(world, await backed_up(world), "Activate")
    await world.run()
    assert (world.status["phase"], world.switch.read()["committed"]) == ("Succeeded", NEW)
    assert world.mutations() == ["Install", "Activate", "Commit"]


async def test_a_switch_that_comes_back_without_the_target_ends_once_it_stood_still(build):
    world = build(failing=[NEW])
    await restored_after(world, await backed_up(world), "Activate")
    await world.run(hours=0.2)
    assert "completionTime" not in world.status
    await world.run()
    assert (world.status["phase"], world.status["failureReason"]) == ("Failed", "WrongVersion")
    assert "restored" in world.status["message"]
    assert world.condition("DeviceMutationSettled")["status"] == "True"


async def test_no_way_back_to_a_version_that_only_the_backup_takes_for_the_one_from_before(build):
    world = build(effectAfterS=SLOW_S, plan={"maintenanceWindow": {"notBefore": ago(-3600), "notAfter": ago(-36000)}})
    await world.grant()
    await world.run(hours=0.2)
    backup = deepcopy(world.status)
    assert backup["previousVersion"] == OLD
    runs(world, ODD)
    await restored_after(world, backup, "Activate")
    await world.run()
    assert world.mutations() == ["Install", "Activate", "Commit"]
    assert world.status["phase"] == "Succeeded"


async def test_a_way_back_to_a_version_that_is_not_known_any_more_is_waited_for_and_says_so(build):
    world = build(bootsInstead={NEW: ODD})
    await restored_after(world, await backed_up(world), "Activate", count=2)
    await world.run(hours=0.3)
    assert "completionTime" not in world.status
    assert "restored" in world.status["message"]
    await world.run()
    assert world.condition("DeviceMutationSettled")["status"] == "True"
    assert world.switch.read()["running"] == world.switch.read()["committed"] == OLD


async def test_the_target_is_not_taken_for_the_version_from_before_between_two_supervisors(build):
    world = build(layout="individual")
    await restored_after(world, await backed_up(world), "Activate")
    runs(world, NEW)
    await world.run()
    assert world.mutations() == ["Install", "Install", "Activate"]
    assert "previousVersion" not in world.status
