"""Tells a backup that could not be read from the other files of a folder, such as notes and diagrams."""

import re
from pathlib import Path
from typing import Final

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.text_encoding import decode_text
from gitops_ctl.devices.access.config_text.backups import read_saved_text
from gitops_ctl.devices.access.config_text.saved import split_saved_lines

_BACKUP_SUFFIXES: Final = frozenset((".cfg", ".conf", ".config", ".ios"))
_HEAD_BYTES: Final = 1000
_OTHER_FORMATS: Final = (b"%PDF", b"<", b"{", b"[")
_IOS_VERSION: Final = re.compile(r"^version 1[25-9]\.[0-9]+$", re.MULTILINE)
_REFUSAL: Final = re.compile(r"^(?:% |Command authorization failed)", re.MULTILINE)
"""How IOS answers a login that may not run `show running-config`."""


def is_lost_backup(file: Path) -> bool:
    """Return True if a file that gave no switch may be meant as a backup, and is too large or damaged."""
    is_named_like_one = not _BACKUP_SUFFIXES.isdisjoint(map(str.lower, file.suffixes))
    try:
        text = "\n".join(split_saved_lines(raw := read_saved_text(file)))
    except Refused:
        return is_named_like_one or _may_be_text(file)

    if re.search(r"^ *hostname ", text, re.MULTILINE):  # it is whole, and of another system
        return False
    if _IOS_VERSION.search(text):  # it ends before its host name
        return True
    return is_named_like_one and (not text.strip() or "\0" in raw or _REFUSAL.search(text) is not None)


def _may_be_text(file: Path) -> bool:
    if not file.is_file():
        return False
    try:
        with file.open("rb") as stream:
            head = stream.read(_HEAD_BYTES)
    except OSError:
        return True
    return "\0" not in decode_text(head, errors="replace") and not head.lstrip().startswith(_OTHER_FORMATS)
