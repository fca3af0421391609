"""Finds the lines of `show running-config` that a device's NETCONF configuration does not show. No I/O.

A line is shown if the listing of that configuration has it: as it is, or as `lookup` spells it. For a setting that
the listing has only in the words of the YANG model, it suffices that those have all words of the line.
"""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, TypeAlias

from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.drivers.iosxe.config.listing.builder import build_listing
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import LineAnswer, LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine, split_commands
from gitops_ctl.devices.drivers.iosxe.config.text.masking import mask_command
from gitops_ctl.devices.drivers.iosxe.config.tickets.explain import look_up_lines
from gitops_ctl.devices.drivers.iosxe.config.tickets.habits import is_default
from gitops_ctl.devices.yang.encoding.masking import format_masked
from gitops_ctl.devices.yang.listing import LinePath, ListedLine
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask, redact_masked

_ALWAYS_PRINTED: Final = ("no ip address", "no aaa new-model")
"""IOS prints these although they say that nothing is set."""
_CERTIFICATES: Final = "crypto pki certificate chain "
"""The content of a certificate is no command, and its first line says enough."""
_CONTINUED: Final = re.compile(
    r"(switchport trunk allowed vlan|ip dhcp snooping vlan|ip arp inspection vlan|ip name-server)(?: add)? (?=[0-9])"
)
"""IOS splits these lists into lines of its own choice."""
_SECRET_TYPE: Final = re.compile(rf" [0-9](?= {re.escape(REDACTED)})|(?<={re.escape(REDACTED)}) 7$")
_SEQUENCE: Final = re.compile(r"^(?:sequence )?[0-9]+ (?=permit |deny |remark )")
_WORD: Final = re.compile(r"[a-z]+|[0-9]+(?:(?:\.[0-9]+){3}|(?:/[0-9]+)+)?")
"""An IPv4 address or the number of a port is one word."""
_INTERFACE: Final = re.compile(r"interface (?:\S+-subinterface )?([a-z-]+) ?([0-9][0-9/.:]*)")
_NEGATIONS: Final = frozenset(("no", "false", "disable"))

_TypedPath: TypeAlias = tuple[TypedLine, ...]
_Key: TypeAlias = tuple[tuple[str, ...], ...]


@dataclass(frozen=True, slots=True)
class TextOnlyLine:
    """A line that only the text has: its number there, and the line after its parent lines, without secrets."""

    number: int
    path: LinePath


def list_text_only(text: str, native: etree._Element, profile: DeviceProfile) -> list[TextOnlyLine]:
    """Return the lines of a configuration's text that its XML does not show. The text is that of `find_configuration`."""
    return compare_lines(split_commands(text), native, profile, None, list_public_words(native, profile))


def compare_lines(
    lines: Sequence[TypedLine],
    native: etree._Element,
    profile: DeviceProfile,
    read: Sequence[LineAnswer] | None,
    names: frozenset[str],
) -> list[TextOnlyLine]:
    """Return the lines that the XML does not show.

    `read` has the answers for all lines, if the caller has them. `names` are words that are known to be no secret.
    """
    shown = _ShownSettings(build_listing(native, profile))
    candidates = [path for path in _list_paths(lines) if not shown.has_command([line.text for line in path])]
    if not candidates:
        return []

    # Reading a command is slow, so only these are read.
    answers: dict[int, list[LineAnswer]] = {}
    for answer in _look_up(lines, candidates) if read is None else read:
        answers.setdefault(answer.number, []).append(answer)

    missing = []
    for path in candidates:
        own = answers.get(path[-1].number, ())
        spelled = list(_list_spellings(own))
        if (spelled and all(map(shown.has_command, spelled))) or _sets_nothing(own):
            continue
        masked = tuple(_mask_line(line, answers.get(line.number, ()), names) for line in path)
        # The indentation may be missing, or be that of a pager.
        masked = (*spelled[0][:-1], masked[-1]) if len(spelled) == 1 else masked
        if not shown.has_command(masked) and not shown.has_words(masked):
            missing.append(TextOnlyLine(path[-1].number, masked))
    return missing


def _sets_nothing(answers: Sequence[LineAnswer]) -> bool:
    """Return True for a line that repeats a default, only enters a mode, or is taken back by a later one."""
    without_effect = (LookupResult.REPLACED, LookupResult.PARENT_ONLY)
    return all(answer.result in without_effect or _repeats_default(answer) for answer in answers)


def _repeats_default(answer: LineAnswer) -> bool:
    if answer.is_default:
        return True
    if not answer.places:
        return False
    place = answer.places[0]  # the one in the data of the whole text
    return is_default(place.command, place.parents)


def _list_paths(lines: Sequence[TypedLine]) -> Iterator[_TypedPath]:
    """Yield each line that sets something, after its parent lines."""
    path: _TypedPath = ()
    for line in lines:
        path = (*(parent for parent in path if parent.indent < line.indent), line)
        is_certificate = len(path) > 1 and path[0].text.startswith(_CERTIFICATES)
        if not line.is_exit and line.text not in _ALWAYS_PRINTED and not is_certificate:
            yield path


def _look_up(lines: Sequence[TypedLine], paths: Iterable[_TypedPath]) -> Sequence[LineAnswer]:
    """Return the answers for these lines of a text and for their parents."""
    wanted = {line.number for path in paths for line in path}
    return look_up_lines([line for line in lines if line.number in wanted]).lines


def _list_spellings(answers: Sequence[LineAnswer]) -> Iterator[LinePath]:
    """Yield the commands that a line stands for, such as one for each VLAN of a range. None, if one was not read."""
    if all(answer.result is LookupResult.FOUND for answer in answers):
        yield from ((*answer.places[0].parents, answer.places[0].command) for answer in answers)


def _mask_line(line: TypedLine, answers: Sequence[LineAnswer], names: frozenset[str]) -> str:
    if len(answers) == 1 and answers[0].result is LookupResult.FOUND and not _CONTINUED.match(line.text):
        return answers[0].command
    return mask_command(line.text, names)


def list_public_words(native: etree._Element, profile: DeviceProfile) -> frozenset[str]:
    """Return the values of a configuration that the history would show, such as the names of its lists."""
    masked = etree.fromstring(format_masked(native, profile.schema, SecretMask(os.urandom(32))))
    return frozenset(str(text).strip() for text in masked.itertext())


class _ShownSettings:
    """Tells whether a listing has a line of the text."""

    def __init__(self, listing: Iterable[ListedLine]) -> None:
        self._commands: set[_Key] = set()
        self._list_items: dict[_Key, set[str]] = {}
        self._model_words: list[frozenset[str]] = []
        for line in listing:
            path = tuple(map(redact_masked, line.path))
            if not line.is_command:
                self._model_words.append(_split_words(" ".join((*path, *map(redact_masked, line.values)))))
            for command in filter(None, (path[-1].partition(" (also: ")[0], line.alias)):
                self._commands.add(_build_key((*path[:-1], command)))
            if start := _CONTINUED.match(path[-1]):
                self._list_items.setdefault(_build_key((*path[:-1], start[1])), set()).update(_list_items(start))

    def has_command(self, path: Sequence[str]) -> bool:
        if start := _CONTINUED.match(path[-1]):
            return _list_items(start) <= self._list_items.get(_build_key((*path[:-1], start[1])), set())
        return _build_key(path) in self._commands

    def has_words(self, path: LinePath) -> bool:
        """Return True if the values without a command have all words of a line, within its parent lines."""
        command = path[-1].removeprefix("no ")
        place = _split_words(" ".join((*path[:-1], command.partition(" ")[0])))
        found = frozenset[str]().union(*(words for words in self._model_words if place <= words))
        is_sign_shown = command == path[-1] or not found.isdisjoint(_NEGATIONS)
        return bool(found) and is_sign_shown and _split_words(command) <= found


def _build_key(path: Sequence[str]) -> _Key:
    """Return what two spellings of a command share. Its options may be in another order, but not its values."""
    key = []
    for text in path:
        words = _SECRET_TYPE.sub("", _SEQUENCE.sub("", " ".join(text.split()))).split()
        # In an entry of an ACL, the order tells the source from the destination.
        options = [] if words[:1] in (["permit"], ["deny"]) else sorted(filter(str.isalpha, words))
        key.append((*options, *(word for word in words if word not in options)))
    return tuple(key)


def _list_items(start: re.Match[str]) -> set[str]:
    """Return the items of the list that follows `start`, with each VLAN of a range."""
    items: set[str] = set()
    for item in re.split("[ ,]+", start.string[start.end() :]):
        bounds = re.fullmatch("([0-9]{1,4})-([0-9]{1,4})", item)
        items |= set(map(str, range(int(bounds[1]), int(bounds[2]) + 1))) if bounds else {item}
    return items


def _split_words(text: str) -> frozenset[str]:
    """Return the words of a line. Its interface is one more, so that a value cannot pass for that number."""
    text = text.replace(REDACTED, "").lower()
    words = set(_WORD.findall(text))
    if interface := _INTERFACE.match(text):
        words.add(interface[1] + interface[2])
    return frozenset(words)
