"""Every documented interface of the last release still exists (see README.md)."""

from collections.abc import Callable
from functools import cache
from pathlib import Path

import click
import pytest

from gitops_ctl.cli.main import cli, run
from tests.compatibility.releases import FIXTURES, LAST_RELEASE, clone_repository, read_json
from tests.compatibility.surface import SURFACES, list_object_keys, list_output, read_surface
from tests.support.runner.cli import run_cli

SURFACE = LAST_RELEASE / "surface"
COMMANDS = [
    pytest.param(FIXTURES / repository, command, baseline, id=f"{repository} {command}")
    for repository, commands in read_json(SURFACE / "command_output.json").items()
    for command, baseline in commands.items()
]


def read_baseline(name: str) -> set[str]:
    lines = set((SURFACE / f"{name}.txt").read_text().splitlines())
    assert lines
    return lines


@pytest.fixture(scope="module")
def check_out(tmp_path_factory: pytest.TempPathFactory) -> Callable[[Path], Path]:
    return cache(lambda release: clone_repository(release, tmp_path_factory.mktemp("checkout")))


@pytest.mark.parametrize("name", SURFACES)
def test_nothing_is_removed_or_renamed(name: str):
    assert sorted(read_baseline(name) - read_surface(name)) == []


def test_no_existing_object_gains_a_required_field():
    baseline = read_baseline("crd_fields")
    objects = {line.split()[0] for line in baseline}
    required = {line for line in read_surface("crd_fields") if line.endswith(" required")}
    assert [line for line in required - baseline if line.split()[0].rpartition(".")[0] in objects] == []


@pytest.mark.ci
def test_json_objects_keep_their_keys():
    current = set(list_object_keys())
    baseline = (frozenset(line.split()) for line in read_baseline("json_objects"))
    assert [sorted(keys) for keys in baseline if not any(keys <= other for other in current)] == []


@pytest.mark.ci
@pytest.mark.parametrize(("release", "command", "baseline"), COMMANDS)
async def test_command_keeps_its_output_and_exit_code(release, command, baseline, check_out, tmp_path: Path):
    result = await run_cli(*command.split(), "-o", "json", cwd=check_out(release), kubeconfig=tmp_path / "missing")
    assert result.code == baseline["exitCode"], result.err
    assert sorted(set(baseline["output"]) - set(list_output(result.json))) == []


def test_usage_error_exits_with_1():
    assert run(["--no-such-flag"]) == 1


def test_interrupt_exits_with_130(monkeypatch: pytest.MonkeyPatch):
    def interrupt(_context: click.Context) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(cli, "invoke", interrupt)
    assert run(["version"]) == 130
