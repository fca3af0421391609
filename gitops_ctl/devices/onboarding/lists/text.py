"""Reads a text file in the encodings that editors and spreadsheets write."""

import codecs
from pathlib import Path
from typing import Final

from gitops_ctl.devices.onboarding.lists.model import build_refusal

_MAX_BYTES: Final = 16 * 2**20
_WORKBOOK_STARTS: Final = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
_INVISIBLE: Final = str.maketrans({"\ufeff": "", "\u200b": "", "\x1a": "", "\xa0": " ", "\u202f": " "})


def read_list_text(path: Path) -> str:
    """Read a device list file as text, with LF line ends and without the invisible characters that pasting leaves.

    The encoding is detected. A file that is unreadable, binary or over 16 MiB is refused.
    """
    try:
        with path.open("rb") as stream:
            data = stream.read(_MAX_BYTES + 1)
    except OSError as error:
        raise build_refusal(f"the file cannot be read: {error.strerror}", str(path), "check the path") from None
    if data.startswith(_WORKBOOK_STARTS):
        hint = "in the spreadsheet program, choose Save As and the format CSV"
        raise build_refusal("this is a workbook or an archive, not a text file", str(path), hint)
    if len(data) > _MAX_BYTES:
        raise build_refusal(f"the file is larger than {_MAX_BYTES // 2**20} MiB", str(path), "split the list")
    text = _decode(data)
    if text is None or "\0" in text:
        raise build_refusal("this is not a text file", str(path), "save the list as text in UTF-8")
    return text.replace("\r\r\n", "\n").replace("\r\n", "\n").replace("\r", "\n").translate(_INVISIBLE)


def _decode(data: bytes) -> str | None:
    encodings = ["utf-8", "cp1252"]
    if data.startswith((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE)):
        encodings = ["utf-32"]
    elif data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        encodings = ["utf-16"]
    elif b"\0" in data[:2]:
        encodings = ["utf-16-le" if data[0] else "utf-16-be"]
    for encoding in encodings:
        try:
            return data.decode(encoding)
        except UnicodeDecodeError:
            continue
    return None
