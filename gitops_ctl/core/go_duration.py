"""Parse Go durations into exact nanoseconds."""

import re
from typing import Final

_UNITS: Final = {
    "ns": 1,
    "us": 10**3,
    "\u00b5s": 10**3,  # micro sign
    "\u03bcs": 10**3,  # Greek mu
    "ms": 10**6,
    "s": 10**9,
    "m": 60 * 10**9,
    "h": 3600 * 10**9,
}
_PART: Final = re.compile(r"([0-9]+(?:\.[0-9]*)?|\.[0-9]+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h)")
_DURATION: Final = re.compile(rf"[+-]?(?:0|(?:{_PART.pattern})+)")
_MAX_NANOSECONDS: Final = 2**63 - 1
_MAX_LENGTH: Final = 64
"""Maximum length of a duration. Longer input would only waste time in exact arithmetic."""


def parse_nanoseconds(text: str) -> int:
    """Parse a duration such as `1h30m`, `1.5h` or `-10s` into nanoseconds.

    Raises:
        ValueError: the string is not a valid duration, or does not fit in 64 bits.
    """
    if len(text) > _MAX_LENGTH or _DURATION.fullmatch(text) is None:
        raise ValueError("must be a duration such as 30s, 10m or 1h30m")
    value = sum(_to_nanoseconds(number, _UNITS[unit]) for number, unit in _PART.findall(text))
    if value > _MAX_NANOSECONDS:
        raise ValueError("is too long: 64 bits of nanoseconds are about 292 years")
    return -value if text.startswith("-") else value


def _to_nanoseconds(number: str, unit: int) -> int:
    """Return the decimal `number` times `unit` nanoseconds, rounded down. `1.` and `.5` are valid numbers."""
    whole, _, rest = number.partition(".")
    scale: int = 10 ** len(rest)
    return int(whole or "0") * unit + int(rest or "0") * unit // scale
