"""The commands of docs/tutorial-kubectl.md, with real kubectl and Gitea. After each step, kubectl says what `status` says."""

import json
import re
import shutil

import pytest

from tests.support.cli.installed import ROOT
from tests.support.cluster.site import open_empty_site
from tests.support.git.forge.pull_team import PullTeam, wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(1200)]

SECTIONS = re.split(r"(?m)^## ", (ROOT / "docs/tutorial-kubectl.md").read_text())
BLOCK = re.compile(r"```(diff|console)\n(.*?)```|approves\. Merge it|approved, and merge it", re.DOTALL)


class Reader:
    """Someone who follows the page. `printed` is the output of their last command."""

    def __init__(self, team):
        self.team = team
        self.user = team.lead
        self.printed = ""
        self.fetches = 0

    def follow(self, number):
        section = SECTIONS[number]
        for block in BLOCK.finditer(section):
            if block[1] is None:
                self.merge()
                continue
            if block[1] == "diff":
                self.edit(re.findall(r"`((?:data|clusters)/\S+\.yaml)`", section[: block.start()])[-1], block[2])
                continue
            for line, shown in re.findall(r"(?m)^\$ (.*)\n((?:[^$].*\n)*)", block[2]):
                assert number == 1 or line.startswith(("git ", "kubectl ", "gitops-ctl lab "))
                self.type(line)
                # The other columns have ages.
                assert not shown or list_first_columns(self.printed) == list_first_columns(shown)
            if "KUBECONFIG" in self.user.terminal.environment:
                wait_for(self.list_disagreements, [], timeout_s=20)

    def edit(self, path, diff):
        before = re.sub(r"(?m)^[ -]", "", re.sub(r"(?m)^\+.*\n", "", diff))
        after = re.sub(r"(?m)^[ +]", "", re.sub(r"(?m)^-.*\n", "", diff))
        self.user.edit(path, before, after.replace("DIGEST", self.printed.strip()))

    def type(self, line):
        repo = self.team.repo
        line = line.replace("https://git.example.net/team/network", f"{repo.clone_url} --ca-file {repo.server.ca_file}")
        if line.startswith("export KUBECONFIG=~/"):
            self.user.terminal.environment["KUBECONFIG"] = str(self.user.home / line.partition("~/")[2])
            return
        line = line.replace("my-login", self.user.login).replace("their-login", self.team.peer.login)
        line = line.replace("~/colleague.pub", str(self.team.peer.public_key))
        code = 2 if line.startswith("gitops-ctl trust add") else 0  # it leaves an edit to be signed
        self.printed = self.user.enter(re.sub(r"--timeout=\d+m", "--timeout=2m", line), code=code)
        if line.startswith("gitops-ctl forge connect"):
            self.team.protect_branch(enable_push=True)
        if line.startswith("git push"):
            self.request_fetch()

    def merge(self):
        """Open the pull request of the current branch. On `main`, the controller opens one."""
        team = self.team
        branch = self.user.enter("git branch --show-current").strip()
        if branch != "main":
            team.call(self.user, "POST", "/pulls", {"head": branch, "base": "main", "title": branch})
        wait_for(lambda: len(team.call(self.user, "GET", "/pulls?state=open")), 1)
        number = team.call(self.user, "GET", "/pulls?state=open")[0]["number"]

        wait_for(lambda: "Device configuration" in str(team.call(self.user, "GET", f"/issues/{number}/comments")), True)
        wait_for(lambda: team.get_head(number) != self.user.enter("git rev-parse HEAD").strip(), True)
        wait_for(lambda: team.get_head(number) in str(team.call(self.user, "GET", f"/issues/{number}/comments")), True)
        team.approve(team.peer, number)
        team.merge(self.user, number)

    def request_fetch(self):
        """Do what the forge's webhook would, so that the test does not wait for the next poll."""
        self.fetches += 1
        self.user.enter(f"kubectl -n network annotate --overwrite gsrc/main gitops-ctl.dev/requested-at={self.fetches}")

    def list_disagreements(self):
        """Return each row of `status` whose object has another verdict."""
        home = self.user.home
        self.user.enter("kubectl -n network get gitops -o json > ~/stored.json")
        self.user.enter("gitops-ctl status -o json > ~/status.json", code=None)
        objects = json.loads((home / "stored.json").read_text())["items"]
        stored = {(obj["kind"], obj["metadata"]["name"]): obj.get("status", {}).get("verdict", {}) for obj in objects}
        rows = json.loads((home / "status.json").read_text())["items"]
        assert len(rows) >= 4
        return [(row, verdict) for row in rows if not is_same_verdict(row, verdict := stored[row["kind"], row["name"]])]


def list_first_columns(table):
    return [line.split()[:3] for line in table.splitlines()]


def is_same_verdict(row, verdict):
    """The stored message ends with the next command. That of a ready source or Sync is empty."""
    message = verdict.get("message", "")
    has_cause = row["ready"] == "True" or message.startswith(row["message"])
    has_step = all(step["command"] in message or "consent" in message for step in row.get("nextSteps", [])[:1])
    return (verdict.get("ready"), verdict.get("reason")) == (row["ready"], row["reason"]) and has_cause and has_step


def test_git_and_kubectl_show_a_change_a_switch_that_is_off_a_rollback_and_a_consent(gitea, tmp_path):
    assert shutil.which("kubectl"), "this test needs kubectl"
    team = PullTeam(gitea, tmp_path)
    reader = Reader(team)
    with open_empty_site(team.lead.terminal):
        reader.follow(1)
        reader.follow(2)
        assert ["printers" in team.show_switch(name) for name in ("access-1", "access-2")] == [True, True]

        reader.follow(3)
        reader.follow(4)
        assert "AUTOMATION" not in team.show_switch("access-1")

        reader.follow(5)
        assert "login_local" not in team.show_switch("access-1")

        reader.follow(6)
        assert "plotters" in team.show_switch("access-2")

        # Each warning names its cause, and a healthy switch is not False.
        warnings = team.lead.enter("kubectl -n network get events --field-selector type=Warning")
        assert all(cause in warnings for cause in ("DeviceUnreachable", "ManagementPathLost", "ConsentRequired"))
        assert "False" not in team.lead.enter("kubectl -n network get gitops")
