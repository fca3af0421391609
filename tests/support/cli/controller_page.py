"""Types the commands of docs/howto/network-controllers.md, against the controller of `gitops-ctl lab`."""

import re

from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from tests.support.cli.installed import ROOT
from tests.support.git.forge.pull_team import wait_for

VALUES = {"OPERATOR_PASSWORD": "tulip-operator", "SNMP_COMMUNITY": "tulip-community", "TACACS_KEY": "tulip-tacacs"}
ANSWERS = {r"\[y/N\]: ": "y", "User name on the controller: ": "admin", "Password of admin: ": EXAMPLE_PASSWORD}


def read_commands(replacements):
    page = (ROOT / "docs/howto/network-controllers.md").read_text().partition("## What a revert takes back")[0]
    for example, real in replacements.items():
        page = page.replace(example, real)
    return re.findall(r"(?m)^\$ (.*)", page)


def take_over(terminal, project):
    """Type the page up to the first `follow`, in a new copy of the project. Return the `onboard` command."""
    project.write(terminal.directory)
    terminal.answers = {**(terminal.answers or {}), **ANSWERS}
    terminal.environment |= VALUES
    terminal.environment.pop("GITOPS_CTL_DEVICE_PASSWORD", None)

    url = re.search(r"https://\S+", terminal.enter(read_commands({})[0]))[0]
    onboard, enforce, follow = read_commands({"https://catalyst.example.net": url})[1:4]
    assert re.search(r"\d+ differences", terminal.enter(onboard))
    assert re.search(r"(?m)^ *\+ \w+ ", terminal.enter(enforce))
    terminal.enter(follow)
    terminal.enter("gitops-ctl status")
    assert "in sync" in terminal.enter(onboard)
    return onboard


def change_by_pull_request(team, project):
    """Type the section on pull requests, and approve and merge the pull request."""
    lead = team.lead
    connect, review, _, commit, pull, follow = read_commands(
        {
            "https://git.example.net/team/network ": f"{team.repo.clone_url} --ca-file {team.repo.server.ca_file} ",
            "my-login": lead.login,
            "their-login": team.peer.login,
            "~/colleague.pub": str(team.peer.public_key),
        }
    )[4:]
    lead.enter(connect)
    lead.enter(review)
    team.protect_branch()

    lead.edit(project.file, project.old, project.new)
    both_values = re.compile(f"{re.escape(project.old)}.* -> .*{re.escape(project.new)}")
    shown = lead.enter(commit)
    assert both_values.search(shown)
    number = team.open_pull(lead, shown)
    team.approve(team.peer, number)
    wait_for(lambda: team.get_state(team.get_head(number), "check"), "success")

    def read_comments():
        return "\n".join(comment["body"] for comment in team.call(lead, "GET", f"/issues/{number}/comments"))

    wait_for(lambda: bool(both_values.search(read_comments())), True)
    print(read_comments())

    merge = team.merge(lead, number)
    lead.enter(pull)
    lead.enter(follow)
    wait_for(lambda: team.get_state(merge, "verdict"), "success")
