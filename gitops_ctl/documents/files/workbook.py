"""Reads the rows of an Excel workbook. The caller chooses the code of the errors."""

import warnings
import zipfile
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any, Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.files.spreadsheet import CsvRow, build_row

WORKBOOK_SUFFIXES: Final = (".xlsx", ".xlsm")
_MAX_UNPACKED_BYTES: Final = 32 * 2**20
_MAX_ROWS: Final = 50_000
_MAX_COLUMNS: Final = 64
_HINT: Final = "open it in the spreadsheet program, and save the table as CSV"


def read_workbook(path: Path, *, code: ErrorCode) -> list[list[CsvRow]]:
    """Return the rows of each visible sheet. A formula gives its last result, and a merged cell fills all its rows.

    Raises:
        Refused: the file is no workbook, is damaged or protected by a password, or is too large.
    """
    build_refusal = partial(Refused, code=code, subject=str(path), hint=_HINT)
    try:
        workbook = _load_if_small(path)
    except Exception as error:  # the library raises whatever its parsers do
        raise build_refusal("the workbook is damaged, or protected by a password") from error
    if workbook is None:
        raise build_refusal(f"the workbook is larger than {_MAX_UNPACKED_BYTES >> 20} MiB when it is unpacked")

    sheets = [sheet for sheet in workbook.worksheets if sheet.sheet_state == "visible"]
    if any(sheet.max_row > _MAX_ROWS for sheet in sheets):
        raise build_refusal(f"a sheet has more than {_MAX_ROWS:,} rows")
    return [list(_list_rows(sheet)) for sheet in sheets]


def _load_if_small(path: Path) -> Any:
    import openpyxl  # noqa: PLC0415 - slow to import, and most folders have no workbook

    with zipfile.ZipFile(path) as archive:
        if sum(entry.file_size for entry in archive.infolist()) > _MAX_UNPACKED_BYTES:
            return None
    with warnings.catch_warnings(action="ignore"):  # about styles and extensions that it would not save
        return openpyxl.load_workbook(path, data_only=True, keep_links=False)


def _list_rows(sheet: Any) -> Iterator[CsvRow]:
    # People merge the name of a switch over all its ports. The file has it only in the first row.
    merged = {
        (line, area.min_col): sheet.cell(area.min_row, area.min_col).value
        for area in sheet.merged_cells.ranges
        for line in range(area.min_row, area.max_row + 1)
    }
    rows = sheet.iter_rows(min_row=1, min_col=1, max_col=min(sheet.max_column, _MAX_COLUMNS), values_only=True)
    for line, values in enumerate(rows, start=1):
        filled = (merged.get((line, column), value) for column, value in enumerate(values, start=1))
        row = build_row(line, ["" if value is None else str(value) for value in filled])
        if row.cells:
            yield row
