"""Walks through the lines of a ticket: follows the modes, and has each command applied where IOS would take it."""

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.misses import describe_miss, show_keywords
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import TypedLine, require_few_commands, split_commands
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import is_parent
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import (
    expand_members,
    find_range_problem,
    split_numbered_acl,
)
from gitops_ctl.devices.drivers.iosxe.config.tickets.console import DataConsole, SecretNames
from gitops_ctl.devices.drivers.iosxe.config.tickets.editor import LineRefused
from gitops_ctl.devices.yang.data.tree import DataKey

_DEFAULT: Final = re.compile(r"def(?:a|au|aul|ault)? +(.+)", re.IGNORECASE)
_HINT: Final = "nothing was changed; correct the line, or take it out of the ticket"


@dataclass(frozen=True, slots=True)
class TicketResult:
    """A device's data after a ticket.

    Attributes:
        changed: the keys that each line has changed.
        notes: by line number, what it did besides the obvious, or why it did nothing.
    """

    configuration: JsonObject
    changed: Sequence[tuple[TypedLine, DataKey]]
    notes: Sequence[tuple[int, str]]

    def find_line(self, key: DataKey) -> TypedLine | None:
        """Return the last of the lines whose changes are nearest to a key."""

        def count_shared(other: DataKey) -> int:
            return next((n for n, pair in enumerate(zip(key, other, strict=False)) if pair[0] != pair[1]), len(key))

        nearest = max(reversed(self.changed), key=lambda item: count_shared(item[1]), default=None)
        return nearest and nearest[0]


def read_ticket(text: str) -> list[TypedLine]:
    """Return the commands of a ticket. Raises Refused if it has none, or too many."""
    lines = list(split_commands(text))
    require_few_commands(len(lines))
    if all(line.is_exit for line in lines):
        hint = "give the lines as you would type them after `configure terminal`"
        raise Refused("the ticket has no configuration command", code=ErrorCode.USAGE, hint=hint)
    return lines


def apply_ticket(configuration: JsonObject, lines: Sequence[TypedLine], secrets: SecretNames | None) -> TicketResult:
    """Return a device's data after the lines of a ticket.

    `secrets` names the `!env` reference for each secret. Without it, the data is all that a device has: its secrets are
    plain, and what it lacks is at its default.

    Raises:
        Refused: a line cannot be read or applied. The message has its number.
    """
    walk = _TicketWalk(DataConsole(configuration, secrets), is_indented=len({line.indent for line in lines}) > 1)
    console = walk.console
    try:
        for line in lines:
            console.line = line
            walk.enter(line)
        console.finish()
    except LineRefused as error:
        raise build_refusal(console.line, str(error)) from None
    return TicketResult(console.configuration, console.changed, list(dict.fromkeys(console.notes)))


def build_refusal(line: TypedLine | None, problem: str, *, subject: str = "", hint: str = _HINT) -> Refused:
    """Return the error for a line. It shows only the first keywords, since a secret may follow."""
    words = show_keywords(line.text) if line else ""
    place = f"line {line.number}{'' if words in ('', '...') else f', `{words}`'}: " if line else ""
    return Refused(f"{place}{problem}", code=ErrorCode.USAGE, subject=subject, hint=hint)


@dataclass(slots=True)
class _OpenMode:
    """A mode that later lines may belong to. A range has several `places`."""

    indent: int
    places: Sequence[PlacedLine]
    has_indented_lines: bool = False


class _TicketWalk:
    def __init__(self, console: DataConsole, *, is_indented: bool) -> None:
        self.console = console
        self._is_indented = is_indented
        self._modes: list[_OpenMode] = []
        self._count = 0

    def enter(self, line: TypedLine) -> None:
        if line.is_exit:
            self._leave_mode(line)
            return
        default = _DEFAULT.fullmatch(line.text)
        text = f"no {default[1]}" if default else line.text

        if numbered := split_numbered_acl(text):
            if text.lower().startswith("no ") and text.split()[3:]:
                self.console.note("as in IOS, it removes the whole list, not one entry")
            self._modes.clear()
            places: Sequence[PlacedLine] = [numbered[0]]
            text = numbered[1]
        else:
            places = self._find_places(replace(line, text=text))
        members = [text] if places[0] else expand_members(text)
        if problem := find_range_problem(text, members, places):
            raise LineRefused(problem)
        self._count += len(places) * len(members)
        require_few_commands(self._count)

        apply = self.console.reset if default else self.console.enter
        entered = [mode for place in places for member in members for mode in apply(member, place)]
        if entered and is_parent(entered[0]):
            self._modes.append(_OpenMode(line.indent, entered))

    def _leave_mode(self, line: TypedLine) -> None:
        word = line.text.lower()
        if word == "end":
            self._modes.clear()
        # `exit-address-family` in a mode above the family would leave that mode.
        elif not word.startswith("exit-") or self._modes[1:]:
            del self._modes[-1:]

    def _find_places(self, line: TypedLine) -> Sequence[PlacedLine]:
        """Return the parent lines of a line, and leave the modes that it ends.

        IOS tries the present mode, and then those above it. The mode that the indentation shows is tried first.
        """
        depths = [*reversed(range(len(self._modes) + 1))]
        if self._is_indented:
            depths.insert(0, sum(self._may_hold(mode, line) for mode in self._modes))

        for depth in depths:
            places = self._modes[depth - 1].places if depth else [()]
            if self.console.accepts(line.text if depth else expand_members(line.text)[0], places[0]):
                del self._modes[depth:]
                if depth and self._modes[-1].indent < line.indent:
                    self._modes[-1].has_indented_lines = True
                return places
        raise LineRefused(self._describe_miss(line, depths))

    @staticmethod
    def _may_hold(mode: _OpenMode, line: TypedLine) -> bool:
        return mode.indent < line.indent or (mode.indent == line.indent and not mode.has_indented_lines)

    def _describe_miss(self, line: TypedLine, depths: Collection[int]) -> str:
        """Say what is wrong with a line in the mode in which most of it can be read."""
        places = [self._modes[depth - 1].places[0] if depth else () for depth in depths]
        searches = [self.console.search(line.text, place) for place in places]
        text, search = max(searches, key=lambda item: max((stop.before.end for stop in item[1].stops), default=0))
        elsewhere = self.console.search(line.text, None)[1].readings
        if elsewhere and (parents := elsewhere[0].line[:-1]):
            return f"it has no key in this mode; it belongs below a line such as `{parents[-1]}`"
        return describe_miss(replace(line, text=text), search).message
