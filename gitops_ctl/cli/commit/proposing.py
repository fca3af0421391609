"""Propose a commit for review: check that someone could approve it, put it on a branch, and publish that branch."""

from collections.abc import Sequence

from gitops_ctl.cli.commit.checks import TrustCheck
from gitops_ctl.cli.commit.publishing import fetch_or_warn
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.trust.approvers import list_approvers
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.committing import find_local_signer
from gitops_ctl.trust.review_branches import PREFIX, ProposedChange, ReviewBranches, get_branch
from gitops_ctl.workflows.changes.draft import CommitDraft, move_head
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate


def check_proposal(
    branches: ReviewBranches, draft: CommitDraft, updates: Sequence[DirectoryUpdate], *, policy_path: str, accepted: str
) -> RangeRequest:
    """Refuse to propose an unsigned commit if nobody could approve it, or if the trust policy would reject it.

    Returns a verification request whose tip is the commit where the draft's branch leaves the main branch.

    Args:
        accepted: a commit of the main branch that is known to be good, or "". The later ones are verified.
    """
    checkout = branches.checkout
    tip = branches.find_tip()
    base = checkout.find_fork_point(tip, draft.parent)
    policy = checkout.load_policy(base, policy_path)
    if not policy.requires_review:
        hint = f"run `git rebase --autostash {tip[:12]}`, and then this command again"
        raise Refused("review is on, and this branch is from before that", code=ErrorCode.REVIEW_REQUIRED, hint=hint)
    request = checkout.build_range_request(f"{base}..{base}", policy_path=policy_path)
    trust = TrustCheck(checkout, request)
    trust.require_accepted_history(accepted)
    if (signer := find_local_signer(checkout, policy)) is not None:
        list_approvers(checkout, request, draft.commit, tree=draft.tree, drafts={draft.commit: signer})
    trust.check_authority(draft, updates)
    return request


def store_proposal(
    branches: ReviewBranches, commit: str, draft: CommitDraft, updates: Sequence[DirectoryUpdate]
) -> ProposedChange:
    """Put the signed `commit` on a local branch for review, and return the proposal.

    On the main branch or a detached HEAD, it goes on a new branch, and the checkout then switches to the main branch,
    without the edits. On any other branch, the commit is added to that branch.
    """
    checkout = branches.checkout
    current = get_branch(branches.checkout)
    if current not in ("", branches.main):
        move_head(checkout, commit, draft, updates)
        return ProposedChange(current.removeprefix(PREFIX), commit)
    fetch_or_warn(branches)
    proposal = ProposedChange(branches.choose_name(checkout.store.commit(commit).subject), commit)
    run_git("branch", "--no-track", proposal.branch, draft.parent, directory=checkout.path)
    run_git("symbolic-ref", "HEAD", f"refs/heads/{proposal.branch}", directory=checkout.path)
    move_head(checkout, commit, draft, updates)
    # Git keeps a file that was edited while the question was open.
    hint = f"the commit is on {proposal.branch}, which is checked out; send it with `gitops-ctl review propose`"
    run_git("switch", "--quiet", branches.main, directory=checkout.path, hint=hint)
    return proposal


def hand_over(
    branches: ReviewBranches, proposal: ProposedChange, approvers: Sequence[str], *, by_pull_request: bool = False
) -> None:
    """Publish the branch of a signed proposal, and print who can approve it and which commands come next."""
    link = branches.publish(proposal)
    pull = "`git pull`, then " if branches.remote else ""
    approve = f"`gitops-ctl review approve {proposal.argument}`"
    next_step = f"Next, for them: {approve}."
    if by_pull_request:
        next_step = f"Next: open a pull request for {proposal.branch}, and merge it once it is approved."
    echo(
        "",
        f"Proposed {proposal.head[:12]} as {proposal.branch}. Nothing is applied until it is approved.",
        *([f"The edits are on that branch, and the files here are those of {branches.main}."] * branches.is_on_main),
        f"Who can approve it: {format_list(approvers) if approvers else 'a colleague'}.",
        next_step,
        f"After that, for you: {pull}`gitops-ctl follow`.",
    )
    if by_pull_request and link:
        echo(f"Pull request: {link}")
