"""Keeps the index of the search up to date while the worker has nothing else to record."""

import asyncio
from collections.abc import Callable
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.periodic import PeriodicTask

_QUIET_S: Final = 10.0
"""The time without a new entry after which a change of many devices is taken to be over."""
_LARGE_CHANGE: Final = 10
_LARGE_CHANGE_QUIET_S: Final = 60.0
"""The same after that many devices have changed. Such a change pauses between devices to check the network."""
_MAX_WAIT_S: Final = 1800.0
"""For a fleet that is never quiet."""


class HistoryIndexer:
    """Calls `update` in a thread for each device that was read, one at a time, so that it does not slow the writes."""

    def __init__(self, update: Callable[[NamespacedName], None], clock: Clock) -> None:
        self._update = update
        self._clock = clock
        self._due: set[NamespacedName] = set()
        self._changed: set[NamespacedName] = set()
        self._quiet_at_s = 0.0
        self._deadline_s = 0.0
        self._task = PeriodicTask("history index", self._update_due, clock=clock)

    async def run(self) -> None:
        await self._task.run()

    def note_read(self, device: NamespacedName, *, is_changed: bool) -> None:
        now_s = self._clock.boot_s()
        if not self._due:
            self._changed.clear()
            self._deadline_s = now_s + _MAX_WAIT_S
        self._due.add(device)

        if is_changed:
            self._changed.add(device)
            quiet_s = _LARGE_CHANGE_QUIET_S if len(self._changed) >= _LARGE_CHANGE else _QUIET_S
            self._quiet_at_s = min(now_s + quiet_s, self._deadline_s)
        self._task.trigger()

    async def _update_due(self) -> float | None:
        while self._due:
            if (left_s := self._quiet_at_s - self._clock.boot_s()) > 0:
                return left_s
            await asyncio.to_thread(self._update, self._due.pop())
        return None
