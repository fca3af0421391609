"""The adapter for plain Git, which has branches but no forge.

The pushed branch is the proposal, and a user merges it manually. It is open while the branch exists and the base does
not contain its tip. Whether the base has the change is decided by the caller, from file content.
"""

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Final, Protocol

from gitops_ctl.core.clock import Clock
from gitops_ctl.git.forge.errors import HeadMissing, NotOffered
from gitops_ctl.git.forge.model import (
    ActivityMark,
    ForgeAccount,
    ForgeBranch,
    ForgeRepository,
    MergeState,
    PullBase,
    PullComment,
    PullHead,
    PullRequest,
    PullReview,
    PullState,
    StatusState,
)

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_REPOSITORY_ID: Final = "plain"


class BranchReader(Protocol):
    """The remote's branches as of the last fetch."""

    async def tips(self) -> Mapping[str, str]:
        """Return the commit ID of each branch."""
        ...

    async def contains(self, base: str, *, commit: str) -> bool:
        """Return True if the branch `base` contains `commit`."""
        ...

    async def default_branch(self) -> str:
        """Return the branch that the remote's HEAD points to, or an empty string."""
        ...


class PlainAdapter:
    """The forge adapter for plain Git, which treats a pushed branch as a pull request.

    Texts, comments and statuses are not stored, and there are no reviews.
    """

    name = "plain"

    def __init__(self, branches: BranchReader, *, url: str, clock: Clock) -> None:
        self._branches = branches
        self._url = url
        self._clock = clock

    async def get_repository(self) -> ForgeRepository:
        return ForgeRepository(_REPOSITORY_ID, self._url, await self._branches.default_branch())

    async def get_branch(self, name: str) -> ForgeBranch | None:
        sha = (await self._branches.tips()).get(name)
        return None if sha is None else ForgeBranch(name, sha)

    async def read_activity(self, branch: str) -> frozenset[ActivityMark]:
        """Return nothing, because plain Git has no cheaper request than a poll."""
        return frozenset()

    async def find_open(self, head_branch: str, *, base: str) -> PullRequest | None:
        tips = await self._branches.tips()
        sha = tips.get(head_branch)
        if sha is None or base not in tips or await self._branches.contains(base, commit=sha):
            return None
        return self._build_pull(head_branch, base=base, tips=tips)

    async def list_open(self, base: str, *, limit: int = 50) -> tuple[PullRequest, ...]:
        """Return nothing, because plain Git does not record which branches target `base`."""
        return ()

    async def find_by_marker(self, marker: str, *, limit: int = 200) -> tuple[PullRequest, ...]:
        """Return an empty tuple, because plain Git has no pull request bodies to search."""
        return ()

    async def get(self, number: int) -> PullRequest:
        raise NotOffered(f"{self._url}: plain Git has no pull request {number}; check the branch")

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        """Describe the pushed branch `head` as an open pull request. Nothing is written.

        Raises HeadMissing if the branch does not exist.
        """
        tips = await self._branches.tips()
        if head not in tips:
            raise HeadMissing(f"{self._url}: the branch {head} does not exist")
        return self._build_pull(head, base=base, tips=tips, title=title, body=body)

    async def update(
        self,
        pr: PullRequest,
        *,
        title: str | None = None,
        body: str | None = None,
        labels: tuple[str, ...] | None = None,
    ) -> PullRequest:
        return pr

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        return ()

    async def put_comment(self, pr: PullRequest, *, marker: str, text: str) -> int:
        return 0

    async def close(self, pr: PullRequest, *, reason: str) -> PullRequest:
        """Raise NotOffered. The branch is not deleted, because it may have moved."""
        raise NotOffered(f"{self._url}: plain Git cannot close a proposal; delete the branch {pr.head.branch} manually")

    async def reopen(self, pr: PullRequest) -> PullRequest:
        if await self.get_branch(pr.head.branch) is None:
            raise HeadMissing(f"{self._url}: the branch {pr.head.branch} does not exist")
        return pr

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        return ()

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        return None

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        return None

    async def get_merge_state(self, pr: PullRequest) -> MergeState:
        """Return "merged" if the base branch contains the head commit, else "open" if its branch exists, else "closed".

        A squash merge is not detected here; it can be detected only by file content.
        """
        tips = await self._branches.tips()
        base = tips.get(pr.base.branch, "")
        head = tips.get(pr.head.branch)
        if base and await self._branches.contains(pr.base.branch, commit=head or pr.head.sha):
            return MergeState("merged", head or pr.head.sha, base, None)
        state: PullState = "open" if head else "closed"
        return MergeState(state, head or pr.head.sha, base, None, blocked=("merge it manually",) if head else ())

    async def read_signature_rule(self, branch: str) -> bool | None:
        return None

    async def find_status(self, sha: str, *, context: str) -> StatusState | None:
        return None

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        return False

    def _build_pull(
        self, head: str, *, base: str, tips: Mapping[str, str], title: str = "", body: str = ""
    ) -> PullRequest:
        now = self._clock.wall()
        return PullRequest(
            number=0,
            url="",
            state="open",
            title=title,
            body=body,
            head=PullHead(_REPOSITORY_ID, head, tips[head]),
            base=PullBase(base, tips.get(base, ""), _REPOSITORY_ID),
            author=ForgeAccount(),
            created=_EPOCH,
            updated=now,
        )
