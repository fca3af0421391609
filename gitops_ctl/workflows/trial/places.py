"""Finds the line of the ticket or of a text behind a setting. No I/O."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from typing import NamedTuple

from gitops_ctl.devices.consequences.model import Cause
from gitops_ctl.devices.consequences.text import find_pointer
from gitops_ctl.devices.drivers.iosxe.config.lookup.model import KeyOrigin
from gitops_ctl.devices.drivers.iosxe.config.profile import TABLES
from gitops_ctl.devices.yang.data.tree import DataKey, DataNode, build_data_tree
from gitops_ctl.documents.pointer import parse_pointer
from gitops_ctl.workflows.trial.changes import SwitchChange
from gitops_ctl.workflows.trial.reading import BackupSwitch

_Key = tuple[str, ...]


class _Line(NamedTuple):
    """A key of the data with the line that sets or removes it."""

    key: _Key
    source: str
    number: int
    is_changed: bool = False
    is_removal: bool = False


class LineFinder:
    """Finds lines in the texts of some switches, and in their changes."""

    def __init__(self, switches: Mapping[str, BackupSwitch], changes: Sequence[SwitchChange]) -> None:
        self._switches = switches
        self._changes = {change.name: change for change in changes}
        self._read_device = cache(self._read_lines)
        self.find_setting = cache(self._find_setting)

    def find_cause(self, cause: Cause) -> str:
        """Return `FILE:LINE` for a cause, or only the file if no line is near it."""
        return self.find_setting(cause.device, find_pointer(cause))

    def _find_setting(self, device: str, pointer: str) -> str:
        if device not in self._switches and device not in self._changes:
            return ""
        tree, lines, file = self._read_device(device)
        node = tree.find_by_pointer(pointer)
        missing = parse_pointer(pointer)[len(parse_pointer(node.pointer)) :]
        key = (*_spell_key(node.key), *missing)

        def rank(line: _Line) -> tuple[int, bool, bool, int]:
            """Rank the nearest line first. Of equally near ones, a changed line explains more than one that stays."""
            return _count_shared(key, line.key), line.is_changed, line.is_removal == bool(missing), -len(line.key)

        # Of lines that set one key, the last one counts.
        nearest = max(reversed(lines), key=rank, default=None)
        return f"{nearest.source}:{nearest.number}" if nearest and _count_shared(key, nearest.key) else file

    def _read_lines(self, device: str) -> tuple[DataNode, list[_Line], str]:
        """Return the data of a switch after its change, the lines behind that, and its file."""
        change = self._changes.get(device)
        if change is None:
            switch = self._switches[device]
            file = str(switch.backup.file)
            return build_data_tree(TABLES, switch.configuration), _list_lines(switch.origins, file), file

        tree = build_data_tree(TABLES, change.after)
        changed = list(_list_changed(change))
        if change.is_ticket and change.before:
            file = str(change.before.backup.file)
            return tree, [*_list_lines(change.before.origins, file), *changed], file
        return tree, [*_list_lines(change.origins, change.source), *changed], change.source


def _list_lines(origins: Sequence[KeyOrigin], source: str) -> list[_Line]:
    return [_Line(origin.key, source, origin.line) for origin in origins]


def _list_changed(change: SwitchChange) -> Iterator[_Line]:
    """Yield the line behind each changed key. What a second text lacks is found in the first."""
    for item in change.diff.changes:
        key = _spell_key(item.steps)
        is_removal = item.operation == "remove"
        origins = change.origins
        source = change.source
        if is_removal and change.before and not change.is_ticket:
            origins = change.before.origins
            source = str(change.before.backup.file)

        nearest = max(
            reversed(origins), key=lambda origin: (_count_shared(key, origin.key), -len(origin.key)), default=None
        )
        if nearest is not None:
            yield _Line(key, source, nearest.line, is_changed=True, is_removal=is_removal)


def _spell_key(key: DataKey) -> _Key:
    return tuple(step.text for step in key)


def _count_shared(key: _Key, other: _Key) -> int:
    """Return how many steps two keys share. The name of a list, such as `vlans`, stands for each of its entries."""
    shared = 0
    for step, theirs in zip(key, other, strict=False):
        if step != theirs and not theirs.startswith(f"{step}["):
            break
        shared += 1
    return shared
