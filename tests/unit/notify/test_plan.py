"""What needs a person, read from the verdict on each kind."""

from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.names import ANNOTATION_ALLOW_MASS_REMOVAL, ANNOTATION_ALLOW_OUTSIDE_WINDOW
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.devices.config.worker.decision import IN_SYNC
from gitops_ctl.devices.config.worker.model import Readiness
from gitops_ctl.devices.config.worker.status import set_readiness
from gitops_ctl.devices.upgrades.evaluate import status as rollout_status
from gitops_ctl.devices.upgrades.evaluate.status import RolloutPhase, RolloutProgress
from gitops_ctl.git.source import status as source_status
from gitops_ctl.git.source.model import CommitRejection, GitSourceSnapshot
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.notify.plan import CATCH_UP, FAILURE_CATCH_UP, list_problems, list_topics, plan_notifications
from gitops_ctl.sync import status as sync_status
from gitops_ctl.sync.model import HeldObject
from gitops_ctl.sync.status import DriftReport, SyncOutcome
from tests.support.api.documents import a_condition
from tests.support.notify.judged import judge

NOW = datetime(2026, 1, 1, tzinfo=UTC)
METADATA = {"namespace": "team-a", "name": "one", "uid": "1"}
OBJECT = ObjectId.from_object({"apiVersion": "v1", "kind": "ConfigMap", "metadata": METADATA})


def source(commit="", **more):
    rejection = CommitRejection(commit, "Unsigned", f"{commit} has no signature") if commit else None
    snapshot = GitSourceSnapshot(
        trusted=True, verdict="Unsigned" if commit else "Accepted", rejection=rejection, **more
    )
    status = source_status.build_status(snapshot, previous={}, generation=1, interval_s=60, now=NOW)
    return judge("GitSource", status)


def sync(*, suspend=False, **outcome):
    status = sync_status.build_status(
        SyncOutcome(complete=True, **outcome), name="a", previous={}, generation=1, now=NOW
    )
    return judge("Sync", status, suspend=suspend)


def rollout(phase, plan_hash="", **more):
    status = rollout_status.build_status({}, RolloutProgress(phase, **more), now=NOW)
    status = {**status, "frozenPlan": {"hash": plan_hash}}
    return judge("IOSXESoftwareRollout", status)


def config(readiness, **more):
    status = set_readiness(IOSXEConfigStatus(), readiness, 1, NOW).to_dict()
    return judge("IOSXEConfig", {**status, **more})


def waiting_config(text, digest, reason="ConsentRequired", annotation=ANNOTATION_ALLOW_MASS_REMOVAL):
    consents = [{"annotation": annotation, "value": digest}]
    grant = {"generation": 1, "state": "Waiting", "reason": reason, "message": text, "dueConsents": consents}
    return config(IN_SYNC, grant=grant)  # the worker has not repeated the grant


def controller_config(phase, reason):
    status = {"phase": phase, "conditions": [a_condition(type="Ready", status="False", reason=reason)]}
    return judge("NetworkControllerConfig", status)


@pytest.mark.parametrize(
    ("state", "topic"),
    [
        (source(), None),
        (source("a" * 40), Topic.COMMIT_REFUSED),
        (source("a" * 40, pending=True), None),
        (sync(), None),
        (sync(prune_blocked="needs a consent"), Topic.APPROVAL_WAITING),
        (sync(held=[HeldObject(OBJECT, ErrorCode.CONSENT_MISSING, "sign")]), Topic.APPROVAL_WAITING),
        (sync(held=[HeldObject(OBJECT, ErrorCode.RECREATE_REQUIRED, "sign")]), Topic.APPROVAL_WAITING),
        (sync(held=[HeldObject(OBJECT, ErrorCode.SCHEMA, "fix")]), None),
        (sync(drift=[DriftReport(OBJECT, missing=True)], reported=True), Topic.DRIFT),
        (sync(prune_blocked="needs a consent", suspend=True), None),
        (rollout(RolloutPhase.AWAITING_APPROVAL), Topic.APPROVAL_WAITING),
        (rollout(RolloutPhase.PAUSED, canary_resume=("True", "CanariesPassed")), Topic.APPROVAL_WAITING),
        (rollout(RolloutPhase.PAUSED), None),
        (rollout(RolloutPhase.EXECUTING), None),
        (rollout(RolloutPhase.FAILED), Topic.ROLLOUT_FAILED),
        (rollout(RolloutPhase.PAUSED, ready_reason="RevisionRefused"), Topic.ROLLOUT_FAILED),
        (rollout(RolloutPhase.PAUSED, ready_reason="ApproverRevoked"), Topic.ROLLOUT_FAILED),
        (rollout(RolloutPhase.PAUSED, fenced="PolicyChanged"), Topic.ROLLOUT_FAILED),
        (rollout(RolloutPhase.CANCELLED, fenced="PolicyChanged"), None),
        (config(IN_SYNC), None),
        (config(IN_SYNC, grant={"generation": 1, "state": "Halted", "reason": "CommitFailed"}), Topic.ROLLOUT_FAILED),
        (config(Readiness("Drifted", "DriftDetected", "1 change", "Ready"), drift={"total": 1}), Topic.DRIFT),
        (waiting_config("sign", "sha256:1"), Topic.APPROVAL_WAITING),
        (config(Readiness("Failed", "Rejected", "refused", "Stalled")), Topic.ROLLOUT_FAILED),
        (config(Readiness("Failed", "Unreachable", "retrying")), None),
        (controller_config("Drifted", "Drifted"), Topic.DRIFT),
        (controller_config("Failed", "ApplyFailed"), Topic.ROLLOUT_FAILED),
        (controller_config("Failed", "TaskTimeout"), Topic.ROLLOUT_FAILED),
        (controller_config("Failed", "Unreachable"), None),
        (judge("Proposal", {"phase": "Open"}), Topic.APPROVAL_WAITING),
        (judge("Proposal", {"phase": "Merged"}), None),
    ],
)
def test_the_status_that_a_controller_writes_gives_the_topic(state, topic):
    assert [problem.topic for problem in list_problems(state)] == ([topic] if topic else [])


def test_only_a_new_problem_is_announced():
    first, second = source("a" * 40), source("b" * 40)
    assert plan_notifications(first, first, now=NOW) == []
    assert [problem.instance for problem in plan_notifications(first, second, now=NOW)] == ["b" * 40]


@pytest.mark.parametrize(
    ("state", "age"), [(source("a" * 40), FAILURE_CATCH_UP), (sync(prune_blocked="needs a consent"), CATCH_UP)]
)
def test_without_a_record_only_recent_problems_are_announced(state, age):
    assert len(plan_notifications(None, state, now=NOW + age)) == 1
    assert plan_notifications(None, state, now=NOW + age + timedelta(seconds=1)) == []


def test_a_correction_that_fails_for_the_same_reason_is_a_new_problem():
    failed = Readiness("Failed", "EditRefused", "refused", "Stalled")
    first, second = config(failed), config(failed, lastObservedHash="other")
    assert [problem.reason for problem in plan_notifications(first, second, now=NOW)] == ["EditRefused"]


@pytest.mark.parametrize(("trigger", "reasons"), [("Drift", ["DriftRepaired"]), ("Change", [])])
def test_the_repair_of_a_device_is_announced_once(trigger, reasons):
    before = config(IN_SYNC)
    after = config(IN_SYNC, history=[{"at": "2026-01-01T00:00:00Z", "trigger": trigger, "result": "Applied"}])
    assert [problem.reason for problem in plan_notifications(before, after, now=NOW)] == reasons
    assert plan_notifications(after, after, now=NOW) == []


@pytest.mark.parametrize(
    "build",
    [
        waiting_config,
        lambda text, digest: rollout(RolloutPhase.AWAITING_APPROVAL, digest, message=text),
    ],
    ids=["device", "rollout"],
)
def test_a_wait_for_another_plan_is_a_new_problem_and_another_wording_is_not(build):
    first = build("sign", f"sha256:{'a' * 64}")
    reworded, other = build("not signed", f"sha256:{'a' * 64}"), build("sign", f"sha256:{'b' * 64}")
    assert plan_notifications(first, reworded, now=NOW) == []
    assert [problem.topic for problem in plan_notifications(first, other, now=NOW)] == [Topic.APPROVAL_WAITING]


FAILED = Readiness("Failed", "EditRefused", "refused", "Stalled")


@pytest.mark.parametrize(
    ("state", "topics"),
    [
        (config(FAILED), {Topic.ROLLOUT_FAILED}),
        (config(FAILED, grant={"generation": 1, "state": "Waiting", "reason": "Superseded"}), set()),
        (config(FAILED, verdict={"reason": "WorkerDown"}), {Topic.TROUBLE}),
        (config(Readiness("Failed", "DeviceUnreachable", "retrying")), {Topic.TROUBLE}),
        (config(IN_SYNC, grant={"generation": 1, "state": "Halted", "reason": "CommitFailed"}), set()),
        (waiting_config("sign", "sha256:1"), {Topic.APPROVAL_WAITING}),
        (waiting_config("closed", "sha256:1", "WindowClosed", ANNOTATION_ALLOW_OUTSIDE_WINDOW), set()),
        (judge("TopologySource", {"blockedDropDigest": "sha256:1"}), {Topic.APPROVAL_WAITING}),
    ],
)
def test_attention_follows_the_verdict_and_not_the_phase(state, topics):
    assert list_topics(state) == topics
