"""Build schemas from CRDs, and detect CRD schemas that the API server would reject."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.schemas.go_patterns import is_invalid_in_go
from gitops_ctl.documents.schemas.kind_schema import KindSchema
from gitops_ctl.documents.schemas.openapi import RULES, iter_subschemas, to_json_schema
from gitops_ctl.documents.shape import ObjectDiagnostic

CRD: Final = GroupKind("apiextensions.k8s.io", "CustomResourceDefinition")

_AT_ROOT: Final = (RULES, "oneOf", "not")
_METADATA: Final[JsonObject] = {
    "type": "object",
    "properties": {
        "annotations": {"type": "object", "additionalProperties": {"type": "string"}},
        "finalizers": {"type": "array", "items": {"type": "string"}, "x-kubernetes-list-type": "set"},
        "labels": {"type": "object", "additionalProperties": {"type": "string"}},
        "name": {"type": "string"},
        "namespace": {"type": "string"},
        "ownerReferences": {
            "type": "array",
            "items": {"type": "object"},
            "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["uid"],
        },
    },
    "additionalProperties": False,
}


def list_served_kinds(crd: JsonObject) -> Iterator[GroupVersionKind]:
    """Yield the kinds and versions that a CRD serves."""
    group = get_str(crd, "spec", "group")
    kind = get_str(crd, "spec", "names", "kind")
    for version in get_objects(crd, "spec", "versions"):
        if version.get("served") is not False:
            yield GroupVersionKind(group, get_str(version, "name"), kind)


def build_kind_schema(crd: JsonObject, gvk: GroupVersionKind) -> KindSchema | None:
    """Return the schema of one version, or None if the CRD does not define it."""
    for version in get_objects(crd, "spec", "versions"):
        if get_str(version, "name") == gvk.version:
            root = get_object(version, "schema", "openAPIV3Schema")
            applied = {
                name: child
                for name, child in get_object(root, "properties").items()
                if name not in ("metadata", "status")
            }
            namespaced = get_str(crd, "spec", "scope") == "Namespaced"
            defaults: JsonObject = {"properties": applied} | {name: root[name] for name in _AT_ROOT if name in root}
            return KindSchema(gvk, build_custom_schema(root), namespaced, defaults=defaults)
    return None


def build_custom_schema(root: JsonObject) -> JsonObject:
    """Convert a CRD's `openAPIV3Schema` to JSON Schema, adding apiVersion, kind and metadata, and removing status."""
    schema = to_json_schema(root)
    fields = dict(get_object(schema, "properties"))
    fields.pop("status", None)
    fields |= {"apiVersion": {"type": "string"}, "kind": {"type": "string"}, "metadata": _METADATA}
    required = [name for name in _filter_strings(schema.get("required")) if name != "status"]
    return schema | {"properties": fields, "required": required}


def check_crd(crd: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield an error for each `$ref` and invalid regular expression in a CRD's schemas. The server rejects them."""
    for index, version in enumerate(get_objects(crd, "spec", "versions")):
        root = get_object(version, "schema", "openAPIV3Schema")
        yield from _check_node(root, ("spec", "versions", index, "schema", "openAPIV3Schema"))


def _check_node(node: JsonObject, steps: tuple[str | int, ...]) -> Iterator[ObjectDiagnostic]:
    if isinstance(node.get("$ref"), str):
        yield ObjectDiagnostic(
            ErrorCode.SCHEMA_REFUSED, "a CRD schema may not contain $ref", format_pointer((*steps, "$ref"))
        )
    if is_invalid_in_go(get_str(node, "pattern")):
        message = "the pattern uses lookaround or a backreference, or is not a valid regular expression"
        yield ObjectDiagnostic(ErrorCode.SCHEMA_REFUSED, message, format_pointer((*steps, "pattern")))
    for name, child in iter_subschemas(node):
        yield from _check_node(child, (*steps, *name))


def _filter_strings(value: JsonValue) -> list[str]:
    return [name for name in value if isinstance(name, str)] if isinstance(value, list) else []
