"""Converts scalars of a document to the types of the API. Like Terraform, it accepts `"300"` for 300 and 15 for `"15"`."""

import ipaddress
import math
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Final

from gitops_ctl.controllers.adapters.sdwan.table import Row
from gitops_ctl.core.json_value import JsonScalar
from gitops_ctl.documents.nac.secrets import contains_secret

_COLORS: Final = [
    *("default", "mpls", "metro-ethernet", "biz-internet", "public-internet", "lte", "3g"),
    *("red", "green", "blue", "gold", "silver", "bronze"),
    *(f"custom{number}" for number in range(1, 4)),
    *(f"private{number}" for number in range(1, 7)),
]
_MASKS: Final = {str(ipaddress.IPv4Network((0, length)).netmask) for length in range(33)}


class InvalidValueError(ValueError):
    """A value does not fit its row. The message says what is expected and never quotes the value."""


def format_scalar(value: object) -> str:
    """Return a scalar as Terraform's `tostring` does."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, float) and value.is_integer():
        return str(int(value))
    if isinstance(value, (str, int, float)):
        return str(value)
    raise InvalidValueError("must be a single value")


def format_variable(value: object, wanted: object = None) -> str | list[str]:
    """Return the text of a device variable. A number is spelled as in `wanted` if that is the same number."""
    if isinstance(value, list):
        items = wanted if isinstance(wanted, list) and len(wanted) == len(value) else [None] * len(value)
        return [_format_like(item, other) for item, other in zip(value, items, strict=True)]
    return _format_like(value, wanted)


def _format_like(value: object, wanted: object) -> str:
    with suppress(InvalidValueError):
        if type(value) in (int, float) and isinstance(wanted, str) and parse_number(wanted) == value:
            return wanted
    return format_scalar(value)


def parse_boolean(text: str) -> bool:
    """Return the value of `true` or `false`."""
    if text not in ("true", "false"):
        raise InvalidValueError("must be true or false")
    return text == "true"


def parse_integer(text: str) -> int:
    """Return the value of a decimal integer."""
    if not re.fullmatch(r"-?[0-9]{1,20}", text):
        raise InvalidValueError("must be a whole number")
    return int(text)


def parse_number(text: str) -> float:
    """Return the value of a finite decimal number."""
    if not re.fullmatch(r"-?[0-9]+(\.[0-9]+)?(e[-+]?[0-9]+)?", text) or not math.isfinite(float(text)):
        raise InvalidValueError("must be a number")
    return float(text)


def _parse_address(version: int) -> Callable[[str], str]:
    def parse(text: str) -> str:
        try:
            is_valid = ipaddress.ip_address(text).version == version
        except ValueError:
            is_valid = False
        if not is_valid:
            raise InvalidValueError(f"must be an IPv{version} address")
        return text

    return parse


def _parse_mask(text: str) -> str:
    if text not in _MASKS:
        raise InvalidValueError("must be a subnet mask, such as 255.255.255.0")
    return text


_PARSERS: Final[Mapping[str, Callable[[str], JsonScalar]]] = {
    "bool": parse_boolean,
    "int": parse_integer,
    "number": parse_number,
    "ipv4": _parse_address(4),
    "ipv6": _parse_address(6),
    "mask": _parse_mask,
    "text": str,
    "cli": str,
    "lines": lambda text: text.replace("\n", "\\n"),
}


def convert_scalar(row: Row, value: object) -> JsonScalar:
    """Return a value as the API wants it.

    Raises:
        InvalidValueError: the value has another type or is out of range.
    """
    text = format_scalar(value)
    if contains_secret(text):
        if row.type not in ("text", "cli"):
            raise InvalidValueError("cannot come from a Secret")
        return text
    words = _COLORS if row.type == "color" else row.type
    if not isinstance(words, str):
        if text not in words:
            raise InvalidValueError(f"must be one of {', '.join(words)}")
        return words[text] if isinstance(words, dict) else text
    result = _PARSERS[words](text)
    if row.range is not None:
        _check_range(result, *row.range)
    return result


def _check_range(value: JsonScalar, least: float, greatest: float) -> None:
    if isinstance(value, str):
        if not least <= len(value) <= greatest:
            raise InvalidValueError(f"must have {least} to {greatest} characters")
    elif value is not None and not least <= value <= greatest:
        raise InvalidValueError(f"must be between {least} and {greatest}")
