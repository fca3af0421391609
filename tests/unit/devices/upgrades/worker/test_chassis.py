"""Another chassis at a device's address is neither changed nor trusted."""

import pytest

from tests.support.devices.upgrades.worker_harness import OLD, UpgradeHarness

OTHER = "FOC9999ZZZZ"


@pytest.fixture
async def harness(tmp_path):
    made = UpgradeHarness(tmp_path)
    await made.grant()
    yield made
    made.journal.close()
    assert made.violations() == []


def replaced(harness):
    """Somebody put another switch at the address."""
    with harness.switch.change() as device:
        device["serial"] = OTHER


async def test_an_upgrade_does_not_begin_on_another_chassis(harness):
    replaced(harness)
    await harness.run()
    assert (harness.status["phase"], harness.status["failureReason"]) == ("PreflightFailed", "PhysicalIdentityMismatch")
    assert OTHER.lower() in harness.status["message"]
    assert harness.mutations() == []


@pytest.mark.parametrize("method", ["Install", "Activate"])
async def test_another_chassis_gets_no_further_request_and_proves_nothing(harness, method):
    async def swap(called, when):
        if (called, when) == (method, "after"):
            replaced(harness)

    harness.on_call = swap
    await harness.run(hours=0.3)
    assert harness.mutations() == (["Install"] if method == "Install" else ["Install", "Activate"])
    assert harness.condition("DeviceMutationSettled") is None
    assert harness.status["phase"] not in ("Succeeded", "RolledBack")
    if method == "Install":
        assert OTHER.lower() in harness.status["message"]


@pytest.mark.ci
async def test_what_another_chassis_runs_is_not_reported_as_the_version_of_the_device(harness):
    async def swap(called, when):
        if (called, when) == ("Activate", "after"):
            replaced(harness)
            with harness.switch.change() as device:
                device["downUntil"], device["gnoi"]["reboot"] = 0, None

    harness.on_call = swap
    await harness.run(hours=4)
    assert harness.status["phase"] != "RolledBack"
    assert harness.status["runningVersion"] == OLD
    assert harness.condition("DeviceMutationSettled") is None


async def test_a_chassis_that_does_not_say_its_serial_number_is_not_changed(harness):
    with harness.switch.change() as device:
        device["serial"] = ""
    await harness.run()
    assert harness.status["failureReason"] == "PhysicalIdentityMismatch"
    assert harness.mutations() == []
