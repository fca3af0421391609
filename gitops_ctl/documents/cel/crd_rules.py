"""Evaluate the CEL rules of a CRD (`x-kubernetes-validations`) against a document.

A rule that cannot be evaluated exactly as the API server would is skipped, so anything reported here is certain to be
rejected. The rules come from the repository, so they run in a sandbox process with a deadline.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from functools import cache
from typing import TYPE_CHECKING, Final, NamedTuple, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.sandbox.function import Sandbox
from gitops_ctl.documents.cel.errors import EvaluationError
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.schemas.openapi import LIST_TYPE, RULES, iter_subschemas
from gitops_ctl.documents.shape import ObjectDiagnostic

if TYPE_CHECKING:
    from gitops_ctl.documents.cel.expressions import CelExpression

DEADLINE_S: Final = 10.0

_Steps: TypeAlias = tuple[str | int, ...]
_Request: TypeAlias = list[tuple[str, JsonValue]]

_TYPED_FORMATS: Final = ("byte", "date", "date-time", "duration")
"""The server passes strings of these formats to a rule as bytes, timestamps or durations."""
_RESERVED: Final = frozenset(
    "true false null in as break const continue else for function if import let loop package namespace return var void while".split()  # noqa: SIM905
)
_ESCAPES: Final = (("__", "__underscores__"), (".", "__dot__"), ("-", "__dash__"), ("/", "__slash__"))
_MAX_MESSAGE: Final = 300


class RuleResult(NamedTuple):
    """The diagnostics for an object's violated CRD rules, and whether every rule could be evaluated."""

    diagnostics: list[ObjectDiagnostic]
    is_complete: bool


class RuleEvaluator:
    """Evaluates CRD rules in a sandbox process, which starts on first use and stops on `close`."""

    def __init__(self, *, deadline_s: float = DEADLINE_S) -> None:
        self._sandbox = Sandbox(_make_evaluator, None, deadline_s=deadline_s)

    def evaluate(self, obj: JsonObject, schema: JsonObject) -> RuleResult:
        """Evaluate the rules of an OpenAPI schema on an object whose defaults are filled in."""
        uses = list(_find_uses(obj, schema, ()))
        exact = [use for use in uses if _is_exact(get_str(use.rule, "rule"), use.schema)]
        if not exact:
            return RuleResult([], not uses)
        response = self._sandbox.call([(get_str(use.rule, "rule"), _to_cel(use.value, use.schema)) for use in exact])
        results: list[bool | None] = response[0] if response is not None else [None] * len(exact)
        diagnostics = [use.to_diagnostic() for use, result in zip(exact, results, strict=True) if result is False]
        return RuleResult(diagnostics, len(exact) == len(uses) and None not in results)

    def close(self) -> None:
        """Stop the sandbox process."""
        self._sandbox.close()


class _RuleUse(NamedTuple):
    rule: JsonObject
    schema: JsonObject
    value: JsonValue
    steps: _Steps

    def to_diagnostic(self) -> ObjectDiagnostic:
        # Ignore `messageExpression`, which could quote a secret from the document.
        text = get_str(self.rule, "message") or get_str(self.rule, "rule")
        message = f"a CustomResourceDefinition rule failed: {' '.join(text.split())[:_MAX_MESSAGE]}"
        return ObjectDiagnostic(ErrorCode.SCHEMA, message, format_pointer(self.steps))


def _find_uses(value: JsonValue, schema: JsonObject, steps: _Steps) -> Iterator[_RuleUse]:
    if value is None or not schema:
        return
    for rule in get_objects(schema, RULES):
        yield _RuleUse(rule, schema, value, steps)
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from _find_uses(item, get_object(schema, "items"), (*steps, index))
    elif isinstance(value, Mapping):
        for name, member in value.items():
            child = get_object(schema, "properties", name) or get_object(schema, "additionalProperties")
            yield from _find_uses(member, child, (*steps, name))


def _is_exact(rule: str, schema: JsonObject) -> bool:
    """Return True if a CRD's CEL rule gives the same result here as in the API server.

    It does not if it needs the stored object (`oldSelf`), or a value that the server types or compares specially.
    """
    words = set(re.findall(r"\w+", rule))
    return "oldSelf" not in words and not _touches_special_value(rule, words, schema, name="self")


def _touches_special_value(rule: str, words: set[str], schema: JsonObject, *, name: str) -> bool:
    if schema.get("format") in _TYPED_FORMATS:
        return True
    if schema.get("type") == "number" and ("/" in rule or words & {"type", "string"}):
        return True  # 1.0 is read as an integer here
    if schema.get(LIST_TYPE) in ("set", "map") and re.search(rf"\b{re.escape(name)}\s*(?:[=!]=|\+)", rule):
        return True  # compared without regard to order
    for steps, child in iter_subschemas(schema):
        field_name = str(steps[1]) if steps[0] == "properties" else ""
        is_named = not field_name or field_name in words or _escape(field_name) in words
        if is_named and _touches_special_value(rule, words, child, name=field_name or name):
            return True
    return False


def _to_cel(value: JsonValue, schema: JsonObject) -> JsonValue:
    """Return a copy of a value in which each schema field also has its escaped CEL name, such as `__namespace__`."""
    if isinstance(value, list):
        return [_to_cel(item, get_object(schema, "items")) for item in value]
    if not isinstance(value, Mapping):
        return value
    fields = get_object(schema, "properties")
    others = get_object(schema, "additionalProperties")
    result = {name: _to_cel(item, get_object(fields, name) or others) for name, item in value.items()}
    return result | {_escape(name): item for name, item in result.items() if name in fields}


def _escape(name: str) -> str:
    if name in _RESERVED:
        return f"__{name}__"
    for text, escape in _ESCAPES:
        name = name.replace(text, escape)
    return name


def _make_evaluator(_nothing: object) -> Callable[[_Request], list[bool | None]]:
    """Return a function that evaluates (CEL rule, value of `self`) pairs to True, False, or None on an error.

    It is built in the sandbox process, so that only that one loads the CEL engine.
    """
    from gitops_ctl.documents.cel.expressions import compile_condition  # noqa: PLC0415

    @cache
    def compile_rule(text: str) -> CelExpression | None:
        try:
            return compile_condition(text, variables=["self"])
        except Refused:
            return None  # it may use a Kubernetes CEL library, such as quantity()

    def evaluate(text: str, value: JsonValue) -> bool | None:
        expression = compile_rule(text)
        try:
            return None if expression is None else expression.is_true({"self": value})
        except EvaluationError:
            return None

    return lambda request: [evaluate(text, value) for text, value in request]
