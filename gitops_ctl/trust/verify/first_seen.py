"""Record when each tip commit of a Git source was first seen, by the controller's own clock.

The list is bounded. Entries are dropped so that a time can only become later, and by as little as possible.
`first_seen_lookup` derives the time of any commit from the list.
"""

from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise
from typing import Self

from gitops_ctl.trust.emergency.declaration import PERIOD

MAX_TIPS = 200


@dataclass(frozen=True, slots=True)
class SeenTip:
    """A tip commit (peeled, if a tag is followed) and when it was first observed."""

    tip: str
    at: datetime


@dataclass(frozen=True, slots=True)
class FirstSeen:
    """The tip commits that the controller has observed, each with its first-seen time, oldest first."""

    tips: tuple[SeenTip, ...] = ()

    def observed(self, tip: str, *, at: datetime) -> Self:
        """Return a copy with `tip` added at time `at`, or this list if it has the tip. At most `MAX_TIPS` are kept."""
        if any(entry.tip == tip for entry in self.tips):
            return self
        return type(self)(_thin_out((*self.tips, SeenTip(tip, at))))


def _thin_out(tips: tuple[SeenTip, ...]) -> tuple[SeenTip, ...]:
    """Reduce the list to `MAX_TIPS` by dropping the entries closest in time to their successor. The newest stays."""
    kept = list(tips)
    while len(kept) > MAX_TIPS:
        costs = [(_ends_recent_hour(tip, later, now=kept[-1].at), later.at - tip.at) for tip, later in pairwise(kept)]
        del kept[costs.index(min(costs))]
    return tuple(kept)


def _ends_recent_hour(tip: SeenTip, later: SeenTip, *, now: datetime) -> bool:
    """Return True for the last entry of an hour, if dropping it would move its commits into the last 72 hours.

    Otherwise each push could move them on, and a change would stay young enough for an emergency for ever.
    """
    return now - later.at <= PERIOD and tip.at.timestamp() // 3600 != later.at.timestamp() // 3600
