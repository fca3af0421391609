"""Decides which lines the text of a search matches. No I/O."""

import re
from collections import Counter
from collections.abc import Sequence
from typing import Final

_INTERFACE_TYPE_ENDS: Final = "ethernet|gige|eth|channel|ether|loopback|vlan|tunnel"
"""How the name of a type of interface ends, in IOS-XE and IOS-XR."""
_BEFORE_NUMBER: Final = re.compile(r"(?<=[a-z])(?=[0-9])")
_BANNER: Final = re.compile(r"(banner +\S+) +(?:\^c(.*?)(?:\^c)?|([^\w\s])(?!\3)(.+)\3)", re.DOTALL)


class SearchText:
    """The words of a search. The methods take lines as one text in lower case, and return the numbers of the matches."""

    def __init__(self, text: str) -> None:
        words = _remove_delimiters(text.lower().strip()).split()
        self.line = " ".join(words)
        pieces = (piece for word in words for part in _BEFORE_NUMBER.split(word) for piece in part.split("-"))
        self._pieces = sorted(dict.fromkeys(pieces), key=len, reverse=True)

        # The atomic groups keep the time linear, whatever the number of words.
        anywhere = (f"(?=(?>.*?{_build_pattern(word)}){{{count}}})" for word, count in Counter(words).items())
        self._value = re.compile("".join(anywhere))
        self._command = re.compile(_build_command_pattern(words))

    def find_values(self, lines: str) -> list[int]:
        """Find the stored lines that have each word, in any order and also inside another word."""
        return self._find(lines, self._value)

    def find_commands(self, lines: str) -> list[int]:
        """Find the commands that have the words in their order, which tells a source from a destination."""
        return self._find(lines, self._command)

    def _find(self, text: str, pattern: re.Pattern[str]) -> list[int]:
        # Comparing plain text first keeps the pattern away from most devices and lines.
        if not all(piece in text for piece in self._pieces):
            return []
        lines = text.split("\n")
        longest, *others = self._pieces
        numbers = [number for number, line in enumerate(lines) if longest in line]
        for piece in others:
            numbers = [number for number in numbers if piece in lines[number]]
        return [number for number in numbers if pattern.match(lines[number])]


def _remove_delimiters(text: str) -> str:
    """Return a banner without its delimiters, which a device does not keep. Any other text stays as it is."""
    if banner := _BANNER.fullmatch(text):
        return f"{banner[1]} {banner[2] or banner[4] or ''}"
    return text


def _build_command_pattern(words: Sequence[str]) -> str:
    """Return a pattern for whole words, of which the last may be cut short.

    A hyphen also matches a space, because releases differ in commands such as `ip domain-name`.
    """
    steps = []
    for number, word in enumerate(words, start=1):
        start = "(?<![a-z-])" * word[0].isalpha()
        end = "(?![a-z-])" * (word[-1].isalpha() and number < len(words))
        pattern = re.sub(r"(?<=[a-z])\\-(?=[a-z])", "[- ]", _build_pattern(word))
        steps.append(f"(?>.*?{start}{pattern}{end})")
    return "".join(steps)


def _build_pattern(word: str) -> str:
    """Return the pattern of one word.

    A number is matched whole, so `10` is not in `100`. `Vlan10` also matches `Vlan 10`, as stored lines spell it. The
    type of an interface may be short, as on a console: `Gi1/0/2` matches `GigabitEthernet 1/0/2`.
    """
    parts = _BEFORE_NUMBER.split(word)
    start = "(?<![0-9])" * word[0].isdigit()
    end = "(?![0-9])" * word[-1].isdigit()
    pattern = start + " ?".join(map(re.escape, parts))
    if re.fullmatch(r"[a-z]{2,}[0-9][0-9/.:]*", word):
        kind, number = parts
        pattern += rf"|(?<![\w-])(?={kind})[a-z-]*(?:{_INTERFACE_TYPE_ENDS}) ?{re.escape(number)}"
    return f"(?:{pattern}){end}"
