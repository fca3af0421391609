"""Download or build into the user's cache everything that `make test-all` needs. The first run takes minutes."""

import argparse
import asyncio
import sys
import time
from collections.abc import Sequence

from gitops_ctl.cli.output import report_error
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.progress import ProgressDisplay, open_progress
from gitops_ctl.lab.programs.kueue import KUEUE, KUEUE_CRDS
from gitops_ctl.lab.programs.nfd import NFD, NFD_CRDS
from gitops_ctl.server.cluster.kwok import STAGES
from gitops_ctl.server.forge.gitea import find_gitea
from gitops_ctl.server.processes import build_child_argv
from gitops_ctl.server.programs.binaries import PROGRAMS, find_binaries
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.cache import get_programs_cache
from gitops_ctl.server.programs.conda import HELM_PACKAGES, KUSTOMIZE_PACKAGE, install_package, is_supported_platform
from gitops_ctl.server.programs.manifests import fetch_module_files
from gitops_ctl.server.programs.recipes import KWOK
from tools.peers.beside import run_beside
from tools.peers.descriptions import GITHUB, load_description
from tools.peers.kueue_manager import OLDEST_KUEUE
from tools.peers.signing_tools import install_signing_tools
from tools.peers.sops import SOPS

# What the most tests wait for comes first.
_COMPILED = (KWOK, NFD, KUEUE, OLDEST_KUEUE.manager)


async def fetch_quick(progress: ProgressDisplay) -> int:
    """Download the programs of the quick tests, and return their number."""
    # First, because no test starts without them.
    if is_supported_platform():
        await install_signing_tools(progress=progress)
    await find_binaries(progress=progress)
    packages = (*HELM_PACKAGES.values(), KUSTOMIZE_PACKAGE, SOPS)
    for package in packages:
        await install_package(package, progress=progress)
    return len(PROGRAMS) + len(packages)


async def build_all(progress: ProgressDisplay) -> int:
    """Download or build every component, and return the number of programs and published files."""
    programs = await fetch_quick(progress) + 1
    await find_gitea(progress=progress)
    for recipe in _COMPILED:
        programs += len(await ProgramBuilder(progress=progress).ensure_programs((recipe,)))
    files = 0
    for published in (KUEUE_CRDS, OLDEST_KUEUE.webhooks, NFD_CRDS, STAGES):
        progress.update(f"manifests of {published.module}")
        files += len(await fetch_module_files(published))
    progress.update(f"description {GITHUB.package}")
    files += len(list((await load_description(GITHUB)).iterdir()))
    progress.update(f"{programs} programs and {files} published files are in {get_programs_cache()}")
    return programs + files


def parse_arguments(argv: Sequence[str]) -> argparse.Namespace:
    """Return `quick` and `beside`. Exit after `--help`, and for an unknown option."""
    parser = argparse.ArgumentParser(prog="python -m tools.peers", description=__doc__, allow_abbrev=False)
    parser.add_argument("--quick", action="store_true", help="fetch only what `make test` needs, and compile nothing")
    parser.add_argument(
        "--beside",
        nargs=argparse.REMAINDER,
        help="run the rest of the line as a command during the build, and exit with its code",
    )
    arguments = parser.parse_args(argv)
    if arguments.beside == []:
        parser.error("--beside needs a command")
    return arguments


def main() -> int:
    """Fetch and build the components, and return the exit code."""
    arguments = parse_arguments(sys.argv[1:])
    quick = ["--quick"] if arguments.quick else []
    if arguments.beside:
        build = build_child_argv((sys.executable, "-m", "tools.peers", *quick))
        return asyncio.run(run_beside(arguments.beside, build=build, log=get_programs_cache() / "build.log"))
    began = time.monotonic()
    try:
        with open_progress(sys.stderr) as progress:
            count = asyncio.run(fetch_quick(progress) if quick else build_all(progress))
    except GitopsError as error:
        report_error(error)
        return 1
    print(f"{count} components and published files ready in {time.monotonic() - began:.0f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main())
