"""Slurm's hostlist expressions, such as `gpu[01-04,07],rack[1-2]n[1-8]`."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from itertools import groupby, product
from math import prod
from typing import Final, TypeAlias

from gitops_ctl.clusters.scheduling.importing.model import build_refusal
from gitops_ctl.core.conditions import truncate

_MAX_NAMES: Final = 65_536
"""Slurm's limit for one range."""
MAX_DIFFERENT_NAMES: Final = 131_072
MAX_MENTIONS: Final = 1_000_000
"""A fabric with rails lists each host once for each rail, and `scontrol show topology` once for each tier."""
_MAX_NAME_LENGTH: Final = 253
_LIMIT_HINT: Final = "correct its ranges, or list only the Nodes of this cluster"
_ITEM: Final = re.compile(r"(?:\[[^\[\]]*\]|[^,\s])++")
_BRACKETS: Final = re.compile(r"\[([^\[\]]*)\]")
_RANGE: Final = re.compile(r"\s*([0-9]{1,18})(?:-([0-9]{1,18}))?\s*")
_HINT: Final = "write a list such as gpu[01-04,07],login1"


@dataclass(frozen=True, slots=True)
class _NumberRange:
    """A range in brackets. Its first number sets the width, so [08-10] starts with 08."""

    numbers: range
    width: int


_Part: TypeAlias = str | list[_NumberRange]
"""The text between brackets, or the ranges in one pair of them."""


class NameCounter:
    """Counts the names of one rack list, so that many lines within the limit for a line cannot fill the memory."""

    def __init__(self) -> None:
        self._mentions = 0
        self._names: set[str] = set()

    def reserve(self, count: int, place: str) -> None:
        """Count names before they are built, and refuse the list if there are too many."""
        self._mentions += count
        if self._mentions > MAX_MENTIONS:
            raise build_refusal(f"the file lists names more than {MAX_MENTIONS:,} times", place, _LIMIT_HINT)

    def record(self, names: Iterable[str], place: str) -> None:
        """Remember names, and refuse the list if it has too many different ones."""
        self._names.update(names)
        if len(self._names) > MAX_DIFFERENT_NAMES:
            raise build_refusal(f"the file has more than {MAX_DIFFERENT_NAMES:,} names", place, _LIMIT_HINT)


def expand_hostlist(text: str, place: str, counter: NameCounter | None = None) -> list[str]:
    """Return the names of a hostlist in their order, each once. They are counted before any is built.

    `place` is named in an error, and `counter` has the earlier lists of the file.
    """
    items = []
    count = 0
    for match in _ITEM.finditer(text):
        items.append(_parse_item(match[0], place))
        count += prod(map(_count_choices, items[-1]))
        _require_within_limit(count, place)

    counter = counter or NameCounter()
    counter.reserve(count, place)
    names = dict.fromkeys("".join(choice) for parts in items for choice in product(*map(_list_choices, parts)))
    counter.record(names, place)
    return list(names)


def _parse_item(item: str, place: str) -> list[_Part]:
    """Split one item of a hostlist at its brackets. Refuse it as soon as it stands for too many or too long names."""
    parts: list[_Part] = []
    count = 1
    length = 0
    for index, text in enumerate(_BRACKETS.split(item)):
        if index % 2:
            ranges = _parse_ranges(text, place)
            parts.append(ranges)
            length += max(max(each.width, len(str(each.numbers[-1]))) for each in ranges)
        elif re.fullmatch(r"[^\[\]{}<>$=;\"']*", text):
            parts.append(text)
            length += len(text)
        else:
            raise build_refusal(f"{truncate(item, limit=60)} is not a list of names", place, _HINT)

        count *= _count_choices(parts[-1])
        _require_within_limit(count, place)
        if length > _MAX_NAME_LENGTH:
            raise build_refusal(f"{truncate(item, limit=60)} is longer than a host name can be", place, _HINT)
    return parts


def _parse_ranges(text: str, place: str) -> list[_NumberRange]:
    _require_within_limit(text.count(","), place)
    ranges = []
    for item in text.split(","):
        match = _RANGE.fullmatch(item)
        if match is None or int(match[1]) > int(match[2] or match[1]):
            raise build_refusal(f"[{truncate(item, limit=60)}] is neither a number nor a rising range", place, _HINT)
        ranges.append(_NumberRange(range(int(match[1]), int(match[2] or match[1]) + 1), len(match[1])))
    return ranges


def _count_choices(part: _Part) -> int:
    return 1 if isinstance(part, str) else sum(len(each.numbers) for each in part)


def _list_choices(part: _Part) -> list[str]:
    if isinstance(part, str):
        return [part]
    return [str(number).zfill(each.width) for each in part for number in each.numbers]


def _require_within_limit(count: int, place: str) -> None:
    if count > _MAX_NAMES:
        raise build_refusal(f"the list has more than {_MAX_NAMES} names", place, "correct its ranges")


def format_hostlist(names: Iterable[str]) -> str:
    """Return all the names in few words: three or more with consecutive numbers become a range."""
    items = []
    numbered: dict[tuple[str, int, str], list[str]] = {}
    for name in sorted(set(names)):
        if match := re.fullmatch(r"([^.]*?)([0-9]{1,18})((?:\..*)?)", name):
            numbered.setdefault((match[1], len(match[2]), match[3]), []).append(match[2])
        else:
            items.append(name)

    for (prefix, _, domain), numbers in sorted(numbered.items()):
        for _, group in groupby(enumerate(numbers), key=lambda pair: int(pair[1]) - pair[0]):
            run = [number for _, number in group]
            if len(run) > 2:
                run = [f"[{run[0]}-{run[-1]}]"]
            items += (f"{prefix}{number}{domain}" for number in run)
    return ", ".join(items)
