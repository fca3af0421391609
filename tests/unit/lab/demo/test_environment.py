"""A demo runs only once at a time and leaves nothing behind except the logs of a failure."""

import subprocess
import sys
from pathlib import Path

import pytest

from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import TerminalError
from gitops_ctl.lab.demo.environment import create_environment
from gitops_ctl.server.state import get_state_home
from tests.support.runner.cli import run_cli

pytestmark = pytest.mark.ci


@pytest.fixture(autouse=True)
def own_state(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))


@pytest.mark.parametrize("name", ["demo", "demo-cni", "demo-topology", "demo-rollout"])
async def test_a_second_demo_is_reported_and_the_first_one_is_left_alone(name: str, tmp_path: Path) -> None:
    async with create_environment(name, write_line=print) as first:
        (first.home / "journal").touch()
        done = await run_cli(*name.split("-"), environment={"XDG_STATE_HOME": str(tmp_path)})
        assert (first.home / "journal").exists()
    assert done.code == 1
    assert ErrorCode.LOCAL_BUSY.label in done.err
    assert "Ctrl-C" in done.err


KEPT_DEMO = """
import asyncio
from gitops_ctl.lab.demo import command

async def stay(env):
    env.write_line("running")
    await asyncio.Event().wait()

command.start_campus = stay
command.demo(["--keep"])
"""


@pytest.mark.slow
@pytest.mark.parametrize("is_named", [False, True])
def test_down_stops_a_kept_demo_unless_it_names_another_system(is_named: bool, tmp_path: Path) -> None:
    home = get_state_home() / "demo"
    with subprocess.Popen([sys.executable, "-c", KEPT_DEMO], stdout=subprocess.PIPE, text=True) as demo:
        try:
            assert demo.stdout is not None
            assert demo.stdout.readline() == "running\n"
            assert run(["down", "--directory", str(tmp_path / "other")]) == 0
            assert (demo.poll(), home.exists()) == (None, True)
            assert run(["down", "--purge", *(("--directory", str(home)) if is_named else ())]) == 0
            assert (demo.poll() is not None, home.exists()) == (True, False)
        finally:
            demo.kill()


async def test_nothing_of_a_killed_demo_is_there_for_the_next_one() -> None:
    (get_state_home() / "demo" / "worker-network" / "journal").mkdir(parents=True)
    (get_state_home() / "demo" / "worker.kubeconfig").touch()
    async with create_environment("demo", write_line=print) as stage:
        assert list(stage.home.iterdir()) == []
    assert not stage.home.exists()


async def test_a_failure_keeps_the_logs_and_names_their_directory() -> None:
    async def fail() -> None:
        async with create_environment("demo", write_line=print) as stage:
            (stage.home / "logs").mkdir()
            (stage.home / "logs" / "manager.log").write_text("said\n")
            raise TerminalError("step 3, a title: it did not come", code=ErrorCode.LOCAL_SYSTEM)

    with pytest.raises(TerminalError, match=r"^step 3") as caught:
        await fail()
    assert caught.value.subject == str(get_state_home() / "demo-logs")
    assert (get_state_home() / "demo-logs" / "logs-manager.log").read_text() == "said\n"


async def test_an_option_before_the_name_of_the_demo_is_a_mistake(tmp_path: Path) -> None:
    done = await run_cli("demo", "--keep", "cni", environment={"XDG_STATE_HOME": str(tmp_path)})
    assert done.code == 1
    assert "--keep must come after cni" in done.err
    assert not get_state_home().exists()
