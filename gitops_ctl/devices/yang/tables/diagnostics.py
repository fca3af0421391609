"""Errors and warnings about configuration data, with hints for values that were typed as in a device's CLI."""

import difflib
import ipaddress
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Final, Literal

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.tables.table import Shape
from gitops_ctl.devices.yang.values import format_choices

SEVERAL_VALUES: Final = re.compile(r"[0-9/.]+(?: ?[-,;] ?[0-9/.]+)+")
_WITH_MASK: Final = re.compile(r"([0-9]+(?:\.[0-9]+){3})(?: ?/ ?([0-9]{1,2})| +([0-9]+(?:\.[0-9]+){3}))")
_LENGTH: Final = re.compile(r"/?([0-9]|[12][0-9]|3[0-2])")
_KEYS_BY_FEATURE: Final = {
    "acl": "access_lists",
    "acls": "access_lists",
    "poe": "power_inline",
    "span": "monitor_sessions",
    "standby": "hsrp",
    "stp": "spanning_tree",
    "syslog": "logging",
}
"""Usual names of features whose key is spelled quite differently."""


@dataclass(frozen=True, slots=True)
class MappingDiagnostic:
    """An error or warning at a JSON pointer into the configuration. It never quotes a secret."""

    pointer: str
    message: str
    hint: str = ""
    severity: Literal["error", "warning"] = "error"


def describe_pointer(pointer: str) -> str:
    """Return the dotted keys of a pointer, without list positions."""
    return ".".join(step for step in pointer.split("/")[1:] if not step.isdigit())


def join_pointer(pointer: str, key: str) -> str:
    """Append a key to a JSON pointer."""
    return f"{pointer}/{key.replace('~', '~0').replace('/', '~1')}"


def report_unknown_key(
    pointer: str, key: str, known: Iterable[str], describe_command: Callable[[str], str]
) -> MappingDiagnostic:
    """Return the error for an unknown key in the mapping at `pointer`.

    Its hint names the most similar of the `known` keys, with its command, or lists them if none is similar.
    """
    names = tuple(known)
    commands = {name: describe_command(describe_pointer(f"{pointer}/{name}")) for name in names}
    by_feature = [name for name in names if name == _KEYS_BY_FEATURE.get(key.lower())]
    if similar := by_feature or _find_by_command(key, commands) or difflib.get_close_matches(key[:100], names, n=1):
        hint = f"did you mean {similar[0]}?"
        if commands[similar[0]]:
            hint += f" It sets `{commands[similar[0]]}`"
    else:
        hint = f"use {format_choices(tuple(sorted(names)))}"
        if any(commands.values()):
            hint += "; `gitops-ctl explain 'IOS COMMAND'` finds the key of a command"
    parent = describe_pointer(pointer) or "configuration"
    return MappingDiagnostic(join_pointer(pointer, key), f"unknown key {key[:60]!r} in {parent}", hint)


def _find_by_command(key: str, commands: Mapping[str, str]) -> list[str]:
    """Return the keys whose command is spelled like an unknown key, as `channel-group` is like `channel_group`."""
    words = re.findall(r"[a-z0-9]+", key.lower())
    starts = {name: re.split(r"[<\[]", command)[0] for name, command in commands.items()}
    return [name for name, start in starts.items() if words and re.findall(r"[a-z0-9]+", start.lower()) == words]


def suggest_value(path: str, text: str, leaf: YangNode, dialect_hint: str) -> str:
    """Return a hint for a value `text` that a leaf does not accept, or "". Do not call it with a secret.

    `path` is the dotted key. `dialect_hint` is the driver's own hint. It wins unless the text has a non-ASCII
    character.
    """
    if odd := next((character for character in text if not character.isascii()), None):
        return f"it has the character U+{ord(odd):04X}, which a word processor may have put there; type it again"
    if dialect_hint:
        return dialect_hint
    if any(member.format == "ipv4" for member in leaf.type) and (hint := _suggest_address(path, text, leaf)):
        return hint
    if SEVERAL_VALUES.fullmatch(text) and re.search(r"[,;]|^[0-9]+ ?- ?[0-9]+$", text):
        return "this key takes one value; write one item for each"
    return suggest_choice(text, (name for member in leaf.type for name in member.names))


def suggest_choice(text: str, choices: Iterable[str]) -> str:
    """Return "did you mean X?" with the shortest choice that starts with `text`, ignoring case, or else ""."""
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


def suggest_structure(source: JsonValue, shape: Shape, dialect_hint: str, *, is_item: bool = False) -> str:
    """Return a hint for data that is a value, a list or a mapping where another of these is required."""
    if "mapping" in shape.kinds or (is_item and "mappings" in shape.kinds):
        keys = format_choices(tuple(sorted(shape.children)))
        return dialect_hint or f"write each value after its key, {keys}"
    if shape.kinds & {"values", "mappings"} and not is_item:
        return "write a list, also for one item: start each item with a hyphen, or put them in [ ]"
    return f"if this is text that starts with {'[' if isinstance(source, list) else '{'}, put it in quotes"
