"""Splits typed or pasted text into commands, without prompts, comments and the frame of `show running-config`."""

import json
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.config_text.saved import split_saved_lines

MAX_TEXT_BYTES: Final = 2 * 2**20
MAX_COMMANDS: Final = 20_000
"""A command counts once for each member of its range."""
MAX_LINE_LENGTH: Final = 4_000
MASK: Final = "<removed>"
"""Stands for each word with which a backup tool, or gitops-ctl itself, has replaced a secret."""
REMOVED_REST: Final = "<configuration removed>"
"""Oxidized puts it in place of a community and of all words after that."""

_MASKS: Final = re.compile(r"(?<!\S)<(?:(?:\w+[ -])?(?:removed|hidden|redacted)|secret [^\s<>]+)>(?!\S)", re.IGNORECASE)
PAGER_INDENT: Final = 8
"""Where a pager has erased its prompt, a copied line starts with at least this many spaces."""
_PROMPT: Final = re.compile(r"\s*(?:(?P<host>[\w.-]{0,64}) ?\([\w+./:-]{1,64}\) ?#|(?P<exec>[\w.-]{1,64})[#>])\s*")
"""Only the prompt of a configuration mode has the group `host`."""
_NO_SETTING: Final = re.compile(
    r"[!#].*|//.*|```\w*|building configuration.*|current configuration.*|version \d\d\.\d.*|boot-(?:start|end)-marker"
    r"|en(?:a|ab|abl|able)?|disable|logout|conf\w*(?: +t\w*)?|(?:do +)?term\w* +(?:len|wid|mon|no +mon).*|",
    re.IGNORECASE,
)
_SHOWS_OR_SAVES: Final = re.compile(
    r"(?:do +)?(?:(?:sh|sho|show) +(?P<configuration>run|star)?.*|cop\w* +run\S* +sta\S*|wr(?:i|it|ite)?(?: +mem\w*)?)",
    re.IGNORECASE,
)
_CONFIGURATION_HEADS: Final = ("Building configuration", "Current configuration", "Using ")
_TYPESET_RANGE: Final = re.compile(r"int\w* +range ", re.IGNORECASE)
_CONSOLE_TEXT: Final = re.compile(
    r"%.*|\^|\^Z|\[OK\].*|\[confirm\].*|Password:.*|Enter configuration commands.*|Enter TEXT message.*"
    r"|Configuring from terminal, memory, or network.*|switchport mode will be set to access"
    r"|spanning-tree portfast will be enabled|channel group will be disabled"
    r"|Destination filename.*|Compressed configuration from.*|Creating a port-channel interface.*|Warning:.*|WARNING:.*"
    r"|Interface \S+ set to default configuration|The name for the keys will be.*|Choose the size of the key.*"
    r"|General Purpose Keys\..*|a few minutes\.|How many bits in the modulus.*|Please create RSA keys.*"
    r"|host\. .*|interface +when portfast is enabled.*|Use with CAUTION|have effect when the interface is in.*"
    r"|Setting device to VTP.*|Changing VTP domain name.*|Device mode already VTP.*|Command rejected.*"
)
"""What IOS prints in reply to a command."""
_REJECTION: Final = re.compile(r"% ?(?:Invalid input|Incomplete command|Ambiguous command)|Command rejected")
_KEY_ANSWER: Final = re.compile(r"y|yes|512|1024|2048|3072|4096", re.IGNORECASE)
"""What is typed in reply to the questions of `crypto key generate`."""

_STARTS_CONFIGURING: Final = re.compile(r"conf\w*(?: +t|$)", re.IGNORECASE)
_CONFIGURE_ANSWER: Final = re.compile(r"t(?:e|er|erm|ermi|ermin|ermina|erminal)?", re.IGNORECASE)
"""What is typed when `configure` asks where the commands come from."""
_POLICER_ACTION: Final = re.compile(r"(?:conf(?:orm)?|exc(?:eed)?|viol(?:ate)?)-a\w* ", re.IGNORECASE)
"""`police` opens a mode for its actions, and `show running-config` may print each on a line of its own."""

_COMMENT: Final = re.compile(r"(?<! ) +(?:[!#]|//|<-+ |\((?=[^()]*\)$))")
_SET_OFF_COMMENT: Final = re.compile(r"(?<! )(?: +(?:[!#]|//)(?: |$)|  +(?:[!#]|//|\((?=[^()]*\)$)))")
_HAS_ANY_WORD: Final = re.compile(
    r"^name? |(?<!\S)(?:pas\w*|sec(?:re?t?)?|\S*key\S*|md5|auth\w*|snmp\S*) ", re.IGNORECASE
)
"""A secret may start with `!` or `#`, and a VLAN may be named `Lab #2`. So here spaces must set a comment off."""
_ENDS_IN_TEXT: Final = re.compile(
    r"(?:no +)?(?:[0-9]+ +|sequence +[0-9]+ +|(?:access-l\w*|neigh\w*|ip(?:v6)? +prefix\S*) +\S+ +|macro +)?"
    r"(?:des(?:c\w*)?|rem(?:a|ar|ark)?) |snmp\S* +(?:loc|cont|chas)|alias |action |event |ip +(?:as-path|\w*community)",
    re.IGNORECASE,
)
"""IOS takes the rest of these lines as their text, whatever it has."""
_BANNER: Final = re.compile(r"(ban(?:n|ne|ner)? +[\w-]+) +(\^C|\S)(.*)", re.IGNORECASE)
_CERTIFICATE_DATA: Final = re.compile(r"[0-9A-F]{2,8}(?: [0-9A-F]{2,8})*|quit")
_BEFORE_CERTIFICATE_DATA: Final = re.compile(r"certificate |key-string$|[0-9A-F]{2,8}(?: [0-9A-F]{2,8})*$")


@dataclass(frozen=True, slots=True)
class TypedLine:
    """One command as it was typed. Its text may hold a secret.

    Attributes:
        prompt: the host name in the last prompt of a configuration mode, or of `conf t`.
        is_rejected: the text shows that the switch did not take it.
        may_be_output: it follows a command that prints something, so it is no mistake if it cannot be read.
        is_output: it stands between a `show` command and the next prompt.
    """

    number: int
    indent: int
    text: str = field(repr=False)
    prompt: str = ""
    is_rejected: bool = False
    may_be_output: bool = False
    is_output: bool = False

    @property
    def is_exit(self) -> bool:
        return re.fullmatch(r"exi?t?|exit-[\w-]+|end", self.text.lower()) is not None


def split_commands(text: str) -> list[TypedLine]:
    """Return the commands of a text. A banner is one command, with `^C` around its text.

    Raises:
        Refused: the text is too large.
    """
    require_small_text(len(text))
    raw_lines = split_saved_lines(re.sub(r"\r{0,2}\n|\r", "\n", text.replace("\xa0", " ")))
    splitter = _CommandSplitter(raw_lines)
    for number, raw in splitter.lines:
        splitter.add(number, raw)
    require_few_commands(len(splitter.commands))
    return _join_policers(splitter.commands)


def _join_policers(lines: Sequence[TypedLine]) -> list[TypedLine]:
    """Return the lines with the actions of each policer on its `police` line, which means the same to IOS."""
    joined: list[TypedLine] = []
    is_in_policer = False
    for line in lines:
        if is_in_policer and _POLICER_ACTION.match(line.text):
            policer = joined[-1]
            is_rejected = policer.is_rejected or line.is_rejected
            joined[-1] = replace(policer, text=f"{policer.text} {line.text}", is_rejected=is_rejected)
        elif is_in_policer and line.text.lower() in ("ex", "exi", "exit") and _POLICER_ACTION.search(joined[-1].text):
            is_in_policer = False  # it leaves the mode of the policer, and not the class
        else:
            joined.append(line)
            is_in_policer = line.text.lower().startswith("police ")
    return joined


class _CommandSplitter:
    """Tells the commands of a text from the prompts, the comments and the switch's own text."""

    def __init__(self, raw_lines: Sequence[str]) -> None:
        self.commands: list[TypedLine] = []
        self.lines = enumerate(raw_lines, start=1)
        prompts = {number: found for number, raw in enumerate(raw_lines, start=1) if (found := _PROMPT.match(raw))}
        self._last_prompt = max(prompts, default=0)
        self._configures = any(found["host"] is not None for found in prompts.values())
        self._previous = ""
        self._host = ""
        self._is_in_output = False
        self._is_in_message = False
        self._shows_configuration = False
        self._is_in_shown_configuration = False

    def add(self, number: int, raw: str) -> None:
        prompt = _PROMPT.match(raw)
        line = raw[prompt.end() if prompt else 0 :].replace("\t", " ")
        command = line.strip()
        starts_configuring = _STARTS_CONFIGURING.match(command) is not None
        if prompt or starts_configuring:
            self._is_in_output = self._is_in_message = self._is_in_shown_configuration = False
        if prompt and (prompt["host"] or starts_configuring):
            self._host = prompt["host"] or prompt["exec"] or ""

        if (starts_configuring or command == "^Z") and self.commands and self.commands[-1].text != "end":
            self.commands.append(TypedLine(number, 0, "end", self.commands[-1].prompt))  # no mode stays open
        if command and not self._is_no_command(command, has_prompt=prompt is not None):
            indent = len(line) - len(line.lstrip())
            if indent >= PAGER_INDENT and self._previous == "!":
                indent = 0
            # Only a later prompt shows that a line without one was not typed.
            has_later_prompt = number < self._last_prompt
            may_be_output = self._is_in_output or (self._is_in_message and has_later_prompt)
            is_output = self._is_in_output and (has_later_prompt or self._shows_configuration)
            text = self._clean(command)
            self.commands.append(
                TypedLine(number, indent, text, self._host, may_be_output=may_be_output, is_output=is_output)
            )
        if command and not _CONSOLE_TEXT.fullmatch(command):
            self._previous = command

    def _is_no_command(self, command: str, *, has_prompt: bool) -> bool:
        if self._is_in_shown_configuration:
            self._is_in_shown_configuration = command != "end"
            return True
        if self._is_in_output and command.startswith(_CONFIGURATION_HEADS):
            self._is_in_shown_configuration = self._shows_configuration
        if _CONSOLE_TEXT.fullmatch(command):
            self._note_reply(command)
            return True
        if shown := _SHOWS_OR_SAVES.fullmatch(_strip_comment(command)):
            # A session that configures may show its result. Any other text with a configuration means that one.
            self._shows_configuration = has_prompt and self._configures and bool(shown["configuration"])
            self._is_in_output = self._shows_configuration or (has_prompt and not shown["configuration"])
            return True

        if _BEFORE_CERTIFICATE_DATA.match(self._previous) and _CERTIFICATE_DATA.fullmatch(command):
            return True
        return self._is_answer(command) or _NO_SETTING.fullmatch(_strip_comment(command)) is not None

    def _is_answer(self, text: str) -> bool:
        """Return True if a line answers a question of the command before it."""
        if _KEY_ANSWER.fullmatch(text):
            return self._previous.startswith("cry") or _KEY_ANSWER.fullmatch(self._previous) is not None
        is_answer = _CONFIGURE_ANSWER.fullmatch(text) is not None
        return is_answer and re.fullmatch(r"conf\w*", self._previous, re.IGNORECASE) is not None

    def _note_reply(self, reply: str) -> None:
        is_to_last_command = bool(self.commands) and self._previous.startswith(self.commands[-1].text)
        if _REJECTION.match(reply) and is_to_last_command:
            self.commands[-1] = replace(self.commands[-1], is_rejected=True)
        # A long message goes on in lines that no list can name.
        self._is_in_message |= reply.startswith(("%", "WARNING", "Warning"))

    def _clean(self, command: str) -> str:
        if banner := _BANNER.fullmatch(command):
            return f"{banner[1]} ^C{_read_banner(banner[3], banner[2], self.lines)}"
        if _TYPESET_RANGE.match(command):  # web pages and word processors turn its hyphen into a dash
            command = re.sub("[\u2013\u2014]", "-", command)
        return command if REMOVED_REST in command else _MASKS.sub(MASK, _strip_comment(command))


@lru_cache(maxsize=4096)  # each line is asked for several times, and most lines repeat
def _strip_comment(command: str) -> str:
    """Return a command without the comment after it."""
    if _ENDS_IN_TEXT.match(command) or len(command) > MAX_LINE_LENGTH:
        return command
    comment = (_SET_OFF_COMMENT if _HAS_ANY_WORD.search(command) else _COMMENT).search(command)
    return command[: comment.start()] if comment else command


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
