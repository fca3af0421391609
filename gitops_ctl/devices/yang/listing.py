"""A listing is a configuration as people read it: commands below their parent lines. This module formats listings."""

import difflib
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TypeAlias

LinePath: TypeAlias = tuple[str, ...]
"""The parent lines of a line, such as its interface, and then the line itself."""


@dataclass(frozen=True, slots=True)
class ListedLine:
    """One line of a listing.

    Attributes:
        values: what it shows, as the lines of `ConfigDriver.list_lines`.
        is_command: False if all or some of it has the words of the YANG model, because no command is known.
        setting: the first words, which stay the same if the line gets another value.
        alias: another spelling that the device accepts, or empty.
        typed: the lines that enter it on a console; empty if it cannot be pasted.
        exit: for a mode, the command that leaves it.
    """

    path: LinePath
    values: tuple[str, ...] = ()
    is_command: bool = False
    setting: str = ""
    alias: str = ""
    typed: tuple[str, ...] = ()
    exit: str = ""


def format_paths(paths: Iterable[LinePath]) -> list[str]:
    """Return lines indented below their parents. A parent or a line is not repeated while it stays the same."""
    return [line for _, line in _add_parents(("", path) for path in paths)]


def group_paths(paths_by_device: Mapping[str, Iterable[LinePath]]) -> list[tuple[tuple[str, ...], list[LinePath]]]:
    """Return each line once, together with the others that the same devices have. The largest group comes first."""
    devices_by_path: dict[LinePath, dict[str, None]] = {}
    for device, paths in paths_by_device.items():
        for path in paths:
            devices_by_path.setdefault(path, {})[device] = None

    groups: dict[tuple[str, ...], list[LinePath]] = {}
    for path, devices in devices_by_path.items():
        groups.setdefault(tuple(devices), []).append(path)
    return sorted(groups.items(), key=lambda group: -len(group[0]))


def diff_listings(old: Sequence[ListedLine], new: Sequence[ListedLine]) -> list[str]:
    """Return a `-` or `+` line for each line that differs or has moved, below its parents."""
    before = [line.path for line in old]
    after = [line.path for line in new]
    signed: list[tuple[str, LinePath]] = []
    for operation, old_start, old_end, new_start, new_end in difflib.SequenceMatcher(None, before, after).get_opcodes():
        if operation != "equal":
            signed += (("-", path) for path in before[old_start:old_end])
            signed += (("+", path) for path in after[new_start:new_end])
    return [f"{sign:1} {line}" for sign, line in _add_parents(signed)]


def _add_parents(signed: Iterable[tuple[str, LinePath]]) -> Iterator[tuple[str, str]]:
    previous: LinePath = ()
    for sign, path in signed:
        for depth, text in enumerate(path):
            if sign and depth == len(path) - 1:
                yield sign, " " * depth + text
            elif path[: depth + 1] != previous[: depth + 1]:
                yield "", " " * depth + text
        previous = path
