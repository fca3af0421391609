"""gitops-ctl as a user has it: installed from a wheel."""

import fcntl
import os
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest

from tools.dist import UV

ROOT = Path(__file__).parents[3]


@pytest.fixture(scope="session")
def wheel_programs(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> Path:
    """The programs of an environment that has the wheel and its dependencies, but not the checkout.

    The first worker that needs it builds it for the whole run, so no test may change it.
    """
    base = tmp_path_factory.getbasetemp()
    shared = base if worker_id == "master" else base.parent
    venv = shared / "wheel/venv"
    with (shared / "wheel.lock").open("ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (venv / "complete").exists():
            _install_wheel(venv)
            (venv / "complete").touch()
    return venv / "bin"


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
