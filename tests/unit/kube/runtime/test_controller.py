"""The worker loop: requeueing for each error type, preemption of a waiting reconcile, and draining."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError, InternalError, RateLimited, Refused, Unavailable
from gitops_ctl.kube.errors import StatusRefused
from gitops_ctl.kube.runtime.async_queue import AsyncQueue, QueueClosed
from gitops_ctl.kube.runtime.controller import Controller, RetryIntervals
from gitops_ctl.kube.runtime.workqueue import Lane, WorkQueue
from gitops_ctl.kube.telemetry.metrics import Metrics
from tests.support.clocks import SteppedClock
from tests.support.waiting import until


def a_queue(clock: SteppedClock | SystemClock, *, workers: int = 4) -> AsyncQueue[str]:
    return AsyncQueue(WorkQueue(workers=workers), clock=clock)


@asynccontextmanager
async def running(
    reconcile: Callable[[str], Awaitable[float | None]],
    queue: AsyncQueue[str],
    *,
    workers: int = 4,
    drain_s: float = 20.0,
) -> AsyncIterator[Controller[str]]:
    controller = Controller("test", queue, reconcile, workers=workers, intervals=RetryIntervals(drain_s=drain_s))
    task = asyncio.create_task(controller.run())
    try:
        yield controller
    finally:
        queue.close()
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


@pytest.mark.parametrize(
    ("error", "again_after_s"),
    [
        (Unavailable("x"), 0.5),
        (RateLimited("x", retry_after_s=9), 9),
        (Conflict("x"), 0.5),
        (BlockedError("x"), 300),
        (Refused("x"), None),
        (StatusRefused("x", status=422), 5),
        (InternalError("x"), 30),
        (ValueError("a bug"), 30),
    ],
    ids=lambda value: type(value).__name__,
)
async def test_the_type_of_the_error_decides_when_a_key_comes_back(
    error: Exception, again_after_s: float | None
) -> None:
    clock, passes = SteppedClock(), 0

    async def reconcile(_: str) -> None:
        nonlocal passes
        passes += 1
        raise error

    queue = a_queue(clock)
    async with running(reconcile, queue):
        queue.add("a")
        await clock.advance(0)
        assert passes == 1
        if again_after_s is None:
            await clock.advance(3600)
            assert passes == 1
        else:
            await clock.advance(again_after_s - 0.01)
            assert passes == 1
            await clock.advance(0.02)
            assert passes == 2


async def test_a_reconcile_may_ask_to_be_called_again() -> None:
    clock, seen = SteppedClock(), []

    async def reconcile(key: str) -> float | None:
        seen.append(key)
        return 60.0

    queue = a_queue(clock)
    async with running(reconcile, queue):
        queue.add("a")
        await clock.advance(59)
        assert seen == ["a"]
        await clock.advance(2)
        assert seen == ["a", "a"]


async def test_H04_a_failing_key_delays_no_healthy_one() -> None:
    clock, healthy = SteppedClock(), 0

    async def reconcile(key: str) -> None:
        nonlocal healthy
        if key.startswith("bad"):
            raise Unavailable("x")
        healthy += 1

    queue = a_queue(clock, workers=2)
    async with running(reconcile, queue, workers=2):
        for number in range(200):
            queue.add(f"bad{number}")
        await clock.advance(5, settle=300)
        queue.add("good")
        await clock.advance(0, settle=300)
        assert healthy == 1


async def test_H01_an_urgent_add_ends_the_wait_of_the_reconcile_that_runs() -> None:
    clock, cut_short = SteppedClock(), []

    async def reconcile(key: str) -> None:
        if not cut_short:
            cut_short.append(await queue.pause(key, 3600))

    queue, measured = a_queue(clock), []
    queue.observe = lambda name, _value: measured.append(name)
    async with running(reconcile, queue):
        queue.add("a")
        await clock.advance(10)
        queue.add("a")
        await clock.advance(0)
        assert cut_short == []
        queue.add("a", urgent=True)
        await clock.advance(0)
        assert cut_short == [True]
        assert measured.count("reconcile_done") == 2


async def test_a_wait_that_nothing_interrupts_takes_its_time() -> None:
    clock, results = SteppedClock(), []

    async def reconcile(key: str) -> None:
        results.append(await queue.pause(key, 5))

    queue = a_queue(clock)
    async with running(reconcile, queue):
        queue.add("a")
        await clock.advance(5)
    assert results == [False]


async def test_no_more_keys_than_workers_run_and_a_failure_frees_its_worker() -> None:
    started = []
    clock = SteppedClock()
    go = asyncio.Event()

    async def reconcile(key: str) -> None:
        started.append(key)
        await go.wait()
        raise Refused("x")

    queue = a_queue(clock, workers=4)
    async with running(reconcile, queue, workers=2):
        for key in "abc":
            queue.add(key)
        await clock.advance(0)
        assert started == ["a", "b"]

        go.set()
        await clock.advance(0)
        assert started == ["a", "b", "c"]


async def test_H14_a_stop_lets_running_passes_end_and_starts_no_other() -> None:
    clock, ended, go = SteppedClock(), [], asyncio.Event()

    async def reconcile(key: str) -> None:
        await go.wait()
        ended.append(key)

    queue = a_queue(clock, workers=1)
    controller = Controller("test", queue, reconcile, workers=1)
    task = asyncio.create_task(controller.run())
    queue.add("a")
    queue.add("b")
    await clock.advance(0)
    queue.close()
    await clock.advance(19)
    assert not task.done()
    go.set()
    await asyncio.wait_for(task, 5)
    assert ended == ["a"]


async def test_H14_a_reconcile_that_outlives_the_drain_deadline_is_cancelled() -> None:
    clock, cancelled = SteppedClock(), []

    async def reconcile(key: str) -> None:
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            cancelled.append(key)
            raise

    queue = a_queue(clock)
    controller = Controller("test", queue, reconcile)
    task = asyncio.create_task(controller.run())
    queue.add("a")
    await clock.advance(0)
    queue.close()
    await clock.advance(20)
    await asyncio.wait_for(task, 5)
    assert cancelled == ["a"]


async def test_a_closed_queue_wakes_whoever_waits() -> None:
    queue = a_queue(SystemClock())
    waiting = asyncio.create_task(queue.get())
    await until(lambda: not waiting.done(), timeout_s=10)
    queue.close()
    with pytest.raises(QueueClosed):
        await asyncio.wait_for(waiting, 5)


async def test_a_delayed_key_wakes_a_waiting_worker_on_the_real_clock() -> None:
    queue = a_queue(SystemClock())
    waiting = asyncio.create_task(queue.get())
    queue.add_after("later", 0.02)
    assert await asyncio.wait_for(waiting, 5) == "later"


async def test_the_queue_measures_under_the_usual_names() -> None:
    clock, reported = SteppedClock(), []
    queue = AsyncQueue[str](
        WorkQueue(workers=1), clock=clock, observe=lambda name, value: reported.append((name, value))
    )
    queue.add("a", lane=Lane.RETRY)
    assert queue.collect_gauges()["depth_retry"] == 1
    clock.now_s += 2
    key = await queue.get()
    clock.now_s += 3
    assert queue.collect_gauges()["longest_running_processor_seconds"] == 3
    queue.done(key)
    assert reported == [("adds_total", 1), ("queue_duration_seconds", 2), ("work_duration_seconds", 3)]


async def test_results_and_durations_are_exported_under_controller_runtimes_names() -> None:
    clock, metrics = SteppedClock(), Metrics()
    errors = {
        "away": Unavailable("away"),
        "refused": Refused("refused"),
        "bug": KeyError("bug"),
        "race": Conflict("race"),
    }

    async def reconcile(key: str) -> float | None:
        if key in errors:
            raise errors[key]
        return 60.0 if key == "later" else None

    queue = a_queue(clock)
    metrics.controllers.instrument("test", queue)
    read = metrics.registry.get_sample_value
    assert read("controller_runtime_reconcile_errors_total", {"controller": "test"}) == 0
    async with running(reconcile, queue):
        for key in ("fine", "later", *errors):
            queue.add(key)
        await until(lambda: read("workqueue_work_duration_seconds_count", {"name": "test"}) == 6, timeout_s=10)
    results = {"success": 1, "requeue_after": 1, "requeue": 1, "error": 3}
    for result, count in results.items():
        assert read("controller_runtime_reconcile_total", {"controller": "test", "result": result}) == count
    totals = {"reconcile_errors_total": 3, "terminal_reconcile_errors_total": 1, "reconcile_panics_total": 1}
    for name, count in {**totals, "reconcile_time_seconds_count": 6, "active_workers": 0}.items():
        assert read(f"controller_runtime_{name}", {"controller": "test"}) == count
    for name, count in {"adds_total": 6, "retries_total": 3, "queue_duration_seconds_count": 6}.items():
        assert read(f"workqueue_{name}", {"name": "test"}) == count


def test_every_error_of_ours_has_a_place_in_the_table() -> None:
    for kind in GitopsError.__subclasses__():
        assert kind.__name__ in {"TransientError", "BlockedError", "TerminalError", "InternalError"}
