"""Normalize values for comparison. Nexus Dashboard stores each as text, often spelled unlike the document."""

import re
import textwrap
from collections.abc import Mapping
from contextlib import suppress
from ipaddress import ip_interface
from typing import Final

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.network_controllers.adapters.fields import Convert, build_number, to_address, to_bool, to_name, to_text

_INTERFACE: Final = re.compile(r"([A-Za-z-]+) ?([0-9][0-9/.]{0,20})")
_INTERFACE_TYPES: Final = ("Ethernet", "Port-channel", "Loopback", "vPC", "Vlan", "mgmt")
_INTERFACE_RANGE: Final = re.compile(r"(.{1,64}/)([0-9]{1,3})-([0-9]{1,3})")
_MAX_INTERFACES: Final = 4096
_RANGE: Final = re.compile(r" *([0-9]{1,8}) *(?:- *([0-9]{1,8}) *)?")


def build_optional(convert: Convert) -> Convert:
    """Return a conversion that also accepts empty text, which clears a setting."""
    return lambda value: "" if value == "" else convert(value)


to_number: Final = build_optional(build_number(0, 2**32 - 1))
to_vlan: Final = build_optional(build_number(1, 4094))
to_vni: Final = build_number(1, 2**24 - 2)
to_ip: Final = build_optional(to_address)


def to_flag(value: JsonValue) -> bool:
    """Return a boolean, or the text `true` or `false` ignoring case, as a boolean. Otherwise raise ValueError."""
    return to_bool(value.lower() if isinstance(value, str) else value)


def to_keyword(value: JsonValue) -> str:
    """Return a word or a boolean as text in lower case. Some settings take `true`, `false` or a third word."""
    return (str(value) if isinstance(value, bool) else to_text(value)).lower()


def to_role(value: JsonValue) -> str:
    """Return a switch role in the data model's spelling, such as `border_gateway` for `border gateway`."""
    return to_keyword(value).replace(" ", "_")


def to_segment(value: JsonValue) -> str:
    """Return the value as a name that can be part of an entry key, a URL path and a comma-separated query.

    Raise ValueError if it contains `/`, `,` or `+`, is `.` or `..`, or has more than 64 characters.
    """
    name = to_name(value)
    if re.search("[/,+]", name) or name in (".", "..") or len(name) > 64:
        raise ValueError("a name of up to 64 characters without a slash, a comma or a plus sign")
    return name


def to_isis_area(value: JsonValue) -> str:
    """Return an IS-IS area as text, padded with zeros to four digits."""
    return to_text(value).zfill(4)


def to_mac(value: JsonValue) -> str:
    """Return a MAC address in the dotted spelling, such as `2020.0000.00aa`."""
    digits = re.sub("[:.-]", "", value).lower() if isinstance(value, str) else ""
    if not re.fullmatch("[0-9a-f]{12}", digits):
        raise ValueError("a MAC address, such as 2020.0000.00aa")
    return f"{digits[:4]}.{digits[4:8]}.{digits[8:]}"


def to_prefixes(value: JsonValue) -> str:
    """Normalize comma-separated addresses with a prefix length, or raise ValueError. Empty text stays empty."""
    with suppress(ValueError):
        if isinstance(value, str) and all("/" in part for part in value.split(",") if value):
            return ",".join(str(ip_interface(part.strip())) for part in value.split(",") if value)
    raise ValueError("an address with a prefix length, such as 192.0.2.1/24")


def to_host_address(value: JsonValue) -> JsonValue:
    """Return a normalized IP address without a trailing `/32` or `/128`, as the controller stores a loopback's.

    Empty text stays empty. Anything else raises ValueError.
    """
    return to_ip(re.sub(r"/(32|128)\Z", "", value) if isinstance(value, str) else value)


def to_lines(value: JsonValue) -> str:
    """Return CLI text without blank lines, trailing spaces and the indentation that all lines share."""
    lines = textwrap.dedent(to_text(value).replace("\r\n", "\n")).split("\n")
    return "\n".join(line.rstrip() for line in lines if line.strip())


def to_interface(value: JsonValue) -> str:
    """Return the full name of an interface, such as `Ethernet1/1` for `eth1/1`."""
    match = _INTERFACE.fullmatch(value.strip()) if isinstance(value, str) else None
    if match:
        for name in _INTERFACE_TYPES:
            if name.lower().startswith(match[1].lower()):
                return name + match[2]
    raise ValueError("an interface name, such as Ethernet1/1, Port-channel10 or Loopback0")


def to_interfaces(value: JsonValue) -> list[str]:
    """Return the full, sorted interface names from a list, or from text such as `e1/1-2,e1/5`."""
    items = [item for item in value.split(",") if item.strip()] if isinstance(value, str) else value
    names: list[JsonValue] = []
    for item in items if isinstance(items, list) else [None]:
        match = _INTERFACE_RANGE.fullmatch(item) if isinstance(item, str) else None
        ports = range(int(match[2]), int(match[3]) + 1) if match else ()
        if len(names) + len(ports) > _MAX_INTERFACES:
            raise ValueError(f"a list of at most {_MAX_INTERFACES:,} interfaces")
        names += [f"{match[1]}{port}" for port in ports] if match and ports else [item]
    try:
        return sorted(set(map(to_interface, names)))
    except ValueError as error:
        raise ValueError(f"a list in which each item is {error}") from None


def to_ranges(value: JsonValue) -> str:
    """Return number ranges sorted and merged, as in `1-5,9`, from such text or from mappings with `from` and `to`.

    `none` and `all` stay as they are, and an empty list becomes `none`. An invalid range raises ValueError.
    """
    if value in ("none", "all", []):
        return str(value or "none")
    items = value.split(",") if isinstance(value, str) else value if isinstance(value, list) else [value]
    merged: list[list[int]] = []
    for low, high in sorted(map(_read_range, items)):
        if merged and low <= merged[-1][1] + 1:
            merged[-1][1] = max(high, merged[-1][1])
        else:
            merged.append([low, high])
    return ",".join(str(low) if low == high else f"{low}-{high}" for low, high in merged)


def _read_range(item: JsonValue) -> tuple[int, int]:
    if isinstance(item, Mapping) and item.keys() <= {"from", "to"}:
        item = f"{item.get('from')}-{item.get('to', item.get('from'))}"
    match = _RANGE.fullmatch(str(item))
    if match is None or int(match[1]) > int(match[2] or match[1]):
        raise ValueError("made of ranges, each with a number in from and optionally a larger one in to")
    return int(match[1]), int(match[2] or match[1])
