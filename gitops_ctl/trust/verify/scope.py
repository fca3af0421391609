"""The settings of a commit verification run, and the people who must be authorized for a commit."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime

from gitops_ctl.trust.policy.keys import KeyOwner
from gitops_ctl.trust.policy.model import Revocation
from gitops_ctl.trust.signatures.base import Signer
from gitops_ctl.trust.verify.authorize import PolicyView
from gitops_ctl.trust.verify.reviews import ReviewEvidence


@dataclass(frozen=True, slots=True)
class VerificationScope:
    """The settings shared by all commits of one verification run.

    Attributes:
        root: the pinned commit.
        first_seen: returns the first-seen time of a commit.
        revoked: revocations that are newer than the parents' policies.
        reviews: the forge's review evidence, by merge commit.
        drafts: who is about to sign each unsigned draft. Only `report_history`, which accepts nothing, sets it.
        is_accepted: the commits were accepted before, so the rules up to 0.1.0 of 2026-12-28 count too.
        keeps_forge_approvals: only keys have changed since the commits were accepted. A review does not depend on a
            key, so the forge is not asked again for the approval of each pull request.
        judges_removals: removing a Talos patch needs `install`, as it always does in a draft.
        restored_tip: as in `RangeRequest`.
    """

    root: str
    policy_path: str
    now: datetime
    first_seen: Callable[[str], datetime]
    revoked: tuple[Revocation, ...] = ()
    reviews: Mapping[str, ReviewEvidence] = field(default_factory=dict)
    drafts: Mapping[str, Signer] = field(default_factory=dict)
    is_accepted: bool = False
    keeps_forge_approvals: bool = False
    judges_removals: bool = False
    restored_tip: str = ""

    def are_removals_judged(self, tip: str) -> bool:
        """Return True if removing a Talos patch needs `install` in this first-parent commit and in what it merges."""
        return self.judges_removals or tip in self.drafts

    def get_inspected(self, merge: str) -> ReviewEvidence | None:
        """Return the forge's reviews of a merge if its pull request's commits were inspected too; otherwise None."""
        evidence = self.reviews.get(merge)
        return evidence if evidence is not None and evidence.inspection is not None else None


@dataclass(frozen=True, slots=True)
class DataAuthors:
    """Who changed the data that a completing commit resolves.

    Attributes:
        signers: the people who signed such a change, earliest first.
        has_unsigned: there is also a change that no person signed, such as an edit in the forge's web editor.
        adopted: who answers for those of them that the forge signed.
    """

    signers: tuple[str, ...]
    has_unsigned: bool
    adopted: tuple[Principal, ...]


@dataclass(frozen=True, slots=True)
class Principal:
    """The people who must be authorized for a commit.

    Attributes:
        owner: the owner of the key that signed the commit itself.
        views: each policy that must allow the commit, with the people to check against it.
        effective_commit: the commit that consents apply to: the commit itself, or the merge that brings in a proposer's
            or an adopted commit.
        is_adopted: the forge signed this non-merge commit, and the reviewers of its pull request answer for it.
            A commit that completes such a commit is adopted too.
        data_authors: set for a completing commit, whose `views` have only its approvers.
    """

    owner: KeyOwner
    fingerprint: str
    views: tuple[PolicyView, ...]
    effective_commit: str
    is_adopted: bool = False
    data_authors: DataAuthors | None = None

    @property
    def data_signers(self) -> tuple[str, ...]:
        return self.data_authors.signers if self.data_authors else ()

    @property
    def persons(self) -> tuple[str, ...]:
        return self.views[-1].persons if self.views else ()

    @property
    def names(self) -> frozenset[str]:
        """The names of the people who answer for the commit, in all policies. A renamed person has several."""
        return frozenset(self.data_signers) or frozenset(person for view in self.views for person in view.persons)
