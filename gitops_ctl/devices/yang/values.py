"""Validates leaf values against their YANG types and normalizes them for comparison."""

import ipaddress
import re
from decimal import Decimal
from functools import cache, lru_cache
from typing import Final

import jsonschema_rs

from gitops_ctl.devices.yang.schema import YangNode, YangType

_INTEGER: Final = re.compile(r"[+-]?[0-9]{1,20}")
_DECIMAL: Final = re.compile(r"[+-]?[0-9]{1,20}(\.[0-9]{1,18})?")
_FORMAT_NAMES: Final = {"ipv4": "an IPv4 address", "ipv6": "an IPv6 address", "mac": "a MAC address"}
_MAX_NAMES_SHOWN: Final = 12


@cache
def compile_pattern(pattern: str) -> jsonschema_rs.Validator:
    """Compile a YANG pattern into a validator that matches whole strings.

    Its engine takes linear time, because the values come from users.
    """
    schema = {"type": "string", "pattern": f"^(?:{pattern})$"}
    return jsonschema_rs.validator_for(schema, pattern_options=jsonschema_rs.RegexOptions())


def _is_within(number: float, member: YangType) -> bool:
    return not member.ranges or any(low <= number <= high for low, high in member.ranges)


def accepts_text(member: YangType, text: str) -> bool:
    """Return True if the text is a valid value of a YANG type that is not a union."""
    match member.base:
        case "integer":
            return _INTEGER.fullmatch(text) is not None and _is_within(int(text), member)
        case "decimal":
            return _DECIMAL.fullmatch(text) is not None and _is_within(float(text), member)
        case "boolean":
            return text in {"true", "false"}
        case "enumeration":
            return text in member.names
        case "empty":
            return not text
        case "string":
            return (
                _is_within(len(text), member)
                and all(compile_pattern(pattern).is_valid(text) for pattern in member.patterns)
                and not any(compile_pattern(pattern).is_valid(text) for pattern in member.inverted_patterns)
            )


@lru_cache(maxsize=4096)
def is_valid_value(leaf: YangNode, text: str) -> bool:
    """Return True if the leaf's type accepts the text."""
    return any(accepts_text(member, text) for member in leaf.type)


def find_enumeration_name(leaf: YangNode, text: str) -> str | None:
    """Return the name in a leaf's enumeration that stands for the number `text`, such as `ef` for 46, or None."""
    for member in leaf.type:
        if member.numbers and _INTEGER.fullmatch(text) and int(text) in member.numbers:
            return member.names[member.numbers.index(int(text))]
    return None


@lru_cache(maxsize=4096)
def normalize_value(leaf: YangNode, text: str) -> str:
    """Return one spelling for all values that a device treats as equal."""
    normalize = leaf.compare.normalize if leaf.compare else None
    return normalize(text.strip()) if normalize else _normalize_by_type(leaf, text.strip())


def _normalize_by_type(leaf: YangNode, text: str) -> str:
    for member in leaf.type:
        if member.base == "integer" and accepts_text(member, text):
            return str(int(text))
        if member.base == "decimal" and accepts_text(member, text):
            return f"{Decimal(text).normalize():f}"
        if member.numbers and text in member.names and (number := member.numbers[member.names.index(text)]) is not None:
            return str(number)
        if member.format == "ipv6" and ":" in text and (address := _normalize_ipv6(text)):
            return address
        if member.format == "mac" and accepts_text(member, text):
            return re.sub(r"[.:-]", "", text).lower()
    return text.replace("\r\n", "\n")


def _normalize_ipv6(text: str) -> str | None:
    address, slash, length = text.partition("/")
    try:
        return f"{ipaddress.IPv6Address(address)}{slash}{length}"
    except ValueError:
        return None


def describe_type(leaf: YangNode) -> str:
    """Describe the valid values of a leaf, such as "an integer from 1 to 4094", for an error message."""
    return ", or ".join(dict.fromkeys(_describe_member(member) for member in leaf.type))


def format_choices(names: tuple[str, ...]) -> str:
    """Return "one of a, b, c", shortened if there are many."""
    more = len(names) - _MAX_NAMES_SHOWN
    return f"one of {', '.join(names[:_MAX_NAMES_SHOWN])}" + (f" and {more} more" if more > 0 else "")


def _describe_member(member: YangType) -> str:
    ranges = " or ".join(str(low) if low == high else f"{low} to {high}" for low, high in member.ranges[:4])
    if member.base in {"integer", "decimal"}:
        return f"{'an integer' if member.base == 'integer' else 'a number'}{f' from {ranges}' if ranges else ''}"
    if member.base == "enumeration":
        return format_choices(member.names)
    if member.base != "string":
        return "true or false"
    if member.format:
        has_length = any("/" in pattern for pattern in member.patterns)
        return _FORMAT_NAMES[member.format] + (" with a prefix length" if has_length else "")
    matching = f" that matches {member.patterns[0][:80]}" if member.patterns else ""
    return f"a string{f' of {ranges} characters' if ranges else ''}{matching}"
