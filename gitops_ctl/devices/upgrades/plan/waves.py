"""The order and the pace of a plan that goes in waves. No I/O.

As with a configuration change, each success makes room for two more devices, so the waves double up to the limit. The
forecast that the approver sees applies the same rules as the admission.
"""

from collections.abc import Hashable, Iterable, Set
from functools import lru_cache
from typing import Final, Protocol

from gitops_ctl.core.ids import NamespacedName

CANARY_WAVE: Final = 0
MAIN_WAVE: Final = 1
LAST_WAVE: Final = 2
"""The untried devices."""


class ReloadCabling(Hashable, Protocol):
    """What the cabling means for reloads. The controller of device configurations knows it."""

    def may_reload(self, device: NamespacedName, reloading: Set[NamespacedName], /) -> bool:
        """Return True if `device` may be down together with the `reloading` devices."""

    def list_partners(self, device: NamespacedName, down: Iterable[NamespacedName], /) -> list[NamespacedName]:
        """Return those of the devices that are `down` for which `device` stands in."""

    def rank(self, device: NamespacedName, /) -> tuple[object, ...]:
        """Return a sort key that puts the edge of the network first."""


class UnknownCabling:
    """No cable is known, so each device reloads alone."""

    def may_reload(self, _device: NamespacedName, reloading: Set[NamespacedName], /) -> bool:
        return not reloading

    def list_partners(self, _device: NamespacedName, _down: Iterable[NamespacedName], /) -> list[NamespacedName]:
        return []

    def rank(self, device: NamespacedName, /) -> tuple[object, ...]:
        return (device,)


def compute_wave_size(wave: int, *, limit: int, successes: int) -> int:
    """Return how many devices of a wave of the plan may be in progress, after that many have succeeded."""
    if wave == LAST_WAVE:
        return 1
    return limit if wave == CANARY_WAVE else min(limit, 1 + successes)


@lru_cache(maxsize=4)  # a plan that waits for its approval is reconciled again and again
def count_waves(targets: tuple[tuple[NamespacedName, int], ...], cabling: ReloadCabling, *, limit: int) -> int:
    """Predict in how many waves the devices reload, if each takes equally long.

    `targets` has each device with its wave of the plan.
    """
    count = 0
    successes = 0
    for planned in (CANARY_WAVE, MAIN_WAVE, LAST_WAVE):
        waiting = sorted((device for device, wave in targets if wave == planned), key=cabling.rank)
        while waiting:
            size = compute_wave_size(planned, limit=limit, successes=successes)
            reloading: set[NamespacedName] = set()
            for device in waiting:
                if len(reloading) < size and cabling.may_reload(device, reloading):
                    reloading.add(device)

            waiting = [device for device in waiting if device not in reloading]
            successes += len(reloading)
            count += 1
    return count
