"""The words that IOS prints differently from what it is given, and how a printed line is typed again."""

import json
import re
from collections.abc import Mapping
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.commands import Command, load_command_table

_ACL: Final = re.compile(r"ip(?:v6)? access-list (\w+)")
_ENTRY: Final = re.compile(r"(?:sequence )?(?:[0-9]+ )?(?:permit|deny) (\S+)")
_PORT_OPERATORS: Final = ("eq", "neq", "gt", "lt", "range")
_BANNER: Final = re.compile(r"(banner \S+) \^C(.*)\^C")
_ESCAPE: Final = re.compile(r'\\[nrt"\\]')
_DELIMITERS: Final = "^#%@~$&"


def respell(text: str, parent: str) -> tuple[str, str]:
    """Return a command as a device prints it below the line `parent`, and another spelling of it or ""."""
    if banner := _BANNER.fullmatch(text):
        return text, f"{banner[1]} {_unescape(banner[2])}"

    acl = _ACL.match(parent)
    entry = acl and _ENTRY.match(text)
    if not acl or not entry:
        return text, ""
    if acl[1] == "standard":
        return text.replace(" host ", " "), text

    names = load_command_table()["$names"][0]
    operands = dict.fromkeys(_PORT_OPERATORS, names.get(entry[1], {}))
    operands |= {"dscp": names["dscp"], "precedence": names["precedence"]}
    return _spell_operands(text, operands)


def _unescape(text: str) -> str:
    """Return the words of a quoted text in one line."""
    return " ".join(_ESCAPE.sub(lambda escape: json.loads(f'"{escape[0]}"'), text).split())


def _spell_operands(text: str, operands: Mapping[str, Mapping[int, str]]) -> tuple[str, str]:
    """Return an ACL entry with names, and with numbers. `operands` has the names that can follow each keyword."""
    named = []
    numbered = []
    names: Mapping[int, str] = {}
    for word in text.split(" "):
        number = _find_number(word, names) if names else None
        named.append(word if number is None else names[number])
        numbered.append(word if number is None else str(number))
        if number is None and not word.isdecimal():
            names = operands.get(word, {})
    return " ".join(named), " ".join(numbered)


def _find_number(word: str, names: Mapping[int, str]) -> int | None:
    if word.isdecimal():
        return int(word) if word == str(int(word)) and int(word) in names else None
    return next((number for number, name in names.items() if name == word), None)


def list_typed_lines(command: Command, text: str) -> tuple[str, ...]:
    """Return what to paste on a console for a command that is printed as `text`. Empty if that would not enter it."""
    is_quoted = not all(item.isprintable() for value in command.values for item in value.items)
    if banner := _BANNER.fullmatch(text):
        return _list_banner_lines(banner[1], json.loads(banner[2]) if is_quoted else banner[2])

    # A question mark asks for help, and is not entered.
    if is_quoted or "?" in text or command.rule.get("$generated"):
        return ()
    return (text,)


def _list_banner_lines(start: str, text: str) -> tuple[str, ...]:
    """Choose a delimiter that the text lacks. Otherwise the banner would end early, and the rest would be commands."""
    lines = text.strip("\n").split("\n")
    delimiter = next((character for character in _DELIMITERS if character not in text), "")
    if not delimiter or not all(line.isprintable() for line in lines):
        return ()
    return (f"{start} {delimiter}", *lines, delimiter)
