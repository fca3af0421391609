"""Spreads pure computation over the cores, in forked copies of a command.

Threads would not help, because the work holds the GIL. A fork inherits the modules and the input, so only the result is
pickled. It also inherits each lock that another thread holds, and the sockets of an event loop, and in a sandbox it
would multiply the limits. So only a process with one thread, no loop and no such limit forks.
"""

import mmap
import os
import pickle
import resource
import signal
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from typing import IO, Any


def count_processes(limit: int) -> int:
    """Return how many processes to spread work over: one per core, up to `limit`, or 1 if a fork is unsafe.

    A fork is unsafe with other threads, an event loop or resource limits, and outside Linux: on macOS, system libraries
    may crash in one.
    """
    if limit < 2 or sys.platform != "linux":
        return 1
    if any(resource.getrlimit(kind)[0] != resource.RLIM_INFINITY for kind in (resource.RLIMIT_AS, resource.RLIMIT_CPU)):
        return 1
    if (asyncio := sys.modules.get("asyncio")) and asyncio._get_running_loop():
        return 1
    with suppress(OSError):
        if len(os.listdir("/proc/self/task")) == 1:  # `threading` does not know the threads of libraries
            return min(limit, len(os.sched_getaffinity(0)))
    return 1


def split_items[Item](items: Sequence[Item], count: int) -> list[Sequence[Item]]:
    """Return `count` consecutive slices of about the same length."""
    return [items[len(items) * index // count : len(items) * (index + 1) // count] for index in range(count)]


def map_slices[Item, Result](
    function: Callable[[Sequence[Item]], list[Result]], items: Sequence[Item], *, processes: int
) -> list[Result]:
    """Apply a function without side effects to one slice of the items per process, and join the results in order.

    This process takes the first slice, and then any slice whose child did not finish. So an exception is raised here,
    and it is that of the earliest item.
    """
    first, *others = split_items(items, processes)
    with ExitStack() as children:
        waits = [children.enter_context(fork_call(partial(function, part))) for part in others]
        results = function(first)
        for part, wait in zip(others, waits, strict=True):
            results += wait() or function(part)
        return results


def map_items[Item, Result](
    function: Callable[[Item], Result], items: Sequence[Item], report: Callable[[int], None], *, processes: int
) -> list[Result]:
    """Apply a function to each item, as `map_slices` does. After each item of this process, report how many are done.

    The first item is done before the fork, so that each child inherits what it has loaded.
    """
    if not items:
        return []
    parent = os.getpid()
    with mmap.mmap(-1, len(items)) as done:  # the children share it

        def apply(position: int) -> Result:
            result = function(items[position])
            done[position] = 1
            if os.getpid() == parent:
                report(done[:].count(1))
            return result

        report(0)
        first = apply(0)
        return [first, *map_slices(lambda part: list(map(apply, part)), range(1, len(items)), processes=processes)]


@contextmanager
def fork_call[Result](function: Callable[[], Result]) -> Iterator[Callable[[], Result | None]]:
    """Call a function in a child, which ends with the block, and yield a function that waits for its result.

    The result is None if the call fails, or if the system refuses a process.
    """
    reading, writing = os.pipe()
    try:
        pid = os.fork()
    except OSError:
        pid = None
    if pid == 0:
        try:
            os.close(reading)
            with open(writing, "wb") as stream:
                stream.write(pickle.dumps(function(), pickle.HIGHEST_PROTOCOL))
        finally:
            os._exit(0)  # the buffers, exit handlers and temporary files are the parent's
    os.close(writing)
    try:
        with open(reading, "rb") as pipe:
            yield partial(_read_result, pipe)
    finally:
        if pid is not None:
            with suppress(ProcessLookupError, ChildProcessError):  # SIGCHLD may be ignored
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)


def _read_result(pipe: IO[bytes]) -> Any:
    with suppress(EOFError, pickle.UnpicklingError):
        return pickle.loads(pipe.read())  # noqa: S301 - from our own child
    return None
