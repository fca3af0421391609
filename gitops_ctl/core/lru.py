"""A least-recently-used cache whose entries have weights."""

import threading
from operator import itemgetter
from typing import Final

import cachetools

_LOCK: Final = threading.Lock()
"""cachetools is not thread-safe. One lock serves all caches, so that they can be pickled."""


class LruCache[Key, Value]:
    """An LRU cache whose entries weigh at most `limit` together. It keeps the newest entry, however heavy that is."""

    def __init__(self, limit: int) -> None:
        self._limit = max(limit, 1)
        self._entries: cachetools.LRUCache[Key, tuple[Value, int]] = cachetools.LRUCache(self._limit, itemgetter(1))

    def get(self, key: Key) -> Value | None:
        """Return the value and mark it as used, or return None."""
        with _LOCK:
            return self._entries.get(key, (None, 0))[0]

    def put(self, key: Key, value: Value, *, weight: int = 1) -> Value:
        """Store and return the value, evicting the least recently used others while the total weight is too high."""
        with _LOCK:
            self._entries[key] = (value, min(weight, self._limit))  # cachetools refuses a heavier entry
        return value

    def __len__(self) -> int:
        return len(self._entries)
