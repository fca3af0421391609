"""Cache of every Node's profile, which is its list of topology levels. It is recomputed on use after a change."""

import asyncio
import math
from dataclasses import dataclass
from typing import Final

from gitops_ctl.clusters.scheduling.cached import CachedNode
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.profiles.labels import compute_own_labels, merge_own_labels
from gitops_ctl.clusters.scheduling.profiles.plan import compute_profile, profile_name
from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.model import TopologySource
from gitops_ctl.clusters.scheduling.topologies.plan import get_levels, topology_name
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.runtime.cache import Cache

_YIELD_EVERY: Final = 200


@dataclass(frozen=True, slots=True)
class DesiredProfile:
    """The name and levels of a desired profile. All Nodes with that profile share one instance."""

    name: str
    levels: tuple[str, ...]


class ProfileIndex:
    """Caches each Node's desired profile, and remembers the topology levels of every profile that it has seen.

    Attributes:
        progress_s: when a NodeFeature write was last observed, on the boot clock.
    """

    def __init__(self, nodes: Cache[CachedNode], *, options: SchedulingOptions, clock: Clock) -> None:
        self._nodes = nodes
        self._clock = clock
        self._options = options
        self._sources: dict[str, TopologySource] = {}
        self._generation = 0
        self._known: dict[NamespacedName, tuple[CachedNode, int, DesiredProfile]] = {}
        self._by_levels: dict[tuple[str, ...], DesiredProfile] = {}
        self._levels: dict[str, tuple[str, ...]] = {}
        self.progress_s = -math.inf

    @property
    def sources(self) -> tuple[TopologySource, ...]:
        """All recorded TopologySources."""
        return tuple(self._sources.values())

    def update_source(self, name: str, obj: JsonObject | None) -> bool:
        """Record a source, or None if it was deleted. Return True if any profile may have changed.

        Time alone never changes a profile: when a source's last revision expires, its reconcile updates its status.
        """
        before = self._sources.get(name)
        after = None if obj is None else TopologySource.from_json(obj).as_of(self._clock.wall())
        if before == after:
            return False
        if after is None:
            del self._sources[name]
        else:
            self._sources[name] = after
        self._generation += 1
        return True

    def record_progress(self) -> None:
        """Record a NodeFeature write, which extends the wait of Nodes without a profile."""
        self.progress_s = self._clock.boot_s()

    def forget(self, key: NamespacedName) -> None:
        """Forget a deleted Node."""
        self._known.pop(key, None)

    def get(self, key: NamespacedName, node: CachedNode) -> DesiredProfile:
        """Return a Node's desired profile, recomputing it if its labels or a source changed since the last call."""
        known = self._known.get(key)
        if known is not None and known[1] == self._generation and (known[0] is node or known[0].labels == node.labels):
            return known[2]
        levels = compute_profile(node.labels, self._sources.values(), options=self._options).levels
        profile = self._by_levels.get(levels) or self._intern(levels)
        self._known[key] = (node, self._generation, profile)
        return profile

    def get_own_labels(self, key: NamespacedName, node: CachedNode) -> Labels:
        """Return the labels that the controller should own on a Node."""
        return compute_own_labels(node.labels, node.resources, self.get(key, node).name, self._sources.values())

    def list_relabelled(self) -> dict[str, Labels]:
        """Return all future labels of each Node that the controller has yet to relabel."""
        return {
            key.name: labels
            for key, node in self._nodes.items()
            if not node.is_deleted
            and (labels := merge_own_labels(node.labels, self.get_own_labels(key, node))) != node.labels
        }

    def _intern(self, levels: tuple[str, ...]) -> DesiredProfile:
        profile = self._by_levels[levels] = DesiredProfile(profile_name(levels), levels)
        self._levels[topology_name(profile.name)] = levels
        return profile

    async def compute(self) -> None:
        """Bring the cached profile of every Node up to date, yielding to the event loop between batches."""
        for count, (key, node) in enumerate(list(self._nodes.items()), start=1):
            self.get(key, node)
            if count % _YIELD_EVERY == 0:
                await asyncio.sleep(0)

    def remember_topology(self, topology: JsonObject) -> None:
        """Remember the levels of a Topology, so that it can be recreated if it is deleted."""
        levels = get_levels(topology)
        self._levels.setdefault(topology_name(profile_name(levels)), levels)

    def get_levels(self, topology: str) -> tuple[str, ...]:
        """Return the levels for a Topology name; empty if they were never seen."""
        return self._levels.get(topology, ())
