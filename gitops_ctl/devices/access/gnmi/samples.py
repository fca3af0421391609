"""Finds the numbers in a gNMI notification. No I/O.

IOS XE sends a container as one JSON value, in which 64-bit numbers and decimals are texts (RFC 7951).
"""

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Final

import msgspec

from gitops_ctl.devices.access.gnmi.model import GnmiPath, PathElement, Sample

if TYPE_CHECKING:
    from gitops_ctl.api.proto.gnmi.gnmi import gnmi_pb2

_NUMBER: Final = re.compile(r"-?[0-9]{1,20}(\.[0-9]{1,18})?")
_MAX_DEPTH: Final = 32


def list_samples(notification: gnmi_pb2.Notification) -> Iterator[Sample]:
    """Yield each leaf of a notification whose value is a number. Raises ValueError for a value that is no JSON."""
    prefix = _read_path(notification.prefix)
    for update in notification.update:
        yield from _list_numbers((*prefix, *_read_path(update.path)), _read_value(update.val))


def _read_path(path: gnmi_pb2.Path) -> GnmiPath:
    return tuple(PathElement(element.name, tuple(sorted(element.key.items()))) for element in path.elem)


def _read_value(value: gnmi_pb2.TypedValue) -> Any:
    kind = value.WhichOneof("value")
    if kind in ("json_ietf_val", "json_val"):
        try:
            return msgspec.json.decode(getattr(value, kind).decode(errors="replace") or "null")
        except msgspec.DecodeError, RecursionError:
            raise ValueError("the device sent a value that is no JSON") from None
    return getattr(value, kind) if kind in ("int_val", "uint_val", "double_val", "float_val") else None


def _list_numbers(path: GnmiPath, value: Any) -> Iterator[Sample]:
    if len(path) > _MAX_DEPTH:
        return
    if isinstance(value, Mapping):
        keys = dict(path[-1].keys) if path else {}
        for name, child in value.items():
            if name not in keys:
                yield from _list_numbers((*path, PathElement(name)), child)
    elif isinstance(value, list) and path:
        entries = [entry for entry in value if isinstance(entry, Mapping)]
        names = _guess_keys(entries)
        for entry in entries:
            own = tuple((name, str(entry.get(name, ""))) for name in names)
            yield from _list_numbers((*path[:-1], PathElement(path[-1].name, path[-1].keys or own)), entry)
    elif path and (number := _parse_number(value)) is not None:
        yield Sample(path, number)


def _guess_keys(entries: Sequence[Mapping[str, Any]]) -> list[str]:
    """Return the keys of a list, which JSON does not mark.

    In OpenConfig, they are the only leaves beside `config` and `state`. In Cisco's models they come first, so the
    fewest first leaves that tell the entries apart are taken.
    """
    first = entries[0] if entries else {}
    leaves = [name for name, value in first.items() if not isinstance(value, Mapping | list)]
    if any(isinstance(first.get(name), Mapping) for name in ("config", "state")):
        return leaves
    for count in range(1, len(leaves)):
        if len({tuple(str(entry.get(name)) for name in leaves[:count]) for entry in entries}) == len(entries):
            return leaves[:count]
    return leaves


def _parse_number(value: Any) -> int | float | None:
    if isinstance(value, str):
        found = _NUMBER.fullmatch(value)
        return found and (float(value) if found[1] else int(value))
    is_number = isinstance(value, int | float) and not isinstance(value, bool)
    return value if is_number and abs(value) < 2**128 and math.isfinite(value) else None
