"""What `follow` reports of a rollout, and with which exit code."""

from contextlib import suppress
from unittest.mock import AsyncMock, Mock

import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.cli.commands import status as status_command
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.upgrades.explain.progress import detail_lines, rollout_summary
from gitops_ctl.devices.upgrades.explain.standing import decide_standing, describe_next_step
from gitops_ctl.devices.upgrades.job import add_pull_request, assess_rollout
from gitops_ctl.git.proposal.job import summarize_proposal
from gitops_ctl.web.timelines import build_timelines
from gitops_ctl.workflows.follow.rollouts import RolloutFollower, combine_results
from gitops_ctl.workflows.follow.steps import FollowResult
from tests.doubles.apiserver.direct import direct_client
from tests.support.devices.upgrades.cluster import rollout_server
from tests.support.devices.upgrades.progress import a_moving_rollout, a_summary, build_upgrade, build_upgrades

END = "2030-01-31T23:59:00Z"


def build_pause(kind, status, reason):
    return {"phase": "Paused", "conditions": [{"type": kind, "status": status, "reason": reason}]}


@pytest.mark.parametrize(
    ("status", "standing", "code"),
    [
        ({"phase": "Succeeded"}, "Succeeded", 0),
        ({"phase": "Failed"}, "Halted", 1),
        ({"phase": "AwaitingApproval"}, "AwaitingApproval", 1),
        ({"phase": "Paused", "control": {"paused": True}}, "Paused", 1),
        (build_pause("Ready", "False", "WritesPaused"), "WritesPaused", 1),
        (build_pause("PolicyChanged", "True", "PolicyChanged"), "Halted", 1),
        (build_pause("CanaryResumeRequired", "True", "CanariesPassed"), "CanariesPassed", 2),
        ({"phase": "Cancelled"}, "Cancelled", 2),
        (build_pause("Ready", "False", "ActivationWindowNotOpen"), "Scheduled", 3),
        ({}, "Running", 3),
    ],
)
def test_only_a_rollout_that_succeeded_has_landed(status, standing, code):
    summary = rollout_summary(a_moving_rollout(**status), {})
    assert decide_standing(summary) == standing
    assert combine_results(FollowResult.LANDED, [summary]).exit_code == code
    assert combine_results(FollowResult.STOPPED, [summary]) is FollowResult.STOPPED


@pytest.mark.parametrize(
    ("changed", "value"), [({}, "26 %"), ({"leaf-3": build_upgrade(3, "Verifying", abortTimerEndsAt=END)}, END)]
)
async def test_follow_status_and_the_web_view_show_the_transfer_and_the_abort_timer(changed, value):
    lines = []
    api = rollout_server([a_moving_rollout(), *(build_upgrades() | changed).values()])
    async with direct_client(api, component="cli", clock=SystemClock()) as client:
        (summary,) = await RolloutFollower(client, lines.append, timeout_s=0).follow(
            [NamespacedName("team-a", "to-17-18")]
        )

    (timeline,) = build_timelines([summary], generated=END)
    assert [line.partition(":")[0] for line in lines if value in line] == ["switch-3"]
    assert [line.split()[0] for line in detail_lines(summary) if value in line] == ["switch-3"]
    assert [row.name for _, rows in timeline.waves for row in rows if value in row.status] == ["switch-3"]


@pytest.mark.parametrize(("is_suspended", "waits"), [(True, False), (False, True)])
async def test_a_held_rollout_is_waited_for_only_if_its_sync_has_resumed(is_suspended, waits):
    rollout = a_moving_rollout(observedGeneration=3, **build_pause("Ready", "False", "Suspended"))
    rollout["metadata"]["annotations"] = {ANNOTATION_OWNER_ID: "c/team-a/main/main:a/B:c/d"}
    sync = {"metadata": {"namespace": "team-a", "name": "main"}, "spec": {"suspend": is_suspended}}
    clock = Mock(boot_s=lambda: 0.0, sleep=AsyncMock(side_effect=TimeoutError))
    client = AsyncMock(clock=clock, **{"get.return_value": rollout, "find.return_value": sync})
    client.list_all.return_value.items = []

    with suppress(TimeoutError):
        await RolloutFollower(client, print, timeout_s=None).follow([NamespacedName("team-a", "to-17-18")])
    assert clock.sleep.called == waits


def test_a_merged_request_is_told_which_checks_keep_its_approval_back():
    targets = [
        a_summary(1, "Planned", reason="PreflightPending", message="not run yet"),
        a_summary(2, "Planned", reason="UnsavedConfiguration", message="switch-2 is not saved"),
    ]
    progress = assess_rollout(a_moving_rollout(phase="AwaitingApproval", targets=targets, message="not approved"))
    assert (progress.reason, progress.message) == ("AwaitingApproval", "switch-2 is not saved; not approved")


async def test_the_pull_request_of_an_approval_is_the_next_step_and_keeps_status_plain(monkeypatch, capsys):
    url = "https://git.example.net/pulls/4"
    proposal = {
        "metadata": {"namespace": "team-a"},
        "spec": {"reason": "rollout-approval/team-a/to-17-18"},
        "status": {"phase": "Open", "url": url},
    }
    summary = add_pull_request(rollout_summary(a_moving_rollout(phase="AwaitingApproval"), {}), [proposal])
    assert url in describe_next_step(summary)

    items = [{"kind": kind, "namespace": "team-a", "ready": "True"} for kind in ("GitSource", "Sync", "IOSXEConfig")]
    monkeypatch.setattr(
        status_command, "fetch_status", AsyncMock(return_value=([*items, summarize_proposal(proposal), summary], []))
    )
    await status_command.show_status(AsyncMock(), namespace="")
    rows = capsys.readouterr().out.splitlines()[1:5]
    assert [row.partition("  ")[0] for row in rows] == ["repository", "device", "upgrade", "pull request"]
