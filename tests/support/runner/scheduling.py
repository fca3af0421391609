"""Scheduling of a test run: long tests first, no skips, and builds awaited outside test timeouts.

A file stays on one worker (`--dist loadfile`), so its setup runs once and its fixed names on a shared server are used
once. Files that need exclusive use of the same control plane share a worker, so that other workers do not wait for it.

If the components are already built, the longest files start first and the fast tests fill the remaining time. Otherwise
the components are built while the fast tests run. The first test that needs them waits here, outside its timeout, and
shows the build's progress. `--prebuilt` leaves such tests out instead.
"""

import asyncio
import gc
import io
import os
import signal
import sys
import tempfile
from collections import Counter
from collections.abc import Callable, Coroutine, Generator, Mapping
from contextlib import nullcontext, suppress
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path
from typing import Any

import pytest
from xdist.scheduler import LoadFileScheduling

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.progress import LineProgress, stderr_progress
from gitops_ctl.core.system.file_lock import lock_path
from gitops_ctl.lab.programs.kueue import KUEUE, find_kueue
from gitops_ctl.lab.programs.nfd import NFD, find_nfd
from gitops_ctl.server.cluster.kwok import find_kwok
from gitops_ctl.server.forge.gitea import build_gitea, find_gitea
from gitops_ctl.server.programs.binaries import build_binaries, find_binaries
from gitops_ctl.server.programs.builder import ProgramBuilder
from gitops_ctl.server.programs.recipes import KUBERNETES, KWOK
from gitops_ctl.server.state import SystemDirectory
from tests.support.runner.tiers import QUICK, SLOW, prefers_newest, uses
from tests.support.runner.time_limit import TimeLimit
from tools.levels.durations import read_durations
from tools.peers.kueue_manager import KUEUE_MANAGER, find_kueue_manager

NEEDS_COMPONENTS = ("cluster", "contract", "peers", "e2e")
TURNS = {
    "target_harness": "tests/cluster/clusters/operations/test_cni_with_worker.py tests/cluster/clusters/operations/test_cni_worker_requests.py "
    "tests/cluster/clusters/operations/test_cni_worker_observation.py",
    "managed": "tests/cluster/guarantees/test_guarantee_05_sockets.py tests/cluster/guarantees/test_guarantee_09_secrets_stay_secret.py "
    "tests/cluster/app/test_notifications.py "
    "tests/cluster/app/test_rbac_manager.py tests/cluster/app/test_rbac_process.py tests/cluster/app/test_shards.py",
}
"""Fixtures that one test at a time may have, whichever worker it runs on, and the files that ask for them."""
PLANE_FOLDERS = {"target_harness": "target-plane", "managed": "manager-plane"}
"""The directories of their control planes."""
NOT_BESIDE_EACH_OTHER = {
    "address of the webhooks of kueue": "tests/peers/clusters/scheduling/test_topology_webhooks.py "
    "tests/peers/clusters/scheduling/test_topology_page.py",
    "nodes of devices": "tests/cluster/devices/test_managed_topology.py tests/cluster/devices/test_device_workers.py "
    "tests/cluster/devices/test_rollout_admission.py tests/cluster/devices/test_rollout_controller.py "
    "tests/cluster/api/test_crds.py tests/cluster/devices/test_rollout_kinds.py "
    "tests/cluster/network_controllers/test_network_nexus_dashboard.py tests/cluster/network_controllers/test_network_nexus_dashboard_adoption.py "
    "tests/cluster/devices/test_config_worker.py tests/cluster/devices/test_config_grants.py tests/cluster/devices/test_app_hosting.py",
}
"""Files that would disturb each other on the shared control plane.

Rules for Nodes know no namespace, and would apply to the others' Nodes. The device and rollout controllers watch every
namespace: they would rewrite the Roles of each other's workers, and put finalizers on the objects of the schema tests.
"""
_TURN_OF = {file: name for name, files in (TURNS | NOT_BESIDE_EACH_OTHER).items() for file in files.split()}
_awaited = pytest.StashKey[set[str]]()
_unbuilt_files = pytest.StashKey[list[str]]()
_UNBUILT = "files_with_unbuilt_components"
_PENDING_BEFORE_MORE = 2
"""xdist gives a worker more work when it has this many tests left."""
_WARM = "components_are_built"
_IN_MEMORY = "/dev/shm"
_BY_TURN = "turns_stay_together"


@dataclass(frozen=True, slots=True)
class Component:
    """A component that is downloaded or built, the tests that need it, and how to find or build it."""

    name: str
    needed_by: Callable[[pytest.Item], bool]
    find: Callable[..., Coroutine[Any, Any, object]]


def needs_components(item: pytest.Item) -> bool:
    """Whether a test talks to a real component, or may."""
    named = any(item.get_closest_marker(marker) for marker in NEEDS_COMPONENTS)
    return named or "control_plane" in getattr(item, "fixturenames", ())


def needs_newest_kubernetes(item: pytest.Item) -> bool:
    """The mark `needs("newest")` on a test of Gitea means the newest Gitea."""
    is_asked = uses("newest")(item) or (uses("either")(item) and prefers_newest(item.config))
    return is_asked and not uses("gitea")(item)


# In the order in which `python -m tools.peers` builds them. It leaves out the last two.
COMPONENTS = (
    Component("control plane", needs_components, find_binaries),
    Component("forge", uses("gitea"), find_gitea),
    Component("kwok", uses("kwok"), find_kwok),
    Component("nfd", uses("nfd"), find_nfd),
    Component("kueue", uses("kueue"), find_kueue),
    Component("manager of kueue", uses("kueue_manager"), find_kueue_manager),
    Component("newest forge", lambda item: uses("gitea")(item) and prefers_newest(item.config), build_gitea),
    Component("newest Kubernetes", needs_newest_kubernetes, build_binaries),
)


_COMPILED = tuple(uses(name) for name in ("kwok", "nfd", "kueue"))


@pytest.hookimpl(specname="pytest_addoption")
def pytest_add_prebuilt(parser: pytest.Parser) -> None:
    parser.addoption(
        "--prebuilt", action="store_true", help="compile nothing: leave out the tests whose components are not built"
    )


def needs_compiled_component(item: pytest.Item) -> bool:
    return any(needs(item) for needs in _COMPILED)


def place(item: pytest.Item) -> int:
    """How late a test runs: 0 without any component, else by the last one that it waits for."""
    return max((number for number, each in enumerate(COMPONENTS, start=1) if each.needed_by(item)), default=0)


def takes_turns(item: pytest.Item) -> bool:
    """Whether a test waits for its turn on a shared control plane.

    Raises:
        pytest.UsageError: its file is not listed for that control plane.
    """
    file = item.nodeid.partition("::")[0]
    asked = [name for name in TURNS if name in getattr(item, "fixturenames", ())]
    if asked and _TURN_OF.get(file) not in asked:
        raise pytest.UsageError(f"{file} asks for {asked[0]}: list it in TURNS of tests/support/runner/scheduling.py")
    return bool(asked)


class ByFileOrTurn(LoadFileScheduling):
    """Assigns each file to one worker, and all files that share an exclusive fixture to the same worker."""

    def __init__(self, config: pytest.Config, log: Any) -> None:
        super().__init__(config, log)
        self._limit = config.getoption("time_limit") is not None and TimeLimit(config, read_tier_durations(config))

    def _reschedule(self, node: Any) -> None:
        """When xdist is about to give a worker more files, drop those that no longer fit into the time limit."""
        assigned = self.assigned_work[node]
        if self._limit and not node.shutting_down and self._pending_of(assigned) <= _PENDING_BEFORE_MORE:
            while self.workqueue and not self._limit.admit(
                next(iter(self.workqueue.values())), assigned=assigned.values()
            ):
                self.workqueue.popitem(last=False)
        super()._reschedule(node)

    def _split_scope(self, nodeid: str) -> str:
        file = super()._split_scope(nodeid)
        return _TURN_OF.get(file, file)

    def _pending_of(self, workload: dict[str, dict[str, bool]]) -> int:
        """Asked after each test.  Tests end in their order: where the last one is done, there is nothing to count."""
        return super()._pending_of({name: done for name, done in workload.items() if not next(reversed(done.values()))})

    def _assign_work_unit(self, node: Any) -> None:
        """As that of xdist, which searches all tests for each one that it assigns."""
        scope, unit = self.workqueue.popitem(last=False)
        self.assigned_work.setdefault(node, {})[scope] = unit
        node.send_runtest_some([self._numbers[test] for test, is_done in unit.items() if not is_done])

    @cached_property
    def _numbers(self) -> dict[str, int]:
        """All workers have collected the same."""
        return {test: number for number, test in enumerate(self.collection or ())}


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> LoadFileScheduling | None:
    """Of `--dist loadfile`; any other is that of xdist."""
    return ByFileOrTurn(config, log) if config.getoption("dist") == "loadfile" else None


@cache
def are_built() -> bool:
    """Whether every component that the slow tier compiles is in the cache."""
    return bool(ProgramBuilder(progress=stderr_progress()).find_built((KWOK, NFD, KUEUE, KUEUE_MANAGER)))


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Asked once for all workers: they must come to the same order, also while something is being built."""
    node.workerinput[_WARM] = node.config.getoption("tier") == QUICK or node.config.getoption("prebuilt") or are_built()
    node.workerinput[_BY_TURN] = node.config.getoption("dist") == "loadfile"


def read_tier_durations(config: pytest.Config) -> dict[str, float]:
    return read_durations(config.rootpath, QUICK if config.getoption("tier") == QUICK else SLOW)


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out what `--prebuilt` excludes, and put the tests in their order unless the caller's order decides."""
    if config.getoption("prebuilt") and not are_built():
        unbuilt = [item for item in items if needs_compiled_component(item)]
        items[:] = [item for item in items if not needs_compiled_component(item)]
        config.hook.pytest_deselected(items=unbuilt)
        files = config.stash[_unbuilt_files] = sorted({item.nodeid.partition("::")[0] for item in unbuilt})
        getattr(config, "workeroutput", {})[_UNBUILT] = files
    if config.getoption("time_limit") is None:
        is_built = getattr(config, "workerinput", {_WARM: are_built()})[_WARM]
        sort_tests(items, read_tier_durations(config), is_built=is_built)


def sort_tests(items: list[pytest.Item], durations: Mapping[str, float], *, is_built: bool) -> None:
    """Put the longest files first, so that no worker starts one when the others are nearly done.

    Files that share a worker count as one. While components are being built, the tests that wait the least come first.
    """
    seconds: Counter[str] = Counter()
    for file, file_s in durations.items():
        seconds[_TURN_OF.get(file, file)] += file_s

    def rank(item: pytest.Item) -> tuple[int, float, bool]:
        file = item.nodeid.partition("::")[0]
        return 0 if is_built else place(item), -seconds[_TURN_OF.get(file, file)], not takes_turns(item)

    items.sort(key=rank)


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node: Any) -> None:
    """Every worker has left out the same files."""
    if files := getattr(node, "workeroutput", {}).get(_UNBUILT):
        node.config.stash[_unbuilt_files] = files


@pytest.hookimpl(specname="pytest_terminal_summary")
def pytest_report_unbuilt(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    if files := config.stash.get(_unbuilt_files, []):
        terminalreporter.section("left out until `python -m tools.peers` has compiled kwok, NFD and Kueue: tests in")
        terminalreporter.write_line("\n".join(files))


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
    """One worker at a time reads a file of tests: in a fresh checkout the first one compiles it, and the others find that done."""
    with lock_path(collector.path) if isinstance(collector, pytest.Module) else nullcontext():
        return (yield)


@pytest.hookimpl(wrapper=True, specname="pytest_collection_modifyitems")
def pytest_constants_are_read_once(config: pytest.Config) -> Generator[None, object, object]:
    """In this hook Hypothesis parses all our modules for their constants, unless another worker has left them in its cache."""
    with lock_path(config.rootpath / "pyproject.toml"):
        return (yield)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> Generator[None, object, object]:
    """Before the first test that needs them, wait until the components are built; after the last of a turn, end its control plane."""
    awaited = item.config.stash.setdefault(_awaited, set())
    for component in COMPONENTS:
        if component.name not in awaited and component.needed_by(item):
            awaited.add(component.name)
            _wait_for_build(item.config, component)
    result = yield
    _end_plane_after_its_turn(item, nextitem)
    return result


def _end_plane_after_its_turn(item: pytest.Item, nextitem: pytest.Item | None) -> None:
    turn, following = (_TURN_OF.get(item.nodeid.partition("::")[0], "") if item else "" for item in (item, nextitem))
    if turn in PLANE_FOLDERS and turn != following and getattr(item.config, "workerinput", {}).get(_BY_TURN):
        directory = SystemDirectory(Path(item.config.option.basetemp).parent / PLANE_FOLDERS[turn])
        if state := directory.state():
            os.kill(state.supervisor, signal.SIGTERM)


def pytest_sessionstart(session: pytest.Session) -> None:
    """The environment of all that the tests start."""
    # Workers keep the cores busy: the threads of a Go server would only spin for each other.  A build keeps all of them.
    if getattr(session.config, "workerinput", {}).get(_WARM):
        os.environ.setdefault("GOMAXPROCS", str(max(1, (os.cpu_count() or 1) // 2)))
    # Who is woken waits until the one that runs is done: a tenth less CPU, where dozens of processes talk to each other on few cores.
    if hasattr(session.config, "workerinput") or session.config.getoption("dist", "no") != "no":
        with suppress(OSError):
            os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    # Repositories and journals are many small files, each synced; no test cuts the power.  Full sizes need the disk.
    is_whole = "not soak" in session.config.option.markexpr and session.config.getoption("dist", None) == "loadfile"
    if is_whole and "TMPDIR" not in os.environ and _has_room_in_memory():
        # What killed processes leave goes with the run; the directories of the tests stay, as pytest keeps them.
        os.environ.setdefault("PYTEST_DEBUG_TEMPROOT", _IN_MEMORY)
        scratch = tempfile.TemporaryDirectory(prefix="tests-", dir=_IN_MEMORY, ignore_cleanup_errors=True)
        session.config.add_cleanup(scratch.cleanup)
        tempfile.tempdir = os.environ["TMPDIR"] = scratch.name


def _has_room_in_memory() -> bool:
    """Whether programs may run there, and a build would find the space that it asks for."""
    if not os.access(_IN_MEMORY, os.W_OK):
        return False
    result = os.statvfs(_IN_MEMORY)
    return not result.f_flag & os.ST_NOEXEC and result.f_bavail * result.f_frsize > 1.5 * KUBERNETES.disk_bytes


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session: pytest.Session) -> None:
    """A run with a skipped test has not shown what it should. The files of a change need not have any slow test."""
    if session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.getoption("time_limit") is not None:
        session.exitstatus = pytest.ExitCode.OK
    reporter = session.config.pluginmanager.get_plugin("terminalreporter")
    if reporter is not None and reporter.stats.get("skipped") and session.exitstatus == pytest.ExitCode.OK:
        reporter.section("a test was skipped: install what it needs, or delete it", red=True)
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


def _wait_for_build(config: pytest.Config, component: Component) -> None:
    capture = config.pluginmanager.get_plugin("capturemanager")
    assert capture is not None
    # One worker speaks for all.
    speaks = getattr(config, "workerinput", {"workerid": "gw0"})["workerid"] == "gw0"
    with capture.global_and_fixture_disabled():
        try:
            stream = sys.__stderr__ if speaks and sys.__stderr__ else io.StringIO()
            asyncio.run(component.find(progress=LineProgress(stream)))
        except GitopsError as error:
            # Reported again as the error of each test that needs the components.
            print(error.message, file=sys.__stderr__)
