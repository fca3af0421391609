"""A fenced target starts nothing and releases what it never used."""

import asyncio
from typing import Any

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl
from gitops_ctl.devices.upgrades.steps.admission import AdmittedTarget
from gitops_ctl.devices.upgrades.steps.fence import FenceResult, RevocationCause, fence
from gitops_ctl.devices.upgrades.steps.grant import GrantResult
from tests.support.devices.model.ledger import refused
from tests.support.devices.upgrades.admission_harness import (
    DEVICES,
    ROLLOUTS,
    UPGRADES,
    AdmissionHarness,
    admitting,
    assert_consistent,
    granted,
    granting,
)
from tests.support.devices.upgrades.planning import ago
from tests.support.kube.crash import Crash

CANCEL = RolloutControl(1, cancel=True)
WHYS = (RevocationCause.EPOCH, RevocationCause.SIBLING, RevocationCause.CANCELLED)


@pytest.fixture
def harness() -> AdmissionHarness:
    return AdmissionHarness(2)


async def fencing(
    harness: AdmissionHarness, why: RevocationCause = RevocationCause.EPOCH, control: RolloutControl = RolloutControl()
) -> Any:
    async with harness.client() as client:
        return await fence(harness.ports(client), harness.plan(), why, control=control)


def assert_free(harness: AdmissionHarness) -> None:
    assert harness.ledger.reservations == ()
    assert harness.lock() is None
    assert_consistent(harness)


async def reach(harness: AdmissionHarness, stage: str) -> None:
    """Bring the target so far: none, locked, reserved, made, pending, granted."""
    crash_at = {"locked": 2, "reserved": 3, "made": 4, "bound": 5}
    if stage in crash_at:
        harness.faults.at = {crash_at[stage]: "crash before"}
        with pytest.raises(Crash):
            await admitting(harness)
        harness.reborn()
    elif stage == "pending":
        await admitting(harness)
    elif stage == "granted":
        await granted(harness)
    harness.faults.writes.clear()


STAGES = ("none", "locked", "reserved", "made", "bound", "pending", "granted")


@pytest.mark.ci
@pytest.mark.parametrize("stage", STAGES)
@pytest.mark.parametrize("why", WHYS, ids=lambda why: why.name.lower())
async def test_whatever_was_begun_the_upgrade_is_revoked_and_the_device_is_free(
    harness: AdmissionHarness, stage: str, why: RevocationCause
) -> None:
    await reach(harness, stage)
    control = CANCEL if why is RevocationCause.CANCELLED else RolloutControl()
    response = await fencing(harness, why, control)

    assert isinstance(response, FenceResult)
    assert response.released
    assert_free(harness)
    admission = harness.admission()
    if why is RevocationCause.CANCELLED:
        assert admission["state"] == "Settled"
        assert harness.upgrade()["status"]["managerControl"]["cancel"] is True
    else:
        assert (admission["state"], admission["revocationReason"]) == ("Revoked", str(why))


@pytest.mark.parametrize("stage", ["none", "reserved", "granted"])
async def test_fencing_again_writes_nothing(harness: AdmissionHarness, stage: str) -> None:
    await reach(harness, stage)
    await fencing(harness)
    harness.faults.writes.clear()

    assert isinstance(await fencing(harness), FenceResult)
    assert harness.faults.writes == []


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["crash after", "conflict"])
@pytest.mark.parametrize("write", range(1, 6))
@pytest.mark.parametrize("stage", ["reserved", "granted"])
async def test_a_fence_that_breaks_off_is_ended_by_the_next_reconcile(
    harness: AdmissionHarness, stage: str, write: int, fault: str
) -> None:
    await reach(harness, stage)
    harness.faults.at = {write: fault}
    try:
        await fencing(harness, RevocationCause.CANCELLED, CANCEL)
    except Crash, GitopsError:
        assert_consistent(harness)
        harness.reborn()
        assert isinstance(await fencing(harness, RevocationCause.CANCELLED, CANCEL), FenceResult)

    assert_free(harness)
    assert harness.admission()["state"] == "Settled"


async def test_a_tombstone_keeps_a_late_admission_out(harness: AdmissionHarness) -> None:
    await fencing(harness, RevocationCause.SIBLING)

    refused(await admitting(harness), RolloutBlockReason.CHILD_CONFLICT)
    assert_free(harness)
    assert harness.admission()["revocationReason"] == "CampaignTargetFailed"


@pytest.mark.parametrize("write", range(1, 6))
async def test_a_fence_wins_over_an_admission_whose_write_is_on_its_way(harness: AdmissionHarness, write: int) -> None:
    """Pause the admission before its write, run the fence to completion, then send the stale write."""
    begun = harness.get_frozen_rollout()
    async with harness.held_back(write) as held:
        admission = asyncio.create_task(admitting(harness, begun=begun))
        await held.reached.wait()
        assert isinstance(await fencing(harness), FenceResult)
        held.go.set()
        response = await admission

    assert isinstance(response, Blocker)
    assert_free(harness)
    assert harness.admission()["state"] == "Revoked"


@pytest.mark.parametrize("write", [1, 2], ids=["ledger", "leaf"])
async def test_a_fence_wins_over_a_grant_whose_write_is_on_its_way(harness: AdmissionHarness, write: int) -> None:
    await admitting(harness)
    harness.acknowledge()
    async with harness.held_back(write) as held:
        grant = asyncio.create_task(granting(harness))
        await held.reached.wait()
        assert isinstance(await fencing(harness), FenceResult)
        held.go.set()
        response = await grant

    assert isinstance(response, Blocker)
    assert_free(harness)
    assert harness.admission()["state"] == "Revoked"


@pytest.mark.ci
@pytest.mark.parametrize("write", range(1, 6))
async def test_two_managers_that_admit_one_target_end_in_one_admission(harness: AdmissionHarness, write: int) -> None:
    begun = harness.get_frozen_rollout()
    async with harness.held_back(write) as held:
        first = asyncio.create_task(admitting(harness, begun=begun))
        await held.reached.wait()
        second = await admitting(harness, begun=begun)
        held.go.set()
        await first

    assert isinstance(second, AdmittedTarget)
    assert harness.admission()["state"] == "Pending"
    assert len(harness.api.store.all(UPGRADES)) == 1
    assert [record.topology_lock_id for record in harness.ledger.reservations] == [second.acquisition.lock_id]
    assert_consistent(harness)


@pytest.mark.parametrize("why", [RevocationCause.EPOCH, RevocationCause.POLICY, RevocationCause.SOURCE], ids=str)
async def test_claimed_work_keeps_its_grant_its_record_and_its_lock(
    harness: AdmissionHarness, why: RevocationCause
) -> None:
    await granted(harness)
    harness.claim()
    before = harness.ledger
    response = await fencing(harness, why)

    assert isinstance(response, FenceResult)
    assert not response.released
    assert harness.admission()["state"] == "Granted"
    assert harness.ledger == before
    assert harness.lock()["state"] == "Active"


async def test_a_cancellation_revokes_claimed_work_and_keeps_its_record(harness: AdmissionHarness) -> None:
    await granted(harness)
    harness.claim()
    response = await fencing(harness, RevocationCause.CANCELLED, CANCEL)

    assert isinstance(response, FenceResult)
    assert not response.released
    assert harness.admission()["state"] == "Revoked"
    assert harness.states() == ["Revoked"]
    assert harness.ledger.reservations[0].control_revision == 1
    assert harness.lock()["state"] == "Active"
    harness.faults.writes.clear()
    await fencing(harness, RevocationCause.CANCELLED, CANCEL)
    assert harness.faults.writes == []


async def test_a_claim_that_came_first_keeps_its_record(harness: AdmissionHarness) -> None:
    """A claim and a revocation are writes of one object: the revocation meets a conflict and sees the claim."""
    await granted(harness)
    harness.faults.writes.clear()
    harness.faults.before = lambda number: harness.claim() if number == 1 else None
    response = await fencing(harness)

    assert isinstance(response, FenceResult)
    assert not response.released
    assert harness.admission()["state"] == "Granted"
    assert harness.states() == ["Granted"]


async def test_someone_elses_upgrade_is_not_touched(harness: AdmissionHarness) -> None:
    await admitting(harness)
    harness.change(UPGRADES, harness.target().child_name, "metadata", "ownerReferences", to=[])

    refused(await fencing(harness), RolloutBlockReason.CHILD_CONFLICT)


async def test_a_device_that_is_gone_still_gets_its_tombstone(harness: AdmissionHarness) -> None:
    harness.api.store.remove(DEVICES, ("prod", "edge-1"))

    assert isinstance(await fencing(harness), FenceResult)
    assert harness.admission()["state"] == "Revoked"
    assert harness.ledger.reservations == ()


async def test_an_epoch_rearms_what_it_fenced_with_a_new_acquisition(harness: AdmissionHarness) -> None:
    await granted(harness)
    first = harness.admission()
    await fencing(harness, RevocationCause.EPOCH)
    _next_epoch(harness)

    assert isinstance(await admitting(harness), AdmittedTarget)
    second = harness.admission()
    assert (second["state"], second["policyEpoch"]) == ("Pending", 2)
    assert second["topologyLockID"] != first["topologyLockID"]
    assert "revocationReason" not in second
    (record,) = harness.ledger.reservations
    assert (record.policy_epoch, record.topology_lock_id) == (2, second["topologyLockID"])
    harness.acknowledge()
    assert isinstance(await granting(harness), GrantResult)
    assert_consistent(harness)


@pytest.mark.ci
@pytest.mark.parametrize("write", [1, 2, 4, 5])
async def test_a_rearm_that_breaks_off_is_ended_by_the_next_reconcile(harness: AdmissionHarness, write: int) -> None:
    await granted(harness)
    await fencing(harness, RevocationCause.EPOCH)
    _next_epoch(harness)
    harness.faults.writes.clear()
    harness.faults.at = {write: "crash after"}
    with pytest.raises(Crash):
        await admitting(harness)
    harness.reborn()

    assert isinstance(await admitting(harness), AdmittedTarget)
    assert harness.states() == ["Bound"]
    assert_consistent(harness)


@pytest.mark.ci
@pytest.mark.parametrize("why", [RevocationCause.SIBLING, RevocationCause.POLICY], ids=str)
async def test_only_the_end_of_an_epoch_is_rearmed(harness: AdmissionHarness, why: RevocationCause) -> None:
    await granted(harness)
    await fencing(harness, why)
    _next_epoch(harness)

    refused(await admitting(harness), RolloutBlockReason.CHILD_CONFLICT)
    assert_free(harness)


def _next_epoch(harness: AdmissionHarness) -> None:
    effective = harness.get_object(ROLLOUTS, "spring")["status"]["effectivePolicy"]
    change = {**effective, "epoch": 2, "updatedAt": ago(0)}
    harness.change(ROLLOUTS, "spring", "status", "effectivePolicy", to=change)


def lose_journal(harness: AdmissionHarness, state: str = "HistoryLost", name: str = "edge-1") -> None:
    """The worker reports that the journal of its claims is another one; or that it is back."""
    harness.change(DEVICES, name, "status", "workerReport", "journal", "state", to=state)


@pytest.mark.ci
@pytest.mark.parametrize("why", WHYS, ids=lambda why: why.name.lower())
@pytest.mark.parametrize("stage", ["locked", "reserved", "made", "bound", "pending", "granted"])
async def test_while_the_journal_is_lost_nothing_of_the_device_is_released(
    harness: AdmissionHarness, stage: str, why: RevocationCause
) -> None:
    await reach(harness, stage)
    lock, records = harness.lock(), harness.ledger.reservations
    lose_journal(harness)

    refusal = refused(await fencing(harness, why, CANCEL), RolloutBlockReason.NOT_PROVEN)
    assert refusal.check == "ClaimHistoryLost"
    assert (harness.lock(), harness.ledger.reservations) == (lock, records)
    assert harness.admission()["state"] == "Revoked"

    lose_journal(harness, "Ready")
    assert isinstance(await fencing(harness, why, CANCEL), FenceResult)
    assert_free(harness)


async def test_a_lost_journal_does_not_keep_what_two_people_said_something_about(harness: AdmissionHarness) -> None:
    await reach(harness, "granted")
    lose_journal(harness)
    output = {"outcome": "OutcomeVerifiedByHand", "claims": [], "persons": ["a", "b"], "commit": "c" * 40}
    harness.change(UPGRADES, harness.target().child_name, "status", "managerRecovery", to=output)

    assert isinstance(await fencing(harness, RevocationCause.CANCELLED, CANCEL), FenceResult)
    assert_free(harness)


@pytest.mark.parametrize("stage", ["locked", "reserved"])
async def test_a_device_that_was_taken_gets_its_upgrade_when_its_journal_is_lost(
    harness: AdmissionHarness, stage: str
) -> None:
    await reach(harness, stage)
    lock, records = harness.lock(), harness.ledger.reservations
    lose_journal(harness)

    refusal = refused(await admitting(harness), RolloutBlockReason.TARGET_UNAVAILABLE)
    assert refusal.target_reason == "ClaimHistoryLost"
    assert (harness.lock(), harness.ledger.reservations) == (lock, records)
    assert (harness.admission()["state"], harness.admission()["topologyLockID"]) == ("Revoked", lock["acquisitionID"])


async def test_a_reservation_without_its_lock_gets_its_upgrade_too_when_the_journal_is_lost(
    harness: AdmissionHarness,
) -> None:
    """The cluster was restored: the device is older than the ledger."""
    await reach(harness, "reserved")
    harness.change(DEVICES, "edge-1", "status", "topologyLock", to=None)
    lose_journal(harness)

    refusal = refused(await admitting(harness), RolloutBlockReason.TARGET_UNAVAILABLE)
    assert refusal.target_reason == "ClaimHistoryLost"
    assert len(harness.ledger.reservations) == 1
    assert harness.admission()["state"] == "Revoked"


async def test_a_target_that_took_nothing_gets_no_upgrade_when_its_journal_is_lost(harness: AdmissionHarness) -> None:
    lose_journal(harness)
    refused(await admitting(harness), RolloutBlockReason.TARGET_UNAVAILABLE)
    assert harness.upgrade() is None
