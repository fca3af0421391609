"""JSON type aliases and accessors for untrusted JSON.

Kubernetes objects and documents are passed around as plain JSON, because typed models would drop fields added by newer
servers. The accessors return a default instead of raising when a value is missing or has the wrong type.
"""

from collections.abc import Mapping, Sequence
from typing import TypeAlias

JsonScalar: TypeAlias = str | int | float | bool | None
JsonValue: TypeAlias = "JsonScalar | Sequence[JsonValue] | Mapping[str, JsonValue]"
JsonObject: TypeAlias = Mapping[str, JsonValue]

EMPTY: JsonObject = {}


def get_object(obj: JsonObject, *path: str) -> JsonObject:
    """Return the object at `path`, or an empty one if it is missing or not an object."""
    value: JsonValue = obj
    for key in path:
        # Decoders produce dicts, and the exact type check is much faster than the ABC check.
        if type(value) is not dict and (value is None or not isinstance(value, Mapping)):
            return EMPTY
        value = value.get(key)
    if value is None:
        return EMPTY
    return value if type(value) is dict or isinstance(value, Mapping) else EMPTY


def get_list(obj: JsonObject, *path: str) -> Sequence[JsonValue]:
    """Return the list at `path`, or an empty one."""
    value = (get_object(obj, *path[:-1]) if len(path) > 1 else obj).get(path[-1])
    return value if isinstance(value, (list, tuple)) else ()


def get_objects(obj: JsonObject, *path: str) -> Sequence[JsonObject]:
    """Return the objects in the list at `path`, skipping items of other types."""
    return [item for item in get_list(obj, *path) if type(item) is dict or isinstance(item, Mapping)]


def get_str(obj: JsonObject, *path: str, default: str = "") -> str:
    """Return the string at `path`, or `default`."""
    value: JsonValue = obj
    for key in path:  # repeats `get_object`, because a second call would double the cost of the most frequent accessor
        if type(value) is not dict and (value is None or not isinstance(value, Mapping)):
            return default
        value = value.get(key)
    return value if isinstance(value, str) else default


def get_int(obj: JsonObject, *path: str, default: int = 0) -> int:
    """Return the integer at `path`, or `default`. A boolean does not count as an integer."""
    value = (get_object(obj, *path[:-1]) if len(path) > 1 else obj).get(path[-1])
    return value if isinstance(value, int) and not isinstance(value, bool) else default


def get_bool(obj: JsonObject, *path: str, default: bool = False) -> bool:
    """Return the boolean at `path`, or `default`."""
    value = (get_object(obj, *path[:-1]) if len(path) > 1 else obj).get(path[-1])
    return value if isinstance(value, bool) else default
