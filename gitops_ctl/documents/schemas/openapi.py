"""Convert Kubernetes OpenAPI schemas, of the server or of a CRD, to JSON Schema.

Unknown fields become errors, because server-side apply rejects them. A field with a default is never required.
`nullable` and int-or-string become types, and descriptions are dropped. Constraints that cannot be checked exactly are
left to the server, so the result may accept more than the server but never less.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.schemas.go_patterns import translate_pattern

LIST_TYPE: Final = "x-kubernetes-list-type"
LIST_KEYS: Final = "x-kubernetes-list-map-keys"
RULES: Final = "x-kubernetes-validations"
_PRESERVE: Final = "x-kubernetes-preserve-unknown-fields"
_INT_OR_STRING: Final = "x-kubernetes-int-or-string"
_EMBEDDED: Final = "x-kubernetes-embedded-resource"

_COPIED_KEYWORDS: Final = (
    "type", "enum", "minLength", "maxLength", "minItems", "maxItems", "minimum", "maximum",
    "minProperties", "maxProperties", "uniqueItems", LIST_TYPE, LIST_KEYS,
)  # fmt: skip
_DEFINITION_PREFIX: Final = "#/components/schemas/"
_BASE64: Final = r"^[A-Za-z0-9+/\r\n]*={0,2}[\r\n]*$"
_OCTET: Final = "0*(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])"
IPV4: Final = rf":|^{_OCTET}(\.{_OCTET}){{3}}$"
"""The server accepts leading zeros, and an IPv6 address that ends in an IPv4 address."""
FORMATS: Final[Mapping[str, str]] = {
    "ipv4": IPV4,
    "ipv6": r"^[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*$",
    "cidr": r"^([0-9]+(\.[0-9]+){3}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)/[0-9]+$",
    "date": r"^[0-9]{4}-[0-9]{2}-[0-9]{2}$",
    "uuid": r"^[0-9A-Fa-f]{8}(-?[0-9A-Fa-f]{4}){3}-?[0-9A-Fa-f]{12}$",
}
"""For each format, a pattern that all valid values match. The server checks the rest."""
_BRANCHES: Final = ("allOf", "anyOf", "oneOf")


def to_json_schema(node: JsonObject, *, closed: bool = True) -> dict[str, JsonValue]:
    """Convert a Kubernetes OpenAPI schema to JSON Schema, recursively.

    With `closed`, an object with declared properties rejects others, unless its schema allows them. It is False inside
    `allOf`, `anyOf`, `oneOf` and `not`, and below a node that preserves unknown fields.
    """
    reference = _get_reference(node)
    if reference:
        return {"$ref": f"#/$defs/{reference}"} | _get_list_extensions(node)
    schema: dict[str, JsonValue] = {name: node[name] for name in _COPIED_KEYWORDS if name in node}
    _add_pattern(schema, node)
    _add_type(schema, node)
    _add_bounds(schema, node)
    _add_properties(schema, node, closed=closed)
    _add_branches(schema, node)
    default = node.get("default")
    if isinstance(default, (str, int, float)):
        schema["default"] = default
    return schema


def _get_reference(node: JsonObject) -> str:
    """Return the name of the definition that a node refers to by `$ref`, or by an `allOf` of one `$ref`; else ""."""
    target = node.get("$ref")
    branches = get_list(node, "allOf")
    if target is None and len(branches) == 1 and isinstance(branches[0], Mapping):
        target = branches[0].get("$ref")
    return target.removeprefix(_DEFINITION_PREFIX) if isinstance(target, str) else ""


def _get_list_extensions(node: JsonObject) -> dict[str, JsonValue]:
    return {name: node[name] for name in (LIST_TYPE, LIST_KEYS) if name in node}


def _add_pattern(schema: dict[str, JsonValue], node: JsonObject) -> None:
    source = node.get("pattern")
    pattern = translate_pattern(source) if isinstance(source, str) else None
    if pattern is not None:
        schema["pattern"] = pattern
    elif get_str(node, "format") in FORMATS:
        schema["pattern"] = FORMATS[get_str(node, "format")]


def _add_type(schema: dict[str, JsonValue], node: JsonObject) -> None:
    union = {get_str(branch, "type") for branch in get_list(node, "oneOf") if isinstance(branch, Mapping)}
    if node.get(_INT_OR_STRING) is True or node.get("format") == "int-or-string" or union == {"integer", "string"}:
        schema["type"] = ["integer", "string"]
    elif union == {"number", "string"}:
        schema["type"] = ["number", "string"]
    if node.get("format") == "byte" and node.get("type") == "string":
        schema["pattern"] = _BASE64
    kind = schema.get("type")
    if node.get("nullable") is True and kind is not None:
        schema["type"] = [*(kind if isinstance(kind, list) else [kind]), "null"]
        if isinstance(schema.get("enum"), list):
            schema["enum"] = [*get_list(schema, "enum"), None]


def _add_bounds(schema: dict[str, JsonValue], node: JsonObject) -> None:
    """Add the exclusive bounds and `multipleOf` of the OpenAPI `node` to the JSON Schema `schema`, in place.

    Draft 4's boolean exclusive bounds become numbers. A fractional `multipleOf` is skipped, because the server rounds.
    """
    if isinstance(node.get("multipleOf"), int):
        schema["multipleOf"] = node["multipleOf"]
    for bound, exclusive in (("minimum", "exclusiveMinimum"), ("maximum", "exclusiveMaximum")):
        value = node.get(exclusive)
        if value is True and bound in schema:
            schema[exclusive] = schema.pop(bound)
        elif isinstance(value, (int, float)) and not isinstance(value, bool):
            schema[exclusive] = value


def _add_properties(schema: dict[str, JsonValue], node: JsonObject, *, closed: bool) -> None:
    # Server-side apply accepts unknown fields at any depth below a node that preserves them.
    closed = closed and node.get(_PRESERVE) is not True
    items = node.get("items")
    if isinstance(items, Mapping):
        schema["items"] = to_json_schema(items, closed=closed)
    properties = node.get("properties")
    fields: JsonObject = properties if isinstance(properties, Mapping) else {}
    if fields:
        schema["properties"] = {
            name: to_json_schema(child, closed=closed) for name, child in fields.items() if isinstance(child, Mapping)
        }
    defaulted = {name for name, child in fields.items() if isinstance(child, Mapping) and "default" in child}
    required = [name for name in get_list(node, "required") if isinstance(name, str) and name not in defaulted]
    if required:
        schema["required"] = required
    additional = node.get("additionalProperties")
    if isinstance(additional, Mapping):
        schema["additionalProperties"] = to_json_schema(additional, closed=closed)
    elif fields and closed and not _is_open(node):
        schema["additionalProperties"] = False


def _is_open(node: JsonObject) -> bool:
    return node.get(_EMBEDDED) is True or node.get("additionalProperties") is True


def _add_branches(schema: dict[str, JsonValue], node: JsonObject) -> None:
    if isinstance(schema.get("type"), list) and "integer" in get_list(schema, "type"):
        # The branches of int-or-string only repeat the type.
        return
    for name in _BRANCHES:
        branches = [
            to_json_schema(branch, closed=False) for branch in get_list(node, name) if isinstance(branch, Mapping)
        ]
        if branches and not (name == "oneOf" and schema.get("type") == ["number", "string"]):
            schema[name] = branches
    # A branch that is more permissive here than on the server would make `oneOf` and `not` too strict.
    if "oneOf" in schema and not all(map(_is_exact, get_objects(node, "oneOf"))):
        exact: list[JsonValue] = [
            to_json_schema(branch, closed=False) for branch in get_objects(node, "oneOf") if _is_exact(branch)
        ]
        at_most_one: list[JsonValue] = [{"oneOf": [*exact, {"not": {"anyOf": exact}}]}] if len(exact) > 1 else []
        schema["allOf"] = [*get_list(schema, "allOf"), {"anyOf": schema.pop("oneOf")}, *at_most_one]
    negated = node.get("not")
    if isinstance(negated, Mapping) and _is_exact(negated):
        schema["not"] = to_json_schema(negated, closed=False)


def _is_exact(node: JsonObject) -> bool:
    """Return True if every constraint in the schema can be checked locally."""
    if (
        "format" in node
        or isinstance(node.get("multipleOf"), float)
        or translate_pattern(get_str(node, "pattern")) is None
    ):
        return False
    return all(_is_exact(child) for _, child in iter_subschemas(node))


def has_keyword(node: JsonObject, *keywords: str) -> bool:
    """Return True if the schema or any subschema has one of the keywords."""
    return any(word in node for word in keywords) or any(
        has_keyword(child, *keywords) for _, child in iter_subschemas(node)
    )


def iter_subschemas(node: JsonObject) -> Iterator[tuple[tuple[str | int, ...], JsonObject]]:
    """Yield the direct subschemas of a schema, each with its path."""
    for name, child in get_object(node, "properties").items():
        if isinstance(child, Mapping):
            yield ("properties", name), child
    for name in ("items", "additionalProperties", "not"):
        child = node.get(name)
        if isinstance(child, Mapping):
            yield (name,), child
    for name in _BRANCHES:
        for index, branch in enumerate(get_objects(node, name)):
            yield (name, index), branch
