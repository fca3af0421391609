"""Run a coroutine function periodically and on demand."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

import structlog

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.errors import GitopsError

log = structlog.get_logger(__name__)

MIN_INTERVAL_S: Final = 0.5
"""The minimum time between two iterations, however often the task is triggered."""
CRASH_RETRY_S: Final = 30.0
"""The delay after an unexpected exception."""


class PeriodicTask:
    """Repeats an action. Iterations never overlap, and a failed one is logged and does not end the task."""

    def __init__(
        self,
        name: str,
        action: Callable[[], Awaitable[float | None]],
        *,
        clock: Clock,
        retry_s: float = CRASH_RETRY_S,
        subject: str = "",
    ) -> None:
        """Create the task.

        Args:
            name: identifies the task in logs.
            action: one iteration. Returns the seconds until the next one, or None to wait for `trigger`.
            retry_s: the delay after `action` raises a GitopsError.
            subject: the object that the task works on, for logs.
        """
        self.name = name
        self._action = action
        self._clock = clock
        self._retry_s = retry_s
        self._subject = subject
        self._triggered = asyncio.Event()
        self._stopping = asyncio.Event()
        self._last_failure = ""

    def trigger(self) -> None:
        """Start the next iteration early, once any current one has finished and the minimum interval has passed."""
        self._triggered.set()

    def stop(self) -> None:
        """Make `run` return once the current iteration has finished."""
        self._stopping.set()
        self._triggered.set()

    async def run(self, *, delay_s: float = 0.0, interval_s: Callable[[], float] | None = None) -> None:
        """Run until stopped or cancelled.

        Args:
            delay_s: the delay before the first iteration.
            interval_s: if given, decides the delay after every iteration, including a failed one.
        """
        await self._clock.sleep(delay_s)
        while not self._stopping.is_set():
            self._triggered.clear()
            wait_s = await self._run_once()
            if self._stopping.is_set():
                return
            await self._clock.sleep(MIN_INTERVAL_S)
            if interval_s is not None:
                wait_s = interval_s()
            if wait_s is None:
                await self._triggered.wait()
            else:
                await wait_for_event(self._triggered, clock=self._clock, timeout_s=wait_s - MIN_INTERVAL_S)

    async def _run_once(self) -> float | None:
        try:
            wait_s = await self._action()
        except GitopsError as error:
            if str(error) != self._last_failure:
                log.warning(
                    "periodic task failed", duty=self.name, about=self._subject, error=str(error), code=error.code.label
                )
            self._last_failure = str(error)
            return self._retry_s
        except Exception:
            log.exception("periodic task crashed", duty=self.name, about=self._subject)
            return CRASH_RETRY_S
        self._last_failure = ""
        return wait_s


async def wait_for_event(event: asyncio.Event, *, clock: Clock, timeout_s: float) -> None:
    """Return when `event` is set or `timeout_s` has passed on `clock`."""
    waiting = asyncio.ensure_future(event.wait())
    sleeping = asyncio.ensure_future(clock.sleep(timeout_s))
    try:
        await asyncio.wait({waiting, sleeping}, return_when=asyncio.FIRST_COMPLETED)
    finally:
        waiting.cancel()
        sleeping.cancel()
