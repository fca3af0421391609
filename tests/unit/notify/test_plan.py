"""What needs a person, read from the cache entries of each kind."""

from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus
from gitops_ctl.api.summary import summarize
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.worker.decision import IN_SYNC
from gitops_ctl.devices.config.worker.model import Readiness
from gitops_ctl.devices.config.worker.status import set_readiness
from gitops_ctl.devices.upgrades.cached import trim_rollout
from gitops_ctl.devices.upgrades.evaluate import status as rollout_status
from gitops_ctl.devices.upgrades.evaluate.status import RolloutPhase, RolloutProgress
from gitops_ctl.git.source import status as source_status
from gitops_ctl.git.source.model import CommitRejection, GitSourceSnapshot
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.network_controllers import cached as network
from gitops_ctl.notify.plan import CATCH_UP, FAILURE_CATCH_UP, list_problems, plan_notifications
from gitops_ctl.sync import status as sync_status
from gitops_ctl.sync.model import HeldObject
from gitops_ctl.sync.status import DriftReport, SyncOutcome
from tests.support.api.documents import a_condition

NOW = datetime(2026, 1, 1, tzinfo=UTC)
METADATA = {"namespace": "team-a", "name": "one", "uid": "1"}
OBJECT = ObjectId.from_object({"apiVersion": "v1", "kind": "ConfigMap", "metadata": METADATA})


def source(commit="", **more):
    rejection = CommitRejection(commit, "Unsigned", f"{commit} has no signature") if commit else None
    snapshot = GitSourceSnapshot(
        trusted=True, verdict="Unsigned" if commit else "Accepted", rejection=rejection, **more
    )
    status = source_status.build_status(snapshot, previous={}, generation=1, interval_s=60, now=NOW)
    return "GitSource", summarize({"status": status})


def sync(*, suspend=False, **outcome):
    status = sync_status.build_status(
        SyncOutcome(complete=True, **outcome), name="a", previous={}, generation=1, now=NOW
    )
    return "Sync", summarize({"spec": {"suspend": suspend}, "status": status})


def rollout(phase, plan_hash="", **more):
    status = rollout_status.build_status({}, RolloutProgress(phase, **more), now=NOW)
    status = {**status, "frozenPlan": {"hash": plan_hash}}
    return "IOSXESoftwareRollout", trim_rollout({"metadata": METADATA, "status": status}).summary


def config(readiness, **more):
    status = set_readiness(IOSXEConfigStatus(), readiness, 1, NOW).to_dict()
    return "IOSXEConfig", trim_config(
        {"kind": "IOSXEConfig", "metadata": METADATA, "status": {**status, **more}}
    ).summary


def controller_config(phase, reason):
    status = {"phase": phase, "conditions": [a_condition(type="Ready", status="False", reason=reason)]}
    return "NetworkControllerConfig", network.trim_config({"status": status}).summary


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
        (config(IN_SYNC, grant={"generation": 1, "state": "Halted"}), Topic.ROLLOUT_FAILED),
        (config(Readiness("Drifted", "DriftDetected", "1 change", "Ready")), Topic.DRIFT),
        (config(Readiness("Pending", "ConsentRequired", "sign")), Topic.APPROVAL_WAITING),
        (config(Readiness("Failed", "Rejected", "refused", "Stalled")), Topic.ROLLOUT_FAILED),
        (config(Readiness("Failed", "Unreachable", "retrying")), None),
        (controller_config("Drifted", "Drifted"), Topic.DRIFT),
        (controller_config("Failed", "ApplyFailed"), Topic.ROLLOUT_FAILED),
        (controller_config("Failed", "TaskTimeout"), Topic.ROLLOUT_FAILED),
        (controller_config("Failed", "Unreachable"), None),
        (("Proposal", summarize({"status": {"phase": "Open"}})), Topic.APPROVAL_WAITING),
        (("Proposal", summarize({"status": {"phase": "Merged"}})), None),
    ],
)
def test_the_status_that_a_controller_writes_gives_the_topic(state, topic):
    assert [problem.topic for problem in list_problems(*state)] == ([topic] if topic else [])


def test_only_a_new_problem_is_announced():
    (kind, first), (_, second) = source("a" * 40), source("b" * 40)
    assert plan_notifications(kind, first, first, now=NOW) == []
    assert [problem.instance for problem in plan_notifications(kind, first, second, now=NOW)] == ["b" * 40]


@pytest.mark.parametrize(
    ("state", "age"), [(source("a" * 40), FAILURE_CATCH_UP), (sync(prune_blocked="needs a consent"), CATCH_UP)]
)
def test_without_a_record_only_recent_problems_are_announced(state, age):
    kind, summary = state
    assert len(plan_notifications(kind, None, summary, now=NOW + age)) == 1
    assert plan_notifications(kind, None, summary, now=NOW + age + timedelta(seconds=1)) == []


def test_a_correction_that_fails_for_the_same_reason_is_a_new_problem():
    failed = Readiness("Failed", "EditRefused", "refused", "Stalled")
    (kind, first), (_, second) = config(failed), config(failed, observedGeneration=2)
    assert [problem.reason for problem in plan_notifications(kind, first, second, now=NOW)] == ["EditRefused"]


@pytest.mark.parametrize(("trigger", "reasons"), [("Drift", ["DriftRepaired"]), ("Change", [])])
def test_the_repair_of_a_device_is_announced_once(trigger, reasons):
    kind, before = config(IN_SYNC)
    _, after = config(IN_SYNC, history=[{"at": "2026-01-01T00:00:00Z", "trigger": trigger, "result": "Applied"}])
    assert [problem.reason for problem in plan_notifications(kind, before, after, now=NOW)] == reasons
    assert plan_notifications(kind, after, after, now=NOW) == []


@pytest.mark.parametrize(
    "build",
    [
        lambda text, digest: config(Readiness("Pending", "ConsentRequired", text), plan={"digest": digest}),
        lambda text, digest: rollout(RolloutPhase.AWAITING_APPROVAL, digest, message=text),
    ],
    ids=["device", "rollout"],
)
def test_a_wait_for_another_plan_is_a_new_problem_and_another_wording_is_not(build):
    kind, first = build("sign", f"sha256:{'a' * 64}")
    (_, reworded), (_, other) = build("not signed", f"sha256:{'a' * 64}"), build("sign", f"sha256:{'b' * 64}")
    assert plan_notifications(kind, first, reworded, now=NOW) == []
    assert [problem.topic for problem in plan_notifications(kind, first, other, now=NOW)] == [Topic.APPROVAL_WAITING]
