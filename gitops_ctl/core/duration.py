"""Parse and format Kubernetes-style durations such as `90s`, `1m30s` and `24h`."""

import math
import re
from datetime import timedelta
from typing import Final

import durationpy

DURATION_PATTERN = r"^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$"
"""Matches a duration. It is in RE2 syntax, so a CRD can use it."""

_GO_DURATION: Final = re.compile(r"[+-]?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h))+)")
"""What Go accepts. durationpy also takes days, weeks and years."""
_MAX_NANOSECONDS: Final = 2**63 - 1
_SECONDS_SHOWN: Final = 90
_MINUTES_SHOWN: Final = 120


def to_seconds(text: str) -> float:
    """Parse a duration into seconds.

    Raises:
        ValueError: the string is not a valid duration.
    """
    if not re.fullmatch(DURATION_PATTERN, text):
        raise ValueError(f"{text!r} is not a valid duration such as 90s, 1m30s or 24h")
    seconds: float = durationpy.from_str(text).total_seconds()
    return seconds


def parse_nanoseconds(text: str) -> int:
    """Parse a duration of Go, such as `1h30m`, `1.5h` or `-10s`, into nanoseconds. It is rounded to microseconds.

    Raises:
        ValueError: the string is not a valid duration, or does not fit in 64 bits.
    """
    if not _GO_DURATION.fullmatch(text):
        raise ValueError("must be a duration such as 30s, 10m or 1h30m")
    nanoseconds: int = durationpy.from_str(text) // timedelta(microseconds=1) * 1000
    if abs(nanoseconds) > _MAX_NANOSECONDS:
        raise ValueError("is too long: 64 bits of nanoseconds are about 292 years")
    return nanoseconds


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
