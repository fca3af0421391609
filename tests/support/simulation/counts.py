"""Report the number of simulated runs at the end of a test session.

This is a hook of the top-level conftest, because the xdist controller collects no tests and so loads no other conftest.
"""

from collections import Counter, defaultdict

import pytest

RUNS, JOINED = "simulated runs", "joined runs"


@pytest.hookimpl(trylast=True)
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """How many runs there were in each file, over all workers."""
    runs: defaultdict[str, Counter[str]] = defaultdict(Counter)
    joined: Counter[str] = Counter()
    reports = [item for result in terminalreporter.stats.values() for item in result]
    for report in (report for report in reports if getattr(report, "when", "") == "teardown"):
        file, reported = report.nodeid.partition("::")[0], dict(report.user_properties)
        joined[file] += reported.get(JOINED, 0)
        for kind, count in reported.get(RUNS, {}).items():
            runs[file]["two faults" if " and " in kind else kind] += count
    for file, result in sorted(runs.items()):
        parts = ", ".join(f"{count} with {kind}" for kind, count in sorted(result.items()))
        shared = f"; {joined[file]} came into a state of an earlier run and share its end" if joined[file] else ""
        terminalreporter.write_line(f"{RUNS} of {file}: {result.total()} ({parts}){shared}")
