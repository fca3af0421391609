"""The commands of "Work by pull request", typed from an installed wheel against real Gitea."""

import re

import pytest

from tests.support.cli.installed import ROOT
from tests.support.git.forge.pull_team import start_team, wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(900)]

SWITCHES = ("access-1", "dist-1")
VLAN = "iosxe: {global: {configuration: {vlan: {vlans: [{id: 30, name: printers}]}}}}"


def read_commands(team):
    """Return the page's commands, with this team's addresses and logins."""
    page = (ROOT / "docs/howto/review.md").read_text().partition("## Who can approve\n")[0]
    for example, real in {
        "https://git.example.net/team/network ": f"{team.repo.clone_url} --ca-file {team.repo.server.ca_file} ",
        "my-login": team.lead.login,
        "their-login": team.peer.login,
        "~/colleague.pub": str(team.peer.public_key),
        "$EDITOR data/global.nac.yaml": f"echo '{VLAN}' > data/vlans.nac.yaml",
    }.items():
        page = page.replace(example, real)
    return re.findall(r"(?m)^\$ (.*)", page)


def read_quoted_lines():
    """Return the lines that the README quotes from the comments of a pull request."""
    return re.findall(r"(?m)^> (.+)", (ROOT / "README.md").read_text())


def test_six_commands_and_one_edit_lead_from_existing_switches_to_a_reviewed_change(gitea, wheel_programs, tmp_path):
    with start_team(gitea, tmp_path, switches=SWITCHES, programs=wheel_programs) as team:
        lead = team.lead
        onboard, connect, review, edit, commit, pull, follow = read_commands(team)
        for line in (onboard, connect, review):
            lead.enter(line)
        team.protect_branch()

        lead.enter(edit)
        number = team.open_pull(lead, lead.enter(commit))
        assert "review approve" not in lead.enter(follow, code=1), "the protected branch would refuse its push"
        team.approve(team.peer, number)
        wait_for(lambda: team.get_state(team.get_head(number), "check"), "success")
        wait_for(lambda: "printers" in str(team.call(lead, "GET", f"/issues/{number}/comments")), True)
        assert "printers" not in team.show_switch(SWITCHES[0])

        merge = team.merge(lead, number)
        lead.enter(pull)
        lead.enter(follow)
        assert ["printers" in team.show_switch(name) for name in SWITCHES] == [True, True]
        wait_for(lambda: team.get_state(merge, "verdict"), "success")

        def find_missing_quotes():
            comments = team.call(lead, "GET", f"/issues/{number}/comments")
            lines = [line for comment in comments for line in comment["body"].splitlines()]
            return [line for line in read_quoted_lines() if line not in lines]

        assert read_quoted_lines()
        wait_for(find_missing_quotes, [])
