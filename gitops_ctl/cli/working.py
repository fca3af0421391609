"""The life of a worker process: its room works until a signal asks it to end."""

import asyncio
from collections.abc import Callable
from typing import Protocol

from gitops_ctl.core.clock import Clock
from gitops_ctl.kube.looplag import watch_lag


class Room(Protocol):
    """Runs until it is stopped."""

    async def run(self) -> None: ...

    def stop(self) -> None: ...


async def work_until(asked: asyncio.Event, room: Room, *, clock: Clock, observe_lag: Callable[[float], None]) -> None:
    """Run the room, and let it end in order once that is asked for; raises what the room raises."""
    working = asyncio.create_task(room.run(), name="room")
    lag = asyncio.create_task(watch_lag(clock, observe=observe_lag), name="lag")
    ending = asyncio.create_task(asked.wait(), name="signal")
    await asyncio.wait({working, ending}, return_when=asyncio.FIRST_COMPLETED)
    room.stop()
    ending.cancel()
    try:
        await working
    finally:
        lag.cancel()
