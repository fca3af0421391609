"""A stopped rollout finishes accepted work and starts nothing else."""

from collections.abc import Callable

import pytest

from gitops_ctl.core.errors import Forbidden, GitopsError
from gitops_ctl.devices.model.claim_gate import BindingProblems, evaluate_gate
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.kube.errors import NamespaceMissing
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, DEVICES, LEAVES, ROLLOUTS, SYSTEM
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness


@pytest.fixture
def campaign() -> PipelineHarness:
    return PipelineHarness()


async def claimed(rollout: PipelineHarness) -> None:
    """One target is at work, with a claim."""
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    rollout.harness.claim()


def another_policy(rollout: PipelineHarness) -> None:
    rollout.harness.change(CONFIG_MAPS, "topology-policy", "metadata", "uid", to="another", namespace=SYSTEM)


def revoked_approver(rollout: PipelineHarness) -> None:
    rollout.approval = GitBlock(message="the key was revoked", revoked=True)


def paused(rollout: PipelineHarness) -> None:
    rollout.ask(revision=1, pause=True)


def halted(rollout: PipelineHarness) -> None:
    rollout.approval = GitBlock(message="the accepted commit itself is now rejected", halted=True)


@pytest.mark.slow
@pytest.mark.parametrize("stop", [another_policy, revoked_approver, paused, halted], ids=lambda stop: stop.__name__)
async def test_claimed_work_of_a_stopped_rollout_is_settled(
    campaign: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    await claimed(campaign)
    stop(campaign)
    await campaign.once()
    await campaign.once()
    assert campaign.harness.admission()["state"] == ("Revoked" if stop is revoked_approver else "Granted")
    campaign.harness.finish()
    await campaign.settle("edge-1", 60)
    assert campaign.phases()["edge-1"] == "Succeeded"
    assert campaign.harness.ledger.reservations == ()
    assert campaign.harness.lock() is None


async def test_a_revoked_approval_revokes_what_is_granted_and_not_claimed(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.acknowledge()
    await campaign.once()
    assert campaign.harness.admission()["state"] == "Granted"
    revoked_approver(campaign)
    await campaign.once()
    assert campaign.status["phase"] == "AwaitingApproval"
    assert campaign.harness.admission()["state"] == "Revoked"
    assert campaign.harness.ledger.reservations == ()
    assert campaign.status["approval"]["valid"] is False


async def test_an_approval_that_nobody_can_judge_yet_fences_nothing(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    output = campaign.harness.campaign().plan_hash
    campaign.harness.change(ROLLOUTS, "spring", "spec", "approval", to={"planHash": output})
    campaign.approval = GitBlock(known=False)
    await campaign.once()
    assert campaign.harness.admission()["state"] == "Pending"
    campaign.approval = GitBlock(declared={"planHash": output}, introduced=by("approve"))
    await campaign.once()
    await campaign.once()
    assert campaign.status["phase"] == "Executing"


async def test_a_soak_during_a_pause_counts_only_while_someone_looks(campaign: PipelineHarness) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1")
    campaign.later(1)
    await campaign.once()
    assert campaign.phases()["edge-1"] == "Soaking"
    paused(campaign)
    await campaign.once()
    campaign.later(10)
    campaign.harness.change(DEVICES, "edge-1", "status", "healthObservation", to=None)
    await campaign.once()
    assert campaign.phases()["edge-1"] == "Blocked"
    assert campaign.harness.ledger.reservations


async def test_a_target_that_cannot_be_fenced_keeps_no_other_one_from_it(campaign: PipelineHarness) -> None:
    await campaign.once()
    names = {name: campaign.harness.target(name).child_name for name in ("edge-2", "edge-3")}
    campaign.ask(git=False, revision=1, cancel=True)

    def refuse(_number: int) -> None:
        if campaign.harness.faults.writes[-1].startswith("create") and not campaign.harness.upgrade("edge-2"):
            raise Forbidden("exceeded quota")

    campaign.harness.faults.before = refuse
    await campaign.once()
    assert campaign.status["phase"] == "Cancelling"
    assert "exceeded quota" in campaign.status["message"]
    assert campaign.phases()["edge-1"] == "Cancelled"
    assert campaign.harness.lock() is None
    campaign.harness.faults.before = lambda _number: None
    await campaign.once()
    assert campaign.status["phase"] == "Cancelled"
    assert all(campaign.harness.upgrade(name) for name in names)


async def test_in_a_namespace_that_goes_a_cancel_needs_no_tombstones(campaign: PipelineHarness) -> None:
    await campaign.once()
    campaign.ask(git=False, revision=1, cancel=True)

    def refuse(_number: int) -> None:
        if campaign.harness.faults.writes[-1].startswith("create"):
            raise NamespaceMissing("the namespace is being terminated")

    campaign.harness.faults.before = refuse
    await campaign.once()
    assert campaign.status["phase"] == "Cancelled"
    assert campaign.harness.ledger.reservations == ()


@pytest.mark.parametrize("fault", ["lost before", "conflict"])
async def test_one_unlucky_write_leaves_nobody_unfenced(campaign: PipelineHarness, fault: str) -> None:
    await campaign.once()
    another_policy(campaign)
    campaign.harness.faults.writes.clear()
    campaign.harness.faults.at = {1: fault}
    for _ in range(3):
        try:
            await campaign.once()
            break
        except GitopsError:
            assert campaign.harness.upgrade("edge-3") is not None
    assert {campaign.harness.admission(name)["state"] for name in ("edge-1", "edge-2", "edge-3")} == {"Revoked"}


async def test_after_a_failure_nothing_is_granted_in_the_same_reconcile() -> None:
    rollout = PipelineHarness(pauseAfterCanary=False, canaries=[{"name": "c9300", "devices": ["edge-1", "edge-2"]}])
    await rollout.once()
    await rollout.once()
    assert {rollout.phases()[name] for name in ("edge-1", "edge-2")} == {"Admitted"}
    await rollout.upgrade("edge-1", "RolledBack")
    rollout.harness.acknowledge("edge-2")
    rollout.harness.faults.writes.clear()
    await rollout.once()
    assert rollout.status["phase"] == "Failed"
    assert rollout.harness.admission("edge-2")["revocationReason"] == "CampaignTargetFailed"
    assert {record.state for record in rollout.harness.ledger.reservations} == {"Granted"}
    assert [record.device_uid for record in rollout.harness.ledger.reservations] == ["edge-1-uid"]


async def test_a_failure_is_fenced_though_something_else_is_wrong_with_the_rollout(campaign: PipelineHarness) -> None:
    await campaign.once()
    await campaign.upgrade("edge-1", "RolledBack")
    obj = campaign.harness.upgrade("edge-1")
    campaign.harness.change(LEAVES, obj["metadata"]["name"], "spec", "targetVersion", to="1")
    await campaign.once()
    assert campaign.status["phase"] == "Failed"
    assert campaign.harness.admission("edge-2")["revocationReason"] == "CampaignTargetFailed"


def unreadable_policy(rollout: PipelineHarness) -> None:
    rollout.harness.change(CONFIG_MAPS, "topology-policy", "data", "policy.json", to="{", namespace=SYSTEM)


def no_policy(rollout: PipelineHarness) -> None:
    rollout.harness.api.store.remove(CONFIG_MAPS, (SYSTEM, "topology-policy"))


POLICIES = [another_policy, unreadable_policy, no_policy]


@pytest.mark.parametrize("stop", POLICIES, ids=lambda stop: stop.__name__)
async def test_without_its_policy_a_rollout_revokes_what_is_not_claimed(
    campaign: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    await campaign.once()
    campaign.harness.acknowledge()
    await campaign.once()
    assert campaign.harness.admission()["state"] == "Granted"
    stop(campaign)
    await campaign.once()
    assert campaign.harness.admission()["revocationReason"] == "AdministratorPolicyChanged"
    assert campaign.harness.ledger.reservations == ()
    assert campaign.condition("PolicyChanged") == ("True", "ReplanRequired")


@pytest.mark.parametrize("stop", POLICIES, ids=lambda stop: stop.__name__)
async def test_a_fence_stays_up_when_the_policy_is_put_back(
    campaign: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    before = campaign.harness.get_object(CONFIG_MAPS, "topology-policy", SYSTEM)
    await campaign.once()
    stop(campaign)
    await campaign.once()
    fenced = campaign.status
    campaign.harness.put(CONFIG_MAPS, before)
    for _ in range(2):
        await campaign.once()
        assert campaign.status == fenced
    assert campaign.status["phase"] == "Paused"
    assert campaign.harness.ledger.reservations == ()
    campaign.ask(revision=1, cancel=True)
    await campaign.once()
    await campaign.once()
    assert campaign.status["phase"] == "Cancelled"


async def test_a_fence_stays_up_when_the_source_is_put_back(campaign: PipelineHarness) -> None:
    await campaign.once()
    image = campaign.harness.get_object(ROLLOUTS, "spring")["spec"]["plan"]["image"]
    elsewhere = [{**item, "url": "https://other.example.net/image.bin"} for item in image["sources"]]
    campaign.harness.change(ROLLOUTS, "spring", "spec", "plan", "image", "sources", to=elsewhere)
    await campaign.once()
    assert campaign.condition("SourceChanged") == ("True", "ReplanRequired")
    assert campaign.harness.admission()["revocationReason"] == "SourceIdentityChanged"
    fenced = campaign.status
    campaign.harness.change(ROLLOUTS, "spring", "spec", "plan", "image", "sources", to=image["sources"])
    await campaign.once()
    assert campaign.status == fenced
    assert campaign.condition("Ready") == ("False", "SourceIdentityChanged")


async def test_what_a_fence_says_does_not_grow_while_a_target_cannot_be_fenced(campaign: PipelineHarness) -> None:
    await campaign.once()

    def refuse(_number: int) -> None:
        if campaign.harness.faults.writes[-1].startswith("create"):
            raise Forbidden("exceeded quota")

    campaign.harness.faults.before = refuse
    another_policy(campaign)
    output = set()
    for _ in range(4):
        await campaign.once()
        output.add(campaign.status["message"])
    assert len(output) == 1
    assert "exceeded quota" in output.pop()
    campaign.harness.faults.before = lambda _number: None
    await campaign.once()
    assert "exceeded quota" not in campaign.status["message"]


async def test_an_upgrade_that_nobody_planned_lets_nothing_begin_beside_it(campaign: PipelineHarness) -> None:
    await campaign.once()
    obj = campaign.harness.upgrade("edge-1")
    metadata = {**obj["metadata"], "name": "spring-extra", "uid": "extra"}
    campaign.harness.put(LEAVES, {**obj, "metadata": metadata})
    campaign.harness.acknowledge()
    await campaign.once()
    assert campaign.status["phase"] == "Paused"
    assert campaign.condition("Ready") == ("False", "ChildIdentityConflict")
    assert "spring-extra" in campaign.status["message"]
    assert campaign.harness.admission()["state"] == "Pending"
    campaign.harness.api.store.remove(LEAVES, (metadata["namespace"], "spring-extra"))
    await campaign.once()
    assert campaign.status["phase"] == "Executing"


async def test_a_badly_formed_device_is_named_on_every_target_that_waits_for_it(campaign: PipelineHarness) -> None:
    campaign.harness.add_device("edge-9")
    campaign.harness.change(DEVICES, "edge-9", "status", "nodeIdentity", to=None)
    await campaign.once()
    assert campaign.phases()["edge-1"] == "WaitingForAdmission"
    for target in campaign.status["targets"]:
        assert target["reason"] == "FleetInvalid"
        assert "edge-9" in target["message"]


async def test_under_a_revoked_approval_an_installed_image_is_not_activated(campaign: PipelineHarness) -> None:
    campaign.harness.change(
        ROLLOUTS, "spring", "spec", "approval", to={"planHash": campaign.harness.campaign().plan_hash}
    )
    await claimed(campaign)
    revoked_approver(campaign)
    await campaign.passes(2)
    gate = evaluate_gate(decode_upgrade(campaign.harness.upgrade()), BindingProblems())
    assert (gate.may_claim, gate.may_progress, campaign.reserved) == (False, True, ["edge-1"])
    assert campaign.condition("Ready") == ("False", "ApproverRevoked")


async def test_an_emergency_stop_follows_a_resume_that_only_the_upgrades_heard_of(campaign: PipelineHarness) -> None:
    await claimed(campaign)
    paused(campaign)
    await campaign.once()
    recorded = campaign.status
    campaign.ask(revision=2)
    await campaign.once()
    campaign.harness.change(ROLLOUTS, "spring", "status", to=recorded)  # the stop wins the race for the object
    campaign.ask(git=False, revision=3, pause=True)
    await campaign.once()
    assert not evaluate_gate(decode_upgrade(campaign.harness.upgrade()), BindingProblems()).may_claim


async def test_a_resume_without_a_commit_is_named(campaign: PipelineHarness) -> None:
    paused(campaign)
    await campaign.once()
    campaign.ask(git=False, revision=2)
    await campaign.once()
    assert campaign.condition("Ready") == ("False", "NotFromGit")
    assert "control revision 2 has no effect" in campaign.status["message"]


@pytest.mark.slow
@pytest.mark.parametrize("stop", [another_policy, revoked_approver, paused, halted], ids=lambda stop: stop.__name__)
async def test_nothing_that_comes_later_hides_a_failure(
    campaign: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    await claimed(campaign)
    campaign.harness.finish("edge-1", "RolledBack")
    await campaign.once()
    stop(campaign)
    await campaign.once()
    assert campaign.status["phase"] == "Failed"
