"""Progress output of long builds, and manifests from Go modules."""

import io
import os
import pty
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.progress import LineProgress
from gitops_ctl.server.programs import golang
from gitops_ctl.server.programs.manifests import ModuleFiles, fetch_module_files
from tests.support.clocks import JumpingClock
from tests.support.runner.fake_go import FakeGo

pytestmark = pytest.mark.ci


def test_lines_come_when_the_text_changes_and_otherwise_at_intervals() -> None:
    stream, clock = io.StringIO(), JumpingClock()
    progress = LineProgress(stream, clock=clock, interval_s=15)
    progress.update("compiling", done=1, total=9)
    progress.update("compiling", done=2, total=9)
    clock.now_s += 15
    progress.update("compiling", done=3, total=9)
    progress.update("linking")
    assert stream.getvalue() == "compiling (1 of 9)\ncompiling (3 of 9)\nlinking\n"


@pytest.mark.parametrize("terminal", [True, False], ids=["terminal", "pipe"])
def test_a_bar_is_drawn_on_a_terminal_only(terminal: bool) -> None:
    script = (
        "import sys; from gitops_ctl.core.progress import open_progress\n"
        "with open_progress(sys.stderr) as progress: progress.update('compiling', done=3, total=9)"
    )
    reader, writer = pty.openpty() if terminal else os.pipe()
    environment = {**os.environ, "TERM": "xterm", "COLUMNS": "80"}
    subprocess.run([sys.executable, "-c", script], stderr=writer, env=environment, check=True)
    os.close(writer)
    output = b""
    try:
        while part := os.read(reader, 4096):
            output += part
    except OSError:
        # The other end of the terminal is closed.
        pass
    os.close(reader)
    assert b"3 of 9" in output
    assert (b"\x1b[" in output) is terminal
    assert (output == b"compiling (3 of 9)\n") is not terminal


@pytest.fixture
def module(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ModuleFiles:
    """A module in a directory that a fake Go reports."""
    root = tmp_path / "module"
    for name in ("crd/b.yaml", "crd/a.yaml", "crd/kustomization.yaml", "crd/README.md", "other/c.yaml"):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(name)
    go = FakeGo(tmp_path / "go", module=root)
    monkeypatch.setenv("PATH", f"{go.directory}{os.pathsep}{os.environ['PATH']}")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    pinned = tmp_path / "pinned"
    pinned.mkdir()
    return ModuleFiles(pinned, "example.net/module", "v1.2.3", ("crd/*.yaml",))


async def test_the_files_are_copied_once_and_found_again_without_go(
    module: ModuleFiles, monkeypatch: pytest.MonkeyPatch
) -> None:
    files = await fetch_module_files(module)
    assert {name: path.read_text() for name, path in files.items()} == {
        "crd/a.yaml": "crd/a.yaml",
        "crd/b.yaml": "crd/b.yaml",
    }
    assert list(files) == ["crd/a.yaml", "crd/b.yaml"]
    monkeypatch.setattr(golang, "find_go", lambda: None)
    monkeypatch.setattr(golang, "is_supported_platform", lambda: False)
    assert await fetch_module_files(module) == files


@pytest.mark.slow
async def test_another_choice_of_the_same_module_is_another_copy(module: ModuleFiles) -> None:
    await fetch_module_files(module)
    assert list(await fetch_module_files(replace(module, patterns=("other/*.yaml",)))) == ["other/c.yaml"]
    assert list(await fetch_module_files(module)) == ["crd/a.yaml", "crd/b.yaml"]


async def test_without_go_and_files_the_error_names_the_command(
    module: ModuleFiles, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(golang, "find_go", lambda: None)
    monkeypatch.setattr(golang, "is_supported_platform", lambda: False)
    with pytest.raises(BlockedError) as caught:
        await fetch_module_files(module)
    assert "go.dev/dl" in caught.value.hint
