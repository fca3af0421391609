"""Check that a schema is structural and uses no keyword that the API server silently drops.

A dropped constraint is worse than a rejected one, because it appears to be enforced. The generator therefore checks its
own output here.
"""

import re
from collections.abc import Iterator, Mapping

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str

TYPES = frozenset({"object", "array", "string", "integer", "number", "boolean"})
FORMATS = frozenset({"date-time", "int32", "int64"})
"""The formats in use, all known to the API server. Other constraints are written as patterns or CEL."""

KEYWORDS = frozenset(
    {
        "type",
        "description",
        "properties",
        "additionalProperties",
        "required",
        "items",
        "enum",
        "default",
        "nullable",
        "format",
        "pattern",
        "minLength",
        "maxLength",
        "minItems",
        "maxItems",
        "minimum",
        "maximum",
        "exclusiveMinimum",
        "exclusiveMaximum",
        "minProperties",
        "maxProperties",
        "x-kubernetes-validations",
        "x-kubernetes-list-type",
        "x-kubernetes-list-map-keys",
        "x-kubernetes-map-type",
        "x-kubernetes-int-or-string",
        "x-kubernetes-preserve-unknown-fields",
        "x-kubernetes-embedded-resource",
    }
)
_REJECTION_REASONS = {
    "$ref": "references are not supported: inline it",
    "$defs": "dropped silently: inline the definitions",
    "anyOf": "branches must not have types: collapse them",
    "oneOf": "branches must not have types: merge them and add a CEL rule",
    "allOf": "merge it",
    "const": "dropped silently: use an enum of one value",
    "prefixItems": "dropped silently: use an object instead of a tuple",
    "uniqueItems": "rejected because it is quadratic: use the list type set",
    "discriminator": "dropped silently",
    "examples": "dropped silently",
    "title": "noise",
    "propertyNames": "dropped silently",
    "patternProperties": "dropped silently",
}
_PYTHON_TYPES: Mapping[str, tuple[type, ...]] = {
    "object": (dict, Mapping),
    "array": (list, tuple),
    "string": (str,),
    "integer": (int,),
    "number": (int, float),
}
# RE2 has no lookaround, backreferences or atomic groups.
_NOT_RE2 = re.compile(r"\(\?(=|!|<=|<!|>)|\\[1-9]|\\k<|[+*?}]\+")


class NotStructural(ValueError):
    """The schema cannot be expressed in a CustomResourceDefinition. `problems` lists every cause."""

    def __init__(self, problems: tuple[str, ...]) -> None:
        super().__init__("; ".join(problems))
        self.problems = problems


def check_structural(schema: JsonObject) -> None:
    """Check that `schema` is valid as the `openAPIV3Schema` of a CustomResourceDefinition.

    Raises:
        NotStructural: with every problem, each prefixed by its path.
    """
    problems = tuple(_check_node(schema, "schema"))
    if problems:
        raise NotStructural(problems)


def _check_node(node: JsonValue, path: str) -> Iterator[str]:
    if not isinstance(node, Mapping):
        yield f"{path}: not a schema"
        return
    for keyword in node:
        if keyword not in KEYWORDS:
            yield f"{path}: {keyword}: {_REJECTION_REASONS.get(keyword, 'not a keyword of a structural schema')}"
    yield from _check_type(node, path)
    yield from _check_object(node, path)
    yield from _check_array(node, path)
    yield from _check_value(node, path)
    yield from _check_default(node, path)


def _check_type(node: JsonObject, path: str) -> Iterator[str]:
    kind = node.get("type")
    if node.get("x-kubernetes-int-or-string") is True:
        if kind is not None:
            yield f"{path}: int-or-string must not have a type"
    elif kind not in TYPES and not (kind is None and node.get("x-kubernetes-preserve-unknown-fields") is True):
        yield f"{path}: has no type"
    if node.get("x-kubernetes-embedded-resource") is True and not (
        node.get("x-kubernetes-preserve-unknown-fields") is True or get_object(node, "properties")
    ):
        yield f"{path}: an embedded resource needs properties, or preserve-unknown-fields"


def _check_object(node: JsonObject, path: str) -> Iterator[str]:
    properties = node.get("properties")
    additional = node.get("additionalProperties")
    if properties is not None and additional is not None:
        yield f"{path}: additionalProperties and properties exclude each other"
    if isinstance(properties, Mapping):
        for name, field in properties.items():
            yield from _check_node(field, f"{path}.{name}")
        for needed in get_list(node, "required"):
            if needed not in properties:
                yield f"{path}: requires {needed}, which is not declared"
    if isinstance(additional, Mapping):
        yield from _check_node(additional, f"{path}.*")
    elif additional is not None:
        yield f"{path}: additionalProperties must be a schema"
    if node.get("type") == "object" and properties is None and additional is None and not _is_open(node):
        yield f"{path}: an object without properties"


def _is_open(node: JsonObject) -> bool:
    return node.get("x-kubernetes-preserve-unknown-fields") is True or set(node) <= {"type", "description"}


def _check_array(node: JsonObject, path: str) -> Iterator[str]:
    if node.get("type") != "array":
        return
    if "items" not in node:
        yield f"{path}: an array without items"
        return
    items = get_object(node, "items")
    yield from _check_node(items, f"{path}[]")
    if get_str(node, "x-kubernetes-list-type") == "map":
        for key in get_list(node, "x-kubernetes-list-map-keys"):
            declared = get_object(items, "properties", str(key))
            if key not in get_list(items, "required") and "default" not in declared:
                yield f"{path}: map key {key} is neither required nor defaulted"


def _check_value(node: JsonObject, path: str) -> Iterator[str]:
    for bound, limit in (("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")):
        if bound in node and (not isinstance(node[bound], bool) or limit not in node):
            yield f"{path}: {bound} must be a boolean and requires {limit}"
    format_name = node.get("format")
    if format_name is not None and format_name not in FORMATS:
        yield f"{path}: format {format_name} is unknown to the server, or means something else there"
    pattern = get_str(node, "pattern")
    if _NOT_RE2.search(pattern):
        yield f"{path}: pattern {pattern} is not RE2"


def _check_default(node: JsonObject, path: str) -> Iterator[str]:
    if "default" not in node:
        return
    default = node["default"]
    if default is None:
        yield f"{path}: default null is dropped silently"
        return
    yield from (f"{path}: default: {problem}" for problem in _find_mismatches(default, node))


def _find_mismatches(value: JsonValue, node: JsonObject) -> Iterator[str]:
    """Yield a message for each unknown field and type error of a default value against the schema `node`.

    Bounds are checked elsewhere, by JSON Schema.
    """
    if not _has_type(get_str(node, "type"), value):
        yield f"{value!r} is not of type {node.get('type')}"
    elif isinstance(value, Mapping):
        properties = get_object(node, "properties")
        for name, field in value.items():
            if name in properties:
                yield from _find_mismatches(field, get_object(properties, name))
            elif properties or not node.get("additionalProperties"):
                yield f"unknown field {name}"
    elif isinstance(value, (list, tuple)):
        for field in value:
            yield from _find_mismatches(field, get_object(node, "items"))


def _has_type(kind: str, value: JsonValue) -> bool:
    if isinstance(value, bool):
        return kind == "boolean"
    return isinstance(value, _PYTHON_TYPES.get(kind, ()))
