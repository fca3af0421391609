"""A text as lines, along with its byte order mark, newline style and final newline.

Edits replace whole lines, so everything else is written back byte for byte.
"""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.documents.edit.errors import SpliceRefused

MAX_EDITABLE_BYTES: Final = 2**20
_BOM: Final = "\ufeff"
_UNUSUAL_BREAKS: Final = ("\x85", "\u2028", "\u2029")


@dataclass(frozen=True, slots=True)
class LineChange:
    """Replaces the 0-based lines `[first, last)` with `lines`."""

    first: int
    last: int
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class SpliceText:
    """A text as lines without their newlines.

    Attributes:
        has_bom: the text starts with a byte order mark.
        newline: the line terminator.
        has_final_newline: the last line is terminated too.
    """

    lines: tuple[str, ...]
    has_bom: bool = False
    newline: str = "\n"
    has_final_newline: bool = True

    @property
    def text(self) -> str:
        """The lines joined by line feeds, without the byte order mark so that it does not shift columns."""
        return "\n".join(self.lines) + ("\n" if self.has_final_newline and self.lines else "")

    def encode(self) -> bytes:
        """Encode the text in its original format."""
        return ((_BOM if self.has_bom else "") + self.text.replace("\n", self.newline)).encode()

    def apply_changes(self, changes: Iterable[LineChange]) -> SpliceText:
        """Return the text with non-overlapping changes applied. Changes at the same line keep their order."""
        lines = list(self.lines)
        ordered = sorted(enumerate(changes), key=lambda item: (item[1].first, item[1].last, item[0]), reverse=True)
        for _, change in ordered:
            lines[change.first : change.last] = change.lines
        return replace(self, lines=tuple(lines))


def read_text(data: bytes) -> SpliceText:
    """Decode a file and split it into lines, noting its byte order mark, newline style and final newline.

    Raises:
        SpliceRefused: the file is too large, is not UTF-8, mixes newline styles, or has a Unicode line separator.
    """
    if len(data) > MAX_EDITABLE_BYTES:
        raise SpliceRefused("TooLarge", f"the file is larger than {MAX_EDITABLE_BYTES} bytes")
    try:
        text = data.decode("utf-8")
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise SpliceRefused("NotUtf8", "the file is not UTF-8", line=line) from None
    has_bom = text.startswith(_BOM)
    body = text.removeprefix(_BOM)
    newline = _detect_newline(body)
    lines = body.split(newline)
    ended = lines[-1] == ""
    return SpliceText(tuple(lines[:-1] if ended else lines), has_bom=has_bom, newline=newline, has_final_newline=ended)


def _detect_newline(body: str) -> str:
    for unusual in _UNUSUAL_BREAKS:
        if unusual in body:
            line = body.count("\n", 0, body.index(unusual)) + 1
            raise SpliceRefused(
                "UnusualLineBreak", f"the character U+{ord(unusual):04X} is a line break in YAML", line=line
            )
    windows = body.count("\r\n")
    if windows == 0 and "\r" not in body:
        return "\n"
    if windows == body.count("\n") == body.count("\r"):
        return "\r\n"
    raise SpliceRefused("MixedNewlines", "the file mixes newline styles")
