"""Decides from the cabling which devices may reload at the same time. No I/O.

The rules of a disruptive change apply, and one more: a reload takes many minutes, in which nothing behind the device can
be reached, checked or committed. The cabling does not show where the controller is. So a device through which others
are reached reloads alone, unless it only leads to a small branch. It then stays apart from that branch.
"""

from collections.abc import Iterable, Set
from functools import lru_cache
from typing import Final

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.plan.cabling import Cabling
from gitops_ctl.devices.config.plan.pace import rank_by_cabling

_BRANCH_SHARE: Final = 0.1
"""The controller is assumed not to be in a smaller part of the network, unless that has the only way out."""


class ReloadRules:
    """What the cabling means for software upgrades."""

    def __init__(self, cabling: Cabling) -> None:
        self._cabling = cabling
        self._behind: dict[NamespacedName, Set[NamespacedName]] = {}
        self._central: set[NamespacedName] = set()

    def may_reload(self, device: NamespacedName, reloading: Set[NamespacedName]) -> bool:
        """Return True if `device` may be down together with the `reloading` devices."""
        if any(self._leads_to(device, other) or self._leads_to(other, device) for other in reloading):
            return False
        return self._cabling.may_join({device}, reloading)

    def list_partners(self, device: NamespacedName, down: Iterable[NamespacedName]) -> list[NamespacedName]:
        """Return those of the devices that are `down` for which `device` stands in, singly or together."""
        others = set(down) - {device}
        partners = {other for other in others if self._cabling.is_partner(device, other)}
        return sorted(partners | self._cabling.list_joint_partners(device, others))

    def rank(self, device: NamespacedName) -> tuple[object, ...]:
        """Return a sort key that puts the edge of the network first, and a device that reloads alone last."""
        self._judge(device)
        return device in self._central, *rank_by_cabling(self._cabling, device)

    def count_dependents(self, device: NamespacedName) -> int:
        """Return how many devices are reached only through this one."""
        self._judge(device)
        return len(self._behind[device])

    def is_core(self, device: NamespacedName) -> bool:
        """Return True if others are reached only through the device, or it has more neighbors than two uplinks."""
        return self.count_dependents(device) > 0 or self._cabling.count_neighbors(device) > 2

    def _leads_to(self, device: NamespacedName, other: NamespacedName) -> bool:
        """Return True if the way from the controller to `other` may lead through `device`."""
        self._judge(device)
        if device in self._central:
            return self._cabling.get_site(device) == self._cabling.get_site(other) or other in self._behind[device]
        return other in self._behind[device]

    def _judge(self, device: NamespacedName) -> None:
        """Find what the device cuts off from the largest part of the network, and whether that may be the controller."""
        if device in self._behind:
            return

        parts = sorted(self._list_parts_without(device), key=len)
        behind = set[NamespacedName]().union(*parts[:-1])
        borders = self._cabling.borders
        has_only_way_out = bool(borders) and borders <= {device, *behind}
        if has_only_way_out or len(behind) > _BRANCH_SHARE * sum(map(len, parts)):
            self._central.add(device)
        self._behind[device] = behind

    def _list_parts_without(self, device: NamespacedName) -> list[set[NamespacedName]]:
        """Return the parts into which the network around a device falls while it is down."""
        links = self._cabling.links
        parts: list[set[NamespacedName]] = []
        for start in sorted(links.get(device, ())):
            if any(start in part for part in parts):
                continue
            part = {start}
            queue = [start]
            for node in queue:
                found = links[node] - part - {device}
                part |= found
                queue += found
            parts.append(part)
        return parts


@lru_cache(maxsize=1)
def build_reload_rules(cabling: Cabling) -> ReloadRules:
    """Return the rules for a cabling. They are kept while it stays the same."""
    return ReloadRules(cabling)
