"""Decide in the check's child process whether a pull request is to be completed. A domain plans the files."""

from collections.abc import Callable, Sequence
from typing import Final, TypeAlias

import pygit2
from pygit2.enums import MergeFlag

from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.history import find_merge_bases
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.source.checks.completion import Completion, Obstacle
from gitops_ctl.git.source.checks.required_approvals import IncomingCommits
from gitops_ctl.git.source.checks.trial_merge import TrialMerge

PlanCompletion: TypeAlias = Callable[[TrialMerge], Completion | None]
"""Returns None if no file has to be written."""

_PLANNERS: Final[dict[str, PlanCompletion]] = {}
_GATE_CODES: Final = frozenset({ErrorCode.PLAIN_SECRET, ErrorCode.VALUE_CUT})


def register_completion_planner(name: str, plan: PlanCompletion) -> None:
    """Register under `name` a function that plans the commit with a pull request's generated files."""
    _PLANNERS[name] = plan


def decide_completion(
    trial: TrialMerge, incoming: IncomingCommits, *, conflicts: Sequence[str], diagnostics: Sequence[Diagnostic]
) -> Completion | None:
    """Return what the controller does about the resolved files; None if it has no part in this pull request.

    A commit is due only if the pull request cannot be merged without it, because a push voids each approval.
    """
    request = trial.request
    if not request.completes or request.rejected_tip:
        return None

    codes = {item.code for item in diagnostics if item.is_error}
    is_completed = request.head in incoming.completing
    if ErrorCode.NAC_RESOLVED_STALE not in codes and not any(_is_resolved(trial, path) for path in conflicts):
        return _describe_completed(trial) if is_completed else None

    if obstacle := _find_obstacle(trial, incoming, codes):
        return Completion(obstacle=obstacle)
    planned = next(filter(None, (plan(trial) for plan in _PLANNERS.values())), None)
    # Two managers that resolve differently would otherwise answer each other for ever.
    if planned and planned.tree and not planned.merges_base and is_completed:
        return Completion(obstacle=Obstacle.REPEATED)
    return planned


def merge_pull(store: ObjectStore, base: str, head: str) -> pygit2.Index:
    """Merge two commits in memory, without looking for renames. The result may have conflicts."""
    bases = find_merge_bases(store, base, head)
    if len(bases) != 1:
        return store.repository.merge_commits(base, head, flags=MergeFlag(0))
    # libgit2 would find the base using the `shallow` file, which also lists commits whose parents arrived later.
    ancestor, ours, theirs = (store.links(commit).tree for commit in (bases[0], base, head))
    return store.repository.merge_trees(ancestor, ours, theirs, flags=MergeFlag(0))


def _find_obstacle(trial: TrialMerge, incoming: IncomingCommits, codes: set[ErrorCode]) -> Obstacle | None:
    merges = trial.policy.merges
    if trial.request.is_fork:
        return Obstacle.FORK
    if incoming.forge_edits and not (merges and merges.allow_forge_commits):
        return Obstacle.WEB_EDIT
    if not incoming.signed:
        return Obstacle.UNSIGNED
    if codes & _GATE_CODES:
        return Obstacle.NEW_VALUE
    return None


def _describe_completed(trial: TrialMerge) -> Completion:
    head = trial.request.head
    reviews = trial.request.pull_reviews
    is_approved = any(review.approves and review.head == head for review in reviews)
    has_earlier = any(review.stale or review.head != head for review in reviews)
    merges_base = len(trial.store.links(head).parents) > 1
    return Completion(commit=head, merges_base=merges_base, voids_review=has_earlier and not is_approved)


def _is_resolved(trial: TrialMerge, path: str) -> bool:
    store = trial.store
    entries = (find_entry(store, store.links(side).tree, path) for side in (trial.request.base, trial.request.head))
    return any(ANNOTATION_NAC_SOURCE.encode() in store.blob(entry.id) for entry in entries if entry and entry.is_file)
