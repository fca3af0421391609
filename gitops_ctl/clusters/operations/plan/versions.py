"""Parse the versions of Talos, Kubernetes and Cilium, and ranges such as `>=1.19.0 <1.19.5 || 1.20.x`.

A pre-release counts as the release it precedes: a range that includes 1.19.0 also includes 1.19.0-rc.1.
"""

import re
from dataclasses import dataclass

_VERSION = re.compile(r"v?(\d{1,9})(?:\.(\d{1,9}|[xX*]))?(?:\.(\d{1,9}|[xX*]))?(?:[-+][0-9A-Za-z.+-]*)?")
_BOUND = re.compile(rf"(>=|<=|!=|>|<|=|\^|~)?\s*({_VERSION.pattern}|[xX*])")

_LAST = 10**9
"""Higher than any part of a version."""

Triple = tuple[int, int, int]


@dataclass(frozen=True, slots=True)
class _Interval:
    """The half-open interval from `low` to `high`, or all other versions if `is_excluded`. None means unbounded."""

    low: Triple | None
    high: Triple | None
    is_excluded: bool = False

    def contains(self, version: Triple) -> bool:
        is_inside = (self.low is None or version >= self.low) and (self.high is None or version < self.high)
        return is_inside != self.is_excluded


def parse_version(text: str) -> Triple | None:
    """Parse a version such as `v1.19.4` or `1.36.3+build` into major, minor and patch, or None if it is invalid.

    A part that is missing or a wildcard is 0.
    """
    match = _VERSION.fullmatch(text.strip())
    if match is None:
        return None
    parts = [int(part) if part is not None and part.isdecimal() else 0 for part in match.groups()]
    return (parts[0], parts[1], parts[2])


def parse_minor(text: str) -> int | None:
    """Return the minor version of a release 1.x, or None for anything else."""
    version = parse_version(text)
    return version[1] if version is not None and version[0] == 1 else None


def is_in_range(version: Triple, ranges: str) -> bool | None:
    """Return whether a version is in one of the ranges, or None if the ranges cannot be parsed."""
    alternatives = [_parse_intervals(part) for part in ranges.split("||")]
    if any(part is None for part in alternatives):
        return None
    return any(all(interval.contains(version) for interval in part) for part in alternatives if part is not None)


def find_range_ends(text: str) -> tuple[Triple, Triple] | None:
    """Return the lowest and the highest version of one version or range; None if it is open or cannot be parsed."""
    intervals = [item for item in _parse_intervals(text) or () if not item.is_excluded]
    low = max((item.low for item in intervals if item.low is not None), default=None)
    high = min((item.high for item in intervals if item.high is not None), default=None)
    if low is None or high is None:
        return None

    major, minor, patch = high
    if patch:
        return low, (major, minor, patch - 1)
    return low, (major, minor - 1, _LAST) if minor else (major - 1, _LAST, _LAST)


def _parse_intervals(text: str) -> list[_Interval] | None:
    intervals: list[_Interval] = []
    rest = text.strip().strip(",").strip()
    if not rest:
        return None
    while rest:
        bound = _BOUND.match(rest)
        if bound is None:
            return None
        intervals.append(_parse_interval(bound.group(1) or "", bound.group(2)))
        rest = rest[bound.end() :]
        if rest and rest[0] not in " ,":
            return None
        rest = rest.lstrip(" ,")
    return intervals


def _parse_interval(sign: str, text: str) -> _Interval:
    low, width = _parse_parts(text)
    after = _upper_bound(low, width)
    by_operator = {
        ">=": _Interval(low, None),
        ">": _Interval(after, None),
        "<=": _Interval(None, after),
        "<": _Interval(None, low),
        "!=": _Interval(low, after, is_excluded=True),
        "^": _Interval(low, _upper_bound(low, _caret_width(low, width))),
        "~": _Interval(low, _upper_bound(low, min(width, 2))),
    }
    return by_operator.get(sign, _Interval(low if width else None, after))


def _caret_width(low: Triple, width: int) -> int:
    """Return how many leading parts of `low` a `^` range fixes: up to and including the first that is not zero.

    `width` is the number of parts that were written, and is the result if all of them are zero.
    """
    return next((number + 1 for number in range(width) if low[number]), width)


def _parse_parts(text: str) -> tuple[Triple, int]:
    """Return a version's three numbers, padded with zeros, and how many were written before any wildcard."""
    match = _VERSION.fullmatch(text)
    if match is None:
        return (0, 0, 0), 0
    numbers: list[int] = []
    for part in match.groups():
        if part is None or not part.isdecimal():
            break
        numbers.append(int(part))
    low = (*numbers, 0, 0, 0)[:3]
    return (low[0], low[1], low[2]), len(numbers)


def _upper_bound(low: Triple, width: int) -> Triple | None:
    """Return the first version after all that share the first `width` parts of `low`, or None if `width` is 0."""
    if width == 0:
        return None
    parts = [*low[:width]]
    parts[-1] += 1
    whole = (*parts, 0, 0, 0)[:3]
    return (whole[0], whole[1], whole[2])
