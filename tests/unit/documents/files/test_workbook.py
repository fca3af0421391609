"""A workbook costs what its values cost, whatever is merged or formatted in it."""

import tracemalloc
import zipfile

import openpyxl
import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.files import workbook

ROWS = [(1, ("sw1", "Gi1/0/1", "sw2")), (2, ("sw1", "Gi1/0/2", "sw3"))]


def save(path, replacements):
    """Save ROWS, with these replacements in the XML of the sheet."""
    book = openpyxl.Workbook()
    for _, cells in ROWS:
        book.active.append(cells)
    book.save(path)
    with zipfile.ZipFile(path) as archive:
        files = {name: archive.read(name).decode() for name in archive.namelist()}
    for old, new in replacements.items():
        assert old in files["xl/worksheets/sheet1.xml"]
        files["xl/worksheets/sheet1.xml"] = files["xl/worksheets/sheet1.xml"].replace(old, new)
    with zipfile.ZipFile(path, "w") as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return path


def merge(area):
    return {"</sheetData>": f'</sheetData><mergeCells><mergeCell ref="{area}"/></mergeCells>'}


def read(path):
    (rows,) = workbook.read_workbook(path, code=ErrorCode.USAGE)
    return [(row.line, row.cells) for row in rows]


@pytest.mark.parametrize(
    "replacements",
    [
        merge("F1:F1048576"),
        merge("F1:XFD1048576"),
        merge("A1:A1048576"),
        {"</sheetData>": '</sheetData><hyperlinks><hyperlink ref="F1:F1048576" location="A1"/></hyperlinks>'},
        {"</sheetData>": '<row r="65536"><c r="A65536" s="0"/></row></sheetData>', "A1:C2": "A1:C65536"},
        {"A1:C2": "A1:A1"},
    ],
    ids=["column", "all-columns", "switch", "link", "formatted-cell", "size-too-small"],
)
def test_what_has_no_value_changes_no_row_and_takes_no_memory(tmp_path, replacements):
    path = save(tmp_path / "cables.xlsx", replacements)
    tracemalloc.start()
    try:
        assert read(path) == ROWS
        assert tracemalloc.get_traced_memory()[1] < 8 * 2**20
    finally:
        tracemalloc.stop()


def test_a_merged_value_fills_the_rows_of_its_range_only(tmp_path):
    far = '<row r="70000"><c r="A70000"><v>7</v></c></row><row r="70001"><c r="A70001"><v>8</v></c></row>'
    path = save(tmp_path / "cables.xlsx", {"</sheetData>": far + merge("C2:C70000")["</sheetData>"]})
    assert read(path) == [*ROWS, (70000, ("7", "", "sw3")), (70001, ("8",))]


def test_too_many_rows_with_values_are_refused(tmp_path, monkeypatch):
    monkeypatch.setattr(workbook, "_MAX_ROWS", 1)
    with pytest.raises(Refused, match="more than 1 rows"):
        read(save(tmp_path / "cables.xlsx", {}))
