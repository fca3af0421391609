"""A rollout's status: target order, counts and conditions, with no write when nothing changed."""

from dataclasses import replace
from datetime import timedelta

import pytest

from gitops_ctl.api.cisco.rollout import parse_rollout
from gitops_ctl.devices.upgrades.evaluate.status import (
    RolloutPhase,
    RolloutProgress,
    TargetPhase,
    TargetProgress,
    build_status,
    count_targets,
    initial_progress,
    parse_target_progress,
)
from gitops_ctl.devices.upgrades.plan.freeze import freeze
from tests.support.devices.upgrades.planning import NOW, ago, fleet, given, rollout

LATER = NOW + timedelta(minutes=5)


def standing_in(phase, name="edge-1", **more):
    return TargetProgress(name, f"{name}-uid", phase, **more)


def written(standing, obj=None, now=NOW):
    """The rollout with that status."""
    obj = obj or rollout()
    return {**obj, "status": {**obj.get("status", {}), **build_status(obj, standing, now=now)}}


def condition(obj, kind):
    result = [item for item in obj["status"]["conditions"] if item["type"] == kind]
    return (result[0]["status"], result[0]["reason"]) if result else None


def test_counts_add_up_and_leave_zeros_out():
    everything = [standing_in(phase, f"edge-{place}") for place, phase in enumerate(TargetPhase)]
    assert count_targets(everything) == {
        "total": 10,
        "planned": 2,
        "admitted": 1,
        "inProgress": 3,
        "succeeded": 1,
        "failed": 1,
        "blocked": 1,
        "cancelled": 1,
    }
    assert count_targets([standing_in(TargetPhase.PLANNED)]) == {"total": 1, "planned": 1}
    assert count_targets([]) == {}


@pytest.mark.parametrize("phase", list(RolloutPhase))
def test_the_conditions_of_each_phase(phase):
    obj = written(RolloutProgress(phase, approved=True))
    progressing = phase in {RolloutPhase.EXECUTING, RolloutPhase.SOAKING, RolloutPhase.CANCELLING}
    assert condition(obj, "Progressing") == ("True" if progressing else "False", phase.value)
    assert condition(obj, "Ready") == ("True" if phase is RolloutPhase.SUCCEEDED else "False", phase.value)
    assert condition(obj, "Planned") == ("True", "PlanFrozen")
    assert condition(obj, "Approved") == ("True", "ExactPlanApproved")


@pytest.mark.parametrize(
    ("standing", "kind", "found"),
    [
        (RolloutProgress(RolloutPhase.AWAITING_APPROVAL, approved=False), "Approved", ("False", "ApprovalRequired")),
        (RolloutProgress(RolloutPhase.FAILED, ready_reason="PlanningFailed"), "Ready", ("False", "PlanningFailed")),
        (RolloutProgress(RolloutPhase.FAILED, ready_reason="PlanningFailed"), "Planned", None),
        (RolloutProgress(RolloutPhase.PAUSED, fenced="PolicyChanged"), "PolicyChanged", ("True", "ReplanRequired")),
        (RolloutProgress(RolloutPhase.PAUSED, transition=True), "PolicyTransition", ("True", "FencingPreviousEpoch")),
        (RolloutProgress(RolloutPhase.EXECUTING, transition=False), "PolicyTransition", ("False", "EpochPublished")),
        (
            RolloutProgress(RolloutPhase.PAUSED, canary_resume=("True", "CanariesPassed")),
            "CanaryResumeRequired",
            ("True", "CanariesPassed"),
        ),
        (RolloutProgress(RolloutPhase.EXECUTING), "CanaryResumeRequired", None),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_the_other_conditions(standing, kind, found):
    assert condition(written(standing), kind) == found


def test_the_same_standing_is_the_same_document():
    standing = RolloutProgress(
        RolloutPhase.EXECUTING, [standing_in(TargetPhase.RUNNING, reason="Staging")], "going", approved=True
    )
    first = written(standing)
    assert written(standing, first, LATER) == first


def test_a_phase_has_the_time_when_it_began_and_a_reason_changes_no_time():
    first = written(RolloutProgress(RolloutPhase.EXECUTING, [standing_in(TargetPhase.RUNNING, reason="Staging")]))
    again = written(
        RolloutProgress(RolloutPhase.EXECUTING, [standing_in(TargetPhase.RUNNING, reason="Transferring")]), first, LATER
    )
    assert again["status"]["targets"][0]["lastTransitionTime"] == ago(0)
    soaking = written(RolloutProgress(RolloutPhase.SOAKING, [standing_in(TargetPhase.SOAKING)]), again, LATER)
    assert soaking["status"]["targets"][0]["lastTransitionTime"] == ago(-300)
    broken = written(RolloutProgress(RolloutPhase.EXECUTING, [standing_in(TargetPhase.RUNNING)]), soaking, LATER)
    resumed = written(
        RolloutProgress(RolloutPhase.SOAKING, [standing_in(TargetPhase.SOAKING)]), broken, LATER + timedelta(minutes=1)
    )
    assert resumed["status"]["targets"][0]["lastTransitionTime"] == ago(-360)


def test_the_generation_of_the_canary_pause_does_not_follow_the_object():
    paused = RolloutProgress(RolloutPhase.PAUSED, canary_resume=("True", "CanariesPassed"))
    first = written(paused)
    grown = {**first, "metadata": {**first["metadata"], "generation": 4}}
    again = written(paused, grown, LATER)
    generations = {item["type"]: item["observedGeneration"] for item in again["status"]["conditions"]}
    assert (generations["CanaryResumeRequired"], generations["Ready"]) == (1, 4)
    resumed = written(
        RolloutProgress(RolloutPhase.EXECUTING, canary_resume=("False", "ResumeAuthorized")), again, LATER
    )
    generations = {item["type"]: item["observedGeneration"] for item in resumed["status"]["conditions"]}
    assert generations["CanaryResumeRequired"] == 4


def test_targets_are_read_back_as_they_were_written():
    targets = [standing_in(TargetPhase.BLOCKED, reason="AdmissionBlocked", message="x" * 600, leaf_name="leaf")]
    result = parse_target_progress(written(RolloutProgress(RolloutPhase.EXECUTING, targets)))
    (target,) = targets
    assert result["edge-1-uid"] == replace(target, message="x" * 511 + "…", since=ago(0))
    assert parse_target_progress({"status": {"targets": [{"deviceUID": "a", "phase": "Dancing"}]}}) == {}


def test_what_is_published_obeys_the_schema():
    frozen = freeze(given(fleet(2)))
    obj = rollout()
    standing = RolloutProgress(
        RolloutPhase.AWAITING_APPROVAL,
        [initial_progress(target) for target in frozen.targets],
        f"waiting for approval of {frozen.hash}",
        approved=False,
    )
    obj = written(
        standing, {**obj, "status": {"frozenPlan": frozen.to_json(created_at=NOW), "intentHash": frozen.intent_hash}}
    )
    snapshot = obj["status"]["frozenPlan"]["policy"]
    obj["status"]["effectivePolicy"] = {"epoch": 1, "policy": snapshot, "updatedAt": ago(0)}
    parse_rollout(obj)
    assert obj["status"]["message"] == f"waiting for approval of {frozen.hash}"
    assert [item["phase"] for item in obj["status"]["targets"]] == ["Planned", "Planned"]
