"""The preview of an edit of a rollout says what the API server and the Sync will make of it."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.api.names import ANNOTATION_RECREATE
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.devices.upgrades.explain.commit_plan import plan_rollouts
from gitops_ctl.devices.upgrades.explain.preview import apply_defaults
from gitops_ctl.jobs.change import DeclaredChange
from gitops_ctl.jobs.state import LiveObjects, get_key
from tests.support.api.documents import DIGEST
from tests.support.api.rollouts import OTHER_DIGEST, a_control, a_plan, a_rollout, an_approval

NOW = datetime(2026, 11, 1, tzinfo=UTC)
APPROVED = {"approval": {"planHash": DIGEST}}
PAUSED = {**APPROVED, "control": {"revision": 1, "pause": True}}
RESUMED = {**APPROVED, "control": {"revision": 2}}
CANCELLED = {**APPROVED, "control": {"revision": 1, "cancel": True}}
RELOADS = "upgraded and reloaded"


def declare(spec):
    plan = a_plan(requestedBy=None, requestedAt=None, targetVersion=spec.get("version", "17.18.03"))
    return a_rollout(plan=plan, **{name: value for name, value in spec.items() if name != "version"})


def store(spec, phase="Running"):
    """Return the rollout as the API server has it, with its defaults and the names of the signers."""
    obj = apply_defaults(declare(spec), now=NOW)
    signed = {"approval": an_approval(), "control": a_control(**spec.get("control", {}))}
    obj["spec"] |= {name: block for name, block in signed.items() if name in spec}
    obj["metadata"]["uid"] = "rollout-uid"
    return {**obj, "status": {"phase": phase, "frozenPlan": {"hash": DIGEST}}}


def preview(old, new, live=None, annotations=()):
    documents = [declare(old), declare(new)]
    documents[1]["metadata"]["annotations"] = dict(annotations)
    before, after = ({ObjectId.from_object(document): document} for document in documents)
    objects = {"IOSXESoftwareRollout": {get_key(live): live}} if live else {}
    (plan,) = plan_rollouts(DeclaredChange(before, after, lambda *_: {}, lambda *_: {}, "", LiveObjects(NOW, objects)))
    return plan


@pytest.mark.parametrize(
    ("old", "new", "code"),
    [
        ({}, {"version": "17.18.04"}, ErrorCode.APPLY_REFUSED),
        (APPROVED, {}, ErrorCode.APPLY_REFUSED),
        ({}, {"approval": {"planHash": OTHER_DIGEST}}, ErrorCode.APPROVAL_MISMATCH),
        (RESUMED, PAUSED, ErrorCode.CONTROL_REVISION),
        (CANCELLED, RESUMED, ErrorCode.APPLY_REFUSED),
    ],
    ids=["plan", "revert of an approval", "approval of another plan", "revert of a resume", "resume after a cancel"],
)
def test_an_edit_that_the_live_rollout_cannot_take_is_refused(old, new, code):
    plan = preview(old, new, store(old))
    assert (plan.refusal.code, plan.effects) == (code, ())


@pytest.mark.parametrize(("old", "new"), [({}, APPROVED), (APPROVED, PAUSED), (PAUSED, RESUMED), (PAUSED, APPROVED)])
def test_the_usual_steps_are_not_refused(old, new):
    assert preview(old, new, store(old)).refusal is None


def test_the_refusal_says_that_recreate_does_not_help():
    plan = preview({}, {"version": "17.18.04"}, store({}), {ANNOTATION_RECREATE: "rollout-uid"})
    assert ANNOTATION_RECREATE in plan.refusal.message


def test_without_a_live_rollout_an_edit_of_the_plan_is_only_a_risk():
    plan = preview({}, {"version": "17.18.04"})
    assert (plan.refusal, "cannot change" in plan.risks[0]) == (None, True)


def test_the_revert_of_a_refused_edit_passes():
    plan = preview({"version": "17.18.04"}, {}, store({}))
    assert (plan.refusal, "cannot change" in plan.risks[0]) == (None, False)


@pytest.mark.parametrize("live", [store(PAUSED), None], ids=["live", "offline"])
def test_the_revert_of_a_pause_reloads_nothing_and_names_the_resume(live):
    risk = preview(PAUSED, APPROVED, live).risks[0]
    assert (RELOADS in risk, "`gitops-ctl rollout resume to-17-18`" in risk) == (False, True)


@pytest.mark.parametrize(
    ("old", "new", "live", "reloads"),
    [
        (PAUSED, RESUMED, store(PAUSED), True),
        ({}, APPROVED, store({"control": PAUSED["control"]}), False),
        (CANCELLED, APPROVED, store(CANCELLED), False),
        (PAUSED, RESUMED, store(PAUSED, phase="Succeeded"), False),
    ],
    ids=["resume", "stopped in the cluster", "revert of a cancel", "ended"],
)
def test_a_reload_is_announced_only_if_it_follows(old, new, live, reloads):
    assert (RELOADS in preview(old, new, live).risks[0]) is reloads
