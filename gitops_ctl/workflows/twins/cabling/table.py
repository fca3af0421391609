"""Reads a table of cables, as people keep it or NetBox exports it: two devices in each row, with their ports."""

import re
import unicodedata
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.config_text.saved import split_saved_lines
from gitops_ctl.devices.access.operational.model import ObservedNeighbor
from gitops_ctl.devices.model.neighbors import Capability, NeighborRole
from gitops_ctl.documents.files.spreadsheet import CsvRow, choose_separator, read_text_file, split_rows
from gitops_ctl.documents.files.workbook import WORKBOOK_SUFFIXES, read_workbook
from gitops_ctl.workflows.twins.cabling.columns import PORT_HEADING, CableColumns, find_columns
from gitops_ctl.workflows.twins.cabling.directory import TwinDirectory
from gitops_ctl.workflows.twins.cabling.records import (
    TABLE,
    CableSources,
    CablingProblem,
    ListedCable,
    ProblemKind,
)

OTHER_WORKBOOKS: Final = (".xls", ".ods", ".numbers")
_SHEET_SUFFIXES: Final = (".csv", ".tsv", *WORKBOOK_SUFFIXES)
"""These are meant as tables. Any other file may be prose that happens to name a switch and a port."""
_HOST_ROLE: Final = re.compile(r"\b(?:host|server|pc|printer|camera|ap|access.?point)\b", re.IGNORECASE)
_MARKDOWN: Final = re.compile(r"[-:+= ]+|```\w*")
"""The line below the header of a table, or the fence around it."""
_END_IN_ONE_CELL: Final = re.compile(r"(\S+?)(?: *: *| +| - )([A-Za-z-]{1,30} ?[0-9]+(?:/[0-9]+)+)")
"""`dist-1 Te1/0/1` or `dist-1:Te1/0/1`."""
_ENDS: Final = 2
_STATUS_HEADING: Final = r"status|^(?:cable|link|connection|port)?state$|^connected$"
_ROLE_HEADING: Final = r"role|(?:farend|remote|neighbou?r|peer)(?:device)?(?:type|kind)$"
_DITTO: Final = re.compile(r"[\"\u201d\u3003]+|ditto|same", re.IGNORECASE)
_NO_DEVICE: Final = re.compile(
    r"[-\u2013\u2014?]+|n/?a|none|spare|free|unused|empty|reserved|not ?(?:used|connected)", re.IGNORECASE
)

# NetBox has Connected, Planned and Decommissioning. A cable that is being decommissioned is still plugged in.
_CONNECTED: Final = re.compile(
    r"(?:connected|decommissioning|active|up|installed|patched|in use|in service|live|done|ok|yes)?"
)
_NOT_CONNECTED: Final = re.compile(
    r"(?:plan\w*|future|proposed|ordered|pending|reserved|spare|unused|not[ -]\w+|notconnect\w*|disconnected|unplugged|removed|retired"
    r"|decommissioned|inactive|down|no)\b"
)


def read_cable_table(file: Path, twins: TwinDirectory, sources: CableSources) -> None:
    """Add the rows of a file to `sources`, if it is a table of cables. Raises Refused if it is no text or workbook."""
    suffix = file.suffix.lower()
    if suffix in OTHER_WORKBOOKS:
        raise Refused("this kind of workbook is not read; save it as .xlsx or CSV", code=ErrorCode.USAGE)
    if suffix in WORKBOOK_SUFFIXES:
        _add_sheets(file, read_workbook(file, code=ErrorCode.USAGE), twins, sources)
    else:
        _add_sheets(file, [_split_text(file, twins)], twins, sources)
    if suffix in _SHEET_SUFFIXES and file not in sources.files:
        sources.skipped[file] = "no row names a switch of this folder and one of its ports"


def is_spreadsheet(file: Path) -> bool:
    """Return True for a spreadsheet of any kind."""
    return file.suffix.lower() in (*_SHEET_SUFFIXES, *OTHER_WORKBOOKS)


def _split_text(file: Path, twins: TwinDirectory) -> list[CsvRow]:
    """Return the rows of a text, split at the separator with which the most cells start with the name of a twin."""
    text = read_text_file(file, code=ErrorCode.USAGE)

    @cache
    def split(separator: str) -> list[CsvRow]:
        rows = split_rows(text, separator, file, code=ErrorCode.USAGE)
        # A sentence has spaces too, so only lines of exactly four words count.
        return [row for row in rows if separator != " " or len(row.cells) == 4]

    def count_twins(separator: str) -> tuple[int]:
        cells = (cell for row in split(separator) if row.cells[1:] for cell in row.cells)
        return (sum(bool(twins.find(re.split("[ :]", cell)[0])) for cell in cells),)

    return split(choose_separator(text, count_twins))


def _add_sheets(file: Path, sheets: Sequence[Sequence[CsvRow]], twins: TwinDirectory, sources: CableSources) -> None:
    is_sheet = file.suffix.lower() in _SHEET_SUFFIXES
    for header, rows in (table for sheet in sheets for table in _split_tables(sheet, twins)):
        with_port = next((row for row in rows if _names_port(row, twins)), None)
        columns = find_columns(header, rows, twins) if with_port or is_sheet else None
        if with_port and is_sheet:
            sources.sheets.add(file)

        if columns is not None:
            sources.files.add(file)
            for row in _fill_devices(rows, columns):
                _add_row(sources, file, row, header, columns)
        elif with_port and is_sheet:
            sources.files.add(file)
            message = "no column has the device at the other end"
            sources.problems.append(CablingProblem(file, with_port.line, ProblemKind.UNREADABLE, message))


def _split_tables(rows: Sequence[CsvRow], twins: TwinDirectory) -> Iterator[tuple[tuple[str, ...], list[CsvRow]]]:
    """Yield the headings and the rows of each table. A sheet or a page may have several, or repeat its header."""
    tables: dict[tuple[str, ...], list[CsvRow]] = {}
    headings: tuple[str, ...] = ()
    has_hash_column = False
    owners: dict[int, str] = {}
    above_rule = {row.line - 1 for row in rows if all(cell.strip(":").startswith("---") for cell in row.cells if cell)}
    for row in map(_split_ends, rows):
        if _MARKDOWN.fullmatch("".join(row.cells)):
            continue
        if _is_header(row, twins, is_expected=not tables or row.line in above_rule):
            headings = tuple(row.headings)
            has_hash_column = row.cells[0] == "#"
            owners = _find_owners(row, twins)
        elif sum(map(bool, row.cells)) > 1 and (has_hash_column or not row.is_comment):
            tables.setdefault(headings, []).append(_add_owners(row, owners, len(headings)))
    return iter(tables.items())


def _find_owners(header: CsvRow, twins: TwinDirectory) -> dict[int, str]:
    """Return by column the twin whose ports it has, in a table such as `core-1 port | core-2 port`."""
    names = {column: cell.rpartition(" ")[0] for column, cell in enumerate(header.cells)}
    owners = {
        column: name
        for column, name in names.items()
        if twins.find(name) and PORT_HEADING.search(header.headings[column])
    }
    return owners if len(owners) == _ENDS else {}


def _add_owners(row: CsvRow, owners: Mapping[int, str], width: int) -> CsvRow:
    """Return a row that also names the twins which only its header has."""
    if not owners:
        return row
    return CsvRow(row.line, (*map(row.get, range(width)), *owners.values()))


def _is_header(row: CsvRow, twins: TwinDirectory, *, is_expected: bool) -> bool:
    """Return True for a row of headings. Where one is expected, as above the first cable, it may have any words."""
    if sum(map(bool, row.cells)) < _ENDS:
        return False
    if any(
        twins.find(cell) or re.search(r"[0-9]/[0-9]|[a-z][0-9]+$", cell) for cell in row.cells if not _is_title(cell)
    ):
        return False
    return is_expected or any(map(PORT_HEADING.search, row.headings))


def _is_title(cell: str) -> bool:
    """Return True for a heading that looks like a name, such as `Switch` beside a twin that has the default name."""
    return re.fullmatch(r"(?:switch|router|device|host|port|interface) ?[12]?", cell, re.IGNORECASE) is not None


def _split_ends(row: CsvRow) -> CsvRow:
    """Return a row with two cells for each that has a device and its port, if it has two such cells."""
    ends = [_END_IN_ONE_CELL.fullmatch(cell) for cell in row.cells]
    if sum(map(bool, ends)) != _ENDS:
        return row
    # They go to the end, so that the other cells stay below their headings.
    others = ("" if end else cell for cell, end in zip(row.cells, ends, strict=True))
    return CsvRow(row.line, (*others, *(part for end in ends if end for part in end.groups())))


def _names_port(row: CsvRow, twins: TwinDirectory) -> bool:
    return any(twins.has_port(name, port) for name in row.cells if twins.find(name) for port in row.cells)


def _fill_devices(rows: Sequence[CsvRow], columns: CableColumns) -> Iterator[CsvRow]:
    """Yield the rows with the device of the row above, where they have a ditto mark or were a merged cell."""
    above = CsvRow(0, ())
    for row in rows:
        cells = [row.get(column) for column in range(max(len(row.cells), columns.device + 1, columns.neighbor + 1))]
        if not cells[columns.device] and row.get(columns.port) and cells[columns.neighbor]:
            cells[columns.device] = above.get(columns.device)
        for column in (columns.device, columns.neighbor):
            if _DITTO.fullmatch(cells[column]):
                cells[column] = above.get(column)
        above = CsvRow(row.line, tuple(cells))
        yield above


def _add_row(sources: CableSources, file: Path, row: CsvRow, headings: Sequence[str], columns: CableColumns) -> None:
    device, port, name, far_port = (_clean_cell(row.get(column)) for column in columns)
    if _NO_DEVICE.fullmatch(name) and not re.search("[0-9]", far_port):
        return  # a list of all ports also has the free ones
    if not (device and name and (port or far_port)):
        message = "a cable needs two devices and their ports"
        sources.problems.append(CablingProblem(file, row.line, ProblemKind.UNREADABLE, message))
        return

    others = ["" if column in columns else heading for column, heading in enumerate(headings)]
    roles = _select_cells(row, others, _ROLE_HEADING)
    role = roles[-1] if roles else ""
    neighbor = ObservedNeighbor(
        TABLE, name, port, role=_read_role(role), remote_interface=far_port, capability=_read_capability(role)
    )
    listed = ListedCable(file, row.line, device, neighbor)

    # `Planned` is clear under any heading.
    statuses = [
        *_select_cells(row, others, _STATUS_HEADING),
        *(cell for cell in row.cells if _fold_status(cell) == "planned"),
    ]
    if status := next((text for text in statuses if _NOT_CONNECTED.match(_fold_status(text))), ""):
        sources.planned.append(listed)
        message = f"the cable on {device} {port} has the status {status}, so it is no path"
        sources.problems.append(CablingProblem(file, row.line, ProblemKind.NOT_CONNECTED, message))
        return
    if status := next((text for text in statuses if not _CONNECTED.fullmatch(_fold_status(text))), ""):
        message = f"the status {status} is taken for Connected; write Planned for a cable that is not there"
        sources.problems.append(CablingProblem(file, row.line, ProblemKind.UNKNOWN_STATUS, message))
    sources.listed.append(listed)


def _fold_status(text: str) -> str:
    return unicodedata.normalize("NFKC", text).lower().strip(" .!")


def _select_cells(row: CsvRow, headings: Sequence[str], pattern: str) -> list[str]:
    return [_clean_cell(row.get(column)) for column, heading in enumerate(headings) if re.search(pattern, heading)]


def _clean_cell(cell: str) -> str:
    """Return a cell on one line, without control characters, which no device can announce, and Markdown's marks."""
    text = unicodedata.normalize("NFC", cell)
    return " ".join(" ".join(split_saved_lines(text)).split()).strip("`*")


def _read_capability(role: str) -> Capability:
    if re.search("router|firewall|gateway", role, re.IGNORECASE):
        return Capability.ROUTER
    return Capability.SWITCH if "switch" in role.lower() else Capability.UNKNOWN


def _read_role(text: str) -> NeighborRole:
    if "phone" in text.lower():
        return NeighborRole.PHONE
    return NeighborRole.HOST if _HOST_ROLE.search(text) else NeighborRole.NETWORK
