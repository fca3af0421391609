"""What a new request does with the rollouts that exist."""

from pathlib import Path

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.edit.location import DocumentLocation
from gitops_ctl.workflows.upgrade.document import HEADER
from gitops_ctl.workflows.upgrade.earlier import EarlierRollouts, judge_earlier
from gitops_ctl.workflows.upgrade.live import LiveFleet


def build_plan(*devices, image="a"):
    return {"image": {"sha256": image}, "targets": {"devices": list(devices)}}


def evaluate(phase, plan, *, text=HEADER, selected=None):
    """The earlier rollout takes the image `a` to s1 and s2. With a phase, it is approved."""
    spec = {"plan": build_plan("s1", "s2")}
    status = {}
    if phase:
        spec["approval"] = {"planHash": "hash"}
        status = {"phase": phase, "frozenPlan": {"hash": "hash"}}
    live = {} if phase == "lost in a restore" else {"old": {"spec": spec, "status": status}}
    declared = {"old": DocumentLocation(Path("old.yaml"), text, 0, {"spec": spec})}
    return judge_earlier(declared, LiveFleet({}, {}, live), plan, selected=selected or plan["targets"]["devices"])


@pytest.mark.parametrize(
    ("phase", "plan", "expected"),
    [
        ("", build_plan("s1", "s2"), EarlierRollouts(same="old")),
        ("", build_plan("s1"), EarlierRollouts(unapproved=["old"])),
        ("Executing", build_plan("s1", "s2"), EarlierRollouts(running="old")),
        ("Executing", build_plan("s3", image="b"), EarlierRollouts()),
        ("Failed", build_plan("s2", image="b"), EarlierRollouts(halted=["old"])),
        ("Succeeded", build_plan("s1", image="b"), EarlierRollouts(ended=["old"])),
        ("lost in a restore", build_plan("s1"), EarlierRollouts(ended=["old"])),
    ],
)
def test_a_request_replaces_only_what_does_not_run(phase, plan, expected):
    assert evaluate(phase, plan) == expected


@pytest.mark.parametrize(
    ("phase", "plan", "text"),
    [
        ("Executing", build_plan("s1", image="b"), HEADER),
        ("Executing", build_plan("s1", "s2", "s3"), HEADER),
        ("Executing", build_plan("s1"), HEADER),
        ("Executing", {**build_plan("s1", "s2"), "strategy": "PrepareOnly"}, HEADER),
        ("", build_plan("s1"), b"# by hand"),
    ],
)
def test_a_running_or_hand_written_rollout_keeps_its_switches(phase, plan, text):
    with pytest.raises(Refused) as caught:
        evaluate(phase, plan, text=text)
    assert caught.value.code is ErrorCode.ROLLOUT_STATE


def test_a_hand_written_file_is_never_removed():
    assert evaluate("Succeeded", build_plan("s1"), text=b"# by hand") == EarlierRollouts()


def test_a_request_without_work_ends_a_plan_only_if_it_covers_all_its_switches():
    assert evaluate("Failed", build_plan(), selected=["s1"]) == EarlierRollouts()
    assert evaluate("Failed", build_plan(), selected=["s1", "s2"]) == EarlierRollouts(halted=["old"])


def build_nightly_plan(day, hour=22):
    window = {"notBefore": f"2030-01-{day}T{hour}:00:00Z", "notAfter": f"2030-01-{day}T23:30:00Z", "repeat": "Daily"}
    return {**build_plan("s1", "s2"), "activationWindow": window, "budgets": {"inWaves": True}}


def evaluate_nightly(status, plan, **approval):
    spec = {"plan": build_nightly_plan(10), "approval": {"planHash": "hash", **approval}}
    live = {"spec": spec, "status": {"frozenPlan": {"hash": "hash"}, **status}}
    declared = {"old": DocumentLocation(Path("old.yaml"), HEADER, 0, {"spec": spec})}
    return judge_earlier(declared, LiveFleet({}, {}, {"old": live}), plan, selected=["s1", "s2"])


def test_the_same_hours_on_a_later_day_are_the_same_request_and_other_hours_move_the_night():
    scheduled = {"phase": "Paused", "conditions": [{"type": "Ready", "reason": "ActivationWindowNotOpen"}]}
    assert evaluate_nightly(scheduled, build_nightly_plan(12)) == EarlierRollouts(running="old")
    assert evaluate_nightly(scheduled, build_nightly_plan(12, hour=20)) == EarlierRollouts(halted=["old"])


def test_a_request_replaces_an_upgrade_that_waits_for_a_switch_that_went_down_after_its_approval():
    blocked = {"phase": "Paused", "effectivePolicy": {"epoch": 1}, "downDevices": [{"name": "spare"}]}
    assert evaluate_nightly(blocked, build_nightly_plan(10)) == EarlierRollouts(halted=["old"])
    assert evaluate_nightly(blocked, build_nightly_plan(10), acceptedDown=["spare"]) == EarlierRollouts(running="old")

    blocked["returnedDevices"] = ["spare"]
    assert evaluate_nightly(blocked, build_nightly_plan(10), acceptedDown=["spare"]) == EarlierRollouts(halted=["old"])
