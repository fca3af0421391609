"""A finished upgrade is settled by outcome, health and soak, and then releases its device in order."""

from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model.upgrade import Upgrade
from gitops_ctl.devices.upgrades.blockers import Blocker, RolloutBlockReason
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl
from gitops_ctl.devices.upgrades.steps.fence import RevocationCause, fence
from gitops_ctl.devices.upgrades.steps.settlement import SoakInProgress, Unsettled, settle_retired, settle_target
from tests.support.devices.model.ledger import refused
from tests.support.devices.upgrades.admission_harness import (
    DEVICES,
    GATED,
    NODES,
    UPGRADES,
    AdmissionHarness,
    a_sample,
    assert_consistent,
    granted,
)
from tests.support.devices.upgrades.planning import ago
from tests.support.kube.crash import Crash


@pytest.fixture
async def harness() -> AdmissionHarness:
    """A canary that was granted and claimed."""
    harness = AdmissionHarness(2)
    await granted(harness)
    harness.claim()
    harness.faults.writes.clear()
    return harness


async def settling(harness: AdmissionHarness, name: str = "edge-1", *, since: Any = None) -> Any:
    target = harness.target(name)
    async with harness.client() as client:
        return await settle_target(
            harness.ports(client),
            harness.get_frozen_rollout(),
            target,
            upgrade_name=target.child_name,
            soaking_since=since,
        )


def pass_time(harness: AdmissionHarness, seconds: float) -> None:
    """Time goes on, and the device goes on to be seen healthy."""
    harness.clock.now_s += seconds
    harness.heal()


def ended(harness: AdmissionHarness, phase: str = "Succeeded", *, settled: bool = True) -> None:
    harness.finish(phase=phase, settled=settled)
    pass_time(harness, 10)


def assert_settled(harness: AdmissionHarness) -> None:
    assert harness.admission()["state"] == "Settled"
    assert "revocationReason" not in harness.admission()
    assert harness.ledger.reservations == ()
    assert harness.lock() is None
    assert_consistent(harness)


async def test_an_upgrade_goes_from_its_end_through_the_soak_to_settled(harness: AdmissionHarness) -> None:
    ended(harness)
    soaking = await settling(harness)

    assert isinstance(soaking, SoakInProgress)
    assert (soaking.until - soaking.since).total_seconds() == 600
    since = soaking.since
    pass_time(harness, 599)
    assert isinstance(await settling(harness, since=since), SoakInProgress)
    assert harness.faults.writes == []
    pass_time(harness, 2)
    assert isinstance(await settling(harness, since=since), Upgrade)
    assert [write.rpartition("/")[2] for write in harness.faults.writes] == [
        "status",  # the lock leaves Active
        "topology-ledger",
        "status",  # the lock is cleared
        "status",  # the admission is settled
    ]
    assert_settled(harness)


@pytest.mark.ci
@pytest.mark.parametrize("phase", ["Failed", "RolledBack", "StagedForNextBoot"])
async def test_every_end_is_settled_alike(harness: AdmissionHarness, phase: str) -> None:
    ended(harness, phase)
    since = harness.clock.wall()
    pass_time(harness, 601)

    assert isinstance(await settling(harness, since=since), Upgrade)
    assert_settled(harness)


async def test_the_wave_soaks_for_its_own_time() -> None:
    harness = AdmissionHarness(2)
    await granted(harness, "edge-2")
    harness.claim("edge-2")
    harness.finish("edge-2")
    harness.clock.now_s += 10
    harness.heal("edge-2")
    soaking = await settling(harness, "edge-2")

    assert isinstance(soaking, SoakInProgress)
    assert (soaking.until - soaking.since).total_seconds() == 300


async def test_settling_again_writes_nothing(harness: AdmissionHarness) -> None:
    ended(harness)
    since = harness.clock.wall()
    pass_time(harness, 601)
    await settling(harness, since=since)
    harness.faults.writes.clear()

    assert isinstance(await settling(harness, since=since), Upgrade)
    assert harness.faults.writes == []


@pytest.mark.ci
@pytest.mark.parametrize("write", range(1, 5), ids=["releasing", "ledger", "cleared", "settled"])
@pytest.mark.parametrize("fault", ["crash after", "lost after"])
async def test_whatever_happens_at_a_write_the_next_reconcile_ends_it(
    harness: AdmissionHarness, write: int, fault: str
) -> None:
    ended(harness)
    since = harness.clock.wall()
    pass_time(harness, 601)
    harness.faults.at = {write: fault}
    try:
        await settling(harness, since=since)
    except Crash, GitopsError:
        assert_consistent_but_for_the_grant(harness)
        harness.reborn()
        await settling(harness, since=since)

    assert_settled(harness)


def assert_consistent_but_for_the_grant(harness: AdmissionHarness) -> None:
    """Until the last write the upgrade is still Granted, but it has ended, so that permits nothing."""
    if harness.ledger.reservations:
        assert_consistent(harness)
    else:
        assert harness.upgrade()["status"]["phase"] == "Succeeded"


async def test_an_upgrade_without_an_outcome_stays_open_however_long(harness: AdmissionHarness) -> None:
    pass_time(harness, 10**6)
    open_ = await settling(harness, since=harness.clock.wall() - timedelta(days=9))

    assert isinstance(open_, Unsettled)
    assert open_.reason == "MutationOutcomeUnresolved"
    assert harness.faults.writes == []


async def test_an_end_with_a_claim_that_is_not_settled_stays_open(harness: AdmissionHarness) -> None:
    ended(harness, "Failed", settled=False)
    open_ = await settling(harness, since=harness.clock.wall() - timedelta(days=9))

    assert isinstance(open_, Unsettled)
    assert "PrimaryInstall" in open_.message
    assert harness.states() == ["Granted"]


Change = Callable[[AdmissionHarness], None]


def _sick(harness: AdmissionHarness) -> None:
    harness.change(DEVICES, "edge-1", "status", "phase", to="Error")


def _away(harness: AdmissionHarness) -> None:
    conditions = harness.get_object(NODES, "edge-1", "")["status"]["conditions"]
    conditions[0]["status"] = "Unknown"
    harness.change(NODES, "edge-1", "status", "conditions", to=conditions, namespace="")


def _moved(harness: AdmissionHarness) -> None:
    harness.change(DEVICES, "edge-1", "metadata", "labels", "operations.cisco.vk/redundancy-domain", to="pair-9")


def _swapped(harness: AdmissionHarness) -> None:
    harness.change(NODES, "edge-1", "status", "nodeInfo", "machineID", to="other", namespace="")


def _stale(harness: AdmissionHarness) -> None:
    harness.clock.now_s += 400


@pytest.mark.parametrize("change", [_sick, _away, _moved, _swapped, _stale], ids=lambda item: item.__name__.strip("_"))
async def test_what_is_not_healthy_and_fresh_and_the_same_stays_open(harness: AdmissionHarness, change: Change) -> None:
    ended(harness)
    since = harness.clock.wall()
    pass_time(harness, 601)
    change(harness)
    open_ = await settling(harness, since=since)

    assert isinstance(open_, Unsettled)
    assert open_.reason == "PostMutationHealthGate"
    assert harness.faults.writes == []


async def test_health_that_was_seen_before_the_end_proves_nothing(harness: AdmissionHarness) -> None:
    harness.heal()
    harness.finish()
    harness.clock.now_s += 60
    open_ = await settling(harness)

    assert isinstance(open_, Unsettled)
    assert "the upgrade ended at" in open_.message


async def test_its_own_maintenance_does_not_count(harness: AdmissionHarness) -> None:
    ended(harness)
    session = {"phase": "Active", "sessionToken": "token", "deviceUID": "edge-1-uid"}
    harness.change(DEVICES, "edge-1", "status", "maintenanceSession", to=session)

    assert isinstance(await settling(harness), SoakInProgress)


async def test_an_unhealthy_observation_starts_the_soak_again(harness: AdmissionHarness) -> None:
    ended(harness)
    since = harness.clock.wall()
    _sick(harness)
    assert isinstance(await settling(harness, since=since), Unsettled)
    harness.change(DEVICES, "edge-1", "status", "phase", to="Ready")
    pass_time(harness, 601)

    soaking = await settling(harness, since=None)
    assert isinstance(soaking, SoakInProgress)
    assert soaking.since == harness.clock.wall()


async def test_a_soak_never_begins_before_the_end(harness: AdmissionHarness) -> None:
    before = harness.clock.wall() - timedelta(days=1)
    ended(harness)

    soaking = await settling(harness, since=before)
    assert isinstance(soaking, SoakInProgress)
    assert to_rfc3339(soaking.since) == harness.upgrade()["status"]["completionTime"]


async def test_health_that_is_lost_inside_the_swap_keeps_the_record(harness: AdmissionHarness) -> None:
    ended(harness)
    since = harness.clock.wall()
    pass_time(harness, 601)
    harness.faults.after = lambda number: _sick(harness) if number == 1 else None

    refused(await settling(harness, since=since), RolloutBlockReason.NOT_PROVEN)
    assert harness.states() == ["Granted"]
    assert harness.lock()["state"] == "Releasing"
    harness.faults.after = lambda _number: None
    harness.change(DEVICES, "edge-1", "status", "phase", to="Ready")
    pass_time(harness, 601)
    assert isinstance(await settling(harness, since=since), Upgrade)
    assert_settled(harness)


async def test_a_network_gate_needs_a_sample_that_began_after_the_end() -> None:
    harness = AdmissionHarness(1, samples={"edge-1": a_sample()}, health=GATED)
    await granted(harness)
    harness.claim()
    ended(harness)
    open_ = await settling(harness)

    assert isinstance(open_, Unsettled)
    assert "collected before the upgrade ended" in open_.message
    now = to_rfc3339(harness.clock.wall())
    harness.accept(
        "edge-1",
        a_sample(sampleSequence=8, collectionStartedAt=now, collectionEndedAt=now, observedAt=now),
    )
    assert isinstance(await settling(harness), SoakInProgress)


async def test_a_revoked_upgrade_with_a_proven_outcome_is_settled_too(harness: AdmissionHarness) -> None:
    async with harness.client() as client:
        await fence(
            harness.ports(client), harness.plan(), RevocationCause.CANCELLED, control=RolloutControl(1, cancel=True)
        )
    assert harness.states() == ["Revoked"]
    ended(harness, "Failed")
    since = harness.clock.wall()
    pass_time(harness, 601)

    assert isinstance(await settling(harness, since=since), Upgrade)
    assert_settled(harness)


def _attest(harness: AdmissionHarness, **changes: Any) -> None:
    upgrade = harness.upgrade()
    claims = [
        {"stage": item["stage"], "claimedAt": item["claimedAt"]} for item in upgrade["status"]["managedMutationClaims"]
    ]
    recovery = {
        "outcome": "DeviceRetired",
        "claims": claims,
        "persons": ["network-author", "change-approver"],
        "commit": "c" * 40,
        "recordedAt": ago(0),
    }
    admission = {**harness.admission(), "state": "Revoked", "revocationReason": "RecoveryAttested"}
    status = {**upgrade["status"], "managerRecovery": {**recovery, **changes}, "managerAdmission": admission}
    harness.put(UPGRADES, {**upgrade, "status": status})


async def retiring(harness: AdmissionHarness) -> Any:
    target = harness.target()
    async with harness.client() as client:
        return await settle_retired(
            harness.ports(client), harness.get_frozen_rollout(), target, upgrade_name=target.child_name
        )


async def test_two_people_give_a_dead_device_back_without_any_health(harness: AdmissionHarness) -> None:
    _sick(harness)
    _attest(harness)

    assert isinstance(await retiring(harness), Upgrade)
    assert_settled(harness)
    harness.faults.writes.clear()
    assert isinstance(await retiring(harness), Upgrade)
    assert harness.faults.writes == []


@pytest.mark.ci
@pytest.mark.parametrize("write", range(1, 5))
async def test_a_retirement_that_breaks_off_is_ended_by_the_next_reconcile(
    harness: AdmissionHarness, write: int
) -> None:
    _attest(harness)
    harness.faults.at = {write: "crash after"}
    with pytest.raises(Crash):
        await retiring(harness)
    harness.reborn()

    assert isinstance(await retiring(harness), Upgrade)
    assert_settled(harness)


@pytest.mark.parametrize(
    "changes",
    [
        {"persons": ["network-author", "network-author"]},
        {"outcome": "OutcomeVerifiedByHand"},
        {"claims": []},
        {"claims": [{"stage": "PrimaryActivation", "claimedAt": "2026-11-02T12:00:00Z"}]},
    ],
    ids=["one person", "another outcome", "no claims", "differ from its own"],
)
async def test_what_the_two_people_did_not_say_settles_nothing(harness: AdmissionHarness, changes: Any) -> None:
    _attest(harness, **changes)
    response = await retiring(harness)

    assert isinstance(response, Blocker)
    assert harness.states() == ["Granted"]
    assert harness.lock()["state"] == "Active"


async def test_a_claim_that_the_two_people_did_not_know_settles_nothing(harness: AdmissionHarness) -> None:
    _attest(harness)
    harness.claim(stage="PrimaryActivation")

    refused(await retiring(harness), RolloutBlockReason.NOT_PROVEN)
    assert harness.states() == ["Granted"]
