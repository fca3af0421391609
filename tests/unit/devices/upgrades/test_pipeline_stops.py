"""A stopped rollout finishes accepted work and starts nothing else."""

from collections.abc import Callable

import pytest

from gitops_ctl.core.errors import Forbidden, GitopsError
from gitops_ctl.devices.model.claim_gate import BindingProblems, evaluate_gate
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.kube.errors import NamespaceMissing
from tests.support.devices.upgrades.admission_harness import CONFIG_MAPS, DEVICES, ROLLOUTS, SYSTEM, UPGRADES
from tests.support.devices.upgrades.authorization import by
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness


@pytest.fixture
def rollout() -> PipelineHarness:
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
    rollout: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    await claimed(rollout)
    stop(rollout)
    await rollout.once()
    await rollout.once()
    assert rollout.harness.admission()["state"] == ("Revoked" if stop is revoked_approver else "Granted")
    rollout.harness.finish()
    await rollout.settle("edge-1", 60)
    assert rollout.phases()["edge-1"] == "Succeeded"
    assert rollout.harness.ledger.reservations == ()
    assert rollout.harness.lock() is None


async def test_a_revoked_approval_revokes_what_is_granted_and_not_claimed(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    assert rollout.harness.admission()["state"] == "Granted"
    revoked_approver(rollout)
    await rollout.once()
    assert rollout.status["phase"] == "AwaitingApproval"
    assert rollout.harness.admission()["state"] == "Revoked"
    assert rollout.harness.ledger.reservations == ()
    assert rollout.status["approval"]["valid"] is False


async def test_an_approval_that_nobody_can_evaluate_yet_fences_nothing(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.harness.change(ROLLOUTS, "spring", "status", "approval", to=None)
    output = rollout.harness.get_frozen_rollout().plan_hash
    rollout.harness.change(ROLLOUTS, "spring", "spec", "approval", to={"planHash": output})
    rollout.approval = GitBlock(known=False)
    await rollout.once()
    assert rollout.harness.admission()["state"] == "Pending"
    rollout.approval = GitBlock(declared={"planHash": output}, introduced=by("approve"))
    await rollout.once()
    await rollout.once()
    assert rollout.status["phase"] == "Executing"


async def test_a_paused_soak_is_blocked_without_health_data(rollout: PipelineHarness) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1")
    rollout.later(1)
    await rollout.once()
    assert rollout.phases()["edge-1"] == "Soaking"
    paused(rollout)
    await rollout.once()
    rollout.later(10)
    rollout.harness.change(DEVICES, "edge-1", "status", "healthObservation", to=None)
    await rollout.once()
    assert rollout.phases()["edge-1"] == "Blocked"
    assert rollout.harness.ledger.reservations


async def test_a_target_that_cannot_be_fenced_keeps_no_other_one_from_it(rollout: PipelineHarness) -> None:
    await rollout.once()
    names = {name: rollout.harness.target(name).child_name for name in ("edge-2", "edge-3")}
    rollout.ask(git=False, revision=1, cancel=True)

    def refuse(_number: int) -> None:
        if rollout.harness.faults.writes[-1].startswith("create") and not rollout.harness.upgrade("edge-2"):
            raise Forbidden("exceeded quota")

    rollout.harness.faults.before = refuse
    await rollout.once()
    assert rollout.status["phase"] == "Cancelling"
    assert "exceeded quota" in rollout.status["message"]
    assert rollout.phases()["edge-1"] == "Cancelled"
    assert rollout.harness.lock() is None
    rollout.harness.faults.before = lambda _number: None
    await rollout.once()
    assert rollout.status["phase"] == "Cancelled"
    assert all(rollout.harness.upgrade(name) for name in names)


async def test_in_a_namespace_that_goes_a_cancel_needs_no_tombstones(rollout: PipelineHarness) -> None:
    await rollout.once()
    rollout.ask(git=False, revision=1, cancel=True)

    def refuse(_number: int) -> None:
        if rollout.harness.faults.writes[-1].startswith("create"):
            raise NamespaceMissing("the namespace is being terminated")

    rollout.harness.faults.before = refuse
    await rollout.once()
    assert rollout.status["phase"] == "Cancelled"
    assert rollout.harness.ledger.reservations == ()


@pytest.mark.ci
@pytest.mark.parametrize("fault", ["lost before", "conflict"])
async def test_one_unlucky_write_leaves_nobody_unfenced(rollout: PipelineHarness, fault: str) -> None:
    await rollout.once()
    another_policy(rollout)
    rollout.harness.faults.writes.clear()
    rollout.harness.faults.at = {1: fault}
    for _ in range(3):
        try:
            await rollout.once()
            break
        except GitopsError:
            assert rollout.harness.upgrade("edge-3") is not None
    assert {rollout.harness.admission(name)["state"] for name in ("edge-1", "edge-2", "edge-3")} == {"Revoked"}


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


async def test_a_failure_is_fenced_though_something_else_is_wrong_with_the_rollout(rollout: PipelineHarness) -> None:
    await rollout.once()
    await rollout.upgrade("edge-1", "RolledBack")
    obj = rollout.harness.upgrade("edge-1")
    rollout.harness.change(UPGRADES, obj["metadata"]["name"], "spec", "targetVersion", to="1")
    await rollout.once()
    assert rollout.status["phase"] == "Failed"
    assert rollout.harness.admission("edge-2")["revocationReason"] == "CampaignTargetFailed"


def unreadable_policy(rollout: PipelineHarness) -> None:
    rollout.harness.change(CONFIG_MAPS, "topology-policy", "data", "policy.json", to="{", namespace=SYSTEM)


def no_policy(rollout: PipelineHarness) -> None:
    rollout.harness.api.store.remove(CONFIG_MAPS, (SYSTEM, "topology-policy"))


POLICIES = [another_policy, unreadable_policy, no_policy]


@pytest.mark.ci
@pytest.mark.parametrize("stop", POLICIES, ids=lambda stop: stop.__name__)
async def test_without_its_policy_a_rollout_revokes_what_is_not_claimed(
    rollout: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    await rollout.once()
    rollout.harness.acknowledge()
    await rollout.once()
    assert rollout.harness.admission()["state"] == "Granted"
    stop(rollout)
    await rollout.once()
    assert rollout.harness.admission()["revocationReason"] == "AdministratorPolicyChanged"
    assert rollout.harness.ledger.reservations == ()
    assert rollout.condition("PolicyChanged") == ("True", "ReplanRequired")


@pytest.mark.ci
@pytest.mark.parametrize("stop", POLICIES, ids=lambda stop: stop.__name__)
async def test_a_fence_stays_up_when_the_policy_is_put_back(
    rollout: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    before = rollout.harness.get_object(CONFIG_MAPS, "topology-policy", SYSTEM)
    await rollout.once()
    stop(rollout)
    await rollout.once()
    fenced = rollout.status
    rollout.harness.put(CONFIG_MAPS, before)
    for _ in range(2):
        await rollout.once()
        assert rollout.status == fenced
    assert rollout.status["phase"] == "Paused"
    assert rollout.harness.ledger.reservations == ()
    rollout.ask(revision=1, cancel=True)
    await rollout.once()
    await rollout.once()
    assert rollout.status["phase"] == "Cancelled"


async def test_a_fence_stays_up_when_the_source_is_put_back(rollout: PipelineHarness) -> None:
    await rollout.once()
    image = rollout.harness.get_object(ROLLOUTS, "spring")["spec"]["plan"]["image"]
    elsewhere = [{**item, "url": "https://other.example.net/image.bin"} for item in image["sources"]]
    rollout.harness.change(ROLLOUTS, "spring", "spec", "plan", "image", "sources", to=elsewhere)
    await rollout.once()
    assert rollout.condition("SourceChanged") == ("True", "ReplanRequired")
    assert rollout.harness.admission()["revocationReason"] == "SourceIdentityChanged"
    fenced = rollout.status
    rollout.harness.change(ROLLOUTS, "spring", "spec", "plan", "image", "sources", to=image["sources"])
    await rollout.once()
    assert rollout.status == fenced
    assert rollout.condition("Ready") == ("False", "SourceIdentityChanged")


@pytest.mark.ci
async def test_what_a_fence_says_does_not_grow_while_a_target_cannot_be_fenced(rollout: PipelineHarness) -> None:
    await rollout.once()

    def refuse(_number: int) -> None:
        if rollout.harness.faults.writes[-1].startswith("create"):
            raise Forbidden("exceeded quota")

    rollout.harness.faults.before = refuse
    another_policy(rollout)
    output = set()
    for _ in range(4):
        await rollout.once()
        output.add(rollout.status["message"])
    assert len(output) == 1
    assert "exceeded quota" in output.pop()
    rollout.harness.faults.before = lambda _number: None
    await rollout.once()
    assert "exceeded quota" not in rollout.status["message"]


async def test_an_upgrade_that_nobody_planned_lets_nothing_begin_beside_it(rollout: PipelineHarness) -> None:
    await rollout.once()
    obj = rollout.harness.upgrade("edge-1")
    metadata = {**obj["metadata"], "name": "spring-extra", "uid": "extra"}
    rollout.harness.put(UPGRADES, {**obj, "metadata": metadata})
    rollout.harness.acknowledge()
    await rollout.once()
    assert rollout.status["phase"] == "Paused"
    assert rollout.condition("Ready") == ("False", "ChildIdentityConflict")
    assert "spring-extra" in rollout.status["message"]
    assert rollout.harness.admission()["state"] == "Pending"
    rollout.harness.api.store.remove(UPGRADES, (metadata["namespace"], "spring-extra"))
    await rollout.once()
    assert rollout.status["phase"] == "Executing"


async def test_a_badly_formed_device_is_named_on_every_target_that_waits_for_it(rollout: PipelineHarness) -> None:
    rollout.harness.add_device("edge-9")
    rollout.harness.change(DEVICES, "edge-9", "status", "nodeIdentity", to=None)
    await rollout.once()
    assert rollout.phases()["edge-1"] == "WaitingForAdmission"
    for target in rollout.status["targets"]:
        assert target["reason"] == "FleetInvalid"
        assert "edge-9" in target["message"]


async def test_under_a_revoked_approval_an_installed_image_is_not_activated(rollout: PipelineHarness) -> None:
    rollout.harness.change(
        ROLLOUTS, "spring", "spec", "approval", to={"planHash": rollout.harness.get_frozen_rollout().plan_hash}
    )
    await claimed(rollout)
    revoked_approver(rollout)
    await rollout.passes(2)
    gate = evaluate_gate(decode_upgrade(rollout.harness.upgrade()), BindingProblems())
    assert (gate.may_claim, gate.may_progress, rollout.reserved) == (False, True, ["edge-1"])
    assert rollout.condition("Ready") == ("False", "ApproverRevoked")


async def test_an_emergency_stop_follows_a_resume_that_only_the_upgrades_heard_of(rollout: PipelineHarness) -> None:
    await claimed(rollout)
    paused(rollout)
    await rollout.once()
    recorded = rollout.status
    rollout.ask(revision=2)
    await rollout.once()
    rollout.harness.change(ROLLOUTS, "spring", "status", to=recorded)  # the stop wins the race for the object
    rollout.ask(git=False, revision=3, pause=True)
    await rollout.once()
    assert not evaluate_gate(decode_upgrade(rollout.harness.upgrade()), BindingProblems()).may_claim


async def test_a_resume_without_a_commit_is_named(rollout: PipelineHarness) -> None:
    paused(rollout)
    await rollout.once()
    rollout.ask(git=False, revision=2)
    await rollout.once()
    assert rollout.condition("Ready") == ("False", "NotFromGit")
    assert "control revision 2 has no effect" in rollout.status["message"]


@pytest.mark.slow
@pytest.mark.parametrize("stop", [another_policy, revoked_approver, paused, halted], ids=lambda stop: stop.__name__)
async def test_nothing_that_comes_later_hides_a_failure(
    rollout: PipelineHarness, stop: Callable[[PipelineHarness], None]
) -> None:
    await claimed(rollout)
    rollout.harness.finish("edge-1", "RolledBack")
    await rollout.once()
    stop(rollout)
    await rollout.once()
    assert rollout.status["phase"] == "Failed"
