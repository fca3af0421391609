"""Pack a large record into one string field of a status. No I/O."""

import base64
import binascii
import zlib
from typing import Final, TypeVar

import msgspec

T = TypeVar("T")

_FORMAT: Final = "1:"
_MAX_DECODED_BYTES: Final = 64 << 20


def pack_record(record: msgspec.Struct) -> str:
    """Return a record as a version prefix and base64 of compressed JSON. Equal records give equal text."""
    return _FORMAT + base64.b64encode(zlib.compress(msgspec.json.encode(record, order="sorted"))).decode()


def unpack_record(text: str, record_type: type[T]) -> T | None:
    """Decode the text from `pack_record` as a `record_type`. Return None if it is damaged or from a newer version."""
    try:
        packed = base64.b64decode(text.removeprefix(_FORMAT), validate=True)
        return msgspec.json.decode(zlib.decompressobj().decompress(packed, _MAX_DECODED_BYTES), type=record_type)
    except (binascii.Error, zlib.error, ValueError, RecursionError):
        return None
