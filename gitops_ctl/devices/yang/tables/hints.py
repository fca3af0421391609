"""Suggests how to write a value in the data that was typed as on the command line of a device."""

import ipaddress
import re
from collections.abc import Iterable
from typing import Final

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.yang.dialect import Dialect
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tables.table import Shape
from gitops_ctl.devices.yang.values import format_choices

SEVERAL_VALUES: Final = re.compile(r"[0-9/.]+(?: ?[-,;] ?[0-9/.]+)+")
_WITH_MASK: Final = re.compile(r"([0-9]+(?:\.[0-9]+){3})(?: ?/ ?([0-9]{1,2})| +([0-9]+(?:\.[0-9]+){3}))")
_LENGTH: Final = re.compile(r"/?([0-9]|[12][0-9]|3[0-2])")


def suggest_value(path: str, text: str, leaf: YangNode, dialect: Dialect) -> str:
    """Return a hint for a text that a leaf does not accept, or nothing. Do not call it with a secret."""
    if odd := next((character for character in text if not character.isascii()), None):
        return f"it has the character U+{ord(odd):04X}, which a word processor may have put there; type it again"
    if hint := dialect.suggest_value(path, text):
        return hint
    if any(member.format == "ipv4" for member in leaf.type) and (hint := _suggest_address(path, text, leaf)):
        return hint
    if SEVERAL_VALUES.fullmatch(text) and re.search(r"[,;]|^[0-9]+ ?- ?[0-9]+$", text):
        return "this key takes one value; write one item for each"
    return suggest_choice(text, (name for member in leaf.type for name in member.names))


def suggest_choice(text: str, choices: Iterable[str]) -> str:
    """Return a hint if the text is one of the choices in another case, or abbreviates one."""
    matching = list(dict.fromkeys(choice for choice in choices if text and choice.lower().startswith(text.lower())))
    return f"did you mean {min(matching, key=len)}?" if matching else ""


def _suggest_address(path: str, text: str, leaf: YangNode) -> str:
    if path.endswith(("mask", "wildcard")):
        length = _LENGTH.fullmatch(text)
        is_wildcard = path.endswith(("wildcard", "prefix_mask"))
        return f"write {_format_mask(int(length[1]), is_wildcard=is_wildcard)}" if length else ""
    if any("/" in pattern for member in leaf.type for pattern in member.patterns):
        return "write the prefix with its length, such as 192.0.2.0/24"
    if pair := _WITH_MASK.fullmatch(text):
        return f"write only {pair[1]} here; a mask has its own key, and is written with dots"
    return "write the numbers without leading zeros" if re.search(r"(?:^|\.)0[0-9]", text) else ""


def _format_mask(length: int, *, is_wildcard: bool) -> str:
    network = ipaddress.IPv4Network((0, length))
    return str(network.hostmask if is_wildcard else network.netmask)


def suggest_structure(source: JsonValue, shape: Shape, dialect: Dialect, *, is_item: bool = False) -> str:
    """Return a hint for data that is a value, a list or a mapping where another of these is required."""
    if "mapping" in shape.kinds or (is_item and "mappings" in shape.kinds):
        keys = format_choices(tuple(sorted(shape.children)))
        return dialect.suggest_mapping(shape) or f"write each value after its key, {keys}"
    if shape.kinds & {"values", "mappings"} and not is_item:
        return "write a list, also for one item: start each item with a hyphen, or put them in [ ]"
    return f"if this is text that starts with {'[' if isinstance(source, list) else '{'}, put it in quotes"
