"""What an apply would change in a live object: the server's own answer to a dry run against what is there.

So normalised values and defaults are no differences (S14), and the list is complete.  Values of Secrets and of members whose
names say that they are secret are never shown.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from difflib import unified_diff
from typing import Final

from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, JsonValue, object_at, objects_at, text_at
from gitops_ctl.core.redact import REDACTED, redact_object
from gitops_ctl.documents.redaction import find_spec_comparison
from gitops_ctl.sync.digestview import our_fields
from gitops_ctl.sync.fieldset import sort_sets

_SERVER_METADATA: Final = frozenset(
    {"managedFields", "resourceVersion", "generation", "uid", "creationTimestamp", "deletionTimestamp", "selfLink"}
)
NULL: Final = "(null)"
"""Stands for a null member where the other side has no such member."""

_KEYS: Final = ("name", "containerPort", "port", "mountPath", "devicePath", "ip", "key", "type", "uid")


@dataclass(frozen=True, slots=True)
class Difference:
    """One place that differs; None for what is not there."""

    pointer: str
    live: JsonValue
    wanted: JsonValue


def differences(live: JsonObject, wanted: JsonObject) -> tuple[Difference, ...]:
    """Every place where two versions of an object differ, status and server metadata left out, in document order."""
    found: list[Difference] = []
    members, compare_specs = find_spec_comparison(GroupVersionKind.of(wanted).group_kind) or ((), None)
    _compare(*_comparable_pair(live, wanted, without=members), "", found)
    if compare_specs is not None:
        found.extend(Difference(*difference) for difference in compare_specs(live, wanted))
    return tuple(found)


def is_unchanged(live: JsonObject, wanted: JsonObject) -> bool:
    """Return True if an apply that results in `wanted` changes no value."""
    return is_same(*_comparable_pair(live, wanted, without=()))


def _comparable_pair(live: JsonObject, wanted: JsonObject, *, without: tuple[str, ...]) -> tuple[JsonValue, JsonValue]:
    fields = our_fields(wanted)
    return sort_sets(_comparable(live, without=without), fields), sort_sets(
        _comparable(wanted, without=without), fields
    )


def _comparable(tree: JsonObject, *, without: tuple[str, ...]) -> JsonObject:
    metadata = {key: value for key, value in object_at(tree, "metadata").items() if key not in _SERVER_METADATA}
    body = {key: value for key, value in tree.items() if key not in ("status", "metadata")}
    if without:
        body["spec"] = {key: value for key, value in object_at(tree, "spec").items() if key not in without}
    return {**body, "metadata": metadata}


def _shielded(pointer: str, value: JsonValue) -> JsonValue:
    """The value as it may be shown: nothing of it when a name on the way to it says that it is secret."""
    names = [segment.rpartition("=")[2] for segment in pointer.split("/")]
    if value is not None and any(redact_object({name: "x"}).get(name) == REDACTED for name in names):
        return REDACTED
    return redact_object({"value": value})["value"]


def secret_keys_changed(live: JsonObject, wanted: JsonObject) -> tuple[str, ...]:
    """Pointers of the keys of a Secret whose values differ; the values stay out of sight."""
    before, after = object_at(live, "data"), object_at(wanted, "data")
    return tuple(f"/data/{_escaped(key)}" for key in sorted({*before, *after}) if before.get(key) != after.get(key))


def _compare(live: JsonValue, wanted: JsonValue, pointer: str, found: list[Difference]) -> None:
    if isinstance(live, Mapping) and isinstance(wanted, Mapping):
        for key in sorted({*live, *wanted}):
            place = f"{pointer}/{_escaped(key)}"
            if live.get(key) is None and wanted.get(key) is None and (key in live) != (key in wanted):
                found.append(Difference(place, NULL if key in live else None, NULL if key in wanted else None))
            else:
                _compare(live.get(key), wanted.get(key), place, found)
    elif _is_list(live) and _is_list(wanted):
        _compare_lists(_items(live), _items(wanted), pointer, found)
    elif not is_same(live, wanted):
        found.append(_difference(pointer or "/", live, wanted))


def _difference(pointer: str, live: JsonValue, wanted: JsonValue) -> Difference:
    return Difference(pointer, _shielded(pointer, live), _shielded(pointer, wanted))


def is_same(live: JsonValue, wanted: JsonValue) -> bool:
    """As JSON has it: for Python 1 equals True."""
    if isinstance(live, Mapping) and isinstance(wanted, Mapping):
        return live.keys() == wanted.keys() and all(is_same(live[key], wanted[key]) for key in live)
    if _is_list(live) and _is_list(wanted):
        return len(_items(live)) == len(_items(wanted)) and all(map(is_same, _items(live), _items(wanted)))
    return live == wanted and isinstance(live, bool) == isinstance(wanted, bool)


def _compare_lists(
    live: Sequence[JsonValue], wanted: Sequence[JsonValue], pointer: str, found: list[Difference]
) -> None:
    """The key is a guess and only names the place: items that share it are compared together, and the order counts."""
    key = _merge_key([*live, *wanted])
    if not key:
        if not is_same(live, wanted):
            found.append(_difference(pointer, live, wanted))
        return
    before, after = _by_name(live, key), _by_name(wanted, key)
    for name in {**before, **after}:
        old, new, place = before.get(name, []), after.get(name, []), f"{pointer}/{_escaped(name)}"
        if len(old) <= 1 and len(new) <= 1:
            _compare(old[0] if old else None, new[0] if new else None, place, found)
        elif not is_same(old, new):
            found.append(_difference(place, old or None, new or None))
    staying = {name for name, items in before.items() if len(items) == len(after.get(name, ()))}
    was, becomes = ([name for item in items if (name := _name(item, key)) in staying] for items in (live, wanted))
    if was != becomes:
        found.append(_difference(pointer, was, becomes))


def _name(item: JsonValue, key: str) -> str:
    return f"{key}={item[key]}" if isinstance(item, Mapping) else ""


def _by_name(items: Sequence[JsonValue], key: str) -> dict[str, list[JsonValue]]:
    found: dict[str, list[JsonValue]] = {}
    for item in items:
        found.setdefault(_name(item, key), []).append(item)
    return found


def _merge_key(items: Sequence[JsonValue]) -> str:
    """A member by which the objects of a list are named; empty when there is none."""
    trees = [item for item in items if isinstance(item, Mapping)]
    if not trees or len(trees) != len(items):
        return ""
    return next((key for key in _KEYS if all(isinstance(tree.get(key), (str, int)) for tree in trees)), "")


def _is_list(value: JsonValue) -> bool:
    return isinstance(value, Sequence) and not isinstance(value, str)


def _items(value: JsonValue) -> Sequence[JsonValue]:
    return value if isinstance(value, Sequence) and not isinstance(value, str) else ()


def _escaped(key: str) -> str:
    return key.replace("~", "~0").replace("/", "~1")


def last_writer(tree: JsonObject, *, but: str) -> str:
    """The manager that wrote last, our own apart; empty when there is none.  Its subresource counts as another writer."""
    others = [
        entry
        for entry in objects_at(tree, "metadata", "managedFields")
        if text_at(entry, "manager") != but and text_at(entry, "subresource") != "status"
    ]
    newest = max(others, key=lambda entry: text_at(entry, "time"), default=EMPTY)
    return text_at(newest, "manager")


def rendered(found: Sequence[Difference]) -> list[str]:
    """For people: place, live value and wanted value in one line; of a text of several lines the changed ones, as Git shows them."""
    return [line for item in found for line in _lines_of(item)]


def _lines_of(item: Difference) -> list[str]:
    live, wanted = item.live, item.wanted
    if not (isinstance(live, str) and isinstance(wanted, str) and "\n" in live + wanted):
        return [f"{item.pointer}: {_shown(live)} -> {_shown(wanted)}"]
    hunks = list(unified_diff(live.split("\n"), wanted.split("\n"), lineterm=""))[2:]  # without the names of files
    return [f"{item.pointer}:", *(f"  {line}" for line in hunks or ["differs in what is not shown"])]


def _shown(value: JsonValue) -> str:
    return "(nothing)" if value is None else NULL if value is NULL else repr(value)
