"""Resume, cancel and breakLock by signed commits, and revisions that are rejected later."""

from dataclasses import replace

import pytest

from gitops_ctl.clusters.operations.model import ConsentCommit, Mode, OperationControls
from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness


def waiting(target: str = "replaced") -> PlanHarness:
    harness = make_harness(target)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    return harness


def paused_at(harness: PlanHarness, name: str) -> PlanHarness:
    """Return an operation that is paused because a machine rejects the request."""
    harness.live.machines[name].refuses = "ApplyRefused: two documents are wrong"
    harness.live.change_cni("true" if harness.target == "replaced" else "false")
    harness.run()
    assert harness.phase == "Paused"
    return harness


def test_cancel_is_honoured_while_the_mode_was_not_set() -> None:
    harness = waiting()
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Cancelled"
    assert harness.mode is None
    assert harness.lock is None
    assert harness.live.effects == []
    assert harness.status["operation"]["cancel"] is True


def test_cancel_ends_an_operation_that_is_paused_in_preflight() -> None:
    harness = make_harness("enabled")
    harness.live.machines["cp-1"].staged = True
    harness.run()
    assert harness.phase == "Paused"
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Cancelled"


def test_cancel_is_refused_once_the_mode_is_set_and_says_how_to_go_back() -> None:
    harness = waiting("enabled")
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    message = harness.condition("AwaitingCNIChange")["message"]
    assert "machines have already been migrated; migrate back to replaced instead" in message
    harness.steer()
    harness.run()
    assert "migrate back" not in harness.condition("AwaitingCNIChange")["message"]


def test_break_lock_is_honoured_only_while_paused() -> None:
    harness = waiting()
    harness.steer(break_lock=True)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    assert "unless the operation is Paused" in harness.condition("AwaitingCNIChange")["message"]
    assert harness.lock is not None


def test_break_lock_ends_a_paused_operation_undoes_nothing_and_lists_what_was_migrated() -> None:
    harness = paused_at(make_harness("replaced"), "cp-3")
    effects = list(harness.live.effects)
    harness.steer(break_lock=True)
    harness.run()
    assert harness.phase == "Cancelled"
    result = harness.condition("Succeeded")
    assert result["reason"] == "LockBroken"
    assert "cp-1, cp-2" in result["message"]
    assert "cp-3" not in result["message"]
    assert harness.lock is None
    assert harness.mode == "replaced"
    assert harness.live.effects == effects


@pytest.mark.ci
def test_after_a_broken_lock_a_fresh_consent_to_the_same_target_finds_what_still_differs() -> None:
    harness = paused_at(make_harness("replaced"), "cp-3")
    harness.steer(break_lock=True)
    harness.run()
    harness.steer()
    harness.run()
    assert len(harness.operations) == 1
    harness.live.machines["cp-3"].refuses = ""
    harness.authority = replace(harness.authority, introduced=ConsentCommit("b" * 40, "network-author"))
    harness.run()
    assert len(harness.operations) == 2
    assert harness.phase == "Succeeded"
    assert all(machine.proxy == "disabled" for machine in harness.live.machines.values())


def test_a_resume_repeats_the_failed_step_only() -> None:
    harness = paused_at(make_harness("replaced"), "cp-2")
    assert harness.rows == {
        "cp-1": "Done",
        "cp-2": "Failed",
        "cp-3": "Pending",
        "node-1": "Pending",
        "node-2": "Pending",
    }
    step = harness.step
    harness.live.machines["cp-2"].refuses = ""
    harness.steer(resume=1)
    harness.rest()
    assert harness.step == step
    harness.run()
    assert harness.phase == "Succeeded"
    assert len([effect for effect in harness.live.effects if "/cp-1#" in effect]) == 1


@pytest.mark.ci
def test_an_old_value_of_resume_does_not_enqueue_a_later_pause() -> None:
    harness = make_harness("replaced")
    harness.steer(resume=4)
    harness = paused_at(harness, "cp-1")
    harness.run()
    assert harness.phase == "Paused"
    assert "spec.cni.operation.resume: 5" in harness.paused[1]
    harness.live.machines["cp-1"].refuses = ""
    harness.steer(resume=5)
    harness.run()
    assert harness.phase == "Succeeded"


def test_a_resume_that_was_raised_while_nothing_was_paused_counts_for_nothing_later() -> None:
    harness = waiting()
    harness.steer(resume=1)
    harness.run()
    harness = paused_at(harness, "cp-1")
    assert harness.phase == "Paused"


def test_a_field_that_names_the_other_mode_cancels_an_operation_that_touched_nothing() -> None:
    harness = waiting()
    harness.cluster["spec"]["cni"]["kubeProxy"] = "enabled"
    harness.run()
    assert harness.phase == "Cancelled"
    assert harness.condition("Succeeded")["reason"] == "TargetChanged"
    assert harness.lock is None


def test_a_field_that_names_the_other_mode_later_changes_nothing_of_the_operation() -> None:
    harness = waiting("enabled")
    harness.cluster["spec"]["cni"]["kubeProxy"] = "replaced"
    harness.live.change_cni("false")
    harness.run()
    assert harness.operations[next(iter(harness.operations))]["status"]["phase"] == "Succeeded"


def reverted(harness: PlanHarness, **steering: bool) -> None:
    """Revert the mode and consent in a signed commit. Without a consent to go back, the object is held."""
    other = Mode(harness.target).other
    harness.authority = replace(
        harness.authority,
        revision="d" * 40,
        mode=other,
        consent="",
        introduced=None,
        held=f"ConsentMissing: spec.cni.kubeProxy changes from {harness.target} to {other}, and nobody consents",
        controls=OperationControls(**steering),
    )


def test_a_revert_of_field_and_consent_ends_an_operation_that_touched_nothing_although_the_object_is_held() -> None:
    harness = waiting()
    reverted(harness)
    harness.live.change_cni("true")
    harness.run()
    assert harness.phase == "Cancelled"
    result = harness.condition("Succeeded")
    assert result["reason"] == "TargetChanged"
    assert result["message"] == "spec.cni.kubeProxy is now enabled in the accepted revision; nothing was changed"
    assert (harness.mode, harness.lock, harness.live.effects) == (None, None, [])
    assert harness.cluster["spec"]["cni"]["kubeProxy"] == "replaced"
    assert len(harness.operations) == 1
    harness.run()
    assert (len(harness.operations), harness.lock, harness.live.effects) == (1, None, [])
    assert harness.last.problem is not None
    assert harness.last.problem.reason == "NotFromGit"


@pytest.mark.parametrize("target", ["replaced", "enabled"])
def test_a_revert_ends_an_operation_that_is_paused_in_preflight(target: str) -> None:
    harness = make_harness(target)
    harness.live.machines["cp-1"].staged = True
    harness.run()
    assert harness.phase == "Paused"
    reverted(harness)
    harness.run()
    assert harness.phase == "Cancelled"
    assert harness.condition("Succeeded")["reason"] == "TargetChanged"


def test_a_revert_with_cancel_in_the_same_commit_ends_the_operation() -> None:
    harness = waiting()
    reverted(harness, cancel=True)
    harness.run()
    assert harness.phase == "Cancelled"
    assert harness.condition("Succeeded")["reason"] == "Cancelled"
    assert harness.status["operation"]["cancel"] is True


def test_a_revert_ends_an_operation_before_it_has_the_lock() -> None:
    harness = make_harness("replaced")
    harness.steer(cancel=True)
    harness.run()
    assert harness.phase == "Pending"
    reverted(harness, cancel=True)
    harness.run()
    assert harness.phase == "Cancelled"
    assert (harness.lock, harness.live.effects) == (None, [])


def test_after_a_revert_field_and_consent_that_are_introduced_again_start_another_operation() -> None:
    harness = waiting()
    known = harness.authority
    reverted(harness)
    harness.run()
    harness.authority = replace(known, revision="e" * 40, introduced=ConsentCommit("e" * 40, "network-author"))
    harness.live.change_cni("true")
    harness.run()
    assert len(harness.operations) == 2
    assert harness.phase == "Succeeded"


def test_a_revert_after_the_mode_was_set_changes_nothing_of_the_operation() -> None:
    harness = make_harness("replaced").start_machines()
    reverted(harness)
    harness.run()
    assert harness.phase == "Succeeded"
    assert all(machine.proxy == "disabled" for machine in harness.live.machines.values())


def test_X01_a_revision_that_is_refused_later_stops_new_requests_and_undoes_nothing() -> None:
    harness = make_harness("replaced").start_machines()
    known = harness.authority
    harness.authority = replace(
        known,
        revision="",
        unavailable_reason="the accepted commit itself is now rejected",
        controls=OperationControls(),
    )
    harness.run()
    assert harness.actions == ["observe"]
    assert harness.live.effects == []
    assert "the accepted commit itself is now rejected" in harness.condition("Succeeded")["message"]
    assert (harness.mode, harness.phase) == ("replaced", "SwitchingMachines")
    harness.authority = known
    harness.run()
    assert harness.phase == "Succeeded"


def test_what_was_claimed_is_read_back_although_the_revision_is_refused_and_continues_later() -> None:
    harness = make_harness("replaced").start_machines()
    harness.work(claims_only=True)
    known = harness.authority
    harness.authority = replace(known, revision="", unavailable_reason="the accepted commit itself is now rejected")
    harness.rest()
    assert "apply-mode" in harness.actions
    harness.run()
    assert len(harness.live.effects) == 1
    harness.authority = known
    harness.run()
    assert harness.phase == "Succeeded"
    assert len([effect for effect in harness.live.effects if "/cp-1#" in effect]) == 1


def test_a_process_that_has_not_observed_the_sources_yet_writes_nothing() -> None:
    harness = waiting()
    harness.authority = replace(harness.authority, revision="", unavailable_reason="")
    assert not harness.round()
