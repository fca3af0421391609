"""The adapter for github.com and GitHub Enterprise Server.

Quirks:

* The head filter is ignored unless it has the form `owner:branch`.

* Only the message tells why a create failed, and labels cannot be set at creation.

* `mergeable` is computed on demand.

* A missing permission is often a 404.

* Writes must be at least a second apart.
"""

from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import Final, NoReturn

from gitops_ctl.core.errors import Conflict, Forbidden, Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_object, get_objects, get_str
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
from gitops_ctl.git.forge.errors import (
    BaseMissing,
    ForbiddenOrMissing,
    HeadMissing,
    NoDiff,
    PullRequestExists,
    RepositoryUnavailable,
)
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
from gitops_ctl.git.forge.rest import RestClient, RestResponse, find_time, get_next_link, get_time, quote_segment, take

WRITE_GAP_S: Final = 1.0
"""The minimum time between writes, from GitHub's "Best practices for using the REST API"."""

_READ: Final = "metadata: read and contents: read"
_PULLS: Final = "pull requests: write"
_ISSUES: Final = "issues: write"
_STATUSES: Final = "commit statuses: write"
_PAGE_SIZE: Final = "100"
_APP: Final = "[bot]"
_FORCE_PUSHED: Final = "head_ref_force_pushed"
_BASE_CHANGES: Final = ("base_ref_changed", "automatic_base_change_succeeded", "base_ref_force_pushed")

_REVIEW_STATES: Final[dict[str, ReviewState]] = {
    "APPROVED": "approved",
    "CHANGES_REQUESTED": "changes_requested",
    "COMMENTED": "commented",
    "DISMISSED": "dismissed",
    "PENDING": "pending",
}

_MERGE_BLOCKERS: Final = {
    "behind": "head is behind base",
    "blocked": "blocked by the rules of the branch",
    "dirty": "conflicts",
    "unstable": "a check is not successful",
}


def build_headers(token: str) -> dict[str, str]:
    """Return the headers of a request with an access token or an App's JWT."""
    return {
        "Authorization": f"Bearer {token}",
        "Accept": "application/vnd.github+json",
        "X-GitHub-Api-Version": "2022-11-28",
    }


class GithubAdapter:
    """A client for one GitHub project."""

    name = "github"

    def __init__(self, rest: RestClient, *, project: str) -> None:
        self._rest = rest
        self._project = project
        self._owner = project.partition("/")[0]
        self._root = "/repos/" + "/".join(quote_segment(part) for part in project.split("/"))
        self._login = ""

    async def get_repository(self) -> ForgeRepository:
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
            can_push=get_bool(obj, "permissions", "push") if "permissions" in obj else None,
        )

    async def get_branch(self, name: str) -> ForgeBranch | None:
        response = await self._rest.find(f"{self._root}/branches/{quote_segment(name)}", permission=_READ)
        if response is None:
            return None
        return ForgeBranch(
            name, get_str(response.object, "commit", "sha"), protected=get_bool(response.object, "protected")
        )

    async def find_open(self, head_branch: str, *, base: str) -> PullRequest | None:
        # Check again, because the list would contain everything if the filter were ignored.
        async for pr in self._list_pulls(state="open", base=base, head=f"{self._owner}:{head_branch}"):
            if pr.head.branch == head_branch and pr.base.branch == base and not pr.is_fork:
                return pr
        return None

    async def list_open(self, base: str, *, limit: int = 50) -> tuple[PullRequest, ...]:
        pulls = self._list_pulls(state="open", base=base, sort="updated", direction="desc")
        return tuple([pr async for pr in take(pulls, limit)])

    async def find_by_marker(self, marker: str, *, limit: int = 200) -> tuple[PullRequest, ...]:
        pulls = self._list_pulls(state="all", sort="updated", direction="desc")
        return tuple([pr async for pr in take(pulls, limit) if marker in pr.body])

    async def get(self, number: int) -> PullRequest:
        return _parse_pull((await self._rest.get(f"{self._root}/pulls/{number}", permission=_READ)).object)

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        payload: JsonObject = {"head": head, "base": base, "title": title, "body": body, "maintainer_can_modify": False}
        response = await self._rest.try_send("POST", f"{self._root}/pulls", payload)
        if response.status != 201:
            await self._raise_create_error(response, head=head, base=base)
        return await self._add_labels(_parse_pull(response.object), labels)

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
            pr = await self._patch(pr, payload)
        return await self._add_labels(pr, labels or ())

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        return tuple(
            [
                PullComment(
                    get_int(obj, "id"), get_account(obj, "user"), get_str(obj, "body"), get_time(obj, "updated_at")
                )
                async for obj in self._paginate(f"/issues/{pr.number}/comments")
            ]
        )

    async def put_comment(self, pr: PullRequest, *, marker: str, text: str) -> int:
        body = add_marker(text, marker)
        existing = await self._find_own_comment(pr, marker)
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
            async for obj in self._paginate(f"/pulls/{pr.number}/reviews", complete=True)
            if get_str(obj, "state") in _REVIEW_STATES
        ]
        # After a push that keeps the patch, GitHub rewrites `commit_id` of earlier approvals to the new head.
        if any(review.state == "approved" and not review.stale for review in reviews):
            forced_at = await self._read_event_times(pr, _FORCE_PUSHED)
            committed_at = await self._read_commit_time(pr.head.sha)
            reviews = [
                replace(review, stale=True)
                if review.at < committed_at or any(review.at <= at for at in forced_at)
                else review
                for review in reviews
            ]
        return tuple(sorted(reviews, key=lambda item: item.at))

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        try:
            async for obj in self._paginate(f"/commits/{quote_segment(sha)}/pulls"):
                merged = get_str(obj, "merge_commit_sha") == sha and get_str(obj, "merged_at")
                if merged and get_str(obj, "base", "repo", "full_name").lower() == self._project.lower():
                    return await self.get(get_int(obj, "number"))
        except Refused:
            return None  # 422: the forge does not know the commit (yet)
        return None

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        times = await self._read_event_times(pr, *_BASE_CHANGES)
        return max((at for at in times if pr.merged_at is None or at <= pr.merged_at), default=None)

    async def get_merge_state(self, pr: PullRequest) -> MergeState:
        obj = (await self._rest.get(f"{self._root}/pulls/{pr.number}", permission=_READ)).object
        fresh = _parse_pull(obj)
        return MergeState.from_pull(
            fresh, blocked=await self._list_blockers(fresh, obj) if fresh.state == "open" else ()
        )

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        line = format_status_text(text)
        path = f"{self._root}/commits/{quote_segment(sha)}/status"
        combined = (await self._rest.get(path, permission=_STATUSES, query={"per_page": _PAGE_SIZE})).object
        current = [
            tuple(get_str(obj, name) for name in ("context", "state", "description", "target_url"))
            for obj in get_objects(combined, "statuses")
        ]
        if (context, state, line, url) in current:
            return False
        payload: dict[str, JsonValue] = {"context": context, "state": state, "description": line}
        if url:
            payload["target_url"] = url
        await self._rest.send("POST", f"{self._root}/statuses/{quote_segment(sha)}", payload, permission=_STATUSES)
        return True

    async def get_verification(self, sha: str) -> str:
        obj = (await self._rest.get(f"{self._root}/commits/{quote_segment(sha)}", permission=_READ)).object
        verification = get_object(obj, "commit", "verification")
        return (
            "verified" if get_bool(verification, "verified") else get_str(verification, "reason", default="unverified")
        )

    async def _find_own_comment(self, pr: PullRequest, marker: str) -> PullComment | None:
        """Find the controller's comment. An App token cannot read its account, so any App's then matches."""
        comments = await self.list_comments(pr)
        if not self._login:
            try:
                self._login = get_str((await self._rest.get("/user", permission="a user's token")).object, "login")
            except ForbiddenOrMissing:
                apps = (item for item in comments if item.author.login.endswith(_APP) and marker in item.text)
                return next(apps, None)
        return find_own_comment(comments, login=self._login, marker=marker)

    async def _read_event_times(self, pr: PullRequest, *names: str) -> list[datetime]:
        """Return when the named events happened, by GitHub's clock."""
        events = self._paginate(f"/issues/{pr.number}/events", complete=True)
        return [get_time(obj, "created_at") async for obj in events if get_str(obj, "event") in names]

    async def _read_commit_time(self, sha: str) -> datetime:
        """Return the committer date.  A push without force, such as "Update branch", has no event that would date it."""
        # The response includes the patch of every file on the page.
        response = await self._rest.get(
            f"{self._root}/commits/{quote_segment(sha)}", permission=_READ, query={"per_page": "1"}
        )
        return get_time(response.object, "commit", "committer", "date")

    def _paginate(
        self, path: str, query: Mapping[str, str] | None = None, *, complete: bool = False
    ) -> AsyncIterator[JsonObject]:
        parameters = {"per_page": _PAGE_SIZE, **(query or {})}
        return self._rest.paginate(
            f"{self._root}{path}", permission=_READ, query=parameters, next_page=get_next_link, complete=complete
        )

    async def _list_pulls(self, **query: str) -> AsyncIterator[PullRequest]:
        async for obj in self._paginate("/pulls", query):
            yield _parse_pull(obj)

    async def _patch(self, pr: PullRequest, payload: JsonObject) -> PullRequest:
        response = await self._rest.send("PATCH", f"{self._root}/pulls/{pr.number}", payload, permission=_PULLS)
        return _parse_pull(response.object)

    async def _raise_create_error(self, response: RestResponse, *, head: str, base: str) -> NoReturn:
        """Raise the error for a failed create. Every cause is a 422, so the message decides."""
        detail = self._rest.format_error(response)
        message = f"{response.call}: {detail}"
        if response.status == 422:
            if "already exists" in detail:
                raise PullRequestExists(message)
            if "No commits between" in detail:
                raise NoDiff(message)
            if await self.get_branch(base) is None:
                raise BaseMissing(f"{response.call}: the base branch {base} does not exist")
            if await self.get_branch(head) is None:
                raise HeadMissing(f"{response.call}: the head branch {head} does not exist")
        self._rest.raise_for_status(response, permission=_PULLS)

    async def _add_labels(self, pr: PullRequest, labels: tuple[str, ...]) -> PullRequest:
        """Add the labels on a best-effort basis, and return the updated pull request."""
        missing = [name for name in labels if name not in pr.labels]
        if not missing:
            return pr
        with suppress(Forbidden, Refused, Conflict):
            for name in missing:
                if await self._rest.find(f"{self._root}/labels/{quote_segment(name)}", permission=_READ) is None:
                    payload = {"name": name, "color": LABEL_COLOUR, "description": LABEL_TEXT}
                    await self._rest.send("POST", f"{self._root}/labels", payload, permission=_ISSUES)
            path = f"{self._root}/issues/{pr.number}/labels"
            await self._rest.send("POST", path, {"labels": missing}, permission=_ISSUES)
        return await self.get(pr.number)

    async def _list_blockers(self, pr: PullRequest, obj: JsonObject) -> tuple[str, ...]:
        """Describe what blocks an open pull request from merging."""
        state = get_str(obj, "mergeable_state")
        reasons = ["draft"] if pr.draft else []
        if blocker := _MERGE_BLOCKERS.get(state):
            reasons.append(blocker)
        reviews = await self.list_reviews(pr)
        reasons += [
            f"changes requested by {review.user.login}"
            for review in select_latest_reviews(reviews)
            if review.state == "changes_requested"
        ]
        if state == "blocked":
            reasons += await self._list_rule_blockers(pr, given=len(select_approvals(reviews, head=pr.head.sha)))
        return tuple(reasons)

    async def _list_rule_blockers(self, pr: PullRequest, *, given: int) -> list[str]:
        """Describe the base branch's rules, as far as the token may read them."""
        path = f"{self._root}/rules/branches/{quote_segment(pr.base.branch)}"
        response = await self._rest.find(path, permission=_READ)
        return ["protection not readable"] if response is None else _describe_rules(response.objects, given=given)


def _describe_rules(rules: tuple[JsonObject, ...], *, given: int) -> list[str]:
    reasons = []
    for rule in rules:
        match get_str(rule, "type"):
            case "pull_request":
                needed = get_int(rule, "parameters", "required_approving_review_count")
                if given < needed:
                    reasons.append(f"approvals missing: {given} of {needed}")
                if get_bool(rule, "parameters", "require_code_owner_review"):
                    reasons.append("a code owner has to approve")
            case "required_signatures":
                reasons.append("all commits have to be signed")
            case "merge_queue":
                reasons.append("goes through the merge queue")
            case "required_status_checks":
                checks = get_objects(rule, "parameters", "required_status_checks")
                reasons += [f"needs the check {get_str(check, 'context')}" for check in checks]
    return reasons


def _parse_pull(obj: JsonObject) -> PullRequest:
    """Parse a pull request. List responses lack `merged`, so `merged_at` is used."""
    merged = bool(get_str(obj, "merged_at"))
    mergeable = obj.get("mergeable")
    return PullRequest(
        number=get_int(obj, "number"),
        url=get_str(obj, "html_url"),
        state="merged" if merged else "open" if get_str(obj, "state") == "open" else "closed",
        title=get_str(obj, "title"),
        body=get_str(obj, "body"),
        head=PullHead(_get_repository_id(obj, "head"), get_str(obj, "head", "ref"), get_str(obj, "head", "sha")),
        base=PullBase(get_str(obj, "base", "ref"), get_str(obj, "base", "sha"), _get_repository_id(obj, "base")),
        author=get_account(obj, "user"),
        created=get_time(obj, "created_at"),
        updated=get_time(obj, "updated_at"),
        draft=get_bool(obj, "draft"),
        labels=tuple(get_str(label, "name") for label in get_objects(obj, "labels")),
        mergeable=mergeable if isinstance(mergeable, bool) else None,
        merge_sha=get_str(obj, "merge_commit_sha") if merged else "",
        merged_at=find_time(obj, "merged_at"),
        merged_by=find_account(obj, "merged_by"),
    )


def _get_repository_id(obj: JsonObject, side: str) -> str:
    """Return the ID of the head or base repository, or an empty string if it was deleted."""
    number = get_int(obj, side, "repo", "id")
    return str(number) if number else ""


def _parse_review(obj: JsonObject, *, head: str) -> PullReview:
    commit = get_str(obj, "commit_id")
    state = _REVIEW_STATES[get_str(obj, "state")]
    return PullReview(
        user=get_account(obj, "user"),
        state=state,
        commit=commit,
        at=get_time(obj, "submitted_at"),
        stale=commit != head,
        dismissed=state == "dismissed",
    )
