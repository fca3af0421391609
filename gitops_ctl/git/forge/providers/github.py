"""The adapter for github.com, ghe.com and GitHub Enterprise Server.

Quirks:

* The head filter is ignored unless it has the form `owner:branch`.
* Only the message tells why a create failed, and labels cannot be set at creation.
* `mergeable` is computed on demand.
* A missing permission is often a 404.
* Writes must be at least a second apart.
"""

import re
from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import ClassVar, Final, Literal

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_int, get_objects, get_str
from gitops_ctl.git.forge.comments import (
    LABEL_COLOUR,
    LABEL_TEXT,
    format_status_text,
    get_account,
    parse_comment,
    parse_status_state,
)
from gitops_ctl.git.forge.errors import (
    ForbiddenOrMissing,
    NoDiff,
    PullRequestExists,
)
from gitops_ctl.git.forge.model import (
    ForgeBranch,
    MergeState,
    PullComment,
    PullRequest,
    PullReview,
    QueuedMerge,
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
from gitops_ctl.git.forge.rest import get_next_link, get_time, quote_segment

WRITE_GAP_S: Final = 1.0
"""The minimum time between writes, from GitHub's "Best practices for using the REST API"."""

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


class GithubAdapter(GithubStyleAdapter):
    """A client for one GitHub project."""

    name = "github"
    _NEEDS = TokenPermissions(
        read="metadata: read and contents: read",
        pulls="pull requests: write",
        comments="issues: write",
        statuses="commit statuses: write",
        user="a user's token",
    )
    # While nothing changes, this costs none of the rate limit: see "Use conditional requests" in GitHub's "Best
    # practices for using the REST API".
    _LATEST_PULLS: ClassVar[Mapping[str, str]] = {
        "state": "all",
        "sort": "updated",
        "direction": "desc",
        "per_page": "5",
        "page": "1",
    }

    async def get_branch(self, name: str) -> ForgeBranch | None:
        response = await self._find(f"/branches/{quote_segment(name)}")
        return None if response is None else ForgeBranch(name, get_str(response.object, "commit", "sha"))

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        payload: JsonObject = {"head": head, "base": base, "title": title, "body": body, "maintainer_can_modify": False}
        response = await self._rest.try_send("POST", f"{self._root}/pulls", payload)
        if response.status != 201:
            detail = self._rest.format_error(response)
            if response.status == 422 and "already exists" in detail:
                raise PullRequestExists(f"{response.call}: {detail}")
            if response.status == 422 and "No commits between" in detail:
                raise NoDiff(f"{response.call}: {detail}")
            await self._raise_create_error(response, head=head, base=base, unclear=(422,))
        return await self._add_labels(self._parse_pull(response.object), labels)

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        return tuple([parse_comment(obj) async for obj in self._paginate(f"/issues/{pr.number}/comments")])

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
        obj = (await self._get(f"/pulls/{pr.number}")).object
        fresh = self._parse_pull(obj)
        if fresh.state != "open":
            return MergeState.from_pull(fresh, blocked=())
        state = MergeState.from_pull(fresh, blocked=await self._list_blockers(fresh, obj))
        if get_str(obj, "mergeable_state") != "blocked":
            return state
        return await self._add_verification(state, rule=await self.read_signature_rule(fresh.base.branch))

    async def read_signature_rule(self, branch: str) -> bool | None:
        """Anyone may read the rulesets, but only an administrator the details of a classic branch protection."""
        with suppress(ForbiddenOrMissing):  # a private repository on the free plan has no rulesets
            rules = self._paginate(f"/rules/branches/{quote_segment(branch)}")
            if "required_signatures" in [get_str(rule, "type") async for rule in rules]:
                return True
        response = await self._find(f"/branches/{quote_segment(branch)}")
        return None if response and get_bool(response.object, "protection", "enabled") else False

    async def get_verification(self, sha: str) -> str:
        return parse_verification((await self._get(f"/commits/{quote_segment(sha)}", {"per_page": "1"})).object)

    async def find_status(self, sha: str, *, context: str) -> StatusState | None:
        states = {get_str(obj, "context"): get_str(obj, "state") for obj in await self._list_statuses(sha)}
        return parse_status_state(states.get(context, ""))

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        line = format_status_text(text)
        current = [
            tuple(get_str(obj, name) for name in ("context", "state", "description", "target_url"))
            for obj in await self._list_statuses(sha)
        ]
        if (context, state, line, url) in current:
            return False
        payload: dict[str, JsonValue] = {"context": context, "state": state, "description": line}
        if url:
            payload["target_url"] = url
        await self._send("POST", f"/statuses/{quote_segment(sha)}", payload, self._NEEDS.statuses)
        return True

    async def list_queued(self, base: str) -> tuple[QueuedMerge, ...]:
        """Return the commits that the merge queue of the branch `base` has made. REST shows them only as branches."""
        prefix = f"heads/gh-readonly-queue/{base}/pr-"
        pattern = re.compile(f"refs/{re.escape(prefix)}([0-9]{{1,10}})-([0-9a-f]{{40}})")
        response = await self._get(f"/git/matching-refs/{quote_segment(prefix)}")
        return tuple(
            QueuedMerge(int(match[1]), get_str(obj, "object", "sha"), base_sha=match[2])
            for obj in response.objects
            if (match := pattern.fullmatch(get_str(obj, "ref")))
        )

    def _get_push_mark(self, pull: JsonObject, branch: str) -> str:
        # `base.sha` does not follow the branch, but the repository has the time of its last push to any branch.
        return get_str(pull, "base", "repo", "pushed_at")

    async def _list_statuses(self, sha: str) -> tuple[JsonObject, ...]:
        path = f"{self._root}/commits/{quote_segment(sha)}/status"
        combined = (await self._rest.get(path, permission=self._NEEDS.statuses, query={"per_page": _PAGE_SIZE})).object
        return tuple(get_objects(combined, "statuses"))

    async def _find_own_comment(self, comments: tuple[PullComment, ...], marker: str) -> PullComment | None:
        """Return the comment with `marker` that this token's account wrote, or None.

        An App token cannot read its own account, so the comment of any App matches then.
        """
        try:
            return await super()._find_own_comment(comments, marker)
        except ForbiddenOrMissing:
            return next((item for item in comments if item.author.login.endswith(_APP) and marker in item.text), None)

    async def _read_event_times(self, pr: PullRequest, *names: str) -> list[datetime]:
        """Return the times of a pull request's issue events whose type is in `names`, by GitHub's clock."""
        events = self._paginate(f"/issues/{pr.number}/events", complete=True)
        return [get_time(obj, "created_at") async for obj in events if get_str(obj, "event") in names]

    async def _read_commit_time(self, sha: str) -> datetime:
        """Return the committer date of a commit.

        It dates a push without force, such as "Update branch", for which GitHub has no event.
        """
        # The response includes the patch of every file on the page.
        response = await self._get(f"/commits/{quote_segment(sha)}", {"per_page": "1"})
        return get_time(response.object, "commit", "committer", "date")

    def _paginate(
        self, path: str, query: Mapping[str, str] | None = None, *, complete: bool = False
    ) -> AsyncIterator[JsonObject]:
        parameters = {"per_page": _PAGE_SIZE, **(query or {})}
        return self._rest.paginate(
            f"{self._root}{path}",
            permission=self._NEEDS.read,
            query=parameters,
            next_page=get_next_link,
            complete=complete,
        )

    async def _list_pulls(
        self, state: Literal["open", "all"], *, base: str = "", head: str = ""
    ) -> AsyncIterator[PullRequest]:
        query = {"state": state, "base": base} if base else {"state": state}
        owner = self._project.partition("/")[0]
        query |= {"head": f"{owner}:{head}"} if head else {"sort": "updated", "direction": "desc"}
        async for obj in self._paginate("/pulls", query):
            yield self._parse_pull(obj)

    def _parse_pull(self, obj: JsonObject) -> PullRequest:
        """Parse a pull request. It counts as merged if it has `merged_at`, because list responses lack `merged`."""
        merged = bool(get_str(obj, "merged_at"))
        mergeable = obj.get("mergeable")
        pr = parse_pull(obj, merged=merged, head_branch=get_str(obj, "head", "ref"), repository_id=("repo", "id"))
        return replace(pr, mergeable=mergeable if isinstance(mergeable, bool) else None)

    async def _post_labels(self, pr: PullRequest, labels: tuple[str, ...]) -> None:
        missing = [name for name in labels if name not in pr.labels]
        for name in missing:
            if await self._find(f"/labels/{quote_segment(name)}") is None:
                payload = {"name": name, "color": LABEL_COLOUR, "description": LABEL_TEXT}
                await self._send("POST", "/labels", payload, self._NEEDS.comments)
        await self._send("POST", f"/issues/{pr.number}/labels", {"labels": missing}, self._NEEDS.comments)

    async def _list_blockers(self, pr: PullRequest, obj: JsonObject) -> tuple[str, ...]:
        """Return the reasons why an open pull request cannot be merged. `obj` is its JSON from the API."""
        state = get_str(obj, "mergeable_state")
        reasons = ["draft"] if pr.draft else []
        if blocker := _MERGE_BLOCKERS.get(state):
            reasons.append(blocker)
        reviews = await self.list_reviews(pr)
        reasons += describe_change_requests(reviews)
        if state == "blocked":
            reasons += await self._list_rule_blockers(pr, given=len(select_approvals(reviews, head=pr.head.sha)))
        return tuple(reasons)

    async def _list_rule_blockers(self, pr: PullRequest, *, given: int) -> list[str]:
        """Describe what the rules of the base branch require for a merge, or say that they cannot be read.

        `given` is the number of valid approvals that the pull request has.
        """
        response = await self._find(f"/rules/branches/{quote_segment(pr.base.branch)}")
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
