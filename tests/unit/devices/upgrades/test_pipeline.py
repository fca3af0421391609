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
def campaign() -> PipelineHarness:
    return PipelineHarness()


async def test_one_target_is_admitted_in_a_reconcile_and_canaries_go_first(campaign: PipelineHarness) -> None:
    passed = await campaign.once()
    assert passed.progress.phase == "Executing"
    assert campaign.phases() == {"edge-1": "Admitted", "edge-2": "WaitingForAdmission", "edge-3": "WaitingForAdmission"}
    assert campaign.reason("edge-1") == "ReservationGranted"
    await campaign.once()
    assert campaign.reason("edge-1") == "WorkerProtocolPending"
    assert campaign.phases()["edge-2"] == "WaitingForAdmission"
    assert campaign.status["counts"] == {"total": 3, "planned": 2, "admitted": 1}


async def test_a_rollout_ends_after_canary_pause_resume_and_waves(campaign: PipelineHarness) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1")
    await campaign.settle("edge-1", 60)
    assert campaign.phases()["edge-1"] == "Succeeded"
    assert (campaign.status["phase"], campaign.condition("CanaryResumeRequired")) == (
        "Paused",
        ("True", "CanariesPassed"),
    )
    await campaign.once()
    assert campaign.status["phase"] == "Paused"

    campaign.ask(revision=1)
    await campaign.once()
    assert campaign.condition("CanaryResumeRequired") == ("False", "ResumeAuthorized")
    assert campaign.phases()["edge-2"] == "Admitted"
    await campaign.once()
    assert campaign.phases()["edge-3"] == "Admitted"
    for name in ("edge-2", "edge-3"):
        await campaign.upgrade(name)
    await campaign.settle("edge-2", 30)
    assert campaign.status["phase"] == "Succeeded"
    assert campaign.condition("Ready") == ("True", "Succeeded")
    assert campaign.status["counts"] == {"total": 3, "succeeded": 3}
    assert campaign.harness.ledger.reservations == ()


async def test_while_a_canary_soaks_nothing_else_is_admitted_and_it_is_named(campaign: PipelineHarness) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1")
    campaign.later(1)
    passed = await campaign.once()
    assert passed.progress.phase == "Soaking"
    assert passed.soak_ends is not None
    waiting = campaign.status["targets"][1]
    assert (waiting["phase"], waiting["message"]) == (
        "WaitingForAdmission",
        "waiting for edge-1: HealthyPostMutationSoak",
    )


async def test_a_failure_fences_every_other_target_and_touches_nothing_else(campaign: PipelineHarness) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1", "RolledBack")
    await campaign.once()
    assert campaign.status["phase"] == "Failed"
    assert campaign.status["message"].startswith("edge-1 ended RolledBack, so nothing else starts")
    assert {campaign.harness.admission(name)["revocationReason"] for name in ("edge-2", "edge-3")} == {
        "CampaignTargetFailed"
    }
    assert [record.device_uid for record in campaign.harness.ledger.reservations] == ["edge-1-uid"]
    await campaign.settle("edge-1", 60)
    assert campaign.phases()["edge-1"] == "Failed"
    assert campaign.harness.ledger.reservations == ()


async def test_without_an_approval_nothing_is_admitted(campaign: PipelineHarness) -> None:
    campaign.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    await campaign.once()
    assert campaign.status["phase"] == "AwaitingApproval"
    output = campaign.harness.campaign().plan_hash
    campaign.harness.change(ROLLOUTS, "spring", "spec", "approval", to={"planHash": output})
    await campaign.once()
    assert campaign.status["approval"]["reason"] == "NotFromGit"
    assert campaign.harness.ledger.reservations == ()
    campaign.approval = GitBlock(declared={"planHash": output}, introduced=by("approve"))
    passed = await campaign.once()
    assert passed.requeue
    assert campaign.status["approval"]["person"] == "change-approver"
    await campaign.once()
    assert campaign.phases()["edge-1"] == "Admitted"


async def test_while_the_accepted_commit_is_refused_nothing_new_begins(campaign: PipelineHarness) -> None:
    campaign.approval = GitBlock(message="the accepted commit itself is now rejected", halted=True)
    await campaign.once()
    assert campaign.condition("Ready") == ("False", "RevisionRefused")
    assert campaign.harness.ledger.reservations == ()
    campaign.approval = GitBlock()
    await campaign.once()
    assert campaign.phases()["edge-1"] == "Admitted"


async def test_an_approval_of_another_plan_fails_the_rollout(campaign: PipelineHarness) -> None:
    campaign.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    other = {"planHash": f"sha256:{'0' * 64}"}
    campaign.harness.change(ROLLOUTS, "spring", "spec", "approval", to=other)
    campaign.approval = GitBlock(declared=other, introduced=by("approve"))
    await campaign.once()
    assert campaign.condition("Ready") == ("False", "ApprovalHashMismatch")
    assert campaign.harness.ledger.reservations == ()


async def test_a_pause_reaches_the_upgrade_and_is_effective_when_the_worker_says_so(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.ask(git=False, revision=1, pause=True)
    await campaign.once()
    assert campaign.status["phase"] == "Paused"
    assert campaign.status["control"] == {"requestedRevision": 1, "effectiveRevision": 0, "pausePending": True}
    campaign.harness.acknowledge("edge-1", effectiveState="Paused")
    await campaign.once()
    assert campaign.status["control"] == {"requestedRevision": 1, "effectiveRevision": 1, "paused": True}


async def test_a_resume_without_a_commit_does_nothing(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.ask(git=False, revision=1, pause=True)
    await campaign.once()
    campaign.ask(git=False, revision=2)
    await campaign.once()
    assert campaign.status["phase"] == "Paused"
    assert campaign.status["control"]["requestedRevision"] == 1
    campaign.ask(revision=2)
    await campaign.once()
    assert campaign.status["phase"] == "Executing"


async def test_a_resume_takes_the_pause_off_the_upgrade(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.ask(revision=1, pause=True)
    await campaign.once()
    assert campaign.harness.upgrade()["status"]["managerControl"]["pause"] is True
    campaign.ask(revision=2)
    await campaign.once()
    control = campaign.harness.upgrade()["status"]["managerControl"]
    assert (control["revision"], "pause" in control) == (2, False)


async def test_an_upgrade_names_the_worker_that_came_after_it(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.change(NODES, "edge-1", "metadata", "annotations", NETWORK_WORKER_POD_NAME, to="w-1", namespace="")
    campaign.harness.change(
        NODES, "edge-1", "metadata", "annotations", NETWORK_WORKER_POD_UID, to="pod-uid", namespace=""
    )
    await campaign.once()
    annotations = campaign.harness.upgrade()["metadata"]["annotations"]
    assert (annotations[NETWORK_WORKER_POD_NAME], annotations[NETWORK_WORKER_POD_UID]) == ("w-1", "pod-uid")


async def test_a_cancel_releases_what_was_not_claimed_and_ends(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.ask(git=False, revision=1, cancel=True)
    await campaign.once()
    assert campaign.status["phase"] == "Cancelled"
    assert set(campaign.phases().values()) == {"Cancelled"}
    assert campaign.harness.ledger.reservations == ()
    assert campaign.harness.lock() is None


async def test_a_cancel_waits_for_claimed_work_its_health_and_its_soak(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.acknowledge()
    await campaign.once()
    campaign.harness.claim()
    campaign.ask(git=False, revision=1, cancel=True)
    await campaign.once()
    assert (campaign.status["phase"], campaign.reason("edge-1")) == ("Cancelling", "AcceptedMutationConverging")
    assert campaign.harness.states() == ["Revoked"]
    campaign.harness.finish()
    campaign.later(1)
    await campaign.once()
    assert campaign.phases()["edge-1"] == "Soaking"
    campaign.later(60)
    await campaign.once()
    assert campaign.status["phase"] == "Cancelled"
    assert campaign.reason("edge-1") == "CancelledAfterOutcome"
    assert campaign.harness.ledger.reservations == ()


async def test_a_tighter_policy_fences_begins_an_epoch_and_brings_leaves_back(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.write_policy(globalMaxUnavailable=2)
    assert (await campaign.once()).requeue
    assert campaign.status["policyTransition"]["epoch"] == 2
    assert campaign.condition("PolicyTransition") == ("True", "FencingPreviousEpoch")
    await campaign.once()
    assert (campaign.status["effectivePolicy"]["epoch"], "policyTransition" in campaign.status) == (2, False)
    assert campaign.harness.admission()["revocationReason"] == "PolicyEpochTransition"
    assert campaign.harness.ledger.reservations == ()
    await campaign.once()
    assert campaign.reason("edge-1") == "PolicyEpochRearmed"
    assert campaign.harness.admission()["policyEpoch"] == 2
    assert campaign.condition("PolicyTransition") == ("False", "EpochPublished")


async def test_another_policy_object_fences_and_asks_for_a_new_plan(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.change(CONFIG_MAPS, "topology-policy", "metadata", "uid", to="another", namespace=SYSTEM)
    await campaign.once()
    assert campaign.condition("PolicyChanged") == ("True", "ReplanRequired")
    assert campaign.status["phase"] == "Paused"
    assert campaign.harness.ledger.reservations == ()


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


async def test_an_unchanged_rollout_gives_the_same_status(campaign: PipelineHarness) -> None:
    await campaign.once()
    await campaign.once()
    before = campaign.status
    campaign.later(20)
    await campaign.once()
    assert campaign.status == before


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


async def test_two_people_end_a_dead_device_and_nothing_else_begins(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.acknowledge()
    await campaign.once()
    campaign.harness.claim()
    said(campaign, ("network-author", "change-approver"))
    await campaign.once()
    (entry,) = campaign.status["recoveries"]
    assert (entry["state"], entry["persons"]) == ("Settled", ["change-approver", "network-author"])
    assert (campaign.status["phase"], campaign.phases()["edge-1"], campaign.reason("edge-1")) == (
        "Failed",
        "Failed",
        "DeviceRetired",
    )
    assert campaign.harness.ledger.reservations == ()
    assert campaign.harness.lock() is None


async def test_a_recovery_that_was_accepted_continues_whatever_git_says_later(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.acknowledge()
    await campaign.once()
    campaign.harness.claim()
    said(campaign, ("network-author", "change-approver"), "OutcomeVerifiedByHand")
    await campaign.once()
    assert campaign.status["recoveries"][0]["state"] == "Accepted"
    campaign.recovery = GitBlock(message="it has not changed since the pinned root")
    await campaign.once()
    assert campaign.status["recoveries"][0]["state"] == "Accepted"
    assert campaign.harness.states() == ["Granted"]
    campaign.harness.finish("edge-1", "Failed")
    await campaign.settle("edge-1", 60)
    await campaign.once()
    assert campaign.status["recoveries"][0]["state"] == "Settled"
    assert (campaign.phases()["edge-1"], campaign.reason("edge-1")) == ("Failed", "OutcomeVerifiedByHand")


async def test_one_person_ends_nothing(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.acknowledge()
    await campaign.once()
    campaign.harness.claim()
    said(campaign, ("network-author",))
    await campaign.once()
    (entry,) = campaign.status["recoveries"]
    assert (entry["state"], entry["reason"]) == ("Held", "RecoveryNeedsTwoPersons")
    assert len(campaign.harness.ledger.reservations) == 1


async def test_a_corrected_recovery_takes_the_place_of_one_that_was_held(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.acknowledge()
    await campaign.once()
    campaign.harness.claim()
    said(campaign, ("network-author", "change-approver"))
    wrong = {**campaign.harness.get_object(ROLLOUTS, "spring")["spec"]["recovery"], "leafUID": "another"}
    right = campaign.recovery
    campaign.harness.change(ROLLOUTS, "spring", "spec", "recovery", to=wrong)
    campaign.recovery = replace(right, declared=wrong)
    await campaign.once()
    assert [(item["leafUID"], item["reason"]) for item in campaign.status["recoveries"]] == [
        ("another", "RecoveryLeafUnknown")
    ]
    campaign.harness.change(ROLLOUTS, "spring", "spec", "recovery", to=right.declared)
    campaign.recovery = right
    await campaign.once()
    assert [item["state"] for item in campaign.status["recoveries"]] == ["Settled"]


@pytest.mark.parametrize("write", range(1, 6))
async def test_a_reconcile_that_was_killed_is_ended_by_the_next_one(campaign: PipelineHarness, write: int) -> None:
    campaign.harness.faults.at = {write: "crash after"}
    with pytest.raises(Crash):
        await campaign.once()
    campaign.harness.reborn()
    await campaign.once()
    assert campaign.phases()["edge-1"] == "Admitted"
    assert len(campaign.harness.ledger.reservations) == 1


@pytest.mark.slow
@pytest.mark.parametrize("outcome", ["DeviceRetired", "OutcomeVerifiedByHand"])
@pytest.mark.parametrize("writes", [1, 2, 3, 4, 5], ids=["locked", "reserved", "with a leaf", "bound", "pending"])
async def test_two_people_end_a_lost_journal_wherever_the_admission_stood(
    campaign: PipelineHarness, writes: int, outcome: str
) -> None:
    campaign.harness.faults.at = {writes: "crash after"}
    with pytest.raises(Crash):
        await campaign.once()
    campaign.harness.reborn()
    campaign.harness.change(DEVICES, "edge-1", "status", "workerReport", "journal", "state", to="HistoryLost")
    await campaign.passes(2)
    assert campaign.harness.lock() is not None
    said(campaign, ("network-author", "change-approver"), outcome)
    await campaign.once()
    if outcome == "OutcomeVerifiedByHand":
        campaign.harness.finish("edge-1", "Failed")
        await campaign.settle("edge-1", 60)
    await campaign.once()
    assert campaign.status["recoveries"][0]["state"] == "Settled"
    assert (campaign.reserved, campaign.harness.lock()) == ([], None)


async def test_beside_a_device_whose_journal_is_lost_no_other_of_its_wave_is_admitted(
    campaign: PipelineHarness,
) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1")
    await campaign.settle("edge-1", 60)
    campaign.harness.change(DEVICES, "edge-3", "status", "workerReport", "journal", "state", to="HistoryLost")
    campaign.ask(revision=1)
    await campaign.passes(2)
    assert (campaign.phases()["edge-3"], campaign.reason("edge-3")) == ("Blocked", "ClaimHistoryLost")
    assert (campaign.reserved, campaign.status["message"]) == ([], "waiting for edge-3: ClaimHistoryLost")
    campaign.harness.change(DEVICES, "edge-3", "status", "workerReport", "journal", "state", to="Ready")
    await campaign.once()
    assert campaign.phases()["edge-2"] == "Admitted"


async def test_the_recovery_of_a_tombstone_ends_so_that_another_can_follow(campaign: PipelineHarness) -> None:
    campaign.harness.change(CONFIG_MAPS, "topology-policy", "metadata", "uid", to="another", namespace=SYSTEM)
    await campaign.once()
    said(campaign, ("network-author", "change-approver"))
    await campaign.once()
    assert campaign.status["recoveries"][0]["state"] == "Settled"


async def test_an_outage_that_no_pass_saw_starts_the_soak_again(campaign: PipelineHarness) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1")
    await campaign.settle("edge-1", 50)
    node = campaign.harness.get_object(NODES, "edge-1", "")
    for condition in node["status"]["conditions"]:
        condition["lastTransitionTime"] = condition["lastHeartbeatTime"]
    campaign.harness.put(NODES, node)
    for seconds, phase in ((59, "Soaking"), (1, "Succeeded")):
        campaign.later(seconds)
        await campaign.once()
        assert campaign.phases()["edge-1"] == phase


@pytest.mark.parametrize("jump_s", [-3600, 3600])
async def test_a_jump_of_the_managers_clock_ends_no_soak(campaign: PipelineHarness, jump_s: int) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1")
    await campaign.settle("edge-1", 1)
    campaign.harness.clock.wall_offset += timedelta(seconds=jump_s)
    await campaign.once()
    assert (campaign.reason("edge-1"), campaign.reserved) == ("PostMutationHealthGate", ["edge-1"])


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
    campaign: PipelineHarness, check: str, reason: str
) -> None:
    harness = campaign.harness
    (passed,) = harness.get_object(DEVICES, "edge-1")["status"]["preflight"]
    checks = [{"name": check, "status": "Fail", "message": f"{reason}: as the worker saw it"}]
    harness.change(DEVICES, "edge-1", "status", "preflight", to=[{**passed, "result": "Failed", "checks": checks}])
    harness.change(DEVICES, "edge-2", "status", "preflight", to=None)
    harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    await campaign.once()
    assert set(campaign.phases().values()) == {"Planned"}
    assert [campaign.reason(name) for name in campaign.phases()] == [reason, "PreflightPending", "PreflightPassed"]
