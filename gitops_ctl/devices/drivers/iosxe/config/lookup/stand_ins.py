"""Replaces the numbers, addresses and names in an entry of a long list, so that like entries are read only once."""

import re
from collections.abc import Mapping
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import list_all_keywords
from gitops_ctl.devices.yang.text_secrets import has_text_secret

_ENTRY: Final = re.compile(r"(?:[0-9.]+|sequence|ip(?:v6)? (?:route|prefix-list)|neighbor|network|host) ")
_BEFORE_NAME: Final = ("standard", "extended", "access-list", "prefix-list", "route-map", "object-group", "name", "vrf")
_VALUE: Final = re.compile(
    r"(?<![^ \n])(?:"
    r"(?P<text>(?:(?<= remark )|(?<= description ))[\w*#=(-][\w *#=.,:;/()+@>'-]*\Z)"
    rf"|(?P<name>(?:{'|'.join(f'(?<={word} )' for word in _BEFORE_NAME)})[A-Za-z][\w.-]*)"
    # Masks and the lengths of prefixes stay, because they decide what else is valid. So do numbers with a small range.
    r"|(?P<ipv4>(?!255\.)[1-9]\d*(?:\.\d+){3})"
    r"|(?P<ipv6>[\dA-Fa-f]{4}:[\dA-Fa-f]*:[\dA-Fa-f:]*)"
    r"|(?P<number>(?<! [gl]e )(?<!dscp )[1-9]\d{0,9}(?![^ ]))"
    r")(?![^ \n/])",
    re.ASCII,
)
_STAND_INS: Final = {"text": "Text{}", "name": "Name{}", "ipv4": "{}.0.0.0", "ipv6": "2{}::", "number": "{}"}
_FIRST_NUMBER: Final = 201
"""It fits nearly each range, and starts a unicast address."""
_SEPARATOR: Final = re.compile(r"([ \n=,/\]])")


def replace_values(line: PlacedLine) -> tuple[PlacedLine, dict[str, str]]:
    """Return a line with stand-ins, and the value for each of them. Any other line than an entry stays as it is."""
    values: dict[str, str] = {}

    def choose_stand_in(found: re.Match[str]) -> str:
        if found.lastgroup in ("name", "text") and found[0].lower() in list_all_keywords():
            return found[0]
        stand_in = _STAND_INS[str(found.lastgroup)].format(_FIRST_NUMBER + len(values))
        values[stand_in] = found[0]
        return stand_in

    if not _ENTRY.match(line[-1]) or has_text_secret(line[-1], ""):
        return line, {}
    text = "\n".join(line)
    replaced = _VALUE.sub(choose_stand_in, text)
    if fill_values(replaced, values) != text:  # a word that stays looks like a stand-in
        return line, {}
    return tuple(replaced.split("\n")), values


def fill_values(text: str, values: Mapping[str, str]) -> str:
    """Put the values in the place of their stand-ins in a command, a value, or a step such as `entries[sequence=201]`."""
    parts = _SEPARATOR.split(text)
    return "".join(map(values.get, parts, parts, strict=True))
