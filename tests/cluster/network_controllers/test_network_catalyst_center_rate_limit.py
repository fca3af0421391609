"""Reports and applies that are larger than a rate window of Catalyst Center, on a virtual clock."""

import asyncio
from collections.abc import Awaitable
from contextlib import suppress
from typing import Any

import pytest

from gitops_ctl.lab.simulators.controllers.server import LoggedRequest, RateWindow
from gitops_ctl.network_controllers.worker.plan.checkpoint import MAX_IDLE_S
from gitops_ctl.network_controllers.worker.transport import ControllerTransport
from tests.support.clocks import SteppedClock
from tests.support.network_controllers.catalyst_center import build_case
from tests.support.network_controllers.engine import EngineHarness, StartEngine, start_engine, summarize

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300)]

LIMIT, WINDOW_S = 100, 60


class IdleClock(SteppedClock):
    """Jumps to the next sleeper only while no request is under way, so concurrent waits overlap as real ones do."""

    def __init__(self) -> None:
        super().__init__()
        self.under_way = 0

    async def run[T](self, work: Awaitable[T]) -> T:
        task = asyncio.ensure_future(work)
        while not task.done():
            await self.settle()
            if self.sleepers and not self.under_way:
                await self.advance(self._sleepers[0][0] - self.now_s, settle=1)
            else:
                await asyncio.wait([task], timeout=0.001)
        return task.result()


@pytest.fixture
async def engine(start_engine: StartEngine, monkeypatch: pytest.MonkeyPatch) -> EngineHarness:
    """A worker with the default limits."""
    engine, clock = await start_engine(build_case(), connection={}), IdleClock()

    def count(owner: Any, name: str) -> None:
        original = getattr(owner, name)

        async def call(*arguments: Any, **options: Any) -> Any:
            clock.under_way += 1
            try:
                return await original(*arguments, **options)
            finally:
                clock.under_way -= 1

        monkeypatch.setattr(owner, name, call)

    count(ControllerTransport, "_exchange")
    count(type(engine.admin), "replace")
    engine.clock, engine.simulator.rate_window = clock, RateWindow(clock, LIMIT, WINDOW_S)
    await engine.restart()
    return engine


async def declare_sites(engine: EngineHarness, count: int) -> dict[str, Any]:
    """Each site has one setting to read. It differs on the first and on the last."""
    design = engine.simulator.design
    ids = [design.save("area", {"name": f"{number:04}", "parentId": design.root_id}) for number in range(count)]
    design.settings = {design.root_id: {"timeZone": {"identifier": "UTC"}}}
    design.settings |= {site: {"timeZone": {"identifier": "Europe/Oslo"}} for site in (ids[0], ids[-1])}
    areas = [{"name": f"{number:04}", "network_settings": {"network": "all"}} for number in range(count)]
    sections = {"sites": {"areas": areas}, "network_settings": {"network": [{"name": "all", "timezone": "UTC"}]}}
    await engine.put_config(sections)
    return sections


async def reconcile(engine: Any, **options: Any) -> Any:
    return await engine.clock.run(engine.reconcile(**options))


async def reconcile_until_killed(engine: Any, requests: int) -> Any:
    task = asyncio.create_task(engine.reconcile())

    async def kill(_: LoggedRequest) -> None:
        if len(engine.simulator.requests) == requests:
            task.cancel()

    engine.simulator.on_request = kill
    with suppress(asyncio.CancelledError):
        await engine.clock.run(task)
    assert task.cancelled()
    await engine.restart()
    return await engine.read_status()


def list_drift(status: Any) -> list[str]:
    return sorted(f"{item['resource']} {item['path']}" for item in status["drift"])


def count_reads(engine: EngineHarness) -> int:
    return sum(request.path.endswith("Settings") for request in engine.simulator.requests)


@pytest.mark.parametrize("tells_when", [True, pytest.param(False, marks=pytest.mark.soak)])
async def test_a_report_of_2000_sites_resumes_after_a_kill_and_ends_close_to_the_least_time(
    engine: EngineHarness, tells_when: bool
) -> None:
    sites = 2000
    await declare_sites(engine, sites)
    engine.simulator.rate_window.tells_when = tells_when
    started_s = engine.clock.now_s

    interrupted = await reconcile_until_killed(engine, 1500)
    status = await reconcile(engine)

    assert (summarize(interrupted), "drift" in interrupted) == (("Planning", "Comparing"), False)
    assert len(interrupted["checkpoint"]) < 1000
    assert list_drift(status) == ["timezone Global/0000 /timezone", "timezone Global/1999 /timezone"]
    assert "checkpoint" not in status
    # The login, the count and four pages come on top of the settings. The last window need not pass.
    least_s = (sites + 6 - 1) // LIMIT * WINDOW_S
    assert least_s <= engine.clock.now_s - started_s <= 1.2 * least_s


async def test_a_periodic_report_keeps_the_last_result_and_a_stop_loses_no_read(engine: EngineHarness) -> None:
    engine.simulator.rate_window = None
    await declare_sites(engine, 80)
    first = await reconcile(engine)
    engine.simulator.requests.clear()

    stopped = await reconcile(engine, is_interrupted=lambda: count_reads(engine) >= 70)
    await engine.restart()
    await engine.request_reconcile("during")
    resumed = await reconcile(engine)

    assert (stopped["drift"], resumed["drift"], count_reads(engine) < 85) == (first["drift"], first["drift"], True)
    # The request came after some of the reads, so it is answered by the next report.
    assert ("lastHandledReconcileAt" in resumed, engine.requeue_s) == (False, 5)
    assert (await reconcile(engine))["lastHandledReconcileAt"] == "during"


@pytest.mark.parametrize("cause", ["pause", "age", "spec"])
async def test_a_long_pause_is_reported_and_progress_is_dropped_only_if_it_is_stale(
    engine: EngineHarness, cause: str
) -> None:
    sections = await declare_sites(engine, 30)
    engine.simulator.rate_window = RateWindow(engine.clock, 23, 3600)
    assert summarize(await reconcile(engine)) == ("Failed", "ObserveFailed")
    assert engine.requeue_s is not None
    engine.clock.now_s += MAX_IDLE_S + 1 if cause == "age" else engine.requeue_s
    if cause == "spec":
        await engine.put_config(sections, taskTimeout="1h")
    engine.simulator.rate_window, engine.simulator.requests = None, []

    assert (await reconcile(engine))["driftCount"] == 2
    assert count_reads(engine) == (10 if cause == "pause" else 30)


async def test_an_apply_goes_on_through_several_windows_and_creates_each_site_once(engine: EngineHarness) -> None:
    engine.simulator.rate_window.allowed = 10
    await engine.put_config({"sites": {"areas": [{"name": str(number)} for number in range(20)]}}, mode="apply")

    assert summarize(await reconcile(engine)) == ("InSync", "InSync")
    assert len(engine.simulator.tasks) == 20
