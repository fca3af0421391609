"""Parse and match `.gitops-ctlignore` files.

Patterns follow `.gitignore`, but without negation: it would let a file re-include what a parent directory excluded, and
make the applied set depend on line order. Matching is linear in the length of the path for any pattern.
"""

import re
from dataclasses import dataclass, field
from functools import lru_cache
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.diagnostic import Diagnostic

IGNORE_FILE: Final = ".gitops-ctlignore"
_MAX_PATTERNS: Final = 1000
_MAX_PATTERN: Final = 500
_ANY_DIRECTORIES: Final = "**"


@dataclass(frozen=True, slots=True)
class _Segment:
    """A pattern for one path segment: fixed-length pieces separated by `*`."""

    pieces: tuple[re.Pattern[str], ...]
    lengths: tuple[int, ...]

    def matches(self, name: str) -> bool:
        first = self.pieces[0]
        last = self.pieces[-1]
        if len(self.pieces) == 1:
            return first.fullmatch(name) is not None
        end = len(name) - self.lengths[-1]
        index = self.lengths[0]
        if index > end or not first.match(name) or not last.match(name, end):
            return False
        # Matching each middle piece at its leftmost position leaves the most space for the next.
        for piece, length in zip(self.pieces[1:-1], self.lengths[1:-1], strict=True):
            match = piece.search(name, index, end)
            if match is None:
                return False
            index = match.start() + length
        return True


@dataclass(frozen=True, slots=True)
class _Pattern:
    segments: tuple[_Segment | None, ...]
    """None represents `**`. Two are never adjacent."""

    only_directories: bool

    def enter(self, names: list[str]) -> set[int] | None:
        """Match the pattern against the directory with the path segments `names`.

        Return the indexes of the pattern segments that an entry of it can match next, or None if the pattern already
        matches the directory or one of its parents.
        """
        reached = self._expand_wildcards({0})
        for name in names:
            reached = self._expand_wildcards(self._advance(name, reached))
            if len(self.segments) in reached:
                return None
        return reached

    def _expand_wildcards(self, reached: set[int]) -> set[int]:
        last = len(self.segments) - 1
        return reached | {index + 1 for index in reached if index < last and self.segments[index] is None}

    def _advance(self, name: str, reached: set[int]) -> set[int]:
        after: set[int] = set()
        for index in reached:
            segment = self.segments[index]
            if segment is None:
                after.add(index)
                if index + 1 == len(self.segments):
                    after.add(index + 1)
            elif segment.matches(name):
                after.add(index + 1)
        return after


@dataclass(frozen=True, slots=True)
class IgnoreRules:
    """The patterns of one ignore file. `directory` is its location; empty for the root."""

    directory: str
    patterns: tuple[_Pattern, ...]
    problems: tuple[Diagnostic, ...] = ()
    _active: dict[str, list[_Pattern] | None] = field(default_factory=dict, compare=False, repr=False)
    """The active patterns of the most recently queried directory. One entry suffices because paths arrive sorted."""

    def is_ignored(self, path: str, *, is_directory: bool = False) -> bool:
        """Return True if a pattern matches `path` or one of its parents. The path must be under `directory`."""
        relative = path[len(self.directory) + 1 :] if self.directory else path
        directory, _, name = relative.rpartition("/")
        if directory not in self._active:
            self._active.clear()
            self._active[directory] = self._find_active(directory.split("/") if directory else [])
        patterns = self._active[directory]
        ends = (pattern.segments[-1] for pattern in patterns or () if is_directory or not pattern.only_directories)
        return patterns is None or any(end is None or end.matches(name) for end in ends)

    def _find_active(self, names: list[str]) -> list[_Pattern] | None:
        """Return the patterns that can match an entry of the directory with the path segments `names`.

        Only their last segment is left to match. Return None if the directory itself is ignored.
        """
        active = []
        for pattern in self.patterns:
            reached = pattern.enter(names)
            if reached is None:
                return None
            if len(pattern.segments) - 1 in reached:
                active.append(pattern)
        return active


def parse_ignore(data: bytes, *, directory: str) -> IgnoreRules:
    """Parse an ignore file. Invalid lines are reported and ignore nothing."""
    file = f"{directory}/{IGNORE_FILE}" if directory else IGNORE_FILE
    patterns: list[_Pattern] = []
    problems: list[Diagnostic] = []
    for number, raw in enumerate(data.decode("utf-8-sig", errors="replace").splitlines(), start=1):
        line = raw.rstrip()
        if not line or line.startswith("#"):
            continue
        try:
            patterns.append(_compile_pattern(line, count=len(patterns)))
        except ValueError as error:
            hint = "list the files to ignore, without exceptions"
            problems.append(Diagnostic(ErrorCode.RULE, str(error), file, number, 1, hint=hint))
    return IgnoreRules(directory, tuple(patterns), tuple(problems))


@lru_cache(maxsize=4096)
def _compile_segment(text: str) -> _Segment:
    """Compile the glob of one path segment. Raise ValueError for an invalid character class."""
    pieces: list[str] = [""]
    lengths = [0]
    index = 0
    while index < len(text):
        if text[index] == "*":
            pieces.append("")
            lengths.append(0)
            index += 1
            continue
        piece, index = _translate_character(text, index)
        pieces[-1] += piece
        lengths[-1] += 1
    try:
        return _Segment(tuple(re.compile(piece, re.DOTALL) for piece in pieces), tuple(lengths))
    except re.error as error:
        raise ValueError(f"invalid pattern: {error}") from error


def _compile_pattern(line: str, *, count: int) -> _Pattern:
    if line.startswith("!"):
        raise ValueError("negated patterns are not supported")
    if len(line) > _MAX_PATTERN or count >= _MAX_PATTERNS:
        raise ValueError(f"at most {_MAX_PATTERNS} patterns of {_MAX_PATTERN} characters are allowed")
    names = [name for name in line.strip("/").split("/") if name]
    if not names:
        raise ValueError("the pattern is empty")
    if not line.startswith("/") and len(names) == 1:
        names.insert(0, _ANY_DIRECTORIES)
    collapsed = [
        name for before, name in zip(["", *names], names, strict=False) if not before == name == _ANY_DIRECTORIES
    ]
    segments = [None if name == _ANY_DIRECTORIES else _compile_segment(name) for name in collapsed]
    return _Pattern(tuple(segments), line.endswith("/"))


def _translate_character(text: str, index: int) -> tuple[str, int]:
    """Return the regex for the glob character, `?`, class or escape at `index`, and the index after it."""
    character = text[index]
    if character == "?":
        return ".", index + 1
    if character == "[":
        end = text.find("]", index + 2)
        if end > 0:
            inside = text[index + 1 : end].replace("\\", "\\\\").replace("[", "\\[")
            negated = inside.startswith(("!", "^"))
            return f"[{'^' if negated else ''}{inside[1:] if negated else inside}]", end + 1
    if character == "\\" and index + 1 < len(text):
        return re.escape(text[index + 1]), index + 2
    return re.escape(character), index + 1
