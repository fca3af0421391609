"""One memory limit for several programs that run at the same time.

A restricted Pod cannot create a cgroup, so each program's memory is sampled, and the largest has to give way.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from threading import Lock


class BudgetExceededError(Exception):
    """A program has to give way to the others. It may succeed with priority."""


class MemoryBudget:
    """Tracks the memory of running programs. Thread-safe."""

    def __init__(self, total_bytes: float) -> None:
        self._total_bytes = total_bytes
        self._lock, self._priority = Lock(), Lock()
        self._used: dict[object, tuple[bool, int]] = {}

    @contextmanager
    def enter(self, *, has_priority: bool = False) -> Iterator[Callable[[int], None]]:
        """Yield the function to which one program's present use is reported. It raises BudgetExceededError.

        A program with priority never gives way, so it waits until no other has priority.
        """
        key = object()

        def report(used_bytes: int) -> None:
            with self._lock:
                self._used[key] = (not has_priority, used_bytes)
                is_exceeded = sum(used for _, used in self._used.values()) > self._total_bytes
                if is_exceeded and not has_priority and self._used[key] == max(self._used.values()):
                    raise BudgetExceededError

        with self._priority if has_priority else nullcontext():
            try:
                yield report
            finally:
                with self._lock:
                    self._used.pop(key, None)
