"""Ask the verifier whether it would accept the commit that the forge makes of a pull request.

The commit is written without a signature, and verified as if the forge had signed it. If it is rejected, it is verified
again with everyone's approval. That tells a pull request that waits for a review from one that no review can help.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Final

import pygit2

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.forge.model import StatusState
from gitops_ctl.git.source.checks.model import MergeVerdict, PullCheckRequest
from gitops_ctl.trust.authority.held import list_held_documents
from gitops_ctl.trust.chain import RangeRequest, Root, VerdictCache, judge_range
from gitops_ctl.trust.changes.classify import BlobDocuments
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.emergency.trial import try_emergency
from gitops_ctl.trust.history_report import report_history, report_newly_revoked
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.keys import KeyOwner, OwnerKind, TrustedKey
from gitops_ctl.trust.policy.lockout import list_valid_keys
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.policy_effect_text import describe_policy_change
from gitops_ctl.trust.policy_effects import PolicyChange
from gitops_ctl.trust.recovery.declaration import DeclaredRecovery, find_branch_recovery, format_trailer
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.first_seen import FirstSeen, SeenTip
from gitops_ctl.trust.verify.inspection import MergedPull, inspect_pull
from gitops_ctl.trust.verify.reviews import PullInspection, Review, ReviewEvidence

_IDENTITY: Final = pygit2.Signature("gitops-ctl", "gitops-ctl@invalid", 0, 0)
_FORGE: Final = Signer(TrustedKey(KeyOwner(OwnerKind.FORGE, "")), "", "", ())
_MAX_MESSAGE: Final = 500
_NO_FORGE_KEY: Final = MergeVerdict(
    "merge",
    "pending",
    message="the trust policy has no key of the forge, so its merge button would stop the source",
    hint="run `gitops-ctl forge connect`, or merge on a workstation with a signed commit",
)


def write_commit(store: ObjectStore, tree: str, *parents: str, trailer: str = "") -> str:
    """Write an unsigned commit that no ref names. The same arguments give the same ID."""
    message = f"Merged for a check\n\n{trailer}\n"
    return str(store.repository.create_commit(None, _IDENTITY, _IDENTITY, message, tree, list(parents)))


def build_range_request(request: PullCheckRequest, tip: str) -> RangeRequest:
    """Return the request to verify the commits from the accepted base to `tip`."""
    return RangeRequest(
        url=request.url,
        ref=request.ref,
        root=Root(request.root, request.root_digest),
        accepted=request.base,
        tip=tip,
        first_seen=FirstSeen(tuple(SeenTip(commit, at) for commit, at in request.first_seen)),
        now=request.now,
        policy_path=request.policy_path,
        reviews={evidence.merge: evidence for evidence in request.reviews},
    )


@dataclass(frozen=True)
class TrialMerge:
    """The merge of one pull request. `tree` is its result, and `policy` that of the accepted base."""

    store: ObjectStore
    request: PullCheckRequest
    policy: TrustPolicy
    tree: str
    cache: VerdictCache

    @cached_property
    def inspection(self) -> PullInspection:
        """What the GitSource will find in the pull request's commits after the merge."""
        pull = MergedPull(self._onto, self.request.head, self.tree, self.request.opened_by)
        documents = BlobDocuments(self.store, cache=self.cache.documents, policy_path=self.request.policy_path)
        return inspect_pull(self.store, pull, policy=self.policy, documents=documents)

    @cached_property
    def history(self) -> RangeRequest:
        """The request for the history that ends with a merge commit, with the reviews as they stand."""
        return self._build_request(self._merge, self.request.pull_reviews)

    @cached_property
    def emergency(self) -> Emergency | CommitRefused | None:
        """The emergency that a merge commit would be, or why it would be none although its commit asks for that."""
        if self.request.rejected_tip or not self.policy.has_forge:
            return None
        return try_emergency(self.store, self.history, cache=self.cache, drafts={self._merge: _FORGE})

    def describe_policy_effects(self) -> list[str]:
        """Return what stops with the merge's trust policy."""
        try:
            after = PolicyReader(self.store, path=self.request.policy_path, cache=self.cache.policies).get(self._merge)
        except Refused:  # the verdict names a missing or invalid policy
            return []
        if after.digest == self.policy.digest:
            return []

        checkout = Checkout(Path(self.request.repository), self.store.repository, self.store, self.cache.documents)
        return list(describe_policy_change(PolicyChange(checkout, self.history, self.request.base, self.policy, after)))

    def judge_methods(self) -> tuple[MergeVerdict, ...]:
        """Return the verdict on each merge method that the policy provides for."""
        if self.policy.merges is None or not self.policy.has_forge:
            return _NO_FORGE_KEY, self._judge_fast_forward()

        verdicts = [self._judge("merge", self._merge)]
        if self.policy.merges.allow_squash:
            trailer = format_trailer(base=self.request.base, parent=self._onto) if self._recovery else ""
            verdicts.append(self._judge("squash", write_commit(self.store, self.tree, self._onto, trailer=trailer)))
        return tuple(verdicts)

    def build_approved_request(self) -> tuple[RangeRequest, dict[str, Signer]]:
        """Return the request to verify a merge into the accepted base that everyone approved, and its assumed signer."""
        tip = write_commit(self.store, self.tree, self.request.base, self.request.head)
        if not self.policy.has_forge:
            return build_range_request(self.request, tip), {}
        return self._build_request(tip, self._approve_by_all()), {tip: _FORGE}

    def list_held(self) -> list[Diagnostic]:
        """Return a warning for each document that will not be applied, because an author or reviewer lacks the authority."""
        held = list_held_documents(self.store, self.history, drafts={self._merge: _FORGE}, cache=self.cache.documents)
        return [replace(item, severity="warning") for item in held]

    @cached_property
    def _recovery(self) -> DeclaredRecovery | None:
        """The recovery that the pull request starts with, unless the branch has moved on since it was made."""
        recovery = find_branch_recovery(self.store, self.request.head, base=self.request.base)
        return recovery if recovery and recovery.parent == self.request.rejected_tip else None

    @property
    def _onto(self) -> str:
        return self._recovery.parent if self._recovery else self.request.base

    @cached_property
    def _merge(self) -> str:
        return write_commit(self.store, self.tree, self._onto, self.request.head)

    def _judge(self, method: str, tip: str) -> MergeVerdict:
        if self.request.rejected_tip and not self._recovery:
            return MergeVerdict(method, "failure", message="the base branch has rejected commits")

        refusal = self._find_refusal(tip, self.request.pull_reviews)
        if refusal is None:
            return self._judge_forge_keys(method, tip)

        lasting = self._find_refusal(tip, self._approve_by_all())
        if lasting is None:
            return _build_verdict(method, "pending", refusal)
        return _build_verdict(method, "pending" if lasting.is_pending else "failure", lasting)

    def _judge_forge_keys(self, method: str, tip: str) -> MergeVerdict:
        """Require a valid key for the assumed signature. A revocation in the merge applies to the merge itself."""
        merged = PolicyReader(self.store, path=self.request.policy_path, cache=self.cache.policies).get(tip)
        policy = replace(self.policy, revoked=(*self.policy.revoked, *merged.revoked))
        if any(key.owner.kind is OwnerKind.FORGE for key, _, _ in list_valid_keys(policy, now=self.request.now)):
            return MergeVerdict(method, "success")

        message = "each key of the forge in the trust policy has expired or is revoked"
        return MergeVerdict(method, "failure", message=message, hint="merge on a workstation with a signed commit")

    def _judge_fast_forward(self) -> MergeVerdict:
        """A fast-forward adds no commit, so it needs no key of the forge. A person can still merge if it fails."""
        request = self.request
        if not is_ancestor(self.store, request.rejected_tip or request.base, request.head):
            return MergeVerdict("fast-forward", "pending", message="the branch is behind its base", hint="rebase it")

        verdict = judge_range(self.store, request=build_range_request(request, request.head), cache=self.cache)
        if verdict.refused or verdict.pending:
            return MergeVerdict(
                "fast-forward", "pending", verdict.verdict, truncate(verdict.message, limit=_MAX_MESSAGE)
            )
        return MergeVerdict("fast-forward", "success")

    def _find_refusal(self, tip: str, reviews: Sequence[Review]) -> CommitRefused | None:
        request = self._build_request(tip, reviews)
        reports = list(report_history(self.store, request=request, cache=self.cache, drafts={tip: _FORGE}))
        if self._recovery and (reports[-1].refused or any(report.recovers for report in reports)):
            reports = reports[-1:]  # the commits that it skips are known to be rejected

        reports += report_newly_revoked(self.store, request=request, cache=self.cache)
        return next((report.refused for report in reports if report.refused), None)

    def _build_request(self, tip: str, reviews: Sequence[Review]) -> RangeRequest:
        request = build_range_request(self.request, tip)
        evidence = ReviewEvidence(tip, self.request.head, tuple(reviews), self.request.number, self.inspection)
        return replace(request, reviews={**request.reviews, tip: evidence})

    def _approve_by_all(self) -> list[Review]:
        accounts = (account.partition("#") for person in self.policy.people.values() for account in person.accounts)
        return [
            Review(login, int(number or 0), self.request.head, approves=True, at=self.request.now)
            for login, _, number in accounts
        ]


def _build_verdict(method: str, state: StatusState, refusal: CommitRefused) -> MergeVerdict:
    message = truncate(refusal.message, limit=_MAX_MESSAGE)
    return MergeVerdict(method, state, refusal.reason, message, truncate(refusal.hint, limit=_MAX_MESSAGE))
