"""Generate JSON Schemas of manifests in Git, for editors and offline validation.

Unlike the structural schema, they reject unknown fields, which catches typos, and they omit the status.
"""

from collections.abc import Iterable, Mapping

from gitops_ctl.api.base import Model, StrictModel
from gitops_ctl.api.schemas.crd import build_structural_schema, get_custom_kind, inline_schema
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object

DIALECT = "https://json-schema.org/draft/2020-12/schema"
_METADATA: JsonObject = {
    "type": "object",
    "required": ["name"],
    "properties": {
        "name": {"type": "string", "minLength": 1, "maxLength": 253},
        "namespace": {"type": "string", "minLength": 1, "maxLength": 63},
        "labels": {"type": "object", "additionalProperties": {"type": "string"}},
        "annotations": {"type": "object", "additionalProperties": {"type": "string"}},
    },
}


def build_editor_schema(model: type[Model]) -> dict[str, JsonValue]:
    """Build the JSON Schema of a kind's manifests.

    Raises:
        NotStructural: the model cannot be expressed as a structural schema.
    """
    if issubclass(model, StrictModel):
        source = model.model_json_schema(by_alias=True)
        schema = inline_schema(source, source)
        kinds = get_list(schema, "properties", "kind", "enum")
        return {"$schema": DIALECT, "title": str(kinds[0]), **_forbid_unknown_fields(schema)}
    schema = build_structural_schema(model)
    kind = get_custom_kind(model).kind
    properties: dict[str, JsonValue] = {
        "apiVersion": {
            "enum": [f"{get_custom_kind(model).group}/{version}" for version in get_custom_kind(model).versions]
        },
        "kind": {"enum": [kind]},
        "metadata": _METADATA,
        "spec": _make_optional(
            _forbid_unknown_fields(get_object(schema, "properties", "spec")), get_custom_kind(model).injected_fields
        ),
    }
    return {
        "$schema": DIALECT,
        "title": kind,
        "description": schema["description"],
        "type": "object",
        "properties": properties,
        "required": ["apiVersion", "kind", "metadata", "spec"],
        "additionalProperties": False,
    }


def combine_editor_schemas(schemas: Iterable[JsonObject]) -> dict[str, JsonValue]:
    """Return a schema that applies each of the given ones to the documents of its API version and kind."""
    selectors = ("apiVersion", "kind")
    cases: list[JsonValue] = [
        {
            "if": {
                "type": "object",
                "properties": {name: get_object(schema, "properties", name) for name in selectors},
                "required": list(selectors),
            },
            "then": {keyword: value for keyword, value in schema.items() if keyword != "$schema"},
        }
        for schema in schemas
    ]
    return {"$schema": DIALECT, "title": "gitops-ctl", "allOf": cases}


def _forbid_unknown_fields(node: JsonObject) -> dict[str, JsonValue]:
    result: dict[str, JsonValue] = {}
    for keyword, value in node.items():
        if keyword == "properties" and isinstance(value, Mapping):
            result[keyword] = {
                name: _forbid_unknown_fields(part) for name, part in value.items() if isinstance(part, Mapping)
            }
            if not node.get("x-kubernetes-preserve-unknown-fields"):
                result["additionalProperties"] = False
        elif keyword in ("items", "additionalProperties", "propertyNames") and isinstance(value, Mapping):
            result[keyword] = _forbid_unknown_fields(value)
        elif keyword == "x-kubernetes-list-type":
            result |= {"uniqueItems": True} if value == "set" else {}
        elif not keyword.startswith("x-kubernetes-"):
            result[keyword] = value
    return result


def _make_optional(node: JsonObject, paths: Iterable[str]) -> dict[str, JsonValue]:
    """Return `node` with the fields at the dotted `paths` no longer required."""
    result = dict(node)
    for path in paths:
        name, _, inner = path.partition(".")
        if inner:
            part = _make_optional(get_object(result, "properties", name), (inner,))
            result["properties"] = {**get_object(result, "properties"), name: part}
        else:
            result["required"] = [field for field in get_list(result, "required") if field != name]
    return result
