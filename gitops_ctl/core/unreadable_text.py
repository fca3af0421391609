"""Marks the bytes of an XML document that are not text.

IOS-XE stores whatever was typed at its command line and can send it unchanged, such as a Latin-1 letter in a
description (https://github.com/ncclient/ncclient/issues/503). One such byte would make the whole document unreadable.
Each becomes the replacement character and its value, as in `B\ufffd(FC)ro`, so that different values stay different and
nobody takes the result for the device's value.
"""

import re
from typing import Final

MARK: Final = "\ufffd"
_MARKED: Final = re.compile(rf"{MARK}\([0-9A-F]{{2,}}\)")
_ESCAPED_BYTES: Final = range(0xDC80, 0xDD00)
"""Where `surrogateescape` puts the bytes that are not UTF-8."""
_FORBIDDEN: Final = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_PLAIN_BYTES: Final = bytes(range(0x20, 0x80)) + b"\t\n\r"
"""A document of only these has nothing forbidden, which is six times quicker to tell than by the pattern."""
_REFERENCE: Final = re.compile(r"<!\[CDATA\[.*?(?:\]\]>|\Z)|&#(?:x0*([0-9a-fA-F]{1,4})|0*([0-9]{1,5}));", re.DOTALL)


def decode_xml(data: bytes) -> str:
    """Decode an XML document as UTF-8, without surrounding whitespace, and replace what would make it unparsable.

    Invalid bytes, and characters that XML forbids, whether literal or as character references, become U+FFFD followed
    by their hex value in parentheses.
    """
    text = data.decode(errors="surrogateescape").strip()
    if data.translate(None, delete=_PLAIN_BYTES):
        text = _FORBIDDEN.sub(_mark_character, text)
    return _REFERENCE.sub(_mark_reference, text) if "&#" in text else text


def is_unreadable(text: str) -> bool:
    """Return True if a value contains the mark that `decode_xml` puts in place of an invalid byte or character."""
    return _MARKED.search(text) is not None


def _mark_character(match: re.Match[str]) -> str:
    code = ord(match[0])
    return f"{MARK}({code & 0xFF if code in _ESCAPED_BYTES else code:02X})"


def _mark_reference(match: re.Match[str]) -> str:
    hexadecimal, decimal = match.groups()
    if not hexadecimal and not decimal:
        return match[0]
    code = int(hexadecimal, 16) if hexadecimal else int(decimal)
    return f"{MARK}({code:02X})" if _FORBIDDEN.match(chr(code)) else match[0]
