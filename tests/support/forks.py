"""Processes that are copies of one which has imported the product: its imports take longer than most commands and fetches."""

import asyncio
import multiprocessing
from collections.abc import Callable

FORKS = multiprocessing.get_context("forkserver")
FORKS.set_forkserver_preload(["tests.support.forks_preload"])


async def run_forked(target: Callable[..., None], *arguments: object) -> int:
    """The exit code of such a process; it is killed when the caller gives up."""
    process = FORKS.Process(target=target, args=arguments)
    process.start()
    loop, ended = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(process.sentinel, ended.set)
    try:
        await ended.wait()
    finally:
        loop.remove_reader(process.sentinel)
        if process.is_alive():
            process.kill()
        process.join()
        code = process.exitcode
        process.close()
    assert code is not None
    return code
