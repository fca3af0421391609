"""Decides which lines the text of a search matches. No I/O."""

import re
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from typing import Final, NamedTuple

_INTERFACE_TYPE_ENDS: Final = "ethernet|gige|eth|channel|ether|loopback|vlan|tunnel"
"""How the name of a type of interface ends, in IOS-XE and IOS-XR."""
_BEFORE_NUMBER: Final = re.compile(r"(?<=[a-z])(?=[0-9])")
_BANNER: Final = re.compile(r"(banner +\S+) +(?:\^c(.*?)(?:\^c)?|([^\w\s])(?!\3)(.+)\3)", re.DOTALL)
_FREE_TEXT: Final = re.compile(r"\b(?:description|remark|name|hostname|banner|location|contact) [^\t]*")
_JOINT_IN_FREE_TEXT: Final = re.compile(r"(?<=[a-zA-Z])[-_:/.]|[-_](?=[a-zA-Z])")
_JOINT_IN_NAME: Final = re.compile(r"-(?<=[A-Z0-9]-)(?=[A-Z])")

_DIGITS_START: Final = r"(?<![0-9])(?<![0-9][./:])"
_NUMBER_START: Final = r"(?<![\w./:])(?<![a-z]-)"
_NUMBER_END: Final = r"(?!\w|[./:][\w:]|-[a-z])"
"""A number is a word, or an item of a list such as `1,5-9`. It is no part of an address, a name or a fingerprint."""


class _Term(NamedTuple):
    """A word of a search, and the numbers that follow it. They are its values, so they cannot match before it."""

    word: str
    numbers: tuple[str, ...] = ()


class SearchText:
    """The words of a search. The methods take lines as one text in lower case, and return the numbers of the matches."""

    def __init__(self, text: str) -> None:
        words = _remove_delimiters(text.lower().strip()).split()
        self.line = " ".join(words)
        self._words = frozenset(words)
        pieces = (piece for word in words for part in _BEFORE_NUMBER.split(word) for piece in part.split("-"))
        self._pieces = sorted(dict.fromkeys(pieces), key=len, reverse=True)

        # The atomic groups keep the time low, whatever the number of words.
        self._terms = _group_terms(words)
        self._value = re.compile(_build_value_pattern(self._terms))
        self._whole = {word: re.compile(rf"{word}(?<![a-z]{word})(?![a-z])") for word in words[:-1] if word.isalpha()}

    def find_values(self, lines: str) -> list[int]:
        """Find the stored lines that have each word, in any order and also inside another word."""
        return self._find(lines, self._value) if self._has_pieces(lines) else []

    def find_commands(self, lines: str) -> list[int]:
        """Find the lines of `list_spellings` that have the words in order, which tells a source from a destination.

        As on a console, a word is an abbreviation only if it is no word of its own. So `ip` does not find `ipv6`.
        """
        if not self._has_pieces(lines):
            return []
        short = frozenset(word for word, whole in self._whole.items() if not whole.search(lines))
        return self._find(lines, _compile_command_pattern(self._terms, short))

    def has_yang_name(self, value: str, command: str) -> bool:
        """Return True if a word of the search is in a stored line, and not in the command that shows that line."""
        return any(word not in command for word in self._words.intersection(value.split()) if word[0].isalpha())

    def _has_pieces(self, text: str) -> bool:
        # Comparing plain text first keeps the patterns away from most devices and lines.
        return all(piece in text for piece in self._pieces)

    def _find(self, text: str, pattern: re.Pattern[str]) -> list[int]:
        lines = text.split("\n")
        longest, *others = self._pieces
        numbers = [number for number, line in enumerate(lines) if longest in line]
        for piece in others:
            numbers = [number for number in numbers if piece in lines[number]]
        return [number for number in numbers if pattern.match(lines[number])]


def list_spellings(path: Sequence[str]) -> list[str]:
    """Return the texts by which a command is found: in lower case, after its parents, with tabs between them.

    The parts of a name or a description are words too, as in `uplink-to-core`. Those of a keyword are not.
    """
    text = "\t".join(path)
    in_parts = _FREE_TEXT.sub(lambda free: _JOINT_IN_FREE_TEXT.sub(" ", free[0]), _JOINT_IN_NAME.sub(" ", text))
    return [text.lower()] if in_parts == text else [text.lower(), in_parts.lower()]


def _remove_delimiters(text: str) -> str:
    """Return a banner without its delimiters, which a device does not keep. Any other text stays as it is."""
    if banner := _BANNER.fullmatch(text):
        return f"{banner[1]} {banner[2] or banner[4] or ''}"
    return text


def _group_terms(words: Sequence[str]) -> tuple[_Term, ...]:
    terms: list[_Term] = []
    for word in words:
        if terms and word.isdigit():
            terms[-1] = _Term(terms[-1].word, (*terms[-1].numbers, word))
        else:
            terms.append(_Term(word))
    return tuple(terms)


def _build_value_pattern(terms: Sequence[_Term]) -> str:
    steps = []
    for term, count in Counter(terms).items():
        word = _build_word_pattern(term.word, is_last=term == terms[-1] and not term.numbers)
        steps.append(f"(?=(?>.*?{word}{_build_numbers_pattern(term)}){{{count}}})")
    return "".join(steps)


@lru_cache(maxsize=16)
def _compile_command_pattern(terms: tuple[_Term, ...], short: frozenset[str]) -> re.Pattern[str]:
    """Return a pattern for whole words. The last and those in `short` may be cut, and a single one may be inside another.

    A hyphen and a space match each other, because releases differ in commands such as `ip domain-name`.
    """
    steps = []
    for number, term in enumerate(terms):
        later = terms[number + 1 :]
        is_last = not later and not term.numbers
        word = re.sub(r"(?<=[a-z])\\-(?=[a-z])", "[- ]", _build_word_pattern(term.word, is_last=is_last))

        if not term.word[0].isalpha() or (is_last and number == 0):
            start = ".*?"
        elif number == 0:
            start = ".*?(?<![a-z])"
        else:
            start = "(?:-|.*?(?<![a-z0-9-]))"

        end = ""
        if term.word[-1].isalpha() and not is_last and term.word not in short:
            following = "[0-9]" if term.numbers else re.escape(later[0].word)
            end = f"(?![a-z]|-(?!{following}))"
        steps.append(f"(?>{start}{word}{end}{_build_numbers_pattern(term)})")
    return re.compile("".join(steps))


def _build_numbers_pattern(term: _Term) -> str:
    """Return the pattern of the numbers after a word: joined to it as in `Vlan10`, or later in the same line.

    Only the last word of a parent has its number in the line below. So `access-list 10` is not entry 10 of list 7.
    """
    return "".join(rf"(?>(?:-?|\t?[^\t]*?{_NUMBER_START}){number}{_NUMBER_END})" for number in term.numbers)


def _build_word_pattern(word: str, *, is_last: bool) -> str:
    """Return the pattern of one word.

    Digits are matched whole, so `Vlan10` is not in `Vlan100`. It also matches `Vlan 10`, as stored lines spell it. The
    type of an interface may be short, as on a console: `Gi1/0/2` matches `GigabitEthernet 1/0/2`.
    """
    if word.isdigit():
        return f"{_DIGITS_START}{word}{_NUMBER_END}"

    parts = _BEFORE_NUMBER.split(word)
    pattern = _DIGITS_START * word[0].isdigit() + " ?".join(map(re.escape, parts))
    if re.fullmatch(r"[a-z]{2,}[0-9][0-9/.:]*", word):
        kind, number = parts
        if kind.startswith(("gig", "eth")):  # which are also the end of other types, such as TenGigabitEthernet
            pattern = f"(?<![a-z]){pattern}"
        pattern += rf"|(?<![\w-])(?={kind})[a-z-]*(?:{_INTERFACE_TYPE_ENDS}) ?{re.escape(number)}"

    if not word[-1].isdigit():
        return f"(?:{pattern})"
    if is_last:  # `192.0.2` finds the addresses of that network
        return f"(?:{pattern})(?![0-9])"
    return f"(?:{pattern})(?![0-9a-z]|[.:][0-9])"
