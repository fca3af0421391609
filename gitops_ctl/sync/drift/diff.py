"""Compare a live object with the server's response to a dry-run apply.

Both sides come from the server, so normalized values and defaults never appear as differences. The values of fields
with secret-like names are redacted. For a Secret's data, callers use `diff_secret_keys`, which returns no values.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from difflib import unified_diff
from typing import Final

from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.redact import REDACTED, redact_object
from gitops_ctl.documents.redaction import find_spec_comparison
from gitops_ctl.sync.apply.field_set import sort_sets
from gitops_ctl.sync.live.digest import get_applied_fields

_SERVER_METADATA: Final = frozenset(
    {"managedFields", "resourceVersion", "generation", "uid", "creationTimestamp", "deletionTimestamp", "selfLink"}
)
NULL: Final = "(null)"
"""Represents a null field that the other side does not have."""

_KEYS: Final = ("name", "containerPort", "port", "mountPath", "devicePath", "ip", "key", "type", "uid")


@dataclass(frozen=True, slots=True)
class FieldDifference:
    """One differing field. None means that the field is absent on that side."""

    pointer: str
    live: JsonValue
    desired: JsonValue


def diff_objects(live: JsonObject, desired: JsonObject) -> tuple[FieldDifference, ...]:
    """Return all differences between two versions of an object, ignoring status and server-written metadata."""
    differences: list[FieldDifference] = []
    fields, compare_specs = find_spec_comparison(GroupVersionKind.from_object(desired).group_kind) or ((), None)
    _compare(*_normalize_pair(live, desired, ignored=fields), "", differences)
    if compare_specs is not None:
        differences.extend(FieldDifference(*difference) for difference in compare_specs(live, desired))
    return tuple(differences)


def diff_values(live: JsonValue, desired: JsonValue, pointer: str) -> list[FieldDifference]:
    """Return the differences between two versions of the value at `pointer`."""
    differences: list[FieldDifference] = []
    _compare(live, desired, pointer, differences)
    return differences


def is_unchanged(live: JsonObject, desired: JsonObject) -> bool:
    """Return True if the dry-run result `desired` equals `live`, ignoring status and server-written metadata."""
    return is_same(*_normalize_pair(live, desired, ignored=()))


def _normalize_pair(live: JsonObject, desired: JsonObject, *, ignored: tuple[str, ...]) -> tuple[JsonValue, JsonValue]:
    fields = get_applied_fields(desired)
    return sort_sets(_strip_server_fields(live, ignored=ignored), fields), sort_sets(
        _strip_server_fields(desired, ignored=ignored), fields
    )


def _strip_server_fields(obj: JsonObject, *, ignored: tuple[str, ...]) -> JsonObject:
    metadata = {key: value for key, value in get_object(obj, "metadata").items() if key not in _SERVER_METADATA}
    body = {key: value for key, value in obj.items() if key not in ("status", "metadata")}
    if ignored:
        body["spec"] = {key: value for key, value in get_object(obj, "spec").items() if key not in ignored}
    return {**body, "metadata": metadata}


def _redact(pointer: str, value: JsonValue) -> JsonValue:
    """Return `REDACTED` if a segment of `pointer` has a secret-like name, else the value with its secrets redacted."""
    names = [segment.rpartition("=")[2] for segment in pointer.split("/")]
    if value is not None and any(redact_object({name: "x"}).get(name) == REDACTED for name in names):
        return REDACTED
    return redact_object({"value": value})["value"]


def diff_secret_keys(live: JsonObject, desired: JsonObject) -> tuple[str, ...]:
    """Return the pointers of the Secret keys whose values differ, without the values."""
    before = get_object(live, "data")
    after = get_object(desired, "data")
    return tuple(f"/data/{_escape(key)}" for key in sorted({*before, *after}) if before.get(key) != after.get(key))


def _compare(live: JsonValue, desired: JsonValue, pointer: str, differences: list[FieldDifference]) -> None:
    if isinstance(live, Mapping) and isinstance(desired, Mapping):
        for key in sorted({*live, *desired}):
            child = f"{pointer}/{_escape(key)}"
            if live.get(key) is None and desired.get(key) is None and (key in live) != (key in desired):
                differences.append(
                    FieldDifference(child, NULL if key in live else None, NULL if key in desired else None)
                )
            else:
                _compare(live.get(key), desired.get(key), child, differences)
    elif _is_list(live) and _is_list(desired):
        _compare_lists(_as_list(live), _as_list(desired), pointer, differences)
    elif not is_same(live, desired):
        differences.append(_build_difference(pointer or "/", live, desired))


def _build_difference(pointer: str, live: JsonValue, desired: JsonValue) -> FieldDifference:
    return FieldDifference(pointer, _redact(pointer, live), _redact(pointer, desired))


def is_same(live: JsonValue, desired: JsonValue) -> bool:
    """Return True if two values are equal as JSON. Unlike in Python, 1 does not equal True."""
    if isinstance(live, Mapping) and isinstance(desired, Mapping):
        return live.keys() == desired.keys() and all(is_same(live[key], desired[key]) for key in live)
    if _is_list(live) and _is_list(desired):
        return len(_as_list(live)) == len(_as_list(desired)) and all(
            map(is_same, _as_list(live), _as_list(desired), strict=True)
        )
    return live == desired and isinstance(live, bool) == isinstance(desired, bool)


def _compare_lists(
    live: Sequence[JsonValue], desired: Sequence[JsonValue], pointer: str, differences: list[FieldDifference]
) -> None:
    """Append the differences between two lists to `differences`. A change of order is a difference too.

    Items are paired by a guessed key, if there is one. Items that share a key are compared as a group.
    """
    key = _guess_merge_key([*live, *desired])
    if not key:
        if not is_same(live, desired):
            differences.append(_build_difference(pointer, live, desired))
        return
    before = _group_by_name(live, key)
    after = _group_by_name(desired, key)
    for name in {**before, **after}:
        old = before.get(name, [])
        new = after.get(name, [])
        child = f"{pointer}/{_escape(name)}"
        if len(old) <= 1 and len(new) <= 1:
            _compare(old[0] if old else None, new[0] if new else None, child, differences)
        elif not is_same(old, new):
            differences.append(_build_difference(child, old or None, new or None))
    staying = {name for name, items in before.items() if len(items) == len(after.get(name, ()))}
    was, becomes = (
        [name for item in items if (name := _get_item_name(item, key)) in staying] for items in (live, desired)
    )
    if was != becomes:
        differences.append(_build_difference(pointer, was, becomes))


def _get_item_name(item: JsonValue, key: str) -> str:
    return f"{key}={item[key]}" if isinstance(item, Mapping) else ""


def _group_by_name(items: Sequence[JsonValue], key: str) -> dict[str, list[JsonValue]]:
    groups: dict[str, list[JsonValue]] = {}
    for item in items:
        groups.setdefault(_get_item_name(item, key), []).append(item)
    return groups


def _guess_merge_key(items: Sequence[JsonValue]) -> str:
    """Return the first common key name, such as `name` or `port`, that all items of a list have, or an empty string."""
    objects = [item for item in items if isinstance(item, Mapping)]
    if not objects or len(objects) != len(items):
        return ""
    return next((key for key in _KEYS if all(isinstance(obj.get(key), (str, int)) for obj in objects)), "")


def _is_list(value: JsonValue) -> bool:
    return isinstance(value, Sequence) and not isinstance(value, str)


def _as_list(value: JsonValue) -> Sequence[JsonValue]:
    return value if isinstance(value, Sequence) and not isinstance(value, str) else ()


def _escape(key: str) -> str:
    return key.replace("~", "~0").replace("/", "~1")


def find_last_writer(obj: JsonObject, *, exclude: str) -> str:
    """Return the manager that wrote last, other than `exclude` and status writers, or an empty string."""
    others = [
        entry
        for entry in get_objects(obj, "metadata", "managedFields")
        if get_str(entry, "manager") != exclude and get_str(entry, "subresource") != "status"
    ]
    newest = max(others, key=lambda entry: get_str(entry, "time"), default=EMPTY)
    return get_str(newest, "manager")


def format_differences(differences: Sequence[FieldDifference]) -> list[str]:
    """Format each difference as `path: live -> desired`, or as a unified diff for multi-line strings."""
    return [line for item in differences for line in _format_difference(item)]


def _format_difference(item: FieldDifference) -> list[str]:
    live = item.live
    desired = item.desired
    if not (isinstance(live, str) and isinstance(desired, str) and "\n" in live + desired):
        return [f"{item.pointer}: {_format_value(live)} -> {_format_value(desired)}"]
    hunks = list(unified_diff(live.split("\n"), desired.split("\n"), lineterm=""))[2:]  # skip the file headers
    return [f"{item.pointer}:", *(f"  {line}" for line in hunks or ["differs only in redacted content"])]


def _format_value(value: JsonValue) -> str:
    if value is None or value is NULL:
        return "(nothing)" if value is None else NULL
    return repr(value) if isinstance(value, str) else json.dumps(value, ensure_ascii=False, default=dict)
