"""Run a reconcile function for each queued key.

Controllers are level-triggered: a key signals that something may have changed, never what. A reconcile ends in one of
four ways:

- It returns None: nothing to do until the next change.
- It returns a number of seconds: requeue after that delay.
- It raises. Transient errors, conflicts and refused statuses are retried with backoff. Blocked keys are retried slowly,
  because a watch usually enqueues them earlier. Terminal errors wait for the object or its revision to change.
  Unexpected exceptions are logged with a traceback and retried slowly.
- It is cancelled, which happens only after the drain deadline.
"""

import asyncio
import sys
from collections.abc import Awaitable, Callable, Hashable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Final

import structlog

from gitops_ctl.core.errors import BlockedError, Conflict, GitopsError, TerminalError, TransientError
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.errors import StatusRefused
from gitops_ctl.kube.runtime.async_queue import AsyncQueue, QueueClosed
from gitops_ctl.kube.runtime.informer import Informer, run_informers

type Reconcile[K: Hashable] = Callable[[K], Awaitable[float | None]]
ONE_PER_KEY: Final = sys.maxsize
"""Worker count that gives every key its own task. For controllers with few keys and long reconciles."""

REFUSED_STATUS_RETRY_S: Final = 5.0

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class RetryIntervals:
    """Retry and shutdown delays of a controller, in seconds.

    Attributes:
        blocked_s: delay before a blocked key is retried.
        bug_s: minimum delay after an unexpected exception.
        drain_s: how long running reconciles may continue after a stop.
        terminal_s: delay before a retry after a terminal error; with None, only a change causes one.
    """

    blocked_s: float = 300.0
    bug_s: float = 30.0
    drain_s: float = 20.0
    terminal_s: float | None = None


class Controller[K: Hashable]:
    """A pool of workers that reconcile the keys of one queue."""

    def __init__(
        self,
        name: str,
        queue: AsyncQueue[K],
        reconcile: Reconcile[K],
        *,
        workers: int = 4,
        intervals: RetryIntervals | None = None,
    ) -> None:
        """Create the pool. `workers` should match the count from which the queue computes its per-tenant limit."""
        self.name = name
        self.queue = queue
        self._reconcile = reconcile
        self._workers = workers
        self._intervals = intervals or RetryIntervals()

    def wrap(self, wrapper: Callable[[Reconcile[K]], Reconcile[K]]) -> None:
        """Replace the reconcile function with what `wrapper` makes of it."""
        self._reconcile = wrapper(self._reconcile)

    async def run(self) -> None:
        """Process keys until the queue is closed and drained. Cancel reconciles that outlast the drain deadline."""
        working = asyncio.ensure_future(self._run_workers())
        closing = asyncio.ensure_future(self._wait_for_drain_deadline())
        try:
            await asyncio.wait({working, closing}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            overdue = not working.done()
            await cancel_tasks(working, closing)
        if overdue:
            log.warning("drain deadline exceeded", controller=self.name)
        elif (error := working.exception()) is not None:
            raise error

    async def run_with_informers(self, *informers: Informer[Any]) -> None:
        """Run the informers, and process keys once each has listed its kind or found it unavailable."""
        async with run_informers(*informers):
            await self.run_after(*informers)

    async def run_after(self, *informers: Informer[Any]) -> None:
        """Wait until each informer has listed its kind or found it unavailable, or the queue is closed; then `run`."""
        awaited: set[asyncio.Future[Any]] = {
            asyncio.ensure_future(self.queue.closed.wait()),
            asyncio.gather(*(informer.settled.wait() for informer in informers)),
        }
        try:
            await asyncio.wait(awaited, return_when=asyncio.FIRST_COMPLETED)
        finally:
            await cancel_tasks(*awaited)
        await self.run()

    async def _wait_for_drain_deadline(self) -> None:
        await self.queue.closed.wait()
        await self.queue.clock.sleep(self._intervals.drain_s)

    async def _run_workers(self) -> None:
        """Start a task for each key while a worker is free. Idle tasks would all wake at each event of the queue."""
        free = asyncio.Semaphore(self._workers)
        async with asyncio.TaskGroup() as group:
            with suppress(QueueClosed):
                while True:
                    await free.acquire()
                    key = await self.queue.get()
                    task = group.create_task(self._process(key))
                    task.add_done_callback(lambda _task: free.release())

    async def _process(self, key: K) -> None:
        try:
            requeue_after_s = await self._reconcile(key)
        except GitopsError as error:
            self._handle_error(key, error)
        except Exception:  # a bug in one reconcile must not stop the other keys
            self._count("bug")
            log.exception("reconcile failed", controller=self.name, key=str(key))
            self.queue.fail(key, at_least_s=self._intervals.bug_s)
        else:
            self._count("done" if requeue_after_s is None else "requeue_after")
            self.queue.forget(key)
            if requeue_after_s is not None:
                self.queue.add_after(key, requeue_after_s)
        finally:
            self.queue.done(key)

    def _count(self, result: str) -> None:
        self.queue.observe(f"reconcile_{result}", 1.0)

    def _handle_error(self, key: K, error: GitopsError) -> None:
        match error:
            case TransientError():
                self._count("transient")
                self.queue.fail(key, at_least_s=error.retry_after_s or 0.0)
            case Conflict():
                self._count("conflict")
                self.queue.fail(key)
            case BlockedError():
                self._count("blocked")
                self.queue.add_after(key, self._intervals.blocked_s)
            case StatusRefused():
                self._count("blocked")
                self.queue.fail(key, at_least_s=REFUSED_STATUS_RETRY_S)
            case TerminalError():
                self._count("terminal")
                self.queue.forget(key)
                if self._intervals.terminal_s is not None:
                    self.queue.add_after(key, self._intervals.terminal_s)
            case _:
                self._count("bug")
                log.error("reconcile failed", controller=self.name, key=str(key), exc_info=error)
                self.queue.fail(key, at_least_s=self._intervals.bug_s)
        text = redact_text(f"{error.subject}: {error.message}")
        log.info("reconcile returned an error", controller=self.name, key=str(key), code=error.code.name, error=text)
