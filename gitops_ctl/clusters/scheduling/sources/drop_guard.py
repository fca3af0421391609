"""Require explicit consent for a snapshot revision that would remove the labels of most Nodes."""

import hashlib
from collections.abc import Collection
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.sources.snapshot import SnapshotProblem, SnapshotRule

ALLOW_NODE_DROP: Final = "gitops-ctl.dev/allow-node-drop"
"""Annotation on a TopologySource in Git that approves one drop. Its value is the digest of the drop."""


@dataclass(frozen=True, slots=True)
class NodeDrop:
    """The NodeFeatures that a revision would remove.

    Attributes:
        owned: the number of existing Nodes whose NodeFeature the source owns.
        removed: the names of those that would lose it, sorted.
    """

    owned: int
    removed: tuple[str, ...]

    @property
    def digest(self) -> str:
        """The digest that a consent must name. It matches only this set of Nodes."""
        text = "".join(f"{node}\n" for node in self.removed)
        return f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def compute_drop(owned: Collection[str], *, desired: Collection[str], existing: Collection[str]) -> NodeDrop:
    """Compare the Nodes that have a NodeFeature with those that should. Deleted Nodes do not count."""
    active = set(owned) & set(existing)
    return NodeDrop(len(active), tuple(sorted(active - set(desired))))


def check_drop(drop: NodeDrop, *, consent: str, options: SchedulingOptions) -> SnapshotProblem | None:
    """Return a problem for a large drop; None if it is small or approved, or the guard is off."""
    removed = len(drop.removed)
    is_large = removed * 100 > drop.owned * options.snapshot_drop_percent and removed >= options.snapshot_drop_nodes
    if options.snapshot_drop_percent >= 100 or not is_large or consent == drop.digest:
        return None
    message = (
        f"would remove {removed} of {drop.owned} NodeFeatures (snapshot-drop-percent, snapshot-drop-nodes); to "
        f"approve, annotate the source with {ALLOW_NODE_DROP}: {drop.digest}"
    )
    return SnapshotProblem(SnapshotRule.DROP_GUARD, message)
