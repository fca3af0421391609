"""The pure planner that decides what happens to a Proposal's pull request.

* Content decides, not the existence of a branch: a change in the base is done, however it got there.

* A tip that the controller did not push is never modified.

* A user's decline is remembered by content.

* A new branch name is preferred over reusing that of a closed pull request.
"""

from dataclasses import replace

from gitops_ctl.git.proposal.model import (
    BranchTip,
    DesiredChange,
    ObservedPull,
    ProposalAction,
    ProposalDecision,
    ProposalInputs,
    ProposalRecord,
    RefreshPolicy,
)

OPEN = "Open"
MERGED = "Merged"
CLOSED = "Closed"
PENDING = "Pending"
DECLINED = "DeclinedByHuman"
MODIFIED = "ModifiedByOthers"
DELETED = "BranchDeleted"
OTHER_BASE = "OtherBase"
REVERTED = "MergedButNotEffective"

_REOPEN_HINT = "make the change in your own commit, or have an administrator run `gitops-ctl proposal reopen`"
_BUTTON_HINT = "to get it back, press Reopen on the forge, after restoring its branch if that was deleted"
_END_MESSAGES = {
    "withdrawn": "the change is no longer needed",
    "superseded": "a newer Proposal with the same purpose replaces it",
    "expired": "the Proposal has expired",
    "deleted": "the Proposal was deleted",
}


def decide(inputs: ProposalInputs) -> ProposalDecision:
    """Decide the one action to take on a Proposal's branch and pull request, and the resulting phase and reason."""
    if inputs.desired.in_base and inputs.desired.ended not in ("withdrawn", "deleted"):
        return _finish(inputs, phase="Merged", message="the base branch has the change")
    if inputs.desired.ended:
        return _decide_ended(inputs)
    return _decide_without_pull(inputs) if inputs.pull is None else _decide_with_pull(inputs, inputs.pull)


def record_declined(record: ProposalRecord, digests: tuple[str, ...], *, desired: DesiredChange) -> ProposalRecord:
    """Return the record with `digests` added to the changes that users declined, of which the last 20 are kept.

    If a user asked to reopen, the digests of the `desired` change are removed.
    """
    known = tuple(dict.fromkeys((*record.declined, *digests)))
    if desired.reopen:
        known = tuple(digest for digest in known if digest not in (desired.content, desired.edits))
    return replace(record, declined=known[-20:])


def _decide_with_pull(inputs: ProposalInputs, pull: ObservedPull) -> ProposalDecision:
    if pull.other_base:
        return _decide_other_base(pull)
    match pull.state:
        case "open":
            return _decide_open(inputs, pull)
        case "merged":
            return _decide_merged(inputs, pull)
        case _:
            return _decide_closed(inputs, pull)


def _decide_other_base(pull: ObservedPull) -> ProposalDecision:
    """Decide for a pull request that targets another branch: comment if it is open, else try the next branch name.

    Nothing is pushed to it, because that would bring the base's whole history into the other branch. Its outcome there
    says nothing about the base.
    """
    message = f"pull request {pull.number} targets a branch other than the one that the source follows"
    if pull.state != "open":
        return ProposalDecision(ProposalAction.NEXT_BRANCH, "Pending", PENDING, message)
    return ProposalDecision(
        ProposalAction.COMMENT, "Open", OTHER_BASE, f"{message}: change its base, or close it to get a new one"
    )


def _decide_ended(inputs: ProposalInputs) -> ProposalDecision:
    message = _END_MESSAGES[inputs.desired.ended]
    if inputs.desired.ended == "expired":
        return _finish(inputs, phase="Expired", message=message)
    if inputs.desired.is_merged:
        # The requester withdraws a completed change, and may notice the merge before this controller does.
        return _finish(inputs, phase="Merged", message="the change was merged into the base branch")
    if inputs.record.phase == "Merged" and not _is_open(inputs.pull):
        return ProposalDecision(
            ProposalAction.NOTHING, "Merged", MERGED, "the change was merged and is no longer watched"
        )
    return _finish(inputs, phase="Superseded", message=message)


def _finish(inputs: ProposalInputs, *, phase: str, message: str) -> ProposalDecision:
    """Return the decision that ends a Proposal in `phase`: Merged, Expired, or else Superseded.

    An open pull request is to be closed, or only commented on if someone else pushed its tip.
    """
    action = ProposalAction.NOTHING
    if _is_open(inputs.pull) and not inputs.plain:
        action = ProposalAction.CLOSE if inputs.tip is None or inputs.tip.ours else ProposalAction.COMMENT
    match phase:
        case "Merged":
            return ProposalDecision(action, "Merged", MERGED, message)
        case "Expired":
            return ProposalDecision(action, "Expired", "Expired", message)
        case _:
            return ProposalDecision(action, "Superseded", "Superseded", message)


def _decide_without_pull(inputs: ProposalInputs) -> ProposalDecision:
    tip = inputs.tip
    if _is_declined(inputs, ()) and not inputs.desired.reopen:
        return _report_declined(())
    if inputs.plain:
        return _decide_plain_git(inputs)
    if tip is None:
        return _proceed(ProposalAction.PUSH_CREATE)
    if not tip.ours:
        return ProposalDecision(ProposalAction.NEXT_BRANCH, "Pending", PENDING, "the branch name is already in use")
    return _proceed(ProposalAction.CREATE if tip.is_current else ProposalAction.PUSH_CREATE)


def _decide_plain_git(inputs: ProposalInputs) -> ProposalDecision:
    """Decide the action for a Git server without pull requests, where the pushed branch is the proposal.

    Deleting the branch counts as declining the change, and a branch that someone else pushed to is left alone.
    """
    tip = inputs.tip
    record = inputs.record
    was_open = record.phase == OPEN and record.branch == inputs.branch
    if tip is None and was_open and not inputs.desired.reopen:
        return _report_declined((inputs.desired.content, inputs.desired.edits), cause="a user deleted the branch")
    if tip is None:
        return _proceed(ProposalAction.PUSH_CREATE)
    if tip.ours:
        return _decide_rebuild(inputs, tip, ProposalAction.NOTHING)
    if was_open:
        return _report_modified()
    return ProposalDecision(ProposalAction.NEXT_BRANCH, "Pending", PENDING, "the branch name is already in use")


def _decide_open(inputs: ProposalInputs, pull: ObservedPull) -> ProposalDecision:
    tip = inputs.tip
    if tip is None:
        # The forge will close it shortly. If a user reopened it without its branch, push the branch again.
        deleted = inputs.record.phase == OPEN and bool(inputs.record.head) and not inputs.desired.reopen
        return _report_branch_deleted() if deleted else _proceed(ProposalAction.PUSH_UPDATE)
    if not tip.ours:
        return _report_modified()
    return _decide_rebuild(
        inputs, tip, ProposalAction.UPDATE if pull.text_differs and pull.marked else ProposalAction.NOTHING
    )


def _decide_rebuild(inputs: ProposalInputs, tip: BranchTip, otherwise: ProposalAction) -> ProposalDecision:
    """Decide to push a new commit if the branch is out of date, or else to take the action `otherwise`.

    It is out of date if its change differs, or if the base moved and the refresh policy or a user requires a rebuild.
    """
    if tip.is_current:
        stale = False
    elif tip.same_edit:
        moved = tip.conflicts and inputs.refresh is not RefreshPolicy.NEVER
        stale = moved or inputs.refresh is RefreshPolicy.ALWAYS or inputs.desired.reopen
    else:
        stale = True
    return _proceed(ProposalAction.PUSH_UPDATE if stale else otherwise)


def _decide_merged(inputs: ProposalInputs, pull: ObservedPull) -> ProposalDecision:
    if pull.other_edits:
        return ProposalDecision(
            ProposalAction.NEXT_BRANCH, "Pending", PENDING, "the change differs from the one that was merged"
        )
    if inputs.desired.reopen or (pull.marked and pull.operation != inputs.desired.operation):
        return ProposalDecision(
            ProposalAction.NEXT_BRANCH,
            "Pending",
            PENDING,
            f"pull request {pull.number} was merged and reverted; proposing it again",
        )
    message = f"pull request {pull.number} was merged, but the change was later reverted or modified; {_REOPEN_HINT}"
    return ProposalDecision(ProposalAction.NOTHING, "Pending", REVERTED, message)


def _decide_closed(inputs: ProposalInputs, pull: ObservedPull) -> ProposalDecision:
    if pull.closed_by_us:
        return _decide_without_pull(inputs)
    digests = (
        pull.content or inputs.record.content,
        *((inputs.desired.edits,) if _has_same_edits(inputs, pull) else ()),
    )
    declined = tuple(dict.fromkeys((*pull.closed_for, *filter(None, digests))))
    if inputs.desired.reopen:
        if inputs.tip is not None and inputs.tip.ours:
            return _proceed(ProposalAction.PUSH_REOPEN)
        return ProposalDecision(ProposalAction.NEXT_BRANCH, "Pending", PENDING, "a user requested it again", declined)
    if _is_declined(inputs, declined):
        return _report_declined(declined, cause=f"a user closed pull request {pull.number}", hint=_BUTTON_HINT)
    return ProposalDecision(
        ProposalAction.NEXT_BRANCH, "Pending", PENDING, "the change differs from the one that was declined", declined
    )


def _has_same_edits(inputs: ProposalInputs, pull: ObservedPull) -> bool:
    """Return True if the closed pull request had the current edits, even on an older base."""
    return pull.content == inputs.desired.content or (
        inputs.tip is not None and inputs.tip.ours and inputs.tip.same_edit
    )


def _is_declined(inputs: ProposalInputs, more: tuple[str, ...]) -> bool:
    known = (*inputs.record.declined, *more)
    return inputs.desired.content in known or inputs.desired.edits in known


def _is_open(pull: ObservedPull | None) -> bool:
    return pull is not None and pull.state == "open"


def _proceed(action: ProposalAction) -> ProposalDecision:
    return ProposalDecision(action, "Open", OPEN, "")


def _report_modified() -> ProposalDecision:
    message = "the branch has commits from another user and is no longer updated; merge or close it manually"
    return ProposalDecision(ProposalAction.COMMENT, "Open", MODIFIED, message)


def _report_branch_deleted() -> ProposalDecision:
    message = f"a user deleted the branch, so nothing is pushed; {_REOPEN_HINT}"
    return ProposalDecision(ProposalAction.NOTHING, "Open", DELETED, message)


def _report_declined(
    digests: tuple[str, ...], *, cause: str = "a user declined this change", hint: str = _REOPEN_HINT
) -> ProposalDecision:
    message = f"{cause}, so it is not proposed again; {hint}"
    return ProposalDecision(ProposalAction.NOTHING, "Closed", DECLINED, message, digests)
