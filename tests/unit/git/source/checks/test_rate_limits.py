"""With 50 open and approved pull requests, the watch and the polls stay below a fifth of a forge's rate limit."""

from dataclasses import replace

import pytest

from gitops_ctl.git.forge.conditional import ConditionalHttpClient
from gitops_ctl.git.forge.registry import build_adapter
from gitops_ctl.git.source.checks.publisher import MAX_PULLS
from gitops_ctl.git.source.checks.watcher import WATCH_S
from tests.support.clocks import JumpingClock
from tests.support.git.forge.github_gateway import GithubGateway
from tests.support.git.forge.gitlab import FakeGitlab
from tests.support.git.source.checks_forge import ChecksHarness
from tests.unit.git.forge.conftest import github, github_interface  # noqa: F401 - fixtures

pytestmark = pytest.mark.slow

MINUTES = 10


async def start(tmp_path, provider, *, url, project, http):
    """Return the reconciler after its first pass. The forge's tip is not accepted, so it polls and runs no check."""
    harness = await ChecksHarness.make(tmp_path)
    adapter = build_adapter(provider, base_url=url, project=project, token="good", http=http, clock=harness.clock)
    harness.teller._deps = replace(harness.teller._deps, adapter=lambda *_: adapter)
    await harness.tell()
    await adapter.read_activity("main")
    return harness, adapter


async def idle(harness, adapter):
    for _ in range(int(MINUTES * 60 / WATCH_S)):
        harness.passes(WATCH_S)
        await adapter.read_activity("main")
        await harness.tell()


async def test_gitlab_counts_every_request(tmp_path):
    gitlab = FakeGitlab()
    for number in range(MAX_PULLS):
        gitlab.approve(gitlab.open(f"topic-{number}", sha=f"{number:040}"), "reviewer", hour=1)
    harness, adapter = await start(
        tmp_path, "gitlab", url="https://gitlab.example.net", project=gitlab.path, http=gitlab
    )
    gitlab.calls.clear()

    await idle(harness, adapter)
    assert gitlab.calls.count("GET /projects/:id/merge_requests/:iid/approvals") == 2 * MAX_PULLS
    assert len(gitlab.calls) / MINUTES <= 60 < 2000 / 5


async def test_github_counts_no_unchanged_answer(tmp_path, github):  # noqa: F811
    for number in range(MAX_PULLS):
        pull = github.open(f"topic-{number}", sha=f"{number:040}")
        github.review(pull.number, "reviewer", "APPROVED", commit=pull.sha, hour=1)
    gateway = GithubGateway(github, key=None, clock=JumpingClock())
    gateway.tokens["good"] = gateway.clock.wall().replace(year=2100)
    github.user = "bot"
    http = ConditionalHttpClient(gateway)
    harness, adapter = await start(tmp_path, "github", url="https://github.com", project="net/fabric", http=http)
    gateway.requests = gateway.charged = 0

    await idle(harness, adapter)
    assert gateway.charged == 0
    assert 30 < gateway.requests / MINUTES <= 75 < 900 / 5, "the secondary limit counts every request"
