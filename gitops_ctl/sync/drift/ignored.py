"""Leave the fields of `spec.ignoreFields` as they are in the cluster. No I/O.

A field that another manager owns is left out of the apply. Any other is sent with its live value, because leaving it
out would remove it, or because it is part of an atomic list.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from gitops_ctl.api.names import FIELD_MANAGER
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.documents.rules.ignored_fields import is_protected
from gitops_ctl.sync.apply.field_set import has_keys
from gitops_ctl.sync.apply.managed_fields import CLIENT_SIDE
from gitops_ctl.sync.live.digest import FORMER_MANAGERS
from gitops_ctl.sync.model import DesiredManifest

_Path = tuple[str | int, ...]
"""The position of a value in the document."""


def keep_ignored_fields(desired: DesiredManifest, *, live: JsonObject | None) -> DesiredManifest:
    """Return the manifest, changed so that an apply leaves the fields of `spec.ignoreFields` at their live values."""
    if live is None or not desired.ignore_rules:
        return desired
    entries = get_objects(live, "metadata", "managedFields")
    paths: set[_Path] = set()
    for rule in desired.ignore_rules:
        for pointer in get_list(rule, "paths"):
            steps = parse_pointer(str(pointer))
            # The live labels and annotations include ours, so only the declared ones are selected.
            is_metadata = len(steps) == 2 and steps[0] == "metadata" and steps[1] != "finalizers"
            paths.update(_find_paths(desired.manifest, (*steps, "*") if is_metadata else steps))
        for entry in entries:
            if get_str(entry, "manager") in get_list(rule, "managers"):
                paths.update(_find_owned_paths(desired.manifest, get_object(entry, "fieldsV1")))
    passive = {FIELD_MANAGER, *CLIENT_SIDE, *FORMER_MANAGERS, *desired.take_over_from}
    foreign = {
        path
        for entry in entries
        if get_str(entry, "manager") not in passive
        for path in _find_owned_paths(desired.manifest, get_object(entry, "fieldsV1"))
    }
    selected = {path for path in paths if not is_protected(path)}
    manifest = _merge(desired.manifest, live, (), selected=selected, foreign=foreign)
    return replace(desired, manifest=manifest) if isinstance(manifest, Mapping) else desired


def _find_paths(value: JsonValue, steps: Sequence[str], path: _Path = ()) -> Iterator[_Path]:
    """Yield the paths of the values that the steps of a pointer select in a document.

    A step is a key, an index, `*` for all children, or `key=value` for list items.
    """
    if not steps:
        yield path
    elif isinstance(value, Mapping):
        for name in value if steps[0] == "*" else value.keys() & {steps[0]}:
            yield from _find_paths(value[name], steps[1:], (*path, name))
    elif isinstance(value, list):
        key, sign, wanted = steps[0].partition("=")
        for index, item in enumerate(value):
            if steps[0] in ("*", str(index)) or (sign and isinstance(item, Mapping) and str(item.get(key)) == wanted):
                yield from _find_paths(item, steps[1:], (*path, index))


def _find_owned_paths(value: JsonValue, fields: JsonObject, path: _Path = ()) -> Iterator[_Path]:
    """Yield the paths of a document's values that are leaves of a `fieldsV1` tree, except the keys of list items."""
    for key in fields:
        child = get_object(fields, key)
        if key.startswith("f:") and isinstance(value, Mapping) and (name := key[2:]) in value:
            yield from _find_owned_paths(value[name], child, (*path, name)) if child else [(*path, name)]
        elif key.startswith("k:") and isinstance(value, list):
            keys = json.loads(key[2:])
            rest = {name: inner for name, inner in child.items() if name[2:] not in keys}
            for index, item in enumerate(value):
                if has_keys(item, keys):
                    yield from _find_owned_paths(item, rest, (*path, index))


def _merge(
    declared: JsonValue, live: JsonValue, path: _Path, *, selected: set[_Path], foreign: set[_Path]
) -> JsonValue:
    """Return a declared value in which the `selected` paths have their live values.

    Selected paths that are also in `foreign`, because another manager owns them, are left out. A result of None means
    that the value at `path` itself is left out.
    """
    if path in selected:
        return None if path in foreign else live
    if live is None or not any(other[: len(path)] == path for other in selected):
        return declared  # a new parent, such as a container, is created with its declared values
    if isinstance(declared, Mapping) and isinstance(live, Mapping):
        return {
            name: merged
            for name, child in declared.items()
            if (merged := _merge(child, live.get(name), (*path, name), selected=selected, foreign=foreign)) is not None
            or child is None
        }
    if isinstance(declared, list) and isinstance(live, list):
        items = (
            _merge(item, _find_live_item(item, index, live), (*path, index), selected=selected, foreign=foreign)
            for index, item in enumerate(declared)
        )
        return [item for item in items if item is not None]
    return declared


def _find_live_item(item: JsonValue, index: int, live: Sequence[JsonValue]) -> JsonValue:
    """Return the live list item that corresponds to a declared one, or None.

    Items are matched by name if that is unique, because another writer may have inserted items, and else by index.
    """
    if isinstance(item, Mapping) and "name" in item:
        named = [other for other in live if isinstance(other, Mapping) and other.get("name") == item["name"]]
        if len(named) <= 1:
            return named[0] if named else None
    return live[index] if index < len(live) else None
