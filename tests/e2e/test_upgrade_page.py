"""The commands of "Upgrade switches", typed by a team of two with real Gitea and the five switches of the lab.

The colleague has no checkout and no access to the controller. The tests share one site and run in this order.
"""

import json
import re

import pytest

from gitops_ctl.lab.simulators.gnoi.package import write_image
from tests.e2e.test_forge_page import read_commands as read_forge_commands
from tests.support.cli.installed import ROOT
from tests.support.cluster.site import LAB
from tests.support.git.forge.pull_team import start_team, wait_for
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

SWITCHES = ("access-1", "access-2", "access-3", "access-4", "dist-1")
IMAGE = "cat9k_iosxe.17.15.04.SPA.bin"


@pytest.fixture(scope="module")
def team(gitea, tmp_path_factory):
    """A team that has typed the set-up of "Work by pull request", and has never upgraded."""
    with start_team(gitea, tmp_path_factory.mktemp("team"), switches=SWITCHES) as started:
        for line in read_forge_commands(started)[:3]:
            started.lead.enter(line)
        started.protect_branch()
        yield started


def read_commands(image):
    """Return the commands of the section for a team. The lab's switches need not be watched for minutes."""
    page = (ROOT / "docs/howto/upgrade-switches.md").read_text()
    section = page.partition("## As a team, by pull request")[2].partition("\n## ")[0]
    return re.findall(r"(?m)^\$ ([^#\n]*)", section.replace(IMAGE, f"{image} --soak 1s"))


def list_pulls(team, state):
    return team.call(team.peer, "GET", f"/pulls?state={state}")


def skip_poll(team):
    """Do what a webhook would. Waiting for each poll takes two minutes for each pull request."""
    team.lead.enter("gitops-ctl reconcile gsrc/main")


def review_next_pull(team):
    """As the colleague, wait for the one open pull request, approve and merge it. Return its description."""
    (pull,) = block_until(lambda: list_pulls(team, "open"), timeout_s=240, what="a pull request is open")
    team.approve(team.peer, pull["number"])
    skip_poll(team)
    wait_for(lambda: team.get_state(team.get_head(pull["number"]), "check"), "success")
    team.merge(team.peer, pull["number"])
    skip_poll(team)
    return pull["body"]


def read_upgrade(team, version):
    team.lead.enter("gitops-ctl upgrade -o json > ~/result")
    upgrades = json.loads((team.lead.home / "result").read_text())["upgrades"]
    return next(item for item in upgrades if item["targetVersion"] == version)


def list_upgraded(team, version):
    return [item["device"] for item in read_upgrade(team, version)["devices"] if item.get("step") == "Succeeded"]


def test_the_first_upgrade_takes_two_pull_requests(team):
    start, pull, follow = read_commands(f"{LAB}/{IMAGE}")
    team.open_pull(team.lead, team.lead.enter(start))
    review_next_pull(team)

    plan = review_next_pull(team)
    assert [name for name in SWITCHES if name not in plan] == []

    team.lead.enter(pull)
    team.lead.enter(follow)
    assert sorted(list_upgraded(team, "17.15.04")) == list(SWITCHES)
    assert len(list_pulls(team, "all")) == 2


def test_with_a_pause_a_third_pull_request_shows_how_the_canary_did(team):
    image = write_image(team.lead.home, "17.15.06.0.1.1770000000").path
    start, pull, follow = read_commands(f"{image} access-1 access-2 --canary access-2 --pause")
    team.open_pull(team.lead, team.lead.enter(start))
    review_next_pull(team)
    review_next_pull(team)

    (resume,) = block_until(lambda: list_pulls(team, "open"), timeout_s=240, what="the canary has passed")
    assert re.search(r"Canary access-2 .*Succeeded, 17\.15\.0[14]\S* -> 17\.15\.06", resume["body"])
    assert "configuration: Passed" in resume["body"]
    wait_for(lambda: read_upgrade(team, "17.15.06").get("pullRequest"), resume["html_url"])
    assert list_upgraded(team, "17.15.06") == ["access-2"]

    review_next_pull(team)
    team.lead.enter(pull)
    team.lead.enter(follow)
    assert sorted(list_upgraded(team, "17.15.06")) == ["access-1", "access-2"]


def test_a_command_in_the_clone_of_the_colleague_says_how_to_get_access(team):
    team.peer.enter(f"git clone --quiet {team.repo.clone_url} .")
    shown = team.peer.enter("gitops-ctl upgrade --approve", code=1)
    assert "gitops-ctl server grant" in shown
    assert "`gitops-ctl up`" not in shown
