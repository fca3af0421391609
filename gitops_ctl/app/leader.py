"""Run the manager under leader election.

On shutdown, running reconciles finish, their Events are flushed, and then the Lease is released. If the Lease is lost,
also during shutdown, everything is cancelled immediately because another replica may already be writing.
"""

import asyncio
from collections.abc import Awaitable
from contextlib import suppress
from typing import Any, Final, Protocol

from gitops_ctl.core.tasks import cancel_tasks
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.kube.telemetry.logs import get_logger

FLUSH_S: Final = 3.0
"""Time to flush the last Events. With the drain and the release, it fits into a Pod's 30 s grace period."""

log = get_logger(__name__)


class Leadership(Protocol):
    """An election that gives the right to write: by one Lease, or by the Leases of one replica of a sharded manager."""

    identity: str
    leading: asyncio.Event
    lost: asyncio.Event

    def require(self) -> None: ...

    async def run(self) -> None: ...

    async def release(self) -> None: ...


class LeaderWork(Protocol):
    """The work of an elected manager.

    It runs until one of the `until` tasks ends, then finishes what is in progress.
    """

    def __call__(self, *, until: list[asyncio.Task[Any]]) -> Awaitable[None]: ...


async def run_as_leader(leader: Leadership, *, work: LeaderWork, events: EventRecorder, shutdown: asyncio.Event) -> int:
    """Wait for the Lease and run `work` while holding it. Return 1 if the Lease was lost, and otherwise 0.

    Once `shutdown` is set, `work` finishes, the Events are flushed and the Lease is released. Exceptions from `work`
    propagate.
    """

    async def serve() -> None:
        await asyncio.wait([leading, shutdown_task], return_when=asyncio.FIRST_COMPLETED)
        if shutdown.is_set():
            return
        log.info("leading", identity=leader.identity)
        await work(until=[shutdown_task])
        with suppress(TimeoutError):
            async with asyncio.timeout(FLUSH_S):
                await events.flush()

    lease_task = asyncio.create_task(leader.run(), name="lease")
    events_task = asyncio.create_task(events.run(), name="events")
    leading = asyncio.create_task(leader.leading.wait(), name="leading")
    shutdown_task = asyncio.create_task(shutdown.wait(), name="signal")
    lost = asyncio.create_task(leader.lost.wait(), name="lease lost")
    serving = asyncio.create_task(serve(), name="rooms")
    tasks = (serving, events_task, leading, shutdown_task, lost, lease_task)
    try:
        done, _ = await asyncio.wait([serving, lost, lease_task], return_when=asyncio.FIRST_COMPLETED)
        for task in done:
            task.result()
        return 1 if leader.lost.is_set() else 0
    finally:
        await cancel_tasks(*tasks)
        await leader.release()
