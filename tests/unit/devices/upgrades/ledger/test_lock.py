"""A device lock is taken once, adopted after a crash, and fully released."""

import dataclasses
from collections.abc import AsyncIterator
from typing import Any

import pytest

from gitops_ctl.core.errors import Conflict
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.evaluate.preconditions import build_lock_claim
from gitops_ctl.devices.upgrades.ledger.lock import LockClaim, ReleaseFirst, Unlocked, check_held, evaluate_lock
from gitops_ctl.devices.upgrades.ledger.transitions import Acquisition
from gitops_ctl.devices.upgrades.steps.dependencies import StepDependencies
from tests.support.devices.model.ledger import refused
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, DEVICES, SYSTEM, AdmissionHarness, admitting
from tests.support.devices.upgrades.planning import ago

ID = "0" * 31


@pytest.fixture
def harness() -> AdmissionHarness:
    return AdmissionHarness(1)


@pytest.fixture
async def ports(harness: AdmissionHarness) -> AsyncIterator[StepDependencies]:
    async with harness.client() as client:
        yield harness.ports(client)


def claim_of(harness: AdmissionHarness, **changes: Any) -> LockClaim:
    return dataclasses.replace(build_lock_claim(harness.get_frozen_rollout(), harness.target()), **changes)


def seen(harness: AdmissionHarness) -> Any:
    return decode_device(harness.get_object(DEVICES, "edge-1"))


async def test_a_free_device_is_locked_with_everything_that_the_lock_says(
    harness: AdmissionHarness, ports: StepDependencies
) -> None:
    claim = claim_of(harness)
    taken = await ports.locks.acquire(claim)

    assert taken == Acquisition(claim.reservation_id, 1, f"{ID}1")
    assert harness.lock() == {
        "state": "Active",
        "policyEpoch": 1,
        "acquisitionID": f"{ID}1",
        "campaignNamespace": "prod",
        "campaignName": "spring",
        "campaignUID": "rollout-uid",
        "planHash": harness.get_frozen_rollout().plan_hash,
        "reservationID": claim.reservation_id,
        "deviceUID": "edge-1-uid",
        "deviceGeneration": 3,
        "nodeUID": "edge-1-uid-node",
        "projectionHash": harness.target().projection_hash,
        "acquiredAt": ago(0),
    }


async def test_the_identical_lock_is_adopted_with_its_id(harness: AdmissionHarness, ports: StepDependencies) -> None:
    first = await ports.locks.acquire(claim_of(harness))
    second = await ports.locks.acquire(claim_of(harness))

    assert first == second
    assert len(harness.faults.writes) == 1


@pytest.mark.parametrize("fault", ["lost after", "lost before", "conflict"])
async def test_a_lost_answer_is_found_again_under_its_id(
    harness: AdmissionHarness, ports: StepDependencies, fault: str
) -> None:
    harness.faults.at = {1: fault}
    taken = await ports.locks.acquire(claim_of(harness))

    assert isinstance(taken, Acquisition)
    assert harness.lock()["acquisitionID"] == taken.lock_id


async def test_a_device_that_is_written_again_and_again_is_not_locked(
    harness: AdmissionHarness, ports: StepDependencies
) -> None:
    harness.faults.at = dict.fromkeys(range(1, 9), "conflict")

    with pytest.raises(Conflict):
        await ports.locks.acquire(claim_of(harness))
    assert harness.lock() is None


@pytest.mark.parametrize(
    "changes",
    [
        {"campaign_uid": "winter-uid"},
        {"plan_hash": f"sha256:{'4' * 64}"},
        {"reservation_id": "4" * 32},
        {"policy_epoch": 2},
    ],
    ids=lambda changes: next(iter(changes)),
)
async def test_any_other_lock_is_waited_for(harness: AdmissionHarness, ports: StepDependencies, changes: Any) -> None:
    await ports.locks.acquire(claim_of(harness))

    refusal = refused(await ports.locks.acquire(claim_of(harness, **changes)), RolloutBlockReason.DEVICE_LOCKED)
    assert refusal.message.startswith("device edge-1 is locked by rollout prod/spring (Active, epoch 1, since 2026-")


async def test_a_lock_of_ours_that_is_being_released_is_ended_first(
    harness: AdmissionHarness, ports: StepDependencies
) -> None:
    taken = await ports.locks.acquire(claim_of(harness))
    assert isinstance(taken, Acquisition)
    assert await ports.locks.begin_release(claim_of(harness), taken)

    assert evaluate_lock(seen(harness), claim_of(harness)) == ReleaseFirst(taken)
    refused(
        evaluate_lock(seen(harness), claim_of(harness, campaign_uid="winter-uid")), RolloutBlockReason.DEVICE_LOCKED
    )
    refused(check_held(seen(harness), claim_of(harness), taken), RolloutBlockReason.STALE)


@pytest.mark.parametrize(
    ("path", "value", "part"),
    [
        (("metadata", "uid"), "other", "has UID other"),
        (("metadata", "generation"), 4, "has generation 4"),
        (("metadata", "deletionTimestamp"), "2026-11-02T12:00:00Z", "is being deleted"),
        (("status", "retired"), {"rolloutName": "winter"}, "is retired"),
    ],
    ids=["uid", "generation", "deleting", "retired"],
)
async def test_a_device_that_is_not_the_frozen_one_takes_no_lock(
    harness: AdmissionHarness, ports: StepDependencies, path: tuple[str, str], value: Any, part: str
) -> None:
    harness.change(DEVICES, "edge-1", *path, to=value)

    refusal = refused(await ports.locks.acquire(claim_of(harness)), RolloutBlockReason.TARGET_CHANGED)
    assert part in refusal.message
    assert harness.faults.writes == []


async def test_exactly_this_acquisition_holds_the_device(harness: AdmissionHarness, ports: StepDependencies) -> None:
    taken = await ports.locks.acquire(claim_of(harness))
    assert isinstance(taken, Acquisition)

    assert await ports.locks.check(claim_of(harness), taken) is None
    refused(await ports.locks.check(claim_of(harness), taken._replace(lock_id="f" * 32)), RolloutBlockReason.STALE)
    assert isinstance(evaluate_lock(seen(AdmissionHarness(1)), claim_of(harness)), Unlocked)


async def test_another_acquisition_is_neither_released_nor_cleared(
    harness: AdmissionHarness, ports: StepDependencies
) -> None:
    taken = await ports.locks.acquire(claim_of(harness))
    assert isinstance(taken, Acquisition)
    later = taken._replace(lock_id="f" * 32)
    store = ports.ledger(harness.get_frozen_rollout())

    assert not await ports.locks.begin_release(claim_of(harness), later)
    assert await ports.locks.clear(claim_of(harness), later, store=store) is None
    assert harness.lock()["state"] == "Active"


async def test_a_lock_is_not_cleared_before_it_is_released(harness: AdmissionHarness, ports: StepDependencies) -> None:
    taken = await ports.locks.acquire(claim_of(harness))
    assert isinstance(taken, Acquisition)

    refused(
        await ports.locks.clear(claim_of(harness), taken, store=ports.ledger(harness.get_frozen_rollout())),
        RolloutBlockReason.NOT_PROVEN,
    )


async def test_a_lock_is_not_cleared_while_any_record_is_of_the_device(
    harness: AdmissionHarness, ports: StepDependencies
) -> None:
    admitted: Any = await admitting(harness)
    await ports.locks.begin_release(claim_of(harness), admitted.acquisition)
    refusal = await ports.locks.clear(
        claim_of(harness), admitted.acquisition, store=ports.ledger(harness.get_frozen_rollout())
    )

    assert "still reserved by prod/" in refused(refusal, RolloutBlockReason.NOT_PROVEN).message
    cleared = '{"version":"v1","uid":"ledger-uid","reservations":{}}'
    harness.change(CONFIG_MAPS, "topology-ledger", "data", "ledger.json", to=cleared, namespace=SYSTEM)
    assert (
        await ports.locks.clear(
            claim_of(harness), admitted.acquisition, store=ports.ledger(harness.get_frozen_rollout())
        )
        is None
    )
    assert harness.lock() is None


async def test_a_device_that_is_gone_has_no_lock_to_give_back(
    harness: AdmissionHarness, ports: StepDependencies
) -> None:
    claim, which = claim_of(harness), Acquisition("1" * 32, 1, "2" * 32)
    harness.api.store.remove(DEVICES, ("prod", "edge-1"))

    assert not await ports.locks.begin_release(claim, which)
    assert await ports.locks.clear(claim, which, store=ports.ledger(harness.get_frozen_rollout())) is None
