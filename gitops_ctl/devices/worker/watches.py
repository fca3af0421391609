"""Keeps one asyncio task for each object that a device worker watches, so that it can be cancelled with its object.

Each task must log its own exceptions. No task ends another.
"""

import asyncio
from collections.abc import Collection, Coroutine
from typing import Any

from gitops_ctl.core.tasks import cancel_tasks


class KeyedTasks[K]:
    """Starts, awaits and cancels asyncio tasks, one for each key."""

    def __init__(self) -> None:
        self._tasks: dict[K, asyncio.Task[None]] = {}

    @property
    def keys(self) -> Collection[K]:
        """The keys that have a task."""
        return self._tasks.keys()

    def start(self, key: K, coroutine: Coroutine[Any, Any, None], *, name: str) -> None:
        """Start the task of a key that has none."""
        self._tasks[key] = asyncio.create_task(coroutine, name=name)

    async def cancel(self, key: K) -> None:
        """Cancel the task of a key, and wait for it to exit."""
        task = self._tasks.pop(key)
        await cancel_tasks(task)

    async def wait(self, *, seconds: float) -> None:
        """Wait until all tasks have exited, for at most `seconds`."""
        if self._tasks:
            await asyncio.wait(set(self._tasks.values()), timeout=seconds)

    async def cancel_all(self) -> None:
        """Cancel all tasks, and wait for them to exit."""
        tasks = list(self._tasks.values())
        self._tasks.clear()
        await cancel_tasks(*tasks)
