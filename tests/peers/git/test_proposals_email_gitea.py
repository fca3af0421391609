"""A proposer whose email belongs to no account, on a real Gitea that trusts its key."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.support.git.forge.gitea import GiteaHandle
from tests.support.git.proposal.gitea import GiteaProposalHarness, gitea_harness

pytestmark = [pytest.mark.peers, pytest.mark.slow, pytest.mark.timeout(240)]

STRANGER = "nobodys-address@example.net"


@pytest.fixture
async def harness(gitea: GiteaHandle, tmp_path: Path) -> AsyncIterator[GiteaProposalHarness]:
    async with gitea_harness(gitea, tmp_path) as made:
        yield made


async def test_the_key_decides_where_the_instance_trusts_it_and_the_commit_is_nobodys(harness: GiteaProposalHarness):
    """Other forges show such a commit as unverified, which does not affect the controller's verdict."""
    path = harness.path("gitsources", "network")
    await harness.admin.patch_merge(path, {"spec": {"proposer": {"email": STRANGER}}})
    await harness.protect("gitops-ctl/**", enable_push=True, require_signed_commits=True)
    status = await harness.opened()
    commit = harness.repo.api("GET", f"/git/commits/{status['headCommit']}").body
    assert commit["commit"]["committer"]["email"] == STRANGER
    assert commit["commit"]["verification"]["verified"] is True
    assert commit["committer"] is None, "no account has this address"
    assert harness.repo.pull(status["number"])["user"]["login"] == "bot"
