"""Compile and evaluate CEL expressions as used in Kubernetes admission policies.

The engine reports a failed evaluation as a truthy value, so only a BOOL that is `True` counts as true. Anything else is
an error, and an error never grants anything. Engine messages may quote the document, so quoted values and anything that
resembles a secret are removed from them.
"""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import cache
from typing import Final

from cel_expr_python import cel
from cel_expr_python.ext import ext_math, ext_optional, ext_strings

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.redact import redact_text
from gitops_ctl.documents.cel.errors import EvaluationError

MAX_EXPRESSION: Final = 16_384
"""Maximum characters in an expression; somewhat above the API server's limit."""

_VALUES: Final = re.compile(r"\"(?:[^\"\\]|\\.)*\"?|'(?:[^'\\]|\\.)*'?|-?\d[\d.]*")
_KNOWN_DETAILS: Final = ("Key not found in map", "No matching overloads found", "Index error")
"""These messages only quote values or print numbers after the colon. Others may append a raw value."""
_LITERALS_AND_COMMENTS: Final = (
    r"""//[^\n]*|[rR](?:"{3}.*?"{3}|'{3}.*?'{3}|"[^"]*"|'[^']*')"""
    r"""|"{3}(?:\\.|[^\\])*?"{3}|'{3}(?:\\.|[^\\])*?'{3}|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'"""
)
_NAMES: Final = re.compile(
    rf"{_LITERALS_AND_COMMENTS}|(?<![\w.?])(?P<name>[A-Za-z_]\w*)(?:\s*\.\s*(?P<member>\w+))?", re.DOTALL
)
_JSON_TYPES: Final = frozenset({"BOOL", "DOUBLE", "DYN", "INT", "LIST", "MAP", "NULL", "STRING"})
_MAX_LINE: Final = 300
_STATUS: Final = re.compile(r"^[A-Z_]+: (?:ERROR: )?(?:<input>:)?")


@dataclass(frozen=True, slots=True)
class CelExpression:
    """A compiled expression. `variables` are the names that an evaluation binds."""

    text: str
    variables: frozenset[str]
    compiled: cel.Expression = field(repr=False, compare=False)

    @property
    def returns_json(self) -> bool:
        """False if the result type cannot be represented in JSON, such as a duration or an optional."""
        return set(re.findall(r"\w+", self.compiled.return_type().name())) <= _JSON_TYPES

    def is_true(self, binding: Mapping[str, JsonValue]) -> bool:
        """Evaluate the expression as a boolean. Unbound names are null.

        Raises:
            EvaluationError: the result is not a boolean, or evaluation failed or exceeded its budget.
        """
        result = self._evaluate(binding)
        if result.type() != cel.Type.BOOL:
            raise EvaluationError(f"it returns {_type_name(result)}, not a boolean")
        return result.value() is True

    def evaluate(self, binding: Mapping[str, JsonValue]) -> JsonValue:
        """Evaluate the expression to a JSON value.

        Raises:
            EvaluationError: evaluation failed or exceeded its budget, or the result is not JSON.
        """
        try:
            return _to_json(self._evaluate(binding).plain_value())
        except TypeError:
            raise EvaluationError("it returns a value that JSON cannot represent") from None

    def _evaluate(self, binding: Mapping[str, JsonValue]) -> cel.Value:
        data = {name: binding.get(name) for name in self.variables}
        if _has_null_character(data):
            raise EvaluationError("a string contains U+0000, at which the CEL engine would truncate it")
        try:
            result = self.compiled.eval(data=data)
        except (RuntimeError, ValueError, TypeError, OverflowError) as error:
            raise EvaluationError(sanitize_error(str(error), source=self.text)) from None
        if result.type() == cel.Type.ERROR:
            raise EvaluationError(sanitize_error(str(result.value()), source=self.text))
        return result


def compile_expression(text: str, *, variables: Iterable[str]) -> CelExpression:
    """Compile `text`. Unknown names and functions are rejected here rather than at evaluation.

    Raises:
        Refused: the expression is not valid CEL or is too long (code RULE).
    """
    if len(text) > MAX_EXPRESSION:
        raise Refused(f"the expression is longer than {MAX_EXPRESSION} characters", code=ErrorCode.RULE)
    names = frozenset(variables)
    try:
        compiled = _get_environment(names).compile(text)
    except (RuntimeError, ValueError) as error:
        message = f"not a CEL expression: {_first_line(str(error))[:_MAX_LINE]}"
        hint = "only the standard functions and the strings, optional and math extensions are available"
        raise Refused(message, code=ErrorCode.RULE, hint=hint) from None
    return CelExpression(text, names, compiled)


def compile_condition(text: str, *, variables: Iterable[str]) -> CelExpression:
    """Compile an expression that must return a boolean.

    Raises:
        Refused: as for `compile_expression`, or the expression can never return a boolean.
    """
    expression = compile_expression(text, variables=variables)
    return_type = expression.compiled.return_type()
    if return_type not in (cel.Type.BOOL, cel.Type.DYN):
        raise Refused(f"the expression returns {return_type.name()}, not a boolean", code=ErrorCode.RULE)
    return expression


def sanitize_error(text: str, *, source: str = "") -> str:
    """Return the first line of a CEL error message, without values that may come from the evaluated document.

    Strings and numbers are kept only if they occur in the expression's `source`. An unfamiliar message is cut at its
    first colon.
    """

    def keep(match: re.Match[str]) -> str:
        return match.group() if match.group().strip("\"'") in source else "…"

    line = _first_line(text)
    if not line.startswith(_KNOWN_DETAILS):
        line = line.partition(": ")[0]
    return redact_text(_VALUES.sub(keep, line))[:_MAX_LINE]


def find_names(text: str) -> set[str]:
    """Return the identifiers in a CEL expression, alone and with their first field (`request`, `request.name`).

    Strings and comments are skipped.
    """
    matches = [match for match in _NAMES.finditer(text) if match["name"]]
    return {match["name"] for match in matches} | {_get_qualified_name(match) for match in matches}


def inline_variables(text: str, *, definitions: Mapping[str, str]) -> str:
    """Replace names such as `variables.age` with the expressions that define them."""

    def meaning(match: re.Match[str]) -> str:
        result = definitions.get(_get_qualified_name(match))
        return match.group() if result is None else f"({result}\n)"

    return _NAMES.sub(meaning, text) if definitions else text


def _get_qualified_name(match: re.Match[str]) -> str:
    return ".".join(part for part in match.group("name", "member") if part)


@cache
def _get_environment(variables: frozenset[str]) -> cel.Env:
    """Return the cached CEL environment with these variables, and the strings, optional and math extensions."""
    return cel.NewEnv(
        variables=dict.fromkeys(variables, cel.Type.DYN),
        extensions=[ext_strings.ExtStrings(), ext_optional.ExtOptional(), ext_math.ExtMath()],
    )


def _has_null_character(value: object) -> bool:
    if isinstance(value, str):
        return "\0" in value
    if isinstance(value, dict):
        return any("\0" in key or _has_null_character(value) for key, value in value.items())
    return isinstance(value, (list, tuple)) and any(map(_has_null_character, value))


def _first_line(text: str) -> str:
    line = text.strip().partition("\n")[0]
    return _STATUS.sub("", line)


def _type_name(result: cel.Value) -> str:
    return str(result.type().name()).lower()


def _to_json(value: object) -> JsonValue:
    if value is None or isinstance(value, (bool, int, float, str)):
        return value
    if isinstance(value, dict):
        return {str(key): _to_json(value) for key, value in value.items()}
    if isinstance(value, (list, tuple)):
        return [_to_json(item) for item in value]
    raise EvaluationError("it returns a value that JSON cannot represent")
