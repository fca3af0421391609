"""Strict JSON parsing for the fleet policy and the ledger.

A document is exactly one object. Duplicate or unknown fields, trailing data, fractions, NaN, oversized numbers,
excessive nesting and lone surrogates are rejected, each with a JSON pointer.

msgspec cannot do that: of a duplicate field it silently keeps the last, so a reviewer could read another limit than the
one that counts.
"""

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue

_MAX_DIGITS: Final = 19
"""Digits of the largest 64-bit integer. Longer numbers are not converted."""
_SAFE_DEPTH: Final = 400
"""A document with this many containers can always be walked. Python 3.14 parses deeper than a walk can recurse."""
_SURROGATE: Final = re.compile("[\ud800-\udfff]")


class MalformedError(Exception):
    """An invalid document, with the JSON pointer of the error. Callers convert it to a coded error."""

    def __init__(self, pointer: str, message: str) -> None:
        super().__init__(message)
        self.pointer = pointer

    @property
    def message(self) -> str:
        return str(self.args[0])


@dataclass(frozen=True, slots=True)
class _InvalidValue:
    """Placeholder for a rejected value in a decoded document."""

    message: str


class _DuplicateKeyObject(dict[str, JsonValue]):
    """An object in which `key` appeared twice."""

    key = ""


def pointer_to(base: str, step: str | int) -> str:
    """Return the JSON pointer of a field or list entry under `base`."""
    return f"{base}/{str(step).replace('~', '~0').replace('/', '~1')}"


def decode_object(text: str, *, max_bytes: int) -> JsonObject:
    """Decode one JSON object into plain dicts and lists.

    Raises:
        MalformedError: the input exceeds `max_bytes` or is not a JSON object. Or it has a duplicate field, a number
            that is no integer or too long, a lone surrogate, or too deep nesting.
    """
    size = len(text) if text.isascii() else len(text.encode(errors="surrogatepass"))
    if size > max_bytes:
        raise MalformedError("", f"the document has {size} bytes; the limit is {max_bytes}")
    if not text.strip():
        raise MalformedError("", "the document is empty")
    decoder = _Decoder()
    try:
        obj = json.loads(
            text,
            object_pairs_hook=decoder.on_object,
            parse_constant=decoder.on_constant,
            parse_float=decoder.on_float,
            parse_int=decoder.on_int,
        )
        may_be_deep = text.count("[") + text.count("{") > _SAFE_DEPTH
        if decoder.is_flawed or may_be_deep or "\\u" in text or not text.isascii():
            _raise_first_error(obj, "")
    except json.JSONDecodeError as error:
        message = "unexpected data after the object" if error.msg == "Extra data" else f"invalid JSON: {error.msg}"
        raise MalformedError("", f"{message} (line {error.lineno}, column {error.colno})") from error
    except RecursionError as error:
        raise MalformedError("", "objects and lists are nested too deeply") from error
    if not isinstance(obj, dict):
        raise MalformedError("", "the document must be one object")
    return obj


class _Decoder:
    """Hooks for `json.loads` that mark invalid values.

    Only a walk can find their JSON pointers, and most documents do not need one.
    """

    __slots__ = ("is_flawed",)

    def __init__(self) -> None:
        self.is_flawed = False

    def on_object(self, pairs: list[tuple[str, JsonValue]]) -> dict[str, JsonValue]:
        obj = dict(pairs)
        if len(obj) == len(pairs):
            return obj
        self.is_flawed = True
        seen: set[str] = set()
        repeated = _DuplicateKeyObject(obj)
        for name, _ in pairs:
            if name in seen:
                repeated.key = name
            seen.add(name)
        return repeated

    def on_constant(self, token: str) -> _InvalidValue:
        return self._mark_invalid(f"{token} is not a JSON number")

    def on_float(self, text: str) -> _InvalidValue:
        return self._mark_invalid(f"{text[:_MAX_DIGITS]} is not a plain integer")

    def on_int(self, text: str) -> int | _InvalidValue:
        if len(text.lstrip("-")) <= _MAX_DIGITS:
            return int(text)
        return self._mark_invalid(f"the number {text[:_MAX_DIGITS]}… is too large")

    def _mark_invalid(self, message: str) -> _InvalidValue:
        self.is_flawed = True
        return _InvalidValue(message)


def _raise_first_error(value: JsonValue | _InvalidValue, pointer: str) -> None:
    """Raise MalformedError for the first invalid value in document order, if any."""
    if isinstance(value, _InvalidValue):
        raise MalformedError(pointer, value.message)
    if isinstance(value, str):
        _check_surrogates(value, pointer)
    elif isinstance(value, (dict, list)):
        if isinstance(value, _DuplicateKeyObject):
            raise MalformedError(pointer_to(pointer, value.key), "duplicate field")
        for step, item in value.items() if isinstance(value, dict) else enumerate(value):
            _check_surrogates(str(step), pointer)
            _raise_first_error(item, pointer_to(pointer, step))


def _check_surrogates(text: str, pointer: str) -> None:
    if not text.isascii() and _SURROGATE.search(text):
        raise MalformedError(pointer, "the string contains a lone surrogate")


class StrictReader:
    """Reads and validates the fields of one object. `end` rejects any field that was not read.

    With `nulls`, a null field counts as absent, because Go encodes empty lists and maps as null.
    """

    __slots__ = ("_fields", "_left", "pointer")

    def __init__(self, value: JsonValue, pointer: str, *, nulls: bool = False) -> None:
        if not isinstance(value, Mapping):
            raise MalformedError(pointer, f"{_describe_pointer(pointer)} must be an object")
        self.pointer = pointer
        self._fields = {name: item for name, item in value.items() if item is not None or not nulls}
        self._left = [name for name in value if name in self._fields]

    def pointer_for(self, name: str) -> str:
        """Return the JSON pointer of a field."""
        return pointer_to(self.pointer, name)

    def has(self, name: str) -> bool:
        return name in self._fields

    def take(self, name: str) -> JsonValue:
        """Return a field without checking its type, and mark it as read.

        Raises:
            MalformedError: it is missing.
        """
        if name not in self._fields:
            raise MalformedError(self.pointer_for(name), f"{name} is required")
        if name in self._left:
            self._left.remove(name)
        return self._fields[name]

    def read_str(self, name: str, *, default: str | None = None) -> str:
        """Read a string. It is required unless `default` is given."""
        if default is not None and name not in self._fields:
            return default
        value = self.take(name)
        if not isinstance(value, str):
            raise MalformedError(self.pointer_for(name), f"{name} must be a string")
        return value

    def read_int(
        self, name: str, minimum: int, maximum: int, *, default: int | None = None, zero: int | None = None
    ) -> int:
        """Read a bounded integer. If given, `default` replaces an absent value and `zero` replaces 0."""
        if default is not None and name not in self._fields:
            return default
        value = self.take(name)
        if not isinstance(value, int) or isinstance(value, bool):
            raise MalformedError(self.pointer_for(name), f"{name} must be an integer")
        if value == 0 and zero is not None:
            return zero
        if not minimum <= value <= maximum:
            raise MalformedError(self.pointer_for(name), f"{name} must be {minimum} to {maximum}, not {value}")
        return value

    def read_bool(self, name: str, *, default: bool | None = None) -> bool:
        """Read a boolean. It is required unless `default` is given."""
        if default is not None and name not in self._fields:
            return default
        value = self.take(name)
        if not isinstance(value, bool):
            raise MalformedError(self.pointer_for(name), f"{name} must be true or false")
        return value

    def read_list(self, name: str, *, minimum: int, maximum: int) -> Sequence[JsonValue]:
        """Read a list of bounded length. It may be absent if `minimum` is 0."""
        if minimum == 0 and name not in self._fields:
            return ()
        value = self.take(name)
        if not isinstance(value, list):
            raise MalformedError(self.pointer_for(name), f"{name} must be a list")
        if not minimum <= len(value) <= maximum:
            raise MalformedError(
                self.pointer_for(name), f"{name} must have {minimum} to {maximum} entries, not {len(value)}"
            )
        return value

    def read_strings(self, name: str, *, minimum: int, maximum: int) -> tuple[str, ...]:
        """Read a list of distinct strings."""
        strings: list[str] = []
        for index, value in enumerate(self.read_list(name, minimum=minimum, maximum=maximum)):
            item_pointer = pointer_to(self.pointer_for(name), index)
            if not isinstance(value, str):
                raise MalformedError(item_pointer, f"an entry of {name} must be a string")
            if value in strings:
                raise MalformedError(item_pointer, f"{value!r} appears twice in {name}")
            strings.append(value)
        return tuple(strings)

    def read_map(self, name: str, *, minimum: int, maximum: int) -> JsonObject:
        """Read a map of bounded size. It may be absent if `minimum` is 0."""
        if minimum == 0 and name not in self._fields:
            return {}
        value = self.take(name)
        if not isinstance(value, Mapping):
            raise MalformedError(self.pointer_for(name), f"{name} must be an object")
        if not minimum <= len(value) <= maximum:
            raise MalformedError(
                self.pointer_for(name), f"{name} must have {minimum} to {maximum} entries, not {len(value)}"
            )
        return value

    def end(self) -> None:
        """Check that every field was read.

        Raises:
            MalformedError: a field is unknown, so the document may mean something that this version cannot honor.
        """
        if self._left:
            raise MalformedError(
                self.pointer_for(self._left[0]), f"unknown field {self._left[0]!r} in {_describe_pointer(self.pointer)}"
            )


def _describe_pointer(pointer: str) -> str:
    return pointer or "the document"
