"""Fits a typed line to a command template. The YANG types decide which word can be which value."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import cache, lru_cache
from typing import Final

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers.iosxe.config.commands import INTERFACE_TYPES, CommandPlaceholder, TemplateParts
from gitops_ctl.devices.drivers.iosxe.config.converters import format_vlans, is_vlan_set
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import KeyValues, find_key_shape
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import (
    KeyPath,
    PlacedTemplate,
    list_all_keywords,
    list_keywords,
)
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import MASK
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import expand_interface_type
from gitops_ctl.devices.drivers.iosxe.config.profile import IOS_XE
from gitops_ctl.devices.yang.data.tree import quote_text
from gitops_ctl.devices.yang.tables.leaf_types import find_types
from gitops_ctl.devices.yang.values import accepts_text

_FREE_TEXT: Final = re.compile(
    r"^banner\.|^vlan\.vlans\.name$|^system\.privilege_\w+\.commands$"
    r"|(?:description|remarks?|location|contact|regex|chassis_id|aliases\.command)$"
)
"""Keys whose value is the rest of the line. The YANG types do not tell them from names."""
_INTERFACE_NAME: Final = re.compile(r"(?:interfaces?|interfaces?\.name|tunnel_source)$")
"""Keys whose value is the type and the number of an interface."""
_INTERFACE: Final = re.compile(r"([A-Za-z-]+) *(?=[0-9])")
_VLANS: Final = re.compile(r"[0-9]+(?: *[,-] *[0-9]+)*")
_MAX_ITEMS: Final = 64


@dataclass(slots=True)  # a line makes hundreds, and a frozen one takes three times as long
class LineMatch:
    """The part of a line before `end` that fits a template. Only `secrets` has the value of a secret.

    Attributes:
        text: that part, written in full.
        expanded: the keywords that were abbreviated.
        free_words: how many words became names, which any word could be.
    """

    end: int = 0
    text: str = ""
    values: KeyValues = field(default_factory=dict)
    expanded: tuple[str, ...] = ()
    free_words: int = 0
    secrets: KeyValues = field(default_factory=dict, repr=False)

    def advance(self, end: int, text: str) -> LineMatch:
        return LineMatch(end, self.text + text, self.values, self.expanded, self.free_words, self.secrets)

    def bind(self, path: KeyPath, text: str) -> LineMatch:
        values = {**self.values, path: (*self.values.get(path, ()), text)}
        return LineMatch(self.end, self.text, values, self.expanded, self.free_words, self.secrets)


@dataclass(slots=True)
class MatchStop:
    """Where a line stopped fitting a template, and the keyword or the key's value that had to follow."""

    before: LineMatch
    template: PlacedTemplate
    keyword: str = ""
    key: KeyPath = ()


class TemplateMatcher:
    """Finds all ways in which one line fits one template, and collects in `stops` where the longest others ended."""

    def __init__(self, template: PlacedTemplate, line: str, *, has_one_item: bool = False) -> None:
        self._template = template
        self._line = line
        self._has_one_item = has_one_item
        self._farthest = 0
        self.stops: list[MatchStop] = []

    def match(self) -> list[LineMatch]:
        matches = []
        for found in self._match_parts(self._template.parts, LineMatch()):
            if found.end == len(self._line):
                matches.append(replace(found, text=found.text.strip()))
            else:
                for spaced in self._match_space(found):
                    self._stop(spaced)
        return matches

    def _stop(self, state: LineMatch, keyword: str = "", key: KeyPath = ()) -> None:
        if state.end > self._farthest:
            self._farthest = state.end
            self.stops.clear()
        if state.end == self._farthest:
            self.stops.append(MatchStop(state, self._template, keyword, key))

    def _match_parts(self, parts: TemplateParts, start: LineMatch) -> list[LineMatch]:
        """Return each way in which the line, from `start` on, fits the parts of a template."""
        # A word can fit an optional part, or the part after it. So all readings go on together, until none is left.
        states = [start]
        # `following` tells the type of an interface that its number comes next, without a space: `Gi1/0/1`.
        for part, following in zip(parts, (*parts[1:], ""), strict=False):
            # An option with a keyword comes first, because one letter can rule it out.
            if keyword := _find_opening_keyword(part):
                states = [found for state in states for found in self._match_option(part, keyword, following, state)]
            elif part == " ":
                states = [found for state in states for found in self._match_space(state)]
            elif isinstance(part, str):
                states = [found for state in states for found in self._match_text(part, state)]
            elif isinstance(part, tuple):
                states = [found for state in states for found in self._match_optional(part, state)]
            else:
                states = [found for state in states for found in self._match_placeholder(part, following, state)]
            if not states:
                break
        return states

    def _match_option(
        self, part: str | CommandPlaceholder | TemplateParts, keyword: str, following: object, state: LineMatch
    ) -> Iterable[LineMatch]:
        """Match an option that starts with `keyword`. An ACL entry has dozens, so most are ruled out by one letter."""
        letter = self._line[state.end : state.end + 1]
        if letter.lower() != keyword[0].lower():
            self._stop(state, keyword)
            return (state,)
        if isinstance(part, CommandPlaceholder):
            return self._match_placeholder(part, following, state)
        assert isinstance(part, tuple)
        return self._match_optional(part, state)

    def _match_optional(self, parts: TemplateParts, state: LineMatch) -> Iterator[LineMatch]:
        # An optional part is written only if it has a value, so the data could not give back one that binds none.
        yield from (found for found in self._match_parts(parts, state) if found.values != state.values)
        yield state

    # Fixed words

    def _match_text(self, text: str, start: LineMatch) -> list[LineMatch]:
        states = [start]
        for piece in _split_pieces(text):
            if not states:
                break
            states = self._match_space(states[0]) if piece.isspace() else self._match_keyword(piece, states[0])
        return states

    def _match_space(self, state: LineMatch) -> list[LineMatch]:
        if state.text[-1:] in ("", " "):
            return [state]
        rest = self._line[state.end :]
        if rest[:1] not in ("", " "):
            return []
        return [state.advance(len(self._line) - len(rest.lstrip(" ")), " ")]

    def _match_keyword(self, keyword: str, state: LineMatch) -> list[LineMatch]:
        named = keyword in INTERFACE_TYPES and _INTERFACE.match(self._line, state.end)
        if named and expand_interface_type(named[1]) == keyword:
            return [state.advance(named.end(), keyword)]

        word = self._read_word(state).lower()
        # A number can follow a keyword without a space, and any text can follow a delimiter.
        is_longer_word = keyword[0].isalpha() and re.match("[a-z-]", word[len(keyword) :])
        if word.startswith(keyword.lower()) and not is_longer_word:
            return [state.advance(state.end + len(keyword), keyword)]
        if _is_abbreviation(word, keyword):
            return [replace(state.advance(state.end + len(word), keyword), expanded=(*state.expanded, keyword))]
        self._stop(state, keyword)
        return []

    def _read_word(self, state: LineMatch) -> str:
        return self._line[state.end :].partition(" ")[0]

    # Values

    def _match_placeholder(self, part: CommandPlaceholder, following: object, state: LineMatch) -> list[LineMatch]:
        path = self._template.locate(part.variable)
        shape = find_key_shape(path)
        if part.word:
            return [*(found.bind(path, "true") for found in self._match_text(part.word, state)), state]
        if path[-1].endswith("type") and isinstance(following, CommandPlaceholder):
            return self._match_interface_type(part, path, state)

        matches = list(self._match_item(part, path, state))
        if not matches:
            self._stop(state, key=path)
        if self._has_one_item or not shape.kinds & {"values", "mappings"}:
            return matches

        longest = matches
        for _ in range(_MAX_ITEMS):
            spaced = [after for found in longest[:2] for after in self._match_space(found)]
            longest = [found for after in spaced for found in self._match_item(part, path, after)]
            if not longest:
                break
            matches = longest + matches
        return matches

    def _match_interface_type(self, part: CommandPlaceholder, path: KeyPath, state: LineMatch) -> list[LineMatch]:
        named = _INTERFACE.match(self._line, state.end)
        if named and (full := expand_interface_type(named[1])):
            for value in (full, *(alias for alias, name in INTERFACE_TYPES.items() if name == full)):
                if accepts_value(path, value):
                    return [state.advance(named.end(), part.spellings.get(value, full)).bind(path, value)]
        self._stop(state, key=path)
        return []

    def _match_item(self, part: CommandPlaceholder, path: KeyPath, state: LineMatch) -> Iterator[LineMatch]:
        """Match one value, which the command may spell with other words than the data."""
        for value, spelling in part.spellings.items():
            if value != "*":
                yield from (found.bind(path, value) for found in self._match_text(spelling, state))
        before, has_value, after = part.spellings.get("*", "*").partition("*")
        for start in self._match_text(before, state):
            if not has_value:
                yield start.bind(path, "true")
                continue
            for found in self._match_value(path, start):
                yield from self._match_text(after, found)

    def _match_value(self, path: KeyPath, state: LineMatch) -> Iterator[LineMatch]:
        shape = find_key_shape(path)
        word = self._read_word(state)
        if not word or (state.text[-1:].isdigit() or state.text.endswith(REDACTED)):
            return
        if shape.secret:
            yield from self._match_secret(path, word, state)
        elif word == MASK:
            return
        elif shape.converter:
            vlans = _VLANS.match(self._line, state.end)
            if vlans and is_vlan_set(vlans[0]):
                yield state.advance(vlans.end(), str(format_vlans(vlans[0]))).bind(path, vlans[0])
        elif _is_key_like(_FREE_TEXT, path) or state.text.endswith('"'):
            yield from self._match_free_text(path, state)
        elif _is_key_like(_INTERFACE_NAME, path) and (name := self._match_interface(path, state)):
            yield name
        else:
            yield from self._match_word(path, word, state)
            # A template can have two values in one word, as in `{from}-{to}`.
            for separator in _list_separators(self._template.text):
                if separator in word:
                    yield from self._match_word(path, word.partition(separator)[0], state)

    def _match_secret(self, path: KeyPath, word: str, state: LineMatch) -> Iterator[LineMatch]:
        # In `snmp-server community 7 WORD`, the digit is a type. As the secret, it would turn WORD into an ACL.
        if not re.match(r"[05-9] +\S", self._line[state.end :]):
            found = state.advance(state.end + len(word), REDACTED).bind(path, REDACTED)
            yield replace(found, free_words=state.free_words + 1, secrets={**state.secrets, path: (word,)})

    def _match_free_text(self, path: KeyPath, state: LineMatch) -> Iterator[LineMatch]:
        text = self._line[state.end :]
        for delimiter in ("^C", '"'):
            if state.text.endswith(delimiter):
                text = text.partition(delimiter)[0]
        if text:
            yield state.advance(state.end + len(text), text if text.isprintable() else quote_text(text)).bind(
                path, text
            )

    def _match_interface(self, path: KeyPath, state: LineMatch) -> LineMatch | None:
        named = re.match(r"([A-Za-z-]+) *([0-9][0-9/.]*)(?= |$)", self._line[state.end :])
        if named and (full := expand_interface_type(named[1])):
            return state.advance(state.end + named.end(), full + named[2]).bind(path, full + named[2])
        return None

    def _match_word(self, path: KeyPath, word: str, state: LineMatch) -> Iterator[LineMatch]:
        end = state.end + len(word)
        choices = list_choices(path)
        if word in choices:
            yield state.advance(end, word).bind(path, word)
        elif accepts_value(path, word):
            is_name = accepts_value(path, "name")
            # In `ntp server vrf`, the last word is no host.
            if not is_name or word not in list_keywords(self._template.text) - set(state.text.split()):
                yield replace(state.advance(end, word).bind(path, word), free_words=state.free_words + is_name)
        # In `eq 22 log`, the last word is not short for the port `login`.
        elif word.lower() not in list_keywords(self._template.text) or word.lower() in choices:
            for choice in _expand_choice(word.lower(), path):
                yield replace(state.advance(end, choice).bind(path, choice), expanded=(*state.expanded, choice))


@cache
def _split_pieces(text: str) -> list[str]:
    return re.findall(r" +|[^ ]+", text)


@cache
def _list_separators(template: str) -> list[str]:
    return re.findall(r"\}\[?([-/:,])", template)


@cache
def _is_key_like(pattern: re.Pattern[str], path: KeyPath) -> bool:
    return pattern.search(".".join(path)) is not None


@lru_cache(maxsize=4096)
def _expand_choice(word: str, path: KeyPath) -> list[str]:
    choices = list_choices(path)
    exact = [choice for choice in choices if choice.lower() == word]
    return exact or [choice for choice in choices if _is_abbreviation(word, choice)]


def _find_opening_keyword(part: str | CommandPlaceholder | TemplateParts) -> str:
    """Return the keyword with which a flag or an optional part starts, or ""."""
    text = part.word if isinstance(part, CommandPlaceholder) else part[0] if isinstance(part, tuple) else ""
    return text.partition(" ")[0] if isinstance(text, str) else ""


def _is_abbreviation(word: str, keyword: str) -> bool:
    if not word[:1].isalpha() or not keyword.lower().startswith(word):
        return False
    # `ip` is not short for `ipv6`, nor `snmp` for `snmp-server`: the table may just lack that command.
    return not (re.match(r"-|v?[0-9]|s$", keyword[len(word) :]) and word in list_all_keywords())


@cache
def list_choices(path: KeyPath) -> tuple[str, ...]:
    """Return the words that a key takes by name."""
    return tuple(sorted({name for member in find_types(IOS_XE, path) for name in member.names}))


@lru_cache(maxsize=8192)
def accepts_value(path: KeyPath, text: str) -> bool:
    """Return True if some release takes this text for the key."""
    if path[-1].endswith("interface_id") and not re.fullmatch(r"[0-9][0-9/.:]*", text):
        return False
    members = find_types(IOS_XE, path)
    return not members or any(accepts_text(member, text) for member in members)
