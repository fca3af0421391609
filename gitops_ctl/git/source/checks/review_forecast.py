"""Predict whether reviewers can adopt a pull request, with the replay and the rules that apply after its merge."""

from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.git.source.checks.model import MAX_REJECTED, ReviewForecast
from gitops_ctl.trust.changes.classify import ClassifiedChange
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.verify.authorize import FORGE_GATED_VERBS, is_allowed_in_forge_merge
from gitops_ctl.trust.verify.reviews import PullInspection, check_reviewer

_MAX_BLOCKER: Final = 400


def forecast_reviews(
    changes: Iterable[ClassifiedChange], *, inspection: PullInspection, policy: TrustPolicy
) -> ReviewForecast:
    """Return what the reviews must satisfy, and what no review can. `policy.merges` must be set."""
    assert policy.merges is not None
    reviewers = [
        person.name
        for person in policy.people.values()
        if person.accounts and not check_reviewer(person, inspection=inspection, policy=policy)
    ]
    needed = max(1, policy.merges.require_reviews)
    blockers = [
        f"{path} does not merge cleanly with the base: update the branch before it is approved"
        for path in inspection.differences
    ]
    if len(reviewers) < needed:
        blockers.append(f"only {len(reviewers)} people with forgeAccounts in the policy can review it")
    blockers += _list_blocked_changes(changes, reviewers=reviewers, policy=policy)
    shown = tuple(blocker[:_MAX_BLOCKER] for blocker in dict.fromkeys(blockers))[:MAX_REJECTED]
    return ReviewForecast(policy.merges.allow_squash, needed, policy.merges.reviewer_roles, inspection.authors, shown)


def _list_blocked_changes(
    changes: Iterable[ClassifiedChange], *, reviewers: list[str], policy: TrustPolicy
) -> Iterator[str]:
    for change in changes:
        rule = change.find_rule(policy)
        if rule is None:
            yield f"no rule grants {change.verb} on {change.path}"
        elif change.verb in FORGE_GATED_VERBS and not is_allowed_in_forge_merge(policy, change.verb):
            yield f"merges.allowVerbs does not list {change.verb}"
        elif not any(policy.has_role(person, rule.roles) for person in reviewers):
            yield f"nobody who can review it has {change.verb} by rule {rule.number}"
