"""Both NETCONF framings of RFC 6242, implemented independently of the client."""

import re
import threading
from typing import BinaryIO

END = b"]]>]]>"
_HEADER = re.compile(rb"\n#([1-9][0-9]*|#)\n")


class Wire:
    """Sends and receives framed NETCONF messages on two streams. Set `chunked` once both peers announce base:1.1."""

    def __init__(self, incoming: BinaryIO, outgoing: BinaryIO) -> None:
        self._in = incoming
        self._out = outgoing
        self._write_lock = threading.Lock()
        self.chunked = False

    def receive(self) -> bytes | None:
        """Return the next NETCONF message, or None if the client has disconnected or a chunk header is invalid."""
        return self._read_chunks() if self.chunked else self._read_until_end_marker()

    def send(self, message: bytes) -> None:
        """Send a message as one chunk, or followed by the end marker."""
        framed = b"\n#%d\n%s\n##\n" % (len(message), message) if self.chunked else message + END
        self.write(framed)

    def write(self, raw: bytes) -> None:
        """Write and flush raw bytes without framing. It takes a lock, since other threads send notifications."""
        with self._write_lock:
            self._out.write(raw)
            self._out.flush()

    def _read_until_end_marker(self) -> bytes | None:
        buffer = bytearray()
        while not buffer.endswith(END):
            byte = self._in.read(1)
            if not byte:
                return None
            buffer += byte
        return bytes(buffer[: -len(END)])

    def _read_chunks(self) -> bytes | None:
        message = b""
        while True:
            header = self._read_header()
            if header is None or header == b"#":
                return None if header is None else message
            message += self._in.read(int(header))

    def _read_header(self) -> bytes | None:
        line = b""
        while not (match := _HEADER.fullmatch(line)):
            byte = self._in.read(1)
            if not byte or len(line) > 12:
                return None
            line += byte
        return match.group(1)
