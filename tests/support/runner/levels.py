"""`--level` runs the tests of one level. CONTRIBUTING.md explains the levels.

The mark `quick`, `ci` or `slow` that is closest to a test gives its level. A test without one is quick.
"""

import re
from pathlib import Path

import pytest

from tests.support.runner.needs import needs_compiler, uses

QUICK = "quick"
CI = "ci"
SLOW = "slow"
LEVELS = (QUICK, CI, SLOW)

_NOT_FETCHED_FOR_QUICK = ("gitea", "github_interface", "enterprise_interface")
_SERVER_MARKS = ("cluster", "e2e", "peers")
_MODULE_LEVEL = re.compile(r"^pytestmark = (?:\[[^\]]*)?pytest\.mark\.(quick|ci|slow)\b", re.MULTILINE)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--level", choices=LEVELS, help="run only the tests of this level")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Do not import a file that has no test of the level: each worker would pay for that."""
    level = config.getoption("level")
    if level is None or not collection_path.match("test_*.py"):
        return None
    return None if may_have_level(collection_path.read_text(), level) else True


def may_have_level(source: str, level: str) -> bool:
    """Whether a test file mentions the level's mark, or leaves tests quick by default."""
    if re.search(rf"\bmark\.{level}\b", source):
        return True
    # The mark of a parameter may come from a fixture in another file, but then it is `slow`.
    return level == SLOW or (level == QUICK and find_module_level(source) == QUICK)


def find_module_level(source: str) -> str:
    """Return the level that a test file gives to its tests without a mark."""
    found = _MODULE_LEVEL.search(source)
    return found[1] if found else QUICK


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    level = config.getoption("level")
    if level is None:
        return

    chosen = [item for item in items if find_level(item) == level]
    config.hook.pytest_deselected(items=[item for item in items if find_level(item) != level])
    items[:] = chosen


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, exitstatus: int, config: pytest.Config) -> None:
    level = config.getoption("level")
    if level and exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
        terminalreporter.write_line(f"none of these tests has the level {level}; `pytest FILE` runs all levels")


def find_level(item: pytest.Item) -> str:
    """Return the level of a test. A mark on one of its parameters counts before the one on its function."""
    of_parameters = item.callspec.marks if hasattr(item, "callspec") else ()
    marks = (*of_parameters, *item.iter_markers())
    return next((mark.name for mark in marks if mark.name in LEVELS), QUICK)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Fail a test that needs more than its level provides, before it downloads or compiles anything."""
    if item.config.getoption("level") and (problem := find_level_problem(item)):
        pytest.fail(problem, pytrace=False)


def find_level_problem(item: pytest.Item) -> str:
    """Return why a test cannot have its level, or nothing."""
    level = find_level(item)
    if level != SLOW and needs_compiler(item):
        return "this test needs a program that is compiled: mark it `slow`"
    if level != QUICK:
        return ""

    if uses(item, *_NOT_FETCHED_FOR_QUICK):
        return "this test needs a program that `make test` does not fetch: mark it `ci` or `slow`"
    starts_server = uses(item, "control_plane") or any(item.get_closest_marker(name) for name in _SERVER_MARKS)
    if starts_server and not item.get_closest_marker(QUICK):
        return "this test starts a real server: mark it `quick`, `ci` or `slow`"
    return ""
