"""Read-your-writes tracking, so that a planner never uses a cache that lacks its own last write. No I/O.

Each write records an expectation under the key that planned it. The expectation is met when the cache shows the written
version or a later one, when a list that started after the write has been loaded, when the object was replaced, or when
the deadline passes; the planner then reads the object directly. Nothing survives a restart, which starts with full
lists.
"""

import re
from collections.abc import Callable, Hashable
from dataclasses import dataclass
from typing import Final

from gitops_ctl.kube.runtime.cache import CacheEntry

DEADLINE_S: Final = 30.0

_COMPARABLE = re.compile(r"[1-9][0-9]*")


def has_reached(version: str, *, target: str) -> bool:
    """Return True if `version` is `target` or newer.

    Resource versions are opaque, except that since Kubernetes 1.35 those of one kind compare as decimal numbers. Any
    other value is compared for equality.
    """
    if _COMPARABLE.fullmatch(version) and _COMPARABLE.fullmatch(target):
        return int(version) >= int(target)
    return version == target


@dataclass(frozen=True, slots=True)
class ExpectedWrite:
    """A write that the cache has yet to show. `at_s` is the boot-clock time of the response."""

    uid: str
    version: str
    at_s: float


class Expectations[K: Hashable]:
    """Tracks, for each work queue key, the writes that the informer cache does not show yet."""

    def __init__(self, *, deadline_s: float = DEADLINE_S) -> None:
        self._deadline_s = deadline_s
        self._written: dict[K, dict[Hashable, ExpectedWrite]] = {}

    def record_write(self, key: K, *, target: Hashable, written: ExpectedWrite) -> None:
        """Record that the reconcile of `key` wrote the object `target`, replacing its earlier write to that object."""
        self._written.setdefault(key, {})[target] = written

    def is_pending(
        self, key: K, *, now_s: float, get_cached: Callable[[Hashable], CacheEntry[object] | None], listed_s: float
    ) -> bool:
        """Return True if the cache does not yet show a write that was recorded for `key`, so that it must wait.

        A write is forgotten once the cache shows it or a replacement of the object, after a later list, or at the
        deadline.

        Args:
            key: the work queue key.
            now_s: current boot-clock time.
            get_cached: returns the cache entry of a target.
            listed_s: boot-clock time at which the cache's latest list started.
        """
        pending = {
            target: written
            for target, written in self._written.get(key, {}).items()
            if not self._is_met(written, get_cached(target), now_s=now_s, listed_s=listed_s)
        }
        if pending:
            self._written[key] = pending
        else:
            self._written.pop(key, None)
        return bool(pending)

    def forget(self, key: K) -> None:
        """Drop the writes recorded for `key`, as when its object was deleted."""
        self._written.pop(key, None)

    def _is_met(
        self, written: ExpectedWrite, entry: CacheEntry[object] | None, *, now_s: float, listed_s: float
    ) -> bool:
        if now_s - written.at_s >= self._deadline_s or listed_s > written.at_s:
            return True
        if entry is None:
            return False  # not in the cache yet; if it was deleted meanwhile, the deadline ends the wait
        return entry.uid != written.uid or has_reached(entry.version, target=written.version)
