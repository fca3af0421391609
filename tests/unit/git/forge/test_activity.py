"""One request to GitHub or GitLab shows a push, a review and a merge. Gitea is in tests/peers."""

import pytest

from gitops_ctl.git.forge.conditional import ConditionalHttpClient
from gitops_ctl.git.forge.registry import build_adapter
from tests.support.clocks import JumpingClock
from tests.support.git.forge.github_gateway import GithubGateway
from tests.support.git.forge.gitlab import FakeGitlab


async def read_news(adapter, before):
    """Return the pull requests that the new marks name, and whether one may have moved the branch."""
    new = await adapter.read_activity("main") - before
    return {mark.number for mark in new} - {0}, any(mark.moves_branch for mark in new)


@pytest.fixture
def gateway(github):
    clock = JumpingClock()
    made = GithubGateway(github, key=None, clock=clock)
    made.tokens["good"] = clock.wall().replace(year=2100)
    return made


@pytest.fixture
def adapter(gateway):
    http = ConditionalHttpClient(gateway)
    return build_adapter(
        "github", base_url="https://github.com", project="net/fabric", token="good", http=http, clock=gateway.clock
    )


@pytest.mark.ci
@pytest.mark.parametrize("count", [1, 5, 50], ids=["one", "a full page", "fifty"])
async def test_github_charges_nothing_while_nothing_happens(github, gateway, adapter, count):
    for number in range(count):
        github.open(f"topic-{number}")
    before = await adapter.read_activity("main")
    assert await read_news(adapter, before) == (set(), False)
    assert (gateway.requests, gateway.charged) == (2, 1)


@pytest.mark.ci
async def test_github_shows_a_push_a_review_and_a_merge(github, adapter):
    before = await adapter.read_activity("main")
    github.branches["main"] = "c" * 40
    assert await read_news(adapter, before) == (set(), True), "without any pull request"

    oldest, *_ = [github.open(f"topic-{number}") for number in range(7)]
    before = await adapter.read_activity("main")
    oldest.updated = 100
    assert await read_news(adapter, before) == ({1}, False)

    before = await adapter.read_activity("main")
    oldest.sha = "e" * 40
    assert await read_news(adapter, before) == ({1}, False), "within the same second"

    before = await adapter.read_activity("main")
    github.pushed_at = "2026-01-01T10:00:00Z"
    assert await read_news(adapter, before) == (set(), True)

    before = await adapter.read_activity("main")
    oldest.state = "closed"
    oldest.merge_sha = "f" * 40
    assert await read_news(adapter, before) == ({1}, True)

    before = await adapter.read_activity("main")
    oldest.updated = 101
    assert await read_news(adapter, before) == (set(), False), "a comment after the merge"


@pytest.mark.parametrize(
    ("action", "members", "news"),
    [
        ("pushed to", {"push_data": {"ref": "main"}}, (set(), True)),
        ("pushed to", {"push_data": {"ref": None, "ref_count": 4}}, (set(), True)),
        ("pushed to", {"push_data": {"ref": "topic"}}, (set(), False)),
        ("approved", {"target_type": "MergeRequest", "target_iid": 3}, ({3}, False)),
        ("accepted", {"target_type": "MergeRequest", "target_iid": 3}, ({3}, True)),
        ("opened", {"target_type": "Issue", "target_iid": 3}, (set(), False)),
    ],
)
async def test_gitlab_shows_each_event(action, members, news):
    gitlab = FakeGitlab()
    url = "https://gitlab.example.net"
    adapter = build_adapter(
        "gitlab", base_url=url, project=gitlab.path, token="good", http=gitlab, clock=JumpingClock()
    )
    for _ in range(20):
        gitlab.add_event("commented on")
    before = await adapter.read_activity("main")

    gitlab.add_event(action, **members)
    assert await adapter.read_activity("main") - before
    assert await read_news(adapter, before) == news
    assert gitlab.calls == ["GET /projects/:id/events"] * 3
