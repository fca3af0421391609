"""The JSON encoding that all rollout hashes are computed over.

Fields keep their insertion order, so the caller decides it. The output matches Go's `encoding/json` byte for byte,
because plans, policies and ledgers are exchanged with Go programs.
"""

import hashlib
from collections.abc import Iterable, Mapping
from typing import Final

import msgspec

from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.json_value import JsonObject, JsonValue

_ESCAPES: Final = {
    escaped.encode(): f"\\u{ord(escaped):04x}".encode() for escaped in ("<", ">", "&", "\u2028", "\u2029")
}
"""Characters that Go escapes and msgspec does not. They occur only inside JSON strings, so a global replace is safe."""

_encode: Final = msgspec.json.Encoder().encode

_SCALAR_TYPES: Final = frozenset({str, int, bool, type(None)})


def compact_json(value: JsonValue) -> bytes:
    """Encode `value` without whitespace, keeping field order and leaving non-ASCII characters unescaped.

    Raises:
        ValueError: the value contains a fraction, NaN, infinity or lone surrogate. No hash input may.
    """
    return encode_plain(_to_plain(value))


def encode_plain(value: JsonValue) -> bytes:
    """Encode like `compact_json`, without converting or checking the value.

    Only for dicts, lists, strings, integers, booleans and None.
    """
    data = _encode(value)
    for character, escaped in _ESCAPES.items():
        data = data.replace(character, escaped)
    return data


def _to_plain(value: JsonValue) -> JsonValue:
    """Convert containers to dicts and lists, and whole floats to integers. Raise ValueError for any other float."""
    if type(value) in _SCALAR_TYPES:
        return value
    if isinstance(value, float):
        if not value.is_integer():
            raise ValueError(f"{value} is not an integer")
        return int(value)
    # Checking the type inline saves a call for most items, and plans and ledgers have tens of thousands.
    if isinstance(value, (list, tuple)):
        return [item if type(item) in _SCALAR_TYPES else _to_plain(item) for item in value]
    if isinstance(value, Mapping):
        return {name: item if type(item) in _SCALAR_TYPES else _to_plain(item) for name, item in value.items()}
    return value


def sorted_map[V](mapping: Mapping[str, V]) -> dict[str, V]:
    """Sort a mapping by key in byte order, as Go encodes a map."""
    return {key: mapping[key] for key in sorted(mapping)}


def order_fields[V](obj: Mapping[str, V], keys: Iterable[str]) -> dict[str, V]:
    """Return the fields named in `keys` that are present, in the order of `keys`."""
    return {name: obj[name] for name in keys if name in obj}


def drop_empty(obj: JsonObject, *, keep: Iterable[str] = ()) -> dict[str, JsonValue]:
    """Drop top-level fields that are zero, empty, false or null, except those in `keep`."""
    kept = frozenset(keep)
    return {name: value for name, value in obj.items() if name in kept or not _is_empty(value)}


def _is_empty(value: JsonValue) -> bool:
    return value is None or (isinstance(value, (str, int, float, list, tuple, Mapping)) and not value)


def sha256_json(value: JsonValue) -> str:
    """Return `sha256:<hex>` of the encoded value.

    Raises:
        ValueError: see `compact_json`.
    """
    return digest_bytes(compact_json(value))


def sha256_text(text: str) -> str:
    """Return `sha256:<hex>` of the string itself, without JSON quotes."""
    return digest_bytes(text.encode())


def sha256_hex(text: str) -> str:
    """Return the bare hex SHA-256 of the string, for identifiers that use a prefix of it."""
    return hashlib.sha256(text.encode()).hexdigest()
