"""Bounded concurrency and cancellation for asyncio."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import Any, TypeVar

from gitops_ctl.core.errors import GitopsError

ItemT = TypeVar("ItemT")
ResultT = TypeVar("ResultT")


async def map_bounded(
    function: Callable[[ItemT], Awaitable[ResultT]], items: Iterable[ItemT], *, width: int
) -> list[ResultT]:
    """Call `function` for each item, at most `width` at a time, and return the results in the order of completion.

    A failure cancels the other calls.

    Raises:
        GitopsError: the first one that a call raised, if there were no other errors.
        ExceptionGroup: a call raised any other exception.
    """
    pending = tuple(items)
    queue = iter(pending)
    results = list[ResultT]()

    async def work() -> None:
        for item in queue:
            results.append(await function(item))

    try:
        async with asyncio.TaskGroup() as group:
            for _ in range(min(width, len(pending))):
                group.create_task(work())
    except ExceptionGroup as errors:  # Not `except*`: Python 3.11.2 wraps what is raised there in a new group.
        if all(isinstance(error, GitopsError) for error in errors.exceptions):
            raise errors.exceptions[0] from None
        raise
    return results


async def cancel_tasks(*tasks: "asyncio.Future[Any]") -> None:
    """Cancel the tasks and wait until they have ended. Their exceptions are dropped."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
