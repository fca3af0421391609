"""Upgrades: what a commit does to a rollout, whether its switches have the release, and what it waits for."""

from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.api.fields import DueConsent
from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.core.json_value import (
    JsonObject,
    get_str,
)
from gitops_ctl.core.next_step import NextStep, build_cluster_step
from gitops_ctl.devices.upgrades.explain.progress import CHECKS_FAILED, rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import (
    DECLINED,
    RolloutStanding,
    decide_standing,
    describe_next_step,
    summarize_upgrade,
)
from gitops_ctl.devices.upgrades.plan.frozen import ENDED, is_from_command
from gitops_ctl.git.forge.proposal_request import get_rejection
from gitops_ctl.jobs.change import DeclaredChange, ObjectPlan
from gitops_ctl.jobs.description import (
    KindDescription,
)
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.jobs.state import CommitStage, Finding, LiveObjects, Progress, get_key
from gitops_ctl.kube import resources

_STAGES: Final = {
    RolloutStanding.SUCCEEDED: CommitStage.APPLIED,
    RolloutStanding.HALTED: CommitStage.HALTED,
    RolloutStanding.CANCELLED: CommitStage.SUPERSEDED,
    RolloutStanding.AWAITING_APPROVAL: CommitStage.PAUSED,
    RolloutStanding.CANARIES_PASSED: CommitStage.PAUSED,
    RolloutStanding.PAUSED: CommitStage.PAUSED,
    RolloutStanding.HELD: CommitStage.PAUSED,
}
_PURPOSES: Final = {
    RolloutStanding.AWAITING_APPROVAL: "rollout-approval",
    RolloutStanding.CANARIES_PASSED: "rollout-resume",
}
_BY_PULL_REQUEST: Final = NextStep(
    "with a forge, approve the pull request that the controller opens once the switches pass their checks"
)


class RolloutDescription(KindDescription):
    """Describes an IOSXESoftwareRollout, with the upgrades of its devices."""

    def plan_change(self, change: DeclaredChange) -> Iterator[ObjectPlan]:
        from gitops_ctl.devices.upgrades.explain.commit_plan import plan_rollouts  # noqa: PLC0415 - it loads the planners

        return plan_rollouts(change)

    def assess_delivery(self, obj: JsonObject, _live: LiveObjects) -> Progress:
        return assess_rollout(obj)

    def summarize(self, obj: JsonObject, live: LiveObjects) -> JsonObject:
        own = get_key(obj)[0]
        upgrades = {
            name: item for (namespace, name), item in live.get_objects(resources.UPGRADE).items() if namespace == own
        }
        row = add_pull_request(rollout_summary(obj, upgrades), live.get_objects(resources.PROPOSAL).values())
        return {**row, "progress": summarize_upgrade(row)}

    def list_findings(self, obj: JsonObject, live: LiveObjects) -> Iterator[Finding]:
        from gitops_ctl.devices.upgrades.explain.findings import list_rollout_findings  # noqa: PLC0415 - it loads the planners

        return list_rollout_findings(obj, self.summarize(obj, live), live)

    def list_consents(self, obj: JsonObject, live: LiveObjects) -> Iterable[DueConsent]:
        if get_str(obj, "status", "phase") != "AwaitingApproval":
            return ()
        from gitops_ctl.devices.upgrades.explain.findings import list_due_approvals  # noqa: PLC0415 - as above

        return list_due_approvals(obj, self.summarize(obj, live), live)

    def get_recheck_s(self, obj: JsonObject) -> float | None:
        # Windows open and close, and the upgrades of its devices move on.
        return None if get_str(obj, "status", "phase") in ENDED else 30.0

    def is_under_way(self, row: JsonObject) -> bool:
        return get_str(row, "ready") == "Unknown"

    def list_notices(self, rollout: ObjectSummary, verdict: Verdict) -> Iterator[NotifiedProblem]:
        if not verdict.steps:
            return
        ready = rollout.ready
        resume = rollout.get_condition("CanaryResumeRequired")
        if rollout.phase == "Failed" or _is_halted(rollout):
            yield NotifiedProblem(Topic.ROLLOUT_FAILED, ready.reason, ready.message)
        if rollout.phase == "AwaitingApproval" and verdict.reason != CHECKS_FAILED:
            yield NotifiedProblem(Topic.APPROVAL_WAITING, ready.reason, ready.message, rollout.plan_digest)
        elif rollout.phase == "Paused" and resume.status == "True":
            yield NotifiedProblem(Topic.APPROVAL_WAITING, resume.type, ready.message)


def assess_rollout(obj: JsonObject) -> Progress:
    """Return how far a rollout got."""
    namespace, name = get_key(obj)
    row = rollout_summary(obj, {})
    standing = decide_standing(row)
    stage = _STAGES.get(standing, CommitStage.WAITING)
    if standing is RolloutStanding.PLANNING and get_str(row, "ready") == "False":
        stage = CommitStage.BLOCKED

    advice = describe_next_step(row)
    explain = build_cluster_step("Run", "explain", "rollout", name, namespace=namespace)
    step = NextStep(advice) if is_from_command(obj) else explain
    reason = get_str(row, "reason") if stage.is_failure else standing.value
    if standing is RolloutStanding.AWAITING_APPROVAL:
        # The comment on the merged request is all that a colleague at the forge sees until the checks pass.
        return Progress(stage, reason, get_str(row, "cause"), (step, _BY_PULL_REQUEST))
    return Progress(stage, reason, get_str(row, "cause"), (step,) if advice else ())


def add_pull_request(row: JsonObject, proposals: Iterable[JsonObject]) -> JsonObject:
    """Return the row of a rollout, with `pullRequest` if an open one would approve its plan or continue it.

    If a person has closed that one, the row has `declinedPullRequest`, and its message says so.
    """
    namespace, name = get_key(row)
    purpose = _PURPOSES.get(decide_standing(row))
    if not purpose:
        return row

    wanted = (namespace, f"{purpose}/{namespace}/{name}")
    own = (item for item in proposals if (get_key(item)[0], get_str(item, "spec", "reason")) == wanted)
    urls = {get_str(item, "status", "phase"): get_str(item, "status", "url") for item in own if not get_rejection(item)}
    if url := urls.get("Open"):
        return {**row, "pullRequest": url}
    if url := urls.get("Closed"):
        return {**row, "declinedPullRequest": url, "message": f"{DECLINED}; {get_str(row, 'message')}"}
    return row


def _is_halted(rollout: ObjectSummary) -> bool:
    """Return True if a rollout stopped by itself: for a refused revision, revoked approver, or changed inputs."""
    is_fenced = any(rollout.get_condition(kind).status == "True" for kind in ("PolicyChanged", "SourceChanged"))
    return rollout.ready.reason in ("RevisionRefused", "ApproverRevoked") or (is_fenced and rollout.phase == "Paused")
