"""The file of a recording: JSON, with each XML message as a list of lines. See docs/reference/recordings.md."""

import os
from pathlib import Path
from typing import Annotated, Any, Final, Literal

import msgspec
from lxml import etree

from gitops_ctl.api import patterns
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused, describe_os_error
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.core.text_encoding import decode_text
from gitops_ctl.devices.access.netconf.reply import UnusableResponse, parse_xml

FORMAT: Final = "gitops-ctl recording"
VERSION: Final = 1
MAX_FILE_BYTES: Final = 256 * 2**20
_MAX_ATTACHMENT_BYTES: Final = 25 * 10**6
"""The limit of GitHub."""
_HINT: Final = "give the file unchanged, as `gitops-ctl selftest HOST --record FILE` wrote it"


class RecordedExchange(msgspec.Struct, rename="camel", omit_defaults=True):
    """A request with its reply, a notification, which has no request, or the end of a session.

    Attributes:
        at_s: when the reply arrived, in seconds since the start.
        same_reply_as: the `number` of an earlier exchange. Only the file has it, in place of the reply.
    """

    number: int
    at_s: float
    session: int
    request: list[str] = []
    reply: list[str] = []
    same_reply_as: int = 0
    error: str = ""
    ends_session: bool = False


class Recording(msgspec.Struct, rename="camel", kw_only=True):
    """The anonymized NETCONF exchanges, configuration and state of one device.

    Attributes:
        origin: `simulator` if the hello is that of one of ours.
        gaps: what could not be recorded.
        configuration: the `data` of running; empty if it could not be read.
        state: the exchanges that read the operational state.
    """

    format: str = FORMAT
    version: int = VERSION
    origin: Literal["device", "simulator"]
    product_version: str
    driver: str
    release: Annotated[str, msgspec.Meta(pattern=f"^$|{patterns.RELEASE}")]
    platform: str
    gaps: list[str]
    results: Any
    hello: list[str]
    configuration: list[str]
    state: list[RecordedExchange]
    exchanges: list[RecordedExchange]


class _Header(msgspec.Struct):
    format: str = ""
    version: int = 0


def parse_lines(lines: list[str]) -> etree._Element:
    """Return the XML of a message, without the indentation that the file adds. Raises UnusableResponse."""
    root = parse_xml("\n".join(lines))
    for element in root.iter():
        element.tail = None
        if len(element):
            element.text = (element.text or "").strip() or None
    return root


def require_writable(path: Path) -> None:
    """Raise Refused if `path` cannot be written, or is a non-empty file other than an earlier recording or bundle."""
    if path.exists() and not path.is_file():
        problem = "it is not a regular file"
    elif not os.access(path.parent, os.W_OK | os.X_OK) or not path.parent.is_dir():
        problem = "its directory does not exist or is not writable"
    elif path.exists() and path.stat().st_size and b'"format": "gitops-ctl ' not in _read_start(path):
        problem = "it exists, and is neither a recording nor a bundle"
    else:
        return
    raise Refused(
        f"the file cannot be written: {problem}", code=ErrorCode.USAGE, subject=str(path), hint="name another file"
    )


def _read_start(path: Path, size: int = 100) -> bytes:
    try:
        with path.open("rb") as stream:
            return stream.read(size)
    except OSError as error:
        message = f"the file cannot be read: {describe_os_error(error)}"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(path), hint="check the path") from error


def write_report(path: Path, content: object) -> int:
    """Write a recording or a bundle as indented JSON, and return its size in bytes. Raises Refused."""
    data = msgspec.json.format(msgspec.json.encode(content), indent=1) + b"\n"
    try:
        write_private(path, data)
    except OSError as error:
        message = f"the file cannot be written: {describe_os_error(error)}"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(path), hint="name another file") from error
    return len(data)


def describe_report(path: Path, size: int, held: str, counts: dict[str, int], gaps: list[str]) -> list[str]:
    """Return the lines that tell the user what a recording or a diagnostic bundle holds, and what was anonymized.

    `held` names its contents, `counts` has the numbers of replaced values, and `gaps` says what is missing.
    """
    return [
        f"wrote {path} ({-(-size // 1000):,} kB). Nothing was sent; read the file before you post it.",
        f"  holds:    {held}",
        f"  removed:  secrets ({counts['secrets']})",
        f"  replaced: addresses ({counts['addresses']}), and the words of names, serial numbers and free text ({counts['words']})",
        "  kept:     releases, interface names, times, settings that are numbers or keywords, ordinary words in messages,",
        "            the length and punctuation of each text, and the last byte of each address",
        *(f"  missing:  {gap}" for gap in gaps),
        *(["  compress the file to attach it to an issue"] if size > _MAX_ATTACHMENT_BYTES else []),
    ]


def read_recording(path: Path) -> Recording:
    """Read and validate a recording file, and fill in the replies that it stores only once. Raises Refused."""

    def refuse(problem: str, hint: str = _HINT) -> Refused:
        return Refused(problem, code=ErrorCode.USAGE, subject=str(path), hint=hint)

    is_huge = os.path.isfile(path) and path.stat().st_size > MAX_FILE_BYTES
    if is_huge or len(data := _read_start(path, MAX_FILE_BYTES + 1)) > MAX_FILE_BYTES:
        raise refuse(f"the file is larger than {MAX_FILE_BYTES >> 20} MiB, which no recording is")
    if data.startswith((b"PK\3\4", b"\x1f\x8b")):
        raise refuse("the file is compressed", "unpack it first")
    try:
        text = decode_text(data)
        header = msgspec.json.decode(text, type=_Header)
        if header.format != FORMAT:
            raise refuse("the file is not a recording of a device")
        if header.version > VERSION:
            problem = f"the recording has version {header.version}, and this release reads version {VERSION}"
            raise refuse(problem, "upgrade gitops-ctl")
        recording = msgspec.json.decode(text, type=Recording)
        _restore_replies(recording)
        _check_xml(recording)
    except (ValueError, msgspec.DecodeError, RecursionError) as error:
        raise refuse(f"the file is not a complete recording: {error}") from error
    return recording


def _restore_replies(recording: Recording) -> None:
    replies = {0: list[str]()}
    for exchange in (*recording.state, *recording.exchanges):
        if exchange.same_reply_as not in replies:
            raise ValueError(f"exchange {exchange.number} refers to {exchange.same_reply_as}, which is not before it")
        replies[exchange.number] = exchange.reply = exchange.reply or replies[exchange.same_reply_as]


def _check_xml(recording: Recording) -> None:
    """Raise ValueError if the configuration or a request is not well-formed XML.

    Replies are not checked, because a malformed one may be what the recording is to show.
    """
    requests = {f"request {item.number}": item.request for item in (*recording.state, *recording.exchanges)}
    for name, lines in {"the configuration": recording.configuration, **requests}.items():
        try:
            if lines:
                parse_xml("\n".join(lines))
        except UnusableResponse as error:
            raise ValueError(f"{name} is not well-formed XML: {error.__cause__ or 'it has a document type'}") from error
