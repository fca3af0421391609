"""Packs and unpacks the two large parts of a device configuration. No I/O.

For each write, the API server decodes, checks, compares and encodes every JSON value of an object several times. It
never needs to understand these parts, so with packed storage each is one string:

- `spec.source.inline` is `{"$packed": TEXT}`. A reader that does not unpack it refuses that unknown key. With a new
  field beside `inline`, it would see an empty configuration, and remove everything from the device.
- `status.history` ends at the newest success, and `status.earlierHistory` has the entries before that.

`KubeClient` unpacks all that it reads, so other code sees the plain form. The network worker packs the history. The
Sync packs the source; see `sync.packing`.
"""

from collections.abc import Sequence
from typing import Any, Final

import msgspec

from gitops_ctl.api.names import CONFIG_GROUP, MAX_EARLIER_HISTORY_LENGTH, PACKED_KEY
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_objects, get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.kube.packed_field import pack_json, unpack_json
from gitops_ctl.kube.resources import DEVICE_CONFIGS

MAX_SOURCE_BYTES: Final = 1536 * 1024
"""The limit of a source as JSON. It is that of etcd for an object, so that a packed source can be made plain again."""
HISTORY_ENTRIES: Final = 10
"""The length of `status.history` in the API model, which is too large to be imported by the client."""
_MAX_HISTORY_BYTES: Final = 256 * 1024
_CACHE_BYTES: Final = 4 * 2**20
"""The JSON size of the unpacked sources that a process keeps. A change reads each of them about twenty times."""

_sources: Final[LruCache[str, JsonObject]] = LruCache(_CACHE_BYTES)


class UnpackedConfig(dict[str, Any]):
    """A device configuration in the plain form, which remembers how it is stored. A copy is an ordinary dict."""

    __slots__ = ("stored",)
    stored: JsonObject


def get_stored(obj: JsonObject) -> JsonObject:
    """Return an object that `KubeClient` has read in the form in which the API server has it."""
    return obj.stored if isinstance(obj, UnpackedConfig) else obj


def get_packed_text(obj: JsonObject) -> str:
    """Return the text in which a configuration's source is stored, or "" if it is stored plain."""
    return get_str(get_stored(obj), "spec", "source", "inline", PACKED_KEY)


def has_packed_history(obj: JsonObject) -> bool:
    """Return True if a part of a configuration's history is stored packed."""
    return "earlierHistory" in get_object(get_stored(obj), "status")


def pack_source(inline: JsonObject) -> str:
    """Return the packed text of a source, or "" if it is too large to be unpacked.

    Canonical JSON has numbers and keys as the API server would return them, so both forms read back alike.
    """
    data = canonical_json(inline)
    return pack_json(data) if len(data) <= MAX_SOURCE_BYTES else ""


def replace_source(obj: JsonObject, inline: JsonObject) -> JsonObject:
    """Return a copy of a configuration with another `spec.source.inline`."""
    source = {**get_object(obj, "spec", "source"), "inline": inline}
    return {**obj, "spec": {**get_object(obj, "spec"), "source": source}}


def pack_history(history: Sequence[JsonObject]) -> JsonObject:
    """Return the status fields that store a history packed, as a merge patch.

    The entries back to the newest success stay plain.
    """
    results = [get_str(entry, "result") for entry in history]
    plain_count = results.index("Applied") + 1 if "Applied" in results else len(history)
    earlier = history[plain_count:]
    text = pack_json(canonical_json(earlier)) if earlier else ""
    if not text or len(text) > MAX_EARLIER_HISTORY_LENGTH:
        return {"history": history or None, "earlierHistory": None}
    return {"history": history[:plain_count], "earlierHistory": text}


def unpack_config(obj: JsonObject) -> JsonObject:
    """Return a device configuration in the plain form. Any other object, and a damaged part, stay as they are."""
    kind = obj.get("kind")
    if not isinstance(kind, str) or kind not in DEVICE_CONFIGS or not _is_in_config_group(obj):
        return obj

    plain = _unpack_history(_unpack_source(obj))
    if plain is obj:
        return obj
    unpacked = UnpackedConfig(plain)
    unpacked.stored = obj
    return unpacked


def unpack_response(response: JsonObject) -> JsonObject:
    """Return an object or a list from the API server with its device configurations in the plain form."""
    if "items" in response and _is_in_config_group(response):
        return {**response, "items": [unpack_config(item) for item in get_objects(response, "items")]}
    return unpack_config(response)


def _is_in_config_group(obj: JsonObject) -> bool:
    return get_str(obj, "apiVersion").startswith(f"{CONFIG_GROUP}/")


def _unpack_source(obj: JsonObject) -> JsonObject:
    stored = get_object(obj, "spec", "source", "inline")
    text = get_str(stored, PACKED_KEY)
    if not text or len(stored) > 1:
        return obj

    inline = _sources.get(text)
    if inline is None:
        data = unpack_json(text, limit=MAX_SOURCE_BYTES)
        inline = _decode(data, dict[str, Any])
        if inline is None:
            return obj
        _sources.put(text, inline, weight=len(data) + len(text))
    return replace_source(obj, inline)


def _unpack_history(obj: JsonObject) -> JsonObject:
    text = get_str(obj, "status", "earlierHistory")
    earlier = _decode(unpack_json(text, limit=_MAX_HISTORY_BYTES), list[dict[str, Any]]) if text else None
    if earlier is None:
        return obj

    status = {name: value for name, value in get_object(obj, "status").items() if name != "earlierHistory"}
    # In a status that was stored beside a worker of 0.3.0, both together can be too long.
    status["history"] = [*get_list(status, "history"), *earlier][:HISTORY_ENTRIES]
    return {**obj, "status": status}


def _decode(data: bytes, shape: Any) -> Any:
    """Return the JSON value in `data`, or None if it is invalid or has another shape. The callers keep the text."""
    try:
        return msgspec.json.decode(data, type=shape)
    except ValueError, msgspec.MsgspecError, RecursionError:
        return None
