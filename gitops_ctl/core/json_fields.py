"""Lenient reading of live objects: a field that is missing or malformed counts as absent, and nothing fails.

The models in `api/` are not used for this. They reject a whole object for one bad field, which would stop a fleet for one
device, and they are too slow for ten thousand devices. A `Record` declares only the fields that planners read, and its
decoder follows from their types.
"""

import inspect
from collections.abc import Callable, Mapping
from datetime import datetime
from functools import cache, partial
from typing import Annotated, Any, Final, cast, get_args, get_origin

from msgspec import Struct

from gitops_ctl.core.json_value import JsonObject, get_bool, get_int, get_object, get_objects
from gitops_ctl.core.timestamps import from_rfc3339


def get_str_map(obj: JsonObject, *path: str) -> Mapping[str, str]:
    """Return the fields of the object at `path` whose values are strings; empty if there is no such object."""
    return {key: value for key, value in get_object(obj, *path).items() if isinstance(value, str)}


def get_str_field(obj: JsonObject, name: str) -> str:
    """Return a string field, or "". Takes no path, which makes it fast enough for fleet-wide decoding."""
    value = obj.get(name)
    return value if isinstance(value, str) else ""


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
    """Return the strings in a list field, skipping other items; empty if the field is missing or not a list."""
    value = obj.get(name)
    return tuple(item for item in value if isinstance(item, str)) if isinstance(value, (list, tuple)) else ()


def get_optional_object(obj: JsonObject, name: str) -> JsonObject | None:
    """Return an object field, or None if it is missing, empty or not an object."""
    value = obj.get(name)
    if not value:
        return None
    # Decoded JSON is almost always a dict, so try the cheap check first.
    return value if type(value) is dict or isinstance(value, Mapping) else None


def _to_json_name(attribute: str) -> str:
    first, *rest = attribute.split("_")
    return first + "".join(word.upper() if word in ("id", "uid") else word.title() for word in rest)


class Record(Struct, frozen=True, rename=_to_json_name):
    """Base class for typed, immutable views of some fields of a Kubernetes object, which `decode_record` fills.

    `pod_uid` is read from `podUID`, unless `field(name=...)` gives another name. A field has one of the types in
    `_READERS`, or is a record, an optional record or a tuple of records. Any other is `Annotated` with its own reader,
    which gets the JSON object and the field's name. It is a struct, because a frozen dataclass costs one call per
    field.
    """


_Reader = Callable[[JsonObject, str], object]
_READERS: Final[Mapping[object, _Reader]] = {
    str: get_str_field,
    int: get_int,
    bool: get_bool,
    datetime | None: get_time,
    tuple[str, ...]: get_strings,
    JsonObject | None: get_optional_object,
}


def decode_record[R: Record](record: type[R], obj: JsonObject) -> R:
    """Decode a JSON object into the `Record` type `record`. Missing or malformed fields get empty values."""
    decoded: R = _build_decoder(record)(obj)
    return decoded


def decode_optional[R: Record](record: type[R], parent: JsonObject, name: str) -> R | None:
    """Decode the object `parent[name]` into the type `record`. Return None if it is missing, empty or not an object."""
    obj = get_optional_object(parent, name)
    return None if obj is None else _build_decoder(record)(obj)


def decode_list[R: Record](record: type[R], parent: JsonObject, name: str) -> tuple[R, ...]:
    """Decode each object in the list `parent[name]` into the type `record`, skipping other items."""
    return tuple(map(_build_decoder(record), get_objects(parent, name)))


@cache
def _build_decoder[R: Record](record: type[R]) -> Callable[[JsonObject], R]:
    kinds = inspect.get_annotations(record).values()
    fields = [
        (name, kind, _READERS.get(kind) or _build_reader(kind))
        for name, kind in zip(record.__struct_encode_fields__, kinds, strict=True)
    ]

    def decode(obj: JsonObject) -> R:
        values = []
        for name, kind, read in fields:
            value = obj.get(name)
            # Most values already have the field's type, and then need no call.
            values.append(value if type(value) is kind else read(obj, name))
        return record(*values)

    return decode


def _build_reader(kind: Any) -> _Reader:
    origin = get_origin(kind)
    args = get_args(kind)
    if origin is Annotated:
        return cast("_Reader", args[1])
    if origin is None:
        return lambda obj, name: decode_record(kind, get_object(obj, name))
    return partial(decode_list if origin is tuple else decode_optional, args[0])
