"""Orders the commits that lead from an old list over its bridge to a new one.

While a list has all entries of one list and the first entries of another, the first match of a packet is its first match
in one of the two. So entries are added from the top, and then the others are removed from the bottom. A device runs the
commands of one commit in its own order, so two entries share a commit only if that order cannot matter.
"""

from collections.abc import Sequence
from typing import NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.sequenced.bridge import Bridge
from gitops_ctl.devices.drivers.iosxe.config.sequenced.model import ListEntry


class ListStep(NamedTuple):
    """One commit. It either adds or removes entries."""

    is_removal: bool
    entries: list[ListEntry]


def plan_steps(old: Sequence[ListEntry], bridge: Bridge, new: Sequence[ListEntry]) -> list[ListStep]:
    """Return the commits from `old` to `new`. At each command, a packet is treated as by one of the three lists."""
    steps: list[ListStep] = []
    for start, end in ((old, bridge.entries), (bridge.entries, new)):
        steps += (ListStep(False, layer) for layer in _layer_additions(start, end))
        steps += (ListStep(True, layer) for layer in reversed(_layer_additions(end, start)))
    return steps


def _layer_additions(present: Sequence[ListEntry], wanted: Sequence[ListEntry]) -> list[list[ListEntry]]:
    """Group the entries that `present` lacks, so that each comes after the earlier ones that it contradicts."""
    known = set(present)
    depths: dict[ListEntry, int] = {}
    for entry in wanted:
        if entry in known:
            continue
        depth = max((depth + 1 for earlier, depth in depths.items() if earlier.contradicts(entry)), default=0)
        # An entry that no packet reaches can come at any time.
        if depth and any(other.number < entry.number and other.covers(entry.match) for other in present):
            depth = 0
        depths[entry] = depth

    layers: list[list[ListEntry]] = [[] for _ in range(max(depths.values(), default=-1) + 1)]
    for entry, depth in depths.items():
        layers[depth].append(entry)
    return layers
