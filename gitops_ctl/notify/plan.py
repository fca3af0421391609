"""Decide which of the problems that a job reports are new. Notifications and the attention metric both use this."""

from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTSIDE_WINDOW
from gitops_ctl.api.summary import ObjectSummary
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.jobs.judgement import JudgedObject, Verdict
from gitops_ctl.jobs.notices import NotifiedProblem, Topic
from gitops_ctl.jobs.registry import get_description

CATCH_UP: Final = timedelta(minutes=10)
"""Without a record of what was sent, the problems that an object already has are announced if they are this young."""
FAILURE_CATCH_UP: Final = timedelta(days=1)
"""The same for a failure, for which a repeat is better than a loss."""


def list_problems(judged: JudgedObject) -> tuple[NotifiedProblem, ...]:
    """Return the problems in an object's verdict that are announced at once. A suspended object has none."""
    if judged.summary.is_suspended:
        return ()
    notices = tuple(get_description(judged.resource.gvk.kind).list_notices(judged.summary, judged.verdict))
    if any(notice.topic is Topic.APPROVAL_WAITING or notice.is_shared for notice in notices):
        return notices
    return (*notices, *_list_consent_notices(judged.verdict))


def _list_consent_notices(verdict: Verdict) -> Iterator[NotifiedProblem]:
    for consent in verdict.consents:
        # A closed window is a wait that was agreed on, and another object announces its own consent.
        if consent.annotation != ANNOTATION_ALLOW_OUTSIDE_WINDOW and not consent.object:
            message = f"{verdict.message}; it waits for the consent {consent.annotation or consent.field}"
            yield NotifiedProblem(Topic.APPROVAL_WAITING, "ConsentMissing", message.removeprefix("; "), consent.value)


def list_topics(judged: JudgedObject) -> frozenset[Topic]:
    """Return why an object needs a person, for the attention metric. A failure without a notice is trouble."""
    problems = list_problems(judged)
    # A halt would otherwise raise an alert for every device of the fleet.
    topics = frozenset(problem.topic for problem in problems if not problem.is_shared)
    is_trouble = judged.verdict.failure is not None and judged.verdict.is_shown and not judged.summary.is_suspended
    is_explained = any(problem.topic is not Topic.EMERGENCY for problem in problems)
    return topics | {Topic.TROUBLE} if is_trouble and not is_explained else topics


def plan_notifications(old: JudgedObject | None, new: JudgedObject, *, now: datetime) -> list[NotifiedProblem]:
    """Return the problems that `new` has and `old` had not, plus one if drift was repaired in between.

    If `old` is None, all current problems are returned if the object changed recently: within ten minutes, or within a
    day for failures.
    """
    if old is None:
        return [
            problem
            for problem in list_problems(new)
            if new.summary.changed_at >= to_rfc3339(now - (FAILURE_CATCH_UP if problem.must_arrive else CATCH_UP))
        ]
    known = {problem.identity for problem in list_problems(old)}
    problems = [problem for problem in list_problems(new) if problem.identity not in known]
    if new.summary.repaired_at > old.summary.repaired_at:
        problems.append(NotifiedProblem(Topic.DRIFT, "DriftRepaired", "the device differed from Git and was repaired"))
    if _is_written_again(old.summary, new.summary):
        message = "the network controller was written again: it differed from Git, or a secret has a new value"
        problems.append(NotifiedProblem(Topic.DRIFT, "DriftRepaired", message))
    return problems


def _is_written_again(old: ObjectSummary, new: ObjectSummary) -> bool:
    """Return True if a network controller was written, although it had been given the same document before."""
    old_digest, old_time = old.applied
    new_digest, new_time = new.applied
    return bool(old_digest) and new_digest == old_digest and new_time > old_time


def plan_for_event(kind: str, *, reason: str, note: str) -> NotifiedProblem | None:
    """Return the problem that a Sync's Event `Drifted` reports, or None for any other Event.

    Drift that a Sync repairs at once never shows in its status.
    """
    return NotifiedProblem(Topic.DRIFT, "DriftRepaired", note, note) if (kind, reason) == ("Sync", "Drifted") else None
