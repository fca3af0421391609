"""A reload of a switch with one supervisor, from the grant to the commit."""

import pytest

from tests.support.devices.upgrades.worker_harness import NEW, OLD, UpgradeHarness

pytestmark = pytest.mark.ci


@pytest.fixture
def harness(tmp_path):
    made = UpgradeHarness(tmp_path)
    yield made
    made.journal.close()
    assert made.violations() == []


async def test_a_switch_is_installed_activated_committed_and_its_upgrade_succeeds(harness):
    await harness.grant()
    await harness.run()
    status = harness.status
    assert status["phase"] == "Succeeded", status
    assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert (status["previousVersion"], status["validatedVersion"], status["runningVersion"]) == (OLD, NEW, NEW)
    assert harness.stages == ["PrimaryActivation", "PrimaryInstall"]
    assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert harness.condition("Verified")["status"] == "True"
    assert status["installCommit"]["state"] == "Committed"
    assert "requestedAt" in status["installCommit"]
    assert harness.journal.list_open_claims("edge-1-uid") == ()
    assert harness.maintenance.held == ""
