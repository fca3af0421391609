"""Parse YAML into nodes with exact positions. Aliases, anchors, tags and styles are kept as written."""

import sys
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final, Literal, NamedTuple, Protocol, TypeAlias

import yaml
from yaml._yaml import CParser

from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.documents.edit.errors import SpliceRefused

MERGE: Final = "<<"
_MAX_DEPTH: Final = 100
MAX_EDITABLE_NODES: Final = 100_000
"""Maximum number of keys and values in an editable text. Each edit parses the text again."""


class _Mark(Protocol):
    line: int
    column: int


class TextPosition(NamedTuple):
    """A 0-based line and column."""

    line: int
    column: int


@dataclass(frozen=True, slots=True)
class YamlNode:
    """A YAML node or alias.

    Attributes:
        start, end: `end` is exclusive, and exact only for single-line scalars and flow collections.
        value: the text of a scalar or the name of an alias.
        style: `"`, `'`, `|`, `>` or empty (plain) for a scalar; `flow` or `block` for a collection.
        tag, anchor: as written, or empty.
        entries: the key and value nodes of a mapping.
        items: the items of a list.
    """

    kind: Literal["scalar", "mapping", "list", "alias"]
    start: TextPosition
    end: TextPosition
    value: str = ""
    style: str = ""
    tag: str = ""
    anchor: str = ""
    entries: tuple[tuple[YamlNode, YamlNode], ...] = ()
    items: tuple[YamlNode, ...] = ()

    @property
    def is_merge(self) -> bool:
        return self.kind == "scalar" and self.style == "" and self.value == MERGE

    @property
    def children(self) -> tuple[tuple[str | None, YamlNode | None, YamlNode], ...]:
        """The (pointer segment, key, value) of each child. List items have no key; non-scalar keys have no segment."""
        if self.kind == "list":
            return tuple((str(index), None, item) for index, item in enumerate(self.items))
        return tuple((key.value if key.kind == "scalar" else None, key, value) for key, value in self.entries)

    def get_entry(self, name: str) -> tuple[YamlNode, YamlNode] | None:
        """Return the key and value nodes of a mapping's own field, or None. Merge keys are not followed."""
        return next((entry for entry in self.entries if entry[0].kind == "scalar" and entry[0].value == name), None)

    def walk(self) -> Iterator[YamlNode]:
        """Yield this node and its descendants in source order."""
        yield self
        for key, value in self.entries:
            yield from key.walk()
            yield from value.walk()
        for item in self.items:
            yield from item.walk()


Shape: TypeAlias = tuple[object, ...]
"""A node without positions. Two texts are equivalent if their shapes are equal."""


def read_nodes(text: str, *, line_offset: int = 0, read_only: bool = False) -> tuple[YamlNode, ...]:
    """Return the root node of each document. An empty document is an empty scalar.

    Args:
        line_offset: the number of file lines before this text, for error messages.
        read_only: also accept a text that is too large to edit.

    Raises:
        SpliceRefused: the text is not YAML, is a template, is nested too deeply, has a duplicate key, or is too large
            to edit.
    """
    maximum = sys.maxsize if read_only else MAX_EDITABLE_NODES
    try:
        with pause_gc():
            roots = _Builder(CParser(text.encode()), line_offset=line_offset, maximum=maximum).read_documents()
    except yaml.YAMLError as error:
        raise _convert_yaml_error(error, text=text, line_offset=line_offset) from None
    except UnicodeDecodeError:
        raise SpliceRefused("NotYaml", "not YAML: the escapes in a tag are not valid UTF-8") from None
    for root in roots:
        _require_plain_keys(root, line_offset=line_offset)
    return roots


def get_shape(node: YamlNode) -> Shape:
    """Return a node and its descendants as nested tuples without positions, for comparing two texts."""
    children = tuple((None if key is None else get_shape(key), get_shape(value)) for _, key, value in node.children)
    return (*_get_attributes(node), children)


def get_shape_with(node: YamlNode, overrides: Mapping[tuple[str, ...], Shape | None]) -> Shape:
    """Return a node as nested tuples without positions, as `get_shape` does, with some descendants replaced.

    `overrides` has the replacement for each non-empty path. None leaves that descendant out.
    """
    by_step: dict[str, dict[tuple[str, ...], Shape | None]] = {}
    for path, other in overrides.items():
        by_step.setdefault(path[0], {})[path[1:]] = other
    children: list[tuple[Shape | None, Shape]] = []
    for step, key, value in node.children:
        inside = by_step.get(step) if step is not None else None
        kept = get_shape(value) if inside is None else inside[()] if () in inside else get_shape_with(value, inside)
        if kept is not None:
            children.append((None if key is None else get_shape(key), kept))
    return (*_get_attributes(node), tuple(children))


def _get_attributes(node: YamlNode) -> Shape:
    return (node.kind, node.tag, node.anchor, node.style, node.value)


class _Builder:
    """Builds nodes from parser events."""

    def __init__(self, parser: CParser, *, line_offset: int, maximum: int) -> None:
        self._parser = parser
        self._line_offset = line_offset
        self._maximum = maximum
        self._remaining = maximum
        self._depth = 0

    def read_documents(self) -> tuple[YamlNode, ...]:
        roots = []
        while not self._parser.check_event(yaml.StreamEndEvent):
            if self._parser.check_event(yaml.DocumentStartEvent):
                self._next()
                roots.append(self._read_node())
            self._next()
        return tuple(roots)

    def _next(self) -> yaml.Event:
        event = self._parser.get_event()
        assert event is not None, "the end of the stream is an event"
        return event

    def _read_node(self) -> YamlNode:
        event = self._next()
        start = _to_position(event.start_mark)
        end = _to_position(event.end_mark)
        self._remaining -= 1
        if self._remaining < 0:
            message = f"the text has more than {self._maximum} keys and values, too many to edit in place"
            raise SpliceRefused("TooLarge", message, line=start.line + 1 + self._line_offset)
        if isinstance(event, yaml.AliasEvent):
            return YamlNode("alias", start, end, value=event.anchor or "")
        tag = getattr(event, "tag", None) or ""
        anchor = getattr(event, "anchor", None) or ""
        if isinstance(event, yaml.ScalarEvent):
            return YamlNode(
                "scalar", start, end, value=event.value or "", style=event.style or "", tag=tag, anchor=anchor
            )
        assert isinstance(event, yaml.CollectionStartEvent)
        self._depth += 1
        if self._depth > _MAX_DEPTH:
            raise SpliceRefused(
                "NotYaml", f"nested deeper than {_MAX_DEPTH} levels", line=start.line + 1 + self._line_offset
            )
        node = self._read_collection(event, start, tag=tag, anchor=anchor)
        self._depth -= 1
        return node

    def _read_collection(
        self, event: yaml.CollectionStartEvent, start: TextPosition, *, tag: str, anchor: str
    ) -> YamlNode:
        style = "flow" if event.flow_style else "block"
        if isinstance(event, yaml.MappingStartEvent):
            entries = []
            while not self._parser.check_event(yaml.MappingEndEvent):
                entries.append((self._read_node(), self._read_node()))
            end = _to_position(self._next().end_mark)
            return YamlNode("mapping", start, end, style=style, tag=tag, anchor=anchor, entries=tuple(entries))
        items = []
        while not self._parser.check_event(yaml.SequenceEndEvent):
            items.append(self._read_node())
        end = _to_position(self._next().end_mark)
        return YamlNode("list", start, end, style=style, tag=tag, anchor=anchor, items=tuple(items))


def _to_position(mark: _Mark | None) -> TextPosition:
    assert mark is not None, "the parser marks every event"
    return TextPosition(mark.line, mark.column)


def _convert_yaml_error(error: yaml.YAMLError, *, text: str, line_offset: int) -> SpliceRefused:
    mark = getattr(error, "problem_mark", None) or getattr(error, "context_mark", None)
    line = mark.line + 1 + line_offset if mark is not None else 0
    if "{{" in text or "{%" in text:
        return SpliceRefused("Templated", "the text is a template, not YAML", line=line)
    problem = getattr(error, "problem", None) or "it cannot be read"
    return SpliceRefused("NotYaml", f"not YAML: {problem}", line=line)


def _require_plain_keys(root: YamlNode, *, line_offset: int) -> None:
    for node in root.walk():
        seen: dict[str, int] = {}
        for key, _ in node.entries:
            line = key.start.line + 1 + line_offset
            if key.kind == "mapping" and key.style == "flow":
                raise SpliceRefused("Templated", "found template braces where YAML expects a value", line=line)
            if key.kind != "scalar":
                continue
            if key.value in seen:
                first = f"a key appears twice, first on line {seen[key.value]}"
                raise SpliceRefused("DuplicateKey", first, line=line)
            seen[key.value] = line
