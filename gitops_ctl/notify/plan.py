"""Decide from an object's status what needs a person. Notifications and the attention metric both use this."""

from collections.abc import Callable, Iterator, Mapping
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.core.conditions import format_causes
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.notify.model import NotifiedProblem, Topic

CATCH_UP: Final = timedelta(minutes=10)
"""Without a record of what was sent, the problems that an object already has are announced if they are this young."""
FAILURE_CATCH_UP: Final = timedelta(days=1)
"""The same for a failure, for which a repeat is better than a loss."""


def list_problems(kind: str, summary: ObjectSummary) -> tuple[NotifiedProblem, ...]:
    """Return the current problems of an object that need a person. A suspended object has none."""
    return () if summary.is_suspended else tuple(_RULES[kind](summary))


def plan_notifications(
    kind: str, old: ObjectSummary | None, new: ObjectSummary, *, now: datetime
) -> list[NotifiedProblem]:
    """Return the problems that `new` has and `old` had not, plus one if drift was repaired in between.

    If `old` is None, all current problems are returned if the object changed recently: within ten minutes, or within a
    day for failures.
    """
    if old is None:
        return [
            problem
            for problem in list_problems(kind, new)
            if new.changed_at >= to_rfc3339(now - (FAILURE_CATCH_UP if problem.is_failure else CATCH_UP))
        ]
    known = {problem.identity for problem in list_problems(kind, old)}
    problems = [problem for problem in list_problems(kind, new) if problem.identity not in known]
    if new.repaired_at > old.repaired_at:
        problems.append(NotifiedProblem(Topic.DRIFT, "DriftRepaired", "the device differed from Git and was repaired"))
    return problems


def plan_for_event(kind: str, *, reason: str, note: str) -> NotifiedProblem | None:
    """Return the problem that a Sync's Event `Drifted` reports, or None for any other Event.

    Drift that a Sync repairs at once never shows in its status.
    """
    return NotifiedProblem(Topic.DRIFT, "DriftRepaired", note, note) if (kind, reason) == ("Sync", "Drifted") else None


def _check_source(source: ObjectSummary) -> Iterator[NotifiedProblem]:
    verified = source.get_condition("Verified")
    if verified.status == "False":
        yield NotifiedProblem(Topic.COMMIT_REFUSED, verified.reason, verified.message, source.refused_commit)


def _check_sync(sync: ObjectSummary) -> Iterator[NotifiedProblem]:
    for kind, topic in (("PruneBlocked", Topic.APPROVAL_WAITING), ("Drifted", Topic.DRIFT)):
        if (condition := sync.get_condition(kind)).status == "True":
            # The message names the objects, and for a prune their digest.
            yield NotifiedProblem(topic, condition.reason, condition.message, condition.message)
    if sync.consent_holds:
        message = format_causes(sync.consent_holds)
        yield NotifiedProblem(Topic.APPROVAL_WAITING, "ConsentMissing", message, " ".join(dict(sync.consent_holds)))


def _check_proposal(proposal: ObjectSummary) -> Iterator[NotifiedProblem]:
    if proposal.phase == "Open":
        yield NotifiedProblem(
            Topic.APPROVAL_WAITING, "ProposalOpen", proposal.ready.message, proposal.url, proposal.url
        )


def _check_config(config: ObjectSummary) -> Iterator[NotifiedProblem]:
    ready = config.ready
    if config.halt is not None:
        digest, message = config.halt
        yield NotifiedProblem(Topic.ROLLOUT_FAILED, "CommitFailed", message, digest, is_shared=True)
    if config.phase == "Drifted":
        yield NotifiedProblem(Topic.DRIFT, ready.reason, ready.message)
    elif ready.reason in ("ConsentRequired", "Restored"):
        # Each plan needs its own signature, so a wait for another plan is another problem.
        yield NotifiedProblem(Topic.APPROVAL_WAITING, ready.reason, ready.message, config.plan_digest)
    elif ready.reason in ("ApplyFailed", "TaskTimeout") or (
        config.phase == "Failed" and config.get_condition("Stalled").status == "True"
    ):
        # A correction that fails for the same reason is another failure.
        yield NotifiedProblem(Topic.ROLLOUT_FAILED, ready.reason, ready.message, config.attempted)


def _check_rollout(rollout: ObjectSummary) -> Iterator[NotifiedProblem]:
    ready = rollout.ready
    resume = rollout.get_condition("CanaryResumeRequired")
    if rollout.phase == "Failed" or _is_halted(rollout):
        yield NotifiedProblem(Topic.ROLLOUT_FAILED, ready.reason, ready.message)
    if rollout.phase == "AwaitingApproval":
        yield NotifiedProblem(Topic.APPROVAL_WAITING, ready.reason, ready.message, rollout.plan_digest)
    elif rollout.phase == "Paused" and resume.status == "True":
        yield NotifiedProblem(Topic.APPROVAL_WAITING, resume.type, ready.message)


def _is_halted(rollout: ObjectSummary) -> bool:
    """Return True if a rollout stopped by itself: for a refused revision, revoked approver, or changed inputs."""
    is_fenced = any(rollout.get_condition(kind).status == "True" for kind in ("PolicyChanged", "SourceChanged"))
    return rollout.ready.reason in ("RevisionRefused", "ApproverRevoked") or (is_fenced and rollout.phase == "Paused")


_RULES: Final[Mapping[str, Callable[[ObjectSummary], Iterator[NotifiedProblem]]]] = {
    "GitSource": _check_source,
    "Sync": _check_sync,
    "Proposal": _check_proposal,
    **dict.fromkeys(DRIVER_BY_CONFIG_KIND, _check_config),
    "NetworkControllerConfig": _check_config,
    "IOSXESoftwareRollout": _check_rollout,
}
