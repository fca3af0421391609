"""OpenTofu from conda-forge: the reference that the HCL templates of Network as Code are tested against."""

import asyncio
from pathlib import Path

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import CondaPackage, install_package

OPENTOFU = CondaPackage(
    "opentofu-1.11.5-ha770c72_0.conda",
    "e960bb0f76a530a78c50a36f9e4cbfc69c64dcf2162382a1d250afa7f8dca27b",
    28_523_633,
    ("bin/tofu",),
)


def find_opentofu() -> Path:
    """The program, downloaded first if it is not in the cache."""
    return asyncio.run(install_package(OPENTOFU, progress=stderr_progress())) / "bin" / "tofu"
