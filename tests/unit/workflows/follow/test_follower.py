"""What the follower of a commit reports while an object waits."""

from types import SimpleNamespace

from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.workflows.follow.follower import CommitFollower, FollowRequest
from gitops_ctl.workflows.follow.steps import FollowStep
from tests.support.clocks import JumpingClock


async def test_each_message_of_a_waiting_object_is_reported_once_if_it_lasts():
    clock = JumpingClock()
    start_s = clock.boot_s()
    timeline = {20: "w-1 is done", 22: "a short step", 60: "w-2 does not answer"}

    async def read():
        message = next((text for end_s, text in timeline.items() if clock.boot_s() - start_s < end_s), "")
        stage = CommitStage.WAITING if message else CommitStage.APPLIED
        return [FollowStep("TalosCluster", "talos", "north", stage, "MaintenanceRunning", message, is_object=True)]

    reported = []
    request = FollowRequest(SimpleNamespace(store=None), "a" * 40)
    follower = CommitFollower(SimpleNamespace(clock=clock), request, reported.append, print, print)
    await follower._poll(read, lambda _steps: False)
    assert [step.message for step in reported] == ["w-1 is done", "w-2 does not answer", ""]
