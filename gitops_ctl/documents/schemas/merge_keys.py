"""Detect duplicate keys in associative lists and sets.

Server-side apply merges such lists by key and rejects duplicates, with a message that names no file. A set is a list of
scalars, each of which is its own key.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_str
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.documents.schemas.openapi import LIST_KEYS, LIST_TYPE
from gitops_ctl.documents.shape import ObjectDiagnostic


@dataclass(slots=True)
class MergeKeys:
    """A schema reduced to the paths that lead to keyed lists.

    Attributes:
        keys: the key fields of the list at this node; empty for a set, None if it is not a keyed list.
        defaults: default values of the key fields.
    """

    fields: dict[str, MergeKeys] = field(default_factory=dict)
    entries: MergeKeys | None = None
    values: MergeKeys | None = None
    keys: tuple[str, ...] | None = None
    defaults: JsonObject = field(default_factory=dict)

    @property
    def has_keyed_lists(self) -> bool:
        return bool(self.fields) or self.entries is not None or self.values is not None or self.keys is not None

    def validate(self, value: JsonValue, *, steps: tuple[str | int, ...] = ()) -> Iterator[ObjectDiagnostic]:
        """Yield a diagnostic for each duplicate item under `value`."""
        if isinstance(value, Mapping):
            for name, member in value.items():
                child = self.fields.get(name, self.values)
                if child is not None:
                    yield from child.validate(member, steps=(*steps, name))
        elif isinstance(value, list):
            if self.keys is not None:
                yield from self._find_duplicates(value, steps=steps)
            if self.entries is not None:
                for index, item in enumerate(value):
                    yield from self.entries.validate(item, steps=(*steps, index))

    def _find_duplicates(self, items: list[JsonValue], *, steps: tuple[str | int, ...]) -> Iterator[ObjectDiagnostic]:
        first: dict[bytes, int] = {}
        for index, item in enumerate(items):
            identity = self._get_identity(item)
            if identity is None:
                continue
            first_index = first.setdefault(canonical_json(identity), index)
            if first_index != index:
                message = (
                    f"entries {first_index} and {index} of {steps[-1]} both have {self._format_identity(identity)}"
                )
                yield ObjectDiagnostic(ErrorCode.MERGE_KEY_REPEATED, message, format_pointer((*steps, index)))

    def _get_identity(self, item: JsonValue) -> list[JsonValue] | None:
        if not self.keys:
            return None if isinstance(item, (Mapping, list)) else [item]
        if not isinstance(item, Mapping):
            return None
        values = [item.get(key, self.defaults.get(key)) for key in self.keys]
        return None if all(value is None for value in values) else values

    def _format_identity(self, identity: list[JsonValue]) -> str:
        if not self.keys:
            return "the same value"
        return ", ".join(f"{key} {value}" for key, value in zip(self.keys, identity, strict=True) if value is not None)


def build_merge_keys(schema: JsonObject) -> MergeKeys | None:
    """Reduce a schema to the paths of its keyed lists and sets, or return None if no path can lead to one.

    Definitions may be recursive.
    """
    definitions = get_object(schema, "$defs")
    built: dict[str, MergeKeys] = {}

    def build(node: JsonObject) -> MergeKeys | None:
        name = get_str(node, "$ref").removeprefix("#/$defs/")
        if not name or LIST_TYPE in node:
            return fill(MergeKeys(), node)
        if name not in built:
            built[name] = MergeKeys()
            fill(built[name], get_object(definitions, name))
        return built[name]

    def fill(result: MergeKeys, node: JsonObject) -> MergeKeys | None:
        for name, item in get_object(node, "properties").items():
            child = build(item) if isinstance(item, Mapping) else None
            if child is not None:
                result.fields[name] = child
        additional = node.get("additionalProperties")
        items = node.get("items")
        if isinstance(additional, Mapping):
            result.values = build(additional)
        if isinstance(items, Mapping):
            result.entries = build(items)
            result.keys, result.defaults = _get_list_keys(node, items, definitions)
        return result if result.has_keyed_lists else None

    root = fill(MergeKeys(), schema if "$ref" not in schema else get_object(definitions, get_str(schema, "$ref")[8:]))
    if root is not None:
        _prune(root, seen=set())
    return root


def _get_list_keys(
    node: JsonObject, items: JsonObject, definitions: JsonObject
) -> tuple[tuple[str, ...] | None, JsonObject]:
    kind = node.get(LIST_TYPE)
    if kind == "set":
        return (), {}
    keys = tuple(key for key in get_list(node, LIST_KEYS) if isinstance(key, str))
    if kind != "map" or not keys:
        return None, {}
    entry = get_object(definitions, get_str(items, "$ref").removeprefix("#/$defs/")) if "$ref" in items else items
    properties = get_object(entry, "properties")
    return keys, {
        key: get_object(properties, key)["default"] for key in keys if "default" in get_object(properties, key)
    }


def _prune(node: MergeKeys, *, seen: set[int]) -> bool:
    """Remove the children of `node` that lead to no keyed list, in place. Return True if it still leads to one."""
    if id(node) in seen:
        return node.has_keyed_lists
    seen.add(id(node))
    node.fields = {name: child for name, child in node.fields.items() if _prune(child, seen=seen)}
    if node.entries is not None and not _prune(node.entries, seen=seen):
        node.entries = None
    if node.values is not None and not _prune(node.values, seen=seen):
        node.values = None
    return node.has_keyed_lists
