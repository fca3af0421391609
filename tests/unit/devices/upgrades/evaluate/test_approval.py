"""An approval counts when a commit gives it for exactly the frozen plan, and for nothing else."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.devices.upgrades.evaluate.approval import ApprovalState, evaluate_approval
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.trust.provenance import FieldOrigin

NOW = datetime(2026, 11, 2, 12, 0, tzinfo=UTC)
PLAN, OTHER = f"sha256:{'a' * 64}", f"sha256:{'b' * 64}"
COMMIT = "c0ffee" * 6


def introduced(verb="approve", person="change-approver"):
    return FieldOrigin(COMMIT, person, verb, f"gitops-ctl:{person}", NOW, NOW, (person,))


def rollout(live=PLAN, recorded=None):
    """A frozen rollout with that hash in spec.approval, and that status."""
    spec = {"approval": {"planHash": live, "approvedBy": "x"}} if live else {}
    return {"spec": spec, "status": {"frozenPlan": {"hash": PLAN}, "approval": recorded or {}}}


def block(output=PLAN, by=None, **more):
    return GitBlock(declared={"planHash": output} if output else {}, introduced=by or introduced(), **more)


def test_an_approval_of_the_exact_plan_from_git_is_accepted():
    result = evaluate_approval(rollout(), block())
    assert result.state is ApprovalState.APPROVED
    assert result.is_new
    assert result.to_json(now=NOW) == {
        "planHash": PLAN,
        "valid": True,
        "reason": "ExactPlanApproved",
        "validatedAt": "2026-11-02T12:00:00Z",
        "person": "change-approver",
        "commit": COMMIT,
    }


@pytest.mark.parametrize(
    "given",
    [
        pytest.param(GitBlock(), id="nothing in Git"),
        pytest.param(GitBlock(declared={"planHash": PLAN}), id="in Git without an introducer"),
        pytest.param(block(OTHER), id="Git approves another plan than the cluster says"),
        pytest.param(block(by=introduced("plan")), id="a commit of somebody with another verb"),
        pytest.param(block(revoked=True), id="a revoked key"),
    ],
)
def test_an_approval_in_the_cluster_without_a_commit_has_no_effect(given):
    result = evaluate_approval(rollout(), given)
    assert (result.state, result.reason) == (ApprovalState.REQUIRED, "NotFromGit")
    obj = result.to_json(now=NOW)
    assert obj["valid"] is False
    assert "person" not in obj


@pytest.mark.parametrize("by", [None, introduced("plan", "network-author")], ids=["nobody", "the planner"])
def test_a_wrong_hash_by_nobody_entitled_cannot_fail_a_rollout(by):
    result = evaluate_approval(rollout(OTHER), GitBlock(declared={"planHash": OTHER}, introduced=by))
    assert (result.state, result.reason) == (ApprovalState.REQUIRED, "NotFromGit")


def test_an_entitled_approval_of_another_plan_is_a_mismatch():
    result = evaluate_approval(rollout(OTHER), block(OTHER))
    assert (result.state, result.reason) == (ApprovalState.MISMATCH, "ApprovalHashMismatch")
    assert result.message == f"change-approver approved {OTHER}, but the plan is {PLAN}"
    assert result.to_json(now=NOW)["valid"] is False


def test_without_an_approval_one_is_waited_for():
    result = evaluate_approval(rollout(""), GitBlock())
    assert (result.state, result.reason) == (ApprovalState.REQUIRED, "ApprovalRequired")
    assert result.message == f"waiting for approval of {PLAN}"
    assert result.to_json(now=NOW) is None


def test_after_a_start_nothing_is_concluded_before_a_revision_was_checked():
    assert evaluate_approval(rollout(), GitBlock(known=False)).state is ApprovalState.UNKNOWN


RECORDED = {
    "planHash": PLAN,
    "valid": True,
    "reason": "ExactPlanApproved",
    "person": "change-approver",
    "commit": COMMIT,
}


@pytest.mark.parametrize(
    "given", [GitBlock(), GitBlock(known=False), block(OTHER)], ids=["a new root", "after a start", "Git changed"]
)
@pytest.mark.parametrize("live", [PLAN, OTHER, ""], ids=["as it was", "changed in the cluster", "taken away"])
def test_what_was_accepted_stands(given, live):
    result = evaluate_approval(rollout(live, RECORDED), given)
    assert (result.state, result.is_new) == (ApprovalState.APPROVED, False)
    assert (result.person, result.commit) == ("change-approver", COMMIT)


def test_a_revocation_ends_what_was_accepted():
    result = evaluate_approval(rollout(PLAN, RECORDED), block(revoked=True))
    assert (result.state, result.reason, result.is_new) == (ApprovalState.REQUIRED, "ApproverRevoked", True)
    assert result.to_json(now=NOW)["valid"] is False


def test_a_record_of_another_plan_counts_for_nothing():
    result = evaluate_approval(rollout("", {**RECORDED, "planHash": OTHER}), GitBlock())
    assert result.state is ApprovalState.REQUIRED


def test_the_same_judgement_is_no_new_one():
    first = evaluate_approval(rollout(), GitBlock())
    again = evaluate_approval(rollout(PLAN, dict(first.to_json(now=NOW))), GitBlock())
    assert first.is_new
    assert not again.is_new


def test_a_restart_that_git_does_not_accept_voids_the_approval():
    obj = rollout()
    obj["spec"]["approval"]["acceptedRestarts"] = [{"device": "edge-1", "application": "agent"}]
    assert evaluate_approval(obj, block()).state is ApprovalState.REQUIRED
    declared = GitBlock(declared=obj["spec"]["approval"], introduced=introduced())
    assert evaluate_approval(obj, declared).state is ApprovalState.APPROVED
