"""The results of verifying a commit: its principals and rule decisions, or its rejection."""

import re
from dataclasses import dataclass, field
from datetime import datetime

from gitops_ctl.api.patterns import COMMIT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, Refused
from gitops_ctl.trust.changes.classify import ClassifiedChange
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.trust.policy.keys import KeyOwner

ACCEPTED = "Accepted"

PENDING_CODES = frozenset(
    {
        ErrorCode.NEEDS_FORGE_REVIEWS,
        ErrorCode.SIGNATURE_IN_FUTURE,
        ErrorCode.VERIFICATION_IN_PROGRESS,
        ErrorCode.HISTORY_UNAVAILABLE,
    }
)
"""Verdicts that are not rejections. They are retried on every poll and can clear without a new commit."""


@dataclass(frozen=True, slots=True)
class RuleDecision:
    """A change that a rule allows, and the people who were counted for it."""

    change: ClassifiedChange
    rule: str
    persons: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class VerifiedCommit:
    """A commit that passed verification.

    Attributes:
        owner: the owner of the signing key.
        fingerprint: the signing key's fingerprint.
        persons: the principals: the signer or, for a proposer's commit, those of its merge. The
            first is the introducer of the commit's changes.
        decisions: from the first-parent policy; empty if the fast path allowed the commit.
        authors: for an approval, the people whose commits it approves.
        emergency: set if it is a first-parent commit that is accepted as one.
    """

    commit: str
    owner: KeyOwner
    fingerprint: str
    persons: tuple[str, ...]
    first_seen: datetime
    decisions: tuple[RuleDecision, ...] = field(default=(), compare=False)
    authors: tuple[str, ...] = ()
    emergency: Emergency | None = None

    @property
    def signer_text(self) -> str:
        """Who is responsible for the commit, such as `alice`, `alice (by KEY OWNER)` or `alice, approved by bob`."""
        principals = ", ".join(self.persons)
        owner = str(self.owner)
        if self.emergency:
            return f"{self.emergency.person} alone, in an emergency"
        if self.authors:
            return f"{format_list(self.authors, limit=2)}, approved by {principals}"
        return owner if principals in ("", owner) else f"{principals} (by {owner})"


class CommitRefused(Refused):
    """A commit or tag object that is rejected or pending. Its code is the verdict.

    Attributes:
        commit: the ID of the object.
        details: the path, verb, rule, person and key, where they apply.
    """

    def __init__(
        self,
        message: str,
        *,
        code: ErrorCode,
        commit: str,
        hint: str = "",
        details: RejectionDetails | None = None,
    ) -> None:
        super().__init__(message, code=code, subject=commit, hint=hint)
        self.commit = commit
        self.details = details or RejectionDetails()

    @property
    def is_pending(self) -> bool:
        return self.code in PENDING_CODES


@dataclass(frozen=True, slots=True)
class RejectionDetails:
    """The details of a rejection. `merge` and `head` identify a forge merge that needs reviews."""

    path: str = ""
    verb: str = ""
    rule: str = ""
    person: str = ""
    key_seen: str = ""
    merge: str = ""
    head: str = ""
    cause: str = ""

    @property
    def needs_inspection(self) -> bool:
        """True if the pull request's head is unknown, as for a squash, so its commits must be read as well."""
        return bool(self.merge) and not self.head


def to_commit_error(error: GitopsError, *, commit: str, details: RejectionDetails | None = None) -> CommitRefused:
    """Convert an error into the rejection of `commit`. For an invalid policy, the message names the position in it."""
    # TREE_LIMIT is a transport error code and not a valid verdict.
    code = ErrorCode.OBJECT_TOO_LARGE if error.code is ErrorCode.TREE_LIMIT else error.code
    has_position = code is ErrorCode.POLICY_INVALID and error.subject not in error.message
    message = f"{error.subject}: {error.message}" if has_position else error.message
    return CommitRefused(message, code=code, commit=commit, hint=error.hint, details=details)


def get_object_id(error: GitopsError, *, default: str) -> str:
    """Return an error's subject if that is a Git object ID, or else `default`. The subject may be a file instead."""
    return error.subject if re.fullmatch(COMMIT, error.subject) else default
