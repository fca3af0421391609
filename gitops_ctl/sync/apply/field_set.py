"""Pure set operations on the `fieldsV1` trees of `managedFields`.

A key is `f:<field>`, `k:<keys of a list item>`, `v:<value in a set>`, or `.` for the parent itself.
"""

import json
from collections.abc import Mapping, Sequence

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object


def union(first: JsonObject, other: JsonObject) -> dict[str, JsonValue]:
    """Return the fields that are in either set."""
    return {**first, **{key: union(get_object(first, key), get_object(other, key)) for key in other}}


def subtract(fields: JsonObject, other: JsonObject) -> JsonObject:
    """Return the `fieldsV1` tree of the fields that are in `fields` but not in `other`."""
    kept: dict[str, JsonValue] = {}
    for key in fields:
        child = get_object(fields, key)
        inner = subtract(child, get_object(other, key)) if key in other else child
        # An update also owns the parents that it created. Such a marker alone would keep the parent alive.
        if key not in other or inner.keys() - {"."}:
            kept[key] = inner
    return kept


def contains(fields: JsonObject, path: Sequence[str]) -> bool:
    """Return True if the set contains the field at `path` or anything below it."""
    *parents, last = (f"f:{name}" for name in path)
    return last in get_object(fields, *parents)


def add_path(fields: JsonObject, path: Sequence[str]) -> JsonObject:
    """Return the set with the field at `path` added."""
    if not path:
        return fields
    key = f"f:{path[0]}"
    return {**fields, key: add_path(get_object(fields, key), path[1:])}


def remove_path(fields: JsonObject, path: Sequence[str]) -> JsonObject:
    """Return the set without the field at `path` and everything below it."""
    if not contains(fields, path):
        return fields
    key = f"f:{path[0]}"
    child = remove_path(get_object(fields, key), path[1:]) if path[1:] else None
    return {**fields, key: child} if child else {name: value for name, value in fields.items() if name != key}


def restrict(fields: JsonObject, document: JsonValue) -> JsonObject:
    """Return the part of the set that a document declares."""
    kept: dict[str, JsonValue] = {}
    for key in fields:
        value = _get_by_key(document, key)
        child = get_object(fields, key)
        if value is None:
            continue
        inner = restrict(child, value)
        if key.startswith("k:"):
            kept[key] = {".": {}, **inner}
        elif inner or not child:
            kept[key] = inner
    return kept


def restrict_to_equal(fields: JsonObject, document: JsonValue, live: JsonValue) -> JsonObject:
    """Return the part of a `fieldsV1` tree whose fields have the same value in `document` and in the live object."""
    kept: dict[str, JsonValue] = {}
    for key in fields:
        declared = _get_by_key(document, key)
        stored = _get_by_key(live, key)
        child = get_object(fields, key)
        if (inner := restrict_to_equal(child, declared, stored)) or (not child and declared == stored):
            kept[key] = inner
    return kept


def drop_fields(obj: JsonObject, fields: JsonObject, *, keep: JsonObject) -> JsonObject:
    """Return `obj` without the fields that the `fieldsV1` tree `fields` lists and `keep` does not.

    This predicts how a server-side apply removes what only its own manager owned.
    """
    return {
        name: _drop_below(value, get_object(fields, key), get_object(keep, key))
        for name, value in obj.items()
        if (key := f"f:{name}") in keep or key not in fields
    }


def _drop_below(value: JsonValue, fields: JsonObject, keep: JsonObject) -> JsonValue:
    if fields and isinstance(value, Mapping):
        return drop_fields(value, fields, keep=keep)
    if not fields or not isinstance(value, list):
        return value
    return [
        _drop_below(item, get_object(fields, key), get_object(keep, key))
        for item, key in zip(value, _name_items(value, fields), strict=True)
        if key in keep or key not in fields
    ]


def sort_sets(value: JsonValue, fields: JsonObject) -> JsonValue:
    """Return `value` with those lists sorted that the `fieldsV1` tree marks as sets, whose order does not matter."""
    if not fields:
        return value
    if isinstance(value, Mapping):
        return {name: sort_sets(item, get_object(fields, f"f:{name}")) for name, item in value.items()}
    if not isinstance(value, list):
        return value
    if any(key.startswith("v:") for key in fields):
        return sorted(value, key=json.dumps)
    items = zip(value, _name_items(value, fields), strict=True)
    return [sort_sets(item, get_object(fields, key)) for item, key in items]


def _name_items(items: list[JsonValue], fields: JsonObject) -> list[str]:
    """Return each list item's key in the `fieldsV1` tree, or an empty string for an item that the tree lacks."""
    keys = {id(_get_by_key(items, key)): key for key in fields}
    return [keys.get(id(item), "") for item in items]


def _get_by_key(document: JsonValue, key: str) -> JsonValue:
    kind = key[:2]
    text = key[2:]
    if kind == "f:" and isinstance(document, Mapping):
        return document.get(text)
    if kind not in ("k:", "v:") or not isinstance(document, list):
        return None
    desired = json.loads(text)
    return next((item for item in document if (item == desired if kind == "v:" else has_keys(item, desired))), None)


def has_keys(item: JsonValue, keys: JsonObject) -> bool:
    """Return True if a list item is a mapping in which each of `keys` is absent or has the given value.

    A document may omit a key that has a default, such as a port's protocol.
    """
    return isinstance(item, Mapping) and all(item.get(name, value) == value for name, value in keys.items())
