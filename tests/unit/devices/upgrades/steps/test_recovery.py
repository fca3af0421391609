"""Two people attest an outcome that observation cannot settle."""

import dataclasses
import json
from typing import Any

import pytest

from gitops_ctl.api.cisco.rollout_status import RecoveryStatus
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.blockers import RolloutBlockReason
from gitops_ctl.devices.upgrades.steps.recovery import (
    HeldReason,
    RecoveryHold,
    RecoveryRequest,
    accept_recovery,
    execute_recovery,
    parse_recovery,
    retire,
    validate_recovery,
)
from tests.support.devices.model.ledger import refused
from tests.support.devices.upgrades.admission_harness import (
    DEVICES,
    ROLLOUTS,
    UPGRADES,
    AdmissionHarness,
    admitting,
    assert_consistent,
    granted,
)
from tests.support.devices.upgrades.planning import ago
from tests.support.kube.crash import Crash

PERSONS = ("network-author", "change-approver")


@pytest.fixture
async def harness() -> AdmissionHarness:
    """A device that was granted and claimed, and then died."""
    harness = AdmissionHarness(2)
    await granted(harness)
    harness.claim()
    harness.change(DEVICES, "edge-1", "status", "phase", to="Error")
    harness.faults.writes.clear()
    return harness


def said(harness: AdmissionHarness, **changes: Any) -> RecoveryRequest:
    """Build a recovery for the upgrade's current claims."""
    claims = harness.upgrade()["status"].get("managedMutationClaims", [])
    recovery = RecoveryRequest(
        leaf_uid=harness.upgrade()["metadata"]["uid"],
        claims=tuple((claim["stage"], claim["claimedAt"]) for claim in claims),
        outcome="DeviceRetired",
        reason="the chassis burned",
        persons=PERSONS,
        commit="c" * 40,
    )
    return dataclasses.replace(recovery, **changes)


async def taking_up(harness: AdmissionHarness, recovery: RecoveryRequest) -> Any:
    target = harness.target()
    async with harness.client() as client:
        return await accept_recovery(
            harness.ports(client),
            harness.get_frozen_rollout(),
            target,
            recovery,
            known={harness.upgrade()["metadata"]["uid"]},
            upgrade_name=target.child_name,
        )


async def retiring(harness: AdmissionHarness) -> Any:
    target = harness.target()
    async with harness.client() as client:
        return await retire(harness.ports(client), harness.get_frozen_rollout(), target, upgrade_name=target.child_name)


async def test_what_two_people_say_is_written_once_and_stops_the_worker(harness: AdmissionHarness) -> None:
    assert isinstance(await taking_up(harness, said(harness)), Upgrade)
    status = harness.upgrade()["status"]

    assert status["managerRecovery"]["persons"] == list(PERSONS)
    assert status["managerRecovery"]["claims"] == [{"stage": "PrimaryInstall", "claimedAt": ago(0)}]
    assert status["managerAdmission"]["state"] == "Revoked"
    assert status["managerAdmission"]["revocationReason"] == "RecoveryAttested"
    harness.faults.writes.clear()
    assert isinstance(await taking_up(harness, said(harness)), Upgrade)
    assert harness.faults.writes == []


async def test_a_retired_device_releases_what_it_held_and_is_marked_first(harness: AdmissionHarness) -> None:
    session = {
        "phase": "Active",
        "protocolVersion": "rollout-v1",
        "purpose": "SoftwareMutation",
        "sessionToken": "0123456789abcdef",
        "deviceUID": "edge-1-uid",
        "nodeName": "edge-1",
        "nodeUID": "edge-1-uid-node",
        "requestedAt": ago(60),
        "acknowledgedAt": ago(50),
        "controlRevision": 0,
        "lease": {"namespace": "prod", "name": "lease", "uid": "lease-uid", "holder": "software-upgrade/leaf"},
        "operation": {"namespace": "prod", "name": "leaf", "uid": harness.upgrade()["metadata"]["uid"]},
    }
    harness.change(DEVICES, "edge-1", "status", "maintenanceSession", to=session)
    await taking_up(harness, said(harness))
    harness.faults.writes.clear()

    assert isinstance(await retiring(harness), Upgrade)
    status = harness.get_object(DEVICES, "edge-1")["status"]
    assert status["retired"] == {
        "rolloutName": "spring",
        "rolloutUID": "rollout-uid",
        "leafUID": harness.upgrade()["metadata"]["uid"],
        "persons": list(PERSONS),
        "commit": "c" * 40,
        "at": ago(0),
    }
    assert status["maintenanceSession"]["phase"] == "Settled"
    assert "topologyLock" not in status
    assert harness.ledger.reservations == ()
    assert harness.admission()["state"] == "Settled"
    assert [write.rpartition("/")[2] for write in harness.faults.writes] == [
        "status",  # retired
        "status",  # the lock leaves Active
        "topology-ledger",
        "status",  # the lock is cleared
        "status",  # the session ends
        "status",  # the admission is settled
    ]


@pytest.mark.ci
@pytest.mark.parametrize("write", range(1, 6))
@pytest.mark.parametrize("fault", ["crash after", "conflict"])
async def test_a_recovery_that_breaks_off_is_ended_by_the_next_reconcile(
    harness: AdmissionHarness, write: int, fault: str
) -> None:
    recovery = said(harness)
    harness.faults.at = {write: fault}
    try:
        await taking_up(harness, recovery)
        await retiring(harness)
    except Crash, GitopsError:
        harness.reborn()
        assert isinstance(await taking_up(harness, recovery), Upgrade)
        assert isinstance(await retiring(harness), Upgrade)

    assert harness.admission()["state"] == "Settled"
    assert harness.ledger.reservations == ()
    assert harness.lock() is None
    assert "retired" in harness.get_object(DEVICES, "edge-1")["status"]
    assert_consistent(harness)


async def test_a_retired_device_is_never_admitted_again(harness: AdmissionHarness) -> None:
    await taking_up(harness, said(harness))
    await retiring(harness)
    harness.change(DEVICES, "edge-1", "status", "phase", to="Ready")
    harness.api.store.remove(UPGRADES, ("prod", harness.target().child_name))

    refusal = refused(await admitting(harness), RolloutBlockReason.TARGET_UNAVAILABLE)
    assert refusal.target_reason == "DeviceRetired"
    assert refusal.blocks_target


async def test_a_device_that_was_checked_by_hand_waits_for_its_worker(harness: AdmissionHarness) -> None:
    assert isinstance(await taking_up(harness, said(harness, outcome="OutcomeVerifiedByHand")), Upgrade)

    refused(await retiring(harness), RolloutBlockReason.NOT_PROVEN)
    assert harness.states() == ["Granted"]
    assert harness.lock()["state"] == "Active"
    assert "retired" not in harness.get_object(DEVICES, "edge-1")["status"]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"persons": ("network-author",)}, HeldReason.PERSONS),
        ({"persons": ()}, HeldReason.PERSONS),
        ({"leaf_uid": "another"}, HeldReason.UNKNOWN),
        ({"claims": ()}, HeldReason.CLAIMS),
        ({"claims": (("PrimaryInstall", "2026-01-01T00:00:00Z"),)}, HeldReason.CLAIMS),
        ({"claims": (("PrimaryInstall", "yesterday"),)}, HeldReason.CLAIMS),
    ],
    ids=["one person", "nobody", "another leaf", "no claims", "another time", "no time"],
)
async def test_a_check_that_fails_leaves_everything_as_it_is(
    harness: AdmissionHarness, changes: Any, reason: HeldReason
) -> None:
    held = await taking_up(harness, said(harness, **changes))

    assert isinstance(held, RecoveryHold)
    assert held.reason is reason
    assert harness.faults.writes == []


async def test_the_same_moment_written_otherwise_is_the_same_claim(harness: AdmissionHarness) -> None:
    timestamp = ago(0).replace("Z", "+00:00")

    assert isinstance(await taking_up(harness, said(harness, claims=(("PrimaryInstall", timestamp),))), Upgrade)


async def test_a_claim_that_is_made_in_between_holds_the_recovery(harness: AdmissionHarness) -> None:
    recovery = said(harness)
    harness.faults.before = lambda number: harness.claim(stage="PrimaryActivation") if number == 1 else None
    held = await taking_up(harness, recovery)

    assert isinstance(held, RecoveryHold)
    assert held.reason is HeldReason.CLAIMS
    assert "PrimaryActivation" in held.message
    assert "managerRecovery" not in harness.upgrade()["status"]


async def test_a_settled_upgrade_needs_no_recovery(harness: AdmissionHarness) -> None:
    harness.change(UPGRADES, harness.target().child_name, "status", "managerAdmission", "state", to="Settled")

    held = await taking_up(harness, said(harness))
    assert isinstance(held, RecoveryHold)
    assert held.reason is HeldReason.SETTLED


async def test_something_else_is_not_said_about_the_same_upgrade(harness: AdmissionHarness) -> None:
    await taking_up(harness, said(harness, outcome="OutcomeVerifiedByHand"))

    held = await taking_up(harness, said(harness))
    assert isinstance(held, RecoveryHold)
    assert "OutcomeVerifiedByHand" in held.message


async def test_a_reservation_in_a_drain_is_held(harness: AdmissionHarness) -> None:
    async with harness.client() as client:
        upgrade = await harness.ports(client).read_upgrade("prod", harness.target().child_name)
    (record,) = harness.ledger.reservations
    draining = dataclasses.replace(record, drain_session_token="token")

    held = validate_recovery(said(harness), known={said(harness).leaf_uid}, upgrade=upgrade, record=draining)
    assert held is not None
    assert held.reason is HeldReason.DRAIN


def test_the_checks_stand_in_the_order_of_the_contract(harness: AdmissionHarness) -> None:
    nothing = said(harness, persons=(), leaf_uid="another", claims=())
    reasons = []
    for changes in ({}, {"persons": PERSONS}):
        held = validate_recovery(dataclasses.replace(nothing, **changes), known=(), upgrade=None, record=None)
        assert held is not None
        reasons.append(held.reason)

    assert reasons == [HeldReason.PERSONS, HeldReason.UNKNOWN]


def test_the_block_is_read_with_each_person_once(harness: AdmissionHarness) -> None:
    block = {
        "leafUID": "leaf",
        "outcome": "DeviceRetired",
        "reason": "burned",
        "claims": [{"stage": "PrimaryInstall", "claimedAt": ago(0)}],
    }
    assert parse_recovery(harness.get_object(ROLLOUTS, "spring"), people=PERSONS, commit="c") is None
    harness.change(ROLLOUTS, "spring", "spec", "recovery", to=block)
    result = parse_recovery(harness.get_object(ROLLOUTS, "spring"), people=(*PERSONS, PERSONS[0]), commit="c")

    assert result is not None
    assert result.claims == (("PrimaryInstall", ago(0)),)
    assert result.persons == tuple(sorted(PERSONS))


async def carrying(harness: AdmissionHarness, recovery: RecoveryRequest, before: Any = None) -> Any:
    target = harness.target()
    upgrades = {harness.upgrade()["metadata"]["uid"]: (target, target.child_name)}
    async with harness.client() as client:
        return await execute_recovery(
            harness.ports(client), harness.get_frozen_rollout(), recovery, upgrades=upgrades, before=before
        )


async def test_the_entry_says_how_far_a_retirement_came(harness: AdmissionHarness) -> None:
    held = await carrying(harness, said(harness, claims=()))
    assert (held["state"], held["reason"]) == ("Held", "RecoveryClaimsMismatch")
    harness.clock.now_s += 60
    settled = await carrying(harness, said(harness), held)

    assert settled == {
        "leafUID": harness.upgrade()["metadata"]["uid"],
        "deviceUID": "edge-1-uid",
        "outcome": "DeviceRetired",
        "state": "Settled",
        "reason": "DeviceRetired",
        "persons": list(PERSONS),
        "commit": "c" * 40,
        "recordedAt": held["recordedAt"],
        "settledAt": ago(-60),
    }
    harness.faults.writes.clear()
    assert await carrying(harness, said(harness), settled) is settled
    assert harness.faults.writes == []


async def test_an_outcome_that_was_seen_by_hand_is_accepted_until_its_upgrade_is_settled(
    harness: AdmissionHarness,
) -> None:
    recovery = said(harness, outcome="OutcomeVerifiedByHand")
    accepted = await carrying(harness, recovery)
    assert accepted["state"] == "Accepted"
    harness.change(UPGRADES, harness.target().child_name, "status", "managerAdmission", "state", to="Settled")

    assert (await carrying(harness, recovery, accepted))["state"] == "Settled"


async def test_an_upgrade_in_no_target_is_held_and_nothing_is_done(harness: AdmissionHarness) -> None:
    entry = await carrying(harness, said(harness, leaf_uid="another"))
    assert (entry["state"], entry["reason"]) == ("Held", "RecoveryLeafUnknown")
    assert "deviceUID" not in entry
    RecoveryStatus.model_validate_json(json.dumps(entry))
    assert harness.faults.writes == []


async def test_one_person_who_names_an_unknown_upgrade_hears_of_the_second_person_first(
    harness: AdmissionHarness,
) -> None:
    entry = await carrying(harness, said(harness, leaf_uid="another", persons=("network-author",)))
    assert entry["reason"] == "RecoveryNeedsTwoPersons"
