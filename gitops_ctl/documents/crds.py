"""Schemas out of CustomResourceDefinitions, and what makes such a schema unusable (fault Y11)."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind, GroupVersionKind
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue, object_at, objects_at, text_at
from gitops_ctl.documents.gopatterns import is_refused
from gitops_ctl.documents.kindschema import KindSchema
from gitops_ctl.documents.openapi import RULES, children_of, json_schema
from gitops_ctl.documents.pointer import pointer_of
from gitops_ctl.documents.shape import Flaw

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


def kinds_of(crd: JsonObject) -> Iterator[GroupVersionKind]:
    """The kinds that a CustomResourceDefinition serves."""
    group, kind = text_at(crd, "spec", "group"), text_at(crd, "spec", "names", "kind")
    for version in objects_at(crd, "spec", "versions"):
        if version.get("served") is not False:
            yield GroupVersionKind(group, text_at(version, "name"), kind)


def schema_of(crd: JsonObject, gvk: GroupVersionKind) -> KindSchema | None:
    """The schema of one version; None when the CRD does not have it."""
    for version in objects_at(crd, "spec", "versions"):
        if text_at(version, "name") == gvk.version:
            root = object_at(version, "schema", "openAPIV3Schema")
            applied = {
                name: one for name, one in object_at(root, "properties").items() if name not in ("metadata", "status")
            }
            namespaced = text_at(crd, "spec", "scope") == "Namespaced"
            defaults: JsonObject = {"properties": applied} | {name: root[name] for name in _AT_ROOT if name in root}
            return KindSchema(gvk, custom_schema(root), namespaced, defaults=defaults)
    return None


def custom_schema(root: JsonObject) -> JsonObject:
    """JSON Schema of a whole custom object.  The server adds apiVersion, kind and metadata; status is not applied."""
    schema = json_schema(root)
    members = dict(object_at(schema, "properties"))
    members.pop("status", None)
    members |= {"apiVersion": {"type": "string"}, "kind": {"type": "string"}, "metadata": _METADATA}
    required = [name for name in _names(schema.get("required")) if name != "status"]
    return schema | {"properties": members, "required": required}


def crd_flaws(crd: JsonObject) -> Iterator[Flaw]:
    """References and patterns that no schema may have: the API server refuses them."""
    for place, version in enumerate(objects_at(crd, "spec", "versions")):
        root = object_at(version, "schema", "openAPIV3Schema")
        yield from _node_flaws(root, ("spec", "versions", place, "schema", "openAPIV3Schema"))


def _node_flaws(node: JsonObject, steps: tuple[str | int, ...]) -> Iterator[Flaw]:
    if isinstance(node.get("$ref"), str):
        yield Flaw(ErrorCode.SCHEMA_REFUSED, "a schema may not refer to another one", pointer_of((*steps, "$ref")))
    if is_refused(text_at(node, "pattern")):
        message = "the pattern uses look-around, a back-reference, or is no regular expression"
        yield Flaw(ErrorCode.SCHEMA_REFUSED, message, pointer_of((*steps, "pattern")))
    for name, below in children_of(node):
        yield from _node_flaws(below, (*steps, *name))


def _names(value: JsonValue) -> list[str]:
    return [name for name in value if isinstance(name, str)] if isinstance(value, list) else []
