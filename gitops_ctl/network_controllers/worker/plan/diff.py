"""Compares the declared values of one entry with the observed ones, leaf by leaf."""

from collections.abc import Iterator, Mapping, Sequence

from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.network_controllers.adapters.model import EntryKind, LeafPath


def list_changed_leaves(kind: EntryKind, declared: JsonObject, observed: JsonObject) -> tuple[str, ...]:
    """Return the JSON pointers of the declared values that differ from the observed ones.

    Undeclared keys and the values of write-only keys are ignored. A list that differs in length, or as a set if it is
    unordered, is one pointer.
    """
    if declared.items() <= observed.items():
        return ()
    return tuple(format_pointer(path) for path in _compare(kind, declared, observed, ()))


def _compare(kind: EntryKind, declared: JsonValue, observed: JsonValue, path: LeafPath) -> Iterator[LeafPath]:
    if declared == observed:
        return
    if isinstance(declared, Mapping):
        present = observed if isinstance(observed, Mapping) else {}
        if present is not observed and declared.keys() <= kind.write_only:
            yield path  # a write-only value cannot be compared, but its absence can
        for name, value in declared.items():
            if name not in kind.write_only:
                yield from _compare(kind, value, present.get(name), (*path, name))
    elif isinstance(declared, (list, tuple)) and (observed is None or isinstance(observed, (list, tuple))):
        yield from _compare_lists(kind, declared, observed or (), path)
    else:
        yield path


def _compare_lists(
    kind: EntryKind, declared: Sequence[JsonValue], observed: Sequence[JsonValue], path: LeafPath
) -> Iterator[LeafPath]:
    if path[-1] in kind.unordered:
        if set(map(repr, declared)) != set(map(repr, observed)):
            yield path
    elif len(declared) != len(observed):
        yield path
    else:
        for index, value in enumerate(declared):
            yield from _compare(kind, value, observed[index], (*path, index))


def find_write_only(kind: EntryKind, value: JsonValue, path: LeafPath = ()) -> Iterator[tuple[str, JsonValue]]:
    """Yield the pointer and the value of each write-only key."""
    if isinstance(value, Mapping):
        for name, child in sorted(value.items()):
            if name in kind.write_only:
                yield format_pointer((*path, name)), child
            else:
                yield from find_write_only(kind, child, (*path, name))
    elif isinstance(value, (list, tuple)):
        for index, child in enumerate(value):
            yield from find_write_only(kind, child, (*path, index))
