"""Tells a backup that could not be read from the other files of a folder, such as notes and diagrams."""

import re
from pathlib import Path
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.text_encoding import decode_text
from gitops_ctl.devices.access.config_text.backups import read_saved_text
from gitops_ctl.devices.access.config_text.saved import find_other_system, split_saved_lines

_BACKUP_SUFFIXES: Final = frozenset((".cfg", ".conf", ".config", ".ios"))
_HEAD_BYTES: Final = 1000
_OTHER_FORMATS: Final = (b"%PDF", b"<", b"{", b"[")
_IOS_START: Final = re.compile(
    r"^(?:version (?:1[25-9]|2[0-9])\.[0-9]+$|Building configuration|Current configuration :|! Last configuration change"
    r"|! Cisco IOS|!RANCID-CONTENT-TYPE: (?:cisco|ios))",
    re.MULTILINE,
)
_FIRST_LINES: Final = ("Building configuration", "version", "hostname")
_OTHER_START: Final = re.compile(r'^(?:!? ?[Vv]ersion [^:]| *hostname "| *interface | *end$)', re.MULTILINE)
"""With one of these, a text that has a host name is no start of a typed file for IOS."""
_REFUSAL: Final = re.compile(r"^(?:% |Command authorization failed)", re.MULTILINE)
"""How IOS answers a login that may not run `show running-config`."""


def is_lost_backup(file: Path) -> bool:
    """Return True if a file that gave no switch may be meant as a backup, and is too large or damaged."""
    is_named_like_one = not _BACKUP_SUFFIXES.isdisjoint(map(str.lower, file.suffixes))
    try:
        text = "\n".join(split_saved_lines(raw := read_saved_text(file)))
    except Refused:
        return is_named_like_one or _may_be_text(file)

    if find_other_system(text):
        return False
    if re.search(r"^ *hostname ", text, re.MULTILINE):  # without `version`, only a port shows that it is of IOS
        return is_named_like_one and _OTHER_START.search(text) is None
    if _IOS_START.search(text):  # it ends before its host name
        return True
    return is_named_like_one and (_ends_in_first_command(text) or "\0" in raw or _REFUSAL.search(text) is not None)


def _ends_in_first_command(text: str) -> bool:
    """Return True if a text has nothing but comments and the start of a usual first line."""
    rest = "\n".join(line for line in text.split("\n") if line and not line.startswith("!"))
    return any(line.startswith(rest) for line in _FIRST_LINES) or re.fullmatch(r"version [0-9.]+", rest) is not None


def _may_be_text(file: Path) -> bool:
    if not file.is_file():
        return False
    try:
        with file.open("rb") as stream:
            head = stream.read(_HEAD_BYTES)
    except OSError:
        return True
    return "\0" not in decode_text(head, errors="replace") and not head.lstrip().startswith(_OTHER_FORMATS)
