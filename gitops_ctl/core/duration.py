"""Parse and format Kubernetes-style durations such as `90s`, `1m30s` and `24h`."""

import math
import re
from typing import Final

DURATION_PATTERN = r"^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$"
"""Matches a duration. It is in RE2 syntax, so a CRD can use it."""

_PART = re.compile(r"([0-9]+(?:\.[0-9]+)?)(ms|s|m|h)")
_SECONDS = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}
_SECONDS_SHOWN: Final = 90
_MINUTES_SHOWN: Final = 120


def to_seconds(text: str) -> float:
    """Parse a duration into seconds.

    Raises:
        ValueError: the string is not a valid duration.
    """
    if not re.fullmatch(DURATION_PATTERN, text):
        raise ValueError(f"{text!r} is not a valid duration such as 90s, 1m30s or 24h")
    return sum(float(number) * _SECONDS[unit] for number, unit in _PART.findall(text))


def format_duration(seconds: float) -> str:
    """Format seconds for messages, such as `1m30s` or `0.5s`."""
    if seconds < 60:
        return f"{seconds:g}s"
    minutes, rest = divmod(round(seconds), 60)
    hours, minutes = divmod(minutes, 60)
    return "".join(f"{value}{unit}" for value, unit in ((hours, "h"), (minutes, "m"), (rest, "s")) if value)


def format_estimate(seconds: float) -> str:
    """Format a duration as a rough estimate, such as `40 s`, `3 min` or `2.5 h`. Seconds are rounded up to tens."""
    if seconds <= _SECONDS_SHOWN:
        return f"{10 * max(1, math.ceil(seconds / 10))} s"
    minutes = math.ceil(seconds / 60)
    return f"{minutes} min" if minutes <= _MINUTES_SHOWN else f"{minutes / 60:.1f} h"
