"""The informer cache: trimmed objects by name, with indexes. No I/O.

A gap in a watch hides deletions, which only a comparison with a full list recovers. Resource versions are opaque and
are only compared for equality.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.core.ids import NamespacedName

MASS_REMOVAL_MIN_SIZE: Final = 20
"""Minimum cache size for a list to count as a mass removal."""


@dataclass(frozen=True, slots=True)
class CacheEntry[T]:
    """An object in an informer cache: its UID, its resource version, and as `value` the part of it that is kept."""

    uid: str
    version: str
    value: T


@dataclass(frozen=True, slots=True)
class CacheChange[T]:
    """One change to a cache. `old` is None for an addition and `new` is None for a deletion."""

    kind: Literal["added", "modified", "deleted"]
    key: NamespacedName
    old: CacheEntry[T] | None
    new: CacheEntry[T] | None

    @property
    def values(self) -> tuple[T | None, T | None]:
        """The trimmed object before and after the change."""
        return (
            self.old.value if self.old is not None else None,
            self.new.value if self.new is not None else None,
        )


def diff_relist[T](
    *, cached: Mapping[NamespacedName, CacheEntry[T]], listed: Mapping[NamespacedName, CacheEntry[T]]
) -> list[CacheChange[T]]:
    """Return the changes that turn `cached` into `listed`, deletions first.

    An object whose UID changed under the same name yields a deletion and an addition.
    """
    changes: list[CacheChange[T]] = []
    for key, old in cached.items():
        new = listed.get(key)
        if new is None or new.uid != old.uid:
            changes.append(CacheChange("deleted", key, old, None))
    for key, new in listed.items():
        before = cached.get(key)
        if before is None or before.uid != new.uid:
            changes.append(CacheChange("added", key, None, new))
        elif before.version != new.version:
            changes.append(CacheChange("modified", key, before, new))
    return changes


def is_mass_removal[T](changes: Iterable[CacheChange[T]], *, cached: int) -> bool:
    """Return True if a list drops more than half of a cache of 20 or more objects.

    This can mean that the API server is reading from an empty store.
    """
    removed = sum(1 for change in changes if change.kind == "deleted")
    return cached >= MASS_REMOVAL_MIN_SIZE and 2 * removed > cached


class Cache[T]:
    """An informer's objects by namespace and name, with optional indexes. Values are shared; do not modify them."""

    def __init__(self) -> None:
        self._entries: dict[NamespacedName, CacheEntry[T]] = {}
        self._index_functions: dict[str, Callable[[NamespacedName, T], Iterable[str]]] = {}
        self._indexes: dict[str, dict[str, dict[NamespacedName, None]]] = {}

    def __len__(self) -> int:
        return len(self._entries)

    def __iter__(self) -> Iterator[NamespacedName]:
        return iter(self._entries)

    def __contains__(self, key: NamespacedName) -> bool:
        return key in self._entries

    def get(self, key: NamespacedName) -> T | None:
        """Return the cached value, or None."""
        entry = self._entries.get(key)
        return None if entry is None else entry.value

    def get_entry(self, key: NamespacedName) -> CacheEntry[T] | None:
        """Return the cached value with its UID and resource version, or None."""
        return self._entries.get(key)

    def items(self) -> Iterator[tuple[NamespacedName, T]]:
        """Iterate over all objects. The cache must not change during iteration."""
        return ((key, entry.value) for key, entry in self._entries.items())

    def entries(self) -> Mapping[NamespacedName, CacheEntry[T]]:
        """Return a live view of all entries."""
        return self._entries

    def add_index(self, name: str, function: Callable[[NamespacedName, T], Iterable[str]]) -> None:
        """Add an index. `function` returns the values under which an object is indexed."""
        self._index_functions[name] = function
        self._indexes[name] = {}
        for key, entry in self._entries.items():
            self._index(name, key, entry)

    def by_index(self, name: str, value: str) -> tuple[NamespacedName, ...]:
        """Return the keys of the objects that have `value` in the index `name`, in the order they were last indexed."""
        return tuple(self._indexes[name].get(value, ()))

    def apply_change(self, change: CacheChange[T]) -> None:
        """Apply one change to the cache and its indexes."""
        if (old := self._entries.get(change.key)) is not None:
            if self._indexes and change.new is not None and change.new.value == old.value:
                self._entries[change.key] = change.new  # such as a renewed Lease: the indexes stay as they are
                return
            for name in self._indexes:
                self._unindex(name, change.key, old)
        if change.new is None:
            self._entries.pop(change.key, None)
            return
        self._entries[change.key] = change.new
        for name in self._indexes:
            self._index(name, change.key, change.new)

    def _index(self, name: str, key: NamespacedName, entry: CacheEntry[T]) -> None:
        for value in self._index_functions[name](key, entry.value):
            self._indexes[name].setdefault(value, {})[key] = None

    def _unindex(self, name: str, key: NamespacedName, entry: CacheEntry[T]) -> None:
        for value in self._index_functions[name](key, entry.value):
            keys = self._indexes[name].get(value, {})
            keys.pop(key, None)
            if not keys:
                self._indexes[name].pop(value, None)


def diff_event[T](
    cached: CacheEntry[T] | None, *, key: NamespacedName, deleted: bool, observed: CacheEntry[T]
) -> tuple[CacheChange[T], ...]:
    """Return the cache changes for one watch event about `observed`, given the entry `cached` under that name.

    A repeated event causes none, nor does the deletion of an earlier object with the same name. A new UID gives a
    deletion and an addition.
    """
    if deleted:
        if cached is None or cached.uid != observed.uid:
            return ()
        return (CacheChange("deleted", key, cached, None),)
    if cached is None:
        return (CacheChange("added", key, None, observed),)
    if cached.uid != observed.uid:
        return (CacheChange("deleted", key, cached, None), CacheChange("added", key, None, observed))
    if cached.version == observed.version:
        return ()
    return (CacheChange("modified", key, cached, observed),)
