"""The GitLab adapter, against the documented response shapes and cross-checked with python-gitlab."""

from typing import Any

import gitlab as python_gitlab
import pytest

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import (
    BaseMissing,
    ForbiddenOrMissing,
    HeadMissing,
    PullRequestExists,
    Refused,
    RepositoryUnavailable,
    TokenRejected,
)
from gitops_ctl.git.forge.model import select_approvals
from gitops_ctl.git.forge.registry import build_adapter
from tests.support.clocks import JumpingClock
from tests.support.git.forge.gitlab import BASE, FakeGitlab, account
from tests.support.git.forge.http_server import ServedForge

HEAD = "gitops-ctl/cni-fabric-3f1c9a52e07b6d84"
TIP, OLD, MERGE = "a" * 40, "c" * 40, "f" * 40
MARK = "<!-- gitops-ctl:check -->"
TRIAL = "refs/merge-requests/1/merge"
LIST = "GET /projects/:id/merge_requests"


def adapter_of(gitlab: FakeGitlab, *, token: str = "good", project: str = "net/eu/fabric") -> ForgeAdapter:
    return build_adapter(
        "gitlab", base_url="https://gitlab.example.net", project=project, token=token, http=gitlab, clock=JumpingClock()
    )


@pytest.fixture
def gitlab() -> FakeGitlab:
    made = FakeGitlab()
    made.branches[HEAD] = TIP
    return made


@pytest.fixture
def adapter(gitlab: FakeGitlab) -> ForgeAdapter:
    return adapter_of(gitlab)


async def test_the_project(adapter):
    repo = await adapter.get_repository()
    assert (repo.id, repo.full_name, repo.default_branch) == ("12", "net/eu/fabric", "main")


async def test_a_project_is_also_found_by_its_number(gitlab):
    assert (await adapter_of(gitlab, project="12").get_repository()).full_name == "net/eu/fabric"


async def test_a_number_that_is_answered_with_another_project_is_rejected(gitlab):
    original = gitlab._project
    gitlab._project = lambda *_: {**original(), "id": 13}
    with pytest.raises(RepositoryUnavailable, match="project 12, but the forge returned the project 13"):
        await adapter_of(gitlab, project="12").get_repository()


async def test_a_project_that_answers_under_another_name_was_moved(gitlab, adapter):
    original = gitlab._project
    gitlab._project = lambda *_: {**original(), "path_with_namespace": "net/us/fabric"}
    with pytest.raises(RepositoryUnavailable, match="moved to net/us/fabric"):
        await adapter.get_repository()


async def test_a_branch_with_a_slash_is_one_part_of_the_path(adapter):
    branch = await adapter.get_branch(HEAD)
    assert branch.sha == TIP
    assert await adapter.get_branch("no/such") is None


async def test_create_then_find_update_close_and_reopen(gitlab, adapter):
    made = await adapter.create(HEAD, base="main", title="Cilium takes over", body="why", labels=("network", "cni"))
    assert (made.number, made.state, made.head.branch, made.head.sha, made.labels) == (
        1,
        "open",
        HEAD,
        TIP,
        ("network", "cni"),
    )
    assert made.base.sha == "b" * 40
    result = await adapter.find_open(HEAD, base="main")
    assert result is not None
    changed = await adapter.update(result, title="new", body="newer", labels=("cni", "third"))
    assert (changed.title, changed.body, changed.labels) == ("new", "newer", ("network", "cni", "third"))
    assert gitlab.sent[-1][1] == {"title": "new", "description": "newer", "add_labels": "third"}
    assert await adapter.update(changed, labels=("cni",)) is changed
    closed = await adapter.close(changed, reason="already in base")
    assert closed.state == "closed"
    assert [note.text for note in await adapter.list_comments(closed)] == [
        "already in base\n\n<!-- gitops-ctl:closed -->"
    ]
    assert await adapter.find_open(HEAD, base="main") is None
    assert (await adapter.reopen(closed)).state == "open"


async def test_a_branch_that_was_deleted_is_not_opened_again(gitlab, adapter):
    closed = await adapter.close(await adapter.create(HEAD, base="main", title="t", body="b"), reason="r")
    del gitlab.branches[HEAD]
    with pytest.raises(HeadMissing):
        await adapter.reopen(closed)


async def test_P12_why_a_creation_was_rejected(gitlab, adapter):
    await adapter.create(HEAD, base="main", title="t", body="b")
    with pytest.raises(PullRequestExists, match="!1"):
        await adapter.create(HEAD, base="main", title="t", body="b")
    with pytest.raises(HeadMissing):
        await adapter.create("never-pushed", base="main", title="t", body="b")
    with pytest.raises(BaseMissing):
        await adapter.create(HEAD, base="renamed", title="t", body="b")
    gitlab.failing["POST /projects/:id/merge_requests"] = (422, {"message": {"title": ["is too long"]}})
    with pytest.raises(Refused, match="title is too long"):
        await adapter.create(HEAD, base="main", title="t", body="b")


async def test_P13_a_missing_permission_is_reported_with_the_call_and_the_right(gitlab, adapter):
    gitlab.failing["POST /projects/:id/merge_requests"] = (403, {"message": "403 Forbidden"})
    with pytest.raises(ForbiddenOrMissing, match=r"POST .*merge_requests.*scope api and the role Developer"):
        await adapter.create(HEAD, base="main", title="t", body="b")
    with pytest.raises(TokenRejected):
        await adapter_of(gitlab, token="stale").get_repository()


async def test_the_open_one_is_found_on_page_4_of_5_and_never_that_of_a_fork(gitlab, adapter):
    gitlab.most_per_page = 3
    for number in range(15):
        gitlab.open(HEAD, source_project=12 if number == 4 else 99)
    result = await adapter.find_open(HEAD, base="main")
    assert result is not None
    assert result.number == 5
    assert gitlab.calls.count(LIST) == 4


async def test_one_that_is_being_merged_is_open(gitlab, adapter):
    gitlab.open(HEAD, state="locked")
    assert (await adapter.get(1)).state == "open"


async def test_the_newest_open_ones_come_first(gitlab, adapter):
    gitlab.most_per_page = 2
    for number in range(5):
        gitlab.open(f"topic-{number}", state="closed" if number == 4 else "opened")
    assert [pr.number for pr in await adapter.list_open("main", limit=3)] == [4, 3, 2]


async def test_the_marker_is_found_in_any_state(gitlab, adapter):
    for number in range(4):
        gitlab.open(f"topic-{number}", description=MARK if number == 1 else "", state="closed")
    assert [pr.number for pr in await adapter.find_by_marker(MARK)] == [2]
    assert await adapter.find_by_marker(MARK, limit=2) == ()


async def test_one_comment_per_marker_found_by_author_and_marker(gitlab, adapter):
    pr = await adapter.create(HEAD, base="main", title="t", body="b")
    gitlab.note(1, "person", f"I copied it {MARK}")
    gitlab.note(1, "bot", f"changed the description {MARK}", system=True)
    number = await adapter.put_comment(pr, marker=MARK, text="first")
    assert await adapter.put_comment(pr, marker=MARK, text="second") == number
    assert await adapter.put_comment(pr, marker=MARK, text="second") == number
    assert [note.text for note in await adapter.list_comments(pr)] == [f"I copied it {MARK}", f"second\n\n{MARK}"]
    assert gitlab.calls.count("PUT /projects/:id/merge_requests/:iid/notes/:note") == 1


@pytest.mark.parametrize("dated", [True, False], ids=["approved_at", "system notes"])
async def test_only_an_approval_after_the_last_push_counts(gitlab, adapter, dated):
    gitlab.dates_approvals, gitlab.most_per_page = dated, 2
    request = gitlab.open(HEAD, sha=OLD)
    for login in ("early", "again"):
        gitlab.approve(request, login, hour=1)
    gitlab.push(request, TIP, hour=2)
    gitlab.approve(request, "late", hour=3)
    gitlab.approve(request, "again", hour=4)
    gitlab.note(1, "early", "approved this merge request")["created_at"] = "2026-01-01T05:00:00.000Z"
    gitlab.push(request, TIP, hour=6)  # a new version of the same head
    reviews = await adapter.list_reviews(await adapter.get(1))
    assert [(r.user.login, r.commit, r.stale, r.at.hour) for r in reviews] == [
        ("early", "", True, 1),
        ("late", TIP, False, 3),
        ("again", TIP, False, 4),
    ]


async def test_an_approval_of_another_head_does_not_count_when_the_first_head_comes_back(gitlab, adapter):
    request = gitlab.open(HEAD)
    gitlab.push(request, OLD, hour=1)
    gitlab.approve(request, "bob", hour=2)
    gitlab.push(request, TIP, hour=3)
    assert select_approvals(await adapter.list_reviews(await adapter.get(1)), head=TIP) == ()


async def test_an_approval_without_a_time_counts_nowhere(gitlab, adapter):
    gitlab.open(HEAD).approved_by = [{"user": account("bob")}]
    reviews = await adapter.list_reviews(await adapter.get(1))
    assert [(review.commit, review.stale) for review in reviews] == [("", True)]


async def test_a_push_between_two_reads_never_moves_an_approval_to_another_head(gitlab, adapter):
    request = gitlab.open(HEAD)
    pr = await adapter.get(1)
    gitlab.push(request, OLD, hour=1)
    gitlab.approve(request, "bob", hour=2)
    with pytest.raises(Unavailable, match="head moved"):
        await adapter.list_reviews(pr)


async def test_no_line_of_a_comment_is_run_as_a_quick_action(gitlab, adapter):
    pr = await adapter.create(HEAD, base="main", title="t", body="b")
    await adapter.put_comment(pr, marker=MARK, text="/approve\nfile\n/merge\n\r/close")
    assert gitlab.quick_actions == []


@pytest.mark.parametrize("complete", [True, False], ids=["list is complete", "list misses it"])
async def test_the_merge_of_a_commit_is_found(gitlab, adapter, complete):
    gitlab.commit_lists_are_complete = complete
    gitlab.open("other", state="merged", merge_sha="1" * 40, sha="2" * 40)
    gitlab.open(HEAD, state="merged", merge_sha=MERGE, merged_by="ann", sha=OLD)
    gitlab.open("open-one", sha="3" * 40)
    result = await adapter.find_by_merge_commit(MERGE)
    assert result is not None
    assert (result.number, result.state, result.head.sha, result.merge_sha) == (2, "merged", OLD, MERGE)
    assert result.merged_by is not None
    assert result.merged_by.login == "ann"
    assert await adapter.find_by_merge_commit(OLD) is None
    assert await adapter.find_by_merge_commit("9" * 40) is None


async def test_a_squash_is_the_merge_that_lands(gitlab, adapter):
    gitlab.open(HEAD, state="merged", squash_sha=MERGE, sha=OLD)
    assert (await adapter.get(1)).merge_sha == MERGE
    result = await adapter.find_by_merge_commit(MERGE)
    assert result is not None
    assert result.number == 1


@pytest.mark.parametrize(
    ("status", "conflicts", "mergeable", "blocked"),
    [
        ("mergeable", False, True, ()),
        ("checking", False, None, ()),
        ("conflict", True, False, ("conflicts",)),
        ("not_approved", False, True, ("approvals missing: 1 of 2",)),
        ("ci_must_pass", False, True, ("the pipeline has to succeed",)),
        ("merge_request_blocked", False, True, ("blocked by another merge request",)),
        ("draft_status", False, True, ("draft",)),
        ("requested_changes", False, True, ("changes requested",)),
        ("something_new", False, True, ()),
    ],
)
async def test_the_merge_state_names_what_is_in_the_way(gitlab, adapter, status, conflicts, mergeable, blocked):
    gitlab.open(HEAD, status=status, conflicts=conflicts, approvals_required=2, approved_by=[{"user": account("bob")}])
    state = await adapter.get_merge_state(await adapter.get(1))
    assert (state.mergeable, state.blocked, state.head_sha) == (mergeable, blocked, TIP)


async def test_a_status_is_sent_when_it_changes(gitlab, adapter):
    put = {"context": "gitops-ctl/check", "state": "error", "text": "2 findings"}
    assert await adapter.find_status(TIP, context="gitops-ctl/check") is None
    assert await adapter.set_status(TIP, **put) is True
    assert await adapter.find_status(TIP, context="gitops-ctl/check") == "failure"
    assert await adapter.set_status(TIP, **put) is False
    assert await adapter.set_status(TIP, **{**put, "text": "3 findings"}) is True
    assert await adapter.set_status(TIP, **{**put, "state": "pending"}) is True
    assert await adapter.set_status(TIP, **{**put, "state": "pending", "text": "still"}) is False
    assert await adapter.set_status(TIP, **{**put, "state": "success", "url": "https://git.example.net/x"}) is True
    assert [status["status"] for status in gitlab.statuses[TIP]] == ["failed", "failed", "pending", "success"]


@pytest.mark.parametrize(
    ("pipeline", "commit", "selector"),
    [
        pytest.param(None, TIP, (HEAD, None), id="no-pipeline"),
        pytest.param({"sha": TIP, "ref": HEAD}, TIP, (HEAD, 7), id="branch"),
        pytest.param({"sha": MERGE, "ref": TRIAL}, MERGE, (TRIAL, 7), id="merged-results"),
        pytest.param({"sha": OLD, "ref": TRIAL}, TIP, (HEAD, None), id="earlier-head"),
    ],
)
async def test_a_status_joins_the_pipeline_of_the_current_head(gitlab, adapter, pipeline, commit, selector):
    gitlab.parents = {MERGE: ["b" * 40, TIP], OLD: ["b" * 40, "d" * 40]}
    gitlab.open(HEAD, head_pipeline=pipeline and {"id": 7, "project_id": 12, **pipeline})
    await adapter.set_status(TIP, context="gitops-ctl/check", state="failure", text="bad")
    sent = gitlab.sent[-1][1]
    assert (list(gitlab.statuses), (sent["ref"], sent.get("pipeline_id"))) == ([commit], selector)


async def test_the_status_of_a_merge_goes_to_its_branch_and_a_refusal_names_the_role(gitlab, adapter):
    gitlab.open(HEAD, state="merged", merge_sha=MERGE)
    assert await adapter.set_status(MERGE, context="gitops-ctl/verdict", state="pending", text="waiting")
    gitlab.access = 30
    with pytest.raises(ForbiddenOrMissing, match="Maintainer"):
        await adapter.set_status(MERGE, context="gitops-ctl/verdict", state="success", text="applied")


async def test_a_status_that_meets_another_writer_is_retried(gitlab, adapter):
    gitlab.failing["POST /projects/:id/statuses/:sha"] = (409, {"message": "Another update is in progress"})
    with pytest.raises(Unavailable):
        await adapter.set_status(TIP, context="gitops-ctl/check", state="success", text="good")


@pytest.mark.ci
async def test_another_reader_sees_the_double_as_we_do(gitlab, adapter):
    made = await adapter.create(HEAD, base="main", title="Cilium takes over", body="why", labels=("network",))
    await adapter.put_comment(made, marker=MARK, text="hello")
    gitlab.requests[0].approved_by = [{"user": account("bob")}]
    await adapter.set_status(TIP, context="gitops-ctl/check", state="failure", text="bad")

    def read(url: str) -> list[Any]:
        with python_gitlab.Gitlab(url.removesuffix("/api/v4"), private_token="good") as client:
            project = client.projects.get("net/eu/fabric")
            request = project.mergerequests.list(state="opened", source_branch=HEAD, get_all=True)[0]
            whole = project.mergerequests.get(request.iid)
            return [
                (project.default_branch, project.archived, project.permissions["project_access"]["access_level"]),
                (whole.iid, whole.title, whole.description, whole.sha, whole.source_project_id, whole.labels),
                [note.body for note in whole.notes.list(get_all=True)],
                [given["user"]["username"] for given in whole.approvals.get().approved_by],
                [(status.name, status.status) for status in project.commits.get(TIP).statuses.list(get_all=True)],
            ]

    async with ServedForge(gitlab, base=BASE) as served:
        seen = await served.read(lambda: read(served.url))
    assert seen == [
        ("main", False, 40),
        (1, "Cilium takes over", "why", TIP, 12, ["network"]),
        [f"hello\n\n{MARK}"],
        ["bob"],
        [("gitops-ctl/check", "failed")],
    ]
