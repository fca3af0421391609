"""Splits typed or pasted text into commands, without prompts, comments and the frame of `show running-config`."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final

_PROMPT: Final = re.compile(r"\s*(?:[\w.-]*\([\w-]+\) ?#|[\w.-]+[#>])\s*")
_NO_SETTING: Final = re.compile(
    r"[!#].*|building configuration.*|current configuration.*|enter configuration commands.*|version \d\d\.\d.*"
    r"|boot-(?:start|end)-marker|conf\w* t\w*|(?:do|sh|sho|show|copy) .*|wr(?:ite)?(?: mem\w*)?|",
    re.IGNORECASE,
)
_BANNER: Final = re.compile(r"(ban(?:n|ne|ner)? +[\w-]+) +(\^C|\S)(.*)", re.IGNORECASE)
_CERTIFICATE_DATA: Final = re.compile(r"[0-9A-F]{2,8}(?: [0-9A-F]{2,8})*|quit")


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
    """Yield the commands of a text. A banner is one command, with `^C` around its text."""
    lines = enumerate(text.removeprefix("\ufeff").replace("\xa0", " ").splitlines(), start=1)
    for number, raw in lines:
        prompt = _PROMPT.match(raw)
        line = raw[prompt.end() if prompt else 0 :].replace("\t", " ")
        command = line.strip()
        if _NO_SETTING.fullmatch(command) or _CERTIFICATE_DATA.fullmatch(command):
            continue
        if banner := _BANNER.fullmatch(command):
            command = f"{banner[1]} ^C{_read_banner(banner[3], banner[2], lines)}"
        yield TypedLine(number, len(line) - len(line.lstrip()), command)


def _read_banner(start: str, delimiter: str, lines: Iterator[tuple[int, str]]) -> str:
    """Return the text of a banner, followed by `^C` if it has an end."""
    texts = [start]
    while delimiter not in texts[-1]:
        if (following := next(lines, None)) is None:
            return "\n".join(texts)
        texts.append(following[1].rstrip())
    return "\n".join(texts).partition(delimiter)[0].strip() + "^C"
