"""Timeouts that use the injected clock."""

import asyncio
from collections.abc import Coroutine
from typing import Any

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.tasks import cancel_tasks


async def run_with_timeout[T](coroutine: Coroutine[Any, Any, T], *, seconds: float, clock: Clock) -> T:
    """Run a coroutine and return its result.

    Raises:
        TimeoutError: it did not finish within `seconds`, and was cancelled.
    """
    task = asyncio.create_task(coroutine)
    timer = asyncio.create_task(clock.sleep(seconds))
    try:
        await asyncio.wait((task, timer), return_when=asyncio.FIRST_COMPLETED)
        if not task.done():
            raise TimeoutError
        return task.result()
    finally:
        await cancel_tasks(task, timer)


class ProgressDeadline:
    """A deadline that each sign of progress moves, so that a slow transfer may take hours and a stalled one ends.

    Args:
        seconds: the time until it passes, without any progress.
        idle_s: the time that is left at least after each sign of progress.
    """

    def __init__(self, clock: Clock, *, seconds: float, idle_s: float) -> None:
        self._clock = clock
        self._idle_s = idle_s
        self._at_s = clock.boot_s() + seconds

    def note_progress(self) -> None:
        self._at_s = max(self._at_s, self._clock.boot_s() + self._idle_s)

    async def wait(self) -> None:
        """Return once the deadline has passed."""
        while (left_s := self._at_s - self._clock.boot_s()) > 0:
            await self._clock.sleep(left_s)
