"""Remembers results for the sections of configurations. A section is a top-level node with all below it.

A change leaves most sections of a device as they were. Each result is kept under a digest of all its inputs, so none
ever has to be withdrawn. A section that was rendered or read before is not even built, unless something looks into it;
see `tree.defer_section`.
"""

import hashlib
from collections.abc import Hashable
from threading import Lock
from typing import Final

import msgspec

from gitops_ctl.core.lru import LruCache

_ENTRY_BYTES: Final = 300
"""About what an entry takes besides its result."""


class SectionCache[T]:
    """An LRU cache of about `limit_bytes`, which threads may share. Results must be immutable and hold no secret.

    The key None stands for a section that has no digest. Nothing is kept for it.
    """

    def __init__(self, limit_bytes: int) -> None:
        self._lock = Lock()
        self._results = LruCache[Hashable, T](limit_bytes)

    def find(self, key: Hashable | None) -> T | None:
        with self._lock:
            return self._results.get(key)

    def keep(self, key: Hashable | None, result: T, *, size: int = 0) -> None:
        if key is not None:
            with self._lock:
                self._results.put(key, result, weight=size + _ENTRY_BYTES)


class SectionDigests:
    """Knows what the sections of one device's desired and observed trees were made from.

    A section is found by the identity of its node. Planning copies a node before it changes anything below it, so a
    changed section has no digest.
    """

    def __init__(self) -> None:
        self._digests: dict[object, bytes] = {}
        self._keys: dict[tuple[object, object], tuple[msgspec.Struct | None, bytes]] = {}

    def add(self, section: object, digest: bytes) -> None:
        self._digests[section] = digest

    def find(self, section: object) -> bytes | None:
        return self._digests.get(section)

    def build_key(self, desired: object, observed: object, owned: msgspec.Struct | None) -> bytes | None:
        """Return a digest of all that a section is planned from, or None if one of its nodes has no digest."""
        if desired not in self._digests or observed not in self._digests:
            return None

        # One write asks several times, and a large record takes long to encode.
        last_owned, key = self._keys.get((desired, observed), (None, b""))
        if not key or last_owned != owned:
            inputs = (self._digests[desired], self._digests[observed], owned)
            key = hashlib.sha256(msgspec.msgpack.encode(inputs, order="deterministic")).digest()
        self._keys[desired, observed] = (owned, key)
        return key
