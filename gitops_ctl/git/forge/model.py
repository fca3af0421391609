"""The provider-independent forge model.

Strings in these values are untrusted and must never be used as markup or paths. A repository is identified by its forge
ID, because a name can change owners.
"""

from collections.abc import Iterable
from dataclasses import KW_ONLY, dataclass
from datetime import datetime
from typing import Literal, Self

PullState = Literal["open", "merged", "closed"]
ReviewState = Literal["approved", "changes_requested", "commented", "pending", "dismissed"]
StatusState = Literal["pending", "success", "failure", "error"]


@dataclass(frozen=True, slots=True)
class ForgeAccount:
    """A forge account. A login can be reassigned, but an ID cannot. Both are empty if it was deleted."""

    login: str = ""
    id: int = 0

    @property
    def label(self) -> str:
        """The account as a trust policy may list it, `login#id`; empty if it was deleted."""
        return f"{self.login}#{self.id}" if self.login else ""


@dataclass(frozen=True, slots=True)
class ForgeRepository:
    """A forge project."""

    id: str
    full_name: str
    default_branch: str
    _: KW_ONLY
    archived: bool = False


@dataclass(frozen=True, slots=True)
class ForgeBranch:
    """A branch and its tip."""

    name: str
    sha: str


@dataclass(frozen=True, slots=True)
class PullHead:
    """The source of a pull request. `repository` is empty for a deleted fork."""

    repository: str
    branch: str
    sha: str


@dataclass(frozen=True, slots=True)
class PullBase:
    """The target of a pull request. `sha` is what the forge compares with, and may lag the tip."""

    branch: str
    sha: str
    repository: str = ""


@dataclass(frozen=True, slots=True)
class PullRequest:
    """A pull request, or a GitLab merge request.

    Attributes:
        number: the number that users see; 0 for plain Git.
        mergeable: None until the forge has computed it.
        merge_sha: the commit that the merge created on the base; empty unless merged.
        version: the optimistic lock on the text; None if the forge has none.
    """

    number: int
    url: str
    state: PullState
    title: str
    body: str
    head: PullHead
    base: PullBase
    author: ForgeAccount
    created: datetime
    updated: datetime
    draft: bool = False
    labels: tuple[str, ...] = ()
    mergeable: bool | None = None
    merge_sha: str = ""
    merged_at: datetime | None = None
    merged_by: ForgeAccount | None = None
    version: int | None = None

    @property
    def is_fork(self) -> bool:
        """True if the head is in another repository or an unknown one."""
        return not self.head.repository or self.head.repository != self.base.repository


@dataclass(frozen=True, slots=True)
class ActivityMark:
    """A trace of recent activity in a project. A mark that the last answer lacked means that something has happened.

    Attributes:
        value: only for comparing.
        number: the pull request that it is about; 0 if the forge names none.
        moves_branch: the branch that was asked about may have a new commit.
    """

    value: str
    _: KW_ONLY
    number: int = 0
    moves_branch: bool = False


@dataclass(frozen=True, slots=True)
class QueuedMerge:
    """The commit `sha` that a merge queue has made of the pull request `number`, on top of `base_sha`."""

    number: int
    sha: str
    base_sha: str


@dataclass(frozen=True, slots=True)
class PullReview:
    """A pull request review.

    Attributes:
        commit: the reviewed head. If the forge reports none, it is empty and the review never counts.
        stale: it was not given for the current head, whichever commit the forge shows.
    """

    user: ForgeAccount
    state: ReviewState
    commit: str
    at: datetime
    stale: bool = False
    dismissed: bool = False


@dataclass(frozen=True, slots=True)
class PullComment:
    """A pull request comment."""

    id: int
    author: ForgeAccount
    text: str
    updated: datetime


@dataclass(frozen=True, slots=True)
class MergeState:
    """The merge readiness of a pull request.

    Attributes:
        blocked: reasons such as `approvals missing: 1 of 2`, for display only.
        notes: other possible blockers that the token may not read.
        unverified: why the forge does not verify the head's signature, if a rule may require that.
        requires_signatures: that rule is known to exist.
    """

    state: PullState
    head_sha: str
    base_sha: str
    mergeable: bool | None
    blocked: tuple[str, ...] = ()
    merge_sha: str = ""
    merged_at: datetime | None = None
    merged_by: ForgeAccount | None = None
    notes: tuple[str, ...] = ()
    unverified: str = ""
    requires_signatures: bool = False

    @classmethod
    def from_pull(cls, pr: PullRequest, *, blocked: tuple[str, ...]) -> Self:
        """Build the merge state from a pull request's fields and `blocked`, the reasons why it cannot be merged."""
        return cls(
            state=pr.state,
            head_sha=pr.head.sha,
            base_sha=pr.base.sha,
            mergeable=pr.mergeable,
            blocked=blocked,
            merge_sha=pr.merge_sha,
            merged_at=pr.merged_at,
            merged_by=pr.merged_by,
        )


def select_latest_reviews(reviews: Iterable[PullReview]) -> tuple[PullReview, ...]:
    """Return each account's latest review, sorted by time. Reviews that only comment or are pending do not count."""
    latest: dict[tuple[int, str], PullReview] = {}
    for review in sorted(reviews, key=lambda item: item.at):
        if review.state not in ("commented", "pending"):
            latest[(review.user.id, review.user.login)] = review
    return tuple(sorted(latest.values(), key=lambda item: item.at))


def select_approvals(reviews: Iterable[PullReview], *, head: str) -> tuple[PullReview, ...]:
    """Return each account's latest review if it approves the commit `head` and is neither stale nor dismissed."""
    return tuple(
        review
        for review in select_latest_reviews(reviews)
        if review.state == "approved" and review.commit == head and not review.stale and not review.dismissed
    )
