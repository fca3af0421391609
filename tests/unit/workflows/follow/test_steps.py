"""How long a result must last before `follow` takes it as final."""

from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.workflows.follow.steps import FollowStep, get_settle_s


def test_a_model_server_gets_longer_to_be_admitted_than_to_recover_from_another_stop():
    pending, parked = (
        FollowStep("ModelDeployment", "serving", "chat", CommitStage.BLOCKED, reason, is_object=True)
        for reason in ("Pending", "Parked")
    )

    assert get_settle_s(pending) > get_settle_s(parked)
    assert get_settle_s(parked, pending) == get_settle_s(pending)
