"""One repository for all simulations of a worker, and the number of runs at the end."""

from collections import Counter, defaultdict
from collections.abc import Callable

import pytest
import structlog

from tests.support.simulation_explorer import Explorer
from tests.support.simulation_git import Book
from tests.support.simulation_stories import Story, make_book

RUNS, JOINED = "simulated runs", "joined runs"


@pytest.fixture(scope="session")
def book(tmp_path_factory: pytest.TempPathFactory) -> Book:
    """Commits that real git signs, made once."""
    return make_book(tmp_path_factory.mktemp("book"))


@pytest.fixture(scope="session")
def explorers(book: Book, tmp_path_factory: pytest.TempPathFactory) -> Callable[[Story], Explorer]:
    """The explorer of a story; each has one reference run."""
    known: dict[str, Explorer] = {}

    def of(story: Story) -> Explorer:
        if story.name not in known:
            known[story.name] = Explorer(book, story, tmp_path_factory.mktemp("worlds"))
        return known[story.name]

    return of


@pytest.fixture(autouse=True)
def _silent_logs() -> None:
    """Thousands of processes die here; what they log is of no use."""
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50))


@pytest.hookimpl(trylast=True)
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """How many runs there were in each file, over all workers."""
    runs: defaultdict[str, Counter[str]] = defaultdict(Counter)
    joined: Counter[str] = Counter()
    reports = [item for found in terminalreporter.stats.values() for item in found]
    for report in (one for one in reports if getattr(one, "when", "") == "teardown"):
        file, told = report.nodeid.partition("::")[0], dict(report.user_properties)
        joined[file] += told.get(JOINED, 0)
        for kind, count in told.get(RUNS, {}).items():
            runs[file]["two faults" if " and " in kind else kind] += count
    for file, found in sorted(runs.items()):
        parts = ", ".join(f"{count} with {kind}" for kind, count in sorted(found.items()))
        shared = f"; {joined[file]} came into a state of an earlier run and share its end" if joined[file] else ""
        terminalreporter.write_line(f"{RUNS} of {file}: {found.total()} ({parts}){shared}")
