"""The tiers of tests: `--tier quick` is `make test`, and `--tier slow` is what `make test-all` adds.

A test is slow if it is marked `slow`, if it needs a component that is compiled or comes from npm, or if it is in one of
`SLOW_DIRECTORIES` and not marked `quick`. Every other test is quick.

Both use the packaged Kubernetes and Gitea. `--tier newest` is `make test-newest`: the tests that need the newest releases,
which take over half an hour of CPU to compile, and once more those that can use either.
"""

import asyncio
import os
import re
import shutil
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.conda import is_supported_platform
from tools.peers.signing_tools import install_signing_tools

QUICK, SLOW, NEWEST = "quick", "slow", "newest"
SLOW_DIRECTORIES = tuple(f"tests/{name}/" for name in ("cluster", "e2e", "peers", "simulation"))
_SLOW_FIXTURES = ("gitea", "kwok", "nfd", "kueue", "github_interface", "enterprise_interface")
_FORBIDDEN_PROGRAMS = ("chromedriver", "gcc", "go", "netconfd", "npm", "promtool", "ssh", "sshd")
_MAIN_JOB = "tests/e2e/test_readme.py"
_TEST_FUNCTION = re.compile(r"^\s*(?:async )?def test_", re.MULTILINE)
_LEFT = "slow_test_functions"
_left = pytest.StashKey[dict[str, int]]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--tier", choices=(QUICK, SLOW, NEWEST), help="run one tier of tests; see tests/support/runner/tiers.py"
    )


def uses(prefix: str) -> Callable[[pytest.Item], bool]:
    """Whether a test has a fixture whose name begins like this, or names the component in a mark `needs`."""

    def does(item: pytest.Item) -> bool:
        marked = [name for mark in item.iter_markers("needs") for name in mark.args]
        return any(name.startswith(prefix) for name in (*getattr(item, "fixturenames", ()), *marked))

    return does


def prefers_newest(config: pytest.Config) -> bool:
    """Whether tests that can use either release get the newest. So they do in a run without a tier, which selects all."""
    return config.getoption("tier") in (None, NEWEST)


def is_in_tier(item: pytest.Item, tier: str) -> bool:
    """Whether a run of this tier has the test."""
    can_use_either = uses("gitea")(item) or uses("either")(item)
    return find_tier(item) == tier or (tier == NEWEST and can_use_either)


def find_tier(item: pytest.Item) -> str:
    """Return the first tier that has a test."""
    if uses(NEWEST)(item):
        return NEWEST
    if item.get_closest_marker(SLOW) or item.get_closest_marker("needs"):
        return SLOW
    if any(name.startswith(_SLOW_FIXTURES) for name in getattr(item, "fixturenames", ())):
        return SLOW
    return SLOW if item.nodeid.startswith(SLOW_DIRECTORIES) and not item.get_closest_marker(QUICK) else QUICK


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Save the quick tier the import of files that have no test for it."""
    if config.getoption("tier") != QUICK or not collection_path.match("test_*.py"):
        return None
    file = Path(os.path.relpath(collection_path, config.rootpath)).as_posix()
    if not file.startswith(SLOW_DIRECTORIES) or "mark.quick" in (text := collection_path.read_text()):
        return None
    config.stash.setdefault(_left, {})[file] = len(_TEST_FUNCTION.findall(text))
    return True


@pytest.hookimpl(specname="pytest_collection_modifyitems")
def pytest_select_tier(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the other tier."""
    if tier := config.getoption("tier"):
        others = [item for item in items if not is_in_tier(item, tier)]
        items[:] = [item for item in items if is_in_tier(item, tier)]
        config.hook.pytest_deselected(items=others)
        if tier == QUICK and config.args_source is pytest.Config.ArgsSource.TESTPATHS and not config.option.keyword:
            require_every_package(config.rootpath, {item.nodeid for item in items})
        left = config.stash.setdefault(_left, {})
        left |= {item.nodeid.partition("[")[0]: 1 for item in others}
        getattr(config, "workeroutput", {})[_LEFT] = sum(left.values())


def require_every_package(root: Path, tests: set[str]) -> None:
    """Check that the quick tests include some for each package, the compatibility tests and the main job.

    Raises:
        pytest.UsageError: they do not.
    """
    packages = {path.parent.name for path in root.glob("gitops_ctl/*/__init__.py")}
    required = (*(f"tests/unit/{name}/" for name in sorted(packages)), "tests/compatibility/", _MAIN_JOB)
    if missing := [place for place in required if not any(test.startswith(place) for test in tests)]:
        raise pytest.UsageError(f"make test has no test in {', '.join(missing)}: add one that is not slow")


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    """Every worker has counted the same tests."""
    if count := getattr(node, "workeroutput", {}).get(_LEFT):
        node.config.stash[_left] = {_LEFT: count}


@pytest.hookimpl(trylast=True, specname="pytest_terminal_summary")
def pytest_report_slow_tests(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if config.getoption("tier") == QUICK:
        count = sum(config.stash.get(_left, {}).values())
        terminalreporter.write_line(f"{count} test functions are left to `make test-all`, wholly or in some cases")


@pytest.hookimpl(specname="pytest_configure")
def pytest_prepare_path(config: pytest.Config) -> None:
    """Put the pinned signing tools on the PATH that the workers inherit, and hide what quick tests must not need."""
    if hasattr(config, "workerinput"):
        return
    if not is_supported_platform():
        if not (shutil.which("gpg") and shutil.which("ssh-keygen")):
            raise pytest.UsageError("the pinned programs are for x86-64 Linux; here, install GnuPG and OpenSSH")
        return
    try:
        _prepend_to_path(asyncio.run(install_signing_tools(progress=stderr_progress())))
    except GitopsError as error:
        raise pytest.UsageError(f"{error.message}; {error.hint}") from error
    if config.getoption("tier") == QUICK:
        directory = tempfile.TemporaryDirectory(prefix="forbidden-")
        config.add_cleanup(directory.cleanup)
        for name in _FORBIDDEN_PROGRAMS:
            stub = Path(directory.name, name)
            stub.write_text(f"#!/bin/sh\necho 'a test that needs {name} must be marked slow' >&2\nexit 127\n")
            stub.chmod(0o755)
        _prepend_to_path(Path(directory.name))


def _prepend_to_path(directory: Path) -> None:
    os.environ["PATH"] = f"{directory}{os.pathsep}{os.environ['PATH']}"
