"""Converters for the values of a port that IOS writes in another way than people or its YANG model do."""

import re
from decimal import Decimal
from typing import Final

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.devices.yang.schema import Converter

_RATE: Final = re.compile(r"([0-9]{1,20}(?:\.[0-9]{1,18})?)([kmg]?)")
_FACTORS: Final = {"": 1, "k": 10**3, "m": 10**6, "g": 10**9}


def parse_level(value: JsonValue) -> Decimal | None:
    """Return a level of storm control, such as `1.5k`, as a number. None if it is none."""
    match = _RATE.fullmatch(str(value))
    return Decimal(match[1]) * _FACTORS[match[2]] if match else None


def _require_rate(value: JsonValue) -> str:
    if parse_level(value) is None:
        raise ValueError("expected a number, which may end in k, m or g")
    return str(value)


def _normalize_rate(text: str) -> str:
    rate = parse_level(text)
    return text if rate is None else f"{rate.normalize():f}"


def _require_percent(value: JsonValue) -> str:
    if not re.fullmatch(r"[0-9]+(\.[0-9]{1,2})?", str(value)):
        raise ValueError("expected a percentage from 0 to 100, with at most two decimals")
    return str(value)


def _format_percent(text: str) -> str:
    return f"{float(text):.2f}"


PORT_CONVERTERS: Final = {
    # A device returns 1000 as "1k"
    "rate": Converter(_require_rate, str, _normalize_rate),
    # The model has "0.5" where the running configuration has "0.50"
    "percent": Converter(_require_percent, _format_percent),
}
