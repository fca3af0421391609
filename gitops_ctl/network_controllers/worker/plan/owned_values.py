"""Records which values of an object a config manages, and clears those that leave the data. No I/O.

A key that the data never named is someone else's, so an absent key alone clears nothing. The journal has the pointers of
the values that the controller was seen to have as declared, and only those are cleared.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final

from msgspec import structs

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.network_controllers.adapters.model import Entry, EntryKind, Key, Observed
from gitops_ctl.network_controllers.worker.plan.diff import list_changed_leaves
from gitops_ctl.network_controllers.worker.plan.journal import Journal, build_entry_id
from gitops_ctl.network_controllers.worker.plan.model import DesiredState, PlanPolicy

_EMPTY: Final[tuple[JsonValue, ...]] = (None, "", [], {})
_ANY_KEY: Final = "*"


def list_clearable(kind: EntryKind, entry: Entry) -> Iterator[str]:
    """Yield the pointer of each declared value that would be cleared if it left the data."""
    for path, empty in kind.clearable.items():
        for found, value in _find_values(entry.values, path):
            pointer = format_pointer(found)
            if value != empty and pointer not in entry.kept:
                yield pointer


def list_dropped(kind: EntryKind, entry: Entry, pointers: Iterable[str]) -> dict[str, JsonValue]:
    """Return the value that clears each of `pointers` that the entry lacks, although it has what contains it."""
    dropped: dict[str, JsonValue] = {}
    for pointer in pointers:
        path = parse_pointer(pointer)
        parent = _get_value(entry.values, path[:-1])
        if isinstance(parent, Mapping) and path[-1] not in parent:
            dropped.update((pointer, empty) for pattern, empty in kind.clearable.items() if _matches(pattern, path))
    return dropped


def add_values(entry: Entry, values: Mapping[str, JsonValue]) -> Entry:
    """Return a copy of the entry with further values, which are given by pointer."""
    extended = entry.values
    for pointer, value in values.items():
        extended = _set_value(extended, parse_pointer(pointer), value)
    return replace(entry, values=extended)


def find_dropped_values(desired: DesiredState, journal: Journal, policy: PlanPolicy) -> dict[Key, dict[str, JsonValue]]:
    """Return, by entry and pointer, the value that clears each owned value that has left the data."""
    if not policy.applies:
        return {}
    found = {}
    for key, entry in desired.entries.items():
        kind = policy.kinds[key.kind]
        record = journal.owned.get(build_entry_id(key)) if kind.clearable else None
        owned = record.list_owned_values(owns_declared=policy.owns_declared) if record else ()
        if dropped := list_dropped(kind, entry, owned):
            found[key] = dropped
    return found


def find_uncleared_values(
    desired: DesiredState, observed: Mapping[Key, Observed], journal: Journal, policy: PlanPolicy
) -> dict[Key, dict[str, JsonValue]]:
    """Return those of the dropped values that the controller still has."""
    dropped = find_dropped_values(desired, journal, policy)
    return {
        key: {
            pointer: empty
            for pointer, empty in values.items()
            if _get_value(observed[key].values, parse_pointer(pointer)) not in (empty, *_EMPTY)
        }
        for key, values in dropped.items()
        if key in observed
    }


def select_readable(
    dropped: Mapping[Key, Mapping[str, JsonValue]], policy: PlanPolicy
) -> dict[Key, dict[str, JsonValue]]:
    """Return those of the `dropped` values for which a read tells whether they have been cleared."""
    return {
        key: {pointer: empty for pointer, empty in values.items() if pointer not in policy.kinds[key.kind].defaulted}
        for key, values in dropped.items()
    }


def extend_desired(desired: DesiredState, values: Mapping[Key, Mapping[str, JsonValue]]) -> DesiredState:
    """Return the desired state with further values, which are given by entry and pointer."""
    extended = {key: add_values(desired.entries[key], added) for key, added in values.items() if added}
    return replace(desired, entries={**desired.entries, **extended}) if extended else desired


def record_values(
    journal: Journal,
    desired: DesiredState,
    observed: Mapping[Key, Observed],
    uncleared: Mapping[Key, Mapping[str, JsonValue]],
    policy: PlanPolicy,
) -> None:
    """Update the managed values of each declared object in `journal.owned`.

    A value counts once the controller has it. If its write is refused, what is there is still someone else's.
    """
    for key, entry in desired.entries.items():
        kind = policy.kinds[key.kind]
        if not kind.clearable or key not in observed or kind.section not in policy.writable:
            continue
        entry_id = build_entry_id(key)
        record = journal.owned.get(entry_id)
        if record is None or (record.values is None and not policy.applies):
            continue

        known = record.values or {}
        changed = list_changed_leaves(kind, entry.values, observed[key].values)
        declared = list(list_clearable(kind, entry))
        unsettled = {*select_changed(known, changed), *uncleared.get(key, ())}
        values = {pointer: known[pointer] for pointer in known if pointer in declared or pointer in unsettled}
        if policy.applies:
            values = dict.fromkeys(set(declared).difference(select_changed(declared, changed)), False) | values
        if values != record.values:
            journal.owned[entry_id] = structs.replace(record, values=values)


def select_changed(pointers: Iterable[str], changed: Iterable[str]) -> tuple[str, ...]:
    """Return those of `pointers` at or below which one of the `changed` leaves lies."""
    leaves = [f"{leaf}/" for leaf in changed]
    return tuple(pointer for pointer in pointers if any(leaf.startswith(f"{pointer}/") for leaf in leaves))


def _matches(pattern: tuple[str, ...], path: tuple[str, ...]) -> bool:
    return len(pattern) == len(path) and all(step in (name, _ANY_KEY) for step, name in zip(pattern, path, strict=True))


def _find_values(node: JsonValue, pattern: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], JsonValue]]:
    if not pattern:
        yield (), node
    elif isinstance(node, Mapping):
        for name in node.keys() if pattern[0] == _ANY_KEY else node.keys() & {pattern[0]}:
            yield from (((name, *path), value) for path, value in _find_values(node[name], pattern[1:]))


def _get_value(node: JsonValue, path: tuple[str, ...]) -> JsonValue:
    for name in path:
        node = node.get(name) if isinstance(node, Mapping) else None
    return node


def _set_value(node: JsonValue, path: tuple[str, ...], value: JsonValue) -> JsonObject:
    assert isinstance(node, Mapping)
    name = path[0]
    return {**node, name: _set_value(node[name], path[1:], value) if path[1:] else value}
