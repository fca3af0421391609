"""What holds for both software sessions: gNOI, and NETCONF with SCP."""

import pytest

from gitops_ctl.core.errors import GitopsError, InternalError, TransientError
from gitops_ctl.devices.access.outcome import CallAccepted
from gitops_ctl.devices.access.rate_limiter import ByteRateLimiter
from gitops_ctl.devices.upgrades.worker.steps.observe import connect_software
from gitops_ctl.lab.simulators.gnoi import switch
from gitops_ctl.lab.simulators.iosxe.flash import put_file
from gitops_ctl.lab.simulators.iosxe.state import new_member
from tests.support.devices.upgrades.netconf_harness import NetconfHarness
from tests.support.devices.upgrades.worker_harness import NEW, ODD, OLD, REBOOT_S, UpgradeHarness

pytestmark = pytest.mark.ci

RELOAD = {"standby": False, "no_reboot": False, "operation_id": "00000000-0000-4000-8000-000000000001"}


@pytest.fixture(params=[UpgradeHarness, NetconfHarness], ids=["gnoi", "netconf"])
def harness(request, tmp_path):
    made = request.param(tmp_path)
    yield made
    made.journal.close()
    assert made.violations() == []


def connect(harness):
    return connect_software(harness.lifecycle._deps, harness.access())


async def read_version(harness):
    async with connect(harness) as session:
        return (await session.verify()).version


def add_target(harness):
    with harness.switch.change() as device:
        switch.store(device, NEW, standby=False, size=0, failing=False, now=0)


async def upgrade(harness):
    await harness.grant()
    await harness.run()
    return harness.status["phase"], harness.switch.read()["running"], harness.switch.read()["committed"]


@pytest.mark.quick
async def test_a_file_is_hashed_and_a_missing_one_is_an_error(harness):
    with harness.switch.change() as device:
        put_file(device, "a.bin", harness.package.path.read_bytes(), now=0)
    limiter = ByteRateLimiter(None, clock=harness.clock)
    async with connect(harness) as session:
        assert await session.hash_file("flash:a.bin", limiter=limiter) == harness.package.sha256
        with pytest.raises(GitopsError):
            await session.hash_file("flash:b.bin", limiter=limiter)


@pytest.mark.quick
async def test_a_session_sends_one_activation_and_the_version_changes_with_the_reload(harness):
    add_target(harness)
    async with connect(harness) as session:
        assert (await session.verify()).version == OLD
        assert await session.activate(NEW, **RELOAD) == CallAccepted()
        with pytest.raises(InternalError):
            await session.activate(NEW, **RELOAD)

    with pytest.raises(TransientError):
        await read_version(harness)
    harness.clock.now_s += REBOOT_S
    assert await read_version(harness) == NEW
    assert harness.mutations() == ["Activate"]


async def test_a_stack_gets_the_image_and_is_reloaded_and_committed_once(harness):
    with harness.switch.change() as device:
        device["members"] = [new_member("FOC5678", number=2)]
    assert await upgrade(harness) == ("Succeeded", NEW, NEW)
    assert harness.mutations()[1:] == ["Activate", "Commit"]
    assert harness.status["transferProgress"]["bytesTransferred"] == harness.package.size
    assert harness.condition("Transferred")["status"] == "True"
    assert harness.condition("DeviceReachable")["reason"] == "Back"


async def test_an_installed_version_is_not_sent_again(harness):
    add_target(harness)
    free = harness.switch.read()["supervisors"][0]["flashFree"]
    assert await upgrade(harness) == ("Succeeded", NEW, NEW)
    assert harness.condition("Transferred")["reason"] == "PresentBefore"
    assert harness.switch.read()["supervisors"][0]["flashFree"] == free


async def test_a_lost_reply_to_the_activation_is_settled_by_the_running_version(harness):
    harness.switch.order("drop", on="Activate:done")
    harness.switch.fault("drop-after", on="activate")
    assert await upgrade(harness) == ("Succeeded", NEW, NEW)
    assert harness.condition("Activated")["status"] == "Unknown"


@pytest.mark.parametrize("settings", [{"failing": [NEW]}, {"bootsInstead": {NEW: ODD}}], ids=["none", "another"])
async def test_a_switch_that_does_not_boot_the_target_ends_on_its_previous_version(harness, settings):
    with harness.switch.change() as device:
        device["gnoi"] |= settings
    assert await upgrade(harness) == ("RolledBack", OLD, OLD)


@pytest.mark.quick
async def test_an_image_for_another_platform_reloads_nothing(harness):
    with harness.switch.change() as device:
        device["platform"] = "C9500-24Y4C"
    assert await upgrade(harness) == ("Failed", OLD, OLD)
    assert "Activate" not in harness.mutations()
