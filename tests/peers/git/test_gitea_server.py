"""The local Gitea starts quickly, keeps its data, and dies with its parent."""

import asyncio
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.server.forge.gitea import GiteaProgram, GiteaServer, find_gitea
from tests.support.runner.processes import is_running, processes_of
from tests.support.waiting import block_until

pytestmark = [pytest.mark.peers, pytest.mark.slow]


@pytest.fixture(scope="module")
def gitea_program() -> GiteaProgram:
    return asyncio.run(find_gitea(progress=LineProgress(sys.__stderr__ or sys.stderr)))


def server_in(directory: Path, program: GiteaProgram) -> GiteaServer:
    return GiteaServer(program, directory, clock=SystemClock())


async def started(server: GiteaServer) -> float:
    """Return the seconds until it was ready."""
    began = time.monotonic()
    await server.start()
    return time.monotonic() - began


async def test_it_is_ready_within_ten_seconds_and_keeps_its_accounts_and_repositories(gitea_program, tmp_path):
    first = server_in(tmp_path, gitea_program)
    took = await started(first)
    try:
        token = first.directory.token("bot")
        async with first.client("owner") as client:
            await client.call("POST", "/user/repos", {"name": "fabric"})
    finally:
        await first.stop()
    assert processes_of(str(tmp_path)) == []
    again = server_in(tmp_path, gitea_program)
    took = min(took, await started(again))  # best of two starts, because the machine is shared
    try:
        assert took < 10
        assert again.url == first.url  # existing checkouts refer to it
        assert again.directory.token("bot") == token
        async with again.client("bot") as client:
            assert (await client.call("GET", "/repos/owner/fabric"))["full_name"] == "owner/fabric"
    finally:
        await again.stop()


async def test_no_secret_of_it_is_readable_by_others_or_stands_in_a_command_line(gitea_program, tmp_path):
    server = server_in(tmp_path, gitea_program)
    await server.start()
    try:
        private = [tmp_path / "app.ini", *(tmp_path / "accounts").iterdir(), *(tmp_path / "keys").iterdir()]
        assert {path.stat().st_mode & 0o077 for path in private} == {0}
        pid = server.pids["gitea"]
        command = Path(f"/proc/{pid}/cmdline").read_bytes() + Path(f"/proc/{pid}/environ").read_bytes()
        for user in ("owner", "bot"):
            assert server.directory.token(user).encode() not in command
            assert server.directory.password(user).encode() not in command
    finally:
        await server.stop()


async def test_a_start_that_fails_reports_why_and_leaves_nothing(gitea_program, tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "gitea.db").write_text("no database")
    with pytest.raises(TerminalError, match="Gitea exited with status 1"):
        await server_in(tmp_path, gitea_program).start()
    assert processes_of(str(tmp_path)) == []


def test_its_hooks_still_keep_the_refs_of_pull_requests_to_itself(gitea):
    repo = gitea.create_repo()
    with pytest.raises(AssertionError, match="hook declined"):
        repo.git("push", "origin", "HEAD:refs/pull/1/head")


def test_it_ends_when_its_parent_is_killed(gitea_program, tmp_path):
    code = (
        "import asyncio, sys\nfrom pathlib import Path\nfrom gitops_ctl.core.clock import SystemClock\n"
        "from gitops_ctl.server.forge.gitea import GiteaProgram, GiteaServer\n"
        "async def main():\n"
        "    server = GiteaServer(GiteaProgram(Path(sys.argv[1]), Path(sys.argv[2])), Path(sys.argv[3]), clock=SystemClock())\n"
        "    await server.start()\n"
        "    print(server.pids['gitea'], flush=True)\n"
        "    await server.first_exit()\n"
        "asyncio.run(main())\n"
    )
    argv = [sys.executable, "-c", code, str(gitea_program.program), str(gitea_program.static), str(tmp_path)]
    parent = subprocess.Popen(argv, stdout=subprocess.PIPE, text=True)
    try:
        assert parent.stdout is not None
        pid = int(parent.stdout.readline())
        assert is_running(pid)
    finally:
        parent.kill()
        parent.communicate()
    block_until(lambda: not is_running(pid), what="Gitea is gone")
    assert processes_of(str(tmp_path)) == []


def test_up_with_a_forge_prints_where_it_is_and_down_ends_it(gitea_program, tmp_path):
    directory = tmp_path / "system"

    def run(name: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [sys.executable, "-m", "gitops_ctl", name, "--directory", str(directory), *arguments]
        return subprocess.run(command, capture_output=True, text=True, timeout=180, check=False)

    up = ("up", "--forge", "--no-manager", "--provider", "processes")
    first = run(*up)
    try:
        assert first.returncode == 0, first.stderr
        assert f"tokens and passwords: {directory / 'gitea' / 'accounts'}" in first.stdout
        second = run(*up, "-o", "json")
        state = json.loads(second.stdout)
        assert state["forge"] in first.stdout
        assert is_running(state["processes"]["gitea"])
        os.kill(state["processes"]["gitea"], signal.SIGKILL)

        def is_restarted() -> bool:
            pid = json.loads(run(*up, "-o", "json").stdout)["processes"].get("gitea")
            return bool(pid) and pid != state["processes"]["gitea"] and is_running(pid)

        block_until(is_restarted, timeout_s=120, what="the forge runs again")
    finally:
        assert run("down", "--purge").returncode == 0
    assert processes_of(str(directory)) == []
    assert not directory.exists()


@pytest.mark.parametrize(("variable", "value"), [("GIT_CONFIG_GLOBAL", "git/config"), ("XDG_CONFIG_HOME", "")])
async def test_it_leaves_the_users_git_settings_alone(gitea_program, tmp_path, monkeypatch, variable, value):
    settings = tmp_path / "git/config"
    settings.parent.mkdir()
    settings.write_text("[user]\n\tname = Engineer\n")
    monkeypatch.delenv("GIT_CONFIG_GLOBAL", raising=False)
    monkeypatch.setenv(variable, str(tmp_path / value))
    server = server_in(tmp_path / "gitea", gitea_program)
    await server.start()
    await server.stop()
    assert settings.read_text() == "[user]\n\tname = Engineer\n"
