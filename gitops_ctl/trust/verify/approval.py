"""The rules for a policy with `requireReview`: each change arrives as a merge that another person signs (ADR 74).

Such a merge is an approval. Its signature covers both parents and the resulting tree, so it cannot be moved to another
base or another change. The merged commits are still verified for their own signers, so an approval gives their authors
no extra permission.
"""

import re
from collections.abc import Collection, Sequence
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.repository.objects import RawCommit
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange
from gitops_ctl.trust.recovery.history import get_recoveries
from gitops_ctl.trust.verdict import CommitRefused, RejectionDetails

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
    is_recovery = any(recovery.commit == raw.id for recovery in get_recoveries(store))
    return is_recovery and len(raw.parents) == 1 and raw.tree == store.links(raw.parents[0]).tree


def require_approval(
    raw: RawCommit, *, approver: str, authors: Collection[str], own_changes: Sequence[PathChange]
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
        raise _build_error(raw, "review is on, and no second person has approved this commit", hint=hint)
    if approver in authors:
        message = f"{approver} is an author of this change, and so cannot approve it"
        raise _build_error(raw, message, hint="have a colleague run `gitops-ctl review approve`")
    if own_changes:
        paths = [change.path for change in own_changes]
        message = f"the approval is not the clean merge of the proposal; it differs in {format_list(paths)}"
        raise _build_error(raw, message, hint="propose the change again, on the newest commit", path=paths[0])


def _build_error(raw: RawCommit, message: str, *, hint: str, path: str = "") -> CommitRefused:
    details = RejectionDetails(path=path, rule=_RULE)
    return CommitRefused(message, code=ErrorCode.REVIEW_REQUIRED, commit=raw.id, hint=hint, details=details)
