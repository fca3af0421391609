"""Narrows configurations to the top-level keys in which they differ. A change leaves most of them as they were."""

from collections.abc import Collection

from gitops_ctl.core.canonical import is_same_json
from gitops_ctl.core.json_value import JsonObject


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
