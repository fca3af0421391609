"""Provide the pinned `kustomize` and `helm`: those of the image, or else a download.

The image's build runs this module to install them. Where no package is pinned, as on ARM64, it builds them.
"""

import asyncio
import shutil
from pathlib import Path
from typing import Final

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.conda import HELM_PACKAGES, KUSTOMIZE_PACKAGE, install_package, is_supported_platform
from gitops_ctl.server.programs.recipes import HELM_RECIPE, KUSTOMIZE_RECIPE
from gitops_ctl.sync.render.programs import HELM, KUSTOMIZE, PROGRAM_DIRECTORY, find_installed

PACKAGES: Final = {KUSTOMIZE: KUSTOMIZE_PACKAGE, HELM: HELM_PACKAGES[4]}
RECIPES: Final = {KUSTOMIZE: KUSTOMIZE_RECIPE, HELM: HELM_RECIPE}


def locate_renderer(name: str) -> Path:
    """Return the path of `kustomize` or `helm`: the installed one, or else one that is downloaded on first use.

    Must not be called in an event loop.

    Raises:
        GitopsError: it is not installed and cannot be downloaded.
    """
    if (PROGRAM_DIRECTORY / name).is_file() or not is_supported_platform():
        return find_installed(name)
    package = PACKAGES[name]
    if not package.directory.is_dir():
        asyncio.run(install_package(package, progress=stderr_progress()))
    return package.directory / "bin" / name


def _build_renderer(name: str) -> Path:
    return asyncio.run(ProgramBuilder(progress=stderr_progress()).ensure_programs((RECIPES[name],)))[name]


def main() -> None:
    """Download or build `kustomize` and `helm`, and install them next to gitops-ctl unless they are already there."""
    PROGRAM_DIRECTORY.mkdir(parents=True, exist_ok=True)
    provide = locate_renderer if is_supported_platform() else _build_renderer
    for name in PACKAGES:
        if not (PROGRAM_DIRECTORY / name).is_file():
            shutil.copy(provide(name), PROGRAM_DIRECTORY / name)


if __name__ == "__main__":
    main()
