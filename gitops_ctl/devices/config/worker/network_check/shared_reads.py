"""Lets one read of a device serve all checks that asked for it before it began.

A read that is under way serves no later check, because it may show the network before that check's change.
"""

import asyncio
from collections.abc import Awaitable, Callable, Hashable
from dataclasses import dataclass, field
from weakref import WeakValueDictionary


@dataclass
class _ReadQueue[T]:
    """The callers that wait for the same read. `last` is the number and the result of the last one that finished."""

    turn: asyncio.Lock = field(default_factory=asyncio.Lock)
    begun: int = 0
    last: tuple[int, T] | None = None


class SharedReads[T]:
    """Runs the reads with the same key one at a time. A result is forgotten once nobody waits for it."""

    def __init__(self) -> None:
        self._queues: WeakValueDictionary[Hashable, _ReadQueue[T]] = WeakValueDictionary()

    async def run(
        self,
        key: Hashable,
        read: Callable[[], Awaitable[T]],
        *,
        wait_for_others: Callable[[], Awaitable[None]] | None = None,
    ) -> T:
        """Return the result of a read that began after this call: that of another caller, or else of `read`.

        `wait_for_others` is awaited before `read` begins, so that more callers can share it.
        If a read raises or is cancelled, the next caller makes its own.
        """
        queue = self._queues.setdefault(key, _ReadQueue())
        begun_before = queue.begun
        async with queue.turn:
            if queue.last is not None:
                number, result = queue.last
                if number > begun_before:
                    return result

            if wait_for_others is not None:
                await wait_for_others()
            queue.begun += 1
            result = await read()
            queue.last = (queue.begun, result)
            return result
