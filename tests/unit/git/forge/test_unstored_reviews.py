"""The reviews of a merge reach the GitSource's status, even if the first write of that status fails."""

from unittest.mock import patch

import pytest

from gitops_ctl.core.errors import Conflict
from gitops_ctl.git.source import reconciler
from tests.support.git.forge.github import FakeGithub
from tests.support.git.forge.merges import SECOND
from tests.support.git.forge.pulls import GithubPulls
from tests.support.git.forge.squash_contract import PLAN, TeamFixture
from tests.support.trust.scenario import usual_team

pytestmark = pytest.mark.ci


@pytest.fixture
def forge(github: FakeGithub):
    return GithubPulls(github, usual_team()["forge"])


class TestConflict(TeamFixture):
    @pytest.mark.parametrize(("how", "signer"), [("merge", "robot"), ("squash", "")])
    async def test_the_reviews_are_read_again_and_stored(self, team, how, signer):
        team.commit(PLAN, by=signer)
        merge = team.merge(SECOND, how=how)
        with patch.object(reconciler, "swap_status", side_effect=Conflict("modified")), pytest.raises(Conflict):
            await team.require_accepted(merge)

        (evidence,) = (await team.require_accepted(merge))["accepted"]["reviewEvidence"]
        assert (evidence["merge"], len(evidence["reviewers"])) == (merge, 1)
