"""Walks through the lines of a text: follows the modes, and has each command applied where IOS would take it.

As in IOS, a command belongs to the innermost open mode that knows it. Its indentation decides nothing. It only tells
which lines are below one that cannot be read.
"""

import re
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import PlacedLine
from gitops_ctl.devices.drivers.iosxe.config.lookup.misses import describe_miss, show_keywords
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.pasted import PAGER_INDENT, TypedLine, require_few_commands
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import LineSearch, is_parent
from gitops_ctl.devices.drivers.iosxe.config.lookup.spellings import (
    expand_members,
    find_range_problem,
    split_numbered_acl,
)
from gitops_ctl.devices.drivers.iosxe.config.tickets import habits
from gitops_ctl.devices.drivers.iosxe.config.tickets.console import DataConsole
from gitops_ctl.devices.drivers.iosxe.config.tickets.editor import LineRefused
from gitops_ctl.devices.drivers.iosxe.config.tickets.ledger import Step
from gitops_ctl.devices.drivers.iosxe.config.tickets.secret_names import SecretNames
from gitops_ctl.devices.yang.profile import DeviceProfile

_DEFAULT: Final = re.compile(r"def(?:a|au|aul|ault)? +(.+)", re.IGNORECASE)
_LIKE_PARENT: Final = re.compile(
    r"int\w* |router |line |controller |vlan +(?:[0-9]|conf|access)|vrf d|ip vrf |address-f|class|\S+-map "
    r"|\S+ access-l|monitor session \d+ type ",
    re.IGNORECASE,
)
_NO_RULES: Final[Mapping[int, str]] = {}


@dataclass(frozen=True, slots=True)
class WalkResult:
    """The data after all lines that could be applied, what each line has done, and the modes that stay open."""

    configuration: JsonObject
    steps: Sequence[Step]
    open_modes: tuple[PlacedLine, ...]
    is_exact: bool
    """The data has exactly the commands that the steps have expected."""


def walk_commands(  # noqa: PLR0913 - all but three are optional
    configuration: JsonObject,
    lines: Sequence[TypedLine],
    secrets: SecretNames | None,
    *,
    profile: DeviceProfile | None = None,
    guesses_parents: bool = False,
    refused: Mapping[int, str] = _NO_RULES,
    trusted: Container[int] = (),
) -> WalkResult:
    """Apply commands to a copy of the data. A line that cannot be applied changes nothing, and its step says why.

    Args:
        secrets: names the `!env` reference for each secret. Without it, the data is all that a device has: its secrets
            are plain, and what it lacks is at its default.
        profile: decides between keys that give one command in different releases.
        guesses_parents: a line without its parent gets the likeliest one.
        refused: by line number, why a line must not be applied.
        trusted: the numbers of the lines whose readings may be copies. The data must be empty, and the caller checks
            the result.

    Raises:
        Refused: there are too many commands.
    """
    console = DataConsole(configuration, secrets, profile)
    require_few_commands(sum(_count_commands(console, lines)))
    walk = _Walk(console, lines, guesses_parents=guesses_parents, refused=refused)
    for line, following in zip(lines, [*lines[1:], None], strict=False):
        console.may_copy = line.number in trusted
        walk.enter(line, following)
    is_exact = console.finish(walk.steps)
    return WalkResult(console.configuration, walk.steps, walk.list_open_modes(), is_exact)


def leaves_modes(line: TypedLine, modes: Sequence[PlacedLine]) -> bool:
    """Return True if a line is `end`, or a global command that none of these modes knows."""
    console = DataConsole({}, None, None)
    text = _negate_default(line.text)
    if line.is_exit or habits.is_action(text):
        return line.text == "end"
    return _is_known(console, text, ()) and not any(_is_known(console, text, mode) for mode in modes)


def _is_known(console: DataConsole, text: str, place: PlacedLine) -> bool:
    if habits.is_default(text, place) or habits.find_rule(habits.LOCAL_COMMANDS, text, place):
        return True
    return console.accepts(text if place else expand_members(text)[0], place)


def _count_commands(console: DataConsole, lines: Sequence[TypedLine]) -> Iterator[int]:
    """Yield for each line how often it will be applied: once for each member of its range."""
    mode: PlacedLine = ()
    size = 1
    for line in lines:
        text = _negate_default(line.text)
        if size > 1 and not line.is_exit and console.accepts(text, mode):
            yield size
            continue

        members = expand_members(text)
        if find_range_problem(text, members, [()]):
            members = members[:1]
        yield len(members)
        if len(members) > 1 and (readings := console.search(members[0], ())[1].readings):
            mode = readings[0].line
            size = len(members) if is_parent(mode) else 1
        elif size > 1 and (line.is_exit or console.accepts(text, ())):
            size = 1


def _negate_default(text: str) -> str:
    default = _DEFAULT.fullmatch(text)
    return f"no {default[1]}" if default else text


@dataclass(slots=True)
class _OpenMode:
    """A mode that later lines may belong to. A range has several `places`, and a line that was not read has none."""

    line: TypedLine
    places: Sequence[PlacedLine]
    has_indented_lines: bool = False


class _Walk:
    def __init__(
        self, console: DataConsole, lines: Sequence[TypedLine], *, guesses_parents: bool, refused: Mapping[int, str]
    ) -> None:
        self.steps: list[Step] = []
        self._console = console
        self._refused = refused
        self._modes: list[_OpenMode] = []
        self._is_guessing = guesses_parents
        self._has_parent_line = any(_LIKE_PARENT.match(line.text) for line in lines)
        self._example: PlacedLine = ()

    def enter(self, line: TypedLine, following: TypedLine | None) -> None:
        if line.is_output:
            if not line.is_exit and self._find_depth(line, line.text) is not None:
                note = "it is skipped as the output of `show`; if it is a command, put `conf t` before it"
                self.steps.append(Step(line, notes=[note], is_skipped=True))
                if _LIKE_PARENT.match(line.text):  # the next lines are not meant for the mode before it
                    self._modes.clear()
            return
        if line.is_exit:
            self._leave_mode(line)
            return
        first = len(self.steps)
        entered = self._place_and_apply(line)

        if entered and is_parent(entered[0]):
            self._modes.append(_OpenMode(line, entered))
        elif not entered and any(step.problem for step in self.steps[first:]):
            if _opens_mode(line, following):
                self._open_unread_mode(line)
            elif self._is_left_of_block(line):
                self._modes.clear()

    def _is_left_of_block(self, line: TypedLine) -> bool:
        """Return True if the open block has indented lines, and this line is not indented below it."""
        return bool(self._modes) and self._modes[0].has_indented_lines and line.indent <= self._modes[0].line.indent

    def _place_and_apply(self, line: TypedLine) -> Sequence[PlacedLine]:
        """Apply a line in its mode. Return it after its parent lines, for each member of a range."""
        text = _negate_default(line.text)
        if habits.is_action(text):
            note = f"`{show_keywords(text.removeprefix('do '))}` is no configuration; type it on the switch by hand"
            self.steps.append(Step(line, notes=[note], is_skipped=True))
            return ()
        if problem := self._refused.get(line.number) or (
            line.is_rejected and "the switch has rejected it; take it out"
        ):
            self.steps.append(Step(line, problem=problem, result=LookupResult.INVALID))
            return ()

        if numbered := split_numbered_acl(text):
            self._modes.clear()
            entered = self._apply(line, numbered[1], [numbered[0]])
            if text.lower().startswith("no ") and text.split()[3:]:
                self.steps[-1].notes.append("as in IOS, it removes the whole list, not one entry")
            return entered
        if self._is_guessing and not self._modes and (guess := self._guess(text)):
            return self._apply_guess(line, text, guess)
        return self._apply_in_open_mode(line, text)

    def _apply_in_open_mode(self, line: TypedLine, text: str) -> Sequence[PlacedLine]:
        if family := self._find_implied_family(text):
            self._modes[-1].has_indented_lines |= _is_indented_below(self._modes[-1].line, line)
            return self._apply(line, text, [family])

        depth = self._find_depth(line, text)
        if depth is None:
            self._add_miss(line, text)
            return ()
        return self._apply_at(depth, line, text)

    # Modes

    def list_open_modes(self) -> tuple[PlacedLine, ...]:
        return tuple(place for mode in self._modes for place in mode.places)

    def _leave_mode(self, line: TypedLine) -> None:
        word = line.text.lower()
        if word == "end":
            self._modes.clear()
        # `exit-address-family` in a mode above the family would leave that mode.
        elif not word.startswith("exit-") or self._modes[1:]:
            del self._modes[-1:]

    def _open_unread_mode(self, line: TypedLine) -> None:
        """Keep the lines below a parent that was not read from going to the parent before it."""
        if self._find_unread_parent(line) and not _LIKE_PARENT.match(line.text):
            return
        while self._modes and (not self._modes[-1].places or self._is_ended_by(self._modes[-1], line)):
            self._modes.pop()
        self._modes.append(_OpenMode(line, ()))

    @staticmethod
    def _is_ended_by(mode: _OpenMode, line: TypedLine) -> bool:
        if mode.has_indented_lines:
            return line.indent <= mode.line.indent
        return not re.match("address-f|class ", line.text, re.IGNORECASE) and line.indent <= mode.line.indent

    def _find_unread_parent(self, line: TypedLine) -> _OpenMode | None:
        """Return the open mode that was not read, if a line may belong to it."""
        mode = self._modes[-1] if self._modes else None
        if mode is None or mode.places or (mode.has_indented_lines and line.indent <= mode.line.indent):
            return None
        return mode

    def _find_depth(self, line: TypedLine, text: str) -> int | None:
        """Return how many modes stay open for a line, or None if no mode knows it."""
        depths = [depth for depth in reversed(range(len(self._modes) + 1)) if self._list_places(depth)]
        if unread := self._find_unread_parent(line):
            if _is_indented_below(unread.line, line) and not re.match("int", text, re.IGNORECASE):
                return None
            depths = depths if _LIKE_PARENT.match(text) else [0]
        return next((depth for depth in depths if _is_known(self._console, text, self._list_places(depth)[0])), None)

    def _find_implied_family(self, text: str) -> PlacedLine:
        """Return the IPv4 family for one of its commands directly below `router bgp`. IOS takes and prints it there."""
        places = self._list_places(len(self._modes))
        if not places or len(places[0]) != 1 or not places[0][0].startswith("router bgp "):
            return ()
        family = (*places[0], "address-family ipv4")
        return family if not _is_known(self._console, text, places[0]) and self._console.accepts(text, family) else ()

    def _list_places(self, depth: int) -> Sequence[PlacedLine]:
        return self._modes[depth - 1].places if depth else [()]

    def _apply_at(self, depth: int, line: TypedLine, text: str) -> Sequence[PlacedLine]:
        del self._modes[depth:]
        entered = self._apply(line, text, self._list_places(depth))
        if not depth:
            return entered

        mode = self._modes[-1]
        if mode.has_indented_lines and line.indent <= mode.line.indent and self._console.accepts(text, ()):
            message = f"as in IOS, it belongs to `{mode.places[0][-1]}`; for the global command, put `exit` before it"
            self.steps[-1].notes.append(message)
        mode.has_indented_lines |= _is_indented_below(mode.line, line)
        return entered

    # Lines without their parent

    def _guess(self, text: str) -> LineSearch | None:
        """Return the readings of a line in any place, or None if it is to be read as a global command."""
        search = self._console.search(expand_members(text)[0], None)[1]
        return search if search.readings or not _is_known(self._console, text, ()) else None

    def _apply_guess(self, line: TypedLine, text: str, guess: LineSearch) -> Sequence[PlacedLine]:
        # Lines that were pasted without their parent probably had the same one.
        guesses = sorted(guess.readings, key=lambda reading: reading.line[:-1] != self._example)
        if guesses:
            place = guesses[0].line[:-1]
        elif self._example and _is_known(self._console, text, self._example):
            place = self._example
        else:
            spelling = self._console.search(text, None)[0]
            self._add_unread(Step(line, spelling=spelling, search=guess))
            return ()

        entered = self._apply(line, text, [place])
        if len(entered) == 1:
            self.steps[-1].guesses = guesses
        self._example = place or self._example
        # In a whole configuration, a line that no open mode knows has lost no parent.
        self._is_guessing = bool(place) or not self._has_parent_line
        return entered

    # Steps

    def _apply(self, line: TypedLine, text: str, places: Sequence[PlacedLine]) -> Sequence[PlacedLine]:
        if all(self._console.only_repeats_default(text, place) for place in places):
            note = "it repeats a default of IOS XE and has no key, so it is skipped"
            self.steps.append(Step(line, notes=[note], is_skipped=True, is_default=True))
            return ()
        members = [text] if places[0] else expand_members(text)
        if problem := find_range_problem(text, members, places):
            self.steps.append(Step(line, problem=problem, result=LookupResult.INVALID))
            return ()

        apply = self._console.reset if _DEFAULT.fullmatch(line.text) else self._console.enter
        entered: list[PlacedLine] = []
        for place in places:
            for member in members:
                step = self._console.step = Step(line, place)
                self.steps.append(step)
                try:
                    entered += apply(member, place)
                    self._console.copy_to_members(partial(apply, member), place)
                except LineRefused as error:
                    step.problem = str(error)
                    step.result = error.result
        return entered

    def _add_miss(self, line: TypedLine, text: str) -> None:
        """Say what is wrong with a line in the mode in which most of it can be read."""
        unread = self._find_unread_parent(line)
        if unread and (_is_indented_below(unread.line, line) or not _LIKE_PARENT.match(text)):
            unread.has_indented_lines |= _is_indented_below(unread.line, line)
            problem = f"it belongs to line {unread.line.number}, which has no data"
            self.steps.append(Step(line, problem=problem, result=LookupResult.NOT_UNDERSTOOD, is_below_unread=True))
            return

        places = [*(mode.places[0] for mode in reversed(self._modes) if mode.places), ()]
        searches = [self._console.search(text if place else expand_members(text)[0], place) for place in places]
        spelling, search = max(searches, key=lambda item: item[1].end)
        step = Step(line, places[0], spelling, search)
        # `interface fe0/1` is a mistyped parent, although a service template has such a command.
        elsewhere = [] if re.match("int", text, re.IGNORECASE) else self._console.search(text, None)[1].readings
        if elsewhere and places[0] and places[0][0].startswith("ipv6 router ospf "):
            step.problem = "the YANG model lacks it in this mode; send it with a CLI template, or use `router ospfv3`"
            step.result = LookupResult.NO_KEY
        elif elsewhere and (parents := elsewhere[0].line[:-1]):
            step.problem = f"it has no key in this mode, only below a line such as `{parents[-1]}`"
        self._add_unread(step)
        if self._modes:
            self._modes[-1].has_indented_lines |= _is_indented_below(self._modes[-1].line, line)

    def _add_unread(self, step: Step) -> None:
        assert step.search is not None
        if not step.line.may_be_output or _looks_typed(step.line, step.search):
            step.problem = step.problem or describe_miss(replace(step.line, text=step.spelling), step.search).message
            self.steps.append(step)


def _looks_typed(line: TypedLine, search: LineSearch) -> bool:
    """Return True if an unread line starts as a command does. Dropping it would send the next ones to the wrong place."""
    is_begun = _LIKE_PARENT.match(line.text) is not None or search.end > 0
    is_sentence = line.text.endswith(".") or not re.match("[a-z]{2}", line.text)
    return is_begun and not is_sentence


def _opens_mode(line: TypedLine, following: TypedLine | None) -> bool:
    """Return True if a line that was not read seems to be a parent."""
    return _LIKE_PARENT.match(line.text) is not None or (following is not None and _is_indented_below(line, following))


def _is_indented_below(parent: TypedLine, line: TypedLine) -> bool:
    has_pager_spaces = line.indent >= PAGER_INDENT > parent.indent
    return 0 < line.indent - parent.indent < PAGER_INDENT and not has_pager_spaces
