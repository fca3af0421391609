"""Leave out the tests that need a library which this Python lacks, and name them at the end of the run.

Such a test has the mark `library(PACKAGE)`. A file that imports the library has it in its `pytestmark`. On a Python for
which the libraries are published, no test is left out, so a broken installation fails.
"""

import re
import sys
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.libraries import list_missing_libraries
from tests.support.runner.levels import may_have_level

_MISSING = {library.package for library in list_missing_libraries() if sys.version_info >= (3, 15)}
_MODULE_MARK = re.compile(r'^pytestmark = (?:\[[^\]]*)?pytest\.mark\.library\("([^"]+)"\)', re.MULTILINE)
_FROM_WORKER = "tests_without_library"
_left_out = pytest.StashKey[dict[str, str]]()
"""The missing package, by the name of a file or test."""


def pytest_configure(config: pytest.Config) -> None:
    config.stash[_left_out] = {}
    if hasattr(config, "workeroutput"):
        config.workeroutput[_FROM_WORKER] = config.stash[_left_out]


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    if not _MISSING or not collection_path.match("test_*.py"):
        return None

    source = collection_path.read_text()
    mark = _MODULE_MARK.search(source)
    if mark is None or mark[1] not in _MISSING:
        return None

    level = config.getoption("level")
    if level is None or may_have_level(source, level):
        config.stash[_left_out][str(collection_path.relative_to(config.rootpath))] = mark[1]
    return True


@pytest.hookimpl(trylast=True)  # after the tests of other levels are deselected
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    lacking = {
        item: mark.args[0] for item in items for mark in item.iter_markers("library") if mark.args[0] in _MISSING
    }
    config.stash[_left_out].update({item.nodeid.partition("[")[0]: package for item, package in lacking.items()})
    config.hook.pytest_deselected(items=list(lacking))
    items[:] = [item for item in items if item not in lacking]


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    """Only the workers collect tests. One that crashed has no output."""
    node.config.stash[_left_out].update(getattr(node, "workeroutput", {}).get(_FROM_WORKER, {}))


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    for name, package in sorted(config.stash[_left_out].items()):
        terminalreporter.write_line(f"left out: {name}: it needs {package}")
    if _MISSING:
        terminalreporter.write_line("left out: the CEL rules of the API server double. Python 3.14 runs everything")
