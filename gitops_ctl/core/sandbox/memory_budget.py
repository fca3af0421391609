"""One memory limit for several programs that run at the same time.

A restricted Pod cannot create a cgroup, so each program's memory is sampled. If the sum exceeds the limit, the largest
program without priority is stopped.

The programs of a pull request check are started by a child process, which alone can stop them. So the child sends its
samples over a socket and gets a reply to each line: one to enter (the priority), one per sample, an empty one to leave.
"""

import socket
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext, suppress
from threading import Lock, Thread
from typing import Final

BUDGET_BYTES: Final = 640 * 2**20
"""The memory of all runs together. Small ones fit beside one at its limit, and the manager beside all of them in 1 GiB."""

_CONTINUE: Final = b"+"
_GIVE_WAY: Final = b"-"
_MAX_LINE: Final = 32


class BudgetExceededError(Exception):
    """The programs together exceed the budget, and this one must stop. A retry with priority may succeed."""


class MemoryBudget:
    """A memory limit that running programs share. It tells the largest to stop when they exceed it. Thread-safe."""

    def __init__(self, total_bytes: float = BUDGET_BYTES) -> None:
        self._total_bytes = total_bytes
        self._lock = Lock()
        self._priority = Lock()
        self._used: dict[object, tuple[bool, int]] = {}

    @contextmanager
    def enter(self, *, has_priority: bool = False) -> Iterator[Callable[[int], None]]:
        """Count one program against the budget during the block, and yield a function to report its memory in bytes.

        That function raises BudgetExceededError if the budget is exceeded and this is the largest program without
        priority. Only one program has priority at a time, so another that asks for it waits.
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

    def connect(self) -> socket.socket:
        """Return a socket through which a `RemoteBudget` in another process uses this budget.

        The memory that it reported is released when all copies of the socket are closed.
        """
        ours, theirs = socket.socketpair()
        Thread(target=self._serve, args=(ours,), name="memory budget", daemon=True).start()
        return theirs

    def _serve(self, connection: socket.socket) -> None:
        with connection, connection.makefile("rb") as lines, suppress(OSError, ValueError):
            while priority := lines.readline(_MAX_LINE):
                with self.enter(has_priority=bool(int(priority))) as report:
                    connection.sendall(_CONTINUE)
                    while sample := lines.readline(_MAX_LINE).strip():
                        try:
                            report(int(sample))
                        except BudgetExceededError:
                            connection.sendall(_GIVE_WAY)
                        else:
                            connection.sendall(_CONTINUE)
                connection.sendall(_CONTINUE)


class RemoteBudget:
    """A client of the `MemoryBudget` in another process, for one program at a time.

    `descriptor` is that of the socket from `MemoryBudget.connect`.
    """

    def __init__(self, descriptor: int) -> None:
        self._connection = socket.socket(fileno=descriptor)

    @contextmanager
    def enter(self, *, has_priority: bool = False) -> Iterator[Callable[[int], None]]:
        """Count one program against the other process's budget during the block, and yield a function to report bytes.

        That function raises BudgetExceededError if the program must stop. See `MemoryBudget.enter` for `has_priority`.
        """
        self._send(int(has_priority))
        try:
            yield self._send
        finally:
            self._connection.sendall(b"\n")
            self._connection.recv(1)  # until this reply, the program that has ended still counts

    def _send(self, number: int) -> None:
        self._connection.sendall(b"%d\n" % number)
        if self._connection.recv(1) != _CONTINUE:
            raise BudgetExceededError
