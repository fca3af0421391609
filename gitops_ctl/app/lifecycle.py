"""Startup and graceful shutdown of long-running processes."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import Protocol

import click

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.runtime.loop_lag import watch_lag
from gitops_ctl.kube.telemetry.logs import get_logger

log = get_logger(__name__)


class Runnable(Protocol):
    """A controller or worker that runs until it is stopped."""

    async def run(self) -> None: ...

    def stop(self) -> None: ...


class DeferredRunnable:
    """Wraps a controller so that it runs only once the event `start` is set, and not at all if stopped before."""

    def __init__(self, inner: Runnable, *, start: asyncio.Event) -> None:
        self._inner = inner
        self._start = start
        self._stopped = asyncio.Event()

    async def run(self) -> None:
        await wait_for_first([self._start.wait, self._stopped.wait])
        if not self._stopped.is_set():
            await self._inner.run()

    def stop(self) -> None:
        self._stopped.set()
        self._inner.stop()


async def wait_for_first(waits: Iterable[Callable[[], Awaitable[object]]]) -> None:
    """Run `waits` concurrently until the first one ends, and cancel the others. Its exception propagates."""
    tasks = [asyncio.ensure_future(wait()) for wait in waits]
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        await cancel_tasks(*tasks)
    for task in done:
        task.result()


async def run_unless_shutdown[T](shutdown: asyncio.Event, *, step: Awaitable[T]) -> T:
    """Await a startup step that may hang on the API server, unless a shutdown is requested first.

    Raises:
        click.exceptions.Exit: with code 0, after a shutdown cancelled the step.
    """
    step_task = asyncio.ensure_future(step)
    shutdown_task = asyncio.create_task(shutdown.wait(), name="signal")
    try:
        await asyncio.wait({step_task, shutdown_task}, return_when=asyncio.FIRST_COMPLETED)
    finally:
        await cancel_tasks(step_task, shutdown_task)
    if step_task.cancelled():
        raise click.exceptions.Exit(0)
    return step_task.result()


async def run_until_shutdown(
    shutdown: asyncio.Event, runnable: Runnable, *, clock: Clock, observe_lag: Callable[[float], None]
) -> None:
    """Run `runnable` until it ends, and stop it gracefully once `shutdown` is set. Its exceptions propagate.

    Meanwhile, `observe_lag` periodically gets the event loop's lag in seconds.
    """
    run_task = asyncio.create_task(runnable.run(), name="run")
    lag = asyncio.create_task(watch_lag(clock, observe=observe_lag), name="lag")
    shutdown_task = asyncio.create_task(shutdown.wait(), name="signal")
    await asyncio.wait({run_task, shutdown_task}, return_when=asyncio.FIRST_COMPLETED)
    runnable.stop()
    if shutdown.is_set():
        log.info("stopping")
    shutdown_task.cancel()
    try:
        await run_task
    finally:
        lag.cancel()
