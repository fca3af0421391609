"""An in-memory forge over a real bare repository, whose branches are the heads of the pull requests.

As on a real forge, deleting a head branch closes its pull request, and an update with a stale version is a conflict.
The controller never merges. `point` is called before and after each call, and may raise to simulate a crash or a lost
response.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from gitops_ctl.git.forge.comments import CLOSE_MARKER, add_marker
from gitops_ctl.git.forge.errors import Conflict, ForbiddenOrMissing, HeadMissing, PullRequestExists
from gitops_ctl.git.forge.model import (
    ForgeAccount,
    ForgeBranch,
    ForgeRepository,
    MergeState,
    PullBase,
    PullComment,
    PullHead,
    PullRequest,
    PullReview,
    StatusState,
)
from tests.support.core.repository.bare_remote import BareRemote

BOT = ForgeAccount("bot", 1)
PERSON = ForgeAccount("change-approver", 2)
START = datetime(2026, 11, 30, 8, tzinfo=UTC)


class FakeForge:
    """One project. `calls` counts calls by name, and `changes` counts those that write."""

    name = "fake"

    def __init__(self, remote: BareRemote, *, point: Callable[[str, str], None] = lambda _call, _when: None) -> None:
        self.remote = remote
        self.point = point
        self.calls: Counter[str] = Counter()
        self.pulls: dict[int, PullRequest] = {}
        self.said: dict[int, list[PullComment]] = {}
        self.reviewed: dict[int, list[PullReview]] = {}
        self.labels_allowed = True
        self.stale_heads = 0
        self.project = ForgeRepository("here", "net/fabric", "main")
        self._minutes = 0

    # -- what people do ----------------------------------------------------------------------------------------------

    def closed_by_person(self, number: int) -> None:
        self.pulls[number] = replace(self.pulls[number], state="closed")

    def reopened_by_person(self, number: int) -> None:
        self.pulls[number] = replace(self.pulls[number], state="open")

    def merged_by_person(self, number: int, *, how: str = "merge") -> str:
        sha = self.remote.merge(self.pulls[number].head.branch, how=how)
        self.pulls[number] = replace(self._fresh(number), state="merged", merge_sha=sha, merged_by=PERSON)
        return sha

    def edited_by_person(self, number: int, body: str) -> None:
        pr = self.pulls[number]
        self.pulls[number] = replace(pr, body=body, version=(pr.version or 0) + 1)

    def opened_by_person(self, branch: str, *, body: str, fork: bool = False) -> int:
        return self._new(
            branch, "main", title="t", body=body, author=PERSON, repository="fork" if fork else "here"
        ).number

    def open(self) -> list[PullRequest]:
        return [pr for number in sorted(self.pulls) if (pr := self._fresh(number)).state == "open"]

    # -- the protocol ------------------------------------------------------------------------------------------------

    async def get_repository(self) -> ForgeRepository:
        return await self._call("repo", lambda: self.project)

    async def get_branch(self, name: str) -> ForgeBranch | None:
        return ForgeBranch(name, self.remote.head(name)) if name in self.remote.branches() else None

    async def find_open(self, head_branch: str, *, base: str) -> PullRequest | None:
        def find() -> PullRequest | None:
            return next((pr for pr in self.open() if pr.head.branch == head_branch and not pr.is_fork), None)

        return await self._call("find_open", find)

    async def list_open(self, base: str, *, limit: int = 50) -> tuple[PullRequest, ...]:
        return tuple(self.open()[:limit])

    async def find_by_marker(self, marker: str, *, limit: int = 200) -> tuple[PullRequest, ...]:
        def find() -> tuple[PullRequest, ...]:
            newest = [self._fresh(number) for number in sorted(self.pulls, reverse=True)][:limit]
            return tuple(pr for pr in newest if marker in pr.body)

        return await self._call("find_by_marker", find)

    async def get(self, number: int) -> PullRequest:
        return await self._call("get", lambda: self._shown(self._fresh(number)))

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        def make() -> PullRequest:
            if head not in self.remote.branches():
                raise HeadMissing(f"the branch {head} is not there")
            if any(pr.head.branch == head and not pr.is_fork for pr in self.open()):
                raise PullRequestExists(f"there is one of {head} already")
            kept = labels if self.labels_allowed else ()
            return self._shown(self._new(head, base, title=title, body=body, author=BOT, labels=kept))

        return await self._call("create", make)

    async def update(
        self,
        pr: PullRequest,
        *,
        title: str | None = None,
        body: str | None = None,
        labels: tuple[str, ...] | None = None,
    ) -> PullRequest:
        def change() -> PullRequest:
            now = self._fresh(pr.number)
            if now.version != pr.version:
                raise Conflict("the text was changed meanwhile")
            self.pulls[pr.number] = replace(
                now, title=title or now.title, body=now.body if body is None else body, version=(now.version or 0) + 1
            )
            return self._shown(self._fresh(pr.number))

        return await self._call("update", change)

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        return await self._call("comments", lambda: tuple(self.said.get(pr.number, ())))

    async def put_comment(self, pr: PullRequest, *, marker: str, text: str) -> int:
        def put() -> int:
            output = self.said.setdefault(pr.number, [])
            desired = PullComment(len(output) + 1, BOT, add_marker(text, marker), START)
            for place, comment in enumerate(output):
                if marker in comment.text and comment.author == BOT:
                    output[place] = replace(desired, id=comment.id)
                    return comment.id
            output.append(desired)
            return desired.id

        return await self._call("put_comment", put)

    async def close(self, pr: PullRequest, *, reason: str) -> PullRequest:
        await self.put_comment(pr, marker=CLOSE_MARKER, text=reason)

        def close() -> PullRequest:
            self.pulls[pr.number] = replace(self._fresh(pr.number), state="closed")
            return self.pulls[pr.number]

        return await self._call("close", close)

    async def reopen(self, pr: PullRequest) -> PullRequest:
        def reopen() -> PullRequest:
            if pr.head.branch not in self.remote.branches():
                raise HeadMissing("its branch is gone")
            self.pulls[pr.number] = replace(self._fresh(pr.number), state="open")
            return self._fresh(pr.number)

        return await self._call("reopen", reopen)

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        return await self._call("reviews", lambda: tuple(self.reviewed.get(pr.number, ())))

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        return next((pr for pr in self.pulls.values() if pr.merge_sha == sha), None)

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        return None

    async def get_merge_state(self, pr: PullRequest) -> MergeState:
        now = self._fresh(pr.number)
        return await self._call("merge_state", lambda: MergeState(now.state, now.head.sha, now.base.sha, True))

    async def find_status(self, sha: str, *, context: str) -> StatusState | None:
        return None

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        return True

    # -- inside ------------------------------------------------------------------------------------------------------

    async def _call[Value](self, name: str, work: Callable[[], Value]) -> Value:
        self.calls[name] += 1
        self.point(name, "before")
        result = work()
        self.point(name, "after")
        return result

    def _new(
        self,
        branch: str,
        base: str,
        *,
        title: str,
        body: str,
        author: ForgeAccount,
        labels: tuple[str, ...] = (),
        repository: str = "here",
    ) -> PullRequest:
        number = len(self.pulls) + 1
        self._minutes += 1
        now = START + timedelta(minutes=self._minutes)
        sha = self.remote.head(branch) if branch in self.remote.branches() else "0" * 40
        self.pulls[number] = PullRequest(
            number=number,
            url=f"https://git.example.net/net/fabric/pulls/{number}",
            state="open",
            title=title,
            body=body,
            head=PullHead(repository, branch, sha),
            base=PullBase(base, self.remote.head(base), "here"),
            author=author,
            created=now,
            updated=now,
            labels=labels,
            version=1,
        )
        return self.pulls[number]

    def _fresh(self, number: int) -> PullRequest:
        """As the forge sees it now: heads move with their branch, and a deleted one closes."""
        if number not in self.pulls:
            raise ForbiddenOrMissing(f"pulls/{number}: not found or not permitted")
        pr = self.pulls[number]
        if pr.state != "merged" and not pr.is_fork:
            if pr.head.branch not in self.remote.branches():
                pr = replace(pr, state="closed")
            elif pr.state == "open":
                pr = replace(pr, head=replace(pr.head, sha=self.remote.head(pr.head.branch)))
            self.pulls[number] = pr
        return pr

    def _shown(self, pr: PullRequest) -> PullRequest:
        """Forges show a new head late."""
        if self.stale_heads:
            self.stale_heads -= 1
            return replace(pr, head=replace(pr.head, sha="0" * 40))
        return pr
