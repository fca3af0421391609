"""Let `make test-all` continue after a failure or an interruption.

`--passed FILE` adds each test file to that list once all its tests have passed, and leaves out the files that the list
already has. It needs `--dist loadfile`, or a single process.
"""

from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

_FROM_CONTROLLER = "files_that_passed"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--passed", type=Path, metavar="FILE", help="list the files that pass, and leave out those listed")


def pytest_configure(config: pytest.Config) -> None:
    path = config.getoption("passed")
    if path is None:
        return

    if any(config.getoption(name) for name in ("keyword", "deselect", "level")):
        raise pytest.UsageError("--passed lists whole files, so it cannot be combined with -k, --deselect or --level")
    config.pluginmanager.register(PassedFiles(config, path))


class PassedFiles:
    """The test files that passed in earlier runs, and those of this run that have not failed."""

    def __init__(self, config: pytest.Config, path: Path) -> None:
        self._path = path
        self._failed: set[str] = set()
        self._remaining: dict[str, set[str]] = {}
        if hasattr(config, "workerinput"):
            self._earlier = set(config.workerinput[_FROM_CONTROLLER])
        else:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()
            self._earlier = set(path.read_text().splitlines())

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        """All workers must leave out the same files, also one that replaces a crashed worker."""
        node.workerinput[_FROM_CONTROLLER] = sorted(self._earlier)

    def pytest_report_header(self) -> list[str]:
        return [f"left out: {len(self._earlier)} files that passed before"] if self._earlier else []

    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]) -> None:
        config.hook.pytest_deselected(items=[item for item in items if _get_file(item.nodeid) in self._earlier])
        items[:] = [item for item in items if _get_file(item.nodeid) not in self._earlier]

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """By now the tests that no whole run has, such as those at full size, are deselected."""
        for item in session.items:
            self._remaining.setdefault(_get_file(item.nodeid), set()).add(item.nodeid)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if not report.passed:
            self._failed.add(_get_file(report.nodeid))

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        result = yield

        # Count the tests, because a worker that replaces a crashed one gets only the rest of a file.
        file = _get_file(item.nodeid)
        self._remaining[file].discard(item.nodeid)
        if not self._remaining[file] and file not in self._failed:
            with self._path.open("a") as stream:
                stream.write(f"{file}\n")
        return result

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if self._earlier and session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
            session.exitstatus = pytest.ExitCode.OK


def _get_file(test_id: str) -> str:
    return test_id.partition("::")[0]
