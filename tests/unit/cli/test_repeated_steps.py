"""A command that a message already has is not printed again as the next step."""

import pytest

from gitops_ctl.cli.commands.follow import _print_step
from gitops_ctl.cli.config_status import format_next_steps
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.workflows.follow.steps import FollowStep

COMMAND = "gitops-ctl reconcile sw1 -n network"
MESSAGES = [f"send it again with `{COMMAND}`", "it failed", "send it again with `gitops-ctl reconcile sw1`"]


@pytest.mark.parametrize("message", MESSAGES)
def test_status_has_the_whole_command_once(message):
    row = {"name": "sw1", "ready": "False", "message": message, "nextSteps": [{"text": "Retry:", "command": COMMAND}]}

    assert "\n".join((message, *format_next_steps([row]))).count(COMMAND) == 1


@pytest.mark.parametrize("message", MESSAGES)
@pytest.mark.parametrize("is_first", [True, False])
def test_follow_has_each_whole_command_once(message, is_first, capsys):
    first, other = (f"retry: `{COMMAND}`", "look: `gitops-ctl status`")[:: 1 if is_first else -1]
    step = FollowStep("Sync", "network", "main", CommitStage.BLOCKED, "Failed", message, first, other_steps=(other,))

    _print_step(step, err=False, is_onboarded=False)

    out = capsys.readouterr().out
    assert (out.count(COMMAND), out.count("gitops-ctl status")) == (1, 1)
