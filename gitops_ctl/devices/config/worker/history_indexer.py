"""Keeps the index of the search up to date while the worker has nothing else to record."""

import asyncio
from collections.abc import Callable
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.periodic import PeriodicTask

_QUIET_S: Final = 10.0
"""The time without a new entry after which a change of many devices is taken to be over."""


class HistoryIndexer:
    """Calls `update` in a thread for each device that was read, one at a time, so that it does not slow the writes."""

    def __init__(self, update: Callable[[NamespacedName], None], clock: Clock) -> None:
        self._update = update
        self._clock = clock
        self._due: set[NamespacedName] = set()
        self._quiet_at_s = 0.0
        self._task = PeriodicTask("history index", self._update_due, clock=clock)

    async def run(self) -> None:
        await self._task.run()

    def note_read(self, device: NamespacedName, *, is_changed: bool) -> None:
        self._due.add(device)
        if is_changed:
            self._quiet_at_s = self._clock.boot_s() + _QUIET_S
        self._task.trigger()

    async def _update_due(self) -> float | None:
        while self._due:
            if (left_s := self._quiet_at_s - self._clock.boot_s()) > 0:
                return left_s
            await asyncio.to_thread(self._update, self._due.pop())
        return None
