"""Reads YAML into nodes, with the scalar rules of YAML 1.2. A scalar that these rules would change keeps its text."""

import math
import re
import sys
from collections.abc import Callable
from functools import cached_property
from typing import Any, Final, TypeAlias

import yaml
from yaml._yaml import CParser

from gitops_ctl.core.canonical import MAX_SAFE_INTEGER
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac import pasted_text
from gitops_ctl.documents.nac.model import NacError, Node, Origin, build_problem
from gitops_ctl.documents.nac.secrets import build_env_marker, build_vault_marker

MAX_DEPTH: Final = 64
MAX_ALIAS_VALUES: Final = 500_000
"""Values that the aliases of one file may add. 64 characters of text count as one value."""

_WORDS: Final[dict[str, bool | None]] = {
    **dict.fromkeys(("true", "True", "TRUE"), True),
    **dict.fromkeys(("false", "False", "FALSE"), False),
    **dict.fromkeys(("", "~", "null", "Null", "NULL"), None),
}
_NUMBER_START: Final = frozenset("+-.0123456789")
_LOOKAHEAD: Final = 400
_LONGEST_NUMBER: Final = 40
_INTEGER: Final = re.compile(r"[-+]?(?:(0b[01_]+|0o[0-7_]+|0x[0-9a-fA-F_]+)|[0-9][0-9_]*)")
_FLOAT: Final = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_SPELLED_BOOLS: Final = ("True", "TRUE", "False", "FALSE")
_SPELLED_WORDS: Final = frozenset(
    (
        *_SPELLED_BOOLS,
        "Null",
        "NULL",
        *(form for word in ("yes", "no", "on", "off") for form in (word, word.title(), word.upper())),
    )
)
YAML_BREAK: Final = re.compile("\r\n|[\n\r\x85\u2028\u2029]")
_STANDARD: Final = "tag:yaml.org,2002:"
_TEXT_TAGS: Final = frozenset(("!", f"{_STANDARD}str", f"{_STANDARD}timestamp", f"{_STANDARD}binary"))
_COLLECTION_TAGS: Final = frozenset((None, "!", f"{_STANDARD}map", f"{_STANDARD}seq"))
_TYPES_BY_TAG: Final[dict[str, tuple[type, ...]]] = {
    f"{_STANDARD}int": (int,),
    f"{_STANDARD}float": (int, float),
    f"{_STANDARD}bool": (bool,),
    f"{_STANDARD}null": (type(None),),
}

Locate: TypeAlias = Callable[[Any, Any], tuple[Origin, tuple[tuple[str, Node], ...]]]
"""Maps the start and end marks of rendered text to its origin in the template and the variables used."""


def read_plain_scalar(text: str) -> Any:
    """Return the value of an unquoted scalar. A number that JSON cannot carry exactly stays text."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in _NUMBER_START or len(text) > _LONGEST_NUMBER:
        return text
    if integer := _INTEGER.fullmatch(text):
        try:
            number: float = int(text.replace("_", ""), 0 if integer[1] else 10)
        except ValueError:
            return text
    elif _FLOAT.fullmatch(text):
        number = float(text)
    else:
        return text
    if not math.isfinite(number) or abs(number) > MAX_SAFE_INTEGER:
        return text
    return int(number) if number == int(number) else number


class YamlLoader:
    """Parses one Network as Code YAML text into nodes with positions. An error raises `NacError`.

    It appends warnings about likely typing and pasting mistakes to `problems`, unless a custom `read_plain` converts
    unquoted scalars. `locate` maps positions in rendered text back to its template.
    """

    def __init__(
        self,
        file: str,
        problems: list[Diagnostic],
        *,
        layer: str = "",
        locate: Locate | None = None,
        read_plain: Callable[[str], Any] = read_plain_scalar,
    ) -> None:
        self._file = file
        self._problems = problems
        self._layer = layer
        self._locate = locate
        self._read_plain = read_plain
        self._is_data = read_plain is read_plain_scalar
        self._text = ""
        self._needs_model = False
        self._anchors: dict[str, tuple[Node, int, int]] = {}
        self._size = 0
        self._alias_size = 0
        self._deepest = 0

    def load_documents(self, text: str) -> list[Node]:
        """Parse a YAML text, and return the root node of each document that is not empty. Raises NacError."""
        self._text = text
        self._has_comments = self._is_data and pasted_text.NUMBER_SIGN_IN_TEXT.search(text) is not None
        data = text.encode(errors="replace")
        parser = CParser(data)
        self._next_event: Callable[[], Any] = parser.get_event
        documents = []
        try:
            while type(event := self._next_event()) is not yaml.StreamEndEvent:
                if type(event) is yaml.DocumentStartEvent:
                    documents.append(self._build_node(self._next_event(), 0))
                    documents[-1].needs_model = self._needs_model
        except yaml.MarkedYAMLError as error:
            raise self._describe_syntax_error(error) from None
        except yaml.reader.ReaderError as error:
            origin = self._find_origin(yaml.Mark("", 0, data.count(b"\n", 0, error.position), 0, None, 0))
            raise NacError(f"not YAML: {error.reason}", origin, hint="remove the invisible character") from None
        except UnicodeDecodeError:
            raise NacError("not YAML: the escapes of a tag are not UTF-8", Origin(self._file)) from None
        finally:
            parser.dispose()
        return [document for document in documents if document.value is not None]

    @cached_property
    def _lines(self) -> list[str]:
        return [*YAML_BREAK.split(self._text), ""]

    def _read_rest_of_line(self, mark: Any) -> str:
        line: str = self._lines[mark.line]
        return line[mark.column : mark.column + _LOOKAHEAD]

    def _describe_syntax_error(self, error: yaml.MarkedYAMLError) -> NacError:
        mark = error.problem_mark or error.context_mark
        assert mark is not None
        # An open quote or bracket, or a key without its space, is noticed only in a later line.
        is_open = any(word in (error.context or "") for word in ("scanning", "flow"))
        marks = (mark, error.context_mark) if is_open and error.context_mark else (mark,)
        hints = (
            pasted_text.suggest_syntax_fix(self._lines[at.line][:_LOOKAHEAD], at.column, self._text) for at in marks
        )
        hint = next(filter(None, hints), "")
        cause = " ".join(part for part in (error.context, error.problem) if part)
        return NacError(f"not YAML: {cause}", self._find_origin(mark), hint=hint)

    def _find_origin(self, mark: Any) -> Origin:
        return self._locate(mark, mark)[0] if self._locate else Origin(self._file, mark.line + 1, mark.column + 1)

    def _build_node(self, event: Any, depth: int, key: Any = None) -> Node:
        """Build the node that starts at a parser event, with all its children. `key` is the event of its key, if any.

        A mapping or list gets the position of that key, which is where a reader looks for it.
        """
        kind = type(event)
        if kind is yaml.AliasEvent:
            return self._expand_alias(event, depth)
        size = self._size
        deepest = self._deepest
        self._size += 1
        self._deepest = depth
        if kind is yaml.ScalarEvent:
            node = self._build_scalar(event, key.value if key else "")
        else:
            origin = self._find_origin((key or event).start_mark)
            if depth >= MAX_DEPTH:
                raise NacError(f"nested deeper than {MAX_DEPTH} levels", origin, code=ErrorCode.NAC_LIMIT)
            if event.tag not in _COLLECTION_TAGS:
                raise NacError("a mapping or a list cannot have this tag", origin)
            value = self._build_mapping(depth + 1) if kind is yaml.MappingStartEvent else self._build_list(depth + 1)
            node = Node(value, origin, self._layer)
        if event.anchor:
            if kind is yaml.ScalarEvent and key:
                self._check_lost_text(event, key.value, node.origin)
            self._anchors[event.anchor] = (node, self._size - size, self._deepest - depth)
        self._deepest = max(self._deepest, deepest)
        return node

    def _expand_alias(self, event: Any, depth: int) -> Node:
        origin = self._find_origin(event.start_mark)
        if event.anchor not in self._anchors:
            hint = "define the anchor earlier in this file, or quote a value that starts with *"
            raise NacError("the alias names no finished anchor", origin, hint=hint)
        node, size, height = self._anchors[event.anchor]
        self._size += size
        self._alias_size += size
        self._deepest = max(self._deepest, depth + height)
        if self._alias_size > MAX_ALIAS_VALUES or self._deepest > MAX_DEPTH:
            message = f"aliases add more than {MAX_ALIAS_VALUES:,} values or nest deeper than {MAX_DEPTH} levels"
            raise NacError(message, origin, code=ErrorCode.NAC_LIMIT)
        return node

    def _build_list(self, depth: int) -> list[Node]:
        items = []
        while type(event := self._next_event()) is not yaml.SequenceEndEvent:
            items.append(self._build_node(event, depth))
        return items

    def _build_mapping(self, depth: int) -> dict[str, Node]:
        children: dict[str, Node] = {}
        inherited: list[Node] = []
        while type(key := self._next_event()) is not yaml.MappingEndEvent:
            if type(key) is not yaml.ScalarEvent:
                hint = "write ${name} for a variable; {{ name }} is not a template here"
                raise NacError("a key must be plain text", self._find_origin(key.start_mark), hint=hint)
            if "\xa0" in key.value:
                self._check_spaces(key)
            child = self._build_node(self._next_event(), depth, key)
            if child.value is None:
                self._check_colon(key, children)
            if key.value == "<<" and not key.style:
                inherited.extend(child.value if type(child.value) is list else [child])
            elif key.value in children:
                message = (
                    f"the key {key.value[:60]!r} appears twice; it is also on line {children[key.value].origin.line}"
                )
                raise NacError(message, self._find_origin(key.start_mark), hint="join the two into one")
            else:
                children[sys.intern(key.value)] = child
        for source in inherited:
            if type(source.value) is not dict:
                raise NacError("a merge key (<<) needs a mapping", source.origin)
            children = source.value | children
        return children

    def _check_spaces(self, event: Any) -> None:
        if not event.style and pasted_text.NO_BREAK_SYNTAX.match(event.value):
            origin = self._find_origin(event.start_mark)
            raise NacError("a no-break space is used where YAML needs a space", origin, hint=pasted_text.NO_BREAK_HINT)

    def _check_colon(self, key: Any, before: dict[str, Node]) -> None:
        """Raise NacError for a key without a colon after another key: in `{vlans: 10,20}`, YAML reads 20 as a key."""
        if before and self._is_data and not self._read_rest_of_line(key.end_mark).lstrip().startswith(":"):
            message = (
                f"unknown key after the value of {next(reversed(before))[:60]}: inside braces, a comma ends a value"
            )
            hint = 'put a value with commas in quotes, such as "10,20,30"'
            raise NacError(message, self._find_origin(key.start_mark), hint=hint)

    def _check_characters(self, event: Any, key: str, origin: Origin) -> None:
        self._check_spaces(event)
        if not self._is_data:
            return
        if not event.style and pasted_text.CURLY_QUOTED.fullmatch(event.value):
            message = "curly quotes do not quote in YAML; they become a part of the value"
            hint = "replace them with straight quotes; to keep them, put straight quotes around them"
            if key not in pasted_text.FREE_TEXT_KEYS:
                raise NacError(message, origin, hint=hint)
            self._warn(message, origin, hint)
        elif (found := pasted_text.INVISIBLE.search(event.value)) and found[0] in self._lines[event.start_mark.line]:
            self._warn(f"the value has the invisible character U+{ord(found[0]):04X}", origin, "type the value again")

    def _check_lost_text(self, event: Any, key: str, origin: Origin) -> None:
        """Warn if YAML drops the first word of a text as an anchor or a tag, as in `description: &R&D lab`."""
        is_lost = event.tag == "!" or (event.anchor and f"*{event.anchor}" not in self._text)
        if is_lost and self._is_data and pasted_text.may_hold_punctuation(key):
            message = "YAML drops the first word of a value if it starts with & or !"
            self._warn(message, origin, pasted_text.QUOTE_HINT, ErrorCode.VALUE_CUT)

    def _warn(self, message: str, origin: Origin, hint: str, code: ErrorCode = ErrorCode.NAC_DATA_INVALID) -> None:
        self._problems.append(build_problem(message, origin, code=code, hint=hint, severity="warning"))

    def _build_scalar(self, event: Any, key: str) -> Node:
        text = event.value
        mark = event.start_mark
        if self._locate:
            origin, variables = self._locate(mark, event.end_mark)
        else:
            origin = Origin(self._file, mark.line + 1, mark.column + 1)
            variables = ()
        self._size += len(text) >> 6
        if not text.isascii():
            self._check_characters(event, key, origin)
        if event.tag is not None or event.style:
            if event.tag == "!":
                self._check_lost_text(event, key, origin)
            value = _read_tagged(event.tag, text, origin)
            # A template may put quotes around the variable of a bool.
            spelling = text if variables and text in _SPELLED_BOOLS else ""
            self._needs_model |= bool(spelling)
            return Node(value, origin, self._layer, None, variables, event.style in ("|", ">"), spelling)
        value = self._read_plain(text)
        is_text = type(value) is str
        if (
            self._has_comments
            and (is_text or pasted_text.may_hold_punctuation(key))
            and pasted_text.is_cut_by_comment(key, self._read_rest_of_line(event.end_mark))
        ):
            hint = f"{pasted_text.QUOTE_HINT}; before a comment, write two spaces"
            self._warn("the value ends before the #, which starts a comment", origin, hint, ErrorCode.VALUE_CUT)
        if text in _SPELLED_WORDS or (not is_text and text not in _WORDS and text != str(value)):
            self._needs_model = True
            return Node(value, origin, self._layer, None, variables, spelling=text)
        self._needs_model |= value is None
        return Node(value, origin, self._layer, None, variables)


def _read_tagged(tag: str | None, text: str, origin: Origin) -> Any:
    # Upstream keeps a tag as text, so a quoted "!env NAME" works there too, and write_model_file may write one.
    if tag is None and text.startswith(("!env ", "!vault ")):
        tag, _, text = text.partition(" ")
    if tag is None or tag in _TEXT_TAGS:
        return text
    if tag == "!env":
        if marker := build_env_marker(text.strip()):
            return marker
        raise NacError("!env needs the name of a variable: letters, digits, '_', '-' and '.'", origin)
    if tag == "!vault":
        if marker := build_vault_marker(text):
            return marker
        raise NacError("!vault needs the output of ansible-vault encrypt_string", origin)
    value = read_plain_scalar(text)
    if type(value) not in _TYPES_BY_TAG.get(tag, ()):
        # The tag is not quoted, because it may be a password that starts with "!".
        hint = "use !env or !vault, or quote a value that starts with !"
        raise NacError("the tag is unknown or does not fit the value", origin, hint=hint)
    return value
