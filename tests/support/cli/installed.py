"""gitops-ctl as a user has it: installed from a wheel."""

import fcntl
import os
import subprocess
import sys
import sysconfig
from collections.abc import Callable
from pathlib import Path

import pytest

from tools.dist import UV

ROOT = Path(__file__).parents[3]
NEWEST_PYTHON = "3.15"


@pytest.fixture(scope="session")
def wheel_programs(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> Path:
    """The programs of an environment that has the wheel and its dependencies, but not the checkout."""
    return _install_once(_install_wheel, "wheel", tmp_path_factory, worker_id)


@pytest.fixture(scope="session")
def latest_python_programs(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> Path:
    """The programs of the wheel on the newest supported Python, with only the libraries that users get there."""
    return _install_once(_install_on_newest_python, "newest-python", tmp_path_factory, worker_id)


def _install_once(install: Callable[[Path], None], name: str, paths: pytest.TempPathFactory, worker_id: str) -> Path:
    """The first worker that needs an environment builds it for the whole run, so no test may change it."""
    base = paths.getbasetemp()
    shared = base if worker_id == "master" else base.parent
    venv = shared / name / "venv"
    with (shared / f"{name}.lock").open("ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (venv / "complete").exists():
            install(venv)
            (venv / "complete").touch()
    return venv / "bin"


def _install_on_newest_python(venv: Path) -> None:
    """If the machine lacks that Python, uv downloads it."""
    options = ["--quiet", "--frozen", "--no-default-groups", "--no-editable", "--link-mode=copy"]
    # uv would reuse its wheel of the checkout until pyproject.toml changes.
    options += ["--reinstall-package=gitops-ctl", f"--python={NEWEST_PYTHON}"]
    environment = {**os.environ, "UV_PROJECT_ENVIRONMENT": str(venv)}
    subprocess.run([UV, "sync", *options], cwd=ROOT, env=environment, check=True)


def _install_wheel(venv: Path) -> None:
    directory = venv.parent
    subprocess.run([UV, "build", "--quiet", "--wheel", "--out-dir", directory], cwd=ROOT, check=True)
    subprocess.run([UV, "venv", "--quiet", "--clear", "--python", sys.executable, venv], check=True)
    options = ["--quiet", "--no-deps", "--compile-bytecode", "--python", venv]
    subprocess.run([UV, "pip", "install", *options, *directory.glob("*.whl")], cwd=directory, check=True)
    # Python does not read the .pth files of a directory that is added this way, so the editable install stays hidden.
    (next(venv.glob("lib/*/site-packages")) / "dependencies.pth").write_text(sysconfig.get_path("purelib"))


def link_programs(directory: Path, *, without: str) -> Path:
    """Fill a new directory with links to all programs on PATH but one."""
    directory.mkdir()
    found = {file.name: file for place in reversed(os.get_exec_path()) for file in Path(place).absolute().glob("*")}
    for name in found.keys() - {without}:
        (directory / name).symlink_to(found[name])
    return directory
