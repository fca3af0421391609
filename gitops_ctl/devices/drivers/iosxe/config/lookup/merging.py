"""Merges the data of several commands, as a device would end up after them."""

import re
from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, TypeAlias

from gitops_ctl.devices.drivers.iosxe.config.lookup.data import (
    DataMerger,
    PlacedLine,
    build_data,
    check_data,
    find_error,
    find_key_shape,
    format_commands,
    list_entry_keys,
    render_lines,
)
from gitops_ctl.devices.drivers.iosxe.config.lookup.forms import KeyPath
from gitops_ctl.devices.drivers.iosxe.config.lookup.lists import combine_lists
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import CommandLookup, CommandPlace, LineAnswer, LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import Reading, search_line
from gitops_ctl.devices.yang.data.leaves import walk_leaves
from gitops_ctl.documents.nac.secrets import build_env_marker, find_secret_key

_Position: TypeAlias = tuple[int, int]
"""The index of an answer, and of one of the commands that follow from its line."""


class MergedCommands:
    """Collects the answers for the lines of a text, in their order."""

    def __init__(self) -> None:
        self.notes: list[str] = []
        self._answers: list[LineAnswer] = []
        self._readings: dict[_Position, Reading] = {}
        """The commands that are in effect."""
        self._by_parents: dict[PlacedLine, dict[_Position, Reading]] = {}
        self._secret_lines: dict[str, list[int]] = {}
        self._example_parents: PlacedLine = ()

    def list_readings(self, parents: PlacedLine | None) -> list[Reading]:
        """Return the commands so far below these parent lines, or below the example if there are none."""
        return list(self._by_parents.get(parents or self._example_parents, {}).values())

    def add_miss(self, answer: LineAnswer, *, removes: Sequence[PlacedLine] = ()) -> None:
        """Add a line without data. `removes` has it after its parent lines, if it is a `no` form."""
        for line in dict.fromkeys(removes):
            removed = (*line[:-1], line[-1].removeprefix("no "))
            for position, earlier in list(self._readings.items()):
                if removed in (earlier.setting, earlier.line[: len(removed)]):
                    self._drop(position, LookupResult.REPLACED, f"line {answer.number} removes it")
            self._combine_lists(line)
        if self._answers[-1:] != [answer]:
            self._answers.append(answer)

    def add(self, number: int, readings: Sequence[Reading]) -> PlacedLine:
        """Add a line with the places that it can have. Return the chosen one."""
        # Lines that were pasted without their parent probably had the same one.
        readings = sorted(readings, key=lambda reading: reading.line[:-1] != self._example_parents)
        readings = [self._name_secrets(reading, number) for reading in readings]
        chosen = readings[0]
        if chosen.examples:
            self._example_parents = chosen.line[:-1]

        if not self._combine_lists(chosen.line):
            self._keep((len(self._answers), 0), self._replace_earlier(chosen, number))
        places = tuple(map(_build_place, readings))
        self._answers.append(LineAnswer(number, LookupResult.FOUND, places[0].command, places=places))
        return chosen.line

    def _combine_lists(self, line: PlacedLine) -> bool:
        """Apply a line to the lists of the earlier lines in its mode. Return False if it changes none of them."""
        earlier = self._by_parents.get(line[:-1], {})
        change = combine_lists(line[-1], [reading.line[-1] for reading in earlier.values()])
        if change is None or (change.added and not change.removed):
            return False
        found = [search_line(text, line[:-1]).readings for text in change.added]
        if not all(found):
            return False

        for position in [position for position, reading in earlier.items() if reading.line[-1] in change.removed]:
            self._forget(position)
        for index, readings in enumerate(found):
            self._keep((len(self._answers), index), readings[0])
        return True

    def _replace_earlier(self, chosen: Reading, number: int) -> Reading:
        """Drop the earlier line with the same setting. Return `chosen`, with the options that IOS keeps of that."""
        siblings = {} if chosen.form.is_mode or not chosen.setting else self._by_parents.get(chosen.line[:-1], {})
        for position, earlier in list(siblings.items()):
            if earlier.setting != chosen.setting or earlier.form.is_mode or earlier.values == chosen.values:
                continue
            if "$merges" in chosen.form.rule and (both := merge_options(earlier, chosen)):
                self._forget(position)
                return both
            self._drop(position, LookupResult.REPLACED, f"line {number} replaces it")
        return chosen

    def _keep(self, position: _Position, reading: Reading) -> None:
        self._readings[position] = reading
        self._by_parents.setdefault(reading.line[:-1], {})[position] = reading

    def _forget(self, position: _Position) -> None:
        del self._by_parents[self._readings.pop(position).line[:-1]][position]

    def finish(self) -> CommandLookup:
        """Return the answers, with data that is valid as a whole and renders back to each line that was found."""
        parents = {reading.line[:-1] for reading in self._readings.values()}
        for position, reading in list(self._readings.items()):
            if "$within" in reading.form.rule and reading.line not in parents:
                message = f"it only enters a mode; the keys of the lines below it are in {reading.key}"
                self._drop(position, LookupResult.PARENT_ONLY, message)
        for section in dict.fromkeys(reading.form.line.path[0] for reading in self._readings.values()):
            self._drop_conflicts(
                [position for position, item in self._readings.items() if item.form.line.path[0] == section]
            )

        configuration = _merge(list(self._readings.values()))
        commands = tuple(format_commands(configuration))
        secrets = (find_secret_key(str(leaf.value)) for leaf in walk_leaves(configuration))
        asked = {text for reading in self._readings.values() for text in reading.line}
        further = [text for text in map(str.strip, commands) if text not in asked and not text.startswith("exit")]
        self.notes += [f"This data also sets `{text}`." for text in further]
        notes = [*self.notes, *(f"{item.message}; {item.hint}" for item in check_data(configuration))]
        return CommandLookup(
            tuple(self._answers),
            configuration,
            commands,
            tuple(dict.fromkeys(filter(None, secrets))),
            tuple(dict.fromkeys(notes)),
        )

    def _drop_conflicts(self, positions: list[_Position]) -> None:
        """Drop each of these lines that the data cannot hold together with the lines before it."""
        readings = [self._readings[position] for position in positions]
        while _find_conflict(readings):
            first = bisect_left(range(len(readings)), True, key=lambda last: bool(_find_conflict(readings[: last + 1])))
            self._drop(positions.pop(first), LookupResult.INVALID, _find_conflict(readings[: first + 1]))
            del readings[first]

    def _drop(self, position: _Position, result: LookupResult, message: str) -> None:
        self._forget(position)
        if (index := position[0]) < len(self._answers):
            self._answers[index] = replace(self._answers[index], result=result, message=message, places=())

    def _name_secrets(self, reading: Reading, number: int) -> Reading:
        """Return the reading with an `!env` reference for each secret. Each line gets names of its own."""
        values = dict(reading.values)
        for path in reading.values:
            if path and find_key_shape(path).secret:
                name = build_secret_name(reading, path)
                lines = self._secret_lines.setdefault(name, [number])
                if lines[-1] != number:
                    lines.append(number)
                if len(lines) > 1:
                    name += f"_{len(lines)}"
                values[path] = (str(build_env_marker(name)),)
        return replace(reading, values=values)


def merge_options(earlier: Reading, later: Reading) -> Reading | None:
    """Return one reading for two commands of a setting whose options IOS adds up, or None if no line has them all."""
    # The type of a secret goes with the secret.
    renewed = tuple(path[-1] for path in later.secrets)
    kept = {path: texts for path, texts in earlier.values.items() if not path[-1].startswith(renewed)}
    values = {**kept, **later.values}
    lines = [line for line, setting in render_lines(build_data(values)).items() if setting == later.setting]
    return replace(later, line=lines[0], values=values) if lines else None


def build_secret_name(reading: Reading, path: KeyPath) -> str:
    """Return a name such as USERNAMES_ADMIN_SECRET."""
    entry_keys = [(*path[:-1], name) for name in list_entry_keys(path[:-1])]
    names = [text for key in entry_keys if not find_key_shape(key).secret for text in reading.values.get(key, ())]
    words = [*(path[1:-1] or path[:1]), *names, path[-1]]
    return re.sub(r"[^A-Z0-9]+", "_", "_".join(words).upper())[:100]


def _build_place(reading: Reading) -> CommandPlace:
    examples = tuple(".".join(path) for path in reading.examples)
    configuration = build_data({**reading.values, **reading.assumed})
    return CommandPlace(reading.line[:-1], reading.line[-1], reading.key, configuration, examples)


def _merge(readings: Sequence[Reading]) -> dict[str, Any]:
    # The data of a command has that of its parent lines.
    parents = {reading.line[:-1] for reading in readings}
    readings = [reading for reading in readings if not (reading.form.is_mode and reading.line in parents)]

    configuration: dict[str, Any] = {}
    merger = DataMerger(configuration)
    for reading in readings:
        merger.add(build_data(reading.values))

    # Another line may give what one needs, as `switchport mode` does for `switchport access vlan`.
    rendered = render_lines(configuration)
    for reading in readings:
        if reading.line not in rendered:
            merger.add(build_data({**reading.values, **reading.assumed}))
    return configuration


def _find_conflict(readings: Sequence[Reading]) -> str:
    """Return why the commands cannot be in one configuration, or ""."""
    configuration = _merge(readings)
    rendered = render_lines(configuration)
    if any(reading.line not in rendered for reading in readings):
        return "the data cannot hold it together with an earlier line; explain it alone"
    return find_error(configuration)
