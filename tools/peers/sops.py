"""SOPS from conda-forge: it encrypts the files that the tests decrypt."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import CondaPackage, install_package

SOPS = CondaPackage(
    "go-sops-3.13.1-hfc2019e_1.conda",
    "598feb84ead805c0e51c23eda80f109448a697752a54e98972ed2d0200d3e2a9",
    29_815_936,
    ("bin/sops",),
)


@cache
def find_sops() -> Path:
    """Return the program, downloaded first if it is not in the cache. The caller may be in an event loop."""
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(asyncio.run, install_package(SOPS, progress=stderr_progress())).result() / "bin" / "sops"
