"""The program of an earlier release, for the tests of an upgrade."""

import sysconfig
import venv
from pathlib import Path

from tools.releases import extract_release


def install_whole_release(commit: str, directory: Path) -> Path:
    """Install a release with today's libraries, and return the directory of its `gitops-ctl`."""
    extract_release(commit, directory / "release", part=".")
    venv.create(directory, symlinks=True)
    packages = Path(sysconfig.get_path("purelib", "venv", vars={"base": str(directory)}))
    ours = sysconfig.get_path("purelib")
    (packages / "ours.pth").write_text(f"{directory / 'release'}\nimport site; site.addsitedir({ours!r})\n")

    program = directory / "bin/gitops-ctl"
    program.write_text(f'#!/bin/sh\nexec "{directory}/bin/python" -I -m gitops_ctl "$@"\n')
    program.chmod(0o755)
    return program.parent
