"""The adapter for GitLab (REST v4).

Quirks:

* An approval names no commit, so its time is compared with that of the last push.
* A commit's list of merge requests can be incomplete.
* An approval within a minute of another update leaves `updated_at` as it is (app/models/concerns/throttled_touch.rb).
* `locked` means open and merging, and a merge may land as a squash or rebase.
* Setting a pending status again returns 400.
* A status is a job of a pipeline. A merged results pipeline runs on a trial merge, not on the head.
* A status on a protected branch needs the right to merge into it, which a Developer lacks by default.
"""

import re
from collections.abc import AsyncIterator, Mapping
from datetime import datetime
from typing import Final, Literal, NamedTuple
from urllib.parse import urlencode

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Unavailable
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
    find_account,
    format_status_text,
    get_account,
    parse_comment,
    parse_status_state,
)
from gitops_ctl.git.forge.errors import ForbiddenOrMissing, PullRequestExists, RepositoryUnavailable
from gitops_ctl.git.forge.model import (
    ActivityMark,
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
from gitops_ctl.git.forge.providers.base import RestAdapter, TokenPermissions
from gitops_ctl.git.forge.rest import RestClient, RestResponse, find_time, get_time, quote_segment, take

_DEVELOPER_ROLE: Final = "the scope api and the role Developer"
_PAGE_SIZE: Final = "100"
_OLDEST_FIRST: Final = {"sort": "asc", "order_by": "created_at"}
_MAX_MERGED_SCANNED: Final = 200
"""How many merged merge requests to search if a commit's list omits the one that created it."""

_USER: Final = "username"
_APPROVAL_NOTE: Final = "approved this merge request"
_RETARGET_NOTE: Final = re.compile(r"changed target branch |deleted the .* This merge request now targets")
"""The texts of `change_branch` in app/services/system_notes/merge_requests_service.rb."""
_STATES: Final[dict[str, PullState]] = {"opened": "open", "locked": "open", "closed": "closed", "merged": "merged"}
_STATUS: Final[dict[StatusState, str]] = {
    "pending": "pending",
    "success": "success",
    "failure": "failed",
    "error": "failed",
}
_PENDING_MERGE_STATUSES: Final = ("checking", "unchecked", "preparing", "approvals_syncing", "")
# Values of `detailed_merge_status`: app/graphql/types/merge_requests/detailed_merge_status_enum.rb, and two older names.
_MERGE_BLOCKERS: Final = {
    "blocked_status": "blocked by another merge request",
    "merge_request_blocked": "blocked by another merge request",
    "code_owners_approval": "a code owner has to approve",
    "commits_status": "the source branch is missing or has no commits",
    "jira_association_missing": "title or description has to name a Jira issue",
    "locked_lfs_files": "it changes locked files",
    "locked_paths": "it changes locked files",
    "merge_time": "it may not be merged before a set time",
    "security_policy_violations": "blocked by a policy of the project",
    "title_regex": "the title does not match the pattern of the project",
    "ci_must_pass": "the pipeline has to succeed",
    "ci_still_running": "the pipeline is still running",
    "conflict": "conflicts",
    "discussions_not_resolved": "discussions are not resolved",
    "draft_status": "draft",
    "need_rebase": "head is behind base",
    "not_approved": "approvals missing",
    "policies_denied": "blocked by a policy of the project",
    "requested_changes": "changes requested",
    "status_checks_must_pass": "a check is not successful",
}


class _StatusPlace(NamedTuple):
    """The commit that gets a status, and the parameters that select one of its pipelines."""

    sha: str
    selector: JsonObject


class GitlabAdapter(RestAdapter):
    """A client for one GitLab project."""

    name = "gitlab"
    _NEEDS = TokenPermissions(
        read="the scope read_api and the role Reporter",
        pulls=_DEVELOPER_ROLE,
        comments=_DEVELOPER_ROLE,
        statuses=f"{_DEVELOPER_ROLE}; on a protected branch, a role that is allowed to merge, by default Maintainer",
        user="the scope read_user",
    )
    _PULL_NOUN = "merge request"
    _LOGIN_FIELD = _USER

    def __init__(self, rest: RestClient, *, project: str) -> None:
        super().__init__(rest, project=project, root=f"/projects/{quote_segment(project)}")

    async def get_repository(self) -> ForgeRepository:
        obj = (await self._get("")).object
        number = str(get_int(obj, "id"))
        full_name = get_str(obj, "path_with_namespace")
        if not self._project.isdigit():
            self._require_name(full_name)
        elif number != self._project:
            raise RepositoryUnavailable(
                f"requested the project {self._project}, but the forge returned the project {number}"
            )
        return ForgeRepository(number, full_name, get_str(obj, "default_branch"), archived=get_bool(obj, "archived"))

    async def get_branch(self, name: str) -> ForgeBranch | None:
        response = await self._find(f"/repository/branches/{quote_segment(name)}")
        return None if response is None else ForgeBranch(name, get_str(response.object, "commit", "id"))

    async def read_activity(self, branch: str) -> frozenset[ActivityMark]:
        """Read the project's latest events ("Events API"), which GitLab writes for each push, approval and merge.

        There is none for a revoked approval, or for a push to a fork: see app/services/event_create_service.rb.
        """
        events = await self._get("/events", {"sort": "desc", "per_page": "10"})
        return frozenset(_parse_event(obj, branch) for obj in events.objects)

    async def get(self, number: int) -> PullRequest:
        return _parse_pull(await self._get_merge_request(number))

    async def create(self, head: str, *, base: str, title: str, body: str, labels: tuple[str, ...] = ()) -> PullRequest:
        payload: dict[str, JsonValue] = {
            "source_branch": head,
            "target_branch": base,
            "title": title,
            "description": body,
            "remove_source_branch": False,
        }
        if labels:
            payload["labels"] = ",".join(labels)
        response = await self._rest.try_send("POST", f"{self._root}/merge_requests", payload)
        if response.status == 409:
            raise PullRequestExists(f"{response.call}: {self._rest.format_error(response)}")
        if response.status != 201:
            await self._raise_create_error(response, head=head, base=base, unclear=(400, 404, 422))
        return _parse_pull(response.object)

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
            payload["description"] = body
        if missing := [name for name in labels or () if name not in pr.labels]:
            payload["add_labels"] = ",".join(missing)
        return await self._put(pr, payload) if payload else pr

    async def list_comments(self, pr: PullRequest) -> tuple[PullComment, ...]:
        notes = self._paginate(f"/merge_requests/{pr.number}/notes", _OLDEST_FIRST)
        return tuple(
            [parse_comment(obj, author="author", login=_USER) async for obj in notes if not get_bool(obj, "system")]
        )

    async def list_reviews(self, pr: PullRequest) -> tuple[PullReview, ...]:
        """Return the merge request's approvals as reviews, oldest first.

        GitLab keeps approvals across pushes, so each is marked stale unless it is newer than the push of the head.
        """
        approvals = get_objects(await self._get_approvals(pr), "approved_by")
        if not approvals:
            return ()
        noted_at = (
            {} if all("approved_at" in approval for approval in approvals) else await self._read_approval_notes(pr)
        )
        pushed_at = await self._read_push_time(pr)
        reviews = []
        for approval in approvals:
            user = get_account(approval, "user", login=_USER)
            at = find_time(approval, "approved_at") or noted_at.get(user.id)
            is_current = at is not None and at > pushed_at
            commit = pr.head.sha if is_current else ""
            reviews.append(PullReview(user, "approved", commit, at or pr.created, stale=not is_current))
        return tuple(sorted(reviews, key=lambda approval: approval.at))

    async def find_by_merge_commit(self, sha: str) -> PullRequest | None:
        path = f"/repository/commits/{quote_segment(sha)}"
        if await self._find(path) is None:
            return None
        async for obj in self._paginate(f"{path}/merge_requests"):
            if _parse_pull(obj).merge_sha == sha:
                return await self.get(get_int(obj, "iid"))
        async for pr in take(self._list_pulls("merged"), _MAX_MERGED_SCANNED):
            if pr.merge_sha == sha:
                return await self.get(pr.number)
        return None

    async def find_base_change(self, pr: PullRequest) -> datetime | None:
        path = f"/merge_requests/{pr.number}/notes"
        query = {"sort": "desc", "order_by": "created_at"}
        async for note in self._paginate(path, query, complete=True):
            if get_bool(note, "system") and _RETARGET_NOTE.match(get_str(note, "body")):
                return get_time(note, "created_at")
        return None

    async def get_merge_state(self, pr: PullRequest) -> MergeState:
        obj = await self._get_merge_request(pr.number)
        fresh = _parse_pull(obj)
        blocker = _MERGE_BLOCKERS.get(get_str(obj, "detailed_merge_status"), "")
        if blocker == _MERGE_BLOCKERS["not_approved"]:
            blocker = await self._describe_missing_approvals(fresh)
        return MergeState.from_pull(fresh, blocked=(blocker,) if blocker and fresh.state == "open" else ())

    async def read_signature_rule(self, branch: str) -> bool | None:
        """The rule is for the whole project, and refuses the push ("Project push rules API")."""
        try:
            response = await self._find("/push_rule")
        except ForbiddenOrMissing:
            return None
        # The free edition has no such path, and a project without rules answers with null.
        return bool(response and response.body and get_bool(response.object, "reject_unsigned_commits"))

    async def find_status(self, sha: str, *, context: str) -> StatusState | None:
        listed = self._paginate(f"/repository/commits/{quote_segment(sha)}/statuses", {"name": context})
        states = [(get_int(obj, "id"), get_str(obj, "status")) async for obj in listed]
        return parse_status_state(max(states)[1]) if states else None

    async def set_status(self, sha: str, *, context: str, state: StatusState, text: str, url: str = "") -> bool:
        line = format_status_text(text)
        gitlab_state = _STATUS[state]
        place = await self._find_status_place(sha)
        commit = quote_segment(place.sha)

        query = {"name": context} | {name: str(value) for name, value in place.selector.items()}
        current = [
            tuple(get_str(obj, name) for name in ("name", "status", "description", "target_url"))
            async for obj in self._paginate(f"/repository/commits/{commit}/statuses", query)
        ]
        if (context, gitlab_state, line, url) in current:
            return False

        payload: dict[str, JsonValue] = {"name": context, "state": gitlab_state, "description": line, **place.selector}
        if url:
            payload["target_url"] = url
        response = await self._rest.try_send("POST", f"{self._root}/statuses/{commit}", payload)
        if response.status == 400 and "Cannot transition" in response.error_text:
            return False  # the state is already set, and GitLab does not update its text
        if response.status == 409:
            raise Unavailable(f"{response.call}: another status is being set", code=ErrorCode.FORGE_UNAVAILABLE)
        if response.status >= 300:
            self._rest.raise_for_status(response, permission=self._NEEDS.statuses)
        return True

    async def _find_status_place(self, sha: str) -> _StatusPlace:
        """Return where a commit's status must go, so that its merge request or its branch shows it.

        Left to itself, GitLab takes the newest pipeline of the commit, or any branch that contains it.
        """
        listed = self._paginate(f"/repository/commits/{quote_segment(sha)}/merge_requests")
        pulls = [_parse_pull(obj) async for obj in listed]
        for pr in pulls:
            if pr.merge_sha == sha:
                return _StatusPlace(sha, {"ref": pr.base.branch})
        for pr in pulls:
            if pr.state == "open" and pr.head.sha == sha:
                return await self._find_head_place(pr)
        return _StatusPlace(sha, {})

    async def _find_head_place(self, pr: PullRequest) -> _StatusPlace:
        """Return the pipeline that decides whether a merge request may be merged, or else its branch."""
        pipeline = get_object(await self._get_merge_request(pr.number), "head_pipeline")
        commit = get_str(pipeline, "sha")
        is_here = _get_project_id(pipeline, "project_id") == pr.base.repository
        if is_here and await self._is_head_or_its_merge(commit, pr):
            return _StatusPlace(commit, {"ref": get_str(pipeline, "ref"), "pipeline_id": get_int(pipeline, "id")})
        if pr.is_fork:
            # A fork's branch can have the name of one of ours.
            return _StatusPlace(pr.head.sha, {"ref": f"refs/merge-requests/{pr.number}/head"})
        return _StatusPlace(pr.head.sha, {"ref": pr.head.branch})

    async def _is_head_or_its_merge(self, commit: str, pr: PullRequest) -> bool:
        """Return False for the commit of an earlier head's pipeline, which GitLab names for a while after a push."""
        if commit == pr.head.sha:
            return True
        response = await self._find(f"/repository/commits/{quote_segment(commit)}")
        return response is not None and pr.head.sha in get_list(response.object, "parent_ids")[1:]

    async def _get_merge_request(self, number: int) -> JsonObject:
        return (await self._get(f"/merge_requests/{number}")).object

    async def _get_approvals(self, pr: PullRequest) -> JsonObject:
        return (await self._get(f"/merge_requests/{pr.number}/approvals")).object

    async def _read_push_time(self, pr: PullRequest) -> datetime:
        """Return when the current head was pushed, by GitLab's clock.

        Raises:
            Unavailable: the newest diff version has a different head.
        """
        pushed_at = None
        # Newest first.  GitLab also makes versions of an unchanged head, for example when a merge request is reopened.
        async for version in self._paginate(f"/merge_requests/{pr.number}/versions"):
            if get_str(version, "head_commit_sha") != pr.head.sha:
                break
            pushed_at = find_time(version, "created_at")
        if pushed_at is None:
            message = f"merge request {pr.number}: the head moved while its approvals were read"
            raise Unavailable(message, code=ErrorCode.FORGE_UNAVAILABLE)
        return pushed_at

    async def _read_approval_notes(self, pr: PullRequest) -> dict[int, datetime]:
        """Return the time of each account's last approval, by account ID, from the merge request's system notes.

        This is for GitLab releases whose approvals carry no time.
        """
        notes = self._paginate(f"/merge_requests/{pr.number}/notes", _OLDEST_FIRST)
        return {
            get_int(note, "author", "id"): get_time(note, "created_at")
            async for note in notes
            if get_bool(note, "system") and get_str(note, "body") == _APPROVAL_NOTE
        }

    async def _describe_missing_approvals(self, pr: PullRequest) -> str:
        obj = await self._get_approvals(pr)
        needed = get_int(obj, "approvals_required")
        return f"approvals missing: {needed - get_int(obj, 'approvals_left')} of {needed}"

    def _paginate(
        self, path: str, query: Mapping[str, str] | None = None, *, complete: bool = False
    ) -> AsyncIterator[JsonObject]:
        parameters = {"per_page": _PAGE_SIZE, **(query or {})}

        def next_page(response: RestResponse, _: int) -> str:
            number = response.headers.get("x-next-page", "")
            return f"?{urlencode({**parameters, 'page': number})}" if number else ""

        return self._rest.paginate(
            self._root + path, permission=self._NEEDS.read, query=parameters, next_page=next_page, complete=complete
        )

    async def _list_pulls(
        self, state: Literal["open", "merged", "all"], *, base: str = "", head: str = ""
    ) -> AsyncIterator[PullRequest]:
        query = {"state": "opened" if state == "open" else state} | ({"target_branch": base} if base else {})
        query |= {"source_branch": head} if head else {"order_by": "updated_at", "sort": "desc"}
        async for obj in self._paginate("/merge_requests", query):
            yield _parse_pull(obj)

    async def _write_comment(self, pr: PullRequest, body: str, *, replaces: PullComment | None) -> RestResponse:
        method, suffix = ("POST", "") if replaces is None else ("PUT", f"/{replaces.id}")
        return await self._send(
            method, f"/merge_requests/{pr.number}/notes{suffix}", {"body": body}, self._NEEDS.comments
        )

    async def _set_open(self, pr: PullRequest, *, is_open: bool) -> PullRequest:
        return await self._put(pr, {"state_event": "reopen" if is_open else "close"})

    async def _put(self, pr: PullRequest, payload: JsonObject) -> PullRequest:
        return _parse_pull((await self._send("PUT", f"/merge_requests/{pr.number}", payload, self._NEEDS.pulls)).object)


def _parse_event(obj: JsonObject, branch: str) -> ActivityMark:
    number = get_int(obj, "target_iid") if get_str(obj, "target_type") == "MergeRequest" else 0
    is_merge = get_str(obj, "action_name") == "accepted"
    # One event without a ref stands for a push of many.
    is_push = bool(get_object(obj, "push_data")) and get_str(obj, "push_data", "ref") in (branch, "")
    return ActivityMark(str(get_int(obj, "id")), number=number, moves_branch=is_merge or is_push)


def _parse_pull(obj: JsonObject) -> PullRequest:
    """Build a `PullRequest` from a GitLab merge request. `base.sha` is empty for one from a list response."""
    state = _STATES.get(get_str(obj, "state"), "closed")
    merge_sha = get_str(obj, "merge_commit_sha") or get_str(obj, "squash_commit_sha")
    return PullRequest(
        number=get_int(obj, "iid"),
        url=get_str(obj, "web_url"),
        state=state,
        title=get_str(obj, "title"),
        body=get_str(obj, "description"),
        head=PullHead(_get_project_id(obj, "source_project_id"), get_str(obj, "source_branch"), get_str(obj, "sha")),
        base=PullBase(
            get_str(obj, "target_branch"),
            get_str(obj, "diff_refs", "start_sha"),
            _get_project_id(obj, "target_project_id"),
        ),
        author=get_account(obj, "author", login=_USER),
        created=get_time(obj, "created_at"),
        updated=get_time(obj, "updated_at"),
        draft=get_bool(obj, "draft"),
        labels=tuple(name for name in get_list(obj, "labels") if isinstance(name, str)),
        mergeable=_is_mergeable(obj),
        merge_sha=merge_sha if state == "merged" else "",
        merged_at=find_time(obj, "merged_at"),
        merged_by=find_account(obj, "merge_user", login=_USER),
    )


def _is_mergeable(obj: JsonObject) -> bool | None:
    """Return False if a GitLab merge request has conflicts, None while GitLab is checking, and otherwise True.

    Approvals and pipelines are not considered.
    """
    if get_bool(obj, "has_conflicts"):
        return False
    return None if get_str(obj, "detailed_merge_status") in _PENDING_MERGE_STATUSES else True


def _get_project_id(obj: JsonObject, name: str) -> str:
    number = get_int(obj, name)
    return str(number) if number else ""
