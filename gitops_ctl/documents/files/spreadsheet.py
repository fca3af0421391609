"""Reads text files and CSV rows as editors and spreadsheets write them. The caller chooses the code of the errors."""

import csv
import io
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.text_encoding import decode_text

_MAX_BYTES: Final = 16 * 2**20
_WORKBOOK_STARTS: Final = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
_DECLARED_SEPARATOR: Final = re.compile(r'\A"?sep=(.).*', re.IGNORECASE)
"""The first line with which Excel is told the separator."""
_INVISIBLE: Final = str.maketrans({"\ufeff": "", "\u200b": "", "\x1a": "", "\xa0": " ", "\u202f": " "})


def read_text_file(path: Path, *, code: ErrorCode) -> str:
    """Read a file as text, with LF line ends and without the invisible characters that pasting leaves.

    The encoding is detected. A file that is unreadable, binary or over 16 MiB is refused.
    """
    build_refusal = partial(Refused, code=code, subject=str(path))
    try:
        with path.open("rb") as stream:
            data = stream.read(_MAX_BYTES + 1)
    except OSError as error:
        raise build_refusal(f"the file cannot be read: {error.strerror}", hint="check the path") from None
    if data.startswith(_WORKBOOK_STARTS):
        hint = "in the spreadsheet program, choose Save As and the format CSV"
        raise build_refusal("this is a workbook or an archive, not a text file", hint=hint)
    if len(data) > _MAX_BYTES:
        raise build_refusal(f"the file is larger than {_MAX_BYTES // 2**20} MiB", hint="split the list")
    try:
        text = decode_text(data)
    except UnicodeDecodeError:
        text = None
    if text is None or "\0" in text:
        raise build_refusal("this is not a text file", hint="save the list as text in UTF-8")
    return text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace("\r", "\n").translate(_INVISIBLE)


@dataclass(frozen=True, slots=True)
class CsvRow:
    """A row that is not empty, with the number of its first line."""

    line: int
    cells: tuple[str, ...]

    @property
    def headings(self) -> list[str]:
        return [re.sub(r"\(.*\)|[\W_]", "", cell.lower()) for cell in self.cells]

    @property
    def is_comment(self) -> bool:
        return self.cells[0].startswith("#")

    def get(self, column: int | None) -> str:
        return self.cells[column] if column is not None and column < len(self.cells) else ""


def choose_separator(text: str, rate: Callable[[str], tuple[int, ...]]) -> str:
    """Return the separator that a `sep=` line declares, or else the first of those that `rate` rates highest.

    Each reader rates by what it expects in the cells. `csv.Sniffer` needs as many separators in nearly every line, so
    it gives up on a short table below a title or a comment, and on rows that leave out their last cell.
    """
    declared = _DECLARED_SEPARATOR.match(text)
    return declared[1] if declared else max(",;\t| ", key=rate)


def split_rows(text: str, separator: str, path: Path, *, code: ErrorCode) -> Iterator[CsvRow]:
    """Yield the rows of the file `path`, whose content is `text`, without the empty cells at their ends."""
    reader = csv.reader(io.StringIO(_DECLARED_SEPARATOR.sub("", text)), delimiter=separator, skipinitialspace=True)
    line = 1
    try:
        for cells in reader:
            row = build_row(line, cells)
            if row.cells:
                yield row
            line = reader.line_num + 1
    except csv.Error:
        raise Refused(
            "a cell is too long", code=code, subject=f"{path}:{line}", hint="close the quote in this line"
        ) from None


def build_row(line: int, cells: Iterable[str]) -> CsvRow:
    """Return a row without the empty cells at its end. It may have none left."""
    cleaned = [_clean_cell(cell.translate(_INVISIBLE)) for cell in cells]
    while cleaned and not cleaned[-1]:
        cleaned.pop()
    return CsvRow(line, tuple(cleaned))


def _clean_cell(cell: str) -> str:
    """Remove the marks that make a spreadsheet keep a cell as text, and quotes that CSV does not know."""
    return re.sub(r"""^="(.*)"$|^['‘“](.*?)['’”]?$""", r"\1\2", cell.strip()).strip()  # noqa: RUF001
