"""The asyncio front end of the work queue: blocking `get`, preemption and metrics.

An urgent add sets an event that the running reconcile of that key can watch, so a wait inside a reconcile ends as soon
as newer input arrives.
"""

import asyncio
from collections.abc import Callable, Hashable

from gitops_ctl.core.clock import Clock
from gitops_ctl.kube.runtime.workqueue import Lane, WorkQueue

Observe = Callable[[str, float], None]


class QueueClosed(Exception):
    """The queue was closed and returns no more keys."""


class AsyncQueue[K: Hashable]:
    """A work queue bound to one event loop.

    `observe` receives controller-runtime's metric names without their prefix: the counters `adds_total` and
    `retries_total`, and the per-key durations `queue_duration_seconds` and `work_duration_seconds`. The controller adds
    one `reconcile_<result>` for each reconcile.
    """

    def __init__(self, queue: WorkQueue[K], *, clock: Clock, observe: Observe = lambda _name, _value: None) -> None:
        self._queue = queue
        self.clock = clock
        self.observe = observe
        self._waiters: list[asyncio.Future[None]] = []
        self._urgent: dict[K, asyncio.Event] = {}
        self._started_s: dict[K, float] = {}
        self.closed = asyncio.Event()

    def add(self, key: K, *, lane: Lane = Lane.FRESH, urgent: bool = False) -> None:
        """Enqueue `key` in the priority class `lane`. With `urgent`, also end a `pause` in its running reconcile."""
        self._queue.add(key, now_s=self.clock.boot_s(), lane=lane)
        self.observe("adds_total", 1.0)
        if urgent and (event := self._urgent.get(key)) is not None:
            event.set()
        self._notify_waiters()

    def add_after(self, key: K, delay_s: float, *, lane: Lane = Lane.RESYNC) -> None:
        """Enqueue `key` after `delay_s`, unless it is already due earlier."""
        self._queue.add_after(key, delay_s, now_s=self.clock.boot_s(), lane=lane)
        self._notify_waiters()

    def fail(self, key: K, *, at_least_s: float = 0.0) -> float:
        """Requeue `key` after a backoff of at least `at_least_s`, and return the delay in seconds."""
        self.observe("retries_total", 1.0)
        delay_s = self._queue.fail(key, now_s=self.clock.boot_s(), at_least_s=at_least_s)
        self._notify_waiters()
        return delay_s

    def forget(self, key: K) -> None:
        """Reset the backoff of `key`."""
        self._queue.forget(key)

    def drop(self, key: K) -> None:
        """Remove `key` from the queue, including any delayed entry."""
        self._queue.drop(key)

    async def get(self) -> K:
        """Wait for the next key. The caller must pass it to `done`.

        Raises:
            QueueClosed: the queue was closed.
        """
        while not self._queue.closed:
            now_s = self.clock.boot_s()
            if (key := self._queue.take(now_s=now_s)) is not None:
                self._urgent[key] = asyncio.Event()
                self._started_s[key] = now_s
                self.observe("queue_duration_seconds", self._queue.waited_s)
                return key
            await self._wait(self._queue.next_due_s, now_s)
        raise QueueClosed

    def done(self, key: K) -> None:
        """Mark the reconcile of `key` as finished."""
        now_s = self.clock.boot_s()
        del self._urgent[key]
        self.observe("work_duration_seconds", now_s - self._started_s.pop(key))
        self._queue.done(key, now_s=now_s)
        self._notify_waiters()

    def is_running(self, key: K) -> bool:
        """Return True while `key` is being reconciled."""
        return key in self._started_s

    def get_preemption_event(self, key: K) -> asyncio.Event:
        """Return the event that an urgent `add` of `key` sets while that key is being reconciled.

        Raises:
            KeyError: `key` is not being reconciled.
        """
        return self._urgent[key]

    async def pause(self, key: K, seconds: float) -> bool:
        """Sleep for `seconds` inside the reconcile of `key`. Return True if an urgent `add` of it ended the sleep."""
        event = self.get_preemption_event(key)
        sleeping = asyncio.ensure_future(self.clock.sleep(seconds))
        waking = asyncio.ensure_future(event.wait())
        try:
            await asyncio.wait({sleeping, waking}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            sleeping.cancel()
            waking.cancel()
        return event.is_set()

    def close(self) -> None:
        """Stop handing out keys. Running reconciles continue."""
        self._queue.close()
        self.closed.set()
        self._notify_waiters()

    def collect_gauges(self) -> dict[str, float]:
        """Return the current queue depths, active workers and durations of unfinished work, by metric name."""
        now_s = self.clock.boot_s()
        running = [now_s - started_s for started_s in self._started_s.values()]
        depths = {f"depth_{lane.name.lower()}": float(self._queue.depth(lane)) for lane in Lane}
        return {
            **depths,
            "active_workers": len(running),
            "unfinished_work_seconds": sum(running),
            "longest_running_processor_seconds": max(running, default=0.0),
        }

    def _notify_waiters(self) -> None:
        for future in self._waiters:
            if not future.done():
                future.set_result(None)
        self._waiters.clear()

    async def _wait(self, due_s: float | None, now_s: float) -> None:
        future = asyncio.get_running_loop().create_future()
        self._waiters.append(future)
        if due_s is None:
            await future
            return
        sleeping = asyncio.ensure_future(self.clock.sleep(due_s - now_s))
        try:
            await asyncio.wait({future, sleeping}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            sleeping.cancel()
            future.cancel()
