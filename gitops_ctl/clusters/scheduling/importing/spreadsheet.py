"""Reads racks from a CSV file as a spreadsheet saves it: a column of Nodes, and one for each level."""

import re
from collections.abc import Mapping, Sequence
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Final

from gitops_ctl.clusters.scheduling.importing.hostlist import NameCounter, expand_hostlist, format_hostlist
from gitops_ctl.clusters.scheduling.importing.model import ListedHost, Location, RackList, build_refusal
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.files.spreadsheet import CsvRow, choose_separator, read_text_file, split_rows

_NODE_HEADINGS: Final = (
    "node",
    "k8snode",
    "kubernetesnode",
    "nodes",
    "host",
    "hosts",
    "fqdn",
    "name",
    "server",
    "machine",
    "device",
)
"""Of several such columns, the earliest here names the Nodes."""
_UPPER_LEVELS: Final = (
    "region",
    "zone",
    "site",
    "datacenter",
    "building",
    "floor",
    "location",
    "hall",
    "room",
    "superpod",
    "pod",
    "block",
    "spine",
    "row",
)
_RACK_HEADINGS: Final = ("rack", "cabinet", "leaf", "leafswitch", "tor", "switch")
"""The earliest of these that a file has is the level `rack`."""
_BLANKS: Final = frozenset(
    {"", "-", "--", "\u2014", "?", "n/a", "#n/a", "#ref!", "#value!", "none", "null", "nan", "tbd", "unknown"}
)
_SYNONYMS: Final = {"dc": "datacenter", "datacentre": "datacenter", "az": "zone", "aisle": "row"}
_MAX_TITLE_ROWS: Final = 100


def read_rack_csv(path: Path, chosen: Sequence[str] = ()) -> RackList:
    """Read a table with a header row. `chosen` are the headings of the levels, coarsest first; default: known ones."""
    header, *rows = _read_table(path, chosen)
    rows = [row for row in rows if row.headings != header.headings and (not row.is_comment or header.cells[0] == "#")]
    place = f"{path}:{header.line}"
    node_column = _find_column(header, _choose_heading(header, _NODE_HEADINGS), place)
    columns = {level: _find_column(header, heading, place) for level, heading in _choose_levels(header, chosen).items()}
    columns = {level: column for level, column in columns.items() if any(_get_value(row, column) for row in rows)}
    if not chosen and "rack" in columns:
        columns = {level: column for level, column in columns.items() if not _is_slot(rows, column, columns["rack"])}
    if not columns:
        raise build_refusal("no row gives a rack", place, "add a row for each Node below the header")

    hosts: list[ListedHost] = []
    skipped: list[str] = []
    counter = NameCounter()
    for row in rows:
        place = f"{path}:{row.line}"
        _check_shape(row, header, place)
        names = _split_names(_get_value(row, node_column), place, counter)
        if names and (location := _read_location(row, columns, place)):
            hosts += (ListedHost(name, location, place) for name in names)
        else:
            skipped.append(str(row.line))
    if not hosts:
        raise build_refusal("no row gives both a Node and its rack", f"{path}:{header.line}", "fill in the rows")

    notes = []
    used = {node_column, *columns.values()}
    if unused := [cell for column, cell in enumerate(header.cells) if cell and column not in used]:
        notes.append(
            f"Columns that are not used; if one tells racks of the same name apart, use --level: {', '.join(unused)}"
        )
    if lines := re.sub(r"[][]", "", format_hostlist(skipped)):
        notes.append(f"Lines of {path} without a Node or a {list(columns)[-1]}, as below merged cells: {lines}")
    return RackList(tuple(columns), tuple(hosts), tuple(notes))


def _read_table(path: Path, chosen: Sequence[str]) -> list[CsvRow]:
    """Return the header and the rows after it. The separator is the one with which a header is found."""
    text = read_text_file(path, code=ErrorCode.RACK_LIST_INVALID)
    split = partial(split_rows, text, path=path, code=ErrorCode.RACK_LIST_INVALID)

    def list_headers(separator: str) -> list[CsvRow]:
        # With spaces, a title such as "Node and rack list" would pass for a header.
        first = islice(split(separator), 1 if separator == " " else 1 + _MAX_TITLE_ROWS)
        return [row for row in first if len(row.cells) > 1 and _choose_heading(row, _NODE_HEADINGS)]

    def rate(separator: str) -> tuple[int, ...]:
        headers = list_headers(separator)
        return any(_choose_levels(row, chosen) for row in headers), bool(headers)

    separator = choose_separator(text, rate)
    line = 1
    for header in list_headers(separator):
        line = header.line
        if _choose_levels(header, chosen):
            return [row for row in split(separator) if row.line >= line]
    hint = "start with a header row such as node,block,rack, or name the columns of the levels with --level"
    raise build_refusal("no row has both a heading for the Nodes and one for a level", f"{path}:{line}", hint)


def _normalize_heading(text: str) -> str:
    """Return `rack` for headings such as `Rack ID`, `rack_name` and `example.net/rack`."""
    word = re.sub(r"^[\w.-]+\.\w+/|\(.*\)|[\W_]", "", text.lower())
    word = re.sub(r"(?<=...)(name|id|number|no|nr)$", "", word)
    word = re.sub(r"^(data|server|machine|network|availability|rack)(?=(hall|room|block|zone|row|rack)$)", "", word)
    return _SYNONYMS.get(word, word)


def _choose_heading(header: CsvRow, candidates: Sequence[str]) -> str:
    headings = set(map(_normalize_heading, header.cells))
    return next((heading for heading in candidates if heading in headings), "")


def _choose_levels(header: CsvRow, chosen: Sequence[str]) -> dict[str, str]:
    """Return the heading of each level by the level's name, coarsest first."""
    if chosen:
        return {_normalize_heading(heading): heading for heading in chosen}
    levels = {level: level for level in _UPPER_LEVELS if _choose_heading(header, [level])}
    if rack := _choose_heading(header, _RACK_HEADINGS):
        levels["rack"] = rack
    return levels


def _find_column(header: CsvRow, heading: str, place: str) -> int:
    """Return the column with exactly this heading, or else the one with another spelling of it."""
    cells = list(enumerate(header.cells))
    found = [column for column, cell in cells if cell.lower() == heading.lower()]
    found = found or [column for column, cell in cells if _normalize_heading(cell) == _normalize_heading(heading)]
    if not found:
        raise build_refusal(f"there is no column {heading}", place, f"choose from {', '.join(header.cells)}")
    if len(found) > 1:
        message = f"the columns {' and '.join(header.cells[column] for column in found)} both give the {heading}"
        raise build_refusal(message, place, "remove or rename one of them")
    return found[0]


def _get_value(row: CsvRow, column: int) -> str:
    value = row.get(column)
    return "" if value.lower() in _BLANKS else value


def _is_slot(rows: Sequence[CsvRow], column: int, rack_column: int) -> bool:
    """Return True if a column such as `location` has places within a rack, such as U10 or `r1 U10-12`."""
    values = list(filter(None, (_get_value(row, column) for row in rows)))
    return column != rack_column and all(re.search(r"(?i)(\b(r?u|slot) ?[0-9-]+|[0-9]u)$", value) for value in values)


def _check_shape(row: CsvRow, header: CsvRow, place: str) -> None:
    if len(row.cells) > len(header.cells):
        message = f"the row has {len(row.cells)} cells, and the header has {len(header.cells)}"
        raise build_refusal(message, place, "give each column a heading, and quote a cell that holds the separator")
    if re.search(rf"\n(?:[^\n,;\t|]*[,;\t|]){{{len(header.cells) - 1}}}", row.cells[-1]):
        raise build_refusal("a quoted cell runs into the next rows", place, "close the quote in this line")


def _split_names(cell: str, place: str, counter: NameCounter) -> list[str]:
    """Return the hosts of a cell. A space alone separates none, since an inventory also lists things like `PDU 1`."""
    if re.search(r"\[[0-9]", cell):
        return expand_hostlist(cell, place, counter)
    names = [name.strip() for name in re.split(r"[,;\n]", cell) if name.strip()]
    counter.reserve(len(names), place)
    counter.record(names, place)
    return names


def _read_location(row: CsvRow, columns: Mapping[str, int], place: str) -> Location:
    """Return the row's value for each level, or nothing if it lacks the finest."""
    location = tuple(_get_value(row, column) for column in columns.values())
    if not location[-1]:
        return ()
    if "" in location:
        levels = list(columns)
        message = f"the row has a {levels[-1]}, but no {levels[location.index('')]}"
        hint = "fill in every row, also where cells were merged, or choose the levels with --level"
        raise build_refusal(message, place, hint)
    return location
