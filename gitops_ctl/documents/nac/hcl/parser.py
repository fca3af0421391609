"""A parser for the native syntax of HCL: templates, expressions, and the blocks of a `.tf` file.

The grammar is https://github.com/hashicorp/hcl/blob/main/hclsyntax/spec.md.
"""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from gitops_ctl.documents.nac.hcl import expressions as syntax
from gitops_ctl.documents.nac.hcl.expressions import Expression, Part
from gitops_ctl.documents.nac.hcl.values import HclError, LimitError, to_number

MAX_DEPTH: Final = 50

_SPACE: Final = re.compile(r"(?:\s+|(?:#|//)[^\n]*|/\*.*?\*/)*+", re.DOTALL)
_SPACE_IN_LINE: Final = re.compile(r"(?:[ \t]+|(?:#|//)[^\n]*|/\*.*?\*/)*+", re.DOTALL)
_NAME: Final = re.compile(r"[^\W\d][\w-]*")
_FUNCTION_NAME: Final = re.compile(r"[^\W\d][\w-]*(?:::[^\W\d][\w-]*)*")
_NUMBER: Final = re.compile(r"[0-9]+(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?")
_DIGITS: Final = re.compile(r"[0-9]{1,18}")
_OPERATOR: Final = re.compile(r"\|\||&&|[=!<>]=|[<>+*/%-]")
_PRECEDENCE: Final = {
    symbol: level
    for level, symbols in enumerate(("||", "&&", "== !=", "< <= > >=", "+ -", "* / %"))
    for symbol in symbols.split()
}
_KEYWORDS: Final = {"true": True, "false": False, "null": None}
_FOR: Final = re.compile(r"for\s+(?=[^\W\d])")
_SPLAT: Final = re.compile(r"\[\s*\*\s*\]")
_HEREDOC: Final = re.compile(r"<<(-?)([^\W\d][\w-]*)\n")
# Text is cut into lines because a strip marker (~) only reaches into the adjacent line.
_LINE: Final = re.compile(r"(?:\$\$\{|%%\{|[$%](?!\{)|[^$%\n]+)*+\n?")
_QUOTED: Final = re.compile(r'(?:\$\$\{|%%\{|[$%](?!\{)|\\.|[^$%\n"\\]+)*+')
_ESCAPE: Final = re.compile(r"\\(u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|.)")
_ESCAPES: Final = {"n": "\n", "r": "\r", "t": "\t", '"': '"', "\\": "\\"}


@dataclass(slots=True)
class Block:
    """A block of a `.tf` file, or the file itself."""

    kind: str
    labels: list[str]
    offset: int
    attributes: dict[str, Expression] = field(default_factory=dict)
    blocks: list[Block] = field(default_factory=list)


class ParsedTemplate(NamedTuple):
    """A template and the names of the variables that it reads."""

    template: syntax.Template
    names: tuple[str, ...]


def parse_template(text: str) -> ParsedTemplate:
    """Parse the text of a template file, or a string with `${}`."""
    parser = _Parser(text)
    return ParsedTemplate(parser.parse_template(None), tuple(dict.fromkeys(parser.names)))


def parse_file(text: str) -> Block:
    """Parse a `.tf` or `.tfvars` file."""
    return _Parser(text).parse_body(Block("", [], 0))


@dataclass(slots=True)
class _TemplateState:
    """A template that is being parsed. `end` matches its terminator; None means the end of the text."""

    end: re.Pattern[str] | None
    offset: int
    strip_next: bool = False
    line_starts: list[Part] = field(default_factory=list)


_QUOTE: Final = re.compile('"')


class _Parser:
    def __init__(self, text: str) -> None:
        self.text = text
        self.position = 0
        self.names: list[str] = []
        self._space = _SPACE_IN_LINE
        self._depth = 0
        self._tokens = 0
        # For each loop variable in scope, the outer variables that its collection comes from.
        self._loop_sources: dict[str, tuple[str, ...]] = {}

    def _skip(self, space: re.Pattern[str] | None = None) -> int:
        match = (space or self._space).match(self.text, self.position)
        assert match is not None
        self.position = match.end()
        return self.position

    def _peek(self, symbol: str) -> bool:
        return self.text.startswith(symbol, self._skip())

    def _accept(self, symbol: str) -> bool:
        is_present = self._peek(symbol)
        if is_present:
            self.position += len(symbol)
        return is_present

    def _match(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        match = pattern.match(self.text, self._skip())
        if match:
            self.position = match.end()
            self._tokens += 1
        return match

    def _build_error(self, expected: str) -> HclError:
        actual = repr(self.text[self.position]) if self.position < len(self.text) else "the end of the text"
        return HclError(f"expected {expected}, found {actual}", self.position)

    def _expect(self, symbol: str) -> None:
        if not self._accept(symbol):
            raise self._build_error(repr(symbol))

    def _expect_name(self) -> str:
        match = self._match(_NAME)
        if not match:
            raise self._build_error("a name")
        return match[0]

    def _accept_keyword(self, keyword: str) -> bool:
        match = _NAME.match(self.text, self._skip())
        return match is not None and match[0] == keyword and self._accept(keyword)

    @contextmanager
    def _nest(self, space: re.Pattern[str] = _SPACE) -> Iterator[None]:
        """Enter one level of nesting, or raise LimitError beyond `MAX_DEPTH`.

        `space` matches the white space to skip inside, and so decides whether a line break ends an expression.
        """
        if self._depth == MAX_DEPTH:
            raise LimitError(f"nested deeper than {MAX_DEPTH} levels", self.position)
        outer = self._space
        self._space = space
        self._depth += 1
        self._tokens += 1
        yield
        self._depth -= 1
        self._space = outer

    def parse_body(self, block: Block) -> Block:
        while self._skip(_SPACE) < len(self.text) and not (block.kind and self._peek("}")):
            offset = self.position
            name = self._expect_name()
            if self._accept("="):
                block.attributes[name] = self._parse_expression()
                continue
            labels = []
            while not self._accept("{"):
                quoted = self._match(re.compile(r'"([^"\n]*)"'))
                labels.append(quoted[1] if quoted else self._expect_name())
            with self._nest(_SPACE_IN_LINE):
                block.blocks.append(self.parse_body(Block(name, labels, offset)))
            self._expect("}")
        return block

    def _parse_expression(self) -> Expression:
        condition = self._parse_binary(0)
        if not self._accept("?"):
            return condition
        with self._nest(self._space):
            if_true = self._parse_expression()
            self._expect(":")
            return syntax.Conditional(condition.offset, condition, if_true, self._parse_expression())

    def _parse_binary(self, lowest: int) -> Expression:
        left = self._parse_unary()
        while (match := _OPERATOR.match(self.text, self._skip())) and _PRECEDENCE[match[0]] >= lowest:
            self.position = match.end()
            self._tokens += 1
            left = syntax.Binary(left.offset, match[0], left, self._parse_binary(_PRECEDENCE[match[0]] + 1))
        return left

    def _parse_unary(self) -> Expression:
        offset = self._skip()
        if self._accept("-") or self._accept("!"):
            with self._nest(self._space):
                return syntax.Unary(offset, self.text[offset], self._parse_unary())
        return self._parse_traversals(self._parse_term())

    def _parse_traversals(self, target: Expression, *, attributes_only: bool = False) -> Expression:
        while True:
            offset = self._skip()
            if self._peek("...") or (attributes_only and (self._peek("[") or self._peek(".*"))):
                return target
            if self._match(_SPLAT) or self._accept(".*"):
                tokens = self._tokens
                item = syntax.Variable(offset, syntax.SPLAT_ITEM)
                with self._nest(self._space):
                    each = self._parse_traversals(item, attributes_only=self.text[offset] == ".")
                target = syntax.Splat(offset, target, each, self._tokens - tokens)
            elif self._accept("."):
                if digits := self._match(_DIGITS):
                    target = syntax.Index(offset, target, syntax.Literal(offset, int(digits[0])))
                else:
                    target = syntax.Attribute(offset, target, self._expect_name())
            elif self._accept("["):
                target = syntax.Index(offset, target, self._parse_enclosed("]"))
            else:
                return target

    def _parse_enclosed(self, closer: str) -> Expression:
        with self._nest():
            expression = self._parse_expression()
            self._expect(closer)
        return expression

    def _parse_term(self) -> Expression:
        offset = self._skip()
        if name := self._match(_FUNCTION_NAME):
            return self._parse_name(offset, name[0])
        if number := self._match(_NUMBER):
            try:
                return syntax.Literal(offset, to_number(number[0]))
            except HclError:
                raise LimitError("the number has too many digits", offset) from None
        if self._accept("("):
            return self._parse_enclosed(")")
        if self._accept("[") or self._accept("{"):
            return self._parse_collection(offset)
        if self._accept('"'):
            return self.parse_template(_QUOTE)
        if heredoc := self._match(_HEREDOC):
            end = re.compile(rf"(?<=\n)[ \t]*{re.escape(heredoc[2])}[ \t]*(?=\n|\Z)")
            return self.parse_template(end, dedent=bool(heredoc[1]))
        raise self._build_error("an expression (strings take double quotes)" if self._peek("'") else "an expression")

    def _parse_name(self, offset: int, name: str) -> Expression:
        if self._accept("("):
            with self._nest():
                arguments = self._parse_elements(")")
                expand = bool(arguments) and self._accept("...")
                self._expect(")")
            return syntax.Call(offset, name, arguments, expand)
        if name in _KEYWORDS:
            return syntax.Literal(offset, _KEYWORDS[name])
        self.names.extend(self._loop_sources.get(name, (name,)))
        return syntax.Variable(offset, name)

    def _parse_elements(self, closer: str) -> list[Expression]:
        elements = []
        while not self._peek(closer):
            elements.append(self._parse_expression())
            if not self._accept(","):
                break
        return elements

    def _parse_collection(self, offset: int) -> Expression:
        closer = "]" if self.text[offset] == "[" else "}"
        with self._nest():
            collection: Expression
            if self._match(_FOR):
                collection = self._parse_for(offset, has_key=closer == "}")
            elif closer == "]":
                collection = syntax.ListConstructor(offset, self._parse_elements(closer))
            else:
                collection = syntax.MappingConstructor(offset, self._parse_entries())
            self._expect(closer)
        return collection

    def _parse_entries(self) -> list[tuple[Expression, Expression]]:
        entries = []
        self._space = _SPACE_IN_LINE
        while not self.text.startswith("}", self._skip(_SPACE)):
            offset = self.position
            key = self._parse_expression()
            if isinstance(key, syntax.Variable) and key.offset == offset:  # in parentheses it is a variable
                key = syntax.Literal(offset, key.name)
            if not self._accept(":"):
                self._expect("=")
            entries.append((key, self._parse_expression()))
            if not (self._accept(",") or self._peek("\n") or self._peek("}")):
                raise self._build_error("a comma, a line break or '}'")
        return entries

    @contextmanager
    def _parse_loop(self) -> Iterator[syntax.Loop]:
        """Parse `[key,] value in collection` after `for`, and yield the loop. The caller parses its body meanwhile."""
        key_name = ""
        value_name = self._expect_name()
        if self._accept(","):
            key_name = value_name
            value_name = self._expect_name()
        if not self._accept_keyword("in"):
            raise self._build_error("'in'")
        first_name = len(self.names)
        loop = syntax.Loop(key_name, value_name, self._parse_expression())
        sources = tuple(dict.fromkeys(self.names[first_name:]))
        outer = self._loop_sources
        tokens = self._tokens
        self._loop_sources = {**outer, key_name: sources, value_name: sources}
        yield loop
        self._loop_sources = outer
        loop.weight += self._tokens - tokens

    def _parse_for(self, offset: int, *, has_key: bool) -> Expression:
        first_name = len(self.names)
        with self._parse_loop() as loop:
            self._expect(":")
            key = None
            if has_key:
                key = self._parse_expression()
                self._expect("=>")
            value = self._parse_expression()
            group = has_key and self._accept("...")
            condition = self._parse_expression() if self._accept_keyword("if") else None
        expression = syntax.For(offset, loop, key, value, condition, group)
        if self._loop_sources:  # it may read the variable of an enclosing loop
            return expression
        return syntax.Cached(offset, expression, tuple(dict.fromkeys(self.names[first_name:])))

    def parse_template(self, end: re.Pattern[str] | None, *, dedent: bool = False) -> syntax.Template:
        state = _TemplateState(end, self.position)
        parts, _ = self._parse_parts(state, (), 0)
        if dedent:
            _remove_indentation(state.line_starts)
        return syntax.Template(state.offset, parts)

    def _parse_parts(self, state: _TemplateState, closers: tuple[str, ...], opener: int) -> tuple[list[Part], str]:
        """Parse template parts up to a directive in `closers`, and return them with that directive's keyword.

        Without `closers`, parse to the end of the template; the keyword is then "". `opener` is the offset to report if
        the closing directive is missing.
        """
        parts: list[Part] = []
        with self._nest():
            while not self._accept_template_end(state):
                offset = self.position
                if not self.text.startswith(("${", "%{"), offset):
                    parts.append(self._parse_text(state))
                    continue
                keyword = self._parse_sequence(state, parts)
                if keyword in closers:
                    return parts, keyword
                if keyword:
                    raise HclError(f"%{{ {keyword} }} does not belong to an open directive", offset)
        if closers:
            raise HclError(f"this directive has no %{{ {closers[-1]} }}", opener)
        return parts, ""

    def _accept_template_end(self, state: _TemplateState) -> bool:
        if state.end is None:
            return self.position == len(self.text)
        match = state.end.match(self.text, self.position)
        if match:
            self.position = match.end()
        return match is not None

    def _parse_text(self, state: _TemplateState) -> syntax.Text:
        match = (_QUOTED if state.end is _QUOTE else _LINE).match(self.text, self.position)
        if not match or not match[0]:
            raise HclError("this string is not closed", state.offset)
        part = syntax.Text(self.position, match[0].replace("$${", "${").replace("%%{", "%{"))
        if state.end is _QUOTE:
            part.text = _ESCAPE.sub(self._decode_escape, part.text)
        if state.strip_next:
            stripped = part.text.lstrip()
            part = syntax.Text(part.offset + len(part.text) - len(stripped), stripped)
        self._note_line_start(state, part, self.position)
        state.strip_next = False
        self.position = match.end()
        self._tokens += 1
        return part

    def _note_line_start(self, state: _TemplateState, part: Part, offset: int) -> None:
        if self.text[offset - 1 : offset] == "\n":
            state.line_starts.append(part)

    def _decode_escape(self, match: re.Match[str]) -> str:
        if match[1] in _ESCAPES:
            return _ESCAPES[match[1]]
        if len(match[1]) > 1 and (code := int(match[1][1:], 16)) <= 0x10FFFF and not 0xD800 <= code <= 0xDFFF:
            return chr(code)
        raise HclError(f"{match[0]} is not an escape sequence; write \\\\ for a backslash", self.position)

    def _parse_sequence(self, state: _TemplateState, parts: list[Part]) -> str:
        """Parse `${...}` or `%{...}` into `parts`. Return the keyword if it is `else`, `endif` or `endfor`, else ""."""
        offset = self.position
        first_name = len(self.names)
        self._note_line_start(state, syntax.Text(offset, "$"), offset)
        self.position += 2
        if self.text.startswith("~", self.position):
            self.position += 1
            if parts and isinstance(parts[-1], syntax.Text):
                parts[-1].text = parts[-1].text.rstrip()
        if self.text[offset] == "$":
            expression = self._parse_expression()
            self._close_sequence(state, offset)
            parts.append(syntax.Interpolation(offset, expression, tuple(dict.fromkeys(self.names[first_name:]))))
            return ""
        keyword = self._expect_name()
        if keyword == "for":
            with self._parse_loop() as loop:
                self._close_sequence(state, offset)
                parts.append(syntax.ForDirective(loop, self._parse_parts(state, ("endfor",), offset)[0]))
        elif keyword == "if":
            condition = self._parse_expression()
            self._close_sequence(state, offset)
            if_true, closer = self._parse_parts(state, ("else", "endif"), offset)
            if_false = self._parse_parts(state, ("endif",), offset)[0] if closer == "else" else []
            parts.append(syntax.IfDirective(condition, if_true, if_false))
        elif keyword in ("else", "endif", "endfor"):
            self._close_sequence(state, offset)
            return keyword
        else:
            raise HclError(f"{keyword!r} is not a directive; there are if, else, endif, for and endfor", offset)
        return ""

    def _close_sequence(self, state: _TemplateState, offset: int) -> None:
        state.strip_next = self._accept("~}")
        if not state.strip_next and not self._accept("}"):
            error = self._build_error("'}'")
            if "\n" in self.text[offset : self.position]:  # probably never closed, so point at where it opens
                error.offset = offset
            raise error


def _remove_indentation(line_starts: list[Part]) -> None:
    """Remove the indentation that the lines of a `<<-` heredoc share."""
    lines = [part for part in line_starts if isinstance(part, syntax.Text) and part.text.lstrip(" \t") != "\n"]
    width = min((len(line.text) - len(line.text.lstrip()) for line in lines), default=0)
    for line in lines:
        line.text = line.text[width:]
        line.offset += width
