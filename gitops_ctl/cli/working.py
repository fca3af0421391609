"""The life of a long-running process: it starts, and its room works, until a signal asks it to end."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Protocol, TypeVar

import click

from gitops_ctl.core.clock import Clock
from gitops_ctl.kube.looplag import watch_lag

T = TypeVar("T")


class Room(Protocol):
    """Runs until it is stopped."""

    async def run(self) -> None: ...

    def stop(self) -> None: ...


async def unless_asked(asked: asyncio.Event, *, step: Awaitable[T]) -> T:
    """A step of the start that waits for the API server, which may hang.

    Raises:
        click.exceptions.Exit: with 0; the end was asked for, and the step is cancelled.
    """
    going = asyncio.ensure_future(step)
    ending = asyncio.create_task(asked.wait(), name="signal")
    try:
        await asyncio.wait({going, ending}, return_when=asyncio.FIRST_COMPLETED)
    finally:
        going.cancel()
        ending.cancel()
        await asyncio.gather(going, ending, return_exceptions=True)
    if going.cancelled():
        raise click.exceptions.Exit(0)
    return going.result()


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
