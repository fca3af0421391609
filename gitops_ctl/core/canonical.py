"""Canonical JSON encoding and digests.

Equal values encode to equal bytes: keys are sorted by code point, there is no whitespace, the encoding is UTF-8, and an
integral float is written as an integer (the API server has one number type, so `1.0` equals `1`). List order is
significant.
"""

import hashlib
import json
import re
from collections.abc import Iterable
from contextlib import suppress

import msgspec

from gitops_ctl.core.json_value import JsonValue

MAX_SAFE_INTEGER = 2**53
"""The largest integer that every JSON parser represents exactly."""

_encode = json.JSONEncoder(sort_keys=True, separators=(",", ":"), ensure_ascii=False, allow_nan=False).encode
_encode_sorted = msgspec.json.Encoder(order="deterministic").encode
_decode_without_floats = msgspec.json.Decoder(float_hook=lambda _text: None).decode
_INTEGRAL_FLOAT = re.compile(r"\.0(?:[,\]}]|\Z)")
"""Matches the `.0` of an integral float in encoded JSON. Only the few values that have one are walked in Python."""


def canonical_json(value: JsonValue) -> bytes:
    """Return the canonical encoding of `value`.

    Raises:
        ValueError: the value contains NaN or an infinity, which JSON cannot represent.
    """
    # msgspec gives the same bytes in a seventh of the time, but spells floats otherwise, and accepts more types than
    # JSON has. Only a value without those reads back as it was.
    with suppress(TypeError, ValueError, RecursionError, msgspec.MsgspecError):
        data = _encode_sorted(value)
        if _decode_without_floats(data) == value:
            return data

    text = _encode(value)
    return (_encode(_normalize_floats(value)) if _INTEGRAL_FLOAT.search(text) else text).encode()


def _normalize_floats(value: JsonValue) -> JsonValue:
    if isinstance(value, dict):
        return {key: _normalize_floats(item) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_normalize_floats(item) for item in value]
    if isinstance(value, float) and value.is_integer() and abs(value) <= MAX_SAFE_INTEGER:
        return int(value)
    return value


def is_same_json(first: JsonValue, second: JsonValue) -> bool:
    """Return True if two values of dictionaries, lists and scalars have the same canonical encoding.

    `==` alone takes `True` for 1. It settles most differences, and a faster encoder most cases of equality.
    """
    if first != second:
        return False
    return msgspec.json.encode(first) == msgspec.json.encode(second) or canonical_json(first) == canonical_json(second)


def digest(value: JsonValue) -> str:
    """Return `sha256:` followed by the hex SHA-256 of the canonical encoding."""
    return digest_bytes(canonical_json(value))


def digest_bytes(data: bytes) -> str:
    """Return `sha256:` followed by the hex SHA-256 of `data`."""
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


def digest_lines(lines: Iterable[str]) -> str:
    """Return `sha256:` followed by the hex SHA-256 of the sorted lines, each terminated by a newline."""
    return digest_bytes("".join(f"{line}\n" for line in sorted(lines)).encode())
