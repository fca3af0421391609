"""The rules for a policy with `requireReview`: each change arrives as a merge that another person signs (ADR 74).

Such a merge is an approval. Its signature covers both parents and the resulting tree, so it cannot be moved to another
base or another change. The merged commits are still verified for their own signers, so an approval gives their authors
no extra permission.

If the forge signs the merge or squash, the reviews of its pull request are the approval (ADR 82).
"""

import re
from collections.abc import Collection, Sequence
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.repository.objects import RawCommit
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.recovery.history import get_recoveries
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails
from gitops_ctl.trust.verify.authorize import PolicyView, authorize_merge
from gitops_ctl.trust.verify.reviews import ReviewEvidence, describe_uncounted_reviews, list_reviewers

TRAILER: Final = "Gitops-Approves"
_RULE: Final = "requireReview"
# Git copies the message of a merged tag into a merge, so the trailer alone could come from someone else.
_MESSAGE: Final = re.compile(rf"\AApprove\b.*^{TRAILER}: ([0-9a-f]{{40}})$", re.MULTILINE | re.DOTALL)


def format_approval_message(subject: str, *, head: str) -> str:
    """Return the message of the merge that approves the commit `head`."""
    return f"Approve: {subject}\n\n{TRAILER}: {head}\n"


def is_approval(raw: RawCommit) -> bool:
    """Return True if a merge's message starts with `Approve` and has a trailer that names its second parent.

    A merge by `git pull` has no such message.
    """
    declared = _MESSAGE.match(raw.message)
    return declared is not None and raw.parents[1:] == (declared[1],)


def is_plain_revert(store: ObjectStore, raw: RawCommit) -> bool:
    """Return True for a non-merge recovery commit that restores exactly the tree of the last accepted commit.

    Such a commit needs no second person's approval.
    """
    return _is_recovery(store, raw) and len(raw.parents) == 1 and raw.tree == store.links(raw.parents[0]).tree


def require_approval(
    raw: RawCommit, policy: TrustPolicy, *, approver: str, authors: Collection[str], own_changes: Sequence[PathChange]
) -> None:
    """Require that a first-parent commit is the clean merge of other people's commits, signed as an approval.

    Args:
        approver: who signed it; empty if the commit is no approval, or if no person signed it.
        authors: the authors of the merged commits.
        own_changes: how the merge differs from a clean one.

    Raises:
        CommitRefused: REVIEW_REQUIRED.
    """
    if not approver or not authors:
        hint = "propose the change with `gitops-ctl commit`, and have a colleague run `gitops-ctl review approve`"
        if policy.has_forge:
            hint = "open a pull request, have a colleague approve it, and let the forge make a merge commit"
        raise _build_error(raw, "review is on, and no second person has approved this commit", hint=hint)

    if approver in authors:
        message = f"{approver} is an author of this change, and so cannot approve it"
        raise _build_error(raw, message, hint="have a colleague run `gitops-ctl review approve`")

    if own_changes:
        paths = [change.path for change in own_changes]
        message = f"the approval is not the clean merge of the proposal; it differs in {format_list(paths)}"
        raise _build_error(raw, message, hint="propose the change again, on the newest commit", path=paths[0])


def require_reviewers(raw: RawCommit, *, view: PolicyView, authors: Collection[str], evidence: ReviewEvidence) -> None:
    """Require that the reviewers in `view` are enough for a commit of the forge, and that they have the verb `merge`.

    Raises:
        CommitRefused: REVIEW_REQUIRED, or PATH_NOT_AUTHORISED for the verb.
    """
    pull = f"pull request {evidence.number}"
    hint = f"have a colleague with the verb merge and the verbs of the change approve {pull} at {view.head[:12]}"
    if len(view.persons) < view.required_reviews:
        message = f"review is on, and {pull} has {len(view.persons)} of {view.required_reviews} required approvals"
        reviewers = list_reviewers(evidence, policy=view.policy, head=view.head)
        uncounted = [f"{name}: is an author of this change" for name in reviewers if name in authors]
        uncounted += describe_uncounted_reviews(evidence, policy=view.policy, head=view.head)
        if uncounted:
            message += f"; not counted: {format_list(uncounted)}"
        raise _build_error(raw, message, hint=hint)

    try:
        authorize_merge(view=view, commit=raw.id)
    except CommitRefused as error:
        error.hint = hint
        raise


def require_visible_change(store: ObjectStore, raw: RawCommit) -> None:
    """Refuse a recovery by pull request that keeps a change. The forge shows only its diff against the rejected tip."""
    if _is_recovery(store, raw) and raw.tree != store.links(raw.parents[0]).tree:
        message = "this recovery keeps changes that its pull request does not show, so a review cannot approve it"
        hint = "have a colleague run `gitops-ctl review approve`, or drop the changes and propose them again"
        raise _build_error(raw, message, hint=hint)


def build_unread_reviews_error(commit: str) -> CommitRefused:
    """Return the pending verdict that has the GitSource read and inspect the pull request of a commit."""
    return CommitRefused(
        "review is on, so its pull request needs the approval of another person",
        code=ErrorCode.NEEDS_FORGE_REVIEWS,
        commit=commit,
        hint="the GitSource reads the reviews from the forge in spec.forge; they cannot be checked offline",
        details=RejectionDetails(rule=_RULE, merge=commit),
    )


def _is_recovery(store: ObjectStore, raw: RawCommit) -> bool:
    return any(recovery.commit == raw.id for recovery in get_recoveries(store))


def _build_error(raw: RawCommit, message: str, *, hint: str, path: str = "") -> CommitRefused:
    details = RejectionDetails(path=path, rule=_RULE)
    return CommitRefused(message, code=ErrorCode.REVIEW_REQUIRED, commit=raw.id, hint=hint, details=details)
