"""The adapter for Gitea and Forgejo (REST `/api/v1`).

Quirks, each observed on a real server:

* Pull requests cannot be filtered by head, and an open one may have no changes.

* When the head branch is deleted, its ref is rewritten and only its label keeps the name.

* The head of a merged pull request follows its branch when that is used again. Only its ref stays.

* An update returns 201.

* `mergeable: false` can also mean that the server is still comparing.
"""

from collections.abc import AsyncIterator
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final, Literal

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Forbidden, Refused, Unavailable
from gitops_ctl.core.json_value import (
    JsonObject,
    JsonValue,
    get_bool,
    get_int,
    get_list,
    get_object,
    get_objects,
    get_str,
)
from gitops_ctl.git.forge.comments import (
    CLOSE_MARKER,
    LABEL_COLOUR,
    LABEL_TEXT,
    add_marker,
    find_account,
    find_own_comment,
    format_status_text,
    get_account,
)
from gitops_ctl.git.forge.errors import BaseMissing, Conflict, HeadMissing, PullRequestExists, RepositoryUnavailable
from gitops_ctl.git.forge.model import (
    ForgeBranch,
    ForgeRepository,
    MergeState,
    PullBase,
    PullComment,
    PullHead,
    PullRequest,
    PullReview,
    ReviewState,
    StatusState,
    select_approvals,
    select_latest_reviews,
)
from gitops_ctl.git.forge.rest import (
    MAX_PAGES,
    RestClient,
    RestResponse,
    find_time,
    get_next_link,
    get_time,
    quote_segment,
    take,
)

_READ: Final = "read access to the repository"
_PULLS: Final = "write access to pull requests"
_ISSUES: Final = "write access to issues"
_USER: Final = "the scope read:user"
_STATUSES: Final = "write access to the repository"
_PAGE_SIZE: Final = "50"
_MAX_EMPTY_PAGES: Final = 10
_SIGNATURE_NOTE: Final = (
    "branch protection is not fully readable: if it requires signed commits, give the server a signing key, or "
    "merge on a workstation with a signed merge commit"
)

_REVIEW_STATES: Final[dict[str, ReviewState]] = {
    "APPROVED": "approved",
    "REQUEST_CHANGES": "changes_requested",
    "COMMENT": "commented",
    "PENDING": "pending",
}
"""A review request is not a review, so it has no entry."""


@dataclass(frozen=True, slots=True)
class Dialect:
    """The differences between the two servers: the name, and whether bodies use optimistic locking."""

    name: Literal["gitea", "forgejo"]
    locks: bool


GITEA: Final = Dialect("gitea", locks=True)
FORGEJO: Final = Dialect("forgejo", locks=False)


class GiteaAdapter:
    """A client for one Gitea or Forgejo project."""

    def __init__(self, rest: RestClient, *, project: str) -> None:
        self._rest = rest
        self._project = project
        self._root = "/repos/" + "/".join(quote_segment(part) for part in project.split("/"))
        self._dialect: Dialect | None = None
        self._login = ""

    @property
    def name(self) -> str:
        return (self._dialect or GITEA).name

    async def get_repository(self) -> ForgeRepository:
        await self._detect_dialect()
        obj = (await self._rest.get(self._root, permission=_READ)).object
        full_name = get_str(obj, "full_name")
        if full_name.lower() != self._project.lower():
            raise RepositoryUnavailable(f"the project {self._project} was moved to {full_name}")
        return ForgeRepository(
            id=str(get_int(obj, "id")),
            full_name=full_name,
            default_branch=get_str(obj, "default_branch"),
            clone_url=get_str(obj, "clone_url"),
            archived=get_bool(obj, "archived"),
            can_push=get_bool(obj, "permissions", "push"),
        )

    async def get_branch(self, name: str) -> ForgeBranch | None:
        obj = await self._find_branch(name)
        if obj is None:
            return None
        return ForgeBranch(
            name=name,
            sha=get_str(obj, "commit", "id"),
            protected=get_bool(obj, "protected"),
            can_push=get_bool(obj, "user_can_push"),
            required_approvals=get_int(obj, "required_approvals"),
        )

    async def find_open(self, head_branch: str, *, base: str) -> PullRequest | None:
        async for pr in self._list_pulls("open", base=base):
            if pr.head.branch == head_branch and not pr.is_fork:
                return pr
        return None

    async def list_open(self, base: str, *, limit: int = 50) -> tuple[PullRequest, ...]:
        return tuple([pr async for pr in take(self._list_pulls("open", base=base), limit)])

    async def find_by_marker(self, marker: str, *, limit: int = 200) -> tuple[PullRequest, ...]:
        return tuple([pr async for pr in take(self._list_pulls("all"), limit) if marker in pr.body])

    async def get(self, number: int) -> PullRequest:
        return self._parse_pull((await self._rest.get(f"{self._root}/pulls/{number}", permission=_READ)).object)

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        payload: JsonObject = {"head": head, "base": base, "title": title, "body": body}
        response = await self._rest.try_send("POST", f"{self._root}/pulls", payload)
        if response.status != 201:
            await self._raise_create_error(response, head=head, base=base)
        pr = self._parse_pull(response.object)
        return await self._add_labels(pr, labels)

    async def update(
        self,
        pr: PullRequest,
        *,
        title: str | None = None,
        body: str | None = None,
        labels: tuple[str, ...] | None = None,
    ) -> PullRequest:
        payload: dict[str, JsonValue] = {}
        if title is not None:
            payload["title"] = title
        if body is not None:
            payload["body"] = body
        if payload:
            if pr.version is not None:
                payload["content_version"] = pr.version
            pr = await self._patch(pr, payload)
        return await self._add_labels(pr, labels or ())

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        # This endpoint is not paginated.
        comments = (await self._rest.get(f"{self._root}/issues/{pr.number}/comments", permission=_READ)).objects
        return tuple(
            PullComment(get_int(obj, "id"), get_account(obj, "user"), get_str(obj, "body"), get_time(obj, "updated_at"))
            for obj in comments
        )

    async def put_comment(self, pr: PullRequest, *, marker: str, text: str) -> int:
        body = add_marker(text, marker)
        existing = find_own_comment(await self.list_comments(pr), login=await self._get_own_login(), marker=marker)
        if existing is None:
            path = f"{self._root}/issues/{pr.number}/comments"
            return get_int((await self._rest.send("POST", path, {"body": body}, permission=_ISSUES)).object, "id")
        if existing.text != body:
            path = f"{self._root}/issues/comments/{existing.id}"
            await self._rest.send("PATCH", path, {"body": body}, permission=_ISSUES)
        return existing.id

    async def close(self, pr: PullRequest, *, reason: str) -> PullRequest:
        await self.put_comment(pr, marker=CLOSE_MARKER, text=reason)
        return await self._patch(pr, {"state": "closed"})

    async def reopen(self, pr: PullRequest) -> PullRequest:
        if await self.get_branch(pr.head.branch) is None:
            raise HeadMissing(f"the branch {pr.head.branch} of pull request {pr.number} does not exist")
        return await self._patch(pr, {"state": "open"})

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        reviews = [
            _parse_review(obj, head=pr.head.sha)
            async for obj in self._paginate(f"/pulls/{pr.number}/reviews")
            if get_str(obj, "state") in _REVIEW_STATES
        ]
        return tuple(sorted(reviews, key=lambda item: item.at))

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        response = await self._rest.find(f"{self._root}/commits/{quote_segment(sha)}/pull", permission=_READ)
        if response is None:
            return None
        pr = self._parse_pull(response.object)
        if pr.state != "merged" or pr.merge_sha != sha:
            return None
        return replace(pr, head=replace(pr.head, sha=await self._read_merged_head(pr)))

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        """Read the timeline up to the merge. It has no `link` header, and a page of only code comments is empty."""
        changed_at, empty_pages = None, 0
        for page in range(1, MAX_PAGES + 1):
            query = {"limit": _PAGE_SIZE, "page": str(page)}
            response = await self._rest.get(f"{self._root}/issues/{pr.number}/timeline", permission=_READ, query=query)
            for event in response.objects if response.body else ():
                if get_str(event, "type") == "merge_pull":
                    return changed_at
                if get_str(event, "type") == "change_target_branch":
                    changed_at = get_time(event, "created_at")
            empty_pages = 0 if response.body else empty_pages + 1
            if empty_pages > _MAX_EMPTY_PAGES:
                break
        raise Unavailable(f"the timeline of pull request {pr.number} shows no merge", code=ErrorCode.FORGE_UNAVAILABLE)

    async def get_merge_state(self, pr: PullRequest) -> MergeState:
        fresh = await self.get(pr.number)
        if fresh.state != "open":
            return MergeState.from_pull(fresh, blocked=())
        branch = await self._find_branch(fresh.base.branch) or {}
        state = MergeState.from_pull(fresh, blocked=await self._list_blockers(fresh, branch))
        return replace(state, notes=await self._list_signature_notes(fresh)) if get_bool(branch, "protected") else state

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        line = format_status_text(text)
        current = [
            tuple(get_str(obj, name) for name in ("context", "status", "description", "target_url"))
            for obj in get_objects(await self._get_statuses(sha), "statuses")
        ]
        if (context, state, line, url) in current:
            return False
        payload: JsonObject = {"context": context, "state": state, "description": line, "target_url": url}
        await self._rest.send("POST", f"{self._root}/statuses/{quote_segment(sha)}", payload, permission=_STATUSES)
        return True

    async def get_verification(self, sha: str) -> str:
        obj = (await self._rest.get(f"{self._root}/git/commits/{quote_segment(sha)}", permission=_READ)).object
        verification = get_object(obj, "commit", "verification")
        return (
            "verified" if get_bool(verification, "verified") else get_str(verification, "reason", default="unverified")
        )

    async def _detect_dialect(self) -> None:
        if self._dialect is not None:
            return
        version = get_str((await self._rest.get("/version", permission=_READ)).object, "version")
        if "+gitea-" in version:
            self._dialect = FORGEJO
            return
        own = replace(self._rest, base=self._rest.base.removesuffix("/v1") + "/forgejo/v1")
        self._dialect = GITEA if await own.find("/version", permission=_READ) is None else FORGEJO

    async def _get_own_login(self) -> str:
        if not self._login:
            self._login = get_str((await self._rest.get("/user", permission=_USER)).object, "login")
        return self._login

    async def _read_merged_head(self, pr: PullRequest) -> str:
        name = f"pull/{pr.number}/head"
        response = await self._rest.find(f"{self._root}/git/refs/{quote_segment(name)}", permission=_READ)
        refs = () if response is None else response.objects
        return next((get_str(ref, "object", "sha") for ref in refs if ref.get("ref") == f"refs/{name}"), pr.head.sha)

    async def _find_branch(self, name: str) -> JsonObject | None:
        response = await self._rest.find(f"{self._root}/branches/{quote_segment(name)}", permission=_READ)
        return None if response is None else response.object

    async def _get_statuses(self, sha: str) -> JsonObject:
        query = {"limit": _PAGE_SIZE}
        return (
            await self._rest.get(f"{self._root}/commits/{quote_segment(sha)}/status", permission=_READ, query=query)
        ).object

    def _paginate(self, path: str, **query: str) -> AsyncIterator[JsonObject]:
        return self._rest.paginate(
            f"{self._root}{path}", permission=_READ, query={"limit": _PAGE_SIZE, **query}, next_page=get_next_link
        )

    async def _list_pulls(self, state: str, *, base: str = "") -> AsyncIterator[PullRequest]:
        filters = {"base_branch": base} if base else {}
        async for obj in self._paginate("/pulls", state=state, sort="recentupdate", **filters):
            pr = self._parse_pull(obj)
            if not base or pr.base.branch == base:
                yield pr

    async def _patch(self, pr: PullRequest, payload: JsonObject) -> PullRequest:
        response = await self._rest.send("PATCH", f"{self._root}/pulls/{pr.number}", payload, permission=_PULLS)
        return self._parse_pull(response.object)

    async def _raise_create_error(self, response: RestResponse, *, head: str, base: str) -> None:
        """Raise the error for a failed create. A missing branch and a missing permission are both 404."""
        if response.status == 409:
            raise PullRequestExists(f"{response.call}: {self._rest.format_error(response)}")
        if response.status == 404:
            if await self.get_branch(base) is None:
                raise BaseMissing(f"{response.call}: the base branch {base} does not exist")
            if await self.get_branch(head) is None:
                raise HeadMissing(f"{response.call}: the head branch {head} does not exist")
        self._rest.raise_for_status(response, permission=_PULLS)

    async def _add_labels(self, pr: PullRequest, labels: tuple[str, ...]) -> PullRequest:
        """Add the labels on a best-effort basis, and return the updated pull request."""
        if set(labels) <= set(pr.labels):
            return pr
        with suppress(Forbidden, Refused, Conflict):
            ids = {get_str(obj, "name"): get_int(obj, "id") async for obj in self._paginate("/labels")}
            for name in labels:
                if name not in ids:
                    payload = {"name": name, "color": f"#{LABEL_COLOUR}", "description": LABEL_TEXT}
                    created = await self._rest.send("POST", f"{self._root}/labels", payload, permission=_ISSUES)
                    ids[name] = get_int(created.object, "id")
            chosen: JsonObject = {"labels": [ids[name] for name in labels]}
            await self._rest.send("POST", f"{self._root}/issues/{pr.number}/labels", chosen, permission=_ISSUES)
        return await self.get(pr.number)

    async def _list_signature_notes(self, pr: PullRequest) -> tuple[str, ...]:
        """Describe what required signatures would need. Only an administrator can read that setting."""
        verification = await self.get_verification(pr.head.sha)
        unverified = f"the server does not verify the head ({verification}): give the signing key to the bot's account"
        return (_SIGNATURE_NOTE,) if verification == "verified" else (_SIGNATURE_NOTE, unverified)

    async def _list_blockers(self, pr: PullRequest, branch: JsonObject) -> tuple[str, ...]:
        """Describe what blocks an open pull request from merging."""
        reviews = await self.list_reviews(pr)
        given = len(select_approvals(reviews, head=pr.head.sha))
        needed = get_int(branch, "required_approvals")
        reasons = ["draft"] if pr.draft else []
        if given < needed:
            reasons.append(f"approvals missing: {given} of {needed}")
        reasons += [
            f"changes requested by {review.user.login}"
            for review in select_latest_reviews(reviews)
            if review.state == "changes_requested" and not review.dismissed
        ]
        if get_bool(branch, "enable_status_check"):
            reasons += await self._list_missing_checks(pr.head.sha, branch)
        if pr.mergeable is None:
            reasons.append("conflicts, or the forge is still comparing")
        return tuple(reasons)

    async def _list_missing_checks(self, sha: str, branch: JsonObject) -> list[str]:
        passed = {
            get_str(obj, "context")
            for obj in get_objects(await self._get_statuses(sha), "statuses")
            if get_str(obj, "status") == "success"
        }
        required = [name for name in get_list(branch, "status_check_contexts") if isinstance(name, str)]
        return [f"check not successful: {name}" for name in required if name not in passed]

    def _parse_pull(self, obj: JsonObject) -> PullRequest:
        """Parse a pull request. The head's label keeps the branch name even if its ref is rewritten."""
        merged = get_bool(obj, "merged")
        return PullRequest(
            number=get_int(obj, "number"),
            url=get_str(obj, "html_url"),
            state="merged" if merged else "open" if get_str(obj, "state") == "open" else "closed",
            title=get_str(obj, "title"),
            body=get_str(obj, "body"),
            head=PullHead(
                _get_repository_id(obj, "head"),
                get_str(obj, "head", "label").rpartition(":")[2],
                get_str(obj, "head", "sha"),
            ),
            base=PullBase(get_str(obj, "base", "ref"), get_str(obj, "base", "sha"), _get_repository_id(obj, "base")),
            author=get_account(obj, "user"),
            created=get_time(obj, "created_at"),
            updated=get_time(obj, "updated_at"),
            draft=get_bool(obj, "draft"),
            labels=tuple(get_str(label, "name") for label in get_objects(obj, "labels")),
            mergeable=True if get_bool(obj, "mergeable") else None,
            merge_sha=get_str(obj, "merge_commit_sha") if merged else "",
            merged_at=find_time(obj, "merged_at") if merged else None,
            merged_by=find_account(obj, "merged_by") if merged else None,
            version=self._get_version(obj),
        )

    def _get_version(self, obj: JsonObject) -> int | None:
        locks = (self._dialect or GITEA).locks and "content_version" in obj
        return get_int(obj, "content_version") if locks else None


def _get_repository_id(obj: JsonObject, side: str) -> str:
    """Return the ID of the head or base repository, or an empty string if it was deleted."""
    number = get_int(obj, side, "repo_id")
    return str(number) if number > 0 else ""


def _parse_review(obj: JsonObject, *, head: str) -> PullReview:
    commit = get_str(obj, "commit_id")
    dismissed = get_bool(obj, "dismissed")
    return PullReview(
        user=get_account(obj, "user"),
        state="dismissed" if dismissed else _REVIEW_STATES[get_str(obj, "state")],
        commit=commit,
        at=get_time(obj, "submitted_at"),
        stale=get_bool(obj, "stale") or commit != head,
        dismissed=dismissed,
        official=get_bool(obj, "official"),
    )
