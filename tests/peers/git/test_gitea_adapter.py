"""The Gitea adapter on a real server, with each exchange validated against its OpenAPI description.

This covers every call and the server's quirks. See test_gitea_adapter_reviews.py for reviews and merges, and
test_gitea_adapter_faults.py for network faults.
"""

import pytest

from gitops_ctl.git.forge.errors import (
    BaseMissing,
    Conflict,
    ForbiddenOrMissing,
    HeadMissing,
    PullRequestExists,
    Refused,
    RepositoryUnavailable,
    TokenRejected,
)
from tests.support.git.forge.gitea import GiteaHandle
from tests.support.git.forge.gitea_adapter import Forge, described_by, forge_on, writes_of
from tests.support.git.forge.openapi import Interface

pytestmark = [pytest.mark.peers, pytest.mark.slow]

HEAD = "gitops-ctl/cni-fabric-3f1c9a52e07b6d84"
MARK = "<!-- gitops-ctl:check -->"
CHANGE = {"values.yaml": "kubeProxyReplacement: true\n"}


@pytest.fixture(scope="module")
def interface(gitea: GiteaHandle) -> Interface:
    return described_by(gitea)


@pytest.fixture
async def forge(gitea: GiteaHandle, interface: Interface):
    async with forge_on(gitea, interface) as made:
        yield made


async def opened(forge: Forge, *, branch: str = HEAD, title: str = "Cilium takes over", body: str = "why"):
    forge.repo.push(branch, CHANGE, base="main")
    return await forge.adapter.create(branch, base="main", title=title, body=body)


async def test_the_project_and_its_branches(forge):
    repo = await forge.adapter.get_repository()
    assert (repo.full_name, repo.default_branch, repo.archived) == (forge.repo.project, "main", False)
    assert repo.id == str(forge.repo.id)
    assert forge.adapter.name == "gitea"
    tip = forge.repo.push(HEAD, CHANGE, base="main")
    branch = await forge.adapter.get_branch(HEAD)
    assert branch.sha == tip
    assert await forge.adapter.get_branch("no/such") is None


async def test_create_find_update_close_and_reopen(forge):
    made = await opened(forge)
    assert (made.state, made.title, made.body, made.author.login) == ("open", "Cilium takes over", "why", "bot")
    assert (made.head.branch, made.head.sha) == (HEAD, forge.repo.tip(HEAD))
    assert (made.base.branch, made.base.sha, made.is_fork) == ("main", forge.repo.tip(), False)
    result = await forge.adapter.find_open(HEAD, base="main")
    assert result is not None
    assert result.number == made.number
    changed = await forge.adapter.update(result, title="new", body="newer")
    assert (changed.title, changed.body) == ("new", "newer")
    closed = await forge.adapter.close(changed, reason="already in base")
    assert closed.state == "closed"
    assert [comment.text for comment in await forge.adapter.list_comments(closed)] == [
        "already in base\n\n<!-- gitops-ctl:closed -->"
    ]
    assert await forge.adapter.find_open(HEAD, base="main") is None
    assert (await forge.adapter.reopen(closed)).state == "open"
    assert (await forge.adapter.get(made.number)).state == "open"


async def test_P12_a_second_one_is_a_409_and_a_missing_branch_is_distinguished_from_a_missing_permission(forge):
    await opened(forge)
    with pytest.raises(PullRequestExists, match="already exists for these targets"):
        await forge.adapter.create(HEAD, base="main", title="t", body="b")
    with pytest.raises(HeadMissing):
        await forge.adapter.create("never-pushed", base="main", title="t", body="b")
    with pytest.raises(BaseMissing):
        await forge.adapter.create(HEAD, base="renamed", title="t", body="b")
    with pytest.raises(Refused):
        await forge.adapter.create("main", base="main", title="t", body="b")


async def test_P12_one_without_any_difference_is_opened_too_so_the_check_is_ours(forge):
    forge.repo.git("push", "--quiet", "origin", "HEAD:refs/heads/same")
    made = await forge.adapter.create("same", base="main", title="t", body="b")
    assert made.state == "open"
    assert forge.repo.pull(made.number)["changed_files"] == 0


@pytest.mark.needs("newest")
async def test_the_text_has_an_optimistic_lock(forge):
    first = await opened(forge)
    second = await forge.adapter.update(first, body="ours")
    assert second.version == first.version + 1
    forge.repo.api("PATCH", f"/pulls/{first.number}", {"body": "a person wrote this"})
    with pytest.raises(Conflict, match="already changed"):
        await forge.adapter.update(second, body="ours again")
    assert forge.repo.pull(first.number)["body"] == "a person wrote this"
    fresh = await forge.adapter.get(first.number)
    assert (await forge.adapter.update(fresh, body="ours again")).body == "ours again"


async def test_a_deleted_branch_closes_and_only_the_label_keeps_its_name(forge):
    made = await opened(forge)
    forge.repo.delete_branch(HEAD)
    raw = forge.repo.pull(made.number)
    assert (raw["state"], raw["head"]["ref"], raw["head"]["label"]) == ("closed", f"refs/pull/{made.number}/head", HEAD)
    closed = await forge.adapter.get(made.number)
    assert (closed.state, closed.head.branch) == ("closed", HEAD)
    with pytest.raises(HeadMissing):
        await forge.adapter.reopen(closed)
    assert forge.repo.api("PATCH", f"/pulls/{made.number}", {"state": "open"}).status == 201  # the server would do it
    forge.repo.api("PATCH", f"/pulls/{made.number}", {"state": "closed"})
    forge.repo.push(HEAD, CHANGE, base="main")
    assert (await forge.adapter.reopen(closed)).state == "open"


async def test_a_branch_that_is_pushed_back_to_base_stays_open(forge):
    made = await opened(forge)
    forge.repo.git("push", "--quiet", "--force", "origin", f"origin/main:refs/heads/{HEAD}")
    assert (await forge.adapter.get(made.number)).state == "open"
    result = await forge.adapter.find_open(HEAD, base="main")
    assert result is not None
    assert result.number == made.number


async def test_the_open_one_is_found_on_page_4_of_5(forge, monkeypatch):
    monkeypatch.setattr("gitops_ctl.git.forge.providers.gitea._PAGE_SIZE", "2")
    forge.repo.push("topic-0", CHANGE, base="main")
    forge.repo.git("push", "--quiet", "origin", *(f"HEAD:refs/heads/topic-{number}" for number in range(1, 10)))
    made = [await forge.adapter.create(f"topic-{number}", base="main", title="t", body="b") for number in range(10)]
    # The list begins with what changed last: the third one of all is then on the fourth page of two each.
    result = await forge.adapter.find_open("topic-3", base="main")
    assert result is not None
    assert result.number == made[3].number
    listed = [call for call in forge.calls if call.endswith("/pulls") and call.startswith("GET")]
    assert len(listed) == 4
    assert [pr.number for pr in await forge.adapter.list_open("main", limit=3)] == [pr.number for pr in made[:6:-1]]
    marked = await forge.adapter.update(made[1], body=f"text\n{MARK}")
    assert [pr.number for pr in await forge.adapter.find_by_marker(MARK)] == [marked.number]


async def test_one_of_a_fork_is_listed_as_such_and_never_ours(forge):
    gitea, repo = forge.gitea, forge.repo
    gitea.token_of("stranger")
    fork = gitea.call("POST", f"/repos/{repo.project}/forks", {"name": f"{repo.name}-fork"}, user="stranger")
    assert fork.status == 202
    content = {"branch": "main", "new_branch": HEAD, "content": "YTogMQo=", "message": "theirs"}
    made = gitea.call("POST", f"/repos/stranger/{repo.name}-fork/contents/a.yaml", content, user="stranger")
    assert made.status == 201
    desired = {"head": f"stranger:{HEAD}", "base": "main", "title": "theirs"}
    assert repo.api("POST", "/pulls", desired, user="stranger").status == 201
    assert await forge.adapter.find_open(HEAD, base="main") is None
    theirs = (await forge.adapter.list_open("main"))[0]
    assert (theirs.is_fork, theirs.head.branch, theirs.author.login) == (True, HEAD, "stranger")
    ours = await opened(forge)
    result = await forge.adapter.find_open(HEAD, base="main")
    assert result is not None
    assert result.number == ours.number


async def test_one_comment_per_marker_found_by_author_and_marker(forge):
    made = await opened(forge)
    copied = {"body": f"I copied it {MARK}"}
    forge.repo.api("POST", f"/issues/{made.number}/comments", copied, user="network-author")
    number = await forge.adapter.put_comment(made, marker=MARK, text="first")
    assert await forge.adapter.put_comment(made, marker=MARK, text="second") == number
    writes = len(list(writes_of(forge.calls)))
    assert await forge.adapter.put_comment(made, marker=MARK, text="second") == number
    assert len(list(writes_of(forge.calls))) == writes
    comments = await forge.adapter.list_comments(made)
    assert [(each.author.login, each.text) for each in comments] == [
        ("network-author", f"I copied it {MARK}"),
        ("bot", f"second\n\n{MARK}"),
    ]


async def test_labels_are_made_and_added_and_none_is_taken_away(forge):
    forge.repo.push(HEAD, CHANGE, base="main")
    made = await forge.adapter.create(HEAD, base="main", title="t", body="b", labels=("network", "cni"))
    assert sorted(made.labels) == ["cni", "network"]
    forge.repo.api("POST", "/labels", {"name": "a-persons", "color": "#ff0000"})
    forge.repo.api("POST", f"/issues/{made.number}/labels", {"labels": ["a-persons"]})
    changed = await forge.adapter.update(await forge.adapter.get(made.number), labels=("network", "third"))
    assert sorted(changed.labels) == ["a-persons", "cni", "network", "third"]


async def test_labels_that_the_token_may_not_set_do_not_matter(forge):
    token = forge.gitea.limited_token("bot", "write:repository", "read:issue", "read:user")
    forge.repo.push(HEAD, CHANGE, base="main")
    made = await forge.adapter_of(token).create(HEAD, base="main", title="t", body="b", labels=("network",))
    assert (made.state, made.labels) == ("open", ())


async def test_a_status_is_sent_when_it_changes(forge):
    tip = forge.repo.push(HEAD, CHANGE, base="main")
    put = {"context": "gitops-ctl/check", "state": "failure", "text": "2 findings\nin 1 file"}
    assert await forge.adapter.set_status(tip, **put) is True
    assert await forge.adapter.set_status(tip, **put) is False
    assert await forge.adapter.set_status(tip, **{**put, "context": "gitops-ctl/verdict"}) is True
    assert (
        await forge.adapter.set_status(tip, **{**put, "state": "success", "url": "https://git.example.net/x"}) is True
    )
    latest = {each["context"]: each for each in forge.repo.api("GET", f"/commits/{tip}/status").body["statuses"]}
    assert {name: each["status"] for name, each in latest.items()} == {
        "gitops-ctl/check": "success",
        "gitops-ctl/verdict": "failure",
    }


async def test_what_the_forge_says_about_a_signature(forge):
    signed = forge.repo.push("signed", CHANGE, base="main", sign=True)
    unsigned = forge.repo.push("unsigned", CHANGE, base="main")
    assert await forge.adapter.get_verification(signed) == "verified"
    assert await forge.adapter.get_verification(unsigned) == "gpg.error.not_signed_commit"


async def test_a_token_that_is_not_known(forge):
    with pytest.raises(TokenRejected):
        await forge.adapter_of("0" * 40).get_repository()


async def test_P13_a_missing_permission_is_reported_with_the_call_and_the_right(forge):
    token = forge.gitea.limited_token("bot", "read:repository", "read:user")
    forge.repo.push(HEAD, CHANGE, base="main")
    with pytest.raises(ForbiddenOrMissing, match=r"POST .*/pulls.*write access to pull requests"):
        await forge.adapter_of(token).create(HEAD, base="main", title="t", body="b")
    with pytest.raises(ForbiddenOrMissing, match="not found or not permitted"):
        await forge.adapter_of(forge.gitea.bot_token, project="owner/no-such").get_repository()


async def test_a_renamed_project_is_reported_and_not_followed(forge):
    assert forge.repo.api("PATCH", "", {"name": f"{forge.repo.name}-moved"}).status == 200
    with pytest.raises(RepositoryUnavailable, match=f"moved to {forge.repo.project}-moved"):
        await forge.adapter.get_repository()


async def test_an_archived_project_takes_nothing(forge):
    forge.repo.push(HEAD, CHANGE, base="main")
    assert forge.repo.api("PATCH", "", {"archived": True}).status == 200
    assert (await forge.adapter.get_repository()).archived
    with pytest.raises(RepositoryUnavailable, match="is archived"):
        await forge.adapter.create(HEAD, base="main", title="t", body="b")


def test_no_operation_is_described_that_the_adapter_does_not_use(interface):
    """Runs last: every operation has been validated by now, except those that other modules use."""
    unused = {f"{method.upper()} {path}" for path, item in interface.tree["paths"].items() for method in item}
    assert unused - interface.seen <= {
        "GET /repos/{owner}/{repo}/pulls/{index}/reviews",
        "GET /repos/{owner}/{repo}/commits/{sha}/pull",
        "GET /repos/{owner}/{repo}/git/refs/{ref}",
        "GET /repos/{owner}/{repo}/issues/{index}/timeline",
    }
