"""Edits configuration data by its IOS commands. An edit that would change any other command is refused."""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from itertools import takewhile
from typing import Any, Final, cast

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.iosxe.config.commands import Command, Commands, build_commands
from gitops_ctl.devices.drivers.iosxe.config.lookup.data import DataMerger, PlacedLine, build_data
from gitops_ctl.devices.drivers.iosxe.config.lookup.lists import ALLOWED
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import LookupResult
from gitops_ctl.devices.drivers.iosxe.config.lookup.readings import Reading
from gitops_ctl.devices.drivers.iosxe.config.lookup.stand_ins import fill_values
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.drivers.iosxe.config.tickets.sections import build_all_commands
from gitops_ctl.devices.yang.data.diff import diff_data
from gitops_ctl.devices.yang.data.tree import DataKey, DataNode, DataStep, build_data_tree
from gitops_ctl.documents.pointer import parse_pointer

_NUMBERED_NAME: Final = re.compile(r"[\[,](id|name|sequence|seq|prefix|ip|address)=([\w./:-]+)(?=[,\]])")
_NOT_EXPRESSED: Final = "the data of this device cannot express it here"
_FOLLOWING: Final = re.compile(r"switchport|neighbor \S+ activate")
"""The data of another command implies these lines."""


class LineRefused(Exception):
    """A line cannot be applied. The message holds no secret. `result` is set if `explain` has a word for the cause."""

    def __init__(self, message: str, result: LookupResult | None = None) -> None:
        super().__init__(message)
        self.result = result


@dataclass(frozen=True, slots=True, eq=False)
class DataLine:
    """A command of the data. `name` identifies its setting in its mode."""

    parents: PlacedLine
    name: tuple[str, int]
    command: Command

    @property
    def text(self) -> str:
        return self.command.text

    @property
    def path(self) -> PlacedLine:
        return (*self.parents, self.text)

    @property
    def is_default(self) -> bool:
        """True for the list of a trunk whose data has none."""
        return self.text == f"{ALLOWED} all" and self.command.values[0].name == "mode"


@dataclass(frozen=True, eq=False)
class NewLine:
    """A command to add, and the reading that has its values."""

    line: DataLine
    reading: Reading

    @cached_property
    def alone(self) -> EditResult:
        """What it does to empty data."""
        return CommandEditor({}).edit((), [self])


@dataclass(frozen=True, slots=True)
class EditResult:
    """The keys that an edit has changed, and the commands that it has brought, also without being asked."""

    keys: Sequence[DataKey]
    appeared: Sequence[DataLine]


@lru_cache(maxsize=4096)  # switches share most lines, and so their readings
def build_new_line(reading: Reading) -> NewLine:
    """Return the command of a reading, whose values must hold its secrets or their references."""
    if reading.original:
        return NewLine(_copy_line(build_new_line(reading.original).line, reading), reading)
    lines = _list_lines(build_commands(build_data_tree(TABLES, reading.build_assumed_data())))
    if (line := next((line for line in lines if line.path == reading.line), None)) is None:
        raise LineRefused(_NOT_EXPRESSED)
    return NewLine(line, reading)


def _copy_line(line: DataLine, reading: Reading) -> DataLine:
    """Return a command that has stand-ins with the values of a reading."""
    filled = reading.filled
    old = line.command
    values = []
    for node, key in zip(old.values, _fill_keys([node.key for node in old.values], filled), strict=True):
        items = tuple([fill_values(item, filled) for item in node.items])
        values.append(DataNode(node.kind, node.name, key, node.pointer, items, is_name=node.is_name))
    (place,) = _fill_keys([old.place], filled)
    command = replace(old, text=reading.line[-1], undo=fill_values(old.undo, filled), values=values, place=place)
    return DataLine(reading.line[:-1], (fill_values(line.name[0], filled), 0), command)


def _fill_keys(keys: Sequence[DataKey], filled: Mapping[str, str]) -> list[DataKey]:
    entries = {step for key in keys for step in key if "[" in step.text}
    steps = {step: DataStep(fill_values(step.text, filled)) for step in entries}
    return [tuple(map(steps.get, key, key, strict=True)) for key in keys]


class CommandEditor:
    """A copy of a device's data, with its commands."""

    def __init__(self, configuration: JsonObject) -> None:
        self.configuration: dict[str, Any] = deepcopy(dict(configuration))
        self._modes: dict[PlacedLine, dict[tuple[str, int], DataLine]] = {}
        self._texts: dict[PlacedLine, Counter[str]] = {}
        self._merger = DataMerger(self.configuration)
        self._entries = _EntryIndex()
        self._last_view: _DataView | None = None
        self._written: set[DataKey] = set()
        """The entries and values that edits have brought, and that the data still has."""
        self._index(self.render_all())

    def render_all(self) -> Sequence[DataLine]:
        """Return the commands of all the data as it is now."""
        return list(_list_lines(build_all_commands(self.configuration)))

    def get_texts(self, parents: PlacedLine) -> Collection[str]:
        """Return the texts of the commands directly below these parent lines. An edit changes the result."""
        return self._texts.get(parents, ())

    def list_lines(self, parents: PlacedLine) -> list[DataLine]:
        """Return the commands directly below these parent lines."""
        return list(self._modes.get(parents, {}).values())

    def list_lines_near(self, line: DataLine) -> list[DataLine]:
        """Return the commands of the part of the data that has the keys of `line`."""
        return self._open_view(_find_scope([line.command.place])).lines

    def find_line(self, parents: PlacedLine, name: tuple[str, int]) -> DataLine | None:
        return self._modes.get(parents, {}).get(name)

    def walk_lines(self, parents: PlacedLine = ()) -> Iterator[DataLine]:
        """Yield all commands below these parent lines."""
        for line in self.list_lines(parents):
            yield line
            yield from self.walk_lines(line.path)

    def edit(self, removed: Collection[DataLine], added: Sequence[NewLine]) -> EditResult:
        """Remove commands, with all below them, and add others.

        Raises:
            LineRefused: the data cannot have exactly the resulting commands. It stays as it was.
        """
        if not removed and len(added) == 1 and (keys := self.list_added_keys(added[0])):
            # Its data is not rendered here. `DataConsole.finish` does that for all such commands at once.
            self._merger.add(build_data(added[0].reading.values))
            self._last_view = None
            self._written.update(keys)
            self._index([added[0].line])
            return EditResult(keys, [added[0].line])

        removed = [item for line in removed for item in (line, *self.walk_lines(line.path))]
        scope = _find_scope([line.command.place for line in (*removed, *(new.line for new in added))])
        before = self._open_view(scope)
        saved = before.save()
        try:
            after = self._last_view = self._change(before, removed, added)
        except LineRefused:
            self._restore(saved)
            raise

        gone = {(line.parents, line.name) for line in removed}
        appeared = [line for line in after.lines if line.text not in self.get_texts(line.parents)]
        for line in before.lines:
            if not line.command.is_implied or (line.parents, line.name) in gone:
                self._forget(line)
        self._index(after.lines)
        changes = list(diff_data(before.tree, after.tree))
        self._written.update(change.steps for change in changes)
        self._written.difference_update(change.steps for change in changes if change.operation == "remove")
        return EditResult([change.steps for change in changes], appeared)

    def list_added_keys(self, new: NewLine) -> list[DataKey]:
        """Return the keys of a copied command that only adds to data that began empty. For any other, return none."""
        reading = new.reading
        if not reading.original or self.find_line(new.line.parents, new.line.name):
            return []

        # Its modes must be there, and what it implies, such as `neighbor 192.0.2.1 activate`.
        alone = build_new_line(reading.original).alone
        for line in alone.appeared:
            if line.path != reading.original.line:
                *parents, text = (fill_values(part, reading.filled) for part in line.path)
                if text not in self.get_texts(tuple(parents)):
                    return []

        # The keys below its place are its own. The others name its entry or its modes, and may be there.
        keys = _fill_keys(alone.keys, reading.filled)
        depth = len(new.line.command.place)
        if "$each" not in new.line.command.rule and any(key in self._written for key in keys if key[depth:]):
            return []
        return [key for key in keys if key[depth:] or key not in self._written]

    def set_vtys(self, blocks: list[dict[str, Any]]) -> None:
        """Replace the blocks of the vty lines."""
        self.configuration["line"]["vtys"] = blocks
        self._index_anew()

    def append_entry(self, path: tuple[str, str], entry: JsonObject) -> None:
        """Add an entry to a list in a top-level section."""
        section, key = path
        self.configuration.setdefault(section, {}).setdefault(key, []).append(entry)
        self._index_anew()

    def _index_anew(self) -> None:
        self._last_view = None
        self._modes.clear()
        self._texts.clear()
        self._index(self.render_all())

    def _open_view(self, scope: DataKey) -> _DataView:
        """Return the view of a part of the data. Most lines concern the same part as the line before."""
        if self._last_view is None or self._last_view.scope != scope:
            self._last_view = _DataView(self.configuration, scope, self._entries)
        return self._last_view

    def _change(self, before: _DataView, removed: Sequence[DataLine], added: Sequence[NewLine]) -> _DataView:
        gone = {(line.parents, line.name) for line in removed}
        kept = [line for line in before.lines if (line.parents, line.name) not in gone and not line.is_default]
        entered = {line.parents for line in (*kept, *(new.line for new in added))}
        kept = [line for line in kept if not line.command.is_implied or line.path in entered]
        before.delete(removed, kept, added)
        for new in added:
            self._merger.add(build_data(new.reading.values))
        after = _DataView(self.configuration, before.scope, self._entries)

        # Assume further values only for a command that lacks them, as `switchport access vlan` does without a mode.
        if lacking := [new for new in added if not after.has_setting(new.line)]:
            for new in lacking:
                self._merger.add(new.reading.build_assumed_data())
            after = _DataView(self.configuration, before.scope, self._entries)
        _require_exact(kept, [new.line for new in added], after)
        return after

    def _restore(self, saved: Sequence[tuple[Any, Any]]) -> None:
        for container, content in saved:
            container.clear()
            if isinstance(container, dict):
                container.update(content)
            else:
                container.extend(content)
        self._merger = DataMerger(self.configuration)
        self._entries = _EntryIndex()
        self._last_view = None

    def _index(self, lines: Sequence[DataLine]) -> None:
        for line in lines:
            self._forget(line)
            self._modes.setdefault(line.parents, {})[line.name] = line
            self._texts.setdefault(line.parents, Counter())[line.text] += 1

    def _forget(self, line: DataLine) -> None:
        if old := self._modes.get(line.parents, {}).pop(line.name, None):
            # Two lines that differ only in a secret have one text.
            texts = self._texts[line.parents]
            texts[old.text] -= 1
            if not texts[old.text]:
                del texts[old.text]


class _EntryIndex:
    """Finds the entries of a long list by their names. A list may grow; one that loses entries must be a new list."""

    def __init__(self) -> None:
        self._known: dict[tuple[int, str], tuple[list[Any], int, dict[str, list[Any]]]] = {}

    def select(self, entries: list[dict[str, Any]], step: DataStep) -> list[dict[str, Any]]:
        """Return the entries that a step may name, and perhaps some others."""
        names = _NUMBERED_NAME.findall(step.text)
        if not names:
            return entries

        name, text = names[0]
        _, count, by_text = self._known.get((id(entries), name), (entries, 0, {}))
        for entry in entries[count:]:
            by_text.setdefault(str(entry.get(name, "")), []).append(entry)
        # Holding the list keeps its `id` its own.
        self._known[id(entries), name] = entries, len(entries), by_text
        found = [*by_text.get(text, ()), *by_text.get("", ())]
        return [entry for entry in found if all(str(entry.get(name, text)) == text for name, text in names)]


class _DataView:
    """The part of the data around one key, with its commands. Rendering all data for each line would take too long."""

    def __init__(self, configuration: dict[str, Any], scope: DataKey, entries: _EntryIndex) -> None:
        self.scope = scope
        self._entries = entries
        self._originals: dict[int, Any] = {}
        self._data = self._narrow(configuration, scope, is_in_entry=False)
        self.tree = build_data_tree(TABLES, self._data)
        self.lines = list(_list_lines(build_commands(self.tree)))

    def save(self) -> list[tuple[Any, Any]]:
        """Return each mapping and list that an edit of this part may change, with a shallow copy of it."""
        saved = []
        pending: list[Any] = [self._data]
        while pending:
            part = pending.pop()
            original = self._originals.get(id(part), part)
            saved.append((original, original.copy()))
            members = part.values() if isinstance(part, dict) else part
            pending += [member for member in members if isinstance(member, dict | list)]
        return saved

    def has_setting(self, wanted: DataLine) -> bool:
        return any((line.parents, line.name) == (wanted.parents, wanted.name) for line in self.lines)

    def delete(self, lines: Sequence[DataLine], kept: Sequence[DataLine], added: Sequence[NewLine]) -> None:
        """Delete from the data the values that only `lines` show, and the mappings that then have no command."""
        shown = {key for line in kept for key in line.command.keys}
        staying = (*kept, *(new.line for new in added))
        places = {line.command.place for line in staying}
        occupied = {place[:length] for place in places for length in range(len(place) + 1)}

        doomed = {value.key for line in lines if not line.is_default for value in line.command.values}
        doomed = {key for key in doomed - shown if (node := self.tree.find(key)) and not node.is_name}
        items = [(value, line) for line in lines for value in line.command.values if "$each" in line.command.rule]
        doomed |= {line.command.place for line in lines if _is_whole_mapping(line)} - occupied

        # Find all mappings first, since a deletion moves the entries behind it.
        above = {
            key[:length] for key in doomed | {value.key for value, _ in items} for length in range(1, len(key) + 1)
        }
        found = {key: self._locate(node) for key in above if (node := self.tree.find(key))}
        for value, _ in items:
            if value.kind == "values" and value.key not in doomed:
                values = found[value.key][1]
                values[:] = [item for item in values if str(item) not in value.items]
        for key in sorted(found, key=len, reverse=True):
            node = cast("DataNode", self.tree.find(key))
            if key in doomed or (key not in occupied and _is_empty(node, found[key][1])):
                _delete_member(*found[key], node)

    def _locate(self, node: DataNode) -> tuple[dict[str, Any], Any]:
        """Return the mapping that has a node, and the node's value, as parts of the whole data."""
        values: list[Any] = [self._data]
        for step in parse_pointer(node.pointer):
            values.append(values[-1][int(step) if isinstance(values[-1], list) else step])
        parent = values[-3] if node.kind == "entry" else values[-2]
        return self._originals.get(id(parent), parent), self._originals.get(id(values[-1]), values[-1])

    def _narrow(self, mapping: dict[str, Any], scope: DataKey, *, is_in_entry: bool) -> dict[str, Any]:
        if not scope:
            return mapping
        name = scope[0].text.partition("[")[0]
        # The commands of an entry depend on each other. Above the first entry, each list and mapping stands alone.
        view = {key: value for key, value in mapping.items() if is_in_entry or not isinstance(value, dict | list)}
        self._originals[id(view)] = mapping

        value = mapping.get(name)
        if isinstance(value, dict):
            view[name] = self._narrow(value, scope[1:], is_in_entry=is_in_entry)
        elif isinstance(value, list):
            view[name] = [
                self._narrow(entry, scope[1:], is_in_entry=True) for entry in self._entries.select(value, scope[0])
            ]
            self._originals[id(view[name])] = value
        return view


def _find_scope(keys: Sequence[DataKey]) -> DataKey:
    """Return the common start of some keys. Within an entry it ends at that entry, of which a view has all anyway."""
    common = tuple(steps[0] for steps in takewhile(lambda steps: len(set(steps)) == 1, zip(*keys, strict=False)))
    entries = [length for length, step in enumerate(common, 1) if "[" in step.text]
    return common[: entries[-1]] if entries else common


def _is_whole_mapping(line: DataLine) -> bool:
    """Return True if a command stands for its mapping, and not for one key in it."""
    return line.command.children is not None or any(value.is_name for value in line.command.values)


def _is_empty(node: DataNode, value: Any) -> bool:
    names = {member.name for member in node.members.values() if member.is_name}
    return value == [] or (not node.is_value and value.keys() <= names)


def _delete_member(parent: dict[str, Any], value: Any, node: DataNode) -> None:
    if node.kind == "entry":
        parent[node.name] = [entry for entry in parent[node.name] if entry is not value]
    if node.kind != "entry" or not parent[node.name]:
        del parent[node.name]


def _list_lines(commands: Commands, parents: PlacedLine = ()) -> Iterator[DataLine]:
    for name, command in commands.items():
        yield DataLine(parents, name, command)
        yield from _list_lines(command.children or {}, (*parents, command.text))


def _require_exact(kept: Sequence[DataLine], added: Sequence[DataLine], after: _DataView) -> None:
    """Raise LineRefused unless the data has the kept and the added commands, and no others."""
    present = {(line.parents, line.name): line for line in after.lines}
    # A line that keeps the options of the one before it has another text than was typed.
    merged = {(line.parents, line.name) for line in added if "$merges" in line.command.rule}

    def is_lacking(line: DataLine) -> bool:
        found = present.get((line.parents, line.name))
        is_same = found is not None and (found.text == line.text or (line.parents, line.name) in merged)
        return not is_same and not line.command.is_implied

    if lost := next(filter(is_lacking, kept), None):
        raise LineRefused(f"the data cannot have this together with `{lost.text}`; remove that line first")
    if any(map(is_lacking, added)):
        raise LineRefused(_NOT_EXPRESSED)

    known = {line.path[:length] for line in (*kept, *added) for length in range(1, len(line.path) + 1)}
    # The data has a subinterface in the entry of its port.
    known |= {(line.path[0].partition(".")[0],) for line in added if line.path[0].startswith("interface ")}
    for line in after.lines:
        is_expected = line.path in known or (line.parents, line.name) in merged or line.command.is_implied
        if not (is_expected or line.is_default or (added and _FOLLOWING.fullmatch(line.text))):
            raise LineRefused(f"the data would then have `{line.text}`")
