"""Minimal JSON merge patches, so that an up-to-date object causes no write."""

from collections.abc import Collection, Mapping

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object


def build_merge_patch(old: JsonObject, new: JsonObject, *, keep: Collection[str] = ()) -> dict[str, JsonValue]:
    """Return the merge patch that turns `old` into `new`. It is empty if they are equal.

    Args:
        keep: top-level fields that another writer owns. They are not removed if `new` lacks them.
    """
    patch: dict[str, JsonValue] = {name: None for name in old if name not in new and name not in keep}
    for name, value in new.items():
        before = old.get(name)
        if before == value and name in old:
            continue
        if not isinstance(value, Mapping) or not isinstance(before, Mapping):
            patch[name] = value
        elif inner := build_merge_patch(before, value):
            patch[name] = inner
    return patch


def covers(live: JsonValue, desired: JsonValue) -> bool:
    """Return True if `live` has all the values in `desired`. Its mappings may have more keys, at any depth.

    Lists must have the same length and order.
    """
    if isinstance(desired, Mapping):
        return isinstance(live, Mapping) and all(covers(live.get(name), value) for name, value in desired.items())
    if isinstance(desired, (list, tuple)):
        return (
            isinstance(live, (list, tuple))
            and len(live) == len(desired)
            and all(covers(live_item, desired_item) for live_item, desired_item in zip(live, desired, strict=True))
        )
    return live == desired


def apply_merge_patch(old: JsonObject, patch: JsonObject) -> dict[str, JsonValue]:
    """Return `old` after a merge patch: null removes a field, and lists are replaced."""
    result = {name: value for name, value in old.items() if name not in patch}
    for name, value in patch.items():
        if isinstance(value, Mapping):
            result[name] = apply_merge_patch(get_object(old, name), value)
        elif value is not None:
            result[name] = value
    return result
