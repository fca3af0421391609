"""Strictly decode an inventory snapshot: scalars stay strings, and the text is parsed once.

Messages give positions but never quote the text, which may be a server's response. Aliases, anchors, merge keys and
tags are rejected, so a document cannot expand beyond its size.
"""

import enum
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

import yaml
from yaml._yaml import CParser

from gitops_ctl.core.canonical import digest

MAX_BYTES: Final = 2**20
"""The size limit of a snapshot."""
_FIELDS: Final = ("apiVersion", "kind", "revision", "nodes")
_NULLS: Final = frozenset({"", "~", "null", "Null", "NULL"})
_MAX_DEPTH: Final = 16
_MERGE: Final = "<<"


class SnapshotRule(enum.IntEnum):
    """The rules that a snapshot must satisfy, in the order in which their problems are reported."""

    SYNTAX = enum.auto()
    UNKNOWN_FIELD = enum.auto()
    DUPLICATE_KEY = enum.auto()
    SINGLE_DOCUMENT = enum.auto()
    TRAILING_CONTENT = enum.auto()
    API_VERSION = enum.auto()
    REVISION = enum.auto()
    NODES_REQUIRED = enum.auto()
    NODE_SELECTED = enum.auto()
    DECLARED_LEVEL = enum.auto()
    WRITABLE_KEY = enum.auto()
    LABEL_VALUE = enum.auto()
    COARSER_LEVELS = enum.auto()
    SINGLE_PARENT = enum.auto()
    REGION_AND_ZONE = enum.auto()
    DROP_GUARD = enum.auto()


class SnapshotPosition(NamedTuple):
    """A one-based position in the text of a snapshot."""

    line: int = 1
    column: int = 1


class SnapshotProblem(NamedTuple):
    """A reason to reject a revision.

    Attributes:
        rule: the rule that is violated.
        node: the Node concerned; empty if the problem is about the document.
        level: the index of the level in the spec, or the number of levels for a key that is not a level.
        hint: how to fix it, if the message does not make that obvious.
    """

    rule: SnapshotRule
    message: str
    node: str = ""
    level: int = 0
    position: SnapshotPosition = SnapshotPosition()
    hint: str = ""

    @property
    def rank(self) -> tuple[int, str, int, SnapshotPosition, str]:
        """The sort key: rule, then Node, then level."""
        return self.rule, self.node, self.level, self.position, self.message


Path = tuple[str, ...]


@dataclass(frozen=True, slots=True)
class TopologySnapshot:
    """A decoded snapshot.

    Attributes:
        nodes: the labels of each Node; None if the field is missing or null.
        positions: the position of `("revision",)`, `("nodes", node)` and `("nodes", node, key)`.
    """

    api_version: str
    revision: str
    nodes: Mapping[str, Mapping[str, str]] | None
    positions: Mapping[Path, SnapshotPosition] = field(default_factory=dict, repr=False)
    kind: str = ""

    @property
    def digest(self) -> str:
        """A hash of the revision and the labels of each Node. Comments and layout do not count."""
        return digest({"revision": self.revision, "nodes": self.nodes})

    def position(self, *path: str) -> SnapshotPosition:
        """Return the position of a field, or of its nearest ancestor."""
        while path and path not in self.positions:
            path = path[:-1]
        return self.positions.get(path, SnapshotPosition())


@dataclass(frozen=True, slots=True)
class DecodeResult:
    """Either a decoded snapshot, or None and the problems that prevent decoding it."""

    snapshot: TopologySnapshot | None
    problems: tuple[SnapshotProblem, ...] = ()


def sort_problems(problems: Iterator[SnapshotProblem] | list[SnapshotProblem]) -> tuple[SnapshotProblem, ...]:
    """Sort and deduplicate problems. The first one is reported in the status."""
    return tuple(sorted(set(problems), key=lambda problem: problem.rank))


def decode(text: str | bytes) -> DecodeResult:
    """Decode the YAML text of an inventory snapshot. Invalid input is returned as problems, not raised."""
    try:
        data = text.encode() if isinstance(text, str) else text
    except UnicodeEncodeError:
        return DecodeResult(None, (SnapshotProblem(SnapshotRule.SYNTAX, "is not valid Unicode"),))
    if len(data) > MAX_BYTES:
        return DecodeResult(None, (SnapshotProblem(SnapshotRule.SYNTAX, f"is larger than {MAX_BYTES} bytes"),))
    reader = _EventReader(data)
    root = reader.document()
    snapshot = None if root is None else _SnapshotBuilder(reader.problems).read(root)
    problems = sort_problems(reader.problems)
    return DecodeResult(None if problems else snapshot, problems)


@dataclass(frozen=True, slots=True)
class _Scalar:
    position: SnapshotPosition
    text: str
    is_null: bool


@dataclass(frozen=True, slots=True)
class _Mapping:
    position: SnapshotPosition
    entries: tuple[tuple[_Scalar, _Node], ...]


@dataclass(frozen=True, slots=True)
class _Other:
    """A list, or an alias that has already been rejected."""

    position: SnapshotPosition
    is_rejected: bool = False


_Node = _Scalar | _Mapping | _Other


class _TooDeepError(Exception):
    pass


class _EventReader:
    """Builds nodes from parser events and reports YAML-level problems."""

    def __init__(self, data: bytes) -> None:
        self.problems: list[SnapshotProblem] = []
        self._data = data
        self._root: _Node | None = None

    def document(self) -> _Node | None:
        """Return the root of the first document, or None if there is none or the text cannot be parsed.

        A second document is recorded as a problem.
        """
        parser = CParser(self._data)
        try:
            self._read(parser)
        except yaml.YAMLError as error:
            rule, message = (
                (SnapshotRule.SYNTAX, "cannot be read as YAML")
                if self._root is None
                else (SnapshotRule.TRAILING_CONTENT, "has content after the document")
            )
            self._add(rule, message, _error_position(error))
            return None
        except UnicodeDecodeError:  # in the escapes of a tag
            self._add(SnapshotRule.SYNTAX, "cannot be read as YAML", SnapshotPosition())
            return None
        except _TooDeepError:
            self._add(SnapshotRule.SYNTAX, "is nested too deeply for a snapshot", SnapshotPosition())
            return None
        finally:
            parser.dispose()
        return self._root

    def _read(self, parser: CParser) -> None:
        while (event := parser.get_event()) is not None:
            if not isinstance(event, yaml.DocumentStartEvent):
                continue
            if self._root is not None:
                self._add(SnapshotRule.SINGLE_DOCUMENT, "has more than one document", _event_position(event))
                return
            self._root = self._node(parser, parser.get_event(), 0)
        if self._root is None:
            self._add(SnapshotRule.SYNTAX, "is empty", SnapshotPosition())

    def _node(self, parser: CParser, event: yaml.Event | None, depth: int) -> _Node:
        if depth > _MAX_DEPTH:
            raise _TooDeepError
        position = _event_position(event)
        if isinstance(event, yaml.AliasEvent):
            self._add(SnapshotRule.SYNTAX, "an alias is not allowed in a snapshot", position)
            return _Other(position, is_rejected=True)
        self._reject_anchor_and_tag(event, position)
        if isinstance(event, yaml.ScalarEvent):
            return _Scalar(position, event.value, not event.style and event.value in _NULLS)
        if isinstance(event, yaml.MappingStartEvent):
            return self._mapping(parser, position, depth)
        while not isinstance(event := parser.get_event(), yaml.SequenceEndEvent):
            self._node(parser, event, depth + 1)
        return _Other(position)

    def _reject_anchor_and_tag(self, event: yaml.Event | None, position: SnapshotPosition) -> None:
        if getattr(event, "anchor", None) is not None:
            self._add(SnapshotRule.SYNTAX, "an anchor is not allowed in a snapshot", position)
        if getattr(event, "tag", None) is not None:
            self._add(SnapshotRule.SYNTAX, "a tag is not allowed in a snapshot", position)

    def _mapping(self, parser: CParser, position: SnapshotPosition, depth: int) -> _Node:
        entries: list[tuple[_Scalar, _Node]] = []
        lines: dict[str, int] = {}
        while not isinstance(event := parser.get_event(), yaml.MappingEndEvent):
            is_plain = isinstance(event, yaml.ScalarEvent) and not event.style
            key = self._node(parser, event, depth + 1)
            value = self._node(parser, parser.get_event(), depth + 1)
            if not isinstance(key, _Scalar):
                self._add(SnapshotRule.SYNTAX, "a key must be a string", key.position)
                continue
            if is_plain and key.text == _MERGE:
                self._add(SnapshotRule.SYNTAX, "a merge key is not allowed in a snapshot", key.position)
            elif key.text in lines:
                self._add(
                    SnapshotRule.DUPLICATE_KEY, f"duplicate key, first set in line {lines[key.text]}", key.position
                )
            lines.setdefault(key.text, key.position.line)
            entries.append((key, value))
        return _Mapping(position, tuple(entries))

    def _add(self, rule: SnapshotRule, message: str, position: SnapshotPosition) -> None:
        self.problems.append(SnapshotProblem(rule, message, position=position))


class _SnapshotBuilder:
    """Builds the snapshot from parsed YAML nodes and reports unknown fields and wrong types."""

    def __init__(self, problems: list[SnapshotProblem]) -> None:
        self._problems = problems
        self._positions: dict[Path, SnapshotPosition] = {}

    def read(self, root: _Node) -> TopologySnapshot:
        entries = dict(self._members(root, ()))
        for name, (key, _) in entries.items():
            if name not in _FIELDS:
                self._reject(
                    SnapshotRule.UNKNOWN_FIELD, f"unknown field; a snapshot has {', '.join(_FIELDS)}", key.position
                )
        nodes = entries.get("nodes")
        return TopologySnapshot(
            self._text(entries.get("apiVersion")),
            self._text(entries.get("revision")),
            None if nodes is None or _is_null(nodes[1]) else self._nodes(nodes[1]),
            self._positions,
            kind=self._text(entries.get("kind")),
        )

    def _nodes(self, node: _Node) -> Mapping[str, Mapping[str, str]]:
        return {
            name: {key: self._text(entry) for key, entry in self._members(value, ("nodes", name))}
            for name, (_, value) in self._members(node, ("nodes",))
        }

    def _members(self, node: _Node, path: Path) -> Iterator[tuple[str, tuple[_Scalar, _Node]]]:
        if not isinstance(node, _Mapping):
            if not _is_null(node):
                self._reject_type("must be a mapping", node)
            return
        for key, value in node.entries:
            self._positions[(*path, key.text)] = key.position
            yield key.text, (key, value)

    def _text(self, entry: tuple[_Scalar, _Node] | None) -> str:
        if entry is None:
            return ""
        value = entry[1]
        if isinstance(value, _Scalar):
            return "" if value.is_null else value.text
        self._reject_type("must be a string", value)
        return ""

    def _reject_type(self, message: str, node: _Node) -> None:
        if not (isinstance(node, _Other) and node.is_rejected):
            self._reject(SnapshotRule.SYNTAX, message, node.position)

    def _reject(self, rule: SnapshotRule, message: str, position: SnapshotPosition) -> None:
        self._problems.append(SnapshotProblem(rule, message, position=position))


def _is_null(node: _Node) -> bool:
    return isinstance(node, _Scalar) and node.is_null


def _event_position(event: yaml.Event | None) -> SnapshotPosition:
    mark = None if event is None else event.start_mark
    return SnapshotPosition() if mark is None else SnapshotPosition(mark.line + 1, mark.column + 1)


def _error_position(error: yaml.YAMLError) -> SnapshotPosition:
    mark = error.problem_mark or error.context_mark if isinstance(error, yaml.MarkedYAMLError) else None
    return SnapshotPosition() if mark is None else SnapshotPosition(mark.line + 1, mark.column + 1)
