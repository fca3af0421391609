"""Path patterns for trust policies: `*` and `?` within a segment, `**` for any number of segments.

Anyone who can push controls the paths, so matching takes O(pattern * path) time for every pattern.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import lru_cache

_ANY_DEPTH = "**"
_LITERAL = re.compile(r"[^*?]*")


@dataclass(frozen=True, slots=True)
class Glob:
    """A case-sensitive pattern that matches whole repository-relative paths.

    Most patterns are one path or a whole directory, and are matched by prefix alone.
    """

    text: str
    _literal: str = field(init=False, repr=False, compare=False)
    """The prefix before the first wildcard, or the whole pattern if it has none."""
    _rest: str = field(init=False, repr=False, compare=False)
    """The rest of the pattern."""

    def __post_init__(self) -> None:
        segments = self.text.split("/")
        if any(segment in ("", ".", "..") for segment in segments):
            raise ValueError("a pattern must be relative to the repository, without empty, '.' or '..' segments")
        if any(_ANY_DEPTH in segment and segment != _ANY_DEPTH for segment in segments):
            raise ValueError("'**' must be a whole path segment")
        literal = _LITERAL.match(self.text)
        assert literal is not None
        object.__setattr__(self, "_literal", literal[0])
        object.__setattr__(self, "_rest", self.text[literal.end() :])

    @property
    def directory(self) -> str:
        """The deepest directory that contains all matches, with a trailing slash; empty for the root."""
        return self._literal[: self._literal.rfind("/") + 1]

    def matches(self, path: str) -> bool:
        """Return True if the whole path matches."""
        if not path.startswith(self._literal):
            return False
        if self._rest == _ANY_DEPTH:  # the literal ends with a slash, or is empty
            return len(path) > len(self._literal) or not self._literal
        return len(path) == len(self._literal) if not self._rest else _matches(self.text, path)


@lru_cache(maxsize=65_536)
def _matches(pattern: str, path: str) -> bool:
    if pattern == _ANY_DEPTH:
        return True
    segments = pattern.split("/")
    if segments[-1] == _ANY_DEPTH:  # match the directory's contents, not a file of the same name
        segments.append("*")
    return _match_wildcards(segments, path.split("/"), wildcard=_ANY_DEPTH, same=_segment_matches)


def _segment_matches(pattern: str, segment: str) -> bool:
    return _match_wildcards(pattern, segment, wildcard="*", same=lambda expected, actual: expected in ("?", actual))


def _match_wildcards[T](pattern: Sequence[T], text: Sequence[T], *, wildcard: T, same: Callable[[T, T], bool]) -> bool:
    """Match greedily, backtracking only to the most recent wildcard."""
    pattern_index = text_index = 0
    star = -1
    resume_index = 0
    while text_index < len(text):
        if pattern_index < len(pattern) and pattern[pattern_index] == wildcard:
            star = pattern_index
            resume_index = text_index
            pattern_index += 1
        elif pattern_index < len(pattern) and same(pattern[pattern_index], text[text_index]):
            pattern_index = pattern_index + 1
            text_index = text_index + 1
        elif star >= 0:
            resume_index += 1
            pattern_index = star + 1
            text_index = resume_index
        else:
            return False
    return all(rest == wildcard for rest in pattern[pattern_index:])
