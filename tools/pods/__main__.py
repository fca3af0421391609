"""Build the image and run tests/pods: on kind if it works here, or else on a node of this tool's own.

Without a command, everything is started, tested and removed. The commands keep one cluster between runs.
"""

import argparse
import asyncio
import json
import os
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Awaitable, Sequence
from pathlib import Path
from typing import IO

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.server.cluster.kind import find_kind
from tools.pods import CANNOT_RUN
from tools.pods.commands import ROOT, SetupError, call
from tools.pods.images import CURRENT_IMAGE, ensure_released_image
from tools.pods.kind import KindCluster
from tools.pods.node import Node, find_obstacle
from tools.pods.patch import write_patch
from tools.pods.programs import install_programs, list_program_directories

_LIFECYCLE = "tests/pods/test_lifecycle.py"
_STARTED = time.monotonic()

Cluster = Node | KindCluster


def report(text: str) -> None:
    print(f"[{time.monotonic() - _STARTED:4.0f} s] {text}", flush=True)


async def run_together(*steps: Awaitable[object]) -> list[object]:
    """Return the results of concurrent steps. The first failure ends the others."""
    tasks = [asyncio.ensure_future(step) for step in steps]
    try:
        return await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.wait(tasks)


async def build_image(provider: type[Cluster], directory: Path) -> Path:
    archive = directory / "image.tar"
    directory.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=directory) as work:
        await provider.builder(Path(work)).build(ROOT, CURRENT_IMAGE, archive)
    report(f"built the image: {archive.stat().st_size / 1e6:.0f} MB without compression")
    return archive


async def start_cluster(cluster: Cluster, images: Sequence[Awaitable[Path]], *, keep: bool) -> None:
    await cluster.start(keep=keep)
    report(f"the cluster `{cluster.directory.name}` is ready")
    for image in images:
        await cluster.load_image(await image)


async def call_in(cluster: Cluster, *argv: str, output: IO[bytes] | None = None) -> int:
    """Run a command where it reaches the cluster, and where Pods reach its servers."""
    facts = {"directory": str(cluster.directory), "address": await cluster.find_address(), "node": cluster.node_prefix}
    environment = {
        "GITOPS_CTL_PODS": json.dumps(facts),
        "KUBECONFIG": str(cluster.kubeconfig),
        "KUBECACHEDIR": str(cluster.directory / "kubectl"),
        "no_proxy": "*",
        "NO_PROXY": "*",
    }
    return await call(*cluster.test_prefix, *argv, environment=environment, output=output)


async def run_tests(cluster: Cluster, *arguments: str, output: IO[bytes] | None = None) -> int:
    (cluster.directory / "ran").write_text("")
    options = (f"--basetemp={cluster.directory}/tests", "-p", "no:cacheprovider", "--tb=short")
    return await call_in(cluster, sys.executable, "-m", "pytest", *options, *arguments, output=output)


def print_what_ran(*clusters: Cluster) -> None:
    lines = sorted(line for cluster in clusters for line in (cluster.directory / "ran").read_text().splitlines())
    print("Ran in a Pod:", *(f"  {line}" for line in lines), sep="\n")


async def run_all(provider: type[Cluster], directory: Path) -> int:
    """Run the tests that share an installation, and beside them, on a second cluster, those that replace it."""
    shared = provider(directory / "shared")
    lifecycle = provider(directory / "lifecycle")
    clusters = (shared, lifecycle)

    async def test_shared() -> int:
        await start_cluster(shared, [current], keep=False)
        files = [str(path) for path in sorted(Path("tests/pods").glob("test_*.py")) if str(path) != _LIFECYCLE]
        # Most of the time they wait, so each file gets a worker.
        return await run_tests(shared, f"-n{len(files)}", "--dist=loadfile", "--durations=10", *files)

    async def test_lifecycle() -> int:
        await start_cluster(lifecycle, [released, current], keep=False)
        with (directory / "lifecycle.log").open("wb") as output:
            return await run_tests(lifecycle, "--exitfirst", "--durations=5", _LIFECYCLE, output=output)

    await install_programs()
    current = asyncio.create_task(build_image(provider, directory))
    released = asyncio.create_task(ensure_released_image(provider.builder))
    try:
        statuses = (await run_together(test_shared(), test_lifecycle(), current, released))[:2]
        print((directory / "lifecycle.log").read_text(errors="replace"))
        for cluster, status in zip(clusters, statuses, strict=True):
            if status:
                print(cluster.describe())
        print_what_ran(*clusters)
    finally:
        await run_together(*(cluster.stop() for cluster in clusters))
    report("failed" if any(statuses) else "passed")
    return int(any(statuses))


async def start_kept(cluster: Cluster, directory: Path, *, with_release: bool) -> None:
    await install_programs()
    archive = directory / "image.tar"
    images = [
        asyncio.create_task(asyncio.sleep(0, archive) if archive.exists() else build_image(type(cluster), directory))
    ]
    if with_release:
        images.append(asyncio.create_task(ensure_released_image(cluster.builder)))
    await run_together(start_cluster(cluster, images, keep=True), *images)


async def run_command(provider: type[Cluster], options: argparse.Namespace) -> int:
    if options.command is None:
        with tempfile.TemporaryDirectory(prefix="pods-") as temporary:
            return await run_all(provider, Path(temporary))
    directory = options.directory.absolute()
    cluster = provider(directory / "kept")
    match options.command:
        case "up":
            await start_kept(cluster, directory, with_release=options.with_release)
        case "build":
            await install_programs()
            await build_image(provider, directory)
        case "reload":
            if options.full or provider is KindCluster:
                await cluster.load_image(await build_image(provider, directory))
            else:
                write_patch(directory / "image.tar", cluster.directory / "patch.tar")
                await cluster.load_image(cluster.directory / "patch.tar")
        case "test":
            status = await run_tests(cluster, *options.arguments)
            print_what_ran(cluster)
            return status
        case "exec":
            return await call_in(cluster, *options.arguments)
        case "down":
            await cluster.stop()
            shutil.rmtree(cluster.directory, ignore_errors=True)
    return 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tools.pods", description=__doc__)
    commands = parser.add_subparsers(dest="command")

    def add(name: str, text: str) -> argparse.ArgumentParser:
        command = commands.add_parser(name, help=text)
        command.add_argument("--directory", type=Path, default=ROOT / ".pods", help="for the cluster and the image")
        return command

    add("up", "start a cluster with the directory's image, which is built if it is missing").add_argument(
        "--with-release", action="store_true", help=f"also load the image that {_LIFECYCLE} upgrades from"
    )
    add("test", "run pytest with the arguments after --").add_argument("arguments", nargs="+")
    add("exec", "run the command after --, such as kubectl").add_argument("arguments", nargs="+")
    add("reload", "put the working tree's gitops_ctl/ into the image; the next test restarts the Pods").add_argument(
        "--full", action="store_true", help="build the Containerfile again"
    )
    add("build", "only build the image")
    add("down", "remove the cluster")
    return parser.parse_args()


async def main() -> int:
    options = parse_options()
    task = asyncio.current_task()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, task.cancel)
    directories = (Path(sys.executable).parent, *list_program_directories(), os.environ["PATH"], "/usr/sbin", "/sbin")
    os.environ["PATH"] = os.pathsep.join(map(str, directories))
    has_kind = await find_kind() is not None
    if not has_kind and (obstacle := await find_obstacle()):
        print(f"not run: the tests in real Pods. There is no kind with a running engine, and no node: {obstacle}")
        return CANNOT_RUN
    try:
        return await run_command(KindCluster if has_kind else Node, options)
    except (SetupError, GitopsError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    except asyncio.CancelledError:
        return 130


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
