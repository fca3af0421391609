"""Build the errors for a merge or squash that the forge signed: reviews unread, too few reviews, or not clean.

A change whose verb a forge merge may not carry is rejected immediately; otherwise the verdict is pending until the
reviews are read. Reviews are unavailable offline, so the message describes the requirements.
"""

from collections.abc import Collection, Iterable, Sequence
from posixpath import basename

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import pluralize
from gitops_ctl.core.repository.objects import RawCommit
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.trust.changes.classify import ClassifiedChange
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails
from gitops_ctl.trust.verify.authorize import FORGE_GATED_VERBS, PolicyView, is_allowed_in_forge_merge
from gitops_ctl.trust.verify.reviews import ReviewEvidence, describe_uncounted_reviews
from gitops_ctl.trust.verify.scope import Principal, VerificationScope

_MAX_SHOWN = 5
_RENAME_PATHS = 200
"""Maximum number of differing paths to search for a rename, which only improves a message."""


def require_reviewed(
    commit: str, *, principal: Principal, changes: Collection[ClassifiedChange], scope: VerificationScope
) -> tuple[PolicyView, ...]:
    """Return `principal.views`. Raise CommitRefused if they rest on forge reviews that are unread or too few."""
    reviewed = [view for view in principal.views if view.by_reviews]
    merge = principal.effective_commit
    evidence = scope.get_inspected(merge) if principal.is_adopted else scope.reviews.get(merge)

    if reviewed and evidence is None:
        raise build_pending_reviews_error(reviewed, changes=changes, commit=commit, merge=merge)
    for view in reviewed:
        if len(view.persons) < view.required_reviews:
            raise build_too_few_reviews_error(view, evidence=evidence, commit=commit)
    return principal.views


def build_pending_reviews_error(
    views: Iterable[PolicyView], *, changes: Collection[ClassifiedChange], commit: str, merge: str
) -> CommitRefused:
    """Return the verdict on a commit whose forge reviews have not been read: pending, with the reviews it needs.

    It is a rejection instead if a change has a sensitive verb that `merges.allowVerbs` does not list.

    Args:
        views: the policies that must allow the commit, without reviewers yet.
        changes: the changes of the proposed commit.
        commit: the commit being verified.
        merge: the forge merge that brings it in, or the commit itself for a squash.
    """
    requirements: dict[str, None] = {}
    head = ""
    for view in views:
        head = view.head
        for change in changes:
            error = _check_gated_verb(change, view=view, commit=commit)
            if error is not None:
                return error
        requirements[f"{_describe_approvals(view)} for {head or 'the head of its pull request'}"] = None
        requirements |= dict.fromkeys(_describe_rules(changes, policy=view.policy))
    subject = "the squash" if merge == commit else f"the forge merge {merge} that brings it in"
    return CommitRefused(
        f"{subject} needs forge reviews: {'; '.join(requirements)}",
        code=ErrorCode.NEEDS_FORGE_REVIEWS,
        commit=commit,
        hint="the GitSource reads them from the forge in spec.forge; they cannot be checked offline",
        details=RejectionDetails(merge=merge, head=head),
    )


def build_too_few_reviews_error(view: PolicyView, *, evidence: ReviewEvidence | None, commit: str) -> CommitRefused:
    """Return the rejection for a merge with fewer valid reviews than the policy requires."""
    left_out = describe_uncounted_reviews(evidence, policy=view.policy, head=view.head) if evidence else ()
    left_out += tuple(f"{name}: is an author of this change" for name in view.authors)
    suffix = f"; not counted: {'; '.join(left_out[:_MAX_SHOWN])}" if left_out else ""
    pull = f"pull request {evidence.number}" if evidence and evidence.number else "the pull request"
    missing = view.required_reviews - len(view.persons)
    return CommitRefused(
        f"commit {view.head} needs {_describe_approvals(view)}, but it has {len(view.persons)} "
        f"({', '.join(view.persons) or 'nobody'}){suffix}",
        code=ErrorCode.PATH_NOT_AUTHORISED,
        commit=commit,
        hint=f"have {pluralize(missing, 'more reviewer')} approve {pull} at exactly {view.head}, or merge on a "
        "workstation with a signed commit",
        details=RejectionDetails(
            verb="merge",
            rule="merges.requireReviews",
            cause=f"{pull} has {len(view.persons)} of the {view.required_reviews} approvals that its merge needs{suffix}",
        ),
    )


def build_unclean_merge_error(store: ObjectStore, merge: RawCommit, *, paths: Iterable[str]) -> CommitRefused:
    """Return the rejection of a forge merge that differs in `paths` from the recomputed merge of its parents.

    The message points out a rename. Git carries an edit along when the other side renames the file. The recomputed
    merge does not, because the edit was authorized for the old path and other rules may apply to the new one.
    """
    differing = list(dict.fromkeys(paths))
    message = f"the forge's key signed a merge that is not clean; it differs in {', '.join(differing[:_MAX_SHOWN])}"
    if rename := _find_rename(store, merge, paths=differing):
        message += (
            f": one side renamed {rename[0]} to {rename[1]} while the other changed it, and a change is "
            "authorized only for the path at which it was signed"
        )
    return CommitRefused(
        message,
        code=ErrorCode.PATH_NOT_AUTHORISED,
        commit=merge.id,
        hint="use merge commits that change nothing themselves: rebase the branch onto its base and merge it again, "
        "or merge on a workstation with a signed merge commit",
        details=RejectionDetails(path=differing[0], verb="merge", rule="merges.forgeKeys"),
    )


def _find_rename(store: ObjectStore, merge: RawCommit, *, paths: Sequence[str]) -> tuple[str, str] | None:
    """Return (old, new) for a file among `paths` that one parent holds at `old` and the merge at `new`, or None."""
    merged, *parents = (
        {path: entry.id for path in paths[:_RENAME_PATHS] if (entry := find_entry(store, tree, path))}
        for tree in (merge.tree, *(store.links(parent).tree for parent in merge.parents[:2]))
    )
    candidates = [
        (old, new)
        for edited, renamed in (parents, parents[::-1])
        for old in edited.keys() - merged.keys() - renamed.keys()
        for new in merged.keys() - edited.keys()
        # A file that was added to a renamed directory is at `new` in neither parent.
        if new in renamed or merged[new] == edited[old]
    ]
    return min(candidates, key=lambda pair: (basename(pair[0]) != basename(pair[1]), pair), default=None)


def _check_gated_verb(change: ClassifiedChange, *, view: PolicyView, commit: str) -> CommitRefused | None:
    if change.verb not in FORGE_GATED_VERBS or is_allowed_in_forge_merge(view.policy, change.verb):
        return None
    return CommitRefused(
        f"a forge merge may carry {change.verb} on {change.path} only if merges.allowVerbs lists it",
        code=ErrorCode.PATH_NOT_AUTHORISED,
        commit=commit,
        hint="have an authorized person merge on a workstation, with a signed merge commit",
        details=RejectionDetails(path=change.path, verb=change.verb, rule="merges.allowVerbs"),
    )


def _describe_approvals(view: PolicyView) -> str:
    roles = view.policy.merges.reviewer_roles if view.policy.merges else ()
    return pluralize(view.required_reviews, "approval") + (f" from the role {' or '.join(roles)}" if roles else "")


def _describe_rules(changes: Collection[ClassifiedChange], *, policy: TrustPolicy) -> tuple[str, ...]:
    """Describe each applicable rule: the changes it covers and the reviewers it requires."""
    changes_by_requirement: dict[str, list[str]] = {}
    for change in changes:
        rule = change.find_rule(policy)
        if rule is None:
            requirement = "no rule grants it"
        else:
            distinct = ", not the author" if rule.is_distinct(change.verb) else ""
            requirement = f"{rule.threshold} of the roles {', '.join(rule.roles)} (rule {rule.number}{distinct})"
        changes_by_requirement.setdefault(requirement, []).append(f"{change.verb} {change.path}")
    return tuple(
        f"{', '.join(labels[:_MAX_SHOWN])}{f' and {len(labels) - _MAX_SHOWN} more' if len(labels) > _MAX_SHOWN else ''}: {requirement}"
        for requirement, labels in changes_by_requirement.items()
    )
