"""talosctl from conda-forge: the reference that the merging of machine configuration patches is tested against."""

import asyncio
from pathlib import Path

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import CondaPackage, install_package

TALOSCTL = CondaPackage(
    "talosctl-1.12.6-hfc2019e_0.conda",
    "4a371913de786d5ec602f9431ec5710a81dc7f67d48ae23bd4ca284fd630bcff",
    26_517_253,
    ("bin/talosctl",),
)


def find_talosctl() -> Path:
    """Return the program, downloaded first if it is not in the cache."""
    return asyncio.run(install_package(TALOSCTL, progress=stderr_progress())) / "bin" / "talosctl"
