"""Orders the commits that lead from an old list to its bridge, and from the bridge to the new list.

While a list has all entries of one list and the first entries of another, the first match of a packet is its first match
in one of the two. So entries are added from the top, and then the others are removed from the bottom. A device runs the
commands of one commit in its own order, so two entries share a commit only if that order cannot matter.
"""

from collections.abc import Sequence
from typing import NamedTuple

from gitops_ctl.devices.drivers.iosxe.config.sequenced.model import ListEntry, is_covered


class ListStep(NamedTuple):
    """One commit. It either adds or removes entries."""

    is_removal: bool
    entries: list[ListEntry]


def plan_steps(start: Sequence[ListEntry], end: Sequence[ListEntry]) -> list[ListStep]:
    """Return the commits between two lists whose entries do not clash. A packet is always treated as by one of them."""
    additions = [ListStep(False, layer) for layer in _layer_additions(start, end)]
    removals = [ListStep(True, layer) for layer in reversed(_layer_additions(end, start))]
    return additions + removals


def _layer_additions(present: Sequence[ListEntry], wanted: Sequence[ListEntry]) -> list[list[ListEntry]]:
    """Group the entries that `present` lacks, so that each comes after the earlier ones that it contradicts."""
    known = set(present)
    depths: dict[ListEntry, int] = {}
    for entry in wanted:
        if entry in known:
            continue
        depth = max((depth + 1 for earlier, depth in depths.items() if earlier.contradicts(entry)), default=0)
        # An entry that no packet reaches can come at any time.
        if depth and is_covered(entry.match, entry.number, present):
            depth = 0
        depths[entry] = depth

    layers: list[list[ListEntry]] = [[] for _ in range(max(depths.values(), default=-1) + 1)]
    for entry, depth in depths.items():
        layers[depth].append(entry)
    return layers
