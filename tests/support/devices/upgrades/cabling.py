"""Builds the rules for reloads from a list of cables."""

from collections import defaultdict
from dataclasses import replace

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.cabling import build_cabling
from gitops_ctl.devices.config.plan.reloads import ReloadRules
from gitops_ctl.devices.model.neighbors import Announcement


def key(name: str) -> NamespacedName:
    return NamespacedName("prod", name)


def build_rules(*cables: str, unmanaged: tuple[str, ...] = (), **changes) -> ReloadRules:
    """Each of `cables` names a switch and then its neighbors. `changes` has fields of a `DeviceState`, by switch."""
    neighbors = defaultdict(set)
    for first, *others in map(str.split, cables):
        neighbors[first].update(others)
        for other in others:
            neighbors[other].add(first)

    states = {name: DeviceState(neighbors=frozenset(map(Announcement, seen))) for name, seen in neighbors.items()}
    states |= {name: replace(states.get(name, DeviceState()), **fields) for name, fields in changes.items()}
    devices = {key(name): state for name, state in states.items() if name not in unmanaged}
    return ReloadRules(build_cabling(devices, {}, remembers=True))
