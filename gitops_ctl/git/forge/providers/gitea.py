"""The adapter for Gitea and Forgejo (REST `/api/v1`).

Quirks, each observed on a real server:

* Pull requests cannot be filtered by head, and an open one may have no changes.
* When the head branch is deleted, its ref is rewritten and only its label keeps the name.
* The head of a merged pull request follows its branch when that is used again. Only its ref stays.
* A push to a closed pull request updates neither its ref nor `mergeable`, and nor does a reopening by the API.
* An update returns 201.
* `mergeable: false` can also mean that the server is still comparing.
"""

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime
from typing import ClassVar, Final, Literal

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.json_value import (
    JsonObject,
    get_bool,
    get_int,
    get_list,
    get_objects,
    get_str,
)
from gitops_ctl.git.forge.comments import (
    LABEL_COLOUR,
    LABEL_TEXT,
    format_status_text,
    get_account,
    parse_comment,
    parse_status_state,
)
from gitops_ctl.git.forge.errors import PullRequestExists
from gitops_ctl.git.forge.model import (
    ForgeBranch,
    ForgeRepository,
    MergeState,
    PullComment,
    PullRequest,
    PullReview,
    ReviewState,
    StatusState,
    select_approvals,
)
from gitops_ctl.git.forge.providers.base import TokenPermissions
from gitops_ctl.git.forge.providers.github_style import (
    GithubStyleAdapter,
    describe_change_requests,
    parse_pull,
    parse_verification,
)
from gitops_ctl.git.forge.rest import (
    MAX_PAGES,
    get_next_link,
    get_time,
    quote_segment,
)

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
"""Maps Gitea's review states to ours. A review request is not a review, so it has no entry."""


class GiteaAdapter(GithubStyleAdapter):
    """A client for one Gitea or Forgejo project. Only Gitea has an optimistic lock on the text of a pull request."""

    _NEEDS = TokenPermissions(
        read="read access to the repository",
        pulls="write access to pull requests",
        comments="write access to issues",
        statuses="write access to the repository",
        user="the scope read:user",
    )
    # A push, a review and a dismissal each add to the timeline, which sets `updated_at`: see `updateCommentInfos` in
    # Gitea's models/issues/comment.go. The API has neither ETags nor a rate limit.
    _LATEST_PULLS: ClassVar[Mapping[str, str]] = {"state": "all", "sort": "recentupdate", "limit": "5"}
    _dialect: Literal["gitea", "forgejo"] | None = None

    @property
    def name(self) -> str:
        return self._dialect or "gitea"

    async def get_repository(self) -> ForgeRepository:
        self._dialect = self._dialect or await self._detect_dialect()
        return await super().get_repository()

    async def get_branch(self, name: str) -> ForgeBranch | None:
        obj = await self._find_branch(name)
        return None if obj is None else ForgeBranch(name, get_str(obj, "commit", "id"))

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        payload: JsonObject = {"head": head, "base": base, "title": title, "body": body}
        response = await self._rest.try_send("POST", f"{self._root}/pulls", payload)
        if response.status == 409:
            raise PullRequestExists(f"{response.call}: {self._rest.format_error(response)}")
        if response.status != 201:
            await self._raise_create_error(response, head=head, base=base, unclear=(404,))
        return await self._add_labels(self._parse_pull(response.object), labels)

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        # This endpoint is not paginated.
        return tuple(map(parse_comment, (await self._get(f"/issues/{pr.number}/comments")).objects))

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        reviews = [
            _parse_review(obj, head=pr.head.sha)
            async for obj in self._paginate(f"/pulls/{pr.number}/reviews")
            if get_str(obj, "state") in _REVIEW_STATES
        ]
        return tuple(sorted(reviews, key=lambda item: item.at))

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        response = await self._find(f"/commits/{quote_segment(sha)}/pull")
        if response is None:
            return None
        pr = self._parse_pull(response.object)
        if pr.state != "merged" or pr.merge_sha != sha:
            return None
        return replace(pr, head=replace(pr.head, sha=await self._read_merged_head(pr)))

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        """Return when the pull request's base branch was last changed before the merge, or None.

        The timeline is read up to the merge event; Unavailable is raised if that of a merged pull request has none. It
        has no `link` header, and a page of only code comments is empty.
        """
        changed_at = None
        empty_pages = 0
        for page in range(1, MAX_PAGES + 1):
            query = {"limit": _PAGE_SIZE, "page": str(page)}
            response = await self._get(f"/issues/{pr.number}/timeline", query)
            if response.body:
                for event in response.objects:
                    if get_str(event, "type") == "merge_pull":
                        return changed_at
                    if get_str(event, "type") == "change_target_branch":
                        changed_at = get_time(event, "created_at")
                empty_pages = 0
            else:
                empty_pages += 1
            if empty_pages > _MAX_EMPTY_PAGES:
                if pr.state == "open":
                    return changed_at
                break
        raise Unavailable(f"the timeline of pull request {pr.number} shows no merge", code=ErrorCode.FORGE_UNAVAILABLE)

    async def get_merge_state(self, pr: PullRequest) -> MergeState:
        fresh = await self.get(pr.number)
        if fresh.state != "open":
            return MergeState.from_pull(fresh, blocked=())
        branch = await self._find_branch(fresh.base.branch) or {}
        state = MergeState.from_pull(fresh, blocked=await self._list_blockers(fresh, branch))
        rule = await self._read_signature_rule(branch)
        return await self._add_verification(replace(state, notes=(_SIGNATURE_NOTE,) if rule is None else ()), rule=rule)

    async def read_signature_rule(self, branch: str) -> bool | None:
        return await self._read_signature_rule(await self._find_branch(branch) or {})

    async def get_verification(self, sha: str) -> str:
        return parse_verification((await self._get(f"/git/commits/{quote_segment(sha)}")).object)

    async def find_status(self, sha: str, *, context: str) -> StatusState | None:
        states = {get_str(obj, "context"): get_str(obj, "status") for obj in await self._list_statuses(sha)}
        return parse_status_state(states.get(context, ""))

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        line = format_status_text(text)
        current = [
            tuple(get_str(obj, name) for name in ("context", "status", "description", "target_url"))
            for obj in await self._list_statuses(sha)
        ]
        if (context, state, line, url) in current:
            return False
        payload: JsonObject = {"context": context, "state": state, "description": line, "target_url": url}
        await self._send("POST", f"/statuses/{quote_segment(sha)}", payload, self._NEEDS.statuses)
        return True

    def _get_push_mark(self, pull: JsonObject, branch: str) -> str:
        # In any state, `base.sha` is the current tip: see `ToAPIPullRequests` in Gitea's services/convert/pull.go.
        return get_str(pull, "base", "sha") if get_str(pull, "base", "ref") == branch else ""

    async def _detect_dialect(self) -> Literal["gitea", "forgejo"]:
        version = get_str((await self._rest.get("/version", permission=self._NEEDS.read)).object, "version")
        if "+gitea-" in version:
            return "forgejo"
        own = replace(self._rest, base=self._rest.base.removesuffix("/v1") + "/forgejo/v1")
        return "gitea" if await own.find("/version", permission=self._NEEDS.read) is None else "forgejo"

    async def _read_merged_head(self, pr: PullRequest) -> str:
        name = f"pull/{pr.number}/head"
        response = await self._find(f"/git/refs/{quote_segment(name)}")
        if response is None:
            return pr.head.sha
        refs = response.objects
        return next((get_str(ref, "object", "sha") for ref in refs if ref.get("ref") == f"refs/{name}"), pr.head.sha)

    async def _find_branch(self, name: str) -> JsonObject | None:
        response = await self._find(f"/branches/{quote_segment(name)}")
        return None if response is None else response.object

    async def _read_signature_rule(self, branch: JsonObject) -> bool | None:
        if not get_bool(branch, "protected"):
            return False
        # Only an administrator gets the rule's name: see `ToBranch` in Gitea's services/convert/convert.go.
        name = get_str(branch, "effective_branch_protection_name")
        response = await self._find(f"/branch_protections/{quote_segment(name)}") if name else None
        return None if response is None else get_bool(response.object, "require_signed_commits")

    async def _list_statuses(self, sha: str) -> Sequence[JsonObject]:
        combined = await self._get(f"/commits/{quote_segment(sha)}/status", {"limit": _PAGE_SIZE})
        return get_objects(combined.object, "statuses")

    def _paginate(self, path: str, **query: str) -> AsyncIterator[JsonObject]:
        return self._rest.paginate(
            f"{self._root}{path}",
            permission=self._NEEDS.read,
            query={"limit": _PAGE_SIZE, **query},
            next_page=get_next_link,
        )

    async def _list_pulls(
        self, state: Literal["open", "all"], *, base: str = "", head: str = ""
    ) -> AsyncIterator[PullRequest]:
        filters = {"base_branch": base} if base else {}
        async for obj in self._paginate("/pulls", state=state, sort="recentupdate", **filters):
            pr = self._parse_pull(obj)
            if not base or pr.base.branch == base:
                yield pr

    async def _post_labels(self, pr: PullRequest, labels: tuple[str, ...]) -> None:
        ids = {get_str(obj, "name"): get_int(obj, "id") async for obj in self._paginate("/labels")}
        for name in labels:
            if name not in ids:
                payload = {"name": name, "color": f"#{LABEL_COLOUR}", "description": LABEL_TEXT}
                ids[name] = get_int((await self._send("POST", "/labels", payload, self._NEEDS.comments)).object, "id")
        chosen: JsonObject = {"labels": [ids[name] for name in labels]}
        await self._send("POST", f"/issues/{pr.number}/labels", chosen, self._NEEDS.comments)

    async def _list_blockers(self, pr: PullRequest, branch: JsonObject) -> tuple[str, ...]:
        """Return the reasons why an open pull request cannot be merged. `branch` is its base branch from the API."""
        reviews = await self.list_reviews(pr)
        given = len(select_approvals(reviews, head=pr.head.sha))
        needed = get_int(branch, "required_approvals")
        reasons = ["draft"] if pr.draft else []
        if given < needed:
            reasons.append(f"approvals missing: {given} of {needed}")
        reasons += describe_change_requests(reviews)
        if get_bool(branch, "enable_status_check"):
            reasons += await self._list_missing_checks(pr.head.sha, branch)
        if pr.mergeable is None:
            reasons.append("conflicts, or the forge is still comparing")
        return tuple(reasons)

    async def _list_missing_checks(self, sha: str, branch: JsonObject) -> list[str]:
        passed = {
            get_str(obj, "context") for obj in await self._list_statuses(sha) if get_str(obj, "status") == "success"
        }
        required = [name for name in get_list(branch, "status_check_contexts") if isinstance(name, str)]
        return [f"check not successful: {name}" for name in required if name not in passed]

    def _parse_pull(self, obj: JsonObject) -> PullRequest:
        """Parse a pull request from the API. The head branch is read from its label, which survives a deletion."""
        branch = get_str(obj, "head", "label").rpartition(":")[2]
        has_lock = self.name == "gitea" and "content_version" in obj
        return replace(
            parse_pull(obj, merged=get_bool(obj, "merged"), head_branch=branch, repository_id=("repo_id",)),
            mergeable=True if get_bool(obj, "mergeable") else None,
            version=get_int(obj, "content_version") if has_lock else None,
        )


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
    )
