"""Without an accepted revision, a rollout starts nothing and ends nothing."""

from collections.abc import Callable
from dataclasses import replace

import pytest

from gitops_ctl.api.names import ANNOTATION_RENAMED_FROM
from gitops_ctl.api.write_holds import Pause, SyncHolds
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.claim_gate import BindingProblems, ClaimGate, evaluate_gate
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock, RolloutAuthorization
from tests.support.devices.nodes.objects import NAMESPACE
from tests.support.devices.upgrades.admission_harness import DEVICES, ROLLOUTS
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.harness import RolloutHarness, with_rollout_harness
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness
from tests.support.devices.upgrades.revision import SOURCE, SYNC
from tests.support.devices.upgrades.simulation import environment
from tests.unit.devices.upgrades.test_pipeline_stops import another_policy, halted, revoked_approver

FREE = ClaimGate("Ready", may_progress=True, may_claim=True)
ONLY_WHAT_IS_CLAIMED = ClaimGate("Claimed", may_progress=True)
UPGRADES = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"


@pytest.fixture
async def rollout() -> PipelineHarness:
    """One device is granted."""
    rollout = PipelineHarness()
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    assert gate(rollout) == FREE
    return rollout


def gate(rollout: PipelineHarness) -> ClaimGate:
    return evaluate_gate(decode_upgrade(rollout.harness.upgrade()), BindingProblems())


@pytest.mark.parametrize("has_claimed", [False, True], ids=["granted", "installing"])
async def test_a_halt_keeps_a_granted_device_from_its_next_claim_until_it_is_over(
    rollout: PipelineHarness, has_claimed: bool
) -> None:
    if has_claimed:
        rollout.harness.claim()
    halted(rollout)
    await rollout.once()
    assert gate(rollout) == (ONLY_WHAT_IS_CLAIMED if has_claimed else ClaimGate("Paused"))
    rollout.harness.faults.writes.clear()
    await rollout.once()
    assert rollout.harness.faults.writes == []
    rollout.approval = GitBlock()
    await rollout.once()
    assert (gate(rollout), rollout.status["phase"]) == (FREE, "Executing")


@pytest.mark.ci
@pytest.mark.parametrize("was_halted", [False, True])
async def test_before_the_source_is_checked_everything_stays_as_it_is(
    rollout: PipelineHarness, was_halted: bool
) -> None:
    if was_halted:
        halted(rollout)
    await rollout.once()
    before = gate(rollout)
    rollout.approval = GitBlock(known=False)
    rollout.harness.faults.writes.clear()
    assert (await rollout.once()).status == {}
    assert (gate(rollout), rollout.harness.faults.writes) == (before, [])


async def test_before_the_source_is_checked_nothing_is_admitted() -> None:
    rollout = PipelineHarness()
    rollout.approval = GitBlock(known=False)
    await rollout.once()
    assert rollout.reserved == []


async def test_a_halt_that_ends_with_a_revocation_never_lets_the_device_go(rollout: PipelineHarness) -> None:
    rollout.harness.claim()
    halted(rollout)
    await rollout.once()
    revoked_approver(rollout)
    await rollout.once()
    upgrade = decode_upgrade(rollout.harness.upgrade())
    assert (upgrade.is_halted, rollout.harness.admission()["state"]) == (True, "Revoked")


async def test_claimed_work_behind_the_fence_of_a_policy_is_halted_and_let_go_like_any_other(
    rollout: PipelineHarness,
) -> None:
    rollout.harness.claim()
    another_policy(rollout)
    halted(rollout)
    await rollout.once()
    assert gate(rollout) == ONLY_WHAT_IS_CLAIMED
    rollout.approval = GitBlock()
    await rollout.once()
    assert gate(rollout) == FREE


@pytest.mark.ci
async def test_a_revocation_behind_the_fence_of_a_policy_is_recorded_and_permanently(rollout: PipelineHarness) -> None:
    rollout.harness.claim()
    another_policy(rollout)
    await rollout.once()
    revoked_approver(rollout)
    await rollout.once()
    assert (rollout.status["approval"]["reason"], gate(rollout).may_claim) == ("ApproverRevoked", False)
    rollout.approval = GitBlock()
    await rollout.passes(2)
    assert not gate(rollout).may_claim


@pytest.mark.ci
@pytest.mark.parametrize("stop", [halted, revoked_approver])
async def test_a_resume_that_comes_with_a_halt_frees_no_device_in_between(
    rollout: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    rollout.ask(revision=1, pause=True)
    await rollout.passes(2)
    rollout.ask(revision=2)
    stop(rollout)
    after_each_write: list[bool] = []
    rollout.harness.faults.after = lambda _number: after_each_write.append(gate(rollout).may_claim)
    await rollout.once()
    assert set(after_each_write) == {False}


@pytest.mark.ci
async def test_a_device_that_fails_during_a_halt_fails_the_rollout(rollout: PipelineHarness) -> None:
    rollout.harness.claim()
    halted(rollout)
    await rollout.once()
    rollout.harness.finish(phase="Failed")
    await rollout.passes(2)
    assert rollout.status["phase"] == "Failed"


async def test_a_halt_fences_nothing_of_a_rollout_that_lost_the_record_of_its_approval(
    rollout: PipelineHarness,
) -> None:
    approval = {"planHash": rollout.harness.get_frozen_rollout().plan_hash}
    rollout.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    rollout.harness.change(ROLLOUTS, "spring", "spec", "approval", to=approval)
    halted(rollout)
    await rollout.once()
    assert gate(rollout) == ClaimGate("Paused")
    rollout.approval = GitBlock(declared=approval, introduced=by("approve"))
    await rollout.passes(2)
    assert gate(rollout) == FREE


async def test_a_recovery_during_a_halt_waits_for_a_revision_and_not_for_people(rollout: PipelineHarness) -> None:
    uid = rollout.harness.upgrade()["metadata"]["uid"]
    recovery = {"leafUID": uid, "claims": [], "outcome": "DeviceRetired", "reason": "the chassis burned"}
    rollout.harness.change(ROLLOUTS, "spring", "spec", "recovery", to=recovery)
    halted(rollout)
    rollout.recovery = rollout.approval
    await rollout.once()
    assert [(item["state"], item["reason"]) for item in rollout.status["recoveries"]] == [("Held", "RevisionRefused")]


@pytest.mark.ci
async def test_an_activation_is_fenced_when_its_revocation_refuses_the_revision(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    harness = environment.RolloutSimulation(strategy="PrepareOnly", decides=True)
    while not any("-activate-" in item.get("leafName", "") for item in harness.status.get("targets", ())):
        await harness.take_turn()
    refused = GitBlock(message="the accepted commit itself is now rejected", halted=True)
    authority = RolloutAuthorization(approval=refused, activation=replace(refused, revoked=True))
    monkeypatch.setattr(harness.persons, "authority", lambda _rollout: authority)
    await harness.finish(until=lambda: not harness.status["activation"]["valid"])
    ready = next(item for item in harness.status["conditions"] if item["type"] == "Ready")
    assert (ready["reason"], harness.ledger.reservations) == ("ApproverRevoked", ())


async def granted(harness: RolloutHarness) -> None:
    """The only device is granted, and its worker claims nothing."""
    await harness.start()
    await harness.fleet("access-1")
    await harness.request()
    await harness.reaches("AwaitingApproval")
    harness.upgrade_workers.works = False
    await harness.approve()

    async def is_granted() -> bool:
        return await gates(harness) == [FREE]

    await harness.until(is_granted, what="the device is granted")


async def gates(harness: RolloutHarness) -> list[ClaimGate]:
    return [
        evaluate_gate(decode_upgrade(obj), BindingProblems()) for obj in (await harness.admin.list_all(UPGRADES)).items
    ]


@pytest.mark.ci
def test_a_rollout_halts_whatever_takes_its_revision_away_and_continues_when_one_is_back() -> None:
    async def scenario(harness: RolloutHarness) -> None:
        async def halts(why: str) -> None:
            assert why in (await harness.reaches("Paused"))["message"]
            assert await gates(harness) == [ClaimGate("Paused")]
            harness.git.is_declared = True
            await harness.request()
            await harness.reaches("Executing")
            assert await gates(harness) == [FREE]

        await granted(harness)
        source = NamespacedName(NAMESPACE, SOURCE)
        harness.revisions.halt(source)
        await halts("is now rejected")
        harness.revisions.withdraw(source, reason="SourceNotFound")
        await halts("SourceNotFound")
        harness.git.is_declared = False
        harness.git.accept()
        await halts("does not declare it")
        await harness.admin.delete(f"/apis/gitops-ctl.dev/v1alpha1/namespaces/{NAMESPACE}/syncs/{SYNC}")
        await halts("does not manage it")

    with_rollout_harness(scenario)


@pytest.mark.parametrize("is_refused", [True, False], ids=["refuses the revision", "takes the document away"])
def test_a_revocation_ends_the_approval_also_when_its_commit(is_refused: bool) -> None:
    async def scenario(harness: RolloutHarness) -> None:
        await granted(harness)
        harness.git.lost.add("/spec/approval")
        harness.git.effects_allowed, harness.git.is_declared = not is_refused, is_refused
        harness.git.accept()
        assert (await harness.reaches("AwaitingApproval"))["approval"]["reason"] == "ApproverRevoked"
        assert await gates(harness) == [ClaimGate("Denied")]

    with_rollout_harness(scenario)


@pytest.mark.parametrize("has_claimed", [False, True], ids=["granted", "installing"])
async def test_a_pause_of_a_target_stops_the_rollout_and_that_of_another_device_does_not(rollout, has_claimed):
    if has_claimed:
        rollout.harness.claim()
    rollout.holds = SyncHolds(pauses=(Pause(by="oncall", names=frozenset({"edge-1"})),))
    await rollout.once()
    assert gate(rollout) == (ONLY_WHAT_IS_CLAIMED if has_claimed else ClaimGate("Paused"))
    assert rollout.status["phase"] == "Paused"
    rollout.holds = SyncHolds(pauses=(Pause(by="oncall", names=frozenset({"core-1"})),))
    await rollout.once()
    assert (gate(rollout), rollout.status["phase"]) == (FREE, "Executing")


async def test_a_pause_of_the_former_name_of_a_target_stops_the_rollout(rollout):
    rollout.harness.change(DEVICES, "edge-1", "metadata", "annotations", ANNOTATION_RENAMED_FROM, to="lobby")
    rollout.holds = SyncHolds(pauses=(Pause(by="oncall", names=frozenset({"lobby"})),))
    await rollout.once()
    assert (gate(rollout), rollout.status["phase"]) == (ClaimGate("Paused"), "Paused")


async def test_a_suspended_sync_admits_no_device():
    rollout = PipelineHarness()
    await rollout.once()
    rollout.harness.acknowledge()
    rollout.holds = SyncHolds(suspended=NamespacedName(NAMESPACE, SYNC))
    await rollout.once()
    assert (gate(rollout).may_claim, rollout.status["phase"]) == (False, "Paused")
