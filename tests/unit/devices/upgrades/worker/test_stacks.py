"""A stack is upgraded as one device, and every member is checked before the reload and before the commit."""

import pytest

from gitops_ctl.lab.simulators.iosxe.state import new_member
from tests.support.devices.upgrades.worker_harness import NEW, OLD

UPGRADE = ["Install", "Activate", "Commit"]


async def build_stack(build, **last_member):
    """Return a granted stack of three whose declared chassis is not the active one."""
    harness = build()
    with harness.switch.change() as device:
        device["serial"] = "ACTIVE"
        device["members"] = [new_member("edge-1", number=2), new_member("LAST", number=3, **last_member)]
    await harness.grant()
    return harness


def change_after_install(harness, **last_member):
    async def hear(method, when):
        if (method, when) == ("Install", "after"):
            with harness.switch.change() as device:
                device["members"][-1] |= last_member

    harness.on_call = hear


def get_outcome(harness):
    return harness.status["phase"], harness.status.get("failureReason")


@pytest.mark.ci
async def test_the_commit_waits_for_a_late_member_even_across_a_restart(build):
    harness = await build_stack(build, rejoinS=900)
    await harness.run(hours=0.2)
    harness.restart()
    await harness.step()
    assert (harness.status["runningVersion"], harness.mutations()) == (NEW, ["Install", "Activate"])
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("Succeeded", None), UPGRADE)
    assert harness.status["stackMembers"] == ["ACTIVE", "LAST", "edge-1"]


async def test_a_member_that_does_not_return_fails_the_upgrade_without_a_commit(build):
    harness = await build_stack(build, rejoinS=10**9)
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("Failed", "StackMemberMissing"), ["Install", "Activate"])
    assert "LAST" in harness.status["message"]
    assert (harness.switch.read()["running"], harness.maintenance.held) == (OLD, "")


@pytest.mark.ci
async def test_a_member_that_returns_with_the_old_version_gets_no_commit_and_no_second_activation(build):
    harness = await build_stack(build)

    async def hear(method, when):
        if (method, when) == ("Activate", "after"):
            with harness.switch.change() as device:
                device["members"][-1]["staysOn"] = OLD

    harness.on_call = hear
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("Failed", "CommitNotObserved"), ["Install", "Activate"])


@pytest.mark.ci
@pytest.mark.parametrize(
    ("change", "reason"), [({"joinsAt": 10**12}, "StackMemberMissing"), ({"staysOn": OLD}, "InstallNotConverged")]
)
async def test_no_reload_unless_every_member_is_present_and_has_the_image(build, change, reason):
    harness = await build_stack(build)
    change_after_install(harness, **change)
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("Failed", reason), ["Install"])


async def test_one_member_with_too_little_flash_stops_the_upgrade_before_the_install(build):
    harness = await build_stack(build, flashFree=1024)
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("PreflightFailed", "FlashSpaceInsufficient"), [])
    assert "flash-3" in harness.status["message"]


async def test_a_stack_without_the_declared_member_is_not_changed(build):
    harness = await build_stack(build)
    with harness.switch.change() as device:
        del device["members"][0]
    await harness.run()
    assert (get_outcome(harness), harness.mutations()) == (("PreflightFailed", "PhysicalIdentityMismatch"), [])
