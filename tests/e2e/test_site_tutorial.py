"""The commands of docs/tutorial-site.md, typed on `gitops-ctl lab site` with only the logins that it prints."""

import json
import re
import shlex
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.support.cli.installed import ROOT
from tests.support.cli.terminal import open_terminal
from tests.support.git.forge.pull_team import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.timeout(1500)]

PAGE = (ROOT / "docs/tutorial-site.md").read_text()
SECTIONS = dict(re.findall(r"(?ms)^###? (?:\d\. )?(.*?)\n(.*?)(?=^##|\Z)", PAGE))
STEP = re.compile(r"```(diff|console)\n(.*?)```|\*\*(Open a pull request|Approve and merge it)", re.DOTALL)
FORGE, OPEN, APPROVE, MERGE = re.search(r"```sh\n(.*?)```", PAGE, re.DOTALL)[1].splitlines()
SWITCHES = ("access-a1", "access-b1", "access-c1")


class Reader:
    """Someone who follows the page. `printed` is the output of their last command, and `pull` the pull request's number."""

    def __init__(self, terminal):
        self.terminal = terminal
        self.printed = ""
        self.pull = 0

    def follow(self, title):
        section = SECTIONS[title]
        for step in STEP.finditer(section):
            if step[1] == "diff":
                self.edit(re.findall(r"`(\S+\.yaml)`", section[: step.start()])[-1], step[2])
            elif step[1] == "console":
                for line, shown in re.findall(r"(?m)^\$ (.*)\n((?:[^$].*\n)*)", step[2]):
                    self.type(line, shown)
            elif step[3] == "Open a pull request":
                self.open_pull()
            else:
                self.call_forge(APPROVE)
                wait_for(lambda: self.call_forge(MERGE), "", timeout_s=120)

    def edit(self, path, diff):
        before = re.sub(r"(?m)^[ -]", "", re.sub(r"(?m)^\+.*\n", "", diff))
        after = re.sub(r"(?m)^[ +]", "", re.sub(r"(?m)^-.*\n", "", diff))
        file = self.terminal.directory / path
        assert file.read_text().count(before) == 1
        file.write_text(file.read_text().replace(before, after.replace("HASH", self.printed.strip())))

    def type(self, line, shown=""):
        terminal = self.terminal
        if line.split()[0] == "cd":
            terminal.directory = Path(terminal.enter(f"{line} && pwd").strip())
        elif exported := re.match(r"export (\w+)=", line):
            terminal.environment[exported[1]] = terminal.enter(f"{line} && printenv {exported[1]}").strip()
        elif shown:
            wait_for(lambda: self.look(line), summarize(shown), timeout_s=240)
        else:
            self.printed = terminal.enter(line)

        if line == "gitops-ctl lab site":
            self.note_logins()
        if "get proposals" in line:
            self.pull = int(self.printed.split()[4])

    def look(self, line):
        self.printed = self.terminal.enter(line, code=None)
        return summarize(self.printed)

    def note_logins(self):
        author, approver = re.findall(r"login: +(\S+), password (\S+)", self.printed)
        self.terminal.environment |= {
            "CA": re.search(r"its CA: +(\S+)", self.printed)[1],
            "FORGE": re.search(r"forge: +(\S+)", self.printed)[1],
            "AUTHOR": ":".join(author),
            "APPROVER": ":".join(approver),
        }

    def open_pull(self, branch="printers"):
        # Gitea learns of a new branch a moment after the push.
        def try_to_open():
            self.pull = json.loads(self.call_forge(OPEN.replace("printers", branch))).get("number")
            return bool(self.pull)

        wait_for(try_to_open, True)
        pushed = self.terminal.enter("git rev-parse HEAD").strip()
        wait_for(lambda: self.read_forge(f"pulls/{self.pull}")["head"]["sha"] != pushed, True)
        self.wait_for_comment()

    def wait_for_comment(self):
        """Wait as a reviewer does. Just after a push, Gitea would record an approval for the earlier head."""
        head = self.read_forge(f"pulls/{self.pull}")["head"]["sha"]
        wait_for(lambda: head in self.read_comment(), True)

    def read_comment(self):
        return "".join(comment["body"] for comment in self.read_forge(f"issues/{self.pull}/comments"))

    def read_forge(self, path):
        return json.loads(self.terminal.enter(f"""{FORGE.replace("curl", "curl -G")}; forge "$AUTHOR" {path} ''"""))

    def call_forge(self, line):
        return self.terminal.enter(f"{FORGE}; {line.replace('pulls/1/', f'pulls/{self.pull}/')}")

    def read_switches(self):
        return [self.terminal.run("lab", "show", name, "-o", "cli").out for name in SWITCHES]

    def read_releases(self):
        line = f"kubectl get nodes {shlex.join(SWITCHES)} -o jsonpath='{{..kernelVersion}}'"
        return {version[:8] for version in self.terminal.enter(line).split()}

    def read_cilium_mode(self):
        return self.terminal.enter(
            "kubectl --context north get cm/cilium-config -o jsonpath='{.data.kube-proxy-replacement}'"
        )


def summarize(table):
    """Return the first columns, without the generated parts of names. The other columns have ages and numbers."""
    return [re.sub(r"-[0-9a-f]{10}-", "-", line).split()[:4] for line in table.splitlines()]


@contextmanager
def start_site(home, programs=None, *, has_queues=False):
    terminal = open_terminal(home, programs=programs)
    reader = Reader(terminal)
    try:
        if has_queues:
            terminal.run("lab", "site", "--queues")
        reader.follow("Start the site")
        yield reader
    finally:
        terminal.directory = home
        terminal.run("lab", "stop", "site")

    # A purge deletes only the names that it knows, so this finds a new file of the site.
    terminal.run("lab", "stop", "site", "--purge")
    assert list(home.glob("**/gitops-ctl/lab/site/*")) == []


@pytest.mark.ci
@pytest.mark.needs("gitea")
def test_the_cluster_moves_to_cilium_and_back_by_git_and_the_forge_on_the_newest_python(
    tmp_path, latest_python_programs
):
    with start_site(tmp_path, latest_python_programs) as reader:
        reader.follow("Replace kube-proxy with Cilium")
        assert reader.read_cilium_mode() == "true"

        reader.follow("Return to kube-proxy")
        assert reader.read_cilium_mode() == "false"


@pytest.mark.slow
@pytest.mark.needs("gitea")
def test_each_change_and_its_way_back_works_from_the_wheel(tmp_path, wheel_programs):
    with start_site(tmp_path, wheel_programs) as reader:
        terminal = reader.terminal
        assert terminal.enter("kubectl auth can-i patch talosclusters", code=1).strip() == "no"
        assert terminal.enter("kubectl auth can-i get secrets", code=1).strip() == "no"
        assert terminal.run("lab", "site", "-o", "json").json["forge"]["url"] == terminal.environment["FORGE"]

        reader.follow("Add a VLAN")
        assert all("name printers" in text for text in reader.read_switches())
        reader.follow("Take the VLAN back")
        assert not any("printers" in text for text in reader.read_switches())

        reader.follow("Move a switch to another zone")
        reader.follow("Move it back")

        reader.follow("Upgrade the switches")
        wait_for(reader.read_releases, {"17.18.03"})
        reader.follow("Return to the old release")
        wait_for(reader.read_releases, {"17.18.02"})

        reader.follow("Replace kube-proxy with Cilium")
        reader.follow("Return to kube-proxy")
        assert "False" not in terminal.enter("kubectl get gitops")

        reader.follow("Remove the site")
        assert not (tmp_path / ".local/state/gitops-ctl/lab/site").exists()


@pytest.mark.ci
def test_the_page_is_short_and_needs_only_git_the_forge_and_kubectl():
    assert len(PAGE.split()) <= 1500
    commands = re.findall(r"(?m)^\$ (gitops-ctl lab|\S+)", PAGE)
    assert set(commands) == {"gitops-ctl lab", "git", "kubectl", "cd", "export", "mkdir", "cp"}
    assert commands.count("gitops-ctl lab") == 2


@pytest.mark.slow
@pytest.mark.needs("gitea", "nfd", "kueue")
def test_with_queues_a_commit_moves_a_gpu_node_to_another_zone(tmp_path):
    with start_site(tmp_path, has_queues=True) as reader:
        zone = "gpu-n02: {topology.gpustack.ai/region: north, topology.gpustack.ai/zone: hall7-"
        reader.edit("clusters/hall/inventory/hall-7.yaml", f"-      {zone}a}}\n+      {zone}b}}\n")
        reader.edit("clusters/hall/inventory/hall-7.yaml", "-    revision: hall-7/1\n+    revision: hall-7/2\n")
        reader.type("git commit -am 'Move gpu-n02' && git push")

        reader.type("kubectl get nodes -l topology.gpustack.ai/zone=hall7-a -o name", "node/gpu-n01\n")
        reader.type("kubectl wait clusterqueue/epyc --for=condition=Active --timeout=2m")
