"""Narrows configurations to the top-level keys in which they differ. A change leaves most of them as they were."""

from collections.abc import Collection
from typing import Final

from gitops_ctl.core.canonical import is_same_json
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects

_ACCESS_LISTS: Final = "access_lists"


def list_changed_keys(before: JsonObject, after: JsonObject) -> set[str]:
    """Return the top-level keys whose values differ, or that only one configuration has."""
    return {key for key in before.keys() | after.keys() if not is_same_json(before.get(key), after.get(key))}


def select_keys(configuration: JsonObject, keys: Collection[str]) -> JsonObject:
    """Return a configuration with only these top-level keys."""
    return {key: value for key, value in configuration.items() if key in keys}


def select_changed(before: JsonObject, after: JsonObject) -> tuple[JsonObject, JsonObject]:
    """Return both configurations without the top-level keys that are the same."""
    keys = list_changed_keys(before, after)
    return select_keys(before, keys), select_keys(after, keys)


def empty_same_lists(before: JsonObject, after: JsonObject) -> tuple[JsonObject, JsonObject]:
    """Return both configurations without the entries of the access lists that are the same in both.

    A router may have hundreds of lists, of which a change edits one. Each keeps its place, so no pointer moves.
    """
    return _empty_lists(before, like=after), _empty_lists(after, like=before)


def _empty_lists(configuration: JsonObject, like: JsonObject) -> JsonObject:
    section: dict[str, JsonValue] = dict(get_object(configuration, _ACCESS_LISTS))
    for kind in section.keys() & {"standard", "extended"}:
        others = {str(item.get("name")): item for item in get_objects(like, _ACCESS_LISTS, kind)}
        section[kind] = [
            {"name": item["name"]} if "name" in item and is_same_json(item, others.get(str(item["name"]))) else item
            for item in get_objects(section, kind)
        ]
    return {**configuration, _ACCESS_LISTS: section} if section else configuration
