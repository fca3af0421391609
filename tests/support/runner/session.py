"""The settings of a whole run that save CPU, and the rule that no test is skipped."""

import gc
import os
import tempfile
from collections.abc import Generator
from contextlib import nullcontext, suppress

import pytest

from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.server.programs.recipes import KUBERNETES

_IN_MEMORY = "/dev/shm"


def pytest_sessionstart(session: pytest.Session) -> None:
    """Set the environment of all that the tests start."""
    config = session.config
    is_worker = hasattr(config, "workerinput")

    # Workers keep the cores busy, so the threads of a Go server would only spin. A build of the newest releases needs them.
    if is_worker and not config.getoption("newest"):
        os.environ.setdefault("GOMAXPROCS", str(max(1, (os.cpu_count() or 1) // 2)))

    # A process that is woken does not preempt the running one. That saves a tenth of the CPU on few cores.
    if is_worker or config.getoption("dist", "no") != "no":
        with suppress(OSError):
            os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))

    # Repositories and journals are many small files, each synced, and no test cuts the power. Full sizes need the disk.
    is_whole = "not soak" in config.option.markexpr and config.getoption("dist", None) == "loadfile"
    if is_whole and "TMPDIR" not in os.environ and _has_room_in_memory():
        _use_memory_for_temporary_files(config)


def _has_room_in_memory() -> bool:
    """Whether programs may run there, and a build would find the space that it asks for."""
    if not os.access(_IN_MEMORY, os.W_OK):
        return False
    result = os.statvfs(_IN_MEMORY)
    return not result.f_flag & os.ST_NOEXEC and result.f_bavail * result.f_frsize > 1.5 * KUBERNETES.disk_bytes


def _use_memory_for_temporary_files(config: pytest.Config) -> None:
    """What killed processes leave goes with the run. The directories of failed tests stay, as pytest keeps them."""
    os.environ.setdefault("PYTEST_DEBUG_TEMPROOT", _IN_MEMORY)
    scratch = tempfile.TemporaryDirectory(prefix="tests-", dir=_IN_MEMORY, ignore_cleanup_errors=True)
    config.add_cleanup(scratch.cleanup)
    tempfile.tempdir = scratch.name
    os.environ["TMPDIR"] = scratch.name


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_collection() -> Generator[None, object, object]:
    """Modules and tests live until the end, so exclude them from garbage collection."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.set_threshold(20_000, 20, 20)
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Generator[None, object, object]:
    """Let one worker at a time read a test file. In a fresh checkout the first one compiles it for the others."""
    with lock_path(collector.path) if isinstance(collector, pytest.Module) else nullcontext():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_collection_modifyitems(config: pytest.Config) -> Generator[None, object, object]:
    """In this hook Hypothesis parses all our modules for their constants. Let the first worker fill its cache."""
    with lock_path(config.rootpath / "pyproject.toml"):
        return (yield)


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """A run with a skipped test has not shown what it should."""
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if reporter is not None and reporter.stats.get("skipped") and session.exitstatus == pytest.ExitCode.OK:
        reporter.section("a test was skipped: install what it needs, or delete it", red=True)
        session.exitstatus = pytest.ExitCode.TESTS_FAILED
