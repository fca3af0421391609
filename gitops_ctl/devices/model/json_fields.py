"""Lenient field getters shared by the device, Node and upgrade decoders."""

from collections.abc import Mapping
from datetime import datetime

from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.core.timestamps import from_rfc3339


def get_str_map(obj: JsonObject, *path: str) -> Mapping[str, str]:
    """Return the string fields of the object at `path`."""
    return {key: value for key, value in get_object(obj, *path).items() if isinstance(value, str)}


def get_str_field(obj: JsonObject, name: str) -> str:
    """Return a string field, or "". Takes no path, which makes it fast enough for fleet-wide decoding."""
    value = obj.get(name)
    return value if type(value) is str else ""


def get_int_field(obj: JsonObject, name: str) -> int:
    """Return an integer field, or 0. A boolean does not count as an integer."""
    value = obj.get(name)
    return value if type(value) is int else 0


def get_time(obj: JsonObject, name: str) -> datetime | None:
    """Return a timestamp field in UTC, or None if it is missing, malformed or has no offset."""
    text = obj.get(name)
    if not isinstance(text, str):
        return None
    try:
        return from_rfc3339(text)
    except ValueError:
        return None


def get_strings(obj: JsonObject, name: str) -> tuple[str, ...]:
    """Return the strings in a list field."""
    value = obj.get(name)
    return tuple(item for item in value if isinstance(item, str)) if isinstance(value, (list, tuple)) else ()


def get_optional_object(obj: JsonObject, name: str) -> JsonObject | None:
    """Return an object field, or None if it is missing, empty or not an object."""
    value = obj.get(name)
    if not value:
        return None
    # Decoded JSON is almost always a dict, so try the cheap check first.
    return value if type(value) is dict or isinstance(value, Mapping) else None
