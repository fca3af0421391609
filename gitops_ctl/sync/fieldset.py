"""Pure operations on the `fieldsV1` trees of `managedFields`.

A key is `f:<member>`, `k:<keys of a list item>`, `v:<value in a set>`, or `.` for the parent itself.
"""

import json
from collections.abc import Mapping, Sequence

from gitops_ctl.core.jsonvalue import JsonObject, JsonValue, object_at


def union(one: JsonObject, other: JsonObject) -> dict[str, JsonValue]:
    """Return the fields that either set holds."""
    return {**one, **{key: union(object_at(one, key), object_at(other, key)) for key in other}}


def contains(fields: JsonObject, path: Sequence[str]) -> bool:
    """Return True if the set holds the member at `path`, or anything below it."""
    *parents, last = (f"f:{name}" for name in path)
    return last in object_at(fields, *parents)


def add_path(fields: JsonObject, path: Sequence[str]) -> JsonObject:
    """Return the set with the member at `path`."""
    if not path:
        return fields
    key = f"f:{path[0]}"
    return {**fields, key: add_path(object_at(fields, key), path[1:])}


def remove_path(fields: JsonObject, path: Sequence[str]) -> JsonObject:
    """Return the set without the member at `path` and everything below it."""
    if not contains(fields, path):
        return fields
    key = f"f:{path[0]}"
    below = remove_path(object_at(fields, key), path[1:]) if path[1:] else None
    return {**fields, key: below} if below else {name: value for name, value in fields.items() if name != key}


def restrict(fields: JsonObject, document: JsonValue) -> JsonObject:
    """Return the part of the set that a document declares."""
    kept: dict[str, JsonValue] = {}
    for key in fields:
        value, below = _declared_at(document, key), object_at(fields, key)
        if value is None:
            continue
        inner = restrict(below, value)
        if key.startswith("k:"):
            kept[key] = {".": {}, **inner}
        elif inner or not below:
            kept[key] = inner
    return kept


def restrict_to_equal(fields: JsonObject, document: JsonValue, live: JsonValue) -> JsonObject:
    """Return the set without the values that differ between a document and the live object."""
    kept: dict[str, JsonValue] = {}
    for key in fields:
        declared, stored, below = _declared_at(document, key), _declared_at(live, key), object_at(fields, key)
        if (inner := restrict_to_equal(below, declared, stored)) or (not below and declared == stored):
            kept[key] = inner
    return kept


def drop_fields(tree: JsonObject, fields: JsonObject, *, keep: JsonObject) -> JsonObject:
    """Return the tree without what `fields` holds and `keep` does not, as an apply removes what only its manager owned."""
    return {
        name: _drop_below(value, object_at(fields, key), object_at(keep, key))
        for name, value in tree.items()
        if (key := f"f:{name}") in keep or key not in fields
    }


def _drop_below(value: JsonValue, fields: JsonObject, keep: JsonObject) -> JsonValue:
    if fields and isinstance(value, Mapping):
        return drop_fields(value, fields, keep=keep)
    if not fields or not isinstance(value, list):
        return value
    return [
        _drop_below(item, object_at(fields, key), object_at(keep, key))
        for item, key in zip(value, _name_items(value, fields), strict=True)
        if key in keep or key not in fields
    ]


def sort_sets(value: JsonValue, fields: JsonObject) -> JsonValue:
    """Return the value with the lists sorted that `fields` shows to be sets, whose order means nothing."""
    if not fields:
        return value
    if isinstance(value, Mapping):
        return {name: sort_sets(member, object_at(fields, f"f:{name}")) for name, member in value.items()}
    if not isinstance(value, list):
        return value
    if any(key.startswith("v:") for key in fields):
        return sorted(value, key=json.dumps)
    items = zip(value, _name_items(value, fields), strict=True)
    return [sort_sets(item, object_at(fields, key)) for item, key in items]


def _name_items(items: list[JsonValue], fields: JsonObject) -> list[str]:
    """Return each item's key in `fields`; empty for an item that it does not hold."""
    keys = {id(_declared_at(items, key)): key for key in fields}
    return [keys.get(id(item), "") for item in items]


def _declared_at(document: JsonValue, key: str) -> JsonValue:
    kind, text = key[:2], key[2:]
    if kind == "f:" and isinstance(document, Mapping):
        return document.get(text)
    if kind not in ("k:", "v:") or not isinstance(document, list):
        return None
    wanted = json.loads(text)
    return next((item for item in document if (item == wanted if kind == "v:" else _has_keys(item, wanted))), None)


def _has_keys(item: JsonValue, keys: JsonObject) -> bool:
    """A document may leave a key to its default, such as the protocol of a port."""
    return isinstance(item, Mapping) and all(item.get(name, value) == value for name, value in keys.items())
