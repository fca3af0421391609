"""The event loop of a process, bounded concurrency and cancellation."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from typing import Any

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.threads import ThreadPool


def run_loop[ResultT](awaitable: Awaitable[ResultT]) -> ResultT:
    """Like `asyncio.run`, with a `ThreadPool` for the jobs of `asyncio.to_thread`."""

    async def run() -> ResultT:
        asyncio.get_running_loop().set_default_executor(ThreadPool(thread_name_prefix="asyncio"))
        return await awaitable

    return asyncio.run(run())  # noqa: TID251 - the one place


async def map_bounded[ItemT, ResultT](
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
    except ExceptionGroup as errors:
        if all(isinstance(error, GitopsError) for error in errors.exceptions):
            raise errors.exceptions[0] from None
        raise
    return results


async def cancel_tasks(*tasks: asyncio.Future[Any]) -> None:
    """Cancel the tasks and wait until they have ended. Their exceptions are dropped."""
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
