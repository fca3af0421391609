"""Detect stalls of the event loop, which delay Lease renewal, deadlines and every other task.

Decoding a page of 500 objects takes about 30 ms. A lag of over a second means that some work belongs in a thread.
"""

from collections.abc import Callable
from typing import Final

import structlog

from gitops_ctl.core.clock import Clock

LIMIT_S: Final = 1.0
PERIOD_S: Final = 0.5

log = structlog.get_logger(__name__)


async def watch_lag(
    clock: Clock,
    *,
    observe: Callable[[float], None] = lambda _: None,
    limit_s: float = LIMIT_S,
    period_s: float = PERIOD_S,
) -> None:
    """Measure how late the event loop wakes from a sleep of `period_s`, repeatedly until cancelled.

    `observe` receives each lag in seconds. A lag above `limit_s` is also logged.
    """
    while True:
        started_s = clock.boot_s()
        await clock.sleep(period_s)
        lag_s = max(0.0, clock.boot_s() - started_s - period_s)
        observe(lag_s)
        if lag_s > limit_s:
            log.warning("the event loop was blocked", seconds=round(lag_s, 1))
