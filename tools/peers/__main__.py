"""`python -m tools.peers`: download or build everything that `make test-all` needs into the user's cache and say what is there.

`python -m tools.peers --beside COMMAND ...` runs the command at once and builds beside it, quietly: whoever needs a component waits for
it and shows what is being built.  The exit code is the command's; an interrupt ends the command too (130).

`--quick`, as the first argument, fetches only what `make test` needs, and compiles nothing.
"""

import asyncio
import sys
import time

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
from tools.peers.kueue_manager import KUEUE_MANAGER, KUEUE_WEBHOOKS
from tools.peers.signing_tools import install_signing_tools
from tools.peers.sops import SOPS

# What the most tests wait for comes first; tests/support/runner/scheduling.py orders the tests in the same way.
_COMPILED = (KWOK, NFD, KUEUE, KUEUE_MANAGER)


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
    """Have every component; returns how many programs and published files there are."""
    programs = await fetch_quick(progress) + 1
    await find_gitea(progress=progress)
    for recipe in _COMPILED:
        programs += len(await ProgramBuilder(progress=progress).ensure_programs((recipe,)))
    files = 0
    for published in (KUEUE_CRDS, KUEUE_WEBHOOKS, NFD_CRDS, STAGES):
        progress.update(f"manifests of {published.module}")
        files += len(await fetch_module_files(published))
    for description in (GITHUB,):
        progress.update(f"description {description.package}")
        files += len(list((await load_description(description)).iterdir()))
    progress.update(f"{programs} programs and {files} published files are in {get_programs_cache()}")
    return programs + files


def main() -> int:
    """The program."""
    quick = ["--quick"] if sys.argv[1:2] == ["--quick"] else []
    arguments = sys.argv[1 + len(quick) :]
    if arguments[:1] == ["--beside"]:
        build = build_child_argv((sys.executable, "-m", "tools.peers", *quick))
        return asyncio.run(run_beside(arguments[1:], build=build, log=get_programs_cache() / "build.log"))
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
