"""A squash whose reviewed head the forge does not serve."""

import json
from typing import Any

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, NotFound, RateLimited
from gitops_ctl.core.repository.remote.fetch import FetchRequest, FetchResult
from gitops_ctl.git.source import restore
from gitops_ctl.server.forge.gitea import OWNER
from gitops_ctl.trust.verify.adoption import PULL_LOOKUP_GRACE
from tests.support.git.forge.github import FakeGithub
from tests.support.git.forge.merges import APPROVER, AUTHOR, SECOND
from tests.support.git.forge.pulls import GithubPulls
from tests.support.git.forge.squash_contract import PLAN, A, TeamFixture
from tests.support.git.forge.squashing_team import OPT_IN, SquashingTeam, build_policy
from tests.support.git.proposal.harness import LocalGit
from tests.support.trust.recovery import ratify, revert
from tests.support.trust.scenario import POLICY_PATH, config_map, usual_team

pytestmark = pytest.mark.ci

GONE = NotFound("no such ref", code=ErrorCode.REF_NOT_FOUND)


class HeadlessGit(LocalGit):
    """Serves branches, and answers a request for a head with `error`."""

    error: GitopsError | None = GONE

    async def fetch(self, request: FetchRequest) -> FetchResult:
        if self.error is not None and request.ref.kind != "branch":
            raise self.error
        return await super().fetch(request)


@pytest.fixture
def forge(github: FakeGithub) -> GithubPulls:
    return GithubPulls(github, usual_team()["forge"])


@pytest.fixture
def git(team: SquashingTeam) -> HeadlessGit:
    team.git = made = HeadlessGit()
    team.restart()
    return made


async def poll_after_grace(team: SquashingTeam) -> Any:
    assert (await team.poll())["Ready"]["reason"] == "NeedsForgeReviews"
    team.clock.wall_s += PULL_LOOKUP_GRACE.total_seconds()
    return await team.poll()


class TestMissingHead(TeamFixture):
    async def test_it_is_rejected_after_five_minutes_and_accepted_if_the_head_returns(
        self, team: SquashingTeam, git: HeadlessGit
    ) -> None:
        base = team.repo.head("main")
        team.commit({A: config_map("a")})
        squash = team.merge(SECOND)
        git.error = RateLimited("slow down")
        assert (await poll_after_grace(team))["Ready"]["reason"] == "NeedsForgeReviews"
        git.error = GONE
        rejected = (await poll_after_grace(team))["rejected"]
        assert (rejected["commit"], rejected["reason"], team.in_force) == (squash, "HeadUnavailable", base)
        assert base in rejected["recoverCommand"]
        git.error = None
        await team.require_accepted(squash)

    @pytest.mark.parametrize("recover", [ratify, revert])
    async def test_a_recovery_skips_it_also_in_a_new_cluster(
        self, team: SquashingTeam, git: HeadlessGit, recover: Any
    ) -> None:
        base = team.repo.head("main")
        team.commit({A: config_map("a")})
        team.merge(SECOND)
        recovery = recover(team.repo, base, signer=usual_team()[AUTHOR])
        for _ in range(2):
            accepted = (await poll_after_grace(team))["accepted"]
            assert (team.in_force, accepted["recoveries"][0]["reason"]) == (recovery, "HeadUnavailable")
            assert "reviewEvidence" not in accepted
            await team.start_new_cluster()

    @pytest.mark.parametrize("signer", [APPROVER, AUTHOR], ids=["may not undo it", "was removed after it"])
    async def test_a_recovery_gains_nothing_over_a_history_that_another_cluster_accepted(
        self, team: SquashingTeam, git: HeadlessGit, signer: str
    ) -> None:
        base, policy = team.repo.head("main"), json.loads(build_policy(team.forge, **OPT_IN))
        team.commit({A: config_map("a")})
        decisive = team.merge(SECOND)
        if signer == AUTHOR:
            policy["roles"] = {**policy["roles"], "author": [SECOND], "approver": [SECOND]}
            decisive = team.commit({POLICY_PATH: json.dumps(policy)}, by=OWNER, branch="main")
        revert(team.repo, base, signer=None)  # makes the signed recovery an empty change
        revert(team.repo, base, signer=usual_team()[signer])
        status = await poll_after_grace(team)
        assert (status["rejected"]["reason"], team.in_force) == ("HeadUnavailable", base)
        assert f"accepted {decisive[:12]}" in status["Verified"]["message"]

    async def test_an_accepted_squash_without_stored_evidence_has_no_effects_and_names_the_cause(
        self, team: SquashingTeam, git: HeadlessGit, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(restore, "MAX_EVIDENCE", 1)
        monkeypatch.setattr(restore, "MAX_NEEDED_BYTES", 0)
        git.error = None
        team.commit(PLAN)
        team.merge(SECOND)
        team.commit({A: config_map("a")}, branch="second")
        tip = team.merge(SECOND, branch="second")
        before = await team.require_accepted(tip)
        git.error = GONE
        team.restart()
        status = await poll_after_grace(team)
        assert (status["Ready"]["reason"], status["accepted"], team.in_force) == (
            "HeadUnavailable",
            before["accepted"],
            "",
        )
        git.error = None
        await team.require_accepted(tip)
