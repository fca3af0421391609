"""Decides which reconciles wait during a large change, so that they take no time from its writes. No I/O.

- A new spec without a grant waits for one. The manager may grant the write without a plan, and the device is read for
  the write anyway. The wait ends when no object has gained or lost a grant for `GRANT_WAIT_S`. A wave can take longer,
  so in the first `MAX_ROUTINE_DELAY_S`, the writes of other devices prolong it too.
- A periodic comparison waits while the change moves, up to `compute_routine_delay_s`.

An event, such as a request or a change by hand, ends both waits.
"""

import math
from typing import Final

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.objects import CHECK_TIME_REFRESH_S
from gitops_ctl.devices.worker.change_progress import MAX_ROUTINE_DELAY_S, ChangeProgress

GRANT_WAIT_S: Final = 30.0


class ReconcileDelays:
    """Tells for each configuration how long its reconcile still waits."""

    def __init__(self, changes: ChangeProgress, clock: Clock) -> None:
        self._changes = changes
        self._clock = clock
        self._ungranted_since_s: dict[NamespacedName, float] = {}
        self._grant_wait_until_s = 0.0
        self._writing: set[NamespacedName] = set()
        self._write_ended_s = -math.inf
        self._with_event: set[NamespacedName] = set()
        self._routine_by_s: dict[NamespacedName, float] = {}

    def begin_grant_wait(self, key: NamespacedName) -> None:
        self._ungranted_since_s[key] = self._clock.boot_s()

    def extend_grant_wait(self) -> None:
        self._grant_wait_until_s = self._clock.boot_s() + GRANT_WAIT_S

    def note_write(self, key: NamespacedName, *, is_writing: bool) -> None:
        if is_writing:
            self._writing.add(key)
        elif key in self._writing:
            self._writing.remove(key)
            self._write_ended_s = self._clock.boot_s()

    def note_event(self, key: NamespacedName) -> None:
        """Note that the next reconcile is more than a periodic comparison."""
        self._ungranted_since_s.pop(key, None)
        self._with_event.add(key)

    def note_routine(self, key: NamespacedName, *, latest_s: float) -> None:
        """Note that only a periodic comparison is scheduled, and when it must begin at the latest."""
        self._routine_by_s[key] = latest_s

    def note_start(self, key: NamespacedName) -> None:
        """Forget what was noted for the reconcile that begins now."""
        self._ungranted_since_s.pop(key, None)
        self._with_event.discard(key)
        self._routine_by_s.pop(key, None)

    def compute_wait_s(self, key: NamespacedName) -> float:
        """Return the seconds after which to ask again, or 0 if the reconcile begins now."""
        now_s = self._clock.boot_s()
        if key in self._ungranted_since_s:
            return self._compute_grant_wait_s(self._ungranted_since_s[key], now_s)
        if key in self._with_event:
            return 0.0
        return self._changes.compute_wait_s(now_s, latest_s=self._routine_by_s.get(key, -math.inf))

    def _compute_grant_wait_s(self, since_s: float, now_s: float) -> float:
        last_write_s = now_s if self._writing else self._write_ended_s
        next_wave_by_s = min(last_write_s + GRANT_WAIT_S, since_s + MAX_ROUTINE_DELAY_S)
        until_s = max(self._grant_wait_until_s, next_wave_by_s)
        return max(0.0, until_s - now_s)


def compute_routine_delay_s(*, interval_s: float, stored_age_s: float) -> float:
    """Return how long a periodic comparison may wait: two intervals, and at most ten minutes.

    `stored_age_s` is the age of `status.lastDeviceCheck` when the comparison is due. Readers take an old one for a
    stopped worker, so the wait never lets it get older than it gets anyway.
    """
    until_refresh_s = CHECK_TIME_REFRESH_S + interval_s - stored_age_s
    return max(0.0, min(2 * interval_s, MAX_ROUTINE_DELAY_S, until_refresh_s))
