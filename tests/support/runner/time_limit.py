"""End a run near a time limit, by not starting the files that would not finish, and name those files."""

import time
from collections.abc import Callable, Iterable, Mapping

import pytest

_LEFT_OUT = pytest.StashKey[list[str]]()


@pytest.hookimpl(specname="pytest_addoption")
def pytest_add_time_limit(parser: pytest.Parser) -> None:
    parser.addoption(
        "--time-limit",
        type=float,
        metavar="SECONDS",
        help="with --dist loadfile: keep the given order, and start no file that would end after this time",
    )


class TimeLimit:
    """Decides from the recorded durations which files still fit."""

    def __init__(
        self, config: pytest.Config, durations: Mapping[str, float], clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._durations, self._clock = durations, clock
        self._end_s = clock() + config.getoption("time_limit")
        self._left_out = config.stash.setdefault(_LEFT_OUT, [])

    def admit(self, tests: Mapping[str, bool], *, assigned: Iterable[Mapping[str, bool]]) -> bool:
        """Return True if these tests fit behind those that a worker already has. Otherwise, list them as left out.

        Each mapping tells for the tests of some files whether they are done.
        """
        fits = self._clock() + sum(map(self._estimate_remaining_s, (tests, *assigned))) < self._end_s
        if not fits:
            self._left_out += _list_files(tests)
        return fits

    def _estimate_remaining_s(self, tests: Mapping[str, bool]) -> float:
        remaining = sum(not is_done for is_done in tests.values())
        return remaining and remaining / len(tests) * sum(self._durations.get(file, 0.0) for file in _list_files(tests))


def _list_files(tests: Iterable[str]) -> set[str]:
    return {test.partition("::")[0] for test in tests}


@pytest.hookimpl(specname="pytest_terminal_summary")
def pytest_report_time_limit(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if files := config.stash.get(_LEFT_OUT, []):
        terminalreporter.section(f"left out for lack of time: {len(files)} files")
        terminalreporter.write_line("\n".join(sorted(files)))
