"""A least-recently-used cache."""

from collections import OrderedDict
from typing import Generic, TypeVar

Key = TypeVar("Key")
Value = TypeVar("Value")


class LruCache(Generic[Key, Value]):
    """An LRU cache whose entries weigh at most `limit` together. It keeps the newest entry, however heavy that is."""

    def __init__(self, limit: int) -> None:
        self._limit = limit
        self._weight = 0
        self._entries: OrderedDict[Key, tuple[Value, int]] = OrderedDict()

    def get(self, key: Key) -> Value | None:
        """Return the value and mark it as used, or return None."""
        entry = self._entries.get(key)
        if entry is None:
            return None
        self._entries.move_to_end(key)
        return entry[0]

    def put(self, key: Key, value: Value, *, weight: int = 1) -> Value:
        """Store and return the value, evicting the least recently used others while the total weight is too high."""
        self._weight += weight - self._entries.pop(key, (value, 0))[1]
        self._entries[key] = (value, weight)
        while self._weight > self._limit and len(self._entries) > 1:
            self._weight -= self._entries.popitem(last=False)[1][1]
        return value

    def __len__(self) -> int:
        return len(self._entries)
