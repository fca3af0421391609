"""Slurm's hostlist expressions, such as `gpu[01-04,07],rack[1-2]n[1-8]`."""

import re
from collections.abc import Iterable
from itertools import groupby, product
from math import prod
from typing import Final

from gitops_ctl.clusters.scheduling.importing.model import build_refusal
from gitops_ctl.core.conditions import truncate

_MAX_NAMES: Final = 65_536
"""Slurm's limit for one range."""
_ITEM: Final = re.compile(r"(?:\[[^\[\]]*\]|[^,\s])+")
_BRACKETS: Final = re.compile(r"\[([^\[\]]*)\]")
_RANGE: Final = re.compile(r"\s*([0-9]{1,18})(?:-([0-9]{1,18}))?\s*")
_HINT: Final = "write a list such as gpu[01-04,07],login1"


def expand_hostlist(text: str, place: str) -> list[str]:
    """Return the names of a hostlist in their order, each once. `place` is named in an error."""
    names: list[str] = []
    for item in _ITEM.findall(text):
        choices = []
        for index, part in enumerate(_BRACKETS.split(item)):
            if index % 2:
                choices.append(_expand_ranges(part, place))
            elif re.fullmatch(r"[^\[\]{}<>$=;\"']*", part):
                choices.append([part])
            else:
                raise build_refusal(f"{truncate(item, limit=60)} is not a list of names", place, _HINT)

        _require_within_limit(len(names) + prod(map(len, choices)), place)
        names += map("".join, product(*choices))
    return list(dict.fromkeys(names))


def _expand_ranges(text: str, place: str) -> list[str]:
    numbers: list[str] = []
    for item in text.split(","):
        match = _RANGE.fullmatch(item)
        if match is None or int(match[1]) > int(match[2] or match[1]):
            raise build_refusal(f"[{truncate(item, limit=60)}] is neither a number nor a rising range", place, _HINT)

        span = range(int(match[1]), int(match[2] or match[1]) + 1)
        _require_within_limit(len(numbers) + len(span), place)
        # The first number sets the width, so [08-10] starts with 08.
        numbers += (str(number).zfill(len(match[1])) for number in span)
    return numbers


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
