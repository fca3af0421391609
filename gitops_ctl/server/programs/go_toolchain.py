"""Download Go from the Go module proxy, pinned by SHA-256, for platforms without a pinned conda package."""

import os
import platform
import re
import zipfile
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.progress import ProgressDisplay
from gitops_ctl.server.programs.archives import install_archive
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.download import PinnedFile

_DEFAULT_PROXY: Final = "https://proxy.golang.org"


@dataclass(frozen=True, slots=True)
class GoToolchain:
    """One version of the module `golang.org/toolchain`."""

    name: str
    sha256: str
    size: int


ARM64_TOOLCHAIN: Final = GoToolchain(
    "go1.26.8.linux-arm64", "02b36b6787b3ac767668f630e2998df45a3b1f9ffee08d1bf3ef6487cd658d99", 68_581_891
)


def find_pinned_toolchain() -> GoToolchain | None:
    """Return the pinned Go toolchain on ARM64 Linux, and None on any other platform."""
    return ARM64_TOOLCHAIN if (platform.system(), platform.machine()) == ("Linux", "aarch64") else None


async def install_toolchain(toolchain: GoToolchain, *, progress: ProgressDisplay) -> Path:
    """Return the root directory of a toolchain, downloading it unless it is cached.

    Raises:
        GitopsError: see `install_archive`.
    """
    proxy = re.search(r"https?://[^,|]+", os.environ.get("GOPROXY", ""))
    url = f"{proxy[0].rstrip('/') if proxy else _DEFAULT_PROXY}/golang.org/toolchain/@v/v0.0.1-{toolchain.name}.zip"
    file = PinnedFile(url, toolchain.sha256, toolchain.size)
    directory = get_programs_cache() / toolchain.name
    return await install_archive(file, directory, name=toolchain.name, unpack=_unpack, progress=progress)


def _unpack(archive: Path, staging: Path) -> None:
    """Extract a toolchain's module archive into `staging`.

    As the go command does, this restores what a module cannot hold: executable files, and further files named go.mod.
    """
    with zipfile.ZipFile(archive) as content:
        for member in content.infolist():
            name = member.filename.split("/", 2)[2]  # below golang.org/toolchain@VERSION/
            member.filename = re.sub(r"/_go\.mod$", "/go.mod", name)
            path = Path(content.extract(member, staging))
            if name.startswith(("bin/", "pkg/tool/")):
                path.chmod(0o755)
