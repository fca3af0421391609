"""Lists which configuration keys the mapping tables support, as dotted paths and as a JSON Schema for editors."""

from collections.abc import Iterator

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.devices.yang.tables.table import Shape, TableSet


def _walk(shape: Shape, path: str) -> Iterator[tuple[str, Shape]]:
    if shape.unsupported:
        yield path, shape
        return
    if not shape.children or shape.kinds & {"value", "values", "converted"}:
        yield path, shape
    for key, child in shape.children.items():
        yield from _walk(child, f"{path}.{key}")


def list_leaves(tables: TableSet, key: str) -> list[str]:
    """Return the dotted paths, without list levels, that the table of a top-level key accepts."""
    leaves = []
    for path, shape in _walk(tables.load(key).shape, key):
        if shape.unsupported:
            continue
        leaves.append(path)
        if shape.converter:
            leaves.extend(f"{path}.{leaf}" for leaf in shape.converter.leaves)
    return sorted(leaves)


def list_own_leaves(tables: TableSet, key: str) -> list[str]:
    """Return those of `list_leaves` that Cisco's Terraform module does not have."""
    prefixes = tuple(_list_own_prefixes(tables.load(key).shape, key))
    return [leaf for leaf in list_leaves(tables, key) if f"{leaf}.".startswith(prefixes)]


def _list_own_prefixes(shape: Shape, path: str) -> Iterator[str]:
    if shape.is_own:
        yield f"{path}."
        return
    for key, child in shape.children.items():
        yield from _list_own_prefixes(child, f"{path}.{key}")


def list_secret_leaves(tables: TableSet, key: str) -> list[str]:
    """Return the sorted dotted paths of the secret values under one top-level configuration key."""
    return sorted(path for path, shape in _walk(tables.load(key).shape, key) if shape.secret)


def list_unsupported(tables: TableSet, key: str) -> dict[str, str]:
    """Return the reason for each dotted path under one top-level key that its table marks as unsupported."""
    return {path: shape.unsupported for path, shape in _walk(tables.load(key).shape, key) if shape.unsupported}


def build_json_schema(tables: TableSet) -> JsonObject:
    """Return the JSON Schema of a device's `configuration` mapping. It checks keys and structure, but not values."""
    properties = {key: _build_schema(tables.load(key).shape) for key in tables.keys}
    return {"type": "object", "additionalProperties": False, "properties": properties}


def _build_schema(shape: Shape) -> JsonValue:
    if shape.unsupported:
        return {"not": {}, "description": f"Not supported: {shape.unsupported}"}
    if shape.ignored:
        return {"description": f"No effect: {shape.ignored}"}
    value: dict[str, JsonValue] = {"type": ["string", "number", "boolean", "null"]}
    if shape.choices:
        value["examples"] = list(shape.choices)
    properties = {key: _build_schema(child) for key, child in shape.children.items()}
    mapping: JsonObject = {"type": ["object", "null"], "additionalProperties": False, "properties": properties}
    schemas: dict[str, JsonValue] = {
        "value": value,
        "values": {"type": ["array", "null"], "items": value},
        "mapping": mapping,
        "mappings": {"type": ["array", "null"], "items": mapping},
        "converted": shape.converter.schema if shape.converter else {},
    }
    alternatives = [schemas[kind] for kind in sorted(shape.kinds)] or [value]
    return alternatives[0] if len(alternatives) == 1 else {"anyOf": alternatives}
