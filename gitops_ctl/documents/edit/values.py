"""Convert YAML nodes to JSON values, and format new values as YAML."""

import enum
import json
import re
from collections.abc import Mapping, Sequence
from typing import Final, TypeAlias, TypeGuard

from gitops_ctl.core.json_value import JsonScalar, JsonValue
from gitops_ctl.documents.edit.errors import SpliceRefused
from gitops_ctl.documents.edit.nodes import TextPosition, YamlNode
from gitops_ctl.documents.parsing.scalars import NotJsonError, is_string_scalar, parse_plain_scalar

_MAX_ALIAS_NODES: Final = 200_000
"""Maximum number of nodes that aliases may add to one document."""

_MAX_DEPTH: Final = 128
"""Maximum depth after alias expansion. This also stops recursive aliases."""

_SAFE_WORD: Final = r"[A-Za-z0-9/._](?:[A-Za-z0-9/._@+=-]|:(?=[A-Za-z0-9/._]))*"
_SAFE: Final = re.compile(f"{_SAFE_WORD}(?: {_SAFE_WORD})*")
_AMBIGUOUS: Final = re.compile(r"[0-9][0-9_.:]*:[0-9_.:]*|[0-9]{4}-.*|\.{3}.*|[0-9.]+[eE][0-9]+.*|0[0-9a-zA-Z_]+")
"""Plain scalars that some parsers read as times, dates or numbers."""


class Absent(enum.Enum):
    """Marks a missing field, as distinct from JSON null."""

    ABSENT = "absent"


ABSENT: Final = Absent.ABSENT
MaybeValue: TypeAlias = "JsonValue | Absent"


class NodeReader:
    """Reads values from the YAML nodes of one document, following aliases and merge keys.

    Its methods raise SpliceRefused for an undefined alias, or if alias expansion exceeds the limits. With
    `keeps_spelling`, a number that would be written back differently, such as `0101` or `2.10`, is read as text.
    """

    def __init__(self, root: YamlNode, *, keeps_spelling: bool = False) -> None:
        self._keeps_spelling = keeps_spelling
        nodes = list(root.walk())
        anchors: dict[str, YamlNode] = {}
        self._targets: dict[TextPosition, YamlNode | None] = {}
        for node in nodes:  # an anchor may be redefined; an alias refers to the latest definition
            if node.anchor:
                anchors[node.anchor] = node
            elif node.kind == "alias":
                self._targets[node.start] = anchors.get(node.value)
        self._remaining = _MAX_ALIAS_NODES + 2 * len(nodes)

    def get_value(self, node: YamlNode, depth: int = 0) -> JsonValue:
        """Return the JSON value of a node."""
        self._spend(depth)
        node = self.resolve_alias(node)
        if node.kind == "scalar":
            value = parse_scalar(node)
            is_respelt = self._keeps_spelling and type(value) in (int, float) and to_token(value) != node.value
            return node.value if is_respelt else value
        if node.kind == "list":
            return [self.get_value(item, depth + 1) for item in node.items]
        merged: dict[str, JsonValue] = {}
        for source in reversed(self._get_merge_sources(node)):
            child = self.get_value(source, depth + 1)
            merged |= child if isinstance(child, dict) else {}
        own = {
            key.value: self.get_value(child, depth + 1)
            for key, child in node.entries
            if key.kind == "scalar" and not key.is_merge
        }
        return merged | own

    def get_child(self, node: YamlNode, step: str, depth: int = 0) -> YamlNode | None:
        """Return the child of `node` at the key or index `step`, including one that a merge key supplies, or None."""
        node = self.resolve_alias(node)
        if node.kind == "list":
            return node.items[int(step)] if step.isdecimal() and int(step) < len(node.items) else None
        own = node.get_entry(step)
        return own[1] if own is not None else self.get_merged_child(node, step, depth)

    def get_merged_child(self, node: YamlNode, step: str, depth: int = 0) -> YamlNode | None:
        """Return the child named `step` that a merge key (`<<`) of `node` supplies, or None."""
        self._spend(depth)
        result = (self.get_child(source, step, depth + 1) for source in self._get_merge_sources(node))
        return next((item for item in result if item is not None), None)

    def resolve_alias(self, node: YamlNode) -> YamlNode:
        """Return the target of an alias, or the node itself."""
        self._spend()
        if node.kind != "alias":
            return node
        target = self._targets.get(node.start)
        if target is None:
            raise SpliceRefused("Aliased", "an alias refers to an undefined anchor", line=node.start.line + 1)
        return target

    def _spend(self, depth: int = 0) -> None:
        if depth > _MAX_DEPTH:
            raise SpliceRefused("Aliased", f"aliases are recursive or nest deeper than {_MAX_DEPTH} levels")
        self._remaining -= 1
        if self._remaining < 0:
            raise SpliceRefused("TooLarge", "aliases expand the document too much")

    def _get_merge_sources(self, node: YamlNode) -> list[YamlNode]:
        sources = [child for key, child in node.entries if key.is_merge]
        return [item for source in sources for item in (source.items if source.kind == "list" else (source,))]


def parse_scalar(node: YamlNode) -> JsonScalar:
    """Return the JSON value of a YAML scalar. Quoted, block and tagged scalars stay strings.

    So do numbers that JSON cannot represent.
    """
    if node.style or node.tag:
        return node.value
    try:
        return parse_plain_scalar(node.value)
    except NotJsonError:
        return node.value


def is_equivalent(first: MaybeValue, other: MaybeValue) -> bool:
    """Compare values, treating a scalar as equal to its string form: Helm values use both `true` and `"true"`."""
    if isinstance(first, Absent) or isinstance(other, Absent):
        return first is other
    if isinstance(first, Mapping) and isinstance(other, Mapping):
        return first.keys() == other.keys() and all(is_equivalent(first[key], other[key]) for key in first)
    if is_list(first) and is_list(other):
        return len(first) == len(other) and all(map(is_equivalent, first, other, strict=True))
    if is_scalar(first) and is_scalar(other):
        return first is other is None or (
            first is not None and other is not None and to_token(first) == to_token(other)
        )
    return False


def to_token(value: JsonScalar) -> str:
    """Return the string form of a scalar: `true`, `7445`, `null`."""
    return value if isinstance(value, str) else json.dumps(value)


def format_scalar(value: JsonScalar, *, style: str = "") -> str:
    """Format a scalar as YAML, with quotes if a string needs them. `style` is that of the value it replaces.

    A quoted style is kept if possible, even for a number or boolean. None is always `null`.
    """
    text = to_token(value)
    if value is None:
        return text
    if style == "'" and text.isprintable():
        return "'" + text.replace("'", "''") + "'"
    if style or (isinstance(value, str) and not _is_plain(text)):
        return _double_quote(text)
    return text


def format_block(value: JsonValue, *, indent: int, step: int) -> list[str]:
    """Format a mapping's fields or a list's items as YAML block lines at column `indent`, nested by `step` columns."""
    pad = " " * indent
    lines: list[str] = []
    if isinstance(value, Mapping):
        for name, child in value.items():
            lines += format_entry(name, child, indent=indent, step=step)
    elif is_list(value):
        for item in value:
            lines += [
                f"{pad}- {line}" if first else f"{pad}  {line}" for first, line in _format_item_body(item, step=step)
            ]
    return lines


def format_entry(name: str, value: JsonValue, *, indent: int, step: int) -> list[str]:
    """Return the YAML lines of a mapping's field at column `indent`. Nested values are indented by `step` more."""
    key = " " * indent + format_scalar(name) + ":"
    if is_block(value):
        return [key, *format_block(value, indent=indent + step, step=step)]
    return [f"{key} {_format_inline(value)}"]


def format_item(value: JsonValue, *, indent: int, gap: int, step: int) -> list[str]:
    """Return the YAML lines of a list item with its dash at column `indent`.

    `gap` is the distance from the dash to the item, and `step` the indentation of nested values.
    """
    dash = " " * indent + "-" + " " * (gap - 1)
    pad = " " * (indent + gap)
    return [(dash if first else pad) + line for first, line in _format_item_body(value, step=step)]


def is_block(value: JsonValue) -> bool:
    """Return True for a non-empty mapping or list, which needs its own lines in YAML."""
    return not is_scalar(value) and bool(value)


def _format_item_body(value: JsonValue, *, step: int) -> list[tuple[bool, str]]:
    lines = format_block(value, indent=0, step=step) if is_block(value) else [_format_inline(value)]
    return [(index == 0, line) for index, line in enumerate(lines)]


def _format_inline(value: JsonValue) -> str:
    if isinstance(value, Mapping):
        return "{}"
    return format_scalar(value) if is_scalar(value) else "[]"


def _is_plain(text: str) -> bool:
    return bool(_SAFE.fullmatch(text)) and is_string_scalar(text) and not _AMBIGUOUS.fullmatch(text)


def _double_quote(text: str) -> str:
    quoted = json.dumps(text, ensure_ascii=False)
    return "".join(character if character.isprintable() else _escape(character) for character in quoted)


def _escape(character: str) -> str:
    number = ord(character)
    return f"\\u{number:04x}" if number < 0x10000 else f"\\U{number:08x}"


def is_list(value: MaybeValue) -> TypeGuard[Sequence[JsonValue]]:
    """Return True for a list or tuple."""
    return isinstance(value, (list, tuple))


def is_scalar(value: MaybeValue) -> TypeGuard[JsonScalar]:
    """Return True for a string, number, boolean or null."""
    return value is None or isinstance(value, (str, int, float))
