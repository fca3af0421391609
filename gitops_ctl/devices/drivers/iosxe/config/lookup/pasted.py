"""Splits typed or pasted text into commands, without prompts, comments and the frame of `show running-config`."""

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

MAX_TEXT_BYTES: Final = 2 * 2**20
MAX_COMMANDS: Final = 20_000
"""A command counts once for each member of its range."""
MAX_LINE_LENGTH: Final = 4_000
MASK: Final = "<removed>"
"""Stands for each word with which a backup tool, or gitops-ctl itself, has replaced a secret."""
REMOVED_REST: Final = "<configuration removed>"
"""Oxidized puts it in place of a community and of all words after that."""

_MASKS: Final = re.compile(r"(?<!\S)<(?:(?:\w+[ -])?(?:removed|hidden|redacted)|secret [^\s<>]+)>(?!\S)", re.IGNORECASE)
_COLOR: Final = re.compile(r"\x1b\[[0-9;]*m")
_PROMPT: Final = re.compile(r"\s*(?:[\w.-]*\([\w-]+\) ?#|[\w.-]+[#>])\s*")
_NO_SETTING: Final = re.compile(
    r"[!#].*|building configuration.*|current configuration.*|enter configuration commands.*|version \d\d\.\d.*"
    r"|boot-(?:start|end)-marker|en(?:able)?|conf\w* +t\w*"
    r"|(?:do +)?(?:(?:sh|sho|show) .*|copy +run\S* +sta\S*|wr(?:ite)?(?: +mem\w*)?)|",
    re.IGNORECASE,
)
_BANNER: Final = re.compile(r"(ban(?:n|ne|ner)? +[\w-]+) +(\^C|\S)(.*)", re.IGNORECASE)
_CERTIFICATE_DATA: Final = re.compile(r"[0-9A-F]{2,8}(?: [0-9A-F]{2,8})*|quit")
_BEFORE_CERTIFICATE_DATA: Final = re.compile(r"certificate |key-string$|[0-9A-F]{8} [0-9A-F]{8}")


@dataclass(frozen=True, slots=True)
class TypedLine:
    """One command as it was typed. Its text may hold a secret."""

    number: int
    indent: int
    text: str = field(repr=False)

    @property
    def is_exit(self) -> bool:
        return re.fullmatch(r"exi?t?|exit-[\w-]+|end", self.text.lower()) is not None


def split_commands(text: str) -> Iterator[TypedLine]:
    """Yield the commands of a text. A banner is one command, with `^C` around its text.

    Raises:
        Refused: the text is too large.
    """
    require_small_text(len(text))

    text = _COLOR.sub("", text.removeprefix("\ufeff").replace("\xa0", " "))
    lines = enumerate(re.split(r"\r{0,2}\n|\r", text), start=1)
    is_in_certificate = False
    for number, raw in lines:
        prompt = _PROMPT.match(raw)
        line = raw[prompt.end() if prompt else 0 :].replace("\t", " ")
        command = line.strip()
        if _NO_SETTING.fullmatch(command) or (is_in_certificate and _CERTIFICATE_DATA.fullmatch(command)):
            continue
        is_in_certificate = _BEFORE_CERTIFICATE_DATA.match(command) is not None
        if banner := _BANNER.fullmatch(command):
            command = f"{banner[1]} ^C{_read_banner(banner[3], banner[2], lines)}"
        elif REMOVED_REST not in command:
            command = _MASKS.sub(MASK, command)
        yield TypedLine(number, len(line) - len(line.lstrip()), command)


def require_small_text(size: int) -> None:
    """Raise Refused if a text of this size is too large to be read."""
    if size > MAX_TEXT_BYTES:
        raise _build_size_error(f"the text is larger than {MAX_TEXT_BYTES >> 20} MiB")


def require_few_commands(count: int) -> None:
    """Raise Refused if a text has too many commands to be read in reasonable time."""
    if count > MAX_COMMANDS:
        raise _build_size_error(f"the text has more than {MAX_COMMANDS:,} commands, counting each member of a range")


def _build_size_error(message: str) -> Refused:
    return Refused(message, code=ErrorCode.USAGE, hint="split it into several texts")


def _read_banner(start: str, delimiter: str, lines: Iterator[tuple[int, str]]) -> str:
    """Return the text of a banner, followed by `^C` if it has an end."""
    texts = [start]
    while delimiter not in texts[-1]:
        if (following := next(lines, None)) is None:
            return "\n".join(texts)
        texts.append(following[1].rstrip())
    text = "\n".join(texts).partition(delimiter)[0].strip()

    # `nac diff -o cli` shows several lines as one quoted text.
    if text.startswith('"') and "\\n" in text:
        with suppress(ValueError):
            text = json.loads(text)
    return f"{text}^C"
