"""Python programs that are no dependency of the project, each in an environment of its own in the user's cache."""

import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.server.programs.cache import get_programs_cache

_UV = Path(__file__).parents[2] / ".uv" / "bin" / "uv"


@dataclass(frozen=True, slots=True)
class PythonEnvironment:
    """The directory name and the requirements of an environment."""

    name: str
    requirements: tuple[str, ...]


ANSIBLE = PythonEnvironment("ansible", ("ansible==12.3.0", "ncclient==0.7.1", "paramiko"))
NORNIR = PythonEnvironment("nornir", ("nornir==3.6.0", "ncclient==0.7.1", "paramiko"))
CATALYSTWAN = PythonEnvironment("catalystwan", ("catalystwan==0.41.6", "pydantic==2.14.4"))
"""Cisco's client for SD-WAN Manager, which pins old releases of packages that the project also uses."""
PYGNMI = PythonEnvironment("pygnmi", ("pygnmi==0.8.15",))


def install_environment(environment: PythonEnvironment) -> Path:
    """Return the directory of an environment, and create it first if it is missing or out of date."""
    root = get_programs_cache() / f"python-{environment.name}"
    root.mkdir(parents=True, exist_ok=True)
    directory = root / f"{sys.version_info.major}.{sys.version_info.minor}"
    marker = directory / "requirements.txt"
    desired = "\n".join(environment.requirements)
    with lock_path(root):
        if not (directory / "bin" / "python").exists() or not marker.exists() or marker.read_text() != desired:
            subprocess.run([_UV, "venv", "--quiet", "--clear", "--python", sys.executable, directory], check=True)
            install = [_UV, "pip", "install", "--quiet", "--python", directory, *environment.requirements]
            subprocess.run(install, check=True)
            marker.write_text(desired)
    return directory
