"""Tracks which devices still wait for a configuration change, so that the worker's other tasks can adapt to it."""

import math
from typing import Final

MAX_ROUTINE_DELAY_S: Final = 600.0
"""No periodic comparison or sample waits longer than this for a large change."""
ROUTINE_POLL_S: Final = 30.0
_STALL_S: Final = 60.0


class ChangeProgress:
    """The devices of a network worker that have yet to get a change, and whether a large change is moving."""

    def __init__(self) -> None:
        self.pending: set[str] = set()
        self._moving_until_s = -math.inf

    def note_step(self, now_s: float, *, is_large: bool) -> None:
        """Note that a device has got a new spec, or that its write has begun or ended."""
        if not self.pending:
            self._moving_until_s = -math.inf
        elif is_large:
            self._moving_until_s = now_s + _STALL_S

    def compute_wait_s(self, now_s: float, *, latest_s: float) -> float:
        """Return how long routine work that must begin by `latest_s` waits before it asks again; 0 to begin now.

        It does not wait for a change that is halted or paused, because that makes no steps.
        """
        if now_s >= self._moving_until_s or latest_s - now_s < 1:
            return 0.0
        return min(latest_s - now_s, ROUTINE_POLL_S)
