"""Decide when a commit signed by the forge is "adopted": authorized by its pull request's reviewers (ADR 0029).

Such a commit has one parent. It is a squash on the first-parent line, or a commit brought in by the forge's merge. In
both cases the reviews are those recorded for the first-parent commit.
"""

from collections.abc import Iterable
from datetime import timedelta
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails
from gitops_ctl.trust.verify.authorize import PolicyView
from gitops_ctl.trust.verify.merge_graph import MainlineStep
from gitops_ctl.trust.verify.reviews import PullInspection, ReviewEvidence, list_reviewers
from gitops_ctl.trust.verify.scope import Principal, VerificationScope

SQUASH_RULE: Final = "merges.allowSquash"
FORGE_COMMITS_RULE: Final = "merges.allowForgeCommits"
PULL_LOOKUP_GRACE: Final = timedelta(minutes=5)
"""A forge moves the branch first and records the pull request as merged afterwards."""


def is_adoptable(commit: str, *, step: MainlineStep, policy: TrustPolicy) -> bool:
    """Return True if the policy lets a pull request's reviewers authorize this non-merge commit signed by the forge.

    `step` is the first-parent commit with the commits that it merges. `merges.allowSquash` covers a step that merges at
    most one commit, and `merges.allowForgeCommits` covers the merged commits of any step.
    """
    merges = policy.merges
    if merges is None:
        return False
    return (merges.allow_squash and _may_be_squash(step)) or (merges.allow_forge_commits and commit != step.tip)


def build_adoption_views(evidence: ReviewEvidence | None, *, policies: Iterable[TrustPolicy]) -> tuple[PolicyView, ...]:
    """Pair each policy with the pull request's reviewers, who authorize the commit in place of a signer.

    The views have no reviewers if the pull request was not inspected, or if the merged tree differs from what was
    reviewed. Each view requires at least one review.
    """
    if evidence is None or evidence.inspection is None or evidence.inspection.differences:
        return tuple(PolicyView(policy, (), by_reviews=True, min_reviews=1) for policy in policies)
    head = evidence.head
    return tuple(
        PolicyView(
            policy, list_reviewers(evidence, policy=policy, head=head), by_reviews=True, head=head, min_reviews=1
        )
        for policy in policies
    )


def get_recovery_signer(evidence: ReviewEvidence | None, *, parent: str) -> str:
    """Return who signed the recovery commit in a squashed pull request, if `parent` is its base; otherwise "".

    That person must be authorized for the squash. The reviewers were shown only the difference from the rejected tip.
    """
    if evidence is None or evidence.inspection is None:
        return ""
    if not evidence.inspection.recovers.startswith(f"{parent}.."):
        return ""
    return evidence.inspection.recovered_by


def require_reviewed_content(
    store: ObjectStore, commit: str, *, step: MainlineStep, policy: TrustPolicy, scope: VerificationScope
) -> None:
    """Require that the first-parent commit `step.tip` is the clean merge or allowed squash of the reviewed head.

    The content is not checked if its pull request has not been inspected. `commit` is the commit that an error names.

    Raises:
        CommitRefused: PATH_NOT_AUTHORISED or HEAD_UNAVAILABLE, or pending if the forge may not have caught up yet.
    """
    evidence = scope.reviews.get(step.tip)
    _require_readable_head(evidence, commit=commit, scope=scope)
    if evidence is None or evidence.inspection is None:
        return
    if not evidence.number:
        raise _build_no_pull_error(commit, merge=step.tip, scope=scope)

    is_squash = evidence.head not in store.links(step.tip).parents[1:]
    if is_squash and not (policy.merges and policy.merges.allow_squash and _may_be_squash(step)):
        raise CommitRefused(
            f"the merge {step.tip} does not bring in {evidence.head}, the head of pull request {evidence.number}, "
            "but a squash or rebase of it",
            code=ErrorCode.PATH_NOT_AUTHORISED,
            commit=commit,
            hint=f"merge without rebasing; a squash needs {SQUASH_RULE}: true in the trust policy",
            details=RejectionDetails(verb="merge", rule=SQUASH_RULE),
        )

    if differences := evidence.inspection.differences:
        raise CommitRefused(
            f"{step.tip} is not the clean merge of {evidence.head}, the reviewed head of pull request "
            f"{evidence.number}; it differs in {', '.join(differences)}",
            code=ErrorCode.PATH_NOT_AUTHORISED,
            commit=commit,
            hint="if the base renamed or also changed these files, update the branch before it is approved",
            details=RejectionDetails(
                path=differences[0], verb="merge", rule=SQUASH_RULE if is_squash else FORGE_COMMITS_RULE
            ),
        )


def require_inspection(principal: Principal, *, scope: VerificationScope) -> PullInspection:
    """Return what was found in the pull request whose reviewers authorize a commit that the forge signed.

    The result is empty if `principal` is not that of such a commit.

    Raises:
        CommitRefused: pending, if the reviews are not available yet. Nothing may be concluded about the commit then.
            HEAD_UNAVAILABLE, if the reviewed head has been unreadable for five minutes.
    """
    if not principal.is_adopted:
        return PullInspection()

    merge = principal.effective_commit
    evidence = scope.reviews.get(merge)
    _require_readable_head(evidence, commit=merge, scope=scope)
    if evidence is None or evidence.inspection is None or not evidence.number:
        raise CommitRefused(
            f"the reviewers of {merge} introduced a value that is needed now, and its forge reviews are not at hand",
            code=ErrorCode.NEEDS_FORGE_REVIEWS,
            commit=merge,
            hint="the GitSource reads them from the forge in spec.forge; they cannot be checked offline",
            details=RejectionDetails(merge=merge),
        )
    return evidence.inspection


def build_unadoptable_error(commit: str, *, step: MainlineStep, policy: TrustPolicy) -> CommitRefused:
    """Return the rejection of a non-merge commit that the forge signed and that reviewers cannot authorize.

    Its hint names the policy setting that would allow the commit, if that setting is off.
    """
    rule = SQUASH_RULE if commit == step.tip else FORGE_COMMITS_RULE
    if is_adoptable(commit, step=step, policy=policy):
        hint = "only the reviewers of a pull request adopt it: merge at the forge, or squash it into a signed commit"
    else:
        what = "a reviewed squash" if commit == step.tip else "the commits of bots and web edits in a reviewed merge"
        also = f" (for a squash by GitLab, {SQUASH_RULE})" if step.merged == (commit,) else ""
        hint = f"to accept {what}, set {rule}: true in the trust policy{also}; or use merge commits of signed commits"

    return CommitRefused(
        "the forge's key signed a commit that is not a merge",
        code=ErrorCode.PATH_NOT_AUTHORISED,
        commit=commit,
        hint=hint,
        details=RejectionDetails(rule=rule),
    )


def _may_be_squash(step: MainlineStep) -> bool:
    """Return True if the first-parent commit merges at most one commit. GitLab can put a merge on top of a squash."""
    return len(step.merged) <= 1


def _require_readable_head(evidence: ReviewEvidence | None, *, commit: str, scope: VerificationScope) -> None:
    if evidence is None or not evidence.head_error:
        return
    is_recent = scope.now - (evidence.failing_since or scope.now) < PULL_LOOKUP_GRACE
    raise CommitRefused(
        f"the reviewed head {evidence.head} of pull request {evidence.number} cannot be read: {evidence.head_error}",
        code=ErrorCode.NEEDS_FORGE_REVIEWS if is_recent else ErrorCode.HEAD_UNAVAILABLE,
        commit=commit,
        hint="wait; it is rejected if that lasts five minutes, and a recovery can then skip it" if is_recent else "",
        details=RejectionDetails(merge=evidence.merge),
    )


def _build_no_pull_error(commit: str, *, merge: str, scope: VerificationScope) -> CommitRefused:
    message = f"the forge has no pull request that was merged as {merge}"
    if scope.now - scope.first_seen(merge) < PULL_LOOKUP_GRACE:
        hint = "wait; it is rejected if the forge still has none after five minutes"
        return CommitRefused(message, code=ErrorCode.NEEDS_FORGE_REVIEWS, commit=commit, hint=hint)
    return CommitRefused(
        message,
        code=ErrorCode.PATH_NOT_AUTHORISED,
        commit=commit,
        hint="an edit of the branch in the browser and a rebase merge have no reviewers: squash a pull request instead",
        details=RejectionDetails(verb="merge", rule="merges.requireReviews"),
    )
