"""Reads the output of `show cdp neighbors` and `show lldp neighbors` in a saved text, with or without `detail`. No I/O.

An output is recognized by its own lines, so the command may be abbreviated or missing.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from gitops_ctl.devices.access.config_text.saved import split_saved_lines
from gitops_ctl.devices.access.operational.discovery import (
    classify_cdp,
    classify_lldp_letters,
    read_cdp_capability,
    read_lldp_capability,
    select_port_name,
    split_lldp_letters,
)
from gitops_ctl.devices.access.operational.model import ObservedNeighbor
from gitops_ctl.devices.model.neighbors import select_addresses

_MAX_LINE_LENGTH: Final = 300
_MARKS: Final = ("Device ID", "Device-ID", "Chassis id")
"""Each output has one of these."""
PROMPT: Final = re.compile(r"(?:\[[^\]]{1,40}\] ?)?([\w.-]+)(?:\([\w-]+\))?[#>]")
"""A terminal may put the time before it."""
_LINE_PREFIX: Final = re.compile(r"!|\[[0-9][0-9:./ T-]{6,30}\]")
"""Oxidized saves the output of a command as comments, and a terminal may put the time before each line."""

_HEADER: Final = re.compile(r"Device[ -]ID +Local Int(?:(?P<lldp>f\b)|\w+)")
_TABLE_END: Final = re.compile(r"Total |Capability [Cc]odes|Building conf|Current conf|version [0-9]|hostname |-{10}")
_ROW: Final = re.compile(r"(?P<head>.*?[A-Za-z]) ?(?P<number>[0-9][0-9/.:]*) +[0-9]{1,5}(?: +(?P<rest>.*))?")
"""The name and the type of the local port, its number, the hold time, and the other columns."""
_PORT_TYPE: Final = (re.compile(r"[A-Z][a-z]{1,2}$"), re.compile(r"[A-Za-z-]+$"))
"""A name that fills its column touches the port, as in `a-long-name.exampleGi0/2`. So a short type is tried first."""
_CDP_LETTERS: Final = re.compile(r"(?:[RTBSHIrPDCMVs](?: +|$))*")
_CDP_FAR_PORT: Final = re.compile(r"(?:[A-Z][a-z]{2} [0-9][0-9/.:]*|(?<!\S)[A-Za-z]+ [0-9]\S*|(?<= )\S+)$")
"""The platform can touch it too, as in `WS-C3524-XFas 0/13`."""
_LLDP_COLUMNS: Final = re.compile(r"(?:(?P<letters>[RBTCWPSO](?:[, ][RBTCWPSO])*)(?: +|$))?(?P<port>.*)")

_FIELD: Final = re.compile(
    r"(?:^|, +)(Device ID|Platform|Capabilities|Interface|Port ID \(outgoing port\)|IP(?:v[46])? [Aa]ddress"
    r"|Local Intf|Chassis id|Port id|System Name|System Description|Enabled Capabilities|IP|IPV6) ?: *"
)


class ListedNeighbor(NamedTuple):
    """A neighbor in the output of a command, with its ports as they are printed.

    Attributes:
        prompt: the host name in the last prompt before it, or empty.
        is_detailed: it is from an output with `detail`, which cuts no name.
    """

    line: int
    prompt: str
    neighbor: ObservedNeighbor
    is_detailed: bool


@dataclass(slots=True)
class NeighborListing:
    """The neighbors in a text, and the numbers of the rows that could not be read.

    Older releases print no local port in `show lldp neighbors detail`. Such a neighbor has an empty `interface`.
    """

    has_output: bool = False
    neighbors: list[ListedNeighbor] = field(default_factory=list)
    unread: list[int] = field(default_factory=list)


@dataclass(slots=True)
class _Section:
    """The lines of one table, or of one neighbor with details, with their numbers."""

    protocol: str
    is_detailed: bool
    prompt: str
    lines: list[tuple[int, str]] = field(default_factory=list)


def read_neighbors(saved: str) -> NeighborListing:
    """Return the CDP and LLDP neighbors in a saved text. Raises Refused if it has too many lines."""
    listing = NeighborListing()
    if not any(mark in saved for mark in _MARKS):
        return listing

    for section in _split_sections(split_saved_lines(saved)):
        listing.has_output = True
        if section.is_detailed:
            _read_details(section, listing)
        else:
            _read_table(section, listing)
    return listing


def _split_sections(lines: Sequence[str]) -> list[_Section]:
    sections: list[_Section] = []
    current = None
    prompt = ""
    for number, raw in enumerate(lines, 1):
        line = clean_line(raw)
        if found := PROMPT.match(line):
            prompt = found[1]
            current = None
        elif opened := _open_section(line, current, prompt):
            current = opened
            sections.append(opened)
        elif _TABLE_END.match(line):
            current = None
        if current is not None and line:
            current.lines.append((number, line))
    return sections


def clean_line(raw: str) -> str:
    """Return a line of a command's output without what a terminal or a backup tool puts before it."""
    line = raw[:_MAX_LINE_LENGTH].replace("\xa0", " ").expandtabs()
    prefix = _LINE_PREFIX.match(line)
    return line[prefix.end() if prefix else 0 :].strip()


def _open_section(line: str, current: _Section | None, prompt: str) -> _Section | None:
    """Return a new section if `line` starts one."""
    if header := _HEADER.match(line):
        return _Section("lldp" if header["lldp"] else "cdp", False, prompt)
    if line.startswith("Device ID:"):
        return _Section("cdp", True, prompt)

    follows_port = current is not None and current.lines[-1][1].startswith("Local Intf")
    if line.startswith("Local Intf:") or (line.startswith("Chassis id:") and not follows_port):
        return _Section("lldp", True, prompt)
    return None


def _read_table(section: _Section, listing: NeighborListing) -> None:
    wrapped_name = ""
    for number, line in section.lines[1:]:
        row = _ROW.fullmatch(line)
        if row is None:
            # CDP gives a long name a line of its own.
            wrapped_name = line
            if re.search("[0-9]/[0-9]", line):
                listing.unread.append(number)
            continue

        kind = next(found for pattern in _PORT_TYPE if (found := pattern.search(row["head"])))
        name = row["head"][: kind.start()].strip() or wrapped_name
        wrapped_name = ""
        if not name:
            listing.unread.append(number)
            continue

        read_columns = _read_cdp_columns if section.protocol == "cdp" else _read_lldp_columns
        neighbor = read_columns(name, kind[0] + row["number"], row["rest"] or "")
        listing.neighbors.append(ListedNeighbor(number, section.prompt, neighbor, is_detailed=False))


def _read_cdp_columns(name: str, port: str, columns: str) -> ObservedNeighbor:
    letters = _CDP_LETTERS.match(columns)
    assert letters is not None
    rest = f" {columns[letters.end() :]}"
    far_port = _CDP_FAR_PORT.search(rest)
    role = classify_cdp(letters[0], rest)
    capability = read_cdp_capability(letters[0])
    return ObservedNeighbor(
        "cdp", name, port, role=role, remote_interface=far_port[0] if far_port else "", capability=capability
    )


def _read_lldp_columns(name: str, port: str, columns: str) -> ObservedNeighbor:
    found = _LLDP_COLUMNS.fullmatch(columns)
    assert found is not None
    letters = (found["letters"] or "").replace(" ", ",")
    role = classify_lldp_letters(letters, "", found["port"])
    capability = read_lldp_capability(split_lldp_letters(letters))
    return ObservedNeighbor(
        "lldp", name, port, role=role, remote_interface=select_port_name(found["port"]), capability=capability
    )


def _read_details(section: _Section, listing: NeighborListing) -> None:
    pairs = list(_list_fields([line for _, line in section.lines]))
    fields = dict(reversed(pairs))
    addresses = select_addresses(value.partition(" ")[0] for key, value in pairs if key.startswith("IP"))

    if section.protocol == "cdp":
        name = fields.get("Device ID", "")
        port = fields.get("Interface", "")
        far_port = fields.get("Port ID (outgoing port)", "")
        role = classify_cdp(fields.get("Capabilities", ""), fields.get("Platform", ""))
        capability = read_cdp_capability(fields.get("Capabilities", ""))
    else:
        name = fields.get("System Name") or fields.get("Chassis id", "")
        port = fields.get("Local Intf", "")
        port_id = fields.get("Port id", "")
        far_port = select_port_name(port_id)
        letters = fields.get("Enabled Capabilities", "")
        role = classify_lldp_letters(letters, fields.get("System Description", ""), port_id)
        capability = read_lldp_capability(split_lldp_letters(letters))

    number = section.lines[0][0]
    if not name or (section.protocol == "cdp" and not port):
        listing.unread.append(number)
        return
    neighbor = ObservedNeighbor(
        section.protocol, name, port, role=role, addresses=addresses, remote_interface=far_port, capability=capability
    )
    listing.neighbors.append(ListedNeighbor(number, section.prompt, neighbor, is_detailed=True))


def _list_fields(lines: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Yield the known fields of a neighbor's details with their values. A line may have two."""
    for line, following in zip(lines, [*lines[1:], ""], strict=True):
        if line == "System Description:":
            yield "System Description", following
        elif _FIELD.match(line):
            parts = _FIELD.split(line)
            yield from zip(parts[1::2], (value.strip(" ,") for value in parts[2::2]), strict=True)
