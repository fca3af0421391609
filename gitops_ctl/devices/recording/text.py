"""Anonymizes single texts. The kind of a text decides how much of it stays.

Every text is seen twice. The first time, its names, secrets and addresses are learned. The second time it is replaced.
An ordinary word in a message is then replaced too, if it is a name or a secret anywhere in the file.
"""

import enum
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import cache
from ipaddress import IPv4Address, IPv6Address, ip_address
from pathlib import Path
from random import Random
from typing import Final

import gitops_ctl
from gitops_ctl.core.secret_text import redact_credentials
from gitops_ctl.core.unreadable_text import MARK
from gitops_ctl.devices.recording.pseudonyms import CHARACTER, Pseudonyms


class TextKind(enum.Enum):
    """What a text is, and so what stays of it."""

    HARMLESS = "all stays"
    KEYWORD = "the words of the vocabulary stay"
    MESSAGE = "the same, unless they are a name or a secret in this file"
    COMMAND = "like a message, without what follows a word such as `description` or `password`"
    NAME = "only its form stays"
    SECRET = "only its encryption type stays"  # noqa: S105


_HEX: Final = "[0-9a-f]"
_GROUPS: Final = rf"{_HEX}{{1,4}}(?::{_HEX}{{1,4}}){{0,7}}"
_IPV4: Final = r"[0-9]{1,3}(?:\.[0-9]{1,3}){3}"
ADDRESS: Final = re.compile(
    rf"(?<![0-9a-z])(?:(?P<net>{_HEX}{{2}}(?:\.{_HEX}{{4}}){{3,9}}\.{_HEX}{{2}})"
    rf"|(?P<mac>{_HEX}{{4}}(?:\.{_HEX}{{4}}){{2}}|{_HEX}{{2}}(?:[:-]{_HEX}{{2}}){{5}})(?![:.-]{_HEX})"
    rf"|(?:{_GROUPS})?::(?:(?:{_HEX}{{1,4}}:){{0,5}}{_IPV4}|{_GROUPS})?|{_HEX}{{1,4}}(?::{_HEX}{{1,4}}){{7}})(?![0-9a-z])"
    rf"|(?<![0-9])(?<![0-9]\.){_IPV4}(?!\.?[0-9])",
    re.IGNORECASE,
)
_PREFIX_LENGTH: Final = re.compile(r"/[0-9]{1,3}(?!\.?[0-9])")
INTERFACE_TYPE: Final = (
    r"(?i:(?:App|Two|Five|Ten|TwentyFive|Forty|Fifty|(?:Two|Four|Eight)?Hundred)?Gig(?:abitEthernet|E)|(?:Fast)?Ethernet"
    r"|Loopback|Vlan|Port-channel|Tunnel|tunnel-(?:ip|te|mte)|B[DV]I|Bundle-Ether|MgmtEth|Null|nve|Serial|Dialer|Cellular"
    r"|Virtual-?(?:PortGroup|Template|Access)|Bluetooth|PW-Ether)|Gi|Te|Twe?|Fo|Hu|Fa|Lo|Po|Vl|Tu|Eth?|BE"
)
_INTERFACE: Final = (
    rf"(?:{INTERFACE_TYPE})(?: (?=[0-9]+/))?[0-9]{{1,5}}(?:/(?:RS?P|CPU)?[0-9]{{1,3}}){{0,4}}(?:[.:][0-9]{{1,5}})?"
)
TIME: Final = r"[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}:[0-9]{2}(?:\.[0-9]{1,9})?(?:Z|[+-][0-9]{2}:?[0-9]{2})?"
_CLOCK: Final = r"(?<!:)[0-2][0-9]:[0-5][0-9]:[0-5][0-9](?:\.[0-9]{1,9})?(?!:)"
_BUILT_IN: Final = re.compile(
    rf"{_INTERFACE}|[0-9]{{1,2}}|true|false|default|class-default|Mgmt-(?:vrf|intf)|Rack [0-9]|0/(?:RS?P)?[0-9]+/CPU[0-9]"
    r"|IPv[46]|Unicast|ipv[46]-default|local|radius|tacacs\+?|(?:boot|usb)?flash[-:0-9]{0,6}|crashinfo[-:0-9]{0,6}"
    r"|network|main|gitops-ctl(?:-system)?|Selftest of gitops-ctl - safe to remove(?: - changed)?"
)
"""Names that a device gives or understands, and those that we give by default."""
_WORD: Final = re.compile(rf"{MARK}\([01][0-9A-F]\)|(?P<word>(?:{CHARACTER})+)")
_COUNT: Final = r"[0-9]{1,7} of [0-9]{1,7}(?= values)|[0-9]{1,4}(?= capabilities)"
"""What a selftest has counted. Another number there would be a wrong result."""
_TERM: Final = re.compile(
    rf"(?P<harmless>{MARK}\([01][0-9A-F]\)|(?:{TIME}|{_CLOCK}|{_COUNT}|{_INTERFACE}|(?:1[67]|2[0-9])\.[0-9]{{1,2}}\.[0-9]{{2}}\.0\.[0-9]+)\b)"
    rf"|(?P<digits>(?i:{_HEX}{{1,4}}(?:[-.:_ ]{_HEX}{{1,4}}){{3,}})\b)|(?:{CHARACTER})+(?:[-_.@](?:{CHARACTER})+)*"
)
"""A term such as `dist-1.example.net` stays or goes as a whole. A row of numbers can be an address or a phone number."""
_SMALL_NUMBER: Final = re.compile(r"[0-9]{1,3}(?:ms|[smh])?")
_PREDICATE: Final = re.compile(r"\[[\w:.-]{1,80} ?= ?(?!['\"]?[0-9/.]{1,12}['\"]?\])([^\]]{1,300})\]")
_SENSITIVE_WORD: Final = (
    r"(?i)\b(?:pass(?:word|wd|phrase)|secret|key(?:-string)?|psk|token|md5|auth|priv|snmp-server +(?:community|host))"
    r"[ \t=:]+(?:[0-9]{1,2} +)?"
)
_SECRET_IN_NAME: Final = re.compile(rf"{_SENSITIVE_WORD}(\S+)|:([^\s:@]{{1,200}})@")
_SECRET_IN_COMMAND: Final = re.compile(rf"{_SENSITIVE_WORD}(\S[^\r\n]*)|:([^\s:@]{{1,200}})@")
_NAME_IN_COMMAND: Final = re.compile(
    r"(?i)\bbanner +\w+(?s:(.+))|(?:#|\b(?:description|remark|(?:host|user|domain-)?name|location|contact) )([^\r\n]+)"
)
_JOINED: Final = re.compile(r"\w[-_.]\w")
_ORDINARY_SECRET: Final = "an ordinary word"  # noqa: S105
_MIN_LEARNED_LENGTH: Final = 3
_DEVICE_WORDS: Final = (
    "estab opensent openconfirm exstart 2way dormant lower layer nonexistant notconnect bdr drother susp indiv sby cfgmgr "
    "sysdb dmi nesd confd igmp repeater inconsistent illegal caret marker ambiguous overlaps permitted fatal wks negotiating"
)
"""From the states and errors of devices. Our sources have most of those."""


@cache
def load_vocabulary() -> frozenset[str]:
    """Return the lowercase words that may stay in an anonymized message.

    They are those of this program's own sources, tables and YANG facts, which are public, and some that devices use.
    """
    root = Path(gitops_ctl.__file__).parent
    words = set(_DEVICE_WORDS.encode().split())
    files = [*root.rglob("*.py"), *root.glob("devices/drivers/**/*.json"), *root.glob("devices/drivers/**/*.yaml")]
    separators = bytes(code if code < 128 and chr(code).isalnum() else 32 for code in range(256))
    for file in files:
        if not file.is_relative_to(root / "lab" / "demo"):
            words.update(file.read_bytes().translate(separators).lower().split())
    return frozenset(word.decode() for word in words if word[:1].isalpha() or word in (b"2way", b"3des"))


class TextAnonymizer:
    """Replaces the texts of one file.

    Attributes:
        is_learning: this is the first pass, whose results are thrown away.
    """

    def __init__(self, random: Random) -> None:
        self.pseudonyms = Pseudonyms(random)
        self.is_learning = True
        self._learned: dict[tuple[str, ...], str] = {}
        """By the words of a name, nothing; by those of a secret, that secret. A device may change what is between them."""
        self._lengths: dict[str, set[int]] = {}
        """By a first word, how many words such texts have."""

    def replace(self, text: str, kind: TextKind, is_valid: Callable[[str], bool] = lambda _: True) -> str:
        """Return the anonymized form of a text of the given kind. Blanks at both ends stay.

        Of several possible replacements, the first that passes `is_valid` is preferred. In the learning pass, the text
        is only learned, and returned unchanged.
        """
        value = text.strip()
        if not value or kind is TextKind.HARMLESS or (kind is not TextKind.SECRET and _BUILT_IN.fullmatch(value)):
            return text
        if self.is_learning:
            self._learn(value, kind)
            return text
        choices = list(self._list_replacements(value, kind, is_valid))
        start = len(text) - len(text.lstrip())
        return text[:start] + next(filter(is_valid, choices), choices[0]) + text[start + len(value) :]

    def _learn(self, value: str, kind: TextKind) -> None:
        for found in ADDRESS.finditer(value):
            with suppress(ValueError):
                self.pseudonyms.reserve_address(ip_address(found[0]))
        if kind in (TextKind.NAME, TextKind.SECRET) and len(value) >= _MIN_LEARNED_LENGTH:
            self._learn_words(value, kind)

        # The parts of a text can also appear alone.
        if kind is TextKind.NAME and "\n" in value:
            for line in value.splitlines():
                self.replace(line, kind)
        if kind is TextKind.COMMAND:
            for start, end in _find_groups(_NAME_IN_COMMAND, value):
                self.replace(value[start:end], TextKind.NAME)
        if kind in (TextKind.NAME, TextKind.COMMAND):
            for start, end in _find_groups(_SECRET_IN_NAME, value):
                self.replace(value[start:end], TextKind.SECRET)

    def _learn_words(self, value: str, kind: TextKind) -> None:
        words = tuple(word.lower() for word in _WORD.findall(value) if word)
        if words and not self._learned.get(words):
            self._learned[words] = value if kind is TextKind.SECRET else ""
            self._lengths.setdefault(words[0], set()).add(len(words))

    def _list_replacements(self, value: str, kind: TextKind, is_valid: Callable[[str], bool]) -> Iterator[str]:
        if kind is TextKind.SECRET:
            yield from self.pseudonyms.list_placeholders(value)
        elif kind is TextKind.KEYWORD:
            yield self._replace_parts(value, lambda start, end: self._replace_words(value[start:end], _is_harmless))
        elif kind is TextKind.NAME:
            yield (replaced := self._replace_name(value))
            if not is_valid(replaced) and is_valid(value):  # the type asks for certain words, or for a time of day
                yield from self._list_replacements(value, TextKind.KEYWORD, is_valid)
        else:
            yield self._replace_message(value, is_command=kind is TextKind.COMMAND)

    def _replace_name(self, value: str) -> str:
        if "\n" in value:
            return re.sub(r"\S(?:[^\r\n]*\S)?", lambda line: self._blur_line(line[0]), value)
        secrets = {span: value[slice(*span)] for span in _find_groups(_SECRET_IN_NAME, value)}
        return self._replace_parts(value, lambda start, end: self._replace_words(value[start:end]), secrets)

    def _blur_line(self, line: str) -> str:
        """Anonymize a line of a banner, including its punctuation, because ASCII art can draw a name.

        Each punctuation character stays only once. Its repeats become part of the replaced words.
        """
        seen: set[str] = set()

        def blur(found: re.Match[str]) -> str:
            if found[0][0] == MARK or found[0] not in seen:
                seen.add(found[0])
                return found[0]
            return "x"

        return self._replace_words(re.sub(rf"{MARK}\(\w+\)|[ -/:-@\[-`{{-~]", blur, self._replace_name(line)))

    def _replace_message(self, value: str, *, is_command: bool) -> str:
        value = value if is_command else redact_credentials(value)
        secrets = {span: value[slice(*span)] for span in _find_groups(_SECRET_IN_COMMAND, value) if is_command}
        names = [*_find_groups(_PREDICATE, value), *(_find_groups(_NAME_IN_COMMAND, value) if is_command else ())]
        for span, secret in self._find_learned(value):
            names.append(span)
            secrets |= {span: secret} if secret else {}
        in_name = bytearray(len(value))
        for start, end in names:
            in_name[start:end] = b"\1" * (end - start)

        def replace_term(term: re.Match[str], offset: int) -> str:
            words = filter(None, _WORD.findall(term[0]))
            is_name = term["digits"] or any(in_name[offset + term.start() : offset + term.end()])
            return (
                term[0]
                if term["harmless"] or (not is_name and all(map(_is_harmless, words)))
                else self._replace_words(term[0])
            )

        return self._replace_parts(
            value, lambda start, end: _TERM.sub(lambda term: replace_term(term, start), value[start:end]), secrets
        )

    def _find_learned(self, value: str) -> Iterator[tuple[tuple[int, int], str]]:
        """Yield the span of each learned name or secret in a text, with the secret, or with "" for a name."""
        found = [word for word in _WORD.finditer(value) if word["word"]]
        words = [word[0].lower() for word in found]
        for index, word in enumerate(words):
            for length in self._lengths.get(word, ()):
                phrase = tuple(words[index : index + length])
                if len(phrase) == length and (secret := self._learned.get(phrase)) is not None:
                    start = found[index].start()
                    end = found[index + length - 1].end()
                    exact = value.find(secret, max(0, end - len(secret)), start + len(secret)) if secret else -1
                    if not secret.isalpha() or not _is_harmless(secret):
                        yield ((start, end) if exact < 0 else (exact, exact + len(secret))), secret
                    elif exact >= 0 and not _JOINED.search(value, max(0, start - 2), end + 2):
                        # The gap in `Cisco-IOS-XE` would tell that the password is `cisco`, and its placeholder which one.
                        yield (start, end), _ORDINARY_SECRET

    def _replace_parts(
        self, value: str, replace_rest: Callable[[int, int], str], secrets: dict[tuple[int, int], str] | None = None
    ) -> str:
        """Return the text with its addresses and the spans in `secrets` replaced.

        `replace_rest` gets the start and end of each span between them, and returns its replacement.
        """
        places = {}
        for found in ADDRESS.finditer(value):
            length = suffix[0] if (suffix := _PREFIX_LENGTH.match(value, found.end())) else ""
            places[found.start(), found.end() + len(length)] = self._replace_address(found) + length
        places |= {span: next(self.pseudonyms.list_placeholders(secret)) for span, secret in (secrets or {}).items()}
        parts = []
        done = 0
        for start, end in sorted(places, key=lambda span: (span[0], -span[1])):
            if start >= done:
                parts += [replace_rest(done, start), places[start, end]]
            done = max(done, end)
        return "".join((*parts, replace_rest(done, len(value))))

    def _replace_words(self, text: str, stays: Callable[[str], bool] = lambda _: False) -> str:
        replace = self.pseudonyms.replace_word
        return _WORD.sub(lambda found: replace(found[0]) if found["word"] and not stays(found[0]) else found[0], text)

    def _replace_address(self, found: re.Match[str]) -> str:
        text = found[0]
        if found["net"]:  # the format, the area, the system ID and the selector
            return text[:2] + self._replace_words(text[2:-17]) + self._replace_mac(text[-17:-3]) + text[-3:]
        if found["mac"]:
            return self._replace_mac(text)
        try:
            if ":" not in text:
                return str(self.pseudonyms.replace_ipv4(IPv4Address(text)))
            address = self.pseudonyms.replace_ipv6(IPv6Address(text))
        except ValueError:
            return self._replace_words(text)
        groups = address.exploded.split(":")
        written = [group if len(text) == len(address.exploded) else f"{int(group, 16):x}" for group in groups]
        result = str(address) if "::" in text else ":".join(written)
        return result.upper() if text.isupper() else result

    def _replace_mac(self, text: str) -> str:
        replaced = iter(self.pseudonyms.replace_mac(re.sub("[:.-]", "", text).lower()))
        result = re.sub(r"\w", lambda _: next(replaced), text)
        return result.upper() if text.isupper() else result


def _is_harmless(word: str) -> bool:
    return _SMALL_NUMBER.fullmatch(word) is not None or word.lower() in load_vocabulary()


def _find_groups(pattern: re.Pattern[str], text: str) -> Iterator[tuple[int, int]]:
    """Yield, for each match of `pattern`, the start and end of the capturing group that matched."""
    return (found.span(found.lastindex or 0) for found in pattern.finditer(text))
