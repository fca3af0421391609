"""Resolve plain YAML scalars as kubectl does, or reject them.

Keywords are tried first, then integers, then floats; there are no dates or base-60 numbers. An integral float becomes
an integer, so that digests match what the API server stores. Numbers that JSON cannot represent are rejected. The tests
compare the results with recorded kubectl output.
"""

import re
from typing import Final

from gitops_ctl.core.canonical import MAX_SAFE_INTEGER
from gitops_ctl.core.json_value import JsonScalar

_TRUE: Final = ("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON")
_FALSE: Final = ("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF")
_NULL: Final = ("", "~", "null", "Null", "NULL")

_WORDS: Final[dict[str, bool | None]] = {
    **dict.fromkeys(_TRUE, True),
    **dict.fromkeys(_FALSE, False),
    **dict.fromkeys(_NULL, None),
}
_NUMBER_START: Final = frozenset("+-.0123456789")
_INT: Final = re.compile(r"[-+]?(?:0[bB][01]+|0[oO]?[0-7]+|0[xX][0-9a-fA-F]+|0|[1-9][0-9]*)")
_FLOAT: Final = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_NOT_FINITE: Final = re.compile(r"[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN)")
_BASES: Final = {"0b": 2, "0o": 8, "0x": 16}
_MAX_NUMBER_LENGTH: Final = 400
"""Maximum length of a number. Python parses digits in quadratic time, and longer numbers are out of range anyway."""


class NotJsonError(ValueError):
    """The number cannot be represented in JSON without loss."""


def parse_plain_scalar(text: str) -> JsonScalar:
    """Return the value of an unquoted, untagged scalar.

    Raises:
        NotJsonError: the value is NaN, infinite, or an integer beyond ±2^53.
    """
    if text in _WORDS:
        return _WORDS[text]
    if text[0] in _NUMBER_START:
        return _parse_number(text)
    return text


def is_string_scalar(text: str) -> bool:
    """Return True if an unquoted, untagged scalar resolves to a string."""
    if text[:1] not in _NUMBER_START:
        return text not in _WORDS
    try:
        return isinstance(_parse_number(text), str)
    except NotJsonError:
        return False


def normalize_number(value: float) -> int | float:
    """Return a whole number as an int, and any other number unchanged.

    Raises:
        NotJsonError: the value is NaN, infinite, or an integer beyond ±2^53.
    """
    if value != value or value in (float("inf"), float("-inf")):  # noqa: PLR0124  NaN is the only value unequal to itself
        raise NotJsonError("it is not finite")
    if value == int(value):
        if abs(value) > MAX_SAFE_INTEGER:
            raise NotJsonError("integers beyond 2^53 lose digits in JSON readers")
        return int(value)
    return value


def _parse_number(text: str) -> JsonScalar:
    plain = text if text[0] == "." else text.replace("_", "")
    is_int = _INT.fullmatch(plain) is not None
    if not is_int and not _FLOAT.fullmatch(plain):
        if _NOT_FINITE.fullmatch(text):
            raise NotJsonError("JSON has no infinity and no NaN")
        return text
    if len(text) > _MAX_NUMBER_LENGTH:
        raise NotJsonError("it has too many digits")
    return normalize_number(_parse_integer(plain) if is_int else float(plain))


def _parse_integer(plain: str) -> int:
    digits = plain.lstrip("+-").lower()
    base = _BASES.get(digits[:2], 8 if len(digits) > 1 and digits.startswith("0") else 10)
    value = int(digits, base) if base != 8 else int(digits.replace("o", ""), 8)
    return -value if plain.startswith("-") else value
