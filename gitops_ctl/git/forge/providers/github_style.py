"""The part of GitHub's API that Gitea and Forgejo have copied."""

from abc import abstractmethod
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import ClassVar

from gitops_ctl.core.errors import Conflict, Forbidden, Refused
from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects, get_str
from gitops_ctl.git.forge.comments import find_account, get_account
from gitops_ctl.git.forge.model import (
    ActivityMark,
    ForgeRepository,
    MergeState,
    PullBase,
    PullComment,
    PullHead,
    PullRequest,
    PullReview,
    select_latest_reviews,
)
from gitops_ctl.git.forge.providers.base import RestAdapter
from gitops_ctl.git.forge.rest import RestClient, RestResponse, find_time, get_time, quote_segment


class GithubStyleAdapter(RestAdapter):
    """The base of the adapters for GitHub, Gitea and Forgejo, whose APIs are alike.

    A project is below `/repos`, and the comments and labels of a pull request are those of an issue.
    """

    _LATEST_PULLS: ClassVar[Mapping[str, str]]
    """The query for the few pull requests, in any state, that were updated last."""

    def __init__(self, rest: RestClient, *, project: str) -> None:
        super().__init__(rest, project=project, root="/repos/" + "/".join(map(quote_segment, project.split("/"))))

    @abstractmethod
    async def get_verification(self, sha: str) -> str:
        """Return `verified`, or the server's reason for not verifying the signature of a commit."""

    @abstractmethod
    def _parse_pull(self, obj: JsonObject) -> PullRequest: ...

    @abstractmethod
    def _get_push_mark(self, pull: JsonObject, branch: str) -> str:
        """Return a value of a listed pull request that changes with each push to `branch`, or "" if it has none."""

    @abstractmethod
    async def _post_labels(self, pr: PullRequest, labels: tuple[str, ...]) -> None:
        """Create the labels that the project lacks, and add them to the pull request."""

    async def get_repository(self) -> ForgeRepository:
        obj = (await self._get("")).object
        full_name = get_str(obj, "full_name")
        self._require_name(full_name)
        return ForgeRepository(
            str(get_int(obj, "id")), full_name, get_str(obj, "default_branch"), archived=get_bool(obj, "archived")
        )

    async def read_activity(self, branch: str) -> frozenset[ActivityMark]:
        """A push or a review moves a pull request to the top of the list. Only if that lacks the branch, it is read too."""
        listed = (await self._get("/pulls", self._LATEST_PULLS)).objects
        pushed = {value for obj in listed if (value := self._get_push_mark(obj, branch))}
        if not pushed and (tip := await self.get_branch(branch)):
            pushed = {tip.sha}

        marks = {ActivityMark(value, moves_branch=True) for value in pushed}
        for pr in map(self._parse_pull, listed):
            if pr.state == "merged":
                # A forge moves the branch before it records the merge, and the verifier waits for that record.
                marks.add(ActivityMark(pr.merge_sha, number=pr.number, moves_branch=pr.base.branch == branch))
            else:
                marks.add(ActivityMark(f"{pr.state} {pr.head.sha} {pr.updated}", number=pr.number))
        return frozenset(marks)

    async def get(self, number: int) -> PullRequest:
        return self._parse_pull((await self._get(f"/pulls/{number}")).object)

    async def update(
        self,
        pr: PullRequest,
        *,
        title: str | None = None,
        body: str | None = None,
        labels: tuple[str, ...] | None = None,
    ) -> PullRequest:
        if texts := {name: text for name, text in (("title", title), ("body", body)) if text is not None}:
            pr = await self._patch(pr, texts if pr.version is None else {**texts, "content_version": pr.version})
        return await self._add_labels(pr, labels or ())

    async def _add_verification(self, state: MergeState, *, rule: bool | None) -> MergeState:
        """Add what the forge makes of the head's signature, unless `rule` says that the base needs none."""
        if rule is False:
            return state
        result = await self.get_verification(state.head_sha)
        return replace(state, unverified="" if result == "verified" else result, requires_signatures=bool(rule))

    async def _add_labels(self, pr: PullRequest, labels: tuple[str, ...]) -> PullRequest:
        """Add any missing labels, and return the updated pull request. A refusal by the forge is ignored."""
        if set(labels) <= set(pr.labels):
            return pr
        with suppress(Forbidden, Refused, Conflict):
            await self._post_labels(pr, labels)
        return await self.get(pr.number)

    async def _write_comment(self, pr: PullRequest, body: str, *, replaces: PullComment | None) -> RestResponse:
        if replaces is None:
            return await self._send("POST", f"/issues/{pr.number}/comments", {"body": body}, self._NEEDS.comments)
        return await self._send("PATCH", f"/issues/comments/{replaces.id}", {"body": body}, self._NEEDS.comments)

    async def _set_open(self, pr: PullRequest, *, is_open: bool) -> PullRequest:
        return await self._patch(pr, {"state": "open" if is_open else "closed"})

    async def _patch(self, pr: PullRequest, payload: JsonObject) -> PullRequest:
        return self._parse_pull((await self._send("PATCH", f"/pulls/{pr.number}", payload, self._NEEDS.pulls)).object)


def parse_pull(obj: JsonObject, *, merged: bool, head_branch: str, repository_id: tuple[str, ...]) -> PullRequest:
    """Build a `PullRequest` from the JSON fields that GitHub and Gitea have in common.

    The caller supplies what differs. `repository_id` is the key path to the repository's ID within `head` and `base`.
    """
    # A deleted repository has no ID, or a negative one.
    head_id, base_id = (str(max(0, get_int(obj, side, *repository_id)) or "") for side in ("head", "base"))
    return PullRequest(
        number=get_int(obj, "number"),
        url=get_str(obj, "html_url"),
        state="merged" if merged else "open" if get_str(obj, "state") == "open" else "closed",
        title=get_str(obj, "title"),
        body=get_str(obj, "body"),
        head=PullHead(head_id, head_branch, get_str(obj, "head", "sha")),
        base=PullBase(get_str(obj, "base", "ref"), get_str(obj, "base", "sha"), base_id),
        author=get_account(obj, "user"),
        created=get_time(obj, "created_at"),
        updated=get_time(obj, "updated_at"),
        draft=get_bool(obj, "draft"),
        labels=tuple(get_str(label, "name") for label in get_objects(obj, "labels")),
        merge_sha=get_str(obj, "merge_commit_sha") if merged else "",
        merged_at=find_time(obj, "merged_at") if merged else None,
        merged_by=find_account(obj, "merged_by") if merged else None,
    )


def parse_verification(commit: JsonObject) -> str:
    """Return `verified`, or why the forge does not verify the signature of a commit from its API."""
    result = get_object(commit, "commit", "verification")
    return "verified" if get_bool(result, "verified") else get_str(result, "reason") or "unverified"


def describe_change_requests(reviews: Iterable[PullReview]) -> list[str]:
    """Return "changes requested by LOGIN" for each reviewer whose latest review requests changes."""
    latest = select_latest_reviews(reviews)
    return [f"changes requested by {review.user.login}" for review in latest if review.state == "changes_requested"]
