"""Finds the columns of a table of cables by their cells. A heading only decides where the cells leave a doubt. No I/O."""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from gitops_ctl.documents.files.spreadsheet import CsvRow
from gitops_ctl.workflows.twins.cabling.directory import TwinDirectory

# Headings are in lower case and without punctuation.
PORT_HEADING: Final = re.compile(r"(?<!re)(?<!sup)(?<!trans)port|interface|intf|intrfce|termination|side[ab]name")
_DEVICE_HEADING: Final = re.compile(
    r"device|switch|router|host|node|system|server|firewall|phone|equipment|endpoint|neighbou?r|peer|remote|source|target"
    r"|dest|connect(?:ed|s)|uplink|^(?:to|from|far|src|dst|ap)|to$|^(?:side|end)?[abz](?:side|end)?$"
)
_PROPERTY_HEADING: Final = re.compile(
    r"role|status|state|type|model|speed|mode|vlan|channel|descr|note|comment|label|rack|room|site|location|panel|serial"
    r"|address|ip$|mac$"
)
"""`Device role` and `Port speed` name neither a device nor a port."""
_THING: Final = re.compile(r"device|switch|router|host|node|system|port|interface|intf|termination|name|side|end|id$")
_NEAR_END: Final = re.compile(r"a|1|local|near|from|source|src")
_FAR_END: Final = re.compile(r"[bz2]|remote|far|to|dest\w*|dst|target|peer|neighbou?r|connect\w*")
_PORT_CELL: Final = re.compile(r"[a-z-]{0,30} ?[0-9]+(?:/[0-9]+)+|(?:eth|ens|eno|vmnic|nic|port|lan|wan) ?[0-9]+", re.I)
"""The port of a device that has no twin."""


class CableColumns(NamedTuple):
    """The positions of the columns. `device` and `port` are one end of a cable, and the next two the other."""

    device: int
    port: int
    neighbor: int
    far_port: int | None


def find_columns(headings: Sequence[str], rows: Sequence[CsvRow], twins: TwinDirectory) -> CableColumns | None:
    """Return the columns of the cables in some rows, or None if they have no two ends. `headings` may be empty."""
    table = _Table(headings, rows, twins)
    ports = table.select_ports()
    devices = table.select_twin_columns(ports)
    if not ports or not devices:
        return None

    if len(devices) == 1:
        other = table.find_other_device(devices[0], ports)
        if other is None:
            return None
        devices = sorted([*devices, other])

    if len(ports) == 1:
        (port,) = ports
        # Of two switches that both have the port, it belongs to the one just before it.
        near = max(devices, key=lambda device: (table.count_own_ports(device, port), device < port, device))
        return CableColumns(near, port, next(device for device in devices if device != near), None)
    in_order = CableColumns(devices[0], ports[0], devices[1], ports[1])
    crossed = CableColumns(devices[0], ports[1], devices[1], ports[0])
    return max(in_order, crossed, key=table.rank_pairs)


class _Table:
    """Counts what the cells of each column are."""

    def __init__(self, headings: Sequence[str], rows: Sequence[CsvRow], twins: TwinDirectory) -> None:
        self._rows = rows
        self._twins = twins
        self._columns = range(max(len(row.cells) for row in rows))
        self._headings = [*headings, *[""] * len(self._columns)]
        self._twin_counts = [sum(bool(twins.find(row.get(column))) for row in rows) for column in self._columns]

    def count_own_ports(self, device: int, port: int | None) -> int:
        """Return the number of rows in which one column names a twin, and the other a port of that twin."""
        return sum(self._twins.has_port(row.get(device), row.get(port)) for row in self._rows)

    def select_ports(self) -> list[int]:
        """Return the one or two columns that are most like ports, from left to right."""
        devices = [column for column in self._columns if self._twin_counts[column]]
        ranks = {}
        for column in self._columns:
            known = sum(self.count_own_ports(device, column) for device in devices)
            alike = sum(bool(_PORT_CELL.fullmatch(row.get(column))) for row in self._rows)
            is_named = self._is_named(column, PORT_HEADING)
            if known or (column not in devices and (is_named or alike * 2 > len(self._rows))):
                ranks[column] = (is_named and bool(known or alike), known, is_named, alike)
        return sorted(sorted(ranks, key=ranks.__getitem__, reverse=True)[:2])

    def select_twin_columns(self, ports: Sequence[int]) -> list[int]:
        """Return the one or two columns that name the most twins, from left to right."""
        found = [column for column in self._columns if self._twin_counts[column] and column not in ports]
        # A remark such as `Description` may repeat the name of a switch.
        found = [column for column in found if not _PROPERTY_HEADING.search(self._headings[column])] or found
        found.sort(
            key=lambda column: (self._is_named(column, _DEVICE_HEADING), self._twin_counts[column]), reverse=True
        )
        return sorted(found[:2])

    def find_other_device(self, device: int, ports: Sequence[int]) -> int | None:
        """Return the column of far ends none of which has a twin, such as phones or a firewall."""
        free = [column for column in self._columns if column != device and column not in ports]
        free = [column for column in free if not _PROPERTY_HEADING.search(self._headings[column])]
        named = [column for column in free if self._is_named(column, _DEVICE_HEADING)]
        # A device stands before its port.
        before_port = [column for column in named or free if len(ports) == 2 and column + 1 in ports]
        if before_port or named:
            return (before_port or named)[0]
        return free[0] if len(free) == 1 and len(ports) == 2 else None

    def rank_pairs(self, columns: CableColumns) -> tuple[bool, int, int]:
        """Rank which port goes with which device. Headings that agree win, so that a typo cannot swap the ports."""
        assert columns.far_port is not None
        pairs = ((columns.device, columns.port), (columns.neighbor, columns.far_port))
        agreeing = sum(_read_end(self._headings[device]) == _read_end(self._headings[port]) for device, port in pairs)
        return agreeing == len(pairs), sum(self.count_own_ports(*pair) for pair in pairs), agreeing

    def _is_named(self, column: int, pattern: re.Pattern[str]) -> bool:
        heading = self._headings[column]
        return bool(pattern.search(heading)) and not _PROPERTY_HEADING.search(heading)


def _read_end(heading: str) -> str:
    """Return what a heading says of its end of the cable: `access` for both `Access Switch` and `Access Port`."""
    end = _THING.sub("", heading)
    if _FAR_END.fullmatch(end):
        return "far"
    return "" if _NEAR_END.fullmatch(end) else end
