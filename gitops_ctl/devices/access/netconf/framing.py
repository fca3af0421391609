"""Splits a byte stream into NETCONF messages, in both framings of RFC 6242. No I/O.

ncclient's parser rescans its whole buffer for each packet, which takes minutes for a large reply, and has no size
limit. This one reads each byte once. It rejects messages that are too large or badly framed, and any document
type declaration, which NETCONF forbids but XML parsers obey. Bytes that are not text are marked; see `decode_xml`.
"""

import re
from typing import Final

from gitops_ctl.core.unreadable_text import decode_xml

MAX_REPLY_BYTES: Final = 32 * 1024 * 1024
"""The maximum size of one message."""

END_OF_MESSAGE: Final = b"]]>]]>"
_HEADER: Final = re.compile(rb"\n#([1-9][0-9]{0,9}|#)\n")
_PARTIAL_HEADER: Final = re.compile(rb"\n?|\n#[1-9]?[0-9]{0,9}|\n##")
"""Matches an incomplete chunk header."""


class FramingError(Exception):
    """The stream cannot be split into messages; the session must be closed."""


class NetconfFramer:
    """Splits received bytes into NETCONF messages, and frames outgoing ones.

    It starts with base:1.0 framing. Set `chunked` after the hellos if both sides support base:1.1.
    """

    def __init__(self, *, max_bytes: int = MAX_REPLY_BYTES) -> None:
        self.chunked = False
        self._max_bytes = max_bytes
        self._pending = bytearray()
        self._message = bytearray()
        self._chunk_remaining = 0
        self._searched = 0

    def feed(self, data: bytes) -> tuple[str, ...]:
        """Add received bytes and return the messages that they complete, in order.

        Raises:
            FramingError: a message is too large, badly framed, or has a document type declaration.
        """
        self._pending += data
        messages = []
        while (message := self._read_chunked() if self.chunked else self._read_delimited()) is not None:
            messages.append(_decode_message(message))
        return tuple(messages)

    def frame(self, message: str) -> bytes:
        """Return `message` in its wire format."""
        data = message.encode()
        return b"\n#%d\n%s\n##\n" % (len(data), data) if self.chunked else data + END_OF_MESSAGE

    def _read_delimited(self) -> bytes | None:
        index = self._pending.find(END_OF_MESSAGE, max(0, self._searched - len(END_OF_MESSAGE)))
        # What follows the end mark belongs to the next message.
        size = index if index >= 0 else len(self._pending) - len(END_OF_MESSAGE)
        if size > self._max_bytes:
            raise FramingError(f"a message of more than {self._max_bytes} bytes")
        if index < 0:
            self._searched = len(self._pending)
            return None
        message = bytes(self._pending[:index])
        del self._pending[: index + len(END_OF_MESSAGE)]
        self._searched = 0
        return message

    def _read_chunked(self) -> bytes | None:
        while self._pending:
            if self._chunk_remaining:
                part = self._pending[: self._chunk_remaining]
                self._message += part
                self._chunk_remaining -= len(part)
                del self._pending[: len(part)]
                continue
            size = self._read_chunk_header()
            if size is None:
                return None
            if size == 0:
                message = bytes(self._message)
                self._message = bytearray()
                return message
            if len(self._message) + size > self._max_bytes:
                raise FramingError(f"a message of more than {self._max_bytes} bytes")
            self._chunk_remaining = size
        return None

    def _read_chunk_header(self) -> int | None:
        """Return the length of the next chunk, 0 at the end of a message, or None if data is missing."""
        match = _HEADER.match(self._pending)
        if match is not None:
            size = bytes(match.group(1))
            del self._pending[: match.end()]
            return 0 if size == b"#" else int(size)
        if not _PARTIAL_HEADER.fullmatch(self._pending):
            raise FramingError("expected a chunk header")
        return None


def _decode_message(message: bytes) -> str:
    text = decode_xml(message)
    if "<!DOCTYPE" in text:
        raise FramingError("a document type declaration, which NETCONF forbids")
    return text
