"""Try a commit on a work branch against the trust policy, as the pull request that it will be part of."""

from collections.abc import Mapping
from dataclasses import dataclass

from gitops_ctl.cli.commit.checks import TrustCheck
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.trust.approvers import list_approvers, list_pull_approvers
from gitops_ctl.trust.committing import find_local_signer
from gitops_ctl.trust.review_branches import PREFIX, ReviewBranches, get_branch
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.workflows.changes.draft import CommitDraft


def choose_trust_check(branches: ReviewBranches, parent: str, *, policy_path: str) -> TrustCheck | None:
    """Return the check for a commit that stays on the current branch, or None if the commit must become a proposal."""
    checkout = branches.checkout
    base = checkout.find_fork_point(branches.find_tip(), parent)
    if branches.requires_review(policy_path):
        current = get_branch(checkout)
        if current in ("", branches.main) or current.startswith(PREFIX) or not branches.uses_pull_requests(policy_path):
            return None
        if checkout.load_policy(base, policy_path).requires_review:
            return PullRequestCheck.build(checkout, base, policy_path=policy_path)
    return TrustCheck.build(checkout, parent, policy_path=policy_path)


@dataclass(frozen=True, slots=True)
class PullRequestCheck(TrustCheck):
    """Tries a branch as if it were approved and merged. `request.tip` is where it leaves the main branch."""

    def require_accepted_draft(self, draft: CommitDraft, message: str) -> None:
        """Refuse an unsigned commit if nobody could approve its branch."""
        assert self.request is not None
        policy = self.checkout.load_policy(self.request.tip, self.request.policy_path)
        if (signer := find_local_signer(self.checkout, policy)) is not None:
            self._describe_approvers(draft.commit, drafts={draft.commit: signer})

    def require_accepted(self, commit: str) -> None:
        """Refuse a signed commit if nobody could approve its branch, and otherwise say who can."""
        echo("", self._describe_approvers(commit, drafts={}))

    def _describe_approvers(self, head: str, *, drafts: Mapping[str, Signer]) -> str:
        assert self.request is not None
        tree = self.checkout.store.links(head).tree
        try:
            names = list_pull_approvers(self.checkout, self.request, head, tree=tree, drafts=drafts)
        except CommitRefused:
            # This raises the cause, unless a signed approval would do, such as by someone without a forge account.
            names = list_approvers(self.checkout, self.request, head, tree=tree, drafts=drafts)
            return (
                "No review at the forge can approve this branch. "
                f"Run `gitops-ctl review propose`, so that one of these can sign an approval: {format_list(names)}."
            )
        return f"Who can approve its pull request: {format_list(names)}."
