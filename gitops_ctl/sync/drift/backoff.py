"""Back off drift repairs when another writer keeps reverting them. No I/O.

Each repair adds one to an exponentially decaying rate, which estimates repairs per minute. At five, the two writers are
fighting: repairs of the object slow to one per minute, and the status names the other manager.
"""

import math
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.ids import ObjectId

FIGHT_THRESHOLD: Final = 5.0
"""The repairs per minute at which a fight starts."""

FIGHT_INTERVAL_S: Final = 60.0
"""Seconds between repairs during a fight."""

FORGET_THRESHOLD: Final = 0.05
"""The rate below which an object's backoff is forgotten."""


@dataclass(frozen=True, slots=True)
class RepairBackoff:
    """The recent rate of drift repairs of one object, per minute, as of `at_s`.

    `manager` is the last field manager that a field was taken from. `fighting` means that repairs are being slowed.
    """

    rate: float = 0.0
    at_s: float = 0.0
    manager: str = ""
    fighting: bool = False

    def get_rate(self, now_s: float) -> float:
        return self.rate * math.exp(-(now_s - self.at_s) / 60.0)


def record_repair(backoff: RepairBackoff | None, *, manager: str, now_s: float) -> RepairBackoff:
    """Return the backoff after one more repair. Once it is `fighting`, it stays so until repairs cease for a while."""
    before = backoff or RepairBackoff()
    value = before.get_rate(now_s) + 1.0
    fighting = value >= FIGHT_THRESHOLD or (before.fighting and now_s - before.at_s < 3 * FIGHT_INTERVAL_S)
    return RepairBackoff(value, now_s, manager or before.manager, fighting)


def get_repair_delay(backoff: RepairBackoff | None, *, now_s: float) -> float:
    """Return the seconds until the object may be repaired again; zero unless another writer keeps reverting it."""
    if backoff is None or not backoff.fighting:
        return 0.0
    return max(0.0, backoff.at_s + FIGHT_INTERVAL_S - now_s)


def expire_backoffs(backoffs: Mapping[ObjectId, RepairBackoff], *, now_s: float) -> dict[ObjectId, RepairBackoff]:
    """Return the backoffs without those whose repair rate has decayed. `fighting` is cleared once repairs cease."""
    kept: dict[ObjectId, RepairBackoff] = {}
    for item, backoff in backoffs.items():
        if backoff.fighting and now_s - backoff.at_s >= 3 * FIGHT_INTERVAL_S:
            backoff = replace(backoff, fighting=False)  # noqa: PLW2901 - the fight has ended
        if backoff.fighting or backoff.get_rate(now_s) > FORGET_THRESHOLD:
            kept[item] = backoff
    return kept
