"""Applies `spec.devicesAtOnce` of a Sync: how many of its devices change together, and which. No I/O.

A change starts on one canary. Each success then makes room for two more devices, so the waves double until they reach the
limit. No wave waits for the slowest device of the one before: a free slot is given away at once.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Collection, Mapping, Sequence, Set
from functools import cached_property
from typing import Final

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.view import view_as
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.model import Pace
from gitops_ctl.devices.config.plan.cabling import Cabling

DEFAULT_DEVICES_AT_ONCE: Final = "25%"
"""What `onboard` writes into a new Sync."""


def read_devices_at_once(sync: JsonObject) -> int | str:
    """Return a Sync's `spec.devicesAtOnce`, a number or a percentage such as `25%`; "" if it is not set."""
    return view_as(Sync, sync).spec.devices_at_once or ""


def compute_limit(setting: int | str, devices: int) -> int:
    """Return the number of devices that a value of `devicesAtOnce` means. A share is rounded down, but is at least one."""
    if isinstance(setting, int):
        return setting
    return max(1, devices * int(setting.removesuffix("%")) // 100)


class Pacer:
    """Counts the devices that are being changed in each Sync, and decides whether another one may start."""

    def __init__(self, build_cabling: Callable[[], Cabling]) -> None:
        self._build_cabling = build_cabling
        self._busy: dict[NamespacedName, set[NamespacedName]] = defaultdict(set)
        self._disrupted: set[NamespacedName] = set()

    @cached_property
    def cabling(self) -> Cabling:
        """The links between the devices. They are built at the first use, because an idle fleet does not need them."""
        return self._build_cabling()

    def occupy(self, device: NamespacedName, pace: Pace | None, *, is_harmless: bool) -> None:
        """Count a device that is written or upgraded: in the Sync of `pace`, and as disrupted unless harmless."""
        if pace is not None:
            self._busy[pace.sync].add(device)
        if not is_harmless:
            self._disrupted.add(device)

    def list_holders(self, members: Mapping[NamespacedName, bool], pace: Pace) -> set[NamespacedName]:
        """Return the devices for which `members` wait, given that `has_room` is False."""
        if self._is_full(members, pace):
            return self._busy[pace.sync].difference(members)

        disruptive = {device for device, is_harmless in members.items() if not is_harmless}
        disrupted = self._disrupted.difference(members)
        # They may be in the way only together, as two of three uplinks are.
        return {other for other in disrupted if not self.cabling.may_join(disruptive, {other})} or disrupted

    def has_room(self, members: Mapping[NamespacedName, bool], pace: Pace) -> bool:
        """Return True if the write of one device, or of a declared group, may start now.

        `members` maps each device to whether its change is harmless. The Sync's limit must have room, but a larger
        group may go when nothing else does. A disruptive change also needs the cabling to allow it beside the others.
        """
        if self._is_full(members, pace):
            return False

        disruptive = {device for device, is_harmless in members.items() if not is_harmless}
        return not disruptive or self.cabling.may_join(disruptive, self._disrupted.difference(members))

    def _is_full(self, members: Mapping[NamespacedName, bool], pace: Pace) -> bool:
        busy = self._busy[pace.sync]
        others = len(busy) - len(busy.intersection(members))
        return others > 0 and others + len(members) > pace.limit


def forecast_waves(
    changes: Sequence[Mapping[NamespacedName, bool]],
    cabling: Cabling,
    pace: Pace,
    *,
    successes: int,
    doubles: bool,
    after: Mapping[NamespacedName, Set[NamespacedName]] | None = None,
) -> list[list[NamespacedName]]:
    """Predict the waves in which a commit is written, if each device takes equally long. Return their devices.

    Args:
        changes: for each device or declared group, its devices and whether the change of each is harmless.
        cabling: the links between the devices, which keep redundant ones in different waves.
        pace: the most devices of the Sync that may be written at once.
        successes: the number of devices that have the commit already.
        doubles: False if the wave after the canary is a full one.
        after: by device, those that are written before it.
    """
    waiting = deque(sorted(changes, key=lambda members: rank_by_cabling(cabling, min(members))))
    waves: list[list[NamespacedName]] = []
    has_one_site = len({cabling.get_site(device) for members in changes for device in members}) == 1

    while waiting:
        blocked = _list_blocked(waiting, after or {})
        pacer = Pacer(lambda: cabling)
        later = []
        widened = pace.narrow(successes) if doubles or not successes else pace

        wave: list[NamespacedName] = []
        while waiting and len(wave) < widened.limit:
            members = waiting.popleft()
            if not blocked.isdisjoint(members):
                later.append(members)
            elif pacer.has_room(members, widened):
                wave += members
                for device, is_harmless in members.items():
                    pacer.occupy(device, pace, is_harmless=is_harmless)
            else:
                later.append(members)
                if has_one_site and not cabling.is_known(min(members)):
                    break  # the rest are unknown too

        waiting.extendleft(reversed(later))
        waves.append(wave)
        successes += len(wave)
    return waves


def _list_blocked(
    waiting: Collection[Mapping[NamespacedName, bool]], after: Mapping[NamespacedName, Set[NamespacedName]]
) -> set[NamespacedName]:
    """Return the devices that rely on one which is still waiting. Some change always stays free."""
    if not after:
        return set()
    unwritten = {device for members in waiting for device in members}
    blocked = {device for device, first in after.items() if not first.isdisjoint(unwritten)}
    return blocked if any(map(blocked.isdisjoint, waiting)) else set()


def rank_by_cabling(cabling: Cabling, device: NamespacedName) -> tuple[bool, int, bool, NamespacedName]:
    """Return a sort key that puts devices with few neighbors first, and those with unknown neighbors last.

    So the canary is at the edge of the network, and is no core. Among equals, a member of a pair comes later.
    """
    return not cabling.is_known(device), cabling.count_neighbors(device), cabling.has_partner(device), device
