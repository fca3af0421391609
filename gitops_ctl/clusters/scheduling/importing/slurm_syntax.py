"""Reads the lines of a Slurm configuration file: comments, continuations, `Include` and `Key=value` pairs.

The rules are those of Slurm's own parser. Keys and `Include` ignore case, and values do not.
"""

import glob
import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.clusters.scheduling.importing.model import build_refusal
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import truncate
from gitops_ctl.documents.files.spreadsheet import read_text_file

_MAX_LINES: Final = 10_000
_MAX_CHARACTERS: Final = 16 * 2**20
_MAX_NESTING: Final = 16
_PAIR: Final = re.compile(r'\s*([\w.]+)\s*=\s*(?:"([^"]*)"|(\S*))(?:\s+|$)')
_INCLUDE: Final = re.compile(r"include\s+(\S+)", re.IGNORECASE)
_COMMENT: Final = re.compile(r"(\\.)|#.*")
_TEMPLATE: Final = re.compile(r"\{[{%]|^\{$|<%|\$\{")


@dataclass(frozen=True, slots=True)
class SlurmLine:
    """The values of one logical line by their lower-case keys, and the file and line where it starts."""

    values: Mapping[str, str]
    place: str

    @property
    def keyword(self) -> str:
        """The first key, which says what the line defines."""
        return next(iter(self.values))


class _ReadCounter:
    """Counts what a file and its includes amount to. Files that each include the next twice double it at each level."""

    def __init__(self) -> None:
        self._lines = 0
        self._characters = 0

    def add(self, place: str, *, characters: int = 0) -> None:
        """Count a line, or a file with its characters, and refuse the whole if it is too much."""
        self._lines += 1
        self._characters += characters
        if self._lines > _MAX_LINES or self._characters > _MAX_CHARACTERS:
            message = f"with its includes, the file has more than {_MAX_LINES:,} lines or {_MAX_CHARACTERS >> 20} MiB"
            raise build_refusal(message, place, "include each file once, and list only the switches of this cluster")


def read_slurm_lines(path: Path) -> Iterator[SlurmLine]:
    """Yield the lines of a file and of those that it includes."""
    return _read_file((path,), _ReadCounter())


def _read_file(including: tuple[Path, ...], counter: _ReadCounter) -> Iterator[SlurmLine]:
    """Yield the lines of the last file of `including`, to which the others led."""
    path = including[-1]
    content = read_text_file(path, code=ErrorCode.RACK_LIST_INVALID)
    counter.add(f"{path}:1", characters=len(content))
    for number, text in _join_lines(content):
        if not text:
            continue
        place = f"{path}:{number}"
        counter.add(place)
        if _TEMPLATE.search(text):
            raise build_refusal("this line is part of a template", place, "pass the file that Slurm reads")
        if include := _INCLUDE.fullmatch(text):
            for file in _find_included(include[1], including, place):
                yield from _read_file((*including, file), counter)
        else:
            yield SlurmLine(_parse_pairs(text, place), place)


def _join_lines(text: str) -> Iterator[tuple[int, str]]:
    """Yield each logical line with its first number. An odd number of backslashes at the end continues a line."""
    parts: list[str] = []
    for number, raw in enumerate([*text.split("\n"), ""], start=1):
        line = _COMMENT.sub(r"\1", raw).rstrip()
        if (len(line) - len(line.rstrip("\\"))) % 2:
            parts.append(line[:-1])
        else:
            yield number - len(parts), re.sub(r"\\(.)", r"\1", "".join([*parts, line])).strip()
            parts = []


def _find_included(name: str, including: tuple[Path, ...], place: str) -> list[Path]:
    """Return the files of an `Include`. A relative name is looked for beside the including files, the nearest first."""
    if len(including) > _MAX_NESTING:
        raise build_refusal(f"the includes are nested deeper than {_MAX_NESTING} files", place, "join the files")
    for parent in reversed(including):
        pattern = os.path.join(glob.escape(str(parent.parent)), name)
        files = [Path(found) for found in sorted(glob.glob(pattern)) if os.path.isfile(found)]
        if any(file.samefile(other) for file in files for other in including):
            raise build_refusal(f"{name} includes itself", place, "remove this Include")
        if files:
            return files
    hint = "copy it beside this file, and include it by its plain name"
    raise build_refusal(f"the included file {name} does not exist", place, hint)


def _parse_pairs(text: str, place: str) -> dict[str, str]:
    values: dict[str, str] = {}
    position = 0
    while position < len(text):
        pair = _PAIR.match(text, position)
        if pair is None:
            word = truncate(text[position:].split(maxsplit=1)[0], limit=40)
            hint = "write a line such as SwitchName=leaf1 Nodes=gpu[01-04],gpu07, without spaces in a list"
            raise build_refusal(f"expected Key=value, but found {word!r}", place, hint)
        if pair[1].lower() in values:
            raise build_refusal(f"{pair[1]} is given twice", place, "join the values, or start a new line")

        values[pair[1].lower()] = pair[2] or pair[3] or ""
        position = pair.end()
    return values
