"""`make` on a machine where something is missing says what, and the command that installs it."""

import os
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

SETUP = Path(__file__).parents[3] / "tools" / "setup.sh"


@pytest.fixture
def programs(tmp_path: Path) -> Path:
    """A PATH with only the plainest tools."""
    for name in ("sh", "dirname", "env"):
        (tmp_path / name).symlink_to(f"/usr/bin/{name}")
    return tmp_path


def setup(programs: Path, mode: str, python: str = "python3") -> subprocess.CompletedProcess[str]:
    """Run a copy of the script, in a checkout beside the programs."""
    (programs / "tools").mkdir()
    script = shutil.copy(SETUP, programs / "tools")
    environment = {**os.environ, "PATH": str(programs), "PYTHON": python}
    return subprocess.run([script, mode], env=environment, capture_output=True, text=True, check=False)


def add_python(script: Path, minor: int) -> None:
    """Write a Python that claims a version. When it is asked to make an environment, it prints its name and fails."""
    claim = f"import sys; sys.version_info = (3, {minor}, 1)"
    script.parent.mkdir(parents=True, exist_ok=True)
    script.write_text(
        f"""#!/bin/sh
        case "$1 $2" in
            -V*) echo Python 3.{minor}.1 ;;
            -m*) echo {script.name}; exit 9 ;;
            *ensurepip*) ;;
            *) exec {sys.executable} -S -c "{claim}; $2" ;;
        esac"""
    )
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


@pytest.mark.parametrize(("mode", "minor"), [("runtime", 13), ("runtime", 16), ("dev", 16)])
def test_an_unsupported_python_is_named_with_one_that_works(programs: Path, mode: str, minor: int):
    (programs / "git").symlink_to("/usr/bin/true")
    add_python(programs / "python3", minor)

    done = setup(programs, mode, python="")

    assert (done.returncode, done.stdout) == (1, "")
    assert all(text in done.stderr for text in (f"Python 3.{minor}.1", "3.14 or 3.15", "PYTHON=python3.14"))


@pytest.mark.parametrize(
    ("minors", "chosen"),
    [
        ({"python3": 15}, "python3"),
        ({"python3": 15, "python3.14": 14}, "python3.14"),
        ({"python3": 16, "python3.15": 15}, "python3.15"),
        ({"python3": 13, "python3.15": 15}, "python3.15"),
        ({"python3": 14, "python3.15": 15}, "python3"),
    ],
)
def test_the_demo_prefers_a_python_that_can_run_all_tests(programs: Path, minors: dict[str, int], chosen: str):
    (programs / "git").symlink_to("/usr/bin/true")
    for name, minor in minors.items():
        add_python(programs / name, minor)

    assert setup(programs, "runtime", python="").stdout.split()[-1] == chosen


def test_the_tests_accept_the_newest_python(programs: Path) -> None:
    (programs / "git").symlink_to("/usr/bin/true")
    add_python(programs / "python3", 15)

    assert setup(programs, "dev", python="").stdout.split()[-1] == "python3"


def test_the_tests_refuse_an_environment_with_an_unsupported_python(programs: Path) -> None:
    (programs / "git").symlink_to("/usr/bin/true")
    add_python(programs / ".venv/bin/python", 13)
    add_python(programs / "python3.14", 14)

    done = setup(programs, "dev", python="")

    assert done.returncode == 1
    assert "rm -rf .venv && make test PYTHON=python3.14" in done.stderr


def test_the_script_accepts_the_versions_that_pip_accepts() -> None:
    limits = dict(re.findall(r"^(OLDEST|NEWEST)=(\d+)$", SETUP.read_text(), re.MULTILINE))
    project = tomllib.loads((SETUP.parents[1] / "pyproject.toml").read_text())["project"]

    assert project["requires-python"] == f">=3.{limits['OLDEST']},<3.{int(limits['NEWEST']) + 1}"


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
