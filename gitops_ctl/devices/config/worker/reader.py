"""Reads configurations from what the watch delivered, to save requests to the API server.

A watch can lag behind. The ownership and the record of a write must be the ones that were stored last, and only the
worker writes them. So an object from the watch is used only if it has reached the version of the worker's own last
write. A late grant or spec is harmless: the device is changed only after a status write that fails on an outdated
version.
"""

import zlib
from collections.abc import Callable
from typing import Final, NamedTuple

import msgspec

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.lru import LruCache
from gitops_ctl.devices.config.objects import fetch_config, view_config
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.packed_config import get_stored, unpack_config
from gitops_ctl.kube.runtime.expectations import has_reached

_CACHE_BYTES: Final = 8 * 2**20
"""The size of the cache, which holds about 2,000 access switches. What does not fit is read from the API server."""


class _PackedConfig(NamedTuple):
    version: str
    data: bytes


_NOT_WATCHED: Final = _PackedConfig("", b"")


class ConfigReader:
    """Caches device configurations from the watch and from API replies, and never returns one older than expected.

    Objects are kept compressed. For each, it tracks the resource version that a read must have reached.
    """

    def __init__(
        self,
        client: KubeClient,
        *,
        is_watched: Callable[[NamespacedName], bool],
        find_kind: Callable[[NamespacedName], str],
    ) -> None:
        """Create an empty cache. `find_kind` returns "" for an object that the watch does not have."""
        self._find_kind = find_kind
        self._is_watched = is_watched
        self._client = client
        self._watched: LruCache[tuple[str, NamespacedName], _PackedConfig] = LruCache(_CACHE_BYTES)
        self._known: dict[NamespacedName, str] = {}

    def note_event(self, obj: JsonObject) -> None:
        """Keep an object that the watch delivered."""
        data = zlib.compress(msgspec.json.encode(strip_managed_fields(get_stored(obj))), 1)
        config = view_config(obj)
        packed = _PackedConfig(config.metadata.resource_version, data)
        self._watched.put((config.kind, NamespacedName.from_object(obj)), packed, weight=len(data))

    def expect(self, key: NamespacedName, version: str) -> None:
        """Make later reads return nothing older than `version`. After "", the next read asks the API server."""
        self._known[key] = version

    def note_reply(self, key: NamespacedName, obj: JsonObject | None) -> None:
        """Keep an object that the API server returned, and return nothing older from now on."""
        version = view_config(obj).metadata.resource_version
        self.expect(key, version)
        if obj is not None and not has_reached(self._get_watched(key).version, target=version):
            self.note_event(obj)

    def forget(self, key: NamespacedName) -> None:
        self._known.pop(key, None)

    def find_watched(self, key: NamespacedName, *, unless_version: str = "") -> JsonObject | None:
        """Return the cached configuration, or None if it is not cached, not watched, or older than expected.

        It is also None if its resource version is `unless_version`.
        """
        version, data = self._get_watched(key) if self._is_watched(key) else _NOT_WATCHED
        if version in ("", unless_version) or not has_reached(version, target=self._known.get(key, version)):
            return None
        return unpack_config(msgspec.json.decode(zlib.decompress(data)))

    async def fetch(self, key: NamespacedName) -> JsonObject | None:
        """Read the object from the API server."""
        obj = await fetch_config(self._client, key, kind=self._find_kind(key))
        self.note_reply(key, obj)
        return obj

    def _get_watched(self, key: NamespacedName) -> _PackedConfig:
        return self._watched.get((self._find_kind(key), key)) or _NOT_WATCHED
