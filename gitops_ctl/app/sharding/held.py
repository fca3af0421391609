"""The shards that this replica holds, and the reconciles that are running in each."""

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager

from gitops_ctl.app.sharding.plan import get_shard
from gitops_ctl.core.ids import NamespacedName


class HeldShards:
    """Tracks this replica's shards and their running reconciles.

    A shard is acquired, is active, is drained and is released, in that order.

    Attributes:
        active: the shards in which reconciles may start.
        draining: the shards that are released once their running reconciles have finished.
    """

    def __init__(self, count: int) -> None:
        self.count = count
        self.active: set[int] = set()
        self.draining: set[int] = set()
        self._running: Counter[int] = Counter()

    def get_shard(self, source: NamespacedName) -> int:
        return get_shard(source, count=self.count)

    def __contains__(self, shard: object) -> bool:
        return shard in self.active or shard in self.draining

    def holds(self, source: NamespacedName) -> bool:
        """Return True if this replica holds the source's shard, whether it is active or draining."""
        return self.get_shard(source) in self

    def is_active(self, source: NamespacedName) -> bool:
        """Return True if a reconcile of this source or of one of its Syncs may start."""
        return self.get_shard(source) in self.active

    def is_idle(self, shard: int) -> bool:
        return not self._running[shard]

    @contextmanager
    def track_reconcile(self, source: NamespacedName) -> Iterator[None]:
        """Count a running reconcile during the block, so that the source's shard is not released meanwhile.

        Enter this only while the source `is_active`.
        """
        shard = self.get_shard(source)
        self._running[shard] += 1
        try:
            yield
        finally:
            self._running[shard] -= 1
