"""A journal that lacks what the cluster knows allows no claim, even if it is new and intact."""

import shutil

import pytest

from tests.support.devices.upgrades.admission_harness import DEVICES
from tests.support.devices.upgrades.worker_harness import UpgradeHarness
from tests.support.kube.crash import Crash

JOURNAL = ("status", "workerReport", "journal")


@pytest.fixture
def harness(tmp_path):
    made = UpgradeHarness(tmp_path)
    yield made
    assert made.violations() == []
    made.journal.close()


def reported(harness, journal):
    harness.change(DEVICES, "edge-1", *JOURNAL, to=journal)


def lose_the_journal(harness):
    """Another directory: its journal is empty, and has the same name as the one before."""
    harness.journal.close()
    shutil.rmtree(harness.directory / "journal")
    harness.restart()


async def dies(harness, method, when):
    """Run until the worker dies at this call."""

    async def die(result, side):
        if (result, side) == (method, when):
            harness.worker_faults.dead = True
            raise Crash

    harness.on_call = die
    with pytest.raises(Crash):
        await harness.run()


def assert_blocked(harness, mutations):
    assert harness.condition("Ready")["reason"] == "ClaimHistoryLost"
    assert harness.mutations() == mutations


async def test_an_empty_journal_of_the_same_name_claims_nothing_after_a_claim_that_it_does_not_know(harness):
    await harness.grant()
    await dies(harness, "Activate", "before")
    stages = harness.stages
    lose_the_journal(harness)
    harness.set_upgrade(
        "status",
        "managedMutationClaims",
        to=[item for item in harness.status["managedMutationClaims"] if item["stage"] == "PrimaryInstall"],
    )
    harness.set_upgrade("status", "phase", to="Validating")
    await harness.run(hours=0.2)
    assert stages == ["PrimaryActivation", "PrimaryInstall"]
    assert "lacks claims" in harness.condition("Ready")["message"]
    assert_blocked(harness, ["Install"])
    assert harness.stages == ["PrimaryInstall"]


@pytest.mark.ci
async def test_what_was_claimed_is_observed_all_the_same_and_never_sent(harness):
    await harness.grant()
    await dies(harness, "Activate", "before")
    lose_the_journal(harness)
    await harness.run(hours=6)
    assert harness.mutations() == ["Install"]
    assert (harness.status["phase"], harness.status["runningVersion"]) == (
        "RolledBack",
        harness.switch.read()["running"],
    )


async def test_an_install_commit_that_an_empty_journal_does_not_know_is_not_sent(harness):
    await harness.grant()
    await dies(harness, "Activate", "after")
    lose_the_journal(harness)
    await harness.run(hours=0.3)
    assert_blocked(harness, ["Install", "Activate"])


@pytest.mark.slow
@pytest.mark.parametrize(
    "journal",
    [
        None,
        {"id": "journal-id", "sequence": 0, "state": "HistoryLost"},
        {"id": "other", "sequence": 0, "state": "Ready"},
    ],
    ids=["not reported", "reported as lost", "another one"],
)
async def test_nothing_is_claimed_before_this_journal_is_reported_as_the_one_that_knows_all(harness, journal):
    await harness.grant()
    before = harness.get_object(DEVICES, "edge-1")["status"]["workerReport"]["journal"]
    reported(harness, journal)
    await harness.run(hours=0.2)
    assert_blocked(harness, [])
    assert harness.stages == []
    reported(harness, before)
    await harness.run()
    assert harness.status["phase"] == "Succeeded"
