"""What `verify` and `follow` advise for a rejected commit whose resolved files are stale."""

import pytest

from gitops_ctl.cli.commands import follow as follow_command
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.workflows.follow.steps import FollowReason, FollowStep
from tests.support.devices.config.nac_checkout import GROUP
from tests.unit.devices.config.commands.test_review import ann_without_review  # noqa: F401 - a fixture

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(("reason", "is_advised"), [("Unsigned", False), (FollowReason.NOT_PUSHED.value, True)])
def test_nobody_is_told_to_resolve_the_data_of_a_rejected_commit(ann_without_review, monkeypatch, reason, is_advised):  # noqa: F811
    async def stop_at_source(*_, **__):
        return follow_command._Outcome([FollowStep("GitSource", "network", "main", CommitStage.BLOCKED, reason)])

    monkeypatch.setattr(follow_command, "_follow", stop_at_source)
    ann = ann_without_review
    ann.checkout.edit(GROUP, "users", "staff")
    ann.git("commit", "-qam", "Unsigned")
    verified = ann.refuse("verify", "HEAD", "-o", "json")
    followed = ann.refuse("follow", "-o", "json")
    assert ("nac resolve" in verified.err, "nac resolve" in followed.err) == (False, is_advised)
    assert [len(done.json["stale"]) for done in (verified, followed)] == [1, 1]
