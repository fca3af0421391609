"""Plans the edit of the data files that adds the missing settings of many devices. It writes no file.

The effect of an addition depends on groups, templates and merge rules, so each is resolved and checked. All devices
share one resolve. A device whose additions fail tries each half of them in a later round.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import reduce
from typing import Any

from gitops_ctl.devices.config.explain.raw_data import build_raw_value
from gitops_ctl.devices.config.history.data_edit import (
    DeviceEntry,
    Files,
    build_device_tree,
    count_steps,
    get_value,
    list_device_entries,
    plan_extra_nodes,
)
from gitops_ctl.devices.config.history.missing_settings import MissingSetting, MissingSettings
from gitops_ctl.devices.yang.data.diff import diff_data
from gitops_ctl.devices.yang.data.tree import DataChange, DataKey, DataNode, DataStep, format_key
from gitops_ctl.documents.edit.editor import SpliceRefused, YamlEdit, splice
from gitops_ctl.documents.edit.flow import splice_addition
from gitops_ctl.documents.nac.model import ResolvedDevice, ResolvedProject

_Batch = list[list[MissingSetting]]


@dataclass(frozen=True, slots=True)
class FleetEdit:
    """The new content of the files that change. By device: what that adds, and the cause for each key left out."""

    files: Files
    changes: Mapping[str, Sequence[DataChange]]
    left_out: Mapping[str, Mapping[str, str]]


def plan_fleet_edit(
    devices: Sequence[MissingSettings], files: Files, resolve: Callable[[Files, Collection[str]], ResolvedProject]
) -> FleetEdit:
    """Return the edit that adds the missing settings. `resolve` resolves the named devices with some files replaced."""
    trials = {missing.device.name: _DeviceTrial(missing, files) for missing in devices}
    while active := {name: trial for name, trial in trials.items() if trial.batches}:
        edited: dict[str, bytes] = {}
        for name, trial in list(active.items()):
            try:
                trial.write(trial.list_candidates(), edited)
            except SpliceRefused as error:
                trial.reject(f"its file cannot be edited in place: {error.message}")
                del active[name]

        project = resolve(edited, active.keys())
        resolved = {device.name: device for device in project.devices}
        for name, trial in active.items():
            trial.judge(None if project.has_errors else resolved.get(name))

    edited = {}
    for trial in trials.values():
        trial.write(trial.accepted, edited)
    changes = {name: trial.changes for name, trial in trials.items()}
    return FleetEdit(edited, changes, {name: trial.left_out for name, trial in trials.items()})


class _DeviceTrial:
    """The additions to one device: those that have passed, and the batches that are still to be tried."""

    def __init__(self, missing: MissingSettings, files: Files) -> None:
        self._missing = missing
        self._files = files
        self._entries = list_device_entries(files, missing.device.name, missing.dialect) if missing.groups else []
        groups = [group for group in missing.groups if not self._is_unmanaged(group[0].imported.key)]

        self.batches: list[_Batch] = [groups] if groups else []
        self.accepted: list[MissingSetting] = []
        self.changes: Sequence[DataChange] = ()
        self.left_out = dict(missing.left_out)
        if groups and not self._entries:
            self._leave_out(self.batches.pop(), "no data file that can be edited has the device")

    def list_candidates(self) -> list[MissingSetting]:
        return [*self.accepted, *(setting for group in self.batches[0] for setting in group)]

    def judge(self, edited: ResolvedDevice | None) -> None:
        """Accept or reject the first batch, given the device as it resolves with it."""
        candidates = self.list_candidates()
        if edited is None:
            self.reject("the data would not resolve")
        elif problem := self._missing.find_problem(edited, candidates):
            self.reject(problem)
        else:
            del self.batches[0]
            self.accepted = candidates
            data = build_device_tree(edited, self._missing.dialect.tables)
            self.changes = list(diff_data(self._missing.declared, data))

    def reject(self, problem: str) -> None:
        """Split the first batch into smaller ones, or leave it out if it is one setting."""
        batch = self.batches.pop(0)
        if len(batch) == 1:
            batch = [[setting] for setting in batch[0]]

        if middle := len(batch) // 2:
            self.batches[:0] = [batch[:middle], batch[middle:]]
        else:
            self._leave_out(batch, problem)

    def write(self, settings: Sequence[MissingSetting], edited: dict[str, bytes]) -> None:
        """Add the settings to the files in `edited`, each where the device's own data has most of its parents."""
        additions = [_EntryAdditions(entry, self._missing) for entry in self._entries]
        for setting in settings:
            nearness = [item.measure_nearness(setting) for item in additions]
            additions[nearness.index(max(nearness))].add(setting)

        for item in additions:
            file = item.entry.file
            if edits := list(item.list_edits()):
                edited[file] = _splice_additions(edited.get(file, self._files[file]), edits)

        if settings and self._entries:
            entry = self._entries[0]
            if edits := plan_extra_nodes(entry, self._missing.device, self._missing.needed_nodes):
                edited[entry.file] = _splice_additions(edited.get(entry.file, self._files[entry.file]), edits)

    def _leave_out(self, batch: _Batch, cause: str) -> None:
        self.left_out.update((format_key(setting.imported.key), cause) for group in batch for setting in group)

    def _is_unmanaged(self, key: DataKey) -> bool:
        flags = (entry.data.find((*key, DataStep("managed"))) for entry in self._entries)
        return any(flag and flag.items == ("false",) for flag in flags)


@dataclass(slots=True)
class _EntryAdditions:
    """Collects what one item of `devices` gets, so that settings share the parents that it lacks."""

    entry: DeviceEntry
    missing: MissingSettings
    _members: dict[DataKey, dict[str, Any]] = field(default_factory=dict)

    def measure_nearness(self, setting: MissingSetting) -> tuple[int, bool]:
        return count_steps(self.entry.data, setting.parent), bool(self.entry.configuration)

    def add(self, setting: MissingSetting) -> None:
        self._put(setting.parent, setting.imported, setting.value)

    def list_edits(self) -> Iterator[YamlEdit]:
        entry = self.entry
        base = f"{entry.pointer}/configuration"
        if self._members and not entry.configuration:
            yield YamlEdit(entry.document, base, "add", after=self._members[()])
            return

        for key, members in self._members.items():
            if (own := entry.data.find(key)) is None:
                continue  # it is written as a part of its parent
            for name, value in members.items():
                pointer = f"{base}{own.pointer}/{name}"
                if isinstance(value, list) and get_value(entry.configuration, own.pointer).get(name):
                    yield from (YamlEdit(entry.document, f"{pointer}/-", "add", after=item) for item in value)
                else:
                    yield YamlEdit(entry.document, pointer, "add", after=value)

    def _put(self, parent: DataKey, node: DataNode, value: Any) -> None:
        members = self._open(parent)
        if node.kind == "entry":
            members.setdefault(node.name, []).append(value)
        else:
            members[node.name] = value

    def _open(self, key: DataKey) -> dict[str, Any]:
        """Return the new members of a declared mapping. One that only a group has is added, with its names."""
        if key in self._members:
            return self._members[key]

        members = self._members[key] = {}
        declared = self.missing.declared.find(key)
        if declared is not None and self.entry.data.find(key) is None:
            whole = get_value(self.missing.device.configuration, declared.pointer)
            names = (member.name for member in declared.members.values() if member.is_name)
            members.update((name, build_raw_value(whole[name])) for name in names)
            self._put(key[:-1], declared, members)
        return members


def _splice_additions(text: bytes, edits: Sequence[YamlEdit]) -> bytes:
    try:
        return splice(text, edits)
    except SpliceRefused:
        # This also takes flow style, but parses the text for each edit.
        return reduce(splice_addition, edits, text)
