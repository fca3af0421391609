"""The interface that every forge provider implements.

Commits are pushed with Git, never through a contents API, so paths, signatures and conflicts behave the same
everywhere. No method merges, approves or changes branch protection.

Any call may raise `TokenRejected`, `ForbiddenOrMissing`, `RepositoryUnavailable`, `RateLimited`, `Unavailable` or
`AnswerRefused`. A write may also raise `ReplyLost`; check its effect before retrying.
"""

from datetime import datetime
from typing import Protocol

from gitops_ctl.git.forge.model import (
    ActivityMark,
    ForgeBranch,
    ForgeRepository,
    MergeState,
    PullComment,
    PullRequest,
    PullReview,
    StatusState,
)


class ForgeAdapter(Protocol):
    """A client for one project on one forge, with one token."""

    @property
    def name(self) -> str:
        """The provider: `gitea`, `forgejo`, `github`, `gitlab` or `plain`. `get_repository` detects Forgejo."""
        ...

    async def get_repository(self) -> ForgeRepository:
        """Fetch the description of the project from the forge.

        Raises:
            RepositoryUnavailable: the project was moved.
        """
        ...

    async def get_branch(self, name: str) -> ForgeBranch | None:
        """Return the branch, or None if it does not exist."""
        ...

    async def read_activity(self, branch: str) -> frozenset[ActivityMark]:
        """Return marks of the latest pushes, reviews and merges. It is cheap enough to be called every few seconds."""
        ...

    async def find_open(self, head_branch: str, *, base: str) -> PullRequest | None:
        """Return the open pull request from `head_branch` into `base`, or None. Those from forks do not count."""
        ...

    async def list_open(self, base: str, *, limit: int = 50) -> tuple[PullRequest, ...]:
        """Return at most `limit` open pull requests into `base`, or any if empty, most recently updated first."""
        ...

    async def find_by_marker(self, marker: str, *, limit: int = 200) -> tuple[PullRequest, ...]:
        """Return pull requests in any state that contain `marker`, among the `limit` last updated."""
        ...

    async def get(self, number: int) -> PullRequest: ...

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        """Open a pull request. A label that cannot be set is omitted from the result without an error.

        GitLab, Gitea and Forgejo accept a pull request without changes, so the caller must check for that.

        Raises:
            PullRequestExists: one is already open; look it up.
            NoDiff: the head has no commit that the base lacks.
            HeadMissing: the head branch does not exist.
            BaseMissing: the base branch does not exist.
        """
        ...

    async def update(
        self,
        pr: PullRequest,
        *,
        title: str | None = None,
        body: str | None = None,
        labels: tuple[str, ...] | None = None,
    ) -> PullRequest:
        """Update the given fields. Labels are only added, never removed.

        Raises:
            Conflict: the text changed since `pr` was read, if the forge can detect that.
        """
        ...

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        """Return the comments, oldest first."""
        ...

    async def put_comment(self, pr: PullRequest, *, marker: str, text: str) -> int:
        """Create or update the one comment with `marker`, and return its ID.

        `marker` is an HTML comment that is appended to `text`. The comment is found by author and marker. If a lost
        response created duplicates, the first is used.
        """
        ...

    async def close(self, pr: PullRequest, *, reason: str) -> PullRequest:
        """Post `reason` as a comment, then close the pull request."""
        ...

    async def reopen(self, pr: PullRequest) -> PullRequest:
        """Reopen the pull request.

        Raises:
            HeadMissing: its branch does not exist, so the forge would reopen a broken pull request.
        """
        ...

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        """Return all reviews, oldest first. A review's `stale` flag is relative to the head commit of `pr`."""
        ...

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        """Return the pull request whose merge or squash created `sha`, with the head that was merged, or None."""
        ...

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        """Return when the base branch of a pull request was last changed, or None if it never was.

        Such a change alters the diff that reviewers see.
        """
        ...

    async def get_merge_state(self, pr: PullRequest) -> MergeState: ...

    async def read_signature_rule(self, branch: str) -> bool | None:
        """Return whether the branch takes only commits that the forge verifies, or None if the token cannot tell."""
        ...

    async def find_status(self, sha: str, *, context: str) -> StatusState | None:
        """Return the state of the commit status for `context`, or None if the commit has none."""
        ...

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        """Set the commit status for `context`. Return False if it was already set and nothing was sent."""
        ...
