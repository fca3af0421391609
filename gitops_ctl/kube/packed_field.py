"""Pack a large record into one string field of an object. No I/O."""

import base64
import binascii
import zlib
from typing import Final

import msgspec

_FORMAT: Final = "1:"
_MAX_DECODED_BYTES: Final = 64 << 20


def pack_record(record: msgspec.Struct) -> str:
    """Return a record as a version prefix and base64 of compressed JSON. Equal records give equal text."""
    return pack_json(msgspec.json.encode(record, order="sorted"))


def pack_json(data: bytes) -> str:
    """Return encoded JSON as a version prefix and base64 of its compressed form."""
    return _FORMAT + base64.b64encode(zlib.compress(data)).decode()


def unpack_json(text: str, *, limit: int) -> bytes:
    """Return the JSON in the text from `pack_json`; empty if it is damaged, from a newer version or over `limit` bytes."""
    decompressor = zlib.decompressobj()
    try:
        data = decompressor.decompress(base64.b64decode(text.removeprefix(_FORMAT), validate=True), limit + 1)
    except binascii.Error, zlib.error, ValueError:
        return b""
    # Only the end of the stream has the checksum.
    return data if decompressor.eof and len(data) <= limit else b""


def unpack_record[T](text: str, record_type: type[T]) -> T | None:
    """Decode the text from `pack_record` as a `record_type`. Return None if it is damaged or from a newer version."""
    try:
        return msgspec.json.decode(unpack_json(text, limit=_MAX_DECODED_BYTES), type=record_type)
    except ValueError, RecursionError:
        return None
