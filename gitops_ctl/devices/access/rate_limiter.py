"""Limits a transfer to an average rate in bytes per second, without an initial burst.

A chunk may be sent at the start time plus all bytes up to its end divided by the rate. So the first chunk waits too,
and time lost in a stall is made up. Each attempt gets a new limiter, and so no credit from earlier ones.
"""

from gitops_ctl.core.clock import Clock


def compute_delay_s(total_bytes: int, *, rate: int) -> float:
    """Return the earliest time, in seconds after the start, by which `total_bytes` may be sent.

    Args:
        total_bytes: all chunks up to and including the waiting one.
        rate: bytes per second, at least 1.
    """
    return total_bytes / rate


class ByteRateLimiter:
    """Delays the chunks of one transfer attempt.

    Args:
        rate: bytes per second; None for no limit.
        clock: measures the delays.
    """

    def __init__(self, rate: int | None, *, clock: Clock) -> None:
        if rate is not None and rate < 1:
            raise ValueError("the rate must be at least one byte per second")
        self._rate = rate
        self._clock = clock
        self._started_s: float | None = None
        self._total = 0

    async def acquire(self, size: int) -> None:
        """Wait until a chunk of this size may be sent. The first call starts the clock."""
        if self._started_s is None:
            self._started_s = self._clock.boot_s()
        self._total += size
        if self._rate is None:
            return
        due_s = self._started_s + compute_delay_s(self._total, rate=self._rate)
        while (remaining_s := due_s - self._clock.boot_s()) > 0:
            await self._clock.sleep(remaining_s)
