"""Parse one YAML document into a JSON value and diagnostics.

libyaml builds the node graph, but the conversion is custom: no stock constructor agrees with kubectl, and all of them
silently keep the last of two duplicate keys. The conversion continues after an error, unless a size or depth limit is
exceeded. One run therefore reports many errors, and the partial value still identifies the object.
"""

import re
from dataclasses import dataclass
from functools import lru_cache
from typing import Any, Final, cast

import yaml
from yaml._yaml import CParser
from yaml.composer import Composer, ComposerError

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonScalar, JsonValue
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.parsing.nulls import remove_nulls
from gitops_ctl.documents.parsing.scalars import NotJsonError, is_string_scalar, parse_plain_scalar
from gitops_ctl.documents.pointer import format_pointer

_PLAIN: Final = "plain"
_PREFIX: Final = "tag:yaml.org,2002:"
_STR: Final = f"{_PREFIX}str"
_MAP: Final = f"{_PREFIX}map"
_SEQ: Final = f"{_PREFIX}seq"
_SCALAR_TAGS: Final[dict[str, tuple[type, ...]]] = {
    f"{_PREFIX}int": (int,),
    f"{_PREFIX}float": (int, float),
    f"{_PREFIX}bool": (bool,),
    f"{_PREFIX}null": (type(None),),
}
_MERGE: Final = "<<"
_SCALAR: Final = yaml.ScalarNode
_DECIMAL: Final = re.compile(r"0|-?[1-9][0-9]{0,14}")
"""An integer key, such as a port number, that kubectl converts to the same string."""
_DEEP_INDENT: Final = re.compile(rb"\n[ \t\-?:]{32}")
"""A line that starts with 32 columns of whitespace or block collection indicators. `^` would be tried at every byte."""

_FLAT_DEPTH_BOUND: Final = 100
"""A text with under 32 columns of indentation (two levels each) and few brackets cannot reach this depth."""

MAX_PARSE_DIAGNOSTICS: Final = 100
"""Maximum number of diagnostics per document. Each one has to be located."""

VALUE_SIZE: Final = 8
"""What each value adds to the size of a document, besides its characters."""

_MAX_SHARED_LENGTH: Final = 64
_share: Final = lru_cache(maxsize=4096)(str)
"""Returns one object for equal keys, which are half of a parsed fleet."""


@dataclass(frozen=True, slots=True)
class ParseLimits:
    """Limits for one document.

    Attributes:
        depth: nesting levels, including those that aliases add.
        size: the characters of all scalars plus 8 per value, after alias expansion.
    """

    depth: int = 128
    size: int = 8 * 2**20


@dataclass(frozen=True, slots=True)
class ParseDiagnostic:
    """An error or warning at a position in the source.

    Attributes:
        line, column: 1-based within this text; 0 refers to the whole text.
        other_line: the line of the first of two duplicate keys, or 0.
    """

    code: ErrorCode
    message: str
    pointer: str
    line: int
    column: int
    hint: str = ""
    other_line: int = 0
    severity: Severity = "error"


@dataclass(frozen=True, slots=True)
class ParsedDocument:
    """The result of parsing one document.

    Attributes:
        value: the JSON value; None if the text is empty or unparsable.
        line: the 1-based line on which the content starts.
        nulls: JSON pointers of the null fields, which are removed from `value`.
        size: the size as `ParseLimits.size` counts it.
        remarks: diagnostics that leave `value` intact, such as syntax that other parsers read differently.
    """

    value: JsonValue
    line: int
    diagnostics: tuple[ParseDiagnostic, ...]
    nulls: tuple[str, ...] = ()
    size: int = 0
    remarks: tuple[ParseDiagnostic, ...] = ()


class TooDeepError(yaml.YAMLError):
    """The text is nested too deeply."""


class NodeComposer(CParser):
    """Builds the YAML node graph with libyaml. Unquoted scalars get the tag `plain`, and are given a type later."""

    def resolve(self, kind: type[yaml.Node], value: str | None, implicit: tuple[bool, bool]) -> str:
        if kind is _SCALAR:
            return _PLAIN if implicit[0] else _STR
        return _MAP if kind is yaml.MappingNode else _SEQ

    def descend_resolver(self, parent: yaml.Node | None, index: object) -> None:
        """Do nothing on entering a node; this composer does not track depth."""

    def ascend_resolver(self) -> None:
        """Do nothing on leaving a node."""


class BoundedComposer(NodeComposer):
    """A composer with a depth limit, for text that could be nested deeply. Composition is recursive."""

    def __init__(self, text: bytes, *, depth: int) -> None:
        super().__init__(text)
        self._max_depth = depth
        self._depth = 0

    def descend_resolver(self, parent: yaml.Node | None, index: object) -> None:
        self._depth += 1
        if self._depth > self._max_depth:
            raise TooDeepError(f"nested deeper than {self._max_depth} levels")

    def ascend_resolver(self) -> None:
        self._depth -= 1


class _RedefiningComposer(Composer, BoundedComposer):
    """Allows an anchor to be redefined, as YAML does. Slower, because it needs the Python composer."""

    def __init__(self, text: bytes, *, depth: int) -> None:
        BoundedComposer.__init__(self, text, depth=depth)
        Composer.__init__(self)

    def compose_node(self, parent: yaml.Node | None, index: yaml.Node | int | None) -> yaml.Node:
        event: Any = self.peek_event()  # a node event, with a mark of the C parser
        if not isinstance(event, yaml.AliasEvent):
            self.anchors.pop(event.anchor, None)
        elif event.anchor not in self.anchors:
            # The base class would quote the name, which may be a password that lacks its quotes.
            raise ComposerError(problem="found undefined alias", problem_mark=cast("yaml.Mark", event.start_mark))
        return super().compose_node(parent, index)


def _may_be_deep(text: bytes, *, depth: int) -> bool:
    """Return True if the text could exceed `depth`, using a cheap upper bound.

    Each flow collection needs a bracket. A block collection starts in a later column than its parent, or in the same
    column as its parent mapping, so each column of indentation adds at most two levels.
    """
    flow = text.count(b"[") + text.count(b"{")
    return flow >= depth // 4 or _DEEP_INDENT.search(b"\n" + text) is not None


def compose(text: bytes, *, limits: ParseLimits, relaxed: bool = True) -> yaml.Node | None:
    """Return the node graph of the single document in `text`. `relaxed` allows redefined anchors.

    Raises:
        yaml.YAMLError: the text is not YAML, has several documents, or is nested too deeply.
    """
    needs_bound = limits.depth < _FLAT_DEPTH_BOUND or _may_be_deep(text, depth=limits.depth)
    try:
        return _run_composer(BoundedComposer(text, depth=limits.depth) if needs_bound else NodeComposer(text))
    except ComposerError:
        if not relaxed:
            raise
    return _run_composer(_RedefiningComposer(text, depth=limits.depth))


def _run_composer(composer: NodeComposer) -> yaml.Node | None:
    try:
        node: yaml.Node | None = composer.get_single_node()
        return node
    except UnicodeDecodeError:
        raise yaml.MarkedYAMLError(problem="the escapes in a tag are not valid UTF-8") from None
    finally:
        composer.dispose()


def parse_yaml(text: bytes, *, limits: ParseLimits, relaxed: bool = False, keeps_nulls: bool = False) -> ParsedDocument:
    """Parse one YAML document. Errors are returned as diagnostics, never raised.

    `relaxed` also accepts redefined anchors, decimal integer keys, and duplicate keys with equal values. kubectl
    accepts these, and they are unambiguous. `keeps_nulls` leaves the null fields in the value.
    """
    try:
        node = compose(text, limits=limits, relaxed=relaxed)
    except yaml.YAMLError as error:
        return ParsedDocument(None, 1, (_convert_syntax_error(error, text=text),))
    if node is None:
        return ParsedDocument(None, 1, ())
    converter = _Converter(limits, relaxed=relaxed)
    value = converter.read(node)
    line = node.start_mark.line + 1
    if not (converter.findings or converter.remarks or converter.has_nulls):
        return ParsedDocument(value, line, (), size=converter.size)
    pointers = _find_pointers(
        node, [diagnostic.node for diagnostic in (*converter.findings, *converter.remarks.values())]
    )
    diagnostics = tuple(diagnostic.locate(pointers) for diagnostic in converter.findings)
    remarks = tuple(diagnostic.locate(pointers) for diagnostic in converter.remarks.values())
    nulls = () if keeps_nulls else tuple(remove_nulls(value))
    return ParsedDocument(value, line, diagnostics, nulls, converter.size, remarks)


@dataclass(frozen=True, slots=True)
class _NodeDiagnostic:
    node: yaml.Node
    code: ErrorCode
    message: str
    hint: str = ""
    other_line: int = 0
    severity: Severity = "error"

    def locate(self, pointers: dict[int, str]) -> ParseDiagnostic:
        mark = self.node.start_mark
        pointer = pointers.get(id(self.node), "")
        return ParseDiagnostic(
            self.code, self.message, pointer, mark.line + 1, mark.column + 1, self.hint, self.other_line, self.severity
        )


class _ExpansionError(Exception):
    """Conversion exceeded a limit, and the whole document is discarded."""


class _Converter:
    """Converts one node graph to a JSON value."""

    __slots__ = ("_depth", "_left", "_limits", "_relaxed", "findings", "has_nulls", "remarks")

    def __init__(self, limits: ParseLimits, *, relaxed: bool) -> None:
        self._relaxed = relaxed
        self.remarks: dict[tuple[int, Severity], _NodeDiagnostic] = {}
        self.findings: list[_NodeDiagnostic] = []
        self.has_nulls = False
        self._limits = limits
        self._left = limits.size
        self._depth = 0

    @property
    def size(self) -> int:
        return self._limits.size - self._left

    def read(self, root: yaml.Node) -> JsonValue:
        try:
            value = self._convert(root)
            self._check_size()
            return value
        except _ExpansionError as error:
            self.findings.append(_NodeDiagnostic(root, ErrorCode.EXPANSION_LIMIT, str(error)))
            return None

    def _convert(self, node: yaml.Node) -> JsonValue:
        self._left -= VALUE_SIZE
        if type(node) is yaml.ScalarNode:
            self._left -= len(node.value)
            return node.value if node.tag == _STR else self._convert_scalar(node)
        self._check_size()
        self._depth += 1
        if self._depth > self._limits.depth:
            raise _ExpansionError(f"aliases nest deeper than {self._limits.depth} levels")
        if node.tag not in (_MAP, _SEQ):
            self._reject_tag(node)
        value = (
            self._convert_mapping(node)
            if type(node) is yaml.MappingNode
            else [self._convert(item) for item in node.value]
        )
        self._depth -= 1
        return value

    def _check_size(self) -> None:
        if self._left < 0:
            raise _ExpansionError(f"the document expands to more than {max(0, self._limits.size) / 2**20:.3g} MiB")

    def _convert_scalar(self, node: yaml.ScalarNode) -> JsonScalar:
        text: str = node.value
        try:
            value = parse_plain_scalar(text)
        except NotJsonError as error:
            self._add(node, ErrorCode.NUMBER_NOT_JSON, f"the value is not a JSON number: {error}")
            return text
        if node.tag == _PLAIN:
            return value
        if type(value) not in _SCALAR_TAGS.get(node.tag, ()):
            self._reject_tag(node)
            return text
        return value

    def _convert_mapping(self, node: yaml.MappingNode) -> JsonValue:
        fields: dict[str, JsonValue] = {}
        merges: list[tuple[yaml.Node, yaml.Node]] = []
        keys: dict[str, yaml.Node] = {}
        for key, child in node.value:
            name = self._convert_key(key)
            if name is None:
                continue
            if name == _MERGE and key.tag == _PLAIN:
                merges.append((key, child))
                continue
            value = self._convert(child)
            if name in keys:
                is_same = _are_equal(value, fields[name])
                self._report_duplicate(key, name=name, first_line=keys[name].start_mark.line + 1, is_same=is_same)
            keys[name] = key
            fields[_share(name) if len(name) <= _MAX_SHARED_LENGTH else name] = value
            if value is None:
                self.has_nulls = True
        if merges:
            self._merge(merges, fields=fields, keys=keys)
        return fields

    def _merge(
        self, merges: list[tuple[yaml.Node, yaml.Node]], *, fields: dict[str, JsonValue], keys: dict[str, yaml.Node]
    ) -> None:
        """Add to `fields` what the merge keys (`<<`) of a mapping supply and the mapping does not set itself.

        `keys` holds the nodes of its own keys. A repeated `<<` is reported. So is a key above a `<<` that gives it
        another value, because kubectl would use the merged one.
        """
        first_line = merges[0][0].start_mark.line + 1
        for number, (key, source) in enumerate(merges):
            merged = self._read_sources(source)
            differing = [name for name, item in merged.items() if not _are_equal(fields.setdefault(name, item), item)]
            if number:
                severity: Severity = "error" if any(name not in keys for name in differing) else "warning"
                hint = "use one merge key with a list, <<: [*a, *b], in which the first one wins"
                self._add_remark(
                    _NodeDiagnostic(key, ErrorCode.DUPLICATE_KEY, 'key "<<" appears twice', hint, first_line, severity)
                )
            for own in (keys[name] for name in differing if name in keys):
                if own.start_mark.index < key.start_mark.index:
                    message = (
                        "a merge key (<<) below also sets this key; gitops-ctl uses this value, but kubectl "
                        "uses the merged one"
                    )
                    hint = "move the merge key to the top of the mapping"
                    self._add_remark(_NodeDiagnostic(own, ErrorCode.DUPLICATE_KEY, message, hint, severity="warning"))

    def _read_sources(self, source: yaml.Node) -> dict[str, JsonValue]:
        """Return the fields of one merge key. Among several mappings, the first wins."""
        merged: dict[str, JsonValue] = {}
        for item in source.value if type(source) is yaml.SequenceNode else [source]:
            value = self._convert(item)
            if isinstance(value, dict):
                for name, child in value.items():
                    merged.setdefault(name, child)
            else:
                self._add(item, ErrorCode.YAML_SYNTAX, "a merge key (<<) needs a mapping")
        return merged

    def _convert_key(self, key: yaml.Node) -> str | None:
        """Return the text of a mapping key, or None if it is a collection. A key that is no string is reported."""
        if type(key) is not yaml.ScalarNode:
            self._reject_collection_key(key)
            return None
        text: str = key.value
        self._left -= len(text)
        if key.tag == _STR or (key.tag == _PLAIN and is_string_scalar(text)):
            return text
        if self._relaxed and key.tag == _PLAIN and _DECIMAL.fullmatch(text):
            return text
        self._add(
            key,
            ErrorCode.KEY_NOT_A_STRING,
            f"the key {_truncate(text)} is not a string",
            hint=f'quote it: "{_truncate(text)}":',
        )
        return text

    def _reject_collection_key(self, key: yaml.Node) -> None:
        if type(key) is yaml.MappingNode and key.flow_style and all(value.value == "" for _, value in key.value):
            # YAML reads `{{ .Values.name }}` as a mapping whose key is a mapping without values.
            self._add(key, ErrorCode.NOT_RESOLVED, "the text is a template, not YAML")
        else:
            self._add(
                key, ErrorCode.KEY_NOT_A_STRING, "a mapping or a list is used as a key", hint="use a string as the key"
            )

    def _report_duplicate(self, key: yaml.Node, *, name: str, first_line: int, is_same: bool) -> None:
        message = f'key "{_truncate(name)}" appears twice'
        if self._relaxed and is_same:
            self._add_remark(
                _NodeDiagnostic(key, ErrorCode.DUPLICATE_KEY, message, other_line=first_line, severity="warning")
            )
        else:
            self._add(key, ErrorCode.DUPLICATE_KEY, message, other_line=first_line)

    def _add_remark(self, diagnostic: _NodeDiagnostic) -> None:
        """Record a diagnostic that leaves the value intact, once per node and severity, up to a maximum number.

        Errors may exceed that maximum by one, so that warnings cannot displace the first error.
        """
        if len(self.remarks) < MAX_PARSE_DIAGNOSTICS + (diagnostic.severity == "error"):
            self.remarks.setdefault((id(diagnostic.node), diagnostic.severity), diagnostic)

    def _reject_tag(self, node: yaml.Node) -> None:
        shown = node.tag.replace(_PREFIX, "!!", 1)
        self._add(node, ErrorCode.TAG_REFUSED, f"the tag {_truncate(shown)} is not allowed")

    def _add(self, node: yaml.Node, code: ErrorCode, message: str, *, hint: str = "", other_line: int = 0) -> None:
        if len(self.findings) < MAX_PARSE_DIAGNOSTICS:
            self.findings.append(_NodeDiagnostic(node, code, message, hint, other_line))


def _are_equal(first: JsonValue, other: JsonValue) -> bool:
    """Return True if two values are equal as JSON. Unlike in Python, 1 does not equal True."""
    return first is other or (first == other and canonical_json(first) == canonical_json(other))


def _truncate(text: str, *, limit: int = 60) -> str:
    return text if len(text) <= limit else f"{text[:limit]}…"


def _convert_syntax_error(error: yaml.YAMLError, *, text: bytes) -> ParseDiagnostic:
    if isinstance(error, TooDeepError):
        return ParseDiagnostic(ErrorCode.EXPANSION_LIMIT, str(error), "", 1, 1)
    line = 1
    column = 1
    cause = "it cannot be read"
    if isinstance(error, yaml.MarkedYAMLError):
        mark = error.problem_mark or error.context_mark
        if mark is not None:
            line = mark.line + 1
            column = mark.column + 1
        cause = " ".join(part for part in (error.context, error.problem) if part)
    elif isinstance(error, yaml.reader.ReaderError):
        before = text[: error.position]
        line = before.count(b"\n") + 1
        column = len(before) - before.rfind(b"\n")
        cause = str(error.reason)
    if b"{{" in text:
        return ParseDiagnostic(
            ErrorCode.NOT_RESOLVED, f"the text is a template, not YAML: {_truncate(cause, limit=200)}", "", line, column
        )
    return ParseDiagnostic(ErrorCode.YAML_SYNTAX, f"not YAML: {_truncate(cause, limit=200)}", "", line, column)


def _find_pointers(root: yaml.Node, nodes: list[yaml.Node]) -> dict[int, str]:
    """Return the JSON pointer of each of `nodes` below `root`, keyed by the node's `id()`.

    A mapping key gets the pointer of its value. A node that aliases repeat gets that of its first occurrence.
    """
    missing = {id(node) for node in nodes}
    pointers: dict[int, str] = {}
    visited: set[int] = set()
    stack: list[tuple[yaml.Node, tuple[str | int, ...]]] = [(root, ())]
    while stack and missing:
        node, steps = stack.pop()
        if id(node) in missing:
            missing.discard(id(node))
            pointers[id(node)] = format_pointer(steps)
        if id(node) in visited:
            continue
        visited.add(id(node))
        if type(node) is yaml.SequenceNode:
            stack.extend((item, (*steps, index)) for index, item in reversed(list(enumerate(node.value))))
        elif type(node) is yaml.MappingNode:
            for key, child in reversed(node.value):
                name = key.value if type(key) is yaml.ScalarNode else "?"
                stack.append((child, (*steps, name)))
                stack.append((key, (*steps, name)))
    return pointers
