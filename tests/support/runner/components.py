"""The real components of a run: which releases it uses, what is on the PATH, and the wait for a download or build.

A run uses the packaged Kubernetes and Gitea, as `gitops-ctl up` does. `--newest` runs the tests that need the newest
releases, and those that can use either. These take over half an hour of CPU to compile.
"""

import asyncio
import io
import os
import shutil
import sys
import tempfile
from collections.abc import Callable, Coroutine, Generator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.progress import LineProgress, stderr_progress
from gitops_ctl.lab.programs.nfd import find_nfd
from gitops_ctl.server.cluster.kwok import find_kwok
from gitops_ctl.server.forge.gitea import build_gitea, find_gitea
from gitops_ctl.server.programs.binaries import build_binaries, find_binaries
from gitops_ctl.server.programs.conda import is_supported_platform
from tests.support.runner.needs import choose_kueue, may_use_server, needs_compiler, prefers_newest, uses
from tools.peers.kueue_manager import NEWEST_KUEUE, OLDEST_KUEUE, KueueRelease, find_kueue_program
from tools.peers.signing_tools import install_signing_tools

_ONLY_FOR_SLOW = ("chromedriver", "gcc", "go", "netconfd", "promtool")
_HIDDEN_PROGRAMS = {"quick": (*_ONLY_FOR_SLOW, "npm", "ovs-vswitchd", "ssh", "sshd"), "ci": _ONLY_FOR_SLOW}
"""What a level must not need. It is hidden, so that a test fails here as it would on a fresh machine."""
_awaited = pytest.StashKey[set[str]]()


@dataclass(frozen=True, slots=True)
class Component:
    """A component that is downloaded or built, the tests that need it, and how to find or build it."""

    name: str
    is_needed_by: Callable[[pytest.Item], bool]
    find: Callable[..., Coroutine[Any, Any, object]]


def needs_newest_gitea(item: pytest.Item) -> bool:
    return prefers_newest(item.config) and uses(item, "gitea")


def needs_newest_kubernetes(item: pytest.Item) -> bool:
    """The mark `needs("newest")` on a test of Gitea or Kueue means the newest release of that."""
    return prefers_newest(item.config) and not uses(item, "gitea", "kueue")


def _list_kueue_components(name: str, release: KueueRelease) -> tuple[Component, ...]:
    def is_needed(prefix: str, item: pytest.Item) -> bool:
        return choose_kueue(item.config) is release and uses(item, prefix)

    return (
        Component(name, partial(is_needed, "kueue"), partial(find_kueue_program, release.minimal)),
        Component(
            f"manager of {name}", partial(is_needed, "kueue_manager"), partial(find_kueue_program, release.manager)
        ),
    )


COMPONENTS = (
    Component("control plane", may_use_server, find_binaries),
    Component("forge", lambda item: uses(item, "gitea"), find_gitea),
    Component("kwok", lambda item: uses(item, "kwok"), find_kwok),
    Component("nfd", lambda item: uses(item, "nfd"), find_nfd),
    *_list_kueue_components("kueue", OLDEST_KUEUE),
    *_list_kueue_components("newest kueue", NEWEST_KUEUE),
    Component("newest forge", needs_newest_gitea, build_gitea),
    Component("newest Kubernetes", needs_newest_kubernetes, build_binaries),
)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--newest", action="store_true", help="test with the newest Kubernetes, Gitea and Kueue; compiles them"
    )


def pytest_configure(config: pytest.Config) -> None:
    """Prepare the PATH that the workers inherit."""
    if hasattr(config, "workerinput"):
        return
    _add_signing_tools()
    if hidden := _HIDDEN_PROGRAMS.get(config.getoption("level")):
        _hide_programs(config, hidden)


def _add_signing_tools() -> None:
    if not is_supported_platform():
        if not (shutil.which("gpg") and shutil.which("ssh-keygen")):
            raise pytest.UsageError("the pinned programs are for x86-64 Linux; here, install GnuPG and OpenSSH")
        return
    try:
        _prepend_to_path(asyncio.run(install_signing_tools(progress=stderr_progress())))
    except GitopsError as error:
        raise pytest.UsageError(f"{error.message}; {error.hint}") from error


def _hide_programs(config: pytest.Config, names: tuple[str, ...]) -> None:
    directory = tempfile.TemporaryDirectory(prefix="forbidden-")
    config.add_cleanup(directory.cleanup)
    for name in names:
        stub = Path(directory.name, name)
        stub.write_text(f"#!/bin/sh\necho 'a test that needs {name} must be marked slow' >&2\nexit 127\n")
        stub.chmod(0o755)
    _prepend_to_path(Path(directory.name))


def _prepend_to_path(directory: Path) -> None:
    os.environ["PATH"] = f"{directory}{os.pathsep}{os.environ['PATH']}"


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep the tests for the chosen releases, and give the files a fixed order."""
    others = [item for item in items if not _fits_releases(item)]
    config.hook.pytest_deselected(items=others)
    items[:] = [item for item in items if _fits_releases(item)]

    # A file waits for the compiler only after all others. Walks are long, so they start before the short tests.
    waiting = {item.path for item in items if needs_compiler(item)}
    walks = {item.path for item in items if item.get_closest_marker("e2e")}
    longest = {item.path for item in items if item.get_closest_marker("starts_first")}
    items.sort(key=lambda item: (item.path in waiting, item.path not in longest, item.path not in walks))


def _fits_releases(item: pytest.Item) -> bool:
    if prefers_newest(item.config):
        # The demo always runs the Kueue that the product pins.
        return uses(item, "newest", "either", "gitea") or (uses(item, "kueue") and not item.get_closest_marker("e2e"))
    return not uses(item, "newest")


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Wait for the components of a test before its timeout starts."""
    awaited = item.config.stash.setdefault(_awaited, set())
    # Such a test is on the wrong level, and fails at once.
    is_refused = needs_compiler(item) and item.config.getoption("level") in _HIDDEN_PROGRAMS
    for component in COMPONENTS:
        if not is_refused and component.name not in awaited and component.is_needed_by(item):
            awaited.add(component.name)
            _wait_for_component(item.config, component)
    return (yield)


def _wait_for_component(config: pytest.Config, component: Component) -> None:
    capture = config.pluginmanager.get_plugin("capturemanager")
    assert capture is not None
    shows_progress = getattr(config, "workerinput", {"workerid": "gw0"})["workerid"] == "gw0"
    with capture.global_and_fixture_disabled():
        try:
            stream = sys.__stderr__ if shows_progress and sys.__stderr__ else io.StringIO()
            asyncio.run(component.find(progress=LineProgress(stream)))
        except GitopsError as error:
            # Reported again as the error of each test that needs the component.
            print(error.message, file=sys.__stderr__)
