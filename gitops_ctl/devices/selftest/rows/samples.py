"""Sample values for YANG types."""

import re
from collections.abc import Iterator
from functools import cache
from re import _constants, _parser  # type: ignore[attr-defined]
from typing import Any

from gitops_ctl.devices.yang.schema import YangNode, YangType
from gitops_ctl.devices.yang.values import is_valid_value, normalize_value

COMMON_VALUES = (
    "sample",
    "10",
    "1",
    "192.0.2.1",
    "2001:db8::1",
    "2001:db8::/64",
    "192.0.2.0/24",
    "1/0/1",
    "1.10",
    "65000:1",
    "0000.5e00.5301",
    "00:00:5e:00:53:01",
    "2:30",
    "Loopback10",
    "10,20-22",
    "true",
)
"""Tried first. Equal types get equal values, so that a reference names what a prerequisite defines."""

_CHARACTERS = "a1A0.:/- "
_CATEGORIES = {"DIGIT": r"\d", "WORD": r"\w", "SPACE": r"\s", "NOT_DIGIT": r"\D", "NOT_WORD": r"\W", "NOT_SPACE": r"\S"}


@cache
def list_samples(leaf: YangNode) -> tuple[str, ...]:
    """Return sample values that are valid for a YANG leaf.

    Its default comes last, because a device leaves that out, and so it would prove little.
    """
    candidates = dict.fromkeys([*COMMON_VALUES, *(text for member in leaf.type for text in _derive_values(member))])
    default = None if leaf.default is None else normalize_value(leaf, leaf.default)
    valid = [text for text in candidates if is_valid_value(leaf, text)]
    return tuple(sorted(valid, key=lambda text: normalize_value(leaf, text) == default))


def _derive_values(member: YangType) -> Iterator[str]:
    yield from ["false"] if member.base == "boolean" else member.names
    for low, high in member.ranges:
        yield from ["a" * int(low), "1" * int(low)] if member.base == "string" else [str(high), str(low)]
    for pattern in member.patterns:
        yield from list_matches(pattern)


def list_matches(pattern: str) -> list[str]:
    """Return short texts that are likely to match a regular expression."""
    parsed = _parser.parse(re.sub(r"\\p\{\w+\}", "a", pattern))
    return [_build_match(parsed, repeats) for repeats in (1, 0, 4)]


def _build_match(parsed: _parser.SubPattern, repeats: int) -> str:
    text = ""
    for operation, argument in parsed:
        match operation:
            case _constants.LITERAL:
                text += chr(argument)
            case _constants.ANY | _constants.NOT_LITERAL:
                text += "a"
            case _constants.IN:
                text += _pick_character(argument)
            case _constants.BRANCH:
                text += _build_match(argument[1][0], repeats)
            case _constants.SUBPATTERN:
                text += _build_match(argument[3], repeats)
            case _constants.MAX_REPEAT | _constants.MIN_REPEAT:
                low, high, item = argument
                text += _build_match(item, repeats) * min(max(low, repeats), high)
    return text


def _pick_character(members: list[tuple[Any, Any]]) -> str:
    def contains(character: str) -> bool:
        return any(
            (operation is _constants.LITERAL and ord(character) == argument)
            or (operation is _constants.RANGE and argument[0] <= ord(character) <= argument[1])
            or (operation is _constants.CATEGORY and re.match(_CATEGORIES[argument.name[9:]], character))
            for operation, argument in members
        )

    is_negated = members[0][0] is _constants.NEGATE
    return next((item for item in (*_CHARACTERS, *map(chr, range(33, 127))) if contains(item) != is_negated), "a")
