"""Looks up a text of IOS commands: follows its modes from line to line, and merges the data of all lines."""

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.merging import MergedCommands
from gitops_ctl.devices.drivers.iosxe.config.lookup.misses import describe_ineffective, describe_miss, show_keywords
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import CommandLookup, LineAnswer, LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine, require_few_commands, split_commands
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import LineSearch, Reading, is_parent, search_spellings
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import (
    SEQUENCE_STEP,
    expand_members,
    find_range_problem,
    modernize,
    split_numbered_acl,
)

_LIKE_PARENT: Final = re.compile(
    r"int|router |line |vlan |vrf d|ip vrf |address-f|class|\S+-map |\S+ access-l", re.IGNORECASE
)


def look_up_commands(text: str) -> CommandLookup:
    """Return the data for one IOS command or a block of them, and a result for each line.

    Raises:
        Refused: the text is too large.
    """
    lines = list(split_commands(text))
    require_few_commands(len(lines))
    reader = _BlockReader(is_indented=len({line.indent for line in lines}) > 1)
    for line in lines:
        reader.read(line)
    return reader.merged.finish()


@dataclass(slots=True)
class _OpenMode:
    """A line that later lines may belong to. It has several `parents` for a range, and none if it was not read."""

    line: TypedLine
    parents: Sequence[PlacedLine]
    has_indented_lines: bool = False


class _BlockReader:
    def __init__(self, *, is_indented: bool) -> None:
        self.merged = MergedCommands()
        self._is_indented = is_indented
        self._has_global_line = False
        self._count = 0
        self._modes: list[_OpenMode] = []
        self._last_sequences: Counter[PlacedLine] = Counter()

    def read(self, line: TypedLine) -> None:
        if line.is_exit:
            self._leave_mode(line)
            return

        if numbered := split_numbered_acl(line.text):
            self._modes.clear()
            places: Sequence[PlacedLine | None] = [numbered[0]]
            line = replace(line, text=numbered[1])
        else:
            places = self._find_places(line)
        if not places:
            message = f"it belongs to line {self._modes[-1].line.number}, which has no data"
            self.merged.add_miss(
                LineAnswer(line.number, LookupResult.NOT_UNDERSTOOD, show_keywords(line.text), message)
            )
            return

        texts = [line.text] if places[0] else expand_members(line.text)
        if problem := find_range_problem(line.text, texts, places):
            self.merged.add_miss(LineAnswer(line.number, LookupResult.INVALID, show_keywords(line.text), problem))
            self._modes.append(_OpenMode(line, ()))
            return

        self._count += len(places) * len(texts)
        require_few_commands(self._count)
        found = [self._read_at(replace(line, text=text), place) for place in places for text in texts]
        self._has_global_line |= len(found[0]) == 1
        if not all(found) or is_parent(found[0]):
            self._modes.append(_OpenMode(line, list(filter(None, found))))

    def _leave_mode(self, line: TypedLine) -> None:
        modes = [mode for mode in self._modes if mode.line.indent <= line.indent and _is_certain(mode)]
        self._modes = [] if line.text.lower() == "end" else modes[:-1]

    def _find_places(self, line: TypedLine) -> Sequence[PlacedLine | None]:
        """Return the parent lines of a line, and leave the modes that it ends. None stands for any place."""
        while self._modes and _ends_mode(line, self._modes[-1]):
            self._modes.pop()
        if not self._modes:
            # In a pasted configuration, a line at the margin is a global command.
            return [()] if self._is_indented and self._has_global_line else [None]
        innermost = self._modes[-1]
        if innermost.line.indent < line.indent:
            innermost.has_indented_lines = True
            return innermost.parents

        # Without indentation, IOS tries the present mode and then those above it.
        text = expand_members(line.text)[0]
        is_like_parent = _LIKE_PARENT.match(text) is not None
        for depth in reversed(range(len(self._modes) + 1)):
            places = self._modes[depth - 1].parents if depth else [()]
            # A line below a parent that was not read must not go to the parent before it.
            if depth and not innermost.parents and not is_like_parent:
                continue
            if places and self._search(text, places[0])[1].has_match:
                del self._modes[depth:]
                return places
        if is_like_parent and len(self._modes) == 1:
            self._modes.clear()
            return [()]
        return innermost.parents

    def _search(self, text: str, place: PlacedLine | None) -> tuple[str, LineSearch]:
        sequence = self._last_sequences[place or ()] + SEQUENCE_STEP
        return search_spellings(text, place, sequence, self.merged.list_readings(place))

    def _is_passive_exception(self, command: str, place: PlacedLine | None) -> bool:
        """Return True for `no passive-interface` after the default, which would end all adjacencies without it."""
        has_default = any(item.line[-1] == "passive-interface default" for item in self.merged.list_readings(place))
        return has_default and command.startswith("passive-interface")

    def _has_remark(self, reading: Reading) -> bool:
        """Return True if the ACL entry of a remark has one already. The further ones go to another key."""
        start = reading.line[-1].partition("remark")[0] + "remark "
        return any(item.line[-1].startswith(start) for item in self.merged.list_readings(reading.line[:-1]))

    def _read_at(self, line: TypedLine, place: PlacedLine | None) -> PlacedLine:
        """Add the answer for a line in one place. Return it after its parent lines, or () if it has no data."""
        spelling, search = self._search(line.text, place)
        if not search.readings:
            answer = describe_miss(replace(line, text=spelling), search)
            if place is not None and not search.has_match and (elsewhere := self._search(line.text, None)[1].readings):
                answer = replace(answer, message=f"it has no key in this mode, but see {elsewhere[0].key}")
            if search.removals and self._is_passive_exception(search.removals[0].command, place):
                message = "no key exists for an exception here; list the passive interfaces in place of the default"
                answer = replace(answer, result=LookupResult.NO_KEY, message=message)
            self.merged.add_miss(answer, removes=[(*(place or ()), f"no {item.command}") for item in search.removals])
            return ()

        reading = search.readings[0]
        if len(search.variants) > 1 and reading.form.line.own == "remark" and self._has_remark(reading):
            search.readings[0] = reading = search.variants[1]
        if message := describe_ineffective(reading):
            answer = LineAnswer(line.number, LookupResult.NO_KEY, reading.line[-1], message)
            self.merged.add_miss(answer, removes=[reading.line])
            return ()

        for path, texts in reading.values.items():
            if path[-1:] in (("sequence",), ("seq",)) and texts[0].isdecimal():
                self._last_sequences[place or ()] = max(self._last_sequences[place or ()], int(texts[0]))
        if spelling not in (line.text, modernize(line.text)):
            self.merged.notes.append("The sequence numbers are made up. In an existing list, choose free ones.")
        return self.merged.add(line.number, search.readings)


def _is_certain(mode: _OpenMode) -> bool:
    """Return True unless the line was not read, and does not look like a parent."""
    return bool(mode.parents or mode.has_indented_lines or _LIKE_PARENT.match(mode.line.text))


def _ends_mode(line: TypedLine, mode: _OpenMode) -> bool:
    if line.indent == mode.line.indent:
        return mode.has_indented_lines or not _is_certain(mode)
    return line.indent < mode.line.indent
