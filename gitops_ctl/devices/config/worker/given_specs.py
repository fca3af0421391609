"""Keeps the spec that each device was last given, on the worker's volume. The object has only the newest one."""

import zlib
from pathlib import Path
from typing import Any

import msgspec

from gitops_ctl.devices.access.suppression import log_and_suppress


class GivenSpec(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """A spec that a device has had. `spec` lacks the data, which is in `inline`."""

    uid: str
    generation: int
    spec_hash: str
    spec: dict[str, Any]
    inline: dict[str, Any]


class GivenSpecFiles:
    """Stores one spec for each configuration. Without it, a held device gets no repair."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    def write(self, name: str, given: GivenSpec) -> None:
        with log_and_suppress(OSError, action="store the applied spec", device=name):
            self._directory.mkdir(mode=0o700, exist_ok=True)
            (self._directory / name).write_bytes(zlib.compress(msgspec.json.encode(given), 1))

    def read(self, name: str, *, uid: str, spec_hash: str) -> GivenSpec | None:
        """Return the spec with this hash, or None if it is not stored."""
        path = self._directory / name
        if not path.exists():
            return None
        with log_and_suppress(OSError, ValueError, zlib.error, action="read the applied spec", device=name):
            given = msgspec.json.decode(zlib.decompress(path.read_bytes()), type=GivenSpec)
            return given if (given.uid, given.spec_hash) == (uid, spec_hash) else None
        return None

    def remove(self, name: str) -> None:
        with log_and_suppress(OSError, action="remove the applied spec", device=name):
            (self._directory / name).unlink(missing_ok=True)
