"""A rollout over successive reconciles: approval, canaries, pause, waves and stops."""

from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.devices.model.names import NETWORK_WORKER_POD_NAME, NETWORK_WORKER_POD_UID
from gitops_ctl.devices.upgrades.cached import trim_rollout
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, DEVICES, NODES, ROLLOUTS, SYSTEM
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness
from tests.support.kube.crash import Crash


@pytest.fixture
def rollout() -> PipelineHarness:
    return PipelineHarness()


async def test_one_target_is_admitted_in_a_reconcile_and_canaries_go_first(rollout: PipelineHarness) -> None:
    passed = await rollout.once()
    assert passed.progress.phase == "Executing"
    assert rollout.phases() == {"edge-1": "Admitted", "edge-2": "WaitingForAdmission", "edge-3": "WaitingForAdmission"}
    assert rollout.reason("edge-1") == "ReservationGranted"
    await rollout.once()
    assert rollout.reason("edge-1") == "WorkerProtocolPending"
    assert rollout.phases()["edge-2"] == "WaitingForAdmission"
    assert rollout.status["counts"] == {"total": 3, "planned": 2, "admitted": 1}


@pytest.mark.ci
async def test_a_rollout_ends_after_canary_pause_resume_and_waves(rollout: PipelineHarness) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1")
    await rollout.settle("edge-1", 60)
    assert rollout.phases()["edge-1"] == "Succeeded"
    assert (rollout.status["phase"], rollout.condition("CanaryResumeRequired")) == (
        "Paused",
        ("True", "CanariesPassed"),
    )
    await rollout.once()
    assert rollout.status["phase"] == "Paused"

    rollout.ask(revision=1)
    await rollout.once()
    assert rollout.condition("CanaryResumeRequired") == ("False", "ResumeAuthorized")
    assert rollout.phases()["edge-2"] == "Admitted"
    await rollout.once()
    assert rollout.phases()["edge-3"] == "Admitted"
    for name in ("edge-2", "edge-3"):
        await rollout.upgrade(name)
    await rollout.settle("edge-2", 30)
    assert rollout.status["phase"] == "Succeeded"
    assert rollout.condition("Ready") == ("True", "Succeeded")
    assert rollout.status["counts"] == {"total": 3, "succeeded": 3}
    assert rollout.harness.ledger.reservations == ()


async def test_while_a_canary_soaks_nothing_else_is_admitted_and_it_is_named(rollout: PipelineHarness) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1")
    rollout.later(1)
    passed = await rollout.once()
    assert passed.progress.phase == "Soaking"
    assert passed.soak_ends is not None
    waiting = rollout.status["targets"][1]
    assert (waiting["phase"], waiting["message"]) == (
        "WaitingForAdmission",
        "waiting for edge-1: HealthyPostMutationSoak",
    )


async def test_a_failure_fences_every_other_target_and_touches_nothing_else(rollout: PipelineHarness) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1", "RolledBack")
    await rollout.once()
    assert rollout.status["phase"] == "Failed"
    assert rollout.status["message"].startswith("edge-1 ended RolledBack, so nothing else starts")
    assert {rollout.harness.admission(name)["revocationReason"] for name in ("edge-2", "edge-3")} == {
        "CampaignTargetFailed"
    }
    assert [record.device_uid for record in rollout.harness.ledger.reservations] == ["edge-1-uid"]
    await rollout.settle("edge-1", 60)
    assert rollout.phases()["edge-1"] == "Failed"
    assert rollout.harness.ledger.reservations == ()


async def test_without_an_approval_nothing_is_admitted(rollout: PipelineHarness) -> None:
    rollout.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    await rollout.once()
    assert rollout.status["phase"] == "AwaitingApproval"
    output = rollout.harness.get_frozen_rollout().plan_hash
    rollout.harness.change(ROLLOUTS, "spring", "spec", "approval", to={"planHash": output})
    await rollout.once()
    assert rollout.status["approval"]["reason"] == "NotFromGit"
    assert rollout.harness.ledger.reservations == ()
    rollout.approval = GitBlock(declared={"planHash": output}, introduced=by("approve"))
    passed = await rollout.once()
    assert passed.requeue
    assert rollout.status["approval"]["person"] == "change-approver"
    await rollout.once()
    assert rollout.phases()["edge-1"] == "Admitted"


async def test_while_the_accepted_commit_is_refused_nothing_new_begins(rollout: PipelineHarness) -> None:
    rollout.approval = GitBlock(message="the accepted commit itself is now rejected", halted=True)
    await rollout.once()
    assert rollout.condition("Ready") == ("False", "RevisionRefused")
    assert rollout.harness.ledger.reservations == ()
    rollout.approval = GitBlock()
    await rollout.once()
    assert rollout.phases()["edge-1"] == "Admitted"


async def test_an_approval_of_another_plan_fails_the_rollout(rollout: PipelineHarness) -> None:
    rollout.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    other = {"planHash": f"sha256:{'0' * 64}"}
    rollout.harness.change(ROLLOUTS, "spring", "spec", "approval", to=other)
    rollout.approval = GitBlock(declared=other, introduced=by("approve"))
    await rollout.once()
    assert rollout.condition("Ready") == ("False", "ApprovalHashMismatch")
    assert rollout.harness.ledger.reservations == ()


async def test_a_pause_reaches_the_upgrade_and_is_effective_when_the_worker_says_so(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.ask(git=False, revision=1, pause=True)
    await rollout.once()
    assert rollout.status["phase"] == "Paused"
    assert rollout.status["control"] == {"requestedRevision": 1, "effectiveRevision": 0, "pausePending": True}
    rollout.harness.acknowledge("edge-1", effectiveState="Paused")
    await rollout.once()
    assert rollout.status["control"] == {"requestedRevision": 1, "effectiveRevision": 1, "paused": True}


async def test_a_resume_without_a_commit_does_nothing(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.ask(git=False, revision=1, pause=True)
    await rollout.once()
    rollout.ask(git=False, revision=2)
    await rollout.once()
    assert rollout.status["phase"] == "Paused"
    assert rollout.status["control"]["requestedRevision"] == 1
    rollout.ask(revision=2)
    await rollout.once()
    assert rollout.status["phase"] == "Executing"


async def test_a_resume_takes_the_pause_off_the_upgrade(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.ask(revision=1, pause=True)
    await rollout.once()
    assert rollout.harness.upgrade()["status"]["managerControl"]["pause"] is True
    rollout.ask(revision=2)
    await rollout.once()
    control = rollout.harness.upgrade()["status"]["managerControl"]
    assert (control["revision"], "pause" in control) == (2, False)


async def test_an_upgrade_names_the_worker_that_came_after_it(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.change(NODES, "edge-1", "metadata", "annotations", NETWORK_WORKER_POD_NAME, to="w-1", namespace="")
    rollout.harness.change(
        NODES, "edge-1", "metadata", "annotations", NETWORK_WORKER_POD_UID, to="pod-uid", namespace=""
    )
    await rollout.once()
    annotations = rollout.harness.upgrade()["metadata"]["annotations"]
    assert (annotations[NETWORK_WORKER_POD_NAME], annotations[NETWORK_WORKER_POD_UID]) == ("w-1", "pod-uid")


async def test_a_cancel_releases_what_was_not_claimed_and_ends(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.ask(git=False, revision=1, cancel=True)
    await rollout.once()
    assert rollout.status["phase"] == "Cancelled"
    assert set(rollout.phases().values()) == {"Cancelled"}
    assert rollout.harness.ledger.reservations == ()
    assert rollout.harness.lock() is None


async def test_a_cancel_waits_for_claimed_work_its_health_and_its_soak(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    rollout.harness.claim()
    rollout.ask(git=False, revision=1, cancel=True)
    await rollout.once()
    assert (rollout.status["phase"], rollout.reason("edge-1")) == ("Cancelling", "AcceptedMutationConverging")
    assert rollout.harness.states() == ["Revoked"]
    rollout.harness.finish()
    rollout.later(1)
    await rollout.once()
    assert rollout.phases()["edge-1"] == "Soaking"
    rollout.later(60)
    await rollout.once()
    assert rollout.status["phase"] == "Cancelled"
    assert rollout.reason("edge-1") == "CancelledAfterOutcome"
    assert rollout.harness.ledger.reservations == ()


async def test_a_tighter_policy_fences_begins_an_epoch_and_brings_leaves_back(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.write_policy(globalMaxUnavailable=2)
    assert (await rollout.once()).requeue
    assert rollout.status["policyTransition"]["epoch"] == 2
    assert rollout.condition("PolicyTransition") == ("True", "FencingPreviousEpoch")
    await rollout.once()
    assert (rollout.status["effectivePolicy"]["epoch"], "policyTransition" in rollout.status) == (2, False)
    assert rollout.harness.admission()["revocationReason"] == "PolicyEpochTransition"
    assert rollout.harness.ledger.reservations == ()
    await rollout.once()
    assert rollout.reason("edge-1") == "PolicyEpochRearmed"
    assert rollout.harness.admission()["policyEpoch"] == 2
    assert rollout.condition("PolicyTransition") == ("False", "EpochPublished")


async def test_another_policy_object_fences_and_asks_for_a_new_plan(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.change(CONFIG_MAPS, "topology-policy", "metadata", "uid", to="another", namespace=SYSTEM)
    await rollout.once()
    assert rollout.condition("PolicyChanged") == ("True", "ReplanRequired")
    assert rollout.status["phase"] == "Paused"
    assert rollout.harness.ledger.reservations == ()


async def test_a_full_budget_blocks_the_target_with_its_numbers_and_lets_it_in_later() -> None:
    rollout = PipelineHarness(
        policy={"globalMaxUnavailable": 1, "globalMaxConcurrentTransfers": 1}, pauseAfterCanary=False
    )
    await rollout.once()
    await rollout.upgrade("edge-1")
    await rollout.settle("edge-1", 60)
    assert rollout.phases()["edge-2"] == "Admitted"
    await rollout.once()
    assert rollout.phases()["edge-3"] == "Blocked"
    assert "1 of 1" in rollout.status["targets"][2]["message"]


async def test_targets_that_wait_for_a_budget_cost_no_write_and_only_the_first_is_read_again() -> None:
    rollout = PipelineHarness(count=5, policy={"globalMaxUnavailable": 1}, pauseAfterCanary=False)
    await rollout.once()
    await rollout.upgrade("edge-1")
    await rollout.settle("edge-1", 60)
    api = rollout.harness.api
    version = api.store.version
    await rollout.once()
    api.audit.clear()
    await rollout.once()
    assert [rollout.phases()[f"edge-{number}"] for number in (3, 4, 5)] == ["Blocked"] * 3
    assert {change.collection for change in api.store.log if change.version > version} == {ROLLOUTS}
    assert not {entry.name for entry in api.audit} & {"edge-4", "edge-5"}


@pytest.mark.parametrize("phase", ["Failed", "Paused"])
def test_evidence_wakes_a_stopped_rollout_only_while_a_target_waits_for_it(phase: str) -> None:
    for reason, wakes in (("PostMutationHealthGate", True), ("CampaignTargetFailed", False)):
        assert trim_rollout({"status": {"phase": phase, "targets": [{"reason": reason}]}}).is_moving is wakes


async def test_an_unchanged_rollout_gives_the_same_status(rollout: PipelineHarness) -> None:
    await rollout.once()
    await rollout.once()
    before = rollout.status
    rollout.later(20)
    await rollout.once()
    assert rollout.status == before


def said(rollout: PipelineHarness, persons: tuple[str, ...], outcome: str = "DeviceRetired") -> None:
    """A recovery block for `edge-1` in the object and in Git, and who stands behind it."""
    upgrade = rollout.harness.upgrade()
    claims = [
        {"stage": item["stage"], "claimedAt": item["claimedAt"]}
        for item in upgrade["status"].get("managedMutationClaims", [])
    ]
    block = {"leafUID": upgrade["metadata"]["uid"], "claims": claims, "outcome": outcome, "reason": "it burnt"}
    rollout.harness.change(ROLLOUTS, "spring", "spec", "recovery", to=block)
    rollout.recovery = GitBlock(declared=block, introduced=replace(by("recover"), principals=persons))


async def test_two_people_end_a_dead_device_and_nothing_else_begins(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    rollout.harness.claim()
    said(rollout, ("network-author", "change-approver"))
    await rollout.once()
    (entry,) = rollout.status["recoveries"]
    assert (entry["state"], entry["persons"]) == ("Settled", ["change-approver", "network-author"])
    assert (rollout.status["phase"], rollout.phases()["edge-1"], rollout.reason("edge-1")) == (
        "Failed",
        "Failed",
        "DeviceRetired",
    )
    assert rollout.harness.ledger.reservations == ()
    assert rollout.harness.lock() is None


async def test_a_recovery_that_was_accepted_continues_whatever_git_says_later(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    rollout.harness.claim()
    said(rollout, ("network-author", "change-approver"), "OutcomeVerifiedByHand")
    await rollout.once()
    assert rollout.status["recoveries"][0]["state"] == "Accepted"
    rollout.recovery = GitBlock(message="it has not changed since the pinned root")
    await rollout.once()
    assert rollout.status["recoveries"][0]["state"] == "Accepted"
    assert rollout.harness.states() == ["Granted"]
    rollout.harness.finish("edge-1", "Failed")
    await rollout.settle("edge-1", 60)
    await rollout.once()
    assert rollout.status["recoveries"][0]["state"] == "Settled"
    assert (rollout.phases()["edge-1"], rollout.reason("edge-1")) == ("Failed", "OutcomeVerifiedByHand")


async def test_one_person_ends_nothing(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    rollout.harness.claim()
    said(rollout, ("network-author",))
    await rollout.once()
    (entry,) = rollout.status["recoveries"]
    assert (entry["state"], entry["reason"]) == ("Held", "RecoveryNeedsTwoPersons")
    assert len(rollout.harness.ledger.reservations) == 1


async def test_a_corrected_recovery_takes_the_place_of_one_that_was_held(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    rollout.harness.claim()
    said(rollout, ("network-author", "change-approver"))
    wrong = {**rollout.harness.get_object(ROLLOUTS, "spring")["spec"]["recovery"], "leafUID": "another"}
    right = rollout.recovery
    rollout.harness.change(ROLLOUTS, "spring", "spec", "recovery", to=wrong)
    rollout.recovery = replace(right, declared=wrong)
    await rollout.once()
    assert [(item["leafUID"], item["reason"]) for item in rollout.status["recoveries"]] == [
        ("another", "RecoveryLeafUnknown")
    ]
    rollout.harness.change(ROLLOUTS, "spring", "spec", "recovery", to=right.declared)
    rollout.recovery = right
    await rollout.once()
    assert [item["state"] for item in rollout.status["recoveries"]] == ["Settled"]


@pytest.mark.parametrize("write", range(1, 6))
async def test_a_reconcile_that_was_killed_is_ended_by_the_next_one(rollout: PipelineHarness, write: int) -> None:
    rollout.harness.faults.at = {write: "crash after"}
    with pytest.raises(Crash):
        await rollout.once()
    rollout.harness.reborn()
    await rollout.once()
    assert rollout.phases()["edge-1"] == "Admitted"
    assert len(rollout.harness.ledger.reservations) == 1


@pytest.mark.slow
@pytest.mark.parametrize("outcome", ["DeviceRetired", "OutcomeVerifiedByHand"])
@pytest.mark.parametrize("writes", [1, 2, 3, 4, 5], ids=["locked", "reserved", "with a leaf", "bound", "pending"])
async def test_two_people_end_a_lost_journal_wherever_the_admission_stood(
    rollout: PipelineHarness, writes: int, outcome: str
) -> None:
    rollout.harness.faults.at = {writes: "crash after"}
    with pytest.raises(Crash):
        await rollout.once()
    rollout.harness.reborn()
    rollout.harness.change(DEVICES, "edge-1", "status", "workerReport", "journal", "state", to="HistoryLost")
    await rollout.passes(2)
    assert rollout.harness.lock() is not None
    said(rollout, ("network-author", "change-approver"), outcome)
    await rollout.once()
    if outcome == "OutcomeVerifiedByHand":
        rollout.harness.finish("edge-1", "Failed")
        await rollout.settle("edge-1", 60)
    await rollout.once()
    assert rollout.status["recoveries"][0]["state"] == "Settled"
    assert (rollout.reserved, rollout.harness.lock()) == ([], None)


async def test_beside_a_device_whose_journal_is_lost_no_other_of_its_wave_is_admitted(
    rollout: PipelineHarness,
) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1")
    await rollout.settle("edge-1", 60)
    rollout.harness.change(DEVICES, "edge-3", "status", "workerReport", "journal", "state", to="HistoryLost")
    rollout.ask(revision=1)
    await rollout.passes(2)
    assert (rollout.phases()["edge-3"], rollout.reason("edge-3")) == ("Blocked", "ClaimHistoryLost")
    assert (rollout.reserved, rollout.status["message"]) == ([], "waiting for edge-3: ClaimHistoryLost")
    rollout.harness.change(DEVICES, "edge-3", "status", "workerReport", "journal", "state", to="Ready")
    await rollout.once()
    assert rollout.phases()["edge-2"] == "Admitted"


async def test_the_recovery_of_a_tombstone_ends_so_that_another_can_follow(rollout: PipelineHarness) -> None:
    rollout.harness.change(CONFIG_MAPS, "topology-policy", "metadata", "uid", to="another", namespace=SYSTEM)
    await rollout.once()
    said(rollout, ("network-author", "change-approver"))
    await rollout.once()
    assert rollout.status["recoveries"][0]["state"] == "Settled"


async def test_an_outage_that_no_reconcile_saw_starts_the_soak_again(rollout: PipelineHarness) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1")
    await rollout.settle("edge-1", 50)
    node = rollout.harness.get_object(NODES, "edge-1", "")
    for condition in node["status"]["conditions"]:
        condition["lastTransitionTime"] = condition["lastHeartbeatTime"]
    rollout.harness.put(NODES, node)
    for seconds, phase in ((59, "Soaking"), (1, "Succeeded")):
        rollout.later(seconds)
        await rollout.once()
        assert rollout.phases()["edge-1"] == phase


@pytest.mark.ci
@pytest.mark.parametrize("jump_s", [-3600, 3600])
async def test_a_jump_of_the_managers_clock_ends_no_soak(rollout: PipelineHarness, jump_s: int) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1")
    await rollout.settle("edge-1", 1)
    rollout.harness.clock.wall_offset += timedelta(seconds=jump_s)
    await rollout.once()
    assert (rollout.reason("edge-1"), rollout.reserved) == ("PostMutationHealthGate", ["edge-1"])


@pytest.mark.ci
@pytest.mark.parametrize(
    ("check", "reason"),
    [
        ("Netconf", "NetconfUnavailable"),
        ("Gnoi", "GnoiUnavailable"),
        ("Gnoi", "NotProvisioned"),
        ("Gnoi", "TargetAlreadyRuns"),
        ("Source", "SourceUnreachable"),
        ("Source", "SourceDigestMismatch"),
        ("Spool", "SpoolFull"),
        ("FlashSpace", "FlashSpaceInsufficient"),
        ("InstallMode", "NotInstallMode"),
        ("Quiescent", "DeviceNotQuiescent"),
        ("SavedConfiguration", "UnsavedConfiguration"),
    ],
)
async def test_before_the_approval_each_target_shows_its_preflight(
    rollout: PipelineHarness, check: str, reason: str
) -> None:
    harness = rollout.harness
    (passed,) = harness.get_object(DEVICES, "edge-1")["status"]["preflight"]
    checks = [{"name": check, "status": "Fail", "reason": reason, "message": "as the worker saw it"}]
    harness.change(DEVICES, "edge-1", "status", "preflight", to=[{**passed, "result": "Failed", "checks": checks}])
    harness.change(DEVICES, "edge-2", "status", "preflight", to=None)
    harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    await rollout.once()
    assert set(rollout.phases().values()) == {"Planned"}
    assert [rollout.reason(name) for name in rollout.phases()] == [reason, "PreflightPending", "PreflightPassed"]
