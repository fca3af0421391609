"""Runs pure work, such as planning or hashing a configuration, on the event loop if it is short.

A thread holds the same interpreter lock, and to hand short work over and back costs about as much as the work itself.
"""

import asyncio
from collections.abc import Callable
from concurrent.futures import Executor
from typing import Final

MAX_SHORT_BYTES: Final = 64 * 1024
"""A full plan for this much XML or data takes some tens of milliseconds."""


async def run_by_size[T](work: Callable[[], T], size_bytes: int, executor: Executor | None = None) -> T:
    """Return `work()`. It runs in a thread if its input has over `MAX_SHORT_BYTES`, so that the event loop stays free."""
    if size_bytes > MAX_SHORT_BYTES:
        return await asyncio.get_running_loop().run_in_executor(executor, work)

    await asyncio.sleep(0)  # other tasks get a turn between two such steps
    return work()
