"""Keeps the steps, requests and replies of each device's last failed transaction, without secrets.

Every transaction is collected in memory as it was on the wire. Only one that fails is masked, and written to the worker's
volume. A transcript is a series of entries: a line that starts with the time, then at most one XML document.
"""

import re
from collections import deque
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from typing import Final, NamedTuple

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.system.private_file import replace_file
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.access.netconf.exchanges import NetconfExchange
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.drivers.message_masking import MessageMasker

MAX_TRANSCRIPT_BYTES: Final = 192 * 1024
"""With the escapes of JSON, this fits into the output of a DeviceOperation."""
MAX_MESSAGE_CHARACTERS: Final = 128 * 1024
"""A longer request or reply is left out: half of one could not be masked."""
_FIRST_ENTRIES: Final = 100
_LAST_ENTRIES: Final = 100
_MAX_LINE_LENGTH: Final = 2000
_GAP: Final = "# a part of the transcript is left out here\n"
_ENTRY_START: Final = re.compile(r"^(?=#|[0-9]{4}-[0-9]{2}-[0-9]{2}T)", re.MULTILINE)
_MESSAGE_ID: Final = re.compile(r' message-id="[^"]*"')


class _Entry(NamedTuple):
    at: datetime
    line: str
    message: str = ""


class Transcript:
    """Collects the steps, requests and replies of one transaction. It holds secrets until `format` masks them."""

    def __init__(self, device: str, clock: Clock) -> None:
        self._device = device
        self._clock = clock
        self._first: list[_Entry] = []
        self._last: deque[_Entry] = deque(maxlen=_LAST_ENTRIES)
        self._count = 0

    def add_note(self, line: str) -> None:
        self._add(line)

    def add_exchange(self, exchange: NetconfExchange) -> None:
        """Add a NETCONF request and its reply, unless they are of another device, whose secrets are not known here."""
        if exchange.device == self._device:
            session = f"session {exchange.session_id}"
            self._add(f"{session} request", exchange.request)
            if exchange.reply:
                self._add(f"{session} reply", _MESSAGE_ID.sub("", exchange.reply, count=1))
            else:
                self._add(f"{session} failed: {exchange.error}")

    def _add(self, line: str, message: str = "") -> None:
        if len(message) > MAX_MESSAGE_CHARACTERS:
            line = f"{line}, left out with its {len(message)} characters"
            message = ""
        self._count += 1
        (self._first if self._count <= _FIRST_ENTRIES else self._last).append(_Entry(self._clock.wall(), line, message))

    def format(self, masker: MessageMasker) -> str:
        """Return the entries without secrets. A long message that repeats an earlier one is shown once."""
        entries = [*self._first, *self._last]
        messages = dict.fromkeys(entry.message for entry in entries)
        for message in messages:
            masker.learn(message)
        formatted = {message: masker.format_message(message) for message in messages}
        parts = []
        first_shown = dict[str, _Entry]()
        for entry in entries:
            body, is_shortened = formatted[entry.message]
            line = " ".join(masker.format_text(entry.line).split())[:_MAX_LINE_LENGTH]
            first = first_shown.setdefault(entry.message, entry)
            if first is not entry and body.count("\n") > 10:
                line = f"{line}, the same as at {to_rfc3339(first.at)}"
                body = ""
            elif is_shortened:
                line += ", shortened" if body else ", not XML"
            parts.append(f"{to_rfc3339(entry.at)} {line}\n" + "".join(f"  {row}\n" for row in body.splitlines()))
        if self._count > len(entries):
            parts.insert(_FIRST_ENTRIES, _GAP)
        return "".join(parts)


def bound_transcript(text: str) -> str:
    """Return a transcript without unprintable characters, cut to MAX_TRANSCRIPT_BYTES.

    Entries are dropped from the middle, because the end has the failure.
    """
    text = "".join(character for character in text if character.isprintable() or character == "\n")
    if len(text.encode()) <= MAX_TRANSCRIPT_BYTES:
        return text
    entries = deque(_ENTRY_START.split(text))
    head = []
    tail = list[str]()
    left = MAX_TRANSCRIPT_BYTES - len(_GAP)
    while left - len(entries[0].encode()) > MAX_TRANSCRIPT_BYTES * 2 // 3:
        head.append(entries.popleft())
        left -= len(head[-1].encode())
    while (left := left - len(entries[-1].encode())) >= 0:
        tail.append(entries.pop())
    return "".join((*head, _GAP, *reversed(tail)))


class TranscriptFiles:
    """Stores transcripts on disk: for each device, of its last failed transaction, and of an unfinished one.

    `is_unfinished` selects the latter, which awaits its recovery. The methods block.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory

    def read(self, device: str, *, is_unfinished: bool = False) -> str:
        """Return the transcript, or "" if there is none. Raises OSError."""
        with suppress(FileNotFoundError):
            return self._get_path(device, is_unfinished).read_text(encoding="utf-8", errors="replace")
        return ""

    def write(self, device: str, text: str, *, is_unfinished: bool = False) -> None:
        """Replace the transcript. Raises OSError."""
        path = self._get_path(device, is_unfinished)
        self._directory.mkdir(mode=0o700, exist_ok=True)
        path.parent.mkdir(exist_ok=True)
        replace_file(path, bound_transcript(text).encode())

    def remove_unfinished(self, device: str) -> None:
        with log_and_suppress(OSError, action="remove a transcript", device=device):
            self._get_path(device, is_unfinished=True).unlink(missing_ok=True)

    def _get_path(self, device: str, is_unfinished: bool) -> Path:
        return self._directory / ("unfinished" if is_unfinished else "failed") / device
