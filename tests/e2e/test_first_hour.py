"""The commands of docs/tutorial-first-sync.md, as a new user without Git settings types them.

One local system serves as the user's own cluster and forge too. It has no kubelet, so there the manager of `up` stands
in for the Deployment that `bootstrap` installs.
"""

import asyncio
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server.forge.gitea import OWNER, GiteaDirectory
from gitops_ctl.server.forge.gitea_client import GiteaClient
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.server import Server
from tests.support.cluster.site import Site, open_empty_site
from tests.support.core.repository.keys import SshKey
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(400)]

TUTORIAL = Path(__file__).parents[2] / "docs/tutorial-first-sync.md"
MAX_COMMANDS = 5


def read_commands(heading: str) -> list[str]:
    section = TUTORIAL.read_text().partition(f"## {heading}\n")[2].partition("\n## ")[0]
    return re.findall(r"^\$ (.*)$", section.replace("\\\n", ""), re.MULTILINE)


def enter(site: Site, line: str, *, code: int = 0) -> str:
    """Type a line of the page. A variable that it exports stays set."""
    if exported := re.fullmatch(r"export (\w+)=(\S+).*", line):
        site.terminal.environment[exported[1]] = exported[2].replace("~", str(site.home))
        return ""
    return site.enter(line, code=code)


def run_kubectl(site: Site, arguments: str) -> str:
    return site.terminal.execute(site.server.wait_for_state().kubectl, *arguments.split()).out


def list_warnings(site: Site, namespace: str) -> list[str]:
    """The reasons of all Warning Events, once the Sync has reported."""

    def read_rows() -> list[list[str]]:
        columns = "--no-headers -o custom-columns=KIND:.involvedObject.kind,TYPE:.type,REASON:.reason"
        return [line.split() for line in run_kubectl(site, f"get events -n {namespace} {columns}").splitlines()]

    rows = block_until(read_rows, holds=lambda rows: any(row[0] == "Sync" for row in rows), timeout_s=60)
    return [reason for _, kind, reason in rows if kind == "Warning"]


@pytest.fixture(scope="module")
def system(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with open_empty_site(open_terminal(tmp_path_factory.mktemp("home"))) as opened:
        yield opened


@pytest.fixture
def site(system: Site, tmp_path: Path) -> Site:
    """A new terminal in an empty directory, in which the user answers yes."""
    return Site(Server(system.server.directory, open_terminal(system.home, tmp_path.name, typed="y\n" * 4)))


def test_five_commands_lead_to_a_ready_sync_on_this_machine_and_the_rest_of_the_page_works(site) -> None:
    up, *others = commands = read_commands("On this machine")
    assert len(commands) <= MAX_COMMANDS
    enter(site, f"{up} --forge")  # for the other test; it also rules out kind
    assert "Sync" in [enter(site, line) for line in others][-1]
    assert list_warnings(site, "gitops") == []

    def greet(text: str, *lines: str) -> None:
        file = site.checkout / "hello.yaml"
        file.write_text(re.sub(r"greeting: .*", f"greeting: {text}", file.read_text()))
        for line in lines:
            enter(site, line)

    def read_greeting() -> str:
        return run_kubectl(site, "get configmap hello -n gitops -o jsonpath={.data.greeting}")

    commit, reconcile = read_commands("Change something")
    greet("changed", commit, reconcile)
    assert read_greeting() == "changed"

    key = SshKey.generate(site.home, name="second-author")
    (site.checkout / "second-author.pub").write_text(key.public)
    add, sign = read_commands("Add a second person")
    enter(site, add, code=2)
    enter(site, sign)
    settings = " ".join(f"-c {shlex.quote(setting)}" for setting in key.git_config())
    greet("second", f"git {settings} commit -am second", reconcile)
    assert read_greeting() == "second"

    greet("unsigned", "git commit --no-gpg-sign -am unsigned")
    enter(site, reconcile, code=1)
    printed = re.search(r"^  to recover: (.*)$", site.run("status", code=1).out, re.MULTILINE)[1]
    assert printed.startswith(*read_commands("Clear a rejected commit"))
    enter(site, printed)
    enter(site, reconcile)
    assert "last recovery" in site.run("status").out
    assert read_greeting() == "second"


async def create_project(forge: GiteaDirectory, url: str) -> None:
    login = (OWNER, forge.password(OWNER))
    async with GiteaClient(url, login=login, ca=forge.ca_file.read_bytes(), clock=SystemClock()) as client:
        await client.call("POST", "/user/repos", {"name": "network", "private": True})


def test_five_commands_lead_to_a_ready_sync_with_a_cluster_and_a_forge(site) -> None:
    if site.server.directory.state() is None:
        enter(site, "gitops-ctl up --forge")
    forge, state = GiteaDirectory(site.server.directory.forge), site.server.directory.state()
    asyncio.run(create_project(forge, state.forge))
    token = site.home / "token"
    token.write_text(forge.token(OWNER))
    helper = f"!f() {{ echo username={OWNER}; echo password=$(cat {token}); }}; f"
    enter(site, f"git config --global credential.helper {shlex.quote(helper)}")
    site.terminal.environment |= {"KUBECONFIG": state.kubeconfig, "GIT_SSL_CAINFO": str(forge.ca_file)}

    commands = read_commands("With your cluster and forge")
    assert len(commands) <= MAX_COMMANDS
    ours = {
        "https://git.example.net/team": f"{state.forge.rstrip('/')}/{OWNER}",
        "--username controller": f"--username {OWNER} --ca-file {forge.ca_file}",
        "-n gitops": "-n own",
        "gitops-ctl init": "gitops-ctl init -n own",
        "gitops-ctl status": "gitops-ctl status -n own",
    }
    for line in commands:
        shown = enter(site, re.sub("|".join(map(re.escape, ours)), lambda match: ours[match[0]], line))
    assert "Sync" in shown
    assert run_kubectl(site, "get configmap hello -n own -o jsonpath={.data.greeting}") == "hello"
    assert list_warnings(site, "own") == []
