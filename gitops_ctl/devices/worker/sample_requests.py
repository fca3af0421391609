"""Says when a device is sampled before its turn: after a write that touches a link, an outage, or a user's request.

The judge of outages knows the cables only from samples. With old ones, a new uplink would not count.
"""

import math
from collections.abc import Callable, Collection
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.consequences.cabling import read_sample
from gitops_ctl.devices.model.interfaces import is_same_interface
from gitops_ctl.devices.model.neighbors import Announcement, is_empty_sample

NEW_LINK_DELAYS_S: Final = (0.0, 15.0, 70.0)
"""A link takes seconds to come up, and by default CDP announces a neighbor only once a minute."""


class SampleRequests:
    """The extra samples of one device that are still to be taken.

    Attributes:
        on_request: wakes the device's sampler.
        on_far_end: asks for a sample of a neighbor.
        is_by_user: the next one is a user's, so it also reads what is otherwise read less often.
    """

    def __init__(self) -> None:
        self.on_request: Callable[[], None] = lambda: None
        self.on_far_end: Callable[[Announcement], None] = lambda _neighbor: None
        self.is_by_user = False
        self._due_s: set[float] = set()
        self._ports: set[str] = set()
        self._last: JsonObject = {}
        self._has_missed_sample = False

    def add(self, now_s: float, *, ports: Collection[str] = (), delays_s: Collection[float] = (0.0,)) -> None:
        """Ask for a sample after each delay. The switches on `ports` are then sampled too."""
        self._due_s.update(now_s + delay_s for delay_s in delays_s)
        self._ports.update(ports)
        self.on_request()

    def add_by_user(self, now_s: float) -> None:
        self.is_by_user = True
        self.add(now_s)

    def note_answer(self, now_s: float, *, was_away: bool) -> None:
        """Note that the device has answered a comparison. If it was off, ask for samples of it and its neighbors.

        Those that were taken meanwhile lack its cables, and the next ones may be 20 minutes away.
        """
        if was_away or self._has_missed_sample:
            self._has_missed_sample = False
            self.add(now_s, ports={port for port, _ in list_cables(self._last)}, delays_s=NEW_LINK_DELAYS_S)

    def get_seconds_left(self, now_s: float) -> float:
        """Return the seconds until the next extra sample; zero or less means now, and infinity that there is none."""
        return min(self._due_s, default=math.inf) - now_s

    def note_sample(self, started_s: float, *, old: JsonObject, new: JsonObject) -> None:
        """Drop the requests that a sample has served, and ask for samples at the far ends of their ports."""
        # Only the first of a row counts, or a device whose ports can never be read would be asked again and again.
        if is_empty_sample(new) != is_empty_sample(self._last):
            self._has_missed_sample = is_empty_sample(new)
        self._last = new

        if self.get_seconds_left(started_s) > 0:
            return
        for neighbor in list_far_ends(old, self._ports) | list_far_ends(new, self._ports):
            self.on_far_end(neighbor)

        self.is_by_user = False
        self._due_s = {due_s for due_s in self._due_s if due_s > started_s}
        if not self._due_s:
            self._ports.clear()


def list_far_ends(sample: JsonObject, ports: Collection[str]) -> set[Announcement]:
    """Return the switches and routers that a sample shows on some ports."""
    cables = list_cables(sample)
    return {neighbor for own, neighbor in cables if any(is_same_interface(own, port) for port in ports)}


def list_cables(sample: JsonObject) -> set[tuple[str, Announcement]]:
    """Return each port on which a sample shows a switch or router, with that neighbor."""
    neighbors = read_sample({"status": {"healthObservation": {"network": sample}}}).neighbors
    return {(item.port, item.announcement) for item in neighbors if not item.announcement.is_host}
