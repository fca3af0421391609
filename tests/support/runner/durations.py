"""`--record-durations` stores what each file took, for `make durations`."""

from collections import Counter

import pytest

from tests.support.runner.tiers import QUICK, SLOW
from tools.levels.durations import update_durations


@pytest.hookimpl(specname="pytest_addoption")
def pytest_add_recording(parser: pytest.Parser) -> None:
    parser.addoption("--record-durations", action="store_true", help="update tests/durations.txt; needs --tier")


@pytest.hookimpl(specname="pytest_configure")
def pytest_start_recording(config: pytest.Config) -> None:
    if config.getoption("record_durations") and not hasattr(config, "workerinput"):
        if config.getoption("tier") not in (QUICK, SLOW):
            raise pytest.UsageError(f"--record-durations needs --tier {QUICK} or --tier {SLOW}")
        config.pluginmanager.register(DurationRecorder())


class DurationRecorder:
    """Adds up set-up, call and teardown by file. A run with a failure records nothing."""

    def __init__(self) -> None:
        self._seconds: Counter[str] = Counter()

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._seconds[report.nodeid.partition("::")[0]] += report.duration

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        if exitstatus == pytest.ExitCode.OK:
            update_durations(session.config.rootpath, session.config.getoption("tier"), self._seconds)
