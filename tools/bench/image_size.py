"""Measure /opt/gitops-ctl of the image, by running the Containerfile's own commands into another directory."""

import os
import re
import shlex
import subprocess
import sys
from pathlib import Path

from tools.bench.figures import Figure, Report, Target
from tools.dist import ROOT, UV

_PREFIX = "/opt/gitops-ctl"


def list_installation_commands() -> list[str]:
    """Return the commands of the build stage that make and check the installation."""
    text = (ROOT / "Containerfile").read_text().replace("\\\n", "")
    return [command for command in re.findall(r"^RUN (.*)", text, re.MULTILINE) if _PREFIX in command]


def measure_image_size(directory: Path, report: Report) -> None:
    places = {_PREFIX: directory, "/source": ROOT}
    # Without --reinstall-package, uv may take the wheel of an earlier state of the checkout from its cache.
    uv = shlex.join((str(UV), "sync", "--quiet", "--reinstall-package=gitops-ctl", "--python", sys.executable))
    directory.parent.mkdir(parents=True, exist_ok=True)
    for command in list_installation_commands():
        moved = re.sub("|".join(places), lambda match: shlex.quote(str(places[match[0]])), command)
        # Outside of the checkout, whose gitops_ctl would be imported in place of the installed one.
        subprocess.run(moved.replace("uv sync", uv), shell=True, cwd=directory.parent, check=True, stdout=sys.stderr)
    files = [os.lstat(path) for path in directory.rglob("*")]
    report.add(
        Figure(f"{_PREFIX} of the image", "MB", (sum(file.st_size for file in files) / 1e6,)),
        Figure("the same, on disk", "MiB", (sum(file.st_blocks for file in files) / 2048,), target=Target(236)),
    )
