"""Limits the rate of the connections to a device, and of the bytes of a transfer."""

import threading
from collections.abc import Callable, Hashable
from typing import Final

from gitops_ctl.core.clock import Clock, SystemClock

CONNECTION_INTERVAL_S: Final = 1.1
"""IOS XR admits one SSH connection a second, and resets the others: https://github.com/netshot-net/Netshot/issues/309"""


class ConnectionSpacer:
    """Assigns start times to connections, a minimum interval apart for the same server. It is thread-safe."""

    def __init__(self, clock: Clock) -> None:
        self.interval_s = CONNECTION_INTERVAL_S
        self._clock = clock
        self._free_at_s: dict[Hashable, float] = {}
        self._lock = threading.Lock()

    def reserve(self, server: Hashable) -> float:
        """Reserve the next free start time for a connection to a server, and return the seconds until then."""
        with self._lock:
            now_s = self._clock.boot_s()
            self._free_at_s = {key: at_s for key, at_s in self._free_at_s.items() if at_s > now_s}
            start_s = self._free_at_s.get(server, now_s)
            self._free_at_s[server] = start_s + self.interval_s
            return start_s - now_s


SSH_SPACER: Final = ConnectionSpacer(SystemClock())
"""One for the process, because a device counts the connections of all its clients together."""


def compute_delay_s(total_bytes: int, *, rate: int) -> float:
    """Return the earliest time, in seconds after the start, by which `total_bytes` may be sent.

    Args:
        total_bytes: all chunks up to and including the waiting one.
        rate: bytes per second, at least 1.
    """
    return total_bytes / rate


class ByteRateLimiter:
    """Delays the chunks of one transfer attempt to an average rate, without an initial burst.

    A chunk may be sent at the start time plus all bytes up to its end divided by the rate. So the first chunk waits too,
    and time lost in a stall is made up. Each attempt gets a new limiter, and so no credit from earlier ones.

    Args:
        rate: bytes per second; None for no limit.
        clock: measures the delays.
        on_chunk: is told of each chunk, as a sign that the transfer advances.
    """

    def __init__(self, rate: int | None, *, clock: Clock, on_chunk: Callable[[], None] = lambda: None) -> None:
        if rate is not None and rate < 1:
            raise ValueError("the rate must be at least one byte per second")
        self._rate = rate
        self._on_chunk = on_chunk
        self._clock = clock
        self._started_s: float | None = None
        self._total = 0

    async def acquire(self, size: int) -> None:
        """Wait until a chunk of this size may be sent. The first call starts the clock."""
        if self._started_s is None:
            self._started_s = self._clock.boot_s()
        self._total += size
        self._on_chunk()
        if self._rate is None:
            return
        due_s = self._started_s + compute_delay_s(self._total, rate=self._rate)
        while (remaining_s := due_s - self._clock.boot_s()) > 0:
            await self._clock.sleep(remaining_s)
