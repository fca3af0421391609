"""The commands of "Manage a network controller", typed on a terminal against the lab's controller and real Gitea."""

import pytest

from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from tests.support.cli.controller_page import VALUES, change_by_pull_request, take_over
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.site import open_empty_site
from tests.support.git.forge.pull_team import PullTeam
from tests.support.network_controllers.projects import PROJECTS

pytestmark = [pytest.mark.e2e, pytest.mark.timeout(900)]


@pytest.mark.ci
def test_three_commands_take_over_an_ansible_project(tmp_path):
    terminal = open_terminal(tmp_path)
    with open_empty_site(terminal):
        take_over(terminal, PROJECTS["nexus-dashboard"])


@pytest.mark.slow
@pytest.mark.parametrize("product", PROJECTS)
def test_a_project_is_taken_over_and_changed_by_pull_request(gitea, wheel_programs, tmp_path, product):
    team = PullTeam(gitea, tmp_path, wheel_programs)
    lead = team.lead
    with open_empty_site(lead.terminal):
        onboard = take_over(lead.terminal, PROJECTS[product])
        history = lead.enter("git --no-pager log -p")
        assert not [secret for secret in (EXAMPLE_PASSWORD, *VALUES.values()) if secret in history]

        change_by_pull_request(team, PROJECTS[product])
        assert "in sync" in lead.enter(onboard)
        assert not [secret for secret in VALUES.values() if secret in lead.terminal.transcript]
