"""Renders HCL templates into nodes whose origins point into the template."""

import bisect
import difflib
import itertools
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from fractions import Fraction
from functools import cached_property
from typing import Any, Final, TypeAlias

from gitops_ctl.core.canonical import MAX_SAFE_INTEGER
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.nac.hcl.expressions import Function, Interpolation, Output, Scope
from gitops_ctl.documents.nac.hcl.parser import ParsedTemplate, parse_template
from gitops_ctl.documents.nac.hcl.values import Budget, HclError, LimitError, SpelledValue
from gitops_ctl.documents.nac.loader import YAML_BREAK, YamlLoader
from gitops_ctl.documents.nac.model import NacError, Node, Origin
from gitops_ctl.documents.nac.scalars import KeyPath, ScalarReader

Variables: TypeAlias = Mapping[str, Node]

_UNDEFINED: Final = re.compile(r"the variable '([^']+)' is not defined")


def has_template(value: Any) -> bool:
    """Return True if a value is a string with an interpolation or a directive."""
    return type(value) is str and ("${" in value or "%{" in value)


class SourceText:
    """HCL text and its position: a whole file, or a string inside YAML."""

    def __init__(self, text: str, start: Origin, *, is_file: bool = True) -> None:
        self.text = text
        self._start = start
        self._is_file = is_file
        self._origins: dict[int, Origin] = {}

    @classmethod
    def from_node(cls, node: Node) -> SourceText:
        if node.is_block:
            return cls(node.value, Origin(node.origin.file, node.origin.line + 1), is_file=False)
        return cls(node.value, node.origin, is_file=False)

    @cached_property
    def _line_starts(self) -> list[int]:
        return [0, *(match.end() for match in re.finditer("\n", self.text))]

    def find_origin(self, offset: int) -> Origin:
        if not self._is_file and self._start.column:  # escapes and folding hide where a character was
            return self._start
        if (origin := self._origins.get(offset)) is None:
            line = bisect.bisect_right(self._line_starts, offset) - 1
            column = offset - self._line_starts[line] + 1 if self._is_file else 1
            origin = self._origins[offset] = Origin(self._start.file, max(self._start.line, 1) + line, column)
        return origin

    @contextmanager
    def locate_errors(self, variables: Variables | None = None) -> Iterator[None]:
        """Convert an error in this text into a `NacError` with its position."""
        try:
            yield
        except RecursionError:
            raise NacError(
                "the expression is nested too deeply", self.find_origin(0), code=ErrorCode.NAC_LIMIT
            ) from None
        except HclError as error:
            code = ErrorCode.NAC_LIMIT if isinstance(error, LimitError) else ErrorCode.NAC_TEMPLATE_INVALID
            hint = ""
            if variables is not None and (undefined := _UNDEFINED.fullmatch(str(error))):
                close = difflib.get_close_matches(undefined[1], variables, n=1)
                hint = (
                    f"did you mean {close[0]}?" if close else "set it in the variables of the device, a group or global"
                )
            raise NacError(str(error), self.find_origin(error.offset or 0), code=code, hint=hint) from None


def build_node(value: Any, like: Node) -> Node:
    """Turn the value of an expression into nodes that have the origin and history of `like`."""
    if isinstance(value, dict):
        value = {key: build_node(child, like) for key, child in value.items()}
    elif isinstance(value, list):
        value = [build_node(element, like) for element in value]
    elif type(value) is SpelledValue:
        return Node(value.value, like.origin, like.layer, like.overrode, like.variables, spelling=value.text)
    elif type(value) in (int, Fraction) and abs(value) > MAX_SAFE_INTEGER:
        value = str(int(value))
    elif type(value) is Fraction:
        value = int(value) if value.denominator == 1 else float(value)
    return like.replace_value(value)


def _add_spellings(node: Node, plain: Any) -> Any:
    """Return `plain`, the value of `node`, with each non-string scalar that has a `spelling` as a `SpelledValue`."""
    if type(plain) is dict:
        return {key: _add_spellings(node.value[key], child) for key, child in plain.items()}
    if type(plain) is list:
        return list(map(_add_spellings, node.value, plain, strict=False))
    return SpelledValue(plain, node.spelling) if node.spelling and type(plain) is not str else plain


class TemplateRenderer:
    """Renders the templates of one project. `budget` is replaced for each device."""

    def __init__(self, functions: Mapping[str, Function], budget: Budget, scalars: ScalarReader) -> None:
        self._scalars = scalars
        self._needs_model = False
        self.budget = budget
        self._functions = functions
        self._problems = scalars.problems
        self._parsed: dict[str, ParsedTemplate] = {}
        self._plain: dict[Node, Any] = {}
        self._rendered_files: dict[tuple[object, ...], Node] = {}

    def has_read(self, variable: Node) -> bool:
        return variable in self._plain

    def render_values(self, node: Node, variables: Variables, path: KeyPath = ()) -> Node:
        """Render the HCL templates in the strings of a configuration, or of its part at `path`.

        Null list items are dropped. Parts that do not change are shared with `node`.
        """
        self._needs_model = False
        rendered = self._render_tree(node, variables)
        return self._scalars.read_configuration(rendered, path) if self._needs_model else rendered

    def _render_tree(self, node: Node, variables: Variables) -> Node:
        value = node.value
        if type(value) is dict:
            self.budget.spend(len(value))
            for key, child in node.value.items():
                if (rendered := self._render_tree(child, variables)) is not child:
                    value = dict(value) if value is node.value else value
                    value[key] = rendered
            return node if value is node.value else node.replace_value(value)
        if type(value) is list:
            self.budget.spend(len(value))
            items = [rendered for item in value if (rendered := self._render_tree(item, variables)).value is not None]
            return node if items == value else node.replace_value(items)
        return self._render_string(node, variables) if has_template(value) else node

    def render_text(self, node: Node, variables: Variables) -> str:
        """Render the HCL template in a string node, and return the text."""
        source = SourceText.from_node(node)
        with source.locate_errors(variables):
            parsed = self._parse(source.text)
            return "".join(parsed.template.render(self._build_scope(parsed, variables)).pieces)

    def render_file(self, source: SourceText, variables: Variables, layer: str) -> Node:
        """Render a file template and read the result as YAML. Devices with the same variables share the result."""
        with source.locate_errors(variables):
            parsed = self._parse(source.text)
            key = (source, layer, *map(variables.get, parsed.names))
            if key not in self._rendered_files:
                output = parsed.template.render(self._build_scope(parsed, variables))
                self._rendered_files[key] = self._load_output(output, source, variables, layer)
        return self._rendered_files[key]

    def _load_output(self, output: Output, source: SourceText, variables: Variables, layer: str) -> Node:
        start = source.find_origin(0)
        rendered = _RenderedText(output, source, variables)
        self.budget.spend(len(rendered.text) // 16)
        try:
            loader = YamlLoader(start.file, self._problems, layer=layer, locate=rendered.locate)
            documents = loader.load_documents(rendered.text)
        except NacError as error:
            problem = error.problem
            code = problem.code if problem.code is ErrorCode.NAC_LIMIT else ErrorCode.NAC_TEMPLATE_INVALID
            origin = Origin(problem.file, problem.line, problem.column)
            raise NacError(f"in the rendered template: {error}", origin, code=code, hint=problem.hint) from None
        if len(documents) > 1 or (documents and type(documents[0].value) is not dict):
            message = "a file template must render to one YAML mapping"
            raise NacError(message, documents[-1].origin, code=ErrorCode.NAC_TEMPLATE_INVALID)
        document = documents[0] if documents else Node({}, start, layer)
        return self._scalars.read_configuration(document) if document.needs_model else document

    def _render_string(self, node: Node, variables: Variables) -> Node:
        source = SourceText.from_node(node)
        with source.locate_errors(variables):
            parsed = self._parse(source.text)
            value = parsed.template.evaluate(self._build_scope(parsed, variables))
            self.budget.spend_deep(value)
            self._needs_model |= type(value) in (SpelledValue, dict) or isinstance(value, list)
            used = tuple((name, variables[name]) for name in parsed.names if name in variables)
            return build_node(value, Node(None, node.origin, node.layer, node.overrode, (*node.variables, *used)))

    def _parse(self, text: str) -> ParsedTemplate:
        if text not in self._parsed:
            self._parsed[text] = parse_template(text)
        self.budget.spend(1 + len(text) // 16)
        return self._parsed[text]

    def _build_scope(self, parsed: ParsedTemplate, variables: Variables) -> Scope:
        values = {}
        for name in parsed.names:
            if (node := variables.get(name)) is not None:
                if node not in self._plain:
                    self._plain[node] = _add_spellings(node, node.to_plain())
                values[name] = self._plain[node]
        return Scope(values, self._functions, self.budget)


class _RenderedText:
    """The output of a file template, with a mapping from its positions back to the template."""

    def __init__(self, output: Output, source: SourceText, variables: Variables) -> None:
        self.text = "".join(output.pieces)
        self._parts = output.parts
        self._source = source
        self._variables = variables
        self._piece_starts = [0, *itertools.accumulate(map(len, output.pieces[:-1]))]
        self._line_starts = [0, *map(re.Match.end, YAML_BREAK.finditer(self.text))]
        self._line_starts += self._line_starts[-1:]  # the end of a text without a last break is on a further line

    def locate(self, start_mark: Any, end_mark: Any) -> tuple[Origin, tuple[tuple[str, Node], ...]]:
        start = self._line_starts[start_mark.line] + start_mark.column
        first = bisect.bisect_right(self._piece_starts, start) - 1
        part = self._parts[first]
        offset = part.offset if isinstance(part, Interpolation) else part.offset + start - self._piece_starts[first]
        last = bisect.bisect_left(self._piece_starts, self._line_starts[end_mark.line] + end_mark.column, first)
        used = {}
        for part in self._parts[first:last]:
            if isinstance(part, Interpolation):
                for name in part.names:
                    if name in self._variables:
                        used[name] = self._variables[name]
        return self._source.find_origin(offset), tuple(used.items())
