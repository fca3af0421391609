"""Validate objects against the schema of one kind and version.

Validation uses a Rust library with linear-time regexes and no network access. Its messages quote values, so they are
replaced with ones that do not.
"""

import difflib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Final, NoReturn

import jsonschema_rs
from jsonschema_rs import ValidationErrorKind as Kind

from gitops_ctl.api import patterns
from gitops_ctl.api.names import OWN_GROUPS
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_str
from gitops_ctl.documents.diagnostic import Severity
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.documents.schemas.merge_keys import MergeKeys, build_merge_keys
from gitops_ctl.documents.schemas.openapi import FORMATS, IPV4, RULES, has_keyword
from gitops_ctl.documents.shape import ObjectDiagnostic, describe_type

MAX_SCHEMA_ERRORS: Final = 50
"""Maximum number of schema errors reported per object."""

_MAX_DEFAULT_STEPS: Final = 200_000
"""Bounds defaulting, because list defaults nested in lists multiply."""

_TYPE_NAMES: Final[Mapping[str, str]] = {
    "array": "a list",
    "boolean": "a boolean",
    "integer": "an integer",
    "null": "nothing",
    "number": "a number",
    "object": "a mapping",
    "string": "a string",
}
_FORMAT_CAUSES: Final = {pattern: f"is not in {name} format" for name, pattern in FORMATS.items()} | {
    IPV4: "is not an IPv4 address"
}
_VERSION_DEPENDENT_ERRORS: Final = (Kind.AdditionalProperties, Kind.Enum, Kind.Required)
"""Errors in built-in kinds that a newer server might accept."""


class SchemaRefusedError(ValueError):
    """A schema has a remote reference, a pattern that cannot run in linear time, or defaults that expand too far."""


@dataclass(frozen=True)
class KindSchema:
    """Validates objects of one kind and version against a JSON Schema with Kubernetes extensions.

    Attributes:
        schema: self-contained; references point into its `$defs`.
        namespaced: None if the scope is unknown.
        lenient: report what a newer server might accept as a warning.
        defaults: the OpenAPI schema that supplies the server's defaults and CEL rules.
        strict_prefixes: below these pointers, an unknown field without a value is an error, not a warning.
    """

    gvk: GroupVersionKind
    schema: JsonObject = field(repr=False)
    namespaced: bool | None
    lenient: bool = False
    defaults: JsonObject | None = field(default=None, repr=False)
    strict_prefixes: tuple[str, ...] = ()

    @cached_property
    def _validator(self) -> jsonschema_rs.Validator:
        return build_validator(self.schema)

    @cached_property
    def _merge_keys(self) -> MergeKeys | None:
        return build_merge_keys(self.schema)

    @cached_property
    def _defaults_can_invalidate(self) -> bool:
        return has_keyword(self.defaults or EMPTY, "oneOf", "not")

    @cached_property
    def has_cel_rules(self) -> bool:
        return has_keyword(self.defaults or EMPTY, RULES)

    def fill_defaults(self, obj: JsonObject) -> JsonObject:
        """Return the object with defaults filled in, as the server validates it.

        Raises:
            SchemaRefusedError: the defaulted object is too large.
        """
        filled = _apply_defaults(obj, self.defaults or EMPTY, iter(range(_MAX_DEFAULT_STEPS, 0, -1)))
        return filled if isinstance(filled, Mapping) else obj

    def validate(self, obj: JsonObject, *, nulls: Iterable[str] = ()) -> Iterator[ObjectDiagnostic]:
        """Yield the schema violations of an object, up to a limit, and the duplicate keys in its lists.

        `nulls` are the JSON pointers of the null fields that the parser removed from `obj`. They are checked too.

        Raises:
            SchemaRefusedError: the schema is unusable.
        """
        if self._defaults_can_invalidate or not self._validator.is_valid(obj):
            for number, error in enumerate(self._validator.iter_errors(self.fill_defaults(obj))):
                if number >= MAX_SCHEMA_ERRORS:
                    break
                yield from self._convert_error(error)
        if self._merge_keys is not None:
            yield from self._merge_keys.validate(obj)
        yield from self._check_nulls(nulls)

    def get_node(self, steps: Iterable[str | int]) -> JsonObject:
        """Return the schema of the field at a path; empty if the schema does not describe it."""
        node = resolve_ref(self.schema, self.schema)
        for step in steps:
            child = get_object(node, "properties").get(str(step), node.get("additionalProperties"))
            if str(step).isdecimal() and "items" in node:
                child = node["items"]
            if not isinstance(child, Mapping):
                return EMPTY
            node = resolve_ref(child, self.schema)
        return node

    def _convert_error(self, error: jsonschema_rs.ValidationError) -> Iterator[ObjectDiagnostic]:
        severity: Severity = (
            "warning" if self.lenient and isinstance(error.kind, _VERSION_DEPENDENT_ERRORS) else "error"
        )
        steps = list(error.instance_path)
        match error.kind:
            case Kind.AdditionalProperties(unexpected):
                known = list(get_object(self.get_node(steps), "properties"))
                for name in unexpected:
                    matches = difflib.get_close_matches(name, known, n=1)
                    hint = f"did you mean {matches[0]}?" if matches else "remove it, or correct its name or indentation"
                    message = f"unknown field {name}"
                    yield ObjectDiagnostic(ErrorCode.SCHEMA, message, format_pointer((*steps, name)), hint, severity)
            case Kind.Required(missing):
                yield ObjectDiagnostic(
                    ErrorCode.SCHEMA, f"{missing} is missing", format_pointer(steps), f"add {missing}", severity
                )
            case Kind.Type(types) if types == ["string"] and isinstance(error.instance, (bool, int, float)):
                message = f"{_format_path(steps)} is {describe_type(error.instance)}, expected a string"
                yield ObjectDiagnostic(ErrorCode.NOT_A_STRING, message, format_pointer(steps))
            case _:
                yield ObjectDiagnostic(ErrorCode.SCHEMA, _format_error(error), format_pointer(steps), severity=severity)

    def _check_nulls(self, nulls: Iterable[str]) -> Iterator[ObjectDiagnostic]:
        """Yield diagnostics for the null fields at the JSON pointers `nulls`. Most count as omitted and yield none.

        A null in a map of strings is an error. An unknown field of one of gitops-ctl's own kinds is reported too, and a
        field whose schema allows null gets a warning.
        """
        for pointer in nulls:
            steps = parse_pointer(pointer)
            parent = self.get_node(steps[:-1])
            node = self.get_node(steps)
            types = node.get("type")
            if steps[-1] not in get_object(parent, "properties") and types == "string":
                hint = 'write "" for an empty string, or remove the line'
                yield ObjectDiagnostic(
                    ErrorCode.NOT_A_STRING, f"{_format_path(steps)} has no value, expected a string", pointer, hint
                )
            elif not node and parent.get("additionalProperties") is False and self.gvk.group in OWN_GROUPS:
                # Elsewhere this is a warning, because a Sync must still apply the commits that it has accepted.
                severity: Severity = "error" if pointer.startswith(self.strict_prefixes) else "warning"
                hint = "in {…}, quote a value that has a comma, and write a space after each colon"
                yield ObjectDiagnostic(
                    ErrorCode.SCHEMA, f"unknown field {steps[-1]} without a value", pointer, hint, severity
                )
            elif isinstance(types, list) and "null" in types:
                message = f"{_format_path(steps)} is null, which is treated as omitted"
                yield ObjectDiagnostic(ErrorCode.SCHEMA, message, pointer, "remove the line", "warning")


def build_validator(schema: JsonObject) -> jsonschema_rs.Validator:
    """Build a validator that never opens a socket and never takes exponential time.

    Raises:
        SchemaRefusedError: a reference is external, or a pattern cannot be matched in linear time.
    """
    try:
        return jsonschema_rs.Draft202012Validator(
            dict(schema), pattern_options=jsonschema_rs.RegexOptions(), retriever=_reject_reference
        )
    except (ValueError, jsonschema_rs.ReferencingError) as error:
        raise SchemaRefusedError(str(error).partition("\n")[0][:200]) from error


def resolve_ref(node: JsonObject, root: JsonObject) -> JsonObject:
    """Return the definition in the `$defs` of `root` that `node` refers to, or `node` itself if it has no `$ref`."""
    for _ in range(20):
        name = get_str(node, "$ref").removeprefix("#/$defs/")
        if not name:
            break
        node = get_object(root, "$defs", name)
    return node


def _apply_defaults(value: JsonValue, node: JsonObject, steps: Iterator[int]) -> JsonValue:
    """Return `value` with the defaults of the schema `node` filled in, recursively.

    Each visited value takes one item of `steps`. SchemaRefusedError is raised when none is left.
    """
    if not next(steps, 0):
        raise SchemaRefusedError("the object is too large after defaulting")
    if value is None and node.get("nullable") is not True:
        value = node.get("default")
    if isinstance(value, list) and "items" in node:
        return [_apply_defaults(item, get_object(node, "items"), steps) for item in value]
    if not isinstance(value, Mapping) or not node:
        return value
    fields = get_object(node, "properties")
    others = get_object(node, "additionalProperties")
    missing = {name: get_object(fields, name).get("default") for name in fields if name not in value}
    complete = {**value, **{name: default for name, default in missing.items() if default is not None}}
    return {name: _apply_defaults(item, get_object(fields, name) or others, steps) for name, item in complete.items()}


def _reject_reference(uri: str) -> NoReturn:
    raise ValueError(f"the reference {uri[:100]} points outside the schema")


def _format_path(steps: Iterable[str | int]) -> str:
    """Format the last segments of a path, starting at a field name: `env[2].value`."""
    last = [str(step) for step in steps][-3:]
    if len(last) > 1 and last[0].isdecimal():
        del last[0]
    return "".join(f"[{step}]" if step.isdecimal() else f".{step}" for step in last).lstrip(".") or "the document"


def _format_error(error: jsonschema_rs.ValidationError) -> str:
    match error.kind:
        case Kind.Type(types):
            expected = " or ".join(_TYPE_NAMES.get(name, name) for name in types)
            cause = f"is {_describe_type(error)}, expected {expected}"
        case Kind.Enum(options):
            cause = f"must be one of {_format_options(options)}"
        case Kind.Constant(expected_value=value):
            cause = f"must be {_format_options([value])}"
        case Kind.Pattern(pattern):
            cause = _FORMAT_CAUSES.get(pattern) or patterns.MESSAGES.get(pattern) or f"does not match {pattern[:120]}"
        case Kind.AnyOf(context) | Kind.OneOfNotValid(context):
            cause = f"matches none of the allowed forms{_describe_closest_branch(context)}"
        case Kind.OneOfMultipleValid():
            cause = "matches more than one of the allowed forms"
        case Kind.Not() | Kind.FalseSchema():
            cause = "has a form that is not allowed"
        case _:
            cause = f"violates {error.kind.name} {getattr(error.kind, 'limit', '')}".rstrip()
    return f"{_format_path(error.instance_path)} {cause}"


def _describe_type(error: jsonschema_rs.ValidationError) -> str:
    match error.instance:
        case bool() | str() | None as value:
            return describe_type(value)
        case dict():
            return "a mapping"
        case list():
            return "a list"
    return "a number"


def _describe_closest_branch(context: list[list[jsonschema_rs.ValidationError]]) -> str:
    """Return "; closest: …" with the first error of the anyOf or oneOf branch that failed deepest, or ""."""
    branches = [branch for branch in context if branch]
    if not branches:
        return ""
    nearest = max(branches, key=lambda branch: max(len(error.instance_path) for error in branch))
    first = nearest[0]
    inner = f"{first.kind.property} is missing" if isinstance(first.kind, Kind.Required) else _format_error(first)
    return f"; closest: {inner}"


def _format_options(options: Sequence[object], *, limit: int = 10) -> str:
    shown = ", ".join(str(option) for option in options[:limit] if option is not None)
    return shown if len(options) <= limit else f"{shown} and {len(options) - limit} more"
