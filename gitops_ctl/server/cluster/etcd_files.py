"""Finds damage in etcd's files that etcd itself would crash on, or would not notice. Nothing is written.

The database is a bbolt file, which starts with two copies of its header. The write-ahead log is a series of protobuf
records, each after its length. Only what is certain is reported: etcd mends a last record that is cut short.
"""

import io
import mmap
import struct
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

_HEADER: Final = struct.Struct("=16x I 4x I 4x Q 16x Q Q Q")
_CHECKED_BYTES: Final = slice(16, _HEADER.size - 8)
_MAGIC: Final = 0xED0CDAED
_APPLIED_KEY: Final = b"consistent_index"
_ENTRY_RECORD: Final = 2
_UNLOGGED_ENTRIES: Final = 100
"""A single etcd may apply a few entries before it has logged them."""


class _DatabaseHeader(NamedTuple):
    magic: int
    page_size: int
    root_page: int
    page_count: int
    transaction: int
    checksum: int


def inspect_member(member: Path) -> str:  # noqa: PLR0911 - one for each kind of damage
    """Return what is wrong with the directory `member` of an etcd that has run before and is stopped, or ""."""
    if not member.is_dir():
        return "its directory is missing"
    if not (logs := sorted(member.glob("wal/*.wal"))):
        return "its write-ahead log is missing"

    database = member / "snap" / "db"
    if not database.exists() or not (size := database.stat().st_size):
        # Until its first snapshot, etcd builds the file again from the log.
        return "its file is missing or empty" if any(member.glob("snap/*.snap")) else ""
    if (header := _read_header(database)) is None:
        return "its file has no valid header"
    if size < (needed := header.page_count * header.page_size):
        return f"its file has only {size} of {needed} bytes"

    # etcd would start, and ignore as many new writes as the log has lost.
    applied = _read_applied_index(database, header)
    logged = _read_logged_index(logs[-1])
    if logged + _UNLOGGED_ENTRIES < applied:
        return f"its write-ahead log can be read only up to entry {logged} of {applied}"
    return ""


def _read_header(database: Path) -> _DatabaseHeader | None:
    """Return the newer of the intact headers, as bbolt does."""
    headers = []
    with database.open("rb") as stream:
        for offset in (0, mmap.PAGESIZE):
            stream.seek(offset)
            data = stream.read(_HEADER.size).ljust(_HEADER.size)
            header = _DatabaseHeader(*_HEADER.unpack(data))
            if header.magic == _MAGIC and header.checksum == _compute_fnv(data[_CHECKED_BYTES]):
                headers.append(header)
    return max(headers, key=lambda header: header.transaction, default=None)


def _compute_fnv(data: bytes) -> int:
    value = 0xCBF29CE484222325
    for byte in data:
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return value


def _read_applied_index(database: Path, header: _DatabaseHeader) -> int:
    """Return the number of the last log entry that the database has, or 0. Its small bucket is in the root page."""
    with database.open("rb") as stream:
        stream.seek(header.root_page * header.page_size)
        return int.from_bytes(stream.read(header.page_size).partition(_APPLIED_KEY)[2][:8])


def _read_logged_index(log: Path) -> int:
    """Return the number of the last entry that can be read in a log file, whose name has that of its first."""
    index = 0
    with suppress(ValueError, LookupError):  # the readable part ends here
        index = int(log.stem.partition("-")[2], 16)
        for record in _read_records(log):
            numbers, entry = _parse_message(record)
            if numbers[1] == _ENTRY_RECORD:
                index = _parse_message(entry)[0][3]
    return index


def _read_records(log: Path) -> Iterator[bytes]:
    size = log.stat().st_size
    with log.open("rb") as stream:
        # The last byte of a length is about the padding to eight bytes.
        while 0 < (length := int.from_bytes(stream.read(8)[:7], "little")) < size:
            yield stream.read(length + -length % 8)[:length]


def _parse_message(message: bytes) -> tuple[dict[int, int], bytes]:
    """Return the numbers at the start of a protobuf message by field, and the bytes of the field after them."""
    stream = io.BytesIO(message)
    numbers: dict[int, int] = {}
    while tag := stream.read(1):
        value = _read_varint(stream)
        if tag[0] & 7:
            return numbers, stream.read()
        numbers[tag[0] >> 3] = value
    return numbers, b""


def _read_varint(stream: io.BytesIO) -> int:
    value = 0
    for shift in range(0, 64, 7):
        byte = stream.read(1)[0]
        value |= (byte & 0x7F) << shift
        if not byte & 0x80:
            return value
    raise ValueError("number without an end")
