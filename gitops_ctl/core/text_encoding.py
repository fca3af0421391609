"""Decode the text files that people save: lists, backups, tickets and recordings."""

import re
from contextlib import suppress
from json import detect_encoding
from typing import Final

_WIDE_START: Final = re.compile(rb"\xff\xfe|\xfe\xff|\0\0\xfe\xff|(?:[^\0]\0){2}|(?:\0[^\0]){2}")
"""UTF-16 or UTF-32. One NUL is not enough, because the log of a console can start with it."""


def decode_text(data: bytes, *, errors: str = "strict") -> str:
    """Return a text in UTF-8, UTF-16, UTF-32 or Windows-1252, without its BOM. `errors` is as for `bytes.decode`.

    Whatever is valid UTF-8 is read as that. charset_normalizer does not promise it: even with `cp_isolation`, version
    3.5 takes the UTF-8 of `description ® 5€` for Windows-1252, and the garbled text would be written to a switch.
    """
    if _WIDE_START.match(data):
        return data.decode(detect_encoding(data), errors)
    with suppress(UnicodeDecodeError):
        return data.decode("utf-8-sig")
    return data.decode("cp1252", errors)
