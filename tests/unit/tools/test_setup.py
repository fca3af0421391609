"""`make` on a machine where something is missing says what, and the command that installs it."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

SETUP = Path(__file__).parents[3] / "tools" / "setup.sh"


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """A PATH with only the plainest tools."""
    for name in ("sh", "dirname", "env"):
        (tmp_path / name).symlink_to(f"/usr/bin/{name}")
    return tmp_path


def setup(programs: Path, mode: str) -> subprocess.CompletedProcess[str]:
    environment = {**os.environ, "PATH": str(programs), "PYTHON": "python3"}
    return subprocess.run([SETUP, mode], env=environment, capture_output=True, text=True, check=False)


def add_python(programs: Path, version: str) -> None:
    script = programs / "python3"
    new = "0" if version >= "3.11" else "1"
    script.write_text(f'#!/bin/sh\ncase "$1" in -V) echo "Python {version}";; *) exit {new};; esac\n')
    script.chmod(0o755)


@pytest.mark.parametrize(
    ("manager", "command"),
    [
        ("apt-get", "apt-get install --no-install-recommends python3-venv git openssh-client"),
        ("dnf", "dnf install python3 git openssh-clients"),
        ("apk", "apk add python3 git openssh-client"),
        ("brew", "brew install python3 git openssh"),
        ("", "by their names in Debian: python3-venv git openssh-client"),
    ],
)
def test_missing_tools_are_named_together_with_one_command_of_this_system(
    programs: Path, manager: str, command: str
) -> None:
    if manager:
        (programs / manager).symlink_to("/usr/bin/true")
    done = setup(programs, "test-tools")
    assert done.returncode == 1
    assert "missing: python3 git ssh" in done.stderr
    assert command in done.stderr


def test_the_demo_asks_for_python_and_git_only(programs: Path) -> None:
    assert setup(programs, "runtime").stderr.splitlines()[0] == "missing: python3 git"


def test_a_python_that_is_too_old_is_named_with_its_version(programs: Path) -> None:
    (programs / "git").symlink_to("/usr/bin/true")
    add_python(programs, "3.10.4")
    done = setup(programs, "runtime")
    assert done.returncode == 1
    assert "python3 is Python 3.10.4; 3.11 or newer is needed" in done.stderr


@pytest.mark.slow
@pytest.mark.parametrize("is_named", [True, False])
def test_the_distributions_build_of_the_same_python_is_taken_unless_one_is_named(
    tmp_path: Path, is_named: bool
) -> None:
    script, uv, first = tmp_path / "tools" / "setup.sh", tmp_path / ".uv" / "bin" / "uv", tmp_path / "bin" / "python3"
    for path in (script, uv, first):
        path.parent.mkdir(parents=True)
    shutil.copy(SETUP, script)
    uv.write_text(f"#!/bin/sh\necho uv {re.findall('UV_VERSION=(.*)', SETUP.read_text())[0]}\n")
    # A distribution may keep ensurepip in a package of its own.
    first.write_text(f'#!/bin/sh\ncase "$2" in *ensurepip*) exit 0 ;; esac\nexec {sys.executable} "$@"\n')
    for path in (uv, first):
        path.chmod(0o755)
    environment = {"PATH": f"{first.parent}:{os.environ['PATH']}", **({"PYTHON": "python3"} if is_named else {})}
    output = subprocess.run([script], env=environment, capture_output=True, text=True, check=True).stdout
    system = Path(f"/usr/bin/python{sys.version_info.major}.{sys.version_info.minor}")
    assert f"making .venv with {system if system.exists() and not is_named else first}\n" in output
    assert (tmp_path / ".venv" / "bin" / "python").exists()
