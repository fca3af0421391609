"""Checks a Git pack, and reads what is left of a damaged one. The formats are in gitformat-pack(5).

libgit2 reads nothing from a pack whose end or index is damaged.
"""

import hashlib
import io
import zlib
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Final, NamedTuple

from gitops_ctl.core.repository.objects import compute_object_id

KINDS: Final = {1: "commit", 2: "tree", 3: "blob", 4: "tag"}
ID_BYTES: Final = 20
_OFFSET_DELTA: Final = 6
_ID_DELTA: Final = 7
_HEADER_BYTES: Final = 12
_INDEX_HEADER_BYTES: Final = 8 + 256 * 4
_CHUNK_BYTES: Final = 4096


class GitObject(NamedTuple):
    """A commit, tree or blob with its content."""

    kind: str
    data: bytes


def read_index(pack: Path) -> set[str] | None:
    """Return the object IDs in the index of a pack, or None if that is missing or damaged."""
    index = _read_checked(pack.with_suffix(".idx"))
    if not index:
        return None
    count = int.from_bytes(index[_INDEX_HEADER_BYTES - 4 : _INDEX_HEADER_BYTES])
    starts = range(_INDEX_HEADER_BYTES, _INDEX_HEADER_BYTES + count * ID_BYTES, ID_BYTES)
    return {index[start : start + ID_BYTES].hex() for start in starts}


def is_intact(pack: Path) -> bool:
    """Return True if a pack and its index exist, and match their checksums."""
    return bool(_read_checked(pack) and _read_checked(pack.with_suffix(".idx")))


def _read_checked(file: Path) -> bytes:
    """Return the content of a file that ends with its SHA-1, or nothing if it does not."""
    data = _read_if_present(file)
    if hashlib.sha1(data[:-ID_BYTES], usedforsecurity=False).digest() != data[-ID_BYTES:]:
        return b""
    return data


def _read_if_present(file: Path) -> bytes:
    try:
        return file.read_bytes()
    except FileNotFoundError:
        return b""


class _PackRecord(NamedTuple):
    """One stored object. For a delta, `base` is the offset or the ID of the object that it changes."""

    kind: int
    base: int | str | None
    data: bytes
    end: int


class ScannedPack:
    """The objects that can still be read in a pack, found without its index. `offsets` has their places by ID."""

    def __init__(self, pack: Path) -> None:
        self.offsets: dict[str, int] = {}
        self._data = _read_if_present(pack)
        self._read_at = lru_cache(maxsize=16)(self._resolve)

        # A delta may come before its base.
        pending = self._find_records()
        while len(left := [offset for offset in pending if not self._try_add(offset)]) < len(pending):
            pending = left

    def read(self, object_id: str) -> GitObject:
        return self._read_at(self.offsets[object_id])

    def _find_records(self) -> list[int]:
        """Return the offset of each record whose size and checksum are right. After damage, every offset is tried."""
        found = []
        offset = _HEADER_BYTES
        while offset < len(self._data):
            try:
                end = _parse_record(self._data, offset).end
            except ValueError, IndexError, zlib.error:
                offset += 1
            else:
                found.append(offset)
                offset = end
        return found

    def _try_add(self, offset: int) -> bool:
        with suppress(ValueError, LookupError, zlib.error):  # its base is damaged, or not known yet
            self.offsets.setdefault(compute_object_id(*self._read_at(offset)), offset)
            return True
        return False

    def _resolve(self, offset: int) -> GitObject:
        record = _parse_record(self._data, offset)
        if record.base is None:
            return GitObject(KINDS[record.kind], record.data)
        base = self.read(record.base) if isinstance(record.base, str) else self._read_at(record.base)
        return GitObject(base.kind, _apply_delta(base.data, record.data))


def _parse_record(pack: bytes, offset: int) -> _PackRecord:
    stream = io.BytesIO(pack)
    stream.seek(offset + 1)
    kind = pack[offset] >> 4 & 7
    size = pack[offset] & 15
    if pack[offset] & 0x80:
        size |= _read_size(stream) << 4

    base: int | str | None = None
    if kind == _ID_DELTA:
        base = stream.read(ID_BYTES).hex()
    elif kind == _OFFSET_DELTA:
        base = offset - _read_distance(stream, limit=offset)
    elif kind not in KINDS:
        raise ValueError("no type of object")

    inflater = zlib.decompressobj()
    data = bytearray()
    while not inflater.eof and (chunk := stream.read(_CHUNK_BYTES)):
        data += inflater.decompress(chunk)
    if not inflater.eof or len(data) != size or base == offset:
        raise ValueError("incomplete object")
    return _PackRecord(kind, base, bytes(data), stream.tell() - len(inflater.unused_data))


def _read_size(stream: io.BytesIO) -> int:
    size = 0
    for shift in range(0, 64, 7):
        byte = stream.read(1)[0]
        size |= (byte & 0x7F) << shift
        if not byte & 0x80:
            return size
    raise ValueError("size without an end")


def _read_distance(stream: io.BytesIO, *, limit: int) -> int:
    distance = -1
    while distance < limit:
        byte = stream.read(1)[0]
        distance = (distance + 1) << 7 | byte & 0x7F
        if not byte & 0x80:
            return distance
    raise ValueError("base before the start of the pack")


def _apply_delta(base: bytes, delta: bytes) -> bytes:
    stream = io.BytesIO(delta)
    if _read_size(stream) != len(base):
        raise ValueError("delta of another base")
    _read_size(stream)  # of the result

    result = bytearray()
    while instruction := stream.read(1):
        if instruction[0] & 0x80:
            # Its low bits say which bytes of the start and the length follow.
            fields = bytes(stream.read(1)[0] if instruction[0] >> bit & 1 else 0 for bit in range(7))
            start = int.from_bytes(fields[:4], "little")
            length = int.from_bytes(fields[4:], "little") or 0x10000
            result += base[start : start + length]
        else:
            result += stream.read(instruction[0])
    return bytes(result)
