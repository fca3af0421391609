"""Squashes and the commits of bots on a real Gitea."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.repository.remote.transport import ChildTransport
from gitops_ctl.git.forge.http import ForgeHttpClient
from tests.support.git.forge.gitea import GiteaHandle
from tests.support.git.forge.gitea_adapter import described_by
from tests.support.git.forge.merges import SECOND, instance_key
from tests.support.git.forge.openapi import Interface, ValidatingHttp
from tests.support.git.forge.pulls import GiteaPulls
from tests.support.git.forge.squash_contract import A, B, SquashContract
from tests.support.git.forge.squashing_team import SquashingTeam
from tests.support.trust.scenario import config_map

pytestmark = [pytest.mark.peers, pytest.mark.slow]


@pytest.fixture(scope="module")
def interface(gitea: GiteaHandle) -> Interface:
    return described_by(gitea)


@pytest.fixture
async def forge(gitea: GiteaHandle, interface: Interface, tmp_path: Path) -> AsyncIterator[GiteaPulls]:
    async with ForgeHttpClient(clock=SystemClock()) as http:
        yield GiteaPulls(ValidatingHttp(http, interface), instance_key(gitea, tmp_path), gitea)


class TestGitea(SquashContract):
    @pytest.mark.usefixtures("forked_fetches")
    async def test_a_head_is_fetched_over_https_after_its_branch_and_even_its_ref_are_gone(
        self, team: SquashingTeam, forge: GiteaPulls
    ) -> None:
        team.commit({A: config_map("a")})
        team.merge(SECOND)
        forge.project.delete_branch("topic")
        head = team.commit({B: config_map("b")}, branch="second")
        squash = team.merge(SECOND, branch="second")
        forge.git("update-ref", "-d", "refs/pull/2/head")
        team.git = ChildTransport()
        await team.start_new_cluster(url=forge.project.clone_url)
        assert (await team.require_accepted(squash))["accepted"]["reviewEvidence"][1]["head"] == head
