"""A stack is upgraded as one device, and every member is checked before the reload and before the commit."""

import pytest

from gitops_ctl.local.simulators.iosxe.state import new_member
from tests.support.leaf_world import NEW, OLD

UPGRADE = ["Install", "Activate", "Commit"]


async def build_stack(build, **last_member):
    """Return a granted stack of three whose declared chassis is not the active one."""
    world = build()
    with world.switch.change() as device:
        device["serial"] = "ACTIVE"
        device["members"] = [new_member("edge-1", number=2), new_member("LAST", number=3, **last_member)]
    await world.grant()
    return world


def change_after_install(world, **last_member):
    async def hear(method, when):
        if (method, when) == ("Install", "after"):
            with world.switch.change() as device:
                device["members"][-1] |= last_member

    world.on_call = hear


def get_outcome(world):
    return world.status["phase"], world.status.get("failureReason")


async def test_the_commit_waits_for_a_late_member_even_across_a_restart(build):
    world = await build_stack(build, rejoinS=900)
    await world.run(hours=0.2)
    world.restart()
    await world.step()
    assert (world.status["runningVersion"], world.mutations()) == (NEW, ["Install", "Activate"])
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("Succeeded", None), UPGRADE)
    assert world.status["stackMembers"] == ["ACTIVE", "LAST", "edge-1"]


async def test_a_member_that_does_not_return_fails_the_upgrade_without_a_commit(build):
    world = await build_stack(build, rejoinS=10**9)
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("Failed", "StackMemberMissing"), ["Install", "Activate"])
    assert "LAST" in world.status["message"]
    assert (world.switch.read()["running"], world.maintenance.held) == (OLD, "")


async def test_a_member_that_returns_with_the_old_version_gets_no_commit_and_no_second_activation(build):
    world = await build_stack(build)

    async def hear(method, when):
        if (method, when) == ("Activate", "after"):
            with world.switch.change() as device:
                device["members"][-1]["staysOn"] = OLD

    world.on_call = hear
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("Failed", "CommitNotObserved"), ["Install", "Activate"])


@pytest.mark.parametrize(
    ("change", "reason"), [({"joinsAt": 10**12}, "StackMemberMissing"), ({"staysOn": OLD}, "InstallNotConverged")]
)
async def test_no_reload_unless_every_member_is_present_and_has_the_image(build, change, reason):
    world = await build_stack(build)
    change_after_install(world, **change)
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("Failed", reason), ["Install"])


async def test_one_member_with_too_little_flash_stops_the_upgrade_before_the_install(build):
    world = await build_stack(build, flashFree=1024)
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("PreflightFailed", "FlashSpaceInsufficient"), [])
    assert "flash-3" in world.status["message"]


async def test_a_stack_without_the_declared_member_is_not_changed(build):
    world = await build_stack(build)
    with world.switch.change() as device:
        del device["members"][0]
    await world.run()
    assert (get_outcome(world), world.mutations()) == (("PreflightFailed", "PhysicalIdentityMismatch"), [])
