"""Reads the rows of an Excel workbook. The caller chooses the code of the errors."""

import warnings
import zipfile
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Any, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.files.spreadsheet import CsvRow, build_row

WORKBOOK_SUFFIXES: Final = (".xlsx", ".xlsm")
_MAX_UNPACKED_BYTES: Final = 32 * 2**20
_MAX_ROWS: Final = 50_000
_LAST_LINE: Final = 1_048_576  # of Excel
_MAX_COLUMNS: Final = 64
_HINT: Final = "open it in the spreadsheet program, and save the table as CSV"


def read_workbook(path: Path, *, code: ErrorCode) -> list[list[CsvRow]]:
    """Return the rows of each visible sheet. A formula gives its last result, and a merged cell fills all its rows.

    Raises:
        Refused: the file is no workbook, is damaged or protected by a password, or is too large.
    """
    build_refusal = partial(Refused, code=code, subject=str(path), hint=_HINT)
    try:
        sheets = _read_if_small(path)
    except Exception as error:  # the library raises whatever its parsers do
        raise build_refusal("the workbook is damaged, or protected by a password") from error
    if sheets is None:
        raise build_refusal(f"the workbook is larger than {_MAX_UNPACKED_BYTES >> 20} MiB when it is unpacked")
    if any(len(rows) > _MAX_ROWS for rows in sheets):
        raise build_refusal(f"a sheet has more than {_MAX_ROWS:,} rows with values")
    return sheets


def _read_if_small(path: Path) -> list[list[CsvRow]] | None:
    import openpyxl  # noqa: PLC0415 - slow to import, and most folders have no workbook

    with zipfile.ZipFile(path) as archive:
        if sum(entry.file_size for entry in archive.infolist()) > _MAX_UNPACKED_BYTES:
            return None
    with (
        warnings.catch_warnings(action="ignore"),  # about styles and extensions that it would not save
        # Without `read_only`, the library makes an object for each cell of a merged or linked range.
        closing(openpyxl.load_workbook(path, read_only=True, data_only=True, keep_links=False)) as workbook,
    ):
        visible = (sheet for sheet in workbook.worksheets if sheet.sheet_state == "visible")
        return [list(islice(_list_rows(sheet), _MAX_ROWS + 1)) for sheet in visible]


def _list_rows(sheet: Any) -> Iterator[CsvRow]:
    """Yield the rows that have a value of their own."""
    merges = _read_merges(sheet)
    # People merge the name of a switch over all its ports. The file has it only in the first row.
    carried: dict[int, tuple[int, str]] = {}  # by column: the last line of the merge, and its text

    # The size that a sheet states counts formatted cells, and some programs state too little.
    rows = sheet.iter_rows(max_row=_LAST_LINE, max_col=_MAX_COLUMNS, values_only=True)
    for line, values in enumerate(rows, start=1):
        if values.count(None) == len(values):
            continue
        texts = ["" if value is None else str(value) for value in values]
        while texts and not texts[-1]:
            texts.pop()
        carried = {column: merge for column, merge in carried.items() if merge[0] >= line}
        for column, text in enumerate(texts, start=1):
            if last_line := merges.get((line, column)):
                carried[column] = (last_line, text)

        texts += [""] * (max(carried, default=0) - len(texts))
        for column, (_, text) in carried.items():
            texts[column - 1] = text
        row = build_row(line, texts)
        if row.cells:
            yield row


def _read_merges(sheet: Any) -> dict[tuple[int, int], int]:
    """Return the last line of each merged range, by its first line and column. A read-only sheet does not tell."""
    from openpyxl.utils import range_boundaries  # noqa: PLC0415 - as above
    from openpyxl.xml.functions import iterparse  # noqa: PLC0415 - as above

    merges = {}
    with sheet._get_source() as source:  # the only way to the sheet's XML
        for _, element in iterparse(source):
            if element.tag.endswith("}mergeCell"):
                column, first_line, _, last_line = range_boundaries(element.get("ref"))
                merges[first_line or 1, column] = last_line or _LAST_LINE  # a whole column can be written as F:F
            element.clear()
    return merges
