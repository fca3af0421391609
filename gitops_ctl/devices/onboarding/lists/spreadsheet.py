"""Reads devices from a CSV file as a spreadsheet saves it."""

import re
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.devices.onboarding.lists.model import (
    DeviceList,
    ListedDevice,
    build_device,
    build_refusal,
    describe_skipped,
    is_ip_address,
    is_other_system,
    names_ios,
    require_within_limit,
)
from gitops_ctl.devices.onboarding.lists.text import read_list_text
from gitops_ctl.documents.files.spreadsheet import CsvRow, choose_separator, split_rows

# Headings in lower case and without punctuation. Of several columns for one field, the earlier pattern wins.
_HOST_NAME: Final = ("host", "hostname", "fqdn", "dnsname")
_HEADINGS: Final = {
    "address": (
        r"(management|mgmt|mgt)(ip(v[46])?)?(address|addr)?",
        r"(primary|device|switch|host)?ip(v[46])?(address|addr|adresse)?|ansiblehost",
        r"address|addr|adresse",
        *_HOST_NAME,
    ),
    "name": (r"name|(device|switch|router|sys|system|node)name", "hostname", r"device|switch|router|node", *_HOST_NAME),
    "port": (r"netconfport", r"(tcp)?port(number)?"),
    "username": (r"user(name)?|login|ansibleuser",),
    "os": (r"os|(ansible)?networkos", r"operatingsystem|ostype"),
    "platform": (r"platform",),
    "type": (r"devicetype",),
    "model": (r"model",),
    "maker": (r"manufacturer", r"vendor", r"make|maker|brand"),
}
_GROUP_HEADING: Final = re.compile(r"(device)?(groups?|role)|site")
_PASSWORD_HEADING: Final = re.compile(r"pass|pwd|secret|kennwort|community|^enable$|^pw$")
_HEADER_HINT: Final = "start the file with a header row such as name,address,port"


def read_csv(path: Path) -> DeviceList:
    """Read a table with a header row, or rows of `address`, `name,address` or `name,address,port`."""
    rows = _read_rows(read_list_text(path), path)
    require_within_limit(len(rows) - 1, str(path))
    start = _find_header(rows)
    if start is None:
        return _read_without_header([row for row in rows if not row.is_comment], path)
    return _read_table(rows[start], rows[start + 1 :], path)


def _read_rows(text: str, path: Path) -> list[CsvRow]:
    @cache
    def split(separator: str) -> list[CsvRow]:
        return list(split_rows(text, separator, path, code=ErrorCode.DEVICE_LIST_INVALID))

    def rate(separator: str) -> tuple[int, ...]:
        if separator == " ":
            return False, 0, 1  # it wins only if no other gives a header or a second cell
        rows = split(separator)
        return _find_header(rows) is not None, sum(len(row.cells) > 1 and not row.is_comment for row in rows), 0

    return split(choose_separator(text, rate))


def _find_header(rows: list[CsvRow]) -> int | None:
    """Return the position of the header row, or None. A title or comments may come before it, but no device."""
    for position, row in enumerate(rows):
        if not row.is_comment and any(map(is_ip_address, row.cells)):
            break
        columns = {field for field, patterns in _HEADINGS.items() if _find_columns(row, patterns)}
        if "address" in columns or ("name" in columns and len(row.cells) > 1 and position == 0):
            return position
    return None


def _find_columns(header: CsvRow, patterns: tuple[str, ...], taken: int | None = None) -> list[int]:
    headings = [(column, heading) for column, heading in enumerate(header.headings) if column != taken]
    matches = ([column for column, heading in headings if re.fullmatch(pattern, heading)] for pattern in patterns)
    return next(filter(None, matches), [])


def _assign_columns(header: CsvRow, rows: list[CsvRow], place: str) -> dict[str, int]:
    columns: dict[str, int] = {}
    for field, patterns in _HEADINGS.items():
        found = _find_columns(header, patterns, columns.get("address"))
        if len(found) > 1:
            message = f"the columns {' and '.join(header.cells[column] for column in found)} both give the {field}"
            raise build_refusal(message, place, "remove or rename one of them")
        columns |= {field: found[0]} if found else {}
    address = columns.get("address")
    # Without a name column, `hostname` beside a column of IP addresses is probably the name and not the address.
    is_doubtful = address is not None and "name" not in columns and header.headings[address] in _HOST_NAME
    if address is None or (
        is_doubtful and rows and any(map(is_ip_address, rows[0].cells)) and not is_ip_address(rows[0].get(address))
    ):
        raise build_refusal("no column is named as the address", place, "name it address, IP or management IP")
    return columns


def _read_table(header: CsvRow, rows: list[CsvRow], path: Path) -> DeviceList:
    headings = header.headings
    rows = [row for row in rows if row.headings != headings and not (row.is_comment and header.cells[0] != "#")]
    columns = _assign_columns(header, rows, f"{path}:{header.line}")
    group_columns = [column for column, heading in enumerate(headings) if _GROUP_HEADING.fullmatch(heading)]
    devices: list[ListedDevice] = []
    skipped: dict[str, list[str]] = {}
    for row in rows:
        place = f"{path}:{row.line}"
        _check_shape(row, header, place)
        fields = {field: row.get(columns.get(field)) for field in _HEADINGS}
        if reason := _find_skip_reason(fields):
            # A row with one cell may be a whole line with another separator, and so hold a password.
            is_named = re.fullmatch(r"[\w.-]+", fields["name"])
            skipped.setdefault(reason, []).append(f"{fields['name']} ({place})" if is_named else place)
            continue
        groups = [group.strip() for column in group_columns for group in re.split(r"[,;|\n]", row.get(column))]
        given = {"port": fields["port"], "username": fields["username"]}
        device = build_device(fields["name"], fields["address"], place, **given, groups=filter(None, groups))
        devices.append(replace(device, site=row.get(headings.index("site"))) if "site" in headings else device)
    notes = [
        f"The column {cell} of {path} is not read. Keep the file out of Git if it holds passwords."
        for cell, heading in zip(header.cells, headings, strict=True)
        if _PASSWORD_HEADING.search(heading)
    ]
    return DeviceList(tuple(devices), (*notes, *describe_skipped(skipped)))


def _check_shape(row: CsvRow, header: CsvRow, place: str) -> None:
    if len(row.cells) > len(header.cells):
        message = f"the row has {len(row.cells)} cells, and the header has {len(header.cells)}"
        raise build_refusal(message, place, "give each column a heading, and quote a cell that holds the separator")
    if re.search(r"\n.*[,;\t](\d+\.){3}\d", row.cells[-1]):
        raise build_refusal("a quoted cell runs into the next devices", place, "close the quote in this line")


def _find_skip_reason(fields: Mapping[str, str]) -> str:
    if fields["address"].lower() in ("", "-", "n/a", "#n/a", "na", "none", "null", "tbd", "dhcp"):
        return "no address"
    system = fields["os"] or fields["platform"] or fields["type"] or fields["model"]
    if is_other_system(system):
        return "its OS, platform, type or model is not known to be IOS-XE or IOS-XR (if it is, write ios-xe or ios-xr)"
    is_other_maker = is_other_system(fields["maker"]) and "cisco" not in fields["maker"].lower()
    return "not made by Cisco" if is_other_maker and not names_ios(system) else ""


def _read_without_header(rows: list[CsvRow], path: Path) -> DeviceList:
    devices = []
    for row in rows:
        place = f"{path}:{row.line}"
        cells = list(row.cells)
        port = cells.pop() if len(cells) > 1 and cells[-1].isdecimal() else ""
        if len(cells) == 1:
            cells = list(cells[0].rpartition("=")[::2])
        # A host name without a dot could as well be an unknown heading, a user or a password.
        if len(cells) > 2 or is_ip_address(cells[0]) or (cells[0] and not re.search(r"[.:]", cells[1])):
            raise build_refusal("the columns have no known headings, and are not name,address", place, _HEADER_HINT)
        devices.append(build_device(cells[0], cells[1], place, port=port))
    if len({len(row.cells) == 1 and not re.search(r"[.:]", row.cells[0]) for row in rows}) > 1:
        row = next(row for row in rows if len(row.cells) == 1 and not re.search(r"[.:]", row.cells[0]))
        raise build_refusal("this line is neither a known heading nor an address", f"{path}:{row.line}", _HEADER_HINT)
    return DeviceList(tuple(devices))
