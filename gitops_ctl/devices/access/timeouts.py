"""Timeouts that use the injected clock."""

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.tasks import cancel_tasks

T = TypeVar("T")


async def run_with_timeout(coroutine: Coroutine[Any, Any, T], *, seconds: float, clock: Clock) -> T:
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
