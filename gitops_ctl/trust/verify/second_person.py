"""Find who wrote and who approved a change of the main branch, and require that approval while review is on.

A person approves by signing the merge (ADR 74), or by reviewing the pull request that the forge merges (ADR 82).
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import PathChange, diff_trees
from gitops_ctl.trust.changes.classify import BlobDocuments, classify_changes
from gitops_ctl.trust.changes.fast_path import FastPath
from gitops_ctl.trust.changes.verbs import CONSENT_VERBS
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.verdict import RuleDecision, VerifiedCommit
from gitops_ctl.trust.verify import adoption, approval
from gitops_ctl.trust.verify.authorize import (
    FORGE_GATED_VERBS,
    PolicyView,
    authorize_approval,
    is_allowed_in_forge_merge,
)
from gitops_ctl.trust.verify.branch_update import is_branch_update
from gitops_ctl.trust.verify.merge_changes import list_merge_changes
from gitops_ctl.trust.verify.merge_graph import MainlineStep
from gitops_ctl.trust.verify.scope import Principal, VerificationScope


@dataclass(frozen=True)
class StepApproval:
    """The approval of one first-parent commit. Each method may raise CommitRefused, also as a pending verdict.

    Attributes:
        policy: the policy of the main branch before the step.
        get_principal: returns who answers for a commit of the step.
    """

    store: ObjectStore
    documents: BlobDocuments
    scope: VerificationScope
    step: MainlineStep
    policy: TrustPolicy
    get_principal: Callable[[str], Principal]

    def require(
        self, verified: VerifiedCommit, *, own_changes: Sequence[PathChange], fast_path: FastPath | None
    ) -> VerifiedCommit:
        """Require the approval of the step's verified tip, and return its record with the authors and approvers."""
        raw = self.store.commit(self.step.tip)
        if approval.is_plain_revert(self.store, raw):
            return verified

        if verified.owner.kind is not OwnerKind.FORGE:
            approver = self.find_signing_approver()
            authors = {name for principal in self._list_writers() for name in principal.names}
            approval.require_approval(raw, self.policy, approver=approver, authors=authors, own_changes=own_changes)
            view = PolicyView(self.policy, (approver,))
        elif self.scope.keeps_forge_approvals:
            return verified
        else:
            approval.require_visible_change(self.store, raw)
            view = self._reviewers
            authors = self._pull_authors
            approval.require_reviewers(raw, view=view, authors=authors, evidence=self.scope.reviews[raw.id])

        decisions = verified.decisions + self._authorize_approvers(view, fast_path)
        return replace(verified, decisions=decisions, persons=view.persons, authors=tuple(sorted(authors)))

    def find_signing_approver(self) -> str:
        """Return the person who signed the step's merge as an approval; "" if it is none, or review is off."""
        if not self.step.merged or not self.policy.requires_review:
            return ""
        if not approval.is_approval(self.store.commit(self.step.tip)):
            return ""
        owner = self.get_principal(self.step.tip).owner
        return owner.name if owner.kind is OwnerKind.PERSON else ""

    def list_counted(self, verb: str) -> tuple[str, ...]:
        """Return the approvers who count toward the threshold of a merged change with this verb."""
        # The threshold of a consent is checked again later, with the principals of its commit alone.
        if verb in CONSENT_VERBS or not self.policy.requires_review:
            return ()
        if approver := self.find_signing_approver():
            return (approver,)
        if self.policy.merges is None or self.get_principal(self.step.tip).owner.kind is not OwnerKind.FORGE:
            return ()
        if verb in FORGE_GATED_VERBS and not is_allowed_in_forge_merge(self.policy, verb):
            return ()
        return self._reviewers.persons

    def list_reviewers(self) -> tuple[str, ...]:
        """Return who approved the pull request of a step that the forge signed."""
        return self._reviewers.persons

    @cached_property
    def _reviewers(self) -> PolicyView:
        """The people who approved exactly what the forge merged, without its authors."""
        tip = self.step.tip
        adoption.require_reviewed_content(self.store, tip, step=self.step, policy=self.policy, scope=self.scope)
        evidence = self.scope.get_inspected(tip)
        if evidence is None:
            raise approval.build_unread_reviews_error(tip)
        (view,) = adoption.build_adoption_views(evidence, policies=(self.policy,))
        return replace(view, persons=tuple(name for name in view.persons if name not in self._pull_authors))

    @cached_property
    def _pull_authors(self) -> set[str]:
        """The people who opened the pull request, or who wrote or signed one of its commits."""
        inspection = self.scope.reviews[self.step.tip].inspection
        assert inspection is not None
        authors = set(inspection.authors)
        for principal in self._list_writers():
            for view in principal.views:
                # Reviewers answer for the commit of a proposer or a bot, but they did not write it.
                authors.update(view.authors if view.by_reviews else view.persons)
        return authors

    def _list_writers(self) -> list[Principal]:
        return [self.get_principal(commit) for commit in self.step.merged if not self._is_clean_update(commit)]

    def _is_clean_update(self, commit: str) -> bool:
        if not self.policy.allows_branch_updates or not is_branch_update(self.store, commit, step=self.step):
            return False
        links = self.store.links(commit)
        return not list_merge_changes(
            self.store, parents=links.parents, tree=links.tree, documents=self.documents, policy_path=self.policy.path
        )

    def _authorize_approvers(self, view: PolicyView, fast_path: FastPath | None) -> tuple[RuleDecision, ...]:
        """Require that, for each change that the step brings to the main branch, an approver may make it."""
        before = self.store.links(self.step.first_parent).tree
        paths = diff_trees(self.store, before, self.store.links(self.step.tip).tree)
        alone = (PolicyView(self.policy, (name,)) for name in view.persons)
        if fast_path is not None and any(fast_path.allows(paths, views=(item,)) for item in alone):
            return ()
        changes = classify_changes(
            self.documents,
            paths,
            policy_path=self.scope.policy_path,
            policy=self.policy,
            judges_removals=self.scope.are_removals_judged(self.step.tip),
        )
        return tuple(authorize_approval(change, view=view, commit=self.step.tip) for change in changes)
