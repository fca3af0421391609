"""The commands of docs/tutorial-first-sync.md, as a new user without Git settings types them.

One local system serves as the user's own cluster and forge too. It has no kubelet, so there the manager of `up` stands
in for the Deployment that `bootstrap` installs.
"""

import asyncio
import os
import re
import shlex
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server.forge.gitea import OWNER, GiteaDirectory
from gitops_ctl.server.forge.gitea_client import GiteaClient
from gitops_ctl.server.state import SystemDirectory
from tests.support.core.repository.keys import SshKey
from tests.support.runner.cli import CommandResult, run_cli
from tests.support.sync.harness import until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(400)]

TUTORIAL = Path(__file__).parents[2] / "docs/tutorial-first-sync.md"
MAX_COMMANDS = 5


def read_commands(heading: str) -> list[str]:
    section = TUTORIAL.read_text().partition(f"## {heading}\n")[2].partition("\n## ")[0]
    return re.findall(r"^\$ (.*)$", section.replace("\\\n", ""), re.MULTILINE)


@dataclass
class Terminal:
    """A shell in one directory, in which the user answers yes."""

    directory: Path
    environment: dict[str, str]

    async def run(self, line: str, *, code: int = 0) -> CommandResult:
        program, *arguments = shlex.split(line)
        if program == "export":
            name, _, value = arguments[0].partition("=")
            self.environment[name] = value.replace("~/.local/state", self.environment["XDG_STATE_HOME"])
            return CommandResult(0, "", "")
        if program == "gitops-ctl":
            done = await run_cli(*arguments, cwd=self.directory, typed="y\n" * 4, environment=self.environment)
        else:
            done = await asyncio.to_thread(self._run_program, [program, *arguments])
        assert done.code == code, f"{line}\n{done.out}\n{done.err}"
        return done

    def _run_program(self, argv: list[str]) -> CommandResult:
        variables = {**os.environ, **self.environment}
        done = subprocess.run(argv, cwd=self.directory, env=variables, capture_output=True, text=True, check=False)
        return CommandResult(done.returncode, done.stdout, done.stderr)

    async def list_warnings(self, namespace: str) -> list[str]:
        """The reasons of all Warning Events, once the Sync has reported."""

        async def read() -> list[list[str]] | None:
            columns = "--no-headers -o custom-columns=KIND:.involvedObject.kind,TYPE:.type,REASON:.reason"
            rows = [line.split() for line in (await self.kubectl(f"get events -n {namespace} {columns}")).splitlines()]
            return rows if any(row[0] == "Sync" for row in rows) else None

        return [reason for _, kind, reason in await until(read, timeout_s=60) if kind == "Warning"]

    async def kubectl(self, arguments: str) -> str:
        cache = self.directory.parent / "kubectl"
        return (await self.run(f"{self.system.state().kubectl} --cache-dir={cache} {arguments}")).out

    @property
    def system(self) -> SystemDirectory:
        return SystemDirectory(Path(self.environment["XDG_STATE_HOME"]) / "gitops-ctl/local")


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mapping[str, str]]:
    path = tmp_path_factory.mktemp("home")
    environment = {
        "XDG_STATE_HOME": str(path / "state"),
        "XDG_CONFIG_HOME": str(path / "config"),
        "GIT_CONFIG_GLOBAL": str(path / "gitconfig"),
        "GIT_CONFIG_NOSYSTEM": "1",
        "KUBECONFIG": str(path / "no-kubeconfig"),
    }
    yield environment
    asyncio.run(run_cli("down", "--purge", environment=environment))


@pytest.fixture
def terminal(home: Mapping[str, str], tmp_path: Path) -> Terminal:
    (tmp_path / "empty").mkdir()
    return Terminal(tmp_path / "empty", dict(home))


async def test_five_commands_lead_to_a_ready_sync_on_this_machine_and_the_rest_of_the_page_works(terminal) -> None:
    up, *others = commands = read_commands("On this machine")
    assert len(commands) <= MAX_COMMANDS
    await terminal.run(f"{up} --forge")  # for the other test; it also rules out kind
    assert "Sync" in [await terminal.run(line) for line in others][-1].out
    assert await terminal.list_warnings("gitops") == []

    async def greet(text: str, *lines: str) -> None:
        file = terminal.directory / "hello.yaml"
        file.write_text(re.sub(r"greeting: .*", f"greeting: {text}", file.read_text()))
        for line in lines:
            await terminal.run(line)

    async def read_greeting() -> str:
        return await terminal.kubectl("get configmap hello -n gitops -o jsonpath={.data.greeting}")

    commit, reconcile = read_commands("Change something")
    await greet("changed", commit, reconcile)
    assert await read_greeting() == "changed"

    key = SshKey.generate(terminal.directory.parent, name="second-author")
    (terminal.directory / "second-author.pub").write_text(key.public)
    add, sign = read_commands("Add a second person")
    await terminal.run(add, code=2)
    await terminal.run(sign)
    settings = " ".join(f"-c {shlex.quote(setting)}" for setting in key.git_config())
    await greet("second", f"git {settings} commit -am second", reconcile)
    assert await read_greeting() == "second"

    await greet("unsigned", "git commit --no-gpg-sign -am unsigned")
    await terminal.run(reconcile, code=1)
    printed = re.search(r"^  to recover: (.*)$", (await terminal.run("gitops-ctl status", code=1)).out, re.MULTILINE)[1]
    assert printed.startswith(*read_commands("Clear a rejected commit"))
    await terminal.run(printed)
    await terminal.run(reconcile)
    assert "last recovery" in (await terminal.run("gitops-ctl status")).out
    assert await read_greeting() == "second"


async def test_five_commands_lead_to_a_ready_sync_with_a_cluster_and_a_forge(terminal) -> None:
    if terminal.system.state() is None:
        await terminal.run("gitops-ctl up --forge")
    forge, state = GiteaDirectory(terminal.system.forge), terminal.system.state()
    login = (OWNER, forge.password(OWNER))
    async with GiteaClient(state.forge, login=login, ca=forge.ca_file.read_bytes(), clock=SystemClock()) as client:
        await client.call("POST", "/user/repos", {"name": "network", "private": True})
    token = terminal.directory.parent / "token"
    token.write_text(forge.token(OWNER))
    helper = f"!f() {{ echo username={OWNER}; echo password=$(cat {token}); }}; f"
    await terminal.run(f"git config --global credential.helper {shlex.quote(helper)}")
    terminal.environment |= {"KUBECONFIG": state.kubeconfig, "GIT_SSL_CAINFO": str(forge.ca_file)}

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
        done = await terminal.run(re.sub("|".join(map(re.escape, ours)), lambda match: ours[match[0]], line))
    assert "Sync" in done.out
    assert await terminal.kubectl("get configmap hello -n own -o jsonpath={.data.greeting}") == "hello"
    assert await terminal.list_warnings("own") == []
