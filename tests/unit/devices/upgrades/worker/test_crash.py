"""The worker is killed, or loses a response, at every write and at every call.

Nothing is ever sent twice, and the upgrade reaches a proven outcome.
"""

import pytest

from tests.support.devices.upgrades.worker_harness import UpgradeHarness
from tests.support.kube.crash import Crash

pytestmark = pytest.mark.slow

WRITES, CALLS = 15, 9
"""Of an upgrade without a fault."""
ENDS = {"Succeeded", "Failed", "RolledBack"}


@pytest.fixture
def harness(tmp_path):
    made = UpgradeHarness(tmp_path)
    yield made
    made.journal.close()


async def to_its_end(harness):
    """Run the worker, restarting it after each crash, until the upgrade is done."""
    for _ in range(4):
        try:
            await harness.run(hours=6)
        except Crash:
            harness.restart()
        else:
            return
    raise AssertionError("it dies again and again")


def assert_at_most_once(harness):
    assert harness.violations() == []
    assert len(harness.mutations()) == len(set(harness.mutations())), harness.mutations()


def assert_proven(harness):
    status = harness.status
    if status.get("failureReason") == "InstallOutcomeUnknown":
        # It died when all bytes were out and before it had said so: what was added is on the switch, and nobody can prove it.
        assert status["phase"] == "Failed"
        assert harness.mutations() == ["Install"]
        assert harness.condition("DeviceMutationSettled") is None
        return
    assert status["phase"] in ENDS, status
    if status.get("managedMutationClaims"):
        assert harness.condition("DeviceMutationSettled")["status"] == "True"
    assert harness.journal.list_open_claims("edge-1-uid") == ()
    assert harness.maintenance.held == ""


@pytest.mark.parametrize("fault", ["crash before", "lost after"])
@pytest.mark.parametrize("number", range(1, WRITES + 1))
async def test_D32_a_fault_at_any_write_sends_nothing_twice_and_ends_proven(harness, number, fault):
    await harness.grant()
    harness.worker_faults.at = {number: fault}
    await to_its_end(harness)
    assert_at_most_once(harness)
    assert_proven(harness)


@pytest.mark.parametrize("fault", ["conflict", "lost before"])
@pytest.mark.parametrize("first", [1, 2])
async def test_faults_at_every_other_write_change_nothing_of_the_outcome(harness, first, fault):
    await harness.grant()
    harness.worker_faults.at = dict.fromkeys(range(first, 60, 2), fault)
    await to_its_end(harness)
    assert harness.mutations() == ["Install", "Activate", "Commit"]
    assert harness.status["phase"] == "Succeeded"
    assert_at_most_once(harness)
    assert_proven(harness)


@pytest.mark.ci
async def test_every_write_and_call_of_an_upgrade_is_tried(harness):
    await harness.grant()
    await harness.run()
    assert len(harness.worker_faults.writes) <= WRITES
    assert len(harness.calls) == CALLS


@pytest.mark.parametrize("number", range(1, CALLS + 1))
async def test_a_crash_before_any_call_sends_nothing_twice_and_ends_proven(harness, number):
    await harness.grant()
    seen = 0

    async def die(_method, when):
        nonlocal seen
        seen += when == "before"
        if (seen, when) == (number, "before"):
            harness.worker_faults.dead = True
            raise Crash

    harness.on_call = die
    await to_its_end(harness)
    assert_at_most_once(harness)
    assert_proven(harness)
