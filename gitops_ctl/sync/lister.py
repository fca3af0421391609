"""Read Syncs from an informer cache, and find them by source, path or dependency through indexes."""

from collections.abc import Iterable, Iterator
from typing import Final, Self

from gitops_ctl.api.gitops.kinds import Sync, parse_sync
from gitops_ctl.api.patterns import normalize_directory
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.files.renderers import list_parents
from gitops_ctl.kube.runtime.cache import Cache, CacheChange, CacheEntry

_AT_PATH: Final = "at path"
_BELOW_PATH: Final = "below path"
_DEPENDS_ON: Final = "depends on"


class SyncLister:
    """Reads Syncs from an informer cache, parsing each resource version once."""

    def __init__(self, cache: Cache[JsonObject]) -> None:
        self._cache = cache
        self._parsed: dict[NamespacedName, tuple[str, Sync]] = {}
        cache.add_index(_AT_PATH, lambda key, obj: [_format_place(_get_source(key, obj), _get_path(obj))])
        cache.add_index(_BELOW_PATH, _index_by_parents)
        cache.add_index(_DEPENDS_ON, _index_by_dependency)

    @classmethod
    def from_syncs(cls, syncs: Iterable[Sync]) -> Self:
        """Return a lister of a fixed set of Syncs, for commands that have no informer."""
        lister = cls(Cache())
        for sync in syncs:
            key = NamespacedName(sync.metadata.namespace, sync.metadata.name)
            lister._cache.apply_change(
                CacheChange("added", key, None, CacheEntry(sync.metadata.uid, "", sync.to_dict()))
            )
            lister._parsed[key] = ("", sync)
        return lister

    def get_raw(self, key: NamespacedName) -> JsonObject | None:
        return self._cache.get(key)

    def get(self, key: NamespacedName) -> Sync | None:
        """Return the parsed Sync, or None if it does not exist.

        Raises:
            Refused: the Sync is invalid.
        """
        entry = self._cache.get_entry(key)
        if entry is None:
            self._parsed.pop(key, None)
            return None
        known = self._parsed.get(key)
        if known is None or known[0] != entry.version:
            known = self._parsed[key] = (entry.version, parse_sync(entry.value))
        return known[1]

    def list_all(self) -> Iterable[Sync]:
        """Yield every valid Sync."""
        return self.list_valid(list(self._cache))

    def list_valid(self, keys: Iterable[NamespacedName]) -> Iterator[Sync]:
        """Yield the Syncs with these keys that exist and are valid."""
        for key in keys:
            try:
                sync = self.get(key)
            except GitopsError:
                continue
            if sync is not None:
                yield sync

    def list_by_source(self, source: NamespacedName) -> list[NamespacedName]:
        """Return the keys of the Syncs that use a GitSource."""
        return sorted(self._find_overlapping(source, ""))

    def list_overlapping(self, source: NamespacedName, path: str) -> list[Sync]:
        """Return the valid Syncs of a source whose path is this one, or above or below it."""
        return list(self.list_valid(sorted(self._find_overlapping(source, path))))

    def list_dependents(self, key: NamespacedName) -> tuple[NamespacedName, ...]:
        """Return the keys of the Syncs that name this one in `spec.dependsOn`."""
        return self._cache.by_index(_DEPENDS_ON, str(key))

    def _find_overlapping(self, source: NamespacedName, path: str) -> Iterator[NamespacedName]:
        for directory in (*list_parents(path), path):
            yield from self._cache.by_index(_AT_PATH, _format_place(source, directory))
        yield from self._cache.by_index(_BELOW_PATH, _format_place(source, path))


def _index_by_parents(key: NamespacedName, obj: JsonObject) -> list[str]:
    return [_format_place(_get_source(key, obj), parent) for parent in list_parents(_get_path(obj))]


def _index_by_dependency(key: NamespacedName, obj: JsonObject) -> list[str]:
    return [str(NamespacedName(key.namespace, name)) for name in view_as(Sync, obj).spec.depends_on]


def _get_source(key: NamespacedName, obj: JsonObject) -> NamespacedName:
    return NamespacedName(key.namespace, view_as(Sync, obj).spec.source_ref.name)


def _get_path(obj: JsonObject) -> str:
    return normalize_directory(view_as(Sync, obj).spec.path)


def _format_place(source: NamespacedName, path: str) -> str:
    return f"{source} {path}"
