"""Pause, resume and cancel: a stricter control is always honored, a looser one needs a commit."""

from datetime import UTC, datetime

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.authorization import GitBlock
from gitops_ctl.devices.upgrades.evaluate.control import (
    control_status,
    deletion_control,
    evaluate_canary_pause,
    evaluate_control,
    get_effective_control,
    has_acknowledged,
    is_resume,
    is_stricter,
)
from gitops_ctl.devices.upgrades.plan.frozen import RolloutControl
from gitops_ctl.trust.provenance import FieldOrigin
from tests.support.runner.hypothesis_profiles import examples

NOW = datetime(2026, 11, 2, 12, 0, tzinfo=UTC)
BY = FieldOrigin("c0ffee", "network-operator", "control", "gitops-ctl:network-operator", NOW, NOW)


def tree_of(control):
    return {"revision": control.revision, "pause": control.pause, "cancel": control.cancel}


def rollout(live, before=RolloutControl(), **status):
    """A rollout with that live control, and the one before recorded."""
    flags = {"paused": before.pause, "cancelled": before.cancel}
    recorded = {"requestedRevision": before.revision, **{name: True for name, value in flags.items() if value}}
    return {
        "spec": {"control": tree_of(live)},
        "status": {"control": recorded, **status},
        "metadata": {"generation": 5},
    }


def from_git(control, by=BY):
    return GitBlock(declared=tree_of(control), introduced=by)


PAUSED, CANCELLED, RESUMED = RolloutControl(1, pause=True), RolloutControl(2, cancel=True), RolloutControl(2)


@pytest.mark.parametrize(
    ("live", "before", "in_git", "counts"),
    [
        pytest.param(PAUSED, RolloutControl(), True, True, id="a pause from Git"),
        pytest.param(PAUSED, RolloutControl(), False, True, id="an emergency pause"),
        pytest.param(CANCELLED, RolloutControl(), False, True, id="an emergency cancel"),
        pytest.param(CANCELLED, PAUSED, False, True, id="a cancel after a resume that was not recorded"),
        pytest.param(RolloutControl(2, pause=True, cancel=True), PAUSED, False, True, id="a cancel of a paused one"),
        pytest.param(RESUMED, PAUSED, True, True, id="a resume from Git"),
        pytest.param(RESUMED, PAUSED, False, False, id="a resume by hand"),
        pytest.param(RolloutControl(3), CANCELLED, False, False, id="a cancel undone by hand"),
        pytest.param(
            RolloutControl(2, pause=True), PAUSED, False, True, id="a pause after a resume that was not recorded"
        ),
        pytest.param(RolloutControl(1, pause=True), PAUSED, False, True, id="nothing new"),
        pytest.param(RolloutControl(1, pause=True), RolloutControl(1), False, False, id="the same revision, changed"),
        pytest.param(RolloutControl(7, cancel=True), RolloutControl(1), False, True, id="several stops at once"),
    ],
)
def test_which_control_counts(live, before, in_git, counts):
    result = evaluate_control(rollout(live, before), from_git(live) if in_git else GitBlock())
    assert result.control == (live if counts else before)
    assert (result.rejection == "NotFromGit") is not counts


@pytest.mark.parametrize(
    "block",
    [
        pytest.param(from_git(RolloutControl(2, pause=True)), id="Git says another thing"),
        pytest.param(
            from_git(RESUMED, FieldOrigin("c0ffee", "x", "approve", "gitops-ctl:x", NOW, NOW)), id="another verb"
        ),
        pytest.param(GitBlock(declared=tree_of(RESUMED)), id="nobody introduced it"),
        pytest.param(GitBlock(declared=tree_of(RESUMED), introduced=BY, revoked=True), id="revoked"),
    ],
)
def test_attack_a_resume_needs_a_commit_that_says_the_same(block):
    assert evaluate_control(rollout(RESUMED, PAUSED), block).control == PAUSED


def test_left_out_flags_in_git_are_those_that_are_false():
    block = GitBlock(declared={"revision": 2}, introduced=BY)
    assert evaluate_control(rollout(RESUMED, PAUSED), block).control == RESUMED


def test_before_a_revision_was_checked_a_stop_counts_and_a_resume_waits():
    unknown = GitBlock(known=False)
    assert evaluate_control(rollout(PAUSED), unknown).control == PAUSED
    waiting = evaluate_control(rollout(RESUMED, PAUSED), unknown)
    assert (waiting.control, waiting.rejection) == (PAUSED, "")


controls = st.builds(RolloutControl, st.integers(0, 3), st.booleans(), st.booleans())


@pytest.mark.ci
@settings(max_examples=examples(300), deadline=None)
@pytest.mark.property
@given(controls, controls)
def test_without_git_nothing_is_ever_loosened(live, before):
    result = evaluate_control(rollout(live, before), GitBlock()).control
    assert not (before.pause and result.is_neutral)
    assert not (before.cancel and not result.cancel)
    assert result.revision >= before.revision
    assert (result == live) == (live == before or is_stricter(live, before))
    assert get_effective_control(rollout(live, before)) == before


def build_upgrade(state="Granted", *, seen=None, effective="Ready", claims=(), pushed=None):
    """An upgrade whose worker has seen that revision."""
    status = {
        "managerAdmission": {"state": state},
        "managedMutationClaims": [{"stage": stage} for stage in claims],
    }
    if seen is not None:
        status["workerControl"] = {"observedControlRevision": seen, "effectiveState": effective}
    if pushed is not None:
        status["managerControl"] = {"revision": pushed}
    return decode_upgrade({"metadata": {"name": "x"}, "status": status})


@pytest.mark.parametrize(
    ("found", "control", "done"),
    [
        pytest.param(build_upgrade(seen=0), PAUSED, False, id="not seen"),
        pytest.param(build_upgrade(seen=1), PAUSED, False, id="seen and still ready"),
        pytest.param(build_upgrade(seen=1, effective="Paused"), PAUSED, True, id="paused"),
        pytest.param(build_upgrade(seen=1, effective="Claimed"), PAUSED, True, id="claimed work goes on"),
        pytest.param(build_upgrade(seen=2, effective="Claimed"), CANCELLED, False, id="claimed work is not cancelled"),
        pytest.param(build_upgrade(seen=2, effective="Cancelled"), CANCELLED, True, id="cancelled"),
        pytest.param(build_upgrade("Settled"), PAUSED, True, id="settled needs no answer to a pause"),
        pytest.param(build_upgrade("Revoked", seen=1, effective="Denied"), PAUSED, True, id="nor does a tombstone"),
        pytest.param(build_upgrade("Settled"), CANCELLED, True, id="settled needs no answer to a cancel"),
        pytest.param(build_upgrade("Revoked"), CANCELLED, True, id="revoked without a claim neither"),
        pytest.param(build_upgrade("Revoked", claims=("Staging",)), CANCELLED, False, id="revoked with a claim does"),
        pytest.param(build_upgrade(seen=1, effective="Paused"), RESUMED, False, id="a resume not seen"),
        pytest.param(build_upgrade(seen=2), RESUMED, True, id="a resume seen"),
        pytest.param(build_upgrade(), RolloutControl(), True, id="nothing was asked"),
    ],
)
def test_when_an_upgrade_has_acknowledged(found, control, done):
    assert has_acknowledged(found, control) is done


def test_a_revision_is_effective_once_every_upgrade_has_acknowledged_it():
    waiting, done = build_upgrade(seen=0), build_upgrade(seen=1, effective="Paused")
    assert control_status(PAUSED, [done, waiting]) == {
        "requestedRevision": 1,
        "effectiveRevision": 0,
        "pausePending": True,
    }
    assert control_status(PAUSED, [done]) == {"requestedRevision": 1, "effectiveRevision": 1, "paused": True}
    assert control_status(CANCELLED, []) == {"requestedRevision": 2, "effectiveRevision": 2, "cancelled": True}
    assert control_status(RolloutControl(), [waiting]) == {"requestedRevision": 0, "effectiveRevision": 0}


def test_a_deletion_is_a_cancel_above_every_revision_and_repeats_itself():
    first = deletion_control(PAUSED, [build_upgrade(pushed=1), build_upgrade(pushed=4), build_upgrade()])
    assert first == RolloutControl(4, cancel=True)
    assert deletion_control(PAUSED, [build_upgrade(pushed=4)]) == first
    assert deletion_control(PAUSED, []) == RolloutControl(2, cancel=True)


def passed(generation=4, status="True", reason="CanariesPassed"):
    return [
        {
            "type": "CanaryResumeRequired",
            "status": status,
            "reason": reason,
            "observedGeneration": generation,
        }
    ]


@pytest.mark.parametrize(
    ("tree", "control", "resumes"),
    [
        pytest.param(rollout(RESUMED, PAUSED, conditions=passed()), RESUMED, True, id="asked after the canaries"),
        pytest.param(rollout(RolloutControl(1), conditions=passed()), RolloutControl(1), True, id="a first revision"),
        pytest.param(rollout(RESUMED, PAUSED, conditions=passed(5)), RESUMED, False, id="an older generation"),
        pytest.param(rollout(RESUMED, RESUMED, conditions=passed()), RESUMED, False, id="an old revision"),
        pytest.param(rollout(PAUSED, conditions=passed()), PAUSED, False, id="a pause"),
        pytest.param(rollout(CANCELLED, conditions=passed()), CANCELLED, False, id="a cancel"),
        pytest.param(rollout(RESUMED, PAUSED), RESUMED, False, id="before the canaries have passed"),
        pytest.param(
            rollout(RESUMED, PAUSED, conditions=passed(status="False", reason="ResumeAuthorized")),
            RESUMED,
            False,
            id="resumed already",
        ),
    ],
)
def test_when_a_control_lets_the_second_wave_begin(tree, control, resumes):
    assert is_resume(tree, control) is resumes


WAVES = {"edge-1": 0, "edge-2": 0, "edge-3": 1}


@pytest.mark.parametrize(
    ("settled", "conditions", "control", "found"),
    [
        pytest.param({"edge-1"}, [], RolloutControl(), None, id="a canary is open"),
        pytest.param(
            {"edge-1", "edge-2"}, [], RolloutControl(), ("True", "CanariesPassed"), id="all canaries are settled"
        ),
        pytest.param(
            {"edge-1", "edge-2"}, passed(), RolloutControl(1), ("False", "ResumeAuthorized"), id="and somebody resumes"
        ),
        pytest.param(
            {"edge-1", "edge-2"},
            passed(status="False", reason="ResumeAuthorized"),
            RolloutControl(),
            ("False", "ResumeAuthorized"),
            id="a resume is kept",
        ),
    ],
)
def test_the_pause_after_the_canaries(settled, conditions, control, found):
    obj = rollout(control, conditions=conditions)
    given_ = {"waves": WAVES, "settled": frozenset(settled)}
    assert evaluate_canary_pause(obj, control, pauses=True, **given_) == found
    assert evaluate_canary_pause(obj, control, pauses=False, **given_) is None


def test_a_plan_of_canaries_alone_never_waits_for_a_resume():
    everything = frozenset({"edge-1", "edge-2"})
    waves = dict.fromkeys(everything, 0)
    assert (
        evaluate_canary_pause(rollout(RolloutControl()), RolloutControl(), waves=waves, settled=everything, pauses=True)
        is None
    )
